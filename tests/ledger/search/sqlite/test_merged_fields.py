"""The index keeps the merge of a record's lists up to date, in whatever order its steps arrive or stop counting."""

from itertools import permutations
from pathlib import Path
from typing import Any

from ledger.entries.ledger import Ledger, create
from ledger.search.sqlite.projection import Projection
from protocol.entry import EntryId
from sim.machines.disk import MemoryStorage
from tests.support.indexed_ledger import (
    CHARTER,
    OFFICERS,
    ROOT_KEYS,
    Book,
    admit,
    check_against_fold,
    follow,
    ledger_with,
)
from tests.support.merge_histories import item


def indexed(index: Projection, ledger: Ledger, record: EntryId) -> Any:
    while index.catch_up(ledger):
        continue
    check_against_fold(index, ledger)
    return index.document(ledger, record)


def test_merge_does_not_depend_on_the_order_of_arrival(tmp_path: Path) -> None:
    book = Book()
    heroin, opium, hashish = item("heroin", 2), item("opium", 1), item("hashish", 1)
    record = book.record(0, "seizure", {"items": [heroin]})
    first = book.step(0, record, "amend", {"set": {"items": [heroin, opium]}})
    book.step(0, record, "amend", {"set": {"items": [heroin, opium, hashish]}}, [first])
    book.step(3, record, "amend", {"set": {"items": [item("heroin", 5), opium]}}, [first])
    book.step(1, record, "comment", {"text": "seen"})
    for number, order in enumerate(permutations((0, 1, 3))):
        ledger = create(MemoryStorage(), CHARTER)
        admit(ledger, *(run for run in book.whole() if run.key in ROOT_KEYS))
        index = follow(tmp_path / f"index-{number}", ledger)
        for key in (OFFICERS[officer].public for officer in order):
            for seq in range(len(book.entries[key])):
                admit(ledger, book.part(key, seq, seq + 1))
                indexed(index, ledger, record)
        assert indexed(index, ledger, record)[1].conflicts() == {}
        with index.connection() as db:
            counted = db.execute("SELECT substance, mass_g FROM items ORDER BY n").fetchall()
        assert counted == [("heroin", 5000), ("opium", 1000), ("hashish", 1000)]


def test_element_goes_when_its_step_stops_counting(tmp_path: Path) -> None:
    book = Book()
    record = book.record(0, "seizure", {"suspects": ["Aliev"]})
    book.step(0, record, "amend", {"set": {"suspects": ["Aliev", "Boboev"]}})
    book.step(3, record, "amend", {"set": {"suspects": ["Aliev", "Choriev"]}})
    ledger = ledger_with(book)
    index = follow(tmp_path / "index", ledger)
    assert len(indexed(index, ledger, record)[1].fields()["suspects"]) == 3
    admit(ledger, book.rival(OFFICERS[3], 0))
    assert indexed(index, ledger, record)[1].fields()["suspects"] == ["Aliev", "Boboev"]


def test_step_on_another_record_is_no_base(tmp_path: Path) -> None:
    book = Book()
    record, other = (book.record(0, "seizure", {"suspects": ["Aliev"]}) for _ in range(2))
    foreign = book.step(0, other, "amend", {"set": {"suspects": ["Aliev", "Boboev"]}})
    book.step(0, record, "amend", {"set": {"suspects": ["Boboev"]}}, [foreign])
    book.step(3, record, "amend", {"set": {"suspects": ["Aliev", "Choriev"]}})
    ledger = ledger_with(book)
    assert len(indexed(follow(tmp_path / "index", ledger), ledger, record)[1].conflicts()["suspects"]) == 2
