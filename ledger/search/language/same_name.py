"""Decides whether two words are the same name, however each is spelt or declined.

`compare_words` is the one rule. The index stores each word's `word_keys`, and a query asks for its `sought_keys`, so
search finds exactly the words for which that rule says more than DIFFERENT.
"""

from collections.abc import Sequence
from enum import IntEnum
from itertools import permutations
from typing import Final

from ledger.search.language.case_endings import plain_forms
from ledger.search.language.folding import Remembered
from ledger.search.language.sounds import (
    other_initials,
    sounds,
    unify_russian_form,
    unify_transliteration,
    without_russian_g,
)

_CACHED_WORDS_MAX: Final = 1 << 13


class NameAgreement(IntEnum):
    """How a written word agrees with one that is sought, from least to most."""

    DIFFERENT = 0
    SOUGHT_DECLINED = 1  # only if the sought word has a case ending: Каримова is sought, and Каримов is written
    WRITTEN_DECLINED = 2  # only if the written word has one, which is usual in running text and rare in a name field
    SAME = 3  # in any spelling


def compare_words(sought: str, written: str) -> NameAgreement:
    """Return how two folded words agree."""
    if sought == written:
        return NameAgreement.SAME
    if not (sought.isalpha() and written.isalpha()):
        return NameAgreement.DIFFERENT
    (sought_spelt, sought_all), (written_spelt, written_all) = _SOUGHT_KEYS[sought], _WRITTEN_KEYS[written]
    if sought_all.isdisjoint(written_all):
        return NameAgreement.DIFFERENT
    if not sought_spelt.isdisjoint(written_spelt):
        return NameAgreement.SAME
    return NameAgreement.SOUGHT_DECLINED if sought_spelt.isdisjoint(written_all) else NameAgreement.WRITTEN_DECLINED


def compare_names(sought: Sequence[str], written: Sequence[str]) -> NameAgreement:
    """Return how well each of a few sought words agrees with a written word of its own, in any order."""
    table = [[compare_words(word, other) for other in written] for word in sought]
    if not table or not all(map(any, table)):
        return NameAgreement.DIFFERENT
    orders = permutations(range(len(written)), len(sought))
    agreements = (min(row[position] for row, position in zip(table, order, strict=True)) for order in orders)
    return max(agreements, default=NameAgreement.DIFFERENT)


def word_keys(word: str) -> list[str]:
    """Return the keys under which a folded word is indexed: those of its spellings and of its possible plain forms."""
    forms = [word, *plain_forms(word)]
    # An Uzbek list gives its last name the plural: "Olim va Shuhratlar".
    forms += [form.removesuffix("lar") for form in forms if form.endswith("lar") and len(form) > 5]
    return [*dict.fromkeys(key for form in forms for key in spelling_keys(form))]


def sought_keys(word: str) -> list[str]:
    """Return the keys that a search for a folded word asks for."""
    return sorted(_SOUGHT_KEYS[word][1])


def spelling_keys(word: str) -> list[str]:
    """Return the keys that a folded word shares with its other spellings."""
    others = dict.fromkeys(map(unify_transliteration, (word, without_russian_g(word))))
    keys = [*sounds(word), *(sounds(spelling)[0] for spelling in others if spelling != word)]
    if (common_form := unify_russian_form(word)) != word:
        keys += sounds(common_form)
    return keys


def _find_written_keys(word: str) -> tuple[frozenset[str], frozenset[str]]:
    return frozenset(spelling_keys(word)), frozenset(word_keys(word))


def _find_sought_keys(word: str) -> tuple[frozenset[str], frozenset[str]]:
    spelt, all_keys = _WRITTEN_KEYS[word]
    foreign = {key for spelling in other_initials(word) for key in sounds(spelling)}
    return spelt | foreign, all_keys | foreign


# For each word: the keys of its spellings, and those together with the keys of its plain forms.
_WRITTEN_KEYS: Final = Remembered(_find_written_keys, _CACHED_WORDS_MAX)
_SOUGHT_KEYS: Final = Remembered(_find_sought_keys, _CACHED_WORDS_MAX)
