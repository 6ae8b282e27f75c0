"""A line break, a stroke or a merge in a cell never leads to a value that its author did not mean."""

from datetime import date
from pathlib import Path
from struct import pack
from zipfile import ZipFile

import pytest
import xlsxwriter

from ledger.search.language.gazetteer import region_of
from node.app.forms.normalize import record_filler
from node.app.tables.importing.header_rows import with_one_header
from node.app.tables.propose_map import likeliest
from node.app.tables.sheet import sheet_of
from node.app.tables.table_rows import Table
from node.app.tables.workbooks.xls_texts import find_texts_with_fonts
from tests.support.sealed_town import town as town
from tests.support.typed_seizure import NOW, OWNER
from tests.support.workbooks import write_ods, write_xls, write_xlsb, write_xlsx
from tests.support.writing_officers import listening

HEADER, ROW = ["Дата", "Область", "Вид", "Вес, г"], ["14.03.2026", "Навои", "героин", 5]


def read_file(path, type_name="seizure"):
    """Return the fields of each record, or why it is refused."""
    sheet = with_one_header(sheet_of(path, path.name), None)
    column_map = likeliest(next(sheet.rows()).cells, type_name)[0].map
    return [row.problem or row.fields for row in Table(sheet, column_map, type_name)]


@pytest.fixture
def read(tmp_path):
    def write_and_read(rows, merges=(), type_name="seizure"):
        with xlsxwriter.Workbook(tmp_path / "t.xlsx", {"default_date_format": "dd.mm.yyyy"}) as book:
            sheet = book.add_worksheet()
            for cells in merges:
                sheet.merge_range(cells, "")
            for index, row in enumerate(rows):
                sheet.write_row(index, 0, row)
        return read_file(tmp_path / "t.xlsx", type_name)

    return write_and_read


@pytest.mark.parametrize(
    ("cell", "names"),
    [
        ("Эшматов\nДилшод Рахимович", "Эшматов Дилшод Рахимович"),
        ("Эшматов\nДилшод\nРахимович\nСафаров\nВали", "Эшматов Дилшод Рахимович|Сафаров Вали"),
        ("Eshmatov Dilshod\nRahim o‘g‘li", "Eshmatov Dilshod Rahim o‘g‘li"),
        ("Эшматов Дилшод Рахим\nўғли", "Эшматов Дилшод Рахим ўғли"),
        ("Эшматов\nД.Р.,\n1987 г.р.", "Эшматов Д.Р., 1987 г.р."),
        ("Ким\nОлег Петрович", "Ким Олег Петрович"),
        ("Ким Олег\nгражданин Таджикистана", "Ким Олег, гражданин Таджикистана"),
        ("Эшматов\nСафаров", "Эшматов|Сафаров"),
        ("Ким Олег\nПак Иван", "Ким Олег|Пак Иван"),
        ("Ким О.\nПак И.", "Ким О.|Пак И."),
        ("О. Ким\nИ. Сафаров", "О. Ким|И. Сафаров"),
        ("Ким Олег, водитель\nСафаров", "Ким Олег, водитель|Сафаров"),
        ("Ким Олег\nАбрамович Р.", "Ким Олег|Абрамович Р."),
        ("Karimov Anvar va noma'lum shaxs", "Karimov Anvar|noma'lum shaxs"),
        ("Ким;\nПак", "Ким|Пак"),
    ],
)
def test_line_break_separates_only_whole_names(read, cell, names):
    assert read([[*HEADER, "ФИО"], [*ROW, cell]])[0]["suspects"] == names.split("|")


@pytest.mark.parametrize("cell", ["Ким\nОлег", "Эшматов\nКим Олег", "Эшматов\nКим О."])
def test_lines_that_may_be_one_name_or_two_are_refused(read, cell):
    assert "one name or two" in read([[*HEADER, "ФИО"], [*ROW, cell]])[0]


def test_line_break_cuts_no_plate_or_phone(read):
    cells = ["01 A 321\nBC\n30X555AA", "+998 90\n123 45 67\n935554433"]
    (fields,) = read([[*HEADER, "Гос. номер", "Телефон"], [*ROW, *cells]])
    assert (fields["vehicles"], fields["phones"]) == (["01 A 321 BC", "30X555AA"], ["+998 90 123 45 67", "935554433"])


