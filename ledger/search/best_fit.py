"""Finds the records that fit only some words of a query, so that knowing more about a person never hides him.

A query is cut into clues. A record's weight is the sum of the clues that it fits, and the heaviest comes first.

| clue                                     | weight |
|------------------------------------------|--------|
| a plate, a phone, the number of a paper  | 5      |
| a surname with an initial                | 3      |
| a word                                   | 2      |
| a place, a drug, a short number          | 1      |

Records that share one word only are given if nothing fits better. Places, drugs and short numbers alone give nothing.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Final, NamedTuple

from ledger.records.lookalikes import compact_number
from ledger.search.folding import fold, other_keyboard, words_of
from ledger.search.fragments import fragment_terms, name_tokens
from ledger.search.gazetteer import concepts, is_kind
from ledger.search.index import Hit
from ledger.search.query import Query, all_of, any_of, parse_query, split_query
from ledger.search.selectors import phone_written, plates

_NUMBER, _INITIAL, _WORD, _CIRCUMSTANCE = 5, 3, 2, 1
_CLUES_MAX: Final = 7  # that occur in any record; their combinations cost at most 127 searches
_GROUPS_MAX: Final = 6  # in which one number is typed
_PAPER: Final = re.compile(r"[A-Z]{2}\d{7}")
_CHILD_OF: Final = ("ogli", "ugli", "uli", "uulu", "oglu", "qizi", "kizi")  # Karim o‘g‘li is Каримович
_PATRONYMIC: Final = re.compile(r"(.{3,}?)(?:o|y?e)v(?:ich|na)")
_FILLERS: Final = frozenset(
    words_of(
        fold(
            "кличка кличке прозвище года рождения тел телефон паспорт гражданин гражданка laqabi laqabli "
            "yil yilda tug‘ilgan "
            "fuqaro alias aka born phone passport the and"
        )
    )
)


class Fit(NamedTuple):
    """A record, and the words of the query that it fits. weak: it shares a single word."""

    hit: Hit
    words: tuple[str, ...]
    weight: int
    weak: bool


class _Clue(NamedTuple):
    """places: which words of the query it uses."""

    places: range
    text: str
    term: str
    weight: int


def best_fits(
    text: str, query: Query, whole: Sequence[Hit], limit: int, find: Callable[[Query, int], list[Hit]]
) -> list[Fit]:
    """Up to `limit` records that fit `text` in part. query: the parsed text. whole: its hits, which are left out.

    Phrases and selectors still narrow, except plate: and phone:. If no word occurs anywhere, the words are read as
    typed with the other keyboard layout.
    """
    typed, selectors = split_query(text)
    words = [word for word, phrase in typed if not phrase]
    needed = [_term(f'"{word}"') for word, phrase in typed if phrase]
    needed.append(_term(" ".join(f'tag:"{value}"' for name, value in selectors if name == "tag")))
    numbers = [
        _Clue(range(at, at + 1), value, _term(f'{name}:"{value}"'), _NUMBER)
        for at, (name, value) in enumerate(selectors, len(words))
        if name in ("plate", "phone")
    ]

    def search(clues: Sequence[_Clue], most: int = 1) -> list[Hit]:
        term = all_of([*needed, *(clue.term for clue in clues)])
        return find(replace(query, exact="", coarse=term), most)

    clues = [clue for clue in (*_clues(words), *numbers) if clue.term and search([clue])]
    if not clues and not whole:
        words = list(map(other_keyboard, words))
        clues = [clue for clue in _clues(words) if clue.term and search([clue])]
    groups: list[tuple[_Clue, ...]] = []
    for clue in sorted(clues, key=lambda clue: -clue.weight)[:_CLUES_MAX]:
        larger = [(*group, clue) for group in groups if not any(set(one.places) & set(clue.places) for one in group)]
        groups += [(clue,), *filter(search, larger)]
    fits: list[Fit] = []
    seen = {hit.id for hit in whole}
    for group in sorted(groups, key=_rank, reverse=True):
        strong, weight = _rank(group)
        all_words = sum(len(clue.places) for clue in group) >= len(words)
        if len(fits) >= limit or (not strong and not all_words and (whole or (fits and not fits[0].weak))):
            continue
        if all_words or group[0].weight > _CIRCUMSTANCE:
            fitting = tuple(clue.text for clue in sorted(group, key=lambda clue: clue.places.start))
            hits = [hit for hit in search(group, limit + len(seen)) if hit.id not in seen]
            seen.update(hit.id for hit in hits)
            fits += [Fit(replace(hit, alike=False), fitting, weight, not strong) for hit in hits]
    return fits[:limit]


def _rank(group: Sequence[_Clue]) -> tuple[bool, int]:
    """(whether the clues say more than one word does, their weight)."""
    weights = [clue.weight for clue in group]
    return sum(weight for weight in weights if weight > _CIRCUMSTANCE) > _WORD, sum(weights)


def _term(text: str) -> str:
    return parse_query(text, 0).coarse


def _clues(words: Sequence[str]) -> Iterator[_Clue]:
    words = [word.strip(",;()«»").replace(":", " ") for word in words]
    names: list[_Clue] = []
    at = 0
    while at < len(words):
        clue = _number_at(words, at) or _word_at(words, at)
        at = clue.places.stop
        yield clue
        if clue.weight == _WORD:
            names.append(clue)
    for one, other in pairwise(names):
        for surname, name in ((one, other), (other, one)):
            if surname.term and fold(surname.text).isalpha() and name.text[:1].isalpha():
                terms = [f'"{token}"' for token in name_tokens(surname.text, name.text)]
                if not name.term:  # the query has the initial, and the record may have the name
                    terms.append(f'NEAR("{fold(surname.text)}" "{fold(name.text[0])}" *, 0)')
                places = range(one.places.start, other.places.stop)
                yield _Clue(places, f"{surname.text} {name.text[0]}.", any_of(terms), _INITIAL)


def _number_at(words: Sequence[str], at: int) -> _Clue | None:
    """The plate, phone or other number that begins at a word."""
    for end in range(min(len(words), at + _GROUPS_MAX), at, -1):
        text = " ".join(words[at:end])
        key = compact_number(text)
        if plates(text) == [key] or phone_written(text) or _PAPER.fullmatch(key):
            return _Clue(range(at, end), text, _term(text), _NUMBER)
    word = words[at]
    if not any(map(str.isdigit, word)):
        return None
    parts = fragment_terms(word)
    weight = _NUMBER if parts and len(word) > 4 else _CIRCUMSTANCE
    return _Clue(range(at, at + 1), word, any_of([_term(word), *parts]), weight)


def _word_at(words: Sequence[str], at: int) -> _Clue:
    """The clue that begins at a word. Its term is empty if the word says nothing by itself."""
    word, place = words[at], range(at, at + 1)
    folded = fold(word).strip(".")
    if folded in _FILLERS or is_kind(folded):
        return _Clue(place, word, "", _CIRCUMSTANCE)
    if max(map(len, words_of(folded)), default=0) < 3:
        return _Clue(place, word, "", _WORD if word[:1].isupper() else _CIRCUMSTANCE)
    if at + 1 < len(words) and fold(words[at + 1]) in _CHILD_OF:
        terms = [_term(folded + ending) for ending in ("", "ovich", "yevich", "ovna", "yevna")]
        return _Clue(range(at, at + 2), f"{word} {words[at + 1]}", any_of(terms), _WORD)
    if father := _PATRONYMIC.fullmatch(folded):
        uzbek = all_of([_term(father[1]), any_of(f'"{child}"' for child in _CHILD_OF)])
        return _Clue(place, word, any_of([_term(word), uzbek]), _WORD)
    return _Clue(place, word, _term(word), _CIRCUMSTANCE if concepts(folded) else _WORD)
