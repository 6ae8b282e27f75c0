"""Turns the rows of a table into the fields of records.

The table is read twice: first for where its header is and how each column is written, then row by row, so that it may
be larger than the memory.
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
from node.text.i18n import _, spoken
from protocol.codec import Value
from protocol.schema import Schema, resolve, type_schema

_HEADER_ROWS_MAX: Final = 50  # before which the header is
WHY: Final = "hamkor: why refused"  # columns of a table of refused rows
FROM: Final = "hamkor: row"
_BITS: Final = 1 << 26  # 8 MiB; with a million rows, one in seventy is a false positive
_DAY: Final = 10  # letters of a day without an hour
_DOTTED: Final = re.compile(r"^(\d\d)\.(\d\d)\.(\d{4})(?!\d)")  # 01.02.2026 for 2026-02-01
_SECONDS: Final = re.compile(r"(?<=\d:\d\d):00$")
_ZEROS: Final = re.compile(r"(?:\.0+|(\.\d*[1-9])0+)$")  # 250.0 and 0.50
_NUMBERS: Final = ("amount", "decimal")
quoted: Final = encode_basestring  # ids are JSON as `json.dumps(…, ensure_ascii=False)` writes it, which is slower


@dataclass(slots=True)  # a frozen one takes four times as long to make
class Brought:
    """A record that a file brings. problem: why it cannot be one."""

    line: int
    cells: list[str]
    fields: dict[str, Value] = field(default_factory=dict)
    problem: str = ""
    known_as: str = ""  # its import id: a key, or its file and cells
    before: str = ""  # the import id that hamkor 0.1 gave it
    record: str = ""  # of an export: the record that it was
    type: str = ""  # and its type


@dataclass(slots=True)
class _Taken:
    """A field, the places of its columns, and how they are written."""

    source: FieldSource
    places: tuple[int, ...]
    column: Column | None = None
    many: bool = False  # a list of texts
    coded: bool = False  # which have no comma within
    beside: str = ""  # the field that keeps the words for it
    words: bool = False  # a drug, for which "unknown" is a real value
    grams: "_Taken | None" = None  # where the rest of a weight in kilograms stands
    is_copied: bool = False  # it is the text of one column, which the map does not change


class _Repeats:
    """Counts how often each row has occurred so far. Unique rows, the great majority, are not kept.

    A first pass notes the hashes of all rows. The second counts each row in turn.
    """

    def __init__(self) -> None:
        self._met = bytearray(_BITS // 8)
        self._again: set[int] = set()  # bits that several rows have
        self._count: Counter[bytes] = Counter()

    def note(self, said: Hashable) -> None:
        """Take a row into account."""
        at = hash(said) % _BITS
        if self._met[at >> 3] >> (at & 7) & 1:
            self._again.add(at)
        self._met[at >> 3] |= 1 << (at & 7)

    def begin(self) -> None:
        """Count from the first row again."""
        self._count.clear()

    def nth(self, said: Hashable, short: bytes) -> int:
        """1 for the first such row, and so on. short: its SHA-256, which is kept in its place."""
        if hash(said) % _BITS not in self._again:
            return 1
        self._count[short] += 1
        return self._count[short]


def as_saved_again(cell: str) -> str:
    """Normalise a cell, so that a row is still recognised after a spreadsheet has saved it again."""
    if not cell[:1].isdigit():
        return cell
    if cell[2:3] == "." and (day := _DOTTED.match(cell)):
        cell = f"{day[3]}-{day[2]}-{day[1]}{cell[_DAY:]}"
    cell = cell.replace(",", ".")
    if not cell.endswith(("0", "0\n")):
        return cell
    return _ZEROS.sub(r"\1", _SECONDS.sub("", cell) if ":" in cell else cell)


def same_name(name: str) -> str:
    """A column's name as it is compared."""
    return " ".join(cleaned(name).casefold().split())


