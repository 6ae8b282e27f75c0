"""The one check that no reader of an amount, a time or a position has dropped a number.

A number is the value, a part of it, or plainly something else. A reader only says which numbers it accounts for.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Final

from keys.errors import UsageError
from keys.patterns import LazyPattern
from ledger.search.language.folding import fold
from ledger.search.language.word_kinds import count_of

_TOKEN: Final = LazyPattern(r"\d+|[^\W\d_](?:[^\W\d_]|['‘’ʻʼ`])*")


class StrayNumberError(UsageError):
    """A text has a number that is no part of its value, and may change that."""


def check_numbers(text: str, accounted: Iterable[object], example: str) -> None:
    """Raise StrayNumberError unless each number in a text is also in one of the `accounted` texts or numbers."""
    accounted_numbers = Counter(number for part in accounted for number in _list_numbers(str(part)))
    if strays := Counter(_list_numbers(text)) - accounted_numbers:
        raise StrayNumberError(
            "{text}: it is not clear what «{digits}» means here; an accepted form is: {example}",
            text=text[:200],
            digits=next(iter(strays)),
            example=example,
        )


def _list_numbers(text: str) -> Iterator[str]:
    """Yield each run of digits without its leading zeros, and each number from one to ten that is a word."""
    for token in _TOKEN.findall(text):
        if token[0].isdecimal():
            yield token.lstrip("0") or "0"
        elif token.casefold() not in ("a", "an", "on", "он") and (count := count_of(fold(token))):
            yield str(count)
