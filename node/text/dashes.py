"""Finds words that look like options, even after a phone or a chat has changed them.

These turn `--` into `—` or `–`, and the space beside an option into a no-break space, which a shell does not split at.
"""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

_DASHES: Final = "-\u2010-\u2015\u2043\u2212\u2500\u2e3a\u2e3b\ufe58\ufe63\uff0d"
_INVISIBLE: Final = "[\xad\u200b-\u200f\u2060\ufeff]"
_WORD: Final = rf"([{_DASHES}]+)([A-Za-z][{_DASHES}A-Za-z]*)(?:=.*|[.,;!?]*)"
# Whitespace other than ASCII, and characters that are shown as a blank or as nothing.
_ODD_SPACE: Final = r"[^\S\x00-\x7f]|[\u115f\u180e\u200b-\u200f\u202a-\u202e\u2060-\u2069\u2800\u3164\ufeff]"


class DashedWord(NamedTuple):
    """A word that begins with dashes. `name` is the option that it may mean, without those dashes."""

    typed: str
    name: str
    is_mangled: bool  # it contains a dash that is not an ASCII hyphen


def dashed_words(text: str) -> Iterator[DashedWord]:
    """Yield the words that consist of dashes followed by a name.

    A dash between spaces or inside a word does not count.
    """
    for typed in text.split():
        match = re.fullmatch(_WORD, re.sub(_INVISIBLE, "", typed))
        if match is not None:
            name = re.sub(f"[{_DASHES}]", "-", match[2]).lower()
            yield DashedWord(typed, name, not typed.partition("=")[0].isascii())


def glued_words(text: str) -> Iterator[DashedWord]:
    """Yield the dashed words that have a no-break space, or another unusual space, directly before or after them."""
    for run in re.split(r"[ \t\r\n]", text):
        parts = re.split(_ODD_SPACE, run)
        for part in parts if len(parts) > 1 else ():
            yield from dashed_words(part)
