"""Reads what the target of an alert is: plates, phones, other numbers and persons. Nothing else answers that."""

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from typing import Final, Literal, NamedTuple

from keys.patterns import LazyPattern
from ledger.records.lookalikes import LOOKALIKES, compact_number
from ledger.search.language.document_numbers import (
    DECLARATION,
    LONG_NUMBER,
    isolate_document,
    latinize_series,
    separate_numbers,
)
from ledger.search.language.folding import fold, words_of
from ledger.search.language.labels import split_label
from ledger.search.language.name_words import is_given_name, is_surname
from ledger.search.language.people_lists import split_people
from ledger.search.language.person_comparison import PersonDescription, describe_person
from ledger.search.language.person_names import pair_other_surnames
from ledger.search.language.person_text import read_person
from ledger.search.language.phone_numbers import HOME_CODE, read_phone
from ledger.search.language.plate_bounds import NUMBER_LIKE_PLATE, find_foreigners_plates, set_plates_apart
from ledger.search.language.plate_numbers import move_region, read_plate, read_wanted_plates
from ledger.search.language.selectors import numbers, phones, plate_key, plates
from ledger.search.language.unknown_plates import SHORT_MAKES, find_unknown_plates, is_model

type NumberKind = Literal["plate", "phone", "number"]
type TargetKind = Literal["plate", "phone", "name", "other"]  # programs get these words (docs/api.md)

_CLAUSE_END: Final = LazyPattern(r"[,;()]")
_BETWEEN_NUMBERS: Final = LazyPattern(r"[/\\,;&]| (?:и|va|and|\+) | [-–—] (?=\d* ?[A-Z]{1,3}[ \d])")
_LETTER_O: Final = LazyPattern("[oOоО]")
_KYRGYZ_LETTERS: Final = LazyPattern(r"\bKGZ?[ -]?(0\d[ -]?\d{3}[ -]?\w{3})\b|\b(0\d[ -]?\d{3}[ -]?\w{3})[ -]?KGZ?\b")
_SHORT_KYRGYZ: Final = LazyPattern(r"\b0[1-9][ -]?\d{3}[ -]?[^\W\d]{2}\b")  # 01 123 AB, typed without its KG
_WORD: Final = LazyPattern(r"[^\W\d]{5}")  # no group of a number has so many letters, unless it is a VIN
_NAME_WORD: Final = LazyPattern(r"\b[^\W\d_]+(?:['‘’`][^\W\d_]+)*\b")
_ADJECTIVE: Final = LazyPattern("[а-яё]+ск(?:ий|ая|ое|ие)")  # with a capital, it may be a surname
_WORD_LIKE_SERIES: Final = LazyPattern(r"\b(?:на|[вкнсу])(?= [A-Z]{1,4}[ -]?\d)")  # «г/н AG 1234 BH» is not HAG1234BH
_SERIES: Final = LazyPattern(r"[A-Z]{2}\d+")
_PASSPORT: Final = LazyPattern(r"\b(?:[A-ZА-Я]{2}[ -]?|[a-z]{2})\d{7}\b")
_SOFTWARE_VERSION: Final = LazyPattern(r"(?<=\b\d{15}) ?/ ?\d\d\b(?![ -]\d)")  # after an IMEI, on a handset's screen
_COMMON_FIGURES: Final = LazyPattern(
    # «1500000 сум». A sum has five digits, unlike the plate 01 777 SUM.
    r"(?i:(?<![\w+])(?:\d{5,}|(?<!\d[ -])\d{1,3}(?:[ .,]\d{3}){2,}|(?<!\d[ -])\d{2,3}[ .,]000)"
    r" ?(?:с[уўо]м(?:ов|а|они)?|so['‘’ʻ`]?m|sum|uzs|usd|eur|долл\w*|dollar\w*|евро|руб(?:л\w+)?|тенге|\$)(?!\w))"
    r"|\$ ?\d+(?:[ .,]\d{3})*\b"
    # «ст. 273 УК» and «вес 100 кг» look like plates.
    r"|\b(?:ст\.? ?|С[тТ]\. ?|[aA]rt\. ?)(?:\d{3}, ?){0,5}\d{2,3}(?:[.-]\d)? (?:УК|CC)\b"
    r"|\b[Рр]ост [12]\d\d ?см\b|\b[Вв]ес \d{2,3} ?кг\b"
)
_CONTAINER: Final = LazyPattern(r"\b[A-Z]{3,4}\d{6,7}\b")
_SHORT_NAME: Final = LazyPattern(r"(?:(?:[^\W\d]['‘’`]?){2,3},? ){2,3}(?:19|20)\d\d")  # Kim Yan 1985
_YEARS: Final = LazyPattern(r"(?:19|20)\d\d(?:(?:19|20)\d\d|YIL[A-Z]*)")  # 1980-1985, 1985-yil
_OTHER_ENDINGS: Final = LazyPattern(r"(\+?\d(?:[ ()-]{0,2}\d){6,14})((?: ?/ ?\d\d(?![ -]?\d))+)")  # 90 123 45 67/68
_NINE_DIGITS: Final = LazyPattern(r"(?<![\w+])(?<!\d[ ()-])(?<!\d[ ()-]{2})\d(?:[ ()-]{0,2}\d){8}(?![ ()-]{0,2}\d|\w)")
_NEIGHBOUR: Final = LazyPattern(  # folded. These countries have phones of nine digits too
    r"\+ ?(?:99[26]|93)|\b(?:t[ao]d?jik|[kq][iy]rg[iy]z|afg|dushanbe|[xh][ou]d?jand|bishkek|(?:rt|kr|tjk?|kgz?|osh)\b)"
)
IMEI_DIGITS: Final = 14  # without the check digit
_NUMBER_CHARS_MAX: Final = 24
_PLATE_GROUPS: Final = 4
_LISTED_CHARS_MIN: Final = 7  # a shorter piece may belong to its neighbour, as in 1234567/2026
_CACHED_TARGETS_MAX: Final = 4096


