"""Where a record has what somebody looked for, if its line in a list does not show that."""

from collections.abc import Mapping
from typing import Any, Final

from keys.patterns import LazyPattern
from ledger.records.lookalikes import compact_number
from ledger.search.language.folding import coarse, fold, words_of
from ledger.search.language.same_name import compare_words
from node.text.field_lines import lines_of
from node.text.labels import is_bookkeeping, label

_SELECTOR: Final = LazyPattern(r"\b(?:plate|phone|name|text|place):|\b[a-z]+:\S+")
_SENTENCE_END: Final = LazyPattern(r"(?<=\w\w[.!?])\s+|\n")
_PHONE_DIGITS: Final = 9  # without the country code
_LETTERS_MIN: Final = 4
_CODED: Final = frozenset({"items", "region", "regions", "links", "handling"})  # these hold codes, not text


def matched_text(query: str, fields: Mapping[str, Any], line: str) -> str:
    """Return "field: sentence" for the first sentence with a word or the number of `query` that `line` lacks, or ""."""
    names, number = _list_unshown(query, line)
    if not names and not number:
        return ""
    for field, value in fields.items():
        if field in _CODED or field.endswith("_at") or is_bookkeeping(field):
            continue
        for sentence in (part for _name, text in lines_of(value, "") for part in _SENTENCE_END.split(text)):
            if (number and number in compact_number(sentence)) or any(_has_word(sentence, name) for name in names):
                return f"{label(field)}: {sentence}"
    return ""


def _list_unshown(query: str, line: str) -> tuple[list[str], str]:
    """Return the words of a query that `line` lacks, and the query's number if it lacks that too, or else ""."""
    words = words_of(_SELECTOR.sub(" ", query))
    names = [fold(word) for word in words if word.isalpha() and len(word) >= _LETTERS_MIN]
    # Short words belong to the number, as in "01 A 777 BC".
    number = compact_number("".join(word for word in words if not word.isalpha() or len(word) < _LETTERS_MIN))
    number = "" if number.isalpha() else number[-_PHONE_DIGITS:]
    unshown_names = [name for name in names if not _has_word(line, name)]
    return unshown_names, "" if number in compact_number(line) else number


def _has_word(text: str, word: str) -> bool:
    return coarse(word) in coarse(text) or any(compare_words(word, written) for written in words_of(fold(text)))
