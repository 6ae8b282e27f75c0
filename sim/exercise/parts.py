"""Reads a TOML file table by table, checking types and reporting each mistake with its line."""

import re
from collections.abc import Iterator, Mapping
from difflib import get_close_matches
from typing import Any, Final, NoReturn

from keys.errors import FormatError
from keys.translatable import TranslatableMessage, translatable
from protocol.country import LANGUAGES
from sim.exercise.case import Text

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
        table, index, quote = "", 0, ""
        for number, line in enumerate(text.split("\n"), 1):
            if not quote and (head := _HEAD.fullmatch(line)):
                table = head[2].replace('"', "").replace(" ", "")
                listed = counts.get(table.partition(".")[0])  # [move.fields] is of the last [[move]]
                if head[1] == "[[" or listed is None:
                    index = counts[table] = counts.get(table, -1) + 1
                else:
                    index = listed
                self._lines[table, index, ""] = number
            elif not quote:
                self._lines.setdefault((table, index, line.partition("=")[0].strip().strip('"')), number)
            quote = _open_quote_after(line, quote)

    def of(self, table: str, at: int, key: str) -> int:
        """Return the line number of a key, which may be dotted. Falls back to its table's line, and then to 1."""
        inner, _dot, last = key.rpartition(".")
        places = [(table, at, key), (f"{table}.{inner}", at, last), (f"{table}.{key}", at, ""), (table, at, "")]
        return next((self._lines[place] for place in places if place in self._lines), 1)


def _open_quote_after(line: str, quote: str) -> str:
    """Return the delimiter of the multi-line string that is open after `line`, given the one open before it."""
    position = 0
    while True:
        marks = [quote] if quote else ['"""', "'''"]
        matches = [(where, mark) for mark in marks if (where := line.find(mark, position)) >= 0]
        if not matches:
            return quote
        where, mark = min(matches)
        quote, position = "" if quote else mark, where + 3


class Part:
    """A table of the file: returns typed values, and reports mistakes with their line."""

    def __init__(self, values: object, file: str, lines: Lines, table: str, at: int = 0) -> None:
        self._file, self._lines, self._table, self._at = file, lines, table, at
        if not isinstance(values, dict):
            self.refuse("", translatable("expected a table, with NAME = VALUE on each line"))
        self.values: Mapping[str, Any] = values
        self._read_keys: set[str] = set()

    def refuse(self, key: str, why: TranslatableMessage) -> NoReturn:
        """Raise FormatError about one key, with the file's name and the key's line."""
        what = f"{key}: " if key and "." not in key else ""  # a record's error names its own field
        line = self._lines.of(self._table, self._at, key)
        raise FormatError("{file}, line {line}: {what}{why}", file=self._file, line=line, what=what, why=why)

    def part(self, key: str) -> "Part":
        """Return the sub-table `key`, which is empty if it is missing."""
        table = f"{self._table}.{key}" if self._table else key
        return Part(self.take(key, {}), self._file, self._lines, table, self._at)

    def parts(self, key: str) -> "Iterator[Part]":
        """Yield each table of the array `[[key]]`."""
        tables = self.take(key, [])
        if not isinstance(tables, list) or len(tables) > EVENTS_MAX:
            self.refuse(
                key, translatable("expected at most {most} tables, each written as [[{key}]]", key=key, most=EVENTS_MAX)
            )
        for index, table in enumerate(tables):
            yield Part(table, self._file, self._lines, key, index)

    def take(self, key: str, default: Any = None) -> Any:
        """Return the value of `key`, of any type. A missing key is refused unless there is a default."""
        self._read_keys.add(key)
        if key not in self.values and default is None:
            self.refuse("", translatable("{key} is missing", key=key))
        return self.values.get(key, default)

    def has(self, key: str) -> bool:
        """Return whether the table has `key`."""
        return key in self.values

    def word(self, key: str, default: str | None = None) -> str:
        """Return the non-empty string under `key`, without surrounding space."""
        text = self.take(key, default)
        if not isinstance(text, str) or not (text.strip() or text == default):
            self.refuse(key, translatable("expected text in quotes"))
        return text.strip()

    def code(self, key: str, default: str | None = None) -> str:
        """Return the short name under `key`: at most 24 of a-z, 0-9 and '-'."""
        name = self.word(key, default)
        if name and CODE.fullmatch(name) is None:
            self.refuse(key, translatable("expected a short name of at most 24 characters (a-z, 0-9 and '-')"))
        return name

    def words(self, key: str) -> tuple[str, ...]:
        """Return the list of strings under `key`, without duplicates. A single string counts as a list."""
        texts = self.take(key, [])
        texts = [texts] if isinstance(texts, str) else texts
        if not isinstance(texts, list) or not all(isinstance(text, str) for text in texts):
            self.refuse(key, translatable('expected a list, such as ["imt-1", "imt-4"]'))
        return tuple(dict.fromkeys(texts))

    def text(self, key: str, default: str | None = None) -> Text:
        """Return the text under `key`, which is one string or a string for each language."""
        value = self.take(key, default)
        if isinstance(value, str) and (value.strip() or value == default):
            return Text({"": value.strip()} if value.strip() else {})
        texts = isinstance(value, dict) and all(
            isinstance(translation, str) and translation.strip() for translation in value.values()
        )
        if not texts or not value or not value.keys() <= set(LANGUAGES):
            self.refuse(
                key,
                translatable('expected text, or one text for each language: { en = "...", uz = "...", ru = "..." }'),
            )
        return Text({name: translation.strip() for name, translation in value.items()})

    def span_ms(self, key: str, default: str | None = None) -> int:
        """Return the duration under `key`, such as "1h 30m", in milliseconds."""
        text = self.take(key, default)
        match = _SPAN.fullmatch(text.strip()) if isinstance(text, str) and text.strip() else None
        if match is None:
            self.refuse(key, translatable('expected a duration, such as "90s", "15m" or "1h 30m"'))
        days, hours, minutes, seconds = (int(digits or 0) for digits in match.groups())
        span_ms = (((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000
        if span_ms > SPAN_MAX_MS:
            self.refuse(key, translatable("an exercise can last at most {days} days", days=SPAN_MAX_MS // 86_400_000))
        return span_ms

    def done(self) -> None:
        """Refuse the keys that were never read: a mistyped name would otherwise do nothing."""
        for key in self.values:
            if key not in self._read_keys:
                near = get_close_matches(key, sorted(self._read_keys), 1, 0.0)
                self.refuse(key, translatable("unknown key; did you mean {near}?", near=near[0]))
