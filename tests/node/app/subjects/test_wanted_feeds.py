"""The wanted list follows a register, and a camera learns when its list no longer does."""

from pathlib import Path

import pytest

from tests.support.library_network import ALERT, net, run
from tests.support.sealed_town import town

__all__ = ["net", "town"]

pytestmark = [pytest.mark.slow, pytest.mark.ci]


def import_register(town, by, rows):
    lines = (f"{key};alert;actual;mia-hq;Stop;{plate}\n" for key, plate in rows.items())
    Path("register.csv").write_text("".join(["key;kind;status;to;instruction;targets\n", *lines]))
    Path("key.toml").write_text('[options]\nkey = "key"\n')
    return town.ok("import register.csv --type alert --map key.toml --source cars --whole --expect 9 --yes", by)


def test_feed_repeats_the_changes_that_a_revocation_has_undone(town):
    town.hire("Program", "mia", "mia-hq")
    import_register(town, "Program", {1: "20A001AA", 2: "20A002AA", 3: "20A003AA"})
    last = town.json("add case title=Burgut", "Program")["ids"][0]
    rows = {1: "20B001BB", 3: "20A003AA"}
    import_register(town, "Program", rows)
    town.ok(f"revoke Program --last {last} --reason leaked --yes", "mia")

    def list_wanted():
        return {target["value"]: target["alert"] for target in town.json("wanted", "Karimov")["targets"]}

    found = list_wanted()["20A002AA"]
    import_register(town, "Karimov", rows)
    assert sorted(list_wanted()) == ["20A003AA", "20B001BB"]
    town.ok(f"retract {found} --undo", "Karimov")
    import_register(town, "Karimov", rows)
    assert "20A002AA" in list_wanted(), "an officer's decision stays"


def test_feed_says_that_a_target_of_a_changed_row_stays_removed(net):
    client = net.client("mia")

    def feed(*plates):
        fed = client.feed("alert", {1: ALERT | {"targets": [*plates]}}, source="cars")
        return sum("the officer's stays" in notice for notice in fed.notices)

    feed("75A001AA", "75A002AA")
    assert run(net, "mia", "fix", client.find("75A001AA")[0]["id"], "targets-=75A002AA")[0] == 0
    assert feed("75A001AA", "75A002AA") == 0
    assert feed("75A001AA", "75A002AA", "75A003AA") == 1
    assert [feed("75A001AA"), feed("75A001AA", "75A002AA")] == [0, 1]


def test_follower_at_a_stopped_node_gets_its_list_again_with_a_warning(net, monkeypatch):
    monkeypatch.setattr("node.app.feed.following._QUIET_S", 0.1)
    client = net.client("mia")
    client.add("alert", ALERT)
    lists = client.wanted(follow=True)
    first, stale = next(lists), next(lists)
    assert [*stale] == [*first] != []
    assert ["nothing new can be shown" in notice for notice in stale.notices if notice.is_alarm] == [True]
