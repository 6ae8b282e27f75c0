"""Turns the rows of a table into the fields of records.

The table is read twice, so that it may be larger than memory: first to find its header and the format of each column,
then to convert it row by row.
"""

import re
from collections import Counter
from collections.abc import Hashable, Iterator
from dataclasses import dataclass, field
from functools import cache
from hashlib import sha256
from itertools import islice
from json.encoder import encode_basestring
from operator import add, eq
from typing import Final

from keys.errors import UsageError
from ledger.records.field_values import decimal
from node.app.forms.fields import put_field
from node.app.forms.normalize import AS_WRITTEN
from node.app.tables.column_formats import Column, cleaned, is_empty, is_total
from node.app.tables.column_maps import FieldSource, Map, schema_of
from node.app.tables.sheet import Row, Sheet
from node.text.i18n import _, translate
from protocol.codec import Value
from protocol.schema import Schema, resolve, type_schema

_HEADER_ROWS_MAX: Final = 50  # the header is looked for among this many rows
WHY: Final = "hamkor: why refused"  # columns of a table of refused rows
FROM: Final = "hamkor: row"
_FILTER_BITS: Final = 1 << 26  # 8 MiB; with a million rows, one in seventy is a false positive
_DATE_CHARS: Final = 10  # of a date without a time
_DOTTED: Final = re.compile(r"^(\d\d)\.(\d\d)\.(\d{4})(?!\d)")  # 01.02.2026 for 2026-02-01
_SECONDS: Final = re.compile(r"(?<=\d:\d\d):00$")
_ZEROS: Final = re.compile(r"(?:\.0+|(\.\d*[1-9])0+)$")  # 250.0 and 0.50
_NUMBERS: Final = ("amount", "decimal")
quoted: Final = encode_basestring  # a faster `json.dumps(text, ensure_ascii=False)`, for building ids


@dataclass(slots=True)  # a frozen one takes four times as long to create
class ImportedRow:
    """A row of an imported file, with its record's fields. `problem` says why it cannot become a record."""

    line: int
    cells: list[str]
    fields: dict[str, Value] = field(default_factory=dict)
    problem: str = ""
    known_as: str = ""  # what identifies the row: its key, or its file and cells
    before: str = ""  # the import id that hamkor 0.1 gave it
    record: str = ""  # for a row of an export: the id of its record
    type: str = ""  # and that record's type


@dataclass(slots=True)
class _FieldPlan:
    """How to read one field: the indexes of its columns, and their format."""

    source: FieldSource
    indexes: tuple[int, ...]
    column: Column | None = None
    is_list: bool = False  # the field is a list of texts
    has_codes: bool = False  # those texts contain no commas, so a comma separates them
    original_field: str = ""  # the field that keeps the cell's original text
    is_substance: bool = False  # it names a drug, for which "unknown" is a real value
    grams: "_FieldPlan | None" = None  # the column with the grams of a weight in kilograms
    is_copied: bool = False  # it is the text of one column, which the map does not change


