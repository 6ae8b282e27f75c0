"""Makes typed fields fit their schema: normalises the user's words, and fills in defaults.

A region by its name, a drug by any of its names, a plate with spaces, a local time without a zone, a list with commas:
each becomes the one form that the type's schema asks for. A value that is not understood stays as it is, and the schema
check reports it. A derived value keeps its source: a mass in grams beside the amount as written.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import timedelta
from decimal import Decimal
from functools import cache, partial
from itertools import chain, repeat, zip_longest
from typing import Any, Final

from keys.errors import UsageError
from keys.keyfile import KeyOwner
from keys.patterns import ISO_DAY, PLAIN_DECIMAL, LazyPattern
from keys.translatable import translatable
from ledger.records.exhibit_accounts import NO_DRUG, RESULT
from ledger.records.field_values import decimal
from ledger.records.qualifiers import AS_WRITTEN, QUALIFIERS, add_qualifiers, split_tag, store_qualifiers, tagged
from ledger.records.seized_items import GRAMS, without_calculated_mass
from ledger.search.language.birth_dates import without_birth_words
from ledger.search.language.findings import read_finding
from ledger.search.language.folding import Remembered, fold
from ledger.search.language.gazetteer import substance_codes, substance_name
from ledger.search.language.moments import WESTERN_HOURS_MAX, Tense
from node.app.core.interaction import Choose, can_ask, choose
from node.app.forms.amount_doubts import check_amount_beside_name, other_unit_error
from node.app.forms.amount_phrases import split_amount_qualifiers, split_name_qualifiers
from node.app.forms.amounts import (
    NUMBER,
    PIECES,
    WrittenUnit,
    kilograms_in,
    multiplied,
    parse_amount,
    read_amount,
    read_unit,
    rounded,
    split_words,
    two_columns_error,
)
from node.app.forms.coordinates import read_coordinate
from node.app.forms.drug_forms import FORMS, counted_form, may_count_packages
from node.app.forms.end_times import end_of_day, parse_end
from node.app.forms.parse_values import (
    UNITS,
    date_written,
    day_if_midnight,
    form_written,
    has_unknown_remark,
    is_one_item,
    is_usually_in_tablets,
    item_of,
    names_only_day,
    names_part_of_piece,
    notify_of_kept_words,
    qualifiers_of_time,
    read_qualified,
    read_time,
    read_time_among_words,
    refuse_words_beside_time,
    substance_written,
    time_written,
    unit_in_field,
)
from node.app.forms.past_dates import possible_date
from node.app.forms.split_answers import split_items, split_list, split_texts
from node.app.forms.substances import known_substance, read_drug
from node.app.forms.unknown_words import confirm_or_raise
from node.app.forms.value_readers import (
    VALUE_READERS,
    has_stored_form,
    list_signed_values,
    move_words_to_text,
    with_region_of_place,
)
from node.app.forms.wrong_counts import refuse_wrong_count
from node.text.i18n import _, language, speaking
from node.text.labels import code_label, label
from node.text.prompter import shows_codes
from protocol.codec import Value
from protocol.country import LANGUAGES
from protocol.field_meanings import declared_kind
from protocol.own_fields import OWN, OWN_PREFIX, spell_label, with_known_labels
from protocol.schema import Schema, resolve, step_schemas, type_names, type_schema
from protocol.zone import ZONE, parse_iso

_ENDS: Final = ("valid_until", "deadline", "expires_at", "due_at", "until")
_TENSES: Final[Mapping[str, Tense]] = {  # where a field's time lies if its day or year is left out; others: the past
    **dict.fromkeys((*_ENDS, "window.to"), "future"),
    **dict.fromkeys(("next_service", "review_at", "handling.review_at"), "future"),
    **dict.fromkeys(("at", "from", "to", "in_force_from", "window.from", "period.to"), "nearest"),
}
_NEED_A_YEAR: Final = ("date_of_birth", "issued", "expires")
_FROM_NOW: Final = LazyPattern(r"now|\+\d+[hd]", re.IGNORECASE)  # programs write these into files, too
_OWN_UNIT: Final = {"intel": "reporting_unit", "operation": "lead_unit", "sitrep": "unit", "asset": "holder_unit"}
_CODED: Final = ("substance", "form", "unit")
_STORED_CODE: Final = LazyPattern(r"[a-z][a-z0-9_]+")
_HAS_WORD: Final = LazyPattern(r"[^\W\d_]{2}|[~≈<>?]")
_DASHED_CLOCK: Final = LazyPattern(r"(?<!\S)\d\d?(?::\d\d ?)?-\d\d(?![\d-])")
_NUMBER_AND_WORD: Final = LazyPattern(r"[\d., ]+(?:k?g|ml|l|к?г|гр|мл|л|шт|таб)?\.?")  # the usual cell has no qualifier
STORED_TIME: Final = LazyPattern(r"\d{4}-\d{2}-\d{2}T")
# a text is fitted only under these
_CONSTRAINT_KEYS: Final = frozenset({"format", "words", "enum", "pattern"})
_FRACTION: Final = LazyPattern(r"\d{4}-.{14}\.\d")
_TEXTS_MAX: Final = 1000  # distinct texts that are cached for one field
_PARSED_CHARS_MAX: Final = 2000  # a longer text is no date, number or code, and is left to the schema check
_PARSED_ITEMS_MAX: Final = 1000  # likewise a longer list
_BOOLEANS: Final = {
    fold(word): meaning
    for meaning, words in ((True, ("yes", "true", "ha", "да")), (False, ("no", "false", "yo‘q", "нет")))
    for word in words
}


def fill_record(
    type_name: str,
    fields: Mapping[str, Value],
    owner: KeyOwner,
    now_ms: int,
    choose: Choose = choose,
    *,
    typed: bool = True,
) -> dict[str, Value]:
    """Return the fields of a new record, fitted to its schema and completed with defaults.

    Raises UsageError for an unknown type, and in the same cases as `fit`.
    """
    return record_filler(type_name, owner, now_ms, choose, typed=typed)(fields)


def record_filler(
    type_name: str,
    owner: KeyOwner,
    now_ms: int,
    choose: Choose,
    *,
    typed: bool,
    keep: Callable[[str], None] = notify_of_kept_words,
    is_export: bool = False,
) -> Callable[[Mapping[str, Value]], dict[str, Value]]:
    """Return a function that does `fill_record` for many records.

    It caches the texts of each field, so a repeated text is usually not parsed or asked about again. `keep` is
    given each text with a remark that is only kept as written. `is_export` says that the records are hamkor's own.
    """
    context = _FitContext(now_ms, choose, typed, keep=keep, is_export=is_export)
    schema = type_schema(type_name)
    fitter = _Fitter(schema, context, "")
    own_unit_field = _OWN_UNIT.get(type_name)

    def fill(fields: Mapping[str, Value]) -> dict[str, Value]:
        fields = move_words_to_text(schema, fields, keep=None if typed else keep, is_export=is_export)
        filled = fitter.fit(with_region_of_place(schema, fields, choose))
        if type_name == "seizure":
            filled.setdefault("counting_agency", owner.agency)
        if own_unit_field is not None and owner.unit:
            filled.setdefault(own_unit_field, owner.unit)
        return derive(type_name, filled)

    return fill


def derive(type_name: str, fields: dict[str, Value]) -> dict[str, Value]:
    """Add to a seizure's items their mass in grams and how it was derived. Changes `fields`, and returns it."""
    items = fields.get("items")
    if type_name != "seizure" or not isinstance(items, list):
        return fields
    fields["items"] = [_with_mass(drug) if isinstance(drug, dict) else drug for drug in items]
    return fields


