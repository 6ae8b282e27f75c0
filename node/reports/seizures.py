"""Renders the report as a working page, with ids, conflicts and requests: self-contained HTML to view or print.

Users' text is escaped. The page has no script or link, and fetches nothing. Colour is never the only signal. An empty
result lists the nodes that are not heard from, since they may know more.
"""

import re
from collections.abc import Callable, Container, Iterable, Sequence
from decimal import Decimal, InvalidOperation
from html import escape
from typing import Final

from node.api.calls.rows import FieldValue, SilentNode
from node.api.calls.seizures import CreditedRow, StatsRow
from node.reports.content import (
    AgencyTotals,
    ConflictingValue,
    DoubleCounts,
    MonthTotals,
    ReportConflict,
    ReportContent,
    ReportRecord,
    ReportRfi,
    ReportTotals,
    SubstanceTotals,
)
from node.reports.html import MS_MAX, cleaned, escaped, marked_words, section, table, when_of, whole_page, zone_of
from node.reports.map import MAP_REGIONS, Region, region_map
from node.text.double_counting import credited_lines, uncounted_lines
from node.text.i18n import language, noted
from node.text.labels import label, page_lines, type_label
from node.text.mass_column import mass_column
from node.text.qualified_totals import qualified_lines
from protocol import list_limits
from protocol.zone import parse_iso, written

_GAP_MONTHS_MAX: Final = 6  # a longer gap is one mark, so that a single wrong year does not push all others away
_CHART_PX, _BAR_PX = 940, 150
_FILL: Final = "#d9975b"
_DIGITS_MAX: Final = 15  # of a mass in grams: more is not plausible, and would fill the page with zeros
_UNIT_CHARS_MAX: Final = 32
_UNITS: Final = (noted("tablet"), noted("plant"), noted("package"), noted("ml"), noted("l"))  # units without a mass
type Translate = Callable[[str], str]


def render_report(report: ReportContent, translate: Translate, lang: str) -> str:
    """Return the report as an HTML page. Masses in `report` are grams as decimal text, and times are ms since 1970.

    Any key of `report` may be missing. Cost: O(records).
    """
    _ = translate
    unheard = [_last_heard(node, _) for node in report.get("not_heard") or ()]
    parts = [_head(report, _), warning_not_searched(report, _), _unheard_warning(unheard, _), _left_out_note(report, _)]
    parts.append(_figures(report, _))
    partial = partial_months(report.get("since_ms"), report.get("until_ms"), report.get("made_ms"))
    months = month_figure(report.get("months") or (), _, partial)
    substances = _substances(report.get("substances") or (), _)
    agencies = _agencies(report.get("agencies") or (), report.get("credited") or (), report.get("double"), _)
    sections = (
        (_("Seizures by region"), map_figure(report, _)),
        (_("Seizures by month"), months),
        (_("Substances"), substances),
        (_("Agencies"), agencies),
        (_("Open conflicts"), _conflicts(report.get("conflicts") or (), _)),
        (_("Unanswered requests"), _requests(report.get("requests") or (), _)),
    )
    nothing = _nothing_known(unheard, _)
    parts += [section(title, body or nothing) for title, body in sections]
    parts += [section(_("Records"), _records(report, _) or nothing, "rows"), _foot(report, _)]
    title = ": ".join([_("Report"), str(report.get("query") or report.get("network") or "")])
    return whole_page(title, lang, parts, _handling_mark(report, _), str(report.get("network") or ""), translate=_)


def _handling_mark(row: ReportContent | ReportRecord, _: Translate) -> str:
    return marked_words(str(row.get("marked") or ""), sealed=bool(row.get("sealed")), translate=_)


def _head(report: ReportContent, _: Translate) -> str:
    title = ": ".join([_("Report"), str(report.get("query") or _("everything"))])
    origin = _("created {time} on node {node} of network {network}, which holds {entries} entries").format(
        time=when_of(report.get("made_ms")) or "?",
        node=report.get("node") or "?",
        network=report.get("network") or "?",
        entries=report.get("entries", 0),
    )
    return f'<h1>{escaped(title)}</h1>\n<p class="made">{escaped(origin)}</p>'


