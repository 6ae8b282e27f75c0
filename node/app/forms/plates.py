"""Reads plates, and takes them from beside other words: "Nexia 01 A 123 BC, oq"."""

import re
from collections.abc import Mapping, Sequence
from functools import lru_cache
from itertools import pairwise
from typing import Final, NamedTuple

from keys.errors import UsageError
from keys.patterns import LETTER_RUN, LazyPattern
from ledger.records.lookalikes import compact_number
from ledger.search.language.folding import fold, words_of
from ledger.search.language.plate_bounds import NUMBER_LIKE_PLATE
from ledger.search.language.plate_numbers import has_uzbek_shape, latinize_plates, read_plate
from ledger.search.language.selectors import AMOUNT_UNIT, plain_gaps, plate_key, plates
from ledger.search.language.targets import find_numbers, find_plates
from ledger.search.language.unknown_plates import find_unknown_plates
from ledger.search.language.unused_words import denies
from ledger.search.language.uzbek_letters import restore_uzbek_letters
from node.app.forms.split_answers import list_answers
from protocol.codec import Value
from protocol.field_meanings import fields_holding

_USUAL_PLATE: Final = LazyPattern(r"[0-9]{2} ?[A-Z] ?[0-9]{3} ?[A-Z]{2}")
_MAKE: Final = LazyPattern(  # folded. No plate has a word of five letters, so only the shorter makes are listed
    r"[a-z]{5,}|man|daf|bmw|bmv|kia|byd|jac|faw|gmc|audi|ford|opel|fiat|jeep|howo|xovo|lada|niva|tico|tiko|labo|onix"
    r"|benz|rav|[gvumzlp]az|liaz|kraz|ural|zil|mtz|ttz|reno|pejo|fura|oka"
)
_SEPARATOR: Final = LazyPattern(
    r"(,(?: ?(?:and|va|hamda|и|ва|ҳамда) )?| (?:and|va|hamda|и|ва|ҳамда|[&+/]) )", re.IGNORECASE
)
_NO_DENIAL: Final = LazyPattern(  # folded. These deny something else than the plate
    r"\b(?:(?:bez|without|no) [a-z]+|no|ne (?:ostanov|podchin|zaregistr|rastamoj)[a-z]+|not stop[a-z]*|toxtama[a-z]+"
    r"|(?:voditel|vladeles|vladelets) ne (?:ustanov|zaderj)[a-z]+|(?:haydovchi|egasi)[a-z]* aniqlanma[a-z]+)\b"
)
_ROLE: Final = LazyPattern(  # of a vehicle in a road train
    r"(?<= )(?:с |with |yarim )?(?:(?:полу|п/)?прицеп|п/п|тягач|тиркама|tirkama|prit?sep|shatakchi|(?:semi-?)?trailer)",
    re.IGNORECASE,
)
_OR: Final = ("ili", "libo", "yoki", "or")
_DOUBT_BEFORE: Final = LazyPattern(rf"\b(?:{'|'.join(_OR)}|poxoj[a-z]* na|similar to)$")  # folded
_YEAR: Final = LazyPattern(r"\s*(?:19|20)\d\d\s*")
_WORD: Final = LazyPattern(r"[^\W\d_]{3}|\b(?:oq|оқ|ок)\b", re.IGNORECASE)  # fewer letters may be part of the plate
_TOKEN: Final = LazyPattern(r"[^\s,:/()«»\"]+?(?:(?<=[^\W\d_]{4})[-–—](?=\d)|(?=[\s,:/()«»\"]|$))")  # "Nexia-01A123BC"
_OTHER_NUMBER: Final = LazyPattern(  # a phone, a date or an amount
    rf" \d{{1,3}}(?:[ .,:-]\d|{AMOUNT_UNIT.pattern})", re.IGNORECASE
)
_PLATE_WORDS_MAX: Final = 5
_CHARS_MAX: Final = 1000  # a longer line is not split
_CACHED_MAX: Final = 256


class ValueWithWords(NamedTuple):
    value: str  # a plate, or a phone
    words: str  # that stood beside it, such as a make and a colour


