"""An alert ends once, and an update keeps what it does not change."""

import json
import re
from pathlib import Path

import pytest

from node.api.row_duties import units_owing
from protocol import list_limits
from protocol.body import encode_step
from protocol.erasure import Erasure, encode_erasure
from tests.support.alert_chains import add_update
from tests.support.purposes import set_agreed_purpose
from tests.support.raw_writing import sign
from tests.support.sealed_town import answering, first_screen, town

__all__ = ["town"]

PLATE, OTHER_PLATE = "01A444AA", "01A555AA"
ERASE = "--reason order --ground court --yes"


def send(town, words="", by="Karimov", at="mia-hq", to="scc-hq"):
    return town.json(f"alert send --to {to} --target {PLATE} Stop {words} --yes", by, at)["ids"][0]


def follow(town, how, alert, words="Found", by="Karimov", at="mia-hq"):
    allow = "--allow not-wanted" * (how == "update")  # its targets and readers replace the earlier ones
    (written,) = town.json(f"alert send --{how} {alert} {words} --yes {allow}", by, at)["ids"]
    return written


def follow_as_released(town, kind, alert, more=""):
    fields = f"kind={kind} status=actual to[]=scc-hq instruction=Old links[0].to={alert} links[0].relation={kind}s"
    return town.json(f"add alert {fields} {more} --yes --allow not-wanted", "Karimov")["ids"][0]


def wanted(town, at="mia-hq"):
    return sorted({target["value"] for target in town.json("wanted --why check", at=at)["targets"]})


@pytest.mark.medium
def test_update_keeps_what_it_does_not_name_and_shows_the_difference(town):
    case = town.json("add case title=Shamol", "Karimov")["ids"][0]
    fields = f"kind=alert status=test to[]=scc-hq to[]=imt-4 instruction=Stop targets[]={PLATE} valid_until=+2d"
    fields += f" precedence=flash handling.tlp=AMBER headline=Cobalt tags[]=night links[0].to={case}"
    alert = town.json(f"add alert {fields}", "Karimov")["ids"][0]
    with answering():
        said = town.ok(f"alert send --update {alert} Armed --why 'case 7'", "Karimov")
    before, after = (town.json(f"show {record} --why check") for record in (alert, said.split()[0]))
    assert after["fields"] == before["fields"] | {"kind": "update", "instruction": "Armed"}
    assert (after["tags"], {link["to"] for link in after["links"]}) == (["night"], {alert, case})
    assert "Stop → Armed" in said
    assert before["end"]["cause"] == "replaced"

    later = follow(town, "update", alert, "--status actual")  # the id of a replaced alert means the latest
    assert town.json(f"show {later} --why check")["fields"] == after["fields"] | {"status": "actual"}
    follow(town, "cancel", alert, "Found --allow not-wanted")
    assert "no longer in force" in town.refused(f"alert send --update {later} Again", "Karimov")


@pytest.mark.medium
def test_updates_written_apart_are_a_conflict_until_one_replaces_both(town):
    alert = send(town)
    town.carry("mia-hq", "imt-4")
    ours, theirs = (
        follow(town, "update", alert),
        follow(town, "update", alert, f"Too --target {OTHER_PLATE}", "Yusupov", "imt-4"),
    )
    town.carry("imt-4", "mia-hq")
    assert wanted(town) == [PLATE, OTHER_PLATE]
    assert {row["id"]: row["rivals"] for row in town.json("conflicts")} == {ours: [theirs], theirs: [ours]}
    assert town.ok("alert list").count("IN CONFLICT") == 2
    follow(town, "update", ours, "Both")
    assert (wanted(town), town.json("conflicts")) == ([PLATE, OTHER_PLATE], [])


@pytest.mark.medium
def test_cancellation_beats_what_was_written_apart_and_is_undone_only_on_request(town):
    extended, updated = send(town, "--until +1d"), send(town)
    town.carry("mia-hq", "imt-4")
    cancellations = [follow(town, "cancel", alert) for alert in (extended, updated)]
    town.ok(f"fix {extended} valid_until=+9d", "Yusupov", "imt-4")
    follow(town, "update", updated, "Armed", "Yusupov", "imt-4")
    town.carry("imt-4", "mia-hq")
    assert "stays ended" in town.ok(f"retract {cancellations[0]} mistake", "Karimov")
    assert wanted(town) == []
    for alert in (extended, updated):
        town.ok(f"alert cancel {alert} --undo", "Karimov")
    assert len(town.json("wanted")["targets"]) == 2
    assert "is not cancelled" in town.ok(f"alert cancel {extended} --undo", "Karimov")


