"""Turns the rows of a table into the fields of records.

A large table is read twice, so that it may be larger than memory: first to find its header, the kind of each row and
the format of each column, then to convert it row by row.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import islice, takewhile
from typing import Final

from keys.errors import UsageError
from ledger.records.field_values import decimal
from ledger.records.handling import with_mark
from node.app.tables.carry_map import map_for_header
from node.app.tables.column_formats import cleaned, is_empty, same_name
from node.app.tables.column_maps import FieldSource, Map, position_of
from node.app.tables.rows.header_columns import HeaderColumns, add_own_text, missing_columns_error
from node.app.tables.rows.header_finder import matching_columns
from node.app.tables.rows.misleading_cells import find_misleading_cells
from node.app.tables.rows.row_fields import TO_BE_FIXED, FieldPlan, cell_at, read_fields, see_time, see_weight
from node.app.tables.rows.row_ids import identify_by_cells, identify_by_key
from node.app.tables.rows.row_regions import RegionFinder
from node.app.tables.rows.row_sorter import RowSorter, TotalDifference
from node.app.tables.rows.row_units import UnitChecker, doubt_pieces, with_format_words
from node.app.tables.rows.shown_cells import ShownRow, shown_rows, without_dittos
from node.app.tables.rows.stamps import Stamp, find_stamps, stamped_mark
from node.app.tables.sheet import Row, Sheet
from node.app.tables.wanted_columns import as_alert, is_wanted_list
from node.text.i18n import _, translate
from node.text.labels import label
from protocol.codec import Value
from protocol.own_fields import OWN, OWN_PREFIX

_HEADER_ROWS_MAX: Final = 50  # the header is looked for among this many rows
_HEADER_CHARS_MAX: Final = 40  # in a message
_HEADERS_MAX: Final = 100  # different ones in a sheet
_GROUP_ELEMENTS_MAX: Final = 200  # in one list of a record that is made of several rows
_KEPT_CELLS_MAX: Final = 300_000  # about 30 MB
_KEPT_FILE_BYTES_MAX: Final = 8 << 20


@dataclass(slots=True)  # a frozen one takes four times as long to create
class ImportedRow:
    """A row of an imported file, with its record's fields. `problem` says why it cannot become a record."""

    line: int
    cells: list[str]
    fields: dict[str, Value] = field(default_factory=dict)
    problem: str = ""
    known_as: str = ""  # what identifies the row: its key, or its file and cells
    record: str = ""  # for a row of an export: the id of its record
    type: str = ""  # and that record's type
    key: str = ""  # the text in the map's key column
    is_hidden: bool = False  # the sheet hides it, so it is left out
    has_ended: bool = False  # it is of a wanted list, and says that the search is over
    unless_known: str = ""  # why it is refused if it was not imported before
    is_unclear: bool = False  # it may be no record at all, and is refused for that
    header: Sequence[str] = ()  # that it stands under
    was_refused: bool = False  # so it keeps its id although its cells change
    register: str = ""  # of the table from which it was refused
    later_rows: list[list[str]] | None = None  # the cells of its record's other rows


