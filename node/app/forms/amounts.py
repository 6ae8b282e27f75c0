"""Amounts as people type them: "24,35", "1 250,5", «2 кг 350 гр». For forms, `add`, imports and evidence."""

import re
from collections.abc import Iterator, Mapping
from decimal import Decimal
from typing import Final

from ledger.records.field_values import decimal
from ledger.search.language.gazetteer import substance_name, unit_of
from ledger.search.language.selectors import plain_gaps
from node.app.core.interaction import Choose, Unranked, agreed, notify
from node.text.i18n import _, language
from node.text.labels import THOUSANDTHS, amount_text, label
from node.text.notices import Notice
from protocol.codec import Value

NUMBER: Final = re.compile(r"\d{1,3}(?:[ '\u00a0\u202f]\d{3})+(?!\d)(?:[.,]\d+)*|\d+(?:[.,]\d+)*")
COUNTED: Final = ("tablet", "plant", "package")
GRAMS: Final = {"kg": Decimal(1000), "g": Decimal(1), "mg": Decimal("0.001")}
_LEAP: Final = 100  # a correction by this factor is more often a slip of the comma or the unit
_TWO_UNITS: Final = re.compile(
    r"(?<![\d.,])(\d{1,9}) ?([^\W\d]+)[.,]? ?(?:(?:и|va|and) )?(\d{1,3})(?:[.,](\d{1,2}))? ?([^\W\d]+)\.?"
)
_WITH_UNIT: Final = re.compile(rf"({NUMBER.pattern}) ?([^\W\d]+)\.?")


def readings(number: str, *, counted: bool = False) -> list[str]:
    """Every number that digits with separators may mean. counted: the unit has no thousandths.

    >>> readings("24,35"), readings("1 250,5"), readings("24,350"), readings("1,200", counted=True)
    (['24.35'], ['1250.5'], ['24.350', '24350'], ['1200'])
    """
    grouped = re.search(r"[ '\u00a0\u202f]", number) is not None
    plain = re.sub(r"[ '\u00a0\u202f]", "", number)
    marks = [letter for letter in plain if letter in ".,"]
    if not marks:
        return [plain]
    groups = re.split("[.,]", plain)
    thousands = 1 <= len(groups[0]) <= 3 and groups[0][0] != "0" and all(len(group) == 3 for group in groups[1:])
    if len(marks) > 1:
        if len(set(marks)) == 1:
            return ["".join(groups)] if thousands else []
        regular = len(set(marks[:-1])) == 1 and marks[-1] not in marks[:-1]
        regular = regular and len(groups[0]) <= 3 and all(len(group) == 3 for group in groups[1:-1])
        return ["".join(groups[:-1]) + "." + groups[-1]] if regular else []
    decimal = ".".join(groups)
    if not thousands or grouped:
        return [decimal]
    return ["".join(groups)] if counted else [decimal, "".join(groups)]


def number_written(text: str, unit: str, choose: Choose) -> str | None:
    """The one number that digits with marks between stand for; None if they are none. unit: of which, if known.

    "2,410" is asked about in every language: who writes a decimal comma also copies numbers from those who do not.
    """
    numbers = readings(text, counted=unit in COUNTED) if NUMBER.fullmatch(text) else []
    if len(numbers) < 2:
        return numbers[0] if numbers else None
    options = [amount_text(number, unit) for number in numbers]
    rarely_thousands = unit in ("kg", "l")
    question = _("{number}: which is it?").format(number=text)
    return numbers[choose(question, options if rarely_thousands else Unranked(options))]


def in_one_unit(text: str) -> tuple[str, bool]:
    """(the text with «2 кг 350 гр» as "2.350 kg", whether it had such an amount)."""
    text = plain_gaps(text)
    match = _TWO_UNITS.search(text)
    if match is None or (unit_of(match[2]), unit_of(match[5])) not in THOUSANDTHS.items():
        return text, False
    amount = f"{match[1]}.{match[3]:0>3}{match[4] or ''} {unit_of(match[2])}"
    return text[: match.start()] + amount + text[match.end() :], True


def amount_written(text: str, unit: str, choose: Choose) -> tuple[str, str] | None:
    """(number, unit) of an amount that may name its unit; None if it is none, or cannot be brought to `unit`."""
    text, joined = in_one_unit(text)
    match = _WITH_UNIT.fullmatch(text)
    digits, named = (match[1], unit_of(match[2])) if match else (text, unit)
    if named is None or (match and named in COUNTED):  # pieces of what? the unit's own field asks that
        return None
    number = digits.replace(" ", "") if joined and match else number_written(digits, named, choose)
    if number is None:
        return None
    if unit in ("", named):
        return number, named
    if named in GRAMS and unit in GRAMS:
        return f"{(Decimal(number) * GRAMS[named] / GRAMS[unit]).normalize():f}", unit
    return None


def leaps_are_meant(before: Mapping[str, Value], changed: Mapping[str, Value]) -> bool:
    """Ask about each amount that a correction makes a hundred times larger or smaller; whether all are meant."""
    earlier = list(_amounts(before))
    for what, size, text in _amounts(changed):
        others = [(max(size, old) / min(size, old), was) for name, old, was in earlier if name == what]
        if others and min(others)[0] >= _LEAP:
            times, was = min(others)
            told = _("{what}: {was} → {now}. That is a {times}-fold change.")
            notify(Notice(told.format(what=what[0], was=was, now=text, times=round(times)), is_alarm=True))
            if not agreed(_("Is that what you mean?"), default=False):
                return False
    return True


def _amounts(fields: Mapping[str, Value]) -> Iterator[tuple[tuple[str, str], Decimal, str]]:
    """((of what, in which unit), how much, as it is shown) of each amount but zero. Masses are in grams."""
    if grams := decimal(fields.get("net_mass_g")):
        yield (label("net_mass_g"), "g"), grams, amount_text(str(grams), "g")
    items = fields.get("items")
    for item in items if isinstance(items, list) else ():
        if isinstance(item, dict) and (amount := decimal(item.get("amount"))):
            unit, name = str(item.get("unit")), substance_name(str(item.get("substance")), language())
            yield (name, "g" if unit in GRAMS else unit), amount * GRAMS.get(unit, 1), amount_text(str(amount), unit)
