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
from node.text.mass_column import mass_column
from node.text.qualified_totals import qualified_lines
from protocol import list_limits
from protocol.zone import local

_ON_FIRST_SHEET: Final = 2  # this many records need no annex
_LINES_ABOVE_MAP: Final = 13  # below longer tables, the map would push the signature off the first sheet
_STYLE: Final = """
.pair { display: flex; justify-content: space-between; } .pair > div { width: 48.5%; } .pair th.n { width: auto; }
h2 { margin: 1rem 0 .3rem; } p.period { font-size: 1.15rem; margin: 0; } svg.map { margin: .8rem auto 0; }
.pair :is(td, th) { padding: .15rem .3rem; overflow-wrap: break-word; } .pair td.n { white-space: pre; }
@media screen and (max-width: 40rem) {
  .pair { display: block; } .pair > div { width: auto; } .pair table { font-size: .7rem; }
}
 .sign { margin-top: 1.2rem; break-inside: avoid; } .sign p { margin: 1.1rem 0 0; }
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
    if comparison := _describe_comparison(report):
        parts.append(f'<p class="made">{escaped(comparison)}</p>')
    region_map = map_figure(report, _) if report["agencies"] else ""
    is_map_first = is_short or _count_lines(report) <= _LINES_ABOVE_MAP
    parts += [warning_not_searched(report, _), _figures_html(report), region_map * is_map_first, records * is_short]
    parts += [f'<p class="note">{escaped(" ".join(_notes(report)))}</p>', _signature(report)]
    if not is_short:
        partial = partial_months(report["since_ms"], report["until_ms"], report["made_ms"])
        months = (
            section(_("Seizures by month"), month_figure(report["months"], _, partial)) if report["months"][1:] else ""
        )
        annex = "\n".join(("" if is_map_first else region_map, months, records))
        parts.append(f'<section class="rows"><h1>{escaped(_("Annex"))}</h1>\n{annex}</section>')
    sealed = _("SEALED, only for: {readers}").format(readers=report["readers"]) if report["sealed"] else ""
    mark = " · ".join(filter(None, (sealed, marked_words(report["marked"], sealed=False, translate=_))))
    return whole_page(f"{title}. {period}", language(), parts, mark, report["network"], style=_STYLE)


def _describe_comparison(report: ReportContent) -> str:
    """Return the sentence that names the period before, or "" if there is none."""
    if (earlier := report["earlier"]) is None:
        return ""
    period = period_text(earlier["since_ms"], earlier["until_ms"], report["made_ms"])
    return _("The period before, for comparison: {period}").format(period=period[:1].lower() + period[1:])


def _describe_earlier_totals(agencies: Sequence[ReportTotals]) -> str:
    totals = "; ".join([f"{_('seizures')} – {_count_of(agencies)}", *_amount_texts(agencies)])
    return _("before: {amount}").format(amount=totals)


def _count_lines(report: ReportContent) -> int:
    """Return about how many lines the longer column of tables has."""
    before = report["earlier"]["tables"] if report["earlier"] else {}

    def count(rows: Sequence[ReportTotals], by: str) -> int:
        return sum({row["key"]: 1 + len(row["other"]) for row in (*before.get(by, ()), *rows)}.values()) + 2

    drug_lines = min(count(report["substances"], "substance"), list_limits.SHEET_ROWS + 4)
    return max(
        drug_lines + count(report["agencies"], "agency"),
        count(report["units"], "unit") + len(_list_regions(report)) + 2,
    )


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
    if earlier := report["earlier"]:
        lines += [_describe_comparison(report), f"  {_describe_earlier_totals(earlier['tables']['agency'])}"]
    return [*lines, *dict.fromkeys([*_notes(report), *_describe_left_out(report)])]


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
    earlier = report["earlier"]
    before = earlier["tables"] if earlier else {}
    if not agencies:
        comparison = f"<p>{escaped(_describe_earlier_totals(before['agency']))}</p>" if earlier else ""
        return f"<p>{escaped(_('No seizure is on record.'))}</p>{comparison}"
    figures = [(_("seizures"), str(_count_of(agencies))), (_("seized"), ", ".join(_amount_texts(agencies)))]
    changes = _describe_changes(agencies, before["agency"]) if earlier else ("", "")
    items = "".join(
        f"<li>{escaped(name.capitalize())}<strong>{escaped(figure)}</strong>{escaped(change)}</li>"
        for (name, figure), change in zip(figures, changes, strict=True)
    )
    left_column = section(
        _("Substances"), _totals_table(report["substances"], before.get("substance"), list_limits.SHEET_ROWS)
    )
    left_column += section(_("Agencies"), _totals_table(agencies, before.get("agency")))
    right = section(_("By team"), _totals_table(report["units"], before.get("unit"))) if report["units"] else ""
    right += section(_("By region"), _totals_table(_list_regions(report), None))
    left_out = f'<p class="note">{escaped(" ".join(_describe_left_out(report)))}</p>'
    columns = f'<div class="pair"><div>{left_column}</div><div>{right}</div></div>'
    return f'<ul class="figures">{items}</ul>{left_out}\n{columns}'


def _list_regions(report: ReportContent) -> list[ReportTotals]:
    return sorted((row for row in report["regions"].values() if row["count"]), key=lambda row: -row["count"])


def _describe_left_out(report: ReportContent) -> list[str]:
    """Say what the totals lack, although the screen of whoever prints them may count it."""
    count = report["marked_left_out"]
    notes = [_("Restricted records that are left out: {count}.").format(count=count)] if count else []
    return notes if report["with_sealed"] else [*notes, _("Sealed records are not included.")]


def _describe_changes(now: Sequence[ReportTotals], before: Sequence[ReportTotals]) -> tuple[str, str]:
    """Return the number of seizures and the amounts of the period before, each with the change since."""

    def describe(text: str, figure: Decimal | int, earlier: Decimal | int) -> str:
        change = f"{round(100 * (Decimal(figure) - earlier) / earlier):+}% · " if earlier else ""
        return change + _("before: {amount}").format(amount=text)

    count, amounts = _count_of(before), ", ".join(_amount_texts(before)) or "0"
    return describe(str(count), _count_of(now), count), describe(amounts, _mass_of(now), _mass_of(before))


def _totals_table(rows: Sequence[ReportTotals], before: Sequence[ReportTotals] | None, rows_max: int = 0) -> str:
    """Return a table with the count and amount of each row, and its amount `before` if there is a comparison.

    Rows beyond `rows_max` are added up in the last one.
    """
    names = {row["key"]: row["name"] for row in (*rows, *(before or ()))}
    groups = [(name, {key}) for key, name in names.items()]
    if 0 < rows_max < len(groups):
        rest = [*names][rows_max - 1 :]
        groups[rows_max - 1 :] = [(_("and {count} more").format(count=len(rest)), {*rest})]
    periods = [rows] if before is None else [rows, before]

    def select_cells(keys: set[str]) -> list[list[ReportTotals]]:
        """Return, for each period, the totals that one line of the table adds up."""
        return [[row for row in period if row["key"] in keys] for period in periods]

    lines = [select_cells(keys) for _name, keys in groups]
    format_mass = mass_column(_mass_of(cell) for line in lines for cell in line)

    def describe(cell: Sequence[ReportTotals]) -> str:
        masses = [format_mass(_mass_of(cell))] if _mass_of(cell) else []
        return escaped("\n".join([*masses, *_other_texts(cell)]) or "–")

    cells = [  # the last row has no count if it adds up several: one seizure may have several of those substances
        (escaped(name), _count_of(line[0]) if len(keys) == 1 else "", *map(describe, line))
        for (name, keys), line in zip(groups, lines, strict=True)
    ]
    head = ("", _("seizures"), _("amount"), _("before"))[: 2 + len(periods)]
    return table(head, cells, ("", *["n"] * (len(head) - 1)))


def _count_of(rows: Sequence[ReportTotals]) -> int:
    return sum(row["count"] for row in rows)


def _mass_of(rows: Sequence[ReportTotals]) -> Decimal:
    return sum((Decimal(row["mass_g"]) for row in rows), Decimal(0))


def _amount_texts(rows: Sequence[ReportTotals]) -> list[str]:
    """Return the exact total mass of some rows as text, followed by their total in each other unit."""
    grams = _mass_of(rows)
    amount, unit = (grams / 1000, "kg") if grams >= 1000 else (grams, "g")
    return [*([f"{_number_text(amount)}\u00a0{unit_text(unit)}"] if grams else []), *_other_texts(rows)]


def _other_texts(rows: Sequence[ReportTotals]) -> list[str]:
    """Return the total of some rows in each unit that is no mass."""
    sums: dict[str, Decimal] = {}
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
    )
    notes = qualified_lines((row["name"], row) for row in report["substances"])
    notes += [text.format(count=count) for text, count in counts if count] + uncounted_notes(double)
    notes += credited_lines(report.get("credited") or ())
    if silent := ", ".join(node.get("name") or "?" for node in report["not_heard"]):
        notes.append(_("The latest reports of these units may be missing: {units}.").format(units=silent))
    return notes if report["agencies"] else [*notes, *_describe_left_out(report)]  # otherwise beside the totals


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
