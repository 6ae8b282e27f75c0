"""Each kind of effect is a risk whichever command has it, and daily work has none."""

import json
from pathlib import Path
from unittest.mock import patch

import pytest

from node.app.core.session import Session
from node.app.tables.importing import signing
from node.app.writing import large_plan
from tests.support.open_store import store_stays_open as store_stays_open
from tests.support.sealed_town import REPORT
from tests.support.sealed_town import town as town

pytestmark = pytest.mark.usefixtures("store_stays_open")

A, B, C = "01A111AA", "01A222AA", "01A333AA"
SEIZURE = "add seizure seized_at='2026-03-01 10:00' region=UZ-SU items='opium 70 g powder'"
EXHIBIT = "add evidence exhibit_no=E7 object=bag seal_no=A1 net_mass_g=70"
LIST_MAP = """[fields]
"wanted.plate" = "plate"
"wanted.person" = "name"
to = { value = "%s" }
instruction = { value = "Detain" }
[options]
key = "no"
"""
NAMES = ("Hakimov Anvar 1980", "Rahimov Sardor 1975")


def write(town, line, by="Karimov"):
    return town.json(f"{line} --yes", by)["ids"][0]


def alert(town, *plates, more=""):
    return write(town, f"alert send --to scc-hq {' '.join(f'--target {plate}' for plate in plates)} {more} Stop")


def wanted(town, by="Karimov"):
    listed = town.run("wanted --why check", by)[1]
    return [plate for plate in (A, B, C) if plate in listed]


def show(town, record):
    return town.json(f"show {record} --why check", "Karimov")


def stops_at(town, kind, line, by="Karimov"):
    """Return what a command says that signs nothing for this risk, and succeeds once that is allowed."""
    said = town.refused(line, by)
    assert f"--allow {kind}" in said
    town.ok(f"{line} --allow {kind}", by)
    return said


def import_list(town, plates, more="", to="scc-hq", name="list.csv"):
    Path("map.toml").write_text(LIST_MAP % to)
    Path(name).write_text(
        "no,name,plate\n" + "".join(f"R-{at}7/26,{NAMES[at]},{plate}\n" for at, plate in enumerate(plates))
    )
    return town.run(f"import {name} --type alert --map map.toml --source cars --whole --yes {more}", "Karimov")


# -- who reads it -----------------------------------------------------------------------------------


@pytest.mark.parametrize(("other", "kind"), [("", "publish"), ("--to scc-hq", "wider-readers")])
@pytest.mark.parametrize("command", ["fix {} narrative+=Qaldirgoch", "retract {} Qaldirgoch"])
def test_one_text_for_records_with_different_readers(town, command, other, kind):
    ids = [write(town, f"{REPORT} narrative=One --to mia-hq"), write(town, f"{REPORT} narrative=Two {other}")]
    town.ok(f"tag {' '.join(ids)} autumn", "Karimov")
    town.ok(f"fix {' '.join(ids)} source_grade=A", "Karimov")
    stops_at(town, kind, command.format(" ".join(ids)))


@pytest.mark.parametrize(("other", "kind"), [("", "publish"), ("--to scc-hq", "wider-readers")])
def test_text_that_one_of_the_records_has_already(town, other, kind):
    secret = write(town, f"{REPORT} narrative=Qaldirgoch --to mia-hq")
    known = write(town, f"{REPORT} narrative=Burgut {other}")
    town.ok(f"fix {secret} {known} narrative+=Burgut", "Karimov")  # nobody new reads that
    stops_at(town, kind, f"fix {secret} {known} narrative+=Qaldirgoch")


def test_plain_record_that_only_a_sealed_comment_selects(town):
    car = write(town, f"add vehicle plate={A}")
    write(town, f"comment {car} Qaldirgoch --to mia-hq")
    stops_at(town, "publish", "tag --where Qaldirgoch source --expect 1")
    town.ok(f"tag --where {A} car --expect 1", "Karimov")


