"""Cases that differ from the usual one in a single fact, each of which changes what an officer or a court is told."""

from pathlib import Path

import pytest

from ledger.search.wanted_list import is_meant_target
from node.app.tables.importing.complete_map import find_agency_column
from node.app.tables.propose_map import likeliest, proposed
from node.app.tables.sheet import sheet_of
from node.app.tables.table_rows import Table
from node.reports.proof_answers import answer_case_handover
from node.text.changes import with_sealed_label
from node.text.targets import describe_target
from tests.support.clerk import saying
from tests.support.custody_desk import Bag
from tests.support.sealed_town import town as town


def test_only_a_certain_match_is_the_meant_target():
    assert is_meant_target("Karimov Olim 1985", ["Каримов Олим, 1985 г.р."])
    assert not is_meant_target("Karimov O.", ["Каримов Олим, 1985 г.р."])


def test_two_plates_are_doubted_only_beside_a_denial():
    assert describe_target("01A123BC и 01A124BC").doubt == ""
    assert "denies" in describe_target("01A123BC, 01A124BC неверно").doubt


@pytest.mark.parametrize(("record", "text"), [({"sealed": True}, "seen"), ({}, "[sealed] seen")])
def test_sealed_step_is_labelled_only_on_a_plain_record(record, text):
    assert with_sealed_label("seen", {"sealed": True}, record) == text


def test_every_column_under_an_unknown_title_is_a_guess():
    guesses = proposed("seizure", ["Дата", "Вид", "Вес, г", "Очевидцы / Ф.И.О.", "Очевидцы / телефон"]).guesses
    assert len({guess.columns for guess in guesses}) == 2


def test_column_that_says_who_seized_is_found(tmp_path):
    header = ["Дата", "Вид", "Вес, г", "Ведомство"]
    (path := tmp_path / "t.csv").write_text(";".join(header) + "\n14.03.2026;опий;5;МВД\n")
    assert find_agency_column(Table(sheet_of(path, path.name), likeliest(header, "seizure")[0].map, "seizure")) == 3


def test_proof_names_every_case_that_a_case_continues():
    view = {"type": "case", "steps": [], "links": [f"continues_case:{digit * 64}" for digit in "12"]}
    [answer] = answer_case_handover(view, str)
    assert len(answer.sentences) == 2


def test_new_alert_is_offered_the_plate_in_its_text_and_says_if_it_is_left_there(town):
    with saying("no") as questions:
        said = town.run("alert send --to scc-hq --target 01A700AA 'Stop it and 01A701AA'", "Karimov")[2]
    assert questions[0] == "The text names «01A701AA». Is that wanted?"
    assert "only possibly wanted: 01A701AA" in said


def test_table_of_exhibits_leaves_out_a_withdrawn_result(town):
    bag = Bag(town)
    result = bag.do("Karimov", "result", "--substance opiy --left 900 --used 100 --report zebra7").split()[0]
    town.ok("export before.csv type:evidence", "Karimov")
    town.ok(f"retract {result} wrong", "Karimov")
    town.ok("export after.csv type:evidence", "Karimov")
    assert ["zebra7" in Path(name).read_text("utf-8") for name in ("before.csv", "after.csv")] == [True, False]


def test_table_of_alerts_says_that_one_was_replaced(town):
    alert = town.ok("alert send --to scc-hq --target 01A702AA Stop", "Karimov").split()[0]
    town.ok(f"alert send --update {alert} 'Stop at once'", "Karimov")
    town.ok("export alerts.csv type:alert", "Karimov")
    assert "replaced" in Path("alerts.csv").read_text("utf-8")


def test_correction_of_a_marked_seizure_quotes_none_of_its_lots_without_a_purpose(town):
    fields = "seized_at=2025-03-14 region=UZ-SU items='heroin 777 g' handling.tlp=AMBER"
    seizure = town.ok(f"add seizure {fields}", "Karimov").split()[0]
    assert "777" not in "".join(town.run(f"fix {seizure} items+='heroin 777 g'", "Karimov")[1:])