def _last_heard(node: SilentNode, _: Translate) -> str:
    name, time = node.get("name") or "?", when_of(node.get("heard_ms"))
    if not time:
        return _("{name}: not heard from yet").format(name=name)
    return _("{name} last heard from {time}").format(name=name, time=time)


def warning_not_searched(report: ReportContent, _: Translate) -> str:
    """Return a box that says why the figures may be incomplete; "" if there is no grave reason."""
    lag = _("incomplete search: the search index lacks {count} of this node's entries")
    doubts = report.get("doubts") or ([lag.format(count=count)] if (count := report.get("not_searched")) else [])
    if not doubts:
        return ""
    html = "<br>".join(map(escaped, doubts))
    return f'<div class="warning" role="note"><strong>{html}</strong></div>'


def _left_out_note(report: ReportContent, _: Translate) -> str:
    if not report.get("marked_left_out"):
        return ""
    message = _("Marked records left out of this page: {count}. Give a purpose (--why) to include them.")
    return f'<p class="note">{escape(message.format(count=report["marked_left_out"]))}</p>'


def _unheard_warning(unheard: Sequence[str], _: Translate) -> str:
    """Return a box with the lines on nodes that are not heard from; "" if there are none."""
    if not unheard:
        return ""
    message = _("These nodes are not connected now. Their newer entries are missing from this report:")
    rows = "".join(f"<li>{escaped(line)}</li>" for line in unheard)
    return f'<div class="warning" role="note"><strong>{escape(message)}</strong><ul>{rows}</ul></div>'


def _figures(report: ReportContent, _: Translate) -> str:
    """Return the row of totals. They are summed by agency, because not every seizure has a region on the map."""
    rows: Sequence[ReportTotals] = report.get("agencies") or list((report.get("regions") or {}).values())
    requests = report.get("requests") or ()
    late = sum(row.get("state") == "overdue" for row in requests)
    unanswered = "; ".join([_("Unanswered requests"), *([_("OVERDUE") + f": {late}"] if late else [])])
    conflicts = {row.get("id") or row.get("short") for row in report.get("conflicts") or ()}
    figures = (
        (escaped(_total(report)), _("Records")),
        (escaped(sum(_count(row) for row in rows)), _("seizures")),
        (_mass_html(sum((_grams(row.get("mass_g")) for row in rows), Decimal(0)), _), _("mass")),
        (escaped(len(conflicts)), _("Open conflicts")),
        (escaped(len(requests)), unanswered),
    )
    titled = ((figure, escape(title[:1].upper() + title[1:])) for figure, title in figures)
    items = "".join(f"<li><strong>{figure}</strong>{name}</li>" for figure, name in titled)
    return f'<ul class="figures">{items}</ul>'


def _foot(report: ReportContent, _: Translate) -> str:
    origin = _(
        "Based on the records on this node. A joint seizure counts once when both agencies have confirmed that it is "
        "the same."
    )
    zone = _("Times are in the zone {zone}.").format(zone=zone_of(report.get("made_ms")))
    return f'<footer><p class="note">{escaped(origin)} {escaped(zone)}</p></footer>'


def _nothing_known(unheard: Sequence[str], _: Translate) -> str:
    """Return the text of an empty section: nothing is known here, and these unheard nodes may know more."""
    more = ["…"] if len(unheard) > list_limits.UNHEARD_NODES else []
    message = "; ".join([_("none on this node"), *unheard[: list_limits.UNHEARD_NODES], *more])
    return f"<p>{escaped(message)}</p>"


# -- pictures -----------------------------------------------------------------------------------------


