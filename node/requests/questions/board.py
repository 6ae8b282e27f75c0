"""Lists questions, tasks and procedures, with their state at each unit."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ledger.records.called import list_meant_officers
from ledger.records.field_values import named_officer, names, request_kind
from ledger.records.workflow import compute_procedure_progress, compute_request_progress
from ledger.search.language.folding import fold
from node.api.calls.questions import ProceduresRequest, RfisRequest
from node.api.row_state import has_answered
from node.requests.core.addressees import add_obstacles
from node.requests.core.boards import BoardBuilder, Listing, amendment_ids
from node.requests.core.rows import author_row, clamp_rows, writer_row
from node.requests.core.sources import Handlers
from node.system.clock import wall_ms
from protocol.limits import NEVER_MS

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from keys.signing import PublicKey
    from ledger.authority.units import Voices
    from ledger.records.document import Document
    from node.api.calls.questions import ProcedureRow, ProceduresAnswer, RfiRow, RfisAnswer, RfiUnit


class QuestionBoard(BoardBuilder):
    """Builds the rows of requests for information and of procedures."""

    def list_rfis(self, request: RfisRequest) -> RfisAnswer:
        now_ms = wall_ms()
        rows_max = clamp_rows(request.limit)
        if request.only:
            ids = self._select("rfi", request.only)
            listing = Listing(ids, len(ids))
        elif request.due:
            unanswered, _settled = self._projection.board("rfi", now_ms, rows_max, 0)
            ids = [record.id for record in unanswered.records]
            listing = Listing(ids, len(ids) + unanswered.unlisted)
        else:
            listing = self._list_open_first("rfi", request)
        rows = [*self.request_rows(self._sources.documents(listing.ids[:rows_max]), now_ms)]
        if request.due:
            rows = sorted((row for row in rows if row["open"]), key=lambda row: row["due_ms"] or 0)
        return {"rows": rows, **self._describe(listing), "now_ms": now_ms}

    def request_rows(self, documents: Iterable[Document], now_ms: int) -> Iterator[RfiRow]:
        voices = self._projection.voices(self._ledger)
        return (self._request_row(document, voices, now_ms) for document in documents)

    def _request_row(self, document: Document, voices: Voices, now_ms: int) -> RfiRow:
        """Return the row of a request for information, with its state at each unit."""
        fields, steps = document.fields(), self._load_steps(document)
        units: list[RfiUnit] = [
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

    def list_procedures(self) -> ProceduresAnswer:
        ids = self.ids("sop")
        officers = [key for key, standing in self._ledger.authority.standings.items() if standing.rank == "officer"]
        rows = [self._procedure_row(document, officers) for document in self._sources.documents(ids)]
        return {"rows": rows, "total": len(ids), "not_heard": self._absent()}

    def _procedure_row(self, document: Document, officers: Sequence[PublicKey]) -> ProcedureRow:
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


HANDLERS: Handlers = [
    RfisRequest.answered_by(lambda sources, request: QuestionBoard(sources).list_rfis(request)),
    ProceduresRequest.answered_by(lambda sources, _: QuestionBoard(sources).list_procedures()),
]
