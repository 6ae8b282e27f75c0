"""Describes what an import would do, for any front end to show before it asks or signs anything."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice
from typing import Any, Final, get_args

from ledger.search.language.gazetteer import UNKNOWN_REGION, substance_codes
from node.app.core.interaction import can_ask
from node.app.core.session import Session
from node.app.forms.substances import known_substance, own_code
from node.app.records.drug_totals import DrugTotal, add_up_drugs
from node.app.tables.column_maps import FieldSource, Map
from node.app.tables.importing.checked_rows import CheckedRow
from node.app.tables.importing.guards import find_stopping_error
from node.app.tables.importing.item_remarks import doubt_heading, doubt_unit_in_note
from node.app.tables.importing.known_seizures import KnownSeizures
from node.app.tables.importing.options import PlannedRow, RowCounts
from node.app.tables.importing.plan import LISTED_MAX, ImportPlan
from node.app.tables.importing.planned_rows import describe_correction, describe_gone, summarize_row
from node.app.tables.importing.registers import Register
from node.app.tables.importing.unknown_columns import list_unknown_columns
from node.app.tables.importing.wanted_import import doubt_unwanted_list
from node.app.tables.propose_map import Guess
from node.app.tables.rows.row_evidence import RowKind
from node.app.tables.rows.row_fields import cell_at, has_lost_letter
from node.app.tables.rows.row_sorter import SortedRow, TotalDifference
from node.app.tables.table_rows import Table
from node.app.tables.wanted_columns import is_wanted_list
from node.app.tables.workbooks.layout import cell_name
from node.text.notices import Notice, notice_of
from protocol.codec import Value

_SAMPLES_MAX: Final = 3
_FIRST_ROWS_MAX: Final = 5
_CELLS_LISTED_MAX: Final = 5
_TEXT_CHARS_MAX: Final = 200
_OUTLIER_FACTOR_MIN: Final = 50
_OUTLIER_VALUES_MIN: Final = 5


@dataclass(frozen=True, slots=True)
class Extreme:
    """The smallest or largest value of a field as it would be signed: a text, an ISO time, or an amount in `unit`."""

    line: int
    value: str
    unit: str = ""


@dataclass(frozen=True, slots=True)
class FieldPreview:
    """One field of the map. Its `source` has the columns, or the value for all rows."""

    source: FieldSource
    smallest: Extreme | None = None
    largest: Extreme | None = None
    outlier_factor: int = 0  # if the largest mass is far above all others: how many times the next largest it is


@dataclass(frozen=True, slots=True)
class UnreadColumn:
    name: str  # "" if it has none
    position: str  # such as "#5"
    example: str  # "" if it is empty
    is_hidden: bool


@dataclass(frozen=True, slots=True)
class Cells:
    """Some cells that need attention: how many there are, and the first few, such as "E2 #REF!"."""

    count: int = 0
    examples: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class ImportPreview:
    """What an import would do. Everything about columns and cells is empty for JSON, and for hamkor's own exports."""

    file_name: str
    type: str
    counts: RowCounts
    sums: tuple[DrugTotal, ...]  # the largest first
    samples: tuple[tuple[int, Mapping[str, Value]], ...]  # the line and fields of the first valid rows
    problems: tuple[tuple[int, Notice], ...]  # the first refused rows
    register: Register
    fingerprint: str
    new: tuple[PlannedRow, ...]  # the first, if the register has earlier rows
    changes: tuple[PlannedRow, ...]
    gone: tuple[PlannedRow, ...]
    ended_count: int  # of those, the rows that are still there and say that the search is over
    restored: tuple[PlannedRow, ...]
    set_aside: tuple[PlannedRow, ...]  # the first rows that are withheld, or cannot correct their records
    disputes: tuple[PlannedRow, ...]  # the first rows that change what an officer has changed too
    has_questions: bool  # some rows are refused only until a person says what a value means
    missing_count: int  # rows that seem to be gone, but a refused row may be one of them
    breaks_off: bool
    unknown_regions: int  # new seizures that get no region
    on_record: KnownSeizures  # among the new rows of a table for UNODC
    doubts: tuple[tuple[int, str], ...]  # the line and a sentence for each doubtful value that would be signed
    telling_columns: tuple[str, ...] = ()  # from `preview_import`: a sentence for each that a person must decide
    unitless: Mapping[str, str] = field(default_factory=dict)  # likewise: see `find_unitless_amounts`
    missing_address: Mapping[str, str] = field(default_factory=dict)  # likewise: fields, each with the last answer
    wanted: tuple[Notice, ...] = ()  # from `preview_import`, if it compares
    stop: Notice | None = None  # why the import would stop
    unknown_columns: tuple[str, ...] = ()  # of a wanted list, about which nobody has decided
    unwanted_list: Notice | None = None  # says that it looks like a wanted list, although it is read as another type
    heading_doubts: tuple[tuple[int, str], ...] = ()  # by line, what a title or note says that no row gets
    stamped_mark: str = ""  # that every record gets, because it is stamped on the table
    may_strike_out: bool = False  # see `SheetLayout`
    sheet: str = ""
    encoding: str = ""  # of a CSV file
    map: Map | None = None  # give it as `ImportOptions.map` to import the table exactly like this
    header: tuple[str, ...] = ()
    first_rows: tuple[tuple[int, Sequence[str]], ...] = ()  # the line and cells, as they are in the table
    left_out: tuple[SortedRow, ...] = ()  # the first rows that are no data
    left_out_counts: tuple[tuple[RowKind, int], ...] = ()
    differences: tuple[TotalDifference, ...] = ()  # between the table's totals and the sums of its rows
    fields: tuple[FieldPreview, ...] = ()
    guesses: tuple[Guess, ...] = ()
    unread: tuple[UnreadColumn, ...] = ()
    hidden_read_columns: tuple[str, ...] = ()  # hidden, and read because the map names them
    unclear_places: tuple[str, ...] = ()
    error_cells: Cells = Cells()  # it is frozen, like the next ones
    merged_cells: Cells = Cells()
    lost_letters: Cells = Cells()  # in other texts than names, whose rows are refused
    kept_values: Cells = Cells()  # that are not understood, and go into the notes

    @property
    def left_out_columns(self) -> tuple[str, ...]:
        """The columns that have a name and a value, and are not read."""
        return tuple(column.name for column in self.unread if column.name and column.example)

    @property
    def unlisted_drugs(self) -> list[str]:
        """The drugs in the new rows that are not on the list, and so have codes of their own."""
        listed = {*substance_codes(), "other"}
        return list(dict.fromkeys(total.substance for total in self.sums if total.substance not in listed))


