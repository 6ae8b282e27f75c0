"""Finds the words in a query that ask for something that a search does not do: «больше 1 кг», «кроме Навои»."""

import re
from itertools import pairwise
from typing import Final, NamedTuple

from keys.errors import UsageError
from keys.patterns import LazyPattern
from ledger.search.language.date_words import date_parts, is_day_part
from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import UNKNOWN_REGION, named, region_codes, substance_codes, unit_of
from ledger.search.language.query_words import split_tokens
from ledger.search.language.selectors import plain_gaps
from ledger.search.language.unused_words import bounds_amount, is_negation, may_be_number, meaningful_words
from ledger.search.language.uzbek_letters import restore_uzbek_letters
from ledger.search.language.word_kinds import ABOUT, GROSS, SUSPECTED
from ledger.search.language.word_lists import WordPattern, expand, has_listed, is_listed

# All patterns are for folded words.
_AMOUNT: Final = LazyPattern(  # «1-2 кг», "5 kgdan"
    r"(?<![a-z\d])(?P<range>\d[\d.,]* ?[-–] ?)?\d[\d.,]* ?(?P<unit>[a-z]+?)(?:dan|gacha)?\b\+?"
)
_HOUR: Final = WordPattern(  # «10 часов», "soat 9", «с 10 до 12»
    r"\d ?@query_hour.after|\b@query_hour.before \d|\b@query_hour.from \d\d? @query_hour.to \d\d?$"
)
_ASKS_FOR_SEIZURES: Final = WordPattern(r"\b@question.word\b.{0,80}\b@question.verb")  # «что вчера изъяли»
_SOME_TIME_AGO: Final = WordPattern(r"\b@time_ago.unit @time_ago.ago\b")  # «дня назад»
_POSITION: Final = LazyPattern(r"\d ?°.{1,30}\d ?°|(?<![\d.])\d\d[.,]\d{2,9}[,;]? [5-7]\d[.,]\d{2}")  # 38.41, 67.96
_MASS_WORD: Final = WordPattern(r"\b(?!@query_mass.distance)@query_mass.unit")  # «килограмма», but not «километра»
# "> 5", "5+", «1-2 кг», and «5 гр», which would match "gross"
_MISLEADING_AMOUNT: Final = LazyPattern(r"[<>≤≥]|[\dg]\+|\d ?[-–] ?[\d.,]+ ?[a-z]|\d ?gr\b")
_AFTER_MINUS: Final = LazyPattern(r"-+[^\s-]*?[^\W\d_]")  # a minus before a word, a phrase, a plate or a filter
_CLOCK: Final = LazyPattern(r"\d\d?:\d\d")  # 23:30
_BOUND: Final = WordPattern(r"[<>≤≥]|gacha\b|[a-z]\+|\d ?[a-z]+ ?dan\b|\b@comparison.itself\b")  # "5 kg dan", «кг+»


class _NamesInQuery(NamedTuple):
    tokens: list[str]
    text: str  # folded, without filters and quoted phrases
    words: list[str]  # of that text
    wanted: dict[str, list[str]]  # the codes, for "substance" and "region"
    excluded: dict[str, list[str]]
    filters: list[str]  # the query's own, and those for what it wants


def refuse_misread_words(query: str) -> None:
    """Raise UsageError if a query that has found nothing compares an amount, excludes a name or has an hour.

    Such words were only looked for as text, so the lack of matches says nothing. The error gives the filters.
    """
    tokens, text, words, wanted, excluded, filters = _read_names(query)
    advice = _join_filters(filters)
    is_about_seizures = any(token.startswith(("substance:", "region:", "type:seizure")) for token in filters)
    is_about_seizures = is_about_seizures or has_listed(text, "seizure")
    if _compares_amount(text, names_drug=bool(wanted["substance"])) or (
        (is_about_seizures or _MASS_WORD.search(text)) and _compares_in_words(words)
    ):
        raise _comparison_error(query, filters)
    if _POSITION.search(query) and "near:" not in query:
        raise UsageError(
            "{text}: to search around a position, give its decimal degrees and a distance in km: {filters}",
            text=query,
            filters="near:38.41,67.96,5",
        )
    has_hour = any(map(is_day_part, words)) and not _SOME_TIME_AGO.search(text)
    has_hour = has_hour or any(map(_CLOCK.fullmatch, tokens))
    has_hour = has_hour or _HOUR.search(text) is not None
    if has_hour and (is_about_seizures or any(map(date_parts, filter(str.isalpha, words)))):
        raise UsageError(
            "{text}: a search does not read a time of day among its words. Leave it out, or give your own day "
            "and hours as in this example: {filters}",
            text=query,
            filters='since:"2026-03-14 18:00" until:"2026-03-14 23:59"',
        )
    has_denial = any(wanted.values()) and any(is_listed(word, "not") for word in words)  # «героин не в мае»
    has_denial = has_denial or any(word.endswith("siz") and any(named([word[:-3]])) for word in words)
    if has_denial or any(excluded.values()) or any(map(_excludes, words[1:])):
        raise _exclusion_error(query, filters)
    if _ASKS_FOR_SEIZURES.search(text) and not wanted["substance"]:
        raise UsageError(
            "{text}: a search does not read a question. Search for {filters}, and add any name or period",
            text=query,
            filters=_join_filters([*dict.fromkeys(["type:seizure", *filters])]),
        )
    if is_about_seizures and _has_loose_period_or_qualifier(words):
        raise UsageError(
            "{text}: a search does not read such a period or qualifier. Search for {filters}, and give any period "
            "with since: and until:",
            text=query,
            filters=advice,
        )


