"""Says in sentences where the handover of a case stands. The case's screens, its paper and the news all use them."""

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from ledger.records.case_words import REJECT, TAKEOVER
from node.api.case_rows import continued_case_id, list_takeovers, list_transfers
from node.text.formatting import obstacle_text, who_of
from node.text.i18n import _, noted

if TYPE_CHECKING:
    from node.api.calls.rows import ContinuedCase, TransferAnswerRow, TransferRow, Validity

_LAPSES: Final = {
    "retracted": noted("Case {id}, in which {agency} continued this one, was retracted."),
    "closed": noted("Case {id}, in which {agency} continued this one, is closed and will be erased."),
    "erased": noted("Case {id}, in which {agency} continued this one, was erased."),
}
_LOST_SOURCES: Final = {
    "retracted": noted("Case {id}, which this one continues, was retracted by its agency. This case stays."),
    "closed": noted("Case {id}, which this one continues, is closed and will be erased. This case stays."),
    "erased": noted("Case {id}, which this one continues, was erased. This case stays."),
}


class CaseHandoverFact(NamedTuple):
    """One thing that has happened in a handover."""

    text: str
    key: str = ""  # the same in every language, and different once there is something new to say
    news_for: Literal["", "giver", "taker", "both"] = ""  # the giver is the agency of the case
    transfer: "TransferRow | None" = None
    is_alarm: bool = False


def list_case_handover_facts(case: "Validity", reasons: Mapping[str, str]) -> list[CaseHandoverFact]:
    """Return what has happened in a case's handover, the oldest first. `reasons` has its steps' texts by their ids."""
    if "handover" not in case:
        return []
    handover, transfers = case["handover"], list_transfers(case)
    facts = [_describe_source(handover["continues"])] if "continues" in handover else []
    for transfer in transfers:
        # After a later transfer, it would mislead to say that the case is open again.
        is_open_again = transfer is transfers[-1] and not handover["continued_by"]
        facts += _describe_transfer(transfer, reasons, is_open_again=is_open_again)
    if len(handover["continued_by"]) > 1:
        ids = ", ".join(case_id[:7] for case_id in handover["continued_by"])
        text = _("The case was taken over more than once, as {ids}. Keep one of these cases, and retract the others.")
        facts.append(CaseHandoverFact(text.format(ids=ids), f"twice {ids}", "both", is_alarm=True))
    return facts


def describe_handed_over(case: "Validity") -> list[str]:
    """Return the sentence that stands above a case that is handed over; nothing for any other record."""
    taken_transfers = list_transfers(case, "taken")
    if not taken_transfers:
        return []
    units = ", ".join(dict.fromkeys(transfer["to"] for transfer in taken_transfers))
    ids = ", ".join(case_id[:7] for case_id in case["handover"]["continued_by"])
    return [_("HANDED OVER to {unit}, and continued as {id}").format(unit=units, id=ids)]


def describe_loss_of_continuation(case: "Validity") -> str:
    """Say what becomes of the earlier case if the one that continues it is retracted or erased."""
    earlier_id = continued_case_id(case)[:7]
    if later_ids := ", ".join(case_id[:7] for case_id in case["handover"]["continued_by"]):
        return _("Case {id} stays handed over, because this one is continued as {later}.").format(
            id=earlier_id, later=later_ids
        )
    return _("Without this case, case {id} goes back to its own agency, which will be told.").format(id=earlier_id)


def describe_wait(transfer: "TransferRow") -> str:
    text = _("The case has not been taken over by {unit} yet").format(unit=transfer["to"])
    obstacle = obstacle_text(transfer)
    return f"{text} ({obstacle})" if obstacle else text


def describe_waits(case: "Validity") -> list[str]:
    return [describe_wait(transfer) for transfer in list_transfers(case, "waiting")]


def describe_offer(transfer: "TransferRow", reasons: Mapping[str, str]) -> str:
    text = _("{who} handed the case over to {unit}").format(who=who_of(transfer), unit=transfer["to"])
    return _with_reason(text, reasons.get(transfer["id"], ""))


def _describe_source(source: "ContinuedCase") -> CaseHandoverFact:
    short, cause = source["id"][:7], source["cause"]
    if not cause and source.get("is_retracted"):
        cause = "retracted"
    if not cause:
        return CaseHandoverFact(_("This case continues case {id}.").format(id=short))
    void_text = _("Case {id}, which this one continues, no longer counts. This case stays.")
    text = _(_LOST_SOURCES[cause]) if cause in _LOST_SOURCES else void_text
    return CaseHandoverFact(text.format(id=short), f"{source['id']} {cause}", "giver", is_alarm=True)


def _describe_transfer(
    transfer: "TransferRow", reasons: Mapping[str, str], *, is_open_again: bool
) -> Iterator[CaseHandoverFact]:
    yield CaseHandoverFact(describe_offer(transfer, reasons), transfer=transfer)
    is_taken = bool(list_takeovers(transfer))
    for answer in transfer["answers"]:
        if answer["step"] != TAKEOVER:
            yield _describe_refusal(transfer, answer, reasons, is_taken=is_taken)
        elif answer["cause"]:
            yield _describe_lapse(transfer, answer, is_open_again=is_open_again)
        else:
            text = _("{who} took the case over. It continues as {id}.")
            yield CaseHandoverFact(
                text.format(who=who_of(answer), id=answer["case"][:7]), answer["id"], "giver", transfer
            )
    if transfer["state"] == "waiting":
        yield CaseHandoverFact(describe_wait(transfer), transfer=transfer, is_alarm="obstacle" in transfer)


def _describe_refusal(
    transfer: "TransferRow", answer: "TransferAnswerRow", reasons: Mapping[str, str], *, is_taken: bool
) -> CaseHandoverFact:
    """Describe a step that declines or withdraws a transfer."""
    is_declined = answer["step"] == REJECT
    template = _("{who} declined the case") if is_declined else _("{who} withdrew the handover of the case")
    text = _with_reason(template.format(who=who_of(answer)), reasons.get(answer["id"], ""))
    if not is_taken:
        return CaseHandoverFact(text, answer["id"], "giver" if is_declined else "taker", transfer)
    outcome = _("{unit} has taken it over all the same, and the takeover counts.").format(unit=transfer["to"])
    return CaseHandoverFact(f"{text.rstrip('.')}. {outcome}", f"{answer['id']} beaten", "both", transfer, is_alarm=True)


def _describe_lapse(transfer: "TransferRow", takeover: "TransferAnswerRow", *, is_open_again: bool) -> CaseHandoverFact:
    cause = takeover["cause"]
    void_text = _("Case {id}, in which {agency} continued this one, no longer counts.")
    template = _(_LAPSES[cause]) if cause in _LAPSES else void_text
    sentences = [template.format(id=takeover["case"][:7], agency=takeover["author"]["agency"] or transfer["to"])]
    if is_open_again:
        sentences.append(_("This case is open again."))
    return CaseHandoverFact(" ".join(sentences), f"{takeover['id']} {cause}", "giver", transfer, is_alarm=True)


def _with_reason(text: str, reason: str) -> str:
    return f"{text}: {' '.join(reason.split())}" if reason else text
