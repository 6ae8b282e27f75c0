"""A copy of the reading journal in the store, so that deleting the journal's file hides no reading.

Each line of the journal, including the first, is a row of the table `meta` under the key `reading` and a u32. Deleting
the store too would be noticed, through the node's mark or the missing ledger.
"""

from collections.abc import Sequence
from typing import Final

from ledger.storage import Storage
from ledger.storage.layout import JOURNAL_COPY, U32

_END: Final = JOURNAL_COPY + b"\xff" * 5


def read_ends(storage: Storage) -> tuple[bytes, bytes, int]:
    """Return the first and the last line of the copy, and the number of lines; (b"", b"", 0) if there is none."""
    with storage.read() as view:
        first, last = view.get("meta", _key(0)), view.before("meta", _END)
    if first is None or last is None:
        return b"", b"", 0
    return first, last[1], U32.unpack(last[0].removeprefix(JOURNAL_COPY))[0] + 1


def read_rows(storage: Storage, first_row: int, stop_row: int, size_bytes: int) -> list[bytes]:
    """Return the lines from `first_row` on, until they take `size_bytes` or the next would be `stop_row`."""
    lines = []
    with storage.read() as view:
        for _, line in view.scan("meta", _key(first_row), _key(stop_row)):
            lines.append(line)
            size_bytes -= len(line)
            if size_bytes <= 0:
                break
    return lines


def copied(storage: Storage) -> list[bytes]:
    """Return all lines of the copy."""
    with storage.read() as view:
        return [line for _, line in view.scan("meta", JOURNAL_COPY, _END)]


def copy(storage: Storage, lines: Sequence[bytes], first_row: int = 0) -> None:
    """Replace the copy's lines from `first_row` on. This costs a transaction unless there is nothing to change."""
    _first, _last, row_count = read_ends(storage)
    if not lines and row_count <= first_row:
        return
    with storage.write() as txn:
        for row, line in enumerate(lines, first_row):
            txn.put("meta", _key(row), line)
        for row in range(first_row + len(lines), row_count):
            txn.delete("meta", _key(row))


def _key(row: int) -> bytes:
    return JOURNAL_COPY + U32.pack(row)