@pytest.mark.medium
def test_sealed_reason_ends_a_plain_alert_for_all_and_its_end_cannot_be_erased(town):
    alert = send(town, to="imt-4")
    follow(town, "cancel", alert, "Ours --sealed")
    end = town.json(f"show {alert}")["end"]["id"]
    assert "cannot be erased" in town.refused(f"erase {end} {ERASE}", "Karimov")
    for name in ("Karimov", "mia"):  # as an earlier release would
        sign(name, "erasure", encode_erasure(Erasure((bytes.fromhex(end),), "court", "order")))
    town.carry("mia-hq", "scc-hq")
    assert town.json(f"erased {end}", at="scc-hq")["state"] == "erased"
    assert wanted(town) == wanted(town, "scc-hq") == []
    assert "CANCELLED" in town.page(alert, at="scc-hq")


@pytest.mark.medium
@pytest.mark.parametrize("seal", ["", "--to mia-hq"])
def test_chain_of_an_earlier_release_gets_its_end_before_it_would_break(town, seal):
    cancellation = follow_as_released(town, "cancel", send(town), seal)
    assert "a coordinator of mia" in town.refused(f"erase {cancellation} {ERASE}", "mia")
    for name in ("Karimov", "mia"):
        town.ok(f"erase {cancellation} {ERASE}", name)
    update = follow_as_released(town, "update", send(town), seal)
    follow_as_released(town, "cancel", update, seal)
    town.ok(f"retract {update} mistake", "Karimov")
    assert wanted(town) == []


@pytest.mark.medium
@pytest.mark.parametrize("seal", ["", "--sealed"])
def test_coordinator_ends_an_alert_that_nobody_answers_for(town, seal):
    alert = send(town, seal, by="Umarov", to="mia-hq")
    sign("Karimov", "step", encode_step(bytes.fromhex(alert), "end", {"cause": "cancelled"}), (bytes.fromhex(alert),))
    assert wanted(town) == [PLATE]
    alert = send(town, f"{seal} --target {OTHER_PLATE}", by="Umarov", to="mia-hq")
    assert alert[:7] in town.decide("remove sss")
    assert "NOBODY ANSWERS" in town.page(alert)
    assert "only a coordinator" in town.ok(f"alert cancel {alert} Left", "Saidov")
    assert OTHER_PLATE in wanted(town)
    cancellation = follow(town, "cancel", alert)
    town.ok("certify Karimov.card --role officer", "mia")
    assert OTHER_PLATE not in wanted(town)
    assert "DOES NOT END" not in town.page(cancellation)


@pytest.mark.medium
def test_handover_has_every_alert_in_force_with_both_sides_of_a_conflict(town):
    alert = send(town, to="scc-hq,imt-4")
    town.carry("mia-hq", "imt-4")
    town.ok(f"fix {alert} targets=01A112AA", "Karimov")
    town.ok(f"fix {alert} targets=01A117AA", "Yusupov", "imt-4")
    town.carry("mia-hq", "imt-4")
    town.ok(f"alert ack {alert}", "Yusupov", "imt-4")
    for line in ("handover", "alert list", "find type:alert"):
        listed = town.ok(line, at="imt-4").partition("what changed")[0]
        assert all(word in listed for word in ("01A112AA", "01A117AA")), line
    assert [row["id"] for row in town.json("handover", at="imt-4")["alerts_in_force"]] == [alert]


@pytest.mark.medium
def test_checks_use_all_later_alerts_and_a_cut_list_of_them_says_so(town, monkeypatch):
    monkeypatch.setattr(list_limits, "LATER_ALERTS", 1)
    disputed, updated = send(town), send(town)
    for words in ("Found", "Seen"):
        fields = f"kind=cancel status=actual to[]=mia-hq instruction={words} links[0].to={disputed}"
        town.ok(f"add alert {fields} links[0].relation=cancels --yes", "Tosheva")
    assert "shown: 1 of 2" in town.ok(f"show {disputed}")
    follow(town, "update", updated, "Armed")
    follow(town, "update", updated, "Left --to imt-4")  # the first update has relieved scc-hq
    (row,) = (row for row in town.json("alert list --all")["rows"] if row["id"] == updated)
    assert (len(row["followed_by"]), units_owing(row)) == (2, [])


