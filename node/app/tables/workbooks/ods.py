"""Scans the sheets of an ods workbook (OpenDocument 1.3, part 3, section 9.1)."""

import re
from itertools import product
from typing import Final
from xml.parsers import expat
from zipfile import ZipFile

from keys.patterns import TWO_LETTERS
from node.app.tables.limits import COLUMNS_MAX, LINES_MAX, SPARE_CELLS_MAX
from node.app.tables.workbooks.layout import (
    DIALLING_CODE,
    NO_RESULT,
    PADDED_NUMBER,
    QUALIFYING_SIGN,
    SCALED,
    STRUCK_OR_RAISED,
    UNKNOWN_ERROR,
    WITHOUT_DAY,
    WITHOUT_MONTH,
    BeyondLimitError,
    SheetLayout,
    parse_xml,
)

_NUMBER_WITH_WORD: Final = re.compile(r"(\d[\d\s.,]{0,40}?)\s*([^\W\d_]{1,20}|%)\.?\s*")
_MONTH_AND_YEAR: Final = re.compile(r"(?:\w+\W+)?(\d{4}|\d\d)(?: ?г\.?)?")


def scan_ods(archive: ZipFile) -> list[SheetLayout]:
    """Return the layout of each sheet. The scan ends at the first sheet that exceeds a limit."""
    scanner = _Scanner()
    try:
        if "styles.xml" in archive.namelist():
            parser = expat.ParserCreate()
            parser.StartElementHandler = scanner.see_style
            parse_xml(archive, "styles.xml", parser, lambda: (parser.CurrentByteIndex, 0))
        parse_xml(archive, "content.xml", scanner.parser, scanner.position)
    except BeyondLimitError as error:
        scanner.layout.problem = error.args[0]
        return [scanner.layout]
    for layout in scanner.layouts:
        layout.check_extent()
    return scanner.layouts


