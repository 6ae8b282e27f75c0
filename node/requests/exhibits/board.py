"""Lists exhibits, with every handover as both sides recorded it."""

from __future__ import annotations

from typing import TYPE_CHECKING, cast

from ledger.records.exhibits import ANSWER_STEPS, GIVEN_TWICE, NOT_HELD, Receivers
from ledger.records.handling import document_mark
from ledger.records.view import plain, short_id
from ledger.search.exhibit_state import ExhibitState, compute_exhibit_state
from ledger.search.language.folding import fold
from node.api.calls.exhibits import CustodyRequest, MovesRequest
from node.api.row_state import workplace_in
from node.requests.core.addressees import add_receivers
from node.requests.core.boards import BoardBuilder, Listing
from node.requests.core.rows import clamp_rows, writer_row
from node.requests.core.sources import Handlers
from node.requests.exhibits.erased_exhibits import list_erased_exhibits
from node.requests.exhibits.exhibit_statements import (
    list_accounts,
    list_earlier_writers,
    list_holder_comments,
    list_missing_steps,
    list_results,
)
lazy from node.api.row_duties import holding_units, is_pending

if TYPE_CHECKING:
    from collections.abc import Sequence

    from keys.signing import PublicKey
    from ledger.records.conditions import CorrectedCondition
    from ledger.records.document import Document, Operation
    from ledger.records.exhibits import ExhibitHandover
    from node.api.calls.exhibits import (
        ConditionCorrection,
        CustodyAnswer,
        CustodyMove,
        CustodyStep,
        ExhibitRow,
        MoveRow,
    )
    from node.api.calls.rows import Fields
    from protocol.entry import EntryId