def map_figure(report: ReportContent, _: Translate) -> str:
    """Return the map of regions with its caption."""
    totals = report.get("regions") or {}
    names = {code: row.get("name", "") for code, row in totals.items()}
    regions = {code: map_region(code, totals.get(code), names.get(code, ""), _) for code in MAP_REGIONS}
    svg = region_map(regions, lambda mass: mass_text(mass, _), _)
    lines = [_("A darker region has more mass; the number in a box is the number of seizures.")]
    elsewhere = sum(map(_count, report.get("agencies") or ())) - sum(region.count for region in regions.values())
    if elsewhere > 0:
        lines.append(_("Seizures outside the regions of this map: {count}.").format(count=elsewhere))
    lines.append(_("Outlines: Natural Earth. Borders are not authoritative."))
    return f"<figure>{svg}<figcaption>{escaped(' '.join(lines))}</figcaption></figure>"


def map_region(code: str, row: StatsRow | None, name: str, _: Translate) -> Region:
    """Return a region for the map. `row` is None if nothing was seized there; `code` stands in for an empty `name`."""
    name = cleaned(name or code)
    count, mass = (_count(row), _grams(row.get("mass_g"))) if row else (0, Decimal(0))
    message = _("{count} seizures").format(count=count)
    return Region(name, count, mass, f"{name}: {message}, {mass_text(mass, _)} ({_exact_mass_text(mass, _)})")


def partial_months(since_ms: int | None, until_ms: int | None, now_ms: int | None) -> set[str]:
    """Return the months, such as "2026-03", of which a period up to now covers only a part."""
    end_ms = min((bound for bound in (until_ms, now_ms) if isinstance(bound, int)), default=None)
    moments = [written(bound) for bound in (since_ms, end_ms) if isinstance(bound, int)]
    return {moment[:7] for moment in moments if not moment.endswith("-01 00:00")}


def month_figure(rows: Sequence[MonthTotals], _: Translate, partial: Container[str] = ()) -> str:
    """Return a bar chart of seizures by month, with the count above each bar and the mass beneath; "" without rows.

    The months in `partial` get an empty bar with a dashed outline.
    """
    if not rows:
        return ""
    slots = _month_slots(rows)
    visible = slots[-list_limits.REPORT_MONTHS :]
    notes = [_("The number of seizures is above each bar, and their mass is below it.")] if visible else []
    parts = [month for month, row in visible if row and month in partial]
    if parts:
        notes.append(_("A dashed bar covers only part of its month: {months}.").format(months=", ".join(parts)))
    hidden_count = sum(bool(month and row) for month, row in slots[: len(slots) - len(visible)])
    if hidden_count:
        notes.append(_("{count} earlier months are left out").format(count=hidden_count) + ".")
    undated = sum(_count(row) for row in rows if not _is_month(row.get("month")))
    if undated:
        notes.append(_("Seizures with an unknown month: {count}.").format(count=undated))
    svg = _bars(visible, partial, _) if visible else ""
    return f"<figure>{svg}<figcaption>{escaped(' '.join(notes))}</figcaption></figure>"


def _is_month(month: object) -> bool:
    return isinstance(month, str) and re.fullmatch(r"[0-9]{4}-(0[1-9]|1[0-2])", month) is not None


def _month_slots(rows: Iterable[MonthTotals]) -> list[tuple[str, ReportTotals | None]]:
    """Return (month, row) in order. A month in a short gap has no row; a long gap is one slot without a month."""
    slots: list[tuple[str, ReportTotals | None]] = []
    previous = None
    for row in sorted((row for row in rows if _is_month(row.get("month"))), key=lambda row: str(row["month"])):
        year, month = map(int, row["month"].split("-"))
        number = year * 12 + month - 1
        gap = range(number if previous is None else previous + 1, number)
        if len(gap) > _GAP_MONTHS_MAX:
            slots.append(("", None))
        else:
            slots += [(f"{empty // 12:04}-{empty % 12 + 1:02}", None) for empty in gap]
        slots.append((row["month"], row))
        previous = number
    return slots


