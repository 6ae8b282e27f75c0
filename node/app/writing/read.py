"""Reads typed words into the values that will be signed, and checks them against their type's schema.

Words are read here once. Whatever follows sees only the values in the `RecordChange`.
"""

import re
from collections.abc import Callable, Collection, Container, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Final

from keys.errors import FormatError, UsageError
from keys.translatable import translatable
from ledger.records.amendments import RESPONSE_STEPS
from ledger.records.document import FIELD, RETRACTED, REVIEWED, Operation, changes
from ledger.records.handling import handling_level
from ledger.records.imported import EDITION
from ledger.records.qualifiers import AS_WRITTEN
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import choose, notify
from node.app.core.named_marks import list_assigned_parts
from node.app.core.plain_text_rules import Readers, check_stated_recipients
from node.app.core.session import Session
from node.app.forms.ledger_names import LedgerNames
from node.app.forms.normalize import derive, fill_step, fit, record_filler
from node.app.forms.value_readers import move_words_to_text
from node.app.forms.words_beside import follow_corrected_values
from node.app.merging.list_edits import check_conflicts_answered, fields_to_check, requalify, with_words
from node.app.reading.record_ids import whole_ids
from node.app.writing.addressees import expand_every_unit
from node.app.writing.change import RecordChange, apply_step
from node.app.writing.target import Target
from node.system.clock import wall_ms
from node.text.field_problems import problem_message, typing_advice
from node.text.i18n import _, translate
from node.text.labels import type_label
from node.text.notices import Notice
from node.text.prompter import shows_codes
from protocol.body import CORRECTING_STEPS, encode_record, encode_step, parse_step
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.frame import Draft
from protocol.schema import Problem, record_problems, resolve, step_problems, type_names, type_schema
lazy from node.app.forms.kept_values import with_kept_values

_COMPARED_STEPS: Final = (
    "give",
    "result",
    "account",
)  # with the corrections of an exhibit that they saw (SPEC.md 11.4)
_SEEING_STEPS: Final = (
    *CORRECTING_STEPS,
    "retract",
    "review",
    *_COMPARED_STEPS,
)  # these and removals state `saw`
_OWN_COMMANDS: Final = {"tags": "tag", "links": "link"}  # a new record has them as fields, but later they are steps


def read_record(
    session: Session, type_name: str, fields: Mapping[str, Value], *, readers: Readers = None
) -> RecordChange:
    """Return a new record. It is sealed if `readers` or its handling say so. Raises UsageError."""
    return read_records(session, type_name, [("", fields)], readers)[0]


def read_records(
    session: Session, type_name: str, records: Sequence[tuple[str, Mapping[str, Value]]], readers: Readers = None
) -> list[RecordChange]:
    """Do `read_record` for each (position in a file, fields). In a file, words such as «вчера» mean nothing."""
    is_typed = not any(position for position, _fields in records)
    fill = record_filler(type_name, session.officer, wall_ms(), choose, typed=is_typed)
    new_records, ledger_names = list[RecordChange](), LedgerNames(session)

    def read(fields: Mapping[str, Value]) -> dict[str, Value]:
        return fill(ledger_names.read(type_name, expand_every_unit(session, type_name, fields)))

    for position, typed_fields in records:
        try:
            check_stated_recipients(typed_fields, readers)
            filled = _read_fields(session, type_name, typed_fields, read)
        except UsageError:
            if position:
                notify(Notice(f"{position}:"))
            raise
        filled = whole_ids(session, type_name, filled)
        check(record_problems(type_name, filled), type_name, position)
        try:
            draft = "record", encode_record(type_name, filled), ()
        except FormatError as error:
            if not position:
                raise UsageError(error.told) from None
            raise FormatError("{where}: {why}; nothing was written", where=position, why=error) from None
        new_records.append(
            RecordChange(type_name, filled, draft, filled, readers=readers, typed=typed_fields, position=position)
        )
    return new_records


def _read_fields(
    session: Session,
    type_name: str,
    typed: Mapping[str, Value],
    read: Callable[[Mapping[str, Value]], dict[str, Value]],
) -> dict[str, Value]:
    """Do `read`. If nobody is there to correct a seizure's phone or plate, that goes into its text as written."""
    if type_name != "seizure" or session.is_answering:
        return read(typed)
    with suppress(UsageError):
        if not record_problems(type_name, filled := read(typed)):
            return filled
    fields, kept_lines = with_kept_values(type_name, typed, wall_ms(), only_numbers=True)
    filled = read(fields if kept_lines else typed)
    for line in kept_lines:
        text = _("Not understood, and kept as written in the description: {text}").format(text=line)
        notify(Notice(text, is_alarm=True, kind="target"))
    return filled


