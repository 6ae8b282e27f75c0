"""A question about a table that says which cells it concerns, so that a screen can put it beside them."""

from collections.abc import Sequence


class CellQuestion(str):
    """It concerns the `cells` of the row at `line`, or the whole `column` of that name."""

    line: int
    cells: Sequence[str]
    column: str

    def __new__(cls, question: str, *, line: int = 0, cells: Sequence[str] = (), column: str = "") -> "CellQuestion":
        placed = super().__new__(cls, question)
        placed.line, placed.cells, placed.column = line, cells, column
        return placed
