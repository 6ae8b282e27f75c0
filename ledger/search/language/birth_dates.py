"""Reads when a text says that somebody was born: «05.07.1975 г.р.», "1975-yilda tug‘ilgan", "born 5 July 1975".

This file finds the date and the words beside it. `date_words.py` reads the date itself.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from ledger.search.language.date_words import date_parts, month_number
from ledger.search.language.folding import fold
from ledger.search.language.name_words import MONTH, MONTH_OR_GIVEN_NAME
from ledger.search.language.word_lists import WordPattern, is_listed

# All patterns are for folded text.
_YEAR: Final = r"(?:19|20)\d\d"
_YEAR_WORD: Final = r"@birth_year(?![a-z])\.?"  # «года»
_BORN_WORD: Final = r"@born.anywhere(?![a-z])\.?"  # «г.р.»
_GIVEN_NAME: Final = rf"(?:{MONTH_OR_GIVEN_NAME.pattern}) \d{{4}}"  # «Иванова Марта 1985» has no month
_DATE: Final = WordPattern(  # 05.07.1975, 07.1975, «5 июля 1975», "1975-yil 5-iyul", 1975, and «75 г.р.»
    rf"(?<![\d+])(?<!\d[./])(?:\d\d?(?P<gap>[./-])\d\d?(?P=gap)(?:{_YEAR}|\d\d)"
    rf"|{_YEAR}[./-](?:\d\d[./-]\d\d|0\d|1[0-2])"  # 1985-86 is a range
    rf"|\d\d[./]{_YEAR}|(?:\d\d?[ -]+|(?<![a-z])(?!{_GIVEN_NAME}))(?:{MONTH.pattern})\.? (?:\d\d?,? )?{_YEAR}"
    rf"|{_YEAR}(?:[ -]?{_YEAR_WORD})? \d\d?[ -]?(?:{MONTH.pattern})(?![a-z])|{_YEAR}"
    rf"|\d\d(?= ?@born.short_year))(?!\d)"
)
_NAMED_MONTH_AND_SHORT_YEAR: Final = WordPattern(  # «5 июля 75 г.р.»
    rf"(\d\d?)[ -]([a-z]+)\.?[ -](\d\d) ?(?:{_YEAR_WORD})? ?(?:{_BORN_WORD})?"
)
_AFTER: Final = WordPattern(  # «года рождения», «г. р.», «р.»
    rf"[ -]*(?:(?:{_YEAR_WORD} ?)?(?P<born>{_BORN_WORD}|@born.letter\.|@born.after(?![a-z])\.?)|{_YEAR_WORD})"
)
_BEFORE: Final = WordPattern(rf"(?<![a-z])(?:@born.label )?{_BORN_WORD}(?: @born.link)?[ :-]*$")  # «дата рождения:»
_OTHER_EVENT_BEFORE: Final = WordPattern(  # «в розыске с 2024», «паспорт выдан 12.03.2019»
    r"(?<![a-z])(?:@other_event.preposition|@other_event.issued:?) $"
)
_OTHER_EVENT_AFTER: Final = WordPattern(r"[ -]*(?:yil)?@other_event.ending(?![a-z])")  # "2024-yildan"
_ROUGH_BEFORE: Final = WordPattern(  # «примерно 1980», or the end of «1980-1985»
    rf"(?:(?<![a-z])@rough_year.before\.?|~|{_YEAR} ?(?:[-–—/]|@or))[ (]*$"
)
_ROUGH_AFTER: Final = WordPattern(  # «1980?», «1980-85», «1980-х», «1980 (по паспорту 1982)»
    r" ?(?:\(?\?|(?:[-–—/]|@or ) ?(?:19|20)?\d\d(?![\d./-])|-?(?:lar|x |@rough_year.after)"
    rf"|[(,] ?(?:@or|@rough_year.papers) {_YEAR}(?!\d)"
    rf"|\({_YEAR}[ )])"
)
_FURTHER_WORD: Final = WordPattern(  # or the rest of an abbreviation: «2008 г.в.», «2008 г/в»; but not «т. +998»
    r"[ /]*(?!@after_birth_year\b|t\.? ?[+\d])[a-z](?!-?\d)"
)
_RELATIVE_BEFORE: Final = WordPattern(  # «с дочерью 2020 г.р.». The endings are those of «сыном», «детьми», «внучкой»
    r"(?<![a-z])@relative.before(?:om|[ey]*ryu|ok|kom|i|mi|a|oy|em|ka|koy)?(?![a-z])[^,;\d]*$"
)
_RELATIVE_AFTER: Final = WordPattern(r" *@relative.after(?![a-z])")  # "2020-yilda tug‘ilgan qizi"
_CONTEXT_CHARS: Final = 30  # that are read before a date
_SHORT_YEAR_PIVOT: Final = 30  # 29 is 2029, and 30 is 1930


class BirthDate(NamedTuple):
    """A date in a folded text. `start` and `end` include its words for "born" and "year"."""

    date: str  # "1975", "1975-07" or "1975-07-05"
    start: int
    end: int
    is_stated: bool  # a word beside it says "born"

    @property
    def year(self) -> str:
        return self.date.partition("-")[0]


def find_birth(folded: str) -> BirthDate | None:
    """Return the date of birth in a text about one person: the date with a word for "born", or else the only one."""
    dates = [*list_possible_births(folded)]
    dates = [date for date in dates if date.is_stated] or dates
    if len({date.year for date in dates}) != 1:
        return None
    return max(dates, key=lambda date: len(date.date))


def list_possible_births(folded: str) -> Iterator[BirthDate]:
    """Yield the dates in a folded text, except those that a word beside them gives to another event."""
    for match in _DATE.finditer(folded):
        context_start = max(0, match.start() - _CONTEXT_CHARS)
        before = _BEFORE.search(folded, context_start, match.start())
        after = _AFTER.match(folded, match.end())
        is_stated = bool(before or (after and after["born"]))
        follows_preposition = _OTHER_EVENT_BEFORE.search(folded, context_start, match.start())
        if not is_stated and (follows_preposition or _OTHER_EVENT_AFTER.match(folded, match.end())):
            continue
        if date := _read_date(match[0]):
            yield BirthDate(date, (before or match).start(), (after or match).end(), is_stated)


def is_certain_birth(folded: str, birth: BirthDate) -> bool:
    """Return False for a rough year, a relative's, and one that the next word gives away: «2005 года выпуска»."""
    context_start = max(0, birth.start - _CONTEXT_CHARS)
    if _RELATIVE_BEFORE.search(folded, context_start, birth.start) or _RELATIVE_AFTER.match(folded, birth.end):
        return False
    number = _DATE.search(folded, birth.start)
    start, end = number.span() if number else (birth.start, birth.end)
    is_rough = any(_ROUGH_BEFORE.search(folded, max(0, at - _CONTEXT_CHARS), at) for at in (birth.start, start))
    is_rough = is_rough or any(_ROUGH_AFTER.match(folded, at) for at in (end, birth.end))
    return not is_rough and (birth.is_stated or not _FURTHER_WORD.match(folded, birth.end))


