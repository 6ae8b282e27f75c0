"""What a clerk is shown of a table's columns and rows before anything is signed."""

import pytest

from keys.errors import UsageError
from node.app.submission.table_review import DroppedTable, ReviewedColumn, review_table
from node.app.tables.column_maps import read_map
from node.app.tables.importing.change_map import ask_for_field
from node.app.tables.importing.item_remarks import doubt_second_weighing
from node.app.tables.importing.unread_columns import _read_name
from node.app.tables.propose_map import proposed
from node.app.tables.read_html import HtmlTables
from protocol.own_fields import OWN
from tests.support.clerk import saying
from tests.support.writing_officers import KARIMOV
from tests.support.writing_officers import town as town

HEADER, ROW = "Дата;Область;Вид;Вес, г", "14.03.2026;Навои;опий;5"


def review(text):
    return review_table(KARIMOV.start_session(), DroppedTable("t.csv", text.encode()))


def test_total_that_differs_must_be_confirmed(town):
    assert review(f"{HEADER}\n{ROW}\n{ROW}\nИтого;;;10\n").doubts == []
    [doubt] = review(f"{HEADER}\n{ROW}\n{ROW}\nИтого;;;70\n").doubts
    assert "70" in doubt


def test_empty_column_without_a_name_is_not_shown(town):
    columns = review("Дата;;Область;Вид;Вес, г\n14.03.2026;;Навои;опий;5\n").columns
    assert [column.index for column in columns] == [0, 2, 3, 4]


def test_own_column_is_shown_as_an_own_field():
    assert ReviewedColumn(0, "Смена", [], is_guess=False, is_own=True).field == OWN


def test_wanted_list_keeps_both_parts_of_its_mark():
    header = ["Ф.И.О.", "Гос. номер", "handling.tlp", "handling.codes"]
    assert {"handling.tlp", "handling.codes"} <= {source.field for source in proposed("alert", header).map.sources}


def test_label_of_an_own_column_must_be_a_text(tmp_path):
    (path := tmp_path / "map.toml").write_text('[options.own]\n"Смена" = 7\n')
    with pytest.raises(UsageError):
        read_map(path)


@pytest.mark.parametrize(("name", "changes_row"), [("Вид 2", True), ("Вес 2", True), ("Смена 2", False)])
def test_unread_column_of_a_second_drug_changes_its_row(name, changes_row):
    assert _read_name(name, "").changes_row == changes_row


@pytest.mark.parametrize(("second", "is_doubted"), [("opium 90 g", True), ("opium 90 g gross", False)])
def test_two_rows_may_be_one_seizure_only_if_just_one_is_gross(town, second, is_doubted):
    rows = (
        KARIMOV.draft_record("seizure", seized_at="2026-03-14", region="UZ-SU", items=[drug]).fields
        for drug in ("opium 100 g gross", second)
    )
    assert bool([*doubt_second_weighing(*rows)]) == is_doubted


def test_kilograms_and_grams_of_one_drug_are_one_item_and_no_guess():
    proposal = proposed("seizure", ["Дата", "Героин, кг", "Героин, г"])
    assert [source.field for source in proposal.map.sources if source.field.endswith("amount")] == ["items[0].amount"]
    assert proposed("seizure", ["Дата", "Вид", "Вес, кг", "Вес, г"]).guesses == ()


def test_struck_text_outside_the_cells_of_a_web_page_doubts_no_cell():
    tables = HtmlTables()
    tables.feed("<table><tr><td>5</td><s></s></tr></table><s>old</s>")
    assert tables.layout.format_words == {}


def test_clerk_can_leave_a_column_out():
    with saying("leave it out"):
        assert ask_for_field("seizure", proposed("seizure", HEADER.split(";")).map, "Смена") == ""


def test_wanted_list_doubts_the_meaning_of_a_single_column_that_matches_in_part():
    assert [guess.reason for guess in proposed("alert", ["Ф.И.О.", "Телефон инициатора"]).guesses] == ["other_meaning"]
