"""One change to many records: which are taken, what the plan says, and how it is repeated and taken back."""

import io
import json
import os
import pty
import subprocess
import sys
from functools import partial
from pathlib import Path

import pytest

import hamkor
from node.app.many import selection
from node.app.tables.importing import undo
from node.app.tables.importing.row_changes import read_steps_in_parts
from tests.support.sealed_town import PASSPHRASE, REPORT, answering, first_screen
from tests.support.sealed_town import town as town

OURS, THEIRS = ("Karimov", "mia-hq"), ("Tosheva", "scc-hq")


def seize(town, day, more="", by=OURS):
    words = f"add seizure region=UZ-SU place=Denov seized_at='2025-03-0{day} 10:00' 'items=geroin {day} g kukun' {more}"
    return town.json(f"{words} --yes", *by)["ids"][0]


@pytest.fixture
def seizures(town):
    return [seize(town, day) for day in (1, 2, 3)]


def show(town, record):
    return town.json(f"show {record}", *OURS)


def found(town, query):
    return {row["id"] for row in town.json(f"find {query}", *OURS)["hits"]}


def test_an_id_is_never_a_tag(town, seizures):
    first, second, third = seizures
    town.ok(f"tag {first[:7]} janub {second[:10]} 01A773BC 20250301", *OURS)
    assert [show(town, id_)["tags"] for id_ in seizures] == [["01A773BC", "20250301", "janub"]] * 2 + [[]]
    status, out, _err = town.run(f"tag {third} 3fa9c1e 1234567 north --add 77be012 --json", *OURS)
    assert (status, [*json.loads(out)["refused"]]) == (1, ["1234567", "3fa9c1e"])
    assert show(town, third)["tags"] == ["77be012", "north"]


def test_ids_come_from_standard_input(town, seizures, monkeypatch):
    def feed(text, encoding="utf-8-sig"):
        monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(text.encode(encoding))))

    feed("\r\n".join(seizures))
    assert town.json("tag - janub", *OURS)["changed"] == seizures
    feed("\r\n".join(seizures), "utf-16")
    assert town.json("tag - janub", *OURS)["held"] == seizures
    feed("\0" * 99, "ascii")
    assert "save it as UTF-8" in town.refused("tag - north", *OURS)
    feed(f"{seizures[0]} seizure")
    assert "which is not an id" in town.refused("tag - north", *OURS)
    feed("", "ascii")
    assert town.json("tag - north", *OURS)["ids"] == []


def test_a_script_says_how_many_it_expects(town, seizures):
    assert "--expect 3" in town.refused("fix --where region:UZ-SU region=Buxoro", *OURS)
    assert "--expect 3" in town.refused("fix --where region:UZ-SU region=Buxoro --expect 2", *OURS)
    assert "not both" in town.refused(f"tag {seizures[0]} --where Denov north --expect 3", *OURS)
    assert "empty" in town.refused("tag --where ' ' north --expect 3", *OURS)
    assert "expected: 4" in town.run("fix --where region:UZ-SU region=Buxoro --expect 4", *OURS)[2]
    assert found(town, "region:UZ-BU") == {*seizures}


def test_too_many_records_are_refused(town, seizures, monkeypatch):
    monkeypatch.setattr(selection, "RECORDS_MAX", 2)
    assert "the limit is 2" in town.refused("tag --where Denov north --expect 3", *OURS)


def test_a_query_takes_only_certain_matches_of_present_values(town):
    exact, corrected, retracted = (seize(town, day, "suspects=Abdurahmonov") for day in (1, 2, 3))
    seize(town, 4, "suspects=Abdurahmanova")
    seize(town, 5, "suspects=Abdurahmonov handling.codes=H2")
    town.ok(f"fix {corrected} suspects=Boboev", *OURS)
    town.ok(f"retract {retracted} twice", *OURS)
    outcome = town.json("tag --where Abdurahmonov north --expect 9", *OURS)
    assert exact in outcome["changed"]
    assert {corrected, retracted}.isdisjoint(outcome["changed"])
    assert outcome["marked_skipped"] == 1


