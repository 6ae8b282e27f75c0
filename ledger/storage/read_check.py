"""Checks that a whole store can be read. It runs as a separate process, because a torn page crashes LMDB.

python -m ledger.storage.read_check STORE     exits with 0 if it is readable
"""

import sys
from contextlib import closing, suppress
from pathlib import Path

from keys.errors import HamkorError
from ledger.storage.contract import TABLES
from ledger.storage.damage import Undamaged
from ledger.storage.lmdb_store import open_lmdb


def main(path: Path) -> int:
    """Read every pair of the store in `path`, skipping damaged blocks. Return 0 if that works, and 1 if not."""
    with suppress(HamkorError), closing(open_lmdb(path, readonly=True)) as storage, storage.read() as view:
        reader = Undamaged(view)
        for table in TABLES:
            for _pair in reader.scan(table):
                continue
        return 0
    return 1


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