@pytest.mark.parametrize("between", ["\n", ", ", "; "])
def test_parts_of_two_names_make_no_third(read, between):
    cells = [f"Эшматов{between}Сафаров", f"Дилшод{between}Вали"]
    assert "several names" in read([[*HEADER, "Фамилия", "Имя"], [*ROW, *cells]])[0]
    assert "several names" in read([["Фамилия", "Имя"], cells], type_name="person")[0]


def test_cell_of_a_person_has_one_name(read):
    rows = [
        ["ФИО", "Год рождения"],
        ["Эшматов\nДилшод", 1987],
        ["Ким\nОлег", 1988],
        ["Эшматов Али\nСафаров Вали", 1989],
    ]
    *persons, two = read(rows, type_name="person")
    assert [person["names"][0]["name"] for person in persons] == ["Эшматов Дилшод", "Ким Олег"]
    assert "several names" in two


def test_brothers_who_share_a_merged_surname_are_two_persons(read):
    rows = [["Фамилия", "Имя", "Отчество"], ["Мусаев", "Гани", "XXX"], [None, "Сами"]]
    assert read(rows, ["A2:A3"], "person") == [
        {"names": [{"name": "Мусаев Гани"}]},
        {"names": [{"name": "Мусаев Сами"}]},
    ]


@pytest.mark.parametrize("type_name", ["person", "seizure"])
def test_year_in_the_format_of_a_date_is_no_birth_in_1905(read, type_name):
    rows = [["ФИО", "Дата рождения", *HEADER], ["Кодиров Жасур", date(1905, 6, 9), *ROW]]
    assert "plain format" in read(rows, type_name=type_name)[0]


def test_birth_is_read_from_a_day_a_month_and_a_year(read):
    rows = [
        ["ФИО", "Дата рождения"],
        [None, "число", "месяц", "год"],
        ["Ким Олег", 5, 11, 1984],
        ["Пак Ян", 5, None, 1984],
    ]
    assert [row["date_of_birth"] for row in read(rows, ["A1:A2", "B1:D1"], "person")] == ["5.11.1984", "5.?.1984"]


@pytest.mark.parametrize("names", [["Место", "Героин, г", "Опий, г"], ["Вид", "кг", "гр"]])
def test_amount_that_is_merged_across_drugs_or_units_is_refused(read, names):
    assert "D2 is merged" in read([[*HEADER[:2], *names], ROW], ["D2:E2"])[0]


def test_rows_under_one_merged_number_are_one_seizure(read):
    rows = [["№", *HEADER, "ФИО"], [1, *ROW, "Ким Олег"], [None, None, None, "опий", 7, "Пак Иван"]]
    (fields,) = read(rows, ["A2:A3", "B2:B3", "C2:C3"])
    assert (len(fields["items"]), fields["suspects"]) == (2, ["Ким Олег", "Пак Иван"])


@pytest.mark.parametrize("write", [write_xlsx, write_ods, write_xls, write_xlsb])
def test_struck_out_row_is_refused(tmp_path, write):
    write(tmp_path / "t", [HEADER, ROW, ROW], struck_lines=[2])
    struck, kept = read_file(tmp_path / "t")
    assert "struck out" in struck
    assert kept["items"][0]["amount"] == "5"


@pytest.mark.parametrize("font", [{"font_strikeout": True}, {"font_script": 1}])
@pytest.mark.parametrize("is_inline", [False, True])
def test_struck_out_or_raised_digits_join_no_number(tmp_path, font, is_inline):
    with xlsxwriter.Workbook(tmp_path / "t.xlsx", {"constant_memory": is_inline}) as book:
        sheet = book.add_worksheet()
        sheet.write_row(0, 0, HEADER)
        for index, style in enumerate([font, {"bold": True}], 1):
            sheet.write_row(index, 0, ROW[:3])
            sheet.write_rich_string(index, 3, "36", book.add_format(style), "1")
    struck, bold = read_file(tmp_path / "t.xlsx")
    assert "D2 has text that is struck out" in struck
    assert bold["items"][0]["amount"] == "361"


def test_struck_out_digits_in_a_web_page_join_no_number(tmp_path):
    rows = ("<tr><td>" + "<td>".join(row) for row in [HEADER, [*ROW[:3], "<s>120</s> 115"]])
    (tmp_path / "t.xls").write_text(f"<html><table>{''.join(rows)}</table>")
    assert "struck out" in read_file(tmp_path / "t.xls")[0]


@pytest.mark.medium
def test_struck_out_row_stays_refused_in_the_table_of_refused_rows(town):
    write_xlsx(Path("t.xlsx"), [HEADER, ROW, ROW], struck_lines=[2])
    assert town.run("import t.xlsx --yes --refused r.xlsx", "Karimov")[0] == 1
    status, output, error = town.run("import r.xlsx --yes", "Karimov")
    assert status
    assert "#FIX!" in output + error


