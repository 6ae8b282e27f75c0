"""Selects the records that may still need attention, so that a screen need not read those that are over."""

from typing import Final

from ledger.search.sqlite.change_tables import ChangeTables
from protocol.entry import EntryId

_OF_TYPE: Final = "FROM docs WHERE counts AND type = :type AND retracted = 0"
_IS_OPEN: Final = (
    "(marked_ms > 0 OR (:changed AND state IS NOT NULL)"
    " OR ((:status = '' OR instr(' ' || status || ' ', ' ' || :status || ' ') > 0)"
    " AND NOT EXISTS (SELECT 1 FROM expiries WHERE doc = arrival AND end_ms <= :now)))"
)
_HAS_ENDED: Final = "EXISTS (SELECT 1 FROM windows WHERE doc = arrival AND end_ms < :now)"


class BoardTables(ChangeTables):
    """The queries of the boards. `Index` specifies them. Each looks at one row for every record of its type."""

    def open_records(
        self, type_name: str, now_ms: int, *, status: str = "", changed: bool = False, settled_max: int = 0
    ) -> list[EntryId]:
        """Return the ids of a type's open records, and then of up to `settled_max` others, each newest first."""
        values = {"type": type_name, "now": now_ms, "status": status, "changed": changed, "most": settled_max}
        open_sql = f"SELECT record {_OF_TYPE} AND {_IS_OPEN} ORDER BY arrival DESC"
        settled_sql = f"SELECT record {_OF_TYPE} AND NOT {_IS_OPEN} ORDER BY arrival DESC LIMIT max(0, :most)"
        with self.connection() as db:
            ids = [EntryId(row[0]) for sql in (open_sql, settled_sql) for row in db.execute(sql, values)]
        return list(dict.fromkeys(ids))  # a step may have settled a record between the two queries

    def unended_operations(self, now_ms: int) -> list[EntryId]:
        """Return the ids of the operations that are not retracted and did not end before `now_ms`, newest first."""
        sql = f"SELECT record {_OF_TYPE} AND NOT {_HAS_ENDED} ORDER BY arrival DESC"
        with self.connection() as db:
            return [EntryId(row[0]) for row in db.execute(sql, {"type": "operation", "now": now_ms})]

    def count_listed(self, type_name: str) -> int:
        """Count the records of a type that are not retracted."""
        with self.connection() as db:
            return int(db.execute(f"SELECT count(*) {_OF_TYPE}", {"type": type_name}).fetchone()[0])
