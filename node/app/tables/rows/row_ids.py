"""Gives each row of a table the text that identifies it: its key, or else its file and cells."""

import re
from collections.abc import Sequence
from hashlib import sha256
from json.encoder import encode_basestring
from typing import Final

_DATE_CHARS: Final = 10  # of a date without a time
_DOTTED: Final = re.compile(r"^(\d\d)\.(\d\d)\.(\d{4})(?!\d)")  # 01.02.2026 for 2026-02-01
_SECONDS: Final = re.compile(r"(?<=\d:\d\d):00$")
_ZEROS: Final = re.compile(r"(?:\.0+|(\.\d*[1-9])0+)$")  # 250.0 and 0.50
_CELLS_HASH: Final = re.compile(r'", "([0-9a-f]{32})", \d+\]')
quoted: Final = encode_basestring  # a faster `json.dumps(text, ensure_ascii=False)`, for building ids


def identify_by_key(column: str, key: str) -> str:
    return f'["key", {quoted(column)}, {quoted(key)}]'


def identify_by_cells(file_name: str, cells: Sequence[str]) -> str:
    """The form is that of 0.9.0, under which nodes have noted the rows whose records were erased."""
    texts = ["", *[_as_saved_again(cell) if cell[:1].isdigit() else cell for cell in cells]]
    digest = sha256("\x1f".join(texts).encode("utf-8", "replace")).hexdigest()[:32]
    return f'["row", {quoted(file_name)}, "{digest}", 1]'


def find_cells_hash(identity: str) -> str:
    """Return the part of `identify_by_cells` that is the same in a file of any name; "" for any other text."""
    return found[1] if (found := _CELLS_HASH.search(identity)) else ""


def _as_saved_again(cell: str) -> str:
    """Normalise a cell that begins with a digit, so that a row is the same after a spreadsheet has saved it again."""
    if cell[2:3] == "." and (day := _DOTTED.match(cell)):
        cell = f"{day[3]}-{day[2]}-{day[1]}{cell[_DATE_CHARS:]}"
    cell = cell.replace(",", ".")
    if not cell.endswith(("0", "0\n")):
        return cell
    return _ZEROS.sub(r"\1", _SECONDS.sub("", cell) if ":" in cell else cell)
