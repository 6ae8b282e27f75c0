"""Finds the names, plates, phones and other numbers of a record in another text, in any script and with any blanks."""

from collections.abc import Iterable, Iterator
from typing import Final

from keys.patterns import LazyPattern
from ledger.records.lookalikes import compact_number
from ledger.search.language.folding import coarse
from ledger.search.language.selectors import phone_key, phones, plate_key, plates
from protocol.codec import Value
from protocol.field_meanings import fields_holding, list_field_texts
from protocol.own_fields import OWN

_NAME_FIELDS: Final = fields_holding("person", "own_name", "target", "officer", "file_name")
_NUMBER_FIELDS: Final = fields_holding("plate", "phone", "number")
_PROSE_FIELDS: Final = fields_holding("prose")
_WORD: Final = LazyPattern(r"\+?\w[\w'‘’ʻʼ`]*")
_NUMBER_WORDS_MAX: Final = 6  # +998 90 123 45 67
_NUMBER_CHARS_MIN: Final = 4  # a permit "12" would take every 12 out of a text
_LETTERS_MIN: Final = 3
_STEM_LETTERS_MIN: Final = 5  # such a name is also found with an ending: Qorayevning, Кораева


def find_personal_spans(text: str, records: Iterable[Value], *, prose: bool = True) -> list[tuple[int, int]]:
    """Return the (start, stop) spans of `text` that hold a name, plate or phone from the records' fields, in order.

    With `prose`, a word that is capitalised both in the records' running text and in `text` counts as a name too.
    """
    field_texts = [pair for fields in records for pair in _walk_texts(fields, "")]
    names = {name for field, field_text in field_texts if field in _NAME_FIELDS for name in _list_names(field_text)}
    capitals = _collect_capitalised_words(field_texts) if prose else set()
    numbers = _collect_numbers(field_texts)
    words, spans, index = list(_WORD.finditer(text)), [], 0
    while index < len(words):
        start, word = words[index].start(), words[index][0]
        matched_words = int(_is_among(word, names) or (word[0].isupper() and _is_among(word, capitals)))
        for word_count, last_word in enumerate(words[index : index + _NUMBER_WORDS_MAX] if numbers else (), 1):
            part = text[start : last_word.end()]
            if not matched_words and not numbers.isdisjoint((plate_key(part), phone_key(part), compact_number(part))):
                matched_words = word_count
        if matched_words:
            spans.append((start, words[index + matched_words - 1].end()))
        index += matched_words or 1
    return spans


def _collect_capitalised_words(field_texts: list[tuple[str, str]]) -> set[str]:
    """Return the coarse forms of the capitalised words in the running text among these (field, text) pairs."""
    prose_texts = [text for field, text in field_texts if field in _PROSE_FIELDS]
    return {coarse(word) for text in prose_texts for word in _WORD.findall(text) if word[0].isupper()}


def _collect_numbers(field_texts: list[tuple[str, str]]) -> set[str]:
    """Return the plates and phones in any of these (field, text) pairs, and the values of the fields for numbers."""
    numbers = {number for _, text in field_texts for number in (*plates(text), *phones(text))}
    numbers |= {compact_number(text) for field, text in field_texts if field in _NUMBER_FIELDS}
    return {number for number in numbers if len(number) >= _NUMBER_CHARS_MIN}


def _list_names(text: str) -> list[str]:
    """Return the coarse forms of the words in a field that names people. A year of birth is no name."""
    return [coarse(word) for word in _WORD.findall(text) if not word.lstrip("+").isdigit()]


def _is_among(word: str, names: set[str]) -> bool:
    """Return True if the word's coarse form, with or without an ending, is one of `names`."""
    form = coarse(word)
    stems = (form[:size] for size in range(_STEM_LETTERS_MIN, len(form)))
    return len(form) >= _LETTERS_MIN and (form in names or not names.isdisjoint(stems))


def _walk_texts(field_value: Value, field: str) -> Iterator[tuple[str, str]]:
    """Yield (name of the enclosing field, text) for every text in a value, at any depth."""
    if isinstance(field_value, str):
        yield field, field_value
    elif isinstance(field_value, dict) and field in _NAME_FIELDS and "name" in field_value:
        yield from ((field, name) for name in list_field_texts(field_value))
    elif isinstance(field_value, list):
        for element in field_value:
            yield from _walk_texts(element, field)
    elif isinstance(field_value, dict):
        for name, element in field_value.items():
            yield from _walk_texts(element, field if field == OWN else name)
