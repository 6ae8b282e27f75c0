"""Reads from any row of a case what its handover means for an officer. `ledger/records/case_handover.py` decides it."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from ledger.records.case_words import HANDED_OVER, RECALL, REJECT, TAKEOVER, TRANSFER

if TYPE_CHECKING:
    from node.api.calls.rows import TransferAnswerRow, TransferRow, Validity


def case_status(case: Mapping[str, Any]) -> str:
    """Return "open", "suspended", "closed" or "handed_over". A case that states no status is open."""
    stated = case["fields"].get("status")
    if stated == "closed":
        return "closed"
    if case.get("handover", {}).get("continued_by"):
        return HANDED_OVER
    return "suspended" if stated == "suspended" else "open"


def list_transfers(case: "Validity", *states: str) -> "list[TransferRow]":
    """Return a case's transfers, the oldest first; if `states` are given, only those in one of them."""
    transfers = case["handover"]["transfers"] if "handover" in case else []
    return [transfer for transfer in transfers if not states or transfer["state"] in states]


def list_takeovers(transfer: "TransferRow") -> "list[TransferAnswerRow]":
    """Return the takeovers of a transfer whose cases stand."""
    return [answer for answer in transfer["answers"] if answer["step"] == TAKEOVER and not answer["cause"]]


def continued_case_id(case: "Validity") -> str:
    """Return the id of the earlier case that a case continues, or ""."""
    earlier = case["handover"].get("continues") if "handover" in case else None
    return earlier["id"] if earlier else ""


def may_take(transfer: "TransferRow", *, unit: str, agency: str) -> bool:
    """Return whether an officer speaks for the unit to which a case was transferred."""
    return [agency, unit] in transfer["takers"]


def list_due_steps(case: Any, *, unit: str, agency: str) -> list[str]:
    """Return the steps of a handover that an officer can write on a case now, the likeliest first."""
    waiting, is_ours = list_transfers(case, "waiting"), case["author"]["agency"] == agency
    steps = []
    if any(may_take(transfer, unit=unit, agency=agency) for transfer in waiting):
        steps += [TAKEOVER, REJECT]
    if is_ours and waiting:
        steps.append(RECALL)
    elif is_ours and case_status(case) in ("open", "suspended") and not case.get("retracted"):
        steps.append(TRANSFER)
    return steps
