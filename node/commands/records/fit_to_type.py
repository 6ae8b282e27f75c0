"""Makes typed fields fit their schema: normalises the user's words, and fills in defaults.

A region by its name, a drug by any of its names, a plate with spaces, a local time without a zone, a list with commas:
each becomes the one form that the type's schema asks for. A value that is not understood stays as it is, and the schema
check reports it. A derived value keeps its source: a mass in grams beside the amount as written.
"""

import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime
from functools import cache
from itertools import zip_longest
from typing import Any, Final

from keys.keyfile import KeyOwner
from ledger.records.field_values import decimal
from ledger.search.folding import fold
from ledger.search.gazetteer import country_of, region_of
from ledger.search.moments import Tense
from ledger.search.selectors import phone_written
from node.commands.records.amounts import GRAMS, amount_written
from node.commands.records.parse_words import (
    date_written,
    form_written,
    item_of,
    plate_written,
    substance_written,
    time_written,
    unit_written,
)
from node.session.prompt import Choose, choose
from protocol.codec import Value
from protocol.schema import Schema, resolve, step_schemas, type_schema
from protocol.zone import ZONE

_TENSES: Final[Mapping[str, Tense]] = {  # where a field's time lies if its day or year is left out; others: the past
    **dict.fromkeys(("valid_until", "deadline", "expires_at", "due_at", "until", "window.to"), "future"),
    **dict.fromkeys(("next_service", "review_at", "handling.review_at"), "future"),
    **dict.fromkeys(("at", "from", "to", "in_force_from", "window.from", "period.to"), "nearest"),
}
_NEED_A_YEAR: Final = ("date_of_birth", "issued", "expires")
_FROM_NOW: Final = re.compile(r"now|\+\d+[hd]", re.IGNORECASE)  # programs write these into files, too
_OWN_UNIT: Final = {"intel": "reporting_unit", "operation": "lead_unit", "sitrep": "unit", "asset": "holder_unit"}
AS_WRITTEN: Final = "_as_written"  # ends the name of the field that keeps the words given for another one's codes
_CODED: Final = ("substance", "form", "unit")
_CANONICAL: Final = re.compile(r"-?\d+(\.\d+)?")  # as the schema asks for it: a point, and never thousands
_WHOLE_DAY: Final = re.compile(r"\d{4}-\d{2}-\d{2}")
_PARTS: Final = re.compile(r"[,;\n]")
_BY_NAME: Final[Mapping[str, Callable[[str], str | None]]] = {
    "region": lambda name: region_of(name) or name.upper(),
    "country": lambda name: country_of(name) or name.upper(),
    "phone": phone_written, "unit": str.casefold, "agency": str.casefold,
}  # fmt: skip
_READ: Final = frozenset({*_BY_NAME, "plate", "date"})  # kinds of text that are brought to one form
_SHAPED: Final = frozenset({"format", "words", "enum", "pattern"})  # without these a text of another kind stays
_LINES: Final = re.compile(r"[;\n]")
_YES: Final = {"yes": True, "true": True, "no": False, "false": False}


def fill_record(
    type_name: str, fields: Mapping[str, Value], owner: KeyOwner, now_ms: int, choose: Choose = choose, *,
    typed: bool = True,
) -> dict[str, Value]:  # fmt: skip
    """The fields of a new record, fitted and completed. Raises UsageError on an unknown type, and as `fit` does."""
    filled = fit(type_schema(type_name), fields, now_ms, choose, typed=typed)
    if type_name == "seizure":
        filled.setdefault("counting_agency", owner.agency)
    own = _OWN_UNIT.get(type_name)
    if own is not None and owner.unit:
        filled.setdefault(own, owner.unit)
    return derive(type_name, filled)


def derive(type_name: str, fields: dict[str, Value]) -> dict[str, Value]:
    """The fields with what follows from them: mass_g of items whose unit is a mass, and how it was derived."""
    items = fields.get("items")
    if type_name != "seizure" or not isinstance(items, list):
        return fields
    fields["items"] = [_with_mass(item) if isinstance(item, dict) else item for item in items]
    return fields


def _with_mass(item: dict[str, Value]) -> dict[str, Value]:
    amount = decimal(item.get("amount"))
    unit = str(item.get("unit"))
    derived = str(item.get("mass_from", "")).startswith("amount in ")
    if amount is None or unit not in GRAMS or ("mass_g" in item and not derived):
        return item
    grams = f"{amount * GRAMS[unit]:f}"
    grams = grams.rstrip("0").rstrip(".") if "." in grams else grams
    return item | {"mass_g": grams or "0", "mass_from": f"amount in {unit}"}


def fill_step(type_name: str, step: str, fields: Mapping[str, Value], now_ms: int) -> dict[str, Value]:
    """The fields of a step, fitted."""
    schema = step_schemas(type_name).get(step)
    return fit(schema, fields, now_ms) if schema is not None else dict(fields)


