"""Refuses a query that is too long to search for. Reading a word costs much more than in proportion to its length.

This module loads no dictionaries, so every command can check its words before it does anything else with them.
"""

from typing import Final

from keys.errors import UsageError
from keys.patterns import LazyPattern
from protocol.limits import QUERY_CHARS_MAX, QUERY_WORDS_MAX, WORD_CHARS_MAX

_LONG_WORD: Final = LazyPattern(rf'[^\s,:"]{{{WORD_CHARS_MAX + 1},}}')  # a filter with a list of values is many words
_ADDED_FILTER: Final = LazyPattern(r"(?<!\S)(?:type|since|until):\S+ ?")


def check_query(text: str) -> None:
    """Raise UsageError if a query or one of its words is beyond the limits.

    Commands add a type and a period to what was typed, so those filters have an allowance of their own.
    """
    typed = _ADDED_FILTER.sub("", text).rstrip() if len(text) <= 2 * QUERY_CHARS_MAX else text
    if len(typed) > QUERY_CHARS_MAX:
        raise UsageError("the search is too long: it may have at most {count} characters", count=QUERY_CHARS_MAX)
    if long_word := _LONG_WORD.search(text):
        raise UsageError(
            "«{word}» is too long to search for: a word may have at most {count} characters",
            word=long_word[0],
            count=WORD_CHARS_MAX,
        )
    if len(typed.split()) > QUERY_WORDS_MAX:
        raise UsageError("the search is too long: it may have at most {count} words", count=QUERY_WORDS_MAX)


def may_mislead(text: str) -> bool:
    """Return False if a query is at most one plain word beside its filters, which can only mean itself."""
    words = [word for word in text.split() if ":" not in word or not word[0].isalpha()]
    return len(words) > 1 or any(not word[0].isalnum() and word[0] not in '+"' for word in words)


def fit_query(text: str) -> str:
    """Return as much of a text as a query may have.

    This is for words that nobody has typed just now, such as a name in a record: a refusal would hide that record.
    """
    fitted = _LONG_WORD.sub(lambda word: word[0][:WORD_CHARS_MAX], text[:QUERY_CHARS_MAX])
    words = fitted.split()
    return " ".join(words[:QUERY_WORDS_MAX]) if len(words) > QUERY_WORDS_MAX else fitted
