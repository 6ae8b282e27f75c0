"""Lets a person make targets of what a new alert's text names, since only targets reach the cameras and the desks."""

from ledger.records.field_values import names
from ledger.search.named_targets import list_named_targets
from node.app.core.interaction import YesOrNo, agreed, notify
from node.app.writing.change import RecordChange
from node.app.writing.other_targets import with_targets
from node.text.i18n import _
from node.text.notices import Notice
from protocol import list_limits
from protocol.field_meanings import texts_holding


def offer_named_targets(alert: RecordChange) -> RecordChange:
    """Return a new alert with the targets that the person accepts, and say what that leaves only possibly wanted."""
    targets = names(alert.fields.get("targets"))
    named = list_named_targets("; ".join(text for _field, text in texts_holding(alert.fields, "prose")), targets)
    accepted = [target for target in named[: list_limits.MENU_ROWS] if _is_wanted(target)]
    if (targets or accepted) and (others := [target for target in named if target not in accepted]):
        text = _("Only in the text, and so only possibly wanted: {names}")
        notify(Notice(text.format(names=", ".join(others)), kind="target"))
    return with_targets(alert, accepted)


def _is_wanted(target: str) -> bool:
    question = _("The text names «{name}». Is that wanted?").format(name=target)
    return agreed(YesOrNo(question, _("Add it to the targets"), _("Go on without it")))
