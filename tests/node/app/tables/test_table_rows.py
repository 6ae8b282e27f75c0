"""Tables as people save them become the records that they mean; what has two readings names its row."""

import codecs
import json
from hashlib import sha256
from pathlib import Path

import pytest

from keys.errors import UsageError
from keys.keyfile import KeyOwner
from keys.signing import SigningKey
from node.app.forms.normalize import fill_record
from node.app.tables import column_formats as columns
from node.app.tables import import_rows as importing
from node.app.tables.column_maps import parse_map, written_map
from node.app.tables.importing.header_rows import find_header
from node.app.tables.own_exports import exported_objects, exported_rows, with_records
from node.app.tables.propose_map import likeliest
from node.app.tables.rows.header_columns import FROM, WHY
from node.app.tables.sheet import sheet_of
from node.app.tables.table_rows import Table
from protocol.schema import record_problems, type_names

NOW = 1_797_600_000_000
OWNER = KeyOwner(SigningKey.from_seed(bytes(32)).public, "officer", "O", "scc", "imt-4")
MAP = """\
[fields]
seized_at = "Дата"
region = "Обл"
"items[0].substance" = "Вид"
"items[0].form" = { value = "powder" }
"items[0].amount" = "Вес"
"items[0].unit" = { value = "g" }
"""
HEAD = "Дата;Обл;Вид;Вес\n"
ROWS = HEAD + "14.03.2026 22:40;Бухара;опий;1 250,5\n15.03.2026 07:05;Навоий;героин;80\n"
RIGHT = [
    ("2026-03-14T22:40:00+05:00", "UZ-BU", "opium", "1250.5"),
    ("2026-03-15T07:05:00+05:00", "UZ-NW", "heroin", "80"),
]


def nobody(question, options):
    raise UsageError(f"{question} {' | '.join(options)}")


def table(
    tmp_path: Path, content: bytes | str, map_: str = MAP, type_name: str = "seizure", name: str = "t.csv"
) -> Table:
    path = tmp_path / name
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    found = parse_map(map_, "map")
    options = [found.option(one) for one in ("encoding", "delimiter", "sheet")]
    return Table(sheet_of(path, name, *options), found, type_name)


def read(found: Table) -> list[dict | str]:
    """The fields of each record, or why it is refused."""
    records = []
    for one in found:
        if one.problem:
            records.append(one.problem)
            continue
        try:
            filled = fill_record(found.type, one.fields, OWNER, NOW, nobody)
        except UsageError as error:
            records.append(str(error))
            continue
        problems = record_problems(found.type, filled)
        records.append("; ".join(map(str, problems)) if problems else filled)
    return records


def brief(records: list[dict | str]) -> list[object]:
    return [
        one if isinstance(one, str)
        else (one["seized_at"], one["region"], one["items"][0]["substance"], one["items"][0]["amount"])
        for one in records
    ]  # fmt: skip


@pytest.mark.parametrize(
    "content",
    [
        ROWS.encode(), ROWS.encode("cp1251"), ROWS.encode("utf-8-sig"), ROWS.encode("utf-16"), ROWS.encode("utf-16-le"),
        codecs.BOM_UTF16_BE + ROWS.encode("utf-16-be"), ROWS.replace("\n", "\r\n").encode(),
        ROWS.replace("\n", "\r").encode(), ROWS.rstrip("\n").encode(), ROWS.replace(";", "\t").encode(),
        ROWS.replace("1 250,5", "1250.5").replace(";", ",").encode(), ROWS.replace(";", "|").encode(),
        ROWS.replace(" 250", "\u00a0250").encode(), ROWS.replace("1 250,5", "1250,5").encode(),
        ("Сводка за март;;;\n;;;\n" + ROWS).encode(), (ROWS + ";;;\n\n").encode(),
        (ROWS + "Итого;;;1 330,5\n").encode(),
        ("sep=;\n" + ROWS).encode("utf-8-sig"), ROWS.replace("Бухара", '"Бухара"').encode(),
        ROWS.replace("Дата", " дата ").encode(), (ROWS + HEAD).encode(),
        ROWS.replace("14.03.2026", "14/03/2026").encode(), ROWS.replace("14.03.2026", "2026-03-14").encode(),
        ROWS.replace("14.03.2026", "14 марта 2026 г.,").encode(), ROWS.replace("\n", ";\n").encode(),
    ],
)  # fmt: skip
def test_table_says_the_same_however_it_was_saved(tmp_path, content):
    assert brief(read(table(tmp_path, content))) == RIGHT


