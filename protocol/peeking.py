"""Answers simple questions about an encoded row or body without decoding it, for code that scans whole ledgers.

This works because the encoding is canonical (SPEC.md 2): a value has only one form. Each answer costs about 0.1 us.
"""

import re
from functools import cache
from typing import Final

from protocol.codec import encode, unpack_row
from protocol.entry import ALWAYS_WHOLE

# A row is [kind, time_ms, refs, space, body, signature]. Without a body, [size, hash] stands in its place.
_KIND_AT: Final = 1  # after the byte that begins the array
_BODY_HASH_PREFIX: Final = slice(-100, -98)  # before the hash (32 bytes) and the encoded signature (66)
_PREFIX_OF_32_BYTES: Final = b"\xc4\x20"
_RECORD_OF_STEP: Final = re.compile(rb"\xa6record\xc4\x20(?=(.{32}))", re.DOTALL)


@cache
def encoded_words(*words: str) -> bytes:
    """Return the bytes of texts that follow each other, such as a name and its value in a map."""
    return b"".join(map(encode, words))


def has_kind(row: bytes, kind: str, start: int = 0) -> bool:
    """Return whether the row that begins at `start` is of this kind."""
    return row.startswith(encoded_words(kind), start + _KIND_AT)


def is_bare(row: bytes) -> bool:
    """Return True if a row lacks its body."""
    return row[_BODY_HASH_PREFIX] == _PREFIX_OF_32_BYTES and type(unpack_row(row)[4]) is not bytes


def needs_body(row: bytes) -> bool:
    """Return True if a row is refused without its body (SPEC.md 3.3)."""
    kind, _time_ms, _refs, space, _body, _signature = unpack_row(row)
    return space is None and kind in ALWAYS_WHOLE


def may_have_word(encoded: bytes, word: str) -> bool:
    """Return False if no name and no value in a row or body is this word. True may be chance, so decode it then."""
    return encoded_words(word) in encoded


def list_possible_records(step_body: bytes) -> list[bytes]:
    """Return ids among which is that of the record which a step is on."""
    return _RECORD_OF_STEP.findall(step_body)
