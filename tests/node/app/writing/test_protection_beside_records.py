"""A purpose, `tell`, an exhibit and a paired device get round no record's protection."""

import os
import subprocess
import sys
from pathlib import Path
from unittest.mock import patch

import pytest

from keys.errors import KeyFileError
from keys.keyfile import read_owner
from node.app.core.interaction import DeclinedError, RiskError
from node.app.core.session import Session
from node.app.station.guests import refuse_guest
from node.app.writing.path import preview, write_changes
from node.client import open_node
from node.home import open_home
from tests.support.purposes import set_agreed_purpose
from tests.support.sealed_town import answering, town
from tests.support.writing_officers import UMAROV, imported, listening

__all__ = ["town"]

SEIZURE = "add seizure seized_at='10.03.2026 10:00' region=UZ-FA 'items=opiy 9 kg kukun' --yes"


def write(town, line, by="Karimov"):
    return town.json(line, by)["ids"][0]


def published_purposes(town):
    return town.ok("consultations")


def list_published(town, words, sealed_record):
    """Return the readings with these words that are not sealed for the readers of that record."""
    rows = [row for row in town.json("consultations")["pending"] if words in row["why"]]
    return [row for row in rows if [record["id"] for record in row["records"]] != [sealed_record]]


@pytest.mark.parametrize("readers", ["mia-hq", "Karimov"])
@pytest.mark.parametrize(
    "line",
    [
        "show {}",
        "find {}",
        "add person 'names=Aliyev Vali' --to Karimov --yes",
        "add evidence exhibit_no=1 object=bag record={} --yes",
        "fix {} vehicles=01A222AA",
        "tell {} --to Saidov,Tosheva --yes",
    ],
)
def test_purpose_for_a_sealed_record_is_not_published(town, line, readers):
    write(town, "add vehicle plate=01A111AA handling.tlp=AMBER")
    record = write(town, f"{SEIZURE if line != 'show {}' else 'add case title=Lochin --yes'} --to {readers}")
    town.run("find 01A111AA --why 'routine check'", "Karimov")
    with pytest.MonkeyPatch.context() as patch:
        set_agreed_purpose(patch, "the deputy governor")
        assert town.run(line.format(record), "Karimov")[0] in (0, 1)
    assert "routine check" in published_purposes(town)
    assert "deputy governor" not in published_purposes(town)


@pytest.mark.parametrize("line", ["show {}", "find 01A111AA", "find 01A999AA", "export stick"])
def test_purpose_cannot_name_a_sealed_record_whatever_is_found(town, line):
    vehicle, tip = write(town, "add vehicle plate=01A111AA handling.tlp=AMBER"), town.report("Tip --to Karimov")
    assert "cannot name the sealed record" in town.refused(f"{line.format(vehicle)} --why 'source of {tip[:7]}ning'")
    town.ok(f"show {vehicle} --why 'beside {vehicle[:7]}'")
    assert tip[:7] not in published_purposes(town)


@pytest.mark.parametrize("mark", ["handling.codes=H1", "handling.tlp=RED"])
@pytest.mark.parametrize("untying", ["", "fix {} --unset record --why 'case 7'"])
def test_exhibit_goes_no_further_than_its_seizure_may(town, mark, untying):
    seizure = write(town, f"{SEIZURE} {mark} --to Tosheva")
    exhibit = write(town, f"add evidence exhibit_no=2 object=opium record={seizure} --yes", "Tosheva")
    if untying:
        town.ok(untying.format(exhibit), "Tosheva")
    assert f"comes from {seizure[:7]}" in town.refused(f"tell {exhibit} --to Umarov --yes", "Tosheva")
    town.ok(f"tell {seizure} --to Umarov --yes", "Karimov")
    town.ok(f"tell {exhibit} --to Umarov --yes", "Tosheva")