def test_workbook_says_the_same(tmp_path):
    xlsxwriter = pytest.importorskip("xlsxwriter")
    from datetime import datetime

    with xlsxwriter.Workbook(tmp_path / "t.xlsx") as book:
        sheet, dated = book.add_worksheet("2026"), book.add_format({"num_format": "dd.mm.yyyy hh:mm"})
        book.add_worksheet("empty")
        for at, cells in enumerate([("Сводка",), ("Дата", "Обл", "Вид", "Вес")]):
            sheet.write_row(at, 0, cells)
        for at, cells in enumerate([("Бухара", "опий", 1250.5), ("Навоий", "героин", 80)], 3):
            sheet.write_datetime(at, 0, datetime.fromisoformat(RIGHT[at - 3][0][:19]), dated)
            sheet.write_row(at, 1, cells)
    assert brief(read(table(tmp_path, (tmp_path / "t.xlsx").read_bytes(), name="t.xlsx"))) == RIGHT


@pytest.mark.parametrize(
    ("amounts", "right"),
    [
        (("24,350.5", "1,200"), ["24350.5", "1200"]), (("24.350,5", "1.200"), ["24350.5", "1200"]),
        (("24.350", "7"), ["24.350", "7"]), (("24,5", "1,200"), ["24.5", "1.200"]),
        (("1'250.5", "3"), ["1250.5", "3"]),
    ],
)  # fmt: skip
def test_column_shows_how_it_writes_numbers(tmp_path, amounts, right):
    rows = "".join(f"14.03.2026 10:00;Бухара;опий;{amount}\n" for amount in amounts)
    assert [one["items"][0]["amount"] for one in read(table(tmp_path, HEAD + rows))] == right


def test_one_decimal_comma_does_not_make_thousands_of_the_other_values(tmp_path):
    rows = HEAD + "".join(f"14.03.2026 10:00;Бухара;опий;{amount}\n" for amount in ("2.345", "0,5"))
    doubtful, half = read(table(tmp_path, rows))
    assert ("Вес: 2.345: which do you mean?" in doubtful, half["items"][0]["amount"]) == (True, "0.5")
    for mark, right in ((".", "2.345"), (",", "2345")):
        said = MAP + f'[options]\ndecimal = "{mark}"\n'
        assert [one["items"][0]["amount"] for one in read(table(tmp_path, rows, said))] == [right, "0.5"]


def test_number_or_day_with_two_readings_is_refused_until_the_map_says_which(tmp_path):
    rows = HEAD + "03/04/2026 10:00;Бухара;опий;1,500\n"
    assert "which do you mean" in read(table(tmp_path, rows))[0]
    said = MAP + '[options]\ndecimal = ","\ndates = "mdy"\n'
    assert brief(read(table(tmp_path, rows, said))) == [("2026-03-04T10:00:00+05:00", "UZ-BU", "opium", "1.500")]
    other = HEAD + "03/04/2026 10:00;Бухара;опий;5\n13/04/2026 10:00;Бухара;опий;5\n"
    assert [one[0][:10] for one in brief(read(table(tmp_path, other)))] == ["2026-04-03", "2026-04-13"]


@pytest.mark.parametrize(
    ("content", "told"),
    [
        (HEAD.replace(";", ",") + "2026-03-14 10:00,Бухара,опий,24,350\n", "5 cells"),
        (HEAD + "14.03.2026 10:00-12:00;Бухара;опий;1\n", "which do you mean"),
        (HEAD + "14.03.2026 10:00;Бухара;cocaina;1\n", "cocaine"),
        (HEAD + '14.03.2026 10:00;"Бухара" г.;опий;1\n', "quotation marks"),
        (HEAD + "нет;Бухара;опий;1\n", "seized_at is missing"),
    ],
)
def test_row_that_cannot_be_sure_is_refused(tmp_path, content, told):
    assert told in read(table(tmp_path, content))[0]


