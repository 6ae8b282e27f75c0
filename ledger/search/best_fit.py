"""Finds the records that match only some words of a query, so that knowing more about a person never hides them.

A query is cut into clues. A record's weight is the sum of the clues that it matches, and the heaviest comes first.

| clue                                     | weight |
|------------------------------------------|--------|
| a plate, a phone, the number of a paper  | 5      |
| a surname with an initial                | 3      |
| a word                                   | 2      |
| a place, a drug, a short number          | 1      |

Records that match only one word are returned if nothing matches better. Places, drugs and short numbers alone are not
enough.

If no record has all the words, the alerts in force that lack only one of them come before everything else, whatever
their weight. Nobody must read "not on record" because one word of a wanted person's description is different. The
alerts that possibly name the person of a query come first even if other records have all the words.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import combinations, pairwise
from typing import TYPE_CHECKING, Final, NamedTuple

from ledger.records.lookalikes import compact_number
from ledger.search.language.folding import fold, other_keyboard, words_of
from ledger.search.language.fragments import fragment_terms, name_tokens
from ledger.search.language.gazetteer import concepts, is_kind
from ledger.search.language.selectors import phone_written, plates
from ledger.search.query import Query, all_of, any_of, find_name_words, parse_query, split_query
from ledger.search.query_limits import fit_query
from protocol.ids import EntryId

if TYPE_CHECKING:
    from ledger.search.index import Hit

_NUMBER_WEIGHT, _INITIAL_WEIGHT, _WORD_WEIGHT, _CONTEXT_WEIGHT = 5, 3, 2, 1
_CLUES_MAX: Final = 7  # counting those that occur in some record; their combinations cost at most 127 searches
_GROUPS_MAX: Final = 6  # space-separated groups in one typed number
_PAPER: Final = re.compile(r"[A-Z]{2}\d{7}")
_CHILD_OF: Final = ("ogli", "ugli", "uli", "uulu", "oglu", "qizi", "kizi")  # Karim o‘g‘li is Каримович
_PATRONYMIC: Final = re.compile(r"(.{3,}?)(?:o|y?e)v(?:ich|na)")
_FILLERS: Final = frozenset(
    words_of(
        fold(
            "кличка кличке прозвище года рождения тел телефон паспорт гражданин гражданка laqabi laqabli yil yilda "
            "tug‘ilgan fuqaro alias aka born phone passport the and"
        )
    )
)


class PartialMatch(NamedTuple):
    """A partly matching record, and the query's words that it matches. `weak` means that it shares only one word."""

    hit: Hit
    words: tuple[str, ...]
    weight: int
    weak: bool
    is_near_alert: bool = False
    is_fallback: bool = False  # it is listed only because nothing matches better


class _Clue(NamedTuple):
    """A part of a query, with its FTS5 term. `places` has the indexes of the query's words that it covers."""

    places: range
    text: str
    term: str
    weight: int


