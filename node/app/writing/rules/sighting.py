"""The rules for what is written on an alert from the road: a sighting, and an urgent comment."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.field_values import time_ms
from ledger.search.language.target_parts import list_target_choices
from ledger.search.wanted_list import is_meant_target, read_sought
from node.api.calls.search import SearchMatch
from node.app.core.interaction import QuestionKind, Unranked, can_ask, choose, notify
from node.app.core.session import Session
from node.app.reading.discreet_search import open_search_for_writing
from node.app.subjects.identity import read_subject
from node.app.subjects.wanted import load_readable_wanted, load_wanted
from node.app.writing.change import RecordChange
from node.app.writing.ended_alerts import find_latest_update
from node.app.writing.findings import RuleFinding
from node.app.writing.namesakes import as_doubtful, identify_person
from node.app.writing.read import read_step
from node.app.writing.rules.replaced_alert import is_protected_alike
from node.app.writing.target import Target, target_of
from node.text.i18n import _
from node.text.labels import label, value_text
from node.text.notices import Notice
from node.text.record_state import sender_name
from protocol.codec import Value
from protocol.zone import local

_CLOCK_SLACK_MS: Final = 10 * 60_000  # by which a camera's clock may be ahead of the node's
_SAME_STOP_MS: Final = 60 * 60_000  # within which two reports of one target are taken to be of one stop


def check_sighting(session: Session, step: RecordChange, alert: Target, now_ms: int) -> Iterator[RuleFinding]:
    if update := find_latest_update(session, alert):
        yield from _check_against_update(step, alert, update)
    yield from _warn_if_ended(update or alert)
    seen_ms = time_ms(step.fields.get("seen_at"))
    if seen_ms is not None and seen_ms > now_ms + _CLOCK_SLACK_MS:
        time = value_text(step.fields["seen_at"])
        text = _("{field}: {time} is in the future").format(field=label("seen_at"), time=time)
        yield RuleFinding(Notice(text, is_alarm=True), QuestionKind.VALUE)
    # Whether a marked alert wants a plate is part of its content.
    typed, targets = step.fields.get("target"), [] if alert.marked else alert.all_targets
    if typed and targets and not is_meant_target(str(typed), targets):
        text = _("{target} is not among the targets of alert {id}").format(target=typed, id=alert.short)
        yield RuleFinding(Notice(text, is_alarm=True), QuestionKind.READING)


def _check_against_update(step: RecordChange, alert: Target, update: Target) -> Iterator[RuleFinding]:
    """Ask about a report on a replaced alert that may get a withdrawn target, or other readers than the update has."""
    may_have_other_targets = alert.marked or update.marked or alert.all_targets != update.all_targets
    if (may_have_other_targets and not step.fields.get("target")) or not is_protected_alike(alert, update):
        text = _("alert {id} was replaced; report to its update {update}").format(id=alert.short, update=update.short)
        yield RuleFinding(Notice(text, is_alarm=True, kind="not_in_force"), QuestionKind.READING)


def redirect_sighting(session: Session, step: RecordChange, alert: Target) -> RecordChange:
    """Return a report on a replaced alert as one on its update, if that is better protected.

    A camera's list may be a moment old. Its report must neither be lost, nor tell those whom the update has left out.
    """
    update = find_latest_update(session, alert)
    if update is None or is_protected_alike(alert, update) or not update.is_as_protected_as(alert):
        return step
    target = step.fields.get("target") or _choose_target(session, alert)
    text = _("Alert {id} was replaced, so this report goes to its update {update}.")
    notify(Notice(text.format(id=alert.short, update=update.short), records=(update.record.hex(),)))
    fields = {**step.fields, "target": target} if target else step.fields
    return replace(read_step(session, update, step.step, fields), typed=step.typed, position=step.position)


def check_urgent_comment(alert: Target, agency: str) -> Iterator[RuleFinding]:
    if agency == alert.agency:
        yield from _warn_if_ended(alert)
        if alert.cause == "replaced" and alert.mine is not None:
            text = _("Readers who were added by an update cannot read this. Comment on the update that is in force.")
            yield RuleFinding(
                Notice(text, f"hamkor show {alert.short}", is_alarm=True), QuestionKind.FACT, _("Send it?")
            )
        return
    error = UsageError("only {agency}, which sent the alert, can flag a comment as urgent", agency=alert.agency)
    yield RuleFinding.refusal(error)


def complete_sighting(session: Session, step: RecordChange, alert: Target, now_ms: int) -> RecordChange:
    """Return a sighting with its time and its target. Raises UsageError if nobody can say which target is meant."""
    fields: dict[str, Value] = {"seen_at": local(now_ms).isoformat(timespec="seconds"), **step.fields}
    if "target" in fields:
        fields["target"] = _spell_target(str(fields["target"]))
        if fields.get("outcome") == "stopped" and not step.has_settled_targets:
            fields = _tell_namesakes_apart(session, step, alert, fields)
    elif target := _choose_target(session, alert):
        fields["target"] = target
    completed = read_step(session, alert, step.step, fields)
    return replace(step, fields=completed.fields, draft=completed.draft)


def _tell_namesakes_apart(
    session: Session, step: RecordChange, alert: Target, fields: dict[str, Value]
) -> dict[str, Value]:
    """Return the fields of a stop with each name narrowed down to one wanted person, or else as a doubtful report.

    Whoever has read an alert has chosen its people. Of a marked one she may know only that it wants that name.
    """
    typed_names = [value for value in read_sought(str(fields["target"])) if value.kind == "name"]
    if not typed_names:
        return fields
    is_unread = bool(alert.marked) and not session.purpose()
    with open_search_for_writing(session, is_secret=step.is_sealed) as search:
        load = load_wanted if is_unread else load_readable_wanted
        loaded = load(search, typed_names, is_secret=step.is_sealed)
    for typed in typed_names:
        people = loaded.list_people(typed)
        own_people = [person for person in people if person.alert_id == alert.record.hex()]
        name = identify_person(session, typed.value, people if is_unread and own_people else own_people)
        if name is None:
            return as_doubtful(session, typed.value, fields)
        if own_people and not is_meant_target(name, [person.text for person in own_people]):
            others = {person.alert_id[:7] for person in people if is_meant_target(name, [person.text])}
            raise _other_person_error(alert, name, sorted(others))
        fields["target"] = str(fields["target"]).replace(typed.value, name)
    return fields


def _other_person_error(alert: Target, name: str, wanting_ids: Sequence[str]) -> UsageError:
    if not wanting_ids:
        return UsageError("alert {id} wants another person of that name; nothing was written", id=alert.short)
    return UsageError(
        "{name} is WANTED, but by alert {id}; nothing was written. Search for that name and year, and report there",
        name=name,
        id=", ".join(wanting_ids),
    )


def name_untold_alerts(session: Session, stops: Sequence[RecordChange]) -> Iterator[Notice]:
    """Name the other alerts that want a target whose stop was reported to only one."""
    stop, alert = stops[0], stops[0].target
    if len(stops) > 1 or alert is None or alert.cause or (alert.marked and not session.purpose()):
        return
    target, stop_ms = str(stop.fields.get("target", "")), time_ms(stop.fields.get("seen_at")) or 0
    sought = read_sought(target)
    with open_search_for_writing(session, is_secret=stop.is_sealed) as search:
        wanting = load_wanted(search, sought, is_secret=stop.is_sealed).compare(sought)
    text = _("Alert {id} from {unit} wants it too, and this report does not go there.")
    for row, match in wanting:
        if row["id"] != alert.record.hex() and not (match.doubt or _has_same_stop(row, target, stop_ms)):
            command = f"hamkor alert sighting {row['short']} stopped"
            yield Notice(
                text.format(id=row["short"], unit=sender_name(row)),
                command=command,
                is_alarm=True,
                records=(row["id"],),
            )


def _has_same_stop(alert: SearchMatch, target: str, stop_ms: int) -> bool:
    """Return whether an alert has been told of this stop, and not only of an old one or of another target's."""
    recent = (stop for stop in alert.get("stops", ()) if abs(stop["time_ms"] - stop_ms) <= _SAME_STOP_MS)
    return any(is_meant_target(target, [stop["target"]]) for stop in recent)


