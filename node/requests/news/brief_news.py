"""Chooses the news that a screen lists, and counts the rest by kind without reading it."""

from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import partial
from typing import cast

from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.records.causes import cause_of_end
from ledger.records.view import describe_author
from ledger.search.marked_records import has_late_marks
from ledger.search.open_work import NewRecord, NewsKind, NewStep
from node.api.calls.news import IMPORTED_ROWS_MIN, NewsGroup, NewsRequest
from node.api.calls.rows import Author
from node.requests.alerts.passing_updates import find_passing_news
from node.requests.core.rows import clamp_rows
from protocol import list_limits
from protocol.entry import EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex


@dataclass(frozen=True, slots=True)
class BriefNews:
    listed: dict[EntryId, int]  # the records that get a row, each with its own arrival
    to_answer: set[EntryId]  # those of them that the reader's unit must acknowledge or answer
    groups: list[NewsGroup]  # the largest first


def select_news(
    ledger: Ledger,
    index: SearchIndex,
    request: NewsRequest,
    *,
    start: int,
    unit: str,
    now_ms: int,
    is_other_person: Callable[[PublicKey], bool],
) -> BriefNews:
    """List the latest news after `start` and all that concerns the reader, and count every other record by kind."""
    reader = request.by or b""
    places = list_limits.NEWS_ROWS if request.limit is None else clamp_rows(request.limit)
    latest = _load_latest(partial(index.new_records, start, reader, unit, now_ms), places)
    steps = _select_steps_of_others(index.new_steps(start, reader), is_other_person)
    arrivals = {record.id: record.arrival for record in latest} | {step.record: step.record_arrival for step in steps}
    last_arrivals = arrivals | {step.record: step.arrival for step in steps}
    remarked_ids = {step.record for step in steps if step.type != "retract"}

    listed = index.new_to_read(start, reader, {*request.also})
    if request.author is None:
        listed |= index.concerning(start, reader, unit, now_ms)
    new_ids = {record for record, arrival in listed.items() if arrival > start}.difference(request.also)
    passing = {record: listed.pop(record) for record in find_passing_news(ledger, index, new_ids)}
    must_list = {*listed, *request.also, *_list_older_records_to_read(steps, start, request)}
    quota, kinds = _Quota(places), {record.id: record.kind for record in latest}
    for record in sorted(last_arrivals, key=last_arrivals.__getitem__, reverse=True):
        kind = kinds.get(record)
        if record in passing or (kind is not None and request.author not in (None, kind.author)):
            continue
        if record in must_list or quota.admits(kind, is_alone=record in remarked_ids):
            listed[record] = arrivals[record]

    stepped = {step.record_arrival: step.record in remarked_ids for step in steps}
    counts = index.count_news(start, reader, unit, now_ms, stepped=stepped, listed=[*(listed | passing).values()])
    counts.update(_count_replaced(ledger, passing, reader))
    owed_ids = {record for record in listed if record in kinds and kinds[record].is_owed}
    return BriefNews(listed, owed_ids, _build_groups(ledger, index, counts, request))


def _count_replaced(ledger: Ledger, updates: Iterable[EntryId], reader: bytes) -> Counter[NewsKind]:
    """Count by their writers the updates that were replaced in turn. The reader's own are no news."""
    entries = (entry for entry in ledger.entries_of(updates) if entry.key != reader)
    writers = Counter((entry.key, ledger.postings.at(entry.key, entry.seq)) for entry in entries)
    counts = Counter[NewsKind]()
    for (key, certificate), count in writers.items():
        unit = ledger.authority.unit_under(certificate) if certificate else ""
        kind = NewsKind(
            "alert", key, unit, is_retracted=False, has_expired=False, import_file="", is_owed=False, is_new=True
        )
        counts[kind._replace(is_replaced=True)] += count
    return counts


def _select_steps_of_others(steps: list[NewStep], is_other_person: Callable[[PublicKey], bool]) -> list[NewStep]:
    """Return the steps that other people wrote, in the order of arrival. Each author is looked up once."""
    persons = {author for author in {step.author for step in steps} if is_other_person(author)}
    return sorted(step for step in steps if step.author in persons)


def _list_older_records_to_read(steps: list[NewStep], start: int, request: NewsRequest) -> list[EntryId]:
    """Return the records from before `start` whose new steps cannot be counted without reading them."""
    # Only its text tells whether an acknowledgement is news. With `author`, the caller picks among the older records.
    steps_on_older = (step for step in steps if step.record_arrival <= start)
    return [step.record for step in steps_on_older if step.type == "ack" or request.author]


def _build_groups(
    ledger: Ledger, index: SearchIndex, counts: Counter[NewsKind], request: NewsRequest
) -> list[NewsGroup]:
    """Return a group for each kind that was counted; only those of one author, if the request names one."""
    if has_late_marks(ledger, index):
        counts = Counter(_without_content(kind) for kind in counts.elements())
    return [
        _build_group(ledger, kind, count) for kind, count in counts.items() if request.author in (None, kind.author)
    ]


def _load_latest(load: Callable[[int], list[NewRecord]], places: int) -> list[NewRecord]:
    """Return enough of the latest new records to fill the places of a list, in which an imported file takes one."""
    count = max(places, list_limits.NEWS_ROWS)
    while True:
        records = load(count)
        rows = {record.kind if record.kind.import_file else record.id for record in records if not record.kind.is_owed}
        if len(records) < count or len(rows) >= places:
            return records
        count *= 8


class _Quota:
    """Admits the first rows of a list. An imported file takes one place, and duties have places of their own."""

    def __init__(self, places: int) -> None:
        self._places = places
        self._taken = Counter[str]()  # by the type of a duty, and under "" by all other rows
        self._imported = Counter[NewsKind | None]()

    def admits(self, kind: NewsKind | None, *, is_alone: bool) -> bool:
        """Return whether the next record is listed. An older one has no `kind`; `is_alone` parts it from its file."""
        file = kind if kind and kind.import_file and not is_alone else None
        if file is not None and file in self._imported:
            self._imported[file] += 1
            return self._imported[file] <= IMPORTED_ROWS_MIN
        section = kind.type if kind and kind.is_owed else ""
        if self._taken[section] >= self._places:
            return False
        self._taken[section] += 1
        self._imported[file] = 1
        return True


def _without_content(kind: NewsKind) -> NewsKind:
    """Return the kind that a record would have if it were marked."""
    return kind._replace(is_retracted=False, has_expired=False, import_file="")


def _build_group(ledger: Ledger, kind: NewsKind, count: int) -> NewsGroup:
    authority, postings = ledger.authority, reversed(ledger.postings.of(kind.author))
    in_unit = (posting.certificate for posting in postings if authority.unit_under(posting.certificate) == kind.unit)
    return {
        "type": kind.type,
        "author": cast("Author", describe_author(authority, kind.author, next(in_unit, authority.of(kind.author)))),
        "cause": cause_of_end(
            is_retracted=kind.is_retracted, relation="updates" if kind.is_replaced else "", has_expired=kind.has_expired
        ),
        "import_file": kind.import_file,
        "owed": kind.is_owed,
        "new": kind.is_new,
        "count": count,
    }