def read_step(
    session: Session, target: Target, step: str, fields: Mapping[str, Value], refs: tuple[EntryId, ...] = ()
) -> RecordChange:
    """Return a step on a record. By default it names all that it replaces or answers. Raises UsageError."""
    draft = step_draft(target, step, LedgerNames(session).read(target.type, fields, step=step), refs)
    return replace(apply_step(target, draft, session.key[1].agency), typed=fields)


def read_steps(
    session: Session, target: Target, step: str, entries: Sequence[tuple[str, Mapping[str, Value]]]
) -> list[RecordChange]:
    """Do `read_step` for each (position in a file, fields)."""
    agency, ledger_names, steps = session.key[1].agency, LedgerNames(session), list[RecordChange]()
    for position, fields in entries:
        draft = step_draft(target, step, ledger_names.read(target.type, fields, step=step), position=position)
        steps.append(replace(apply_step(target, draft, agency, position), typed=fields))
    return steps


def step_draft(
    target: Target, step: str, fields: Mapping[str, Value], refs: tuple[EntryId, ...] = (), position: str = ""
) -> Draft:
    """Fit a step to its schema and encode it. Raises UsageError."""
    filled = fill_step(target.type, step, fields, wall_ms())
    check(step_problems(target.type, step, filled), f"{target.type} {step}", position)
    return _encode_step(target, step, filled, refs)


def with_filled_fields(step: RecordChange, filled: Mapping[str, Value]) -> RecordChange:
    """Return a step with the fields that its type's rules fill in. Its words are not read again."""
    assert step.target is not None, "a step has a record"
    fields = {**step.fields, **filled}
    return replace(step, fields=fields, draft=_encode_step(step.target, step.step, fields))


def with_record_fields(record: RecordChange, fields: Mapping[str, Value]) -> RecordChange:
    """Return a new record with these fields instead of its own. They are not read as words. Raises UsageError."""
    kind, _body, refs = record.draft
    with as_usage_error():
        return replace(record, fields=fields, after=fields, draft=(kind, encode_record(record.type, fields), refs))


def with_assigned(change: RecordChange, values: Mapping[str, Value]) -> RecordChange:
    """Return a new record or a correction that sets these values too. They are not read as words."""
    if change.target is None:
        return with_record_fields(change, {**change.fields, **values})
    kind, body, refs = change.draft
    fields: dict[str, Value] = {**change.fields, "set": {**change.assigned, **values}}
    body = encode_step(change.target.record, change.step, fields, parse_step(body).saw)
    return replace(change, fields=fields, after={**change.after, **values}, draft=(kind, body, refs))


def in_edition(step: RecordChange, edition: str) -> RecordChange:
    """Return a step that names the command which has signed it together with others (SPEC.md 10.1)."""
    kind, body, refs = step.draft
    parsed = parse_step(body)
    fields = {**step.fields, EDITION: edition}
    with as_usage_error():
        return replace(
            step, fields=fields, draft=(kind, encode_step(parsed.record, step.step, fields, parsed.saw), refs)
        )


def _encode_step(target: Target, step: str, fields: Mapping[str, Value], refs: tuple[EntryId, ...] = ()) -> Draft:
    """Encode a step. One that replaces values says what its writer saw (SPEC.md 10.1)."""
    replaces = step in _SEEING_STEPS or (step != "end" and not fields.keys().isdisjoint(("remove", "detach", "undo")))
    with as_usage_error():
        body = encode_step(target.record, step, fields, target.saw if replaces else None)
    return "step", body, refs or _list_refs(target, step, fields)


def _list_refs(target: Target, step: str, fields: Mapping[str, Value]) -> tuple[EntryId, ...]:
    """Return the record, the steps that this one answers or follows, and those whose values it replaces."""
    answered = target.amendments if step in RESPONSE_STEPS else target.to_name.get(step, ())
    if (proposal := fields.get("proposal")) in target.proposals:
        answered = [str(proposal)]
    new_values = changes(Operation(EntryId(b""), b"", "", 0, step, fields))
    replaced = [slot for slot, value in new_values if value is None or slot.startswith((FIELD, RETRACTED, REVIEWED))]
    if step in _COMPARED_STEPS:
        replaced += [FIELD + "seal_no", FIELD + "net_mass_g"]
    if step == "end" and "cause" in fields:  # so that a change which its writer did not see is noticed
        replaced += sorted(slot for slot in target.live if slot.startswith((FIELD, RETRACTED)))
    return target.refs(replaced, *answered)


