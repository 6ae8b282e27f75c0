"""The table's own evidence says what each row is, and each amount gets the unit that its file gives it."""

import zipfile
from collections.abc import Callable, Iterator
from contextlib import chdir, suppress
from pathlib import Path
from random import Random
from typing import Any

import pytest
import xlsxwriter

from keys.errors import HamkorError, UsageError
from node.app.core.interaction import choose
from node.app.forms.parse_values import substance_written
from node.app.tables.headers.column_samples import sample_columns
from node.app.tables.importing.header_rows import find_header, with_one_header
from node.app.tables.propose_map import likeliest
from node.app.tables.sheet import sheet_of
from node.app.tables.table_rows import Table
from tests.support.clerk import saying
from tests.support.open_store import store_stays_open as store_stays_open
from tests.support.sealed_town import Town
from tests.support.workbooks import write_ods, write_xlsx

HEAD = "Дата;Область;Вид;Вес, г\n"
TWO = HEAD + "01.03.2026;Бухара;опий;600\n01.03.2026;Навои;опий;50\n"
PERSONS = "ФИО;Дата рождения\nКаримов Олим;02.03.1985\nНазаров Умид;05.01.1979\n"


@pytest.fixture
def town(town_folder: Path) -> Iterator[Town]:
    with chdir(town_folder):
        yield Town()


def table_in(path: Path, content: str | None = None) -> Table:
    if content is not None:
        path.write_text(content)
    sheet = with_one_header(sheet_of(path, path.name))
    header = find_header(sheet, "")
    proposal = likeliest(header.cells, samples=sample_columns(sheet.rows(), header))[0]
    return Table(sheet, proposal.map, proposal.type)


def amounts(table: Table) -> list[str]:
    return [
        row.problem or " ".join(f"{drug['amount']} {drug.get('unit', '')}".strip() for drug in row.fields["items"])
        for row in table
    ]


@pytest.mark.parametrize(("content", "kinds"), [
    (TWO + "01.03.2026;Jami;opiy;650\n02.03.2026;Навои;опий;5", {4: "subtotal"}),
    (TWO + "01.03.2026;Бухара (итого за сутки);опий;650", {4: "total"}),
    (PERSONS + "*Юсупов Али;01.01.1990\nSurkhandarya Region;;5 persons", {5: "unclear"}),
    ("Гос. номер;Марка;Цвет\n01A777BC;MAN;white\n01A778BC;MAN;total black\nSUM-123;MAN;red", {}),
    ("Гос. номер;Марка\nGroup 1;\n01A777BC;MAN\n01A778BC;DAF\nHammasi 2 ta;", {2: "unclear", 5: "total"}),
    ("№;ФИО;Год рождения\n1;Каримов Олим;1985\n2;Юсупов А.;\nСекретарь;А. Каримов;", {4: "unclear"}),
    ("ФИО;Примечание\nКаримов Олим;брат А. Каримова\nСекретарь;А. Каримов", {3: "unclear"}),
    (TWO + ";За сутки;;650", {4: "total"}),
    (TWO + "01.03.2026;За сутки;опий;650", {4: "unclear"}),
    (TWO + "01.03.2026;;За сутки;650", {4: "total"}),
    (TWO + "01.03.2026;Хорезм;опий;650", {}),
    (TWO + "01.03.2026;Хорезм;героин (всего 3 свертка);7\n02.03.2026;Хорезм;опий;всего 9", {5: "unclear"}),
    (TWO + "01.03.2026;Хорезм;опий (всего 3 свертка);650\n01.03.2026;Jami;опий;9", {4: "unclear", 5: "unclear"}),
    (TWO + ";;опий (всего 3 свертка);7\nИтого за 01.03.2026;;опий;650", {4: "unclear", 5: "total"}),
    (PERSONS + "Юсупов Али (всего 2 судимости);\n*Алиев Вали;\nV. Karimov;", dict.fromkeys((4, 5, 6), "unclear")),
    (PERSONS + "Начальник отдела;\nВсего угонов: 2;", {4: "signature", 5: "total"}),
    ("Гос. номер;Марка;Владелец\n01A777BC;MAN;Ким\n01A778BC;;Total\n* 01A779BC;;", {3: "unclear", 4: "unclear"}),
    (TWO + "Итого;;;650\n;в т.ч.;опий;650", {4: "total", 5: "total"}),
    (TWO + ";Хорезм;опий;50\n01.03.2026;Хорезм;;50\n02.03.2026;Хорезм;;", {}),
    (HEAD + "А;Б;1;2\nВсего;;;5\nЮг;;;\n01.03.2026;Навои;опий;5", {2: "numbers", 3: "total", 4: "heading"}),
    ("Дата;Место;Вид;Вес, г;Примечание\n01.03.2026;Total Station;опий;5;всего 3 свёртка", {}),
    (PERSONS + "Jami Karimov;01.01.1990\nНачальников Бек;\nТуманов Навои;", {}),
    (PERSONS + "Особо опасные;\nЮсупов Али;01.01.1990\nWanted Men;", {4: "unclear", 6: "unclear"}),
    (PERSONS + "Бухара;\nЮсупов Али;01.01.1990\nИтого: 3;\nНачальник отдела;\nА. Каримов;",
     {4: "heading", 6: "total", 7: "signature", 8: "signature"}),
    ("ФИО\nКаримов Олим\nJohn Smith\nSana\nНачальник отдела\nВсего: 3 человека", {5: "unclear", 6: "total"}),
    ("№;ФИО;Гражданство\n1;2;3\n1;John Smith;\n2;Каримов Олим;UZ\n3;;", {2: "numbers", 5: "note"}),
    ("Гос. номер;Марка\n01A777BC;MAN\n01A778BC;\n01A7;\nб/н;MAN\n;DAF", {}),
])  # fmt: skip
def test_kind_of_each_row(tmp_path: Path, content: str, kinds: dict[int, str]) -> None:
    table = table_in(tmp_path / "t", content)
    assert (table.sorter.kinds, table.sorter.differences) == (kinds, [])


