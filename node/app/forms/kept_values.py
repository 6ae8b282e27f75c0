"""Keeps an optional description that is not understood in a record's notes, so that it need not be refused."""

import re
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any, Final

from keys.errors import UsageError
from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import concepts, is_kind
from ledger.search.language.unused_words import changes_meaning
from node.app.forms.amounts import is_piece_word
from node.app.forms.normalize import fit
from node.app.forms.split_answers import PEOPLE_FIELDS
from node.app.forms.value_readers import move_words_to_text
from protocol.schema import record_problems, type_schema

# A record without one of these says less, but nothing false. That is not so for an amount, a marking or an end.
_DESCRIPTIONS: Final = (
    "citizenship", "country", "producing_country", "departure_country", "destination_country", "date_of_birth", "role",
    "phones", "vehicles", "vin", "imei", "imsi", "hs_code", "issued", "position",
)  # fmt: skip
UNPAIRED_BIRTHS: Final = "date_of_birth"  # no seizure has this field, so `with_kept_values` moves it into the text
_NUMBERS: Final = ("phones", "vehicles")  # one with two readings is kept as it is written, and not guessed
_BIRTH_AND_PLACE: Final = re.compile(r"((?:\d\d?\.\d\d?\.)?\d{4})(?:,| ?(?:г\.? ?р|года? рожд|й\.|y\.|-?yil))([^\d?]*)")
_BIRTHPLACE_WORD: Final = re.compile(r"s|selo|pos|kishlak|aul|urojen[a-z]+|qishlo[a-z]+|village")


def with_kept_values(
    type_name: str, row: Mapping[str, Any], now_ms: int, *, only_numbers: bool = False
) -> tuple[dict[str, Any], list[str]]:
    """Return the fields with such values, or only phones and plates, moved to `narrative`, and its new lines."""
    schema, fields, kept_values = type_schema(type_name), dict(row), list[str]()
    is_understood = partial(_is_understood, type_name, now_ms)
    if "narrative" not in schema["properties"] or not isinstance(fields.get("narrative", ""), str):
        return fields, []
    own_names = {*schema["properties"], *([UNPAIRED_BIRTHS] if "suspects" in schema["properties"] else ())}
    for name in _NUMBERS if only_numbers else _DESCRIPTIONS:
        if name in fields and name in own_names:
            kept_values += _take_unclear_values(fields, name, is_understood)
    if not only_numbers:
        kept_values += _take_unclear_forms(fields, is_understood)
    return fields | {"narrative": "\n".join([fields.get("narrative", ""), *kept_values]).strip()}, kept_values


def _take_unclear_values(fields: dict[str, Any], name: str, is_understood: Callable[[str, Any], bool]) -> list[str]:
    """Remove the values of a field that are not understood, and return a line for each."""
    if name in _NUMBERS and isinstance(text := fields[name], str) and not is_understood(name, text):
        fields[name] = [part.strip() for part in text.split(";") if part.strip()]  # so that the good ones stay
    is_list = isinstance(fields[name], list)
    values = fields.pop(name) if is_list else [fields.pop(name)]
    unclear = [value for value in values if not is_understood(name, [value] if is_list else value)]
    if clear := [value for value in values if value not in unclear]:
        fields[name] = clear if is_list else clear[0]
    elif name == "date_of_birth" and (birth := _BIRTH_AND_PLACE.fullmatch("".join(map(str, values)))):
        date, place = birth.groups()
        if is_understood(name, date) and _is_birthplace(place):
            fields[name] = date
    return [f"{name}: {value}" for value in unclear]


def _take_unclear_forms(fields: dict[str, Any], is_understood: Callable[[str, Any], bool]) -> list[str]:
    """Make each form of a drug that is not understood "unspecified", and return a line for each."""
    items = fields.get("items")
    if not isinstance(items, list):
        return []
    lines = []
    items = fields["items"] = list(items)  # the row's own list stays as it is
    for index, item in enumerate(items):
        if isinstance(item, dict) and "form" in item and not is_understood("items", [{"form": item["form"]}]):
            if is_piece_word(str(item.get("unit"))):  # «ампулы» says what is counted
                continue
            lines.append(f"form: {item['form']}")
            items[index] = item | {"form": "unspecified"}
    return lines


def _is_understood(type_name: str, now_ms: int, name: str, value: Any) -> bool:
    schema = type_schema(type_name)
    questions: list[Sequence[str]] = []

    def choose_first(_question: str, options: Sequence[str]) -> int:
        questions.append(options)
        return 0

    try:
        fitted = fit(
            schema,
            move_words_to_text(schema, {name: value}, keep=lambda _words: None),
            now_ms,
            choose_first,
            typed=False,
        )
    except UsageError:
        return False
    if name == "items":  # any word may be a form; a value with two readings stays a question
        return not questions
    if questions and name in _NUMBERS:
        return False
    return name in schema["properties"] and not any(
        problem.field.startswith(name) for problem in record_problems(type_name, fitted)
    )


def _is_birthplace(text: str) -> bool:
    """Return whether the words after a date of birth name a place, and so cannot change what the date means."""
    words = words_of(fold(text))
    is_place = bool(concepts(words)) or any(is_kind(word) or _BIRTHPLACE_WORD.fullmatch(word) for word in words)
    return is_place and not any(map(changes_meaning, words))


def is_kept_line(line: str) -> bool:
    return line.partition(": ")[0] in (*_DESCRIPTIONS, *PEOPLE_FIELDS, "form", "plate")