@pytest.mark.parametrize("texts", [["Armed"], ["Armed", "Two men"]])
def test_update_of_a_foreign_alert_goes_no_further_than_that_alert_may(town, texts):
    alert = write(
        town, "add alert kind=alert status=actual to=scc-hq instruction=Stop handling.codes=H1 --to scc-hq --yes"
    )
    update = alert
    for text in texts:
        update = write(town, f"alert send --update {update} {text} --yes --why 'case 7'", "Tosheva")
    assert f"comes from {alert[:7]}" in town.refused(f"tell {update} --to Umarov --yes", "Tosheva")


@pytest.mark.medium
@pytest.mark.parametrize(("answers", "is_shared"), [(("yes", "yes"), True), (("no", "yes"), False), ((), False)])
def test_sharing_a_seizure_names_its_exhibits_and_offers_them(town, answers, is_shared):
    seizure = write(town, f"{SEIZURE} --to mia-hq")
    exhibit = write(town, f"add evidence exhibit_no=E-77 object=slabs record={seizure} --yes")
    with answering(*answers):
        assert "E-77" in town.ok(f"tell {seizure} --to Tosheva {'' if answers else '--yes'}", "Karimov")
    town.carry("mia-hq", "scc-hq")
    assert ("slabs" in town.run(f"show {exhibit}", "Tosheva", "scc-hq")[1]) == is_shared


def test_red_exhibit_is_not_shared_along_with_its_seizure(town):
    seizure = write(town, f"{SEIZURE} --to mia-hq")
    red = "handling.tlp=RED handling.recipients=Karimov"
    exhibit = write(town, f"add evidence exhibit_no=E-77 object=slabs record={seizure} {red} --yes")
    with answering("yes"):
        assert "RED (Karimov, " in town.ok(f"tell {seizure} --to Tosheva", "Karimov")
    assert "slabs" not in town.run(f"show {exhibit} --why 'case 7'", "Tosheva")[1]


@pytest.mark.medium
@pytest.mark.parametrize("readers", ["", "--to mia-hq"])
@pytest.mark.parametrize("answer", ["yes", "no", ""])
def test_marking_a_seizure_names_its_exhibits_and_offers_them(town, answer, readers):
    seizure = write(town, f"{SEIZURE} {readers}")
    exhibit = write(town, f"add evidence exhibit_no=E-77 object=slabs record={seizure} --yes")
    if answer:
        with answering(answer):
            told = town.ok(f"fix {seizure} handling.tlp=AMBER", "Karimov")
    else:
        told = town.ok(f"fix {seizure} handling.tlp=AMBER", "Karimov")
    assert "E-77" in told
    assert ("marked AMBER" in "".join(town.run(f"show {exhibit}", "Karimov")[1:])) == (answer != "no")


@pytest.mark.parametrize(
    ("station", "officers"),
    [("mia-hq", {"Karimov", "Saidov"}), ("imt-4", {"Yusupov", "Aliyev"}), ("scc-hq", {"Tosheva"})],
)
def test_station_lets_in_only_those_who_read_all_that_its_node_shows(town, station, officers):
    town.carry("mia-hq", station)
    home, admitted = open_home(Path(station)), set()
    for name in ("Karimov", "Saidov", "Yusupov", "Tosheva", "Aliyev", "Umarov"):
        with open_node(home) as node:
            try:
                refuse_guest(home, node, read_owner(Path(f"{name}.key")).public)
            except KeyFileError:
                continue
        admitted.add(name)
    assert admitted == officers


@pytest.mark.parametrize("readers", ["mia-hq", "Karimov"])
@pytest.mark.parametrize("words", ["{}", "02R222RR"])
def test_purpose_of_a_stop_on_a_sealed_alert_is_not_published(town, words, readers):
    line = "add alert kind=alert status=actual to=mia-hq instruction=Stop --yes"
    write(town, f"{line} targets=60A001AA handling.tlp=AMBER")
    alert = write(town, f"{line} targets=02R222RR handling.tlp=RED --to {readers}")
    town.ok(f"alert sighting {words.format(alert[:7])} stopped --why 'the deputy governor'", "Karimov")
    assert list_published(town, "deputy governor", alert) == []