@pytest.mark.parametrize(("content", "stated", "ours"), [
    (TWO + "Итого;;;700", 700, 650), (TWO + "Итого;;;0,7 кг", None, None), (PERSONS + "Всего: 3 человека;", 3, 2),
    (TWO + "Итого;;;0,9 кг", 0.9, 0.65), (HEAD + "Всего;;;6\n01.03.2026;Навои;опий;5", 6, 5),
    ("Дата;Вид;Вес;Ед.\n01.03.2026;опий;2;кг\n01.03.2026;опий;500;г\nИтого;;2,4;кг", 2.4, 2.5),
])  # fmt: skip
def test_total_is_compared_with_its_rows(tmp_path: Path, content: str, stated: float | None, ours: float) -> None:
    differences = table_in(tmp_path / "t", content).sorter.differences
    assert [(one.stated.value, one.ours) for one in differences] == ([(stated, ours)] if stated else [])


@pytest.mark.parametrize(("second", "right"), [
    ("Дата;Область;Вид;Вес, кг\n05.03.2026;Бухара;героин;24,35", "24.35 kg"),
    ("Sana;Modda;Og‘irligi, kg;Viloyat\n05.03.2026;geroin;24,35;Buxoro", "24.35 kg"),
    ("Дата;Область;Вид;Вес\n;;;кг\n05.03.2026;Бухара;героин;24,35", "24.35 kg"),
    ("Дата;Область;Гашиш, кг;Опий, г\n05.03.2026;Бухара;2;3", "2 kg 3 g"),
    ("Дата;Область;Вид;Вес\n05.03.2026;Бухара;героин;24,35", "24.35"),
    ("Героин (в кг);;;\n05.03.2026;Бухара;героин;24,35", "line 4 says kg, but the column is in g"),
    ("Гос. номер;Марка;Цвет\n01A777BC;MAN;white", "under another header"),
    ("Когда-то;Где-то;Что-то;Нетто, кг\n05.03.2026;Бухара;героин;24,35", "under another header"),
])  # fmt: skip
def test_second_table_has_its_own_units(tmp_path: Path, second: str, right: str) -> None:
    *first, last = amounts(table_in(tmp_path / "t", TWO + second))
    assert first == ["600 g", "50 g"]
    assert last == right or (not right[0].isdigit() and right in last)