@pytest.mark.parametrize(("first", "kind"), [("", "publish"), ("--to mia,scc", "wider-readers")])
def test_edition_for_fewer_readers_refuses_only_its_changed_rows(town, first, kind):
    Path("cars.csv").write_text(f"plate,owner\n{A},Olimov\n{B},Aliyev\n")
    town.ok(f"import cars.csv --source cars --yes {first}", "Karimov")
    Path("cars.csv").write_text(f"plate,owner\n{A},Lochinov\n{B},Aliyev\n{C},Valiyev\n")
    outcome = town.json("import cars.csv --source cars --yes --to mia", "Karimov")
    assert (outcome["written"], outcome["refused"], outcome["corrected"]) == (1, 1, 0)
    assert town.json(f"import cars.csv --source cars --yes --to mia --allow {kind}", "Karimov")["corrected"] == 1


# -- what is wanted ---------------------------------------------------------------------------------


@pytest.mark.parametrize("protection", ["", "--sealed"])
def test_update_adds_its_targets_and_drops_only_what_it_names(town, protection):
    first = alert(town, A, B, more=protection)
    assert f"stay wanted: {A}; {B}" in town.ok(f"alert send --update {first} --target {C} More", "Karimov")
    assert wanted(town) == [A, B, C]
    town.ok(f"alert send --update {first} --drop-target '01 a 222 aa'", "Karimov")
    assert wanted(town) == [A, C]
    assert "no target of this alert" in town.refused(f"alert send --update {first} --drop-target {B}", "Karimov")
    assert "without targets" in town.refused(
        f"alert send --update {first} --drop-target {A} --drop-target {C}", "Karimov"
    )
    town.ok(f"alert send --update {first} --target {B} --allow not-wanted", "Karimov")
    assert wanted(town) == [B]


def test_update_keeps_the_rest_of_a_target_that_has_several_parts(town):
    first = alert(town, f"'{A}, {B}'", "'Karimov Olim 1980, AB1234567'")
    update = write(town, f"alert send --update {first} --drop-target {A} --target 'Karimov Olim 1980'")
    assert show(town, update)["fields"]["targets"] == [B, "Karimov Olim 1980, AB1234567", "Karimov Olim 1980"]


@pytest.mark.parametrize("words", [f"--target {C}", f"--drop-target {A}"])
@pytest.mark.parametrize("fields", [f"instruction='Stop {A}, {B}'", f"instruction=Stop targets[]='{A}, {B}'"])
def test_update_shows_nothing_of_what_it_keeps_of_a_marked_alert(town, fields, words):
    first = write(town, f"add alert kind=alert status=actual to=scc-hq {fields} handling.tlp=AMBER")
    assert B not in town.ok(f"alert send --update {first} {words} Armed", "Karimov")
    assert B in wanted(town)


def test_programs_update_keeps_the_earlier_targets_too(town):
    links = json.dumps([{"to": alert(town, A), "relation": "updates"}])
    write(town, f"add alert kind=update status=actual to=scc-hq instruction=More targets={B} links:='{links}'")
    assert wanted(town) == [A, B]


@pytest.mark.parametrize(
    "command", ["alert cancel {} Found", "retract {} wrong", f"fix {{}} targets={C}", "erase {} --reason expired --yes"]
)
def test_alerts_id_names_its_targets(town, command):
    town.ok(command.format(alert(town, A, B)), "Karimov")
    assert A not in wanted(town)


@pytest.mark.parametrize("mark", ["", "--why check"])
@pytest.mark.parametrize(
    "command", ["fix {} status=test", "fix {} kind=cancel", "alert send --update {} --sealed More --yes"]
)
def test_search_ends_without_being_named(town, command, mark):
    first = write(town, f"add alert kind=alert status=actual to=scc-hq instruction=Stop targets={A} handling.tlp=AMBER")
    said = stops_at(town, "not-wanted", f"{command.format(first)} {mark or '--why check' * command.startswith('fix')}")
    assert (A in said) == bool(mark or command.startswith("fix"))


def test_query_names_only_its_words_and_another_alert_keeps_a_target_wanted(town):
    alert(town, A, B)
    assert f"Will no longer be wanted: {B}." in town.refused(f"retract --where {A} found --expect 1", "Karimov")
    alert(town, B, more="--sealed")
    town.refused(f"retract --where {A} found --expect 1", "Karimov")
    alert(town, B)
    town.ok(f"retract --where {A} found --expect 1", "Karimov")
    assert wanted(town) == [B]


