"""Lists the cases that are being handed over, or have been."""

from ledger.entries.ledger import Ledger
from ledger.records.case_words import CASE_HANDOVER_STEPS
from ledger.records.document import Document
from ledger.records.handling import document_mark
from ledger.records.view import short_id, summary
from ledger.search.operations import step_operations
from node.api.calls.cases import TransferredCaseRow, TransfersAnswer, TransfersRequest
from node.api.calls.rows import CaseHandoverRow
from node.requests.core.case_handovers import describe_case_handover
from node.requests.core.rows import writer_row
from node.requests.core.sources import Handlers, Sources
lazy from ledger.search.sqlite.sqlite_index import SearchIndex


def list_transferred(sources: Sources, request: TransfersRequest) -> TransfersAnswer:
    """Answer a `TransfersRequest`. Cost: O(cases that were ever transferred)."""
    ledger, index, rows = sources.ledger, sources.index, []
    for type_name, _entry, case in [*index.documents(ledger, request.only or index.transferred_cases())]:
        handover = describe_case_handover(ledger, index, case) if type_name == "case" else None
        if handover is not None and (request.only or _concerns(request.agency, case, handover)):
            rows.append(_case_row(ledger, index, case, handover))
    return {"rows": sorted(rows, key=lambda row: (-row["time_ms"], row["id"]))}


def _concerns(agency: str, case: Document, handover: CaseHandoverRow) -> bool:
    if case.agency != agency:
        takers = (taker for transfer in handover["transfers"] for taker in transfer["takers"])
        return any(taker_agency == agency for taker_agency, _unit in takers)
    source = handover.get("continues")
    has_lost_source = source is not None and bool(source["cause"] or source.get("is_retracted"))
    return has_lost_source or bool(handover["transfers"])


def _case_row(ledger: Ledger, index: SearchIndex, case: Document, handover: CaseHandoverRow) -> TransferredCaseRow:
    steps, fields = step_operations(ledger, index.steps_named(case.record, CASE_HANDOVER_STEPS)), case.fields()
    reasons = {step.id.hex(): reason for step in steps if isinstance(reason := step.fields.get("reason"), str)}
    return {
        "id": case.record.hex(),
        "short": short_id(ledger, case.record),
        "type": "case",
        "author": writer_row(ledger, case.author, case.record),
        "time_ms": case.time_ms,
        "marked": document_mark(case),
        "summary": summary({"title": fields["title"]} if "title" in fields else fields),
        "handover": handover,
        "reasons": reasons,
    }


HANDLERS: Handlers = [TransfersRequest.answered_by(list_transferred)]
