"""Saves the figures of a period as a workbook or as CSV: the tables of the screen, one below the other.

Headings and names are in the reader's language, and masses are exact grams.
"""

import csv
from collections.abc import Iterable, Iterator, Mapping, Sequence
from decimal import Decimal
from pathlib import Path
from typing import IO

from keys.errors import LocalError
from keys.files import written_file
from node.app.analysis.figures import ComparedRow, PeriodFigures, change_percent, name_of
from node.app.subjects.events import describe_event
from node.app.tables.cells import cell_text
from node.app.tables.workbooks.writer import SheetLine, write_small_workbook
from node.app.tables.write_workbook import text_into
from node.text.i18n import _, language
from node.text.labels import unit_text
from node.text.record_state import sender_name
from node.text.summaries import label_sealed


def save_figures(path: Path, figures: PeriodFigures, titles: Mapping[str, str], banners: Sequence[str]) -> None:
    """Write a workbook if the name ends in .xlsx, and otherwise CSV. Raises LocalError.

    `titles` are those of the agencies. `banners` come first, and say who may read the file and why its
    figures may be incomplete.
    """
    save_lines(path, _list_lines(figures, titles), banners)


def save_lines(path: Path, body: Iterable[SheetLine], banners: Sequence[str]) -> None:
    """Do `save_figures` for any tables."""
    lines = [*(SheetLine([banner], is_heading=True) for banner in banners), *body]
    try:
        with written_file(path, mode=0o600) as out:
            (write_small_workbook if path.suffix == ".xlsx" else _write_csv)(lines, out)
    except OSError as error:
        raise LocalError("{file} cannot be written: {why}", file=path, why=error) from None


def _list_lines(figures: PeriodFigures, titles: Mapping[str, str]) -> Iterator[SheetLine]:
    yield SheetLine([figures.comparison], is_heading=True)
    total, stats = figures.total, figures.regions
    units = [*{**total.now.other, **total.before.other}]
    amounts = [_("seizures"), _("grams"), *map(unit_text, units)]
    columns = [*amounts, *(_("before: {amount}").format(amount=name) for name in amounts), _("change in mass, %")]

    def cells_of(row: ComparedRow) -> list[str | int | Decimal]:
        change = change_percent(row.now.mass_g, row.before.mass_g)
        return [*row.now.numbers(units), *row.before.numbers(units), "" if change is None else change]

    yield from _head("", columns)
    yield SheetLine([_("Total"), *cells_of(total)])
    tables = {"substance": _("By drug"), "unit": _("By team"), "agency": _("By agency"), "region": _("By region")}
    for by, title in tables.items():
        yield from _head(title, columns)
        for row in figures.tables[by]:
            yield SheetLine([label_sealed(name_of(by, row.key, titles), is_sealed=row.is_sealed), *cells_of(row)])
    month_units = [*dict.fromkeys([*units, *(unit for bar in figures.months for unit in bar.amounts.other)])]
    yield from _head(_("Seizures by month"), [_("seizures"), _("grams"), *map(unit_text, month_units)])
    for bar in figures.months:
        yield SheetLine([f"{bar.days.first} – {bar.days.last}", *bar.amounts.numbers(month_units)])
    yield from _head(_("Largest seizures"), [])
    for event in map(describe_event, figures.largest):
        yield SheetLine([f"{event.day}, {sender_name(event.row)}: {event.text}"])
    notices = [*stats.double_count_notices, *stats.gap_notices]
    yield from (SheetLine([note]) for note in ("", *figures.credit_notes, *(notice.text for notice in notices)))


def _head(title: str, columns: Sequence[str]) -> list[SheetLine]:
    return [SheetLine([]), SheetLine([title, *columns], is_heading=True)]


def _write_csv(lines: Sequence[SheetLine], out: IO[bytes]) -> None:
    """Write CSV as Excel reads it in the current language."""
    delimiter, decimal_mark = (",", ".") if language() == "en" else (";", ",")
    with text_into(out, "utf-8-sig") as file:
        csv.writer(file, delimiter=delimiter).writerows(
            [
                cell_text(cell) if isinstance(cell, str) else f"{Decimal(cell):f}".replace(".", decimal_mark)
                for cell in line.cells
            ]
            for line in lines
        )