@pytest.mark.medium
def test_updates_keep_their_conflict_and_their_end_when_the_first_alert_is_erased(town):
    disputed, cancelled = send(town), send(town)
    town.carry("mia-hq", "imt-4")
    ours = follow(town, "update", disputed)
    theirs, late = (follow(town, "update", alert, "Too", "Yusupov", "imt-4") for alert in (disputed, cancelled))
    follow(town, "cancel", cancelled)
    town.ok(f"erase {disputed} {cancelled} {ERASE}", "Karimov")
    town.carry("imt-4", "mia-hq")
    assert {row["id"]: row["rivals"] for row in town.json("conflicts")} == {ours: [theirs], theirs: [ours]}
    assert "cannot be put back in force" in town.refused(f"alert cancel {late} --undo", "Karimov")
    follow(town, "cancel", ours)
    assert wanted(town) == []


@pytest.mark.medium
@pytest.mark.parametrize("seal", ["", "--sealed"])
def test_a_late_update_stays_cancelled_when_the_middle_and_then_the_first_alert_are_erased(town, seal):
    first = send(town, seal, to="scc-hq,imt-4")
    middle = follow(town, "update", first)
    town.carry("mia-hq", "imt-4")
    follow(town, "cancel", follow(town, "update", middle))
    follow(town, "update", middle, "Later", "Yusupov", "imt-4")
    assert wanted(town, "imt-4") == [PLATE]
    for alert in (middle, first):
        town.ok(f"erase {alert} {ERASE}", "Karimov")
        town.carry("mia-hq", "imt-4")
        assert wanted(town, "imt-4") == []


def test_driver_does_not_stay_wanted_because_the_senders_colleagues_cannot_read_the_sealed_alert(town):
    alert = send(town, "--sealed", by="Tosheva", to="mia-hq")
    town.ok("revoke Tosheva --reason left --yes --allow void", "scc")  # Aliyev stays in the agency, in another unit
    assert wanted(town) == [PLATE]
    follow(town, "cancel", alert)
    assert wanted(town) == []


def update_apart(town, words):
    """Return an alert, Karimov's update of it with these words, and the plain one that Yusupov sent meanwhile."""
    alert = send(town)
    town.carry("mia-hq", "imt-4")
    ours, theirs = follow(town, "update", alert, words), follow(town, "update", alert, "Too", "Yusupov", "imt-4")
    town.carry("imt-4", "mia-hq")
    return alert, ours, theirs


@pytest.mark.parametrize("named", [0, 2], ids=["first", "rival"])
def test_cancellation_also_ends_a_sealed_update_that_has_a_plain_rival(town, named):
    ids = update_apart(town, f"Hush --sealed --target {OTHER_PLATE}")
    assert wanted(town) == [PLATE, OTHER_PLATE]
    follow(town, "cancel", ids[named], "Found --allow not-wanted")
    assert wanted(town) == []


def test_rival_updates_with_different_readers_are_not_merged(town):
    alert, sealed, plain = update_apart(town, f"Hush --sealed --target {OTHER_PLATE}")
    assert sealed[:7] in town.refused(f"alert send --update {alert} Both --yes", "Karimov")
    assert f"{sealed[:7]} has other readers" in town.ok(f"alert send --update {plain} Both --yes", "Karimov")
    town.carry("mia-hq", "imt-4")
    assert OTHER_PLATE not in town.ok("wanted", "Umarov", "imt-4")
    town.ok(f"retract {sealed} Twice", "Karimov")
    assert wanted(town) == [PLATE]


def test_merging_rival_updates_shows_no_marked_target_without_a_purpose(town):
    alert, marked, _plain = update_apart(town, f"Hush --target {OTHER_PLATE}")
    town.ok(f"fix {marked} handling.tlp=AMBER", "Karimov")
    assert OTHER_PLATE not in town.ok(f"alert send --update {alert} Both --yes", "Karimov")
    said = town.ok(f"alert send --update {alert} --target {PLATE} --yes", "Karimov")
    assert ("stay wanted: those of the marked alert" in said, OTHER_PLATE in said) == (True, False)


def test_marking_a_replaced_alert_says_that_its_updates_are_not_marked(town):
    alert = send(town)
    update = follow(town, "update", alert)
    said = town.ok(f"fix {alert} handling.tlp=AMBER --allow weaker-mark", "Karimov")
    assert update[:7] in said.partition("are not marked AMBER")[2]
    assert "does not have the mark" in town.ok(f"alert send --update {alert} Hush --yes", "Karimov")