class PreviewBuilder:
    """Watches the valid rows while a plan is made, and then describes that plan.

    Without `with_values`, it leaves out the smallest and largest values, which take a twentieth of an import's time.
    """

    def __init__(self, session: Session, table: Table | None, *, with_values: bool) -> None:
        self._session, sources = session, table.map.sources if table else ()
        constants = {source.field: source.value for source in sources if not source.columns}
        self._ranges = {
            source.field: _Range(source.field, constants.get(source.field.rpartition(".")[0] + ".substance", ""))
            for source in sources
            if source.columns and with_values
        }
        self._samples: list[tuple[int, Mapping[str, Value]]] = []
        self._lost_count, self._lost_examples = 0, list[str]()

    def observe(self, row: CheckedRow) -> None:
        if len(self._samples) < _SAMPLES_MAX:
            self._samples.append((row.line, row.fields))
        for value_range in self._ranges.values():
            value_range.see(row.line, row.fields)
        for value in row.fields.values():
            if type(value) is str and "?" in value and has_lost_letter(value):
                self._lost_count += 1
                self._lost_examples += [f"{row.line}: {value[:30]}"][: _CELLS_LISTED_MAX - len(self._lost_examples)]

    def build(self, plan: ImportPlan) -> ImportPreview:
        sums, unknown_regions = _sum_new_rows(plan)
        table = plan.table
        has_questions = plan.has_questions or bool(table and can_ask() and _is_open(table, plan))
        new_rows = islice(plan.new_rows, LISTED_MAX if plan.register.members else 0)
        stopping_error = find_stopping_error(plan) if plan.options.dry_run else None
        preview = ImportPreview(
            file_name=plan.file_name,
            type=plan.options.type or "",
            counts=plan.counts(),
            sums=sums,
            samples=tuple(sample for sample in self._samples if sample[0] not in dict(plan.problems)),
            problems=tuple(plan.problems),
            register=plan.register,
            fingerprint=plan.fingerprint(),
            new=tuple(summarize_row(new.row.line, b"", "new", new.row.fields) for new in new_rows),
            changes=tuple(describe_correction(self._session, change) for change in plan.corrections),
            gone=tuple(describe_gone(self._session, plan.reader, plan.gone)),
            ended_count=len({*plan.gone} & {*plan.ended_searches}),
            restored=tuple(describe_gone(self._session, plan.reader, plan.restorations)),
            set_aside=tuple(plan.set_aside),
            disputes=tuple(plan.disputes),
            has_questions=has_questions,
            missing_count=plan.missing_count,
            breaks_off=plan.breaks_off,
            unknown_regions=unknown_regions,
            on_record=plan.on_record,
            doubts=tuple(plan.guard.doubts),
            stop=notice_of(stopping_error) if stopping_error else None,
            kept_values=Cells(plan.rows.checker.kept_count, tuple(plan.rows.checker.kept)),
            lost_letters=Cells(self._lost_count, tuple(self._lost_examples)),
        )
        return preview if table is None else self._with_table(preview, table)

    def _with_table(self, preview: ImportPreview, table: Table) -> ImportPreview:
        kinds, hidden = (
            Counter(table.sorter.kinds.values()),
            sorted({*table.columns.read, *table.columns.own} & table.layout.hidden_columns),
        )
        first_rows = islice(table.shown_data(), _FIRST_ROWS_MAX) if self._ranges else ()
        left_out = table.sorter.listed(are_unclear=False)
        headings = [row for row in left_out if row.kind in ("title", "heading", "note") and table.columns.items]
        heading_doubts = [(row.line, text) for row in headings for text in doubt_heading(row.text)]
        units = {unit.source.value for _amount, _substance, unit in table.columns.items}
        notes = (row for row in headings if row.kind == "note")
        heading_doubts += [(row.line, text) for row in notes for text in doubt_unit_in_note(row.text, units)]
        left_out_counts = [
            (kind, kinds[kind]) for kind in get_args(RowKind.__value__) if kinds[kind] and kind != "unclear"
        ]
        fields = [self._ranges.get(source.field, _Range("", "")).preview(source) for source in table.map.sources]
        hidden_names = [cell_at(table.names, index) or f"#{index + 1}" for index in hidden]
        return replace(
            preview,
            stamped_mark=table.stamped_mark,
            may_strike_out=table.layout.may_strike_out,
            unknown_columns=tuple(table.names[index].strip() for index in list_unknown_columns(table))
            if is_wanted_list(table.map.sources)
            else (),
            unwanted_list=doubt_unwanted_list(table),
            sheet=table.sheet.sheet,
            encoding=table.sheet.encoding,
            map=table.map,
            header=tuple(table.names),
            first_rows=tuple((line, [*map(str, cells)]) for line, cells in first_rows),
            left_out=left_out,
            heading_doubts=tuple(heading_doubts),
            left_out_counts=tuple(left_out_counts),
            differences=tuple(table.list_total_differences()),
            fields=tuple(fields),
            unread=tuple(_unread_columns(table)),
            hidden_read_columns=tuple(hidden_names),
            unclear_places=tuple(table.regions.unclear if table.regions else ()),
            error_cells=_error_cells(table),
            merged_cells=_merged_cells(table),
        )


