"""The index's table `imports`, which says in 1 us that no record has an import id. Its words say so in 20 us."""

import json
import sqlite3
from collections.abc import Iterable, Mapping
from typing import Final
from zlib import crc32

from protocol.codec import Value

_BY_0_1: Final = -1  # a row that says: version 0.1 imported some record. It named no file


def import_rows(import_id: str, fields: Mapping[str, Value]) -> list[tuple[int]]:
    """The rows for an imported record."""
    return [(_crc(import_id),)] if "import_file" in fields else [(_crc(import_id),), (_BY_0_1,)]


def perhaps_imported(db: sqlite3.Connection, import_ids: Iterable[str]) -> list[str]:
    """All of these ids that some record has, and seldom another."""
    crcs = {known: _crc(known) for known in import_ids}
    sql = "SELECT crc FROM json_each(?) JOIN imports ON crc = value"
    found = {crc for (crc,) in db.execute(sql, (json.dumps([*crcs.values()]),))}
    return [known for known, crc in crcs.items() if crc in found]


def has_imports_of_0_1(db: sqlite3.Connection) -> bool:
    """Whether version 0.1 may have imported any record: it knew rows by other ids."""
    return db.execute("SELECT 1 FROM imports WHERE crc = ?", (_BY_0_1,)).fetchone() is not None


def _crc(import_id: str) -> int:
    return crc32(import_id.lower().encode())