def test_retracting_an_update_names_only_what_it_added(town):
    update = write(town, f"alert send --update {alert(town, A)} --target {B}")
    assert f"does not name. Will no longer be wanted: {A}." in stops_at(town, "not-wanted", f"retract {update} slip")


def test_all_targets_that_do_not_become_wanted_are_named(town):
    ids = [alert(town, plate) for plate in (A, B)]
    write(town, f"alert cancel {ids[0]} Found")
    status, _out, said = town.run(f"fix {' '.join(ids)} targets={C} --yes", "Karimov")
    assert (status, f"NOT wanted: {C}" in said) == (1, True)


def test_plate_that_only_an_alerts_text_names_is_a_target(town):
    first = write(town, f"add alert kind=alert status=actual to[]=scc-hq 'instruction=Stop {A}'")
    assert A in stops_at(town, "not-wanted", f"fix {first} status=test")


def test_nickname_is_a_target_like_any_other(town):
    first = alert(town, "Qora", A)
    update = write(town, f"alert send --update {first} --target QORA --drop-target {A} Stop")
    assert show(town, update)["fields"]["targets"] == ["QORA"]


def test_update_whose_earlier_alert_is_erased_names_no_target_by_its_id(town):
    first = alert(town, A)
    update = write(town, f"alert send --update {first} --target {B} Also")
    town.ok(f"erase {first} --reason expired --yes", "Karimov")
    assert A in stops_at(town, "not-wanted", f"retract {update} wrong")


def test_dry_run_of_an_import_says_what_signing_would(town):
    alert(town, A)
    Path("cars.csv").write_text(f"plate,owner\n{A},Olimov\n")
    assert "WANTED" in town.ok("import cars.csv --dry-run", "Karimov").upper()
    assert town.json("find type:vehicle")["hits"] == []


def test_review_day_that_lets_an_alert_lapse_ends_its_search(town):
    first = alert(town, A)
    town.ok(f"fix {first} handling.review_at=2020", "Karimov")  # it has some weeks to be reviewed
    town.ok(f"fix {first} handling.review_at=2040", "Karimov")
    write(town, "add retention record_type=alert review_months=6 closed_days=0 --allow review-term")
    stops_at(town, "not-wanted", f"fix {first} handling.review_at=2020")
    assert wanted(town) == []


def test_target_that_does_not_become_wanted_is_signed_with_status_1(town):
    first = alert(town, A)
    write(town, f"alert cancel {first} Found")
    status, out, said = town.run(f"fix {first} targets={B}", "Karimov")
    assert (status, bool(out), f"NOT wanted: {B}" in said) == (1, True, True)


@pytest.mark.parametrize("work", ["alert send --update {} Armed", "retract {} innocent", "alert cancel {} Found"])
def test_new_plate_in_the_row_of_an_alert_that_an_officer_has_ended(town, work):
    assert import_list(town, [A, B])[0] == 0
    write(town, work.format(town.json(f"find {A}")["hits"][0]["id"]))
    assert import_list(town, [A, B])[0] == 0
    status, _out, said = import_list(town, [C, B])
    assert (status, f"NOT wanted: {C}" in said) == ((0, False) if C in wanted(town) else (1, True))
    assert status or "--update" not in work, "the officer's update stays as it is"


def test_new_addressee_of_a_sealed_list_gets_it_only_if_it_is_named_as_a_reader(town):
    assert import_list(town, [A], "--to mia", to="mia-hq")[0] == 0
    assert import_list(town, [A], "--to mia,scc", to="mia-hq, scc-hq")[0] == 0
    town.carry("mia-hq", "scc-hq")
    assert A in town.ok("wanted", "Tosheva", "scc-hq")
    status, _out, said = import_list(town, [A], to="mia-hq, scc-hq, sss-hq")
    assert (status, "sss-hq cannot read it" in said) == (1, True)


# -- what hangs on it -------------------------------------------------------------------------------


@pytest.mark.parametrize("protection", ["", "handling.tlp=AMBER", "--to mia,scc"])
@pytest.mark.parametrize("command", ["retract {} twice", "retract --where type:seizure twice --expect 1 --why check"])
def test_anothers_correction_hangs_on_a_record(town, command, protection):
    seizure = write(town, f"{SEIZURE} {protection}")
    write(town, f"fix {seizure} place=Denov --why check", "Saidov")
    said = stops_at(town, "open-items", command.format(seizure))
    assert ("Saidov has corrected it" in said) == ("AMBER" not in protection or "--why" in command)


