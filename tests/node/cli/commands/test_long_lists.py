"""At a terminal a long list shows what is most urgent and counts the rest. A pipe gets all of it."""

import sys
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest

from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.cli.run import main
from protocol.body import encode_record, encode_step
from tests.bench.work import admit
from tests.support.cluster import Cluster, sign_run
from tests.support.ledgers import ids_of

Run = Callable[..., str]
MARKED = {"handling": {"tlp": "RED"}}


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A stopped node. Of each type, the oldest records are those that still need attention."""
    cluster = Cluster.found(tmp_path_factory.mktemp("lists"), nodes=1, officers=1)
    alert = {"kind": "alert", "to": ["unit-0"]}
    records = [
        *(("alert", alert | {"instruction": f"in-force-{number}"}) for number in range(12)),
        *(("alert", alert | {"instruction": "expired-one", "valid_until": "2001-01-01T00:00:00Z"}) for _ in range(15)),
        *(("rfi", {"to": ["unit-9"], "question": f"question-{number}", "urgency": "routine"}) for number in range(25)),
        *(("evidence", {"exhibit_no": f"E-{number:02}", "object": "packet"}) for number in range(25)),
        ("alert", alert | {"instruction": "hidden-text"} | MARKED),
        ("rfi", {"to": ["unit-9"], "question": "hidden-text", "urgency": "routine"} | MARKED),
        ("evidence", {"exhibit_no": "hidden-text"} | MARKED),
    ]
    officer, now_ms = cluster.officers[0], time.time_ns() // 10**6
    with closing(open_lmdb(cluster.nodes[0].home.store_path)) as storage:
        ledger = load(storage)
        bodies = [("record", encode_record(*record)) for record in records]
        run = sign_run(ledger.network_id, officer, Cluster.place(ledger, officer), bodies, now_ms)
        admit(ledger, [run])
        gives = [("step", encode_step(ids_of(run)[number], "give", {"to": "unit-9"})) for number in (52, -1)]
        admit(ledger, [sign_run(ledger.network_id, officer, Cluster.place(ledger, officer), gives, now_ms)])
    return cluster.nodes[0].home.path


@pytest.fixture
def hamkor(home: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> Run:
    def run(line: str, *, terminal: bool = True) -> str:
        monkeypatch.setattr(sys.stdout, "isatty", lambda: terminal)
        assert main(["--home", str(home), *line.split()]) == 0
        text = "".join(capsys.readouterr())
        assert "hidden-text" not in text
        return text

    return run


@pytest.mark.parametrize(
    ("line", "word", "count"),
    [("alert list", "expired-one", 15), ("rfi due", "question-", 25), ("rfi list", "question-", 25),
     ("evidence list", "packet", 25)],
)  # fmt: skip
@pytest.mark.medium
def test_only_a_terminal_gets_a_short_list(hamkor: Run, line: str, word: str, count: int) -> None:
    assert hamkor(line, terminal=False).count(word) == hamkor(f"{line} --all").count(word) == count
    assert hamkor(f"{line} --json").count(word) >= count
    short = hamkor(line)
    assert short.count(word) <= 10
    assert "shown: 10 of 2" in short
    assert f"hamkor {line} --all" in short


def test_alerts_in_force_come_first_and_those_left_out_are_announced(hamkor: Run) -> None:
    short = hamkor("alert list")
    assert (short.count("in-force-"), short.count("expired-one")) == (9, 0)  # the tenth is the marked one
    assert "Not shown, although they are still open: 3" in short


def test_the_oldest_exhibit_is_shown_while_it_waits_to_be_taken(hamkor: Run) -> None:
    short = hamkor("evidence list")
    assert "E-00" in short
    assert "E-01" not in short


def test_handover_counts_the_questions_and_exhibits_that_it_leaves_out(hamkor: Run) -> None:
    short = hamkor("handover")
    assert "shown: 20 of 26; more: hamkor rfi due --all" in short
    assert "more: hamkor evidence list --all" in short
    assert "E-00" in short
    assert "--all" not in hamkor("handover", terminal=False)
