"""Builds the rows of a long list of matches for a caller that reads only their fields, authors and states."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from ledger.authority.evaluate import Standing
from node.requests.core.alert_chain import validity_of
from node.requests.core.rows import plain_fields, writer_row

if TYPE_CHECKING:
    from collections.abc import Iterable

    from ledger.records.state import RecordState
    from ledger.search.current import CurrentStates
    from ledger.search.index import Hit
    from node.api.calls.rows import Author
    from node.api.calls.search import SearchMatch
    from protocol.codec import Value
    from protocol.entry import Entry

_TYPES_WITH_REMARKS: Final = ("rfi", "alert")


class BriefMatches:
    """Builds the rows of one answer to a `FindRequest` that has `brief_fields`."""

    def __init__(self, states: CurrentStates, field_names: Iterable[str]) -> None:
        self._field_names = frozenset(field_names)
        self._states = states
        self._authors: dict[Standing | None, Author] = {}

    def row_of(self, hit: Hit, entry: Entry, state: RecordState) -> SearchMatch | None:
        """Return the brief row of a match, or None if a few fields cannot describe it, as if they are in conflict."""
        ledger, document = self._states.ledger, state.document
        if document is None or state.type in _TYPES_WITH_REMARKS or hit.is_earlier or document.conflicts():
            return None
        if state.type == "seizure" and not _names_a_drug(state.fields.get("items")):
            return None
        certificate = ledger.postings.at(entry.key, entry.seq)
        if certificate not in self._authors:
            self._authors[certificate] = writer_row(ledger, entry.key, entry.id)
        record_id = entry.id.hex()
        row: SearchMatch = {
            "id": record_id,
            "short": record_id,
            "kind": entry.kind,
            "type": state.type,
            "seq": entry.seq,
            "time_ms": document.time_ms,
            "author": self._authors[certificate],
            "refs": [],
            "status": "ok",  # a record that does not count has no document
            "marked": state.mark,
            "fields": plain_fields({name: field for name, field in state.fields.items() if name in self._field_names}),
            "summary": "",
            "arrival": hit.arrival,
            "matched": [],
            "alike": hit.alike,
            **validity_of(self._states, state),
        }
        if state.counted_as is not None:
            row["counted_as"] = state.counted_as.hex()
        return row


def _names_a_drug(items: Value) -> bool:
    return isinstance(items, list) and any(isinstance(seized, dict) and seized.get("substance") for seized in items)
