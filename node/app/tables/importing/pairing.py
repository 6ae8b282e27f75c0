"""Pairs each row of a table with the record that it became earlier. No record goes to two rows."""

from collections.abc import Iterable, Iterator
from typing import Final

from node.app.tables.importing.lookalikes import Lookalikes, list_targets
from node.app.tables.importing.node_notes import NodeNotes
from node.app.tables.importing.read_rows import ReadRow, ReadRows
from node.app.tables.importing.record_facts import RecordReader
from node.app.tables.importing.registers import Register

_PREFERENCE: Final = {"stands": 0, "retracted": 1, "absent": 2}  # records of any other status have no row


class Pairing:
    """The best evidence comes first: the same content, then the same key or cells, and then a likeness.

    So a renumbered row keeps its record. A record outside the register is paired only with the same content or cells.
    `records` has the result, by the index of a row.
    """

    def __init__(
        self, reader: RecordReader, notes: NodeNotes, rows: ReadRows, register: Register, type_name: str | None
    ) -> None:
        self._reader, self._notes, self._members = reader, notes, {*register.members}
        self.records: dict[int, bytes] = {}
        self._taken: set[bytes] = set()
        self._by_digest: dict[bytes, list[bytes]] = {}
        self._by_key: dict[str, list[bytes]] = {}
        self._index_records()
        if not reader.rows:  # as for the first table of its type
            return
        waiting = [row for row in rows if not self._pair_at_once(row) and self._has_candidate(row)]
        waiting.sort(key=_comes_last)
        for find_candidates in (self._list_with_content, self._list_with_key):
            for row in waiting:
                self._take_first(row, find_candidates(row))
        if type_name is not None:
            self._pair_lookalikes(rows, register.expected, type_name)

    def _index_records(self) -> None:
        rows = [row for row in self._reader.rows.values() if row["status"] in _PREFERENCE]
        for row in sorted(rows, key=lambda row: (row["record"] not in self._members, _PREFERENCE[row["status"]])):
            record, is_member = row["record"], row["record"] in self._members
            for digest in self._reader.list_digests(record) if is_member or row["status"] != "absent" else ():
                self._by_digest.setdefault(digest, []).append(record)
            if is_member and row["key"]:
                self._by_key.setdefault(row["key"], []).append(record)

    def _pair_at_once(self, row: ReadRow) -> bool:
        """Pair a row of an export, and one that says just what a record of the register does."""
        if row.ids.record in self._reader.rows:
            self.records[row.index_] = row.ids.record
            self._taken.add(row.ids.record)
        elif row.checked and not _comes_last(row):
            equal = (record for record in self._list_with_content(row) if record in self._members)
            self._take_first(row, (record for record in equal if row.key in ("", self._key_of(record))))
        return row.index_ in self.records

    def _has_candidate(self, row: ReadRow) -> bool:
        return next(self._list_with_content(row), None) is not None or next(self._list_with_key(row), None) is not None

    def _list_with_content(self, row: ReadRow) -> Iterator[bytes]:
        """In another register and under another key, the same content is another row."""
        records = self._by_digest.get(row.checked.digest, []) if row.checked else []
        while records and records[0] in self._taken:
            del records[0]
        key = row.key
        return (one for one in records if not key or one in self._members or self._key_of(one) in ("", key))

    def _list_with_key(self, row: ReadRow) -> Iterator[bytes]:
        if row.key:
            return iter(self._by_key.get(row.key, ()))
        noted = (record for row_id in row.ids.noted for record in self._notes.records.get(row_id, ()))
        return filter(self._reader.stands, noted)

    def _pair_lookalikes(self, rows: ReadRows, expected: Iterable[bytes], type_name: str) -> None:
        reader, lookalikes = self._reader, Lookalikes(type_name)
        free = [one for one in expected if one not in self._taken and reader.rows[one]["status"] != "absent"]
        for record in reader.load(sorted(free), with_fields=True):
            lookalikes.add(record["record"], reader.imported_fields(record["record"]), record["key"])
        for is_strict in (True, False):
            for row in rows if lookalikes else ():
                if row.checked and row.index_ not in self.records:
                    like = lookalikes.list_like(row.checked.fields, row.key, is_strict=is_strict)
                    allowed = (
                        one for one in like if (is_strict or reader.stands(one)) and self._has_no_rival_key(row, one)
                    )
                    lookalikes.remove(self._take_first(row, allowed))

    def _has_no_rival_key(self, row: ReadRow, record: bytes) -> bool:
        return not (row.key and self._key_of(record))

    def _key_of(self, record: bytes) -> str:
        return self._reader.rows[record]["key"]

    def _take_first(self, row: ReadRow, candidates: Iterable[bytes]) -> bytes:
        """Give a row that has no record yet the first of these that it may have, and return that; b"" if none."""
        if row.index_ in self.records:
            return b""
        record = next((one for one in candidates if one not in self._taken and self._may_pair(row, one)), b"")
        if record:
            self.records[row.index_] = record
            self._taken.add(record)
        return record

    def _may_pair(self, row: ReadRow, record: bytes) -> bool:
        """Return False if a target of a wanted row would then not be wanted, although nobody has decided that."""
        reader, checked = self._reader, row.checked
        if checked is None or checked.type != "alert":
            return True
        status = reader.rows[record]["status"]
        if status != "absent" and checked.digest in reader.list_digests(record):
            return True
        if (facts := reader.facts(record)) is None:
            return False
        targets, earlier = list_targets(checked.fields), list_targets(facts.imported) | list_targets(facts.values)
        if status == "absent" and facts.target.end_cause == "cancelled":  # its row was gone, so this is a new search
            return False
        has_ended = status == "retracted" or facts.target.end_cause == "cancelled"
        return targets <= earlier if has_ended else not targets.isdisjoint(earlier)


def _comes_last(row: ReadRow) -> bool:
    """A list may have one man twice and want him now, and an export may have a seizure and its second report."""
    return row.has_ended or bool(row.unless_known)