def read_correction(
    session: Session,
    target: Target,
    changed: Mapping[str, Value],
    *,
    proposal: str = "",
    assigned: Collection[str] | None = None,
) -> RecordChange:
    """Return the step that sets these fields, or with `proposal` accepts them. None removes a field. Raises UsageError.

    If some new values are edited copies of the old ones, `assigned` names the fields and the parts of fields that were
    set outright. A conflict in any other part is then an error. A field that keeps its value is left out of the step.
    """
    check_conflicts_answered(target, changed, changed if assigned is None else assigned)
    values = dict(changed)
    if target.type in type_names():
        _check_field_names(target, changed)
        fitted = fit(type_schema(target.type), _read_names(session, target, changed), wall_ms(), earlier=target.values)
        values |= whole_ids(session, target.type, derive(target.type, fitted))
    if not target.is_masked and "narrative" not in target.conflicting:
        values |= follow_corrected_values(target.values, values)
    given_values = dict(values)
    if not proposal and not target.is_masked:
        values = _leave_out_unchanged(target, values, changed)
    if target.type in type_names():
        values = with_words(target, values)
        values |= requalify(target, given_values, values, assigned or ())
        check_named_fields(target.type, fields_to_check(target, values), values)
    step, fields = ("accept", {"proposal": proposal}) if proposal else ("amend", {})
    correction = apply_step(target, _encode_step(target, step, {"set": values, **fields}), session.key[1].agency)
    correction.named_mark_parts, correction.typed = list_assigned_parts(changed, assigned), changed
    return correction


def _read_names(session: Session, target: Target, changed: Mapping[str, Value]) -> Mapping[str, Value]:
    """Return the fields that a correction sets, with codes in place of titles, and plates without other words."""
    typed = expand_every_unit(
        session, target.type, {name: value for name, value in changed.items() if value is not None}
    )
    typed = LedgerNames(session).read(target.type, typed, earlier=target.values)
    if "narrative" in changed:
        return move_words_to_text(type_schema(target.type), typed)
    if target.is_masked or "narrative" in target.conflicting:  # a new text would replace one that was not seen
        return typed
    return move_words_to_text(type_schema(target.type), typed, target.values.get("narrative"))


def _leave_out_unchanged(target: Target, values: Mapping[str, Value], typed: Container[str]) -> dict[str, Value]:
    """Return the values that differ from the record's or settle a conflict. Original words follow their field."""

    def is_changed(name: str) -> bool:
        main = name.removesuffix(AS_WRITTEN)
        if main != name and main in values and (name not in typed or is_changed(main)):
            return is_changed(main)
        if name == "handling" and handling_level(values[name]) != target.marked:
            return True  # after concurrent corrections, the strictest side's mark holds even if the merge has lost it
        return name in target.conflicting or values[name] != target.values.get(name)

    return {name: value for name, value in values.items() if is_changed(name)}


def _check_field_names(target: Target, changed: Mapping[str, Value]) -> None:
    """Raise UsageError for a field that is part of another, or that has its own command, and say what to type."""
    properties = type_schema(target.type)["properties"]
    for name, value in changed.items():
        if name in _OWN_COMMANDS and (value is not None or name not in target.values):
            hint = translatable("see: hamkor {command} --help", command=_OWN_COMMANDS[name])
            raise UsageError("tags and links are added and removed one by one; nothing was written", hint=hint)
        if name in properties or value is None:
            continue
        if paths := _list_paths_to_part(target, name):
            hint = translatable("did you mean {names}?", names=", ".join(paths))
            raise UsageError("nothing was written: there is no field {name}", hint=hint, name=name)
    for name in changed.keys() - properties.keys() - target.values.keys() - target.conflicting.keys():
        check_named_fields(target.type, {name: ""}, [name])  # also if it is to be removed: its name is mistyped


def _list_paths_to_part(target: Target, name: str) -> list[str]:
    """Return where a record's fields have a part of this name, such as "items[0].amount" for "amount"."""
    paths = []
    for parent, parent_schema in type_schema(target.type)["properties"].items():
        schema = resolve(parent_schema)
        parts = resolve(schema.get("items", schema)).get("properties", {})
        if parent in target.values and name in parts:
            paths.append(f"{parent}[0].{name}" if "items" in schema else f"{parent}.{name}")
    return paths


def check(problems: Sequence[Problem], what: str, position: str = "") -> None:
    """Show each problem, then raise UsageError if there are any. `what` is a record type, or "TYPE STEP"."""
    if not problems:
        return
    if position:
        notify(Notice(f"{position}:"))
    for problem in problems:
        notify(Notice(translate(problem_message(problem)), typing_advice(problem), kind="invalid_field"))
    type_name = what.split(maxsplit=1)[0]
    raise UsageError(
        "nothing was written: {count} fields of {what} are invalid",
        count=len(problems),
        what=what if shows_codes() else type_label(type_name),
        hint=translatable("see: hamkor types {type}", type=type_name),
    )


def check_named_fields(type_name: str, fields: Mapping[str, Value], field_names: Container[str]) -> None:
    """Check a record's fields like `check`, but ignore the problems outside the top-level fields that are named."""
    problems = record_problems(type_name, fields)
    named = (one for one in problems if one.field in field_names or re.split(r"[.\[]", one.field)[0] in field_names)
    check([*named], type_name)
