"""Builds the boards of open work: requests for information, alerts, procedures, exhibits and operations.

Each board names the nodes that cannot be reached, because their entries may not have arrived.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple, cast

from ledger.records.amendments import current_amendments
from ledger.records.called import list_meant_officers
from ledger.records.document import FIELD, REPORTING_STEPS
from ledger.records.exhibits import ANSWER_STEPS, GIVEN_TWICE, NOT_HELD, Receivers
from ledger.records.field_values import named_officer, names, request_kind
from ledger.records.handling import document_mark
from ledger.records.view import plain, short_id, summary
from ledger.records.workflow import (
    Plan,
    area,
    compute_alert_progress,
    compute_procedure_progress,
    compute_request_progress,
    in_name_of,
)
from ledger.search.current import CurrentStates
from ledger.search.exhibit_state import ExhibitState, compute_exhibit_state
from ledger.search.language.folding import fold
from ledger.search.operations import list_uncounted, step_operations
from node.api.row_state import has_answered, workplace_in
from node.requests.alerts.stops import list_stops
from node.requests.core.addressees import add_obstacles, add_receivers
from node.requests.core.alert_chain import alert_message, validity
from node.requests.core.rows import author_row, writer_row
from node.requests.exhibits.erased_exhibits import list_erased_exhibits
from node.requests.exhibits.exhibit_statements import (
    list_accounts,
    list_earlier_writers,
    list_holder_comments,
    list_missing_steps,
    list_results,
)
from node.system.clock import wall_ms
from protocol import list_limits
from protocol.limits import NEVER_MS, SEQ_MAX

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

    from keys.signing import PublicKey
    from ledger.authority.units import Voices
    from ledger.entries.ledger import Ledger
    from ledger.records.conditions import CorrectedCondition
    from ledger.records.document import Document, Operation
    from ledger.records.exhibits import ExhibitHandover
    from ledger.search.index import Index
    from node.api.calls import teamwork
    from node.api.calls.rows import Author, Fields, OverlappingOperation, SilentNode, UncountedStep
    from protocol.codec import Value
    from protocol.entry import EntryId

RECEIPTED: Final = ("alert", "rfi", "sop")  # the types for which a unit's node signs a receipt on arrival
URGENT_AGE_MS: Final = 7 * 86_400_000  # logs with such a record of at most this age go first, by link or USB drive
_BATCH_SIZE: Final = 256  # documents that are in memory at once
_NAMING_FIELDS: Final = ("holder_unit", "unit", "agency")  # of assets, rosters and situation reports


class _Listing(NamedTuple):
    ids: list[EntryId]  # of the records that get a row
    total: int
    open_unlisted: int = 0


class Boards:
    """Builds boards from one ledger. `me` is the node's key: rows that are addressed to its unit say "for_us"."""

    def __init__(
        self, ledger: Ledger, projection: Index, me: PublicKey | None, absent: Callable[[], list[SilentNode]]
    ) -> None:
        self._ledger = ledger
        self._projection = projection
        self._me = me
        self._absent = absent

    def list_rfis(self, request: teamwork.RfisRequest) -> teamwork.RfisAnswer:
        now_ms = wall_ms()
        rows_max = clamp_rows(request.limit)
        if request.only:
            ids = self._select("rfi", request.only)
            listing = _Listing(ids, len(ids))
        elif request.due:
            unanswered, _settled = self._projection.board("rfi", now_ms, rows_max, 0)
            ids = [record.id for record in unanswered.records]
            listing = _Listing(ids, len(ids) + unanswered.unlisted)
        else:
            listing = self._list_open_first("rfi", request, now_ms)
        rows = [*self.request_rows(self.documents(listing.ids[:rows_max]), now_ms)]
        if request.due:
            rows = sorted((row for row in rows if row["open"]), key=lambda row: row["due_ms"] or 0)
        return {"rows": rows, **self._describe(listing), "now_ms": now_ms}

    def request_rows(self, documents: Iterable[Document], now_ms: int) -> Iterator[teamwork.RfiRow]:
        voices = self._projection.voices(self._ledger)
        return (self._request_row(document, voices, now_ms) for document in documents)

    def _request_row(self, document: Document, voices: Voices, now_ms: int) -> teamwork.RfiRow:
        """Return the row of a request for information, with its state at each unit."""
        fields, steps = document.fields(), self._load_steps(document)
        units: list[teamwork.RfiUnit] = [
            {
                "unit": progress.unit,
                "state": progress.state,
                "received_ms": progress.received_ms,
                "due_ms": progress.due_ms,
                "overdue": progress.overdue(now_ms),
                "answer": None if progress.answer is None else progress.answer.hex(),
                "answers": [answer.hex() for answer in progress.answers],
                "is_also_refused": progress.is_also_refused,
                "changed_since": progress.changed_since,
                "others": self._unauthorised_steps(progress.unit, document, steps, voices),
            }
            for progress in compute_request_progress(fields, steps, voices, document.agency)
        ]
        add_obstacles(self._ledger, document.record, [unit for unit in units if unit["answer"] is None])
        meant_officers = list_meant_officers(self._ledger.postings.careers, fields, fold)
        deadlines = [NEVER_MS if unit["due_ms"] is None else unit["due_ms"] for unit in units if not has_answered(unit)]
        return {
            **self._common_keys("rfi", document, self._list_uncounted(document, steps)),
            "question": fields.get("question"),
            "urgency": fields.get("urgency"),
            "kind": request_kind(fields),
            "officer": named_officer(fields),
            "officer_keys": sorted(officer.key.hex() for officer in meant_officers),
            "units": units,
            "amendments": amendment_ids("rfi", document, steps),
            "open": bool(deadlines),
            "due_ms": min(deadlines, default=None),
            "late": [unit["unit"] for unit in units if unit["overdue"]],
        }

    def list_alerts(self, request: teamwork.AlertsRequest) -> teamwork.AlertsAnswer:
        now_ms = wall_ms()
        if request.standing_for is not None:
            standing = self._projection.standing(request.standing_for, now_ms, self.open_max("alert", request.open_max))
            ids = [record.id for record in standing.records]
            listing = _Listing(ids, len(ids) + standing.unlisted, standing.unlisted)
        else:
            listing = self._list_open_first("alert", request, now_ms)
        return {
            "rows": [*self.alert_rows(self.documents(listing.ids), now_ms, with_stops=True)],
            **self._describe(listing),
        }

    def alert_rows(
        self, documents: Iterable[Document], now_ms: int, *, with_stops: bool = False
    ) -> Iterator[teamwork.AlertRow]:
        voices, states = self._projection.voices(self._ledger), CurrentStates(self._ledger, self._projection, now_ms)
        for document in documents:
            row = self._alert_row(document, voices, states)
            if with_stops and (stops := list_stops(states, document)):
                row["stops"] = stops
            yield row

    def _alert_row(self, document: Document, voices: Voices, states: CurrentStates) -> teamwork.AlertRow:
        """Return the row of an alert: whether it is in force, and when each unit got, read and acknowledged it."""
        fields, steps = document.fields(), self._load_steps(document)
        units: list[teamwork.AlertUnit] = [
            {
                "unit": progress.unit,
                "delivered_ms": progress.delivered_ms,
                "read_ms": progress.read_ms,
                "acknowledged_ms": progress.acknowledged_ms,
                "changed_since": progress.changed_since,
                "others": self._unauthorised_steps(progress.unit, document, steps, voices),
            }
            for progress in compute_alert_progress(fields, steps, voices, document.agency)
        ]
        add_obstacles(self._ledger, document.record, [unit for unit in units if unit["acknowledged_ms"] is None])
        return {
            **self._common_keys("alert", document, self._list_uncounted(document, steps)),
            "units": units,
            "amendments": amendment_ids("alert", document, steps),
            "message": alert_message(document),
            "kind": fields.get("kind"),
            "status": fields.get("status"),
            "headline": fields.get("headline"),
            "instruction": fields.get("instruction"),
            "valid_until": fields.get("valid_until"),
            "precedence": plain(fields.get("precedence")),
            **validity(states, "alert", document),
        }

    def list_procedures(self) -> teamwork.ProceduresAnswer:
        ids = self.ids("sop")
        officers = [key for key, standing in self._ledger.authority.standings.items() if standing.rank == "officer"]
        rows = [self._procedure_row(document, officers) for document in self.documents(ids)]
        return {"rows": rows, "total": len(ids), "not_heard": self._absent()}

    def _procedure_row(self, document: Document, officers: Sequence[PublicKey]) -> teamwork.ProcedureRow:
        """Return the row of a procedure, with who has acknowledged it and which of `officers` still have to."""
        authority, fields = self._ledger.authority, document.fields()
        units = names(fields.get("to"))
        steps = self._load_steps(document)
        progress = compute_procedure_progress(steps, document.agency)
        acks = {(step.author, step.time_ms): step.id for step in steps if step.step == "ack"}
        first_ack_ms = {ack.officer: ack.acknowledged_ms for ack in progress if ack.acknowledged_ms is not None}
        addressed = {key for key in officers if not units or authority.unit_of(key) in units}
        outdated_keys = [ack.officer for ack in progress if ack.acknowledged_ms is None]
        return {
            **self._common_keys("sop", document, self._list_uncounted(document, steps)),
            "title": fields.get("title"),
            "version": fields.get("version"),
            "units": units,
            "in_force_from": fields.get("in_force_from"),
            "acknowledged": [
                {**writer_row(self._ledger, key, acks[key, time_ms]), "time_ms": time_ms}
                for key, time_ms in first_ack_ms.items()
            ],
            "missing": [author_row(authority, key) for key in sorted(addressed - set(first_ack_ms))],
            "changed_since": [author_row(authority, key) for key in outdated_keys],
        }

    def list_exhibits(self, request: teamwork.CustodyRequest) -> teamwork.CustodyAnswer:
        if request.only:
            ids = self._select("evidence", request.only, with_retracted=request.with_retracted)
            listing = _Listing(ids, len(ids))
        elif request.only_examined:
            ids = self._projection.list_examined()
            listing = _Listing(ids, len(ids))
        else:
            listing = self._list_open_first("evidence", request, wall_ms())
            ids = listing.ids
            if request.held_by is not None and listing.total > len(ids):
                shortlist = self._projection.held(request.held_by, clamp_rows(request.open_max))
                ids = list(dict.fromkeys([*ids, *(record.id for record in shortlist.records)]))
        receivers = self.receivers()
        rows = [self.exhibit_row(document, receivers, request.by) for document in self.documents(ids)]
        is_selection = request.only or request.only_examined
        erased_rows = [] if is_selection else list_erased_exhibits(self._ledger, self._projection)
        return {"rows": rows + erased_rows, **self._describe(listing._replace(total=listing.total + len(erased_rows)))}

    def receivers(self) -> Receivers:
        """Return what finds the addressees of handovers. One is enough for a whole answer."""
        return Receivers(self._ledger, self._projection.voices(self._ledger), fold)

    def exhibit_row(self, document: Document, receivers: Receivers, caller: bytes | None = None) -> teamwork.ExhibitRow:
        """Return the row of an exhibit, with every handover as both sides recorded it."""
        from node.api.row_duties import holding_units, is_pending  # imported late: a search needs neither

        fields, steps = document.fields(), self._load_steps(document)
        state = compute_exhibit_state(document.record, document.author, steps, receivers)
        moves = self._moves(state, receivers, caller)
        uncounted = self._list_uncounted(document, steps)
        row: teamwork.ExhibitRow = {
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

    def _stray_row(self, state: ExhibitState, step: Operation) -> teamwork.CustodyStep:
        comparison = state.comparisons.get(step.id)
        last_recorded: Fields = {**comparison.last_recorded} if comparison else {}
        return {**self._custody_step(step), "step": step.step, "last_recorded": last_recorded}

    def _add_uncounted(
        self, moves: Sequence[teamwork.CustodyMove], uncounted: Sequence[tuple[Operation, str]], receivers: Receivers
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

    def list_moves(self, request: teamwork.MovesRequest) -> list[teamwork.MoveRow]:
        receivers = self.receivers()
        return [
            {**move, "record": document.record.hex(), "marked": document_mark(document)}
            for document in self.documents([request.record] if request.record else [])
            for move in self._moves(self._load_exhibit_state(document, receivers), receivers, request.by)
        ]

    def _load_exhibit_state(self, document: Document, receivers: Receivers) -> ExhibitState:
        return compute_exhibit_state(document.record, document.author, self._load_steps(document), receivers)

    def _moves(self, state: ExhibitState, receivers: Receivers, caller: bytes | None) -> list[teamwork.CustodyMove]:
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

    def _move(self, handover: ExhibitHandover) -> teamwork.CustodyMove:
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

    def _correction_row(self, state: ExhibitState, correction: CorrectedCondition) -> teamwork.ConditionCorrection:
        step = correction.step
        row: teamwork.ConditionCorrection = {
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

    def _custody_step(self, step: Operation) -> teamwork.CustodyStep:
        """Return a give or a take with its fields. No field can overwrite the entry's id, author or time."""
        row: teamwork.CustodyStep = {
            "seal_no": plain(step.fields.get("seal_no")),
            "net_mass_g": plain(step.fields.get("net_mass_g")),
            "id": step.id.hex(),
            "short": short_id(self._ledger, step.id),
            "time_ms": step.time_ms,
            "author": writer_row(self._ledger, step.author, step.id),
        }
        own_fields = {name: plain(field) for name, field in step.fields.items()}
        return cast("teamwork.CustodyStep", {**own_fields, **row})

    def list_operations(self, request: teamwork.OperationsRequest) -> teamwork.OperationsAnswer:
        now_ms = wall_ms()
        ids = self.ids("operation") if request.all else self._projection.open_records("operation", now_ms)
        rows = [self._operation_row(document) for document in self.documents(ids)]
        _note_overlaps(rows)
        silent_nodes = self._absent()
        if any(row["meets"] for row in rows):
            verdict = "conflict"
        else:
            verdict = "unknown" if silent_nodes else "none"  # they may have planned one that has not arrived
        return {
            "rows": rows,
            "total": len(rows),
            "not_heard": silent_nodes,
            "answer": verdict,
            "now_ms": now_ms,
        }

    def _operation_row(self, document: Document) -> teamwork.OperationRow:
        fields = document.fields()
        return {
            **self._common_keys("operation", document),
            "kind": plain(fields.get("kind")),
            "window": plain(fields.get("window")),
            "area": plain(fields.get("area")),
            "lead_unit": plain(fields.get("lead_unit")),
            "participants": plain(fields.get("participants")),
            "meets": [],
            "meets_total": 0,
        }

    def list_records(self, request: teamwork.RecordsRequest) -> teamwork.RecordsAnswer:
        ids = self.ids(request.type)
        rows = [self._inventory_row(request.type, document) for document in self.documents(ids)]
        return {"rows": rows, **self._describe(_Listing(ids, len(ids)))}

    def _inventory_row(self, type_name: str, document: Document) -> teamwork.InventoryRow:
        """Return a record's fields, with the latest score of an inject, and its latest move, service or score.

        The row also says who wrote each field that names another unit or agency than the writer's own.
        """
        steps = self._load_steps(document)
        updates = [step for step in steps if step.step in (*REPORTING_STEPS, "score")]
        updates.sort(key=lambda step: (step.time_ms, step.id))
        fields: Fields = {name: plain(field) for name, field in document.fields().items()}
        fields.update(("score", plain(step.fields["score"])) for step in updates if "score" in step.fields)
        versions = {name: values[0] for name, values in document.standing(FIELD)} | document.current_reports()
        writers = {name: (version.author, version.op) for name, version in versions.items()}
        authors = {name: writer_row(self._ledger, *writers[name]) for name in _NAMING_FIELDS if name in fields}
        return {
            **self._common_keys(type_name, document, self._list_uncounted(document, steps)),
            "fields": fields,
            "latest": f"{updates[-1].step} {updates[-1].agency}/{updates[-1].unit}" if updates else "",
            "stated_by": {name: author for name, author in authors.items() if not is_own_name(fields[name], author)},
        }

    def ids(self, type_name: str) -> list[EntryId]:
        """Return the ids of all records of a type that are not retracted, newest first."""
        return [listed.record for listed in self._projection.listed(type_name)]

    def _list_newest(self, type_name: str) -> _Listing:
        ids = self._projection.open_records(type_name, 0) if type_name == "evidence" else self.ids(type_name)
        return _Listing(ids, len(ids))

    def _list_open_first(
        self,
        type_name: str,
        request: teamwork.RfisRequest | teamwork.AlertsRequest | teamwork.CustodyRequest,
        now_ms: int,
    ) -> _Listing:
        """Return all records of a type; of more than `settled_max`, the open ones and a few others."""
        total = self._projection.count_listed(type_name)
        if request.settled_max is None or total <= request.settled_max:
            return self._list_newest(type_name)
        urgent, settled_ids = self._projection.board(
            type_name,
            now_ms,
            self.open_max(type_name, request.open_max),
            clamp_rows(request.settled_max),
            has_purpose=bool(request.why),
        )
        urgent_ids = [record.id for record in sorted(urgent.records, key=lambda record: record.age)]
        return _Listing([*dict.fromkeys([*urgent_ids, *settled_ids])], total, urgent.unlisted)

    def open_max(self, type_name: str, limit: int | None) -> int:
        """Return how many open records of a type get a row.

        The index cannot count the alerts in force if a sealed entry may have ended some, so then all of them do.
        """
        return clamp_rows(None if type_name == "alert" and self._projection.sealed(0, 1) else limit)

    def _describe(self, listing: _Listing) -> teamwork.BoardAnswer:
        """Return what a board's answer says besides its rows."""
        answer: teamwork.BoardAnswer = {"total": listing.total, "not_heard": self._absent()}
        return {**answer, "open_unlisted": listing.open_unlisted} if listing.open_unlisted else answer

    def _select(self, type_name: str, ids: Sequence[bytes], *, with_retracted: bool = False) -> list[EntryId]:
        """Return those of these ids whose records have this type and are not retracted, without listing all others."""
        stored = self._projection.documents(self._ledger, ids)
        return [
            document.record
            for name, _entry, document in stored
            if name == type_name and (with_retracted or document.retracted is None)
        ]

    def documents(self, ids: Sequence[bytes]) -> Iterator[Document]:
        """Yield the current state of the records with these ids, loading them in batches."""
        for start in range(0, len(ids), _BATCH_SIZE):
            batch = self._projection.documents(self._ledger, ids[start : start + _BATCH_SIZE])
            yield from [document for _type, _entry, document in batch]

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
    ) -> teamwork.BoardRow:
        """Return the part of a record's row that is the same on every board."""
        own_unit = self._ledger.authority.unit_of(self._me) if self._me is not None else ""
        fields = document.fields()
        addressees = names(fields.get("to"))
        row: teamwork.BoardRow = {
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
    ) -> list[teamwork.UnauthorisedStep]:
        """Return the steps that were written in a unit's name by people who may not speak for it."""
        addressees = names(document.fields().get("to"))
        return [self._unauthorised_step(step) for step in in_name_of(unit, addressees, steps, voices, document.agency)]

    def _unauthorised_step(self, step: Operation) -> teamwork.UnauthorisedStep:
        return {
            "short": short_id(self._ledger, step.id),
            "time_ms": step.time_ms,
            "step": step.step,
            "author": writer_row(self._ledger, step.author, step.id),
        }


def clamp_rows(limit: int | None) -> int:
    """Return how many rows a request gets for its limit, which may be missing or out of range."""
    return SEQ_MAX if limit is None else min(max(0, limit), SEQ_MAX)


def amendment_ids(type_name: str, document: Document, steps: Sequence[Operation]) -> list[str]:
    """Return the ids that an acknowledgement or an answer must name in order to count (SPEC.md 11.2)."""
    return [step.id.hex() for step in current_amendments(type_name, document.agency, steps)]


def is_own_name(name: object, author: Author) -> bool:
    """Return whether a field names its author's own unit or agency."""
    return bool(name) and name in (author["unit"], author["agency"])


def plan_of(row: teamwork.OperationRow) -> Plan | None:
    """Return what decides whether an operation overlaps another; None if its row has no valid time and place."""
    place = area(cast("Mapping[str, Value]", row))
    return None if place is None else Plan(place, row["lead_unit"], workplace_in(row["author"]))


def _note_overlaps(rows: list[teamwork.OperationRow]) -> None:
    """Add to each row the operations of other units that it overlaps. Cost: O(pairs that overlap in time)."""
    planned = [(row, plan) for row in rows if (plan := plan_of(row)) is not None]
    running: list[tuple[teamwork.OperationRow, Plan]] = []
    for row, plan in sorted(planned, key=lambda pair: pair[1].area.from_ms):
        running = [pair for pair in running if pair[1].area.to_ms >= plan.area.from_ms]
        for other, other_plan in running:
            if plan.overlaps(other_plan):
                note_overlap(row, other)
        running.append((row, plan))


def note_overlap(first: teamwork.OperationRow, second: teamwork.OperationRow) -> None:
    """Add each of two overlapping operations to the other's "meets"."""
    for row, other in ((first, second), (second, first)):
        row["meets_total"] = row.get("meets_total", 0) + 1
        if len(row["meets"]) < list_limits.OVERLAPS:
            overlap: OverlappingOperation = {
                "id": other["id"],
                "short": other["short"],
                "lead_unit": str(other["lead_unit"]),
                "author": other["author"],
            }
            row["meets"] = [*row["meets"], overlap]


def receipts_due(ledger: Ledger, projection: Index, me: PublicKey, after: int) -> tuple[list[EntryId], int]:
    """Return the records for this node's unit that arrived or changed after `after`, and lack this node's receipt.

    They come oldest first, with the arrival to pass as `after` the next time. Cost: O(such records, and steps since).
    """
    unit = ledger.authority.unit_of(me)
    last_indexed = projection.cursor() - 1
    if not unit:
        return [], after
    listed = (row for type_name in RECEIPTED for row in projection.listed(type_name, after=after))
    arrivals = {row.record: row.arrival for row in listed if row.arrival <= last_indexed}
    for change in projection.new_steps(after, me) if after >= 0 else ():  # it may have been addressed elsewhere
        if change.type in ("amend", "accept", "retract") and change.arrival <= last_indexed:
            arrivals[change.record] = change.record_arrival
    due, records = [], sorted(arrivals, key=arrivals.__getitem__)
    for type_name, _entry, document in projection.documents(ledger, records):
        if type_name in RECEIPTED and document.retracted is None and unit in names(document.fields().get("to")):
            steps = step_operations(ledger, projection.workflow_steps_of(document.record))
            if not any((step.author, step.step, step.unit) == (me, "receipt", unit) for step in steps):
                due.append(document.record)
    return due, max(after, last_indexed)
