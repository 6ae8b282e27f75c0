"""Tells the sender of an alert how a target is understood (`ledger/search/language/targets.py`)."""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

from ledger.search.language.birth_dates import list_possible_births
from ledger.search.language.folding import fold, words_of
from ledger.search.language.name_words import is_given_name, is_surname
from ledger.search.language.people_lists import BETWEEN_NAMES
from ledger.search.language.person_comparison import PersonDescription
from ledger.search.language.person_names import pair_other_surnames
from ledger.search.language.person_text import read_person
from ledger.search.language.phone_numbers import NATIONAL_DIGITS, ascii_digits
from ledger.search.language.plate_numbers import has_doubtful_letter, latinize_plates
from ledger.search.language.selectors import phone_written
from ledger.search.language.target_doubts import denies_target, has_unknown_shape, list_alternative_plates
from ledger.search.language.targets import UnderstoodTarget, list_overlapping_plates, looks_like_name, read_target
from ledger.search.language.unused_words import denies
from ledger.search.wanted_list import PART_CHARS_MIN
from node.text.i18n import _

_UNKNOWN_SIGN: Final = re.compile(r"\*|(?<![\d]{4})\?")  # "1980?" is a rough year
_OTHER_DIGITS: Final = re.compile(r"(?<!\d)(?!(?:19|20)\d\d(?!\d))\d{3,}")  # as in a plate or number, and no year
_DIALLED_PREFIX: Final = re.compile(r"^(?:810|00?|8)")  # it is not in a phone as that is compared
_LONG_NUMBER: Final = re.compile(r"\S*\d{5}\S*|\S*[^\W\d]\d{4}\S*|\S*\d{4}[^\W\dгy]\S*")  # its digits are no year


class TargetDescription(NamedTuple):
    text: str
    doubt: str  # why the sender should look again; "" if it is clear


def describe_target(target: str) -> TargetDescription:
    """Say what a target is compared as."""
    reading = read_target(target)
    labels = {"plate": _("plate"), "phone": _("phone"), "number": _("number")}
    is_usual_phone = reading.is_ambiguous and phone_written(target) is not None
    numbers = [f"{labels[kind]} {value}" for kind, value in reading.numbers]
    may_except_one = len(reading.persons) > 1 or sum(kind == "plate" for kind, _value in reading.numbers) > 1
    if denies_target(target) or (may_except_one and any(word.islower() and denies(word) for word in target.split())):
        doubt = _("What it denies would be wanted too. Name only what is wanted, and put the rest into the text.")
        return TargetDescription("; ".join([*numbers, *map(_describe_person, reading.persons)]), doubt)
    if _UNKNOWN_SIGN.search(target):
        doubt = _("A * or ? does not stand for any sign, so this may never be matched.")
        return TargetDescription(
            "; ".join([*numbers, *map(_describe_person, reading.persons)]) or _("only these words"), doubt
        )
    if reading.is_ambiguous and not is_usual_phone:
        return TargetDescription(" / ".join(numbers), _("It can be read in several ways, and all of them are wanted."))
    persons = [*reading.persons]
    if not persons and all(len(number.value) < PART_CHARS_MIN for number in reading.numbers):
        doubt = _("A search may never find this. Give a plate, a phone, a document, or a surname with a first name.")
        return TargetDescription("; ".join(numbers) or _("only these words"), doubt)
    doubt = _find_doubt(reading, persons) or _find_doubt_of_numbers(target, reading)
    return TargetDescription("; ".join([*numbers, *map(_describe_person, persons), *_name_unused(reading)]), doubt)


def _name_unused(reading: UnderstoodTarget) -> Iterator[str]:
    """Nothing tells "Wang Lei" beside a plate from "Toyota Camry", so the sender is told and not asked."""
    text = _("«{words}» is taken for a description (a person needs a target of their own)")
    return (text.format(words=words) for words in reading.descriptions if words.istitle())


def _describe_person(person: PersonDescription) -> str:
    read = read_person(person.text)
    further_names = (word.typed for word in read.names[2:])
    name = " ".join([person.name, *further_names, *(father.typed for father in person.fathers)])
    others = pair_other_surnames(read, person.text)
    name += "".join(f" ({pair.surname.typed})" for pair in others)
    if person.born:
        return _("person {name}, born {date}").format(name=name, date=person.born)
    return _("person {name}, of any year of birth").format(name=name)


def _find_doubt(reading: UnderstoodTarget, persons: list[PersonDescription]) -> str:
    for person in persons:
        if not (looks_like_name(person) or reading.numbers):
            return _("These words do not look like a name, but they are compared only with names.")
        dates = [] if person.born else [*list_possible_births(fold(_LONG_NUMBER.sub(" ", person.text)))]
        years = [date.year for date in dates if not any(date.year in number.value for number in reading.numbers)]
        if years and any(date.is_stated for date in dates):
            return _("The year of birth is not certain, so it is not compared.")
        if years:
            text = _("{year} is not taken for the year of birth. If it is that, write «born {year}».")
            return text.format(year=years[0])
        compared = {word for reading_words in person.readings for word in reading_words}
        fathers = words_of(fold(" ".join(father.typed for father in person.fathers)))
        unused = [word for word in re.findall(r"\w+", person.text) if word.istitle() and is_surname(fold(word))]
        unused = [word for word in unused if fold(word) not in {*compared, *fathers, *person.names}]
        companions = [word for words in BETWEEN_NAMES.split(person.text)[1:] for word in re.findall(r"\w+", words)]
        unused += (
            word for word in companions if word.istitle() and is_given_name(fold(word)) and word not in person.name
        )
        if unused:
            return _("{word} is not compared. If it is another name, make it a target of its own.").format(
                word=unused[0]
            )
    return ""


def _find_doubt_of_numbers(target: str, reading: UnderstoodTarget) -> str:
    """Name the first digits that are in no plate, phone or number, wherever in the target they stand."""
    values = [number.value for number in reading.numbers]
    other_plates = (*list_alternative_plates(target), *list_overlapping_plates(target, values))
    for digits in (*other_plates, *_OTHER_DIGITS.findall(ascii_digits(target))):
        if not any(_DIALLED_PREFIX.sub("", digits) in value for value in values):
            text = _("{digits} is not compared. If it belongs to a plate or number, make that a target of its own.")
            return text.format(digits=digits)
    for value in values:
        if value.isdigit() and len(value) < NATIONAL_DIGITS:
            text = _("{digits} may be only a part of a phone or number. The whole is then only possibly wanted.")
            return text.format(digits=value)
    for number in reading.numbers:
        if number.kind == "number" and has_unknown_shape(number.value, target):
            text = _("{number} has no known shape and is wanted exactly so. Check it; set other words off with commas.")
            return text.format(number=number.value)
    if latinize_plates(target) != target and any(map(has_doubtful_letter, values)):
        return _("Cameras look for exactly these Latin letters. Check them, since the plate was typed in Cyrillic.")
    return ""
