"""Goes through the rows of a sheet, finds its headers, and notes which rows are no data.

`row_kinds.py` judges each row. This file keeps what the rows so far have shown, and settles what only later rows can
show: the last subtotal is the grand total, and a heading that no data follows is a note.
"""

import re
from bisect import bisect
from collections import Counter, deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property
from itertools import islice, takewhile
from operator import itemgetter
from typing import Final, NamedTuple

from ledger.records.seized_items import GRAMS
from node.app.tables.headers.header_names import joined_names
from node.app.tables.rows import row_words as words
from node.app.tables.rows.header_columns import HeaderColumns
from node.app.tables.rows.header_finder import HeaderFinder
from node.app.tables.rows.row_evidence import TEXT_CHARS_MAX, RowEvidence, RowKind, StatedTotal, TableSoFar
from node.app.tables.rows.row_fields import cell_at
from node.app.tables.rows.row_kinds import judge_row
from node.app.tables.rows.row_shapes import RowShape, shape_of, texts_of
from node.app.tables.rows.row_sums import Amount, SumComparison, amounts_in
from node.app.tables.rows.shown_cells import ShownRow, without_dittos
from node.app.tables.sheet import Sheet

NO_SCALE: Final = "hamkor: amounts below × 1"  # such a row stands for a heading in a table of refused rows
_SCALE: Final = re.compile(r"\x1fhamkor: amounts below × ([1-9]\d{0,6}) ?([a-z]*)\x1f")
_SAMPLE_ROWS: Final = 100
_LISTED_MAX: Final = 1000  # rows that are left out, unclear rows, and differences


class SortedRow(NamedTuple):
    """A row that is not plain data, with the start of its text."""

    line: int
    kind: RowKind
    text: str


class TotalDifference(NamedTuple):
    """A number in a row of totals that is not the sum of its rows. The unit "rows" stands for their count."""

    line: int
    stated: Amount
    ours: float


