"""A coordinator acts for another agency or unit only if it can have had no officer, and its officers can object."""

from pathlib import Path

import pytest

from keys.keyfile import load_key_file
from node.app.alerts import alerts
from node.client import open_node, writing
from node.home import open_home
from node.system.clock import wall_ms
from protocol.body import encode_step, with_time
from protocol.erasure import Erasure, encode_erasure
from tests.support.page_world import AGREE, serving_home
from tests.support.sealed_town import first_screen, town

__all__ = ["town"]

PLATE, CONDITION = "01A444AA", "--seal A1 --mass 10"
DAY_MS = 86_400_000


def send(town, words=""):
    return town.json(f"alert send --to mia-hq --target {PLATE} Stop {words} --yes", "Umarov")["ids"][0]


def is_wanted(town):
    return PLATE in town.run("wanted --why check", "Karimov")[1]


def sign(name, kind, body, refs=()):
    """Sign an entry without the guards of the commands, as another program may."""
    path = Path(f"{name}.key").resolve()
    with open_node(open_home(Path("mia-hq"))) as node:
        return writing.write(node, load_key_file(path, b"a long pass phrase 1")[0], path, kind, [(kind, body, refs)])[0]


def sign_step(name, record, step, time_ms=None, **fields):
    body = encode_step(bytes.fromhex(record), step, fields)
    return sign(name, "step", body if time_ms is None else with_time(body, time_ms), (bytes.fromhex(record),)).hex()


def holders(town, at="mia-hq"):
    (row,) = town.json("evidence list", at=at)["rows"]
    return [move["take"]["author"]["unit"] for move in row["moves"] if move.get("taker_holds")] or ["imt-7"]


@pytest.fixture
def exhibit(town):
    town.hire("Last", "mia", "imt-7")
    return town.json("add evidence exhibit_no=1 object=bag seal_no=A1 net_mass_g=10", "Last")["ids"][0]


@pytest.mark.medium
def test_early_time_does_not_end_an_alert_that_always_had_an_officer(town):
    alert = send(town)
    town.hire("Next", "sss", "sss-hq")
    town.ok("revoke Umarov --reason left --yes", "sss")
    sign_step("Karimov", alert, "end", time_ms=0, cause="cancelled")
    assert is_wanted(town)
    assert "HAS NO EFFECT" in town.ok(f"history {alert}")
    town.ok("revoke Next --reason left --yes", "sss")
    assert is_wanted(town)


@pytest.mark.medium
@pytest.mark.parametrize("seal", ["", "--sealed"])
def test_agency_is_told_of_an_end_in_its_place_and_undoes_it(town, monkeypatch, seal):
    alert = send(town, seal)
    town.ok("revoke Umarov --reason left --yes", "sss")
    town.ok(f"alert cancel {alert} Left --yes", "Karimov")
    town.hire("Next", "sss", "sss-hq")
    assert not is_wanted(town)
    if seal:
        town.ok(f"comment {alert} Seen", "Karimov")  # a reader gives the newcomer the keys
    else:
        assert f"alert cancel {alert[:7]} --undo" in first_screen(town, monkeypatch, "Next")
    assert "IN YOUR PLACE" not in town.run("news", "Saidov")[1]
    assert "IN YOUR PLACE" in town.ok("news", "Next")
    assert "IN YOUR PLACE" not in town.run("news", "Next")[1]
    town.ok(f"alert cancel {alert} --undo", "Next")
    assert is_wanted(town)


@pytest.mark.medium
def test_readers_of_a_sealed_alert_know_what_the_coordinator_knew(town, monkeypatch):
    fields = f"kind=alert status=actual to[]=mia-hq instruction=Stop targets[]={PLATE}"
    alert = town.json(f"add alert {fields} --to Karimov --to sss --yes", "Umarov")["ids"][0]  # no node reads it
    town.ok("revoke Umarov --reason left --yes", "sss")
    with monkeypatch.context() as patch:
        patch.setattr(writing, "wall_ms", lambda: wall_ms() + 60_000)  # so that no date refutes the end
        town.hire("Next", "sss", "sss-hq")
    town.report("Calm")
    monkeypatch.setattr(alerts, "may_end", lambda *_: True)
    town.ok(f"alert cancel {alert} Left --yes", "Karimov")
    assert is_wanted(town)


@pytest.mark.medium
def test_end_after_a_wrong_clock_has_the_true_time_and_cannot_be_erased(town, monkeypatch):
    alert = send(town)
    with monkeypatch.context() as patch:
        patch.setattr(writing, "wall_ms", lambda: wall_ms() + 300 * DAY_MS)
        town.ok("add vehicle plate=01B222BB --clock-is-right", "Karimov")
    town.ok("revoke Umarov --reason left --yes", "sss")
    town.ok(f"alert cancel {alert} Left --yes --clock-is-right", "Karimov")
    end = town.json(f"show {alert}")["end"]
    assert not any("not_here" in row for row in town.json(f"history {alert}")["history"])
    assert "cannot be erased" in town.refused(f"erase {end['id']} --reason order --ground court --yes", "mia")
    own_alert = town.json(f"alert send --to mia-hq --target {PLATE} Stop --yes --clock-is-right", "Karimov")["ids"][0]
    own_end = sign_step("Karimov", own_alert, "end", cause="cancelled")
    for name in ("Karimov", "mia"):
        sign(name, "erasure", encode_erasure(Erasure((bytes.fromhex(own_end),), "court", "order")))
    town.hire("Next", "sss", "sss-hq")
    town.carry("mia-hq", "scc-hq")
    assert town.json(f"erased {own_end}", at="scc-hq")["state"] == "erased"
    for record in (alert, own_alert):
        assert town.json(f"show {record}", at="scc-hq")["end"]["time_ms"] <= wall_ms()


