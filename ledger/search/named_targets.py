"""Lists the numbers and people that an alert's text names, so that its writer can make them targets."""

from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import Final

from keys.patterns import LazyPattern
from ledger.search.language.folding import fold
from ledger.search.language.name_words import (
    DAUGHTER,
    FILLER_OR_GIVEN_NAME,
    FILLERS,
    SHORT_SURNAMES,
    SON,
    is_given_name,
    is_surname,
)
from ledger.search.language.nominative import to_nominative
from ledger.search.language.target_parts import spell_person, split_targets
from ledger.search.language.targets import find_numbers, looks_like_name, read_target
from ledger.search.wanted_list import WantedAlert, is_meant_target

_NAME_WORDS: Final = range(2, 7)
_SIGNS: Final = '.:!?()«»"'
_INITIALS: Final = LazyPattern(r"(?<![^\s(])(?:(?:[A-ZА-ЯЁЎҚҒҲ]|[SC]h|[OG][‘'ʻ])\. ?){1,2}(?<! )")
# The dot after an initial ends no sentence.
_SENTENCE_END: Final = LazyPattern(r"[;!?\n]|(?<=[^\W\d]{3})\.(?!\S)|(?<=[^\W\d]{3})\.(?=[A-ZА-Я][^\W\d]{2})")
_BIRTH: Final = LazyPattern(r"(?<![^(])\d[\d./-]*\d(?=[.)-]*(?:$|г|y|й))")  # also in «(1979 г.р.)» and 1979-yil


def list_named_targets(text: str, targets: Sequence[str]) -> list[str]:
    """Return each plate, phone, document and person of a text that is none of these targets, as a target would say it.

    >>> list_named_targets("Задержать Каримов Олим 1985 г.р., Нексия 01 A 777 BC, тел. 90 123 45 67", ["01A777BC"])
    ['+998901234567', 'Каримов Олим 1985']
    """
    named = [*(number.value for number in find_numbers(text)), *_list_people(text)]
    return [target for target in dict.fromkeys(named) if not is_meant_target(target, targets)]


def list_wanted(alert: WantedAlert) -> list[str]:
    """Return each vehicle, person or number for which a look-up says "wanted" because of this alert."""
    if alert.wants_its_text:
        return list_named_targets("; ".join(alert.texts), [])
    return split_targets(alert.targets)


def _list_people(text: str) -> Iterator[str]:
    """Yield the people in each stretch of capitalised words, with the date that follows it in the same sentence."""
    words = _SENTENCE_END.sub(" ; ", text).replace(",", " , ").split()
    stretches = [(is_name, [*stretch]) for is_name, stretch in groupby(words, _may_be_in_name)]
    for index, (is_name, stretch) in enumerate(stretches):
        following = [word for _is_name, later in stretches[index + 1 : index + 2] for word in later if word != ","]
        birth = [year[0] for word in following[:1] if (year := _BIRTH.search(word))]
        if is_name and (name := _find_initialled(stretch)):
            yield " ".join([name, *birth])
        elif is_name and len(words := _drop_other_words(stretch)) in _NAME_WORDS:
            persons = read_target(" ".join([*to_nominative(words), *birth])).persons
            yield from map(spell_person, filter(looks_like_name, persons))


def _find_initialled(words: Sequence[str]) -> str:
    """Return «Назаров Б.Т.» for a surname that has initials after it or before it, and otherwise ""."""
    if any(is_given_name(fold(word)) for word in words) or not (found := _INITIALS.search(text := " ".join(words))):
        return ""
    neighbours = [*text[: found.start()].split()[-1:], *text[found.end() :].split()[:1]]
    is_only_word = not found.start() and len(text[found.end() :].split()) == 1  # «В. Цой» has no surname's ending
    surnames = (word for word in (word.strip(_SIGNS) for word in neighbours) if is_only_word or is_surname(fold(word)))
    return next((f"{surname} {found[0].replace(' ', '')}" for surname in surnames), "")


def _may_be_in_name(word: str) -> bool:
    """A word such as «Пассажир» parts two names, whatever its case."""
    folded = fold(word.strip(_SIGNS))
    if folded in FILLERS and folded not in FILLER_OR_GIVEN_NAME | SHORT_SURNAMES:
        return False
    return (word[0].isupper() and not any(map(str.isdigit, word))) or folded in SON or folded in DAUGHTER


def _drop_other_words(words: list[str]) -> list[str]:
    """Drop the words before the first that is known as a name, such as the one with which a sentence begins."""
    words = [word.strip(_SIGNS) for word in words]
    start = next((index for index, word in enumerate(words) if is_surname(fold(word)) or is_given_name(fold(word))), 0)
    return words[start:] if len(words) - start > 1 else words[-2:]