class ExhibitBoard(BoardBuilder):
    """Builds the rows of exhibits."""

    def list_exhibits(self, request: CustodyRequest) -> CustodyAnswer:
        if request.only:
            ids = self._select("evidence", request.only, with_retracted=request.with_retracted)
            listing = Listing(ids, len(ids))
        elif request.only_examined:
            ids = self._projection.list_examined()
            listing = Listing(ids, len(ids))
        else:
            listing = self._list_open_first("evidence", request)
            ids = listing.ids
            if request.held_by is not None and listing.total > len(ids):
                shortlist = self._projection.held(request.held_by, clamp_rows(request.open_max))
                ids = list(dict.fromkeys([*ids, *(record.id for record in shortlist.records)]))
        receivers = self.receivers()
        rows = [self.exhibit_row(document, receivers, request.by) for document in self._sources.documents(ids)]
        is_selection = request.only or request.only_examined
        erased_rows = [] if is_selection else list_erased_exhibits(self._ledger, self._projection)
        return {"rows": rows + erased_rows, **self._describe(listing._replace(total=listing.total + len(erased_rows)))}

    def receivers(self) -> Receivers:
        """Return what finds the addressees of handovers. One is enough for a whole answer."""
        return Receivers(self._ledger, self._projection.voices(self._ledger), fold)

    def exhibit_row(self, document: Document, receivers: Receivers, caller: bytes | None = None) -> ExhibitRow:
        """Return the row of an exhibit, with every handover as both sides recorded it."""
        fields, steps = document.fields(), self._load_steps(document)
        state = compute_exhibit_state(document.record, document.author, steps, receivers)
        moves = self._moves(state, receivers, caller)
        uncounted = self._list_uncounted(document, steps)
        row: ExhibitRow = {
            **self._common_keys("evidence", document, self._add_uncounted(moves, uncounted, receivers)),
            "exhibit_no": plain(fields.get("exhibit_no")),
            "object": plain(fields.get("object")),
            "seal_no": plain(fields.get("seal_no")),
            "net_mass_g": plain(fields.get("net_mass_g")),
            "moves": moves,
            "corrections": [self._correction_row(state, correction) for correction in state.corrections],
            "results": list_results(self._ledger, state),
            "accounts": list_accounts(self._ledger, state),
            "missing_steps": list_missing_steps(self._ledger, self._projection, document.record, state, uncounted),
            "stray_answers": [self._stray_row(state, step) for step in state.stray_answers],
            "past_holders": sorted(state.possession.past_holders),
            "seizure": seizure if isinstance(seizure := fields.get("record"), str) else "",
        }
        if comments := list_holder_comments(self._ledger, self._projection, document, state, receivers):
            row["comments"] = [*map(self._custody_step, comments)]
        if document.retracted is not None:
            row["retracted"] = document.retracted
        if (end := state.end) is not None:
            row["gone"] = next(account for account in row["accounts"] if account["id"] == end.step.id.hex())
        for move in filter(is_pending, row["moves"]):
            add_receivers(self._ledger, document.record, move)
        if agencies := self._ledger.postings.careers.dissolved_units.get(holding_units(row)[-1]):
            row["may_hand_on"] = agencies
        return row

    def _stray_row(self, state: ExhibitState, step: Operation) -> CustodyStep:
        comparison = state.comparisons.get(step.id)
        last_recorded: Fields = {**comparison.last_recorded} if comparison else {}
        return {**self._custody_step(step), "step": step.step, "last_recorded": last_recorded}

    def _add_uncounted(
        self, moves: Sequence[CustodyMove], uncounted: Sequence[tuple[Operation, str]], receivers: Receivers
    ) -> list[tuple[Operation, str]]:
        """Add the steps that do not count to the handovers that they answer, and return the others."""
        answers: dict[str, list[tuple[Operation, str]]] = {move["give"]["id"]: [] for move in moves}
        others: list[tuple[Operation, str]] = []
        for step, status in uncounted:
            give_id = str(step.fields.get("give")) if step.step in ANSWER_STEPS else ""
            answers.get(give_id, others).append((step, status))
        takers = {receivers.workplace(receivers.signer(step)) for step, _status in uncounted if step.step == "take"}
        for move in moves:
            giver = move["give"]["author"]
            if answers[move["give"]["id"]]:
                move["uncounted"] = self._uncounted_rows(answers[move["give"]["id"]])
            if move["doubt"] in (GIVEN_TWICE, NOT_HELD) and workplace_in(giver) in takers:
                move["has_uncounted_receipt"] = True
        return others

    def list_moves(self, request: MovesRequest) -> list[MoveRow]:
        receivers = self.receivers()
        return [
            {**move, "record": document.record.hex(), "marked": document_mark(document)}
            for document in self._sources.documents([request.record] if request.record else [])
            for move in self._moves(self._load_exhibit_state(document, receivers), receivers, request.by)
        ]

    def _load_exhibit_state(self, document: Document, receivers: Receivers) -> ExhibitState:
        return compute_exhibit_state(document.record, document.author, self._load_steps(document), receivers)

    def _moves(self, state: ExhibitState, receivers: Receivers, caller: bytes | None) -> list[CustodyMove]:
        """Return an exhibit's handovers, with who holds it and which of them `caller` may complete."""
        possession, officer = state.possession, self._ledger.authority.of(cast("PublicKey", caller))
        moves, returns = [], state.list_returns()
        for handover in state.handovers:
            move = self._move(handover)
            for side in filter(None, (move["give"], move["take"])):
                side["alarm"] = state.alarms.get(cast("EntryId", bytes.fromhex(side["id"])), "")
            move["doubt"] = possession.doubts.get(handover.give.id, "")
            comparison = state.comparisons.get(handover.give.id)
            move["last_recorded"] = {**comparison.last_recorded} if comparison else {}
            move["maybe_recorded"] = comparison.alternatives if comparison else {}
            move["recorded_by"] = list_earlier_writers(self._ledger, comparison)
            move["is_order_open"] = handover.give.id in state.open_ids
            if handover.give.id in returns:
                move["ended_by"] = returns[handover.give.id].step.id.hex()
            if unit := possession.dissolved.get(handover.give.id):
                move["for_dissolved"] = unit
                move["may_reclaim"] = receivers.may_reclaim(possession.custodians[handover.give.id], officer)
            if handover.take is not None:
                move["taker_holds"] = receivers.workplace(receivers.signer(handover.take)) in possession.holders
            elif caller is not None:
                move["may_take"] = receivers.may_take(handover.give, officer)
                move["may_recall"] = receivers.may_recall(handover.give, officer)
            moves.append(move)
        return moves

    def _move(self, handover: ExhibitHandover) -> CustodyMove:
        difference_g = None if handover.difference_g is None else f"{handover.difference_g:f}"
        return {
            "give": self._custody_step(handover.give),
            "take": None if handover.take is None else self._custody_step(handover.take),
            "difference_g": difference_g,
            "seal_differs": handover.seal_differs,
            "others": [self._unauthorised_step(take) for take in handover.other_takes],
            "repeated": [self._custody_step(take) for take in handover.repeated_takes],
            "called_off": [{**self._custody_step(step), "step": step.step} for step in handover.called_off],
        }

    def _correction_row(self, state: ExhibitState, correction: CorrectedCondition) -> ConditionCorrection:
        step = correction.step
        row: ConditionCorrection = {
            "id": step.id.hex(),
            "short": short_id(self._ledger, step.id),
            "time_ms": step.time_ms,
            "author": writer_row(self._ledger, step.author, step.id),
            "before": {name: plain(values) for name, values in correction.before.items()},
            "after": {name: plain(value) for name, value in correction.after.items()},
        }
        row["is_harmless"] = step.id not in state.alarms
        if (give := state.find_next_give(correction)) is not None:
            row["precedes"] = give.id.hex()
        return row

    def _custody_step(self, step: Operation) -> CustodyStep:
        """Return a give or a take with its fields. No field can overwrite the entry's id, author or time."""
        row: CustodyStep = {
            "seal_no": plain(step.fields.get("seal_no")),
            "net_mass_g": plain(step.fields.get("net_mass_g")),
            "id": step.id.hex(),
            "short": short_id(self._ledger, step.id),
            "time_ms": step.time_ms,
            "author": writer_row(self._ledger, step.author, step.id),
        }
        own_fields = {name: plain(field) for name, field in step.fields.items()}
        return cast("CustodyStep", {**own_fields, **row})


HANDLERS: Handlers = [
    CustodyRequest.answered_by(lambda sources, request: ExhibitBoard(sources).list_exhibits(request)),
    MovesRequest.answered_by(lambda sources, request: ExhibitBoard(sources).list_moves(request)),
]