@pytest.mark.medium
@pytest.mark.parametrize("readers", ["--sealed", "--to Karimov --to sss"])
def test_sealed_entries_after_a_wrong_clock_have_the_true_time(town, monkeypatch, readers):
    with monkeypatch.context() as patch:
        patch.setattr(writing, "wall_ms", lambda: wall_ms() + 300 * DAY_MS)
        town.ok("add vehicle plate=01B222BB --clock-is-right", "Karimov")
    command = "alert send --to mia-hq Stop --target" if readers == "--sealed" else "add alert kind=alert status=actual"
    fields = PLATE if readers == "--sealed" else f"to[]=mia-hq instruction=Stop targets[]={PLATE}"
    alert = town.json(f"{command} {fields} {readers} --yes --clock-is-right", "Karimov")["ids"][0]
    town.ok(f"tell {alert} --to Tosheva --yes --clock-is-right", "Karimov")
    town.ok(f"alert cancel {alert} Left --yes --clock-is-right", "Karimov")
    shown = town.json(f"show {alert}", "Karimov")
    assert len(shown["steps"]) == 2
    assert max(entry["time_ms"] for entry in (shown, shown["end"], *shown["steps"])) <= wall_ms()


@pytest.mark.parametrize("writer", ["Saidov", "Karimov"])
@pytest.mark.medium
def test_nobody_hands_on_for_a_unit_that_has_an_officer(town, exhibit, writer):
    town.hire("Other", "mia", "imt-7")
    town.ok("certify Last.card --unit imt-4", "mia")
    give = sign_step(writer, exhibit, "give", to="scc-hq", for_unit="imt-7", seal_no="A1", net_mass_g="10")
    sign_step("Tosheva", exhibit, "take", give=give, seal_no="A1", net_mass_g="10")
    assert "NEVER HELD IT" in town.ok("evidence list")
    town.ok("certify Other.card --unit imt-4", "mia")
    assert holders(town) == ["imt-7"]


def test_unit_is_told_of_a_handover_in_its_place_and_reclaims_it(town, monkeypatch, exhibit):
    town.ok("certify Last.card --unit imt-4", "mia")
    town.carry("mia-hq", "scc-hq")
    town.hire("Next", "scc", "imt-7", at="scc-hq")
    town.ok(f"evidence give {exhibit} --to scc-hq {CONDITION}", "Karimov")  # who has not heard of that
    town.ok(f"evidence take {exhibit} {CONDITION}", "Tosheva")
    town.carry("scc-hq", "mia-hq")
    assert holders(town) == ["scc-hq"]
    assert f"evidence take {exhibit[:7]} --reclaim" in first_screen(town, monkeypatch, "Next")
    reclaim = f"evidence take {exhibit} --reclaim {CONDITION}"
    assert "no handover of this exhibit in your unit's place" in town.refused(reclaim, "Saidov")
    town.ok(reclaim, "Next")
    assert holders(town) == ["imt-7"]
    assert "UNDONE" in town.ok("evidence list")
    assert "IN YOUR PLACE" not in first_screen(town, monkeypatch, "Next")
    assert "no longer its holder" in first_screen(town, monkeypatch, "Tosheva")
    town.ok(f"evidence give {exhibit} --to mia-hq {CONDITION}", "Next")
    assert "TWICE" not in town.ok("evidence list")


@pytest.mark.medium
def test_page_offers_to_reverse_both(town, exhibit, tmp_path):
    alert = town.json(f"alert send --to mia-hq --target {PLATE} Stop --yes", "Umarov")["ids"][0]
    town.ok("revoke Umarov --reason left --yes", "sss")
    town.ok("revoke Last --reason left --yes", "mia")
    town.ok(f"alert cancel {alert} Left --yes", "Karimov")
    give = town.json(f"evidence give {exhibit} --to scc-hq {CONDITION}", "Karimov")["ids"][0]
    town.hire("Next", "sss", "imt-7")
    with serving_home(open_home(Path("mia-hq")), Path("Next.key").resolve(), tmp_path) as served:
        officer = load_key_file(Path("Next.key"), b"a long pass phrase 1")[0].public.hex()
        served.window.post("/enter", {"officer": officer, ":passphrase": "a long pass phrase 1"})
        forms = {f"/r/{alert}/step/reinstate": {}, f"/r/{give}/step/reclaim": {"seal_no": "A1", "net_mass_g": "10"}}
        assert "/step/reclaim" in served.window.get(f"/r/{exhibit}")
        for address, fields in forms.items():
            assert address in served.window.get("/")
            served.window.send(
                address, fields | {":passphrase": "a long pass phrase 1"}, press=[AGREE] if fields else []
            )
        assert "IN YOUR PLACE" not in served.window.get("/")
    assert (is_wanted(town), holders(town)) == (True, ["imt-7"])
    assert "pending" not in town.ok("evidence list")
    assert "no handover is pending" in town.refused(f"evidence take {exhibit} {CONDITION}", "Tosheva")


@pytest.mark.medium
def test_exhibit_changes_lists_when_the_departure_arrives_after_the_handover(town, exhibit):
    town.carry("mia-hq", "scc-hq")
    Path("scc-hq/unsure").unlink()  # as after a sync
    town.ok("revoke Last --reason left --yes", "mia", "scc-hq")
    give = sign_step("Karimov", exhibit, "give", to="scc-hq", for_unit="imt-7", seal_no="A1", net_mass_g="10")
    sign_step("Tosheva", exhibit, "take", give=give, seal_no="A1", net_mass_g="10")
    assert town.json("handover", "Tosheva")["exhibits"] == []
    town.carry("scc-hq", "mia-hq")
    assert [row["id"] for row in town.json("handover", "Tosheva")["exhibits"]] == [exhibit]
