"""At a terminal the node lists the news that fits and counts the rest. Nothing for the officer is lost by that."""

import sys
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.app.records.find import save_search
from node.cli.run import main
from node.home import open_home
from node.requests.core.boards import BoardBuilder
from node.requests.news.news import News
from protocol.body import encode_record
from tests.bench.work import admit
from tests.support.cluster import Cluster, seeded, sign_run
from tests.support.page_world import Units

Run = Callable[..., str]


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The stopped node of imt-4, with what another unit has written: first what matters, and then much else."""
    home = Units(tmp_path_factory.mktemp("news"), 1).nodes["tosheva"].home
    records: list[tuple[str, dict[str, Any]]] = [
        ("vehicle", {"plate": "01W777WW", "make": "Zaporozhets"}),
        ("rfi", {"to": ["imt-4"], "question": "oldest-and-due", "urgency": "urgent", "due_at": "2001-01-01T00:00:00Z"}),
        *(("rfi", {"to": ["imt-4"], "question": f"question-{number}", "urgency": "routine"}) for number in range(69)),
        *(("alert", {"kind": "alert", "to": ["imt-4"], "instruction": f"alert-{number}"}) for number in range(50)),
        *(("person", {"names": [{"name": f"Person {number}"}]}) for number in range(60)),
        *(("vehicle", {"plate": f"01A{number:03}AA", "import_file": "cars.csv"}) for number in range(100)),
    ]
    with closing(open_lmdb(home.store_path)) as storage:
        ledger, officer = load(storage), seeded("karimov")
        bodies = [("record", encode_record(*record)) for record in records]
        admit(
            ledger,
            [sign_run(ledger.network_id, officer, Cluster.place(ledger, officer), bodies, time.time_ns() // 10**6)],
        )
    save_search(open_home(home.path), "old", "Zaporozhets")
    return home.path


@pytest.fixture
def hamkor(home: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> Run:
    def run(line: str, *, terminal: bool = True) -> str:
        monkeypatch.setattr(sys.stdout, "isatty", lambda: terminal)
        assert main(["--home", str(home), *line.split()]) == 0
        return " ".join("".join(capsys.readouterr()).split())

    return run


def test_the_first_screen_counts_everything_and_builds_few_rows(hamkor: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    built_rows = []
    for owner, name in ((News, "_news_row"), (BoardBuilder, "_common_keys")):
        build = getattr(owner, name)
        monkeypatch.setattr(owner, name, lambda *words, build=build: built_rows.append(1) or build(*words))
    monkeypatch.setenv("LINES", "24")
    screen = hamkor("")
    assert all(text in screen for text in ("of 50)", "of 70)", "vehicle: 100", "person: 60", "oldest-and-due"))
    assert 0 < len(built_rows) < 100  # of 400, although the saved search makes it ask twice


@pytest.mark.medium
def test_news_announces_the_duties_that_it_leaves_out(hamkor: Run) -> None:
    screen = hamkor("news --since 1d")
    assert "oldest-and-due" in screen
    assert "shown: 40 of 70; more: hamkor rfi due --all" in screen
    assert "shown: 40 of 50; more: hamkor alert list --all" in screen
    assert hamkor("news --since 1d --limit 100").count("question-") == 69
    assert hamkor("news --since 1d", terminal=False).count("question-") == 69


def test_an_import_is_one_line_and_does_not_hide_a_watched_record(hamkor: Run) -> None:
    screen = hamkor("news --since 1d")
    assert "oct imported cars.csv; records: 100" in screen
    assert "shown: 40 of 61" in screen
    assert "01W777WW" in screen