def test_marked_records_need_a_purpose_and_keep_their_mark(town):
    marked = seize(town, 1, "handling.codes=H2")
    plain = seize(town, 2)
    outcome = town.json("fix --where type:seizure place=Uzun --expect 2", *OURS)
    assert (outcome["changed"], outcome["marked_skipped"]) == ([plain], 1)
    assert "say why" in town.refused(f"fix {marked} {plain} place=Uzun", *OURS)
    assert town.json(f"fix {marked} {plain} place=Uzun --why 'case 7'", *OURS)["changed"] == [marked]
    assert "marked H2" in town.refused(f"show {marked}", *OURS)


def test_a_joint_seizure_does_not_bring_the_other_report_along(town):
    ours = seize(town, 1, "counting_agency=mia")
    town.carry("mia-hq", "scc-hq")
    theirs = seize(town, 1, "counting_agency=mia suspects=Boboev", THEIRS)
    town.ok(f"same {theirs} {ours}", *THEIRS)
    town.carry("scc-hq", "mia-hq")
    town.ok(f"same {ours} {theirs}", *OURS)
    assert town.json("tag --where Boboev north --expect 2", *OURS)["changed"] == [theirs]


def test_an_incomplete_answer_is_a_risk(town, seizures, monkeypatch):
    monkeypatch.setattr(selection, "summarize_doubts", lambda *_arguments: "index behind")
    assert "--allow incomplete" in town.refused("tag --where Denov north --expect 3", *OURS)
    assert len(town.json("tag --where Denov north --expect 3 --allow incomplete", *OURS)["changed"]) == 3


def test_a_person_sees_one_plan_and_confirms_once(town, seizures):
    town.ok(f"fix {seizures[0]} place=Uzun", *OURS)
    case = town.json("add case title=Qora", *OURS)["ids"][0]
    line = f"fix {' '.join(seizures)} {case} place=Uzun"
    with answering("no"):
        plan = town.refused(line, *OURS)
    for words in ("records that change: 2", "Denov → Uzun", "like that already: 1", "refused: 1"):
        assert words in plan
    assert found(town, "Uzun") == {seizures[0]}
    with answering("yes"):
        assert town.run(line, *OURS)[0] == 1
    assert found(town, "Uzun") == {*seizures}


def test_confirming_answers_no_risk(town):
    marked = " ".join(seize(town, day, "handling.codes=H2") for day in (1, 2))
    line = f"fix {marked} handling.codes-=H2 --why 'case 7'"
    assert "--allow weaker-mark" in town.refused(f"{line} --yes", *OURS)
    with answering("no"):
        town.refused(line, *OURS)
    assert found(town, "Denov") == set()


@pytest.mark.parametrize(
    "words", ["narrative+=Checked", "'items+=opiy 5 g kukun'", "suspects+=Boboev", "vehicles-=01A777BC", "place=Uzun"]
)
def test_a_repeated_command_signs_only_what_is_missing(town, words):
    first, second, third = (seize(town, day, "vehicles=01A777BC narrative=Night") for day in (1, 2, 3))
    town.ok(f"fix {first} {second} {words}", *OURS)
    outcome = town.json(f"fix {first} {second} {third} {words}", *OURS)
    assert (outcome["held"], outcome["changed"]) == ([first, second], [third])


@pytest.mark.parametrize(
    "command",
    [
        "fix {ids} narrative=Checked --unset place --allow publish",
        "tag {ids} north old --remove gone",
        "link {ids} {case}",
        "link {ids} {case} --relation part_of",
        "retract {ids} twice, see {case} --allow publish",
    ],
)
def test_it_is_taken_back_like_an_edition(town, command):
    records = [seize(town, 1, """tags:='["old", "gone"]'"""), seize(town, 2), seize(town, 3, "--to mia")]
    case = town.json("add case title=Qora --to mia --yes", *OURS)["ids"][0]
    command = command if "part_of" in command else command.replace("{case}", seize(town, 4))

    def load_states():
        rows = [show(town, id_) for id_ in (*records, case)]
        return [(row["fields"], row["tags"], row["links"], row.get("retracted"), row.get("sealed")) for row in rows]

    town.ok(f"tag {records[1]} earlier", *OURS)
    before = load_states()
    outcome = town.json(command.format(ids=" ".join(records), case=case), *OURS)
    assert outcome["changed"] == records
    assert load_states() != before
    assert "many records at once" in town.ok("import --list", *OURS)
    town.ok(f"import --undo {outcome['edition']}", *OURS)
    assert load_states() == before
    assert town.run(f"import --undo {outcome['edition']}", *OURS)[0] == 1


