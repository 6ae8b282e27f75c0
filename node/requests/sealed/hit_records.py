"""Looks up the sealed records from which targets were made: their marks, and what they name now (SPEC.md 20.3)."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from typing import NamedTuple, cast

from keys.errors import FormatError, UsageError
from ledger.entries.ledger import Arrived
from ledger.hits.forms import list_compared, unique_selectors
from ledger.hits.keeping import NamedSelectors, TargetChanges, follow_record
from ledger.hits.papers import HitMessages, OwnTarget
from ledger.hits.record_targets import RecordVersion, mark_of_reason, read_history, read_record, reason_for_mark
from ledger.hits.renewal import list_never_kept, list_undecided
from node.api.calls.records import RecordAnswer
from node.api.row_state import cause_in
from node.requests.sealed.index import DecryptedIndex
from protocol.body import CORRECTING_STEPS, parse_record, parse_step
from protocol.entry import EntryId
from protocol.hit import Selector


class SourceRecord(NamedTuple):
    """A record as it stands now."""

    mark: str
    named: NamedSelectors


class SourceRecords:
    """What is known about targets beyond their entries, as far as one key can read their records.

    `decrypt` is called only if a target has a record. The results are cached, so make a new one after an erasure.
    """

    def __init__(self, decrypt: Callable[[], DecryptedIndex]) -> None:
        self._decrypt = decrypt
        self._records: dict[EntryId, tuple[int, SourceRecord | None]] = {}  # with its and related alerts' entry count
        self._misread: dict[EntryId, list[Selector]] = {}

    @cached_property
    def _opened(self) -> DecryptedIndex:
        return self._decrypt()

    def get(self, record: EntryId) -> SourceRecord | None:
        """Return a record, or None if this key cannot read it."""
        records = self._opened.records
        threads = {related: records.thread(related) for related in records.related_alerts(record)}
        entry_count = sum(map(len, threads.values()))
        if record not in self._records or self._records[record][0] != entry_count:
            thread = threads.pop(record)
            self._records[record] = (
                entry_count,
                self._read_source(record, thread, [*threads.values()]) if thread else None,
            )
        return self._records[record][1]

    def mark(self, target: OwnTarget) -> str:
        """Return the mark of a target's record; if that cannot be read, the mark that the target itself states."""
        if target.body.record is None:
            return ""
        record = self.get(target.body.record)
        return mark_of_reason(target.body.why) if record is None else record.mark

    def misread(self, target: OwnTarget) -> list[Selector]:
        """Return the selectors of a target whose forms are not those of their text."""
        if target.id not in self._misread:
            self._misread[target.id] = [
                selector for selector in target.body.selectors if list_compared(selector) is None
            ]
        return self._misread[target.id]

    def list_undecided(
        self, papers: HitMessages, targets: Iterable[OwnTarget]
    ) -> Iterator[tuple[OwnTarget, list[Selector]]]:
        """Yield what `list_undecided` returns, as a target's record is now. It may have been corrected meanwhile."""
        undecided = list_undecided(papers, targets)
        by_age = sorted((target for target, _selectors in undecided), key=lambda target: (target.from_ms, target.id))
        latest = {target.body.record: target.id for target in by_age}
        for target, selectors in undecided:
            record = None if target.body.record is None else self.get(target.body.record)
            named_forms = {selector.forms[0] for selector in (record.named.selectors if record else selectors)}
            wanted = [selector for selector in selectors if not named_forms.isdisjoint(selector.forms)]
            if record is not None and latest[target.body.record] == target.id:
                wanted += list_never_kept(papers, target, record.named)
            if wanted:
                yield target, wanted

    def plan_changes(
        self, papers: HitMessages, targets: Sequence[OwnTarget], room: int, now_ms: int
    ) -> Iterator[tuple[EntryId, TargetChanges]]:
        """Yield each record whose targets, among these, do not keep what it names now, with the changes due."""
        by_record: dict[EntryId, list[OwnTarget]] = defaultdict(list)
        for target in targets:
            if target.body.record is not None and target.is_kept:
                by_record[target.body.record].append(target)
        for record_id, own_targets in sorted(by_record.items()):
            if (record := self.get(record_id)) is not None:
                changes = follow_record(papers, own_targets, record.named, reason_for_mark(record.mark), room, now_ms)
                room -= sum(len(new.body.selectors) for new in changes.write)
                if changes.write or changes.drop or changes.deferred:
                    yield record_id, changes

    def _read_source(
        self, record: EntryId, thread: Sequence[Arrived], related: Sequence[Sequence[Arrived]]
    ) -> SourceRecord | None:
        """Read a record from its entries. `related` has the entries of each of its `related_alerts`."""
        try:
            answer = cast("RecordAnswer", self._opened.desk.look_up({"op": "record", "prefix": record.hex()}))
        except UsageError:  # its body is malformed
            return None
        history = self._date_selectors(answer["type"], thread, related)
        return SourceRecord(answer["marked"], history._replace(selectors=_list_present_selectors(answer)))

    def _date_selectors(
        self, type_name: str, thread: Sequence[Arrived], related: Sequence[Sequence[Arrived]]
    ) -> NamedSelectors:
        """Return since when a record has named each selector. An alert that was restored names them all again."""
        agency_of = self._opened.ledger.authority.first_root
        agency = agency_of(thread[0].entry.key)

        def is_own(arrived: Arrived) -> bool:  # another agency's steps only propose a change
            return agency_of(arrived.entry.key) == agency

        history = read_history(type_name, _list_versions([*filter(is_own, thread)]))
        own_alerts = [[*filter(is_own, entries)] for entries in related if entries and is_own(entries[0])]
        restored_ms = _find_restoration_ms(map(_list_versions, own_alerts))
        if not restored_ms:
            return history
        entered_ms = {form: max(time_ms, restored_ms) for form, time_ms in history.entered_ms.items()}
        return history._replace(entered_ms=entered_ms, has_changed=True)