def find_partial_matches(
    text: str,
    query: Query,
    full_matches: Sequence[Hit],
    limit: int,
    find: Callable[[Query, int], list[Hit]],
    find_alerts: Callable[[Query], list[Hit]] = lambda _query: [],
) -> list[PartialMatch]:
    """Return up to `limit` records that match part of the query `text`, best first.

    `query` is the parsed text, and `full_matches` are its results, which are left out. `find` runs a query with a
    limit, and `find_alerts` returns its alerts in force. Phrases and filters still apply, except plate: and phone:. If
    no word occurs anywhere, the words are read as typed with the other keyboard layout.
    """
    typed_words, selectors = split_query(text)
    words = [word for word, phrase in typed_words if not phrase]
    required_terms = _make_required_terms(typed_words, selectors)
    numbers = _make_number_clues(selectors, len(words))

    def narrow(clues: Sequence[_Clue]) -> Query:
        """Return the query for all of these clues, with the original's phrases and filters."""
        term = all_of([*required_terms, *(clue.term for clue in clues)])
        ordered_clues = sorted(clues, key=lambda clue: clue.places.start)
        name_words = find_name_words(clue.text for clue in ordered_clues)
        return replace(query, exact="", coarse=term, name_words=name_words, person=None)

    def search(clues: Sequence[_Clue], most: int = 1) -> list[Hit]:
        return find(narrow(clues), most)

    typed_clues = [*_find_clues(words), *numbers]
    clues = _select_occurring(typed_clues, search)
    absent = {clue for clue in typed_clues if clue.term}.difference(clues)

    def search_alerts(group: Sequence[_Clue]) -> list[Hit]:
        return find_alerts(narrow(group)) if absent.isdisjoint(group) else []

    if not clues and not full_matches:
        words = [fit_query(other_keyboard(word)) for word in words]  # there, a comma is a letter
        clues = _select_occurring([*_find_clues(words)], search)
    groups = _combine_clues(clues, search)
    seen_ids = {hit.id for hit in full_matches}
    near_alerts = [] if absent.issuperset(typed_clues) else [*_find_doubtful_alerts(query, find_alerts, seen_ids)]
    if all(hit.is_earlier for hit in full_matches):
        near_alerts += _find_near_alerts(typed_clues, search_alerts, seen_ids)
    has_better = bool(full_matches) or _begins_strong(near_alerts)
    fits: list[PartialMatch] = []
    for group in sorted(groups, key=_rank_group, reverse=True):
        if len(near_alerts) + len(fits) >= limit:
            break
        if _is_worth_listing(group, len(words), has_better=has_better or _begins_strong(fits)):
            fits += _list_new_matches(group, search(group, limit + len(seen_ids)), seen_ids, len(words))
    return [*near_alerts, *fits][:limit]


def _make_required_terms(words: Sequence[tuple[str, bool]], filters: Sequence[tuple[str, str]]) -> list[str]:
    """Return the terms for the phrases and tags, which a partial match must have too."""
    phrases = [f'"{word}"' for word, is_phrase in words if is_phrase]
    tags = " ".join(f'tag:"{value}"' for name, value in filters if name == "tag")
    return [*map(_make_term, (*phrases, tags))]


def _make_number_clues(filters: Sequence[tuple[str, str]], first_place: int) -> list[_Clue]:
    """Return a clue for each plate: and phone:. Their places follow those of the words."""
    return [
        _Clue(range(index, index + 1), value, _make_term(f'{name}:"{value}"'), _NUMBER_WEIGHT)
        for index, (name, value) in enumerate(filters, first_place)
        if name in ("plate", "phone")
    ]


def _combine_clues(clues: Sequence[_Clue], search: Callable[[Sequence[_Clue]], list[Hit]]) -> list[tuple[_Clue, ...]]:
    """Return each combination of the weightiest clues that some record has. No word is used twice in one."""
    groups: list[tuple[_Clue, ...]] = []
    for clue in sorted(clues, key=lambda clue: -clue.weight)[:_CLUES_MAX]:
        extended_groups = [
            (*group, clue) for group in groups if not any(set(member.places) & set(clue.places) for member in group)
        ]
        groups += [(clue,), *filter(search, extended_groups)]
    return groups


def _begins_strong(matches: Sequence[PartialMatch]) -> bool:
    return bool(matches) and not matches[0].weak


def _is_worth_listing(group: Sequence[_Clue], word_count: int, *, has_better: bool) -> bool:
    """Return whether the records with these clues are listed. A weak group would only bury better matches."""
    if has_better and _is_fallback(group, word_count):
        return False
    return group[0].weight > _CONTEXT_WEIGHT or _has_all_words(group, word_count)


def _is_fallback(group: Sequence[_Clue], word_count: int) -> bool:
    """Return whether these clues say no more than one of several words does."""
    is_strong, _weight = _rank_group(group)
    return not is_strong and not _has_all_words(group, word_count)


