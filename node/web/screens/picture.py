"""The commander's screen: the figures of a period against the period before, the map, and the report to print."""

from collections.abc import Callable, Mapping
from datetime import date, timedelta
from decimal import Decimal
from typing import Final, NamedTuple

from markupsafe import Markup
from starlette.responses import HTMLResponse, Response

from keys.errors import UsageError
from ledger.records.workflow import area
from ledger.search.language.gazetteer import region_name
from ledger.search.language.periods import MONTHS_IN
from node.api.calls.seizures import StatsAnswer
from node.app.analysis.figure_file import save_figures
from node.app.analysis.figures import (
    PeriodFigures,
    SeizedAmounts,
    change_percent,
    describe_restrictions,
    load_figures,
    load_figures_for_file,
    load_operations,
    name_of,
    read_amounts,
)
from node.app.analysis.periods import Period, choose_period
from node.app.analysis.report import gather_report
from node.app.reading.reader import agency_titles
from node.app.subjects.events import describe_event
from node.reports.map import MAP_REGIONS, region_map
from node.reports.paper import render_paper
from node.reports.seizures import map_region, mass_text
from node.system.clock import wall_ms
from node.text.coverage import explain_doubts
from node.text.formatting import exercise_banner
from node.text.i18n import _, language
from node.text.labels import amount_text
from node.text.mass_column import mass_column
from node.text.summaries import label_sealed
from node.web.core.gate import PRINTABLE_POLICY, framed
from node.web.core.request import PageCall, Responder
from node.web.screens.exports import EXPORTS, save_export
from node.web.screens.files import saving
from protocol import list_limits
from protocol.zone import local

_DAYS_BACK: Final = {"24h": 1, "7d": 7, "30d": 30, "365d": 365}  # the values of "since" in older addresses
_FILLS: Final = ("#ffffff", "#e9f2f3", "#c6dfe2", "#92c0c7", "#35798a", "#134f5c")


class FigureRow(NamedTuple):
    """A line of statistics, with a translated name and formatted amounts."""

    name: str
    amount: str


def picture(call: PageCall) -> Response:
    """Show the figures and the map for the chosen period. By default that is this month."""
    today = local(wall_ms()).date()
    period = read_period(call, today)
    if "-" in call.request.url.query:  # the form of dates; a form can lead back only to an address without dashes
        return call.go(f"/picture?{parameters_of(period)}")
    with call.reading() as node:
        period_figures = load_figures(call.session, node, period, today)
        titles, operations = agency_titles(node), load_operations(call.session, node, period, today)
    places = [area({"window": row["window"], "area": row["area"]}) for row in operations]
    pins = {number: (place.longitude, place.latitude) for number, place in enumerate(places, 1) if place}
    stats = period_figures.regions
    return call.screen(
        "picture",
        period=period,
        today=today,
        figures=period_figures,
        counts_bars=call.part("bars") == "count",
        map=_draw_map(period_figures, pins),
        operations=operations,
        doubts=[notice.text for notice in (*stats.double_count_notices, *stats.gap_notices)],
        unheard_units={node["unit"] for node in stats.answer["not_heard"]},
        month_names=_("Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec").split(),
        title=_describe_period(period),
        exports=EXPORTS,
        name_of=lambda by, key: name_of(by, key, titles),
        mass_column=mass_column,
        parameters_of=parameters_of,
        format_mass=_format_mass,
        format_others=_format_others,
        change_percent=change_percent,
        describe_event=describe_event,
    )


def report(call: PageCall) -> Response:
    """Return the document that `hamkor report` writes for the same period. It has its own styles and no script."""
    content = gather_report(call.session, _read_query(call), sealed=False, full=False, counts_all_types=False)
    return HTMLResponse(render_paper(content), headers=framed(PRINTABLE_POLICY))


def preview(call: PageCall) -> Response:
    """Return the report with only the first rows of its annex, and a link to the whole, which "Print" follows."""
    if call.session.why:  # the figures then include marked records, whose marks only the whole list can tell
        return report(call)
    content = gather_report(
        call.session,
        _read_query(call),
        sealed=False,
        full=False,
        counts_all_types=False,
        preview_rows=list_limits.PAGE_PREVIEW_ROWS,
        status=call.status,
    )
    page = render_paper(content, f"/picture/report?{call.request.url.query}")
    return HTMLResponse(page, headers=framed(PRINTABLE_POLICY))


