"""A list of texts that a person ticks, edits and adds to. It is data, which the terminal and the page each draw."""

from collections.abc import Sequence
from typing import NamedTuple


class ChecklistRow(NamedTuple):
    text: str
    is_ticked: bool | None  # None until the person has said it
    note: str = ""  # where it comes from, or what is doubtful about it


class Checklist(NamedTuple):
    title: str
    rows: Sequence[ChecklistRow]
    if_empty: str = ""  # why one row at least must be ticked, if that is so
    needs_answer: bool = True  # False if it only repeats what the person has just given
    may_add: bool = True  # False if it only asks about its rows

    @property
    def ticked(self) -> list[str]:
        """The texts that count. An undecided one does, until the person says otherwise."""
        return [*dict.fromkeys(row.text for row in self.rows if row.is_ticked is not False and row.text)]

    @property
    def is_complete(self) -> bool:
        return all(row.is_ticked is not None for row in self.rows) and bool(self.ticked or not self.if_empty)
