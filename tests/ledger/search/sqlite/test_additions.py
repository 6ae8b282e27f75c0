"""What anybody can add to a record is stored row by row, and one more addition costs the same as the first."""

from collections.abc import Callable
from pathlib import Path
from random import Random

import pytest

from ledger.records import document
from ledger.search.sqlite.index_rows import link_rows
from ledger.search.sqlite.projection import MemoryIndex
from ledger.search.sqlite.seizures.rows import update_seizure_tables
from protocol.entry import EntryId
from tests.support.indexed_ledger import OFFICERS, Book, admit, check_against_fold, dump, follow, ledger_with

Step = tuple[str, dict[str, object]]
STEPS: dict[str, Callable[[int], Step]] = {
    "link": lambda number: ("link", {"to": f"{number:064x}", "relation": "related"}),
    "same link": lambda _number: ("link", {"to": "ab" * 32, "relation": "related"}),
    "same event": lambda number: ("link", {"to": f"{number:064x}", "relation": "same_event"}),
    "proposal": lambda number: ("amend", {"set": {"title": f"Convoy {number}"}}),
    "file": lambda number: ("attach", {"chunks": f"{number:064x}", "name": "scan.pdf"}),
    "comment": lambda number: ("comment", {"text": f"remark {number}"}),
}


def measure_one_more(type_name: str, step: str, count: int) -> tuple[int, int]:
    """Return SQLite's instructions for indexing one step after `count`, and the size of the state that it rewrites."""
    book, index, instructions = Book(), MemoryIndex(), []
    record = book.record(0, type_name, {"title": "Convoy", "to": ["scc-hq"]})
    for number in range(count):
        book.step(1, record, *STEPS[step](number))
    ledger = ledger_with(book)
    index.catch_up(ledger)
    book.step(1, record, *STEPS[step](count))
    admit(ledger, book.part(OFFICERS[1].public, count, count + 1))
    with index.connection() as db:
        db.set_progress_handler(lambda: instructions.append(1), 1)
        assert index.catch_up(ledger) == 1
        return len(instructions), db.execute("SELECT length(state) FROM docs").fetchone()[0]


@pytest.mark.parametrize(
    ("type_name", "step"), [*(("alert", step) for step in STEPS), ("case", "link"), ("seizure", "same event")]
)
def test_one_more_step_costs_the_same_as_the_first(type_name: str, step: str) -> None:
    few, many = measure_one_more(type_name, step, 3), measure_one_more(type_name, step, 60)
    assert many[0] < 1.1 * few[0]
    assert many[1] < 1.1 * few[1]


@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(1, 12))])
def test_links_between_reports_give_the_groups_that_reading_them_all_gives(seed: int, tmp_path: Path) -> None:
    random, book = Random(seed), Book()
    marks = [{"handling": {"tlp": "RED"}} if number == 0 else {} for number in range(6)]
    reports = [book.record(0 if number < 4 else 1, "seizure", {"items": [], **marks[number]}) for number in range(6)]
    book.step(0, reports[1], "retract", {"reason": "twice"})
    for _ in range(14):
        link = {"to": random.choice([*reports, bytes(32)]).hex(), "relation": "same_event"}
        book.step(random.choice([0, 1, 2, 2]), random.choice(reports), "link", link)
    ledger = ledger_with(book)
    index = follow(tmp_path / "search.db", ledger, 1)
    before = dump(index)
    with index.connection() as db:
        db.executemany("INSERT INTO stale_reports VALUES (?)", [(report,) for report in reports])
        update_seizure_tables(db, ledger)
    assert before["double_reports"]
    assert dump(index) == before


def draw_step(random: Random, earlier: list[EntryId]) -> Step:
    target, named, is_removal = f"{random.randrange(2):064x}", random.choice(earlier).hex(), random.random() < 0.4
    steps: list[Step] = [
        ("link", {"to": target, "relation": "updates", "remove": is_removal}),
        ("tag", {random.choice(["add", "remove"]): ["a", random.choice("abc")], "add": [random.choice("ab")]}),
        ("attach", {"chunks": target, "detach": is_removal}),
        ("amend", {"set": {"targets": random.sample("uvwxyz", 2), "kind": random.choice(["update", "alert"])}}),
        (random.choice(["accept", "decline"]), {"proposal": named, "set": {"headline": "b"}}),
        ("withdraw", {"comment": named, "undo": is_removal}),
        ("comment", {"text": "seen"}),
        ("retract", {"undo": True}),
    ]
    return random.choice(steps)


@pytest.mark.slow
@pytest.mark.parametrize(
    "seed", [pytest.param(0, marks=pytest.mark.medium), pytest.param(1, marks=pytest.mark.medium), *range(2, 40)]
)
def test_additions_give_the_folded_record_in_batches_of_any_size(
    seed: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    if seed % 2:  # some steps then exceed the quota, which must count what is stored outside the document
        monkeypatch.setattr(document, "AGENCY_BYTES_MAX", 2500)
    random, book = Random(seed), Book()
    fields = {"kind": "update", "targets": ["u"], "tags": ["a"], "links": [{"to": "0" * 64, "relation": "updates"}]}
    ids = [book.record(0, "alert", fields)]
    for _ in range(60):
        name, step_fields = draw_step(random, ids)
        answered = [EntryId(bytes.fromhex(str(step_fields["proposal"])))] if "proposal" in step_fields else []
        refs = [*random.sample(ids, min(len(ids), random.choice([0, 0, 8]))), *answered]
        ids.append(book.step(random.randrange(4), ids[0], name, step_fields, refs))
    ledger = ledger_with(book)
    by_one, at_once = follow(tmp_path / "one.db", ledger, 1), follow(tmp_path / "all.db", ledger)
    check_against_fold(by_one, ledger)
    assert dump(by_one) == dump(at_once)
    stored = by_one.document(ledger, ids[0])
    assert stored is not None
    with by_one.connection() as db, at_once.connection() as other:
        assert sorted(db.execute("SELECT * FROM links")) == link_rows(stored[1])
        assert db.execute("SELECT proposals FROM docs").fetchall() == [(len(stored[1].proposals),)]
        for table in ("successors", "chain_members", "withdrawn", "work"):
            assert [*db.execute(f"SELECT * FROM {table}")] == [*other.execute(f"SELECT * FROM {table}")]
