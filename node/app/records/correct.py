"""Turns a record into the answers of its form, and the edited answers into the fields that change."""

from collections.abc import Mapping, Sequence

from keys.errors import UsageError
from ledger.records.qualifiers import AS_WRITTEN, list_requalified, split_tag, with_qualifiers
from node.app.core.named_marks import list_edited_parts
from node.app.core.session import Session
from node.app.forms.questions import Answers, Question
from node.app.merging.list_edits import plain_field_names
from node.app.writing.change import RecordChange
from node.app.writing.read import read_correction
from node.app.writing.target import Target
from protocol.codec import Value
from protocol.own_fields import OWN


def read_form_correction(session: Session, target: Target, changed: Mapping[str, Value]) -> RecordChange:
    """Return the correction that a form makes. It edits lists and maps, and does not set them. Raises UsageError."""
    if not changed:
        raise UsageError("nothing was changed; nothing was written")
    correction = read_correction(session, target, changed, assigned=plain_field_names(changed))
    correction.named_mark_parts = list_edited_parts(target.values, changed)
    return correction


def current_answers(type_name: str, fields: Mapping[str, Value], questions: Sequence[Question]) -> Answers:
    """Return a record's fields as answers to the questions of its form. The remaining fields are in `given`."""
    form_fields = {question.name.partition(".")[0] for question in questions}
    form_fields |= {"region"} if type_name == "seizure" else set()
    other_fields = {name: value for name, value in fields.items() if name not in form_fields}
    for name in form_fields:  # a qualifier is edited with its value, and must not outlast it
        if split_tag(other_fields.get(name + AS_WRITTEN))[1]:
            del other_fields[name + AS_WRITTEN]
    fields = with_qualifiers(fields)
    answers = Answers(type_name, given=other_fields, kept=False)
    names = {question.name for question in questions}
    for question in questions:
        value = _get_nested(fields, question.name)
        if question.name == "place" and type_name == "seizure":
            value = {name: fields[name] for name in ("region", "place") if name in fields}
        elif question.name == OWN and isinstance(value, dict):
            value = [{own_label: text} for own_label, text in value.items()]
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
    for name in list_requalified(before, after):
        changed |= {name: after[name], name + AS_WRITTEN: after.get(name + AS_WRITTEN)}
    # The form shows a value in its own words. Those must not replace the author's while the value is the same.
    return {name: value for name, value in changed.items() if name.removesuffix(AS_WRITTEN) in changed}
