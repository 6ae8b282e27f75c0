"""The request `record` merges only the proposal that can be accepted with it."""

from typing import Any

from ledger.search.sqlite.projection import MemoryIndex
from node.requests.router import RequestRouter
from tests.support.indexed_ledger import Book, ledger_with


def list_merged(book: Book, named: bytes, **arguments: bool) -> list[bytes]:
    ledger, index = ledger_with(book), MemoryIndex()
    index.catch_up(ledger)
    answer: Any = RequestRouter(ledger, index).look_up({"op": "record", "prefix": named.hex(), **arguments})
    return [bytes.fromhex(op) for op, proposal in answer["proposals"].items() if proposal.get("merged")]


def test_only_the_proposal_that_is_being_accepted_is_merged() -> None:
    book = Book()
    record = book.record(0, "person", {"vehicles": ["A"]})
    book.step(0, record, "amend", {"set": {"vehicles": ["B", "A"]}})
    first = book.step(1, record, "amend", {"set": {"vehicles": ["A", "C"]}})
    assert list_merged(book, record) == [first], "a record with one proposal stands for it"
    assert list_merged(book, record, merge_proposal=False) == []
    second = book.step(2, record, "amend", {"set": {"vehicles": ["A", "D"]}})
    assert list_merged(book, record) == []
    assert list_merged(book, second) == [second]
