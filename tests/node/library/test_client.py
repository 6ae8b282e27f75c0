"""A program gets what an officer gets: the same checks, the same answers, and errors that say what to do."""

import pickle
from contextlib import suppress
from datetime import UTC, date, datetime
from decimal import Decimal

import pytest

import hamkor
from keys.errors import BusyError, StorageError
from ledger.search.sqlite.projection import Projection
from node.client.connection import _Direct
from tests.support.cluster import until
from tests.support.library_network import ALERT, SEIZURE, carry, run, run_json
from tests.support.library_network import net as net


def kinds_of(notices):
    return {notice.kind: notice.records for notice in notices if notice.kind}


@pytest.mark.medium
def test_library_and_json_get_the_findings_of_the_terminal(net):
    mia, scc = net.client("mia"), net.client("scc")
    report, alert = mia.add("seizure", SEIZURE).id, mia.add("alert", ALERT).id
    carry(net, "mia", "scc")
    assert kinds_of(scc.add("seizure", SEIZURE).notices) == {"known": (report,), "second_report": (report,)}
    assert kinds_of(scc.add("vehicle", {"plate": "01 A 777 BC"}).notices) == {"wanted": (alert,)}
    assert kinds_of(scc.fix(report, {"place": "Boysun"}).notices) == {"proposal": ()}
    fed = scc.feed("vehicle", {1: {"plate": "01A777BC"}}, source="register")
    assert kinds_of(fed.notices) == {"wanted": (alert,)}

    def kinds_in_json(*words):
        return {row["kind"]: row["records"] for row in run_json(net, "scc", *words)["notices"] if row["kind"]}

    assert kinds_in_json("add", "vehicle", "plate=01A777BC") == {"wanted": [alert]}
    assert kinds_in_json("fix", report, "place=Denov") == {"proposal": []}
    twin = "seized_at=2026-03-14 21:15", "region=UZ-SU", "items=heroin 3.2 kg powder"
    assert kinds_in_json("add", "seizure", *twin) == {"second_report": [report]}


@pytest.mark.medium
def test_a_script_is_warned_of_what_a_person_is(net):
    client = net.client("scc")
    seizure = client.add("seizure", SEIZURE).id
    with pytest.raises(hamkor.RefusedError, match="Check the unit"):
        client.add("evidence", {"exhibit_no": "1", "object": "bag", "record": seizure, "net_mass_g": 3.2})
    alert = client.add("alert", {**ALERT, "instruction": "Stop 30B123CA"})
    assert [notice for notice in alert.notices if "30B123CA: only in the text" in notice]


@pytest.mark.medium
def test_a_correction_shows_and_changes_only_what_it_names(net):
    client = net.client("scc")
    record = client.add("vehicle", {"plate": "01A777BC", "make": "MAN", "colour": "oq"}).id
    corrected = client.fix(record[:7], {"make": "DAF", "colour": None})
    assert client.get(record)["fields"] == {"plate": "01A777BC", "make": "DAF"}
    assert [notice for notice in corrected.notices if "MAN" in notice and "DAF" in notice]
    again = client.fix(record, {"make": "DAF"})
    assert (again.id, again.is_new) == ("", False)
    client.retract(record, "a mistake")
    assert (client.get(record)["status"], client.get(record)["retracted"]) == ("retracted", "a mistake")


@pytest.mark.medium
def test_numbers_and_times_are_signed_as_the_program_means_them(net):
    amounts = {"heroin": Decimal("3.200"), "opium": 1.234, "cocaine": 0.1 + 0.2, "hashish": 5.0, "amphetamine": 7}
    grams = {"heroin": 3200, "opium": 1234, "cocaine": 300, "hashish": 5000, "amphetamine": 7000}
    drugs = [{"substance": name, "form": "powder", "amount": amount, "unit": "kg"} for name, amount in amounts.items()]
    fields = {"seized_at": datetime(2026, 3, 31, 20, tzinfo=UTC), "region": "UZ-SU", "items": drugs}
    client = net.client("scc")
    client.add("seizure", {**fields, "place": float("nan"), "narrative": "", "vehicles": [None]})
    assert client.stats(by="month") == [{"key": "2026-04", "count": 1, "mass_g": sum(grams.values()), "other": {}}]
    assert {total["key"]: total["mass_g"] for total in client.stats(by="substance")} == grams
    assert not {"place", "narrative"} & client.find("type:seizure")[0]["fields"].keys()


@pytest.mark.medium
def test_what_cannot_be_signed_is_refused_with_its_cause(net):
    client, endless = net.client("scc"), []
    endless.append(endless)
    refused = {
        "a datetime needs a time zone": {"seized_at": datetime(2026, 3, 14, 21, 15)},  # noqa: DTZ001
        "type bytes": {"place": b"Termiz"},
        "not decoded": {"place": "Term\udcffiz"},
        "too large": {"place": Decimal("1e999999999")},
        "too deeply": {"vehicles": endless},
        "a text is needed": {7: "Termiz"},
        "colur": {"colur": "oq"},
    }
    for cause, fields in refused.items():
        with pytest.raises(hamkor.RefusedError, match=cause) as caught:
            client.add("seizure", {**SEIZURE, **fields})
        assert (caught.value.is_signed, caught.value.id) == (False, None)
    passed_on = pickle.loads(pickle.dumps(caught.value))
    assert (str(passed_on), passed_on.problems) == (str(caught.value), caught.value.problems)
    assert len(caught.value.problems) == 1
    assert client.add("seizure", {**SEIZURE, "seized_at": date(2026, 3, 14)}).is_new
    assert len(client.find("type:seizure")) == 1