class Table:
    """A sheet with its column map. rows: their number, without the header."""

    def __init__(self, sheet: Sheet, found: Map, type_name: str, *, by_0_1: bool = False) -> None:
        """Look through the whole table. by_0_1: a map as 0.1 took it, whose rows it may have imported.

        Raises UsageError on a column that is missing, or there twice, and on rows that run into each other.
        """
        self.sheet, self.map, self.type = sheet, found, type_name
        self._by_0_1 = by_0_1
        self.header, self.names = self._header()
        self._fields = [self._field_plan(source) for source in found.sources]
        self._former = {f"{quoted(one.source.field)}: ": one for one in sorted(self._fields, key=_field_name)}
        self._read = [*self._fields, *(taken.grams for taken in self._fields if taken.grams)]
        self._width = 1 + max((at for taken in self._fields for at in taken.places), default=0)
        self._key = self._place(found.option("key")) if found.option("key") else None
        self._group = self._place(found.option("group")) if found.option("group") else None
        self._from = self._column_index(FROM)
        self._repeats, self._repeats_then = _Repeats(), _Repeats()
        self.rows, self.total = 0, 0  # total: the line of one that adds up the others, left out
        self._blank = {at for at, name in enumerate(self.names) if not name.strip()}
        columns = [(taken.places[0], taken.column) for taken in self._read if taken.column is not None]
        last: Row | None = None
        for row in self._below():
            self.rows += 1
            last = row
            if self._blank:
                self._blank = {at for at in self._blank if not self._cell(row, at)}
            self._repeats.note(self._row_text(row))
            if by_0_1:
                self._repeats_then.note(self._former_texts(row))
            for at, column in columns:
                if not is_empty(text := self._cell(row, at)):
                    column.see(text)
        if last is not None and is_total(last.cells, len(self.names)):
            self.total, self.rows = last.line, self.rows - 1

    # -- shape ------------------------------------------------------------------------------------

    def with_map(self, other: Map) -> "Table":
        """The same table under another map."""
        return self if other == self.map else Table(self.sheet, other, self.type, by_0_1=self._by_0_1)

    def place_of(self, field_name: str) -> int | None:
        """The column from which a field is read; None if there is none."""
        places = [at for taken in self._fields if taken.source.field == field_name for at in taken.places]
        return next((at for at in places if at < len(self.names)), None)

    def unread(self) -> list[int]:
        """The columns under a header that the map neither reads nor ignores."""
        read = {self._key, self._group, *(at for taken in self._read for at in taken.places)}
        ignored = {same_name(str(name)) for name in self.map.options.get("ignore", ())}
        return [
            at
            for at, name in enumerate(self.names)
            if self.header and at not in read and ignored.isdisjoint((f"#{at + 1}", same_name(name)))
        ]

    def column(self, at: int) -> Iterator[str]:
        """The cells of a column. Cost: reads the table once more, unless the column is nameless and empty."""
        if at not in self._blank:
            yield from (self._cell(row, at) for row in self._below() if row.line != self.total)

    def _header(self) -> tuple[int, list[str]]:
        """(line, names) of the header: the first row that has all columns of the map; line 0: there is none."""
        first = list(islice(self.sheet.rows(), _HEADER_ROWS_MAX))
        if self.map.options.get("header") is False:
            return 0, [""] * max((len(row.cells) for row in first), default=0)
        wanted = {same_name(name) for name in self.map.wanted() if not name.startswith("#")}
        found = max(first, key=lambda row: len(wanted & set(map(same_name, row.cells))), default=Row(0, []))
        missing = [name for name in self.map.wanted() if same_name(name) in wanted - set(map(same_name, found.cells))]
        if missing:
            full = max(first, key=lambda row: sum(1 for cell in row.cells if cell.strip()), default=found)
            raise UsageError(
                "{file} has no column {missing}; its columns are {columns}",
                file=self.sheet.name,
                missing=", ".join(sorted(missing)),
                columns=", ".join(map(cleaned, full.cells)),
            )
        return found.line, found.cells

    def _column_index(self, name: str) -> int | None:
        return next((at for at, one in enumerate(self.names) if same_name(one) == same_name(name)), None)

    def _place(self, name: str) -> int:
        """The index of a column. Raises UsageError if the name is missing or ambiguous."""
        if re.fullmatch(r"#\d{1,4}", name):
            return int(name[1:]) - 1
        places = [at for at, one in enumerate(self.names) if same_name(one) == same_name(name)]
        if len(places) > 1:
            raise UsageError(
                "{file} has {count} columns {name}; say which by its place: {places}",
                file=self.sheet.name,
                count=len(places),
                name=name,
                places=", ".join(f'"#{at + 1}"' for at in places),
            )
        return places[0]

    def _field_plan(self, source: FieldSource) -> _Taken:
        """A field's columns, and its properties in the type."""
        places = tuple(self._place(name) for name in source.columns)
        schema: Schema = schema_of(self.type, source.field) or {}
        full = resolve(schema)
        items: Schema = full.get("items", {}) if full.get("type") == "array" else {}
        kind = str(schema.get("$ref", "")).rpartition("/")[2]
        dated = full.get("format") == "date-time" or kind == "date"
        column = None
        if len(places) == 1 and not source.values and (dated or kind in _NUMBERS):
            said = self.map.option("dates" if dated else "decimal")
            column = Column(source.columns[0], "date" if dated else "number", said)
        coded = str(items.get("$ref", "")).rpartition("/")[2] not in ("", "text")
        many = bool(items) and resolve(items).get("type") == "string"
        coding = dated or bool(source.values)
        head, mark, rest = source.field.partition("[")
        beside = head + AS_WRITTEN if len(places) == 1 and coding else ""
        beside = beside + mark + rest if beside in type_schema(self.type)["properties"] else ""
        grams = self._field_plan(FieldSource(source.field, (source.grams,))) if source.grams else None
        is_copied = len(places) == 1 and not source.values and not source.default
        return _Taken(source, places, column, many, coded, beside, full.get("words") == "substance", grams, is_copied)

    def _below(self) -> Iterator[Row]:
        """The rows under the header; a header that comes again on a new page is left out."""
        names = [same_name(name) for name in self.names]
        for row in self.sheet.rows():
            again = len(row.cells) == len(names) and all(map(eq, map(same_name, row.cells), names))
            if row.line > self.header and not (self.header and again):
                yield row

    # -- content ----------------------------------------------------------------------------------

    def __iter__(self) -> Iterator[Brought]:
        """Each record of the table. Those of a group come when the next one begins."""
        self._repeats.begin()
        self._repeats_then.begin()
        held: Brought | None = None
        group = ""
        for row in self._below():
            if row.line == self.total:
                continue
            if self._group is None:
                yield self._record_of(row, self._known_as(row))
                continue
            name = self._cell(row, self._group)
            if held is not None and name in ("", group):
                held = _merge_group(held, self._record_of(row, held.known_as))
                continue
            if held is not None:
                yield held
            held, group = self._record_of(row, self._known_as(row)), name
        if held is not None:
            yield held

    def _cell(self, row: Row, at: int) -> str:
        return cleaned(row.cells[at]) if at < len(row.cells) else ""

    def _record_of(self, row: Row, known_as: str) -> Brought:
        if not known_as:
            message = _("{key} is the key of another row above; a key names one record")
            return Brought(row.line, row.cells, problem=message.format(key=self._cell(row, self._key or 0)))
        if row.problem:
            return Brought(row.line, row.cells, problem=row.problem, known_as=known_as)
        if any(map(str.strip, row.cells[len(self.names) :])):
            message = _(
                "it has {count} cells and the header {columns}; put a text with a separator in it in quotation marks"
            )
            count = message.format(count=len(row.cells), columns=len(self.names))
            return Brought(row.line, row.cells, problem=count, known_as=known_as)
        fields: dict[str, Value] = {}
        try:
            for taken in self._fields:
                if taken.grams is not None:
                    if weight := _kilograms(self._value(taken, row), self._value(taken.grams, row)):
                        put_field(fields, taken.source.field, weight)
                elif value := self._value(taken, row):
                    put_field(fields, taken.source.field, value)
                    if taken.beside and (said := self._original_text(taken, row, value)):
                        put_field(fields, taken.beside, said)
        except UsageError as error:
            return Brought(row.line, row.cells, problem=spoken(error.told), known_as=known_as)
        return Brought(row.line, row.cells, fields, known_as=known_as, before=self._then(row))

    def _original_text(self, taken: _Taken, row: Row, value: Value) -> str:
        """The cell's original text if a code or a day replaced it; else ""."""
        said = self._cell(row, taken.places[0])
        if taken.column is not None:
            return said if said != value and (len(str(value)) <= _DAY or taken.column.is_span(said)) else ""
        return said if said in taken.source.values and said != value else ""

    def _value(self, taken: _Taken, row: Row) -> Value:
        """A row's value for a field; empty if it has none."""
        source = taken.source
        if taken.is_copied:
            text, is_given = self._cell(row, taken.places[0]), True
            if _says_nothing(text, taken):
                return ""
        else:
            texts = [self._cell(row, at) for at in taken.places]
            given = [text if text in source.values or not _says_nothing(text, taken) else "" for text in texts]
            text, is_given = source.of(given), any(given)
        if taken.column is not None and text and is_given:
            return taken.column.read(text)
        if taken.many and text:
            parts = _splitter(source.split or (",;" if taken.coded else ";")).split(text)
            return [part for part in map(str.strip, parts) if not is_empty(part)]
        return text

    def _row_text(self, row: Row) -> bytes:
        """What identifies a row in its file: its key, or else all its cells."""
        key = self._cell(row, self._key) if self._key is not None else ""
        said = key or "\x1f".join(["", *map(as_saved_again, row.cells)])
        return said.encode("utf-8", "replace")

    def _known_as(self, row: Row) -> str:
        """The id by which a later import recognises this row's record; "" if an earlier row has the same key."""
        if self._from is not None and (named := self._cell(row, self._from)):
            return named  # it was refused before, and is mended now
        text = self._row_text(row)
        said = sha256(text).digest()
        nth = self._repeats.nth(text, said)
        if self._key is not None and (key := self._cell(row, self._key)):
            name = same_name(self.names[self._key]) if self._key < len(self.names) else ""
            return f'["key", {quoted(name)}, {quoted(key)}]' if nth == 1 else ""
        return f'["row", {quoted(self.sheet.name)}, "{said.hex()[:32]}", {nth}]'

    def _former_texts(self, row: Row) -> tuple[str, ...]:
        """What identified a row in version 0.1: the texts of the mapped fields, in the order of their names."""
        cells = [*map(str.strip, row.cells), *[""] * (self._width - len(row.cells))]
        return tuple(
            [
                cells[taken.places[0]] if taken.is_copied else taken.source.of([cells[at] for at in taken.places])
                for taken in self._former.values()
            ]
        )

    def _then(self, row: Row) -> str:
        """The import id that 0.1 gave to this row with this map."""
        if not self._by_0_1:
            return ""
        texts = self._former_texts(row)
        fields = ", ".join(map(add, self._former, map(quoted, texts)))
        said = sha256(f"[{quoted(self.type)}, {{{fields}}}]\n".encode())
        said.update(b"%d" % self._repeats_then.nth(texts, said.digest()))
        return said.hexdigest()[:32]