def _bars(slots: Sequence[tuple[str, ReportTotals | None]], partial: Container[str], _: Translate) -> str:
    """Return the SVG bar chart for the result of `_month_slots`."""
    slot_width = min(76, _CHART_PX // len(slots))
    upright = slot_width < 62  # too narrow for a mass in one line
    base = _BAR_PX + 24
    count_max = max(_count(row) for _month, row in slots) or 1
    parts, year = [], ""
    for index, (month, row) in enumerate(slots):
        left_x, middle, count, mass = (
            index * slot_width,
            index * slot_width + slot_width / 2,
            _count(row),
            _grams(row and row.get("mass_g")),
        )
        if not month:
            parts.append(f'<text x="{middle:g}" y="{base - 6}" font-size="14" text-anchor="middle">…</text>')
            continue
        bar_height = round(_BAR_PX * count / count_max)
        count_text = _("{count} seizures").format(count=count)
        tooltip = escaped(f"{month}: {count_text}, {mass_text(mass, _)} ({_exact_mass_text(mass, _)})")
        elements = [f'<text x="{middle:g}" y="{base + 15}" font-size="11" text-anchor="middle">{month[5:]}</text>']
        if count:
            paint = 'fill="#ffffff" stroke-dasharray="4 3"' if month in partial else f'fill="{_FILL}"'
            elements.append(
                f'<rect x="{left_x + 4}" y="{base - bar_height}" width="{slot_width - 8}"'
                f' height="{bar_height}" {paint}'
                f' stroke="#4a4a4a"/><text x="{middle:g}" y="{base - bar_height - 5}" font-size="12" font-weight="600"'
                f' text-anchor="middle">{count}</text>'
            )
        if mass > 0:
            elements.append(_mass_label(middle, base + 50, mass_text(mass, _), upright=upright))
        if month[:4] != year:
            year = month[:4]
            elements.append(
                f'<line x1="{left_x}" y1="{base}" x2="{left_x}" y2="{base + 34}" stroke="#888"/>'
                f'<text x="{left_x + 3}" y="{base + 31}" font-size="11" font-weight="600">{year}</text>'
            )
        parts.append(f'<g role="img" aria-label="{tooltip}"><title>{tooltip}</title>{"".join(elements)}</g>')
    width, height = len(slots) * slot_width + 2, base + (112 if upright else 58)
    title = escaped(_("Seizures by month"))
    return (
        f'<svg viewBox="-1 0 {width} {height}" width="{width}" height="{height}" role="group" fill="#1c1c1c" '
        f'aria-label="{title}">{"".join(parts)}'
        f'<line x1="0" y1="{base}" x2="{width - 2}" y2="{base}" stroke="#1c1c1c"/></svg>'
    )


def _mass_label(middle: float, top: int, text: str, *, upright: bool) -> str:
    """Return the SVG text beneath a bar. With `upright` it is rotated, to fit a narrow bar."""
    if not upright:
        return f'<text x="{middle:g}" y="{top}" font-size="11" text-anchor="middle">{escaped(text)}</text>'
    x, y = middle + 4, top - 10
    position = f'x="{x:g}" y="{y}" transform="rotate(-90 {x:g} {y})"'
    return f'<text {position} font-size="11" text-anchor="end">{escaped(text)}</text>'


def _bar(mass: Decimal, mass_max: Decimal) -> str:
    """Return a horizontal SVG bar for a mass, relative to the largest; "" for no mass."""
    width = max(2, round(220 * mass / mass_max)) if mass > 0 else 0
    return (
        f'<svg viewBox="0 0 222 14" width="222" height="14" aria-hidden="true">'
        f'<rect x="1" y="1" width="{width}" height="12" fill="{_FILL}" stroke="#4a4a4a"/></svg>'
        if width
        else ""
    )


# -- tables -------------------------------------------------------------------------------------------


def _substances(rows: Sequence[SubstanceTotals], _: Translate) -> str:
    named_rows = [(str(row.get("name") or row.get("substance") or "?"), row) for row in rows]
    notes = "".join(f'<p class="note">{escaped(text)}</p>' for text in qualified_lines(named_rows))
    return _amounts_table(_("substance"), named_rows, _) + notes


def _agencies(
    rows: Sequence[AgencyTotals], credited: Sequence[CreditedRow], double: DoubleCounts | None, _: Translate
) -> str:
    notes = credited_lines(credited)
    if double and double.get("same"):
        notes.append(_("{count} reports left out: the same event is counted once").format(count=double["same"]))
    notes += uncounted_lines(double) if double else []
    if double and double.get("possibly"):
        notes.append(
            _("pairs that are possibly the same seizure, counted twice: {count}").format(count=double["possibly"])
        )
    message = "".join(f'<p class="note">{escaped(text)}</p>' for text in notes)
    return _amounts_table(_("agency"), [(str(row.get("agency") or "?"), row) for row in rows], _) + message


def _amounts_table(title: str, rows: Sequence[tuple[str, ReportTotals]], _: Translate) -> str:
    """Return a table with a line for each name: its mass as a bar and in figures, other amounts, and the count."""
    masses = [_grams(row.get("mass_g")) for _name, row in rows]
    mass_max, format_mass = max(masses, default=Decimal(0)), mass_column(masses, _=_)
    cells = []
    for (name, row), mass in zip(rows, masses, strict=True):
        massless = (row.get("other") or {}).items()
        other = ", ".join(
            f"{amount} {_translate_code('plants' if unit == 'plant' else unit, _)}" for unit, amount in massless
        )
        mass_cell = _mass_html(mass, _, format_mass(mass))
        cells.append((escaped(name), _bar(mass, mass_max), mass_cell, escaped(other), _count(row)))
    head = (title, "", _("mass"), _("other amounts"), _("seizures"))
    return table(head, cells, ("name", "bar", "n", "beside", "n"), "chart") if cells else ""


def _version_html(conflict: ReportConflict, version: ConflictingValue, _: Translate) -> str:
    value = escaped(_value_text(conflict.get("field"), version.get("value"), _))
    who, when = escaped(version.get("who") or "?"), when_of(version.get("time_ms")) or "?"
    return f'<li>{value} <span class="note">({who}, {when})</span></li>'


def _conflicts(rows: Sequence[ReportConflict], _: Translate) -> str:
    cells = []
    for row in rows:
        values = "".join(_version_html(row, version, _) for version in row.get("values") or ())
        values_html = f'<ul class="values">{values}</ul>'
        cells.append((_id_html(row), _type_html(row), escaped(label(str(row.get("field")))), values_html))
    return table(("id", _("type"), _("field"), _("values")), cells, ("s", "s", "", "w")) if cells else ""


def _requests(rows: Iterable[ReportRfi], _: Translate) -> str:
    """Return a table of the requests: the overdue first, then by deadline."""
    cells = []
    for row in sorted(rows, key=_urgency_key):
        late = row.get("state") == "overdue"
        state = _("OVERDUE") if late else _translate_code(row.get("state"), _)
        due = when_of(row.get("due_ms")) or _("not received yet")
        cells.append(
            (
                _id_html(row),
                _unit_html(row.get("from")),
                ", ".join(map(_unit_html, row.get("to") or ())),
                escaped(row.get("question")),
                escaped(_translate_code(row.get("urgency"), _)),
                escaped(due),
                f'<span class="late">{escaped(state)}</span>' if late else escaped(state),
            )
        )
    head = ("id", _("from"), _("to"), _("question"), _("urgency"), _("due"), _("state"))
    return table(head, cells, ("s", "", "", "w", "s", "s", "s")) if cells else ""


def _urgency_key(row: ReportRfi) -> tuple[bool, int]:
    due_ms = row.get("due_ms")
    return row.get("state") != "overdue", due_ms if isinstance(due_ms, int) else MS_MAX


def _records(report: ReportContent, _: Translate) -> str:
    """Return a table of the records, the newest first; "" if there are none."""
    moments = sorted(
        ((*record_time(row), index, row) for index, row in enumerate(report.get("records") or ())), reverse=True
    )
    cells = []
    for _ms, moment, _index, row in moments:
        marks = [_handling_mark(row, _)] if row.get("marked") or row.get("sealed") else []
        marks += [row["state"]] if row.get("state") else []
        marks += [_("conflict")] if row.get("conflicts") else []
        marks += [_translate_code(row["status"], _)] if row.get("status") not in (None, "", "ok") else []
        mark = f' <span class="mark">[{escaped(", ".join(marks))}]</span>' if marks else ""
        where = ", ".join(str(part) for part in (row.get("region"), row.get("place")) if part)
        who = f"{row.get('agency') or '?'}/{row.get('unit') or row.get('author') or '?'}"
        what = escaped(row.get("summary")) + mark
        cells.append((_id_html(row), escaped(moment), _type_html(row), escaped(where), _unit_html(who), what))
    if not cells:
        return ""
    total = _total(report)
    more = _("the newest {shown} of {total} records").format(shown=len(cells), total=total)
    note = f'<p class="note">{escaped(more)}</p>' if total > len(cells) else ""
    head = ("id", _("when"), _("type"), _("where"), _("who"), _("what"))
    return note + table(head, cells, ("s", "s", "s", "p", "", "w"))


def _total(report: ReportContent) -> int:
    return max(int(report.get("records_total") or 0), len(report.get("records") or ()))


def record_time(row: ReportRecord) -> tuple[int, str]:
    """Return when a record's event happened, or else when it was written, as (ms since 1970, text).

    If the event's time cannot be parsed, its text is returned unchanged.
    """
    time_text = str(row.get("time") or "")
    try:
        parsed = parse_iso(time_text)
        if parsed.tzinfo is not None:
            at_ms = int(parsed.timestamp() * 1000)
            return at_ms, when_of(at_ms)
    except ValueError, OverflowError:
        pass
    written_ms: object = row.get("time_ms")
    return written_ms if isinstance(written_ms, int) else 0, time_text or when_of(written_ms)


def _id_html(row: ReportRecord | ReportConflict | ReportRfi) -> str:
    """Return a row's short id as HTML, with the full id as its tooltip."""
    full_id = row.get("id") or row.get("short")
    return f'<code title="{escaped(full_id)}">{escaped(row.get("short") or str(full_id or "?")[:7])}</code>'


def _type_html(row: ReportRecord | ReportConflict) -> str:
    return escaped(type_label(str(row.get("type") or "")))


def _unit_html(name: object) -> str:
    """Return a unit's name as HTML. A short name is not broken at its hyphen; a long one may wrap."""
    html = escaped(name)
    return f'<span class="s">{html}</span>' if len(html) <= _UNIT_CHARS_MAX else html


# -- words --------------------------------------------------------------------------------------------


def _value_text(field: object, value: FieldValue, _: Translate) -> str:
    return _("removed") if value is None else page_lines(str(field), value)


def _translate_code(code: object, _: Translate) -> str:
    """Translate a code. An empty one stays empty: gettext would return the catalogue's header."""
    return _(str(code)) if code else ""


def _count(row: StatsRow | None) -> int:
    return int(row.get("count") or 0) if row else 0


def _grams(value: object) -> Decimal:
    """Parse a mass in grams; return 0 if the value is not a usable number."""
    try:
        grams = Decimal(str(value or 0))
    except InvalidOperation:
        return Decimal(0)
    return grams if grams.is_finite() and abs(grams.adjusted()) < _DIGITS_MAX else Decimal(0)


def mass_text(grams: Decimal, _: Translate) -> str:
    """Format a mass for people: 950 g, 24.35 kg, 1.2 t."""
    if grams >= 1_000_000:
        return _("{mass} t").format(mass=_rounded(grams / 1_000_000))
    if grams >= 1000:
        return _("{mass} kg").format(mass=_rounded(grams / 1000))
    return _exact_mass_text(grams, _)


def _rounded(number: Decimal) -> str:
    return _decimal_text(number.quantize(Decimal("0.01")))


def _decimal_text(number: Decimal) -> str:
    return f"{number.normalize():f}".replace(".", "." if language() == "en" else ",")


def _exact_mass_text(grams: Decimal, _: Translate) -> str:
    return _("{mass} g").format(mass=_decimal_text(grams))


def _mass_html(grams: Decimal, _: Translate, text: str = "") -> str:
    """Return a rounded mass, or `text` for it, as HTML, with the exact grams as its tooltip."""
    return f'<span title="{escaped(_exact_mass_text(grams, _))}">{escaped(text or mass_text(grams, _))}</span>'