def fit(
    schema: Schema, fields: Mapping[str, Value], now_ms: int, choose: Choose = choose, *, typed: bool = True,
    within: str = "",
) -> dict[str, Value]:  # fmt: skip
    """The fields of an object in the forms that its schema asks for, and beside each code the word that was given.

    choose: asks which of two readings is meant. Raises UsageError where nobody can be asked.
    typed: False for a file, of which nobody knows the day or the language: there «вчера» is no date.
    within: the field of which these are parts.
    """
    properties = schema.get("properties", {})
    fitted = _Fitting(now_ms, choose, typed).object(schema, fields, within)
    for name in fields:
        beside, value = name + AS_WRITTEN, fitted[name]
        if beside not in properties:
            continue
        if resolve(properties[name]).get("format") == "date-time":
            if isinstance(value, str) and _WHOLE_DAY.fullmatch(value):  # it began then; that no hour is known stays
                fitted[name] = datetime.fromisoformat(value).replace(tzinfo=ZONE).isoformat()
                fitted.setdefault(beside, str(fields[name]).strip())
        elif words := _words(_as_list(properties[name], fields[name]), value):
            fitted[beside] = _with_given(words, fields.get(beside))
    return fitted


def _as_list(schema: Schema, value: Value) -> Value:
    """The value of a list field as a list: text is split, and any other value becomes the only item."""
    full = resolve(schema)
    if full.get("type") != "array" or value is None or isinstance(value, list):
        return value
    if not isinstance(value, str):
        return [value]
    is_text = resolve(full.get("items", {})).get("type", "string") == "string"
    apart = _PARTS if is_text else _LINES  # "24,35 kg" is one amount
    return [part.strip() for part in apart.split(value) if part.strip()]


def _words(given: Value, fitted: Value) -> Value:
    """The original words that codes replaced, in the same shape; None if they were the codes themselves."""
    if isinstance(given, str) and isinstance(fitted, str):
        return None if fold(given.strip().replace("_", " ")) == fold(fitted.replace("_", " ")) else given.strip()
    if isinstance(given, list) and isinstance(fitted, list):
        each: list[Value] = [_words(one, code) or {} for one, code in zip(given, fitted, strict=True)]
        return each if any(each) else None
    if isinstance(given, str) and isinstance(fitted, dict):  # all of it in one line
        return {"text": given.strip()}
    if isinstance(given, dict) and isinstance(fitted, dict):
        return {name: word for name in _CODED if name in given and (word := _words(given[name], fitted[name]))}
    return None


def _with_given(words: Value, given: Value) -> Value:
    """The original words that were found; any that the user gave explicitly take precedence."""
    if isinstance(words, list) and isinstance(given, list):
        pairs: Iterable[tuple[Value, Value]] = zip_longest(words, given, fillvalue={})
        return [{**one, **own} if isinstance(one, dict) and isinstance(own, dict) else own for one, own in pairs]
    return given or words


def keep_words(before: Mapping[str, Value], changed: dict[str, Value]) -> dict[str, Value]:
    """The changed fields, keeping the original words only for the codes that stay."""
    for name in [name for name in changed if name + AS_WRITTEN in before]:
        beside, now, was = name + AS_WRITTEN, changed[name], before.get(name)
        words, new = before[beside], changed.get(beside)
        if isinstance(words, list) and isinstance(now, list) and isinstance(was, list):
            more = new if isinstance(new, list) else []
            each: list[Value] = [
                _kept(old, one, word) | (added if isinstance(added, dict) else {})
                for old, one, word, added in zip_longest(was[: len(now)], now, words[: len(now)], more)
            ]  # fmt: skip
            new = each if any(each) else None
        elif now == was:
            new = words
        if new != words:
            changed[beside] = new
    return changed


def _kept(was: Value, now: Value, words: Value) -> dict[str, Value]:
    if not (isinstance(was, dict) and isinstance(now, dict) and isinstance(words, dict)):
        return {}
    same = {name for name in was if was[name] == now.get(name)} | ({"text"} if was == now else set())
    return {name: word for name, word in words.items() if name in same}