@pytest.mark.parametrize("protection", ["--to mia-hq", "--to Karimov", "handling.tlp=RED"])
@pytest.mark.parametrize("line", ["find Qirgiy", "report today --sealed -o paper.html", "export t.csv Qirgiy --sealed"])
def test_search_that_shows_a_sealed_record_and_no_marked_plain_one_keeps_its_purpose(town, line, protection):
    write(town, "add case title=Other handling.tlp=AMBER")
    seizure = write(town, f"add seizure seized_at=now region=UZ-FA 'items=opiy 9 kg' place=Qirgiy --yes {protection}")
    town.ok(f"{line} --why 'the deputy governor'", "Karimov")
    assert list_published(town, "deputy governor", seizure) == []


def test_search_that_finds_nothing_is_one_signed_reading_although_the_officer_has_sealed_records(town):
    write(town, "add case title=Other handling.tlp=AMBER")
    write(town, "add case title=Qirgiy --to Karimov --yes")
    town.run("find 01A999AA --why 'routine check'", "Karimov")
    [reading] = town.json("consultations")["pending"]
    assert (reading["why"], bool(reading["officer"])) == ("no purpose is recorded", True)


def test_sealed_report_of_all_time_does_not_publish_its_purpose(town):
    town.report("tip handling.tlp=AMBER")
    town.ok(
        "add seizure seized_at=now region=UZ-SU items='heroin 2 kg' handling.tlp=AMBER --to mia-hq --yes", "Karimov"
    )
    town.ok("report --sealed --why 'operation Lochin' -o report.html", "Karimov")
    town.carry("mia-hq", "scc-hq")
    assert "Lochin" not in town.run("consultations", at="scc-hq")[1]


def test_marked_record_that_is_shared_is_named_only_for_a_purpose(town, monkeypatch):
    case = town.json("add case title=Burgut handling.tlp=AMBER --to mia-hq --yes", "Karimov")["ids"][0]
    assert "Burgut" not in town.ok(f"tell {case} --to imt-4 --yes", "Karimov")
    set_agreed_purpose(monkeypatch, "a joint inquiry")
    assert "Burgut" in town.ok(f"tell {case} --to scc-hq --yes", "Karimov")


def test_whole_agency_is_more_than_its_only_unit(town):
    fields = "seized_at=now region=UZ-SU items='opium 9 kg' handling.codes=H1"
    seizure = town.json(f"add seizure {fields} --to scc-hq --yes", "Karimov")["ids"][0]
    exhibit = town.json(f"add evidence exhibit_no=1 object=sack record={seizure} --yes", "Tosheva")["ids"][0]
    assert "must share" in town.refused(f"tell {exhibit} --to scc --yes", "Tosheva")


def test_sender_is_told_that_an_addressee_who_left_the_list_misses_a_new_target(town):
    town.ok("readers lochin --add Umarov --yes", "Karimov")
    line = "add alert kind=alert status=actual to=sss-hq targets=75K444MA instruction=Stop --to lochin --yes"
    alert = town.json(line, "Karimov")["ids"][0]
    assert "no longer read" not in town.ok(f"comment {alert} Armed", "Karimov")
    assert "First share with them" in " ".join(town.ok("readers lochin --remove Umarov --yes", "Karimov").split())
    assert (said := town.run(f"fix {alert} targets+=75K666MA", "Karimov"))[0] == 1
    assert ("sss-hq can no longer read" in said[2], bool(said[1])) == (True, True), "it is signed all the same"


def test_adding_a_reader_to_a_list_in_use_warns_of_its_red_records(town):
    assert "TLP RED" not in town.ok("readers lochin --add Umarov --yes", "Karimov")
    town.report("Denov --to lochin")
    assert "TLP RED" in town.ok("readers lochin --add Tosheva --yes", "Karimov")


