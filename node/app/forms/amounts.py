"""Parses amounts as people type them: "24,35", "1 250,5", «2 кг 350 гр». For forms, `add`, imports and evidence."""

import re
from decimal import Decimal
from functools import lru_cache
from typing import Final, NamedTuple

from keys.errors import UsageError
from keys.patterns import LazyPattern
from ledger.records.seized_items import GRAMS
from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import unit_of
from ledger.search.language.selectors import plain_gaps
from ledger.search.language.unused_words import SIGNS, WordReading, accept_reading, multiplier_of
from node.app.core.interaction import Choose, Unranked
from node.text.i18n import _
from node.text.labels import THOUSANDTHS, amount_text

NUMBER: Final = LazyPattern(  # a point after a word, as in «гер.5 г», ends the word
    r"\d{1,3}(?:[ '\u00a0\u202f]\d{3})+(?!\d)(?:[.,]\d+)*|(?:(?<![\w.,)])[.,])?\d+(?:[.,]\d+)*"
)
SMALL_UNITS: Final = ("g", "mg", "ml")  # of which thousands are as likely as thousandths
LIKE_THOUSANDS: Final = LazyPattern(r"[1-9]\d{0,2}\.\d{3}")  # a stored fraction whose point may have meant thousands
COUNTED: Final = ("tablet", "plant", "package")
PIECES: Final = "piece"  # in place of a unit's code, until it is known what is counted
_PIECE_WORDS: Final = frozenset(  # `unit_of` takes most of these for tablets, but they may count anything
    fold(
        "dona дона ta та шт штук штука штуки штуках ед единица единицы единиц donasi piece pieces pcs pc unit units"
    ).split()
)
_KILOGRAMS: Final = {  # units of mass that a record cannot have, by their folded names
    fold(word): Decimal(kilograms)
    for kilograms, words in {
        "1000": "t tonne tonnes ton tons tonna т тн тонна тонны тонн",
        "0.45359237": "lb lbs pound pounds funt фунт фунта фунтов",
        "0.028349523125": "oz ounce ounces унция унции унций",
    }.items()
    for word in words.split()
}
_TOO_PRECISE: Final = LazyPattern(r"\d{1,12}\.\d{7,40}", re.ASCII)  # a record has at most six decimals
_DIGITS_MAX: Final = 60

_TWO_UNITS: Final = LazyPattern(
    r"(?<![\d.,])(\d{1,9}) ?([^\W\d]+)[.,]? ?(?:(?:и|va|and) )?(\d{1,3})(?:[.,](\d{1,2}))? ?([^\W\d]+)\.?"
)
_WORD: Final = LazyPattern(rf"[{SIGNS}]|[^\s.,;{SIGNS}]+")


class WrittenUnit(NamedTuple):
    """A unit's code, which may be PIECES or "", and the factor from the written amount to one in that unit."""

    code: str = ""
    factor: Decimal = Decimal(1)


COUNTING_UNITS: Final = tuple(map(WrittenUnit, (*COUNTED, PIECES)))


class WrittenAmount(NamedTuple):
    """The digits of an amount as they were written, and its unit. `is_plain`: a point in them is a decimal point."""

    digits: str
    unit: WrittenUnit
    is_plain: bool = False

    def number(self, choose: Choose) -> str | None:
        """Return the amount in the unit's code, asking if the digits have two readings; None if they have none."""
        shown_unit = self.unit.code if self.unit.factor == 1 and self.unit.code != PIECES else ""
        is_counted = self.unit == WrittenUnit(PIECES)
        number = self.digits if self.is_plain else number_written(self.digits, shown_unit, choose, counted=is_counted)
        return None if number is None else multiplied(number, self.unit.factor)


def rounded(number: str) -> str:
    """Return a number with at most six decimals. Any other text, or a number that would become 0, is unchanged.

    >>> rounded("0.5029100000000001"), rounded("2.350"), rounded("0.0000001")
    ('0.50291', '2.350', '0.0000001')
    """
    if len(number) < 9 or not _TOO_PRECISE.fullmatch(number):
        return number
    short = round(Decimal(number), 6)
    return f"{short.normalize():f}" if short or not Decimal(number) else number


