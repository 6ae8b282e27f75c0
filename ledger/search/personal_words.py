"""Finds the names, plates and phone numbers of a record in another text, in any script and with any blanks."""

import re
from collections.abc import Iterable, Iterator
from typing import Final

from ledger.search.folding import coarse
from ledger.search.selectors import phone_key, phones, plate_key, plates
from protocol.codec import Value

_NAMING: Final = frozenset({"aliases", "name", "names", "owner", "persons", "subscriber", "suspects"})  # fields
_PROSE: Final = frozenset({"answer", "headline", "instruction", "narrative", "question", "synopsis", "text", "title"})
_WORD: Final = re.compile(r"\+?\w[\w'‘’ʻʼ`]*")
_NUMBER_WORDS_MAX: Final = 6  # +998 90 123 45 67
_LETTERS_MIN: Final = 3
_STEM_LETTERS_MIN: Final = 5  # such a name is also found with an ending: Qorayevning, Кораева


def personal_spans(text: str, records: Iterable[Value], *, prose: bool = True) -> list[tuple[int, int]]:
    """Where a text has a name, plate or phone from these fields, as (start, stop), in order.

    prose: a word that has a capital both in their running text and here counts as a name, too.
    """
    values = [pair for fields in records for pair in _texts(fields, "")]
    names = {coarse(word) for field, value in values if field in _NAMING for word in _WORD.findall(value)}
    capitals = {
        coarse(word)
        for field, value in values
        if prose and field in _PROSE
        for word in _WORD.findall(value)
        if word[0].isupper()
    }
    numbers = {number for _, value in values for number in (*plates(value), *phones(value))}
    words, spans, at = list(_WORD.finditer(text)), [], 0
    while at < len(words):
        start, word = words[at].start(), words[at][0]
        count = int(_is_among(word, names) or (word[0].isupper() and _is_among(word, capitals)))
        for more, last in enumerate(words[at : at + _NUMBER_WORDS_MAX] if numbers else (), 1):
            part = text[start : last.end()]
            if not count and not numbers.isdisjoint((plate_key(part), phone_key(part))):
                count = more
        spans += [(start, words[at + count - 1].end())] if count else []
        at += count or 1
    return spans


def _is_among(word: str, names: set[str]) -> bool:
    form = coarse(word)
    stems = (form[:size] for size in range(_STEM_LETTERS_MIN, len(form)))
    return len(form) >= _LETTERS_MIN and (form in names or not names.isdisjoint(stems))


def _texts(value: Value, field: str) -> Iterator[tuple[str, str]]:
    if isinstance(value, str):
        yield field, value
    elif isinstance(value, list):
        for item in value:
            yield from _texts(item, field)
    elif isinstance(value, dict):
        for name, item in value.items():
            yield from _texts(item, name)