@pytest.mark.parametrize(("unit", "is_warned"), [("sss-hq", True), ("scc-hq", False)])
def test_alert_that_is_begun_on_another_agencys_h2_record_warns_before_it_goes_further(town, unit, is_warned):
    tip = town.report("Denov vehicles=40A111BB handling.codes=H2 --to scc-hq")
    line = f"add alert kind=alert status=actual to={unit} targets=40A111BB instruction=Stop --to {unit} --yes"
    notices = " ".join(
        town.ok(f"{line} links[0].to={tip} links[0].relation=mentions --allow wider-readers", "Tosheva").split()
    )
    assert ("Without the consent of mia" in notices) == is_warned
    assert "Without the consent of mia" in " ".join(
        town.ok(f"tell {notices.split()[0]} --to imt-4 --yes --allow wider-readers", "Tosheva").split()
    )


@pytest.mark.live
def test_closed_terminal_saves_the_editors_text_and_removes_its_open_copy(tmp_path):
    editor = """sh -c 'echo Burgut >"$0"; echo "$0" >where; kill -HUP $PPID; exec sleep 60'"""
    program = "import pathlib, node.cli.terminal.editor as editor; editor.Typed(pathlib.Path('draft')).edit('')"
    subprocess.run([sys.executable, "-c", program], cwd=tmp_path, env=os.environ | {"VISUAL": editor}, check=False)
    assert (tmp_path / "draft").read_text() == "Burgut\n"
    assert not Path((tmp_path / "where").read_text().strip()).exists()


def test_person_can_share_with_a_unit_by_its_usual_name(town, monkeypatch):
    seizure = write(town, f"{SEIZURE} --to mia-hq")
    monkeypatch.setattr("node.app.sealing.resolve_readers.choose", lambda _question, options: options.index("scc-hq"))
    with answering("yes"):
        town.ok(f"tell {seizure} --to 'SCC HQ'", "Karimov")
    assert "scc" in town.page(seizure, "Karimov")


@pytest.mark.medium
@pytest.mark.parametrize(("answers", "is_sealed"), [(("yes",), True), (("no",), False)])
def test_seizure_on_a_sealed_alert_is_offered_to_its_sender_at_the_terminal(town, answers, is_sealed):
    town.ok("alert send --to mia-hq --target 60C444CC Quiet --sealed --yes", "Tosheva")
    with answering(*answers, "yes"):
        town.ok("seizure seized_at=now region=UZ-FA items='opium 2 kg powder' vehicles=60C444CC", "Karimov")
    town.carry("mia-hq", "scc-hq")
    [seizure] = town.json("find type:seizure", "Tosheva", "scc-hq")["hits"]
    assert bool(seizure.get("sealed")) == is_sealed


@pytest.mark.parametrize(("unit", "is_warned"), [("sss-hq", True), ("mia-hq", False)])
def test_task_beyond_the_readers_of_another_agencys_limited_case_is_warned_of(town, unit, is_warned):
    case = write(town, "add case title=Burgut handling.codes=H1 --to scc-hq --yes")
    said = " ".join(town.ok(f"rfi task --case {case} --to {unit} Check --yes --allow wider-readers", "Tosheva").split())
    assert (f"{case[:7]} is marked H1. Without the consent of mia," in said) == is_warned


@pytest.mark.medium
@pytest.mark.parametrize("is_cancelled", [False, True])
def test_seizure_on_one_line_is_offered_the_readers_of_a_sealed_alert(town, is_cancelled):
    alert = write(town, "alert send --to mia-hq --sealed --target 75L604TB --yes Stop")
    if is_cancelled:
        town.ok(f"alert cancel {alert} Stopped --yes", "Karimov")
    with answering("yes", "yes") as questions:
        town.ok("add seizure seized_at=now region=UZ-SU items='opium 5 g powder' vehicles=75L604TB", "Karimov")
    assert "Seal the seizure for mia-hq?" in questions[0]
    assert town.json("find type:seizure 75L604TB", "Karimov")["hits"][0]["sealed"]


