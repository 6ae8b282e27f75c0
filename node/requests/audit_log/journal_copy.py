"""A copy of the reading journal in the store, so that deleting the journal's file hides no reading.

Each line of the journal, including the first, is a row of the table `meta` under the key `reading` and a u32. Deleting
the store too would be noticed, through the node's mark or the missing ledger.
"""

from collections.abc import Sequence

from ledger.storage import Storage
from ledger.storage.layout import JOURNAL_COPY, U32


def copied(storage: Storage) -> list[bytes]:
    """Return the lines of the journal's copy in the store."""
    with storage.read() as view:
        return [line for _, line in view.scan("meta", JOURNAL_COPY, JOURNAL_COPY + b"\xff" * 5)]


def copy(storage: Storage, lines: Sequence[bytes]) -> None:
    """Replace the journal's copy in the store. This costs a transaction only if the lines differ."""
    stored_lines = copied(storage)
    if stored_lines == lines:
        return
    with storage.write() as txn:
        for number, line in enumerate(lines):
            if stored_lines[number : number + 1] != [line]:
                txn.put("meta", JOURNAL_COPY + U32.pack(number), line)
        for number in range(len(lines), len(stored_lines)):
            txn.delete("meta", JOURNAL_COPY + U32.pack(number))