def _spell_target(typed: str) -> str:
    """Return a bare plate or phone in the form in which records have it, and anything else as it was typed."""
    subject = read_subject(typed)
    return typed if subject is None or subject.person is not None else subject.text


def _choose_target(session: Session, alert: Target) -> str:
    """Return an alert's only target, or the one that the person chooses; "" if it has none."""
    is_shown = not alert.marked or bool(session.purpose())
    if alert.marked:
        alert = target_of(session, alert.record.hex(), content=True)  # which logs the reading
    may_choose = is_shown and can_ask()
    text = str(alert.values.get("instruction", "")) if may_choose and session.is_answering else ""
    targets = list_target_choices(alert.all_targets, text)
    if len(targets) <= 1:
        if targets and may_choose:
            notify(Notice(f"{label('target')}: {targets[0]}"))
        return "".join(targets)
    if may_choose:
        return targets[choose(_("Which target?"), Unranked(targets))]
    raise UsageError(
        "alert {id} has several targets; say which one was seen",
        id=alert.short,
        hint=translatable("to list them: {command}", command=f"hamkor show {alert.short}"),
    )


def _warn_if_ended(alert: Target) -> Iterator[RuleFinding]:
    """Warn, and do not refuse: what an officer saw is worth recording even when nobody looks for it any more."""
    if alert.cause or alert.values.get("kind") == "cancel":
        text = _("alert {id} is not in force, so this may reach nobody at once").format(id=alert.short)
        yield RuleFinding(Notice(text, is_alarm=True, kind="not_in_force"))
