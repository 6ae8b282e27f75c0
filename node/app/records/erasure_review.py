"""Hands an erasure to the gate. It ends records as a retraction does, but for good."""

from collections.abc import Iterator, Sequence

from keys.errors import HamkorError
from node.api.calls.erasures import ErasureAnswer
from node.app.core.interaction import DeclinedError, QuestionKind, YesOrNo, confirmed, insist, notify, planning
from node.app.core.session import Session
from node.app.writing.gate.effects import Gate, word_ending_question
from node.app.writing.gate.reading import load_targets
from node.app.writing.gate.wanted import word_loss_question
from node.app.writing.protection import Protector
from node.app.writing.review import ChangeRows, Presentation, review_plan
from node.text.i18n import _
from node.text.notices import Notice, notice_of


def review_erasure(
    session: Session, rows: Sequence[ErasureAnswer], losses: Sequence[Notice], question: YesOrNo
) -> bool:
    """Return whether the order and each of its risks are agreed to. Raises RiskError.

    `losses` say which other alerts end or want less without these texts, as the node has worked that out.
    """
    gate, judged_ids = Gate(session, Protector(session)), set[str]()
    try:
        entries = load_targets(session, [row["id"] for row in rows if row["state"] == "kept"])
        records = [target for target in entries if not target.names_step]
        gate.add_erased(records)
        judged_ids = {target.named for target in records if target.cause != "retracted"}
    except HamkorError as error:  # a broken index must not stop an erasure
        notify(Notice(_("not checked for what hangs on it: {why}").format(why=notice_of(error).text)))
        gate = Gate(session, Protector(session))
    try:
        with planning(session):
            if losses:
                warning = Notice("\n".join(notice.text for notice in losses), losses[0].advice, is_alarm=True)
                insist(session, QuestionKind.NOT_WANTED, warning, word_loss_question())
            for row, warning in _warn_of_exhibit_handovers(rows):
                if row["id"] in judged_ids or row["state"] != "kept":
                    notify(warning)
                else:  # the node knows of the handover, although this key cannot read the exhibit
                    insist(session, QuestionKind.CUSTODY, warning, word_ending_question())
            if session.is_answering:
                confirmed(yes=False, question=question)
            review_plan(session, gate, ChangeRows(), Presentation(confirms=False))
    except DeclinedError, EOFError:
        return False
    return session.is_answering or confirmed(yes=session.yes, question=question)


def _warn_of_exhibit_handovers(rows: Sequence[ErasureAnswer]) -> Iterator[tuple[ErasureAnswer, Notice]]:
    """Yield a warning for each exhibit that is on its way, since no step can be written on a closed or erased one."""
    text = _(
        "Exhibit {id} is on its way from {giver} to {taker}. Nobody will be able to take, decline or withdraw it, "
        "and it will be listed as erased on its way."
    )
    for row in rows:
        if not (way := row.get("pending_way")):
            continue
        givers, takers = map(", ".join, way)
        advice = ""
        if row["state"] == "kept":
            command = f"hamkor evidence withdraw {row['short']}"
            advice = _("To withdraw that handover first: {command}").format(command=command)
        yield (
            row,
            Notice(text.format(id=row["short"], giver=givers, taker=takers), advice, is_alarm=True, kind="custody"),
        )
