"""Exports, `watch` and `same` follow what happens to a record after it is written, whether it is plain or sealed."""

import csv
import json
import os
from collections.abc import Iterator
from decimal import Decimal
from itertools import pairwise
from pathlib import Path
from threading import Thread
from typing import Any

import pytest

from keys.errors import HomeError
from node.api.calls.search import WatchRequest
from node.api.request import follow
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.tables.export_formats import FORMATS
from node.app.tables.export_rows import STATE_COLUMNS
from tests.support.cluster import until
from tests.support.erasures import certify_chiefs
from tests.support.office import SECRET, Office
from tests.support.small_disk import small  # noqa: F401  the fixture
from tests.support.workbooks import read_first_sheet

pytestmark = pytest.mark.live
MIA, SCC, COLLEAGUE = 0, 1, 2  # officers; the first and the last serve at the node
POSITION = ("position.latitude=39.77", "position.longitude=64.42")
AT_THE_NODE, ONLY_FOR_ME = ("--to", "unit-0", "--yes"), ("--to", "officer 0", "--yes")


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Office]:
    made = Office(tmp_path_factory.mktemp("current"), 1)
    made.cluster.start()
    yield made
    made.cluster.stop()


@pytest.fixture(scope="module")
def stranger(tmp_path_factory: pytest.TempPathFactory) -> Office:
    """A stopped node that has none of the records."""
    return Office(tmp_path_factory.mktemp("stranger"), 1)


def add_seizure(office: Office, place: str, items: str, *more: str, by: int = MIA) -> str:
    fields = ("seized_at=2026-05-14 23:40", "region=Buxoro", f"place={place}", f"items={items}")
    return office.write(0, "add", "seizure", *fields, *more, by=by)


def add_joint_seizure(office: Office, place: str, *more: str) -> tuple[str, str]:
    """Return the report that counts and the second report, which is written with the options `more`."""
    counted = add_seizure(office, place, "geroin 50 kg kukun", *POSITION)
    second = add_seizure(office, place, "geroin 50 kg kukun", *POSITION, "counting_agency=mia", *more, by=SCC)
    office.ok(0, "same", second, counted, by=SCC)
    office.ok(0, "same", second, counted, by=MIA)
    return counted, second


def export(office: Office, path: Path, format_: str, *words: str, by: int | None = None) -> list[dict[str, Any]]:
    """Export records, and return the rows of the file."""
    office.ok(0, "export", path, *words, "--format", format_, "--allow=without-marked", by=by)
    if path.suffix == ".xlsx":
        header, *lines = read_first_sheet(path)
        return [dict(zip(map(str, header), line, strict=True)) for line in lines]
    text = path.read_text("utf-8-sig")
    if format_ == "geojson":
        return [feature["properties"] for feature in json.loads(text)["features"]]
    return (
        [json.loads(line) for line in text.splitlines()] if format_ == "jsonl" else [*csv.DictReader(text.splitlines())]
    )


def total_grams(office: Office, words: str, by: int | None = None) -> Decimal:
    return sum(
        (Decimal(row["mass_g"]) for row in office.json(0, "stats", words, "--allow=without-marked", by=by)["rows"]),
        Decimal(),
    )


@pytest.fixture(scope="module")
def reports(office: Office) -> tuple[str, str, str]:
    """The two reports of a joint seizure and a retracted one, all at Olotpost; and one that was corrected away."""
    retracted = add_seizure(office, "Olotpost", "opiy 3 g kukun", *POSITION, "suspects=Yusupov Ali")
    office.ok(0, "retract", retracted, "typed twice", by=MIA)
    office.ok(0, "fix", add_seizure(office, "Olotpost", "opiy 9 g kukun"), "place=Kogon", by=MIA)
    return *add_joint_seizure(office, "Olotpost"), retracted


@pytest.mark.medium
@pytest.mark.parametrize("format_", FORMATS)
def test_every_format_lets_its_reader_count_as_stats_does(
    office: Office, reports: tuple[str, str, str], format_: str, tmp_path: Path
) -> None:
    counted, second, retracted = reports
    path = tmp_path / ("table.xlsx" if format_ == "xlsx" else "table")
    rows = export(office, path, format_, "Olotpost")
    assert total_grams(office, "Olotpost") == 50_000
    if format_ == "unodc":
        assert [list(row.values())[:8] for row in rows] == [
            ["2026-05-14", "Uzbekistan", "UZB", "Olotpost", "Bukhara Region", "Heroin", "g", "50000"]
        ]
    elif format_ == "i2":
        assert {row["Entity 1"] for row in rows} == {f"seizure {counted[:10]}"}
    else:
        assert {row["id"]: (row["record_state"], row["counted_as"]) for row in rows} == {
            counted: ("stands", ""),
            second: ("stands", counted),
        }
        assert format_ in ("jsonl", "geojson") or tuple(rows[0])[-len(STATE_COLUMNS) :] == STATE_COLUMNS
        rows = export(office, path, format_, "Olotpost", "status:retracted")
        assert [(row["id"], row["record_state"]) for row in rows] == [(retracted, "retracted")]


