"""Corrects a record: works out which fields change, shows that to the officer, and signs it."""

from collections.abc import Collection, Mapping, Sequence

from keys.errors import UsageError
from keys.translatable import translatable
from node.app.core.interaction import can_ask, notify
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.forms.amounts import confirm_large_changes
from node.app.forms.questions import Answers, Question
from node.app.merging.list_edits import check_conflicts_answered, plain_field_names
from node.app.records.ended_alerts import keep_earlier_alerts_ended
from node.app.records.write import Target, check_named_fields, warn_of_plain_step, write_changes
from node.text.changes import change_lines
from node.text.labels import is_bookkeeping
from node.text.notices import Notice
from protocol.codec import Value
from protocol.schema import resolve, type_names, type_schema


def correct_record(
    session: Session,
    target: Target,
    changed: Mapping[str, Value],
    *,
    is_reviewed: bool = False,
    assigned: Collection[str] | None = None,
) -> WriteResult:
    """Sign a correction, in which None removes a field. From another agency's officer it is a proposal.

    First ask about amounts that change a hundredfold, and say what changes and who will read it. `is_reviewed` means
    that the caller has done both already. `assigned` is as for `write_changes`; by default the correction comes from a
    form, which edits lists and maps. Raises UsageError if nothing is left to sign, or a conflict must be settled first.
    """
    check_conflicts_answered(target, changed, plain_field_names(changed) if assigned is None else assigned)
    _check_field_names(target, changed)
    must_ask = can_ask() and not is_reviewed
    if not changed or (must_ask and not confirm_large_changes(target.values, changed)):
        raise UsageError("nothing was changed; nothing was written")
    if not is_reviewed:
        show_changes(target, changed)
        warn_of_plain_step(session, target)
    return write_correction(session, target, changed)


def write_correction(
    session: Session, target: Target, changed: Mapping[str, Value], *, assigned: Collection[str] | None = None
) -> WriteResult:
    """Do what `write_changes` does for an amendment. If it changes an alert's kind, what that has ended stays so."""
    if "kind" in changed:
        keep_earlier_alerts_ended(session, target)
    return write_changes(session, target, "amend", changed, assigned=assigned)


def _check_field_names(target: Target, changed: Mapping[str, Value]) -> None:
    """Raise UsageError for a field that the type lacks. If it is part of another field, say how to write that."""
    if target.type not in type_names():
        return
    properties = type_schema(target.type)["properties"]
    unknown = {name: value for name, value in changed.items() if name not in properties and value is not None}
    for name in unknown:
        paths = [
            f"{parent}[0].{name}" if "items" in schema else f"{parent}.{name}"
            for parent, schema in ((parent, resolve(properties[parent])) for parent in properties)
            if parent in target.values and name in resolve(schema.get("items", schema)).get("properties", {})
        ]
        if paths:
            hint = translatable("did you mean {names}?", names=", ".join(paths))
            raise UsageError("nothing was written: there is no field {name}", hint=hint, name=name)
    if unknown:
        check_named_fields(target.type, unknown, unknown)


def show_changes(target: Target, changed: Mapping[str, Value]) -> None:
    """Show each changed field before and after. Bookkeeping fields are left out, unless nothing else changes."""
    new_values = {name: value for name, value in changed.items() if not is_bookkeeping(name)} or changed
    old_values = {name: target.values.get(name) for name in new_values}
    for line in change_lines(old_values, new_values):
        notify(Notice(line))


def current_answers(type_name: str, fields: Mapping[str, Value], questions: Sequence[Question]) -> Answers:
    """Return a record's fields as answers to the questions of its form. The remaining fields are in `given`."""
    form_fields = {question.name.partition(".")[0] for question in questions}
    form_fields |= {"region"} if type_name == "seizure" else set()
    other_fields = {name: value for name, value in fields.items() if name not in form_fields}
    answers = Answers(type_name, given=other_fields, kept=False)
    names = {question.name for question in questions}
    for question in questions:
        value = _get_nested(fields, question.name)
        if question.name == "place" and type_name == "seizure":
            value = {name: fields[name] for name in ("region", "place") if name in fields}
        elif isinstance(value, dict):  # a part with a question of its own, such as a point's accuracy, is not repeated
            value = {part: inner for part, inner in value.items() if f"{question.name}.{part}" not in names}
        values = value if question.many and isinstance(value, list) else [] if value in (None, "", {}) else [value]
        answers.values[question.name] = list(values)
        answers.lines[question.name] = [*map(question.show, values)]
    return answers


def _get_nested(fields: Mapping[str, Value], dotted_name: str) -> Value:
    """Return the value at a name such as "window.from", or None if there is none."""
    nested: Value = dict(fields)
    for part in dotted_name.split("."):
        nested = nested.get(part) if isinstance(nested, dict) else None
    return nested


def changed_fields(before: Mapping[str, Value], after: Mapping[str, Value]) -> dict[str, Value]:
    """Return the fields that changed, with None for one that was removed."""
    changed = {name: value for name, value in after.items() if before.get(name) != value}
    changed |= dict.fromkeys(name for name in before if name not in after)
    # The form shows a value in its own words. Those must not replace the author's while the value is the same.
    return {name: value for name, value in changed.items() if name.removesuffix("_as_written") in changed}