def refuse_misleading_matches(query: str) -> None:
    """Raise UsageError for «опий без Бухары» and -Buxoro, whose matches are the very records that were not wanted.

    «опий 2 дня назад» and «опий брутто» are refused too: they match only the seizures that were typed in those words.
    """
    names = _read_names(query)
    if any(names.excluded.values()) or any(re.match("-[a-z]+:", token) for token in names.tokens):
        raise _exclusion_error(query, names.filters)
    if any(map(_AFTER_MINUS.match, split_tokens(plain_gaps(query)))):
        raise UsageError("{text}: a search cannot leave something out. Remove the minus, or that word", text=query)
    has_qualifier = re.search(expand(rf"\b(?!gross|suspected)(?=[a-z])(?:{SUSPECTED}|{GROSS})\b"), names.text)
    if names.wanted["substance"] and has_qualifier and not meaningful_words(_list_other_words(names), "names")[1:]:
        refuse_misread_words(query)
    if _MASS_WORD.search(names.text) and any(map(bounds_amount, names.words)) and _compares_in_words(names.words):
        refuse_misread_words(query)
    if (
        names.wanted["substance"]
        and _MISLEADING_AMOUNT.search(names.text)
        and _compares_amount(names.text, names_drug=True)
    ):
        refuse_misread_words(query)
    has_day = any(word.isalpha() and not is_day_part(word) and date_parts(word) for word in names.words)
    if names.wanted["substance"] and (
        _SOME_TIME_AGO.search(names.text) or (has_day and any(map(is_day_part, names.words)))
    ):
        refuse_misread_words(query)


def doubt_matches(query: str) -> UsageError | None:
    """Return a warning for the matches of «героин 5 кг», which as text include 1.5 kg and lack 5000 g."""
    names = _read_names(query)
    has_amount = names.wanted["substance"] and _compares_amount(names.text, names_drug=True)
    return _comparison_error(query, names.filters) if has_amount else None


def propose_filters(query: str) -> str:
    """Return the filters for a query's drugs and regions, if it has a drug and words that are only text; else ""."""
    names = _read_names(query)
    other_words = _list_other_words(names)
    has_drug = any(token.startswith("substance:") for token in names.filters)
    is_list = any(len(codes) > 1 for codes in names.wanted.values())  # «героин Бухара Навои»
    return _join_filters(names.filters) if has_drug and (is_list or meaningful_words(other_words, "names")) else ""


def _list_other_words(names: _NamesInQuery) -> list[str]:
    name_indexes = {index for start, end, _concepts in named(names.words) for index in range(start, end)}
    return [word for index, word in enumerate(names.words) if index not in name_indexes]