class _Range:
    """The smallest and largest value of one field. In a column of one drug's amounts, only that drug counts."""

    def __init__(self, field: str, substance: str) -> None:
        self._path = re.sub(r"\[\d*\]", "", field).split(".")
        self._substance = substance and (known_substance(substance) or own_code(substance))
        self._is_number = self._path[-1] in ("latitude", "longitude", "purity_pct", "net_mass_g", "mass_g")
        self._texts: list[tuple[Any, Extreme]] = []  # (sort key, value) of the smallest and the largest
        self._masses: list[tuple[Any, Extreme]] = []  # likewise; they are preferred to counts and volumes
        self._two_largest_g: list[float] = []
        self._mass_count = 0

    def see(self, line: int, fields: Mapping[str, Value]) -> None:
        value = fields.get(self._path[0])
        for element in value if isinstance(value, list) else (value,):
            if not isinstance(element, dict):
                self._see_value(line, element)
            elif self._path[-1] != "amount":
                self._see_value(line, element.get(self._path[-1]))
            elif self._substance in ("", element.get("substance")):
                self._see_amount(line, element)

    def _see_value(self, line: int, value: Value) -> None:
        if value is not None:
            text = str(value)[:_TEXT_CHARS_MAX]
            _widen(self._texts, float(text) if self._is_number else text.casefold(), line, text)

    def _see_amount(self, line: int, drug: Mapping[str, Value]) -> None:
        amount, unit = str(drug["amount"]), str(drug["unit"])
        if "mass_g" not in drug:
            _widen(self._texts, float(amount), line, amount, unit)
            return
        grams = float(str(drug["mass_g"]))
        _widen(self._masses, grams, line, amount, unit)
        self._mass_count += 1
        if self._mass_count <= 2 or grams > self._two_largest_g[0]:
            self._two_largest_g = sorted([*self._two_largest_g, grams])[-2:]

    def preview(self, source: FieldSource) -> FieldPreview:
        is_telling = self._mass_count >= _OUTLIER_VALUES_MIN and self._two_largest_g[0]
        factor = int(self._two_largest_g[1] / self._two_largest_g[0]) if is_telling else 0
        ends: Sequence[Extreme | None] = [extreme for _key, extreme in self._masses or self._texts] or [None, None]
        return FieldPreview(source, ends[0], ends[1], factor if factor >= _OUTLIER_FACTOR_MIN else 0)


