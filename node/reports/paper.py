"""Renders the report as a paper that an office can file: an A4 sheet of figures to sign, and a list as its annex.

It has no ids, codes or words about nodes. `seizures.py` has the working page, which shows those.
"""

from collections.abc import Sequence
from datetime import datetime, time, timedelta
from decimal import Decimal
from operator import itemgetter
from typing import Final

from node.reports.content import ReportContent, ReportTotals
from node.reports.html import escaped, marked_words, section, table, whole_page
from node.reports.seizures import map_figure, month_figure, partial_months, record_time, warning_not_searched
from node.text.double_counting import credited_lines, uncounted_notes
from node.text.i18n import _, language
from node.text.labels import type_label, unit_text
from protocol import list_limits
from protocol.zone import local

_ON_FIRST_SHEET: Final = 2  # this many records need no annex
_STYLE: Final = """
.pair { display: flex; justify-content: space-between; } .pair section { width: 48%; } .pair th.n { width: auto; }
h2 { margin: 1rem 0 .3rem; } p.period { font-size: 1.15rem; margin: 0; } svg.map { margin: .8rem auto 0; }
.pair td.n { white-space: pre; } .sign { margin-top: 1.2rem; break-inside: avoid; } .sign p { margin: 1.1rem 0 0; }
@media print { svg.map { width: 138mm; height: 91mm; } }
"""


def render_paper(report: ReportContent, whole_address: str = "") -> str:
    """Return the paper as an HTML page in the current language. A preview links to `whole_address`."""
    title, period = _("Report on drug seizures"), period_text(report["since_ms"], report["until_ms"], report["made_ms"])
    preview_note = _preview_note(report, whole_address) if report["is_preview"] else ""
    records = section(_("Records"), preview_note + _records_table(report)) if report["records"] or preview_note else ""
    is_short = len(report["records"]) <= _ON_FIRST_SHEET and not preview_note
    parts = [f'<h1>{escaped(title)}</h1>\n<p class="period">{escaped(period)}</p>']
    if report["selection"]:
        parts.append(f'<p class="made">{escaped(_("Only: {selection}").format(selection=report["selection"]))}</p>')
    parts += [warning_not_searched(report, _), _figures_html(report), records if is_short else ""]
    parts += [f'<p class="note">{escaped(" ".join(_notes(report)))}</p>', _signature(report)]
    if not is_short:
        partial = partial_months(report["since_ms"], report["until_ms"], report["made_ms"])
        months = (
            section(_("Seizures by month"), month_figure(report["months"], _, partial)) if report["months"][1:] else ""
        )
        parts.append(f'<section class="rows"><h1>{escaped(_("Annex"))}</h1>\n{months}\n{records}</section>')
    sealed = _("SEALED, only for: {readers}").format(readers=report["readers"]) if report["sealed"] else ""
    mark = " · ".join(filter(None, (sealed, marked_words(report["marked"], sealed=False, translate=_))))
    return whole_page(f"{title}. {period}", language(), parts, mark, report["network"], style=_STYLE)


def _preview_note(report: ReportContent, whole_address: str) -> str:
    """Return a box that says how much of the annex a preview has, with a link to the whole paper."""
    text = _("This preview lists {shown} of {total} seizures. Print gives the whole report.")
    text = text.format(shown=len(report["records"]), total=sum(row["count"] for row in report["agencies"]))
    link = f'<a id="whole" href="{escaped(whole_address)}">{escaped(_("Show the whole report"))}</a>'
    return f'<div class="warning" role="note">{escaped(text)} {link}</div>'


def paper_lines(report: ReportContent) -> list[str]:
    """Return the paper's period and totals, and what they leave out, as lines for a terminal."""
    agencies = report["agencies"]
    lines = [_("Report on drug seizures"), period_text(report["since_ms"], report["until_ms"], report["made_ms"])]
    if report["selection"]:
        lines.append(_("Only: {selection}").format(selection=report["selection"]))
    lines.append(f"  {_('seizures')}: {sum(row['count'] for row in agencies)}")
    lines += [
        f"  {row['name']}: {', '.join(_amount_texts([row]))}" for row in report["substances"][: list_limits.SHEET_ROWS]
    ]
    if rest := report["substances"][list_limits.SHEET_ROWS :]:
        lines.append("  " + _("and {count} more").format(count=len(rest)))
    return [*lines, *_notes(report)]


def no_match_warning(report: ReportContent) -> str:
    """Return a warning if the paper is empty and the query's words, not its period, may be why; otherwise ""."""
    if report["agencies"] or not report["selection"]:
        return ""
    text = _("NO SEIZURE MATCHES {selection}. The period may have other seizures that this search does not include.")
    return text.format(selection=report["selection"])


def period_text(since_ms: int | None, until_ms: int | None, now_ms: int) -> str:
    """Return a period in words. `until_ms` is the first moment after it."""
    end = local(now_ms if until_ms is None else min(until_ms, now_ms))
    last = _day_text(end - timedelta(seconds=1))
    if until_ms is not None and until_ms < now_ms and end.time() != time():
        last += f" {end - timedelta(seconds=1):%H:%M}"
    if since_ms is None:
        return _("Up to {last}").format(last=last)
    begin = local(since_ms)
    first = _day_text(begin) + (f" {begin:%H:%M}" if begin.time() != time() else "")
    return first if first == last or since_ms > now_ms else _("From {first} to {last}").format(first=first, last=last)