@pytest.mark.parametrize("kept_cells_max", [0, 1000])
def test_ditto_is_the_cell_above_and_no_plate_is_none(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, kept_cells_max: int
) -> None:
    monkeypatch.setattr("node.app.tables.table_rows._KEPT_CELLS_MAX", kept_cells_max)
    rows = "01.03.2026;то же;опий;1;\n01.03.2026;Навои;героин;2;б/н\nИтого;;;2;\n-//-;〃;То же;3;Нексия без номера\n"
    first, _second, third = table_in(tmp_path / "t", f"{HEAD.strip()};Гос. номер\n{rows}")
    assert first.problem == "cell B2 repeats the one above it, which is empty"
    assert (third.fields["seized_at"], third.fields["region"]) == ("01.03.2026", "Навои")
    assert (third.fields["items"][0]["substance"], "vehicles" in third.fields) == ("героин", False)


@pytest.mark.parametrize(("cell", "plates"), [
    ("95 H 801 AA прицеп без номера", ["95 H 801 AA"]), ("MAN 95H801AA tirkama raqamsiz, oq", ["95H801AA"]),
    ("40 д 318 бн", ["40 д 318 бн"]), ("KLM 482 прицеп б/н", ["KLM 482"]), ("KAMAZ 5320 без номера", []),
    ("Нексия 2015 б/н", []),
])  # fmt: skip
def test_plate_is_kept_beside_a_trailer_that_has_none(tmp_path: Path, cell: str, plates: list[str]) -> None:
    (row,) = table_in(tmp_path / "t", f"{HEAD.strip()};Гос. номер\n01.03.2026;Навои;героин;2;{cell}\n")
    assert all(plate in vehicle for plate, vehicle in zip(plates, row.fields.get("vehicles", []), strict=True))


@pytest.mark.parametrize(("name", "code"), [
    ("наркотическое средство «героин»", "heroin"), ("н/с опий", "opium"), ("марихуана высушенная", "cannabis"),
    ("geroin moddasi", "heroin"), ("маковая соломка измельченная", "poppy_straw"), ("Tramadol HCl", "tramadol"),
    ("ацетилфентанил", "asetilfentanil"), ("3-methyl fentanyl", "drug_3_methyl_fentanyl"),
    ("geroin_moddasi", "geroin_moddasi"), ("героин/опий", None), ("смесь героина и опия", None), ("героин 3", None),
    ("не героин", None), ("героинсодержащее вещество", None), ("пакет марихуаны", "cannabis"),
    ("ацетилфентанил (фентанил)", "asetilfentanil_fentanil"),
])  # fmt: skip
def test_listed_drug_with_more_words_is_that_drug_or_a_question(name: str, code: str | None) -> None:
    if code is None:
        with pytest.raises(UsageError):
            substance_written(name, choose, typed=False)
    else:
        assert substance_written(name, choose, typed=False) == code


@pytest.mark.medium
@pytest.mark.parametrize("name", ["героин", "кокаин", "гашиш", "кодеин", "марихуана"])
def test_a_slip_of_one_russian_letter_is_never_signed_as_a_new_drug(name: str) -> None:
    """Some of these letters become two Latin ones: «героен» is geroyen."""
    right_code = substance_written(name, choose, typed=False)
    slips = {name[:at] + letter + name[at + 1 :] for at in range(len(name)) for letter in "аеёжцчшщюя"}
    for slip in sorted(slips):
        with suppress(UsageError):  # the question that a script cannot answer
            assert substance_written(slip, choose, typed=False) == right_code, slip


def write_formatted(path: Path, header: str, cells: list[tuple[float, str]]) -> None:
    """Write a table whose last column has these numbers with their formats."""
    with xlsxwriter.Workbook(path) as book:
        sheet = book.add_worksheet()
        sheet.write_row(0, 0, header.split(";"))
        for line, (number, code) in enumerate(cells, 1):
            sheet.write_row(line, 0, ["01.03.2026", "опий", 5])
            sheet.write_number(line, header.count(";"), number, book.add_format({"num_format": code}))


def test_format_says_what_a_number_means(tmp_path: Path) -> None:
    cells = [(350.4, '0" г"'), (1.25, r"0.0\ \к\г"), (2500, '0.0,"кг"'), (0.5, "0%")]
    write_formatted(tmp_path / "t", "Дата;Вид;Вес", cells)
    grams, kilograms, scaled, share = amounts(table_in(tmp_path / "t"))
    assert (grams, kilograms) == ("350.4 g", "1.25 kg")
    assert all("its format shows something else" in problem for problem in (scaled, share))
    write_formatted(tmp_path / "u", "Дата;Вид;Вес, кг", [*cells[:2], cells[0]])
    assert "cell C2 is shown in «г», but its column is in kg" in amounts(table_in(tmp_path / "u"))[0]
    with saying("g"):
        assert amounts(table_in(tmp_path / "u")) == ["350.4 g", "1.25 kg", "350.4 g"]


