"""Accepts or declines other agencies' proposals, and settles conflicts."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.document import FIELD
from ledger.records.merged_field import ITEM_WORDS, ITEMS, MergedField, Option, choose_number
from node.app.core.named_marks import list_chosen_parts
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.merging.list_edits import unsettled_error
from node.app.writing.change import RecordChange
from node.app.writing.path import write_changes
from node.app.writing.read import read_correction, read_step
from node.app.writing.target import Target, target_of
from node.text.labels import label
from node.text.prompter import shows_codes
from protocol.body import CORRECTING_STEPS
from protocol.codec import Value


def accept(session: Session, *, id_: str, decline: str | None) -> WriteResult:
    """Accept a proposal, named by its own id or by its record's.

    In a list or map, only the proposal's own change is applied, so that later corrections stay.
    If `decline` is not None, decline it for that reason.
    """
    target = target_of(session, id_, content=True, merge_proposal=decline is None)
    return write_changes(session, [read_answer(session, target, decline)])


def read_answer(session: Session, target: Target, decline: str | None) -> RecordChange:
    """Return the step of `accept`, for a record that was loaded with `merge_proposal`. Raises UsageError."""
    id_ = target.named[:7]
    candidates = [op for op in target.proposals if op == target.named or not target.names_step]
    if not candidates and target.names_step:
        raise UsageError("{id} is not an open proposal", id=id_)
    if not candidates:
        raise UsageError("{id} has no open proposals", id=id_)
    if len(candidates) > 1:
        ids = ", ".join(op[:10] for op in candidates)
        raise UsageError("{id} has several proposals; name one of: {ids}", id=id_, ids=ids)
    proposal = candidates[0]
    if decline is not None:
        fields: dict[str, Value] = {"proposal": proposal, **({"reason": decline} if decline else {})}
        return read_step(session, target, "decline", fields)
    changed = target.proposals[proposal]["set"]
    if not changed:  # the proposal is to retract the record
        raise UsageError(
            "this is a proposal to retract the record", hint=translatable("do so with hamkor retract, or use --decline")
        )
    for name, packed in target.proposals[proposal].get("merged", {}).items():
        if packed is None:
            raise UsageError(
                "{field} has changed since this was proposed, and the two cannot be combined; nothing was written",
                field=name if shows_codes() else label(name),
                hint=translatable("make the change with hamkor fix, and answer the proposal with --decline"),
            )
        changed = changed | MergedField.unpack(name, packed).fields(partial(_proposed_option, target, name, proposal))
    return _read_chosen(session, target, changed, proposal)


def _proposed_option(target: Target, field: str, proposal: str, _name: str, options: Sequence[Option]) -> Option:
    """Return what the proposal says about an element in conflict. Raises UsageError if it says nothing."""
    if options[0].is_repeat and field not in target.conflicting:
        return options[0]  # the record has received the proposed value meanwhile
    for option in options:
        if option.op.hex() == proposal:
            return option
    raise unsettled_error(target, field)


def settle(session: Session, *, id_: str, take: list[str]) -> WriteResult:
    """Settle conflicts. Each choice in `take` is FIELD=N or ELEMENT=N, such as "items[0]=2", counted from 1.

    A step settles a whole field, so all the conflicts among its elements need a choice. FIELD=N takes value N in each.
    """
    return settle_target(session, target_of(session, id_, content=True, steps=CORRECTING_STEPS), take)


def settle_target(session: Session, target: Target, take: Sequence[str]) -> WriteResult:
    """Settle conflicts like `settle`, in a record that was loaded with its content."""
    indexes = dict(_parse_choice(target, choice) for choice in take)
    changed: dict[str, Value] = {}
    for name, versions in target.conflicting.items():
        merged = target.merged.get(name)
        if merged is not None and not indexes.keys().isdisjoint([name, *merged.conflicts()]):
            changed |= merged.fields(partial(_chosen_option, indexes, name))
        elif name in indexes:
            changed[name] = versions[indexes[name]][1]
    correction = _read_chosen(session, target, changed)
    correction.named_mark_parts = list_chosen_parts(indexes)
    return write_changes(session, [correction])


def _parse_choice(target: Target, choice: str) -> tuple[str, int]:
    """Return the name in a choice, and the index of its value. Raises UsageError if there is no such value."""
    field_counts = {name: len(versions) for name, versions in target.conflicting.items()}
    element_counts = {
        name: len(options) for merged in target.merged.values() for name, options in merged.conflicts().items()
    }
    name, _equals, number = choice.rpartition("=")
    if number.lstrip("0") in map(str, range(1, (field_counts | element_counts).get(name, 0) + 1)):
        return name, int(number.lstrip("0")) - 1
    offered = {name: count for name, count in field_counts.items() if name not in target.merged} | element_counts
    valid_choices = ", ".join(f"{name}=1..{count}" for name, count in offered.items())
    raise UsageError(
        "{choice} is not a valid choice; the choices are: {known}", choice=choice, known=valid_choices or "-"
    )


def _chosen_option(indexes: Mapping[str, int], field: str, element: str, options: tuple[Option, ...]) -> Option:
    """Return the option that was chosen for an element, or else for its whole field. Raises UsageError."""
    index = indexes.get(element, indexes.get(field))
    if index is None:
        raise UsageError(
            "{element} is in conflict too. Choose its value at the same time; nothing was written",
            element=element,
            hint=translatable("give --take once for each"),
        )
    return choose_number(index)(element, options)


def _read_chosen(session: Session, target: Target, changed: Mapping[str, Value], proposal: str = "") -> RecordChange:
    """Return the step for values that somebody else typed. Items that come with their words keep exactly those."""
    if ITEMS in changed and ITEM_WORDS in changed:
        others = {name: value for name, value in target.values.items() if name != ITEM_WORDS}
        if changed[ITEM_WORDS] is None and ITEM_WORDS not in target.values and FIELD + ITEM_WORDS not in target.live:
            changed = {name: value for name, value in changed.items() if name != ITEM_WORDS}
        target = replace(target, values=others)
    return read_correction(session, target, changed, proposal=proposal)
