"""Keeps an alert's targets in step with what its text names, since only targets reach the cameras and the desks."""

from collections.abc import Mapping, Sequence

from ledger.records.field_values import names
from ledger.search.named_targets import list_named_targets
from ledger.search.wanted_list import is_meant_target
from node.app.core.interaction import OtherAnswerError, QuestionKind, YesOrNo, accepts, ask_text, notify
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.read import with_assigned, with_record_fields
from node.text.i18n import _
from node.text.labels import label
from node.text.notices import Notice
from node.text.targets import describe_target
from protocol import list_limits
from protocol.codec import Value
from protocol.field_meanings import texts_holding


def follow_text(session: Session, alert: RecordChange, earlier: Mapping[str, Value]) -> RecordChange:
    """Ask about what the text of an alert newly names, and about each target that it no longer names.

    `earlier` has the fields that an update or a correction replaces. What their text named too was declined then.
    """
    alert = _follow_removed_targets(session, alert, earlier)
    targets = names(alert.after.get("targets"))
    named, named_before = _list_named(alert.after), _list_named(earlier)
    new = [name for name in named if not is_meant_target(name, [*targets, *named_before])]
    answers = {name: _ask_to_add(session, name) for name in new[: list_limits.MENU_ROWS]}
    added = [*filter(None, answers.values())]
    if (targets or added) and (others := [name for name in new if not answers.get(name)]):
        text = _("Only in the text, and so only possibly wanted: {names}")
        notify(Notice(text.format(names=", ".join(others)), kind="target"))
    unnamed = [one for one in targets if _is_among(one, named_before) and not _is_among(one, named)]
    dropped = [target for target in unnamed[: list_limits.MENU_ROWS] if _ask_to_drop(session, target, added)]
    if not (added or dropped):
        return alert
    wanted: list[Value] = [target for target in (*targets, *added) if target not in dropped]
    if wanted or alert.step:
        return with_assigned(alert, {"targets": wanted or None})
    return with_record_fields(alert, {name: value for name, value in alert.fields.items() if name != "targets"})


def _follow_removed_targets(session: Session, alert: RecordChange, earlier: Mapping[str, Value]) -> RecordChange:
    """Let the person correct a text that still names a target which is taken out."""
    kept = names(alert.after.get("targets"))
    for field in ("headline", "instruction"):
        named = [name for name in _list_named({field: alert.after.get(field)}) if not is_meant_target(name, kept)]
        if not (stale := [target for target in names(earlier.get("targets")) if _is_among(target, named)]):
            continue
        text = _("The text still names «{name}», which is no longer a target.").format(name=", ".join(stale))
        if not accepts(
            session, QuestionKind.OFFER, YesOrNo(f"{text} {_('Correct the text?')}", _("Edit it")), default=True
        ):
            notify(Notice(text, kind="target"))
        elif corrected := ask_text(label(field), str(alert.after[field])).strip():
            alert = with_assigned(alert, {field: corrected})
    return alert


def _list_named(alert: Mapping[str, Value]) -> list[str]:
    return list_named_targets("; ".join(text for _field, text in texts_holding(alert, "prose")), [])


def _is_among(target: str, named: Sequence[str]) -> bool:
    return any(is_meant_target(name, [target]) for name in named)


def _ask_to_add(session: Session, named: str) -> str:
    """Return the target that the person makes of something in the text, or ""."""
    if session.is_answering and (doubt := describe_target(named).doubt):
        question = _("The text seems to name «{name}». {doubt} If it is wanted, type it as it should be.")
        return ask_text(question.format(name=named, doubt=doubt)).strip()
    question = YesOrNo(
        _("The text names «{name}». Is that wanted?").format(name=named),
        _("Add it to the targets"),
        _("Go on without it"),
        other=_("Edit it"),
    )
    is_phone = named.startswith("+")  # it is often the number to call back
    try:
        return named if accepts(session, QuestionKind.OFFER, question, default=not is_phone) else ""
    except OtherAnswerError:
        return ask_text(_("What is wanted?"), named).strip()


def _ask_to_drop(session: Session, target: str, added: Sequence[str]) -> bool:
    """A short update often repeats no target. So Enter drops one only if another of its kind takes its place."""
    text = _("The text no longer names «{name}».").format(name=target)
    question = YesOrNo(f"{text} {_('Take it out of the targets?')}", _("Take it out"), _("Keep it wanted"))
    is_replaced = any(_classify(other) == _classify(target) for other in added)
    if accepts(session, QuestionKind.OFFER, question, default=is_replaced):
        return True
    notify(Notice(f"{text} {_('It stays wanted.')}", kind="target"))
    return False


def _classify(target: str) -> str:
    if target.startswith("+"):
        return "phone"
    return "person" if target.partition(" ")[0].isalpha() else "number"
