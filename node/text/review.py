"""What a person sees once, before anything is signed. It is data, which the terminal and the page each draw."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from node.text.cut_list import CutList
from node.text.i18n import _
from node.text.notices import Notice


class ChangeRow(NamedTuple):
    """A change. If several records get the same one, they share a row."""

    text: str
    records: CutList[str] | None = None  # their names; None if the command is about one record


class ReviewQuestion(NamedTuple):
    """A question to which the answer no signs nothing."""

    text: str
    is_yes_usual: bool = False  # so that Enter gives that answer
    warning: Notice | None = None  # what it is about, if that is not the whole review


@dataclass(frozen=True, slots=True)
class Review:
    """Its parts stand in the order in which they are drawn."""

    head: Sequence[Notice] = ()  # the counts, the readers, and who becomes wanted or stops being so
    rows: CutList[ChangeRow] | None = None
    risks: Sequence[ReviewQuestion] = ()  # each needs an answer of its own
    confirmation: ReviewQuestion | None = None  # of the whole

    @property
    def questions(self) -> list[ReviewQuestion]:
        return [*self.risks, *filter(None, [self.confirmation])]

    def list_lines(self) -> Iterator[Notice]:
        """Yield all that precedes the questions, as a terminal or a program gets it."""
        yield from self.head
        if self.rows is None:
            return
        for row in self.rows.rows:
            yield Notice(title_of(row), kind="summary" if self.confirmation else "", is_detail=not self.confirmation)
            if row.records is not None:
                yield from (Notice(f"    {name}") for name in (*row.records.rows, *row.records.lines()))
        yield from self.rows.notices()


def title_of(row: ChangeRow) -> str:
    """Return a row's change, with the number of its records if there are several."""
    if row.records is None or row.records.total == 1:
        return row.text
    return _("{change} (records: {count})").format(change=row.text, count=row.records.total)