class Table:
    """A sheet with its column map. `rows` is the number of its rows that are data, or may be."""

    def __init__(self, sheet: Sheet, found: Map, type_name: str, *, header: Row | None = None) -> None:
        """Scan the whole table. Raises UsageError if a column is missing or ambiguous, or rows run into each other."""
        self.sheet, self.map, self.type = sheet, found, type_name
        self.layout = sheet.layout()
        self._is_wanted_list = type_name == "alert" and is_wanted_list(found.sources)
        self.header, self.names = (header.line, header.cells) if header else self._find_header()
        self.columns = HeaderColumns(sheet.name, self.names, found, type_name)
        self.plans = self.columns.plans
        self._columns_by_names = {tuple(map(same_name, self.names)): self.columns}
        self._key_name = "" if self.columns.key is None else same_name(cell_at(self.names, self.columns.key))
        self.regions = RegionFinder(found) if type_name == "seizure" else None
        self.hidden_lines = set() if found.options.get("hidden") else self.layout.hidden_lines
        self.sorter = RowSorter(sheet, self.header, self.columns, self.columns_for)
        self._units = UnitChecker(self.sorter)
        self.rows = 0
        self.unread_marking: tuple[int, str, str] | None = None  # the first; see `HeaderColumns.unread_marking`
        self._kept_rows: list[tuple[ShownRow, HeaderColumns]] | None = None  # of a small table, which is read once
        self._scan()
        self.stamps = self._find_stamps()
        self.stamped_mark = stamped_mark(self.stamps)

    @property
    def total(self) -> int:
        """The line of the last row of totals, or 0."""
        return max((line for line, kind in self.sorter.kinds.items() if kind == "total"), default=0)

    def list_total_differences(self) -> list[TotalDifference]:
        """Return the totals that are not the sums of their rows. Call this once the rows are converted.

        The first scan could only guess at a number such as 2.345. If a person has settled it since, and a total
        differs, the table is added up again.
        """
        columns = [amount.column for amount, _substance, _unit in self.columns.items if amount.column is not None]
        marks = {column.chosen_mark for column in columns} - {""}
        if self.sorter.differences and len(marks) == 1:
            return self.with_map(self.map.with_options(decimal=marks.pop())).sorter.differences
        return self.sorter.differences

    def _scan(self) -> None:
        """Read all rows once, to sort and count them, and to find each column's format."""
        kept_rows, room = [], _KEPT_CELLS_MAX if self.sheet.path.stat().st_size <= _KEPT_FILE_BYTES_MAX else -1
        for shown_row, columns in self.sorter.sort(self._shown_rows()):
            row = shown_row.row
            self.rows += 1
            room -= len(row.cells)
            if room >= 0:
                kept_rows.append((shown_row, columns))
            if row.line in self.hidden_lines or columns.problem:
                continue
            self.unread_marking = self.unread_marking or columns.unread_marking(shown_row.cells)
            for plan in columns.all_plans:
                if plan.column is not None and not is_empty(text := cell_at(row.cells, plan.indexes[0])):
                    plan.column.see(text)
                if plan.column is not None and len(plan.indexes) in (2, 4):
                    see_time(plan, row.cells)
                if plan.grams is not None:
                    see_weight(plan, plan.grams, row.cells)
        self._kept_rows = kept_rows if room >= 0 else None

    def _find_stamps(self) -> list[Stamp]:
        """Return the restrictions that stand above the header, beside it, or in a row that is no record."""
        rows_above = takewhile(lambda row: row.line < self.header, self.sheet.rows())
        texts = [(row.line, row.cells) for row in rows_above]
        for are_unclear in (False, True):
            listed = self.sorter.listed(are_unclear=are_unclear)
            texts += [(row.line, [row.text]) for row in listed if row.kind != "header"]
        stamps = [stamp for line, cells in texts for stamp in find_stamps(line, cells)]
        for index in self.columns.unread:
            if (header_stamps := find_stamps(self.header, [self.names[index]])) and index not in self.first_values:
                stamps += header_stamps
        return stamps

    def columns_for(self, names: list[str]) -> HeaderColumns:
        """Return how to read the rows under a header. Raises UsageError if the sheet has too many different ones."""
        key = tuple(map(same_name, names))
        if key not in self._columns_by_names:
            if len(self._columns_by_names) == _HEADERS_MAX:
                raise UsageError(
                    "{file} has over {count} different headers; split it into smaller files",
                    file=self.sheet.name,
                    count=_HEADERS_MAX,
                )
            column_map = map_for_header(self.columns, names)
            problem = "" if column_map else unclear_header_problem()
            self._columns_by_names[key] = HeaderColumns(
                self.sheet.name, names, column_map or Map(()), self.type, problem
            )
        return self._columns_by_names[key]

    # -- shape ------------------------------------------------------------------------------------

    def with_map(self, other: Map) -> "Table":
        """Return this table with another map. Cost: scans the table again, unless the map is equal."""
        return self if other == self.map else Table(self.sheet, other, self.type)

    def place_of(self, field_name: str) -> int | None:
        """Return the index of the column from which a field is read, or None."""
        indexes = [index for plan in self.plans if plan.source.field == field_name for index in plan.indexes]
        return next((index for index in indexes if index < len(self.names)), None)

    def columns_by_field(self) -> dict[str, list[str]]:
        """Return the headers of the columns from which each field is read. A column without one is given as "#3"."""
        columns: dict[str, list[str]] = {}
        for plan in self.columns.all_plans:
            headers = (cell_at(self.names, index)[:_HEADER_CHARS_MAX] or f"#{index + 1}" for index in plan.indexes)
            columns.setdefault(plan.source.field, []).extend(headers)
        return columns

    def sources(self) -> list[FieldSource]:
        """Return the sources of the fields under all headers."""
        own = [FieldSource(OWN_PREFIX + name, (f"#{index + 1}",)) for index, name in self.columns.own.items()]
        return [*own, *(source for columns in self._columns_by_names.values() for source in columns.map.sources)]

    def unread(self) -> list[int]:
        """Return the indexes of the columns that the map says nothing about; [] if the table has no header."""
        return [index for index in self.columns.unread if index not in self.columns.own] if self.header else []

    def column(self, index: int) -> Iterator[str]:
        """Yield the cells of a column. Cost: reads the table once more."""
        return (cell_at(cells, index) for cells in self.visible_rows())

    def shown_data(self) -> Iterator[tuple[int, list[str]]]:
        """Yield the line and cells of each row of data that is not hidden, in the columns of the first header.

        Cost: reads the table once more.
        """
        places = {columns: matching_columns(self.names, columns.names) for columns in self._columns_by_names.values()}
        for (row, cells, _merged_columns), columns in self.data_rows():
            if row.line in self.hidden_lines or row.line in self.sorter.kinds or columns.problem:
                continue
            moved = (cell_at(cells, places[columns].get(index, len(cells))) for index in range(len(self.names)))
            yield row.line, cells if columns is self.columns else [*moved]

    def visible_rows(self) -> Iterator[list[str]]:
        """Yield the cells of `shown_data`."""
        return (cells for _line, cells in self.shown_data())

    @cached_property
    def first_values(self) -> dict[int, str]:
        """The first value of each column that the map does not read, and that has one. Cost: at most one reading."""
        wanted, values = set(range(len(self.names))) - self.columns.read, dict[int, str]()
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
        return self.columns.index_of(name)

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
            missing = [name for name in self.map.wanted() if same_name(name) in absent]
            raise missing_columns_error(self.sheet.name, missing, fullest.cells)
        return header.line, header.cells

    def _shown_rows(self) -> Iterator[ShownRow]:
        return shown_rows(self.sheet.rows(), self.layout, range(self.header + 1))

    def data_rows(self) -> Iterator[tuple[ShownRow, HeaderColumns]]:
        """Yield again what the sorter has yielded: the rows that are data or unclear, with their columns."""
        if self._kept_rows is not None:
            yield from self._kept_rows
            return
        sorter, columns, above = self.sorter, self.columns, list[str]()
        for shown_row in self._shown_rows():
            if shown_row.row.line in sorter.parts:
                columns, above = sorter.parts[shown_row.row.line], []
            elif sorter.kinds.get(shown_row.row.line, "unclear") == "unclear":
                resolved = without_dittos(shown_row, above) if sorter.has_dittos else shown_row
                above = resolved.cells
                yield resolved, columns

    # -- content ----------------------------------------------------------------------------------

    def __iter__(self) -> Iterator[ImportedRow]:
        """Yield each record of the table. Rows that form one record are joined, and yielded when the next begins."""
        keys: set[str] = set()
        pending: ImportedRow | None = None
        group, pending_columns = "", self.columns
        for shown_row, columns in self.data_rows():
            name = "" if columns.group is None else cell_at(shown_row.cells, columns.group)
            is_in_group = columns.group is not None and name in ("", group)
            is_continued = is_in_group or (shown_row.merged_columns and _continues(shown_row, columns))
            if pending and columns.row_id is not None:
                is_continued = is_continued or columns.were_one_record(pending.cells, shown_row.cells)
            if pending and is_continued and columns is pending_columns and shown_row.row.line not in self.sorter.kinds:
                self._join(pending, shown_row, columns, is_merged=not is_in_group)
                self.sorter.left_out_keys += filter(None, [columns.key_of(shown_row.row.cells)])
                continue
            if pending is not None:
                yield self._completed(pending, pending_columns)
            pending, group, pending_columns = self._first_row(shown_row, columns, keys), name, columns
        if pending is not None:
            yield self._completed(pending, pending_columns)

    def _first_row(self, shown: ShownRow, columns: HeaderColumns, keys: set[str]) -> ImportedRow:
        """Convert the first row of a record, and add its key to those of the earlier ones."""
        row, key = shown.row, columns.key_of(shown.row.cells)
        earlier_id = "" if columns.row_id is None else cell_at(row.cells, columns.row_id)  # it was refused
        register, start, rest = earlier_id.partition('["')
        earlier_id = start + rest or register
        known_as = (
            identify_by_key(self._key_name, key) if key else earlier_id or identify_by_cells(self.sheet.name, row.cells)
        )
        if row.line in self.sorter.kinds:
            problem = _("it is not clear whether this row is a record, or a heading, a total or a signature")
            imported = ImportedRow(row.line, shown.cells, problem=problem, is_unclear=True)
        else:
            imported = self._converted(shown, columns, columns.plans)
        imported.known_as, imported.key, imported.is_hidden = known_as, key, row.line in self.hidden_lines
        imported.header, imported.was_refused = columns.names, bool(earlier_id)
        imported.register = register.strip() * bool(start)
        if key in keys:
            text = _("{key} is already the key of an earlier row; each record needs its own key")
            imported.problem = text.format(key=key)
        keys.update([key] * bool(key))
        return imported

    def _converted(self, shown: ShownRow, columns: HeaderColumns, plans: Sequence[FieldPlan]) -> ImportedRow:
        """Convert a row to its fields, or to the reason why it has none."""
        row, cells, _merged_columns = shown
        imported = ImportedRow(row.line, with_format_words(cells, columns) if self.layout.format_words else cells)
        may_mislead = self.layout.format_words or row.line in self.layout.wide_cells or self.sorter.has_dittos
        if row.problem or columns.problem:
            imported.problem = row.problem or columns.problem
        elif columns.row_id is not None and any(cell.startswith(TO_BE_FIXED) for cell in cells):
            imported.problem = describe_fixing()  # even in a column that its marks have made unrecognisable
        elif may_mislead and (problems := dict(find_misleading_cells(shown, columns, self.layout))):
            imported.problem = problems[min(problems)]
            imported.cells = [TO_BE_FIXED + cell if i in problems else cell for i, cell in enumerate(imported.cells)]
        elif len(cells) > len(columns.names) and any(map(str.strip, row.cells[len(columns.names) :])):
            message = _(
                "the row has {count} cells but the header has {columns}; put quotation marks around text that "
                "contains the separator"
            )
            imported.problem = message.format(count=len(row.cells), columns=len(columns.names))
        else:
            try:
                fields = read_fields(plans, cells, row.line)
                has_other_units = self.layout.format_words or self.sorter.names_scale
                if "items" in fields and has_other_units:
                    self._units.check(fields, cells, row.line, columns)
                if "items" in fields and columns.items_in_pieces:
                    doubt_pieces(fields, columns)
                if fields and (own := columns.read_own(cells, row.line)):
                    fields[OWN] = own
            except UsageError as error:
                imported.problem = translate(error.told)
                return imported
            if columns.has_drug_columns and isinstance(items := fields.get("items"), list) and len(items) > 1:
                fields["items"] = [
                    drug for drug in items if isinstance(drug, dict) and decimal(drug.get("amount", 0)) != 0
                ]
            imported.fields = fields
        return imported

    def _completed(self, imported: ImportedRow, columns: HeaderColumns) -> ImportedRow:
        """Return a record with its region settled, and with the mark that is stamped on the table."""
        if self.stamped_mark and not imported.problem:
            imported.fields["handling"] = with_mark(imported.fields.get("handling"), self.stamped_mark)
        if self._is_wanted_list and not imported.problem:
            try:
                imported.fields, imported.has_ended = as_alert(imported.fields)
            except UsageError as error:
                imported.problem = translate(error.told)
        if self.regions is not None and not imported.problem and not imported.is_hidden:
            country = "" if columns.country is None else cell_at(imported.cells, columns.country)
            try:
                self.regions.fill(imported.fields, country)
            except UsageError as error:
                imported.problem = translate(error.told)
        return imported

    def _join(self, first: ImportedRow, shown: ShownRow, columns: HeaderColumns, *, is_merged: bool) -> None:
        """Add one more of its rows to a record. A hidden row is left out with all the others."""
        plans, problem = columns.plans, ""
        counted_above = columns.anchors & shown.merged_columns if self.type == "seizure" else frozenset()
        has_own_item = any(cell_at(shown.row.cells, index) for index in columns.of_items - shown.merged_columns)
        if not has_own_item and (counted_above or columns.row_id is not None):
            plans = [plan for plan in plans if not plan.source.field.startswith("items")]
            counted_above = columns.of_items
        elif counted_above:
            problem = _("one merged amount covers several drugs; give each drug its own amount")
        later = self._converted(shown, columns, plans)
        first.is_hidden = first.is_hidden or shown.row.line in self.hidden_lines
        first.later_rows = first.later_rows or []
        if len(first.later_rows) < _GROUP_ELEMENTS_MAX:
            first.later_rows.append(["" if index in counted_above else cell for index, cell in enumerate(later.cells)])
        else:  # so that a part of the record is not imported from a table of refused rows
            first.later_rows[-1] = [TO_BE_FIXED + cell for cell in later.cells]
        problem = first.problem or problem or later.problem
        first.problem = problem or _add_fields(first.fields, later.fields, is_merged=is_merged)


