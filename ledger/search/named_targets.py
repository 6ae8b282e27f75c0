"""Lists the numbers and people that an alert's text names, so that its writer can make them targets."""

import re
from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import Final

from ledger.search.language.folding import fold
from ledger.search.language.name_words import DAUGHTER, SON, is_given_name, is_surname
from ledger.search.language.nominative import to_nominative
from ledger.search.language.target_parts import spell_person
from ledger.search.language.targets import find_numbers, looks_like_name, read_target
from ledger.search.wanted_list import is_meant_target

_NAME_WORDS: Final = range(2, 7)
_BIRTH: Final = re.compile(r"(?<![^(])\d[\d./-]*\d(?=[.)-]*(?:$|г|y|й))")  # also in «(1979 г.р.)» and 1979-yil


def list_named_targets(text: str, targets: Sequence[str]) -> list[str]:
    """Return each plate, phone, document and person of a text that is none of these targets, as a target would say it.

    >>> list_named_targets("Задержать Каримов Олим 1985 г.р., Нексия 01 A 777 BC, тел. 90 123 45 67", ["01A777BC"])
    ['+998901234567', 'Каримов Олим 1985']
    """
    named = [*(number.value for number in find_numbers(text)), *_list_people(text)]
    return [target for target in dict.fromkeys(named) if not is_meant_target(target, targets)]


def _list_people(text: str) -> Iterator[str]:
    """Yield the people in each stretch of capitalised words, with the date that follows it."""
    words = text.replace(",", " , ").replace(";", " ; ").replace("\n", " ; ").split()
    stretches = [(is_name, [*stretch]) for is_name, stretch in groupby(words, _may_be_in_name)]
    for index, (is_name, stretch) in enumerate(stretches):
        following = [word for _is_name, later in stretches[index + 1 : index + 2] for word in later if word != ","]
        birth = [year[0] for word in following[:1] if (year := _BIRTH.search(word))]
        if is_name and len(name := _drop_other_words(stretch)) in _NAME_WORDS:
            persons = read_target(" ".join([*to_nominative(name), *birth])).persons
            yield from map(spell_person, filter(looks_like_name, persons))


def _may_be_in_name(word: str) -> bool:
    return (word[0].isupper() and not any(map(str.isdigit, word))) or fold(word) in SON or fold(word) in DAUGHTER


def _drop_other_words(words: list[str]) -> list[str]:
    """Drop the words before the first that is known as a name, such as the one with which a sentence begins."""
    words = [word.strip('.:!?()«»"') for word in words]
    start = next((index for index, word in enumerate(words) if is_surname(fold(word)) or is_given_name(fold(word))), 0)
    return words[start:] if len(words) - start > 1 else words[-2:]
