"""The chart of links. The browser places its points (`static/layout.js`)."""

from textwrap import wrap
from typing import Final

from starlette.responses import Response

from node.api.calls.search import FindRequest, SearchMatch
from node.api.request import send
from node.text.labels import type_label
from node.text.record_state import event_and_writing_days, is_current_match, state_word
from node.text.summaries import row_text
from node.web.core.links import KINDS, POINTS_MAX, Entity, LinkGraph
from node.web.core.request import PageCall

_LABEL_CHARS: Final = 16


def follow(call: PageCall) -> Response:
    """Start a chart at the entities in the form, or add them to the chart that its field "from" names."""
    parsed_entities = (text.partition(":") for text in call.fields("entity"))
    entities = [Entity.named(kind, text) for kind, _colon, text in parsed_entities if kind in KINDS]
    followed = [*dict.fromkeys([*(call.shift.charts.get(call.field("from")) or ()), *entities])][:POINTS_MAX]
    return call.go(f"/links/{call.shift.charts.add(followed)}")


def chart(call: PageCall) -> Response:
    """Show the records of every entity that was followed, and all the entities that those records name."""
    followed = call.shift.charts.get(call.part("token"))
    if not followed:
        return call.go("/")
    graph, complete = LinkGraph(followed[0]), set()
    for entity in followed:
        is_name = entity.kind == "Person"
        for hit in send(call, FindRequest(words=entity.query, limit=POINTS_MAX, links=True, is_name=is_name))["hits"]:
            if is_current_match(hit):
                graph.add(entity, hit)
        if graph.left_out:
            break
        complete.add(entity)
    graph.add_record_links()
    points = [
        _describe_entity(point, followed=point in complete)
        if isinstance(point, Entity)
        else _describe_record(graph.records[point])
        for point in graph.points
    ]
    unfollowed = [point for point in graph.points if isinstance(point, Entity) and point not in complete]
    return call.screen(
        "chart",
        renews=False,
        start=followed[0],
        graph=graph,
        points=points,
        token=call.part("token"),
        further=[point for point in unfollowed if point.kind != "Location"],  # a border post is in hundreds of records
    )


def _describe_entity(entity: Entity, *, followed: bool) -> dict[str, object]:
    lines = wrap(entity.text, _LABEL_CHARS, max_lines=2, placeholder="…")
    return {"kind": entity.kind, "title": entity.text, "lines": lines, "followed": followed}


def _describe_record(hit: SearchMatch) -> dict[str, object]:
    name, day, state = type_label(hit["type"]), event_and_writing_days(hit)[0], state_word(hit)
    title = f"{state} {name} {day}: {row_text(hit)}".strip()
    return {
        "kind": "record",
        "id": hit["id"],
        "title": title,
        "lines": [state or name, day],
        "day": day,
        "ended": state,
    }