def without_birth_words(text: str) -> str:
    """Return the folded date in «09.11.1982 г.р.» or "born 1985". Any other text is returned as it is."""
    folded = fold(text).strip(" ,()")
    if (short := _NAMED_MONTH_AND_SHORT_YEAR.fullmatch(folded)) and (month := month_number(short[2])):
        return f"{short[1]}.{month:02}.{short[3]}"
    birth, date = find_birth(folded), _DATE.search(folded)
    is_whole = birth is not None and birth.is_stated and (birth.start, birth.end) == (0, len(folded))
    return date[0] if date and is_whole else text


def is_birth_word(word: str) -> bool:
    """Return whether a word can only go with a date of birth, if it stands beside one."""
    folded = fold(word)
    is_year_or_born = is_listed(folded.removesuffix("."), "birth_year", "born.anywhere")
    return is_year_or_born or is_listed(folded, "born.after", "born.other")


def drop_birth_words(words: Sequence[tuple[str, bool]]) -> list[tuple[str, bool]]:
    """Return a query's (word, is it a phrase) without the words that say "born". A record may have others, or none."""
    if not any(re.search(r"\d", word) for word, _is_phrase in words):
        return [*words]
    folded = ['"' if is_phrase else fold(word) for word, is_phrase in words]
    text = " ".join(folded)
    births = [birth for birth in list_possible_births(text) if birth.is_stated]
    kept_words, end = list[tuple[str, bool]](), -1
    for (word, is_phrase), folded_word in zip(words, folded, strict=True):
        start, end = end + 1, end + 1 + len(folded_word)
        if not any(birth.start < end and start < birth.end for birth in births):
            kept_words.append((word, is_phrase))
        elif number := re.search(r"\d(?:[\d./-]*\d)?", word):  # «1979г.р.» is typed as one word
            kept_words.append((word if MONTH.search(folded_word) else number[0], False))
        elif MONTH.fullmatch(folded_word.strip(".,")) or _are_initials(word, kept_words):
            kept_words.append((word, False))
    return kept_words


def _are_initials(word: str, earlier: Sequence[tuple[str, bool]]) -> bool:
    """Return whether a word is the «Г.Р.» of «Каримов Г.Р. 1979», and not that of «КАРИМОВ 1979 Г.Р.»."""
    is_after_date = any(map(str.isdigit, "".join(text for text, _is_phrase in earlier)))
    return word.isupper() and word[1:2] == "." and not is_after_date


def _read_date(text: str) -> str:
    """Return a date as the schema writes it. If its day or month is impossible, only the year is returned."""
    numbers = re.split("[./-]", text)
    if not all(map(str.isdecimal, numbers)):
        readings = date_parts(text)
        month, day = (readings[0].month, readings[0].day) if readings else (None, None)
        return _write_date(max(re.findall(r"\d+", text), key=len), month, day)
    year, *rest = numbers if len(numbers[0]) == 4 else numbers[::-1]
    if len(year) == 2:
        year = ("20" if int(year) < _SHORT_YEAR_PIVOT else "19") + year
    return _write_date(year, *map(int, rest))


def _write_date(year: str, month: int | None = None, day: int | None = None) -> str:
    if not month or month > 12:
        return year
    return f"{year}-{month:02}-{day:02}" if day and day <= 31 else f"{year}-{month:02}"