def _with_mass(drug: dict[str, Value]) -> dict[str, Value]:
    """Return an item with "mass_g" computed from its amount, unless its unit is no mass or the mass was stated."""
    amount, unit = decimal(drug.get("amount")), str(drug.get("unit"))
    stated = without_calculated_mass(drug) if "mass_from" in drug else drug
    if amount is None or unit not in GRAMS or "mass_g" in stated:
        return stated
    grams = rounded(f"{amount * GRAMS[unit]:f}")
    grams = grams.rstrip("0").rstrip(".") if "." in grams else grams
    return drug | {"mass_g": grams or "0", "mass_from": f"amount in {unit}"}


def fill_step(type_name: str, step: str, fields: Mapping[str, Value], now_ms: int) -> dict[str, Value]:
    """Return the fields of a step, fitted to its schema."""
    schema, words = step_schemas(type_name).get(step), fields.get("substance")
    if schema is not None and step == RESULT and isinstance(words, str) and (finding := read_finding(words)) != "named":
        if finding == "unclear":
            advice = translatable("name only what was found, or write: no drug")
            raise UsageError(
                "{text} does not say plainly what was found; nothing was written; {advice}",
                text=repr(words),
                advice=advice,
            )
        others = {name: value for name, value in fields.items() if name != "substance"}
        return {"substance": NO_DRUG, "substance_as_written": words.strip()} | fit(schema, others, now_ms)
    return fit(schema, fields, now_ms) if schema is not None else dict(fields)