@pytest.mark.parametrize(
    ("content", "told"),
    [
        (HEAD + '14.03.2026 10:00;"Бухара;опий;1\n15.03.2026 10:00;Бухара;опий;2\n', "line 2: a quotation mark"),
        ("Дата;Обл;Вид;Вес;Вид;Вес\n1;2;3;4;5;6\n", 'by its position: "#3", "#5"'),
        ("Дата;Обл;Вид\n1;2;3\n", "has no column Вес"),
        (bytes(range(256)), "cannot be read as CSV"),
    ],
)
def test_table_whose_rows_or_columns_are_not_sure_is_refused_as_a_whole(tmp_path, content, told):
    with pytest.raises(UsageError, match=told):
        read(table(tmp_path, content))


def test_hours_from_and_to_are_no_time_zone_where_the_column_shows_it(tmp_path, monkeypatch):
    """What a zone can be, too, is asked about once, or refused."""
    from_ten, from_eight = "31.03.2026 10:00-12:00;Бухара;опий;1\n", "31/03/2026 20:00-22:00;Бухара;опий;1\n"
    first, second = read(table(tmp_path, HEAD + from_ten + from_eight))
    assert first["seized_at"] == "2026-03-31T10:00:00+05:00"
    assert first["seized_at_as_written"] == "31.03.2026 10:00-12:00"
    assert second["seized_at"] == "2026-03-31T20:00:00+05:00"
    (refused,) = read(table(tmp_path, HEAD + from_ten))
    assert "which do you mean" in refused
    asked = []
    monkeypatch.setattr(columns, "can_ask", lambda: True)
    monkeypatch.setattr(columns, "choose", lambda question, options: asked.append(options) or 1)
    zoned = read(table(tmp_path, HEAD + from_ten + from_ten.replace("10:00-", "11:00-")))
    assert [one["seized_at"][10:] for one in zoned] == ["T10:00:00-12:00", "T11:00:00-12:00"]
    assert len(asked) == 1


def test_day_keeps_the_words_that_it_was_written_in(tmp_path):
    (one,) = read(table(tmp_path, HEAD + "13/04/2026;Бухара;опий;5\n"))
    assert (one["seized_at"], one["seized_at_as_written"]) == ("2026-04-13T00:00:00+05:00", "13/04/2026")


def test_map_that_gives_codes_keeps_the_words(tmp_path):
    given = '{ column = "Вид", values = { "порошок белый" = "heroin" } }'
    (one,) = read(table(tmp_path, HEAD + "13.04.2026;Бухара;порошок белый;5\n", MAP.replace('= "Вид"', f"= {given}")))
    assert (one["items"][0]["substance"], one["items_as_written"]) == ("heroin", [{"substance": "порошок белый"}])


def test_what_a_map_can_do(tmp_path):
    map_ = """\
[fields]
seized_at = "#1"
region = { column = "#2", values = { "Бух" = "UZ-BU" } }
place = { columns = ["#2", "#3"], with = ", " }
suspects = { column = "#4", split = "," }
"items[0].substance" = "#5"
"items[0].amount" = "#6"
"items[0].form" = { value = "powder" }
"items[0].unit" = { column = "#8", default = "g" }
[options]
header = false
group = "#7"
"""
    rows = "01.02.2026;Бух;Олот;А, Б;опий;1;17;\n;;;;героин;2;;кг\n02.02.2026;Бух;;нет;опий;3;18;\n"
    first, second = read(table(tmp_path, rows, map_))
    assert (first["place"], first["suspects"]) == ("Бух, Олот", ["А", "Б"])
    assert [(item["substance"], item["mass_g"]) for item in first["items"]] == [("opium", "1"), ("heroin", "2000")]
    assert (second["place"], "suspects" in second, second["items"][0]["amount"]) == ("Бух", False, "3")


