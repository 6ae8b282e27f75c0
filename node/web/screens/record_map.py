"""The map of a plate, phone or person, of a case, and of the last 24 hours."""

import re
from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from starlette.responses import Response

from node.api.calls.rows import EntryView
from node.api.incomplete import Claim
from node.app.analysis.dossier import load_dossier
from node.app.analysis.places import (
    DAY_MS,
    LAST_DAY_WORDS,
    MapLine,
    MapPlace,
    find_last_day,
    happening_of,
    list_map_lines,
    trace_route,
    trace_targets,
)
from node.app.analysis.taught_places import TaughtPlaces, load_taught_places
from node.app.cases.case_file import load_case_file
from node.app.cases.listing import case_title
from node.app.network.freshness import check_freshness
from node.app.reading.linked import load_linked
from node.app.records.show import load_entry
from node.app.subjects.events import RecordEvent, describe_event, is_sighting
from node.app.subjects.identity import Likeness
from node.app.subjects.sightings import load_sightings_since
from node.system.clock import wall_ms
from node.text.cut_list import CutList
from node.text.i18n import _
from node.web.core.record_map import choose_names, gather_spots
from node.web.core.request import PageCall, Responder
from protocol import list_limits


class ShownLine(NamedTuple):
    line: MapLine
    number: int  # 0 if it has no point of its own
    event: RecordEvent | None  # None for an import
    caveat: str


def subject_map(call: PageCall) -> Response:
    """Show the records of the plate, phone or person that a search names."""
    words, back = call.shift.searches.get(call.part("token")) or "", f"/found/{call.part('token')}"
    with call.reading() as node:
        dossier = load_dossier(call.session, node, words)
        if dossier is None:
            return call.go(back)
        taught = load_taught_places(call.session, node)
        check_freshness(call.session, node)
    caveats = {event.row["id"]: event.caveat for event in dossier.events}
    lines = list_map_lines((event.row for event in dossier.events), taught)
    doubtful_ids = {event.row["id"] for event in dossier.events if event.likeness < Likeness.NAME_ONLY}
    routes = [trace_route(lines, doubtful_ids)] if dossier.subject.kind == "Vehicle" else trace_targets(lines)
    return _show_map(call, lines, taught, routes, caveats, heading=dossier.subject.text, back=back, words=words)


def case_map(call: PageCall) -> Response:
    """Show the records of a case. The screen of any other record says why it has no map."""
    back = f"/r/{call.part('id')}"
    with call.reading() as node:
        case = load_entry(call.session, node, call.part("id"), asks_purpose=False).entry
        if case is None or case["type"] != "case" or case.get("masked") or "summary" not in case:
            return call.go(back)
        case_file = load_case_file(call.session, node, case)
        taught = load_taught_places(call.session, node)
    caveats = dict.fromkeys(case_file.by_name_ids, _("name only"))
    lines = list_map_lines(case_file.story_rows, taught)
    routes, heading = trace_targets(lines), case_title(case)
    return _show_map(
        call, lines, taught, routes, caveats, heading=heading, back=back, remarks=case_file.gaps, tab="/cases"
    )


def last_day_map(call: PageCall) -> Response:
    """Show what has happened in the last 24 hours."""
    with call.reading() as node:
        rows, unlisted_count = find_last_day(call.session, node)
        sightings = load_sightings_since(call.session, node, wall_ms() - DAY_MS)
        taught = load_taught_places(call.session, node)
        check_freshness(call.session, node)
    lines = list_map_lines([*rows, *sightings], taught, joins_imports=True)
    remarks = [CutList(rows, len(rows) + unlisted_count).sentence] if unlisted_count else []
    if len(sightings) >= list_limits.LATEST_SIGHTINGS:
        remarks.append(_("Only the latest sightings are shown."))
    values = {"heading": _("The last 24 hours"), "back": "/", "remarks": remarks, "tab": "/"}
    return _show_map(
        call, lines, taught, trace_targets(lines), {}, is_brief=True, last_day_words=LAST_DAY_WORDS, **values
    )


def _show_map(
    call: PageCall,
    lines: Sequence[MapLine],
    taught: TaughtPlaces,
    routes: Sequence[Sequence[MapPlace]],
    caveats: Mapping[str, str],
    *,
    is_brief: bool = False,
    **values: object,
) -> Response:
    """Draw all lines, and list one page of them, by default the latest. With `is_brief`, their rows lack the texts."""
    single_ids = [line.rows[0]["id"] for line in lines if not line.import_file and line.places[0]]
    numbers = {id_: number for number, id_ in enumerate(single_ids, 1)}
    page = int(call.part("page")) if re.fullmatch("[0-9]{1,6}", call.part("page")) else 0
    page = min(page, max(0, len(lines) - 1) // list_limits.PAGE_MAP_LINES)
    end = len(lines) - page * list_limits.PAGE_MAP_LINES
    start = max(0, end - list_limits.PAGE_MAP_LINES)
    rows = {line.rows[0]["id"]: line.rows[0] for line in lines[start:end] if not line.import_file}
    if is_brief:
        rows = _load_whole_rows(call, rows)
    shown_lines = []
    for line in lines[start:end]:
        id_ = line.rows[0]["id"]
        if line.import_file:
            shown_lines.append(ShownLine(line, 0, None, ""))
        elif id_ in rows:  # or it was erased just now
            shown_lines.append(ShownLine(line, numbers.get(id_, 0), describe_event(rows[id_]), caveats.get(id_, "")))
    record_count = sum(len(line.rows) for line in lines)
    unplaced_count = sum(not places for line in lines for places in line.places)
    call.session.coverage.claims(Claim.ALL)  # the screen counts the records that it cannot place
    return call.screen(
        "record_map",
        renews=record_count <= list_limits.PAGE_MAP_RENEWED,
        spots=gather_spots(lines, numbers),
        routes=[route for route in routes if len(route) > 1],
        names=choose_names(taught, lines),
        happening_of=happening_of,
        lines=CutList(shown_lines, len(shown_lines) + len(lines) - (end - start)),
        unplaced_count=unplaced_count,
        page=page,
        has_earlier=start > 0,
        **values,
    )


def _load_whole_rows(call: PageCall, brief_rows: Mapping[str, EntryView]) -> dict[str, EntryView]:
    sightings = {id_: row for id_, row in brief_rows.items() if is_sighting(row)}  # which are whole already
    with call.reading() as node:
        records = load_linked(call.session, node, (id_ for id_ in brief_rows if id_ not in sightings))
    return sightings | {row["id"]: row for row in records}


ADDRESSES: Final[dict[str, Responder]] = {
    "GET /map": last_day_map,
    "GET /found/{token}/map": subject_map,
    "GET /r/{id}/map": case_map,
}