class RowSorter:
    """Sorts the rows of one sheet. `columns_for` returns how to read the rows under a header with these names."""

    def __init__(
        self, sheet: Sheet, header_line: int, first: HeaderColumns, columns_for: Callable[[list[str]], HeaderColumns]
    ) -> None:
        self.kinds: dict[int, RowKind] = {}  # by line, of all rows but data and the header in `header_line`
        self.parts: dict[int, HeaderColumns] = {}  # by the line of their header
        self.heading_units = [(0, "")]  # a line, and the unit of mass that a heading names; "" ends it
        self.heading_factors = [(0, 1)]  # likewise a factor such as «тыс.»; 1 ends it
        self.differences: list[TotalDifference] = []
        self.left_out_keys: list[str] = []  # the texts in the key's column of the rows that are left out
        self.has_dittos = False
        self._sheet, self._header_line = sheet, header_line
        self._first, self._columns_for, self._headers = first, columns_for, HeaderFinder(first)
        self._answers: dict[int, RowKind] = dict.fromkeys(first.map.options.get("skip_lines", ()), "note")
        self._answers |= dict.fromkeys(first.map.options.get("data_lines", ()), "data")
        self._texts: dict[int, str] = {}
        self._listed_counts = Counter[bool]()
        self._table = TableSoFar(shape_of(first, ()), sheet.is_json, sheet.layout().spans)
        self._day = ""  # of the latest row of data
        self._header_cells: list[str] = []  # of the latest header, which a second row may complete
        self._since_data: dict[int, RowKind] = {}  # what these rows are if no more data follows them
        self._leading_totals: list[tuple[int, Sequence[Amount]]] = []  # that stand above all rows

    def listed(self, *, are_unclear: bool) -> tuple[SortedRow, ...]:
        """Return the first rows that are unclear, or else those that are left out."""
        rows = (SortedRow(line, self.kinds[line], text) for line, text in self._texts.items())
        return tuple(row for row in rows if (row.kind == "unclear") == are_unclear)

    def describe_scale(self, line: int) -> str:
        """Return the factor and the unit that the headings above a line name, in the form of NO_SCALE."""
        factor, unit = self.factor_above(line)[1], self.unit_above(line)[1]
        return f"hamkor: amounts below × {factor} {unit}".rstrip()

    def unit_above(self, line: int) -> tuple[int, str]:
        """Return the line of the heading that names a unit for this line, and that unit or ""."""
        return self.heading_units[bisect(self.heading_units, line, key=itemgetter(0)) - 1]

    def factor_above(self, line: int) -> tuple[int, int]:
        return self.heading_factors[bisect(self.heading_factors, line, key=itemgetter(0)) - 1]

    @cached_property
    def names_scale(self) -> bool:
        """Whether any heading names a unit or a factor. It is known once all rows are sorted."""
        return any(unit for _line, unit in self.heading_units) or len(self.heading_factors) > 1

    def sort(self, shown_rows: Iterable[ShownRow]) -> Iterator[tuple[ShownRow, HeaderColumns]]:
        """Yield each row that is data or unclear, with its columns. The attributes are complete at the end."""
        rows, above, shapes = iter(shown_rows), list[str](), dict[HeaderColumns, RowShape]()
        ahead = deque(islice(rows, _SAMPLE_ROWS))
        if not self._header_line:
            self._begin_part(0, shape_of(self._first, ahead))
        while ahead:
            shown_row = ahead.popleft()
            ahead.extend(islice(rows, 1))
            search_text = "\x1f".join(["", *shown_row.cells, ""]).lower()
            if (columns := self._header_at(shown_row)) is not None:
                shapes[columns] = shapes.get(columns) or shape_of(columns, self._sample(ahead, columns))
                self._begin_part(shown_row.row.line, shapes[columns])
                above = []
                continue
            if scale := _SCALE.search(search_text):
                line = shown_row.row.line
                self.kinds[line] = "heading"
                self.heading_factors.append((line, int(scale[1])))
                self.heading_units.append((line, scale[2]))
                continue
            if words.ANY_DITTO.search(search_text) and not self._sheet.is_json:
                shown_row, self.has_dittos = without_dittos(shown_row, above), True
            kind = self._answers.get(shown_row.row.line) or self._kind_of(shown_row, search_text)
            if kind == "data":
                self._count(shown_row)
            else:
                self._note(shown_row, kind)
            if kind in ("data", "unclear"):
                above = shown_row.cells
                yield shown_row, self._table.shape.columns
        self.kinds |= self._since_data
        for line, amounts in self._leading_totals:
            self._report(line, self._table.sums.compare(amounts, is_total=True))

    def _begin_part(self, header_line: int, shape: RowShape) -> None:
        self.parts[header_line] = shape.columns
        self._table.shape, self._table.has_begun = shape, True

    def _sample(self, ahead: Iterable[ShownRow], columns: HeaderColumns) -> list[ShownRow]:
        """Return the next rows, up to a different header."""
        rows = (shown_row for shown_row in ahead if shown_row.row.cells not in (columns.names, self._header_cells))
        return list(takewhile(lambda shown: not self._headers.is_header(shown.row.cells), rows))

    def _count(self, shown: ShownRow) -> None:
        """Add a row of data to the sums. A merged amount counts once, and so does a record of several rows."""
        shape, cells = self._table.shape, shown.cells
        self._table.previous_kind, self._table.previous_line = "data", shown.row.line
        self._since_data.clear()
        if shape.days and (day := cell_at(cells, shape.days[0])[:10]) != self._day:
            self._day = day
            self._table.sums.mark_day()
        if shape.columns.anchors.isdisjoint(shown.merged_columns):
            self._table.sums.add(amounts_in(cells, shape.columns, shape.mark))

    def _note(self, shown: ShownRow, kind: RowKind) -> None:
        """Note a row that is not plain data, and the unit or the factor that it names for the rows below."""
        line = shown.row.line
        self.kinds[line] = kind
        self._table.previous_kind, self._table.previous_line = kind, line
        self._listed_counts[kind == "unclear"] += 1
        texts = [
            " ".join(text[:TEXT_CHARS_MAX].split())
            for text in texts_of(shown.row.cells, self._table.shape.columns).values()
        ]
        if self._listed_counts[kind == "unclear"] <= _LISTED_MAX:
            self._texts[line] = " | ".join(texts)[:TEXT_CHARS_MAX]
        if kind not in ("header", "numbers") and (key := self._table.shape.columns.key_of(shown.row.cells)):
            self.left_out_keys.append(key)
        if kind == "heading":
            self._since_data[line] = "note"
        if kind in ("heading", "title") and (unit := words.unit_stated(" ".join(texts))) in GRAMS:
            self.heading_units.append((line, unit))
        if kind in ("heading", "title") and (factor := words.factor_stated(" ".join(texts))) > 1:
            self.heading_factors.append((line, factor))
        self._table.sums.mark()

    # -- headers ----------------------------------------------------------------------------------

    def _header_at(self, shown: ShownRow) -> HeaderColumns | None:
        """Return the columns of the table that a row begins, if it is a header."""
        line, cells, two_headers = shown.row.line, shown.row.cells, self._sheet.two_headers
        if line == self._header_line:
            columns = self._first
        elif self._sheet.is_json or not self._header_line or line in self._answers:
            return None
        elif self._table.previous_kind == "header" and (names := joined_names(self._header_cells, cells)):
            columns = self._columns_for(names)
        elif cells == self._first.names or (two_headers and cells == two_headers[0].cells):
            columns = self._first
        elif self._headers.is_header(cells):
            columns = self._columns_for(cells)
        else:
            return None
        if columns.problem and not self.parts:  # a title may have such words too
            return None
        self.kinds |= {at: "title" if kind == "note" else kind for at, kind in self._since_data.items()}
        self._since_data.clear()
        self._table.sums.mark(is_new_table=True)
        if self._table.previous_kind not in ("title", "heading", "header"):
            self.heading_units.append((line, ""))
            if len(self.heading_factors) > 1:
                self.heading_factors.append((line, 1))
        if line == self._header_line:
            self._table.previous_kind, self._table.previous_line = (
                "numbers",
                line,
            )  # `with_one_header` has joined it already
        else:
            self._header_cells = cells
            self._note(shown, "header")
        return columns

    # -- all other rows ---------------------------------------------------------------------------

    def _kind_of(self, shown: ShownRow, search_text: str) -> RowKind:
        verdict = judge_row(RowEvidence(shown, search_text, self._table))
        return self._take_total(shown.row.line, verdict) if isinstance(verdict, StatedTotal) else verdict

    def _take_total(self, line: int, total: StatedTotal) -> RowKind:
        """Check the numbers of a total, and return its kind as far as the rows above show it."""
        amounts, comparison = total
        if comparison is None and amounts and len(self._leading_totals) < _LISTED_MAX:
            self._leading_totals.append((line, amounts))
            return "total"
        if self._table.previous_kind not in ("heading", "header"):  # under those, it adds up the rows that follow
            self._report(line, comparison)
        if comparison is None or comparison.is_whole:
            self._since_data[line] = "total"
        return "subtotal"

    def _report(self, line: int, comparison: SumComparison | None) -> None:
        differences = comparison.differences if comparison and len(self.differences) < _LISTED_MAX else ()
        self.differences += [TotalDifference(line, stated, computed_sum) for stated, computed_sum in differences]