def test_undoing_leaves_what_somebody_has_changed_since(town, seizures):
    edition = town.json(f"fix {' '.join(seizures)} place=Uzun", *OURS)["edition"]
    town.ok(f"fix {seizures[0]} place=Boysun", *OURS)
    town.ok(f"import --undo {edition}", *OURS)
    assert [show(town, id_)["fields"]["place"] for id_ in seizures] == ["Boysun", "Denov", "Denov"]


def test_records_are_restored_and_unlinked(town, seizures):
    ids, other = " ".join(seizures[:2]), seizures[2]
    town.ok(f"retract {ids} twice", *OURS)
    assert town.json(f"retract {ids} twice", *OURS)["held"] == seizures[:2]
    restoring = town.json("retract --where Denov --undo --expect 3", *OURS)
    assert ({*restoring["changed"]}, restoring["held"]) == ({*seizures[:2]}, [other])
    town.ok(f"link {ids} {other}", *OURS)
    removal = town.json(f"link {ids} {other} --remove", *OURS)
    assert show(town, seizures[0])["links"] == []
    town.ok(f"import --undo {removal['edition']}", *OURS)
    assert [link["to"] for link in show(town, seizures[0])["links"]] == [other]
    assert "pair by pair" in town.refused(f"link {ids} {other} --relation same_event", *OURS)
    assert "reason is required" in town.refused(f"retract {ids}", *OURS)


def test_sealed_records_stay_sealed(town):
    sealed = [town.report(f"Secret{number} --to mia") for number in (1, 2)]
    town.ok(f"tag {' '.join(sealed)} hidden", *OURS)
    town.carry("mia-hq", "scc-hq")
    assert found(town, "tag:hidden") == {*sealed}
    assert town.json("find tag:hidden", *THEIRS)["hits"] == []
    case = town.json("add case title=Qora --to mia --yes", *OURS)["ids"][0]
    assert [*town.json(f"retract {sealed[0]} {case} wrong", *OURS)["changed"]] == [sealed[0], case]
    assert town.json(f"retract {sealed[0]} {sealed[1]} wrong", *OURS)["held"] == [sealed[0]]


def test_the_other_agency_answers_proposals_at_once(town, seizures):
    town.carry("mia-hq", "scc-hq")
    proposing = town.json(f"fix {' '.join(seizures)} region=Buxoro", *THEIRS)
    assert (proposing["proposed"], proposing["changed"]) == (seizures, [])
    assert town.json(f"fix {' '.join(seizures)} region=Buxoro", *THEIRS)["held"] == seizures
    town.carry("scc-hq", "mia-hq")
    listing = town.ok("conflicts", *OURS)
    assert f"accept --edition {proposing['edition']}" in listing
    assert "records of mia (3)" in listing
    town.ok(f"accept {seizures[0]} --decline no", *OURS)
    accepting = town.json(f"accept --edition {proposing['edition']}", *OURS)
    assert ({*accepting["changed"]}, accepting["edition"]) == ({*seizures[1:]}, "")
    assert town.json(f"accept {' '.join(proposing['ids'])}", *OURS)["held"] == seizures
    assert found(town, "region:UZ-BU") == {*seizures[1:]}


@pytest.mark.parametrize("change", ["fix {} region=Buxoro", "retract {} twice"])
def test_undoing_withdraws_the_proposals_that_are_still_open(town, seizures, change):
    town.carry("mia-hq", "scc-hq")
    edition = town.json(change.format(" ".join(seizures)), *THEIRS)["edition"]
    town.carry("scc-hq", "mia-hq")
    town.ok(f"accept {seizures[0]} --decline no", *OURS)
    town.carry("mia-hq", "scc-hq")
    status, out, err = town.run(f"import --undo {edition} --json", *THEIRS)
    assert (status, json.loads(out)["withdrawn"]) == (0, 2)
    assert "proposals to withdraw: 2" in err
    assert town.run(f"import --undo {edition}", *THEIRS)[:2] == (1, "")
    town.carry("scc-hq", "mia-hq")
    assert [show(town, id_)["proposals"] for id_ in seizures] == [[]] * 3
    last_lines = [town.ok(f"history {id_}", *OURS).splitlines()[-1] for id_ in seizures]
    assert [("Tosheva" in line, line.partition(" is ")[2]) for line in last_lines] == [
        (False, "dropped: no"),
        *[(True, "dropped")] * 2,
    ]
    assert town.json(change.format(" ".join(seizures)), *THEIRS)["proposed"] == seizures


