"""What the author of a sheet sees besides its values. Lines count from 1 and columns from 0, as in all tables."""

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import lru_cache, partial
from typing import Final, NamedTuple
from xml.parsers import expat
from zipfile import ZipFile

from keys.errors import UsageError
from keys.translatable import translatable
from node.app.tables.limits import CELL_CHARS_MAX, CELLS_PER_VALUE_MAX, COLUMNS_MAX, LINES_MAX, SPARE_CELLS_MAX

BLOCK_BYTES: Final = 1 << 20
CELL_BYTES_MAX: Final = 10 * CELL_CHARS_MAX  # of XML, in which a character may be written as "&#1234567;"
_ERROR_TEXTS: Final = {
    0x00: "#NULL!", 0x07: "#DIV/0!", 0x0F: "#VALUE!", 0x17: "#REF!", 0x1D: "#NAME?", 0x24: "#NUM!", 0x2A: "#N/A",
}  # fmt: skip
UNKNOWN_ERROR: Final = "#VALUE!"
NO_RESULT: Final = "#FORMULA!"  # stands for a formula that no spreadsheet has calculated
SCALED: Final = "?"  # the word of a format that shows another number than the stored one, or a unit that depends on it
WITHOUT_DAY: Final = "<month>"  # the word of a format that shows a date's month and year, but not its day
WITHOUT_MONTH: Final = "<year>"  # the word of a format that shows only the year
STRUCK_OR_RAISED: Final = "<font>"  # in place of a word: the cell has text that is struck out, or raised as a footnote
PADDED_NUMBER: Final = re.compile("0[0#]{6,19}|0{3,6}")  # a format that keeps first zeros, as of a phone or a passport
DIALLING_CODE: Final = re.compile(r"\+(?:99[2-8]|93|7)")  # the word of a format that shows it before a phone
QUALIFYING_SIGN: Final = re.compile("[~≈<>≤≥±?]")
BUILT_IN_FORMATS: Final = {9: "0%", 10: "0.00%", 17: "mmm-yy"}  # the others have no word (ECMA-376, part 1, 18.8.30)
_FORMAT_PART: Final = re.compile(
    r'"([^"]*)"|\\(.)|\[\$([^]-]*)[^]]*\]|\[[^]]*\]|[_*].|general|e[+-]|(.)', re.IGNORECASE
)
# Styling a whole column may write a million of them. One can be skipped if the next row says where it is.
_EMPTY_ROW: Final = re.compile(rb'<row (?![^<>]*hidden)[^<>]*+(?:(?<=/)>|>(?:<c [^<>]*/>)*+</row>)(?=<row r=")')


class BeyondLimitError(Exception):
    """A sheet exceeds a limit. The argument is a translatable message that names the cell."""


class Merge(NamedTuple):
    """Cells that are merged over several lines. The value is in the first line, in `column`."""

    first_line: int
    last_line: int
    column: int


@dataclass(slots=True)
class SheetLayout:
    """The layout of one sheet. A scanner fills it in by the methods below."""

    name: str = ""
    height: int = 0  # the last line with a value
    width: int = 0
    value_count: int = 0
    filled_lines: int = 0
    hidden_lines: set[int] = field(default_factory=set)
    hidden_columns: set[int] = field(default_factory=set)
    errors: dict[int, dict[int, str]] = field(default_factory=dict)  # line -> column -> a text such as "#REF!"
    merges: list[Merge] = field(default_factory=list)
    spans: dict[int, range] = field(default_factory=dict)  # line -> the columns of its widest merged cell
    wide_cells: dict[int, dict[int, int]] = field(default_factory=dict)  # line -> first column -> last column
    format_words: dict[int, dict[int, str]] = field(default_factory=dict)  # column -> line -> see `format_word`
    may_strike_out: bool = False  # a style sheet or a conditional format has such a rule, which is not evaluated
    problem: str = ""  # why the sheet must not be loaded
    _farthest: tuple[int, int, int] = (0, 1, 0)  # the cell that enlarged the rectangle most: by how much, line, column

    def add_value(self, line: int, column: int, word: str | None = None, error: str = "") -> None:
        """Note a cell that has a value, the word of its format, and its error. Raises BeyondLimitError."""
        self.value_count += 1
        if word:
            self.add_format_word(line, column, word)
        if error:
            self.add_error(line, column, error)
        if line <= self.height and column < self.width:
            return
        if line > LINES_MAX or column >= COLUMNS_MAX:
            raise BeyondLimitError(
                translatable(
                    "cell {cell} has a value, but a table may have at most {rows} rows and {columns} columns",
                    cell=cell_name(line, column),
                    rows=LINES_MAX,
                    columns=COLUMNS_MAX,
                )
            )
        self.filled_lines += line > self.height
        area = self.height * self.width
        self.height, self.width = max(self.height, line), max(self.width, column + 1)
        self._farthest = max(self._farthest, (self.height * self.width - area, line, column))

    def add_error(self, line: int, column: int, text: str) -> None:
        self.errors.setdefault(line, {})[column] = text

    def add_merge(self, first_line: int, last_line: int, column: int, last_column: int) -> None:
        if last_column > column:
            self.wide_cells.setdefault(first_line, {})[column] = last_column
        columns = range(column, min(last_column + 1, COLUMNS_MAX))
        if len(columns) > max(1, len(self.spans.get(first_line, ()))):
            self.spans[first_line] = columns
        if last_line > first_line:
            self.merges.append(Merge(first_line, last_line, column))

    def add_format_word(self, line: int, column: int, word: str) -> None:
        words = self.format_words.setdefault(column, {})
        if words.get(line) != STRUCK_OR_RAISED:
            words[line] = word

    def hide_columns(self, first: int, last: int) -> None:
        self.hidden_columns.update(range(first, min(last + 1, COLUMNS_MAX)))

    @contextmanager
    def scanning(self) -> Iterator[None]:
        """Check the extent when the block ends. If a limit is exceeded, the block ends there and `problem` is set."""
        try:
            yield
        except BeyondLimitError as error:
            self.problem = error.args[0]
        else:
            self.check_extent()

    def check_extent(self) -> None:
        """Set `problem` if the rectangle that contains all values is nearly empty, and so large that this matters."""
        if self.height * self.width > SPARE_CELLS_MAX + CELLS_PER_VALUE_MAX * self.value_count:
            self.problem = translatable(
                "cell {cell} has a value far away from the table; delete it, and save the file again",
                cell=cell_name(*self._farthest[1:]),
            )