class _Scanner:
    """Follows the elements of all sheets. Equal rows, columns and cells are written once, with their number."""

    def __init__(self) -> None:
        self.layouts: list[SheetLayout] = []
        self.layout = SheetLayout()
        self.parser = expat.ParserCreate()
        self.parser.StartElementHandler = self._start
        self._lines = range(1, 1)  # of the current row
        self._columns = range(0)  # of the current cell
        self._declared_columns = 0
        self._is_row_hidden = False
        self._preamble_elements = self._formatted_repeats = 0
        self._stored_number = self._shown_text = ""  # of the current cell
        self._style = ""  # that is being defined
        self._struck_styles: set[str] = set()  # and those that raise their text
        self._struck_columns: set[int] = set()  # whose cells have such a style by default
        self._may_strike_out = False
        self._row_style: str | None = None  # that the cells of the current row have by default

    def see_style(self, tag: str, attributes: dict[str, str]) -> None:
        """Follow the definitions of styles."""
        if "style:name" in attributes or tag == "style:default-style":
            self._style = attributes.get("style:name", "")
            if attributes.get("style:parent-style-name") in self._struck_styles:
                self._struck_styles.add(self._style)
        elif tag == "style:map":
            self._may_strike_out |= attributes.get("style:apply-style-name") in self._struck_styles
        elif tag == "style:text-properties":
            stroke = attributes.get("style:text-line-through-style", attributes.get("style:text-line-through-type"))
            if stroke not in (None, "none") or re.match("super|[1-9]", attributes.get("style:text-position", "")):
                self._struck_styles.add(self._style)
            elif stroke:
                self._struck_styles.discard(self._style)

    def position(self) -> tuple[int, int]:
        return (self._lines.start, self._columns.start) if self.layouts else (self._preamble_elements, 0)

    def _start(self, tag: str, attributes: dict[str, str]) -> None:
        if tag in ("table:table-cell", "table:covered-table-cell"):
            self._start_cell(attributes)
        elif tag == "text:p":  # a comment's paragraphs come before the cell's own
            self._shown_text = ""
        elif tag == "text:span" and attributes.get("text:style-name") in self._struck_styles:
            self._add_format_word(STRUCK_OR_RAISED)
        elif tag == "table:table-row":
            self._row_style = attributes.get("table:default-cell-style-name")
            self._lines = _after(self._lines.stop, attributes.get("table:number-rows-repeated"))
            self._columns = range(0)
            self._is_row_hidden = _is_hidden(attributes)
        elif tag == "table:table-column":
            columns = _after(self._declared_columns, attributes.get("table:number-columns-repeated"))
            self._declared_columns = columns.stop
            if _is_hidden(attributes):
                self.layout.hide_columns(columns.start, columns.stop - 1)
            if attributes.get("table:default-cell-style-name") in self._struck_styles:
                self._struck_columns.update(range(columns.start, min(columns.stop, COLUMNS_MAX)))
        elif tag == "table:table":
            self.layout = SheetLayout(attributes.get("table:name", ""), may_strike_out=self._may_strike_out)
            self.layouts.append(self.layout)
            self._lines, self._declared_columns = range(1, 1), 0
            self._struck_columns.clear()
        elif not self.layouts:
            self._preamble_elements += 1
            self.see_style(tag, attributes)

    def _start_cell(self, attributes: dict[str, str]) -> None:
        self.parser.CharacterDataHandler = None
        self._columns = _after(self._columns.stop, attributes.get("table:number-columns-repeated"))
        if "office:value-type" not in attributes:
            if "table:formula" in attributes and "calcext:value-type" not in attributes:
                self.layout.add_value(self._lines.start, self._columns.start, error=NO_RESULT)
            return
        layout, line, column = self.layout, self._lines.start, self._columns.start
        layout.add_value(self._lines.stop - 1, self._columns.stop - 1)
        layout.filled_lines += len(self._lines) > 1
        if self._is_row_hidden and line not in layout.hidden_lines:
            layout.hidden_lines.update(self._lines[:LINES_MAX])
        if "table:number-rows-spanned" in attributes or "table:number-columns-spanned" in attributes:
            height, width = (int(attributes.get(f"table:number-{way}-spanned", 1)) for way in ("rows", "columns"))
            layout.add_merge(line, line + height - 1, column, column + width - 1)
        if self._struck_styles and self._is_struck(attributes.get("table:style-name", self._row_style)):
            self._add_format_word(STRUCK_OR_RAISED)
        if "office:value" in attributes:
            self._stored_number, self._shown_text = attributes["office:value"], ""
            self.parser.CharacterDataHandler = self._number_text
        if attributes.get("office:date-value", "").endswith("-01"):
            self._stored_number = attributes["office:date-value"]
            self.parser.CharacterDataHandler = self._date_text
        if attributes.get("calcext:value-type") == "error":  # a formula is never written as repeated
            layout.add_error(line, column, UNKNOWN_ERROR)
            self.parser.CharacterDataHandler = self._error_text

    def _is_struck(self, style: str | None) -> bool:
        return style in self._struck_styles if style else self._columns.start in self._struck_columns

    def _number_text(self, text: str) -> None:
        """Note the word that a number is shown with. The file has each cell's text as its format shows it."""
        self._shown_text = (self._shown_text + text)[:100]
        code = DIALLING_CODE.match(self._shown_text.replace("(", ""))
        if code and "+" + re.sub(r"\D", "", self._shown_text) == code[0] + self._stored_number:
            self._add_format_word(code[0])
        digits = re.sub("[ ()-]", "", self._shown_text)
        if digits != self._stored_number == digits.lstrip("0") and PADDED_NUMBER.fullmatch(zeros := "0" * len(digits)):
            self._add_format_word(zeros)
        if text[-1].isdigit() or (match := _NUMBER_WITH_WORD.fullmatch(self._shown_text)) is None:
            if QUALIFYING_SIGN.search(text) or TWO_LETTERS.search(text):
                self._add_format_word(SCALED)
            return
        stored, digits = float(self._stored_number), re.sub(r"\D", "", match[1])
        decimal_counts = (0, len(re.split("[.,]", match[1].strip())[-1]))
        is_stored = any(abs(int(digits) - stored * 10**count) <= 1 for count in decimal_counts)
        self._add_format_word(match[2] if is_stored or match[2] == "%" else SCALED)

    def _date_text(self, text: str) -> None:
        """Note a first of the month that is shown without its day."""
        month = _MONTH_AND_YEAR.fullmatch(text[:100])
        if month and self._stored_number.partition("-")[0].endswith(month[1]):
            self._add_format_word(WITHOUT_DAY if month.start(1) else WITHOUT_MONTH)

    def _add_format_word(self, word: str) -> None:
        self._formatted_repeats += len(self._lines) * len(self._columns) - 1
        if self._formatted_repeats > SPARE_CELLS_MAX:
            raise ValueError("number-rows-repeated")
        for line, column in product(self._lines, self._columns):
            self.layout.add_format_word(line, column, word)

    def _error_text(self, text: str) -> None:
        if text.startswith("#"):
            self.layout.add_error(self._lines.start, self._columns.start, text[:20])


def _after(start: int, repeated: str | None) -> range:
    return range(start, start + (max(1, int(repeated)) if repeated else 1))


def _is_hidden(attributes: dict[str, str]) -> bool:
    return attributes.get("table:visibility") in ("collapse", "filter")
