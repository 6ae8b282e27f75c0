"""The one reader for each kind of value that a schema may declare a text field to hold.

Forms, `add`, `fix`, cells and the library all come here through `normalize.fit`. What only the ledger can tell, such as
the agency that a title names, has been read before by `ledger_names.py`.
"""

import re
from collections.abc import Callable, Mapping
from typing import Final

from node.app.core.interaction import Choose, can_ask, choose, notify
from node.app.forms.countries import country_written
from node.app.forms.phones import confirm_phone, parse_phone
from node.app.forms.plates import (
    ValueWithWords,
    describe_words_beside,
    names_a_make,
    plate_of,
    plate_written,
    take_plate_words,
)
from node.app.forms.regions import find_regions, parse_region
from node.app.forms.split_answers import NOBODY, PEOPLE_FIELDS, list_answers, split_texts
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value
from protocol.field_meanings import FieldKind, fields_holding, list_field_texts, texts_holding
from protocol.schema import Schema


def _read_plate(text: str, _choose: Choose) -> str:
    if plate := plate_written(text):
        return plate
    is_misleading = text.isalnum() or names_a_make(text)  # the schema would accept "MAN", and not explain "MAN 18"
    return plate_of(text) if is_misleading else text


def _read_region(text: str, choose: Choose) -> str:
    return parse_region(text, choose) if can_ask() or find_regions(text) else text


# Each takes a text and a way to ask. It raises UsageError, or returns what it cannot read for the schema to refuse.
VALUE_READERS: Final[Mapping[FieldKind | None, Callable[[str, Choose], str]]] = {
    "plate": _read_plate,
    "phone": lambda text, choose: parse_phone(text, choose) or text,
    "region": _read_region,
    "country": lambda text, _choose: country_written(text) or text.upper(),
    **dict.fromkeys(("agency", "unit", "acting_unit"), lambda text, _choose: text.casefold()),
}


def list_signed_values(fields: Mapping[str, Value]) -> frozenset[str]:
    """Return a record's plates and phones. It may keep those that an earlier release signed and today's would not."""
    return frozenset(text for _field, text in texts_holding(fields, "plate", "phone"))


def has_stored_form(schema: Schema, text: str) -> bool:
    return "pattern" in schema and re.search(schema["pattern"], text) is not None


def describe_kept_words(words: str) -> str:
    return _("«{words}» is added to the text of the record").format(words=words)


def move_words_to_text(
    schema: Schema,
    fields: Mapping[str, Value],
    text: Value = None,
    *,
    keep: Callable[[str], None] | None = None,
    is_export: bool = False,
) -> Mapping[str, Value]:
    """Return the fields with the words beside their plates at the end of the record's text, and say so.

    A person may also confirm words beside a phone. `text` is the text so far, if the fields have none. For a file,
    `keep` is given the words in place of a notice. Words that stand in place of a name move too, except in an export.
    """
    bare_values, words_by_field = take_plate_words(fields)
    for name in () if is_export else PEOPLE_FIELDS:
        people = list_answers(fields.get(name)) or []
        if unknown := [*filter(NOBODY.fullmatch, people)]:
            known: list[Value] = [person for person in people if person not in unknown]
            bare_values[name] = "; ".join(map(str, known)) if known and isinstance(fields[name], str) else known
            words_by_field[name] = "; ".join(unknown)
    if keep is None and can_ask() and "narrative" in schema["properties"]:
        bare_phones, phone_words = _take_phone_words(fields)
        bare_values, words_by_field = bare_values | bare_phones, words_by_field | phone_words
    text = fields.get("narrative", text) or ""
    if not words_by_field:
        return {**fields, **bare_values} if bare_values else fields
    if "narrative" not in schema["properties"] or not isinstance(text, str):
        return fields
    for name, words in words_by_field.items():
        if keep is not None:
            keep(words)
            text += f"\n{name}: {words}"  # as a table keeps other values, so that the next import knows the line
        elif f"; {words}; " not in f"; {text}; ":  # a repeated correction adds nothing
            notify(Notice(describe_kept_words(words)))
            text += f"; {words}" if text else words
    return {**fields, **bare_values, "narrative": text.strip()}


def _take_phone_words(fields: Mapping[str, Value]) -> tuple[dict[str, Value], dict[str, str]]:
    """Do for phones what `take_plate_words` does for plates. Raises UsageError unless the person confirms each."""
    bare_phones, words = dict[str, Value](), dict[str, str]()
    for name, field in fields_holding("phone").items():
        texts = list_field_texts(value := fields.get(name))
        if field.is_list and isinstance(value, str):
            texts = split_texts(name, value, choose)
        phones = [ValueWithWords(*confirm_phone(text, choose)) for text in texts]
        if text := describe_words_beside(phones):
            bare_phones[name] = [phone.value for phone in phones] if field.is_list else phones[0].value
            words[name] = text
    return bare_phones, words


def with_region_of_place(schema: Schema, fields: Mapping[str, Value], choose: Choose) -> Mapping[str, Value]:
    """Return the fields of a new record with the region of its place, if it must have a region and has none."""
    if "region" in fields or "region" not in schema.get("required", ()):
        return fields
    place = next((text for _field, text in texts_holding(fields, "place") if find_regions(text)), None)
    return fields if place is None else {**fields, "region": parse_region(place, choose)}
