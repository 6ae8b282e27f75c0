"""Lists of what people answer for: questions, alerts and operations; exhibits; reviews; the end of a shift."""

from collections.abc import Mapping
from typing import Any, Final

from starlette.responses import Response

from node.app.reading.gaps import cut_sentence
from node.app.teamwork.boards import tell_others
from node.app.teamwork.handover import shift_summary
from node.app.teamwork.operations import verdict_sentence
from node.cli.views.gaps import tell_missing, tell_unread
from node.requests.handlers.waiting import holder, units_owing
from node.web.core.request import PageCall

_SETTLED: Final = 5  # rows that need nobody any more, until the officer asks for all
_REVIEWS: Final = 20
_SHIFTS: Final = ("12h", "8h", "24h")


def board(call: PageCall) -> Response:
    """Each asked unit's clock, how far each alert has come, and the operations that meet."""
    questions, alerts, operations = (call.ask(op) for op in ("requests", "alerts", "operations"))
    lists = [
        _shown(call, answer, sorted(filter(units_owing, answer["rows"]), key=lambda row: row.get("due_ms", 0)))
        for answer in (questions, alerts)
    ]
    for row in (*lists[0]["rows"], *lists[1]["rows"]):
        tell_others(row)
    return call.screen(
        "board",
        questions=lists[0],
        alerts=lists[1],
        operations=_shown(call, operations, operations["rows"]),
        verdict=verdict_sentence(call.session, operations),
        is_clear=operations["answer"] == "none",
    )


def custody(call: PageCall) -> Response:
    """The exhibits, and every move by both sides' word."""
    answer = call.ask("custody")
    pressing = [row for row in answer["rows"] if any(move["take"] is None for move in row["moves"])]
    pressing += [row for row in answer["rows"] if holder(row) == call.shift.owner.unit and row not in pressing]
    return call.screen("custody", exhibits=_shown(call, answer, pressing), holder=holder)


def review(call: PageCall) -> Response:
    """The records that this agency must look at again."""
    answer = call.ask("review", agency=call.shift.owner.agency)
    return call.screen("review", due=_shown(call, {**answer, "total": answer["count"]}, answer["rows"][:_REVIEWS]))


def handover(call: PageCall) -> Response:
    """A page for the next shift."""
    since = call.part("since") if call.part("since") in _SHIFTS else _SHIFTS[0]
    status = call.status
    with call.reading() as node:
        summary = shift_summary(call.session, node, status, since)
    tell_missing(call.status.get("not_heard"))
    return call.screen("handover", summary=summary, since=since)


def _shown(call: PageCall, answer: Mapping[str, Any], pressing: list[Any]) -> dict[str, Any]:
    """All pressing rows and a few of the others, with a sentence where the list is cut."""
    tell_missing(answer.get("not_heard"))
    tell_unread(answer)
    ids = {row["id"] for row in pressing}
    rows = pressing + [row for row in answer["rows"] if row["id"] not in ids][: None if call.part("all") else _SETTLED]
    return {"rows": rows, "cut": cut_sentence(len(rows), answer.get("total", len(answer["rows"])), counted=True)}