@pytest.mark.parametrize("protection", ["--to mia,scc", "handling.tlp=AMBER"])
def test_proposals_for_protected_records_are_withdrawn_too(town, protection):
    ids = " ".join(seize(town, day, protection) for day in (1, 2))
    town.carry("mia-hq", "scc-hq")
    edition = town.json(f"fix {ids} place=Boysun --why 'case 7'", *THEIRS)["edition"]
    status, out, err = town.run(f"import --undo {edition}", *THEIRS)
    assert (status, out) == (0, "taken back; proposals withdrawn: 2\n")
    assert ("Denov" in err) == ("AMBER" not in protection)
    town.carry("scc-hq", "mia-hq")
    assert [show(town, f"{id_} --why 'case 7'")["proposals"] for id_ in ids.split()] == [[], []]


def test_a_proposal_that_is_closed_with_its_record_is_not_withdrawn(town, seizures):
    town.carry("mia-hq", "scc-hq")
    edition = town.json(f"fix {' '.join(seizures)} place=Boysun", *THEIRS)["edition"]
    town.ok(f"erase {seizures[0]} --reason old --yes", *OURS)
    town.carry("mia-hq", "scc-hq")
    assert town.json(f"import --undo {edition}", *THEIRS)["withdrawn"] == 2
    assert town.ok("import --list", *THEIRS).endswith("  taken back\n")


def test_an_undo_that_is_declined_says_so(town, seizures):
    edition = town.json(f"tag {' '.join(seizures)} janub", *OURS)["edition"]
    with answering("no"):
        assert town.refused(f"import --undo {edition}", *OURS).endswith("nothing was signed\n")
    assert found(town, "tag:janub") == {*seizures}


def test_an_undo_that_was_interrupted_is_finished_by_repeating_it(town, seizures, monkeypatch):
    edition = town.json(f"tag {' '.join(seizures)} janub", *OURS)["edition"]
    with monkeypatch.context() as patched:
        patched.setattr(undo, "read_steps_in_parts", lambda *call: read_steps_in_parts(*call[:2], call[2][:1], call[3]))
        town.ok(f"import --undo {edition}", *OURS)
    town.ok(f"tag {seizures[0]} janub", *OURS)
    assert town.ok("import --list", *OURS).endswith("  changed: 3, taken back: 1\n")
    assert town.json(f"import --undo {edition}", *OURS)["reverted"] == 2
    assert town.ok("import --list", *OURS).endswith("  taken back\n")
    assert [show(town, id_)["tags"] for id_ in seizures] == [["janub"], [], []]


def test_two_proposals_for_one_record_are_not_accepted_together(town, seizures):
    town.carry("mia-hq", "scc-hq")
    first, second = (
        town.json(f"fix {seizures[0]} suspects+={name}", *THEIRS)["ids"][0] for name in ("Aliev", "Boboev")
    )
    town.carry("scc-hq", "mia-hq")
    assert [*town.json(f"accept {first} {second}", *OURS)["refused"]] == [second]
    town.ok(f"accept {second}", *OURS)
    assert show(town, seizures[0])["fields"]["suspects"] == ["Aliev", "Boboev"]