def test_colleague_who_cannot_read_a_sealed_update_is_told_that_he_does_not_cancel_it(town):
    alert = send(town)
    follow(town, "update", alert, "Hush --sealed")
    town.carry("mia-hq", "imt-4")
    assert "its readers must cancel it" in town.ok(f"alert cancel {alert} Found --yes", "Yusupov", "imt-4")
    assert "its readers must cancel it" not in town.ok(f"alert cancel {alert} Found --yes", "Karimov")


def test_undoing_a_cancellation_revives_nothing_before_a_retracted_update(town):
    second = follow(town, "update", send(town), f"Two --target {OTHER_PLATE}")
    third = follow(town, "update", second)
    town.ok(f"retract {second} slip", "Karimov")
    follow(town, "cancel", third)
    town.ok(f"alert cancel {third} --undo", "Karimov")
    assert wanted(town) == [OTHER_PLATE]


@pytest.mark.parametrize("is_marked", [False, True])
def test_cancelling_another_agencys_alert_says_that_ones_own_update_ends(town, is_marked):
    alert = send(town)
    update = follow(town, "update", follow(town, "update", alert, by="Umarov"), f"--target {OTHER_PLATE}", "Umarov")
    if is_marked:
        town.ok(f"fix {update} handling.tlp=AMBER", "Umarov")
    said = town.ok(f"alert cancel {alert} Found --yes --allow not-wanted", "Umarov")
    assert f"also cancels the update {update[:7]}" in said
    assert (OTHER_PLATE in said, wanted(town)) == (not is_marked, [PLATE])


def test_update_by_another_agency_wants_nothing_for_certain_and_the_cancelling_sender_hears_of_it(town):
    alert = send(town)
    update = follow(town, "update", alert, f"'{PLATE} was seen at Denov'", "Umarov")
    assert f"{update[:7]} stays in force until sss" in town.ok(f"alert cancel {alert} Innocent --yes", "Karimov")
    labels = {row["id"]: row.get("wanted") for row in town.json(f"find {PLATE}", "Tosheva")["hits"]}
    assert labels[update] == "possibly_wanted"


def test_cancellation_by_an_old_id_names_all_that_ends_but_no_marked_target_without_a_purpose(town, monkeypatch):
    def cancel_updated_alert(mark=""):
        alert = send(town)
        follow(town, "update", alert, f"--target {PLATE} --target {OTHER_PLATE}")
        if mark:
            town.ok(f"fix {alert} handling.tlp={mark}", "Karimov")
        return town.ok(f"alert cancel {alert} Found --yes --allow not-wanted", "Karimov")

    loss = f"no longer be wanted: {PLATE}; {OTHER_PLATE}"
    assert loss in cancel_updated_alert()
    assert OTHER_PLATE not in cancel_updated_alert("AMBER")
    set_agreed_purpose(monkeypatch, "case 7")
    assert loss in cancel_updated_alert("AMBER")


@pytest.mark.parametrize("mark", ["", "handling.tlp=AMBER"])
def test_cancellation_that_names_only_one_of_the_targets_is_refused(town, mark):
    alert = send(town)
    update = follow(town, "update", alert, f"--target {PLATE} --target {OTHER_PLATE}")
    town.ok(f"fix {update} headline=Two {mark}", "Karimov")
    by_fields = f"add alert kind=cancel status=actual to[]=scc-hq instruction=Found targets[]={PLATE} --yes"
    for line in (
        f"alert send --cancel {alert} --target {PLATE} Found --yes",
        f"{by_fields} links[0].to={alert} links[0].relation=cancels",
    ):
        assert "ends all targets" in town.refused(f"{line} --allow not-wanted", "Karimov")
    assert wanted(town) == [PLATE, OTHER_PLATE]
    follow(town, "cancel", update, f"--target {OTHER_PLATE} --target '01 a 444 aa' Found")
    assert "CANCELLED" in town.ok(f"show {update} --why check")


def test_person_who_cancels_is_asked_before_several_targets_end(town):
    alert = send(town, f"--target {OTHER_PLATE}")
    with answering("no"):
        assert f"no longer be wanted: {PLATE}; {OTHER_PLATE}" in "".join(
            town.run(f"alert cancel {alert} Found", "Karimov")[1:]
        )
    assert wanted(town) == [PLATE, OTHER_PLATE]