@pytest.mark.medium
def test_get_says_none_only_if_the_node_has_no_such_entry(net):
    mia, scc = net.client("mia"), net.client("scc")
    sealed = mia.add("vehicle", {"plate": "01A777BC"}, to="mia").id
    marked = mia.add("vehicle", {"plate": "01A888BC", "handling": {"tlp": "AMBER"}}).id
    comment = mia.step(marked, "comment", {"text": "Seen"}).id
    carry(net, "mia", "scc")
    assert scc.get("0" * 12) is None
    assert mia.get(sealed)["fields"]["plate"] == "01A777BC"
    assert scc.get(marked)["status"] == "masked"
    assert net.client("scc", why="case 7").get(marked)["fields"]["plate"] == "01A888BC"
    for entry, cause in ((sealed, "is sealed"), (comment, "not a record")):
        with pytest.raises(hamkor.RefusedError, match=cause):
            scc.get(entry)
    nothing = scc.find("01A888BC")
    assert (nothing, nothing.doubts["marked"], nothing.doubts["sealed"] > 0) == ([], 1, True)


@pytest.mark.parametrize("setting", ["key", "charter"])
def test_an_empty_path_does_not_quietly_switch_off_the_key_or_the_charter(net, setting):
    with pytest.raises(hamkor.Error, match=r"directory|folder"):
        hamkor.Client(net.home("scc"), **{setting: ""}).find("type:case")


def forbid_waiting(monkeypatch):
    monkeypatch.setattr("hamkor._client.sleep", lambda _seconds: pytest.fail("the client waits"))


def test_a_total_from_an_index_that_lags_is_an_error(net, monkeypatch):
    def fail(*_arguments, **_options):
        raise StorageError("the disk has failed")

    client = hamkor.Client(net.home("scc"), key=net.key("scc"), wait_s=0)
    client.add("seizure", SEIZURE)
    monkeypatch.setattr(Projection, "catch_up", fail)
    forbid_waiting(monkeypatch)
    with pytest.raises(hamkor.IncompleteError) as caught:
        client.stats()
    assert "behind" in caught.value.doubts


def test_a_program_is_told_at_once_of_a_gap_that_waiting_cannot_close(net, monkeypatch):
    net.client("scc").add("vehicle", {"plate": "01A777BC"}, to="scc")
    monkeypatch.setattr("node.client.offline.read_cost", lambda _path: None)  # as if the node's key had a passphrase
    forbid_waiting(monkeypatch)
    with pytest.raises(hamkor.IncompleteError) as caught:
        hamkor.Client(net.home("scc")).find("01A777BC")
    assert "must_run" in caught.value.doubts


@pytest.mark.medium
def test_a_failure_says_whether_the_entry_is_signed(net, monkeypatch):
    def fail(*_arguments, **_fields):
        raise BusyError("the node has stopped")

    client, ask = net.client("scc"), _Direct.ask
    with monkeypatch.context() as patch:
        patch.setattr(_Direct, "ask", lambda node, op, **fields: fail() if op == "prepare" else ask(node, op, **fields))
        with pytest.raises(hamkor.UnavailableError) as lost:
            client.add("vehicle", {"plate": "01A111AA"})
        lost_in_json = run_json(net, "scc", "add", "vehicle", "plate=01A111AA")
    assert (lost.value.is_signed, lost.value.id) == (False, None)
    assert (lost_in_json["is_signed"], lost_in_json["signed_ids"]) == (False, [])

    with monkeypatch.context() as patch:
        patch.setattr(_Direct, "submit", fail)
        with pytest.raises(hamkor.UnconfirmedError) as kept:
            client.add("vehicle", {"plate": "01A222AA"}, to=["scc"])  # the keys for its readers are signed with it
    client.add("vehicle", {"plate": "01A333AA"})
    with monkeypatch.context() as patch:
        patch.setattr(_Direct, "submit", fail)
        kept_in_json = run_json(net, "scc", "add", "vehicle", "plate=01A444AA")
    client.add("vehicle", {"plate": "01A555AA"})
    assert (kept.value.is_signed, kept_in_json["is_signed"]) == (True, True)
    assert not isinstance(kept.value, hamkor.UnavailableError | hamkor.RefusedError)
    assert client.get(kept.value.id)["fields"]["plate"] == "01A222AA"
    assert [client.get(id_)["fields"]["plate"] for id_ in kept_in_json["signed_ids"]] == ["01A444AA"]