def _has_all_words(group: Sequence[_Clue], word_count: int) -> bool:
    return sum(len(clue.places) for clue in group) >= word_count


def _list_new_matches(
    group: Sequence[_Clue], hits: Sequence[Hit], seen_ids: set[EntryId], word_count: int
) -> list[PartialMatch]:
    """Return those of a group's hits that are not listed yet, and add their ids to `seen_ids`."""
    is_strong, weight = _rank_group(group)
    matched_words = tuple(clue.text for clue in sorted(group, key=lambda clue: clue.places.start))
    new_hits = [hit for hit in hits if hit.id not in seen_ids]
    seen_ids.update(hit.id for hit in new_hits)
    is_fallback = _is_fallback(group, word_count)
    return [
        PartialMatch(replace(hit, alike=False), matched_words, weight, not is_strong, is_fallback=is_fallback)
        for hit in new_hits
    ]


def _select_occurring(clues: Sequence[_Clue], search: Callable[[Sequence[_Clue]], list[Hit]]) -> list[_Clue]:
    """Return the clues that some record has. The words must come before the surnames with an initial."""
    occurring: list[_Clue] = []
    for clue in clues:
        lacks_surname = clue.weight == _INITIAL_WEIGHT and not occurring
        if clue.term and not lacks_surname and search([clue]):
            occurring.append(clue)
    return occurring


def _find_doubtful_alerts(
    query: Query, find_alerts: Callable[[Query], list[Hit]], seen_ids: set[EntryId]
) -> Iterator[PartialMatch]:
    """Yield the alerts that possibly name the query's person, and add their ids to `seen_ids`."""
    if query.person is None:
        return
    words = tuple(query.person.name.split())
    for hit in find_alerts(replace(query, with_doubtful=True)):
        if hit.id not in seen_ids:
            seen_ids.add(hit.id)
            yield PartialMatch(replace(hit, alike=False), words, 2 * _WORD_WEIGHT, weak=False, is_near_alert=True)


def list_telling_words(text: str) -> list[str]:
    """Return the words of a query of which each alone makes a record a partial match, if nothing matches better."""
    clues = _find_clues([word for word, phrase in split_query(text)[0] if not phrase])
    single_words = [clue for clue in clues if clue.term and len(clue.places) == 1]
    return [clue.text for clue in single_words if clue.weight > _CONTEXT_WEIGHT]


def _find_near_alerts(
    clues: Sequence[_Clue], find_alerts: Callable[[Sequence[_Clue]], list[Hit]], seen_ids: set[EntryId]
) -> Iterator[PartialMatch]:
    """Yield the alerts that lack at most one of the clues, and add their ids to `seen_ids`."""
    for group in _leave_one_out(clues):
        strong, weight = _rank_group(group)
        matched_words = tuple(clue.text for clue in group)
        for hit in find_alerts(group):
            if hit.id not in seen_ids:
                seen_ids.add(hit.id)
                yield PartialMatch(replace(hit, alike=False), matched_words, weight, not strong, is_near_alert=True)


def _leave_one_out(clues: Sequence[_Clue]) -> list[tuple[_Clue, ...]]:
    """Return the groups that lack at most one of a query's words and numbers, the heaviest first."""
    single = [clue for clue in clues if clue.weight != _INITIAL_WEIGHT]
    short_names = [clue for clue in single if _is_short_name(clue)]
    single = [clue._replace(term=_make_term(f'"{clue.text}"')) if clue in short_names else clue for clue in single]
    all_clues = tuple(clue for clue in single if clue.term)
    groups = [all_clues, *combinations(all_clues, len(all_clues) - 1)] if len(single) > 1 and all_clues else []
    groups = [group for group in groups if group]
    return sorted(groups, key=_rank_group, reverse=True)


