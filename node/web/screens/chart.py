"""The chart of people, vehicles and phones. The browser places its points (`static/layout.js`)."""

import re
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import replace
from textwrap import wrap
from typing import Final

from starlette.responses import Response

from node.api.calls.search import SearchMatch
from node.app.analysis.ties import (
    KINDS,
    ChartChoice,
    ChartTie,
    TieChart,
    load_chart,
    select_drawn,
    shortest_path,
    subject_named,
)
from node.app.subjects.associates import count_associates
from node.app.subjects.events import describe_event
from node.app.subjects.identity import Subject
from node.app.subjects.near_alerts import find_near_alerts
from node.text.cut_list import CutList
from node.text.i18n import _
from node.text.record_state import state_word
from node.web.core.request import PageCall, Responder
from node.web.screens.case import add_records_to_case
from node.web.screens.exports import save_export
from protocol.ids import EntryId

_LABEL_CHARS: Final = 16
_DAY: Final = re.compile("[0-9]{4}-[0-9]{2}-[0-9]{2}")


def follow(call: PageCall) -> Response:
    """Start a chart at the form's entities, search or records, or add the entities to the chart that "from" names."""
    choice = call.shift.charts.get(call.field("from")) or ChartChoice()
    places = [text.partition(":")[2] for text in call.fields("entity") if text.startswith("Location:")]
    records = () if call.field("all") else tuple(call.fields("record"))
    query = (
        ""
        if records
        else call.field("query")
        or call.field("all")
        or " ".join(f'"{place.replace(chr(34), " ")}"' for place in places)
    )
    choice = replace(choice, query=query or choice.query, records=records or choice.records)
    choice = _with_followed(choice, _read_subjects(call, "entity"))
    choice = choice if call.field("from") else replace(choice, start_count=len(choice.followed))
    return call.go(f"/links/{call.shift.charts.add(choice)}")


def chart(call: PageCall) -> Response:
    """Show the chart, and beside it the selected point with the records in its ties."""
    choice = call.shift.charts.get(call.part("token"))
    if choice is None or not (choice.followed or choice.query or choice.records):
        return call.go("/")
    choice = _remember_view(call, choice)
    graph = _load(call, choice)
    ties, start = graph.list_ties(choice), graph.point_of(next(iter(choice.followed), None))
    selected, path_from = graph.point_of(choice.selected) or start, graph.point_of(choice.path_from)
    path = shortest_path(ties, path_from, selected) if path_from and selected and path_from != selected else []
    all_ties = graph.list_ties(replace(choice, since="", until="")) if choice.since or choice.until else ties
    points = [point for point in graph.points if point.kind in choice.kinds and point not in choice.hidden]
    drawn = (
        select_drawn(graph, all_ties, points, filter(None, (start, selected, *path))) if choice.is_folded else points
    )
    numbers = {point: number for number, point in enumerate(drawn)}
    drawn_ties, folded_counts = _split_ties(all_ties, numbers)
    alerted = {point for point in points if graph.alerts & graph.points[point].keys()}
    return call.screen(
        "chart",
        renews=False,
        token=call.part("token"),
        choice=choice,
        graph=graph,
        near_alerts=[] if graph.points else _load_near_alerts(call, choice),
        start=start,
        selected=selected if selected in points else None,
        path_from=path_from,
        route=path,
        points=CutList(drawn, len(points)),
        numbers=numbers,
        all_ties=drawn_ties,
        folded_counts=folded_counts,
        ties={tie.ends: tie for tie in ties},
        days=_list_event_days(graph),
        alerted=alerted,
        roles=_list_roles(graph),
        label_lines=lambda point: wrap(point.name, _LABEL_CHARS, max_lines=2, placeholder="…"),
        describe_event=describe_event,
        state_word=state_word,
    )


def _remember_view(call: PageCall, choice: ChartChoice) -> ChartChoice:
    """Return the choice with as many records and points as the address asks for.

    It is remembered, so that later changes and the export apply to the same records.
    """
    if call.part("all"):
        choice = replace(choice, is_brief=False)
        call.shift.charts.add(choice, call.part("token"))
    if call.part("points"):
        choice = replace(choice, is_folded=call.part("points") != "all")
        call.shift.charts.add(choice, call.part("token"))
    return choice


