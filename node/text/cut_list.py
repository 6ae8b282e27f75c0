"""A list of which only some rows are shown, and the one sentence that says so."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TypedDict

from node.text.i18n import _
from node.text.notices import Notice


class JsonCut(TypedDict):
    """What `--json` says of a cut list, under the key "cut"."""

    shown: int
    total: int
    more: str


@dataclass(frozen=True)
class CutList[Row]:
    """The rows to show, and how many there are in all. Nothing may be counted or checked in `rows`."""

    rows: Sequence[Row]
    total: int
    more: str = ""  # the option or command that lists the rest; the page has a link instead

    @property
    def is_cut(self) -> bool:
        return self.total > len(self.rows)

    @property
    def sentence(self) -> str:
        """The text "shown: N of M", or "" if the list is complete."""
        return _("shown: {count} of {all}").format(count=len(self.rows), all=self.total) if self.is_cut else ""

    def notices(self) -> list[Notice]:
        """Return the sentence with what to type for the rest, or nothing if the list is complete."""
        advice = _("more: {command}").format(command=self.more) if self.more else ""
        return [Notice(self.sentence, advice)] if self.is_cut else []

    def lines(self, indent: str = "") -> list[str]:
        """Return `notices` as a terminal shows them."""
        return [indent + notice.with_advice() for notice in self.notices()]

    def json_keys(self) -> dict[str, JsonCut]:
        """Return the key to add to the output of `--json`, or none if the list is complete."""
        return {"cut": JsonCut(shown=len(self.rows), total=self.total, more=self.more)} if self.is_cut else {}


def cut_list[Row](rows: Sequence[Row], rows_max: int | None, more: str = "", *, unlisted: int = 0) -> CutList[Row]:
    """Return the first rows, or all if `rows_max` is None. The node has counted `unlisted` further ones."""
    return CutList(rows[:rows_max], len(rows) + unlisted, more)


def cut_by_option[Row](rows: Sequence[Row], total: int, limit_max: int | None = None) -> CutList[Row]:
    """Return the rows of a command whose --limit, which may be at most `limit_max`, lists the rest."""
    limit = min(total, limit_max or total)
    return CutList(rows, total, f"--limit {limit}" if limit > len(rows) else "")
