"""A cell gives what the clerk sees, or refuses its row."""

from pathlib import Path

import pytest
import xlsxwriter

from protocol.own_fields import with_known_labels
from tests.support.sealed_town import town as town

HEADER = ["Дата", "Область", "Вид", "Вес, г"]
ROW = ["04.02.2026", "Бухара", "героин"]


def list_fields(town):
    return [hit["fields"] for hit in town.json("find type:seizure")["hits"]]


def test_formula_without_a_stored_result_refuses_its_row(town):
    with xlsxwriter.Workbook("t.xlsx") as book:
        sheet = book.add_worksheet()
        sheet.write_row(0, 0, [*HEADER, "Место"])
        for line, result in enumerate(["Олот", ""], 1):
            sheet.write_row(line, 0, [*ROW, line])
            sheet.write_formula(line, 4, "=Z1", None, result)
    status, out, err = town.run("import t.xlsx --yes", "Karimov")
    assert (status, "line 3" in out + err, "formula" in out + err) == (1, True, True)
    assert [fields["place"] for fields in list_fields(town)] == ["Олот"]


@pytest.mark.parametrize(
    "cell", ['12<span style="display: none">9</span>', "<span hidden>9</span>12", "<div>12</div><script>9</script>"]
)
def test_hidden_text_of_a_page_is_not_read(town, cell):
    rows = ("".join(f"<td>{text}</td>" for text in row) for row in (HEADER, [*ROW, cell]))
    Path("t.xls").write_text(f"<html><table><tr>{'</tr><tr>'.join(rows)}</tr></table></html>")
    town.ok("import t.xls --yes", "Karimov")
    assert [fields["items"][0]["mass_g"] for fields in list_fields(town)] == ["12"]


def test_own_field_keeps_its_zeros_and_its_percent_sign(town):
    with xlsxwriter.Workbook("t.xlsx") as book:
        sheet = book.add_worksheet()
        sheet.write_row(0, 0, [*HEADER, "КУСП", "Доля"])
        sheet.write_row(1, 0, [*ROW, 5])
        sheet.write(1, 4, 45, book.add_format({"num_format": "000000"}))
        sheet.write(1, 5, 0.35, book.add_format({"num_format": "0%"}))
    Path("m.toml").write_text('[options]\nown = { "КУСП" = "КУСП", "Доля" = "Доля" }\n')
    town.ok("import t.xlsx --map m.toml --yes", "Karimov")
    assert [fields["own"] for fields in list_fields(town)] == [{"КУСП": "000045", "Доля": "35%"}]


def test_labels_that_differ_in_case_spaces_or_apostrophe_are_one_unless_a_record_has_both():
    assert with_known_labels({"yo'l  Varaqasi": "2"}, ["Yo‘l varaqasi"]) == {"Yo‘l varaqasi": "2"}
    assert with_known_labels({"kusp": "1", "KUSP": "2"}) == {"kusp": "2"}
    assert with_known_labels({"kusp": "1", "KUSP": "2"}, ["kusp", "KUSP"]) == {"kusp": "1", "KUSP": "2"}


def test_correction_finds_its_label_in_another_case(town):
    record = town.json("add case title=T own.КУСП=1", "Karimov")["ids"][0]
    town.ok(f"fix {record} own.кусп=2", "Karimov")
    assert town.json(f"show {record}")["fields"]["own"] == {"КУСП": "2"}