def fit(
    schema: Schema,
    fields: Mapping[str, Value],
    now_ms: int,
    choose: Choose = choose,
    *,
    typed: bool = True,
    within: str = "",
    earlier: Mapping[str, Value] | None = None,
) -> dict[str, Value]:
    """Return an object's fields in the forms that its schema requires, and next to each code the word that was typed.

    `choose` asks which of two readings is meant, and raises UsageError if nobody can be asked.
    `typed` is False for a file, whose day and language are unknown, so that «вчера» is no date.
    `within` is the name of the field that contains these fields.
    `earlier` holds the fields that these correct. A time or date takes the parts that it omits from there.
    """
    old_texts = dict(_list_old_texts(schema, earlier or {}, within))
    old_values = list_signed_values(earlier or {})
    return _Fitter(schema, _FitContext(now_ms, choose, typed, old_texts, old_values), within).fit(fields)


def _list_old_texts(schema: Schema, fields: Mapping[str, Value], within: str) -> Iterator[tuple[str, str]]:
    """Yield (path, text) for the texts in an object and in its maps. A time that has no hour is given as a day."""
    for name, value in fields.items():
        path = f"{within}.{name}".lstrip(".")
        if isinstance(value, dict):
            yield from _list_old_texts({}, value, path)
        elif isinstance(value, str):
            yield path, day_if_midnight(value) if name + AS_WRITTEN in schema.get("properties", {}) else value


def _spell_labels(own: Mapping[str, Value], known: Sequence[str]) -> dict[str, Value]:
    """Return own fields with each label as the record has it. Raises UsageError if two new ones are the same."""
    new_labels = [label for label in own if label not in known]
    for index, name in enumerate(new_labels):
        if own[spell_label(name, new_labels[:index])] != own[name]:
            raise UsageError("{name} is given twice", name=OWN_PREFIX + name)
    return with_known_labels(own, known)


class _Fitter:
    """Does `fit` for any number of objects of one schema."""

    def __init__(self, schema: Schema, context: "_FitContext", within: str) -> None:
        properties: Mapping[str, Schema] = schema.get("properties", {})
        self._fields_with_words = {
            name: resolve(field_schema) for name, field_schema in properties.items() if name + AS_WRITTEN in properties
        }
        self._known_labels = [
            path.removeprefix(OWN_PREFIX) for path in context.old_texts if path.startswith(OWN_PREFIX)
        ]
        self._now_ms, self._choose = context.now_ms if context.typed else None, context.about("items")
        self._old_texts = context.old_texts
        self._plan = _FieldPlan(replace(context, kept_paths=frozenset(self._fields_with_words)), schema, within)

    def fit(self, fields: Mapping[str, Value]) -> dict[str, Value]:
        if isinstance(fields.get("items"), str) and "items" in self._fields_with_words:  # splitting may ask a question
            fields = {
                **fields,
                "items": _as_list("items", self._fields_with_words["items"], fields["items"], self._choose),
            }
        fitted = self._plan.object(fields)
        if isinstance(own := fitted.get(OWN), dict):
            fitted[OWN] = _spell_labels(own, self._known_labels)
        for name in filter(self._fields_with_words.__contains__, fields):
            words_field, value, schema = name + AS_WRITTEN, fitted[name], self._fields_with_words[name]
            if schema.get("format") == "date-time":
                self._keep_time_words(name, str(fields[name]).strip(), fitted)
            elif words := _find_original_words(_as_list(name, schema, fields[name]), value):
                fitted[words_field] = _merge_original_words(words, fields.get(words_field))
            if isinstance(value, list) and any(QUALIFIERS in drug for drug in value if isinstance(drug, dict)):
                store_qualifiers(fitted)
        return fitted

    def _keep_time_words(self, name: str, text: str, fitted: dict[str, Value]) -> None:
        """Keep the text of a time that has no hour, is approximate, or has words that were not understood."""
        words_field, time = name + AS_WRITTEN, fitted[name]
        if isinstance(time, str) and ISO_DAY.fullmatch(time):
            try:
                fitted[name] = parse_iso(time).replace(tzinfo=ZONE).isoformat()
            except ValueError:  # there is no such day, and the schema will say so
                return
            fitted.setdefault(words_field, text)
        old_qualifiers = split_tag(self._old_texts.get(words_field, ""))[1]
        if old_qualifiers and self._now_ms is not None and names_only_day(text, self._now_ms):
            fitted[words_field] = tagged(text, old_qualifiers)
        if time == text or not (_HAS_WORD.search(text) or _DASHED_CLOCK.search(text)):
            return
        if qualifiers := qualifiers_of_time(text, self._now_ms, str(time)):
            fitted[words_field] = tagged(str(fitted.get(words_field) or text), qualifiers)
        elif read_time(text, self._now_ms).unused:
            fitted.setdefault(words_field, text)


def _as_list(name: str, schema: Schema, value: Value, choose: Choose = choose) -> Value:
    """Return the value of a list field as a list: a text is split, and any other value becomes the only item."""
    resolved = resolve(schema)
    if resolved.get("type") != "array" or value is None or isinstance(value, list):
        return value
    if not isinstance(value, str):
        return [value]
    if resolve(resolved.get("items", {})).get("type", "string") == "string":
        parts = split_texts(name, value, choose)
    else:
        parts = split_list(name, value, choose)
    return [part for part in parts if part]


