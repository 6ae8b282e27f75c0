"""Turns the names in a request for figures into filters: «героин в Навои» asks for the heroin seized in that region.

Searched for as text, the same words would add up every drug of each seizure whose narrative mentions them. A word in
quotes, or after `text:`, is always text.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from typing import Final, NamedTuple

from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import SHORT_REGION, named, region_codes, region_of, substance_codes, substance_of
from ledger.search.language.query_words import check_neighbours, is_connecting_word, split_tokens
from ledger.search.language.unused_words import SIGNS
from ledger.search.language.word_lists import WordPattern, is_listed

_NAME_WORDS_MAX: Final = 7
_NO_REGION: Final = WordPattern(  # folded: «Ташкентова», "buxorolik", "Buxorodan", «г. Навои», "Navoiy shahri"
    r".*(?:ov|ova|lik|dan)|(?:@city.letter|@city.before) .*|.* @city.after"
)
_CAPITAL: Final = "UZ-TK"  # the only city that is a region


class Filter(NamedTuple):
    name: str
    values: str  # with commas between them


class _Name(NamedTuple):
    words: str
    filter: Filter | None  # None if these words of a query are no name


def with_name_filters(text: str, find_other: Callable[[str], Filter | None], *, only_lists: bool = False) -> str:
    """Rewrite each drug and region in a query as a filter, unless the query has that filter already.

    `find_other` returns the filter for any other name, such as a unit's, or None. With `only_lists`, a name stays text
    unless "and" or a comma joins it to another of its kind. Raises UnusedWordsError for «кроме Навои» and the like.
    """
    tokens = [part for token in split_tokens(text) for part in _split_at_commas(token)]
    names = _with_plural_ending([*_split_names(tokens, find_other)])
    kinds = _find_listed_kinds(names) if only_lists else {name.filter.name for name in names if name.filter}
    kinds -= {token.partition(":")[0].casefold() for token in tokens if ":" in token}
    filters: list[str] = []
    rest: list[str] = []
    follows_filter = False
    for index, (words, named_filter) in enumerate(names):
        if named_filter and named_filter.name in kinds:
            check_neighbours([name.words for name in names], index, index + 1)
            filters.append(f"{named_filter.name}:{named_filter.values}")
            while rest and is_connecting_word(rest[-1]):
                rest.pop()
            follows_filter = True
        elif not (follows_filter and is_connecting_word(words)):
            rest.append(words)
            follows_filter = False
    return " ".join([*filters, *rest]) if filters else text


def with_short_regions(text: str) -> str:
    """Rewrite «Таш. обл.» as a filter. As text, it would find only the records that abbreviate it so."""
    if '"' in text or "region:" in text:
        return text

    def to_filter(short: re.Match[str]) -> str:
        code = region_of(short[0]) if SHORT_REGION.fullmatch(fold(short[0])) else None
        return f"region:{code}" if code else short[0]

    return re.sub(r"(?<!\S)[^\W\d]{3,7}\. ?[^\W\d]+\.?(?!\S)", to_filter, text)


def _split_at_commas(token: str) -> list[str]:
    """Split a list of names that is typed without spaces, such as «героин,опий»."""
    *first, last = parts = re.split("[,/+]", token.rstrip(","))
    if first and not re.search('[:"]', token) and all(_find_filter(part, lambda _name: None) for part in parts):
        return [*(f"{part}," for part in first), last + token[len(token.rstrip(",")) :]]
    return [token]


def _with_plural_ending(names: Sequence[_Name]) -> list[_Name]:
    """Make «областях» part of the list of regions before it. Tashkent is then not the city."""
    joined: list[_Name] = []
    for name in names:
        last = joined[-1].filter if joined else None
        is_plural_ending = not name.filter and is_listed(fold(name.words).strip(".,;?"), "regions")
        if is_plural_ending and last and last.name == "region":
            joined[-1] = _Name(f"{joined[-1].words} {name.words}", last)
            joined = [*map(_without_capital, joined)]
        else:
            joined.append(name)
    return joined


def _without_capital(name: _Name) -> _Name:
    if name.filter is None:
        return name
    return _Name(name.words, Filter(name.filter.name, name.filter.values.removeprefix(f"{_CAPITAL},")))


def _find_listed_kinds(names: Sequence[_Name]) -> set[str]:
    """Return the kinds of filter of which two are joined by a conjunction or a comma."""
    kinds, last_kind, is_joined = set[str](), "", False
    for words, named_filter in names:
        if named_filter:
            kinds |= {last_kind} if is_joined and named_filter.name == last_kind else set()
            last_kind, is_joined = named_filter.name, words.endswith((",", ";"))
        elif words in (",", ";") or is_listed(fold(words), "and", "or", "also"):
            is_joined = True
        elif not is_connecting_word(words):
            last_kind = ""
    return kinds


def regions_named(text: str) -> list[str]:
    """Return the codes of the regions that a whole text names. Tashkent is both a city and a region."""
    if code := region_of(text):
        return [code]
    return [concept for concept in _find_concepts(text) if concept in region_codes()]


def _split_names(tokens: Sequence[str], find_other: Callable[[str], Filter | None]) -> Iterator[_Name]:
    """Yield the longest name at each place with its filter, and every other word with None."""
    folded = ["", *(fold(token).strip(".,;") for token in tokens), ""]
    start = 0
    while start < len(tokens):
        named_filter: Filter | None = None
        for end in range(min(len(tokens), start + _NAME_WORDS_MAX), start, -1):
            name = " ".join(tokens[start:end]).strip(",;")
            is_one_name = not re.search(rf'[:"{SIGNS}]', name.rstrip("?"))
            if is_one_name and ((named_filter := _find_filter(name, find_other)) or _find_concepts(name)):
                break
        is_other_name = is_listed(folded[start], "other_name.before") or is_listed(folded[end + 1], "other_name.after")
        if is_other_name and named_filter and named_filter.name != "substance":  # «улица Навои», «из Бухары»
            named_filter = None
        yield _Name(" ".join(tokens[start:end]), named_filter)
        start = end


def _find_filter(name: str, find_other: Callable[[str], Filter | None]) -> Filter | None:
    if (substance := substance_of(name)) in substance_codes():
        return Filter("substance", str(substance))
    regions = [code for code in regions_named(name) if code in region_codes()]
    if regions and (regions == [_CAPITAL] or not _NO_REGION.fullmatch(" ".join(words_of(fold(name))))):
        return Filter("region", ",".join(regions))
    return None if _find_concepts(name) else find_other(name)


def _find_concepts(text: str) -> Sequence[str]:
    """Return the places, countries or drugs of which the whole text is a name."""
    words = words_of(fold(text))
    return next((concepts for start, end, concepts in named(words) if (start, end) == (0, len(words))), ())
