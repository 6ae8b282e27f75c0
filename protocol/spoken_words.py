"""Bytes as words that can be dictated on the telephone in any language (SPEC.md 19.2).

Two bytes are a word of five letters, consonants and vowels in turn: 127.0.0.1 is "lusab-babad". These are the
proquints of D. S. Wilkerson (arXiv:0901.4016).
"""

import re
from typing import Final

from keys.errors import UsageError

WORDS_BYTES: Final = 16  # of a network's id: who drafts a charter can look for two that begin alike, 2^64 trials here
_CONSONANTS: Final = "bdfghjklmnprstvz"
_VOWELS: Final = "aiou"
_SHAPE: Final = (_CONSONANTS, _VOWELS, _CONSONANTS, _VOWELS, _CONSONANTS)
_CYRILLIC: Final = str.maketrans("бдфгҳхжклмнпрствзаиоу", "bdfghhjklmnprstvzaiou")  # who hears a word may write it so
_BETWEEN: Final = re.compile(r"[\W_]+")


def to_words(raw: bytes) -> str:
    """An even number of bytes in words, with hyphens between them."""
    return "-".join(_word(int.from_bytes(raw[at : at + 2], "big")) for at in range(0, len(raw), 2))


def from_words(text: str) -> bytes:
    """The bytes of these words, with any separators. Raises UsageError naming an invalid word."""
    words = [word for word in _BETWEEN.split(text.casefold().translate(_CYRILLIC)) if word]
    return b"".join(_value(word).to_bytes(2, "big") for word in words)


def _word(value: int) -> str:
    letters = []
    for places in reversed(_SHAPE):
        value, at = divmod(value, len(places))
        letters.append(places[at])
    return "".join(reversed(letters))


def _value(word: str) -> int:
    if len(word) != len(_SHAPE) or any(letter not in places for letter, places in zip(word, _SHAPE, strict=True)):
        raise UsageError("{word} is no word of a code: each is like lusab, five letters", word=repr(word[:24]))
    value = 0
    for letter, places in zip(word, _SHAPE, strict=True):
        value = value * len(places) + places.index(letter)
    return value
