"""Puts into words what a change does to its record."""

from collections.abc import Mapping
from typing import Final

from ledger.records.field_values import request_kind
from ledger.records.qualifiers import with_qualifiers
from node.app.core.interaction import can_ask, notify
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.target import Target
from node.text.changes import change_lines
from node.text.i18n import _, noted
from node.text.labels import is_bookkeeping, label, sighting_title, step_label, type_label
from node.text.notices import Notice
from protocol.codec import Value

_DEEDS: Final = {  # the steps whose label is a verb in English, and cannot follow "Signed:"
    "give": noted("handover of the exhibit"),
    "take": noted("receipt of the exhibit"),
    "accept": noted("acceptance of the proposal"),
    "decline": noted("rejection of the proposal"),
    "refuse": noted("refusal"),
    "move": noted("move of the equipment"),
}


def name_change(change: RecordChange) -> str:
    """Return what to call a change. That quotes none of its text."""
    if change.step == "sighting":
        return sighting_title(change.fields)
    if "undo" in change.fields:
        return _("restoration")
    if change.step and change.type == "case" and change.assigned.get("status") == "closed":
        return _("conclusion of the case")
    if change.step:
        return _(_DEEDS[change.step]) if change.step in _DEEDS else step_label(change.step)
    if change.type == "alert" and change.after.get("kind") == "cancel":
        return _("the alert is cancelled")
    return _("task") if change.type == "rfi" and request_kind(change.after) == "task" else type_label(change.type)


def describe_difference(session: Session, target: Target, values: Mapping[str, Value]) -> list[str]:
    """Return a line for each changed field. Bookkeeping fields are left out, unless nothing else changes.

    Of a marked record, only the fields are named unless the officer has given a purpose.
    """
    new_values = {name: value for name, value in values.items() if not is_bookkeeping(name)} or values
    if target.marked and not session.purpose():
        return [_("changed: {fields}").format(fields=", ".join(map(label, new_values)))]
    before, after = with_qualifiers(target.values), with_qualifiers({**target.values, **values})
    return [*change_lines(before, {name: after[name] for name in new_values})]


def show_difference(session: Session, target: Target, values: Mapping[str, Value]) -> None:
    """Show what the answers in a form would change. Before signing, only what differs from this is shown."""
    for line in describe_difference(session, target, values):
        notify(Notice(line, is_detail=True))
        session.writing.shown.add(line)


def warn_of_plain_step(session: Session, target: Target) -> None:
    """Tell a person, before they decide to sign, that every agency reads a step on an unsealed record."""
    if target.mine is None and can_ask():
        session.writing.readers_shown = _("Every agency will read it.")
        notify(Notice(session.writing.readers_shown, is_detail=True))