def _day_text(day: datetime) -> str:
    months = _("January February March April May June July August September October November December").split()
    return _("{day} {month} {year}").format(day=day.day, month=months[day.month - 1], year=day.year)


def _figures_html(report: ReportContent) -> str:
    """Return the totals, their tables and the map; or a sentence if there is no seizure."""
    agencies = report["agencies"]
    if warning := no_match_warning(report):
        return f'<div class="warning" role="note"><strong>{escaped(warning)}</strong></div>'
    if not agencies:
        return f"<p>{escaped(_('No seizure is on record.'))}</p>"
    figures = (
        (sum(row["count"] for row in agencies), _("seizures")),
        (", ".join(_amount_texts(agencies)), _("seized")),
    )
    items = "".join(
        f"<li>{escaped(name.capitalize())}<strong>{escaped(figure)}</strong></li>" for figure, name in figures
    )
    tables = section(_("Substances"), _totals_table(report["substances"])) + section(
        _("Agencies"), _totals_table(agencies)
    )
    return f'<ul class="figures">{items}</ul>\n<div class="pair">{tables}</div>\n{map_figure(report, _)}'


def _totals_table(rows: Sequence[ReportTotals]) -> str:
    """Return a table with the count and amount of each row. Rows beyond the limit are added up in the last one."""
    named_rows = rows if len(rows) <= list_limits.SHEET_ROWS else rows[: list_limits.SHEET_ROWS - 1]
    cells: list[tuple[object, ...]] = [
        (escaped(row["name"]), row["count"], escaped("\n".join(_amount_texts([row])))) for row in named_rows
    ]
    if rest := rows[len(named_rows) :]:  # no count: one seizure may have several of these substances
        cells.append(
            (escaped(_("and {count} more").format(count=len(rest))), "", escaped("\n".join(_amount_texts(rest))))
        )
    return table(("", _("seizures"), _("amount")), cells, ("", "n", "n"))


def _amount_texts(rows: Sequence[ReportTotals]) -> list[str]:
    """Return the exact total mass of some rows as text, followed by their total in each other unit."""
    grams = sum((Decimal(row["mass_g"]) for row in rows), Decimal(0))
    sums = {"kg": grams / 1000} if grams >= 1000 else {"g": grams}
    for unit, amount in (pair for row in rows for pair in row["other"].items()):
        sums[unit] = sums.get(unit, Decimal(0)) + Decimal(amount)
    return [
        f"{_number_text(amount)}\u00a0{unit_text(unit) if unit else '?'}" for unit, amount in sums.items() if amount
    ]


def _number_text(amount: Decimal) -> str:
    text = f"{amount.normalize():,f}".replace(",", " ")
    return text if language() == "en" else text.replace(".", ",")


def _notes(report: ReportContent) -> list[str]:
    """Return sentences on what the figures leave out, or may count twice."""
    double = report["double"]
    counts = (
        (_("Second reports of a joint seizure, not counted: {count}."), double["same"]),
        (_("Seizures that may be counted twice: {count}."), double["possibly"]),
        (_("Only the latest {count} seizures were checked for duplicate reports."), double["compared"]),
        (_("Restricted records that are left out: {count}."), report["marked_left_out"]),
    )
    notes = [text.format(count=count) for text, count in counts if count] + uncounted_notes(double)
    notes += credited_lines(report.get("credited") or ())
    if silent := ", ".join(node.get("name") or "?" for node in report["not_heard"]):
        notes.append(_("The latest reports of these units may be missing: {units}.").format(units=silent))
    return notes if report["with_sealed"] else [*notes, _("Sealed records are not included.")]


def _signature(report: ReportContent) -> str:
    made_at, blank = local(report["made_ms"]), "_" * 22
    lines = (
        _("Prepared by: {name}, {time}").format(
            name=report["maker"] or blank, time=f"{_day_text(made_at)} {made_at:%H:%M}"
        ),
        _("Position {blank} Name {blank} Signature {blank}").format(blank=blank),
    )
    return f'<div class="sign">{"".join(f"<p>{escaped(line)}</p>" for line in lines)}</div>'


def _records_table(report: ReportContent) -> str:
    """Return the records as a numbered table, in the order in which the events happened."""
    cells = []
    timed_rows = sorted(((record_time(row), row) for row in report["records"]), key=itemgetter(0))
    for number, ((time_ms, _text), row) in enumerate(timed_rows, 1):
        day = f"{local(time_ms):%d.%m.%Y %H:%M}".removesuffix(" 00:00")
        marks = [marked_words(row["marked"], sealed=False, translate=_), row["state"]]
        marks += [_("SEALED, only for: {readers}").format(readers=row["readers"])] if row["sealed"] else []
        marks += [_("possibly reported twice")] if row["doubtful"] else []
        marks += [_("conflict")] if row["conflicts"] else []
        what = "".join(f'<span class="mark">[{escaped(mark)}]</span> ' for mark in marks if mark)
        what += escaped(row["summary"] if row["type"] == "seizure" else f"{type_label(row['type'])}: {row['summary']}")
        where = ", ".join(str(part) for part in (row["region"], row["place"]) if part)
        cells.append((number, day, escaped(where), escaped(row["agency_name"]), what))
    table_html = table(("№", _("when"), _("where"), _("agency"), _("what")), cells, ("s", "s", "p", "p", "w"))
    return f'<p class="note">{escaped(report["cut"])}</p>{table_html}' if report["cut"] else table_html