@pytest.mark.parametrize("line", ["comment {} Brother --to scc-hq", "reply {} Brother --sealed"])
def test_what_follows_a_sealed_statement_on_a_plain_record_is_not_published(town, line):
    question = town.json("rfi new --to mia-hq Whose --yes", "Tosheva")["ids"][0]
    statement = write(town, line.format(question) + " --yes")
    town.ok(f"comment {statement} Cousin", "Karimov")
    for command in ("show", "history"):
        assert "[sealed] comment: Cousin" in town.ok(f"{command} {question}", "Tosheva")
    Path("note.txt").write_text("Cousin")
    for step in ("attach {} note.txt", "rfi refuse {} Cousin", "tag {} cousin", "step {} comment text=Cousin"):
        assert "sealed apart from its record" in town.refused(step.format(statement), "Karimov")


def test_handling_code_is_added_and_removed_like_any_item(town):
    person = write(town, "add person names=Lochin handling.codes=H1")
    for edit, mark in (("+=H2", "H1 H2"), ("-=H1", "H2")):
        town.ok(f"fix {person} handling.codes{edit} --why 'case 7' --allow weaker-mark", "Karimov")
        assert town.json(f"show {person} --why 'case 7'", "Karimov")["marked"] == mark


@pytest.mark.medium
@pytest.mark.parametrize("tip_readers", ["mia-hq", "Karimov"])
@pytest.mark.parametrize("case_readers", ["scc-hq", "Tosheva"])
def test_purpose_for_a_sealed_record_does_not_reach_the_readers_of_its_case(town, tip_readers, case_readers):
    tip = write(town, f"add person names=Lochin handling.tlp=AMBER --to {tip_readers} --yes")
    case = write(town, f"add case title=Semurg handling.tlp=AMBER --to {case_readers} --yes")
    town.ok(f"link {case} {tip} --relation includes", "Karimov")
    for command in ("show", "history"):
        town.ok(f"{command} {tip} --why 'the deputy'", "Karimov")
    readings = town.json("consultations", "Karimov")
    rows = [*readings["rows"], *readings["pending"]]
    assert {read["id"] for row in rows if row["why"] == "the deputy" for read in row["records"]} == {tip}
    assert case in {read["id"] for row in rows if row["command"] == "show" for read in row["records"]}


def test_seizure_that_is_sealed_already_is_offered_to_the_sender_of_its_alert(town):
    write(town, "alert send --to mia-hq --sealed --target 75L604TB --yes Stop", "Tosheva")
    line = "add seizure seized_at=now region=UZ-SU items='opium 5 g powder' vehicles=75L604TB --to mia-hq"
    with answering("yes", "yes") as questions:
        town.ok(line, "Karimov")
    assert "Add scc-hq to its readers?" in questions[0]
    town.carry("mia-hq", "scc-hq")
    assert town.json("find type:seizure 75L604TB", "Tosheva", "scc-hq")["hits"][0]["sealed"]


def test_seizure_is_offered_a_seal_even_if_only_the_locked_key_opens_the_alert(town):
    town.ok("alert send --to sss-hq --target 60C445CC Quiet --sealed --yes", "Tosheva")
    session = UMAROV.start_session()
    _path, key = session.memory.unlocked.popitem()
    with patch.object(Session, "unlock", return_value=key), listening(answer=True):
        seizure = UMAROV.draft_record(
            "seizure", seized_at="now", region="UZ-SU", items="opium 7 g", vehicles="60C445CC"
        )
        [protected], _notices = preview(session, [seizure])
    assert {reader.unit for reader in protected.readers.readers} == {"sss-hq", "scc-hq"}


