"""Describe a change in words: "heroin 24.350 → 24.410 kg", "suspects: Karimov Olim added"."""

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from ledger.records.seized_items import without_calculated_mass
from node.text.field_lines import lines_of
from node.text.i18n import _, noted
from node.text.labels import (
    MAIN_PARTS,
    amount_text,
    describe_item,
    describe_set_fields,
    field_text,
    format_amount_for_reader,
    is_bookkeeping,
    label,
    label_beside,
    or_not_stated,
    step_sentence,
    value_text,
)
from node.text.prompter import shows_codes
from protocol.codec import Value
from protocol.own_fields import OWN
from protocol.schema import is_proposal
lazy from ledger.records.exhibits import compare_exhibit_handover, compare_with_last

if TYPE_CHECKING:
    from node.api.calls.exhibits import CustodyStep
    from node.api.calls.news import NewsStep
    from node.api.calls.rows import EntryView, Fields, ProposedChange, RecordRow, StepCaveat

_CAVEATS: Final = {
    "changed_since": noted("the text has CHANGED SINCE"),
    "withdrawn": noted("WITHDRAWN"),
    "replaced": noted("REPLACED by a later answer"),
    "completes_nothing": noted("does not complete the handover"),
    "given_twice": noted("GIVEN TWICE: this unit handed it over more often than it received it"),
    "not_held": noted("GIVEN BY A UNIT THAT NEVER HELD IT"),
    "never_held": noted("STATED BY A UNIT THAT NEVER HELD THE EXHIBIT"),
    "reclaimed": noted("UNDONE: the unit for which it was given says that it still has it"),
    "order_open": noted("ORDER UNKNOWN: the signed steps do not settle which handover this one followed"),
    "lost": noted("RECORDED AS MISSING"),
    "no_drug": noted("NO DRUG WAS FOUND"),
    "drops_mass": noted("NO MASS IS STATED, although an earlier step has one"),
    "changed": noted("CORRECTED after it was signed"),
    "no_effect": noted("HAS NO EFFECT"),
    "taken_anyway": noted("TAKEN ALL THE SAME: the handover counts"),
}


def change_lines(before: Mapping[str, Value], after: Mapping[str, Value]) -> Iterator[str]:
    """Yield a line for each difference between two versions of some fields. A missing field and None mean the same."""
    for name, new_value in after.items():
        old_value = before.get(name)
        if old_value == new_value:
            continue
        title = label_beside(name, new_value or old_value)
        if name == OWN and isinstance(old_value, dict | None) and isinstance(new_value, dict | None):
            old_texts, new_texts = (dict(lines_of(value or {}, OWN)) for value in (old_value, new_value))
            yield from change_lines(old_texts, {**dict.fromkeys(old_texts), **new_texts})
        elif name == "items" and isinstance(new_value, list) and isinstance(old_value, list | None):
            yield from _describe_item_changes(old_value or [], new_value)
        elif isinstance(old_value, list) and isinstance(new_value, list):
            removals = [field_text(name, element) for element in old_value if element not in new_value]
            additions = [field_text(name, element) for element in new_value if element not in old_value]
            texts = [*map(_removal, filter(None, removals)), *map(_addition, filter(None, additions))]
            yield f"{title}: " + (", ".join(texts) or _("order changed"))
        elif old_value is None:
            yield f"{title}: {field_text(name, new_value)}"
        elif new_value is None:
            yield f"{title}: " + _("{value} removed").format(value=field_text(name, old_value))
        else:
            yield f"{title}: {_format_change(name, old_value, new_value)}"


def join_replaced(old_values: Sequence[Value]) -> Value:
    """Return the value that a step has replaced, or a text with all of them if they differed."""
    if all(value == old_values[0] for value in old_values):
        return next(iter(old_values), None)
    return " / ".join(map(value_text, old_values))


def proposal_lines(proposal: "ProposedChange") -> list[str]:
    """Say what an open proposal changes. Of a list, only the elements that it touches are named."""
    if is_retraction(proposal):
        return [f"{_('this is a proposal to retract the record')}: {proposal['set']['retracted']}"]
    return _own_change_lines(proposal.get("replaces", {}), proposal["set"])


def is_retraction(proposal: "ProposedChange") -> bool:
    """Return whether a proposal is to retract its record. That cannot be accepted, only done or declined."""
    return bool(proposal["set"].get("retracted"))


