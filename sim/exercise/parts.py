"""Reads a TOML file table by table, checking types and reporting each mistake with its line."""

import re
from collections.abc import Iterator, Mapping
from difflib import get_close_matches
from typing import Any, Final, NoReturn

from keys.errors import FormatError
from keys.translatable import Told, told
from sim.exercise.case import LANGUAGES, Text

EVENTS_MAX: Final = 1000
SPAN_MAX_MS: Final = 14 * 86_400_000
CODE: Final = re.compile(r"[a-z0-9-]{1,24}")
_SPAN: Final = re.compile(r"(?:(\d{1,3})d)?\s*(?:(\d{1,4})h)?\s*(?:(\d{1,5})m)?\s*(?:(\d{1,6})s)?")
_HEAD: Final = re.compile(r"\s*(\[\[?)\s*([^\[\]]+?)\s*\]\]?\s*(?:#.*)?")


class Lines:
    """The line numbers of the keys in a TOML text that is known to be valid."""

    def __init__(self, text: str) -> None:
        self._lines: dict[tuple[str, int, str], int] = {}
        counts: dict[str, int] = {}
        table, at, quote = "", 0, ""
        for number, line in enumerate(text.split("\n"), 1):
            if not quote and (head := _HEAD.fullmatch(line)):
                table = head[2].replace('"', "").replace(" ", "")
                listed = counts.get(table.partition(".")[0])  # [move.fields] is of the last [[move]]
                if head[1] == "[[" or listed is None:
                    at = counts[table] = counts.get(table, -1) + 1
                else:
                    at = listed
                self._lines[table, at, ""] = number
            elif not quote:
                self._lines.setdefault((table, at, line.partition("=")[0].strip().strip('"')), number)
            quote = _left_open(line, quote)

    def of(self, table: str, at: int, key: str) -> int:
        """The line of a key, which may be dotted; else that of its table; else 1."""
        inner, _dot, last = key.rpartition(".")
        places = [(table, at, key), (f"{table}.{inner}", at, last), (f"{table}.{key}", at, ""), (table, at, "")]
        return next((self._lines[place] for place in places if place in self._lines), 1)


def _left_open(line: str, quote: str) -> str:
    """Which quotes of a text over several lines are open after this line, if `quote` were before it."""
    at = 0
    while True:
        marks = [quote] if quote else ['"""', "'''"]
        found = [(where, mark) for mark in marks if (where := line.find(mark, at)) >= 0]
        if not found:
            return quote
        where, mark = min(found)
        quote, at = "" if quote else mark, where + 3


class Part:
    """A table of the file: returns typed values, and reports mistakes with their line."""

    def __init__(self, values: object, file: str, lines: Lines, table: str, at: int = 0) -> None:
        self._file, self._lines, self._table, self._at = file, lines, table, at
        if not isinstance(values, dict):
            self.refuse("", told("this is a table, with NAME = VALUE on each line"))
        self.values: Mapping[str, Any] = values
        self._asked: set[str] = set()

    def refuse(self, key: str, why: Told) -> NoReturn:
        """Raise FormatError about one key."""
        what = f"{key}: " if key and "." not in key else ""  # a record's error names its own field
        line = self._lines.of(self._table, self._at, key)
        raise FormatError("{file}, line {line}: {what}{why}", file=self._file, line=line, what=what, why=why)

    def part(self, key: str) -> "Part":
        """A table in this one, at the place of which there is one."""
        table = f"{self._table}.{key}" if self._table else key
        return Part(self.take(key, {}), self._file, self._lines, table, self._at)

    def parts(self, key: str) -> "Iterator[Part]":
        """A list of tables."""
        found = self.take(key, [])
        if not isinstance(found, list) or len(found) > EVENTS_MAX:
            self.refuse(key, told("these are written as [[{key}]], at most {most} of them", key=key, most=EVENTS_MAX))
        for at, item in enumerate(found):
            yield Part(item, self._file, self._lines, key, at)

    def take(self, key: str, default: Any = None) -> Any:
        """Any value."""
        self._asked.add(key)
        if key not in self.values and default is None:
            self.refuse("", told("{key} is missing", key=key))
        return self.values.get(key, default)

    def has(self, key: str) -> bool:
        """Whether it is there."""
        return key in self.values

    def word(self, key: str, default: str | None = None) -> str:
        """A text in one language."""
        found = self.take(key, default)
        if not isinstance(found, str) or not (found.strip() or found == default):
            self.refuse(key, told("this is a text in quotes"))
        return found.strip()

    def code(self, key: str, default: str | None = None) -> str:
        """A short name."""
        found = self.word(key, default)
        if found and CODE.fullmatch(found) is None:
            self.refuse(key, told("a short name has a-z, 0-9 and '-', at most 24 of them"))
        return found

    def words(self, key: str) -> tuple[str, ...]:
        """A list of texts; one alone will do."""
        found = self.take(key, [])
        found = [found] if isinstance(found, str) else found
        if not isinstance(found, list) or not all(isinstance(item, str) for item in found):
            self.refuse(key, told('this is a list, such as ["imt-1", "imt-4"]'))
        return tuple(dict.fromkeys(found))

    def text(self, key: str, default: str | None = None) -> Text:
        """A text, or one for each language."""
        value = self.take(key, default)
        if isinstance(value, str) and (value.strip() or value == default):
            return Text({"": value.strip()} if value.strip() else {})
        texts = isinstance(value, dict) and all(isinstance(item, str) and item.strip() for item in value.values())
        if not texts or not value or not value.keys() <= set(LANGUAGES):
            self.refuse(key, told('this is a text, or one for each language: { en = "...", uz = "...", ru = "..." }'))
        return Text({name: item.strip() for name, item in value.items()})

    def span_ms(self, key: str, default: str | None = None) -> int:
        """A length of time."""
        found = self.take(key, default)
        match = _SPAN.fullmatch(found.strip()) if isinstance(found, str) and found.strip() else None
        if match is None:
            self.refuse(key, told('this is a length of time, such as "90s", "15m" or "1h 30m"'))
        days, hours, minutes, seconds = (int(digits or 0) for digits in match.groups())
        span_ms = (((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000
        if span_ms > SPAN_MAX_MS:
            self.refuse(key, told("an exercise lasts at most {days} days", days=SPAN_MAX_MS // 86_400_000))
        return span_ms

    def done(self) -> None:
        """Refuse the keys that were never read: a mistyped name would otherwise do nothing."""
        for key in self.values:
            if key not in self._asked:
                near = get_close_matches(key, sorted(self._asked), 1, 0.0)
                self.refuse(key, told("nothing here has that name; the nearest is {near}", near=near[0]))
