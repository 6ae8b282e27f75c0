"""Keeps wanted what an update leaves out, since whoever names one more car seldom means to drop the others."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.field_values import names
from ledger.search.language.target_parts import split_targets
from ledger.search.named_targets import list_wanted
from node.api.source_ids import list_linked_ids
from node.app.core.interaction import QuestionKind, YesOrNo, protects
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.ended_alerts import may_end
from node.app.writing.gate.alert_targets import Targets, is_named, wanted_now
from node.app.writing.gate.reading import load_targets
from node.app.writing.read import with_assigned
from node.app.writing.shown import notify_once
from node.app.writing.target import Target
from node.text.i18n import _
from node.text.notices import Notice

TARGETS_MAX: Final = 200  # the schema's limit


def list_updated_alerts(session: Session, update: RecordChange) -> Sequence[Target]:
    """Return the alerts in force that an update replaces, with their content."""
    return update.ends or [
        alert
        for alert in load_targets(session, list_linked_ids(update.fields, ("updates",)))
        if alert.type == "alert" and not alert.cause and may_end(session, alert)
    ]


def list_omitted_targets(session: Session, update: RecordChange, earlier: Sequence[Target]) -> list[str]:
    """Return the earlier targets that an update's own list omits, if it can keep them. Else the gate sees a risk."""
    given, dropped = names(update.fields.get("targets")), update.names.targets or ()
    if not given or QuestionKind.NOT_WANTED in session.allowed:
        return []
    listed = Targets.named_by(given)
    omitted = [*dict.fromkeys(target for alert in earlier for target in _list_as_written(alert, listed, dropped))]
    return omitted if len(given) + len(omitted) <= TARGETS_MAX else []


def keep_unseen_targets(
    session: Session, update: RecordChange, omitted: Sequence[str], *, is_hidden: bool
) -> RecordChange:
    """Return an update with the omitted targets, if nobody ticks them: a script sends it, or they must not be shown."""
    # A record that is typed whole is shown whole.
    if not omitted or (is_hidden and not update.ends and session.is_answering):
        return update
    shown = _("those of the marked alert") if is_hidden else "; ".join(omitted)
    question = _("The update does not list these earlier targets: {targets}. Keep them wanted?").format(targets=shown)
    if not protects(session, QuestionKind.NOT_WANTED, YesOrNo(question, _("Keep them wanted"), _("Take them out"))):
        return with_dropped(update, omitted)
    text = _("These earlier targets stay wanted: {targets}").format(targets=shown)
    notify_once(session, [Notice(text, _("to take one out, name it with --drop-target"), kind="target")])
    return with_assigned(update, {"targets": [*omitted, *names(update.fields.get("targets"))]})


def with_dropped(update: RecordChange, targets: Sequence[str]) -> RecordChange:
    """Return an update whose command names these targets as no longer wanted."""
    return replace(
        update, names=update.names._replace(targets=[*(update.names.targets or ()), *split_targets(targets)])
    )


def _list_as_written(alert: Target, listed: Targets, dropped: Sequence[str]) -> list[str]:
    """Return the targets of an alert that are neither listed nor dropped. One stays whole unless a part of it is."""
    wanted = wanted_now(alert, if_in_force=True)
    kept: list[str] = []
    for target in wanted.targets or list_wanted(wanted):
        parts = split_targets([target])
        missing = [part for part in parts if part not in listed and not is_named(part, dropped)]
        kept += [target] if missing == parts else missing
    return kept


def without_targets(targets: Sequence[str], dropped: Sequence[str], earlier: Sequence[Target]) -> list[str]:
    """Return an update's targets without those that these words name. Raises UsageError if that cannot be meant."""
    wanted = [target for alert in earlier for target in list_wanted(wanted_now(alert, if_in_force=True))]
    for word in dropped:
        if not any(is_named(target, [word]) for target in wanted):
            raise UsageError("{target} is no target of this alert; nothing was written", target=word)
    kept: list[str] = []
    for target in targets or wanted:
        parts = split_targets([target])
        staying = [part for part in parts if not is_named(part, dropped)]
        kept += [target] if staying == parts else staying
    if not kept and not any(target for target in wanted if not is_named(target, dropped)):
        hint = translatable("to end the search: {command}", command="hamkor alert cancel")
        raise UsageError("this would leave the alert without targets; nothing was written", hint=hint)
    return kept
