"""Decides whether a step of a case's handover can be written now, and which transfer an answer is for."""

from collections.abc import Sequence
from typing import Final

from keys.errors import UsageError
from keys.keyfile import KeyOwner
from keys.translatable import translatable
from ledger.records.case_words import RECALL, REJECT, TAKEOVER
from node.api.calls.records import ShowAnswer
from node.api.calls.rows import TransferRow
from node.api.case_rows import list_takeovers, list_transfers, may_take
from node.text.case_handovers import describe_wait
from node.text.i18n import _
from node.text.notices import Notice

_STATE_AFTER: Final = {TAKEOVER: "taken", REJECT: "rejected", RECALL: "recalled"}


def check_transfer(case: ShowAnswer, officer: KeyOwner, to: str) -> Notice | None:
    """Return a notice if the case is on its way to that unit already, or is there. Raises UsageError."""
    _check_own_case(case, officer)
    if case.get("retracted"):
        raise UsageError("{id} is retracted, so it cannot be handed over", id=case["short"])
    if to == officer.unit:
        raise UsageError("{unit} is your own unit", unit=to)
    for transfer in list_transfers(case, "taken", "waiting"):
        if transfer["to"] == to:
            return _describe_reached(case, transfer)
    _check_not_taken(case)
    for transfer in list_transfers(case, "waiting"):
        hint = translatable("to withdraw that handover: {command}", command=f"hamkor step {case['short']} recall")
        raise UsageError("the case is already on its way to {unit}", unit=transfer["to"], hint=hint)
    return None


def choose_transfer(case: ShowAnswer, officer: KeyOwner, step: str, named_id: str) -> TransferRow:
    """Return the transfer that an answer is for: the named one, else the latest that waits for the officer.

    If none waits, that is the one which the answer has settled already. Raises UsageError.
    """
    transfers = [transfer for transfer in list_transfers(case) if named_id in ("", transfer["id"])]
    if step == RECALL:
        _check_own_case(case, officer)
    if not transfers:
        raise UsageError("no handover of this case is pending")
    if step != RECALL:
        transfers = _select_addressed(transfers, officer)
    for state in ("waiting", "taken"):
        if matching_transfers := [transfer for transfer in transfers if transfer["state"] == state]:
            transfers = matching_transfers
            break
    transfer = transfers[-1]
    if transfer["state"] not in ("waiting", _STATE_AFTER[step]):
        _check_not_taken(case)
        raise _settled_error(transfer)
    return transfer


def describe_answered(case: ShowAnswer, transfer: TransferRow) -> Notice | None:
    """Return a notice if the answer to the result of `choose_transfer` has been written already."""
    if transfer["state"] == "waiting":
        return None
    if transfer["state"] == "taken":
        return _describe_reached(case, transfer)
    return Notice(_("the handover is already withdrawn or declined"))


def _check_own_case(case: ShowAnswer, officer: KeyOwner) -> None:
    if officer.agency != (agency := case["author"]["agency"]):
        raise UsageError("only officers of {agency} can hand this case over, or withdraw that", agency=agency)


def _check_not_taken(case: ShowAnswer) -> None:
    for transfer in list_transfers(case, "taken"):
        own_id = list_takeovers(transfer)[0]["case"]
        raise UsageError("{unit} has already taken this case over, as {id}", unit=transfer["to"], id=own_id[:7])


def _select_addressed(transfers: Sequence[TransferRow], officer: KeyOwner) -> list[TransferRow]:
    addressed = [transfer for transfer in transfers if may_take(transfer, unit=officer.unit, agency=officer.agency)]
    if not addressed:
        raise UsageError("only officers of {unit} can take this case over or decline it", unit=transfers[-1]["to"])
    return addressed


def _settled_error(transfer: TransferRow) -> UsageError:
    agency = transfer["author"]["agency"]
    if transfer["state"] == "recalled":
        return UsageError("{agency} has withdrawn the handover of this case", agency=agency)
    if transfer["state"] == "rejected":
        return UsageError(
            "{unit} has declined this case; {agency} can hand it over again", unit=transfer["to"], agency=agency
        )
    if transfer["state"] == "lapsed":
        return UsageError(
            "the case that continued this one no longer stands; {agency} can hand it over again", agency=agency
        )
    return UsageError("no handover of this case is pending")


def _describe_reached(case: ShowAnswer, transfer: TransferRow) -> Notice:
    if transfer["state"] == "waiting":
        text = _("{id} is handed over already.").format(id=case["short"])
        return Notice(f"{text} {describe_wait(transfer)}.")
    own_ids = tuple(dict.fromkeys(takeover["case"] for takeover in list_takeovers(transfer)))
    text = _("{unit} has already taken this case over, as {id}")
    ids = ", ".join(own_id[:7] for own_id in own_ids)
    return Notice(text.format(unit=transfer["to"], id=ids), kind="taken_over", records=own_ids)