def test_a_case_from_its_opening_to_its_conclusion(town):
    reports = [town.json(f"{REPORT} narrative=Lead{number}", *OURS)["ids"][0] for number in (1, 2, 3)]
    assert town.run("case list", *OURS)[0] == 1
    case = town.json("case open Qora yol narrative=Night", *OURS)["ids"][0]
    assert show(town, case)["fields"]["title"] == "Qora yol"
    town.ok(f"case add {case} {' '.join(reports)}", *OURS)
    assert town.json(f"case remove {case} {reports[0]} {reports[1]}", *OURS)["changed"] == reports[:2]
    assert [bool(show(town, id_)["links"]) for id_ in reports] == [False, False, True]
    town.ok(f"case give {case} scc-hq not ours", *OURS)
    town.ok(f"case withdraw {case} by mistake", *OURS)
    town.ok(f"case give {case} scc-hq theirs", *OURS)
    town.carry("mia-hq", "scc-hq")
    assert "Qora yol · The case has not been taken over by scc-hq yet" in town.ok("case list", *THEIRS)
    town.ok(f"case decline {case} busy", *THEIRS)
    assert "taken over" not in town.ok("case list", *THEIRS)
    town.carry("scc-hq", "mia-hq")
    town.ok(f"case give {case} scc-hq really theirs", *OURS)
    town.carry("mia-hq", "scc-hq")
    town.ok(f"case take {case}", *THEIRS)
    (own,) = (row["id"] for row in town.json("case list", *THEIRS) if row["author"]["agency"] == "scc")
    town.ok(f"case close {own} sent to court", *THEIRS)
    assert "[closed]" in town.ok("case list", *THEIRS)


def test_wanted_looks_a_plate_up(town):
    seize(town, 1, "vehicles=01A772BC")
    town.ok("alert send --to all --target 01A771BC Stop it", *OURS)
    assert [town.run(f"wanted {plate}", *OURS)[0] for plate in ("01a771bc", "01A772BC")] == [0, 1]


@pytest.mark.parametrize("word", ["delete", "eras", "erse", "revok", "revoce", "cases", "stop", "check", "ack"])
def test_no_guess_erases_or_revokes(town, word):
    suggestion = town.refused(f"{word} 3fa9c1d").replace("hamkor erased", "")
    assert "hamkor " in suggestion.removeprefix("hamkor: ")
    assert "hamkor erase" not in suggestion
    assert "hamkor revoke" not in suggestion


@pytest.mark.parametrize(("short", "long"), [("ask", "rfi new"), ("reply", "rfi reply")])
def test_both_spellings_have_the_same_options(town, short, long):
    options = [
        {word for word in town.ok(f"{name} --help").split("example")[0].split() if word[:2] == "--"}
        for name in (short, long)
    ]
    assert options[0] == options[1]


def test_a_record_that_an_import_has_retracted_is_not_revived(town, seizures):
    town.ok(f"retract {seizures[0]} 'import of week.csv (edition 3fa9c1d) undone'", *OURS)
    for records in ("--where Denov --expect 3", " ".join(seizures)):
        outcome = town.json(f"retract {records} again", *OURS)
        assert {*outcome["changed"]} == {*seizures[1:]}
        town.ok(f"import --undo {outcome['edition']}", *OURS)
    assert [bool(show(town, id_).get("retracted")) for id_ in seizures] == [True, False, False]


def test_proposed_retractions_are_accepted_together(town, seizures):
    town.carry("mia-hq", "scc-hq")
    edition = town.json(f"retract {' '.join(seizures)} twice", *THEIRS)["edition"]
    assert town.json(f"retract {' '.join(seizures)} twice", *THEIRS)["held"] == seizures
    town.carry("scc-hq", "mia-hq")
    town.ok(f"accept --edition {edition}", *OURS)
    assert {show(town, id_)["retracted"] for id_ in seizures} == {"as scc has proposed"}
    assert town.json("conflicts", *OURS) == []


def test_accepting_many_overwrites_no_later_correction(town, seizures):
    town.ok(f"fix {seizures[1]} region=Andijon", *OURS)  # the proposal sees this one
    town.carry("mia-hq", "scc-hq")
    edition = town.json(f"fix {' '.join(seizures)} region=Buxoro", *THEIRS)["edition"]
    town.ok(f"fix {seizures[0]} region=Navoiy", *OURS)
    town.carry("scc-hq", "mia-hq")
    assert "corrected after" in town.json(f"accept --edition {edition}", *OURS)["refused"][seizures[0]]
    assert found(town, "region:UZ-BU") == {*seizures[1:]}


