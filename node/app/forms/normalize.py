"""Makes typed fields fit their schema: normalises the user's words, and fills in defaults.

A region by its name, a drug by any of its names, a plate with spaces, a local time without a zone, a list with commas:
each becomes the one form that the type's schema asks for. A value that is not understood stays as it is, and the schema
check reports it. A derived value keeps its source: a mass in grams beside the amount as written.
"""

import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime
from functools import cache, partial
from itertools import zip_longest
from typing import Any, Final

from keys.keyfile import KeyOwner
from ledger.records.field_values import decimal
from ledger.search.language.folding import Remembered, fold
from ledger.search.language.gazetteer import country_of, region_of
from ledger.search.language.moments import Tense
from ledger.search.language.selectors import phone_written
from node.app.core.interaction import Choose, choose
from node.app.forms.amounts import GRAMS, amount_written
from node.app.forms.parse_values import (
    date_written,
    form_written,
    item_of,
    plate_written,
    substance_written,
    time_written,
    unit_written,
)
from node.app.forms.regions import region_written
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
    "phone": phone_written,
    "unit": str.casefold,
    "agency": str.casefold,
}
_READ: Final = frozenset({*_BY_NAME, "plate", "date"})  # kinds of text that are brought to one form
_SHAPED: Final = frozenset({"format", "words", "enum", "pattern"})  # without these a text of another kind stays
_LINES: Final = re.compile(r"[;\n]")
_FRACTION: Final = re.compile(r"\d{4}-.{14}\.\d")
_TEXTS_MAX: Final = 1000  # different ones that are remembered for one field
_YES: Final = {"yes": True, "true": True, "no": False, "false": False}


def fill_record(
    type_name: str,
    fields: Mapping[str, Value],
    owner: KeyOwner,
    now_ms: int,
    choose: Choose = choose,
    *,
    typed: bool = True,
) -> dict[str, Value]:
    """The fields of a new record, fitted and completed. Raises UsageError on an unknown type, and as `fit` does."""
    return record_filler(type_name, owner, now_ms, choose, typed=typed)(fields)


def record_filler(
    type_name: str, owner: KeyOwner, now_ms: int, choose: Choose, *, typed: bool
) -> Callable[[Mapping[str, Value]], dict[str, Value]]:
    """`fill_record` for many records. A text that comes again in a field is mostly not read, or asked about, again."""
    fitter = _Fitter(type_schema(type_name), _Fitting(now_ms, choose, typed), "")
    own = _OWN_UNIT.get(type_name)

    def fill(fields: Mapping[str, Value]) -> dict[str, Value]:
        filled = fitter.fit(fields)
        if type_name == "seizure":
            filled.setdefault("counting_agency", owner.agency)
        if own is not None and owner.unit:
            filled.setdefault(own, owner.unit)
        return derive(type_name, filled)

    return fill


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
    schema: Schema,
    fields: Mapping[str, Value],
    now_ms: int,
    choose: Choose = choose,
    *,
    typed: bool = True,
    within: str = "",
) -> dict[str, Value]:
    """The fields of an object in the forms that its schema asks for, and beside each code the word that was given.

    choose: asks which of two readings is meant. Raises UsageError where nobody can be asked.
    typed: False for a file, of which nobody knows the day or the language: there «вчера» is no date.
    within: the field of which these are parts.
    """
    return _Fitter(schema, _Fitting(now_ms, choose, typed), within).fit(fields)


class _Fitter:
    """`fit` for any number of objects of one schema."""

    def __init__(self, schema: Schema, fitting: "_Fitting", within: str) -> None:
        self._plan = _Plan(fitting, schema, within)
        properties: Mapping[str, Schema] = schema.get("properties", {})
        self._worded = {name: resolve(one) for name, one in properties.items() if name + AS_WRITTEN in properties}

    def fit(self, fields: Mapping[str, Value]) -> dict[str, Value]:
        fitted = self._plan.object(fields)
        for name in filter(self._worded.__contains__, fields):
            beside, value, schema = name + AS_WRITTEN, fitted[name], self._worded[name]
            if schema.get("format") == "date-time":
                if isinstance(value, str) and _WHOLE_DAY.fullmatch(value):  # it began then; that no hour is known stays
                    fitted[name] = datetime.fromisoformat(value).replace(tzinfo=ZONE).isoformat()
                    fitted.setdefault(beside, str(fields[name]).strip())
            elif words := _words(_as_list(schema, fields[name]), value):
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
        return None if _as_compared(given.strip()) == _as_compared(fitted) else given.strip()
    if isinstance(given, list) and isinstance(fitted, list):
        each: list[Value] = [_words(one, code) or {} for one, code in zip(given, fitted, strict=True)]
        return each if any(each) else None
    if isinstance(given, str) and isinstance(fitted, dict):  # all of it in one line
        return {"text": given.strip()}
    if isinstance(given, dict) and isinstance(fitted, dict):
        return {name: word for name in _CODED if name in given and (word := _words(given[name], fitted[name]))}
    return None


_as_compared: Final = Remembered[str, str](lambda word: fold(word.replace("_", " ")), _TEXTS_MAX).__getitem__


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
            ]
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


