"""The rules for writing on a replaced alert whose update has another mark or other readers."""

from collections.abc import Iterator

from ledger.records.handling import is_weaker
from node.app.core.interaction import QuestionKind
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.ended_alerts import find_latest_update
from node.app.writing.findings import RuleFinding
from node.app.writing.target import Target
from node.text.i18n import _
from node.text.notices import Notice


def check_remark(session: Session, step: RecordChange, alert: Target) -> Iterator[RuleFinding]:
    """Ask, and do not refuse: a text or file may be meant for the very readers whom the update has left out."""
    has_content = step.fields.get("text") or (step.step == "attach" and not step.fields.get("detach"))
    if step.readers or not has_content:
        return
    update = find_latest_update(session, alert)
    if update is not None and not alert.is_as_protected_as(update):
        text = _("This goes to all readers of the replaced alert {id}, without the protection of its update {update}.")
        notice = Notice(text.format(id=alert.short, update=update.short), is_alarm=True)
        yield RuleFinding(notice, QuestionKind.WIDER_READERS, _("Send it?"))


def warn_of_unmarked_update(mark: str, update: Target) -> Iterator[Notice]:
    """Whoever marks a replaced alert may believe that its updates are marked with it."""
    if is_weaker(update.marked, mark):
        text = _("The update {id} does not have the mark {mark}, and further updates will not get it.")
        yield Notice(text.format(id=update.short, mark=mark), command=f"hamkor fix {update.short}", is_alarm=True)


def is_protected_alike(alert: Target, update: Target) -> bool:
    return (alert.marked, alert.audiences) == (update.marked, update.audiences)