class NumberReading(NamedTuple):
    kind: NumberKind
    value: str  # in the form in which it is compared

    @property
    def token(self) -> str:
        """What the search index and the wanted list keep it under: see `ledger/search/index_terms.py`."""
        prefix = {"plate": "zqp", "phone": "zqt", "number": "zqn"}[self.kind]
        return prefix + self.value.lower().lstrip("+")


class UnderstoodTarget(NamedTuple):
    """All that one target names. It may name nothing that is understood, such as "a white truck"."""

    numbers: tuple[NumberReading, ...]
    persons: tuple[PersonDescription, ...]  # each with a surname and a given name
    is_ambiguous: bool  # it is one plate or phone, and `numbers` are its possible readings
    descriptions: tuple[str, ...] = ()  # the pairs of words beside a number that are not taken for a name


@lru_cache(_CACHED_TARGETS_MAX)
def read_target(text: str) -> UnderstoodTarget:
    """Read a target, which is typed freely. Cost: about 0.3 ms if it has words."""
    text = _spell_out_phones(_tidy(text))
    if several := _read_several_numbers(text):
        return UnderstoodTarget(several, (), is_ambiguous=False)
    if whole_number := _read_whole_number(text):
        return UnderstoodTarget(whole_number, (), is_ambiguous=len(whole_number) > 1)
    persons = [describe_person(part, may_be_declined=True) for part in split_people(text)]
    found_numbers = _find_wanted_numbers(text)
    named = tuple(person for person in persons if person.readings and not _only_describes(person, found_numbers))
    descriptions = tuple(person.name for person in persons if person.readings and person not in named)
    return UnderstoodTarget(found_numbers, named, is_ambiguous=False, descriptions=descriptions)


def looks_like_name(person: PersonDescription) -> bool:
    return bool(person.fathers or person.born) or any(is_surname(word) or is_given_name(word) for word in person.names)


def _only_describes(person: PersonDescription, beside: tuple[NumberReading, ...]) -> bool:
    """Return whether two words are the «белая Нексия» beside a plate, and not the "Wang Lei" beside a passport."""
    plate_letters = {word for kind, value in beside if kind == "plate" for word in re.findall("[A-Z]+", value)}
    has_plate_letters = not plate_letters.isdisjoint(person.name.translate(LOOKALIKES).split())
    if has_plate_letters and len(person.names) == 2 and not any(map(is_surname, person.names)):
        return True  # «прицеп 30 4471 BA»
    describes_car = any(word in SHORT_MAKES or _ADJECTIVE.fullmatch(word) for word in person.name.split())
    has_surname = any(is_surname(fold(word)) for word in person.name.split() if not _ADJECTIVE.fullmatch(word))
    if describes_car and has_plate(beside) and not (has_surname or person.fathers or person.born):
        return True  # «Opel таджикский», "BYD Han"
    if not beside or looks_like_name(person):
        return False
    labels = {"VIN", "IMEI", *(letters for number in beside for letters in re.findall("[A-Z]+", number.value))}
    has_ordinary_word = any(word.islower() or word in labels for word in person.name.split())
    return has_ordinary_word or any(number.kind == "plate" for number in beside)


