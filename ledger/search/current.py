"""Computes the current state of records (`ledger/records/state.py`). Every output reads it from here.

    for _entry, state in CurrentStates(ledger, index, now_ms).with_entries(ids):
        print(state.status, state.fields, state.counted_as)

Sealed records have an in-memory ledger and index of their own, and go through the same code.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import cached_property
from itertools import islice
from typing import Final

from ledger.entries.ledger import Ledger
from ledger.records.causes import cause_of_end
from ledger.records.document import LINK, Document
from ledger.records.field_values import expiry_ms
from ledger.records.handling import document_mark
from ledger.records.state import RecordState
from ledger.search.alert_chain import AlertChains
from ledger.search.counted_reports import find_counted_reports
from ledger.search.likeness import SAME_EVENT
from ledger.search.operations import find_cause_of_absence
from ledger.search.reviews import Terms, review_ms
from protocol.entry import Entry, EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

_BATCH_RECORDS: Final = 200  # that are read from the store and the index at once


class CurrentStates:
    """The states of one ledger's records at one moment. It caches what it reads, so make a new one for each answer.

    Args:
        now_ms: the time that decides what has expired or is closed to searches.
        marked: whether marked reports of a seizure take part in deciding which report counts. As in statistics, they
            do only for a reader who has a purpose.
        elsewhere: for an index of sealed records, returns what counts for the reports that are joined to plain ones.
        changed: alerts that are taken to be different from what the index says, as in `AlertChains`.
    """

    def __init__(
        self,
        ledger: Ledger,
        index: SearchIndex,
        now_ms: int,
        *,
        marked: bool = True,
        elsewhere: Callable[[], Mapping[bytes, bytes]] = dict,
        changed: Mapping[bytes, Document | None] | None = None,
    ) -> None:
        self.ledger = ledger
        self.index = index
        self.chains = AlertChains(ledger, index, changed)
        self._now_ms = now_ms
        self._with_marked = marked
        self._find_elsewhere = elsewhere
        self._counted: dict[bytes, bytes] = {}  # each seizure that was looked at -> the report that counts for it

    def with_entries(self, records: Iterable[bytes]) -> Iterator[tuple[Entry, RecordState]]:
        """Yield each record's creating entry and state, in order. The ledger's size does not affect the cost of each.

        An id is skipped if its entry is not here, is not a record, is malformed, or is not indexed yet. A sealed entry
        is skipped too, unless it is gone: that much is known without its key.
        """
        remaining = iter(records)
        while batch := list(islice(remaining, _BATCH_RECORDS)):
            entries = [entry for entry in self.ledger.entries_of(batch) if entry.kind in ("record", "sealed")]
            # The ledger is asked first, because the index may not have followed an erasure or a revocation yet.
            causes = {entry.id: cause for entry in entries if (cause := find_cause_of_absence(self.ledger, entry))}
            documents = self.index.documents_of(self.ledger, [entry for entry in entries if entry.id not in causes])
            seizures = [record for record, (type_name, _document) in documents.items() if type_name == "seizure"]
            link_targets = self.index.link_targets(seizures, SAME_EVENT) if seizures else set()
            for entry in entries:
                if entry.id in causes:
                    yield entry, RecordState(entry.id, causes[entry.id])
                elif entry.id in documents:
                    yield entry, self.of_document(*documents[entry.id], may_be_linked_to=entry.id in link_targets)

    def of_document(self, type_name: str, document: Document, *, may_be_linked_to: bool = True) -> RecordState:
        """Return the state of a record whose document the caller has just read from the index.

        `may_be_linked_to` is False if the caller knows that no other report names it as the same event.
        """
        fields = document.fields()
        expires_ms = expiry_ms(type_name, fields)
        has_expired = expires_ms is not None and expires_ms <= self._now_ms
        relation, end = "", None
        if type_name == "alert":
            alert = self.chains.outline_of(document)
            relation, end = self.chains.find_ending_relation(alert), self.chains.find_end(alert)
        is_retracted, end_cause = document.retracted is not None, end.cause if end else ""
        cause = cause_of_end(is_retracted=is_retracted, relation=relation, has_expired=has_expired, end=end_cause)
        closes_ms = self._compute_closes_ms(type_name, document)
        until_ms: int | None = closes_ms if cause or expires_ms is None else min(expires_ms, closes_ms)
        if closes_ms <= self._now_ms:
            cause, until_ms = "unreviewed", None
        return RecordState(
            id=document.record,
            cause=cause,
            type=type_name,
            document=document,
            fields=fields,
            mark=document_mark(document),
            expired_ms=expires_ms if has_expired else None,
            closed_ms=closes_ms if closes_ms <= self._now_ms else None,
            until_ms=until_ms,
            counted_as=self._find_counted_report(document, may_be_linked_to=may_be_linked_to)
            if type_name == "seizure"
            else None,
            end=end,
        )

    def _compute_closes_ms(self, type_name: str, document: Document) -> int:
        """Return when a record is closed to searches, unless somebody reviews it (SPEC.md 10.3)."""
        stated_ms = review_ms(document, self.ledger.charter.founded_ms)
        due_ms = self._terms.due_ms(stated_ms, document.agency, type_name)
        return self._terms.closes_ms(due_ms, document.agency, type_name)

    def _find_counted_report(self, seizure: Document, *, may_be_linked_to: bool) -> EntryId | None:
        """Return the other report that statistics count in place of this one, or None (SPEC.md 10.2)."""
        if seizure.retracted is not None:
            return None
        counted = self._elsewhere.get(seizure.record) or self._counted.get(seizure.record)
        if counted is None and (may_be_linked_to or seizure.members(LINK)):
            self._counted |= find_counted_reports(self.ledger, self.index, seizure, marked=self._with_marked)
            counted = self._counted.get(seizure.record, seizure.record)
        return None if counted is None or counted == seizure.record else EntryId(counted)

    @cached_property
    def _terms(self) -> Terms:
        return self.index.terms()

    @cached_property
    def _elsewhere(self) -> Mapping[bytes, bytes]:
        return self._find_elsewhere()
