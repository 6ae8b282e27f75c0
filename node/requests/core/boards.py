"""What the boards of open work have in common. Each subject has its own in `SUBJECT/board.py`.

Each board names the nodes that cannot be reached, because their entries may not have arrived.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

from ledger.records.amendments import current_amendments
from ledger.records.field_values import names
from ledger.records.handling import document_mark
from ledger.records.view import short_id, summary
from ledger.records.workflow import in_name_of
from ledger.search.open_work import Shortlist
from ledger.search.operations import list_uncounted, step_operations
from node.requests.core.rows import clamp_rows, writer_row
from protocol.limits import SEQ_MAX

if TYPE_CHECKING:
    from collections.abc import Sequence

    from ledger.authority.units import Voices
    from ledger.records.document import Document, Operation
    from node.api.calls.alerts import AlertsRequest
    from node.api.calls.exhibits import CustodyRequest
    from node.api.calls.questions import RfisRequest
    from node.api.calls.rows import BoardAnswer, BoardRow, UnauthorisedStep, UncountedStep
    from node.requests.core.sources import Sources
    from protocol.entry import EntryId

_FEW_IDS: Final = 256


class Listing(NamedTuple):
    ids: list[EntryId]  # of the records that get a row
    total: int
    open_unlisted: int = 0


class BoardBuilder:
    """Builds boards from one ledger. Rows that are addressed to the node's unit say "for_us"."""

    def __init__(self, sources: Sources) -> None:
        self._sources, self._ledger, self._projection = sources, sources.ledger, sources.index
        self._me, self._absent = sources.me, sources.absent

    def ids(self, type_name: str) -> list[EntryId]:
        """Return the ids of all records of a type that are not retracted, newest first."""
        return [listed.record for listed in self._projection.listed(type_name)]

    def _list_newest(self, type_name: str) -> Listing:
        ids = self._projection.open_records(type_name, 0) if type_name == "evidence" else self.ids(type_name)
        return Listing(ids, len(ids))

    def _list_open_first(self, type_name: str, request: RfisRequest | AlertsRequest | CustodyRequest) -> Listing:
        """Return all records of a type; of more than `settled_max`, the open ones and a few others."""
        total = self._projection.count_listed(type_name)
        if request.settled_max is None or total <= request.settled_max:
            return self._list_newest(type_name)
        select = partial(self._sources.duties.board, type_name)
        urgent, settled_ids = select(clamp_rows(request.open_max), clamp_rows(request.settled_max))
        urgent = self.with_followed(urgent, lambda most: select(most, 0)[0])
        urgent_ids = [record.id for record in sorted(urgent.records, key=lambda record: record.age)]
        return Listing([*dict.fromkeys([*urgent_ids, *settled_ids])], total, urgent.unlisted)

    def with_followed(self, first: Shortlist, select: Callable[[int], Shortlist]) -> Shortlist:
        """Return a selection with those of its unlisted alerts that a sealed one may end, since only a row can tell."""
        followed_ids = self._sources.searched.outside.followed - {record.id for record in first.records}
        if not (first.unlisted and followed_ids):
            return first
        added = [record for record in select(SEQ_MAX).records if record.id in followed_ids]
        return Shortlist([*first.records, *added], first.unlisted - len(added))

    def _describe(self, listing: Listing) -> BoardAnswer:
        """Return what a board's answer says besides its rows."""
        answer: BoardAnswer = {"total": listing.total, "not_heard": self._absent()}
        return {**answer, "open_unlisted": listing.open_unlisted} if listing.open_unlisted else answer

    def _select(self, type_name: str, ids: Sequence[bytes], *, with_retracted: bool = False) -> list[EntryId]:
        """Return those of these ids whose records have this type and are not retracted."""
        if len(ids) > _FEW_IDS and not with_retracted:  # most of those of an export have another type
            ids = [*filter({*self.ids(type_name)}.__contains__, ids)]
        stored = self._projection.documents(self._ledger, ids)
        return [
            document.record
            for name, _entry, document in stored
            if name == type_name and (with_retracted or document.retracted is None)
        ]

    def _load_steps(self, document: Document) -> list[Operation]:
        return step_operations(self._ledger, self._projection.workflow_steps_of(document.record))

    def _list_uncounted(self, document: Document, steps: Sequence[Operation]) -> list[tuple[Operation, str]]:
        """Return the steps that `_load_steps` has left out of `steps`, each with the reason why it does not count."""
        counted_ids = {step.id for step in steps}
        ids = self._projection.workflow_steps_of(document.record)
        return list_uncounted(self._ledger, (step_id for step_id in ids if step_id not in counted_ids))

    def _uncounted_rows(self, uncounted: Sequence[tuple[Operation, str]]) -> list[UncountedStep]:
        in_order = sorted(uncounted, key=lambda pair: (pair[0].author, pair[0].seq))
        return [{**self._unauthorised_step(step), "status": status} for step, status in in_order]

    def _common_keys(
        self, type_name: str, document: Document, uncounted: Sequence[tuple[Operation, str]] = ()
    ) -> BoardRow:
        """Return the part of a record's row that is the same on every board."""
        own_unit = self._ledger.authority.unit_of(self._me) if self._me is not None else ""
        fields = document.fields()
        addressees = names(fields.get("to"))
        row: BoardRow = {
            "id": document.record.hex(),
            "short": short_id(self._ledger, document.record),
            "type": type_name,
            "author": writer_row(self._ledger, document.author, document.record),
            "time_ms": document.time_ms,
            "to": addressees,
            "summary": summary(fields),
            "conflicts": len(document.conflicts()),
            "for_us": own_unit != "" and own_unit in addressees,
            "marked": document_mark(document),
        }
        if uncounted:
            row["uncounted"] = self._uncounted_rows(uncounted)
        return row

    def _unauthorised_steps(
        self, unit: str, document: Document, steps: list[Operation], voices: Voices
    ) -> list[UnauthorisedStep]:
        """Return the steps that were written in a unit's name by people who may not speak for it."""
        addressees = names(document.fields().get("to"))
        return [self._unauthorised_step(step) for step in in_name_of(unit, addressees, steps, voices, document.agency)]

    def _unauthorised_step(self, step: Operation) -> UnauthorisedStep:
        return {
            "short": short_id(self._ledger, step.id),
            "time_ms": step.time_ms,
            "step": step.step,
            "author": writer_row(self._ledger, step.author, step.id),
        }


def amendment_ids(type_name: str, document: Document, steps: Sequence[Operation]) -> list[str]:
    """Return the ids that an acknowledgement or an answer must name in order to count (SPEC.md 11.2)."""
    return [step.id.hex() for step in current_amendments(type_name, document.agency, steps)]