def _own_change_lines(replaced: "Fields", proposed: "Fields") -> list[str]:
    shown_fields = {name: value for name, value in proposed.items() if not is_bookkeeping(name)} or proposed
    return [*change_lines(replaced, shown_fields)] or [_("the record says this already")]


def _addition(text: str) -> str:
    return f"+ {text}" if shows_codes() else _("{value} added").format(value=text)


def _removal(text: str) -> str:
    return f"− {text}" if shows_codes() else _("{value} removed").format(value=text)


def _format_change(name: str, old_value: Value, new_value: Value) -> str:
    """Return "old → new", or only the addition if a longer text was extended."""
    old_text, new_text = field_text(name, old_value), field_text(name, new_value)
    if old_text == new_text:  # such as two times within one minute
        old_text, new_text = _format_exactly(old_value), _format_exactly(new_value)
    elif len(old_text) > 12 and new_text.startswith(old_text) and (old_text, new_text) == (old_value, new_value):
        return _addition(f'"{new_text[len(old_text) :].removeprefix("\n")}"')
    return f"{old_text} → {new_text}"


def _format_exactly(value: Value) -> str:
    """Return a value as it is signed."""
    if isinstance(value, dict):
        return ", ".join(f"{label(name)} {_format_exactly(part)}" for name, part in value.items())
    return str(value)


def _describe_item_changes(old_items: list[Value], new_items: list[Value]) -> Iterator[str]:
    """Yield a line for each change in a list of seized drugs. Those that differ are paired in their order."""
    old_items = [*old_items]
    new_items = [drug for drug in new_items if not _take_out(old_items, drug)]
    if not old_items and not new_items:
        yield f"{label('items')}: " + _("order changed")
    for position, drug in enumerate(new_items):
        old_drug = old_items[position] if position < len(old_items) else None
        if not isinstance(drug, dict) or not isinstance(old_drug, dict):
            yield _addition(describe_item(drug))
            if isinstance(drug, dict):
                for name in sorted(without_calculated_mass(drug).keys() - MAIN_PARTS):
                    yield f"{describe_item(drug)}: {label(name)} {field_text(name, drug[name])}"
            continue
        changed_names = _differing_names(without_calculated_mass(old_drug), without_calculated_mass(drug))
        changed_names = changed_names or _differing_names(old_drug, drug)
        if changed_names & MAIN_PARTS == {"amount"}:
            unit = str(drug["unit"])
            before, after = (format_amount_for_reader(str(version["amount"]), unit) for version in (old_drug, drug))
            if before == f"{old_drug['amount']} {after.removeprefix(str(drug['amount'])).strip()}":
                before = str(old_drug["amount"])  # name the unit only once
            yield f"{describe_item({'substance': drug['substance']})} {before} → {after}"
        elif changed_names & MAIN_PARTS:
            yield f"{describe_item(old_drug)} → {describe_item(drug)}"
        for name in sorted(changed_names - MAIN_PARTS):
            old, new = (or_not_stated(field_text(name, version.get(name, ""))) for version in (old_drug, drug))
            yield f"{describe_item(drug)}: {label(name)} {old} → {new}"
    yield from (_removal(describe_item(drug)) for drug in old_items[len(new_items) :])


def _differing_names(one: Mapping[str, Value], other: Mapping[str, Value]) -> set[str]:
    return {name for name in (*one, *other) if one.get(name) != other.get(name)}


def _take_out(values: list[Value], value: Value) -> bool:
    """Remove one occurrence of a value from a list, and return whether there was one."""
    is_there = value in values
    if is_there:
        values.remove(value)
    return is_there


def dropped(before: Mapping[str, Value], after: Mapping[str, Value]) -> dict[str, int]:
    """Return, for each list field that becomes shorter, how many of its elements are lost."""
    losses: dict[str, int] = {}
    for name, new_value in after.items():
        old_value = before.get(name)
        if isinstance(old_value, list) and new_value is not None:
            new_elements = new_value if isinstance(new_value, list) else [new_value]
            count = sum(element not in new_elements for element in old_value)
            if count and len(new_elements) < len(old_value):
                losses[name] = count
    return losses


