"""Finds the words that may be the ids of records."""

from typing import Final

from keys.patterns import LazyPattern
from ledger.records.imported import IMPORT_FIELDS
from ledger.search.language.selectors import plates
from protocol.codec import Value

ID_DIGITS: Final = 64
_SHORT_ID_DIGITS: Final = 7  # no output shows fewer
_HASH_FIELDS: Final = IMPORT_FIELDS | {"sha256", "chunks", "key"}  # they look like ids, and are none
# Any ending may follow, as in "6406020ga". The first letters of some pass for digits: "6406020da", "6406020dek".
_ID_IN_TEXT: Final = LazyPattern(r"(?<![+0-9A-Za-z])[0-9a-fA-F]{7,67}(?![0-9a-fA-F])")  # + begins a phone number
_ENDING_LETTERS: Final = 3


def find_ids(value: Value) -> list[str]:
    """Return each word in a value that may be an id or its beginning, whichever field or text it stands in.

    Capital letters stay as they are.
    """
    texts, values = [], [value]
    for part in values:  # it grows meanwhile; one search of all texts is much quicker than one of each
        if isinstance(part, str):
            texts.append(part)
        elif isinstance(part, list):
            values += part
        elif isinstance(part, dict):
            values += [element for name, element in part.items() if name not in _HASH_FIELDS]
    words = [digits for digits in _ID_IN_TEXT.findall("\n".join(texts)) if not _is_plate(digits)]
    return [id_ for digits in words for id_ in _list_without_endings(digits)]


def _is_plate(digits: str) -> bool:
    """Return whether hexadecimal digits are a plate, as "01A777BC" is. No output shows an id in capitals."""
    return digits.isupper() and plates(digits) == [digits]


def _list_without_endings(digits: str) -> list[str]:
    """Return the ids that hexadecimal digits may stand for, if their last letters begin an ending."""
    shortest = max(_SHORT_ID_DIGITS, len(digits) - _ENDING_LETTERS, len(digits.rstrip("abcdefABCDEF")))
    if len(digits) >= ID_DIGITS:
        return [digits[:ID_DIGITS]] if shortest <= ID_DIGITS else []
    return [digits[:length] for length in range(len(digits), shortest - 1, -1)]