def test_row_is_known_by_its_file_and_what_stands_in_it(tmp_path):
    def known(content, map_=MAP, name="t.csv"):
        return [one.known_as for one in table(tmp_path, content, map_, name=name)]

    twice = ROWS + ROWS.splitlines()[1] + "\n"
    assert known(twice)[:2] == known(ROWS)
    assert known(ROWS, MAP.replace('region = "Обл"', 'region = "Обл"\nplace = "Обл"')) == known(ROWS)
    assert not set(known(ROWS, name="other.csv")) & set(known(ROWS))
    by_key = MAP + '[options]\nkey = "Вес"\n'
    assert known(ROWS, by_key, "other.csv") == known(ROWS.replace("Навоий", "Бухара"), by_key)
    assert "each record needs its own key" in read(table(tmp_path, twice, by_key))[2]


def test_refused_row_that_was_mended_is_the_same_row(tmp_path):
    (known,) = [one.known_as for one in table(tmp_path, HEAD + "x;Бухара;опий;1\n")]
    rows = (
        f"{WHY};{HEAD.strip()};{FROM}\nбыло не так;14.03.2026;Бухара;опий;1;" + '"' + known.replace('"', '""') + '"\n'
    )
    (mended,) = table(tmp_path, rows, name="refused.csv")
    assert mended.known_as == known


def test_map_is_proposed_from_headers_in_three_languages(tmp_path):
    for header, type_name in (
        ("№;Дата изъятия;Область;Вид наркотика;Вес, г", "seizure"),
        ("Sana;Viloyat;Tuman;Modda;Og‘irligi (g);Davlat raqami", "seizure"),
        ("date,region,drug,amount,unit", "seizure"), ("Гос. номер;Марка;Владелец", "vehicle"),
        ("F.I.Sh.;Tug‘ilgan sanasi;Telefon", "person"), ("Номер;IMEI;Абонент", "phone"),
    ):  # fmt: skip
        path = tmp_path / "t.csv"
        path.write_text(f"Сводка\n{header}\n")
        (found,) = likeliest(find_header(sheet_of(path, "t.csv"), "").cells)
        assert found.type == type_name
        assert parse_map(written_map(found.map), "map").sources == found.map.sources
    for name in type_names():  # also those of which no headers are listed
        assert likeliest(["№"], name) == []
    (found,) = likeliest(["Title", "lead unit", "x"], "case")
    assert ([source.field for source in found.map.sources], found.unknown) == (["title", "lead_unit"], ("x",))
    fields = {source.field: source for source in likeliest(["№", "Дата", "Область", "Вид", "Вес, кг"])[0].map.sources}
    assert (fields["items[0].unit"].value, fields["items[0].form"].value) == ("kg", "unspecified")


def test_own_export_says_which_record_each_row_is(tmp_path):
    head = "id,type,time_ms,agency,unit,author,retracted,conflicts,tags,marked,plate,make\n"
    path = tmp_path / "out.csv"
    path.write_text(
        head + f"{'a' * 64},vehicle,1,scc,,T,False,,,,01A777BC,'=MAN\n{'b' * 64},vehicle,1,scc,,T,False,,,AMBER,,\n"
    )
    first, second = exported_rows(sheet_of(path, "out.csv"))
    assert (first.record, first.type, first.fields) == ("a" * 64, "vehicle", {"plate": "01A777BC", "make": "=MAN"})
    assert "marked" in second.problem
    row = {"id": "a" * 64, "type": "vehicle", "time_ms": 1, "fields": {"plate": "01A777BC"}, "retracted": False}
    flat = {"type": "Feature", "id": "a" * 64, "properties": {"type": "vehicle", "time_ms": 1, "plate": "01A777BC"}}
    for found in (row, {"type": "FeatureCollection", "features": [flat]}):
        (one,) = exported_objects(iter([json.loads(json.dumps(found))]))
        assert (one.record, one.type, one.fields) == ("a" * 64, "vehicle", {"plate": "01A777BC"})