def plate_of(text: str) -> str:
    """Parse a typed plate. Raises UsageError unless it is exactly one plate."""
    key = plate_written(text)
    if key is None and (by_sound := [plate for plate in plates(latinize_plates(text)) if plate not in plates(text)]):
        raise UsageError(
            "{text} is not a plate; type its Latin letters as the car has them, such as {plate}",
            text=repr(text),
            plate=by_sound[0],
        )
    if key is None and names_a_make(text) and not plates(text):
        raise UsageError(
            "{text} is not a plate, but a make or a model; a plate looks like 01 A 777 BC", text=repr(text)
        )
    if key is None and _has_two_readings(text):
        raise UsageError("{text} can be read as two different plates; type only the plate", text=repr(text))
    if key is None:
        raise UsageError("{text} is not a plate; a plate looks like 01 A 777 BC", text=repr(text))
    return key


def plate_written(text: str) -> str | None:
    """Parse the value of a plate field. Return None unless it is exactly one plate.

    Any letters and digits may be a foreign plate, but not "KAMAZ 5320". Whoever means such a plate writes it solid.
    """
    if _USUAL_PLATE.fullmatch(text):  # this shortcut is ten times as fast
        return text.replace(" ", "")
    return _read_unusual_plate(text) if len(text) <= _CHARS_MAX else None


@lru_cache(_CACHED_MAX)
def _read_unusual_plate(text: str) -> str | None:
    text = " ".join(plain_gaps(text).split())
    if "?" in text:  # its writer is not sure of it
        return None
    if (plate := read_plate(text)) is not None:
        return plate
    plate_keys = plates(text)
    if len(plate_keys) == 1 and len(re.sub(r"[\W_]", "", text)) == len(plate_keys[0]):
        return plate_keys[0]
    if any(denies(word) and (len(word) > 3 or not word.isupper()) for word in text.split()):  # NE may be its letters
        return None
    key = plate_key(text) if not plate_keys and re.fullmatch(r"[\w -]+", text) else None
    return key if key == text or not names_a_make(text) else None


def names_a_make(text: str) -> bool:
    """Return whether a text has a vehicle's make, or another word that is too long for a plate."""
    if _USUAL_PLATE.fullmatch(text):
        return False
    return any(_MAKE.fullmatch(fold(word)) for word in LETTER_RUN.findall(text)) and read_plate(text) is None


def split_plates(text: str) -> list[str]:
    """Split a line into vehicles, each with the words that go with its plate."""
    first, *rest = _SEPARATOR.split(text) if len(text) <= _CHARS_MAX else [text]
    parts = [first]
    for separator, piece in zip(rest[::2], rest[1::2], strict=True):
        if _has_plate(piece) and _has_plate(parts[-1]):
            parts.append(piece)
        else:
            parts[-1] += separator + piece
    return [vehicle.strip(" ,/") for part in parts for vehicle in _split_between_plates(part.strip())]


def _list_plates(text: str) -> list[str]:
    """Return the plates of a known shape, with Turkish and foreigners' ones. "MAN 18 TGX 440" has only a model."""
    matches = NUMBER_LIKE_PLATE.finditer(text)
    others = [compact_number(match[0]) for match in matches if match["uzbek"] or find_unknown_plates(match[0])]
    standing_alone = {number.value for number in find_numbers(text)} if others and len(text) <= _CHARS_MAX else ()
    return [*dict.fromkeys([*plates(text), *(plate for plate in others if plate in standing_alone)])]


def _has_plate(text: str) -> bool:
    return not _YEAR.fullmatch(text) and bool(_list_plates(text) or plate_written(text.strip(" ,")))


def _split_between_plates(text: str) -> list[str]:
    """Split "MAN 01A123BC прицеп 01 1234 AB". If the text begins with a plate, each plate's words follow it."""
    spans = _find_plates(text) if len(_list_plates(text)) > 1 else []
    if len(spans) < 2:
        return [text]
    gaps = [(end, start) for (_start, end), (start, _end) in pairwise(spans)]
    cuts = [start if spans[0][0] else _find_end_of_words(text, start, end, spans[-1][1]) for start, end in gaps]
    return [text[start:end] for start, end in zip([0, *cuts], [*cuts, len(text)], strict=True)]