def test_undoing_an_import_first_names_the_work_of_officers_on_its_alerts(town):
    rows = [{"kind": "alert", "status": "actual", "to": ["scc-hq"], "instruction": "Stop", "targets": [plate]}
            for plate in ("29B101AA", "29B102AA", "29B103AA")]  # fmt: skip
    Path("cars.json").write_text(json.dumps(rows))
    town.ok("import cars.json --type alert --yes", "Karimov")
    extended, updated, untouched = (town.json(f"find {row['targets'][0]}")["hits"][0]["id"] for row in rows)
    town.ok(f"fix {extended} targets+=29B111AA", "Saidov")
    update = follow(town, "update", updated, "Armed", "Saidov")
    with answering("no"):
        said = "".join(town.run("import --undo cars.json", "Karimov")[1:])
    assert f"Record {extended[:7]} is not taken back" in said
    assert f"does not end the update {update[:7]}" in said
    assert said.count(untouched[:7]) == 1, "only in the plan"


@pytest.mark.parametrize(("kind", "command"), [("cancel", "alert cancel ID"), ("update", "alert send --update ID")])
def test_cancellation_or_update_that_names_no_alert_is_refused(town, kind, command):
    line = f"add alert kind={kind} status=actual to[]=scc-hq instruction=Found"
    with answering():
        assert f"hamkor {command}" in town.refused(line, "Karimov")
    assert "all targets stay wanted" in town.refused(f"{line} --yes", "Karimov")


@pytest.mark.parametrize("protection", ["", "--sealed"])
def test_erasing_an_update_says_that_the_earlier_alert_is_not_wanted_again(town, protection):
    alert = send(town, protection)
    update = follow(town, "update", alert, f"--target {PLATE} --target {OTHER_PLATE}")
    assert f"does not name. Will no longer be wanted: {PLATE}." in town.refused(f"erase {update} {ERASE}", "Karimov")
    said = town.ok(f"erase {update} {ERASE} --allow not-wanted", "Karimov")
    assert f"no longer be wanted: {PLATE}; {OTHER_PLATE}" in said
    town.ok(re.search(r"stays ended.*hamkor (alert cancel \w+ --undo)", said, re.DOTALL)[1], "Karimov")
    assert [row["id"] for row in town.json(f"find {PLATE}", "Karimov")["hits"] if row.get("wanted")] == [alert]


def test_first_screen_tells_a_colleague_of_a_stop_until_news_has_shown_it(town, monkeypatch):
    town.ok(f"alert sighting {send(town)} stopped", "Tosheva")
    assert "urgent for you (1): TARGET STOPPED" in first_screen(town, monkeypatch, "Saidov")
    town.ok("news", "Saidov")
    assert "urgent for you" not in first_screen(town, monkeypatch, "Saidov")


def test_update_of_a_plain_rival_takes_no_target_from_a_sealed_one(town):
    _alert, sealed, plain = update_apart(town, f"Hush --sealed --target {OTHER_PLATE}")
    _status, merged, said = town.run(f"alert send --update {plain} Both --yes", "Karimov")
    assert town.json(f"show {merged.split()[0]}")["fields"]["targets"] == [PLATE]
    assert (f"{sealed[:7]} has other readers" in said, f"{plain[:7]} has other readers" in said) == (True, False)


def test_later_reader_of_a_sealed_alert_gets_the_key_of_an_update_that_a_program_signs(town):
    alert = send(town, "--sealed")
    town.ok(f"tell {alert} --to Umarov --yes", "Karimov")
    add_update(alert, readers=["scc-hq"], targets=[OTHER_PLATE])
    town.carry("mia-hq", "imt-4")
    assert OTHER_PLATE in town.ok("wanted", "Umarov", "imt-4")


@pytest.mark.parametrize(("how", "is_named"), [("update", True), ("cancel", False)])
def test_retraction_names_a_later_alert_only_if_that_is_in_force(town, how, is_named):
    alert = send(town)
    later = follow(town, how, alert)
    assert (later[:7] in town.ok(f"retract {alert} Twice", "Karimov")) == is_named


def test_cancellation_is_offered_no_target_from_its_text(town):
    alert = send(town)
    with answering():
        town.ok(f"alert send --cancel {alert} 'Found beside {OTHER_PLATE}'", "Karimov")
