"""Finds words that look like options, with any dash: telephones and chats turn `--` into `—` or `–`."""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

_DASHES: Final = "-\u2010-\u2015\u2043\u2212\u2500\u2e3a\u2e3b\ufe58\ufe63\uff0d"
_INVISIBLE: Final = "[\xad\u200b-\u200f\u2060\ufeff]"
_WORD: Final = rf"([{_DASHES}]+)([A-Za-z][{_DASHES}A-Za-z]*)(?:=.*|[.,;!?]*)"


class DashedWord(NamedTuple):
    """A word that begins with dashes. name: the option that it may mean, without them."""

    typed: str
    name: str
    is_mangled: bool  # some dash in it is not the keyboard's


def dashed_words(text: str) -> Iterator[DashedWord]:
    """The words of a text in which dashes are joined to a name. A dash between blanks or within a word is none."""
    for typed in text.split():
        match = re.fullmatch(_WORD, re.sub(_INVISIBLE, "", typed))
        if match is not None:
            name = re.sub(f"[{_DASHES}]", "-", match[2]).lower()
            yield DashedWord(typed, name, not typed.partition("=")[0].isascii())
