"""A workbook is read as its author sees it, and one beyond the limits is refused by the name of its cell."""

import zipfile
from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import Any

import pytest
import xlsxwriter

from keys.errors import HamkorError, UsageError
from node.app.tables.importing.header_rows import find_header
from node.app.tables.propose_map import likeliest
from node.app.tables.read_workbook import SheetChoiceError
from node.app.tables.sheet import sheet_of
from node.app.tables.table_rows import ImportedRow, Table
from node.app.tables.workbooks.layout import Merge
from node.app.tables.workbooks.scan import WorkbookScan
from node.system.encodings import decoded
from tests.support.workbooks import write_ods, write_xls, write_xlsb, write_xlsx

HEAD = ["Дата", "Область", "Вид", "Вес, кг", "ФИО"]
ROWS = [
    HEAD,
    ["02.03.2026", "Бухара", "героин", 2.345, "Каримов Олим"],
    ["03.03.2026", "Навои", "опий", 1, "Юсупов Али"],
]
WRITERS = pytest.mark.parametrize("write", [write_xlsx, write_ods, write_xls, write_xlsb])


def rows_in(path: Path, sheet_name: str = "") -> list[ImportedRow]:
    sheet = sheet_of(path, path.name, sheet=sheet_name)
    (proposal,) = likeliest(find_header(sheet, "").cells, hidden=sheet.layout().hidden_columns)
    return list(Table(sheet, proposal.map, proposal.type))


def amounts(rows: list[ImportedRow]) -> list[Any]:
    return [row.problem or [drug["amount"] for drug in row.fields["items"]] for row in rows]


@pytest.mark.parametrize(("cells", "right"), [
    ((2.345, "0,5"), ["2.345", "0.5"]),  # the text does not make thousands of the number
    ((2.5, "1,200"), ["2.5", "1,200"]),  # nor the number of the text, which stays ambiguous
    ((1.012, "1.250,5", "1.200"), ["1.012", "1250.5", "1200"]),
    ((0.1 + 0.2, "5e-05"), ["0.3", "0.00005"]),
])  # fmt: skip
def test_number_cells_and_text_cells_do_not_decide_for_each_other(tmp_path: Path, cells: tuple, right: list) -> None:
    write_xlsx(tmp_path / "t", [HEAD, *(["02.03.2026", "Бухара", "опий", cell] for cell in cells)])
    assert amounts(rows_in(tmp_path / "t")) == [[amount] for amount in right]


@WRITERS
@pytest.mark.medium
def test_hidden_merged_and_error_cells_are_found_in_every_format(tmp_path: Path, write: Callable) -> None:
    rows = [*ROWS, ["04.03.2026", "Навои", "опий", 3, "#REF!"], ["05.03.2026", None, "опий", 4, "Олимов Бек"]]
    write(tmp_path / "t.csv", rows, hidden_lines=[3], hidden_columns=[0], merges=[Merge(4, 5, 1)])
    layout = sheet_of(tmp_path / "t.csv", "t.csv").layout()
    assert (layout.hidden_lines, layout.hidden_columns) == ({3}, {0})
    assert (layout.errors, layout.merges) == ({4: {4: "#REF!"}}, [Merge(4, 5, 1)])
    write(tmp_path / "u.xls", rows, hidden_lines=[3], merges=[Merge(4, 5, 1)])
    first, hidden, error, merged = rows_in(tmp_path / "u.xls")
    assert (first.is_hidden, hidden.is_hidden, amounts([first])) == (False, True, [["2.345"]])
    assert error.problem == "cell E4 shows the error #REF!"
    assert merged.fields["region"] == "Навои"


def test_merged_cells_make_one_seizure_of_several_rows_and_no_amount_counts_twice(tmp_path: Path) -> None:
    rows = [
        HEAD,
        ["02.03.2026", "Бухара", "героин", 1, "Каримов Олим"], [None, None, "опий", 2, None],
        ["03.03.2026", "Навои", "гашиш", 5, "Юсупов Али"], [None, None, None, None, "Олимов Бек"],
        ["04.03.2026", "Навои", "гашиш", 7, "Сабиров Анвар"], [None, None, "опий", None, None],
    ]  # fmt: skip
    columns = {2: (0, 1, 4), 4: (0, 1, 2, 3), 6: (0, 1, 3, 4)}
    write_xlsx(tmp_path / "t", rows, merges=[Merge(line, line + 1, at) for line in columns for at in columns[line]])
    found = rows_in(tmp_path / "t")
    assert amounts(found) == [
        ["1", "2"],
        ["5"],
        "one merged amount covers several drugs; give each drug its own amount",
    ]
    assert [row.fields["suspects"] for row in found[:2]] == [["Каримов Олим"], ["Юсупов Али", "Олимов Бек"]]


