"""What an import is asked to do, and what it has done."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from node.app.tables.column_maps import Map
from node.app.tables.rows.row_evidence import RowKind
from node.app.tables.rows.row_sorter import SortedRow
from node.text.i18n import _
from node.text.notices import Notice

RowReason = Literal["erased", "closed", "retracted", "changed", "disputed", "outdated"]


@dataclass(frozen=True)
class ImportOptions:
    """How a file is to be imported."""

    type: str | None = None  # of its records; None: detect it from the columns
    map: Path | Map | None = None  # a column map that the person wrote, or took from a preview
    dry_run: bool = False
    refused: Path | None = None  # the file that gets the refused rows
    sheet: str | None = None  # of a workbook with several
    source: str | None = None  # the database that the rows come from; a changed row then corrects its record
    whole: bool = False  # the file has all rows of that source, so the records of the others are retracted
    readers: Sequence[str] | None = None  # for whom new records are sealed
    expect: int | None = None  # so many of the source's records may be retracted or rewritten
    confirms_retractions: bool = False  # however many rows are missing, the file is known not to be cut off
    is_reviewed: bool = False  # the person has seen the preview on a screen of its own, so it is not shown again


@dataclass(frozen=True, slots=True)
class RowWithRecord:
    """A row that is not written because of the record that it became earlier. `why` is that record's state."""

    line: int
    key: str
    record: bytes
    why: RowReason
    fields: tuple[str, ...] = ()  # that differ in a changed row, if they are known
    changes: tuple[str, ...] = ()  # for an edited export: a line for each value that it would correct


@dataclass(frozen=True, slots=True)
class RowCounts:
    """What becomes of the rows of a file. All but `gone` and `restored` add up to `rows`."""

    rows: int = 0
    new: int = 0
    known: int = 0  # imported before
    corrected: int = 0  # changed at their source, so their records are corrected
    changed: int = 0  # changed, and only reported
    withheld: int = 0  # their records were erased, closed or retracted
    hidden: int = 0
    refused: int = 0
    gone: int = 0  # records that are retracted because their source no longer has their rows
    restored: int = 0  # records that were retracted for that reason, and whose rows are back


@dataclass(frozen=True, slots=True)
class ImportResult:
    """How many rows of a file had each outcome. It lists no ids of new records, because there may be a million."""

    written: int = 0  # equal to `counts.new`, except in a dry run
    problems: tuple[tuple[int, str], ...] = ()  # the line and reason of the first refused rows
    notices: tuple[Notice, ...] = ()
    declined_map: Map | None = None  # the person stopped at this proposed map, so nothing was signed
    counts: RowCounts = RowCounts()  # it is frozen
    set_aside: tuple[RowWithRecord, ...] = ()  # the first withheld rows, and the first changed ones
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
            (counts.withheld, _("withheld: {count}")),
            (counts.hidden, _("hidden: {count}")),
        )
        return "; ".join([text, *(words.format(count=count) for count, words in others if count)])
