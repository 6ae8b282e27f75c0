"""The first screen: what needs this unit, and what came since the officer last looked."""

from typing import Final

from starlette.responses import Response

from node.api.calls.records import ShowRequest
from node.api.calls.seizures import StatsRequest
from node.api.calls.teamwork import WaitingRequest
from node.api.request import send
from node.app.core.input_errors import parse_id_prefix
from node.app.core.interaction import notify
from node.app.reading.gaps import unread_notices
from node.app.reading.local_cleanup import forget_erased_locally
from node.app.reading.overlaps import load_overlaps
from node.app.teamwork.inbox import load_inbox, mark_read, must_wait_for_node
from node.app.teamwork.news import reader_list_notices
from node.app.teamwork.waiting import load_duties, own_unit, receiver_names
from node.web.core.request import PageCall
from node.web.screens.hit_cards import hit_cards, mark_hits_seen
from node.web.screens.picture import figures

_NEWS_ROWS_MAX: Final = 12  # until the officer asks for all


def now(call: PageCall) -> Response:
    """Show the Now screen."""
    session, status = call.session, call.status  # first, because a stopped node's store opens only once
    with call.reading() as node:
        forget_erased_locally(session, node)
        inbox = load_inbox(session, node, status, limit=None if call.part("all") else _NEWS_ROWS_MAX)
        seized = figures(send(node, StatsRequest(words="since:24h", by="substance")), "substance")
        hits = hit_cards(call, node, inbox.now_ms)
        list_notices = reader_list_notices(session, node, status, inbox)
    for notice in unread_notices(inbox.answer) if must_wait_for_node(inbox) else ():
        notify(notice)
    # The oldest first: a new alert must not slide under the pointer of somebody who acknowledges another.
    alerts = sorted((row for row in inbox.alerts if row.get("waits")), key=lambda row: row["time_ms"])
    settled = [row for row in inbox.alerts if not row.get("waits")]
    call.shift.waiting = [inject["short"] for inject in inbox.happens] + [row["short"] for row in inbox.duties()]
    return call.screen(
        "now",
        inbox=inbox,
        alerts=alerts,
        seized=seized,
        hits=hits,
        list_changes=[notice.text for notice in list_notices if notice.text],
        review_due=status.get("review_due"),
        answers=[*(row for row in settled if row["steps"]), *inbox.answers, *inbox.mine],
        others=[*(row for row in settled if not row["steps"]), *(row for _name, row in inbox.watched), *inbox.others],
    )


def frame(call: PageCall) -> Response:
    """Show only the frame of a screen, to update its count of what waits.

    In an exercise the count stays as it is, because the request would count as a reading there.
    """
    if not call.workplace.home.exercise:
        unit = own_unit(call.session, call.status)
        with call.reading() as node:
            duties = load_duties(node, WaitingRequest(unit=unit, given=receiver_names(call.session, unit)))
            overlaps = load_overlaps(node, unit, call.shift.owner.public)
        call.shift.waiting = [row["short"] for row in (*duties, *overlaps)]
    return call.screen("base")


def mark_seen(call: PageCall) -> Response:
    """Mark the news as read, as far as the officer's screen showed it."""
    status = call.status
    with call.reading() as node:
        inbox = load_inbox(call.session, node, status, limit=1)
        mark_hits_seen(call, node)
    mark_read(call.session, status, inbox, up_to=call.number("cursor"))
    return call.go("/")


def mark_shown(call: PageCall) -> Response:
    """Report that an alert or a question is in a visible window. Asking the node to show it sends the read receipt."""
    send(call.session, ShowRequest(prefix=parse_id_prefix(call.part("id"))))
    return Response(status_code=204)