def _field_name(taken: _Taken) -> str:
    return taken.source.field


@cache
def _splitter(marks: str) -> re.Pattern[str]:
    return re.compile(f"[{re.escape(marks)}\n]")


def _kilograms(kilograms: Value, grams: Value) -> str:
    """A weight from two columns: 2 and 350, one of them, or the same twice, as 2.35 and 2350. Raises UsageError."""
    if not grams:
        return str(kilograms)
    whole, rest = decimal(kilograms or 0), decimal(grams)
    if whole is not None and rest is not None and min(whole, rest) >= 0:
        if rest in (0, whole * 1000):
            return f"{whole:f}"
        if not whole or (whole == int(whole) and rest < 1000):
            return f"{whole + rest.scaleb(-3):f}"
    raise UsageError(
        "{kilograms} kg and {grams} g are not one weight; write it in one column", kilograms=kilograms or 0, grams=grams
    )


def _says_nothing(text: str, taken: _Taken) -> bool:
    """Whether a cell is a placeholder for no value. For a drug, "unknown" is a real value."""
    return text in ("", "-", "—", "–", "?") if taken.words else is_empty(text)


def _merge_group(first: Brought, more: Brought) -> Brought:
    """A record with the items of another row of its group."""
    if first.problem or more.problem:
        return Brought(first.line, first.cells, problem=first.problem or more.problem, known_as=first.known_as)
    fields = dict(first.fields)
    for name, value in more.fields.items():
        listed = fields.get(name)
        if isinstance(value, list) and isinstance(listed, list):
            fields[name] = listed + [one for one in value if isinstance(one, dict) or one not in listed]
        elif name not in fields:
            fields[name] = value
    return Brought(first.line, first.cells, fields, known_as=first.known_as)