def _is_short_name(clue: _Clue) -> bool:
    """Return whether a word that has no search term may be a name of two letters: Ли, Ан."""
    return not clue.term and len(clue.text) == 2 and clue.text.isalpha()


def _rank_group(group: Sequence[_Clue]) -> tuple[bool, int]:
    """Return (whether the clues say more than a single word does, their total weight)."""
    weights = [clue.weight for clue in group]
    return sum(weight for weight in weights if weight > _CONTEXT_WEIGHT) > _WORD_WEIGHT, sum(weights)


def _make_term(text: str) -> str:
    """Return the coarse FTS5 expression for a piece of query text."""
    return parse_query(text, 0).coarse


def _find_clues(words: Sequence[str]) -> Iterator[_Clue]:
    """Yield a clue for each word or number of a query, then one for each possible surname with an initial."""
    words = [word.strip(",;()«»").replace(":", " ") for word in words]
    names: list[_Clue] = []
    index = 0
    while index < len(words):
        clue = _read_number_clue(words, index) or _read_word_clue(words, index)
        index = clue.places.stop
        yield clue
        if clue.weight == _WORD_WEIGHT:
            names.append(clue)
    for first, second in pairwise(names):
        for surname, name in ((first, second), (second, first)):
            if surname.term and fold(surname.text).isalpha() and name.text[:1].isalpha():
                terms = [f'"{token}"' for token in name_tokens(surname.text, name.text)]
                if not name.term:  # the query has the initial, and the record may have the name
                    terms.append(f'NEAR("{fold(surname.text)}" "{fold(name.text[0])}" *, 0)')
                places = range(first.places.start, second.places.stop)
                yield _Clue(places, f"{surname.text} {name.text[0]}.", any_of(terms), _INITIAL_WEIGHT)


def _read_number_clue(words: Sequence[str], index: int) -> _Clue | None:
    """Return the clue for the plate, phone or other number that begins at `words[index]`, or None."""
    for end in range(min(len(words), index + _GROUPS_MAX), index, -1):
        text = " ".join(words[index:end])
        key = compact_number(text)
        if plates(text) == [key] or phone_written(text) or _PAPER.fullmatch(key):
            return _Clue(range(index, end), text, _make_term(text), _NUMBER_WEIGHT)
    word = words[index]
    if not any(map(str.isdigit, word)):
        return None
    fragments = fragment_terms(word)
    weight = _NUMBER_WEIGHT if fragments and len(word) > 4 else _CONTEXT_WEIGHT
    return _Clue(range(index, index + 1), word, any_of([_make_term(word), *fragments]), weight)


def _read_word_clue(words: Sequence[str], index: int) -> _Clue:
    """Return the clue that begins at `words[index]`. Its term is empty if the word means nothing by itself."""
    word, place = words[index], range(index, index + 1)
    folded = fold(word).strip(".")
    if folded in _FILLERS or is_kind(folded):
        return _Clue(place, word, "", _CONTEXT_WEIGHT)
    if max(map(len, words_of(folded)), default=0) < 3:
        return _Clue(place, word, "", _WORD_WEIGHT if word[:1].isupper() else _CONTEXT_WEIGHT)
    if index + 1 < len(words) and fold(words[index + 1]) in _CHILD_OF:
        terms = [_make_term(folded + ending) for ending in ("", "ovich", "yevich", "ovna", "yevna")]
        return _Clue(range(index, index + 2), f"{word} {words[index + 1]}", any_of(terms), _WORD_WEIGHT)
    if father := _PATRONYMIC.fullmatch(folded):
        uzbek = all_of([_make_term(father[1]), any_of(f'"{child}"' for child in _CHILD_OF)])
        return _Clue(place, word, any_of([_make_term(word), uzbek]), _WORD_WEIGHT)
    return _Clue(place, word, _make_term(word), _CONTEXT_WEIGHT if concepts(folded) else _WORD_WEIGHT)
