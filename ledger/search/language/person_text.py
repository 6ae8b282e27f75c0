"""Reads a typed text about a person, in which the name may stand beside a car, a place or a trade.

Ким Виктор 1977, Денов        Ким Виктор, although Денов ends as a surname does
таксист Каримов О., Термез    Каримов О., whose given name is not Термез
"""

from typing import Final
from unicodedata import normalize

from ledger.search.language.fragments import find_initials
from ledger.search.language.labels import split_label
from ledger.search.language.name_asides import is_aside, is_vehicle, split_clauses
from ledger.search.language.name_words import is_given_name, is_surname
from ledger.search.language.person_names import (
    PersonName,
    has_known_name,
    is_short_part,
    list_possible_names,
    read_name,
)

_TEXT_CHARS_MAX: Final = 400


def read_person(text: str) -> PersonName:
    """Read a text that names one person. Cost: about 0.1 ms."""
    if len(text) > _TEXT_CHARS_MAX:
        return PersonName()
    text = split_label(normalize("NFKC", text.replace("´", "'").replace("№", " "))).value
    person = read_name(text)
    if _is_plain_name(person, text) or not (own_text := _isolate_name(text)):
        return person
    isolated = read_name(own_text)
    if isolated.pairs and isolated.pairs[:1] == person.pairs[:1]:  # the other clauses may have further names
        return person
    return isolated._replace(year=person.year, own_text=own_text)


def _is_plain_name(person: PersonName, text: str) -> bool:
    """Return whether a text clearly begins with a surname and a given name, as most do. Its clauses need no look."""
    if not person.pairs:
        return False
    surname, given_name = person.pairs[0]
    rest = text.removeprefix(f"{surname.typed} {given_name.typed}")
    if rest == text or not is_surname(surname.folded) or is_vehicle(given_name.typed):
        return False
    is_before_father = any(rest.startswith(f" {father.typed}") for father in person.fathers)
    return is_given_name(given_name.folded) or is_before_father or not any(map(str.isalpha, rest))


def _isolate_name(text: str) -> str:
    """Return the clauses that have the name, or "" if that is unclear."""
    clauses = [clause for clause in split_clauses(text) if list_possible_names(clause) or is_short_part(clause)]
    kept = [clause for clause in clauses if not is_aside(clause)]
    if any(not clause.islower() for clause in kept):  # «Каримов, таксист»
        kept = [clause for clause in kept if not clause.islower() or has_known_name(clause)]
    if not kept:
        return ""
    first, *later = kept
    if short_name := _read_short_name(first):
        return ", ".join([short_name, *filter(has_known_name, later)])
    if _begins_with_surname(first) or (_is_whole_name(first) and not any(map(has_known_name, later))):
        return first
    own_text = ", ".join(kept)
    if later and kept == clauses:
        return ""
    if first != clauses[0] and _may_be_surname(clauses[0], own_text):
        return ""
    return own_text if has_known_name(own_text) else ""


def _is_whole_name(clause: str) -> bool:
    """Return whether a clause has a surname and a given name. The surname of "Ahmad Shah" may be in another one."""
    person = read_name(clause)
    return person.has_own_surname and not is_given_name(person.pairs[0].surname.folded)


def _begins_with_surname(clause: str) -> bool:
    """Return whether a clause is like «Ким Виктор» or «Асан уулу Бакыт», so that no later «Ростов» is the surname."""
    pairs = read_name(clause).pairs
    if not pairs:
        return False
    surname, given_name = pairs[0]
    if not clause.startswith(surname.typed) or given_name.typed.islower() or is_given_name(surname.folded):
        return False
    return surname.role == "father" or is_surname(surname.folded) or is_given_name(given_name.folded)


def _may_be_surname(aside: str, following: str) -> bool:
    """Return whether a town's name may be the surname that the words after it lack: «Гагарин, Юрий Алексеевич»."""
    has_surname = read_name(following).has_own_surname or any(
        is_surname(word.folded) for word in list_possible_names(following)
    )
    return not (has_surname or is_vehicle(aside))


def _read_short_name(clause: str) -> str:
    """Return the surname and initials of a clause that has no other name, as «таксист Каримов О.»; otherwise ""."""
    if not find_initials(clause):
        return ""
    short_name = " ".join(word for word in clause.split() if not word.islower() or has_known_name(word))
    return short_name if len(list_possible_names(short_name)) == 1 else ""
