"""What the rules of `row_kinds.py` know about a row and about the rows above it, and what they may answer."""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Final, Literal, NamedTuple

from ledger.search.language.selectors import phones, plates
from node.app.forms.plates import plate_written
from node.app.tables.column_formats import is_empty
from node.app.tables.rows import row_words as words
from node.app.tables.rows.row_fields import cell_at
from node.app.tables.rows.row_shapes import RowShape, texts_of
from node.app.tables.rows.row_sums import Amount, RunningSums, SumComparison
from node.app.tables.rows.shown_cells import ShownRow

type RowKind = Literal[
    "title", "header", "numbers", "heading", "data", "subtotal", "total", "signature", "note", "unclear"
]
TEXT_CHARS_MAX: Final = 200  # so much of a text is looked at
_LONG_WORD: Final = re.compile(r"[^\W\d]{4}")


class StatedTotal(NamedTuple):
    """The verdict on a row of totals. Only the rows below it show whether it is a subtotal or the grand total."""

    amounts: Sequence[Amount]
    comparison: SumComparison | None  # None if it has no numbers, or no rows stand above it


type Verdict = RowKind | StatedTotal


def first_verdict[Row](rules: Iterable[Callable[[Row], Verdict | None]], row: Row) -> Verdict:
    """Return the verdict of the first rule that has one. A row about which no rule has any is data."""
    for rule in rules:
        if (verdict := rule(row)) is not None:
            return verdict
    return "data"


@dataclass(slots=True)
class TableSoFar:
    """What is known about a sheet when a row is judged."""

    shape: RowShape  # of the rows under the latest header
    is_json: bool
    spans: Mapping[int, range]  # by line: the columns across which a cell is merged
    has_begun: bool = False  # its first header has passed, or it has none
    sums: RunningSums = field(default_factory=RunningSums)
    previous_kind: RowKind = "title"
    previous_line: int = 0
    # `rules_for_amounts.py` learns these two as it goes.
    total_labels: set[str] = field(default_factory=set)  # of the rows that were found to be totals by their numbers
    bare_count: int = 0  # seizures without a description

    @property
    def ends_in_a_total(self) -> bool:
        return self.previous_kind in ("subtotal", "total")


class RowEvidence:
    """A row in its table. Most rows are plain records, so most facts are worked out only when a rule asks.

    `search_text` has the row's cells in the form that `row_words.TELLING_WORD` searches.
    """

    def __init__(self, shown: ShownRow, search_text: str, table: TableSoFar) -> None:
        self.shown, self.cells, self.search_text = shown, shown.cells, search_text
        self.table, self.shape, self.columns = table, table.shape, table.shape.columns
        # A word for a total, a post or a note. No rule asks that about JSON, so it is spared the search.
        self.has_telling_word = not table.is_json and words.TELLING_WORD.search(search_text) is not None

    def own_texts(self) -> dict[int, str]:
        """Return the row's texts by column, without those that it takes over from the rows above."""
        return texts_of(self.shown.row.cells, self.columns)

    @property
    def shares_anchor(self) -> bool:
        """Its amount, or what it is about, is a merged cell that begins in a row above."""
        return not self.columns.anchors.isdisjoint(self.shown.merged_columns)

    @property
    def lacks_number(self) -> bool:
        """The table numbers its rows or gives them keys, but not this one."""
        serial = self.shape.serial
        if serial is None:
            return False
        text = cell_at(self.cells, serial)
        return not text or (serial != self.columns.key and not text[0].isdigit())

    @property
    def is_numbered(self) -> bool:
        return self.shape.serial is not None and not self.lacks_number

    @cached_property
    def is_odd(self) -> bool:
        """It lacks its number, or a cell that most rows have."""
        return self.lacks_number or not all(cell_at(self.cells, index) for index in self.shape.usual)

    @property
    def may_be_record(self) -> bool:
        """It has all that a record needs. A plate, a phone, a day and an amount have digits."""
        shape, cells = self.shape, self.cells
        days = (cell_at(cells, index) for index in shape.dated)
        if not all(words.has_digit(day) or is_empty(day) for day in days):
            return False
        if self.columns.type not in ("seizure", "vehicle", "phone"):
            return all(any(cell_at(cells, index) for index in indexes) for indexes in shape.required)
        has_drug = not self.columns.items or any(
            not substance.indexes or cell_at(cells, substance.indexes[0])
            for _amount, substance, _unit in self.columns.items
        )
        return has_drug and all(
            any(words.has_digit(cell_at(cells, index)) for index in indexes) for indexes in shape.required
        )

    def subject_in(self, texts: Mapping[int, str]) -> str:
        """Return the text in the columns that say what a record is about, such as a name or a plate."""
        return " ".join(texts[index] for index in self.shape.required[0] if index in texts)


def names_a_subject(text: str) -> bool:
    """Return whether a text names a person, a plate or a phone, whatever other words stand beside that."""
    text = text[:TEXT_CHARS_MAX]
    name = words.before_total(text)
    if words.names_somebody(name) or (words.has_surname(name) and words.is_like_a_name(name)):
        return True
    return bool(plates(text) or phones(text) or (is_plate(text) and words.has_letter(text)))


def is_plate(text: str) -> bool:
    """Return whether a text is a plate. Any word with a number may be a foreign one, so a long word rules that out."""
    return not _LONG_WORD.search(text) and plate_written(text[:TEXT_CHARS_MAX]) is not None


def ends_in_a_signer(texts: Mapping[int, str]) -> bool:
    """Return whether a row has no digits, and ends in a name with initials."""
    return words.has_initials(texts[max(texts)]) and not any(map(words.has_digit, texts.values()))
