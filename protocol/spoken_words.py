"""Bytes as words that can be dictated on the telephone in any language (SPEC.md 19.2).

Two bytes are a word of five letters, consonants and vowels in turn: 127.0.0.1 is "lusab-babad". These are the
proquints of D. S. Wilkerson (arXiv:0901.4016).
"""

import re
from typing import Final

from keys.errors import UsageError

# of a network's id: the drafter of a charter needs 2^64 trials to find two ids that begin alike
WORDS_BYTES: Final = 16
_CONSONANTS: Final = "bdfghjklmnprstvz"
_VOWELS: Final = "aiou"
_SHAPE: Final = (_CONSONANTS, _VOWELS, _CONSONANTS, _VOWELS, _CONSONANTS)
# a listener may write a word in Cyrillic
_CYRILLIC: Final = str.maketrans("бдфгҳхжклмнпрствзаиоу", "bdfghhjklmnprstvzaiou")
_SEPARATORS: Final = re.compile(r"[\W_]+")


def to_words(raw: bytes) -> str:
    """Encode an even number of bytes as words joined by hyphens."""
    return "-".join(_encode_word(int.from_bytes(raw[start : start + 2], "big")) for start in range(0, len(raw), 2))


def from_words(text: str) -> bytes:
    """Decode words, with any separators, into bytes. Raises UsageError naming an invalid word."""
    words = [word for word in _SEPARATORS.split(text.casefold().translate(_CYRILLIC)) if word]
    return b"".join(_decode_word(word).to_bytes(2, "big") for word in words)


def _encode_word(value: int) -> str:
    """Return the five-letter word for a 16-bit number."""
    letters = []
    for alphabet in reversed(_SHAPE):
        value, index = divmod(value, len(alphabet))
        letters.append(alphabet[index])
    return "".join(reversed(letters))


def _decode_word(word: str) -> int:
    """Return the 16-bit number for a five-letter word. Raises UsageError."""
    if len(word) != len(_SHAPE) or any(letter not in alphabet for letter, alphabet in zip(word, _SHAPE, strict=True)):
        raise UsageError(
            "{word} is not a valid word of a code: each has five letters, like lusab", word=repr(word[:24])
        )
    value = 0
    for letter, alphabet in zip(word, _SHAPE, strict=True):
        value = value * len(alphabet) + alphabet.index(letter)
    return value