def read_target_numbers(text: str) -> tuple[NumberReading, ...]:
    """Return the `numbers` of `read_target`, which is quicker."""
    text = _spell_out_phones(_tidy(text))
    return _read_several_numbers(text) or _read_whole_number(text) or _find_wanted_numbers(text)


def _find_wanted_numbers(text: str) -> tuple[NumberReading, ...]:
    """Do `find_numbers`, and read a phone without a code as one that stands alone, if it may well be foreign."""
    readings = find_numbers(text)
    if not any(map(str.isdigit, text)):
        return readings
    text = _PASSPORT.sub(";", _drop_plates(text, [value for kind, value in readings if kind == "plate"]))
    names_neighbour = _NEIGHBOUR.search(fold(text)) is not None
    for match in _NINE_DIGITS.finditer(text):
        digits = re.sub(r"\D", "", match[0])
        is_uzbek = NumberReading("phone", f"+{HOME_CODE}{digits}") in readings
        is_document = split_label(" ".join([*text[: match.start()].split()[-1:], digits])).kind == "number"
        if (names_neighbour or not is_uzbek) and not is_document:
            readings += tuple(NumberReading("phone", phone) for phone in read_phone(digits).numbers)
    return tuple(dict.fromkeys(readings))


def complete_imei(number: str) -> str | None:
    """Return 14 digits with the check digit that they would have as an IMEI, which many lists leave out."""
    if len(number) != IMEI_DIGITS or not (number.isascii() and number.isdigit()):
        return None
    total = sum(sum(divmod(int(digit) * (1 + position % 2), 10)) for position, digit in enumerate(number))
    return f"{number}{-total % 10}"


def drop_software_version(number: str) -> str | None:
    """Return the printed IMEI of 16 digits, if they are one as operators write it. They may also be a bank card's."""
    return complete_imei(number[:IMEI_DIGITS]) if len(number) == IMEI_DIGITS + 2 and number.isdigit() else None


def read_alert_target(text: str) -> list[tuple[TargetKind, str]]:
    """Return `read_target` as (kind, value) for programs. What is not understood is "other", and never dropped.

    >>> read_alert_target("01 а 777 вс"), read_alert_target("Каримов Олим, tel. 90 123 45 67")
    ([('plate', '01A777BC')], [('phone', '+998901234567'), ('name', 'karimov olim')])
    """
    reading = read_target(text)
    if not (reading.numbers or reading.persons):
        return [("other", plate_key(split_label(text).value) or " ".join(text.split()))]
    rows: list[tuple[TargetKind, str]] = [
        ("other" if kind == "number" else kind, value) for kind, value in reading.numbers
    ]
    for part in split_people(text) if reading.persons else ():
        person = read_person(part)
        pairs = (*person.pairs, *pair_other_surnames(person, part))
        rows += [("name", f"{pair.surname.folded} {pair.given.folded}") for pair in pairs]
    return [*dict.fromkeys(rows)]


def find_numbers(text: str) -> tuple[NumberReading, ...]:
    """Return the plates, phones and other numbers in a running text."""
    if not any(map(str.isdigit, text)):
        return ()
    readings = [NumberReading("number", number) for number in find_declarations(text)]
    text = _spell_out_phones(DECLARATION.sub(",", _tidy(text)))
    found_plates = find_plates(text)
    readings += [NumberReading("plate", plate) for plate in found_plates]
    text = _PASSPORT.sub(r"; \g<0>;", _drop_plates(text, found_plates))  # no number runs on into its neighbour
    readings += [NumberReading("phone", phone) for phone in phones(text)]
    known_values = [reading.value.replace("KG", "").replace("0", "O").lstrip("+") for reading in readings]
    for number in _find_other_numbers(separate_numbers(text)):
        spelling = number.replace("KG", "").replace("0", "O")
        if not any(spelling in value or value in spelling for value in known_values):
            readings.append(NumberReading("number", number))
    return _drop_models(readings)