def describe_step(step: "EntryView", record: "RecordRow") -> str:
    """Return the whole text of a step.

    Another agency's correction or retraction is marked as proposed (SPEC.md 10.1).
    """
    if "replaces" in step and isinstance(proposed := step["fields"].get("set"), dict) and not shows_codes():
        return f"[{_('proposed')}] {'; '.join(_own_change_lines(step['replaces'], proposed))}"
    if is_proposal(step["type"], step["author"]["agency"], record["author"]["agency"]):
        return f"[{_('proposed')}] {describe_set_fields(step['fields']) or step_sentence(step['type'], step['fields'])}"
    return with_caveat(step, step_sentence(step["type"], step["fields"]))


def with_sealed_label(text: str, step: Mapping[str, object], record: Mapping[str, object] | None = None) -> str:
    """Return the text of a step, with a label if it is sealed although its record is not."""
    is_aside = step.get("sealed") and not (record and record.get("sealed"))
    return f"[{_('sealed')}] {text}" if is_aside else text


def with_caveat(step: "StepCaveat", text: str) -> str:
    """Return the text of a step, preceded by the reason why it must not be taken at face value, if there is one."""
    return f"[{caveat_text(caveat)}] {text}" if (caveat := step.get("caveat")) else text


def caveat_text(caveat: str) -> str:
    """Translate a value of "caveat". One that only a newer node knows stays as it is."""
    return _(_CAVEATS[caveat]) if caveat in _CAVEATS else caveat


def describe_take_differences(step: "EntryView | NewsStep") -> list[str]:
    """Return `describe_exhibit_handover_differences` for a "take" step that has the "give" step under "given"."""
    give_fields = step.get("given") if step["type"] == "take" else None
    return (
        describe_exhibit_handover_differences(give_fields, step["fields"])
        if isinstance(give_fields, dict) and give_fields
        else []
    )


def describe_condition_changes(last: "Fields | None", given: "Fields | CustodyStep") -> list[str]:
    """Say how the seal and mass in a step that gives an exhibit differ from those last recorded, if there are any."""
    if not last:
        return []
    grams, seal_differs = compare_with_last(last, given)
    lines = []
    if seal_differs:
        line = _("the seal differs: last recorded {last}, now {now}")
        lines.append(line.format(last=last["seal_no"], now=or_not_stated(given.get("seal_no"))))
    if grams:
        line = _("the mass differs: last recorded {last}, now {now}")
        last_mass, mass = (amount_text(str(side["net_mass_g"]), "g") for side in (last, given))
        lines.append(line.format(last=last_mass, now=mass))
    return lines


def describe_uncertain_condition(
    alternatives: Mapping[str, list[str]] | None, given: "Fields | CustodyStep"
) -> list[str]:
    """Give all values of a seal or mass of which it is unknown which one had been recorded before a handover."""
    line = _("{field}: recorded as {values}, and it is unknown which came before the handover; given {now}")
    return [
        line.format(
            field=label(name),
            values=" / ".join(map(or_not_stated, values)),
            now=or_not_stated(str(given.get(name) or "")),
        )
        for name, values in (alternatives or {}).items()
    ]


def describe_condition_correction(before: "Fields", after: "Fields") -> list[str]:
    """Return a line for each field in a correction of a seal or mass. `before` has a list of values for each."""
    lines = []
    for name, value in after.items():
        replaced = before.get(name)
        old_text = " / ".join(map(or_not_stated, replaced)) if isinstance(replaced, list) else ""
        lines.append(f"{label(name)}: {or_not_stated(old_text)} → {or_not_stated(value)}")
    return lines


def describe_exhibit_handover_differences(given: "Fields | CustodyStep", taken: "Fields | CustodyStep") -> list[str]:
    """Say how an exhibit's seal and mass differed between the step that gave it and the step that took it."""
    grams, seal_differs = compare_exhibit_handover(given, taken)
    lines = []
    if seal_differs:
        line = _("the seal differs: given {given}, taken {taken}")
        lines.append(line.format(given=given.get("seal_no"), taken=taken.get("seal_no")))
    if grams:
        line = (
            _("{grams} g LESS: given {given} g, taken {taken} g")
            if grams < 0
            else _("{grams} g MORE: given {given} g, taken {taken} g")
        )
        masses = {"grams": f"{abs(grams):f}", "given": given["net_mass_g"], "taken": taken["net_mass_g"]}
        lines.append(line.format(**{name: format_amount_for_reader(str(mass)) for name, mass in masses.items()}))
    return lines