def _split_ties(ties: Sequence[ChartTie], drawn: Mapping[Subject, int]) -> tuple[list[ChartTie], Counter[Subject]]:
    """Return the ties between drawn points, and how many other ties each point has."""
    drawn_ties, folded_counts = list[ChartTie](), Counter[Subject]()
    for tie in ties:
        if drawn.keys() >= {*tie.ends}:
            drawn_ties.append(tie)
        else:
            folded_counts.update(tie.ends)
    return drawn_ties, folded_counts


def _list_event_days(graph: TieChart) -> list[str]:
    return sorted({day for day in graph.days.values() if _DAY.fullmatch(day)})


def _list_roles(graph: TieChart) -> dict[Subject, str]:
    associates = count_associates(graph.records.values(), graph.mentions)
    return {associate.subject: associate.role for associate in associates}


def change(call: PageCall) -> Response:
    """Select, widen or hide points, or choose the period, the kinds or a path. The chart keeps its address."""
    choice = call.shift.charts.get(call.part("token"))
    if choice is None:
        return call.go("/")
    if followed := _read_subjects(call, "entity"):  # whoever expands a point asks for all its records
        choice = replace(_with_followed(choice, followed), is_brief=False)
    hidden = {*choice.hidden, *_read_subjects(call, "hide")} - {*_read_subjects(call, "unhide")}
    choice = replace(
        choice, hidden=frozenset(hidden), selected=next(iter(_read_subjects(call, "select")), choice.selected)
    )
    if "path" in call.form:
        choice = replace(choice, path_from=next(iter(_read_subjects(call, "path")), None))
    if "kinds" in call.form:
        choice = replace(choice, kinds=[kind for kind in KINDS if kind in call.fields("kinds")])
    if "since" in call.form:
        since, until = (call.field(name) if _DAY.fullmatch(call.field(name)) else "" for name in ("since", "until"))
        choice = replace(choice, since=since, until=until)
    call.shift.charts.add(choice, call.part("token"))
    return call.go(f"/links/{call.part('token')}")


def export(call: PageCall) -> Response:
    """Save the records in the visible ties as a table for i2."""
    graph, ids = _load_visible(call)
    plain_ids = [EntryId(bytes.fromhex(id_)) for id_ in ids if not graph.records[id_].get("sealed")]
    save_export(call, "i2", "", plain_ids)
    if count := len(ids) - len(plain_ids):
        call.shift.notices.append((_("sealed records left out: {count}").format(count=count), False))
    return call.go(f"/links/{call.part('token')}")


def add_to_case(call: PageCall) -> Response:
    """Add the records in the visible ties to the case that the officer chooses."""
    graph, ids = _load_visible(call)
    certain = graph.find_certain(call.shift.charts.get(call.part("token")) or ChartChoice())
    by_name = [graph.records[id_] for id_ in ids if id_ not in certain]
    return add_records_to_case(call, [id_ for id_ in ids if id_ in certain], by_name)


def _load(call: PageCall, choice: ChartChoice) -> TieChart:
    with call.reading() as node:
        return load_chart(call.session, node, choice)


def _load_near_alerts(call: PageCall, choice: ChartChoice) -> list[SearchMatch]:
    words = choice.query or next((subject.text for subject in choice.followed if subject.kind == "Person"), "")
    with call.reading() as node:
        return find_near_alerts(node, words, call.session)


def _load_visible(call: PageCall) -> tuple[TieChart, list[str]]:
    """Return the chart of the address, and the ids of the records in the ties that it shows."""
    choice = call.shift.charts.get(call.part("token")) or ChartChoice()
    graph = _load(call, choice)
    ids = {
        record["id"]: None for tie in graph.list_ties(choice) for record in tie.records if record["kind"] == "record"
    }
    return graph, [*ids]


def _read_subjects(call: PageCall, name: str) -> list[Subject]:
    """Return the subjects in a form field, each written as "Vehicle:01A777BC"."""
    parts = (text.partition(":") for text in call.fields(name))
    return [subject for kind, _colon, text in parts if (subject := subject_named(kind, text))]


def _with_followed(choice: ChartChoice, subjects: list[Subject]) -> ChartChoice:
    return replace(choice, followed=tuple(dict.fromkeys([*choice.followed, *subjects])))


ADDRESSES: Final[dict[str, Responder]] = {
    "POST /links": follow,
    "GET /links/{token}": chart,
    "POST /links/{token}": change,
    "POST /links/{token}/export": export,
    "POST /links/{token}/case": add_to_case,
}