def has_plate(readings: Iterable[NumberReading]) -> bool:
    """Return whether one of these is surely a plate, although it may be compared as another number."""
    return any(kind == "plate" or NUMBER_LIKE_PLATE.fullmatch(value) for kind, value in readings)


def _drop_models(readings: Sequence[NumberReading]) -> tuple[NumberReading, ...]:
    """Return each reading once, without the GAZ3302 of "GAZ 3302 47 B 471 BB"."""
    models = {reading for reading in readings if reading.kind == "number" and is_model(reading.value)}
    dropped = models if models and has_plate(readings) else ()
    return tuple(reading for reading in dict.fromkeys(readings) if reading not in dropped)


def list_untargeted_plates(text: str, targets: Iterable[str]) -> list[str]:
    """Return the plates of any shape that a running text has, and none of these targets."""
    unknown_shapes = _find_unindexed_plates(_tidy(text))
    found_plates = [value for kind, value in find_numbers(text) if kind == "plate" or value in unknown_shapes]
    targeted = {number.value for target in targets for number in read_target_numbers(target)} if found_plates else ()
    return [plate for plate in found_plates if plate not in targeted]


def list_dropped_targets(old_text: str, new_text: str) -> list[str]:
    """Return the numbers and the words of names that only the old one of two running texts has."""
    kept_numbers, kept_words = set(find_numbers(new_text)), set(words_of(fold(new_text)))
    dropped = [number.value for number in find_numbers(old_text) if number not in kept_numbers]
    for word in _NAME_WORD.findall(old_text):
        folded = fold(word)
        if word[0].isupper() and folded not in kept_words and (is_surname(folded) or is_given_name(folded)):
            dropped.append(word)
    return [*dict.fromkeys(dropped)]


def drop_common_figures(text: str) -> str:
    """Return a text without its sums of money, articles of the law and a person's build, which many texts share."""
    return _COMMON_FIGURES.sub(",", text)


def _tidy(text: str) -> str:
    return set_plates_apart(latinize_series(drop_common_figures(_SOFTWARE_VERSION.sub("", text))))


def _spell_out_phones(text: str) -> str:
    """Return a text with two whole phones in place of "90 123 45 67/68"."""

    def spell_out(match: re.Match[str]) -> str:
        phone, endings = match[1], re.findall(r"\d\d", match[2])
        return ", ".join([phone, *(phone[:-2] + ending for ending in endings)]) if phones(phone) else match[0]

    return _OTHER_ENDINGS.sub(spell_out, text) if "/" in text else text


def _drop_plates(text: str, found_plates: list[str]) -> str:
    if found_plates:
        pattern = "|".join("[ -]?".join(plate) for plate in found_plates)
        for match in reversed([*re.finditer(rf"\b(?:{pattern})\b", text.translate(LOOKALIKES), re.IGNORECASE)]):
            text = f"{text[: match.start()]};{text[match.end() :]}"
    return text


def _find_other_numbers(text: str) -> list[str]:
    """Return only the longest reading of each number: AA1234567, not 1234567. No word or label is a part of one."""
    text = _WORD_LIKE_SERIES.sub(",", text)
    solid = {compact_number(word) for word in text.split()}
    in_capitals = [value for value in numbers(text) if value in solid or not _WORD.search(value)]
    in_any_case = [value for value in numbers(text.upper()) if value in solid or _SERIES.fullmatch(value)]
    standing_alone = [*_CONTAINER.findall(text.upper()), *map(compact_number, LONG_NUMBER.findall(text))]
    values = [
        value
        for value in dict.fromkeys([*in_capitals, *in_any_case, *standing_alone, *_find_unindexed_plates(text)])
        if not (split_label(value).kind or _YEARS.fullmatch(value))
    ]
    return [value for value in values if not any(value != other and value in other for other in values)]


def _find_unindexed_plates(text: str) -> list[str]:
    """Return what may be a plate, although its shape does not tell it from other numbers."""
    return [*find_foreigners_plates(text), *find_unknown_plates(text)]


def find_declarations(text: str) -> list[str]:
    return [*map(compact_number, DECLARATION.findall(text))]


