"""The first screen: what needs this unit, and what came since the officer last looked."""

from typing import Final

from starlette.responses import Response

from node.app.core.input_errors import digits
from node.app.reading.local_cleanup import drop_leftovers
from node.app.reading.reader import answer_rows
from node.app.teamwork.inbox import gathered, mark_read, own_unit, waiting_for
from node.requests.handlers.waiting import units_owing
from node.web.core.request import PageCall
from node.web.screens.hit_cards import hit_cards, mark_hits_seen
from node.web.screens.picture import figures

_ROWS: Final = 12  # of what came, until the officer asks for all


def now(call: PageCall) -> Response:
    """The screen."""
    status = call.status  # first: the store of a stopped node opens only once
    with call.reading() as node:
        drop_leftovers(call.session, node)
        inbox = gathered(call.session, node, status, limit=None if call.part("all") else _ROWS)
        seized = figures(node.ask("stats", words="since:24h", by="substance"), "substance")
        hits = hit_cards(call, node, inbox.now_ms)
    # The oldest first: a new alert must not slide under the pointer of somebody who acknowledges another.
    alerts = sorted((row for row in inbox.alerts if row.get("waits")), key=lambda row: row["time_ms"])
    settled = [row for row in inbox.alerts if not row.get("waits")]
    call.shift.waiting = [row["short"] for row in (*inbox.happens, *alerts, *inbox.questions)]
    return call.screen(
        "now",
        inbox=inbox,
        alerts=alerts,
        seized=seized,
        hits=hits,
        review_due=call.status.get("review_due"),
        answers=[*(row for row in settled if row["steps"]), *inbox.answers, *inbox.mine],
        others=[
            *(row for row in inbox.exhibits if "steps" in row),
            *(row for row in settled if not row["steps"]),
            *(row for _search, row in inbox.watched),
            *inbox.others,
        ],
    )


def frame(call: PageCall) -> Response:
    """Only the frame, with the count of what waits. An exercise would take that request for a reading."""
    if not call.workplace.home.exercise:
        unit = own_unit(call.session, call.status)
        with call.reading() as node:
            rows = answer_rows(waiting_for(node, unit, {})["rows"])
        call.shift.waiting = [row["short"] for row in rows if unit in units_owing(row)]
    return call.screen("base")


def mark_seen(call: PageCall) -> Response:
    """The officer has seen the news, as far as their screen showed it."""
    status = call.status
    with call.reading() as node:
        inbox = gathered(call.session, node, status, limit=1)
        mark_hits_seen(call, node)
    inbox.answer["cursor"] = min(call.number("cursor"), int(str(inbox.answer["cursor"])))
    mark_read(call.session, call.status, inbox)
    return call.go("/")


def mark_shown(call: PageCall) -> Response:
    """An alert or a question stands in a visible window. The node tells its sender so when it is asked to show it."""
    call.session.ask("show", prefix=digits(call.part("id")))
    return Response(status_code=204)