def test_own_work_and_a_colleagues_mark_are_no_risk(town):
    seizure = write(town, SEIZURE)
    write(town, f"fix {seizure} place=Denov")
    exhibit = write(town, f"{EXHIBIT} record={seizure}")
    write(town, f"fix {seizure} handling.tlp=AMBER", "Saidov")
    assert f"Exhibit {exhibit[:7]} names this seizure" in town.ok(f"retract {seizure} twice --why check", "Karimov")


def test_writers_own_correction_does_not_stop_a_colleague(town):
    seizure = write(town, SEIZURE)
    write(town, f"fix {seizure} place=Denov")
    write(town, f"retract {seizure} twice", "Saidov")
    assert show(town, seizure)["retracted"] == "twice"


def test_open_proposal_hangs_on_a_record_but_one_to_retract_it_does_not(town):
    first, second = write(town, f"add vehicle plate={A}"), write(town, f"add vehicle plate={B}")
    write(town, f"fix {first} make=MAN", "Tosheva")
    write(town, f"retract {second} twice", "Tosheva")
    stops_at(town, "open-items", f"retract {first} twice")
    town.ok(f"retract {second} twice", "Karimov")


@pytest.mark.parametrize("mark", ["", "handling.tlp=AMBER"])
@pytest.mark.parametrize("command", ["retract {} twice", "erase {} --reason expired --yes"])
def test_anothers_exhibit_hangs_on_a_seizure(town, command, mark):
    seizure = write(town, SEIZURE)
    exhibit = write(town, f"{EXHIBIT} record={seizure} {mark}", "Tosheva")
    assert (exhibit[:7] in stops_at(town, "custody", command.format(seizure))) == (not mark)


def test_exhibit_that_ends_with_its_seizure_is_no_risk_unless_it_is_on_its_way(town):
    seizure = write(town, SEIZURE)
    exhibit = write(town, f"{EXHIBIT} record={seizure}", "Saidov")
    give = write(town, f"evidence give {exhibit} --to scc-hq --seal A1 --mass 70", "Saidov")
    assert "not been accepted by scc-hq" in town.refused(f"retract {seizure} {exhibit} twice", "Karimov")
    write(town, f"evidence withdraw {give} --reason slip", "Saidov")
    town.ok(f"retract {seizure} {exhibit} twice", "Karimov")


@pytest.mark.parametrize("work", ["rfi task --to scc-hq --case {} Search", "case give {} scc-hq Theirs"])
def test_open_task_or_handover_hangs_on_a_case(town, work):
    case = write(town, "case open Burgut")
    write(town, work.format(case))
    stops_at(town, "open-items", f"retract {case} twice")


def test_case_is_not_concluded_over_marked_items_and_they_are_not_shown(town):
    case = write(town, "case open Burgut")
    seizure = write(town, f"{SEIZURE} handling.tlp=AMBER")
    write(town, f"evidence give {write(town, f'{EXHIBIT} record={seizure}')} --to scc-hq --seal A1 --mass 70")
    write(town, f"case add {case} {seizure}")
    assert "E7 has not been accepted" in town.refused(f"case close {case} Court --why check", "Karimov")
    said = stops_at(town, "open-items", f"case close {case} Court")
    assert ("More is open in marked records" in said, "E7" in said) == (True, False)


def test_marked_tie_hangs_on_a_person(town):
    person = write(town, "add person names='Temurov Anvar'")
    links = json.dumps([{"to": person, "relation": "same_person"}])
    write(town, f"add person names='Mirakov Jasur' handling.tlp=AMBER links:='{links}'", "Tosheva")
    assert "Mirakov" not in stops_at(town, "ended-tie", f"retract {person} twice")


# -- which marks hold -------------------------------------------------------------------------------


@pytest.mark.parametrize("marked", [0, 1, 2])
def test_mark_on_one_version_of_an_alert_reaches_all(town, marked):
    ids = [alert(town, A)]
    ids += (write(town, f"alert send --update {ids[0]} More{number}") for number in (1, 2))
    town.ok(f"fix {ids[marked]} handling.tlp=AMBER", "Karimov")
    assert [show(town, id_)["marked"] for id_ in ids] == ["AMBER"] * 3