def test_own_export_that_is_read_with_a_map_says_so_too(tmp_path: Path) -> None:
    """Else what is here already would be written again; what a row names beside its record is new."""
    head = "id,type,time_ms,agency,unit,author,retracted,conflicts,tags,marked,exercise,plate,make\n"
    rows = [f"{letter * 64},vehicle,1,scc,,T,{said},01A777BC,MAN\n" for letter, said in (
        ("a", ",,,,"), ("b", "True,,,,"), ("c", ",,,,winter"),
    )]  # fmt: skip
    map_ = '[fields]\nplate = "plate"\n'
    first, second, third = with_records(table(tmp_path, head + "".join(rows), map_, "vehicle"))
    assert (first.record, first.problem, first.fields) == ("a" * 64, "", {"plate": "01A777BC"})
    assert "retracted" in second.unless_known
    assert "exercise" in third.problem
    (person,) = with_records(table(tmp_path, head + rows[0], '[fields]\nnarrative = "make"\n', "person"))
    assert (person.record, person.fields) == ("", {"narrative": "MAN"})


def test_missing_column_is_told_with_those_of_the_header(tmp_path: Path) -> None:
    with pytest.raises(UsageError, match="its columns are when, what, unit"):
        table(tmp_path, "when,what,unit\n2026-02-01,g,kg\n", '[fields]\namount = "g"\nunit = "u"\n')


def test_a_table_that_a_spreadsheet_has_saved_again_has_the_same_rows(tmp_path: Path) -> None:
    """Else each of them would be written twice."""
    rows = "2026-03-14 22:40;Бухара;опий;1250.50", "2026-03-15 07:05;Навоий;опий;8", "2026-03-15 07:05;Навоий;опий;8.0"
    again = "14.03.2026 22:40:00;Бухара;опий;1250,5", "15.03.2026 07:05;Навоий;опий;8", "15.03.2026 07:05;Навоий;опий;9"
    first, second = ([one.known_as for one in table(tmp_path, HEAD + "\n".join(text))] for text in (rows, again))
    assert first[:2] == second[:2]
    assert len({*first, *second}) == 3


def test_what_a_spreadsheet_has_shortened_is_refused_with_its_cause(tmp_path: Path) -> None:
    """1.25E+03 may have been 1250.5, and day 46095 depends on the machine that counted."""
    rows = HEAD + "14.03.2026 22:40;Бухара;опий;1,25E+03\n46095,94;Бухара;опий;80\n"
    first, second = read(table(tmp_path, rows))
    assert "1,25E+03: the spreadsheet has shortened" in str(first)
    assert "46095,94: this is a spreadsheet's day number" in str(second)


def test_a_table_that_is_too_long_is_refused_before_anything_is_made_of_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(importing, "ROWS_MAX", 1000)
    (tmp_path / "t.csv").write_text(ROWS + "a;b;c;d\n" * 1200)
    with pytest.raises(UsageError, match="over 1000 rows"):
        importing.check_rows(sheet_of(tmp_path / "t.csv", "t.csv"))
    (tmp_path / "t.csv").write_text(ROWS)
    importing.check_rows(sheet_of(tmp_path / "t.csv", "t.csv"))


def test_row_keeps_the_id_under_which_nodes_have_noted_erased_rows(tmp_path: Path) -> None:
    [row] = table(tmp_path, HEAD + '14.03.2026 22:40:00;"Бу\\х""ара"; опий ;250,50\n', name='т"1.csv')
    cells = sha256('\x1f2026-03-14 22:40\x1fБу\\х"ара\x1f опий \x1f250.5'.encode()).hexdigest()[:32]
    assert row.known_as == json.dumps(["row", 'т"1.csv', cells, 1], ensure_ascii=False)


def test_empty_cell_leaves_no_gap_in_a_list(tmp_path):
    map_ = '[fields]\n"targets[0]" = "Номер"\n"targets[1]" = "ФИО"\n"targets[2]" = "Тел"\n'
    rows = "Номер;ФИО;Тел\n;Эгамов Лазиз;901234567\n01A123BC;;901234568\n"
    targets = [record.problem or record.fields["targets"] for record in table(tmp_path, rows, map_, "alert")]
    assert targets == [["Эгамов Лазиз", "901234567"], ["01A123BC", "901234568"]]
