"""Reads the index's checkpoint tables. `comparison.py` writes them; `index.py` documents the methods."""

import sqlite3
from typing import Final

from keys.signing import PublicKey
from ledger.search.connections import IndexFile
from ledger.search.index import JudgedCheckpoint, LogAttested
from protocol.entry import EntryId

_CHECKPOINT: Final = "c.node, c.seq, c.id, c.time_ms, c.entries, c.seen_ms, c.verdict, c.fault, c.here"


class CheckpointTables(IndexFile):
    """The tables `checkpoints`, `attested` and `states`, for reading."""

    def checkpoint(self, known: EntryId) -> JudgedCheckpoint | None:
        """The checkpoint of that id."""
        return self._one("id = ?", known)

    def last_checkpoint(self, node: PublicKey) -> JudgedCheckpoint | None:
        """A node's last one that can be read."""
        return self._one("node = ? AND verdict IS NOT 'malformed' ORDER BY seq DESC LIMIT 1", node)

    def _one(self, condition: str, value: bytes) -> JudgedCheckpoint | None:
        with self.connection() as db:
            row = db.execute(f"SELECT {_CHECKPOINT} FROM checkpoints c WHERE {condition}", (value,)).fetchone()  # noqa: S608
        return None if row is None else JudgedCheckpoint(*row)

    def judged(self, verdict: str, node: PublicKey | None = None, limit: int | None = None) -> list[JudgedCheckpoint]:
        """The checkpoints with that verdict, the latest first."""
        sql = f"SELECT {_CHECKPOINT} FROM checkpoints c WHERE verdict = ?"  # noqa: S608
        sql += " AND node = ?" if node is not None else ""
        values = [verdict, *([] if node is None else [node]), -1 if limit is None else limit]
        with self.connection() as db:
            return [JudgedCheckpoint(*row) for row in db.execute(f"{sql} ORDER BY node, seq DESC LIMIT ?", values)]

    def differs_since_ms(self, node: PublicKey) -> int | None:
        """When the first of its last differing ones in a row was seen."""
        sql = (
            "SELECT min(seen_ms) FROM checkpoints WHERE verdict = 'differs' AND node = ?1 AND seq > coalesce((SELECT"
            " max(seq) FROM checkpoints WHERE verdict = 'agrees' AND node = ?1 AND seq < (SELECT max(seq) FROM"
            " checkpoints WHERE verdict = 'differs' AND node = ?1)), -1)"
        )
        return self._number(sql, node)

    def attested(self, node: PublicKey) -> dict[PublicKey, tuple[int, EntryId]]:
        """The state that the node's last checkpoint attests."""
        with self.connection() as db:
            return state_of_node(db, node)

    def attesting(self, log: PublicKey) -> set[PublicKey]:
        """The nodes that have ever attested something of a log."""
        with self.connection() as db:
            return {PublicKey(row[0]) for row in db.execute("SELECT DISTINCT node FROM attested WHERE log = ?", (log,))}

    def first_attesting(self, node: PublicKey, log: PublicKey, size: int, after: int = -1) -> LogAttested | None:
        """Its first one after `after` by which a log has more than `size` entries."""
        sql = (
            f"SELECT a.size, a.id, {_CHECKPOINT} FROM attested a JOIN checkpoints c ON c.node = a.node"  # noqa: S608
            " AND c.seq = a.seq WHERE a.log = ? AND a.node = ? AND a.size > ? AND a.seq > ? ORDER BY a.seq LIMIT 1"
        )
        with self.connection() as db:
            row = db.execute(sql, (log, node, size, after)).fetchone()
        return None if row is None else LogAttested(JudgedCheckpoint(*row[2:]), row[0], EntryId(row[1]))

    def attested_size(self, node: PublicKey, log: PublicKey, seq: int) -> int:
        """How many entries of a log it had attested by then."""
        sql = "SELECT size FROM attested WHERE log = ? AND node = ? AND seq <= ? ORDER BY seq DESC LIMIT 1"
        return self._number(sql, log, node, seq) or 0

    def lacking_since_ms(self, node: PublicKey, log: PublicKey, size: int) -> int | None:
        """When the first was seen that attests more of a log."""
        sql = (
            "SELECT min(seen_ms) FROM attested a JOIN checkpoints c ON c.node = a.node AND c.seq = a.seq"
            " WHERE a.log = ? AND a.node = ? AND a.size > ?"
        )
        return self._number(sql, log, node, size)

    def _number(self, sql: str, *values: object) -> int | None:
        with self.connection() as db:
            row = db.execute(sql, values).fetchone()
        return None if row is None or row[0] is None else int(row[0])


def state_of_node(db: sqlite3.Connection, node: PublicKey) -> dict[PublicKey, tuple[int, EntryId]]:
    """The state that a node's last checkpoint attests; empty if it has none."""
    rows = db.execute("SELECT log, size, id FROM states WHERE node = ?", (node,))
    return {PublicKey(log): (size, EntryId(last)) for log, size, last in rows}
