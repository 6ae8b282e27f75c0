"""Splits a text that names several people."""

from typing import Final

from keys.patterns import LazyPattern
from ledger.search.language import name_words
from ledger.search.language.folding import fold, words_of
from ledger.search.language.fragments import find_initials
from ledger.search.language.name_asides import is_aside, split_clauses
from ledger.search.language.person_comparison import describe_person, describe_suspect
from ledger.search.language.person_names import is_other_surname

BETWEEN_NAMES: Final = LazyPattern(r" (?:и|va|ва|and|hamda|ҳамда|bilan|билан|со?|with|[+&]) ")
_BETWEEN_PEOPLE: Final = LazyPattern(BETWEEN_NAMES.pattern + r"|[,;\n]|(?=\()|(?<=\w{3}) ?/ ?(?=[^\W\d]{3})")
_AFTER_BIRTH: Final = LazyPattern(r"(?<=\b(?:19|20)\d\d) (?=[A-ZА-ЯЁЎҚҒҲ]|\d[.)] )|(?<=г\.р\.) (?=[А-ЯЁЎҚҒҲ])")
_SHORT_NAME: Final = LazyPattern(r" ?[A-ZА-ЯЁ][^\W\d]+ [A-ZА-ЯЁ]\.")  # Ким В.
_COMPANION: Final = LazyPattern(
    r"(?:[а-я]+ )?[А-ЯЁ]\w+[оеё]в(?:ым|ой) [А-ЯЁ]\w+[ое][мй]\b"
)  # с братом Каримовым Олимом


def split_people(text: str) -> list[str]:
    """Split «Бобоев Рустам, Каримов Олим 1980» before each further name, so that the year stays with it."""
    people: list[str] = []
    clauses = _BETWEEN_PEOPLE.split(text) if len(text.replace("/", " ").split()) > 3 else [text]
    for piece in (piece for clause in clauses for piece in _split_after_births(clause)):
        if not people or (_has_whole_name(piece) and _has_whole_name(people[-1])):
            people.append(piece)
        elif piece.startswith("("):
            people[-1] += piece
        else:
            people[-1] += f", {piece.removeprefix(' ')}"
    return people if len(people) > 1 else [text]


def _split_after_births(clause: str) -> list[str]:
    """Split "Hasanov Ilyos 1970 Karimov Olim 1983", which is what a column of names gives on one line."""
    pieces = _AFTER_BIRTH.split(clause)
    return pieces if len(pieces) > 1 and all(map(_has_whole_name, pieces)) else [clause]


def _has_whole_name(text: str) -> bool:
    if _begins_with_two_names(text) or _COMPANION.match(text):
        return True
    if _SHORT_NAME.match(text) and not name_words.is_given_name(fold(text.split()[0])):
        return True
    if not any(map(name_words.is_surname, words_of(fold(text)))):  # which spares «1980 г.р.» a whole reading
        return False
    if is_other_surname(text) or all(map(is_aside, split_clauses(text))):  # «ул. Алиева 5»
        return False
    surnames = [surname for surname, _given_name in describe_person(text).readings]
    return any(map(name_words.is_surname, surnames or (fold(surname) for surname, _initial in find_initials(text))))


def _begins_with_two_names(text: str) -> bool:
    """Return whether a text is like «Ким Сергей», whose surname has no telling ending. «Олим Акмалович» is not."""
    words = text.partition(",")[0].split()[:2]
    if len(words) < 2 or not all(word.isalpha() and word[0].isupper() for word in words):
        return False
    person = describe_person(text)
    has_one_given_name = sum(name_words.is_given_name(fold(word)) for word in words) == 1
    has_birth = bool(describe_suspect(text).born) and person.name == " ".join(words) and not person.fathers
    is_foreign_name = has_birth and not any(map(is_aside, split_clauses(" ".join(words))))  # "Wang Lei 1977"
    return (has_one_given_name or is_foreign_name) and bool(person.readings) and not person.father_as_surname
