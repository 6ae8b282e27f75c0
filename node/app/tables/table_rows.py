"""Turns the rows of a table into the fields of records.

A large table is read twice, so that it may be larger than memory: first to find its header and the format of each
column, then to convert it row by row.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import islice
from operator import eq
from typing import Final

from keys.errors import UsageError
from ledger.records.field_values import decimal
from node.app.tables.column_formats import cleaned, is_empty, is_total
from node.app.tables.column_maps import Map, position_of
from node.app.tables.rows.row_fields import FieldPlan, cell_at, plan_field, read_fields
from node.app.tables.rows.row_ids import COUNTED_ROWS_MAX, FirstVersionIds, RowIds
from node.app.tables.rows.row_regions import RegionFinder
from node.app.tables.rows.shown_cells import ShownRow, shown_rows
from node.app.tables.sheet import Row, Sheet
from node.text.i18n import _, translate
from node.text.labels import label
from protocol.codec import Value
from protocol.schema import type_schema

_HEADER_ROWS_MAX: Final = 50  # the header is looked for among this many rows
_HEADER_CHARS_MAX: Final = 40  # in a message
_GROUP_ELEMENTS_MAX: Final = 200  # in one list of a record that is made of several rows
_KEPT_CELLS_MAX: Final = 300_000  # about 30 MB
_KEPT_FILE_BYTES_MAX: Final = 8 << 20
WHY: Final = "hamkor: why refused"  # columns of a table of refused rows
FROM: Final = "hamkor: row"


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
    key: str = ""  # the text in the map's key column
    is_hidden: bool = False  # the sheet hides it, so it is left out
    unless_known: str = ""  # why it is refused if it was not imported before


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
        self.layout = sheet.layout()
        self.header, self.names = self._find_header()
        self._indexes_by_name: dict[str, list[int]] = {}
        for index, name in enumerate(self.names):
            self._indexes_by_name.setdefault(same_name(name), []).append(index)
        self.plans = [plan_field(source, type_name, found, self.index_of) for source in found.sources]
        self._all_plans = [*self.plans, *(plan.grams for plan in self.plans if plan.grams)]
        self._key_column, self._group_column, self._country_column = (
            self.index_of(found.option(name)) if found.option(name) else None for name in ("key", "group", "country")
        )
        self._row_id_column = self._indexes_by_name.get(FROM, [None])[0]
        key_name = "" if self._key_column is None else same_name(cell_at(self.names, self._key_column))
        self._ids = RowIds(sheet.name, self._key_column, key_name)
        self._ids_0_1 = FirstVersionIds(type_name, self.plans) if by_0_1 else None
        self.regions = RegionFinder(found) if type_name == "seizure" else None
        self._has_drug_columns = any(plan.kind == "substance" and not plan.indexes for plan in self.plans)
        self.hidden_lines = set() if found.options.get("hidden") else self.layout.hidden_lines
        self.rows = 0
        self.total = 0  # the line of a row of totals, which is skipped
        self._kept_rows: list[Row] | None = None  # those of a small table, which then need not be read again
        self._scan()

    def _scan(self) -> None:
        """Read all rows once, to count them and to find repeated rows and each column's format."""
        columns = [(plan.indexes[0], plan.column) for plan in self._all_plans if plan.column is not None]
        last: Row | None = None
        kept_rows, room = [], _KEPT_CELLS_MAX if self.sheet.path.stat().st_size <= _KEPT_FILE_BYTES_MAX else -1
        for row in self._data_rows():
            self.rows += 1
            last = row
            if self.rows > COUNTED_ROWS_MAX:
                self._ids.note(row.cells)
                if self._ids_0_1 is not None:
                    self._ids_0_1.note(row.cells)
            room -= len(row.cells)
            if room >= 0:
                kept_rows.append(row)
            for index, column in columns if row.line not in self.hidden_lines else ():
                if not is_empty(text := cell_at(row.cells, index)):
                    column.see(text)
        self._kept_rows = kept_rows if room >= 0 else None
        if last is not None and is_total(last.cells, len(self.names)):
            self.total, self.rows = last.line, self.rows - 1

    # -- shape ------------------------------------------------------------------------------------

    def with_map(self, other: Map) -> "Table":
        """Return this table with another map. Cost: scans the table again, unless the map is equal."""
        return self if other == self.map else Table(self.sheet, other, self.type, by_0_1=self._ids_0_1 is not None)

    def place_of(self, field_name: str) -> int | None:
        """Return the index of the column from which a field is read, or None."""
        indexes = [index for plan in self.plans if plan.source.field == field_name for index in plan.indexes]
        return next((index for index in indexes if index < len(self.names)), None)

    def columns_by_field(self) -> dict[str, list[str]]:
        """Return the headers of the columns from which each field is read. A column without one is given as "#3"."""
        columns: dict[str, list[str]] = {}
        for plan in self._all_plans:
            headers = (cell_at(self.names, index)[:_HEADER_CHARS_MAX] or f"#{index + 1}" for index in plan.indexes)
            columns.setdefault(plan.source.field, []).extend(headers)
        return columns

    def read_columns(self) -> set[int]:
        """Return the indexes of the columns that the map reads."""
        special = {self._key_column, self._group_column, self._country_column, self._row_id_column}
        return {index for plan in self._all_plans for index in plan.indexes} | {i for i in special if i is not None}

    def unread(self) -> list[int]:
        """Return the indexes of the columns that the map neither reads nor ignores; [] if the table has no header."""
        read_columns = self.read_columns()
        ignored = {same_name(str(name)) for name in self.map.options.get("ignore", ())}
        return [
            index
            for index, name in enumerate(self.names)
            if self.header and index not in read_columns and ignored.isdisjoint((f"#{index + 1}", same_name(name)))
        ]

    def column(self, index: int) -> Iterator[str]:
        """Yield the cells of a column. Cost: reads the table once more."""
        return (cell_at(cells, index) for cells in self.visible_rows())

    def visible_rows(self) -> Iterator[list[str]]:
        """Yield the cells of each row that is neither hidden nor the total. Cost: reads the table once more."""
        return (row.cells for row in self._data_rows() if row.line != self.total and row.line not in self.hidden_lines)

    @cached_property
    def first_values(self) -> dict[int, str]:
        """The first value of each column that the map does not read, and that has one. Cost: at most one reading."""
        wanted, values = set(range(len(self.names))) - self.read_columns(), dict[int, str]()
        for cells in self.visible_rows() if wanted else ():
            for index, cell in enumerate(cells):
                if cell and index in wanted and not is_empty(text := cleaned(cell)):
                    values[index] = text
                    wanted.remove(index)
            if not wanted:
                break
        return values

    def index_of(self, name: str) -> int:
        """Return the index of a column that the map names, or gives as "#3". Raises UsageError if several have it."""
        if (position := position_of(name)) is not None:
            return position
        indexes = self._indexes_by_name.get(same_name(name), [])
        if not indexes:
            raise self._missing_columns([name], self.names)
        if len(indexes) > 1:
            raise UsageError(
                "{file} has {count} columns named {name}; choose one by its position: {places}",
                file=self.sheet.name,
                count=len(indexes),
                name=name,
                places=", ".join(f'"#{index + 1}"' for index in indexes),
            )
        return indexes[0]

    def _find_header(self) -> tuple[int, list[str]]:
        """Return the line and the names of the header: the first row that has all columns of the map.

        The line is 0 if the map says that there is no header. Raises UsageError if a column is missing.
        """
        first_rows = list(islice(self.sheet.rows(), _HEADER_ROWS_MAX))
        if self.map.options.get("header") is False:
            return 0, [""] * max((len(row.cells) for row in first_rows), default=0)
        wanted = {same_name(name) for name in self.map.wanted() if position_of(name) is None}
        header = max(first_rows, key=lambda row: len(wanted & set(map(same_name, row.cells))), default=Row(0, []))
        if absent := wanted - set(map(same_name, header.cells)):
            fullest = max(first_rows, key=lambda row: sum(1 for cell in row.cells if cell.strip()), default=header)
            raise self._missing_columns(
                [name for name in self.map.wanted() if same_name(name) in absent], fullest.cells
            )
        return header.line, header.cells

    def _missing_columns(self, missing: Sequence[str], names: Sequence[str]) -> UsageError:
        return UsageError(
            "{file} has no column {missing}; its columns are {columns}",
            file=self.sheet.name,
            missing=", ".join(sorted(missing)),
            columns=", ".join(map(cleaned, names))[:1000],
        )

    def _data_rows(self) -> Iterator[Row]:
        return self._read_data_rows() if self._kept_rows is None else iter(self._kept_rows)

    def _read_data_rows(self) -> Iterator[Row]:
        """Yield the rows under the header, except those that repeat it on a new page."""
        names = [same_name(name) for name in self.names]
        for row in self.sheet.rows():
            if row.line > self.header and not (
                self.header and len(row.cells) == len(names) and all(map(eq, map(same_name, row.cells), names))
            ):
                yield row

    # -- content ----------------------------------------------------------------------------------

    def __iter__(self) -> Iterator[ImportedRow]:
        """Yield each record of the table. Rows that form one record are joined, and yielded when the next begins."""
        self._ids.begin()
        if self._ids_0_1 is not None:
            self._ids_0_1.begin()
        pending: ImportedRow | None = None
        group = ""
        for shown_row in shown_rows(self._data_rows(), self.layout):
            if shown_row.row.line == self.total:
                continue
            name = "" if self._group_column is None else cell_at(shown_row.cells, self._group_column)
            is_in_group = self._group_column is not None and name in ("", group)
            if pending is not None and (is_in_group or (shown_row.merged_columns and self._continues(shown_row))):
                pending = self._joined(pending, shown_row, is_merged=not is_in_group)
                continue
            if pending is not None:
                yield self._completed(pending)
            pending, group = self._first_row(shown_row), name
        if pending is not None:
            yield self._completed(pending)

    def _first_row(self, shown: ShownRow) -> ImportedRow:
        """Convert the first row of a record."""
        row, key = shown.row, self._ids.key(shown.row.cells)
        earlier_id = "" if self._row_id_column is None else cell_at(row.cells, self._row_id_column)  # it was refused
        known_as = earlier_id or self._ids.next_id(row.cells, key)
        imported = self._converted(shown)
        imported.known_as, imported.key, imported.is_hidden = known_as, key, row.line in self.hidden_lines
        if not known_as:
            imported.problem = _("{key} is already the key of an earlier row; each record needs its own key").format(
                key=key
            )
        if self._ids_0_1 is not None and not imported.problem:
            imported.before = self._ids_0_1.next_id(row.cells)
        return imported

    def _converted(self, shown: ShownRow, plans: Sequence[FieldPlan] | None = None) -> ImportedRow:
        """Convert a row to its fields, or to the reason why it has none."""
        row, cells, _merged_columns = shown
        if row.problem:
            return ImportedRow(row.line, cells, problem=row.problem)
        if len(cells) > len(self.names) and any(map(str.strip, row.cells[len(self.names) :])):
            message = _(
                "the row has {count} cells but the header has {columns}; put quotation marks around text that "
                "contains the separator"
            )
            return ImportedRow(row.line, cells, problem=message.format(count=len(row.cells), columns=len(self.names)))
        try:
            fields = read_fields(self.plans if plans is None else plans, cells, row.line)
        except UsageError as error:
            return ImportedRow(row.line, cells, problem=translate(error.told))
        if self._has_drug_columns and isinstance(items := fields.get("items"), list) and len(items) > 1:
            fields["items"] = [drug for drug in items if isinstance(drug, dict) and decimal(drug.get("amount", 0)) != 0]
        return ImportedRow(row.line, cells, fields)

    def _completed(self, imported: ImportedRow) -> ImportedRow:
        """Return a record with its region settled."""
        if self.regions is not None and not imported.problem and not imported.is_hidden:
            country = "" if self._country_column is None else cell_at(imported.cells, self._country_column)
            try:
                self.regions.fill(imported.fields, country)
            except UsageError as error:
                imported.problem = translate(error.told)
        return imported

    @cached_property
    def _anchor_columns(self) -> frozenset[int]:
        """The columns whose value must not count twice: amounts, or else what a record is about, such as a plate."""
        required = type_schema(self.type)["required"]
        if self.type == "seizure":
            plans = [plan for plan in self._all_plans if plan.source.field.endswith(".amount")]
        else:
            plans = [plan for plan in self.plans if len(required) == 1 and plan.source.field.startswith(required[0])]
        return frozenset(index for plan in plans for index in plan.indexes[:1])

    @cached_property
    def _item_columns(self) -> frozenset[int]:
        return frozenset(i for plan in self._all_plans if plan.source.field.startswith("items[") for i in plan.indexes)

    def _continues(self, shown: ShownRow) -> bool:
        """Return whether merged cells make a row part of the one above: it shares its amount, or adds a drug."""
        if any(cell_at(shown.cells, index) for index in self._anchor_columns & shown.merged_columns):
            return True
        own_columns = {index for index, cell in enumerate(shown.row.cells) if cell.strip()} - shown.merged_columns
        return own_columns <= self._item_columns

    def _joined(self, first: ImportedRow, shown: ShownRow, *, is_merged: bool) -> ImportedRow:
        """Return a record with one more of its rows. A hidden row is left out with all the others."""
        if first.problem:
            return first
        first.is_hidden = first.is_hidden or shown.row.line in self.hidden_lines
        plans = None
        if self.type == "seizure" and not self._anchor_columns.isdisjoint(shown.merged_columns):
            if any(cell_at(shown.row.cells, index) for index in self._item_columns - shown.merged_columns):
                return replace(
                    first, problem=_("one merged amount covers several drugs; give each drug its own amount")
                )
            plans = [plan for plan in self.plans if not plan.source.field.startswith("items")]
        later = self._converted(shown, plans)
        first.problem = later.problem or _add_fields(first.fields, later.fields, is_merged=is_merged)
        return first


def _add_fields(fields: dict[str, Value], later: dict[str, Value], *, is_merged: bool) -> str:
    """Add the fields of a later row to a record: lists are extended, and missing fields are filled in.

    Return why that is impossible, or "". Rows that only merged cells tie together must not contradict each other.
    """
    for name, value in later.items():
        earlier = fields.setdefault(name, value)
        if isinstance(value, list) and isinstance(earlier, list) and earlier is not value:
            is_repeatable = name.startswith("items")  # two packets of the same weight
            earlier += [element for element in value[:_GROUP_ELEMENTS_MAX] if is_repeatable or element not in earlier]
            if max(len(earlier), len(value)) > _GROUP_ELEMENTS_MAX:
                return _("more than {count} rows belong to this one record").format(count=_GROUP_ELEMENTS_MAX)
        elif is_merged and earlier != value:
            return _("merged cells join this row to the next one, which has a different {field}").format(
                field=label(name)
            )
    return ""