def _find_original_words(original: Value, fitted: Value) -> Value:
    """Return the original words that codes replaced, in the same shape, or None if they were the codes themselves."""
    if isinstance(original, str) and isinstance(fitted, str):
        return None if _comparison_key(original.strip()) == _comparison_key(fitted) else original.strip()
    if isinstance(original, list) and isinstance(fitted, list):
        per_element: list[Value] = [
            _find_original_words(element, code) or {} for element, code in zip(original, fitted, strict=True)
        ]
        return per_element if any(per_element) else None
    if isinstance(original, str) and isinstance(fitted, dict):  # the item was typed as one line
        return {"text": original.strip()}
    if isinstance(original, dict) and isinstance(fitted, dict):
        return _original_item_words(original, fitted)
    return None


def _original_item_words(original: Mapping[str, Value], fitted: Mapping[str, Value]) -> Value:
    """Return the words of a seized item that were replaced. An unlisted drug always keeps its name."""
    words: dict[str, Value] = {}
    for part in _CODED:
        if part in original and (word := _find_original_words(original[part], fitted[part])):
            words[part] = word
    name, code = original.get("substance"), fitted.get("substance")
    if isinstance(name, str) and isinstance(code, str) and name.strip() != code and code not in _listed_substances():
        words["substance"] = name.strip()
    if "amount" in original and (_is_converted(str(words.get("unit", ""))) or _says_more(original["amount"])):
        words["amount"] = str(original["amount"])
    return words


def _refuse_whole_item(text: str) -> None:
    """Raise UsageError if the text of a drug alone, or of an amount alone, has both."""
    if NUMBER.search(text) and len(text) <= _PARSED_CHARS_MAX and is_one_item(split_items(text.partition(";")[0])[0]):
        raise two_columns_error(text)


def _with_product_in_name(drug: Mapping[str, Value]) -> Mapping[str, Value]:
    """Move a form into the drug's name if the two name another drug, as cannabis and resin do."""
    name, form = drug.get("substance"), drug["form"]
    if not isinstance(name, str) or not isinstance(form, str):
        return drug
    bare_name = split_name_qualifiers(name).text
    code, product = known_substance(bare_name), known_substance(f"{bare_name} {form}")
    is_product = code and product not in (None, code)
    return {**drug, "substance": f"{name} {form}", "form": "unspecified"} if is_product else drug


def _is_converted(unit: str) -> bool:
    """Return whether a record has an amount in this unit as another number, as it has tonnes and thousands."""
    return bool(unit) and (read_unit(split_words(unit)).value.factor != 1 or kilograms_in(unit) is not None)


def _says_more(amount: Value) -> bool:
    """Return whether an amount's text has a factor, or words besides its unit."""
    if not isinstance(amount, str) or PLAIN_DECIMAL.fullmatch(amount) or len(amount) > _PARSED_CHARS_MAX:
        return False
    reading = read_amount(amount)
    return reading is None or reading.value.unit.factor != 1 or bool(reading.unused)


@cache
def _listed_substances() -> frozenset[str]:
    return frozenset({*substance_codes(), "other"})


_comparison_key: Final = Remembered[str, str](lambda word: fold(word.replace("_", " ")), _TEXTS_MAX).__getitem__


def _merge_original_words(words: Value, explicit_words: Value) -> Value:
    """Merge the original words that were found with those that the user stated explicitly, which take precedence."""
    if isinstance(words, list) and isinstance(explicit_words, list):
        pairs: Iterable[tuple[Value, Value]] = zip_longest(words, explicit_words, fillvalue={})
        return [
            {**derived, **explicit} if isinstance(derived, dict) and isinstance(explicit, dict) else explicit
            for derived, explicit in pairs
        ]
    return explicit_words or words


def keep_words(before: Mapping[str, Value], changed: dict[str, Value]) -> dict[str, Value]:
    """Update the "_as_written" fields in `changed`, keeping the original words only for the codes that stay."""
    for name in [name for name in changed if name + AS_WRITTEN in before]:
        words_field, new_value, old_value = name + AS_WRITTEN, changed[name], before.get(name)
        words, new_words = before[words_field], changed.get(words_field)
        if isinstance(words, list) and isinstance(new_value, list) and isinstance(old_value, list):
            added_words = new_words if isinstance(new_words, list) else []
            earlier = _find_earlier_items([*zip_longest(old_value, words[: len(old_value)])], new_value)
            per_item: list[Value] = [
                _keep_item_words(old_item, new_item, word, added if isinstance(added, dict) else {})
                for (old_item, word), new_item, added in zip(
                    earlier, new_value, chain(added_words, repeat(None)), strict=False
                )
            ]
            new_words = per_item if any(per_item) else None
        elif new_value == old_value and split_tag(new_words)[1] == split_tag(words)[1]:
            new_words = words
        if new_words != words:
            changed[words_field] = new_words
    return changed