@pytest.mark.parametrize(("numbers", "times"), [
    ((22.4, 9.05, 14, 0.3), ["22:40", "9:05", "14:00", "0:30"]), ((0.5,), [None]), ((22.5, 22.75), [None, None]),
])  # fmt: skip
def test_number_in_a_column_of_times(tmp_path: Path, numbers: tuple[float, ...], times: list[str | None]) -> None:
    write_formatted(tmp_path / "t", "Дата;Вид;Вес, г;Время", [(number, "0.00") for number in numbers])
    assert [row.fields.get("seized_at") for row in table_in(tmp_path / "t")] == [
        time and f"01.03.2026 {time}" for time in times
    ]


@pytest.mark.medium
@pytest.mark.parametrize("write", [write_xlsx, write_ods])
@pytest.mark.parametrize("offset", [4, 10, 14, 22])
def test_workbook_whose_zip_headers_disagree_is_read_or_refused_whole(
    tmp_path: Path, write: Callable[..., None], offset: int
) -> None:
    write(tmp_path / "t", [line.split(";") for line in TWO.splitlines()])
    content = bytearray((tmp_path / "t").read_bytes())
    with zipfile.ZipFile(tmp_path / "t") as archive:
        for member in archive.infolist():
            content[member.header_offset + offset] ^= 1
    (tmp_path / "t").write_bytes(content)
    try:
        outcome = amounts(table_in(tmp_path / "t"))
    except UsageError as error:
        outcome = str(error).partition(":")[0]
    assert outcome in (["600 g", "50 g"], "t cannot be read as a table")


PAGE = """<html><head><meta http-equiv=Content-Type content="text/html; charset=windows-1251">
<style>td {}</style></head>
<table><tr><th>Дата<th>Область<th>Вид<th>Вес,<br>г<tr><td rowspan=2>01.03.2026<td>Бухара<td><b>опий</b>
<td x:num="600.25">600<tr><td>Навои<td>опий<td>1&nbsp;050,5<tr style="display:none"><td>02.03.2026<td><td>опий<td>7
</table></html>"""


def test_web_page_is_read_as_its_table(tmp_path: Path) -> None:
    (tmp_path / "t.xls").write_bytes(PAGE.encode("cp1251"))
    table = table_in(tmp_path / "t.xls")
    assert (amounts(table), table.hidden_lines) == (["600.25 g", "1050.5 g", "7 g"], {4})


def test_garbled_web_page_is_read_or_refused(tmp_path: Path) -> None:
    rng, outcomes = Random(1), set()
    pieces = ("<", ">", "<![", "<!--", "</tr>", "<table>", " colspan=99999999", " rowspan=0", "&#x110000;", "\0", "²")
    for _ in range(200):
        text = PAGE[: rng.choice((None, 200))]
        for at in rng.sample(range(6, len(text)), 3):
            text = text[:at] + rng.choice(pieces) + text[at:]
        (tmp_path / "t").write_text(text)
        try:
            outcomes.add(bool(list(sheet_of(tmp_path / "t", "t").rows())))
        except HamkorError:
            outcomes.add("refused")
    assert outcomes == {True, "refused"}


@pytest.mark.parametrize("content", ["<html><frameset></html>", "%PDF-1.4\n1 0 obj", '<?xml version="1.0"?><Workbook>'])
def test_document_without_a_table_gets_no_advice_on_maps(town: Town, content: str) -> None:
    Path("other.xls").write_text(content)
    message = town.refused("import other.xls --yes", "Karimov")
    assert ("xlsx" in message, "map" in message) == (True, False)


@pytest.mark.usefixtures("store_stays_open")
def test_unclear_row_is_refused_in_a_script_and_asked_about_at_a_terminal(town: Town) -> None:
    Path("w.csv").write_text(f"Список\n{PERSONS}Особо опасные;\nJohn Smith;\nВсего: 3 человека;\n")
    answer: dict[str, Any] = town.json("import w.csv --yes --refused bad.csv", "Karimov")
    assert (answer["written"], [problem["line"] for problem in answer["problems"]]) == (2, [5, 6])
    assert answer["left_out_counts"] == {"title": 1, "total": 1}
    assert town.json("import bad.csv --yes", "Karimov")["refused"] == 2
    with saying("not a record", "a record", "yes"):
        screen = town.ok("import w.csv", "Karimov")
    assert "line 7: grand total: Всего: 3 человека" in screen
    assert "1 written, 2 were already imported, 0 refused" in screen


