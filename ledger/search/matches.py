"""Judges whether a record has the name in a query now, only in an earlier value, or only as a mix of two names.

It also judges the records that `Query.widened` adds, by whether they name the query's person.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final, Literal, NamedTuple

from ledger.entries.ledger import Ledger
from ledger.records.document import Document
from ledger.search.index import Hit
from ledger.search.language.person_comparison import PersonVerdict, Sameness
from ledger.search.one_name import NameCheck
from ledger.search.operations import step_operations
from ledger.search.query import Query
from ledger.search.record_persons import find_person
from protocol.body import CORRECTING_STEPS
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

type DocumentReader = Callable[[Iterable[bytes]], Iterable[Document]]


class NameVerdict(NamedTuple):
    """Where a record has the name in a query: in what it says now, only in an earlier or proposed value, or nowhere.

    "mixed" means that the words belong to different people. `steps` are those that have an earlier name.
    """

    place: Literal["present", "earlier", "mixed"]
    steps: tuple[EntryId, ...] = ()

    def apply(self, hit: Hit) -> Hit | None:
        """Return a match of the index as it is to be listed, or None if it is not."""
        if self.place == "earlier" and not hit.is_earlier:
            return replace(hit, matched=self.steps, is_earlier=True)
        return None if self.place == "mixed" else hit


PRESENT: Final = NameVerdict("present")
MIXED: Final = NameVerdict("mixed")


def without_mixed_names(
    ledger: Ledger, index: SearchIndex, query: Query, now_ms: int, authors: frozenset[bytes] | None
) -> Query:
    """Return a query for statistics that excludes the seizures which match only by a mix of two names."""
    if not query.name_words:
        return query
    # A report of another day, or without the drug, may still select its joint seizure.
    wider_query = replace(query, since_ms=None, until_ms=None, substances=())
    seizures = index.counted(wider_query, now_ms=now_ms, authors=authors, marked_only=False)
    return replace(query, excluded=frozenset(judge_names(ledger, index, replace(query, earlier=False), seizures)))


def judge_names(
    ledger: Ledger,
    index: SearchIndex,
    query: Query,
    records: Iterable[bytes],
    read: DocumentReader | None = None,
    earlier: Collection[bytes] = (),
) -> dict[bytes, NameVerdict]:
    """Return the verdict on each of these matches of a query, except those for which it is PRESENT.

    `earlier` are those of them that the index has found only by an earlier value. A query that wants no earlier values
    gets MIXED for them. A caller that needs the documents too passes a function to `read` them, so they are read once.
    """
    if not query.name_words:
        return {}
    check = NameCheck(query.name_words, is_name=query.is_name)
    present = (record for record in records if record not in earlier)
    verdicts: dict[bytes, NameVerdict] = {}
    for record, has_steps in _find_mixed_now(ledger, index, check, present, read):
        may_be_earlier = has_steps and query.earlier
        verdicts[record] = _judge_versions(ledger, index, check, record, mixes_now=True) if may_be_earlier else MIXED
    return verdicts | {record: _judge_versions(ledger, index, check, record, mixes_now=False) for record in earlier}


def judge_matches(
    ledger: Ledger,
    index: SearchIndex,
    query: Query,
    records: Sequence[bytes],
    read: DocumentReader | None = None,
    earlier: Collection[bytes] = (),
) -> dict[bytes, NameVerdict]:
    """Do what `judge_names` does, for the matches of `query.widened()`."""
    if query.person is None or query.widened() is query or not records:
        return judge_names(ledger, index, query, records, read, earlier)
    words = Query(query.exact, query.coarse, earlier=query.earlier, matched_steps=query.matched_steps)
    with_all_words = {bytes(hit.id): hit for hit in index.find(words, SEQ_MAX, now_ms=0)}
    literal = [with_all_words[record] for record in records if record in with_all_words]
    earlier_ids = {bytes(hit.id) for hit in literal if hit.is_earlier}
    verdicts = judge_names(ledger, index, query, [hit.id for hit in literal], read, earlier_ids)
    verdicts |= {record: MIXED for record in records if record not in with_all_words}
    for type_name, _entry, document in index.documents(
        ledger, [record for record in verdicts if record not in earlier]
    ):
        verdict = find_person(query.person, [document.fields(), *_load_remarks(ledger, index, document.record)[0]])
        if _is_listed(verdict, type_name, with_doubtful=query.with_doubtful):
            del verdicts[document.record]
    return verdicts


def _is_listed(verdict: PersonVerdict, type_name: str, *, with_doubtful: bool) -> bool:
    """Return whether a record matches by its person alone. Only an alert is listed if it may be about a namesake."""
    if type_name == "alert":
        return verdict.sameness >= (Sameness.POSSIBLY if with_doubtful else Sameness.SAME)
    return verdict.sameness == Sameness.SAME and verdict.is_dated


def _load_remarks(ledger: Ledger, index: SearchIndex, record: EntryId) -> tuple[list[dict[str, Value]], bool]:
    """Return the fields of a record's comments and replies, and whether it has any steps."""
    steps = step_operations(ledger, index.steps_of(record))
    return [dict(step.fields) for step in steps if step.step not in CORRECTING_STEPS], bool(steps)


def _find_mixed_now(
    ledger: Ledger, index: SearchIndex, check: NameCheck, records: Iterable[bytes], read: DocumentReader | None
) -> Iterator[tuple[bytes, bool]]:
    """Yield the records whose present fields and remarks mix names, each with whether it has steps."""
    if not check.is_name:
        doubtful = []
        for record, packed, has_steps in index.several_names(records):
            is_mixed = check.judge_packed(packed)
            if is_mixed and not has_steps:  # a remark may have the whole name
                yield record, False
            elif is_mixed is not False:
                doubtful.append(record)
        records = doubtful
    documents = read(records) if read else (document for _type, _entry, document in index.documents(ledger, records))
    for document in documents:
        fields = document.fields()
        if check.mixes_names(fields):
            remarks, has_steps = _load_remarks(ledger, index, document.record)
            if not remarks or check.mixes_names(fields, [*remarks]):
                yield document.record, has_steps


def _judge_versions(
    ledger: Ledger, index: SearchIndex, check: NameCheck, record: bytes, *, mixes_now: bool
) -> NameVerdict:
    """Judge a record that lacks the name now by the fields that each of its entries has set or proposed."""
    versions: dict[EntryId, Mapping[str, Value]] = {}
    for operation in step_operations(ledger, [EntryId(record), *index.steps_of(EntryId(record))]):
        changed = operation.fields.get("set") if operation.step else None
        versions[operation.id] = changed if isinstance(changed, dict) else operation.fields
    has_mixed = mixes_now or any(map(check.mixes_names, versions.values()))
    if has_mixed and check.mixes_names_throughout([*versions.values()]):
        return MIXED
    steps = [entry for entry, fields in versions.items() if entry != record and check.has_whole_name(fields)]
    return NameVerdict("earlier", tuple(steps))
