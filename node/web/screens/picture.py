"""The commander's screen: seizures and operations on a map, figures, and the report to print."""

from decimal import Decimal
from typing import Final, NamedTuple

from markupsafe import Markup
from starlette.responses import HTMLResponse, Response

from ledger.records.workflow import area
from ledger.search.language.gazetteer import region_name, substance_name
from node.api.calls.seizures import StatsAnswer, StatsRequest, StatsRow
from node.api.calls.teamwork import OperationsRequest
from node.api.request import send
from node.app.core.interaction import notify
from node.app.reading.gaps import unheard_notices
from node.app.records.report import gather_report
from node.app.records.stats import count_seizures
from node.reports.map import MAP_REGIONS, region_map
from node.reports.paper import render_paper
from node.reports.seizures import map_region, mass_text
from node.text.i18n import _, language, noted
from node.text.labels import unit_text
from node.web.core.gate import framed
from node.web.core.request import PageCall

_PERIODS: Final = {"24h": noted("24 hours"), "7d": noted("7 days"), "30d": noted("30 days"), "365d": noted("a year")}
_FILLS: Final = ("#ffffff", "#e9f2f3", "#c6dfe2", "#92c0c7", "#35798a", "#134f5c")


class FigureRow(NamedTuple):
    """A line of statistics. `share` is its mass as a percentage of the largest."""

    key: str
    name: str
    seizures: int
    amount: str
    share: int


def picture(call: PageCall) -> Response:
    """Show the map and the figures for the chosen period."""
    since = _read_period(call)
    with call.reading() as node:
        outcome = count_seizures(call.session, node, f"since:{since}", by="region")
    answers = {"region": outcome.answer}
    answers |= {by: send(call, StatsRequest(words=f"since:{since}", by=by)) for by in ("substance", "month")}
    operations = send(call, OperationsRequest())["rows"]
    for notice in (*unheard_notices(outcome.answer["not_heard"]), *outcome.gap_notices):
        notify(notice)
    rows = {row["key"]: row for row in answers["region"]["rows"]}
    regions = {code: map_region(code, rows.get(code), region_name(code, language()), _) for code in MAP_REGIONS}
    places = [area({"window": row["window"], "area": row["area"]}) for row in operations]
    pins = {number: (place.longitude, place.latitude) for number, place in enumerate(places, 1) if place}
    months = answers["month"]["rows"]
    return call.screen(
        "picture",
        since=since,
        periods=_PERIODS,
        operations=operations,
        doubles=[notice.text for notice in outcome.double_count_notices],
        map=Markup(region_map(regions, _format_mass, _, fills=_FILLS, pins=pins)),  # noqa: S704  # it escapes its texts
        figures={by: figures(answer, by) for by, answer in answers.items()},
        count=sum(row["count"] for row in months),
        mass=_format_mass(sum((Decimal(row["mass_g"]) for row in months), Decimal())),
    )


def report(call: PageCall) -> Response:
    """Return the document that `hamkor report` writes. It has its own styles and no script."""
    page = render_paper(gather_report(call.session, f"since:{_read_period(call)}", sealed=False, full=False))
    return HTMLResponse(page, headers=framed("default-src 'none'; style-src 'unsafe-inline'"))


def figures(answer: StatsAnswer, by: str) -> list[FigureRow]:
    """Return the rows of an answer to "stats" with translated names and formatted amounts."""
    largest_mass = max((Decimal(row["mass_g"]) for row in answer["rows"]), default=0) or 1
    name = {"region": region_name, "substance": substance_name}.get(by)
    return [
        FigureRow(
            row["key"],
            (name(row["key"], language()) if name else row["key"]) or "?",
            row["count"],
            _format_amounts(row),
            round(100 * Decimal(row["mass_g"]) / largest_mass),
        )
        for row in answer["rows"]
    ]


def _format_amounts(row: StatsRow) -> str:
    """Return a row's mass and each amount that has no mass, one to a line."""
    other_amounts = [f"{amount} {unit_text(unit)}" for unit, amount in row["other"].items()]
    return "\n".join([_format_mass(grams), *other_amounts] if (grams := Decimal(row["mass_g"])) else other_amounts)


def _format_mass(grams: Decimal) -> str:
    return mass_text(grams, _)


def _read_period(call: PageCall) -> str:
    return call.part("since") if call.part("since") in _PERIODS else "30d"
