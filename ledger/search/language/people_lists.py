"""Splits a text that names several people."""

import re

from ledger.search.language import name_words
from ledger.search.language.folding import fold, words_of
from ledger.search.language.fragments import find_initials
from ledger.search.language.person_comparison import describe_person
from ledger.search.language.person_names import is_other_surname


def split_people(text: str) -> list[str]:
    """Split «Бобоев Рустам, Каримов Олим 1980» before each further name, so that the year stays with it."""
    people: list[str] = []
    for piece in re.split(r"[,;]| (?:и|va|and) |(?=\()", text) if len(text.split()) > 3 else [text]:
        if not people or (_has_whole_name(piece) and _has_whole_name(people[-1])):
            people.append(piece)
        elif piece.startswith("("):
            people[-1] += piece
        else:
            people[-1] += f", {piece.removeprefix(' ')}"
    return people if len(people) > 1 else [text]


def _has_whole_name(text: str) -> bool:
    if not any(map(name_words.is_surname, words_of(fold(text)))):  # which spares «1980 г.р.» a whole reading
        return False
    if is_other_surname(text):
        return False
    surnames = [surname for surname, _given_name in describe_person(text).readings]
    return any(map(name_words.is_surname, surnames or (fold(surname) for surname, _initial in find_initials(text))))
