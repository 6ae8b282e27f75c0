"""The wanted list follows a register, and a camera learns when its list no longer does."""

from pathlib import Path

import pytest

from tests.support.library_network import ALERT, net, run
from tests.support.sealed_town import town

__all__ = ["net", "town"]


IMPORT = "import register.csv --type alert --map key.toml --source cars --whole --expect 9 --yes"
IMPORT_PART = IMPORT.replace(" --whole", "")
plain_and_sealed = pytest.mark.parametrize("options", ["", "--to mia-hq"])


def import_register(town, by, rows, options="", line=IMPORT):
    lines = (f"{key};alert;actual;mia-hq;Stop;{plate}\n" for key, plate in rows.items())
    Path("register.csv").write_text("".join(["key;kind;status;to;instruction;targets\n", *lines]))
    Path("key.toml").write_text('[options]\nkey = "key"\n')
    return town.ok(f"{line} {options}", by)


def list_wanted(town, by="Karimov"):
    return {target["value"]: target["alert"] for target in town.json("wanted", by)["targets"]}


@pytest.mark.medium
@plain_and_sealed
def test_feed_repeats_the_changes_that_a_revocation_has_undone(town, options):
    town.hire("Program", "mia", "mia-hq")
    import_register(town, "Program", {1: "20A001AA", 2: "20A002AA", 3: "20A003AA"}, options)
    last = town.json("add case title=Burgut", "Program")["ids"][0]
    rows = {1: "20B001BB", 3: "20A003AA"}
    import_register(town, "Program", rows, options)
    town.ok(f"revoke Program --last {last} --reason leaked --yes", "mia")
    found = list_wanted(town)["20A002AA"]
    import_register(town, "Karimov", rows, options)
    assert sorted(list_wanted(town)) == ["20A003AA", "20B001BB"]
    town.ok(f"retract {found} --undo", "Karimov")
    import_register(town, "Karimov", rows, options)
    assert "20A002AA" in list_wanted(town), "an officer's decision stays"


@pytest.mark.medium
@plain_and_sealed
def test_alert_that_was_written_again_stays_with_its_row_and_ends_with_it(town, options):
    town.hire("Program", "mia", "mia-hq")
    import_register(town, "Karimov", {1: "20A001AA"}, options)
    last = town.json("add case title=Burgut", "Program")["ids"][0]
    import_register(town, "Program", {1: "20A001AA", 2: "20A002AA", 3: "20A003AA"}, options)
    alerts = list_wanted(town)
    town.ok(f"revoke Program --last {last} --reason leaked --yes", "mia")
    for plate in ("20A002AA", "20A003AA"):
        town.ok(f"add --again {alerts[plate]} --yes", "Karimov")
    copies = list_wanted(town)
    import_register(town, "Karimov", {1: "20A001AA"}, options, line=IMPORT_PART)
    for _night in range(2):
        import_register(town, "Karimov", {1: "20A001AA", 3: "20A003AA"}, options)
        assert list_wanted(town) == {plate: copies[plate] for plate in ("20A001AA", "20A003AA")}


def test_new_key_does_not_double_a_register_that_it_cannot_read_yet(town):
    town.hire("Program", "mia", "mia-hq")
    rows = {1: "20A001AA", 2: "20A002AA"}
    import_register(town, "Program", rows, "--to Program")
    town.ok(f"alert cancel {list_wanted(town, 'Program')['20A002AA']} found --yes", "Program")
    town.ok("rekey -o Program-2.key", "Program")
    town.ok("certify Program-2.card --same-person", "mia")
    for line in (IMPORT, IMPORT_PART):
        assert "cannot decrypt 2 of the source's records" in town.refused(f"{line} --to Program", "Program-2")
    town.ok("rekey --hand-to Program-2.key", "Program")
    assert "0 written, 2 were already imported" in import_register(town, "Program-2", rows, "--to Program")
    assert [*list_wanted(town, "Program-2")] == ["20A001AA"]


@pytest.mark.medium
def test_feed_leaves_alone_what_another_agency_has_written_again(town):
    town.hire("Program", "mia", "mia-hq")
    last = town.json("add case title=Burgut", "Program")["ids"][0]
    import_register(town, "Program", {1: "20A001AA"})
    void_id = list_wanted(town)["20A001AA"]
    town.ok(f"revoke Program --last {last} --reason leaked --yes", "mia")
    town.ok(f"add --again {void_id} --yes", "Tosheva")
    assert "retract" not in import_register(town, "Karimov", {2: "20A002AA"})
    assert sorted(list_wanted(town)) == ["20A001AA", "20A002AA"]


def test_unreadable_records_stop_only_the_imports_that_would_go_wrong(town):
    Path("key.toml").write_text('[options]\nkey = "key"\n')
    Path("cars.csv").write_text("key;plate\n1;20A001AA\n")
    line = "import cars.csv --type vehicle --map key.toml --source cars"
    town.ok(f"{line} --to Karimov --yes", "Karimov")
    assert "cannot decrypt" not in town.ok(f"{line} --to Karimov --dry-run --key Karimov.key"), "it is only locked"
    Path("cars.csv").write_text("key;plate\n2;20A002AA\n")
    assert "1 written" in town.ok(f"{line} --publish --yes", "Yusupov")
    assert "cannot decrypt 1 of" in town.refused(f"{line} --whole --publish --yes", "Yusupov")


@pytest.mark.medium
def test_sealed_files_of_one_name_do_not_stop_each_other(town):
    for officer, plate in (("Karimov", "20A001AA"), ("Yusupov", "20A002AA")):
        Path("cars.csv").write_text(f"plate;make\n{plate};MAN\n")
        assert "1 written" in town.ok(f"import cars.csv --type vehicle --to {officer} --yes", officer)


@pytest.mark.medium
def test_feed_says_that_a_target_of_a_changed_row_stays_removed(net):
    client = net.client("mia")

    def feed(*plates):
        fed = client.feed("alert", {1: ALERT | {"targets": [*plates]}}, source="cars")
        return sum("the officer's stays" in notice for notice in fed.notices)

    feed("75A001AA", "75A002AA")
    assert run(net, "mia", "fix", client.find("75A001AA")[0]["id"], "targets-=75A002AA")[0] == 0
    assert feed("75A001AA", "75A002AA") == 1
    assert feed("75A001AA", "75A002AA", "75A003AA") == 1
    assert [feed("75A001AA"), feed("75A001AA", "75A002AA")] == [0, 1]


@pytest.mark.medium
def test_follower_at_a_stopped_node_gets_its_list_again_with_a_warning(net, monkeypatch):
    monkeypatch.setattr("node.app.feed.following._QUIET_S", 0.1)
    client = net.client("mia")
    client.add("alert", ALERT)
    lists = client.wanted(follow=True, why="camera 1")
    first, stale = next(lists), next(lists)
    assert [*stale] == [*first] != []
    assert ["nothing new can be shown" in notice for notice in stale.notices if notice.is_alarm] == [True]