def test_one_letter_stands_for_viloyati():
    assert [*map(region_of, ["Тошкент в.", "Toshkent v", "Тошкент ш."])] == ["UZ-TO", "UZ-TO", "UZ-TK"]


def test_fonts_are_found_in_shared_texts_that_run_over_several_records():
    first = bytes(8) + pack("<HB", 1, 0) + b"a" + pack("<HBH", 3, 9, 1) + "ж".encode("utf-16-le")
    last = pack("<HH", 1, 5) + pack("<HBHI", 1, 12, 1, 2) + b"d" + pack("<HH2x", 0, 6)
    records = [*map(memoryview, (first, b"\0bc", last))]
    assert [[*find_texts_with_fonts(records, {font})] for font in (5, 6, 7)] == [[1], [2], []]


@pytest.mark.parametrize("look", ['line-through-type="single"', 'position="33% 58%"'])
def test_struck_out_or_raised_digits_in_an_open_document_join_no_number(tmp_path, look):
    write_ods(tmp_path / "plain", [HEADER, [*ROW[:3], "36DIGIT"]])
    with ZipFile(tmp_path / "plain") as plain, ZipFile(tmp_path / "t", "w") as changed:
        for name in plain.namelist():
            text = plain.read(name).decode().replace('line-through-style="solid"', look)
            changed.writestr(name, text.replace("DIGIT", '<text:span text:style-name="struck">1</text:span>'))
    assert "struck out" in read_file(tmp_path / "t")[0]


def test_small_number_among_times_without_a_colon_is_no_hour(read):
    early, late = read([[*HEADER, "Время"], [*ROW, 15], [*ROW, 2240]])
    assert "with a colon" in early
    assert late["seized_at"].endswith(" 22:40")


@pytest.mark.parametrize(
    ("name", "number", "style", "text"),
    [
        ("Телефон", 772123457, "0000 00-00-00", "'0772123457"),
        ("Время", 1, "[h]:mm", " 24:00"),
        ("Телефон", 931234512, '"+992 "0', "+992931234512"),
        ("Телефон", 931234512, r"\+\9\9\2\ 00\ 000\ 0000", "+992931234512"),
        ("Телефон", 992931234512, r"\+000\ 00\ 000\ 0000", "'992931234512"),
    ],
)
def test_time_or_phone_is_read_as_its_format_shows_it(tmp_path, name, number, style, text):
    with xlsxwriter.Workbook(tmp_path / "t.xlsx") as book:
        sheet = book.add_worksheet()
        sheet.write_row(0, 0, [*HEADER, name])
        sheet.write_row(1, 0, ROW)
        sheet.write(1, len(ROW), number, book.add_format({"num_format": style}))
    assert text in str(read_file(tmp_path / "t.xlsx"))


def test_words_for_the_same_person_or_for_nobody_are_no_names(read):
    cells = ["Ким Олег", "он же", "aniqlanmadi", "egasiz", "Бесхоз", "не задержан", "скрылся", "неизвестное лицо"]
    cells += ["noma'lum shaxs", "Номаълум шахслар", "устанавливается", "aniqlanmoqda", "неизвестный"]
    cells += ["неизвестный мужчина", "noma'lum haydovchi", "водитель скрылся"]
    records = read([[*HEADER, "Задержанный"], *([*ROW, cell] for cell in cells)])
    filled = [*map(record_filler("seizure", OWNER, NOW, None, typed=False, keep=print), records)]
    assert [fields.get("suspects", []) for fields in filled] == [["Ким Олег"]] * 2 + [[]] * 14
    assert [fields["narrative"] for fields in filled[2:]] == [f"suspects: {cell}" for cell in cells[2:]]


@pytest.mark.parametrize("style", ['"≈"0', r"\<0", "~0", '0" брутто"', '"менее "0', '0"?"'])
def test_qualifier_in_the_format_of_an_amount_is_not_dropped(tmp_path, style):
    with xlsxwriter.Workbook(tmp_path / "t.xlsx") as book:
        sheet = book.add_worksheet()
        sheet.write_row(0, 0, HEADER)
        sheet.write_row(1, 0, ROW, book.add_format({"num_format": style}))
    assert "plain format" in read_file(tmp_path / "t.xlsx")[0]