def test_undoing_names_no_member_of_a_marked_case(town, seizures):
    case = town.json("case open Qora handling.codes=H2", *OURS)["ids"][0]
    edition = town.json(f"case add {case} {' '.join(seizures)}", *OURS)["edition"]
    plan = town.run(f"import --undo {edition} --dry-run", *OURS)[2]
    assert case[:7] in plan
    assert not any(id_[:7] in plan for id_ in seizures)


@pytest.mark.parametrize("name", ["handling.tlp", "items[0].amount"])
def test_the_library_signs_no_part_of_a_field_as_a_field(town, seizures, name):
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)
    for fix in (partial(client.fix, seizures[0]), client.many(seizures).fix):
        with pytest.raises(hamkor.RefusedError):
            fix({name: "AMBER"})


def test_the_library_tags_links_and_corrects(town, seizures):
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)
    assert {*client.many(where="Denov", expect=3).tag("north").changed} == {*seizures}
    assert client.many(seizures).tag(remove="north").changed == seizures
    linked = client.many(seizures).link(seizures[0])
    assert (linked.changed, [*linked.refused]) == (seizures[1:], seizures[:1])
    assert client.many(seizures).fix({"place": "Denov"}).held == client.many(seizures).accept().held == seizures
    assert client.many(seizures).retract("twice").changed == seizures


@pytest.mark.slow
def test_a_person_who_pipes_ids_is_asked(town, seizures):
    master, terminal = pty.openpty()
    os.write(master, b"n\n")
    Path("secret").write_text(PASSPHRASE)
    line = "exec $0 -m hamkor --home mia-hq retract - oops --key Karimov.key --passphrase-fd 3 3<secret"
    ids = "\n".join(seizures).encode()
    done = subprocess.run(["bash", "-c", line, sys.executable], input=ids, stderr=terminal, timeout=60, check=False)
    assert (done.returncode, b"Sign this for all" in os.read(master, 9999)) == (2, True)
    assert not show(town, seizures[0]).get("retracted")
    os.close(master)
    os.close(terminal)


def test_the_plan_says_when_alerts_end_and_return(town):
    alerts = [town.json(f"alert send --to all --target 01A77{n}BC Stop", *OURS)["ids"][0] for n in (1, 2)]
    _status, out, plan = town.run(f"retract {' '.join(alerts)} old --json", *OURS)
    assert "no longer be wanted: 01A771BC; 01A772BC" in plan
    assert "wanted again: 2" in town.run(f"import --undo {json.loads(out)['edition']}", *OURS)[2]


def test_the_first_screen_has_one_item_for_many_proposals(town, seizures, monkeypatch):
    town.carry("mia-hq", "scc-hq")
    town.ok(f"fix {' '.join(seizures)} place=Uzun", *THEIRS)
    town.carry("scc-hq", "mia-hq")
    screen = first_screen(town, monkeypatch, "Karimov")
    assert "the same for other records: 2" in screen
    assert sum(id_[:7] in screen for id_ in seizures) == 1


def test_a_query_takes_sealed_records_and_with_a_purpose_marked_ones(town):
    records = {seize(town, 1, "--to mia"), seize(town, 2, "handling.codes=H2")}
    assert {*town.json("tag --where Denov north --expect 2 --why 'case 7'", *OURS)["changed"]} == records


def test_a_similar_spelling_is_not_changed(town):
    exact, alike = seize(town, 1, "suspects=Abdurahmonov"), seize(town, 2, "suspects=Abdurahmanov")
    assert found(town, "Abdurahmonov") == {exact, alike}
    _status, out, plan = town.run("tag --where Abdurahmonov north --expect 2 --json", *OURS)
    assert (json.loads(out)["changed"], "only a similar spelling matches: 1" in plan) == ([exact], True)


def test_a_program_declines_many_proposals(town, seizures):
    town.carry("mia-hq", "scc-hq")
    town.ok(f"fix {' '.join(seizures)} place=Boysun --yes", *THEIRS)
    town.carry("scc-hq", "mia-hq")
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)
    assert all(show(town, id_)["proposals"] for id_ in seizures)
    assert client.many(seizures).decline("it was Denov").refused == {}
    records = [show(town, id_) for id_ in seizures]
    assert [(record["fields"]["place"], record["proposals"]) for record in records] == [("Denov", [])] * 3


