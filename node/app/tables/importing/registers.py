"""Recognises the register that a table continues: one of whose rows in force most come again, changed or not."""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from ledger.records.imported import generate_name, register_key
from node.api.calls.tables import ImportedRecordRow
from node.app.tables.importing.lookalikes import Lookalikes
from node.app.tables.importing.options import ImportOptions
from node.app.tables.importing.read_rows import ReadRows
from node.app.tables.importing.record_facts import RecordReader

# A larger register cannot be continued, and is not read. Cancelled alerts count towards its size, hence the margin.
_RECORDS_PER_ROW_MAX: Final = 4
_SMALL_REGISTER: Final = 50


class Overlap(NamedTuple):
    """A register of which a table has some rows, but not most."""

    name: str
    shared: int
    size: int


@dataclass(slots=True)
class Register:
    """The register that an import is an edition of."""

    name: str
    members: list[bytes] = field(default_factory=list)  # with those of unnamed registers that join it
    expected: set[bytes] = field(default_factory=set)  # the members whose rows the table should have
    overlap: Overlap | None = None
    others: Sequence[str] = ()  # the names that a person may choose instead


class _Group(NamedTuple):
    """The records of one register. `name` is "" if they need a new one."""

    name: str
    is_named: bool
    records: list[ImportedRecordRow]


def recognise_register(
    reader: RecordReader, rows: ReadRows, options: ImportOptions, returning: Collection[bytes]
) -> Register:
    """Return the register of these rows. `returning` has the records that one of them matches exactly."""
    new_name, type_name = generate_name(rows.source.file_name, rows.edition), options.type
    if type_name is None:
        return Register(options.source or new_name)
    stated = options.source or (rows.register if options.register is None else options.register)
    overview = reader.list_registers(type_name)
    reader.load([record for row in overview for record in row["records"]], with_fields=True, with_marked=rows.has_marks)
    samples = [reader.rows[record] for row in overview for record in row["records"] if record in reader.rows]
    others = [*dict.fromkeys(row["register"] for row in samples if row.get("register"))]
    if stated == "":
        return Register(new_name, others=others)

    def key_of(name: str) -> int:
        return register_key(reader.agency, type_name, name)

    sizes = Counter[int]()
    for row in overview:
        sizes[row["key"]] += row["size"]
    shared = Counter(reader.rows[record]["register"] for record in returning if reader.stands(record))
    suspects = {
        *shared,
        *(reader.rows[record]["register"] for record in _find_changed(reader, rows, samples, type_name)),
    }
    size_max = _RECORDS_PER_ROW_MAX * len(rows) + _SMALL_REGISTER
    names = {name for name in suspects if sizes[key_of(name)] <= size_max} | {*filter(None, [stated])}
    groups = _load_groups(reader, type_name, [*map(key_of, names)])
    absent = [row for group in groups for row in group.records if row["record"] not in returning]
    coming = {*returning, *_find_changed(reader, rows, absent, type_name, stated)}
    reader.load_ends([row["record"] for row in absent if row["record"] not in coming] if type_name == "alert" else [])
    continued = [part for group in groups for part in _list_continued(reader, group, coming)]
    continued.sort(key=lambda group: (not group.is_named, -len(group.records)))

    if stated:
        main = next((group for group in groups if group.name == stated), _Group(stated, is_named=True, records=[]))
        is_whole = options.whole or options.register is not None or main in continued
    elif continued:
        main, is_whole = continued[0], True
    else:
        name, count = max(shared.items(), key=lambda pair: pair[1], default=("", 0))
        return Register(new_name, overlap=Overlap(name, count, sizes[key_of(name)]) if name else None, others=others)
    joining = [row["record"] for group in continued if not group.is_named and group != main for row in group.records]
    unnamed = (reader.rows[one] for one in sorted(returning) if reader.stands(one) and not reader.rows[one]["is_named"])
    if is_whole:  # a row that came first in a supplement belongs to the larger register from now on
        joining += [row["record"] for row in unnamed if 0 < sizes[key_of(row["register"])] < len(rows)]
    own = [row["record"] for row in main.records]
    return Register(main.name or new_name, [*dict.fromkeys(own + joining)], {*own * is_whole, *joining}, others=others)


def _load_groups(reader: RecordReader, type_name: str, keys: Sequence[int]) -> list[_Group]:
    records = [record for row in reader.list_registers(type_name, keys) for record in row["records"]] if keys else []
    by_name: dict[str, list[ImportedRecordRow]] = {}
    for row in reader.load(records):
        if "register" in row and row["status"] != "undone":
            by_name.setdefault(row["register"], []).append(row)
    return [_Group(name, any(row["is_named"] for row in rows), rows) for name, rows in by_name.items()]


def _find_changed(
    reader: RecordReader,
    rows: ReadRows,
    records: Iterable[ImportedRecordRow],
    type_name: str,
    stated: str | None = None,
) -> set[bytes]:
    """Return those of the records that a row is a change of. In the `stated` register, its key alone says so."""
    standing = reader.load([row["record"] for row in records if row["status"] == "stands"], with_fields=True)
    by_key = {row["key"]: row["record"] for row in standing if row["key"] and row["register"] == stated}
    lookalikes, found = Lookalikes(type_name), set[bytes]()
    for record in standing:
        lookalikes.add(record["record"], reader.imported_fields(record["record"]), record["key"])
    for row in rows if standing else ():
        like = [by_key[row.key]] if row.key in by_key else []
        if row.checked and not like:
            like = lookalikes.list_like(row.checked.fields, row.key, is_strict=True)[:1]
        for changed in like:
            lookalikes.remove(changed)
            found.add(changed)
    return found


def _list_continued(reader: RecordReader, group: _Group, coming: Collection[bytes]) -> list[_Group]:
    """Return the register if the table continues it, or else those parts of it that have only their file in common.

    Up to 0.9.0 a table had no register, and each month's may have come in a file of the same name.
    """

    def comes_again(records: Sequence[ImportedRecordRow]) -> bool:
        in_force = [row["record"] for row in records if row["status"] == "stands" and row["record"] not in reader.ended]
        return 2 * sum(record in coming for record in in_force) > len(in_force)

    if comes_again(group.records):
        return [group]
    editions: dict[str, list[ImportedRecordRow]] = {}
    for row in group.records if not any(row["has_source"] for row in group.records) else ():
        editions.setdefault(row["edition"], []).append(row)
    return [_Group("", is_named=False, records=records) for records in editions.values() if comes_again(records)]