def _find_earlier_items(old: Sequence[tuple[Value, Value]], new_items: Sequence[Value]) -> list[tuple[Value, Value]]:
    """Return the old (item, words) for each new item: an equal one, wherever it was, or the one in its place."""
    sources = {index: index for index, item in enumerate(new_items[: len(old)]) if old[index][0] == item}
    unclaimed = [index for index in range(len(old)) if index not in sources]
    for index, item in enumerate(new_items):
        moved = [] if index in sources else [source for source in unclaimed if old[source][0] == item]
        if moved:
            sources[index] = moved[0]
            unclaimed.remove(moved[0])
    sources = {index: index for index in unclaimed} | sources
    return [old[sources[index]] if index in sources else (None, None) for index in range(len(new_items))]


def _keep_item_words(old_item: Value, new_item: Value, words: Value, added: dict[str, Value]) -> dict[str, Value]:
    """Return the original words for those parts of a list item that have not changed, and the `added` words.

    An item that was typed again as a whole line has only the qualifiers of that line.
    """
    if not (isinstance(old_item, dict) and isinstance(new_item, dict) and isinstance(words, dict)):
        return added
    if "text" in added:
        words = {name: word for name, word in words.items() if not split_tag(word)[1]}
    unchanged = {name for name in old_item if old_item[name] == new_item.get(name)} | (
        {"text"} if old_item == new_item else set()
    )
    return {name: word for name, word in words.items() if name in unchanged} | added