def _widen(ends: list[tuple[Any, Extreme]], key: float | str, line: int, value: str, unit: str = "") -> None:
    if not ends:
        ends += [(key, Extreme(line, value, unit))] * 2
    elif key < ends[0][0]:
        ends[0] = key, Extreme(line, value, unit)
    elif key > ends[1][0]:
        ends[1] = key, Extreme(line, value, unit)


def _sum_new_rows(plan: ImportPlan) -> tuple[tuple[DrugTotal, ...], int]:
    """Return the sums by drug of the new rows, and how many of them have no known region."""
    unknown_regions = 0

    def list_seizures() -> Iterator[Mapping[str, Value]]:
        nonlocal unknown_regions
        for new in plan.new_rows if plan.options.type in ("seizure", None) else ():
            unknown_regions += new.row.fields.get("region") == UNKNOWN_REGION
            if new.row.type == "seizure":
                yield new.row.fields

    sums = sorted(add_up_drugs(list_seizures()), key=lambda total: (total.unit != "g", -total.amount))
    return tuple(sums), unknown_regions


def _is_open(table: Table, plan: ImportPlan) -> bool:
    """Return whether a person has yet to say what a row is, or in which unit the amounts are."""
    lacks_unit = any(not unit.source.field for _amount, _substance, unit in table.columns.items)
    return "unclear" in table.sorter.kinds.values() or (lacks_unit and plan.may_lack_unit)


def _unread_columns(table: Table) -> Iterator[UnreadColumn]:
    for index in sorted({*table.unread(), *table.map.ignored(table.names)} - table.columns.read):
        name, example = table.names[index].strip(), table.first_values.get(index, "")
        if name or example:
            is_hidden = index in table.layout.hidden_columns
            yield UnreadColumn(name[:_TEXT_CHARS_MAX], f"#{index + 1}", example[:_TEXT_CHARS_MAX], is_hidden)


def _error_cells(table: Table) -> Cells:
    columns = table.columns.read
    cells: list[tuple[int, int, str]] = []
    for line, texts in table.layout.errors.items():
        if line > table.header and line not in table.hidden_lines:
            cells += [(line, column, text) for column, text in texts.items() if column in columns]
    return Cells(len(cells), tuple(f"{cell_name(*cell[:2])} {cell[2]}" for cell in cells[:_CELLS_LISTED_MAX]))


def _merged_cells(table: Table) -> Cells:
    columns, header_end = table.columns.read, max([table.header, *(row.line for row in table.sheet.two_headers)])
    merges = [merge for merge in table.layout.merges if merge.column in columns and merge.first_line > header_end]
    names = (f"{cell_name(first, column)}:{cell_name(last, column)}" for first, last, column in merges)
    return Cells(len(merges), tuple(islice(names, _CELLS_LISTED_MAX)))