def _list_present_selectors(record: RecordAnswer) -> list[Selector]:
    """Return what a merged record names. While a field is in conflict, each of its values may be the right one."""
    if record.get("retracted") is not None or cause_in(record) == "cancelled":
        return []
    versions = [record["values"]]
    for name, rivals in record["conflicting"].items():
        versions += [{**record["values"], name: value} for _writer, value in rivals]
    return unique_selectors(
        [selector for fields in versions for selector in read_record(record["type"], fields).selectors]
    )


def _find_restoration_ms(alerts: Iterable[Sequence[RecordVersion]]) -> int:
    """Return when the latest cancellation among the versions of these alerts was retracted, or 0 if none is."""
    latest = (versions[-1] for versions in alerts)
    return max(
        (version.time_ms for version in latest if version.is_retracted and version.fields.get("kind") == "cancel"),
        default=0,
    )


def _list_versions(thread: Sequence[Arrived]) -> list[RecordVersion]:
    """Return a record as it was written, and after each correction or retraction in the order of their times.

    Only the merge says what a record names. But a desk keeps a selector for a term that begins when the record came to
    name it, and the merge keeps no such dates. So these versions give dates, and nothing else.
    """
    first = thread[0].entry
    versions = [RecordVersion(first.time_ms, parse_record(first.body or b"").fields)]
    for entry in sorted((arrived.entry for arrived in thread[1:]), key=lambda entry: entry.time_ms):
        with suppress(FormatError):  # a malformed step changes nothing
            step, last = parse_step(entry.body or b""), versions[-1]._replace(time_ms=entry.time_ms)
            if step.step == "retract":
                versions.append(last._replace(is_retracted=not step.fields.get("undo")))
            elif step.step in CORRECTING_STEPS and isinstance(changed := step.fields.get("set"), dict):
                versions.append(last._replace(fields={**last.fields, **changed}))
    return versions