class _FieldPlan:
    """How the value at one path of a record is fitted. The schema is examined once, however many values follow."""

    def __init__(self, context: "_FitContext", schema: Schema, path: str) -> None:
        self._context, self._where = context, path
        self._schema = resolved = resolve(schema)
        self._kind, reference = resolved.get("type"), _definition_name(schema)
        self._is_free_text = self._kind == "string" and _CONSTRAINT_KEYS.isdisjoint(resolved)
        self._texts = Remembered(partial(context.text, resolved, reference, path=path), _TEXTS_MAX)
        self._parts: dict[str, _FieldPlan] = {}  # of an object
        self._amount_names: set[str] = set()  # the parts that are amounts
        self._has_unit = resolved.get("properties", {}).get("unit", {}).get("words") == "unit"
        self._units: dict[tuple[str, str, str], WrittenUnit | None] = {}  # by the word, the form and the drug
        self._items: list[_FieldPlan] = []  # of a list, by index

    def value(self, value: Value) -> Value:
        """Fit a value to this plan's schema. A value that is not understood is returned unchanged."""
        kind = self._kind
        if kind == "string" and isinstance(value, str):
            return value.strip() if self._is_free_text else self._texts[value.strip()]
        if kind == "array":
            if not isinstance(value, list):
                value = _as_list(self._where, self._schema, value, self._choose_people)
            return self._fit_list(value)
        if kind == "object" and isinstance(value, dict):
            return self.object(value)
        if kind == "integer" and isinstance(value, str) and value.strip().isdecimal() and len(value) < 100:
            return int(value)
        if kind == "boolean" and isinstance(value, str):
            return _BOOLEANS.get(fold(value), value)
        if kind == "string" and type(value) is int:
            value = str(value)
        return self._texts[value.strip()] if isinstance(value, str) else value

    def object(self, fields: Mapping[str, Value]) -> dict[str, Value]:
        """Fit each field of an object, then its unit, then its amounts, which depend on the unit."""
        parts = self._parts
        if self._has_unit and not (fields.get("substance") and fields.get("amount")):
            _refuse_whole_item(str(fields.get("substance") or fields.get("amount") or ""))
        if self._has_unit and fields.get("form", "unspecified") not in FORMS:
            fields = _with_product_in_name(fields)
        fitted = {name: (parts.get(name) or self._plan_part(name)).value(value) for name, value in fields.items()}
        factor = self._fit_drug(fields, fitted) if self._has_unit else 1
        for name in [name for name in fitted if name in self._amount_names] if self._amount_names else ():
            value = fitted[name]
            if not isinstance(value, str) or len(value) > _PARSED_CHARS_MAX:
                continue
            if PLAIN_DECIMAL.fullmatch(value):
                fitted[name] = multiplied(value, factor if name == "amount" else 1)
            elif name.endswith("_pct") and value.endswith("%"):
                fitted[name] = (self._parse_amount(name, value.rstrip("% "), "") or (value,))[0]
            elif name == "amount":
                self._fit_qualified_amount(fitted, value, factor, fields)
            elif amount := self._parse_amount(name, value, "g" if name.endswith("_g") else ""):
                fitted[name] = value if amount[1] and not name.endswith("_g") else rounded(amount[0])
        drug_name = fields.get("substance") if self._has_unit else None
        if isinstance(drug_name, str) and drug_name != fitted["substance"] and decimal(fitted.get("amount")):
            choose = self._context.about(f"{self._where}.amount")
            refuse_wrong_count(f"{drug_name} {fields['amount']} {fields.get('unit') or ''}".strip(), fitted)
            check_amount_beside_name(drug_name, str(fields["amount"]), fitted, choose)
        return fitted

    def _fit_drug(self, fields: Mapping[str, Value], drug: dict[str, Value]) -> Decimal | int:
        """Give a seized item its unit's code, and the form that its name says. Return the factor for its amount."""
        name, unit = fields.get("substance"), drug.get("unit")
        if isinstance(name, str) and name != drug["substance"]:
            name, qualifiers, _declared = split_name_qualifiers(name.strip())
            if qualifiers:
                add_qualifiers(drug, qualifiers)
            if drug.get("form") in (None, "unspecified") and len(forms := read_drug(name).value.forms) == 1:
                drug["form"] = forms[0]
        if not isinstance(unit, str) or unit in GRAMS or len(unit) > _PARSED_CHARS_MAX:
            return 1
        qualified = split_amount_qualifiers(unit)
        if qualified.qualifiers and not any(map(str.isdigit, unit)):  # «г (брутто)»
            self._context.keep(unit)
            unit = qualified.text
            add_qualifiers(drug, qualified.qualifiers)
        if (kilograms := kilograms_in(unit)) and not _may_be_tablets(unit, drug):
            drug["unit"] = "kg"
            return kilograms
        written = self._fit_unit(unit, drug, fields)
        drug["unit"] = written.code if written else unit
        return written.factor if written else 1

    def _fit_qualified_amount(
        self, drug: dict[str, Value], text: str, factor: Decimal | int, fields: Mapping[str, Value]
    ) -> None:
        """Do `_fit_amount` for a text that may have qualifiers, or unknown words that a person confirms."""
        if not self._has_unit or _NUMBER_AND_WORD.fullmatch(text):
            self._fit_amount(drug, text, factor, fields)
            return

        def read(words: str) -> dict[str, Value]:
            fitted = dict(drug)
            self._fit_amount(fitted, words, factor, fields)
            return fitted

        choose = self._context.about(f"{self._where}.amount")
        drug |= read_qualified(text, read, choose, may_confirm=self._context.typed)
        if split_amount_qualifiers(text).qualifiers:
            self._context.keep(text)

    def _fit_amount(
        self, drug: dict[str, Value], text: str, factor: Decimal | int, fields: Mapping[str, Value]
    ) -> None:
        """Set an item's amount from a text that may name a unit. Such a unit wins over the item's `factor`."""
        unit = str(drug.get("unit") or "")
        reading = read_amount(text)
        own_unit = reading.value.unit if reading else WrittenUnit()
        if factor != 1 and own_unit.factor != 1 and not own_unit.code:  # thousands of thousands?
            return
        is_own = bool(own_unit.code) and (factor == 1 or unit in GRAMS)
        wanted_unit = unit if factor == 1 else ""
        if (amount := self._parse_amount("amount", text, wanted_unit)) is None or (own_unit.code and not is_own):
            is_other_kind = own_unit.code and unit in UNITS and (own_unit.code in GRAMS) != (unit in GRAMS)
            if is_other_kind and not self._context.typed:
                error = other_unit_error(text, unit)
                question = _("{text} stands in a column of {unit}. Is its own unit right?").format(
                    text=text, unit=_(unit)
                )
                confirm_or_raise(error, question, _("yes"), self._context.choose)
                del drug["unit"]
                self._fit_amount(drug, text, 1, fields)
            return
        number, code = amount
        if code == PIECES:
            counted = self._fit_unit(split_words(text)[-1], drug, fields)
            code = counted.code if counted else code
        drug["amount"] = multiplied(number, 1 if is_own else factor)
        if code:
            drug["unit"] = code
        if code in ("tablet", "plant") and not unit and drug.get("form") in (None, "unspecified"):  # as in a line
            drug["form"] = code

    def _parse_amount(self, name: str, text: str, unit: str) -> tuple[str, str] | None:
        return parse_amount(text, unit, self._context.about(f"{self._where}.{name}".lstrip(".")))

    def _plan_part(self, name: str) -> "_FieldPlan":
        """Create the plan for one field of an object, and cache it unless the cache is full."""
        extra_schema = self._schema.get("additionalProperties")
        schema: Schema = self._schema.get("properties", {}).get(
            name, extra_schema if isinstance(extra_schema, Mapping) else {}
        )
        if _definition_name(schema) in ("amount", "decimal"):
            self._amount_names.add(name)
        plan = _FieldPlan(self._context, schema, f"{self._where}.{name}".lstrip("."))
        if len(self._parts) < _TEXTS_MAX:  # a file may bring new names in each row
            self._parts[name] = plan
        return plan

    def _fit_unit(self, word: str, drug: dict[str, Value], fields: Mapping[str, Value]) -> WrittenUnit | None:
        """Return the unit that a word means, or None if it is unknown.

        The answer is cached, since it may be asked for.
        """
        form, code = _form_to_count(drug, fields), str(drug.get("substance") or "")
        key = word, form, code
        if key not in self._units:
            if len(self._units) == _TEXTS_MAX:
                self._units.clear()
            choose = self._context.about(f"{self._where}.unit")
            self._units[key] = unit_in_field(word, form, choose, code and substance_name(code, language()))
        return self._units[key]

    def _choose_people(self, question: str, options: Sequence[str]) -> int:
        """Ask whether a text names one person or several. In a script or a file, it names several."""
        return self._context.about(self._where)(question, options) if self._context.typed and can_ask() else 1

    def _fit_list(self, value: Value) -> Value:
        if not isinstance(value, list) or len(value) > _PARSED_ITEMS_MAX:
            return value
        for index in range(len(self._items), len(value)):
            self._items.append(_FieldPlan(self._context, self._schema.get("items", {}), f"{self._where}[{index}]"))
        return list(map(_FieldPlan.item, self._items, value, strict=False))

    def item(self, value: Value) -> Value:
        """Fit one list item. For an object, the user may give just its one required part, or a whole phrase."""
        required_names: list[str] = self._schema.get("required", []) if isinstance(value, str) else []
        if "substance" in required_names and len(str(value)) <= _PARSED_CHARS_MAX:
            drug = item_of(str(value), self._context.about(self._where))
            if split_amount_qualifiers(str(value)).qualifiers:
                self._context.keep(str(value))
            return drug
        return self.value({required_names[0]: value} if len(required_names) == 1 else value)


