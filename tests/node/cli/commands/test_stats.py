"""Figures stay true on their way through the commands: joint seizures, exhibits, tables and the chief's paper."""

import csv
import io
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from node.app.tables.export_i2 import write_i2
from node.app.tables.own_exports import exported_rows
from node.app.tables.sheet import sheet_of
from node.app.tables.write_workbook import write_excel, write_xlsx
from node.text.prompter import prompting
from tests.support.office import Office
from tests.support.sealed_town import Person
from tests.support.workbooks import read_first_sheet

pytestmark = pytest.mark.live


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Office]:
    made = Office(tmp_path_factory.mktemp("figures"), 1)
    made.cluster.start()
    yield made
    made.cluster.stop()


@contextmanager
def answering(*answers: str) -> Iterator[None]:
    """Somebody chooses the options that begin so, and agrees to everything else."""
    left = list(answers)

    def choose(_question, options):
        answer = left.pop(0)
        return next(at for at, option in enumerate(options) if option.startswith(answer))

    person = Person()
    person.choose, person.agree = choose, lambda *_, **__: True
    with prompting(person):
        yield
    assert not left


def seize(office: Office, time: str, amount: str, *more: str, by: int) -> str:
    words = (f"seized_at={time}", "region=UZ-SU", f"items=geroin {amount} kukun", *more)
    return office.ok(0, "add", "seizure", *words, by=by).split()[0]


def grams(office: Office, year: int, by: str = "substance") -> dict[str, str]:
    rows = office.json(0, "stats", f"since:{year}", f"until:{year}", "--by", by)["rows"]
    return {row["key"]: row["mass_g"] for row in rows}


@pytest.mark.medium
def test_a_joint_seizure_is_asked_about_on_both_sides_and_printed_once(office: Office, tmp_path) -> None:
    seize(office, "2020-03-14 23:40", "2,41 kg", "vehicles=75B443KA", by=0)
    with answering("yes"):
        seize(office, "2020-03-15 00:10", "2,41 kg", "vehicles=75B443KA", by=1)
    assert grams(office, 2020) == {"heroin": "4820"}
    assert "hamkor same" in office.run(0, "news", by=0)[1]
    with answering("yes"):
        office.ok(0, "same", by=0)
    assert grams(office, 2020) == {"heroin": "2410"}
    assert "hamkor same" not in office.run(0, "news", by=0)[1]
    office.ok(0, "retract", seize(office, "2020-05-01", "7 kg", "place=Mistake", by=0), "typed twice", by=0)
    seize(office, "2020-06-01", "1 kg", "place=Hidden", "--to=mia", "--yes", by=0)
    path = tmp_path / "paper.html"
    office.ok(0, "report", "since:2020", "until:2020", "-o", path, by=0)
    page = path.read_text()
    assert page.count("75B443KA") == 1
    assert all(text in page for text in ("1 January 2020 to 31 December 2020", "by: officer 0", "<strong>2.41 kg"))
    assert not any(text in page for text in ("Mistake", "Hidden", "SEALED", "since:", "<code"))
    office.ok(0, "report", "since:2020", "until:2020", "-o", path, "--sealed", by=0)
    title = office.nodes[0].ask("agencies")["mia"]
    assert all(text in path.read_text() for text in ("Hidden", f"SEALED, only for: {title}", "<strong>3.41 kg"))
    assert office.nodes[0].ask("stats", words="until:2019", by="month")["same"] == 0


@pytest.mark.medium
def test_stats_names_a_likeness_until_somebody_denies_it(office: Office) -> None:
    pair = seize(office, "2021-03-14", "2350 g", by=0), seize(office, "2021-03-14 22:00", "2,41 kg", by=1)
    seize(office, "2021-03-14 22:00", "9 kg", by=1)
    [named] = office.json(0, "stats", "since:2021", "until:2021")["alike"]
    assert {short[:7] for short in named} == {short[:7] for short in pair}
    office.ok(0, "same", *pair, "--no", by=1)
    assert "possibly" not in office.run(0, "stats", "since:2021", "until:2021")[2]


@pytest.mark.medium
def test_a_list_that_two_agencies_import_counts_once_with_its_grams(office: Office, tmp_path) -> None:
    path = tmp_path / "list.csv"
    weights = ("2;350", ";50", "1,5;1500")
    rows = [f"0{day}.02.2022;Бухара;героин;{weight};Таможня" for day, weight in enumerate(weights, 1)]
    path.write_text("\n".join(["Дата;Область;Вид;Вес;;Кто изъял", ";;;кг;гр;", *rows, rows[1]]))
    with answering("scc"):
        office.ok(0, "import", path, by=0)
    assert grams(office, 2022, "agency") == {"scc": "3950"}
    with answering("scc", "yes, all"):
        office.ok(0, "import", path, by=1)
    with answering("yes, all", "yes, all"):  # six pairs are two screens
        office.ok(0, "same", by=0)
    assert grams(office, 2022, "agency") == {"scc": "3950"}, "two equal rows stay two seizures"


