"""What befalls a node's search index, and whether it has everything afterwards."""

import os
import signal
import sqlite3
from collections.abc import Iterable
from pathlib import Path
from random import Random

from ledger.search.sqlite.projection import Projection
from tests.soak.plan import Acknowledged
from tests.support.cluster import Node

_HEAD_BYTES = 128 * 1024  # the first pages: that of the schema, and those at which the tables begin


def kill_indexer(node: Node) -> None:
    """kill -9 of the process that keeps the index; none may be running, between two."""
    assert node.process is not None
    for child in Path(f"/proc/{node.process.pid}/task").glob("*/children"):
        for pid in map(int, child.read_text().split()):
            if b"node.daemon.indexer.main" in Path(f"/proc/{pid}/cmdline").read_bytes():
                os.kill(pid, signal.SIGKILL)


def damage(node: Node, rng: Random) -> None:
    """Overwrite the beginning of the index, as a broken disk or a careless hand would."""
    path = node.home.search_path
    with path.open("r+b") as file:
        file.write(rng.randbytes(min(_HEAD_BYTES, path.stat().st_size)))


def lock(node: Node) -> sqlite3.Connection | None:
    """Keep all others from writing to the index until this is closed, as a backup would.

    None where it is damaged: whoever has read those pages before goes on with them, and has not noticed.
    """
    db = sqlite3.connect(node.home.search_path, isolation_level=None, timeout=5)
    try:
        db.execute("BEGIN IMMEDIATE")
    except sqlite3.DatabaseError:
        db.close()
        return None
    return db


def lacking(node: Node, wanted: Iterable[Acknowledged]) -> list[Acknowledged]:
    """Those of some entries that count which the index of a stopped node lacks."""
    with Projection(node.home.search_path).connection() as db:
        found = {bytes(row[0]) for row in db.execute("SELECT record FROM docs WHERE counts UNION SELECT id FROM steps")}
    return [known for known in wanted if known.id not in found]
