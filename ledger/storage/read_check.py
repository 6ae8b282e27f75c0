"""Whether all of a store can be read. LMDB ends a process that meets half a page, so this is tried in one of its own.

python -m ledger.storage.read_check STORE     ends with 0 where it can
"""

import sys
from contextlib import closing, suppress
from pathlib import Path

from keys.errors import HamkorError
from ledger.storage import TABLES
from ledger.storage.damage import Undamaged
from ledger.storage.lmdb_store import open_lmdb


def main(path: Path) -> int:
    """Read every pair."""
    with suppress(HamkorError), closing(open_lmdb(path, readonly=True)) as storage, storage.read() as view:
        whole = Undamaged(view)
        for table in TABLES:
            for _pair in whole.scan(table):
                continue
        return 0
    return 1


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