def test_two_whole_names_on_one_line_are_not_one_person(read):
    names = [
        "Турсунов Илхом, Мирзаев Шухрат",
        "Турсунов Илхом; Мирзаев Ш.",
        "Турсунов, Илхом",
        "Алиева Зухра (Каримова Зухра)",
    ]
    records = read([["ФИО", "Год рождения"], *([name, 1980] for name in names)], type_name="person")
    assert ["several names" in record for record in records] == [True, True, False, False]


def test_name_with_a_year_of_birth_is_no_heading(read):
    rows = [
        ["ФИО", "Год рождения", "Телефон"],
        ["Абдуев Али", 1980, "901110001"],
        ["Холов Бек 1977 г.р.", None, "90 123-45-67"],
    ]
    assert "phones" in read(rows, type_name="person")[1]


def test_second_suspects_row_of_dittos_does_not_double_the_seizure(read):
    rows = [[*ROW, "Ким Олег"], [*["-//-"] * 4, "Пак Иван"], [*["-//-"] * 3, 7, "Ли Ян"]]
    _first, second, third = read([[*HEADER, "ФИО"], *rows])
    assert "D3 repeats" in second
    assert third["items"][0]["amount"] == "7"


def test_slash_separates_whole_phones(read):
    (fields,) = read([[*HEADER, "Телефон"], [*ROW, "90 111-22-33 / 91 444-55-66"]])
    assert fields["phones"] == ["90 111-22-33", "91 444-55-66"]


def test_table_of_refused_rows_has_every_row_of_a_merged_record(town):
    rows = [
        ["№", *HEADER, "ФИО"],
        [1, "31.02.2026", "Навои", "героин", 5, "Ким Олег"],
        ["", "", "", "", "", "Пак Иван"],
        ["", "", "", "опий", 7, ""],
        [2, "31.02.2026", "Бухара", "гашиш", 9, ""],
    ]
    with xlsxwriter.Workbook("t.xlsx") as book:
        sheet = book.add_worksheet()
        for cells in ("A2:A4", "B2:B4", "C2:C4", "D2:D3", "E2:E3"):
            sheet.merge_range(cells, "")
        for index, row in enumerate(rows):
            sheet.write_row(index, 0, row)
    assert town.run("import t.xlsx --yes --refused first.csv", "Karimov")[0]
    assert town.run("import first.csv --yes --refused r.csv", "Karimov")[0]
    Path("r.csv").write_text(Path("r.csv").read_text().replace("31.02", "21.02"))
    merged, single = read_file(Path("r.csv"))
    assert [drug["amount"] for drug in merged["items"] + single["items"]] == ["5", "7", "9"]
    assert merged["suspects"] == ["Ким Олег", "Пак Иван"]
    assert town.run("import r.csv --yes", "Karimov")[0] == 0


@pytest.mark.parametrize("strikes", [True, False])
@pytest.mark.parametrize("write", [write_xlsx, write_xls, write_xlsb])
def test_conditional_format_is_noticed_only_if_it_strikes_text_out(tmp_path, write, strikes):
    path = tmp_path / write.__name__.replace("write_", "book.")
    write(path, [HEADER, ROW], rule_strikes=strikes)
    assert sheet_of(path, path.name).layout().may_strike_out == strikes


def test_approximate_amount_counts_towards_the_tables_total(tmp_path):
    path = tmp_path / "t.csv"
    path.write_text(";".join(HEADER) + "\n14.03.2026;Навои;опий;34\n15.03.2026;Навои;опий;ок. 100\nИтого;;;134\n")
    table = Table(sheet_of(path, path.name), likeliest(HEADER, "seizure")[0].map, "seizure")
    assert (len([*table]), table.sorter.differences) == (2, [])


@pytest.mark.parametrize(
    ("answer", "total", "is_disputed"), [(1, "2379,5", False), (0, "2379,5", True), (0, "36,845", False)]
)
def test_total_is_checked_with_the_persons_answer_about_a_separator(tmp_path, answer, total, is_disputed):
    path = tmp_path / "t.csv"
    rows = ["14.03.2026;Навои;опий;34,5", "15.03.2026;Навои;опий;2.345", f"Итого;;;{total}"]
    path.write_text("\n".join([";".join(HEADER), *rows]))
    table = Table(sheet_of(path, path.name), likeliest(HEADER, "seizure")[0].map, "seizure")
    with listening(answer=answer == 0):
        amounts = [row.fields["items"][0]["amount"] for row in table]
    assert amounts == ["34.5", ("2.345", "2345")[answer]]
    assert bool(table.list_total_differences()) == is_disputed
