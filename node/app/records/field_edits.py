"""Reads the words of a correction: `name=value`, and `+=` and `-=` for the items of a list."""

import re
from collections.abc import Mapping, Sequence
from typing import Final

from keys.errors import UsageError
from ledger.records.field_values import names
from ledger.records.seized_items import without_calculated_mass
from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import substance_of
from node.app.core.interaction import choose
from node.app.core.session import Session
from node.app.forms.amount_phrases import may_name_total
from node.app.forms.fields import amended_fields, check_quotes, check_removal_alone, removed_fields
from node.app.forms.lots import check_lots
from node.app.forms.normalize import fit
from node.app.forms.plates import split_plate_and_words
from node.app.merging.list_edits import assigned_names
from node.app.writing.change import RecordChange
from node.app.writing.read import read_correction
from node.app.writing.target import Target
from node.text.labels import item_text, value_text
from protocol.codec import Value
from protocol.field_meanings import kind_of
from protocol.schema import resolve, type_names, type_schema

_LIST_EDIT: Final = re.compile(r"(handling\.(?:codes|recipients)|[A-Za-z_]\w*)([+-])=(.*)", re.DOTALL)


def read_field_edits(
    session: Session, target: Target, words: Sequence[str], unset: Sequence[str] = (), *, is_repeatable: bool = False
) -> RecordChange:
    """Return the correction that the words make, without the fields in `unset`. Raises UsageError."""
    if is_repeatable:
        words = [word for word in words if not _is_done(target, word)]
    check_removal_alone(words, unset, target.values)
    changed = changes(target.type, words, target.values)
    changed |= removed_fields(unset, {**target.values, **changed})
    assigned = assigned_names([*words, *unset])
    if any(word.startswith("handling.codes-=") for word in words):  # a mark is lowered only by its name
        assigned.add("handling.codes")
    return read_correction(session, target, changed, assigned=assigned)


def _is_done(target: Target, word: str) -> bool:
    """Return whether a record has what `+=` would add a second time, or lacks what `-=` would remove."""
    if not (match := _LIST_EDIT.fullmatch(word)):
        return False
    name, sign, text = match.groups()
    field, _dot, part = name.partition(".")
    value = target.values.get(field)
    value = value.get(part) if part and isinstance(value, dict) else value
    if not part and not _is_list(target.type, name) and not isinstance(value, list):
        return sign == "+" and f"\n{text}\n" in f"\n{value or ''}\n"
    elements = value if isinstance(value, list) else []
    equal, partly = _find_meant(target.type, name, elements, text)
    return bool(equal) if sign == "+" else not (equal or partly)


def changes(type_name: str, words: Sequence[str], now: Mapping[str, Value]) -> dict[str, Value]:
    """Apply `name=`, `name+=` and `name-=` words to the fields `now`, and return the complete fields that change.

    Raises UsageError if an item to remove is not there.
    """
    check_quotes(words)
    changed: dict[str, Value] = {}
    for word in words:
        match = _LIST_EDIT.fullmatch(word)
        current_fields = {**now, **changed}
        if match is None:
            changed |= amended_fields([word], current_fields)
            continue
        name, sign, text = match.groups()
        if name.startswith("handling."):
            changed["handling"] = _edit_handling(type_name, current_fields.get("handling"), name, sign, text)
            continue
        current_value = current_fields.get(name)
        elements = list(current_value) if isinstance(current_value, list) else []
        if sign == "+" and not isinstance(current_value, list) and not _is_list(type_name, name):
            changed[name] = f"{current_value}\n{text}" if current_value else text
        elif sign == "+" and name == "items":  # two parcels may be alike
            if may_name_total(text):
                check_lots([*map(item_text, elements), text], choose)
            changed[name] = [*elements, text]
        elif sign == "+":
            is_listed = _to_stored_form(type_name, name, text) in elements
            changed[name] = elements if is_listed else [*elements, text]
        else:
            changed[name] = _remove_from_list(type_name, name, elements, text) or None
    return changed


def _edit_handling(type_name: str, handling: Value, name: str, sign: str, text: str) -> Value:
    """Return a record's handling with one code or recipient more, or one less."""
    parts, part = dict(handling) if isinstance(handling, dict) else {}, name.removeprefix("handling.")
    elements = names(parts.pop(part, None))
    if sign == "+":
        parts[part] = [*dict.fromkeys([*elements, text])]
    elif remaining := _remove_from_list(type_name, name, elements, text):
        parts[part] = remaining
    return parts or None


def _remove_from_list(type_name: str, name: str, elements: Sequence[Value], text: str) -> list[Value]:
    """Return the list without the elements that equal `text`, or else without the one that has it as a part.

    A part is, for example, a person's name or a drug. Raises UsageError if it matches no element, or several.
    """
    equal, partly = _find_meant(type_name, name, elements, text)
    meant, listing = equal or partly, "; ".join(map(value_text, elements)) or "-"
    if not meant:
        raise UsageError("{name} has no {text}; it has: {values}", name=name, text=repr(text), values=listing)
    if len(meant) > 1 and (name == "items" or not equal):  # two parcels may be alike
        raise UsageError(
            "{name}: {text} matches several of these values: {values}", name=name, text=repr(text), values=listing
        )
    return [element for element in elements if element not in meant]


def _find_meant(type_name: str, name: str, elements: Sequence[Value], text: str) -> tuple[list[Value], list[Value]]:
    """Return the elements that equal `text`, and those that have it as a part."""
    plate = split_plate_and_words(text).value if kind_of(type_name, name) == "plate" else text
    stored_form = _to_stored_form(type_name, name, plate)

    def is_equal(element: Value) -> bool:
        stated = without_calculated_mass(element) if isinstance(element, dict) else element
        return stored_form in (element, stated) or fold(value_text(element)) == fold(text)

    partly: list[Value] = [element for element in elements if isinstance(element, dict) and _has_part(element, text)]
    return [*filter(is_equal, elements)], partly


def _to_stored_form(type_name: str, name: str, text: str) -> Value:
    """Return the stored form of a list item: a plate without spaces, or a phone number with its country code."""
    if not _is_list(type_name, name):
        return text
    try:
        fitted = fit(type_schema(type_name), {name: [text]}, 0)[name]
    except UsageError:  # only part of an item, such as the name of a drug
        return text
    return fitted[0] if isinstance(fitted, list) else text


def _has_part(element: Mapping[str, Value], text: str) -> bool:
    """Return whether one of an object's values equals `text`, or is the code of the drug that `text` names."""
    return any(fold(str(part)) == fold(text) or part == substance_of(text) for part in element.values())


def _is_list(type_name: str, name: str) -> bool:
    properties = type_schema(type_name)["properties"] if type_name in type_names() else {}
    return bool(resolve(properties.get(name, {})).get("type") == "array")
