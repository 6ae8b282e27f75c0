"""Reads the tables of an HTML page. Web systems save such pages under the name of a workbook."""

import re
from html.parser import HTMLParser
from typing import Final

from keys.translatable import translatable
from node.app.tables.limits import CELL_CHARS_MAX, COLUMNS_MAX, HTML_CELLS_MAX
from node.app.tables.read_workbook import NumberCell
from node.app.tables.workbooks.layout import STRUCK_OR_RAISED, BeyondLimitError, SheetLayout, long_cell_message

_HIDDEN: Final = re.compile(r"display\s*:\s*none|visibility\s*:\s*hidden|mso-hide\s*:\s*all", re.IGNORECASE)
_BLOCKS: Final = re.compile("br|hr|p|div|li|[uod]l|d[td]|h[1-6]|pre|blockquote|address|section|center|option")
_CLASS: Final = re.compile(r"(?:^|,)\s*\w*\.([\w-]+)\s*(?=,|$)")  # a selector that is only a class
_VOID: Final = ("br", "hr", "img", "input", "wbr")  # these have no end tag
_STORED_NUMBER: Final = re.compile(r"\d{1,15}(\.\d{1,15})?", re.ASCII)
_SHOWN_NUMBER: Final = re.compile(r"[\d\s.,]+")
_DOTTED_DATE: Final = re.compile(r"\d\d?\.\d\d?\.\d+")


class HtmlTables(HTMLParser):
    """The rows of all tables of a page, one table under the other. `feed` raises BeyondLimitError.

    A table inside a cell counts like any other, since pages use the outer one only to arrange their parts.
    """

    def __init__(self) -> None:
        super().__init__()
        self.rows: list[list[str]] = []
        self.layout = SheetLayout()
        self._texts: list[str] | None = None  # of the open cell
        self._stored_number = ""  # Excel keeps it beside the rounded one that is shown
        self._column = self._next_column = self._cell_count = 0
        self._covered_until: dict[int, int] = {}  # column -> the last line of a cell that spans rows
        self._is_code = self._is_row_struck = False
        self._hidden_classes: set[str] = set()  # by the page's style sheets
        self._hidden_tag, self._hidden_depth = "", 0  # the element in the open cell that hides its text

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        if tag in ("table", "tr", "td", "th"):  # end tags may be left out
            self._end_cell()
        if tag == "table":
            self._covered_until = {}
        elif tag == "tr":
            self.rows.append([])
            self._next_column = 0
            if self._is_hidden(dict(attrs)):
                self.layout.hidden_lines.add(len(self.rows))
        elif tag in ("td", "th") and self.rows:
            self._start_cell(dict(attrs))
        elif self._hidden_depth:
            self._hidden_depth += tag == self._hidden_tag
            return
        elif self._texts is not None and tag not in _VOID and self._is_hidden(dict(attrs)):
            self._hidden_tag, self._hidden_depth = tag, 1
            return
        elif self._texts is not None and _BLOCKS.fullmatch(tag):
            self._texts.append("\n")
        is_struck = tag in ("s", "strike", "del", "sup") or "line-through" in (dict(attrs).get("style") or "")
        if tag == "tr":
            self._is_row_struck = is_struck
        elif (is_struck or self._is_row_struck) and self._texts is not None:
            self.layout.add_format_word(len(self.rows), self._column, STRUCK_OR_RAISED)
        self._is_code = tag in ("script", "style")

    def handle_endtag(self, tag: str) -> None:
        self._is_code = False
        if tag in ("table", "tr", "td", "th"):
            self._end_cell()
        elif self._hidden_depth:
            self._hidden_depth -= tag == self._hidden_tag
        elif self._texts is not None and _BLOCKS.fullmatch(tag):
            self._texts.append("\n")

    def handle_data(self, data: str) -> None:
        if self._is_code:
            self.layout.may_strike_out |= "line-through" in data.lower()
            rules = (rule.partition("{") for rule in data.split("}") if _HIDDEN.search(rule) and "@media" not in rule)
            self._hidden_classes.update(name for selector, _brace, _body in rules for name in _CLASS.findall(selector))
        elif self._texts is not None and not self._hidden_depth:
            self._texts.append(data.replace("\n", " "))

    def close(self) -> None:
        """Finish reading. Raises BeyondLimitError if the page ends inside a row, as an unfinished download does."""
        super().close()
        if self._texts is not None:
            raise BeyondLimitError(translatable("it is damaged ({detail})", detail="</table>"))

    def _start_cell(self, attributes: dict[str, str | None]) -> None:
        line, column = len(self.rows), self._next_column
        while self._covered_until.get(column, 0) >= line:
            column += 1
        height, width = _span(attributes.get("rowspan")), _span(attributes.get("colspan"))
        self._cell_count += column + width - self._next_column
        if self._cell_count > HTML_CELLS_MAX:
            raise BeyondLimitError(translatable("it has more than {count} cells", count=HTML_CELLS_MAX))
        self.layout.add_value(line, column)
        self.layout.add_merge(line, line + height - 1, column, column + width - 1)
        if height > 1:
            self._covered_until |= dict.fromkeys(range(column, column + width), line + height - 1)
        if self._is_hidden(attributes):
            self.layout.hide_columns(column, column + width - 1)
        self._texts, self._column, self._next_column = [], column, column + width
        self._stored_number = attributes.get("x:num") or ""

    def _is_hidden(self, attributes: dict[str, str | None]) -> bool:
        is_by_class = not self._hidden_classes.isdisjoint((attributes.get("class") or "").split())
        return is_by_class or "hidden" in attributes or _HIDDEN.search(attributes.get("style") or "") is not None

    def _end_cell(self) -> None:
        if self._texts is None:
            return
        text = "\n".join(filter(None, (" ".join(line.split()) for line in "".join(self._texts).split("\n"))))
        if len(text) > CELL_CHARS_MAX:
            raise BeyondLimitError(long_cell_message(len(self.rows), self._column))
        is_number = _SHOWN_NUMBER.fullmatch(text) and not _DOTTED_DATE.match(text)
        if is_number and _STORED_NUMBER.fullmatch(self._stored_number):
            text = NumberCell(self._stored_number)
        cells = self.rows[-1]
        cells += [*[""] * (self._column - len(cells)), text, *[""] * (self._next_column - self._column - 1)]
        self._texts, self._hidden_depth = None, 0


def _span(text: str | None) -> int:
    digits = (text or "").strip()[:7]
    return max(1, min(int(digits), COLUMNS_MAX)) if digits.isdecimal() else 1
