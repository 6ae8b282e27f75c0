"""Lets a person make targets of what a new alert's text names, since only targets reach the cameras and the desks."""

from ledger.records.field_values import names
from ledger.search.named_targets import list_named_targets
from node.app.core.interaction import QuestionKind, YesOrNo, accepts, ask_text, notify
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.other_targets import with_targets
from node.text.i18n import _
from node.text.notices import Notice
from node.text.targets import describe_target
from protocol import list_limits
from protocol.field_meanings import texts_holding


def offer_named_targets(session: Session, alert: RecordChange) -> RecordChange:
    """Return a new alert with the targets that the person accepts, and say what that leaves only possibly wanted."""
    targets = names(alert.fields.get("targets"))
    named = list_named_targets("; ".join(text for _field, text in texts_holding(alert.fields, "prose")), targets)
    answers = {target: _ask_about(session, target) for target in named[: list_limits.MENU_ROWS]}
    accepted = [*filter(None, answers.values())]
    if (targets or accepted) and (others := [target for target in named if not answers.get(target)]):
        text = _("Only in the text, and so only possibly wanted: {names}")
        notify(Notice(text.format(names=", ".join(others)), kind="target"))
    return with_targets(alert, accepted)


def _ask_about(session: Session, named: str) -> str:
    """Return the target that the person makes of something in the text, or "". One that is doubtful can be retyped."""
    if session.is_answering and (doubt := describe_target(named).doubt):
        question = _("The text seems to name «{name}». {doubt} If it is wanted, type it as it should be.")
        return ask_text(question.format(name=named, doubt=doubt)).strip()
    question = YesOrNo(
        _("The text names «{name}». Is that wanted?").format(name=named),
        _("Add it to the targets"),
        _("Go on without it"),
    )
    is_phone = named.startswith("+")  # it is often the number to call back
    return named if accepts(session, QuestionKind.OFFER, question, default=not is_phone) else ""
