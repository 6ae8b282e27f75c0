"""Cuts the input that an error quotes, so that a refused text of any length gives a message that can be read."""

from typing import Final

from keys.patterns import LazyPattern
from keys.translatable import TranslatableMessage, translatable

QUOTED_CHARS_MAX: Final = 80  # a line, which is also room for a whole id
_VALUE_CHARS_MAX: Final = 4096  # of any other value: the longest path
_QUOTING: Final = frozenset({  # the placeholders that may hold what somebody typed or sent
    "agency", "choice", "code", "column", "digits", "element", "field", "group", "id", "key", "kind", "list", "mark",
    "name", "named", "number", "option", "part", "parts", "prefix", "readers", "request", "since", "step", "text",
    "title", "type", "type_name", "typed", "unit", "until", "value", "word", "words",
})  # fmt: skip
_PATHS: Final = frozenset({"file", "folder", "path"})
_ENDLESS_FILE_NAME: Final = LazyPattern(r"[^/]{256,}")
_ENDLESS_WORD: Final = LazyPattern(r"[^\s/,]{256,}")  # longer than any name of a file or a host


def quoted_line(text: str) -> str:
    """Return as much of some refused input as a message quotes."""
    line = text.partition("\n")[0]
    return text if line == text and len(text) <= QUOTED_CHARS_MAX else f"{line[: QUOTED_CHARS_MAX - 1]}…"


def with_short_quotes(message: TranslatableMessage) -> TranslatableMessage:
    """Return a message whose quoted input is cut to a line. Paths, commands and lists of choices stay whole."""
    if len(message) <= QUOTED_CHARS_MAX and "\n" not in message:
        return message
    if not message.values:
        return TranslatableMessage(_without_endless_words(message))
    values = {name: _shorten_value(name, value) for name, value in message.values.items()}
    return translatable(message.template, **values)


def _shorten_value(name: str, value: str) -> str:
    if isinstance(value, TranslatableMessage):
        return with_short_quotes(value)
    if name in _QUOTING or len(value) > _VALUE_CHARS_MAX:
        return quoted_line(value)
    if name in _PATHS:
        return _ENDLESS_FILE_NAME.sub(lambda part: quoted_line(part[0]), value)
    return _without_endless_words(value)


def _without_endless_words(text: str) -> str:
    return _ENDLESS_WORD.sub(lambda word: quoted_line(word[0]), text)
