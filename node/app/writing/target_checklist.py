"""Settles whom an alert wants, by one checklist of its present targets and of all that its text names.

Nothing is read from a negation. Where a new plate or person may stand for an earlier one, the writer must say so.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from keys.errors import UsageError
from ledger.records.field_values import names
from ledger.search.language.targets import read_target
from ledger.search.named_targets import list_named_targets, list_wanted
from ledger.search.wanted_list import is_meant_target
from node.app.core.interaction import tick
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.findings import tell_findings
from node.app.writing.gate.alert_targets import is_named, to_wanted_alert, wanted_now
from node.app.writing.gate.kept_targets import (
    TARGETS_MAX,
    keep_unseen_targets,
    list_omitted_targets,
    list_updated_alerts,
    with_dropped,
)
from node.app.writing.read import check_named_fields, with_assigned
from node.app.writing.shown import notify_once
from node.app.writing.stale_texts import offer_corrected_texts
from node.app.writing.target import shown_target
from node.app.writing.target_meanings import explain_targets
from node.text.checklist import Checklist, ChecklistRow
from node.text.i18n import _
from node.text.notices import Notice
from node.text.targets import describe_target
from protocol.codec import Value
from protocol.field_meanings import texts_holding
lazy from node.app.writing.other_targets import list_other_names

_PART_OF_NAME: Final = re.compile(r"[^\W\d]\D{2}")  # even "Li Bo" has this, but a plate such as 01A111BC does not
_REPLACEABLE_KINDS: Final = ("plate", "person")


@dataclass(frozen=True, slots=True)
class _Earlier:
    """What an update or a correction replaces."""

    fields: Mapping[str, Value]
    targets: Sequence[str]  # as they were written, or as the text of an alert without targets names them
    omitted: Sequence[str] = ()  # by an update's own list
    is_hidden: bool = False  # it is marked, and the writer has given no purpose


def settle_targets(session: Session, alert: RecordChange) -> RecordChange:
    """Return a new alert, an update or a correction with the targets that its writer ticks.

    A script gets the targets that it gives and those that it omits, and is told what only the text names.
    """
    earlier = _load_earlier(session, alert)
    if earlier.is_hidden and session.is_answering and not alert.position and _brings_others(alert, earlier):
        earlier = _open_marked(session, alert, earlier)
    if alert.position or earlier.is_hidden or not session.is_answering:
        alert = keep_unseen_targets(session, alert, earlier.omitted, is_hidden=earlier.is_hidden)
        earlier = replace(earlier, omitted=())
    if not alert.position:
        alert = _ask(session, alert, earlier)
        if not (alert.step or earlier.is_hidden):  # the write path does this for every correction
            alert = offer_corrected_texts(session, alert, earlier.fields)
    return replace(alert, has_settled_targets=True)


def _load_earlier(session: Session, alert: RecordChange) -> _Earlier:
    if alert.target is not None:
        return _Earlier(alert.before, names(alert.before.get("targets")) or list_wanted(to_wanted_alert(alert.before)))
    updated = list_updated_alerts(session, alert) if alert.fields.get("kind") == "update" else ()
    wanted = (wanted_now(one, if_in_force=True) for one in updated)
    return _Earlier(
        updated[0].values if updated else {},
        [target for one in wanted for target in one.targets or list_wanted(one)],
        list_omitted_targets(session, alert, updated) if updated else (),
        is_hidden=any(one.marked for one in updated) and not session.purpose(),
    )


def _brings_others(update: RecordChange, earlier: _Earlier) -> bool:
    given = [target for target in names(update.fields.get("targets")) if target not in earlier.targets]
    return any(map(_list_kinds, (*given, *_list_named(update, earlier))))


def _open_marked(session: Session, update: RecordChange, earlier: _Earlier) -> _Earlier:
    """Ask for a purpose, so that she can say which targets stay. Without one they all do, and the update gets out."""
    try:
        for alert in list_updated_alerts(session, update):
            shown_target(session, id_=alert.record.hex())  # which logs the reading
    except UsageError:
        return earlier
    return replace(earlier, is_hidden=False)


def _ask(session: Session, alert: RecordChange, earlier: _Earlier) -> RecordChange:
    targets = names(alert.after.get("targets"))
    unseen = [target for target in targets if earlier.is_hidden and target in earlier.targets]
    rows = _list_rows(alert, [target for target in targets if target not in unseen], earlier)
    if not alert.step and any(row.is_ticked is not False and _PART_OF_NAME.search(row.text) for row in rows):
        wanted = [
            row.text for row in rows if row.is_ticked is not False and (session.is_answering or row.text in targets)
        ]
        rows += list_other_names(session, alert, wanted)
    if not session.is_answering:
        notify_once(session, _tell_script(alert, earlier))
        return alert
    is_addition = alert.after.get("kind") == "update" and not earlier.targets  # to another agency's alert
    if_empty = _("Tick or add one at least: an alert without targets wants all that its text names.")
    checklist = Checklist(
        _("Who and what is wanted"),
        rows[: TARGETS_MAX - len(unseen)],
        if_empty if rows and not (unseen or is_addition) else "",
    )
    is_update = not alert.step and alert.after.get("kind") == "update"
    is_as_given = {*unseen, *checklist.ticked} == {*targets} and all(row.note in ("", _note_declined()) for row in rows)
    has_given_none = is_update and not alert.names.targets and {*targets} <= {*earlier.targets}
    texts = tick(checklist._replace(needs_answer=not is_as_given or (has_given_none and bool(rows))))
    tell_findings(session, [*explain_targets({row.text for row in rows}, texts)])
    if is_update and not earlier.is_hidden:
        texts = _ask_what_stays(rows, texts, earlier)
    unticked = [row for row in rows if row.text not in texts]
    # A marked alert loses a target that she herself has unticked, but none whose row merely began without a tick.
    unseen = [target for target in unseen if not is_named(target, [row.text for row in unticked if row.is_ticked])]
    ticked: list[Value] = [*dict.fromkeys([*unseen, *texts])]
    check_named_fields("alert", {"targets": ticked}, ["targets"] if ticked else [])
    if not alert.step and unticked:
        alert = with_dropped(alert, [row.text for row in unticked])
    return alert if {*unseen, *texts} == {*targets} or not ticked else with_assigned(alert, {"targets": ticked})


def _ask_what_stays(rows: Sequence[ChecklistRow], texts: Sequence[str], earlier: _Earlier) -> list[str]:
    """Return the ticked texts, after a question about each earlier one for which a row that she has added may stand."""
    proposed = {row.text for row in rows}
    has_only_edited = len(texts) <= sum(row.is_ticked is not False for row in rows) and proposed.difference(texts)
    new_kinds = {kind for text in texts if text not in proposed for kind in _list_kinds(text)}
    unasked = [row.text for row in rows if row.is_ticked and row.text in texts and is_named(row.text, earlier.targets)]
    doubtful = [ChecklistRow(text, None) for text in unasked if new_kinds & _list_kinds(text)]
    if has_only_edited or not doubtful:
        return [*texts]
    staying = tick(Checklist(_("Do the earlier ones stay wanted?"), doubtful, may_add=False))
    return [*(text for text in texts if all(text != row.text for row in doubtful)), *staying]


def _list_rows(alert: RecordChange, targets: Sequence[str], earlier: _Earlier) -> list[ChecklistRow]:
    """Return the earlier targets first, then the new ones, then what only the text names."""
    named, named_before = _list_named(alert, earlier), [] if earlier.is_hidden else _list_in_text(earlier.fields)
    known = () if earlier.is_hidden else earlier.targets
    kept = [*earlier.omitted, *(targets or _list_still_wanted(alert, known))]
    in_text = [_text_row(name, named_before) for name in named if not is_meant_target(name, kept)]
    if not kept and not any(row.is_ticked for row in in_text):  # without targets, it would want them all the same
        in_text = [row._replace(is_ticked=True) for row in in_text]
    new = [row.text for row in in_text if row.is_ticked]
    new += () if alert.step else (target for target in kept if not is_named(target, known))
    new_kinds = {kind for target in new for kind in _list_kinds(target)}
    rows = []
    for target in kept:
        if target in earlier.omitted or (is_named(target, known) and new_kinds & _list_kinds(target)):
            rows.append(ChecklistRow(target, None, _("wanted so far")))
        elif _is_among(target, named_before) and not _is_among(target, named):
            rows.append(ChecklistRow(target, is_ticked=True, note=_("no longer in the text")))
        else:
            rows.append(ChecklistRow(target, is_ticked=True))
    return rows + in_text


def _list_still_wanted(alert: RecordChange, known: Sequence[str]) -> list[str]:
    """Return what an alert has wanted by its text alone, unless the change takes its targets away."""
    return [] if alert.alters("targets") and alert.step else [*known]


def _text_row(name: str, named_before: Sequence[str]) -> ChecklistRow:
    if is_meant_target(name, named_before):
        return ChecklistRow(name, is_ticked=False, note=_note_declined())
    doubt = describe_target(name).doubt
    is_phone = name.startswith("+")  # it is often the number to call back
    return ChecklistRow(name, not (doubt or is_phone), ". ".join(filter(None, (_("named in the text"), doubt))))


def _note_declined() -> str:
    return _("named in the earlier text too")


def _tell_script(alert: RecordChange, earlier: _Earlier) -> list[Notice]:
    targets, named = names(alert.after.get("targets")), _list_named(alert, earlier)
    if not targets or earlier.is_hidden:
        return []
    named_before, notices = _list_in_text(earlier.fields), []
    if others := [name for name in named if not is_meant_target(name, [*targets, *named_before])]:
        text = _("Only in the text, and so only possibly wanted: {names}")
        notices.append(Notice(text.format(names=", ".join(others)), kind="target"))
    for target in (one for one in targets if _is_among(one, named_before) and not _is_among(one, named)):
        text = _("The text no longer names «{name}».").format(name=target)
        notices.append(Notice(f"{text} {_('It stays wanted.')}", kind="target"))
    return notices


def _list_named(alert: RecordChange, earlier: _Earlier) -> list[str]:
    """Return what an alert's text names. Of a marked alert without a purpose, that is only the writer's own text."""
    hidden = earlier.fields if earlier.is_hidden else {}
    return _list_in_text({name: value for name, value in alert.after.items() if value != hidden.get(name)})


def _list_in_text(alert: Mapping[str, Value]) -> list[str]:
    return list_named_targets("; ".join(text for _field, text in texts_holding(alert, "prose")), [])


def _is_among(target: str, named: Sequence[str]) -> bool:
    return any(is_meant_target(name, [target]) for name in named)


def _list_kinds(target: str) -> set[str]:
    """Return whether a target names a plate, a person or both."""
    reading = read_target(target)
    kinds = {*(number.kind for number in reading.numbers), *("person" for _person in reading.persons)}
    return kinds.intersection(_REPLACEABLE_KINDS)