@dataclass(frozen=True, slots=True)
class _Fitting:
    """The context for fitting a value at any depth."""

    now_ms: int
    choose: Choose
    typed: bool

    def object(self, schema: Schema, fields: Mapping[str, Value], where: str) -> dict[str, Value]:
        properties, others = schema.get("properties", {}), schema.get("additionalProperties")
        rest: Schema = others if isinstance(others, Mapping) else {}
        fitted = {
            name: self.value(properties.get(name, rest), value, f"{where}.{name}".lstrip("."))
            for name, value in fields.items()
        }
        unit = fitted.get("unit")
        if isinstance(unit, str) and properties.get("unit", {}).get("words") == "unit":
            ask = self.about(f"{where}.unit")
            fitted["unit"] = unit = unit_written(unit, str(fitted.get("form", "")), ask) or unit
        for name, value in list(fitted.items()):  # after the unit, which says whether there are thousandths
            kind = _reference(properties.get(name, rest))
            if kind in ("amount", "decimal") and isinstance(value, str) and not _CANONICAL.fullmatch(value):
                ask = self.about(f"{where}.{name}".lstrip("."))
                wanted = "g" if name.endswith("_g") else str(unit or "") if name == "amount" else ""
                number, named = amount_written(value, wanted, ask, typed=self.typed) or (value, wanted)
                if named == wanted:
                    fitted[name] = number
                elif name == "amount":
                    fitted |= {name: number, "unit": named}
        return fitted

    def about(self, where: str) -> Choose:
        """Asks with the field's name before the question."""
        return lambda question, options: self.choose(f"{where}: {question}", options)

    def value(self, schema: Schema, value: Value, where: str) -> Value:
        full = resolve(schema)
        if isinstance(value, str) and full.get("type") == "string":
            if _SHAPED.isdisjoint(full) and _reference(schema) not in _READ:
                return value.strip()
            return self.text(full, _reference(schema), value.strip(), where)
        if full.get("type") == "array":
            items, value = full.get("items", {}), _as_list(full, value)
            if isinstance(value, list):
                return [self.one(items, item, f"{where}[{at}]") for at, item in enumerate(value)]
            return value
        if full.get("type") == "object" and isinstance(value, dict):
            return self.object(full, value, where)
        if full.get("type") == "integer" and isinstance(value, str) and value.strip().isdigit():
            return int(value)
        if full.get("type") == "boolean" and isinstance(value, str):
            return _YES.get(value.casefold(), value)
        if full.get("type") == "string" and type(value) is int:
            value = str(value)
        return self.text(full, _reference(schema), value.strip(), where) if isinstance(value, str) else value

    def one(self, schema: Schema, value: Value, where: str) -> Value:
        """Fit one list item. For an object, the user may give just its one required part, or a whole phrase."""
        needed: list[str] = resolve(schema).get("required", [])
        if isinstance(value, str) and "substance" in needed:
            return item_of(value, self.about(where), typed=self.typed)
        return self.value(schema, {needed[0]: value} if isinstance(value, str) and len(needed) == 1 else value, where)

    def text(self, schema: Schema, reference: str, text: str, where: str) -> str:
        if schema.get("format") == "date-time":
            return local_time(text, self.now_ms, self.about(where), _TENSES.get(where, "past"), typed=self.typed)
        if reference == "plate" and text:
            return plate_written(text) or text
        if reference == "date" and text:
            now_ms = self.now_ms if self.typed and where not in _NEED_A_YEAR else None
            return date_written(text, self.about(where), now_ms, _TENSES.get(where, "past")) or text
        if reference in _BY_NAME:
            return _BY_NAME[reference](text) or text
        words: Any = schema.get("words")
        found = substance_written(text, self.about(where)) if words == "substance" else None
        found = form_written(text, self.about(where)) if words == "form" and text else found
        found = _code(words, text) if isinstance(words, Mapping) else found
        if found is not None:
            return found
        if "enum" in schema:
            allowed: list[str] = schema["enum"]
            return next((word for word in allowed if word.casefold() == text.casefold()), text)
        return _compact(schema.get("pattern"), text)


@cache
def _spelled(listed: str) -> frozenset[str]:
    return frozenset(fold(word.strip()) for word in listed.split(","))


def _code(words: Mapping[str, str], text: str) -> str | None:
    """The code for which the type lists a word."""
    said = fold(text.strip(" ."))
    return next((code for code, listed in words.items() if said in _spelled(listed)), None)


def _compact(pattern: Any, text: str) -> str:
    """A device or paper number without its separators, if that makes it match the pattern."""
    if not isinstance(pattern, str) or re.search(pattern, text):
        return text
    plain = re.sub(r"[\s\u2010-\u2015-]", "", text).upper()
    return plain if re.search(pattern, plain) else text


def _reference(schema: Schema) -> str:
    return str(schema.get("$ref", "")).rpartition("/")[2]


def local_time(text: str, now_ms: int, choose: Choose = choose, tense: Tense = "nearest", *, typed: bool = True) -> str:
    """RFC 3339 of a time as people write it, with a zone or in ours; any other text as it is. typed: see `fit`."""
    written = time_written(text, choose, now_ms if typed or _FROM_NOW.fullmatch(text) else None, tense)
    if written is not None and not re.match(r"\d{4}-.{14}\.\d", text):  # fractions of a second stay
        return written
    try:
        found = datetime.fromisoformat(text)
    except (ValueError, OverflowError):
        return text
    if len(text) <= 10:
        return text  # a day is no time
    return (found if found.tzinfo is not None else found.replace(tzinfo=ZONE)).isoformat()
