"""Protects the text of cells from being run or changed by a spreadsheet, in CSV and xlsx, and undoes that on import.

| a spreadsheet would          | in CSV                     | in xlsx                    |
|------------------------------|----------------------------|----------------------------|
| run `=1+1`                   | `'=1+1`                    | a text cell                |
| change 0045, +998…, 3/4, 1e9 | `="0045"`                  | a text cell                |
| cut a text at 32,767 letters | more columns: `name (2)`   | the same                   |
"""

import re
from collections.abc import Iterable
from datetime import datetime
from decimal import Decimal
from functools import lru_cache
from typing import Final

from ledger.search.language.date_words import month_number
from protocol.own_fields import is_own

type Cell = str | datetime | Decimal
_CHARS_MAX: Final = 32_000  # Excel holds 32,767 units of UTF-16; the rest is room for apostrophes
UNSPLIT_CHARS_MAX: Final = _CHARS_MAX // 2  # a text up to here fits a cell, whatever its characters
_FORMULA: Final = re.compile(  # where an apostrophe goes: before anything that starts a formula and is not a number
    r"""^(?=[\t\r])|(?:^|(?<=[;\t\r\n]))(?="*(?:[=@]|[+-](?!(?:\d+\.?\d*|\.\d+)(?:[;\t\r\n]|$))))"""
)
_APOSTROPHE: Final = re.compile(r"""^'(?=[\t\r])|(?:^|(?<=[;\t\r\n]))'(?="*[=+@-])""")
_NUMBER_LIKE: Final = re.compile(r"(?=\D{0,79}+\d)[\w \u00a0.,:/()%$€₽+-]{1,80}")
_SHORT_INTEGER: Final = re.compile(r"0|[1-9]\d{0,10}")  # longer numbers are shown, and saved, as 9.99E+11
_NUMBER_WORDS: Final = frozenset({"e", "е", "t", "a", "p", "am", "pm", "р"})
_LETTERS: Final = re.compile(r"[^\W\d]+")
_GUARDED: Final = re.compile(r'="([^"]*)"')
_CONTINUATION_SUFFIX: Final = re.compile(r" \(\d+\)$")


def cell_text(value: object) -> str:
    """Return a value as text that a spreadsheet does not run: anything that would start a formula gets an apostrophe.

    That also applies inside the text, because a spreadsheet may start a new cell after ";" or a tab.
    """
    return _FORMULA.sub("'", "" if value is None else str(value))


def would_change(text: str) -> bool:
    """Return whether a spreadsheet may read this CSV text as a number, date or boolean, and write it differently."""
    if not _NUMBER_LIKE.fullmatch(text) or _SHORT_INTEGER.fullmatch(text):
        return len(text) < 7 and text.lower() in ("true", "false", "истина", "ложь")
    return all(_may_be_in_number(word[0]) for word in _LETTERS.finditer(text.lower()))


@lru_cache(1024)
def _may_be_in_number(word: str) -> bool:
    return word in _NUMBER_WORDS or month_number(word) is not None


def guard_cell(value: object) -> str:
    """Return a value as a CSV cell that a spreadsheet neither runs nor changes."""
    return f'="{value}"' if would_change(str(value)) else cell_text(value)


def unguard_cell(cell: str) -> str:
    """Return the original text of a cell that `guard_cell` or `cell_text` wrote."""
    if cell[:1] == "=" and (match := _GUARDED.fullmatch(cell)):
        return match[1]
    return _APOSTROPHE.sub("", cell) if "'" in cell else cell


def split_long(name: str, text: str) -> dict[str, str]:
    """Split a text into parts that each fit a cell, and return them by column: "name", "name (2)", and so on."""
    if len(text) <= UNSPLIT_CHARS_MAX:
        return {name: text}
    size = _CHARS_MAX if max(text) <= "\uffff" else UNSPLIT_CHARS_MAX
    return {
        f"{name} ({start // size + 1})" if start else name: text[start : start + size]
        for start in range(0, len(text), size)
    }


def join_long(cells: Iterable[tuple[str, str]]) -> dict[str, str]:
    """Return the text of each column, given (column, cell) pairs. This undoes `split_long` and `guard_cell`."""
    texts: dict[str, str] = {}
    for name, cell in cells:
        base_name = _CONTINUATION_SUFFIX.sub("", name) if name[-1:] == ")" and not is_own(name) else name
        texts[base_name] = (texts.get(base_name, "") if base_name != name else "") + unguard_cell(cell)
    return texts
