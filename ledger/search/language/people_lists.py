"""Splits a text that names several people."""

import re
from typing import Final

from ledger.search.language import name_words
from ledger.search.language.folding import fold, words_of
from ledger.search.language.fragments import find_initials
from ledger.search.language.person_comparison import describe_person
from ledger.search.language.person_names import is_other_surname

BETWEEN_NAMES: Final = re.compile(r" (?:и|va|ва|and|hamda|ҳамда|bilan|билан|со?|with|[+&]) ")
_BETWEEN_PEOPLE: Final = re.compile(BETWEEN_NAMES.pattern + r"|[,;\n]|(?=\()|(?<=\w{3}) ?/ ?(?=[^\W\d]{3})")
_COMPANION: Final = re.compile(r"(?:[а-я]+ )?[А-ЯЁ]\w+[оеё]в(?:ым|ой) [А-ЯЁ]\w+[ое][мй]\b")  # с братом Каримовым Олимом


def split_people(text: str) -> list[str]:
    """Split «Бобоев Рустам, Каримов Олим 1980» before each further name, so that the year stays with it."""
    people: list[str] = []
    for piece in _BETWEEN_PEOPLE.split(text) if len(text.replace("/", " ").split()) > 3 else [text]:
        if not people or (_has_whole_name(piece) and _has_whole_name(people[-1])):
            people.append(piece)
        elif piece.startswith("("):
            people[-1] += piece
        else:
            people[-1] += f", {piece.removeprefix(' ')}"
    return people if len(people) > 1 else [text]


def _has_whole_name(text: str) -> bool:
    if _begins_with_two_names(text) or _COMPANION.match(text):
        return True
    if not any(map(name_words.is_surname, words_of(fold(text)))):  # which spares «1980 г.р.» a whole reading
        return False
    if is_other_surname(text):
        return False
    surnames = [surname for surname, _given_name in describe_person(text).readings]
    return any(map(name_words.is_surname, surnames or (fold(surname) for surname, _initial in find_initials(text))))


def _begins_with_two_names(text: str) -> bool:
    """Return whether a text is like «Ким Сергей», whose surname has no telling ending. «Олим Акмалович» is not."""
    words = text.split()[:2]
    if len(words) < 2 or not all(word.isalpha() and word[0].isupper() for word in words):
        return False
    person = describe_person(text)
    has_one_given_name = sum(name_words.is_given_name(fold(word)) for word in words) == 1
    return has_one_given_name and bool(person.readings) and not person.father_as_surname
