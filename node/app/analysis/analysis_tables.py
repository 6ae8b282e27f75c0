"""Lays out breakdowns and rankings as lines of cells, for the terminal and for workbooks."""

from collections.abc import Callable, Iterator
from decimal import Decimal

from node.app.analysis.breakdown import ALL, Breakdown, Group, SeizureTally
from node.app.analysis.groupings import title_of
from node.app.analysis.rankings import Connection, Ranking
from node.text.formatting import when
from node.text.i18n import _
from node.text.labels import unit_text

type Cell = str | int | Decimal
type Lines = list[list[Cell]]  # the first is the header


def list_tables(table: Breakdown, format_mass: Callable[[Decimal], Cell], mass_title: str) -> Iterator[Lines]:
    """Yield the table of the rows' totals; or with two groupings, one of seizures and one of masses."""
    rows, title = [*table.rows, Group(ALL, "", _("Total"))], title_of(table.by[0])
    if not table.columns:
        units = [*table.tally().amounts.other]
        lines: Lines = [[title, _("seizures"), mass_title, *map(unit_text, units)]]
        for row in rows:
            now = table.tally(row.key).amounts
            lines.append([row.title, now.count, format_mass(now.mass_g), *(now.other.get(unit, "") for unit in units)])
        if table.before is not None:
            lines[0] += [*(_("before: {amount}").format(amount=name) for name in lines[0][1:3]), _("change")]
            for line, row in zip(lines[1:], rows, strict=True):
                before = table.tally(row.key, is_before=True)
                line += [before.count, format_mass(before.mass_g), table.change(row.key)]
        yield lines
        return
    measures: dict[str, Callable[[SeizureTally], Cell]] = {
        _("seizures"): lambda tally: tally.count,
        mass_title: lambda tally: format_mass(tally.mass_g),
    }
    for name, measure in measures.items():
        lines = [[f"{title}: {name}", *(column.title for column in table.columns), _("Total")]]
        lines[0] += [] if table.before is None else [_("before")]
        for row in rows:
            lines.append(
                [row.title, *(measure(table.tally(row.key, key)) for key in (*(one.key for one in table.columns), ALL))]
            )
            lines[-1] += [] if table.before is None else [measure(table.tally(row.key, is_before=True))]
        yield lines


def describe_overlap(table: Breakdown) -> list[str]:
    """Return a sentence if the rows do not add up to the total."""
    return [_("A seizure with several values is counted under each, and once in the total.")] * table.has_overlap


def list_ranking_lines(ranking: Ranking) -> Lines:
    head: list[Cell] = [
        title_of(ranking.kind),
        _("seizures"),
        _("other records"),
        _("agencies"),
        _("first day"),
        _("last day"),
        "",
    ]
    lines = [head]
    for row in ranking.listed.rows:
        days, remarks = [when(row.first_ms)[:10], when(row.last_ms)[:10]], "; ".join(list_remarks(row))
        lines.append([row.subject.text, row.seizures, row.other_records, ", ".join(row.agencies), *days, remarks])
    return lines


def list_remarks(connection: Connection) -> list[str]:
    wanted = {"wanted": _("WANTED"), "possibly_wanted": _("may be wanted")}.get(connection.wanted)
    remarks = (wanted, connection.is_name_only and _("name only"), connection.is_sealed and _("sealed"))
    return [remark for remark in remarks if remark]