@pytest.mark.medium
@pytest.mark.parametrize("format_", ["csv", "jsonl", "geojson", "xlsx", "excel"])
def test_an_export_comes_back_as_known_and_elsewhere_as_the_rows_that_count(
    office: Office, stranger: Office, reports: object, format_: str, tmp_path: Path
) -> None:
    path = tmp_path / f"table.{'csv' if format_ == 'excel' else format_}"
    export(office, path, format_, "Olotpost")
    at_home = json.loads(office.run(0, "import", path, "--yes", "--json", by=MIA)[1])
    assert (at_home["written"], at_home["refused"]) == (0, 0)
    elsewhere = json.loads(stranger.run(0, "import", path, "--yes", "--json", by=MIA)[1])
    assert (elsewhere["refused"], total_grams(stranger, "Olotpost")) == (1, 50_000)


@pytest.mark.medium
def test_a_map_says_how_many_records_have_no_position(office: Office, reports: object, tmp_path: Path) -> None:
    _status, _out, err = office.run(0, "export", tmp_path / "map", "Kogon", "--format", "geojson")
    assert "1 record without a position" in err
    assert json.loads((tmp_path / "map").read_text())["left_out"] == 1


@pytest.mark.medium
def test_a_second_report_is_labelled_and_is_not_known_twice(office: Office, reports: tuple[str, str, str]) -> None:
    assert f"[counted as {reports[0][:7]}]" in office.ok(0, "find", "Olotpost")
    assert f"counted as {reports[0][:7]}" in office.ok(0, "show", reports[1])
    assert "[matches an earlier value]" in office.ok(0, "find", "Olotpost")
    for report, officer in zip(reports[:2], (MIA, SCC), strict=True):
        office.ok(0, "fix", report, "vehicles=80K515KA", by=officer)
    assert "also known: 1 seizure" in office.run(0, "add", "vehicle", "plate=80K515KA", by=MIA)[2]


@pytest.mark.medium
@pytest.mark.parametrize("readers", [AT_THE_NODE, ONLY_FOR_ME], ids=["node", "officer"])
def test_sealed_records_are_counted_or_included(office: Office, readers: tuple[str, ...], tmp_path: Path) -> None:
    place, path = f"Sealedpost{len(readers[1])}", tmp_path / "table"
    counted, second = add_joint_seizure(office, place, *readers)
    alone = add_seizure(office, place, "opiy 7 g kukun", *readers)
    office.ok(0, "fix", alone, "items=opiy 8 g kukun", by=MIA)
    status, _out, err = office.run(0, "export", path, place, "--format", "jsonl")
    assert (status, len(path.read_text().splitlines())) == (0, 1)
    assert ("sealed records left out: 2" if readers == AT_THE_NODE else "not searched") in err
    rows = export(office, path, "jsonl", place, "--sealed", by=MIA)
    assert {row["id"]: (row["sealed"], row["counted_as"]) for row in rows} == {
        counted: (False, ""),
        second: (True, counted),
        alone: (True, ""),
    }
    assert path.stat().st_mode & 0o077 == 0
    lines = export(office, path, "unodc", place, "--sealed", by=MIA)
    assert sum(Decimal(line["Quantity Seized"]) for line in lines) == total_grams(office, place, by=MIA) == 50_008


