"""Asks what the items of one line have to do with each other: one may be a total, or have a word for them all."""

from collections.abc import Iterator, Sequence
from decimal import Decimal
from itertools import accumulate, pairwise, product
from typing import Final, NamedTuple

from keys.errors import UsageError
from keys.patterns import LazyPattern
from ledger.records.seized_items import GRAMS
from ledger.search.language.gazetteer import substance_codes
from ledger.search.language.unused_words import meaningful_words
from node.app.core.interaction import Choose
from node.app.forms.amount_phrases import (
    find_phrases,
    find_total_word,
    labels_amount,
    list_outer_qualifiers,
    may_be_weighed_twice,
    may_name_total,
    split_amount_qualifiers,
    split_total_mass,
)
from node.app.forms.amounts import COUNTED, NUMBER, PIECES, read_amount, read_unit, readings, split_words
from node.app.forms.drug_forms import USUAL_FORMS
from node.app.forms.substances import may_be_drug_name, read_drug
from node.app.forms.unknown_words import confirm_or_raise
from node.text.i18n import _

_LINES_MAX: Final = 100  # of a seizure; its schema refuses more
_CHARS_MAX: Final = 2000
_WORDS_AFTER_COMMA: Final = LazyPattern(r",([^\d()]+)$")
_COUNT_AFTER_COMMA: Final = LazyPattern(r", ((?:в|in) \d+ [^\W\d]+)$")
_ROUNDING_SLACK: Final = Decimal("0.03")  # the share by which a total may differ from the sum of its lots
_ESTIMATE_SLACK: Final = Decimal("0.15")  # the same beside «около»
_DOUBLE_READINGS_MAX: Final = 6  # of amounts such as "2,410"


class _Lot(NamedTuple):
    line: str
    amounts: Sequence[Decimal]  # each reading; a mass is in grams
    unit: str  # as it was written


def check_lots(lines: Sequence[str], choose: Choose) -> None:
    """Raise UsageError if one of these items may repeat others, unless a person says that they are separate."""
    for text in find_doubtful_lots(lines):
        error = UsageError(
            "{text}: one of these amounts may repeat the others; give each lot once, and no total. For separate "
            "lots, write items[0]=... items[1]=...",
            text=text,
        )
        question = _("{text}: are these separate lots, which are to be added up?").format(text=text)
        confirm_or_raise(error, question, _("yes, they are separate"), choose)


def find_doubtful_lots(lines: Sequence[str]) -> Iterator[str]:
    """Yield the text of each group of items in which one may repeat others. Raises UsageError for a bare total."""
    lots_by_drug: dict[str, list[_Lot]] = {}
    for line in lines if 1 < len(lines) <= _LINES_MAX else ():
        if line and len(line) <= _CHARS_MAX:
            rest = split_amount_qualifiers(line).text
            lots_by_drug.setdefault(_name_drug(rest), []).append(_read_lot(line, rest))
    for lot in lots_by_drug.pop("", ()):
        if may_name_total(lot.line):
            raise UsageError("{text} names no drug; give each lot once, and no total", text=lot.line)
    all_lots = [lot for lots in lots_by_drug.values() for lot in lots]
    for drug, own_lots in lots_by_drug.items():
        # «всего обнаружено» may be no drug's name, and «итого марихуана» another name for the lots before it.
        totals = (word for lot in own_lots if lot.line != lines[0] for word in find_phrases("total", lot.line))
        may_sum_others = drug not in substance_codes() or any(not word.before for word in totals)
        lots = all_lots if may_sum_others else own_lots
        own_lines = [lot.line for lot in own_lots]
        has_words_for_repeat = any(map(may_name_total, own_lines)) or may_be_weighed_twice(own_lines)
        units = {lot.unit for lot in own_lots}
        is_weighed_count = not units.isdisjoint(GRAMS) and not units.isdisjoint(("package", PIECES, *COUNTED))
        has_words_for_repeat |= is_weighed_count and any(labels_amount("mass label", line) for line in own_lines)
        is_remark = own_lines != lines[:1] and not may_be_drug_name(drug)  # «уничтожено 2 г порошка»
        if len(lots) > 1 and (has_words_for_repeat or is_remark or any(map(_has_sum, (own_lots, lots)))):
            yield "; ".join(lot.line for lot in lots)[:200]
        elif any(map(find_total_word, own_lines)) and _has_sum(all_lots):  # «всего анаша», and then its lots
            yield "; ".join(lines)[:200]