def test_a_record_whose_rules_refuse_is_left_out_and_the_others_are_signed(town, seizures):
    first, second, _third = seizures
    town.ok(f"tag {first} janub", *OURS)
    town.carry("mia-hq", "scc-hq")
    town.ok(f"tag {second} janub", *THEIRS)
    status, out, _err = town.run(f"tag {first} {second} --remove janub --json", *THEIRS)
    outcome = json.loads(out)
    assert (status, outcome["changed"], [*outcome["refused"]]) == (1, [second], [first])
    assert "only mia can remove" in outcome["refused"][first]


def test_a_record_that_is_named_twice_is_changed_once(town, seizures):
    first, second, _third = seizures
    step = town.json(f"tag {second} janub", *OURS)["ids"][0]
    outcome = town.json(f"tag {first} {first[:8]} {second} {second[:8]} {step} janub", *OURS)
    assert (outcome["changed"], outcome["held"], outcome["refused"], len(outcome["ids"])) == ([first], [second], {}, 1)


def test_undoing_leaves_a_link_that_was_removed_since(town, seizures):
    first, second, other = seizures
    edition = town.json(f"link {first} {second} {other}", *OURS)["edition"]
    town.ok(f"link {first} {other} --remove", *OURS)
    assert town.json(f"import --undo {edition}", *OURS)["reverted"] == 1
    assert [show(town, id_)["links"] for id_ in (first, second)] == [[], []]
    assert "required" in town.refused("import --undo ''", *OURS)


def test_a_wrong_passphrase_stops_the_command_and_refuses_no_record(town, monkeypatch):
    sealed = [town.report(f"Secret{number} --to mia") for number in (1, 2)]
    plain = town.report("Open")
    monkeypatch.setattr("tests.support.sealed_town.PASSPHRASE", "another pass phrase")
    said = town.refused(f"tag {plain} {' '.join(sealed)} hidden", *OURS)
    assert "passphrase" in said
    assert "refused:" not in said


def test_members_that_a_case_has_inherited_are_taken_out_of_it(town, seizures):
    case = town.json("case open Lochin", *OURS)["ids"][0]
    town.ok(f"link {' '.join(seizures)} {case} --relation part_of", *OURS)
    town.ok(f"step {case} transfer to=scc-hq reason=theirs --yes", *OURS)
    town.carry("mia-hq", "scc-hq")
    town.ok(f"case take {case} --yes", *THEIRS)
    [taken] = {row["id"] for row in town.json("find type:case", *THEIRS)["hits"]} - {case}
    removal = town.json(f"link {seizures[0]} {seizures[1]} {taken} --relation part_of --remove --yes", *THEIRS)
    assert removal["changed"] == seizures[:2]
    screen = town.ok(f"show {taken}", *THEIRS)
    assert [f"heroin {day} g" in screen for day in (1, 2, 3)] == [False, False, True]


def test_undo_proposes_the_values_before_an_accepted_proposal(town, seizures):
    town.carry("mia-hq", "scc-hq")
    edition = town.json(f"fix {' '.join(seizures)} place=Boysun", *THEIRS)["edition"]
    town.carry("scc-hq", "mia-hq")
    town.ok(f"accept --edition {edition}", *OURS)
    town.ok(f"fix {seizures[0]} place=Uzun", *OURS)
    town.carry("mia-hq", "scc-hq")
    undone = town.json(f"import --undo {edition}", *THEIRS)
    assert (undone["proposed"], undone["kept"]) == (2, [seizures[0]])
    assert [[row["set"] for row in town.json(f"show {id_}", *THEIRS)["proposals"]] for id_ in seizures[1:]] == [
        [{"place": "Denov"}]
    ] * 2
    assert "nothing to take back" in town.refused(f"import --undo {edition}", *THEIRS)
    assert town.page(seizures[0], *THEIRS).count("[proposed]") == 1, "the owner's own correction is no proposal"


def test_one_question_names_all_the_records_that_have_its_risk(town, seizures):
    town.ok(f"fix {' '.join(seizures)} 'items[0].amount=4' --yes", *OURS)
    refusal = town.refused(f"fix {' '.join(seizures)} 'items[0].amount=4000' --yes", *OURS)
    assert "--allow amount" in refusal
    assert ", ".join(id_[:7] for id_ in seizures) in refusal