def test_no_plain_seizure_follows_a_sealed_alert_unless_somebody_says_so(town):
    town.ok("alert send --to mia-hq --target 60C446CC Quiet --sealed --yes", "Karimov")
    seizure = "add seizure seized_at=2025-03-14 region=UZ-SU items='opium 7 g' vehicles=60C446CC --yes"
    assert "Only a sealed alert has named 60C446CC" in town.run(seizure, "Karimov")[2]
    assert "Only a sealed alert" not in town.run(f"{seizure} --to mia-hq", "Karimov")[2]
    Path("t.csv").write_text("date,region,drug,amount,plate\n15.03.2025,Buxoro,heroin,5 g,60C446CC\n")
    assert "--allow sealed-lead" in town.refused("import t.csv --yes", "Karimov")
    assert town.json("find substance:heroin 60C446CC")["hits"] == []


def test_script_is_warned_of_a_sealed_alert_that_has_ended(town):
    alert = write(town, "alert send --to mia-hq --target 60C447CC Quiet --sealed --yes")
    town.ok(f"alert cancel {alert} found --yes", "Karimov")
    seizure = "add seizure seized_at=2025-03-14 region=UZ-SU items='opium 7 g' vehicles=60C447CC --yes"
    assert "Only a sealed alert has named 60C447CC" in town.run(seizure, "Karimov")[2]


def test_correction_that_adds_the_target_of_a_sealed_alert_to_a_plain_seizure_is_warned_of(town):
    write(town, "alert send --to mia-hq --target 60C448CC Quiet --sealed --yes")
    seizure = write(town, "add seizure seized_at=2025-03-14 region=UZ-SU items='opium 7 g' --yes")
    assert "Only a sealed alert has named 60C448CC" in town.ok(
        f"fix {seizure} vehicles=60C448CC --yes --allow sealed-lead", "Karimov"
    )


def imported_seizure(plate, readers=None):
    fields = {"seized_at": "2025-03-14", "region": "UZ-SU", "items": ["opium 7 g"], "vehicles": [plate]}
    return imported(UMAROV.draft_record("seizure", readers, **fields))


def test_warning_of_a_sealed_alert_names_only_what_a_plain_seizure_has(town):
    town.ok("alert send --to sss-hq --target 60C449CC --target 60C550CC Quiet --sealed --yes", "Tosheva")
    changes = [imported_seizure("60C449CC", ["scc-hq"]), imported_seizure("60C550CC")]
    with listening() as listener, pytest.raises(RiskError):
        preview(UMAROV.start_session(), changes)
    [warning] = [notice.text for notice in listener.notices if notice.kind == "sealed_lead"]
    assert "60C550CC" in warning


def test_clerk_with_a_locked_key_is_asked_about_a_sealed_alert_before_anything_is_signed(town):
    town.ok("alert send --to sss-hq --target 60C551CC Quiet --sealed --yes", "Tosheva")
    session, seizure = UMAROV.start_session(), imported_seizure("60C551CC")
    _path, key = session.memory.unlocked.popitem()
    with patch.object(Session, "unlock", return_value=key), listening(answer=False), pytest.raises(DeclinedError):
        write_changes(session, [seizure])
    assert town.json("find type:seizure 60C551CC")["hits"] == []


def test_look_up_leaves_no_file_that_ties_a_sealed_record_to_a_plate(town, monkeypatch):
    sealed = write(town, "alert send --to mia-hq --sealed --target 72K701AA --target 72K702AA --yes Stop")
    plain = write(town, "add vehicle plate=72K702AA")
    monkeypatch.setenv("HAMKOR_KEY", "Karimov.key")

    def read_own_files():
        return "".join(path.read_text() for path in [Path("Karimov.key.seen"), *Path().rglob("*searches.about")])

    assert sealed[:7] in town.ok("72K701AA")
    assert "72K701AA" not in read_own_files()
    town.ok("find 72K702AA --save truck")
    town.ok("72K702AA")
    assert (read_own_files().count(plain), sealed in read_own_files()) == (2, False)
