"""Selects the records that match a query as they stand now: not by an earlier value, nor by a mix of two names."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace

from ledger.entries.ledger import Ledger
from ledger.records.document import Document
from ledger.search.index import Index
from ledger.search.one_name import NameCheck
from ledger.search.operations import step_operations
from ledger.search.query import Query, wanted_authors
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX

DocumentReader = Callable[[Iterable[bytes]], Iterable[Document]]


def select_records(ledger: Ledger, index: Index, query: Query | None, now_ms: int) -> list[EntryId]:
    """Return the ids of the records that match, newest first; without a query, of all records."""
    if query is None:
        return index.newest_ids(SEQ_MAX)
    authors = wanted_authors(query, ledger.authority)
    ids = [hit.id for hit in index.find(replace(query, earlier=False), SEQ_MAX, now_ms=now_ms, authors=authors)]
    mixed = find_mixed_names(ledger, index, query, ids)
    return [record for record in ids if record not in mixed]


def select_seizures(ledger: Ledger, index: Index, query: Query, now_ms: int) -> list[EntryId]:
    """Return the ids of the seizures that statistics take for a query, including second reports of one seizure."""
    authors = wanted_authors(query, ledger.authority)
    query = without_mixed_names(ledger, index, query, now_ms, authors)
    return index.counted(query, now_ms=now_ms, authors=authors, marked_only=False)


def without_mixed_names(
    ledger: Ledger, index: Index, query: Query, now_ms: int, authors: frozenset[bytes] | None
) -> Query:
    """Return a query for statistics that excludes the seizures which match only by a mix of two names."""
    if not query.name_words:
        return query
    seizures = index.counted(query, now_ms=now_ms, authors=authors, marked_only=False)
    return replace(query, excluded=find_mixed_names(ledger, index, query, seizures))


def find_mixed_names(
    ledger: Ledger, index: Index, query: Query, records: Iterable[bytes], read: DocumentReader | None = None
) -> frozenset[bytes]:
    """Return those of the records that have the query's words only in the names of different people.

    A caller that needs the records' documents too passes a function to `read` them, so that they are read only once.
    """
    if not query.name_words:
        return frozenset()
    check, mixed = NameCheck(query.name_words, is_name=query.is_name), set[bytes]()
    if not query.is_name:
        doubtful = []
        for record, packed, has_steps in index.several_names(records):
            is_mixed = check.judge_packed(packed)
            if is_mixed and not has_steps:  # a remark may have the whole name
                mixed.add(record)
            elif is_mixed is not False:
                doubtful.append(record)
        records = doubtful
    documents = read(records) if read else (document for _type, _entry, document in index.documents(ledger, records))
    for document in documents:
        fields = document.fields()
        if check.mixes_names(fields):
            steps = step_operations(ledger, index.steps_of(document.record))
            remarks = [dict(step.fields) for step in steps if step.step not in ("amend", "accept")]
            if not remarks or check.mixes_names(fields, [*remarks]):
                mixed.add(document.record)
    return frozenset(mixed)


def find_mixed_earlier_names(ledger: Ledger, index: Index, query: Query, records: Iterable[EntryId]) -> set[EntryId]:
    """Return those of the records whose earlier or proposed values have the words only in different people's names."""
    if not query.name_words:
        return set()
    check = NameCheck(query.name_words, is_name=query.is_name)
    return {record for record in records if check.always_mixed_names(_list_versions(ledger, index, record))}


def _list_versions(ledger: Ledger, index: Index, record: EntryId) -> list[Mapping[str, Value]]:
    """Return the fields that each entry of a record has set or proposed. Of a remark, return its own fields."""
    operations = step_operations(ledger, [record, *index.steps_of(record)])
    return [
        changed if operation.step and isinstance(changed := operation.fields.get("set"), dict) else operation.fields
        for operation in operations
    ]