def kilograms_in(unit: str) -> Decimal | None:
    """Return the kilograms in a tonne, a pound or an ounce; None for any other word."""
    return _KILOGRAMS.get(fold(unit.strip(" .")))


def multiplied(number: str, factor: Decimal | int) -> str:
    """Multiply a plain number, and round it as a record needs it."""
    return rounded(number if factor == 1 else f"{(Decimal(number[:_DIGITS_MAX]) * factor).normalize():f}")


def is_piece_word(word: str) -> bool:
    """Return whether a word counts things without saying which, as «шт.» does."""
    return fold(word.strip(" .")) in _PIECE_WORDS


def split_words(text: str) -> tuple[str, ...]:
    """Return the words beside a number. «тыс.шт.» is two, and so is «г?»."""
    return tuple(_WORD.findall(text))


@lru_cache(1 << 10)
def read_unit(words: tuple[str, ...]) -> WordReading[WrittenUnit]:
    """Read the unit with which these words begin: «кг», «тыс. шт.», "dona tabletka", "tonnes".

    «т» alone is not read, because it may be short for tablets.
    """
    factor = Decimal(multiplier_of(words[0]) if words else 1)
    first, second, *_rest = (*words[factor > 1 :], "", "")
    unused = words[(factor > 1) + 1 :]
    if is_piece_word(first):
        if code := None if is_piece_word(second) else _unit_in_word(second):
            return WordReading(WrittenUnit(code, factor), unused[1:])
        return WordReading(WrittenUnit(PIECES, factor), unused)
    if code := _unit_in_word(first):
        is_two_words = second[:1].isalpha() and _unit_in_word(f"{first} {second}") == code  # "tup o‘simlik"
        return WordReading(WrittenUnit(code, factor), unused[is_two_words:])
    if len(first) > 1 and (kilograms := kilograms_in(first)):
        return WordReading(WrittenUnit("kg", factor * kilograms), unused)
    return WordReading(WrittenUnit("", factor), words[factor > 1 :])


def _unit_in_word(word: str) -> str | None:
    """Return the unit that a word names. «г/л» and «5г» name none."""
    return None if any(map(str.isdigit, word)) else unit_of(word)


def readings(number: str, *, counted: bool = False) -> list[str]:
    """Return every number that digits with separators may mean. A `counted` unit has no thousandths.

    >>> readings("24,35"), readings("1 250,5"), readings("24,350"), readings("1,200", counted=True)
    (['24.35'], ['1250.5'], ['24.350', '24350'], ['1200'])
    >>> readings(".5")
    ['0.5']
    """
    if number[:1] in (".", ","):  # the comma in "geroin ,5 g" may also be a misplaced one after the name
        return [*readings(f"0{number}"), *(readings(number[1:]) if number[0] == "," else ())]
    has_gaps = re.search(r"[ '\u00a0\u202f]", number) is not None
    compact = re.sub(r"[ '\u00a0\u202f]", "", number)
    if has_gaps and number.startswith("0"):  # «0 250» has lost its comma
        return []
    separators = [letter for letter in compact if letter in ".,"]
    if not separators:
        return [compact]
    groups = re.split("[.,]", compact)
    may_be_thousands = 1 <= len(groups[0]) <= 3 and groups[0][0] != "0" and all(len(group) == 3 for group in groups[1:])
    if len(separators) > 1:
        if len(set(separators)) == 1:
            return ["".join(groups)] if may_be_thousands else []
        is_regular = len(set(separators[:-1])) == 1 and separators[-1] not in separators[:-1]
        is_regular = is_regular and len(groups[0]) <= 3 and all(len(group) == 3 for group in groups[1:-1])
        return ["".join(groups[:-1]) + "." + groups[-1]] if is_regular else []
    as_fraction = ".".join(groups)
    if not may_be_thousands or has_gaps:
        return [as_fraction]
    return ["".join(groups)] if counted else [as_fraction, "".join(groups)]