@pytest.mark.medium
def test_refused_row_keeps_the_unit_of_its_own_header(town: Town) -> None:
    Path("u.csv").write_text(TWO + "Дата;Область;Вид;Вес, кг\nскоро;Бухара;героин;2\n")
    assert "line 5: seized_at" in town.refused("import u.csv --yes --refused fix.csv", "Karimov")
    Path("fix.csv").write_text(Path("fix.csv").read_text().replace(";скоро;", ";02.03.2026;"))
    assert "heroin 2 kg (1)" in town.ok("import fix.csv --dry-run", "Karimov")


@pytest.mark.usefixtures("store_stays_open")
@pytest.mark.medium
def test_unit_that_was_given_for_one_file_is_only_mentioned_for_the_next(town: Town) -> None:
    for name, row in (("customs", "героин;2,5"), ("police", "гашиш;350")):
        Path(f"{name}.csv").write_text(f"Дата;Область;Вид;Вес\n03.04.2025;Бухара;{row}\n")
    with saying("kg", "yes"):
        town.ok("import customs.csv", "Karimov")
    assert "has no unit" in town.refused("import police.csv --dry-run", "Karimov")
    with saying("g") as questions:
        assert "hashish 350 g" in town.ok("import police.csv", "Karimov")
    assert "in which unit?" in questions[0]
    assert "kg" in questions[0]


def test_header_that_is_merged_into_a_row_gives_it_no_text(tmp_path: Path) -> None:
    with xlsxwriter.Workbook(tmp_path / "t") as book:
        sheet = book.add_worksheet()
        for line, cells in enumerate([["Дата", "Вид", "Вес, г"], ["01.03.2026", "опий", 5], ["02.03.2026", "опий", 7]]):
            sheet.write_row(line, 0, cells)
        sheet.merge_range(0, 3, 1, 3, "Место")
        sheet.write(2, 3, "Термез")
    assert [row.fields.get("place") for row in table_in(tmp_path / "t")] == [None, "Термез"]


def test_jumbled_rows_are_each_read_refused_or_left_out(tmp_path: Path) -> None:
    rng, headers = Random(1), [HEAD, "ФИО;Дата рождения", "№;Гос. номер;Марка", "Дата;Время;Героин, кг;Героин, г;Опий"]
    cells = [*";".join([*headers, TWO, PERSONS]).replace("\n", ";").split(";"), *[""] * 25, "Итого", "то же", "1", "2"]
    cells += ["²", "٣", "-5", "1e400", "9" * 400, "2 кг 350 г", "1,2,3", "___", "Начальник", "кг", "\x1f", "0", "22.75"]
    read_count = 0
    for _ in range(50):
        lines = [";".join(rng.choices(cells, k=rng.randint(2, 5))) for _line in range(8)]
        try:
            table = table_in(tmp_path / "t", "\n".join([rng.choice(headers).strip(), *lines]))
        except UsageError:
            continue
        sorted_lines = {row.line for row in table} | table.sorter.kinds.keys() | {table.header}
        assert sorted_lines == {row.line for row in table.sheet.rows()}
        read_count += 1
    assert read_count >= 25


@pytest.mark.parametrize(("shown", "right"), [("350,4 г", "350.4 g"), ("350 г", "350.4 g"), ("0,4 кг", "its format")])
def test_format_in_ods_is_known_by_the_text_that_it_shows(tmp_path: Path, shown: str, right: str) -> None:
    write_ods(tmp_path / "plain", [["Дата", "Вид", "Вес"], ["01.03.2026", "опий", 350.4]])
    with zipfile.ZipFile(tmp_path / "plain") as plain, zipfile.ZipFile(tmp_path / "t", "w") as formatted:
        for name in plain.namelist():
            formatted.writestr(name, plain.read(name).decode().replace(">350.4<", f">{shown}<"))
    assert right in amounts(table_in(tmp_path / "t"))[0]