def _find_end_of_words(text: str, start: int, end: int, last_end: int) -> int:
    """Return where the words after a plate end. «прицеп» introduces the next plate, unless the last has such a word."""
    roles = [*_ROLE.finditer(text, start, end)]
    return roles[-1].start() if roles and not _ROLE.search(text, last_end) else end


def _find_plates(text: str) -> list[tuple[int, int]]:
    """Return where each plate of a known shape begins and ends, with the label before it."""
    plate_keys, spans = _list_plates(text), list[tuple[int, int]]()
    tokens = list(_TOKEN.finditer(text)) if plate_keys and len(text) <= _CHARS_MAX else []
    for index, first in enumerate(tokens):
        is_inside_plate = bool(spans) and first.start() < spans[-1][1]
        for last in () if is_inside_plate else tokens[index : index + _PLATE_WORDS_MAX]:
            if plate_written(text[first.start() : last.end()].strip(".")) in plate_keys:
                spans.append((first.start(), last.end()))
                break
    return spans


def split_plate_and_words(text: str) -> ValueWithWords:
    """Return the plate and the words beside it, or (the text, "") unless the text is one plate with words.

    >>> split_plate_and_words("75 A 128 BB, white Nexia")
    ValueWithWords(value='75A128BB', words='white Nexia')
    """
    spans = _find_plates(text)
    if len(spans) != 1 or _has_two_readings(text):
        return ValueWithWords(text, "")
    plate_keys = _list_plates(text)
    before, after = text[: spans[0][0]].rstrip(' («"'), text[spans[0][1] :].lstrip(' )»"')
    words = f"{before.rstrip(',:/-–—')} {after.removeprefix(',').strip()}".strip(" ,:/-–—")
    before, after = restore_uzbek_letters(before), restore_uzbek_letters(after)
    is_denied = any(map(denies, words_of(_NO_DENIAL.sub(" ", fold(f"{before} {after}")))))  # «не 01A123BC»
    is_denied = is_denied or re.search(r"dan boshqa|\bni pri|^\W*(?:\?|ga oxsha|boshqa)", fold(after)) is not None
    is_denied = is_denied or _DOUBT_BEFORE.search(fold(before)) is not None or fold(after).strip(" ,") in _OR
    return ValueWithWords(plate_keys[0], words) if _WORD.search(words) and not is_denied else ValueWithWords(text, "")


def _has_two_readings(text: str) -> bool:
    """Return whether a text's only plate may be another one: "Camry 70 123 ABC 02" has an Uzbek or a Kazakh plate."""
    spans = _find_plates(text)
    if len(spans) != 1:
        return False
    if len({*_list_plates(text), *find_plates(text)}) > 1:  # the latter knows that "KG 01 123 ABC" is Kyrgyz
        return True
    start, end = spans[0]
    plate = compact_number(text[start:end])
    begins_in_another = any(match.start() < start < match.end() for match in NUMBER_LIKE_PLATE.finditer(text))
    if begins_in_another and not has_uzbek_shape(plate):  # "34 KRS 226 FH 12"
        return True
    if not text[:start].rstrip()[-1:].isalnum() or _OTHER_NUMBER.match(text, end):
        return False
    return any(other not in plate for other in plates(text[start:].partition(" ")[2]))


def describe_words_beside(values: Sequence[ValueWithWords]) -> str:
    """Return the words beside some values, for the text of a record. If there are several, each value is named."""
    if len(values) == 1:
        return values[0].words
    return "; ".join(f"{value}: {words}" for value, words in values if words)


def take_plate_words(fields: Mapping[str, Value]) -> tuple[dict[str, Value], dict[str, str]]:
    """Return, by name, the bare plates for each field that has more than those, and the words beside them."""
    bare_plates, words = dict[str, Value](), dict[str, str]()
    for name, field in fields_holding("plate").items():
        value = fields.get(name)
        if value is None or (texts := list_answers(value)) is None or all(map(plate_written, texts)):
            continue
        vehicles = [split_plate_and_words(part) for text in texts for part in split_plates(text)]
        if field.is_list or len(vehicles) == 1:
            bare_plates[name] = [vehicle.value for vehicle in vehicles] if field.is_list else vehicles[0].value
            words |= {name: text} if (text := describe_words_beside(vehicles)) else {}
    return bare_plates, words