def test_row_keeps_the_id_that_it_had_before_merged_cells_were_read(tmp_path: Path) -> None:
    rows = [*ROWS[:2], [*ROWS[2][:4], None]]
    write_xlsx(tmp_path / "t", rows, merges=[Merge(2, 3, 4)])
    merged = rows_in(tmp_path / "t")
    write_xlsx(tmp_path / "t", rows)
    assert [row.known_as for row in merged] == [row.known_as for row in rows_in(tmp_path / "t")]
    assert merged[1].fields["suspects"] == ["Каримов Олим"]


@WRITERS
def test_stray_cell_is_named(tmp_path: Path, write: Callable) -> None:
    write(tmp_path / "t", ROWS, stray=(60_000, 200))
    with pytest.raises(UsageError, match="cell GS60000 has a value far away"):
        sheet_of(tmp_path / "t", "t")


@pytest.mark.medium
def test_workbook_that_unpacks_to_too_much_is_refused(tmp_path: Path) -> None:
    write_xlsx(tmp_path / "t", ROWS)
    with zipfile.ZipFile(tmp_path / "t", "a", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("xl/more.xml", b" " * (20 << 20))
    with pytest.raises(UsageError, match="takes 21 MiB when unpacked"):
        sheet_of(tmp_path / "t", "t")


@pytest.mark.medium
def test_text_that_very_many_cells_share_does_not_fill_the_memory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("node.app.tables.read_workbook._MEMORY_BYTES", 64 << 20)
    write_xlsx(tmp_path / "t", [["x" * 32_000] * 100] * 30)
    with pytest.raises(UsageError, match="needs more than"):
        list(sheet_of(tmp_path / "t", "t").rows())


def test_only_a_visible_sheet_is_offered_and_an_empty_workbook_is_named(tmp_path: Path) -> None:
    with xlsxwriter.Workbook(tmp_path / "t") as book:
        for name in ("Jan", "Feb", "Old"):
            sheet = book.add_worksheet(name)
            for at, row in enumerate(ROWS):
                sheet.write_row(at, 0, row)
        sheet.hide()
    with pytest.raises(SheetChoiceError) as raised:
        rows_in(tmp_path / "t")
    assert raised.value.sheets == ("Jan", "Feb")
    assert len(rows_in(tmp_path / "t", "old")) == 2
    write_xlsx(tmp_path / "empty", [])
    with pytest.raises(UsageError, match="has no rows"):
        rows_in(tmp_path / "empty")


@WRITERS
def test_damaged_workbook_is_read_or_refused(tmp_path: Path, write: Callable) -> None:
    """The scanners are ours, so they get garbled parts; calamine is kept out of it."""
    path, rng = tmp_path / "t", Random(7)
    write(path, ROWS, hidden_lines=[3], hidden_columns=[1], merges=[Merge(2, 3, 1)])
    original = path.read_bytes()
    parts = {}
    if zipfile.is_zipfile(path):
        with zipfile.ZipFile(path) as archive:
            parts = {name: archive.read(name) for name in archive.namelist() if "theme" not in name}

    def garbled(content: bytes) -> bytes:
        changed = bytearray(content)
        for _ in range(3):
            changed[rng.randrange(4, min(len(changed), 2500))] = rng.choice(b'\x00\xff\x7f09AZ<"')
        return bytes(changed[: rng.choice((None, None, len(changed) // 2))])

    outcomes = set()
    for _ in range(80):
        if parts:
            victim = rng.choice(sorted(parts))
            with zipfile.ZipFile(path, "w") as archive:
                for name, content in parts.items():
                    archive.writestr(name, garbled(content) if name == victim else content)
        else:
            path.write_bytes(garbled(original))
        try:
            WorkbookScan(path, "t").layout(0)
            outcomes.add("read")
        except HamkorError:
            outcomes.add("refused")
    assert outcomes == {"read", "refused"}


@pytest.mark.parametrize(("encoding", "name"), [
    ("cp1251", "Каримов Олим"), ("cp866", "Каримов Олим"), ("koi8-r", "Каримов Олим"),
    ("utf-8", "Қасымов Нұрлан"), ("utf-16-le", "Каримов Олим"), ("cp1251", "G‘ulomov Olim"),
])  # fmt: skip
def test_code_page_is_detected(tmp_path: Path, encoding: str, name: str) -> None:
    (tmp_path / "t").write_bytes(
        f"date;region;drug;weight, g;suspects\n14.03.2026;Buxoro;heroin;1;{name}\n".encode(encoding)
    )
    assert rows_in(tmp_path / "t")[0].fields["suspects"] == [name]


def test_name_that_lost_a_letter_and_a_long_cell_refuse_only_their_rows(tmp_path: Path) -> None:
    rows = [f"02.03.2026;Бухара;опий;1;{name}" for name in ("Қодиров Ғайрат", "в баке " * 28_572 + ".", "Каримов?")]
    (tmp_path / "t").write_bytes("\n".join([";".join(HEAD), *rows]).encode("cp1251", "replace"))
    lost, long, doubted = (row.problem for row in rows_in(tmp_path / "t"))
    assert lost.startswith('cell E2 has "?" in place of a letter: ?одиров ?айрат')
    assert (long, doubted) == ("cell E3 has more than 200000 characters", "")


@pytest.mark.parametrize(("row", "message"), [
    ("x" * 6_000_000, "line 2: a row may have at most 1000000 characters"),
    ("x" * 1_100_000, "line 2: a row may have at most 1000000 characters"),
    (";" * 6000, "line 2: a row may have at most 5000 cells"),
], ids=["very long", "long", "wide"])  # fmt: skip
def test_line_beyond_the_limits_is_named(tmp_path: Path, row: str, message: str) -> None:
    (tmp_path / "t").write_text(f"{';'.join(HEAD)}\n{row}\n" + "1;2;3;4;5\n" * 3)
    with pytest.raises(UsageError, match=message):
        rows_in(tmp_path / "t")


@pytest.mark.parametrize("is_inline", [False, True])
def test_carriage_return_in_a_cell_is_not_read_as_its_escape(tmp_path: Path, is_inline: bool) -> None:
    with xlsxwriter.Workbook(tmp_path / "t.xlsx", {"constant_memory": is_inline}) as book:
        book.add_worksheet().write_row(0, 0, ["first\r\nsecond", "_x000D_"])
    (row,) = sheet_of(tmp_path / "t.xlsx", "t.xlsx").rows()
    assert [cell.split() for cell in row.cells] == [["first", "second"], ["_x000D_"]]


def test_kazakh_code_page_is_read_right_or_its_row_is_refused(tmp_path: Path) -> None:
    table = "date;region;drug;weight, g;suspects\n14.03.2026;Buxoro;heroin;1;Қасымов Нұрлан\n"
    (tmp_path / "t").write_bytes(table.encode("kz1048"))
    (row,) = rows_in(tmp_path / "t")
    assert "name its encoding" in row.problem or row.fields["suspects"] == ["Қасымов Нұрлан"]


@pytest.mark.parametrize("encoding", ["utf-8", "cp1251"])
def test_list_of_cyrillic_plates_is_not_misread(encoding: str) -> None:
    rng = Random(1)
    for count in [3, 5, 10, 30] * 15:
        plates = rng.choices(["01А777ВС", "75 В 913 НА", "30К923ЕН"], k=count)
        text = "\n".join(f"{number};{plate}" for number, plate in enumerate(["Номер", *plates]))
        assert decoded(text.encode(encoding)) == text


def test_styled_empty_rows_do_not_move_a_hidden_row_or_an_error(tmp_path: Path) -> None:
    with xlsxwriter.Workbook(tmp_path / "t.xlsx") as book:
        sheet, bold = book.add_worksheet(), book.add_format({"bold": True})
        sheet.write_row(0, 0, ROWS[0])
        for line in range(1, 9):
            sheet.write_blank(line, 0, None, bold)
        sheet.set_row(4, options={"hidden": True})
        sheet.write_formula(9, 1, "=A99", None, "#REF!")
    layout = sheet_of(tmp_path / "t.xlsx", "t.xlsx").layout()
    assert (layout.hidden_lines, layout.errors) == ({5}, {10: {1: "#REF!"}})