@pytest.mark.medium
def test_account_of_the_group_exports_what_the_nodes_own_account_does(
    office: Office, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    add_joint_seizure(office, "Grouppost", *AT_THE_NODE)
    add_joint_seizure(office, "Grouppost", "vehicles=60G606GG")
    marked = add_seizure(office, "Grouppost", "opiy 9 g kukun", "handling.tlp=AMBER", "suspects=Marked Man")
    office.ok(0, "retract", retracted := add_seizure(office, "Grouppost", "opiy 3 g kukun"), "twice", by=MIA)
    office.ok(0, "link", add_seizure(office, "Linkpost", "opiy 4 g kukun"), marked, by=MIA)
    office.settled()

    def export_all() -> dict[tuple[str, ...], object]:
        outcomes = {}
        for format_ in ("jsonl", "i2", "unodc"):
            for options in ((), ("Linkpost", "--why", "case 7"), ("Grouppost", "--sealed", "--why", "case 7")):
                path = tmp_path / "table"
                printed = office.run(0, "export", path, "--format", format_, *options, by=MIA)
                outcomes[format_, *options] = printed, path.read_text(), path.stat().st_mode
                path.unlink()
        return outcomes

    def count_readings() -> int:
        office.settled()
        return office.ok(0, "consultations", marked).count("case 7")

    monkeypatch.setattr("node.app.records.selection.LIMIT_MAX", 2)
    expected, readings = export_all(), count_readings()
    assert (retracted in str(expected["jsonl",]), "Marked Man" in str(expected["jsonl",])) == (False, False)
    monkeypatch.setattr("os.access", lambda *_, **__: False)  # as an account of the group finds the home
    assert office.run(0, "export", tmp_path / "bundle")[0] == HomeError.exit_code
    assert export_all() == expected
    assert count_readings() > readings


@pytest.mark.medium
@pytest.mark.parametrize("readers", [AT_THE_NODE, ONLY_FOR_ME], ids=["node", "officer"])
@pytest.mark.parametrize("chain", ["spp", "pss", "sps", "spps"])
def test_retracted_reports_still_join_plain_and_sealed_ones(
    office: Office, readers: tuple[str, ...], chain: str, tmp_path: Path
) -> None:
    """Each report in `chain`, sealed or plain, is linked to the next. All but the first and the last are retracted."""
    place = f"Chain{chain}{len(readers[1])}"
    ids = [add_seizure(office, place, "opiy 5 g kukun", *(readers if kind == "s" else ())) for kind in chain]
    for pair in pairwise(zip(chain, ids, strict=True)):
        office.ok(0, "same", *(record for _kind, record in sorted(pair, reverse=True)), by=MIA)
    for record in ids[1:-1]:
        office.ok(0, "retract", record, "typed twice", by=MIA)
    assert total_grams(office, place, by=MIA) == 5
    rows = export(office, tmp_path / "table", "jsonl", place, "--sealed", by=MIA)
    counted, second = sorted(
        (row for row in rows if row["record_state"] == "stands"), key=lambda row: row["counted_as"]
    )
    assert (counted["counted_as"], second["counted_as"]) == ("", counted["id"])
    assert counted["sealed"] == (chain[0] == chain[-1] == "s")


@pytest.mark.medium
def test_i2_has_one_entity_for_each_person_and_no_loose_link(office: Office, tmp_path: Path) -> None:
    person = office.write(0, "add", "person", "names[]=Турдиев Олим", "narrative=itwo", by=MIA)
    office.write(0, "add", "vehicle", "plate=01A777BC", "owner=Olim Turdiyev", "make=itwo", by=MIA)
    phone, mistake = (office.write(0, "add", "phone", f"msisdn=+99890123456{last}", by=MIA) for last in "78")
    for other in (phone, mistake):
        office.ok(0, "link", person, other, by=MIA)
    office.ok(0, "retract", mistake, "wrong number", by=MIA)
    rows = export(office, tmp_path / "i2.csv", "i2", "itwo")
    assert [(row["Entity 1"], row["Entity 2"]) for row in rows] == [
        ("01A777BC", "Турдиев Олим"),
        ("Турдиев Олим", "+998901234567"),
    ]
    assert rows[0]["Entity 2 identity"] == rows[1]["Entity 1 identity"]


@pytest.mark.medium
def test_a_workbook_that_does_not_fit_leaves_nothing_on_the_disk(office: Office, small: Path) -> None:  # noqa: F811
    office.write(0, "add", "person", "names[]=Secretov Ali", by=MIA)
    free = os.statvfs(small)
    room_bytes = 8 * 1024  # enough for the temporary files, but not for the workbook as well
    (small / "filler").write_bytes(bytes(free.f_bavail * free.f_frsize - room_bytes))
    status, _out, err = office.run(0, "export", small / "all.xlsx", "Secretov", "--format", "xlsx")
    assert (status != 0, "cannot be written" in err) == (True, True)
    assert [path.name for path in small.iterdir()] == ["filler"]


@pytest.mark.medium
def test_no_undoes_only_the_yes_of_its_own_agency_wherever_that_stands(office: Office) -> None:
    counted, second = add_joint_seizure(office, "Samepost")  # both links stand in the second report
    office.ok(0, "same", counted, second, "--no", by=SCC)
    assert total_grams(office, "Samepost") == 100_000
    office.ok(0, "same", counted, second, by=SCC)
    assert total_grams(office, "Samepost") == 50_000
    assert [link["relation"] for link in office.json(0, "show", counted)["links"]] == ["same_event"]
    office.ok(0, "same", counted, second, "--remove", by=COLLEAGUE)
    assert total_grams(office, "Samepost") == 100_000


@pytest.mark.medium
@pytest.mark.parametrize("readers", [AT_THE_NODE, ONLY_FOR_ME], ids=["node", "officer"])
def test_no_search_finds_sealed_words_about_a_marked_record_without_a_purpose(
    office: Office, readers: tuple[str, ...]
) -> None:
    on_plain, in_sealed = (f"{word}{len(readers[1])}" for word in ("informant", "courier"))
    case = office.write(0, "add", "case", "title=Termiz", "handling.tlp=AMBER", by=MIA)
    office.ok(0, "comment", case, on_plain, *readers, by=MIA)
    office.write(0, "add", "case", f"title={in_sealed}", "handling.tlp=AMBER", *readers, by=MIA)
    for word in (on_plain, in_sealed):
        status, out, err = office.run(0, "find", word, by=MIA)  # it repeats what was searched for
        assert (status, out, err.replace(f"«{word}»", "«nowhere»")) == office.run(0, "find", "nowhere", by=MIA)
        purpose = f"case {len(word)} {readers[1]}"
        assert word in str(office.json(0, "find", word, "--why", purpose, by=MIA)["hits"])
        assert purpose in office.ok(0, "consultations", "--json", by=MIA)


def watch(office: Office, words: str, rows: list[Any]) -> None:
    """Follow a query with the key of the officer MIA, until a record says that it is the last."""
    reading, writing = os.pipe()
    os.write(writing, SECRET + b"\n")
    os.close(writing)
    home, key = office.nodes[0].home.path, office.keys[MIA]
    with open_reading(Session(command="watch", home_option=home, key_option=key, passphrase_fd=reading)) as node:
        for row in follow(node, WatchRequest(words=words)):
            rows.append(row)
            if rows[-1]["fields"].get("model") == "last":
                break
    os.close(reading)


@pytest.mark.medium
def test_watch_reports_what_becomes_of_its_matches(office: Office) -> None:
    chiefs, rows = certify_chiefs(office), list[Any]()

    def lines_about(record: str) -> list[Any]:
        return [row for row in rows if row["id"] == record]

    def add_car(*more: str) -> str:
        return office.write(0, "add", "vehicle", "plate=01A111AA", "make=Watched", *more, by=MIA)

    def expect(records: list[str], count: int) -> None:
        until(lambda: all(len(lines_about(record)) >= count for record in records), f"line {count} of each")

    watcher = Thread(target=watch, args=(office, "Watched", rows), daemon=True)
    watcher.start()
    until(lambda: bool(add_car() and rows), "the watch has started")
    cars = [add_car(*readers) for readers in ((), AT_THE_NODE, ONLY_FOR_ME)]
    expect(cars, 1)
    for count, change in enumerate((("fix", "make=Other"), ("retract", "wrong car"), ("retract", "--undo")), 2):
        for car in cars:
            office.ok(0, change[0], car, change[1], by=MIA)
        expect(cars, count)
    for count, chief in enumerate(chiefs, 5):
        for car in cars:
            office.ok(0, "erase", car, "--ground", "court", "--reason", "order 7", "--yes", by=chief)
        expect(cars, count)
    expect([add_car("model=last")], 1)
    watcher.join()
    for car in cars:
        match, *changes = lines_about(car)
        assert [(row["change"], row["reason"], row["fields"].get("make")) for row in changes] == [
            ("corrected", "", "Other"),
            ("retracted", "wrong car", "Other"),
            ("restored", "", "Other"),
            ("closed", "order 7", None),
            ("erased", "order 7", None),
        ]
        assert changes[0]["changed"] == ["make"]
        assert all(row.keys() >= match.keys() for row in changes)
    first_lines = [row["id"] for row in rows if "change" not in row]
    assert len(first_lines) == len(set(first_lines)), "the index that is rebuilt after an erasure repeats nothing"