def _form_to_count(drug: Mapping[str, Value], fields: Mapping[str, Value]) -> str:
    """Return the form that says what «шт.» counts: the item's, or else the only usual one of its drug."""
    form = str(drug.get("form", "unspecified"))
    name = split_name_qualifiers(str(fields.get("substance")).strip()).text
    if names_part_of_piece(f"{name} {fields.get('form')}"):
        return ""
    if form == "unspecified" and has_unknown_remark(name):  # «трамадол (амп.)»
        return ""
    return counted_form(str(drug.get("substance")), name) if form == "unspecified" or may_count_packages(name) else form


def _may_be_tablets(unit: str, drug: Mapping[str, Value]) -> bool:
    """Return whether «т» may be short for tablets here, and not for tonnes."""
    return len(unit.strip(" .")) == 1 and (
        drug.get("form") == "tablet" or is_usually_in_tablets(str(drug.get("substance")))
    )


@dataclass(frozen=True, slots=True)
class _FitContext:
    """The context for fitting a text at any depth."""

    now_ms: int
    choose: Choose
    typed: bool
    old_texts: Mapping[str, str] = field(default_factory=dict)  # of a record that is corrected, by path
    old_values: frozenset[str] = frozenset()  # its plates and phones, which stay as they are
    keep: Callable[[str], None] = notify_of_kept_words
    is_export: bool = False  # then codes, plates and phones are a record's own, and stay as they are
    kept_paths: frozenset[str] = frozenset()  # the fields whose original words the record can keep

    def about(self, path: str) -> Choose:
        """Return a `Choose` that puts the field before each question. An import replaces the path by a column."""
        name = label(path) if self.typed and not shows_codes() else path
        return lambda question, options: self.choose(f"{name}: {question}", options)

    def _time(self, text: str, path: str) -> str:
        """Do `text` for a time."""
        earlier, tense, choose = self.old_texts.get(path, ""), _TENSES.get(path, "past"), self.about(path)
        now_ms = self.now_ms if self.typed else None
        if self.typed and path in _ENDS and not _FRACTION.match(text):
            text = parse_end(text, self.now_ms, choose, earlier) or text
        time = local_time(text, self.now_ms, choose, tense, typed=self.typed, earlier=earlier)
        if time == text and not ISO_DAY.fullmatch(text) and not STORED_TIME.match(text):
            if path in self.kept_paths:
                read = partial(time_written, choose=choose, now_ms=now_ms, tense=tense, earlier=earlier)
                time = read_time_among_words(text, now_ms, read, choose if self.typed else None) or text
            else:
                refuse_words_beside_time(text, now_ms)
        if path in _ENDS and ISO_DAY.fullmatch(time):  # from a file
            time = end_of_day(time)
        return possible_date(path, time, text, self.now_ms)

    def _date(self, text: str, path: str) -> str:
        """Do `text` for a date without a time."""
        earlier = self.old_texts.get(path, "")
        text = without_birth_words(text) if path == "date_of_birth" and any(map(str.isalpha, text)) else text
        may_omit_year = self.typed and (earlier or path not in _NEED_A_YEAR)
        now_ms = self.now_ms if may_omit_year else None
        day = date_written(text, self.about(path), now_ms, _TENSES.get(path, "past"), earlier)
        if day is None:
            refuse_words_beside_time(text, now_ms)
        return possible_date(path, day or text, text, self.now_ms)

    def _code_for_words(self, vocabulary: Any, text: str, path: str) -> str | None:
        """Return the code that a text stands for, or None. `vocabulary` is the `words` of the field's schema."""
        if vocabulary == "substance":
            is_own_code = self.is_export and _STORED_CODE.fullmatch(text) and not known_substance(text)
            return None if is_own_code else substance_written(text, self.about(path), typed=self.typed, keep=self.keep)
        if vocabulary == "form" and text:
            return form_written(text, self.about(path))
        if isinstance(vocabulary, Mapping):
            return _find_code(vocabulary, text)
        return None

    def text(self, schema: Schema, reference: str, text: str, path: str) -> str:
        """Return a text in the canonical form for its field, or unchanged.

        `reference` names the field's kind of value.
        """
        if len(text) > _PARSED_CHARS_MAX:
            return text
        if schema.get("format") == "date-time":
            return self._time(text, path)
        if text and (read := VALUE_READERS.get(declared_kind(schema))):
            is_signed = (self.is_export or text in self.old_values) and has_stored_form(schema, text)
            return text if is_signed else read(text, self.about(path))
        if path.endswith((".latitude", ".longitude")):
            return read_coordinate(text, path.rpartition(".")[2]) or text.replace(",", ".")
        if reference == "date" and text:
            return self._date(text, path)
        if (code := self._code_for_words(schema.get("words"), text, path)) is not None:
            return code
        if allowed := schema.get("enum") or (type_names() if path == "record_type" else ()):
            codes: dict[str, str] = {}
            for language_code in () if text in allowed else (*LANGUAGES, language()):
                with speaking(language_code):
                    codes |= {code_label(path, code).casefold(): code for code in allowed}
            codes |= {code.casefold(): code for code in allowed}
            return codes.get(text.casefold(), text)
        is_number = reference in ("amount", "decimal")  # "-5" is not 5, and "5-10" is not 510
        return text if is_number else _strip_separators(schema.get("pattern"), text)