@pytest.mark.medium
def test_a_nameless_column_of_numbers_is_never_dropped(office: Office, tmp_path) -> None:
    path = tmp_path / "nameless.csv"
    path.write_text(";Дата;Область;Вид;Вес, кг;\n1;01.02.2023;Бухара;опий;14;500\n2;02.02.2023;Бухара;опий;1,5;20\n")
    status, _, err = office.run(0, "import", path, "--yes", by=0)
    assert (status, "#6 has numbers" in err) == (2, True)
    with answering("grams"):
        status, _, err = office.run(0, "import", path, by=0)
    assert (status, "cannot be combined into one weight" in err, grams(office, 2023)) == (1, True, {"opium": "14500"})
    assert office.run(0, "import", path, "--yes", by=0)[0] == 2, "a script does not get the unit of an earlier answer"
    with answering("grams"):
        assert "1 was already imported" in office.run(0, "import", path, by=0)[1]


@pytest.mark.medium
def test_an_exhibit_is_compared_by_meaning_and_given_only_by_its_holder(office: Office) -> None:
    exhibit = office.write(0, "add", "evidence", "exhibit_no=E-1", "object=paket", by=0)
    give = ("evidence", "give", exhibit, "--to=unit-1", "--seal=А 004411", "--mass=2350,5")
    assert "unit-0 (officer 0) holds" in office.run(0, *give, by=1)[2]
    office.ok(0, *give, by=2)
    status, _, err = office.run(0, "evidence", "take", exhibit, "--seal=a-004411", "--mass=2 кг 350,5 г", by=1)
    assert (status, ": given " in err + office.ok(0, "evidence", "list")) == (0, False)
    assert "unit-1 (officer 1) holds" in office.run(0, *give, by=0)[2]
    assert office.run(0, "step", exhibit, "give", "to=lab", "seal_no=1", "net_mass_g=1", by=0)[0] == 2
    office.ok(0, *give, "--to=unit-0", by=1)
    err = office.run(0, "evidence", "take", exhibit, "--seal=A 004412", "--mass=2338,5", by=0)[2]
    assert ("the seal differs" in err, "12.0 g LESS" in err) == (True, True)


@pytest.mark.medium
def test_find_and_add_show_a_person_by_a_fuller_name_and_programs_get_no_more(office: Office) -> None:
    person = office.write(0, "add", "person", "names=Норматов Шерзод", by=0)
    full = "Normatov Sherzod Karim o'g'li"
    assert person[:7] in "".join(office.run(0, "find", full)[1:])
    assert office.run(0, "find", full, "--format=ids")[:2] == (1, "")
    assert office.ok(0, "find", full, "--format=ids", "--partly").split() == [person]
    assert "matches «Normatov Sherzod»" in office.run(0, "add", "person", f"names={full}", by=1)[2]


@pytest.mark.parametrize("name", ["bad.csv", "bad.xlsx"])
def test_refused_rows_keep_their_zeros(office: Office, tmp_path, name: str) -> None:
    path, bad = tmp_path / "papers.csv", tmp_path / name
    path.write_text("kind,number,holder,issued\nticket,00998877,Ali,2020-12-01\n")
    assert office.run(0, "import", path, "--type=document", "--refused", bad, "--yes", by=0)[0] == 1
    assert list(sheet_of(bad, name).rows())[1].cells[2] == ("00998877" if name == "bad.xlsx" else '="00998877"')


FIELDS = {
    "imei": "3569380356438091", "msisdn": "+998901234567", "owner": "0045", "place": "3/4", "route": "<r>a & b</r>",
    "narrative": "сўз\n- 😀 =1;" * 9000, "seized_at": "0001-01-01T00:00:00+14:00",
    "items": [{"amount": amount} for amount in ("NaN", "1e999", "Infinity", "2.5")],
}  # fmt: skip
ROW = {
    "id": "2101406e90" + "ab" * 27, "type": "phone", "time_ms": 1, "agency": "scc", "unit": "hq", "author": "T",
    "retracted": None, "conflicts": {}, "tags": [], "marked": "", "links": [], "fields": FIELDS,
}  # fmt: skip


@pytest.mark.parametrize(("write", "name"), [(write_excel, "t.csv"), (write_xlsx, "t.xlsx")])
def test_a_table_comes_back_as_it_was(tmp_path, write, name: str) -> None:
    with (tmp_path / name).open("wb") as file:
        write(iter([ROW]), file, tmp_path)
    sheet = sheet_of(tmp_path / name, name)
    assert [record.fields for record in exported_rows(sheet)] == [FIELDS]
    assert max(len(cell.encode("utf-16-le")) // 2 for row in sheet.rows() for cell in row.cells) <= 32_767


def test_rows_for_i2_have_ids_that_are_no_numbers_and_come_as_a_workbook(tmp_path, capsys) -> None:
    row, text, book = ROW | {"fields": FIELDS | {"narrative": ""}}, io.BytesIO(), io.BytesIO()
    write_i2(iter([row]), text, tmp_path)
    assert ".xlsx" in capsys.readouterr().err
    rows = list(csv.reader(text.getvalue().decode("utf-8-sig").splitlines()))
    assert (rows[1][1], rows[1][8]) == ("+998901234567", "2101406e90a")
    write_i2(iter([row]), book, tmp_path, is_workbook=True)
    assert read_first_sheet(io.BytesIO(book.getvalue())) == rows