def find_plates(text: str) -> list[str]:
    """Return the plates in a text, also those that have the letter O for a zero, or KG beside them."""
    kyrgyz = {compact_number(match[1] or match[2]) for match in _KYRGYZ_LETTERS.finditer(text.upper())}
    found_plates = [
        read for plate in plates(text) for read in (read_wanted_plates(f"KG{plate}") if plate in kyrgyz else [plate])
    ]
    for piece in (*_CLAUSE_END.split(text), *text.split()) if _LETTER_O.search(text) else ():
        if len(piece) <= _NUMBER_CHARS_MAX and _LETTER_O.search(piece) and (plate := read_plate(piece)):
            found_plates += [] if plate in kyrgyz else [plate]
    if _SHORT_KYRGYZ.search(text):
        for plate in filter(_SHORT_KYRGYZ.fullmatch, find_unknown_plates(text)):
            found_plates += read_wanted_plates(plate)
    return found_plates


def list_overlapping_plates(text: str, values: Sequence[str]) -> Iterator[str]:
    """Yield the plates that begin inside one of the numbers of a text: "Camry 70 123 ABC 02" is read as 70 123 ABC."""
    beginnings = {value[: length + 1] for value in values for length in range(len(value))}
    words, compared = text.split() if values else [], "".join(values)
    for start in range(1, len(words)):
        if words[start - 1].rpartition(":")[2] in beginnings:  # or the minutes of a time
            following = find_plates(" ".join(words[start : start + _PLATE_GROUPS]))
            if plate := read_plate(" ".join(words[start : start + _PLATE_GROUPS - 1])):  # as the Turkmen AG 1234 BH
                following.append(plate)
            yield from (plate for plate in following if plate not in compared)
    for match in NUMBER_LIKE_PLATE.finditer(text) if values else ():  # "34 KRS 226 FH 12" is read as 226 FH 12
        yield from (plate for plate in find_unknown_plates(match[0]) if plate not in compared)


def _read_several_numbers(text: str) -> tuple[NumberReading, ...]:
    """Return the numbers of a text that only lists some, such as those of a truck and its trailer."""
    pieces = [] if DECLARATION.search(text) else _BETWEEN_NUMBERS.split(text)
    if len(pieces) < 2 or any(len(compact_number(piece)) < _LISTED_CHARS_MIN for piece in pieces):
        return ()
    readings = [_read_whole_number(piece.strip()) for piece in pieces]
    return _drop_models([number for numbers in readings for number in numbers]) if all(readings) else ()


def _read_whole_number(text: str) -> tuple[NumberReading, ...]:
    """Return the readings of a text that is one plate, phone or other number, perhaps after a label."""
    if not any(map(str.isdigit, text)) or _SHORT_NAME.fullmatch(text.strip()) or DECLARATION.search(text):
        return ()
    label, value = split_label(text)
    if label != "number":
        if readings := read_wanted_plates(text):
            return tuple(NumberReading("plate", plate) for plate in readings)
        if readings := [*read_phone(text).numbers]:
            return tuple(NumberReading("phone", phone) for phone in readings)
    if not (plates(value) or phones(value)) and (document := isolate_document(value)):
        return (NumberReading("number", document),)
    value = separate_numbers(value).strip(" ,")
    compact, known_plates = compact_number(value), plates(value)
    if known_plates and label != "number" and move_region(compact):  # D 456 LA 01 ends with a Kazakh plate
        return tuple(NumberReading("plate", plate) for plate in dict.fromkeys([compact, *known_plates]))
    if any(compact_number(part) != compact for part in (*known_plates, *_PASSPORT.findall(value))):
        return ()
    words = (re.sub(r"\W", "", word) for word in re.split(r"[\s-]", value))  # Yo'ldoshev is one word
    has_word = any(word.isalpha() and len(word) > 3 + word.isupper() for word in words)  # MSKU 1234567 has none
    is_one_number = compact.isascii() and len(compact) <= _NUMBER_CHARS_MAX and not has_word
    if is_one_number and (label == "number" or not (known_plates or phones(value))) and "," not in value:
        is_plausible = plate_key(value) or len(compact) > 12  # such as a foreign plate of an unknown shape, or a VIN
        return (NumberReading("number", compact),) if is_plausible else ()
    return ()