@cache
def _fold_word_list(word_list: str) -> frozenset[str]:
    """Return the folded words of a comma-separated list."""
    return frozenset(fold(word.strip()) for word in word_list.split(","))


def _find_code(words: Mapping[str, str], text: str) -> str | None:
    """Return the code among whose words the schema lists this text, or None."""
    folded = fold(text.strip(" ."))
    return next((code for code, word_list in words.items() if folded in _fold_word_list(word_list)), None)


def _strip_separators(pattern: Any, text: str) -> str:
    """Return a device or document number without its separators, if that makes it match the pattern."""
    if not isinstance(pattern, str) or re.search(pattern, text):
        return text
    stripped = re.sub(r"[\s\u2010-\u2015-]", "", text).upper()
    return stripped if re.search(pattern, stripped) else text


def _definition_name(schema: Schema) -> str:
    """Return the name of the definition that a schema refers to, such as "plate", or ""."""
    return str(schema.get("$ref", "")).rpartition("/")[2]


def local_time(
    text: str, now_ms: int, choose: Choose = choose, tense: Tense = "nearest", *, typed: bool = True, earlier: str = ""
) -> str:
    """Return a typed time in RFC 3339, in the local zone unless it has one. Any other text is returned unchanged.

    See `fit` for `typed` and `earlier`.
    """
    parsed = time_written(text, choose, now_ms if typed or _FROM_NOW.fullmatch(text) else None, tense, earlier)
    if parsed is not None and not _FRACTION.match(text):  # keep fractions of a second
        return parsed
    try:
        moment = parse_iso(text)
    except ValueError, OverflowError:
        return text
    if len(text) <= 10:
        return text  # a day is no time
    offset = moment.utcoffset() or timedelta()
    is_by_program = "T" in text or _FRACTION.match(text)
    if offset < timedelta(hours=-WESTERN_HOURS_MAX if is_by_program else 0):
        return text  # "22:10-22:40" is a span, and has no zone
    return (moment if moment.tzinfo is not None else moment.replace(tzinfo=ZONE)).isoformat()
