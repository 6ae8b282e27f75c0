"""Finds words that look like options, with any dash: telephones and chats turn `--` into `—` or `–`."""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

_DASHES: Final = "-\u2010-\u2015\u2043\u2212\u2500\u2e3a\u2e3b\ufe58\ufe63\uff0d"
_INVISIBLE: Final = "[\xad\u200b-\u200f\u2060\ufeff]"
_WORD: Final = rf"([{_DASHES}]+)([A-Za-z][{_DASHES}A-Za-z]*)(?:=.*|[.,;!?]*)"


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
