"""Builds the key "handover" of a case's rows.

That key has no text: only units, writers, times and ids. So a masked row keeps it, as it keeps its addressees.
"""

from ledger.authority.units import Voices
from ledger.entries.ledger import Ledger
from ledger.records.case_handover import CaseTransfer, TransferAnswer, find_continued_case, list_takers
from ledger.records.document import Document
from ledger.search.case_state import find_absence, load_case_handover
from node.api.calls.rows import CaseHandoverRow, TransferAnswerRow, TransferRow
from node.requests.core.addressees import find_obstacle
from node.requests.core.rows import writer_row
lazy from ledger.search.sqlite.sqlite_index import SearchIndex


def describe_case_handover(ledger: Ledger, index: SearchIndex, case: Document) -> CaseHandoverRow | None:
    """Return a case's "handover", or None if it was never transferred and continues no other."""
    handover, earlier_id = load_case_handover(ledger, index, case), find_continued_case(case)
    if not handover.transfers and earlier_id is None:
        return None
    voices = index.voices(ledger) if handover.transfers else Voices()
    row: CaseHandoverRow = {
        "transfers": [_transfer_row(ledger, case, transfer, voices) for transfer in handover.transfers],
        "continued_by": [case_id.hex() for case_id in handover.continued_by],
    }
    if earlier_id is not None:
        row["continues"] = {"id": earlier_id.hex(), "cause": find_absence(ledger, earlier_id)}
        if any(earlier.retracted is not None for _type, _entry, earlier in [*index.documents(ledger, [earlier_id])]):
            row["continues"]["is_retracted"] = True
    return row


def _transfer_row(ledger: Ledger, case: Document, transfer: CaseTransfer, voices: Voices) -> TransferRow:
    step = transfer.step
    row: TransferRow = {
        "id": step.id.hex(),
        "time_ms": step.time_ms,
        "author": writer_row(ledger, step.author, step.id),
        "to": transfer.to,
        "state": transfer.state,
        "takers": [[agency, unit] for agency, unit in list_takers(transfer, voices)],
        "answers": [_answer_row(ledger, answer) for answer in transfer.answers],
    }
    is_waiting = transfer.state == "waiting"
    if is_waiting and (obstacle := find_obstacle(ledger, transfer.to, ledger.reading_keys(case.record))):
        row["obstacle"] = obstacle
    return row


def _answer_row(ledger: Ledger, answer: TransferAnswer) -> TransferAnswerRow:
    step = answer.step
    return {
        "id": step.id.hex(),
        "time_ms": step.time_ms,
        "author": writer_row(ledger, step.author, step.id),
        "step": step.step,
        "case": answer.case.hex() if answer.case else "",
        "cause": answer.cause,
        "counts": answer.counts,
    }