class _RepeatCounter:
    """Counts how often each row has occurred so far. Unique rows, the great majority, are not kept.

    A first pass notes the hashes of all rows. The second counts each row in turn.
    """

    def __init__(self) -> None:
        self._seen_bits = bytearray(_FILTER_BITS // 8)
        self._repeated_bits: set[int] = set()  # bits that several rows have
        self._count: Counter[bytes] = Counter()

    def note(self, identity: Hashable) -> None:
        """Note a row in the first pass."""
        bit = hash(identity) % _FILTER_BITS
        if self._seen_bits[bit >> 3] >> (bit & 7) & 1:
            self._repeated_bits.add(bit)
        self._seen_bits[bit >> 3] |= 1 << (bit & 7)

    def begin(self) -> None:
        """Start the second pass, or start it again."""
        self._count.clear()

    def nth(self, identity: Hashable, digest: bytes) -> int:
        """Return 1 for the first occurrence of a row, 2 for the second, and so on.

        Only its SHA-256, `digest`, is kept.
        """
        if hash(identity) % _FILTER_BITS not in self._repeated_bits:
            return 1
        self._count[digest] += 1
        return self._count[digest]


def as_saved_again(cell: str) -> str:
    """Normalise a cell, so that a row is still recognised after a spreadsheet has saved it again."""
    if not cell[:1].isdigit():
        return cell
    if cell[2:3] == "." and (day := _DOTTED.match(cell)):
        cell = f"{day[3]}-{day[2]}-{day[1]}{cell[_DATE_CHARS:]}"
    cell = cell.replace(",", ".")
    if not cell.endswith(("0", "0\n")):
        return cell
    return _ZEROS.sub(r"\1", _SECONDS.sub("", cell) if ":" in cell else cell)


def same_name(name: str) -> str:
    """Normalise a column's name for comparison."""
    return " ".join(cleaned(name).casefold().split())


class Table:
    """A sheet with its column map. `rows` is the number of its rows, without the header and any total."""

    def __init__(self, sheet: Sheet, found: Map, type_name: str, *, by_0_1: bool = False) -> None:
        """Scan the whole table. With `by_0_1`, each row also gets the import id that version 0.1 would have given it.

        Raises UsageError if a column is missing or ambiguous, or if rows run into each other.
        """
        self.sheet, self.map, self.type = sheet, found, type_name
        self._by_0_1 = by_0_1
        self.header, self.names = self._find_header()
        self._plans = [self._field_plan(source) for source in found.sources]
        self._plans_0_1 = {f"{quoted(plan.source.field)}: ": plan for plan in sorted(self._plans, key=_field_name)}
        self._all_plans = [*self._plans, *(plan.grams for plan in self._plans if plan.grams)]
        self._width = 1 + max((index for plan in self._plans for index in plan.indexes), default=0)
        self._key_column = self._required_column(found.option("key")) if found.option("key") else None
        self._group_column = self._required_column(found.option("group")) if found.option("group") else None
        self._row_id_column = self._column_index(FROM)
        self._repeats, self._repeats_0_1 = _RepeatCounter(), _RepeatCounter()
        self.rows = 0
        self.total = 0  # the line of a row of totals, which is skipped
        self._blank_columns = {index for index, name in enumerate(self.names) if not name.strip()}
        self._scan()

    def _scan(self) -> None:
        """Read all rows once, to count them and to find repeated rows, blank columns and each column's format."""
        columns = [(plan.indexes[0], plan.column) for plan in self._all_plans if plan.column is not None]
        last: Row | None = None
        for row in self._data_rows():
            self.rows += 1
            last = row
            if self._blank_columns:
                self._blank_columns = {index for index in self._blank_columns if not self._cell(row, index)}
            self._repeats.note(self._row_identity(row))
            if self._by_0_1:
                self._repeats_0_1.note(self._texts_0_1(row))
            for index, column in columns:
                if not is_empty(text := self._cell(row, index)):
                    column.see(text)
        if last is not None and is_total(last.cells, len(self.names)):
            self.total, self.rows = last.line, self.rows - 1

    # -- shape ------------------------------------------------------------------------------------

    def with_map(self, other: Map) -> "Table":
        """Return this table with another map. Cost: scans the table again, unless the map is equal."""
        return self if other == self.map else Table(self.sheet, other, self.type, by_0_1=self._by_0_1)

    def place_of(self, field_name: str) -> int | None:
        """Return the index of the column from which a field is read, or None."""
        indexes = [index for plan in self._plans if plan.source.field == field_name for index in plan.indexes]
        return next((index for index in indexes if index < len(self.names)), None)

    def unread(self) -> list[int]:
        """Return the indexes of the columns that the map neither reads nor ignores; [] if the table has no header."""
        read_columns = {
            self._key_column,
            self._group_column,
            *(index for plan in self._all_plans for index in plan.indexes),
        }
        ignored = {same_name(str(name)) for name in self.map.options.get("ignore", ())}
        return [
            index
            for index, name in enumerate(self.names)
            if self.header and index not in read_columns and ignored.isdisjoint((f"#{index + 1}", same_name(name)))
        ]

    def column(self, index: int) -> Iterator[str]:
        """Yield the cells of a column. Cost: reads the table once more, unless the column is nameless and empty."""
        if index not in self._blank_columns:
            yield from (self._cell(row, index) for row in self._data_rows() if row.line != self.total)

    def _find_header(self) -> tuple[int, list[str]]:
        """Return the line and the names of the header: the first row that has all columns of the map.

        The line is 0 if the map says that there is no header. Raises UsageError if a column is missing.
        """
        first_rows = list(islice(self.sheet.rows(), _HEADER_ROWS_MAX))
        if self.map.options.get("header") is False:
            return 0, [""] * max((len(row.cells) for row in first_rows), default=0)
        wanted = {same_name(name) for name in self.map.wanted() if not name.startswith("#")}
        header = max(first_rows, key=lambda row: len(wanted & set(map(same_name, row.cells))), default=Row(0, []))
        missing = [name for name in self.map.wanted() if same_name(name) in wanted - set(map(same_name, header.cells))]
        if missing:
            fullest = max(first_rows, key=lambda row: sum(1 for cell in row.cells if cell.strip()), default=header)
            raise UsageError(
                "{file} has no column {missing}; its columns are {columns}",
                file=self.sheet.name,
                missing=", ".join(sorted(missing)),
                columns=", ".join(map(cleaned, fullest.cells)),
            )
        return header.line, header.cells

    def _column_index(self, name: str) -> int | None:
        return next((index for index, column in enumerate(self.names) if same_name(column) == same_name(name)), None)

    def _required_column(self, name: str) -> int:
        """Return the index of a column that is given by name or as "#3".

        Raises UsageError if several have that name.
        """
        if re.fullmatch(r"#\d{1,4}", name):
            return int(name[1:]) - 1
        indexes = [index for index, column in enumerate(self.names) if same_name(column) == same_name(name)]
        if len(indexes) > 1:
            raise UsageError(
                "{file} has {count} columns {name}; say which by its place: {places}",
                file=self.sheet.name,
                count=len(indexes),
                name=name,
                places=", ".join(f'"#{index + 1}"' for index in indexes),
            )
        return indexes[0]

    def _field_plan(self, source: FieldSource) -> _FieldPlan:
        """Work out how to read a field, from its source in the map and its schema."""
        indexes = tuple(self._required_column(name) for name in source.columns)
        schema: Schema = schema_of(self.type, source.field) or {}
        resolved = resolve(schema)
        items: Schema = resolved.get("items", {}) if resolved.get("type") == "array" else {}
        kind = str(schema.get("$ref", "")).rpartition("/")[2]
        is_date = resolved.get("format") == "date-time" or kind == "date"
        column = None
        if len(indexes) == 1 and not source.values and (is_date or kind in _NUMBERS):
            map_format = self.map.option("dates" if is_date else "decimal")
            column = Column(source.columns[0], "date" if is_date else "number", map_format)
        coded = str(items.get("$ref", "")).rpartition("/")[2] not in ("", "text")
        many = bool(items) and resolve(items).get("type") == "string"
        is_converted = is_date or bool(source.values)
        head, bracket, rest = source.field.partition("[")
        original_field = head + AS_WRITTEN if len(indexes) == 1 and is_converted else ""
        original_field = (
            original_field + bracket + rest if original_field in type_schema(self.type)["properties"] else ""
        )
        grams = self._field_plan(FieldSource(source.field, (source.grams,))) if source.grams else None
        is_copied = len(indexes) == 1 and not source.values and not source.default
        return _FieldPlan(
            source, indexes, column, many, coded, original_field, resolved.get("words") == "substance", grams, is_copied
        )

    def _data_rows(self) -> Iterator[Row]:
        """Yield the rows under the header, except those that repeat it on a new page."""
        names = [same_name(name) for name in self.names]
        for row in self.sheet.rows():
            repeats_header = len(row.cells) == len(names) and all(map(eq, map(same_name, row.cells), names))
            if row.line > self.header and not (self.header and repeats_header):
                yield row

    # -- content ----------------------------------------------------------------------------------

    def __iter__(self) -> Iterator[ImportedRow]:
        """Yield each record of the table. Rows of one group are merged, and yielded when the next group begins."""
        self._repeats.begin()
        self._repeats_0_1.begin()
        pending: ImportedRow | None = None
        group = ""
        for row in self._data_rows():
            if row.line == self.total:
                continue
            if self._group_column is None:
                yield self._record_of(row, self._row_id(row))
                continue
            name = self._cell(row, self._group_column)
            if pending is not None and name in ("", group):
                pending = _merge_group(pending, self._record_of(row, pending.known_as))
                continue
            if pending is not None:
                yield pending
            pending, group = self._record_of(row, self._row_id(row)), name
        if pending is not None:
            yield pending

    def _cell(self, row: Row, index: int) -> str:
        return cleaned(row.cells[index]) if index < len(row.cells) else ""

    def _record_of(self, row: Row, known_as: str) -> ImportedRow:
        """Convert a row to its fields, or to the reason why it has none. `known_as` is the result of `_row_id`."""
        if not known_as:
            message = _("{key} is the key of another row above; a key names one record")
            return ImportedRow(row.line, row.cells, problem=message.format(key=self._cell(row, self._key_column or 0)))
        if row.problem:
            return ImportedRow(row.line, row.cells, problem=row.problem, known_as=known_as)
        if any(map(str.strip, row.cells[len(self.names) :])):
            message = _(
                "it has {count} cells and the header {columns}; put a text with a separator in it in quotation marks"
            )
            problem = message.format(count=len(row.cells), columns=len(self.names))
            return ImportedRow(row.line, row.cells, problem=problem, known_as=known_as)
        fields: dict[str, Value] = {}
        try:
            for plan in self._plans:
                if plan.grams is not None:
                    if weight := _combine_weight(self._field_value(plan, row), self._field_value(plan.grams, row)):
                        put_field(fields, plan.source.field, weight)
                elif value := self._field_value(plan, row):
                    put_field(fields, plan.source.field, value)
                    if plan.original_field and (original := self._original_text(plan, row, value)):
                        put_field(fields, plan.original_field, original)
        except UsageError as error:
            return ImportedRow(row.line, row.cells, problem=translate(error.told), known_as=known_as)
        return ImportedRow(row.line, row.cells, fields, known_as=known_as, before=self._import_id_0_1(row))

    def _original_text(self, plan: _FieldPlan, row: Row, value: Value) -> str:
        """Return the cell's original text if a code or a date replaced it; otherwise ""."""
        original = self._cell(row, plan.indexes[0])
        if plan.column is not None:
            return (
                original
                if original != value and (len(str(value)) <= _DATE_CHARS or plan.column.is_span(original))
                else ""
            )
        return original if original in plan.source.values and original != value else ""

    def _field_value(self, plan: _FieldPlan, row: Row) -> Value:
        """Return a row's value for a field; "" if it has none."""
        source = plan.source
        if plan.is_copied:
            text, has_value = self._cell(row, plan.indexes[0]), True
            if _is_placeholder(text, plan):
                return ""
        else:
            texts = [self._cell(row, index) for index in plan.indexes]
            values = [text if text in source.values or not _is_placeholder(text, plan) else "" for text in texts]
            text, has_value = source.of(values), any(values)
        if plan.column is not None and text and has_value:
            return plan.column.read(text)
        if plan.is_list and text:
            parts = _splitter(source.split or (",;" if plan.has_codes else ";")).split(text)
            return [part for part in map(str.strip, parts) if not is_empty(part)]
        return text

    def _row_identity(self, row: Row) -> bytes:
        """Return what identifies a row in its file: its key, or else all its cells."""
        key = self._cell(row, self._key_column) if self._key_column is not None else ""
        identity = key or "\x1f".join(["", *map(as_saved_again, row.cells)])
        return identity.encode("utf-8", "replace")

    def _row_id(self, row: Row) -> str:
        """Return the id by which a later import recognises this row; "" if an earlier row has the same key."""
        if self._row_id_column is not None and (earlier_id := self._cell(row, self._row_id_column)):
            return earlier_id  # it was refused earlier, and has been fixed
        identity = self._row_identity(row)
        digest = sha256(identity).digest()
        nth = self._repeats.nth(identity, digest)
        if self._key_column is not None and (key := self._cell(row, self._key_column)):
            name = same_name(self.names[self._key_column]) if self._key_column < len(self.names) else ""
            return f'["key", {quoted(name)}, {quoted(key)}]' if nth == 1 else ""
        return f'["row", {quoted(self.sheet.name)}, "{digest.hex()[:32]}", {nth}]'

    def _texts_0_1(self, row: Row) -> tuple[str, ...]:
        """Return what identified a row in version 0.1: the texts of the mapped fields, in the order of their names."""
        cells = [*map(str.strip, row.cells), *[""] * (self._width - len(row.cells))]
        return tuple(
            [
                cells[plan.indexes[0]] if plan.is_copied else plan.source.of([cells[index] for index in plan.indexes])
                for plan in self._plans_0_1.values()
            ]
        )

    def _import_id_0_1(self, row: Row) -> str:
        """Return the import id that version 0.1 gave this row with this map; "" if that is not needed."""
        if not self._by_0_1:
            return ""
        texts = self._texts_0_1(row)
        fields = ", ".join(map(add, self._plans_0_1, map(quoted, texts)))
        hasher = sha256(f"[{quoted(self.type)}, {{{fields}}}]\n".encode())
        hasher.update(b"%d" % self._repeats_0_1.nth(texts, hasher.digest()))
        return hasher.hexdigest()[:32]


def _field_name(plan: _FieldPlan) -> str:
    return plan.source.field


@cache
def _splitter(separators: str) -> re.Pattern[str]:
    return re.compile(f"[{re.escape(separators)}\n]")


def _combine_weight(kilograms: Value, grams: Value) -> str:
    """Return a weight in kilograms from two columns. Raises UsageError if they do not form one weight.

    They may hold its two parts (2 and 350), only one of them, or the same weight twice (2.35 and 2350).
    """
    if not grams:
        return str(kilograms)
    kg, g = decimal(kilograms or 0), decimal(grams)
    if kg is not None and g is not None and min(kg, g) >= 0:
        if g in (0, kg * 1000):
            return f"{kg:f}"
        if not kg or (kg == int(kg) and g < 1000):
            return f"{kg + g.scaleb(-3):f}"
    raise UsageError(
        "{kilograms} kg and {grams} g are not one weight; write it in one column", kilograms=kilograms or 0, grams=grams
    )


def _is_placeholder(text: str, plan: _FieldPlan) -> bool:
    """Return whether a cell is a placeholder for no value. For a drug, "unknown" is a real value."""
    return text in ("", "-", "—", "–", "?") if plan.is_substance else is_empty(text)


def _merge_group(first: ImportedRow, later: ImportedRow) -> ImportedRow:
    """Merge a later row of a group into its first: lists are extended, and missing fields are filled in."""
    if first.problem or later.problem:
        return ImportedRow(first.line, first.cells, problem=first.problem or later.problem, known_as=first.known_as)
    fields = dict(first.fields)
    for name, value in later.fields.items():
        earlier_value = fields.get(name)
        if isinstance(value, list) and isinstance(earlier_value, list):
            fields[name] = earlier_value + [
                element for element in value if isinstance(element, dict) or element not in earlier_value
            ]
        elif name not in fields:
            fields[name] = value
    return ImportedRow(first.line, first.cells, fields, known_as=first.known_as)
