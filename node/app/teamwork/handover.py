"""Collect the summary for the next shift."""

from dataclasses import dataclass

from node.api.calls.news import NewsRequest, NewsRow
from node.api.calls.status import StatusAnswer
from node.api.calls.teamwork import (
    AlertRow,
    AlertsRequest,
    ExhibitRow,
    OperationRow,
    OperationsRequest,
    RfiRow,
    WaitingRequest,
)
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.gaps import cut_sentence
from node.app.teamwork.alerts import is_in_force
from node.app.teamwork.inbox import InboxRow, inbox_row, period_start_ms
from node.app.teamwork.waiting import load_waiting, own_unit, receiver_names, unlisted_count
from node.client import Node
from node.requests.handlers.waiting import is_held_by, pending_gives_to, units_owing


@dataclass(frozen=True, slots=True)
class ShiftSummary:
    """What the next shift must know."""

    unit: str
    alerts: list[AlertRow]  # to or from the unit, and not acknowledged by all
    questions: list[RfiRow]  # to or from the unit, and not answered by all
    operations: list[OperationRow]
    exhibits: list[ExhibitRow]  # that the unit holds
    to_take: list[InboxRow]  # exhibits that were given to it
    changed: list[NewsRow]
    unlisted: int  # changes beyond those that the node lists
    cuts: list[str]  # a sentence for each of the other lists that is incomplete
    now_ms: int
    since_ms: int


def load_shift_summary(session: Session, node: Node, status: StatusAnswer, since: str) -> ShiftSummary:
    """Return the state of the officer's unit, and what changed in the shift that began at `since`, such as "12h"."""
    purpose, unit = session.purpose(), own_unit(session, status)
    receivers = receiver_names(session, unit)
    news = send(node, NewsRequest(since=since, **purpose))
    waiting = load_waiting(node, WaitingRequest(unit=unit, exhibits=True, given=receivers, **purpose))
    operations = send(node, OperationsRequest(all=False, **purpose))
    exhibits = [row for row in waiting["rows"] if "moves" in row]
    cuts = [cut_sentence(len(answer["rows"]), answer.get("total"), counted=True) for answer in (waiting, operations)]
    return ShiftSummary(
        unit=unit,
        alerts=[row for row in waiting["rows"] if "instruction" in row and units_owing(row)],
        questions=[row for row in waiting["rows"] if "question" in row and units_owing(row)],
        operations=operations["rows"],
        exhibits=[row for row in exhibits if is_held_by(row, unit)],
        to_take=[
            inbox_row(row, gives=gives)
            for row in exhibits
            if (gives := pending_gives_to(row, receivers)) and not is_held_by(row, unit)
        ],
        changed=[row for row in news["rows"] if row["ours"] or row["for_us"] or row["new"]],
        unlisted=unlisted_count(news),
        cuts=[sentence for sentence in cuts if sentence],
        now_ms=news["now_ms"],
        since_ms=period_start_ms(since, news["now_ms"]),
    )


def standing_alerts(node: Node, unit: str) -> list[AlertRow]:
    """Return the alerts to or from a unit that all have acknowledged, and that are still in force.

    Marked ones are left out, because without a purpose it is not known whether they are in force.
    """
    return [
        alert
        for alert in send(node, AlertsRequest(settled_max=0))["rows"]
        if not alert["marked"]
        and unit in (*alert["to"], alert["author"]["unit"])
        and is_in_force(alert)
        and not units_owing(alert)
    ]
