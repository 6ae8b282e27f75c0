"""Says what an erasure would do to the handover of a case, before it is signed."""

from collections.abc import Iterator, Sequence

from keys.errors import HamkorError
from ledger.records.case_words import CASE_HANDOVER_STEPS, TRANSFER
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.case_rows import continued_case_id, list_takeovers, list_transfers
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.purpose import reader
from node.app.reading.reader import ReadingNode
from node.text.case_handovers import describe_loss_of_continuation
from node.text.i18n import _
from node.text.notices import Notice, notice_of


def describe_ending_case_handovers(session: Session, ids: Sequence[str], *, has_sealed: bool) -> list[Notice]:
    """Return the warnings for those of these entries that are cases, or steps of a handover. No reading is logged."""
    try:
        with session.node() as plain_node:
            node = ReadingNode(session, plain_node, opens_key=has_sealed or reader(session) is not None)
            texts = [text for id_ in ids for text in _describe_entry(node, id_)]
    except HamkorError as error:  # a broken index must not stop an erasure
        return [Notice(_("not checked for the handover of a case: {why}").format(why=notice_of(error).text))]
    return [Notice(text, is_alarm=True) for text in texts]


def _describe_entry(node: ReadingNode, id_: str) -> Iterator[str]:
    entry = send(node, ShowRequest(prefix=id_, is_unshown=True))
    if entry is None:
        return
    yield from _describe_case(entry)
    is_handover_step = entry["kind"] == "step" and entry["type"] in CASE_HANDOVER_STEPS
    if is_handover_step and (case := send(node, ShowRequest(prefix=entry["record"], is_unshown=True))):
        yield from _describe_step(entry, case)


def _describe_case(case: ShowAnswer) -> Iterator[str]:
    for takeover in (takeover for transfer in list_transfers(case) for takeover in list_takeovers(transfer)):
        text = _(
            "Case {id} of {agency} continues this one. It stays, with its title and records, and {agency} is told."
        )
        yield text.format(id=takeover["case"][:7], agency=takeover["author"]["agency"])
    for transfer in list_transfers(case, "waiting"):
        yield _("{unit} will no longer be able to take this case over.").format(unit=transfer["to"])
    if continued_case_id(case) and not case["handover"]["continues"]["cause"]:
        yield describe_loss_of_continuation(case)


def _describe_step(step: ShowAnswer, case: ShowAnswer) -> Iterator[str]:
    for transfer in list_transfers(case):
        names = {"id": case["short"], "unit": transfer["to"]}
        if step["type"] == TRANSFER and step["id"] == transfer["id"]:
            yield _("Without this step, case {id} was never handed over to {unit}.").format(**names)
        elif any(answer["id"] == step["id"] for answer in transfer["answers"]):
            yield _("Without this step, case {id} may wait for {unit} again.").format(**names)