@pytest.mark.medium
def test_a_logged_reading_does_not_make_a_refused_write_look_signed(net):
    client = net.client("scc", why="case 7")
    record = client.add("vehicle", {"plate": "01A777BC", "handling": {"tlp": "AMBER"}}, to=["scc"]).id
    with pytest.raises(hamkor.RefusedError) as caught:
        client.fix(record, {"colur": "oq"})
    assert not caught.value.is_signed


@pytest.mark.medium
def test_feed_shares_its_records_with_an_import_of_the_same_source(net):
    client = net.client("scc")
    (table := net.folder / "register.csv").write_text("no,plate\n1,01A111AA\n2,01A222AA\n")
    (column_map := net.folder / "map.toml").write_text('[options]\nkey = "no"\n[fields]\nplate = "plate"\n')
    importing = "import", table, "--type=vehicle", "--map", column_map, "--source=register"
    assert run(net, "scc", *importing)[0] == 0
    rows = {1: {"plate": "01A111AA"}, 2.0: {"plate": "01B222AA"}, " 3": {"plate": "01A333AA"}}
    fed = client.feed("vehicle", rows, source="register")
    assert (fed.known, fed.corrected, fed.written) == (1, 1, 1)
    table.write_text("no,plate\n3,01A333AA\n")
    assert run_json(net, "scc", *importing)["known"] == 1
    with pytest.raises(hamkor.RefusedError, match="two rows"):
        client.feed("vehicle", {1: {}, "1": {}}, source="register")


def test_rows_that_are_fed_for_named_readers_are_sealed(net):
    net.client("scc").feed("vehicle", {1: {"plate": "01A777BC"}}, source="register", to="scc")
    carry(net, "scc", "mia")
    assert [len(net.client(agency).find("01A777BC")) for agency in ("scc", "mia")] == [1, 0]


def test_feed_refuses_bad_rows_and_a_register_that_is_cut_off(net):
    client, rows = net.client("scc"), {number: {"plate": f"01A{100 + number}AA"} for number in range(40)}
    with pytest.raises(hamkor.RefusedError) as caught:
        client.feed("vehicle", {**rows, "x": {"make": "MAN"}, "y": {"plate": b""}}, source="register", to=["mia"])
    assert [problem[:2] for problem in caught.value.problems] == ["x:", "y:"]
    assert caught.value.is_signed
    cut_off = dict([*rows.items()][:35])
    with pytest.raises(hamkor.RefusedError, match="5 of the 40"):  # confirming the readers does not confirm this
        client.feed("vehicle", cut_off, source="register", whole=True, to=["mia"])
    assert client.feed("vehicle", cut_off, source="register", whole=True, to=["mia"], expect=5).retracted == 5


@pytest.mark.medium
def test_a_program_can_write_while_it_follows_the_changes_of_a_stopped_node(net):
    client = net.client("scc")
    record = client.add("vehicle", {"plate": "01A777BC"}, to=["scc program"]).id
    for page in client.changes(types="vehicle"):
        assert [client.get(row["id"]) for row in page["rows"]] == page["rows"] == client.find("type:vehicle")
        client.step(record, "comment", {"text": "Copied"})
    assert [row["id"] for row in page["rows"]] == [record]


@pytest.mark.medium
def test_audit_returns_only_for_a_sound_ledger(net):
    net.client("scc").add("vehicle", {"plate": "01A777BC"})
    run(net, "scc", "export", bundle := net.folder / "ledger.bundle", has_key=False)
    assert hamkor.audit(bundle, charter=net.charter) == hamkor.audit(net.home("scc"), charter=net.charter, answers=True)
    assert len(hamkor.Client(bundle, charter=net.charter).find("01A777BC")) == 1
    bundle.write_bytes(bundle.read_bytes().replace(b"01A777BC", b"01A777BD"))
    with pytest.raises(hamkor.VerificationError) as caught:
        hamkor.audit(bundle, charter=net.charter)
    assert caught.value.reason == "damaged"
    with pytest.raises(hamkor.VerificationError, match="form"):
        hamkor.verify(bundle, charter=net.charter)


@pytest.mark.live
@pytest.mark.medium
def test_network_carries_records_through_an_outage_and_attests_a_proof(net):
    net.start()
    net.stop("mia")
    record = net.client("scc").add("seizure", SEIZURE).id
    assert "stale" in net.client("mia").find("type:seizure").doubts
    with pytest.raises(hamkor.UnavailableError, match="too few agencies"):
        net.client("scc").prove(record, proof := net.folder / "proof.html", wait_s=0)
    net.start("mia")
    net.settle()

    def prove():  # a node that has just started may have to wait for its link, or for its turn to sign
        with suppress(hamkor.UnavailableError):
            return net.client("mia").prove(record, proof).id == record
        return False

    until(prove, "both agencies attest the record", poll_s=1)
    proven = hamkor.verify(proof, charter=net.charter)
    assert (proven.id, proven.fields["vehicles"], proven.attested_by) == (record, ["75K482MA"], ("mia", "scc"))
