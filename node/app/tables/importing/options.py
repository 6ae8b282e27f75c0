"""What an import is asked to do, and what it has done."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Literal, NamedTuple

from keys.errors import UsageError
from node.app.tables.column_maps import Map
from node.app.tables.rows.row_evidence import RowKind
from node.app.tables.rows.row_sorter import SortedRow
from node.text.i18n import _
from node.text.notices import Notice

type RowReason = Literal["erased", "closed", "retracted", "changed", "disputed", "outdated", "new", "gone"]


@dataclass(frozen=True)
class ImportOptions:
    """How a file is to be imported."""

    type: str | None = None  # of its records; None: detect it from the columns
    map: Path | Map | None = None  # a column map that the person wrote, or took from a preview
    dry_run: bool = False
    refused: Path | None = None  # the file that gets the refused rows
    sheet: str | None = None  # of a workbook with several
    source: str | None = None  # the register's name; a changed row then corrects its record
    whole: bool = False  # the file has all rows of the register, so the records of the others are retracted
    readers: Sequence[str] | None = None  # for whom new records are sealed
    expect: int | None = None  # so many of the source's records may be retracted or rewritten
    confirms_retractions: bool = False  # however many rows are missing, the file is known not to be cut off
    # What a person has chosen on seeing a plan:
    register: str | None = None  # the name of the one that the table continues, or "" for a new one
    corrects: bool | None = None  # the records of changed rows
    ends: bool | None = None  # the records of gone rows
    shown_plan: str | None = None  # its fingerprint. It was on a screen of its own, and only that plan is signed


class PlanChangedError(UsageError):
    """What would be signed is no longer what the person has seen. An answer may have changed the table's `map`."""

    map: Map | None = None


class PlannedRow(NamedTuple):
    """A row or a record, as a plan lists it. `why` is what has become of the row, or else of its record."""

    line: int  # 0 if the table has no such row
    key: str
    record: bytes
    why: RowReason
    fields: tuple[str, ...] = ()  # that differ in a changed row, if they are known
    changes: tuple[str, ...] = ()  # a line for each changed value, or a summary, as far as the reader may see those


@dataclass(frozen=True, slots=True)
class RowCounts:
    """What becomes of the rows of a file. All but the last three add up to `rows`."""

    rows: int = 0
    new: int = 0
    known: int = 0  # imported before
    corrected: int = 0  # changed at their source, so their records are corrected
    changed: int = 0  # changed, and only reported
    withheld: int = 0  # their records were erased, closed or retracted
    hidden: int = 0
    ended: int = 0  # rows of a wanted list that say that the search is over
    refused: int = 0
    gone: int = 0  # records that are retracted because their rows are gone
    kept: int = 0  # records in force whose rows are gone, and that stay
    restored: int = 0  # records that were retracted for that reason, and whose rows are back


@dataclass(frozen=True, slots=True)
class ImportResult:
    """How many rows of a file had each outcome. It lists no ids of new records, because there may be a million."""

    written: int = 0  # equal to `counts.new`, except in a dry run
    problems: tuple[tuple[int, str], ...] = ()  # the line and reason of the first refused rows
    notices: tuple[Notice, ...] = ()
    declined_map: Map | None = None  # the person stopped at this proposed map, so nothing was signed
    counts: RowCounts = RowCounts()  # it is frozen
    set_aside: tuple[PlannedRow, ...] = ()  # the first withheld rows, and the changed ones that correct nothing
    corrections: tuple[PlannedRow, ...] = ()
    gone: tuple[PlannedRow, ...] = ()
    is_unsettled: bool = False  # rows were refused, or nobody has decided on changed or gone ones
    register: str = ""
    edition: str = ""  # "" if nothing was signed
    left_out_columns: tuple[str, ...] = ()
    warnings: tuple[Notice, ...] = ()  # that were shown before anything was signed
    left_out: tuple[SortedRow, ...] = ()  # the first rows that are no data
    left_out_counts: tuple[tuple[RowKind, int], ...] = ()

    def summary(self, *, is_dry_run: bool) -> str:
        """Return the counts as a sentence."""
        counts = self.counts
        if is_dry_run:
            text, written = _("{count} rows: {written} would be written, {known}, {refused}"), counts.new
            known_text, refused = _("{count} are already imported"), _("{count} are refused")
        else:
            text, written = _("{count} rows: {written} written, {known}, {refused}"), self.written
            known_text, refused = _("{count} were already imported"), _("{count} refused")
        known_text, refused = known_text.format(count=counts.known), refused.format(count=counts.refused)
        text = text.format(count=counts.rows, written=written, known=known_text, refused=refused)
        others = (
            (counts.corrected, _("to correct: {count}") if is_dry_run else _("corrected: {count}")),
            (counts.gone, _("to retract: {count}") if is_dry_run else _("retracted: {count}")),
            (counts.restored, _("to restore: {count}") if is_dry_run else _("restored: {count}")),
            (counts.changed, _("changed: {count}")),
            (counts.kept, _("gone, and kept: {count}")),
            (counts.ended, _("search ended: {count}")),
            (counts.withheld, _("withheld: {count}")),
            (counts.hidden, _("hidden: {count}")),
        )
        return "; ".join([text, *(words.format(count=count) for count, words in others if count)])