def _read_names(query: str) -> _NamesInQuery:
    tokens = split_tokens(query)
    filters = [token for token in tokens if ":" in token and not token.startswith("-")]
    text = fold(restore_uzbek_letters(plain_gaps(" ".join(token for token in tokens if not re.search('[:"]', token)))))
    words = words_of(re.sub(r"(?<!\S)[-!](?=[a-z])", "not ", text))
    wanted: dict[str, list[str]] = {"substance": [], "region": []}
    excluded: dict[str, list[str]] = {"substance": [], "region": []}
    is_excluding, last_end = False, -2
    for start, end, concepts in named(words):
        is_joined = last_end == start or is_listed(" ".join(words[last_end:start]), "and")
        is_excluding = (is_excluding and is_joined) or _is_excluded(words, start, end)
        for name, codes in (("substance", substance_codes()), ("region", region_codes())):
            (excluded if is_excluding else wanted)[name] += [code for code in concepts if code in codes]
        last_end = end
    if excluded["region"] and not wanted["region"]:
        wanted["region"] = [code for code in (*region_codes(), UNKNOWN_REGION) if code not in excluded["region"]]
    filters += [f"{name}:{','.join(codes)}" for name, codes in wanted.items() if codes]
    return _NamesInQuery(tokens, text, words, wanted, excluded, filters)


def _join_filters(filters: list[str]) -> str:
    return " ".join(filters) or "type:seizure"


def _comparison_error(query: str, filters: list[str]) -> UsageError:
    return UsageError(
        "{text}: a search cannot compare amounts. For these seizures with all their amounts, search for: {filters}",
        text=query,
        filters=_join_filters(filters),
    )


def _exclusion_error(query: str, filters: list[str]) -> UsageError:
    return UsageError(
        "{text}: a search cannot leave something out. Name what you want, as in: {filters}",
        text=query,
        filters=_join_filters(filters),
    )


def _has_loose_period_or_qualifier(words: list[str]) -> bool:
    """Return whether words are like «вчера и сегодня», «в начале декабря» or «предположительно»."""
    days = [word for word in words if word.isalpha() and date_parts(word)]
    is_list = len(days) > 1 and any(is_listed(word, "and", "or") for word in words)
    is_part = bool(days) and any(is_listed(word, "loose_period.part") for word in words)
    return (
        is_list
        or any(is_listed(word, "loose_period.day") for word in words)
        or is_part
        or has_listed(" ".join(words), "loose_period.season")
        or re.search(expand(rf"\b(?:{SUSPECTED}|{GROSS})\b"), " ".join(words)) is not None
    )


def _excludes(word: str) -> bool:
    return is_listed(word, "exclusion", "query_exclusion.before")


def _is_excluded(words: list[str], start: int, end: int) -> bool:
    before = [word for word in words[:start] if not is_listed(word, "before_excluded")][-1:]
    before = [word for word in before if not is_listed(word, "query_exclusion.after")]
    is_denied = any(_excludes(word) or is_negation(word) for word in before)
    return is_denied or any(is_listed(word, "query_exclusion.after") for word in words[end : end + 1])


def _compares_amount(text: str, *, names_drug: bool) -> bool:
    """Even «опий 70 грамм» is a comparison: the record may say 70 g, or 0.07 kg."""
    amounts = [
        amount
        for amount in _AMOUNT.finditer(text)
        if unit_of(amount["unit"]) or is_listed(amount["unit"], "query_mass.tonne")
    ]
    amounts = [amount for amount in amounts if not re.fullmatch(r"(?:[\d.]+\.)?(?:19|20)\d\d ?g", amount[0])]  # a year
    has_bound = any(map(bounds_amount, words_of(text))) or _BOUND.search(text) is not None
    if names_drug and re.search(expand(r"[<>≤≥]=? ?\d|\d\+|\b@query_mass.half_kilo|(?<!\S)\d+-\d+00(?!\S)"), text):
        return True
    return any(names_drug or has_bound or amount["range"] or amount[0] == text for amount in amounts)


def _compares_in_words(words: list[str]) -> bool:
    """Return whether words are like «больше килограмма» or «больше 1000». «до 2025» is not."""
    for word, following in pairwise(words):
        is_amount = (
            unit_of(following) or may_be_number(following) or is_listed(following, "query_mass.tonne", "mass_unit.kilo")
        )
        may_be_date = is_listed(word, "comparison.bound") and following[0].isdigit() and len(following) != 3
        if bounds_amount(word) and is_amount and not may_be_date:
            return True
        is_quantity = word.isalpha() and (may_be_number(word) or re.fullmatch(expand(ABOUT), word))
        if is_quantity and unit_of(following):  # «три килограмма», «около килограмма»
            return True
        if is_listed(word, "comparison.large") and is_listed(following, "comparison.lot"):
            return True
        if word.endswith("dan") and is_listed(word.removesuffix("dan"), "query_mass.than"):  # "kilodan"
            return True
        if bounds_amount(following) and (word.endswith("dan") or is_listed(word, "and", "or")):
            return True
    return False
