"""Collect the summary for the next shift."""

from collections.abc import Mapping
from typing import NamedTuple

from node.app.core.session import Session
from node.app.reading.gaps import cut_sentence
from node.app.reading.reader import answer_map, answer_rows
from node.app.teamwork.inbox import NewsRow, own_names, own_unit, unlisted, waiting_for
from node.app.teamwork.news import start_of
from node.client import Node
from node.requests.handlers.waiting import given_to, holder, units_owing
from protocol.codec import Value


class ShiftSummary(NamedTuple):
    """What the next shift must know. unlisted: changes beyond those that the node lists; cuts: of the other lists."""

    unit: str
    alerts: list[NewsRow]
    questions: list[NewsRow]
    operations: list[NewsRow]
    exhibits: list[NewsRow]
    changed: list[NewsRow]
    now_ms: int
    since_ms: int
    unlisted: int
    cuts: list[str]
    to_take: list[NewsRow]


def shift_summary(session: Session, node: Node, status: Mapping[str, Value], since: str) -> ShiftSummary:
    """Ask the node for it."""
    purpose, unit = session.purpose(), own_unit(session, status)
    changed = answer_map(node.ask("news", since=since, **purpose))
    takers = own_names(session, unit)
    waiting = waiting_for(node, unit, {"exhibits": True, "given": [*takers], **purpose})
    operations = answer_map(node.ask("operations", all=False, **purpose))
    now_ms, rows = int(str(changed["now_ms"])), answer_rows(waiting["rows"])
    alerts, questions = ([row for row in rows if row["type"] == name and units_owing(row)] for name in ("alert", "rfi"))
    cuts = (
        cut_sentence(len(answer_rows(one["rows"])), one.get("total"), counted=True) for one in (waiting, operations)
    )
    return ShiftSummary(
        unit,
        alerts,
        questions,
        answer_rows(operations["rows"]),
        [row for row in rows if row["type"] == "evidence" and holder(row) == unit],
        [row for row in answer_rows(changed["rows"]) if row["ours"] or row["for_us"] or row["new"]],
        now_ms,
        start_of(since, now_ms),
        unlisted(changed),
        [*filter(None, cuts)],
        [row | {"gives": gives} for row in rows if (gives := given_to(row, takers)) and holder(row) != unit],
    )