def describe_fixing() -> str:
    return _("retype each cell that has {mark}").format(mark=TO_BE_FIXED.strip())


def unclear_header_problem() -> str:
    return _("the row is under another header, whose columns are not clear; import that table separately")


def _continues(shown: ShownRow, columns: HeaderColumns) -> bool:
    """Return whether merged cells make a row part of the one above: it shares its amount or number, or adds a drug."""
    own_columns = {index for index, cell in enumerate(shown.row.cells) if cell.strip()} - shown.merged_columns
    if any(cell_at(shown.cells, index) for index in columns.anchors & shown.merged_columns):
        return own_columns.isdisjoint(columns.of_own_name)  # brothers may share the cell with their surname
    is_numbered_as_one = columns.numbers_seizures and {0, *columns.of_field("seized_at")} <= shown.merged_columns
    return is_numbered_as_one or own_columns <= columns.of_items


def _describe_large_group() -> str:
    return _("more than {count} rows belong to this one record").format(count=_GROUP_ELEMENTS_MAX)


def _add_fields(fields: dict[str, Value], later: dict[str, Value], *, is_merged: bool) -> str:
    """Add the fields of a later row to a record: lists are extended, and missing fields are filled in.

    Return why that is impossible, or "". Rows that only merged cells tie together must not contradict each other.
    """
    for name, value in later.items():
        if name == "items" and isinstance(fields.get(name), str):
            fields[name] = lines = f"{fields[name]}\n{value}"
            if lines.count("\n") >= _GROUP_ELEMENTS_MAX:
                return _describe_large_group()
            continue
        earlier = fields.setdefault(name, value)
        if isinstance(value, list) and isinstance(earlier, list) and earlier is not value:
            is_repeatable = name.startswith("items")  # two packets of the same weight
            earlier += [element for element in value[:_GROUP_ELEMENTS_MAX] if is_repeatable or element not in earlier]
            if max(len(earlier), len(value)) > _GROUP_ELEMENTS_MAX:
                return _describe_large_group()
        elif name == OWN and isinstance(value, dict) and isinstance(earlier, dict):
            for own_label, own_text in value.items():
                add_own_text(earlier, own_label, str(own_text))
        elif is_merged and earlier != value:
            text = _("merged cells join this row to the next one, which has a different {field}")
            return text.format(field=label(name))
    return ""
