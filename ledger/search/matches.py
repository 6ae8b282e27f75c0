"""Selects the records that match a query, as they stand now."""

from typing import Final

from ledger.entries.ledger import Ledger
from ledger.search.index import Index
from ledger.search.query import Query, wanted_authors
from protocol.entry import EntryId

SELECTED_MAX: Final = 1_000_000


def select_records(ledger: Ledger, index: Index, query: Query | None, now_ms: int) -> list[EntryId]:
    """Return the ids of up to SELECTED_MAX records that match, newest first; without a query, of all records."""
    if query is None:
        return [listing.record for listing in index.listed(limit=SELECTED_MAX, retracted=True)]
    authors = wanted_authors(query, ledger.authority)
    return [hit.id for hit in index.find(query, SELECTED_MAX, now_ms=now_ms, authors=authors)]


def select_seizures(ledger: Ledger, index: Index, query: Query, now_ms: int) -> list[EntryId]:
    """Return the ids of the seizures that statistics take for a query, including second reports of one seizure."""
    authors = wanted_authors(query, ledger.authority)
    return index.counted(query, now_ms=now_ms, authors=authors, marked_only=False)
