"""Finds the period among the words of a query, and tells it from a name, an address or a year of birth."""

from collections.abc import Sequence
from datetime import date
from typing import Final

from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import region_of, substance_of
from ledger.search.language.periods import Days, find_calendar_period, parse_last_hours, parse_period
from ledger.search.language.query_words import check_neighbours, is_connecting_word, is_question_word
from ledger.search.language.unused_words import WordReading, changes_meaning
from ledger.search.language.word_lists import WordPattern, is_listed
from protocol.zone import local

_PERIOD_WORDS_MAX: Final = 10
_AGE_YEARS_MIN: Final = 14  # an older date beside a name is taken for that of a birth
_BOUNDING: Final = WordPattern("@period_beside_name.bound .+|.+(?:gacha|dan [a-z]+)")  # «до 2010», "2010 gacha"


def read_period(words: Sequence[str], now_ms: int) -> WordReading[Days | int] | None:
    """Return the longest period among a query's words, and the other words; None if there is no clear one.

    The period is whole days, or a number of hours up to now.

    One word, or several in the middle, are a period only if the others are drugs, regions or filters: Maya is a name,
    Juma a town, and «дом 3 кв 12» an address. Raises UnusedWordsError for «кроме марта» and the like.
    """
    is_known = [is_name_or_empty(word) or changes_meaning(word) for word in words]
    for size in range(min(len(words), _PERIOD_WORDS_MAX), 0, -1):
        for start in range(len(words) - size + 1):
            end, text = start + size, " ".join(words[start : start + size]).strip(",;?")
            is_alone = all(is_known[:start] + is_known[end:])
            is_introduced = _is_introduced(fold(text))
            is_long = size > 1 and not text.replace(" ", "").isdecimal()
            is_at_edge = start == 0 or end == len(words)
            is_clear = is_alone or is_introduced or (is_long and is_at_edge)
            if hours := parse_last_hours(text):
                check_neighbours(words, start, end)
                return WordReading(hours, (*words[:start], *words[end:]))
            days = parse_period(text, now_ms) if is_clear and '"' not in text else None
            if days and (is_alone or not _may_be_birth(fold(text), days, local(now_ms).date())):
                check_neighbours(words, start, end)
                return WordReading(days, (*words[:start], *words[end:]))
    return None


def is_name_or_empty(word: str) -> bool:
    """Return whether a query's word is a filter, a drug or a region, or means nothing."""
    if ":" in word or is_connecting_word(word) or is_question_word(word):
        return True
    return bool(substance_of(word) or region_of(word))


def _is_introduced(words: str) -> bool:
    """Return whether folded words are like «за 2010», "2010 uchun" or «до 2010», which are no date of birth."""
    if " " in words and is_listed(words.partition(" ")[0], "period_beside_name.reported"):
        return True
    is_reported = " " in words and is_listed(words.rpartition(" ")[2], "period_beside_name.reported_after")
    return is_reported or _BOUNDING.fullmatch(words) is not None


def _may_be_birth(words: str, days: Days, today: date) -> bool:
    """Return whether a period beside a name may say when that person was born."""
    if _is_introduced(words):
        return False
    is_bare_year = words[:4].isdecimal() and days == find_calendar_period(days[0], "year")
    is_placed = words.endswith("da")  # "2010 yilda"
    return (is_bare_year and not is_placed) or days[1].year <= today.year - _AGE_YEARS_MIN