def test_mark_on_a_case_reaches_its_tasks_unless_that_is_declined(town):
    cases = [write(town, f"case open Burgut{number}") for number in (1, 2)]
    tasks = [write(town, f"rfi task --to scc-hq --case {case} Search") for case in cases]
    town.ok(f"fix {cases[0]} handling.tlp=AMBER", "Karimov")
    town.ok(f"fix {cases[1]} handling.tlp=AMBER --allow weaker-mark", "Karimov")
    assert [show(town, task)["marked"] for task in tasks] == ["AMBER", ""]


def test_alert_that_was_sent_from_a_record_is_not_taken_off_the_cameras_by_its_mark(town):
    report = write(town, f"{REPORT} narrative=Friday vehicles={A}")
    links = json.dumps([{"to": report, "relation": "mentions"}])
    sent = write(town, f"add alert kind=alert status=actual to=scc-hq instruction=Stop targets={A} links:='{links}'")
    assert sent[:7] in stops_at(town, "weaker-mark", f"fix {report} handling.tlp=AMBER")
    assert show(town, sent)["marked"] == ""


# -- editions and undo ------------------------------------------------------------------------------

JOURNAL = (
    "Дата;Область;Вид;Вес, г\n12.03.2026;Навои;героин;1250\n13.03.2026;Навои;опий;350\n14.03.2026;Навои;гашиш;40\n"
)


def import_journal(town, more="", rows=3):
    Path("journal.csv").write_text("".join(JOURNAL.splitlines(keepends=True)[: rows + 1]))
    return town.json(f"import journal.csv --source journal --whole --yes {more}", "Karimov")


def find_seizure(town, drug):
    return town.json(f"find type:seizure {drug} --why check", "Karimov")["hits"][0]["id"]


@pytest.mark.parametrize("readers", ["", "--to mia,scc"])
def test_undo_keeps_and_names_what_was_worked_on(town, readers):
    import_journal(town, readers)
    heroin, opium, hashish = (find_seizure(town, drug) for drug in ("heroin", "opium", "hashish"))
    write(town, f"fix {heroin} narrative=Checked")
    write(town, f"{EXHIBIT} record={opium}")
    town.ok(f"import --undo {town.json(f'fix {hashish} {opium} narrative=Slip', 'Karimov')['edition']}", "Karimov")
    undone = town.json("import --undo journal.csv", "Karimov")
    assert (undone["retracted"], sorted(undone["kept"])) == (1, sorted([heroin, opium]))
    assert [bool(show(town, id_).get("retracted")) for id_ in (heroin, opium, hashish)] == [False, False, True]


@pytest.mark.parametrize("readers", [pytest.param("", marks=pytest.mark.medium), "--to mia,scc"])
def test_undo_keeps_a_record_with_a_comment_that_stands(town, readers):
    import_journal(town, readers, rows=2)
    heroin, opium = (find_seizure(town, drug) for drug in ("heroin", "opium"))
    write(town, f"comment {heroin} 'We know him'", "Tosheva")
    write(town, f"retract {write(town, f'comment {opium} Slip', 'Tosheva')} wrong", "Tosheva")
    undone = town.json("import --undo journal.csv", "Karimov")
    assert (undone["retracted"], undone["kept"]) == (1, [heroin])


def test_undo_of_a_list_ends_a_search_with_a_comment_and_names_an_update_once(town):
    import_list(town, [A, B])
    first, second = (town.json(f"find {plate}", "Karimov")["hits"][0]["id"] for plate in (A, B))
    write(town, f"comment {first} Seen", "Tosheva")
    write(town, f"alert send --update {second} --target {C} Also")
    said = town.ok("import --undo list.csv --yes", "Karimov")
    assert (wanted(town), said.count("This does not end the update")) == ([B, C], 1)


def test_undone_and_gone_sealed_rows_are_hidden(town):
    import_journal(town, "--to mia,scc")
    heroin, hashish = find_seizure(town, "heroin"), find_seizure(town, "hashish")
    import_journal(town, "--to mia,scc", rows=2)
    town.carry("mia-hq", "scc-hq")
    assert "hashish" not in town.run(f"show {hashish}", "Tosheva", "scc-hq")[1]
    assert "heroin" in town.ok(f"show {heroin}", "Tosheva", "scc-hq")
    for _edition in range(2):
        town.ok("import --undo journal.csv", "Karimov")
    town.carry("mia-hq", "scc-hq")
    assert "heroin" not in town.run(f"show {heroin}", "Tosheva", "scc-hq")[1]