def number_written(text: str, unit: str, choose: Choose, *, counted: bool = False) -> str | None:
    """Return the number that digits with separators stand for, or None if they are no number. `unit` may be empty.

    "2,410" is asked about in every language: people who write a decimal comma also copy numbers from those who do not.
    """
    numbers = readings(text, counted=counted or unit in COUNTED) if NUMBER.fullmatch(text) else []
    if len(numbers) < 2:
        return numbers[0] if numbers else None
    options = [amount_text(number, unit) for number in numbers]
    rarely_thousands = unit in ("kg", "l") and text[0].isdecimal()
    question = _("{number}: which do you mean?").format(number=text)
    return numbers[choose(question, options if rarely_thousands else Unranked(options))]


def merge_two_units(text: str) -> tuple[str, bool]:
    """Return the text with an amount such as «2 кг 350 гр» rewritten as "2.350 kg", and whether it had one."""
    text = plain_gaps(text)
    match = _TWO_UNITS.search(text)
    if match is None or (unit_of(match[2]), unit_of(match[5])) not in THOUSANDTHS.items():
        return text, False
    amount = f"{match[1]}.{match[3]:0>3}{match[4] or ''} {unit_of(match[2])}"
    return text[: match.start()] + amount + text[match.end() :], True


def split_around_two_units(text: str) -> tuple[str, str, bool]:
    """Return the words before and after an amount such as «2 кг 350 г», and whether "and" or a comma divides it."""
    text = plain_gaps(text)
    match = _TWO_UNITS.search(text)
    if match is None:
        return text, "", False
    return text[: match.start()], text[match.end() :], bool(text[match.end(2) : match.start(3)].strip(" ."))


def has_two_listed_masses(text: str) -> bool:
    """Return whether the two parts of an amount have a comma between them, and so may be two amounts."""
    return re.search(r"\d ?[^\W\d]+\.?, ?\d", text) is not None and merge_two_units(text)[1]


def read_amount(text: str) -> WordReading[WrittenAmount] | None:
    """Read a number and the unit after it. Return None unless the text has one number, without a minus."""
    text, had_two_units = merge_two_units(text)
    number = NUMBER.search(text)
    if number is None or NUMBER.search(text, number.end()) or text[: number.start()].rstrip().endswith(("-", "+")):
        return None
    unit, after = read_unit(split_words(text[number.end() :]))
    return WordReading(WrittenAmount(number[0], unit, had_two_units), (*split_words(text[: number.start()]), *after))


def parse_amount(text: str, unit: str, choose: Choose) -> tuple[str, str] | None:
    """Parse an amount that may name its unit, and return (number, unit), converted to `unit` unless that is empty.

    The unit may be PIECES. Return None if the text is no amount, or cannot be converted. Raises UnusedWordsError.
    """
    reading = read_amount(text)
    if reading is None:
        return None
    if reading.unused and has_two_listed_masses(text):  # «1 кг, 950 г нетто»
        return None
    amount = accept_reading(reading, "amount", text)
    if not amount.unit.code or (amount.unit.code == PIECES and unit in COUNTED):
        amount = amount._replace(unit=amount.unit._replace(code=unit))
    number = amount.number(choose)
    return None if number is None else _converted(number, amount.unit.code, unit)


def two_columns_error(text: str) -> UsageError:
    return UsageError("{text}: put the drug and its amount into two columns or fields", text=text)


def _converted(number: str, typed_unit: str, unit: str) -> tuple[str, str] | None:
    """Return (number, unit) in `unit`, or in `typed_unit` if that is empty; None if they do not measure the same."""
    if unit in ("", typed_unit):
        return number, typed_unit
    if typed_unit in GRAMS and unit in GRAMS:
        return f"{(Decimal(number) * GRAMS[typed_unit] / GRAMS[unit]).normalize():f}", unit
    return None