def export(call: PageCall) -> Response:
    """Save the figures as a table, or the seizures of the period in a format for another program."""
    today, format_ = local(wall_ms()).date(), call.field("format")
    period = read_period(call, today)
    if format_ in ("xlsx", "csv"):
        with call.reading() as node:
            period_figures, titles = load_figures_for_file(call.session, node, period, today), agency_titles(node)
            warnings = describe_restrictions(call.session, node, period_figures)
        banners = [*filter(None, (exercise_banner(call.workplace.exercise), *warnings))]
        banners += [notice.text for notice in explain_doubts(call.session.coverage)]
        with saving(call, "figures", f".{format_}") as (path, name):
            save_figures(path, period_figures, titles, banners)
        call.shift.announce([(_("Saved as {path}.").format(path=name), False), *((text, True) for text in warnings)])
    else:
        save_export(call, format_, f"type:seizure {period.query}")
    return call.go(f"/picture?{parameters_of(period)}")


def figures(answer: StatsAnswer, by: str) -> list[FigureRow]:
    """Return the rows of an answer to "stats". Each amount that has no mass gets a line of its own."""
    rows, format_mass = [], mass_column(Decimal(row["mass_g"]) for row in answer["rows"])
    for row in answer["rows"]:
        amounts = read_amounts(row)
        masses = [format_mass(amounts.mass_g)] if amounts.mass_g else []
        name = label_sealed(name_of(by, row["key"], {}), is_sealed=bool(row.get("sealed")))
        rows.append(FigureRow(name, "\n".join([*masses, *_format_others(amounts)])))
    return rows


def _read_query(call: PageCall) -> str:
    """Return the search words for the period of a report's address."""
    since = call.part("since")
    return f"since:{since}" if since in _DAYS_BACK else read_period(call, local(wall_ms()).date()).query


def read_period(call: PageCall, today: date, read: Callable[[str], str] | None = None) -> Period:
    """Return the period that the address names, or that `read` gives the parts of. Raises UsageError."""
    read = read or call.part
    if days_back := _DAYS_BACK.get(read("since")):
        return Period("dates", today - timedelta(days=days_back), today)
    try:
        first, last = (date.fromisoformat(read(name) or str(today)) for name in ("first", "last"))
    except ValueError:
        raise UsageError("Choose the first and the last day of the period.") from None
    return choose_period(read("kind") or "month", first, last, today)


def parameters_of(period: Period) -> str:
    return f"kind={period.kind}&first={period.first:%Y%m%d}&last={period.last:%Y%m%d}"


def _describe_period(period: Period) -> str:
    first = period.first
    if period.kind not in MONTHS_IN:
        return f"{first} – {period.last}"
    months = _("January, February, March, April, May, June, July, August, September, October, November, December")
    titles = {
        "month": f"{months.split(', ')[first.month - 1]} {first.year}",
        "quarter": _("Quarter {number} of {year}").format(number=first.month // 3 + 1, year=first.year),
    }
    return titles.get(period.kind, str(first.year))


def _draw_map(shown: PeriodFigures, pins: Mapping[int, tuple[float, float]]) -> Markup:
    rows = {row["key"]: row for row in shown.regions.answer["rows"]}
    regions = {code: map_region(code, rows.get(code), region_name(code, language()), _) for code in MAP_REGIONS}
    return Markup(region_map(regions, _format_mass, _, fills=_FILLS, pins=pins))  # noqa: S704  # it escapes its texts


def _format_mass(grams: Decimal) -> str:
    return mass_text(grams, _)


def _format_others(amounts: SeizedAmounts) -> list[str]:
    return [amount_text(f"{amount.normalize():f}", unit) for unit, amount in amounts.other.items()]


ADDRESSES: Final[dict[str, Responder]] = {
    "GET /picture": picture,
    "GET /picture/preview": preview,
    "GET /picture/report": report,
    "POST /picture/export": export,
}