def error_text(code: int) -> str:
    """Return the text of an error in xls or xlsb."""
    return _ERROR_TEXTS.get(code, UNKNOWN_ERROR)


def strikes_or_raises(record: bytes | memoryview, *, script_offset: int) -> bool:
    """Return whether a font of xls or xlsb strikes its text out, or raises it."""
    return bool(record[2] & 0x08) or record[script_offset] == 1


def format_word(code: str) -> str:
    """Return the word that a number format shows beside a positive number; "" if there is none, or it is for days.

    >>> [format_word(code) for code in ('0.0" кг"', "0%", '0.0,"kg"', 'dd.mm.yyyy"г."', "#,##0.00;[Red]-0")]
    ['кг', '%', '?', '', '']
    """
    if dialling_code := DIALLING_CODE.match(re.sub(r'["\\( ]', "", code)):
        return dialling_code[0]
    if PADDED_NUMBER.fullmatch(digits := re.sub(r'["\\() -]', "", code)):
        return digits
    words, signs = [""], ""
    for quoted, escaped, currency, sign in _FORMAT_PART.findall(code[:255]):
        if sign == ";":
            words.append("")
        elif len(words) == 1:
            signs += sign
            if QUALIFYING_SIGN.search(quoted + escaped + sign.strip("?")):  # a bare "?" stands for a digit
                return SCALED
        words[-1] += quoted + escaped + currency + (sign if sign == "%" or sign.isalpha() else "")
    if "yy" in signs.lower() and "d" not in signs.lower():
        return WITHOUT_DAY if "m" in signs.lower() else WITHOUT_MONTH
    if not re.search("[0#?]|general", code, re.IGNORECASE) or re.search("[dy]|h.*m|m.*s", signs, re.IGNORECASE):
        return ""
    words = [" ".join(re.findall(r"[^\W\d_]+|%", word)) for word in words]
    is_conditional = re.search(r"\[[<>=]", code) and len(set(words)) > 1
    return SCALED if is_conditional or re.search("[0#?],(?![0#?,])|,,", signs) else words[0]


def cell_name(line: int, column: int) -> str:
    """Return the name that a spreadsheet shows for a cell.

    >>> cell_name(2, 4), cell_name(1048576, 51)
    ('E2', 'AZ1048576')
    """
    letters, rest = "", column + 1
    while rest > 0:
        rest, letter = divmod(rest - 1, 26)
        letters = chr(ord("A") + letter) + letters
    return f"{letters}{line}"


@lru_cache(COLUMNS_MAX)
def column_index(letters: str) -> int:
    """Return the index of a column such as "AZ". Raises ValueError."""
    if not (letters.isascii() and letters.isalpha() and len(letters) <= 7):
        raise ValueError(letters[:20])
    index = 0
    for letter in letters.upper():
        index = index * 26 + ord(letter) - ord("A") + 1
    return index - 1


def parse_xml(
    archive: ZipFile, member: str, parser: expat.XMLParserType, position: Callable[[], tuple[int, int]]
) -> None:
    """Feed a file's XML to a parser. Raises BeyondLimitError if it stays too long in one cell, at `position()`."""

    def refuse_doctype(*_declaration: object) -> None:
        raise ValueError("DOCTYPE")  # its entities could expand without limit

    parser.StartDoctypeDeclHandler = refuse_doctype
    parser.buffer_text = True
    last_position, bytes_there = position(), 0
    for block in blocks_of(archive, member):
        parser.Parse(_EMPTY_ROW.sub(b"", block))
        bytes_there = bytes_there + len(block) if position() == last_position else 0
        last_position = position()
        if bytes_there > CELL_BYTES_MAX:
            raise BeyondLimitError(long_cell_message(*last_position))
    parser.Parse(b"", True)  # noqa: FBT003  # it takes no name


def blocks_of(archive: ZipFile, member: str) -> Iterator[bytes]:
    with archive.open(member) as file:
        yield from iter(partial(file.read, BLOCK_BYTES), b"")


def unreadable_error(file_name: str, why: object) -> UsageError:
    return UsageError("{file} cannot be read as a table: {why}", file=file_name, why=why)


def long_cell_message(line: int, column: int) -> str:
    return translatable(
        "cell {cell} has more than {count} characters", cell=cell_name(line, column), count=CELL_CHARS_MAX
    )
