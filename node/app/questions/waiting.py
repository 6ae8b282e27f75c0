"""What waits for a unit: alerts to acknowledge, questions to answer and exhibits to take over.

These wait until the unit has acted, however often they were listed.
"""

from dataclasses import dataclass
from typing import TypedDict

from node.api.calls.news import NewsAnswer
from node.api.calls.questions import UnlistedWork, WaitingAnswer, WaitingRequest, WaitingRow
from node.api.calls.status import StatusAnswer
from node.api.request import send
from node.api.row_duties import pending_gives_to, units_owing
from node.app.core.officer_files import officer_of
from node.app.core.session import Session
from node.client import Node
from protocol.limits import SEQ_MAX


@dataclass(frozen=True, slots=True)
class ScreenLimits:
    """About how many rows of each kind a screen has room for. The node counts the rest without reading them."""

    news: int  # that does not concern the officer
    owed: int  # alerts, and questions, that wait for the unit
    own: int  # alerts, questions and exhibits that the unit has sent or holds


class Brevity(TypedDict, total=False):
    """The arguments of a `NewsRequest` for a screen."""

    brief: bool
    limit: int


def brevity_of(limits: ScreenLimits | None, news_max: int = SEQ_MAX) -> Brevity:
    return {"limit": news_max} if limits is None else {"brief": True, "limit": limits.news}


def own_unit(session: Session, status: StatusAnswer) -> str:
    """Return the officer's unit, or else the node's."""
    officer, own_node = officer_of(session), status.get("node")
    if officer and (unit := session.as_certified(officer[1]).unit):
        return unit
    return (own_node["unit"] or own_node["name"]) if own_node else ""


def own_agency(session: Session, status: StatusAnswer) -> str:
    """Return the officer's agency, or else the node's. A node that is not certified yet has none."""
    if officer := officer_of(session):
        return officer[1].agency
    own_node = status.get("node")
    return own_node["agency"] if own_node else ""


def receiver_names(session: Session, unit: str) -> list[str]:
    """Return the names under which an exhibit may be given to this officer: the unit's, the agency's and their own."""
    officer = officer_of(session)
    return [unit, officer[1].agency, session.as_certified(officer[1]).name] if officer else [unit]


def load_duties(node: Node, request: WaitingRequest) -> list[WaitingRow]:
    """Return the rows on which the unit of `request` must act. Exhibits are among them only if it has `given`."""
    return [row for row in send(node, request)["rows"] if is_duty(row, request)]


def is_duty(row: WaitingRow, request: WaitingRequest) -> bool:
    """Return whether a row of the answer to `request` waits for the unit that asked, and not only for others."""
    return bool(pending_gives_to(row, request.given)) if "moves" in row else request.unit in units_owing(row)


def unlisted_work(answer: WaitingAnswer | None = None) -> UnlistedWork:
    """Return how many records of each kind an answer has counted and not listed; all 0 without an answer."""
    none = UnlistedWork(owed_alerts=0, owed_questions=0, awaited_alerts=0, awaited_questions=0, held_exhibits=0)
    return none if answer is None else answer.get("unlisted", none)


def count_unlisted_duties(unlisted: UnlistedWork) -> int:
    return unlisted["owed_alerts"] + unlisted["owed_questions"]


def count_older_news(answer: NewsAnswer) -> int:
    """Return how many records have news and are neither listed nor in a group."""
    grouped = sum(group["count"] for group in answer.get("groups", ()))
    return max(0, answer.get("total", 0) - len(answer["rows"]) - grouped)
