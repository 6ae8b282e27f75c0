"""A feed says what has become of an alert whose row has come back."""

from tests.support.library_network import ALERT
from tests.support.library_network import net as net


def test_row_that_is_back_is_said_not_to_be_wanted_if_an_officer_has_cancelled_its_alert(net):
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
    notices = feed(kept="90A001AA", found="90A002AA", changed="90A004AA").notices
    assert [notice.records for notice in notices if notice.kind == "not_in_force"] == [(found["id"],)]
    assert not [notice for notice in notices if "correction" in notice]
