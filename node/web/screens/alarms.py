"""The frame of every screen: the officer's cards, and the count of what waits for the unit."""

from typing import Final

from starlette.responses import Response

from node.api.calls.records import ShowRequest
from node.api.request import send
from node.app.alerts import alarm_cards
from node.app.core.input_errors import parse_id_prefix
from node.app.news.decisions import load_decisions
from node.app.operations.overlaps import load_overlaps
from node.app.questions.waiting import count_unlisted_duties, is_duty, own_unit, unlisted_work
from node.app.reading.reader import ReadingNode
from node.client import Node
from node.web.core.request import PageCall, Responder
from node.web.screens.typed import forget_erased_forms


def frame(call: PageCall) -> Response:
    """Show only the frame. Every screen but Now asks for it, so that none has to wait for the cards."""
    call.session.memory.alerts_first = True
    shift, unit = call.shift, own_unit(call.session, call.status)
    with call.reading() as node:
        officer_cards = load_cards(call, node)
        overlaps = load_overlaps(node, unit, shift.owner.public)
        decisions = load_decisions(node, shift.owner)
    alerts = officer_cards.alerts
    duties = [row for row in alerts.waiting["rows"] if is_duty(row, alerts.request)]
    shift.waiting_unlisted = count_unlisted_duties(unlisted_work(alerts.waiting))
    shift.waiting = [*(row["short"] for row in (*duties, *overlaps)), *decisions.short_ids()]
    return call.screen("base", alert_cards=officer_cards)


def load_cards(call: PageCall, node: Node) -> alarm_cards.AlarmCards:
    """Load the officer's cards, and note them for the next screens. Read `call.status` before opening `node`."""
    shift, unit = call.shift, own_unit(call.session, call.status)
    unrecorded = ReadingNode(call.session, node)  # the screen must not count marked alerts that were dismissed
    officer_cards = alarm_cards.load_alarm_cards(call.session, unrecorded, unit, is_shown=not call.part("hidden"))
    if shift.cards_arrived != call.status["arrived"]:
        forget_erased_forms(node, shift.typed)
    shift.cards, shift.cards_arrived = officer_cards.rings, call.status["arrived"]
    return alarm_cards.with_changes(unrecorded, alarm_cards.with_marked_alerts(call.session, node, officer_cards))


def dismiss(call: PageCall) -> Response:
    """Take cards off all of this officer's screens. Nothing is signed."""
    alarm_cards.dismiss(call.session, call.fields("card"))
    return call.go(call.back())


def mark_shown(call: PageCall) -> Response:
    """Report that an alert's card was in view. Asking the node to show the alert sends the read receipt."""
    send(call.session, ShowRequest(prefix=parse_id_prefix(call.part("id"))))
    return Response(status_code=204)


ADDRESSES: Final[dict[str, Responder]] = {
    "GET /frame": frame,
    "POST /dismiss": dismiss,
    "POST /r/{id}/read": mark_shown,
}