@pytest.mark.parametrize(("readers", "counts"), [("mia,scc", (0, 1)), ("mia", (1, 0))])
def test_row_that_returns_restores_its_record_only_for_the_named_readers(town, readers, counts):
    import_journal(town, "--to mia,scc")
    import_journal(town, "--to mia,scc", rows=2)
    outcome = import_journal(town, f"--to {readers}")
    assert (outcome["written"], outcome["restored"]) == counts


def test_another_clerks_edition_is_no_work_on_a_record(town):
    for owner, clerk in (("Olimov", "Karimov"), ("Lochinov", "Saidov")):
        Path("cars.csv").write_text(f"plate,owner\n{A},{owner}\n")
        town.ok("import cars.csv --source cars --yes", clerk)
    [car] = town.json("find Lochinov")["hits"]
    write(town, f"retract {car['id']} sold")


def test_edition_leaves_a_gone_row_with_anothers_work_and_signs_the_rest(town):
    import_journal(town)
    hashish = find_seizure(town, "hashish")
    write(town, f"{EXHIBIT} record={hashish}", "Tosheva")
    outcome = import_journal(town, rows=1)
    assert outcome["withdrawn"] == 1
    assert [notice["records"] for notice in outcome["notices"] if notice["kind"] == "gone"] == [[hashish]]
    assert import_journal(town, "--allow custody", rows=1)["withdrawn"] == 1


def test_sealed_register_with_a_marked_row_has_further_editions_and_the_reading_is_logged(town):
    import_journal(town, "--to mia")
    heroin = find_seizure(town, "heroin")
    write(town, f"fix {heroin} handling.tlp=AMBER")
    readings = len(town.json(f"consultations {heroin}", "Karimov")["rows"])
    assert import_journal(town, "--to mia", rows=2)["withdrawn"] == 1
    assert len(town.json(f"consultations {heroin}", "Karimov")["rows"]) > readings


def crash_at_signature(number):
    sign, calls = Session.sign, iter(range(1, 1000))

    def crashing(*arguments, **options):
        if next(calls) == number:
            raise KeyboardInterrupt
        return sign(*arguments, **options)

    return patch.object(Session, "sign", crashing)


def test_import_that_is_repeated_after_a_crash_is_one_edition(town):
    Path("journal.csv").write_text(JOURNAL)
    with patch.object(signing, "_BATCH_ROWS", 2), patch.object(large_plan, "_BATCH_CHANGES", 2), crash_at_signature(2):
        town.refused("import journal.csv --yes", "Karimov")
    assert town.json("import journal.csv --yes", "Karimov")["written"] == 1
    assert not Path("Karimov.key.editions").exists()
    assert town.json("import --undo journal.csv", "Karimov")["retracted"] == 3


def test_change_to_many_that_is_repeated_after_a_crash_is_one_edition_unless_it_was_undone(town):
    ids = " ".join([write(town, f"add vehicle plate={A}"), write(town, f"add vehicle plate={B} --to mia")])
    for word, is_undone in (("north", False), ("south", True)):
        with crash_at_signature(2):
            town.refused(f"tag {ids} {word}", "Karimov")
        begun = town.json("import --list", "Karimov")["editions"][0]["id"]
        assert word not in Path("Karimov.key.editions").read_text()
        if is_undone:
            town.ok(f"import --undo {begun}", "Karimov")
        assert (town.json(f"tag {ids} {word}", "Karimov")["edition"] == begun) == (not is_undone)


def test_undo_proposes_to_restore_what_was_retracted_as_proposed(town):
    ids = [write(town, f"add vehicle plate={plate}") for plate in (A, B)]
    edition = town.json(f"retract {' '.join(ids)} twice", "Tosheva")["edition"]
    town.ok(f"accept --edition {edition}", "Karimov")
    assert town.json(f"import --undo {edition}", "Tosheva")["proposed"] == 2
    town.refused(f"import --undo {edition}", "Tosheva")