class _Plan:
    """How the value at one place of a record is fitted. The schema is looked at once, however many values come."""

    def __init__(self, fitting: "_Fitting", schema: Schema, where: str) -> None:
        self._fitting, self._where = fitting, where
        self._schema = full = resolve(schema)
        self._kind, reference = full.get("type"), _reference(schema)
        self._is_free_text = self._kind == "string" and _SHAPED.isdisjoint(full) and reference not in _READ
        self._texts = Remembered(partial(fitting.text, full, reference, where=where), _TEXTS_MAX)
        self._parts: dict[str, _Plan] = {}  # of an object
        self._amounts: set[str] = set()  # which of them are numbers
        self._has_unit = full.get("properties", {}).get("unit", {}).get("words") == "unit"
        self._units: dict[tuple[str, str], str] = {}  # by the word and the form
        self._items: list[_Plan] = []  # of a list, by place

    def value(self, value: Value) -> Value:
        kind = self._kind
        if kind == "string" and isinstance(value, str):
            return value.strip() if self._is_free_text else self._texts[value.strip()]
        if kind == "array":
            return self._list(value if isinstance(value, list) else _as_list(self._schema, value))
        if kind == "object" and isinstance(value, dict):
            return self.object(value)
        if kind == "integer" and isinstance(value, str) and value.strip().isdigit():
            return int(value)
        if kind == "boolean" and isinstance(value, str):
            return _YES.get(value.casefold(), value)
        if kind == "string" and type(value) is int:
            value = str(value)
        return self._texts[value.strip()] if isinstance(value, str) else value

    def object(self, fields: Mapping[str, Value]) -> dict[str, Value]:
        parts = self._parts
        fitted = {name: (parts.get(name) or self._part(name)).value(value) for name, value in fields.items()}
        unit = fitted.get("unit")
        if self._has_unit and isinstance(unit, str):
            fitted["unit"] = unit = self._unit(unit, str(fitted.get("form", "")))
        for name in [name for name in fitted if name in self._amounts] if self._amounts else ():
            value = fitted[name]  # after the unit, which says whether there are thousandths
            if isinstance(value, str) and not _CANONICAL.fullmatch(value):
                ask = self._fitting.about(f"{self._where}.{name}".lstrip("."))
                wanted = "g" if name.endswith("_g") else str(unit or "") if name == "amount" else ""
                number, named = amount_written(value, wanted, ask) or (value, wanted)
                if named == wanted:
                    fitted[name] = number
                elif name == "amount":
                    fitted |= {name: number, "unit": named}
        return fitted

    def _part(self, name: str) -> "_Plan":
        others = self._schema.get("additionalProperties")
        schema: Schema = self._schema.get("properties", {}).get(name, others if isinstance(others, Mapping) else {})
        if _reference(schema) in ("amount", "decimal"):
            self._amounts.add(name)
        plan = _Plan(self._fitting, schema, f"{self._where}.{name}".lstrip("."))
        if len(self._parts) < _TEXTS_MAX:  # a file may bring new names in each row
            self._parts[name] = plan
        return plan

    def _unit(self, word: str, form: str) -> str:
        if (word, form) not in self._units:
            if len(self._units) == _TEXTS_MAX:
                self._units.clear()
            self._units[word, form] = unit_written(word, form, self._fitting.about(f"{self._where}.unit")) or word
        return self._units[word, form]

    def _list(self, value: Value) -> Value:
        if not isinstance(value, list):
            return value
        for at in range(len(self._items), len(value)):
            self._items.append(_Plan(self._fitting, self._schema.get("items", {}), f"{self._where}[{at}]"))
        return list(map(_Plan.item, self._items, value))

    def item(self, value: Value) -> Value:
        """Fit one list item. For an object, the user may give just its one required part, or a whole phrase."""
        needed: list[str] = self._schema.get("required", []) if isinstance(value, str) else []
        if "substance" in needed:
            return item_of(str(value), self._fitting.about(self._where))
        return self.value({needed[0]: value} if len(needed) == 1 else value)


@dataclass(frozen=True, slots=True)
class _Fitting:
    """The context for fitting a text at any depth."""

    now_ms: int
    choose: Choose
    typed: bool

    def about(self, where: str) -> Choose:
        """Asks with the field's name before the question."""
        return lambda question, options: self.choose(f"{where}: {question}", options)

    def text(self, schema: Schema, reference: str, text: str, where: str) -> str:
        if schema.get("format") == "date-time":
            return local_time(text, self.now_ms, self.about(where), _TENSES.get(where, "past"), typed=self.typed)
        if reference == "plate" and text:
            return plate_written(text) or text
        if reference == "date" and text:
            now_ms = self.now_ms if self.typed and where not in _NEED_A_YEAR else None
            return date_written(text, self.about(where), now_ms, _TENSES.get(where, "past")) or text
        if reference == "region" and text and not self.typed:
            return region_written(text, self.choose)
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
    if written is not None and not _FRACTION.match(text):  # fractions of a second stay
        return written
    try:
        found = datetime.fromisoformat(text)
    except (ValueError, OverflowError):
        return text
    if len(text) <= 10:
        return text  # a day is no time
    return (found if found.tzinfo is not None else found.replace(tzinfo=ZONE)).isoformat()
