"""A feed says what has become of an alert whose row has come back."""

from tests.support.library_network import ALERT
from tests.support.library_network import net as net


def test_row_that_is_back_is_a_new_alert_if_an_officer_has_cancelled_the_old_one(net):
    client = net.client("mia")

    def feed(**plates):
        rows = {key: {**ALERT, "targets": [plate]} for key, plate in plates.items()}
        return client.feed("alert", rows, source="stolen", whole=True, expect=5)

    feed(kept="90A001AA", found="90A002AA", changed="90A003AA")
    [found] = client.find("90A002AA")
    client.add(
        "alert", {**ALERT, "kind": "cancel", "targets": None, "links": [{"to": found["id"], "relation": "cancels"}]}
    )
    feed(kept="90A001AA")
    fed = feed(kept="90A001AA", found="90A002AA", changed="90A004AA")
    assert (fed.written, fed.corrected) == (2, 0)
    assert sorted(row["value"] for row in next(client.wanted(why="test"))) == ["90A001AA", "90A002AA", "90A004AA"]
    assert not [notice for notice in fed.notices if "correction" in notice]
