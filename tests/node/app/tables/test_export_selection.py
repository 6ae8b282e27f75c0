"""An export selects as `stats` does, and counts what it leaves out."""

import json
import time
from collections.abc import Iterator
from contextlib import chdir
from datetime import UTC, datetime, timedelta
from html import unescape
from pathlib import Path
from types import SimpleNamespace

import pytest

import hamkor
from tests.histories.officers import PASSPHRASE
from tests.support.page_world import serving_officer
from tests.support.sealed_town import Town

pytestmark = pytest.mark.medium
SEALED = "--to mia-hq,scc-hq"


@pytest.fixture(scope="module")
def founded(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, SimpleNamespace]:
    town, folder = Town(), tmp_path_factory.mktemp("selection")
    overdue = f"handling.review_at={datetime.fromtimestamp(time.time_ns() / 10**9, UTC) + timedelta(days=3):%F}"

    def seize(fields: str, officer: str = "Tosheva") -> str:
        line = f"add seizure seized_at=2026-03-14T21:15 items='heroin 5 kg powder' {fields} --yes"
        return str(town.json(line, officer)["ids"][0])

    with chdir(folder):
        town.found()
        ids = SimpleNamespace(
            counted=seize("region=UZ-SU place=Termiz"),
            second=seize(f"region=UZ-SU place=Boysun {SEALED}", "Karimov"),
            commented=seize("region=UZ-XO place=Xiva suspects='Rahimov Botir'"),
            closed=seize(f"region=UZ-BU place=Olot {overdue}"),
            sealed_closed=seize(f"region=UZ-QA place=Qarshi {overdue} {SEALED}"),
            marked=seize("region=UZ-NW place=Nurota handling.tlp=AMBER"),
        )
        town.ok(f"add vehicle plate=01A777BC {overdue} --yes", "Tosheva")
        for officer in ("Karimov", "Tosheva"):
            town.ok(f"same {ids.second} {ids.counted}", officer)
        town.ok(f"comment {ids.commented} 'seen at Denov' {SEALED} --yes", "Tosheva")
    return folder, ids


@pytest.fixture
def ids(founded: tuple[Path, SimpleNamespace], monkeypatch: pytest.MonkeyPatch) -> Iterator[SimpleNamespace]:
    """Enter the town 120 days later, when some reviews are overdue."""
    now_ns = time.time_ns
    monkeypatch.setattr(time, "time_ns", lambda: now_ns() + 120 * 86_400 * 10**9)
    with chdir(founded[0]):
        yield founded[1]


def export(words: str) -> tuple[set[str], dict]:
    """Return the ids in the file, and what the command has said."""
    said = Town().json(f"export table.jsonl {words}")
    return {json.loads(line)["id"] for line in Path("table.jsonl").read_text().splitlines()}, said


def test_sealed_report_or_comment_selects_the_plain_record_that_counts(ids: SimpleNamespace) -> None:
    assert export("Boysun --sealed")[0] == {ids.counted, ids.second}
    assert export("Termiz --sealed")[0] == {ids.counted}
    assert export("Denov --sealed")[0] == {ids.commented}
    for word in ("Boysun", "Denov"):
        assert Town().json(f"export table.csv --format unodc --sealed '\"{word}\"'")["records"] == 1


@pytest.mark.parametrize(("word", "sealed_count"), [("Boysun", 1), ("Denov", 0)])
@pytest.mark.usefixtures("ids")
def test_plain_export_reveals_no_such_tie_and_says_what_it_lacks(word: str, sealed_count: int) -> None:
    exported, said = export(word)
    assert (exported, said["sealed_left_out"], said["plain_left_out"]) == (set(), sealed_count, 1)
    assert "only a sealed report or comment matches: 1" in Town().run(f"export table.jsonl {word}")[2]


@pytest.mark.parametrize(
    ("words", "count"),
    [
        ("", 3),
        ("type:seizure", 2),
        ("region:UZ-BU", 1),
        ("region:UZ-QA", 1),
        ("region:UZ-SU", 0),
        ("Olot type:seizure", 2),
    ],
)
@pytest.mark.parametrize("sealed", ["", "--sealed"])
def test_closed_records_are_left_out_and_counted_by_the_filters(ids, words: str, sealed: str, count: int) -> None:
    exported, said = export(f"{words} {sealed}")
    assert exported.isdisjoint({ids.closed, ids.sealed_closed})
    assert said["unreviewed_left_out"] == said.get("coverage", {}).get("unreviewed", 0) == count


@pytest.mark.usefixtures("ids")
def test_figures_keep_closed_seizures_and_count_the_sealed_ones_whose_words_are_not_searched() -> None:
    assert Town().json("export table.csv --format unodc --sealed")["records"] == 4
    for line in ("stats", "export table.csv --format unodc --sealed"):
        assert Town().json(f"{line} '\"Olot\"'")["coverage"]["unreviewed"] == 2


def test_export_says_what_statistics_do_not_count(ids: SimpleNamespace) -> None:
    exported, said = export("Raximov")
    assert (exported, said["alike"], Town().json("stats Raximov")["rows"]) == ({ids.commented}, 1, [])
    exported, said = export("type:seizure")
    assert (ids.marked in exported, said["alike"], said["coverage"]["masked"]) == (True, 0, 1)


def test_program_gets_the_same_selection_and_is_told_the_same(ids: SimpleNamespace) -> None:
    client = hamkor.Client("mia-hq")
    assert {row["id"] for row in client.find("Boysun")} == {ids.counted, ids.second}
    assert {row["id"] for row in client.find("Denov in March 2026")} == {ids.commented}
    assert client.find("region:UZ-BU").doubts["unreviewed"] == 1
    assert [notice.records for notice in client.find("Raximov").notices if notice.kind == "alike"] == [(ids.commented,)]


@pytest.mark.usefixtures("ids")
def test_page_says_what_its_export_lacks() -> None:
    with serving_officer("mia-hq", "Karimov", PASSPHRASE) as served:
        address = served.window.send("/find", {"words": "type:seizure"})
        before = unescape(served.window.request("GET", address).text)
        served.window.send(f"{address}/export", {"format": "csv", ":back": address})
        text = unescape(served.window.request("GET", address).text)
    assert "sealed records left out: 1" in text
    doubt = "hidden from searches until they are reviewed: 2"
    assert text.count(doubt) == before.count(doubt) + 1, "the list has that doubt too"
