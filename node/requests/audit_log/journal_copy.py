"""A copy of the reading journal in the store, so that deleting the journal's file hides no reading.

Table `meta`, key `reading` and a u32: one line of the journal each, its first included. Deleting the store too is
noticed, by the node's mark or by the missing ledger.
"""

from collections.abc import Sequence
from typing import Final

from ledger.storage import Storage
from ledger.storage.layout import U32

_KEY: Final = b"reading"


def copied(storage: Storage) -> list[bytes]:
    """The lines of the copy."""
    with storage.read() as view:
        return [line for _, line in view.scan("meta", _KEY, _KEY + b"\xff" * 5)]


def copy(storage: Storage, lines: Sequence[bytes]) -> None:
    """Let the copy hold these lines. Cost: a transaction, where it does not."""
    before = copied(storage)
    if before == lines:
        return
    with storage.write() as txn:
        for number, line in enumerate(lines):
            if before[number : number + 1] != [line]:
                txn.put("meta", _KEY + U32.pack(number), line)
        for number in range(len(lines), len(before)):
            txn.delete("meta", _KEY + U32.pack(number))
