"""Chooses the news that a screen lists, and counts the rest by kind without reading it."""

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final, NamedTuple

from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.records.causes import cause_of_end
from ledger.search.index import Index
from ledger.search.marked_records import late_marks
from ledger.search.open_work import NewRecord
from node.api.calls.news import IMPORTED_ROWS_MIN, NEWS_MAX, NewsGroup, NewsRequest
from node.requests.views.rows import author_row
from protocol.entry import EntryId

_STEPS_PER_RECORD: Final = 8  # bounds the steps that are looked at for one answer


@dataclass(frozen=True, slots=True)
class BriefNews:
    listed: dict[EntryId, int]  # the records that get a row, each with its own arrival
    to_answer: set[EntryId]  # those of them that the reader's unit must acknowledge or answer
    groups: list[NewsGroup]  # the latest first
    is_cut: bool  # there is older news, which is neither listed nor in a group


class _Kind(NamedTuple):
    """What the records of a `NewsGroup` have in common."""

    type: str
    author: PublicKey
    cause: str
    import_file: str
    is_owed: bool


def select_news(
    ledger: Ledger,
    index: Index,
    request: NewsRequest,
    *,
    start: int,
    unit: str,
    now_ms: int,
    is_other_person: Callable[[PublicKey], bool],
) -> BriefNews:
    """Divide up the latest records with news after `start`, and list older ones that concern the reader.

    A record is counted only if it is new, and if the index knows all that a screen would say of it in a count.
    """
    reader, latest_max = request.by or b"", min(max(1, request.latest), NEWS_MAX)
    steps_max = latest_max * _STEPS_PER_RECORD
    new_records = {record.id: record for record in index.new_records(start, reader, unit, now_ms, latest_max)}
    steps = index.new_steps(start, reader, steps_max)
    persons = {author for author in {step.author for step in steps} if is_other_person(author)}
    last_arrivals = {record.id: record.arrival for record in new_records.values()}
    arrivals, remarked_ids = last_arrivals.copy(), set[EntryId]()
    for step in steps:
        if step.author in persons:
            arrivals[step.record] = step.record_arrival
            last_arrivals[step.record] = max(step.arrival, last_arrivals.get(step.record, 0))
            if step.type != "retract":
                remarked_ids.add(step.record)
    latest_ids = sorted(last_arrivals, key=last_arrivals.__getitem__, reverse=True)[:latest_max]

    concerning = (
        index.concerning(start, reader, unit, now_ms, NEWS_MAX * _STEPS_PER_RECORD) if request.author is None else {}
    )
    listed = dict([*concerning.items()][:NEWS_MAX])
    must_list = {*listed, *request.also, *late_marks(ledger, index, latest_ids)}
    quota, counts = _Quota(NEWS_MAX if request.limit is None else request.limit), Counter[_Kind]()
    for record_id in latest_ids:
        record = new_records.get(record_id)
        if record is not None and request.author not in (None, record.author):
            continue
        if record is not None and not record.must_be_read and record_id not in must_list:
            kind = _kind_of(record, has_remarks=record_id in remarked_ids)
            if not quota.admits(kind):
                counts[kind] += 1
                continue
        listed[record_id] = arrivals[record_id]
    return BriefNews(
        listed,
        {record_id for record_id in listed if record_id in new_records and new_records[record_id].is_owed},
        [_build_group(ledger, kind, count) for kind, count in counts.items()],
        is_cut=len(latest_ids) == latest_max or len(steps) == steps_max,
    )


class _Quota:
    """Admits the first rows of a list. An imported file takes one place, and duties have places of their own."""

    def __init__(self, places: int) -> None:
        self._places = places
        self._taken = Counter[str]()  # by the type of a duty, and under "" by all other rows
        self._imported = Counter[_Kind]()

    def admits(self, kind: _Kind) -> bool:
        """Return whether the next record, which is of this kind, is listed."""
        if kind.import_file and kind in self._imported:
            self._imported[kind] += 1
            return self._imported[kind] <= IMPORTED_ROWS_MIN
        section = kind.type if kind.is_owed else ""
        if self._taken[section] >= self._places:
            return False
        self._taken[section] += 1
        self._imported[kind] = 1
        return True


def _kind_of(record: NewRecord, *, has_remarks: bool) -> _Kind:
    """Return a record's kind. One on which somebody has written is news by itself, and not as a row of its file."""
    cause = cause_of_end(is_retracted=record.is_retracted, relation="", has_expired=record.has_expired)
    import_file = "" if has_remarks or record.is_owed else record.import_file
    return _Kind(record.type, record.author, cause, import_file, bool(record.is_owed))


def _build_group(ledger: Ledger, kind: _Kind, count: int) -> NewsGroup:
    return {
        "type": kind.type,
        "author": author_row(ledger.authority, kind.author),
        "cause": kind.cause,
        "import_file": kind.import_file,
        "owed": kind.is_owed,
        "count": count,
    }