def check_shared_qualifiers(lines: Sequence[str], choose: Choose) -> None:
    """Raise UsageError if a word at either end of a line may qualify all its items, unless a person denies that."""
    if not 1 < len(lines) <= _LINES_MAX:
        return
    outer = list_outer_qualifiers(lines[0], lines[-1])
    is_said_of_each = all(outer.issubset(split_amount_qualifiers(line).qualifiers) for line in lines)
    if words := _find_shared_total(lines) if is_said_of_each else ", ".join(map(_, sorted(outer))):
        text = ", ".join(lines)[:200]
        error = _unclear_words_error(lines, words)
        question = _("{text}: does «{words}» apply only to the drug beside it?").format(text=text, words=words)
        confirm_or_raise(error, question, _("yes, and keep the text as written"), choose)


def _find_shared_total(lines: Sequence[str]) -> str:
    """Return the word for a total that may include unweighed lots: «героин 2 пакета и опий общим весом 50 г»."""
    word, unit = find_total_word(lines[-1]), _read_lot(lines[-2], lines[-2][:_CHARS_MAX]).unit
    is_counted_alike = unit == "package" or (unit in (*COUNTED, PIECES) and bool(split_total_mass(lines[-1])[1]))
    return word if is_counted_alike else ""


def check_words_between(lines: Sequence[str]) -> None:
    """Raise UsageError if words between commas may go with either drug: «гашиш 5 г, возможно, кокаин 3 г»."""
    for line, next_line in pairwise(lines):
        tail = _WORDS_AFTER_COMMA.search(line)
        if find_phrases("container", next_line) and (count := _COUNT_AFTER_COMMA.search(line)):
            raise _unclear_words_error(lines, count[1])  # «опий 5 г, в 3 пакетах, в пакете героин 2 г»
        if tail is None or read_drug(tail[1]).value.code:
            continue
        is_qualifying = split_amount_qualifiers(tail[1]).qualifiers or list_outer_qualifiers(next_line, "")
        if is_qualifying or _may_be_form_of_next(tail[1], line, next_line):
            raise _unclear_words_error(lines, tail[1].strip())


def _may_be_form_of_next(words: str, line: str, next_line: str) -> bool:
    """Return whether words are like those in «гашиш 7 г, белый порошок, героин 3 г»."""
    forms = read_drug(words).value.forms
    if not forms or read_drug(next_line).value.forms:
        return False
    return USUAL_FORMS.get(_name_drug(split_amount_qualifiers(line).text)) not in forms


def _unclear_words_error(lines: Sequence[str], words: str) -> UsageError:
    return UsageError(
        "{text}: «{words}» may apply to one drug or to all; say it of each, and put ; between them",
        text=", ".join(lines)[:200],
        words=words,
    )


def _name_drug(text: str) -> str:
    """Return the code of the listed drug in a line, or else its other words, which may be none."""
    words = split_words(NUMBER.sub(" ", text))
    reading = read_drug(" ".join(word for word in words if not read_unit((word,)).value.code))
    return reading.value.code or " ".join(meaningful_words(reading.unused, "drug")).casefold()


def _read_lot(line: str, text: str) -> _Lot:
    reading = read_amount(text)
    if reading is None:
        return _Lot(line, [], "")
    digits, (unit, factor), is_plain = reading.value
    numbers = [digits] if is_plain else readings(digits)
    return _Lot(line, [Decimal(number) * factor * GRAMS.get(unit, 1) for number in numbers], unit)


def _has_sum(lots: Sequence[_Lot]) -> bool:
    """Return whether one amount is about the sum of others. Two that are written alike are two parcels."""
    for is_mass in (True, False):
        alike = [lot for lot in lots if lot.amounts and (lot.unit in GRAMS) == is_mass]
        styles = {(lot.unit, bool(find_phrases("approximate", lot.line))) for lot in alike}
        if len(alike) < 2 or (len(alike) == 2 and len(styles) == 1):
            continue
        slack = _ESTIMATE_SLACK if any(is_estimate for _unit, is_estimate in styles) else _ROUNDING_SLACK
        has_few_readings = sum(len(lot.amounts) > 1 for lot in alike) <= _DOUBLE_READINGS_MAX
        combinations = product(*(lot.amounts if has_few_readings else lot.amounts[:1] for lot in alike))
        if any(_sums_others(amounts, slack) for amounts in combinations):
            return True
    return False


def _sums_others(amounts: Sequence[Decimal], slack: Decimal) -> bool:
    """Return whether an amount is near the sum of all others or of those before it, or is that of the next ones."""
    if amounts[0] in [*accumulate(amounts[1:])][1:]:
        return True
    subtotals = zip(amounts[2:], [*accumulate(amounts)][1:-1], strict=True)
    pairs = (max(amounts), sum(amounts) - max(amounts)), *subtotals
    return any(abs(amount - others) <= slack * amount for amount, others in pairs)
