"""Collect the summary for the next shift."""

from collections.abc import Sequence
from dataclasses import dataclass

from node.api.calls.alerts import AlertRow, AlertsRequest
from node.api.calls.exhibits import ExhibitRow
from node.api.calls.news import NewsGroup, NewsRequest, NewsRow
from node.api.calls.operations import OperationRow, OperationsRequest
from node.api.calls.questions import RfiRow, UnlistedWork, WaitingRequest
from node.api.calls.status import StatusAnswer
from node.api.request import send
from node.api.row_duties import is_held_by, pending_gives_to, units_owing
from node.api.row_state import is_in_force
from node.app.core.session import Session
from node.app.news.case_handovers import CaseHandovers, load_case_handovers
from node.app.news.inbox import InboxRow, inbox_row, period_start_ms
from node.app.operations.overlap_text import overlapping_first
from node.app.questions.waiting import (
    ScreenLimits,
    brevity_of,
    count_older_news,
    own_unit,
    receiver_names,
    unlisted_work,
)
from node.client import Node
from node.text.cut_list import CutList, cut_list


@dataclass(frozen=True, slots=True)
class ShiftSummary:
    """What the next shift must know."""

    unit: str
    alerts: list[AlertRow]  # to or from the unit, and not acknowledged by all
    questions: list[RfiRow]  # to or from the unit, and not answered by all
    operations: list[OperationRow]
    exhibits: list[ExhibitRow]  # that the unit holds
    to_take: list[InboxRow]  # exhibits that were given to it
    cases: CaseHandovers
    changed: list[NewsRow]
    groups: list[NewsGroup]  # further changes, which the node has only counted
    unlisted: int  # changes beyond all those
    unlisted_work: UnlistedWork  # further `alerts`, `questions` and `exhibits`
    cuts: list[str]  # a sentence for each of the other lists that is incomplete
    now_ms: int
    since_ms: int

    @property
    def open_alerts(self) -> list[AlertRow]:
        """The alerts without the cancellations."""
        return [row for row in self.alerts if row["kind"] != "cancel"]

    @property
    def cancellations(self) -> list[AlertRow]:
        """The cancellations that some unit has yet to acknowledge."""
        return [row for row in self.alerts if row["kind"] == "cancel"]

    @property
    def unlisted_alerts(self) -> int:
        """How many more open alerts there are than `open_alerts` has."""
        return self.unlisted_work["owed_alerts"] + self.unlisted_work["awaited_alerts"]

    @property
    def unlisted_questions(self) -> int:
        """How many more open questions there are than `questions` has."""
        return self.unlisted_work["owed_questions"] + self.unlisted_work["awaited_questions"]

    @property
    def question_count(self) -> int:
        return len(self.questions) + self.unlisted_questions

    @property
    def held_count(self) -> int:
        return len(self.exhibits) + self.unlisted_work["held_exhibits"]


def load_shift_summary(
    session: Session, node: Node, status: StatusAnswer, since: str, limits: ScreenLimits | None = None
) -> ShiftSummary:
    """Return the state of the officer's unit, and what changed in the shift that began at `since`, such as "12h".

    Without `limits`, it has all rows.
    """
    purpose, unit = session.purpose(), own_unit(session, status)
    receivers = receiver_names(session, unit)
    owed_max, own_max = (limits.owed, limits.own) if limits else (None, None)
    news = send(node, NewsRequest(since=since, **brevity_of(limits), **purpose))
    request = WaitingRequest(unit=unit, exhibits=True, given=receivers, owed_max=owed_max, own_max=own_max, **purpose)
    waiting = send(node, request)
    operations = send(node, OperationsRequest(all=False, **purpose))
    exhibits = [row for row in waiting["rows"] if "moves" in row]
    cuts = [CutList(operations["rows"], operations.get("total", 0)).sentence]
    alerts = [row for row in waiting["rows"] if "instruction" in row and units_owing(row)]
    questions = [row for row in waiting["rows"] if "question" in row and units_owing(row)]
    held_exhibits = [row for row in exhibits if is_held_by(row, unit)]
    return ShiftSummary(
        unit=unit,
        alerts=alerts,
        questions=questions,
        operations=overlapping_first(operations["rows"]),
        exhibits=held_exhibits,
        to_take=_list_exhibits_to_take(exhibits, unit, receivers),
        cases=load_case_handovers(session, node, status),
        changed=[*filter(_is_new_or_concerns_unit, news["rows"])],
        groups=_select_groups(news.get("groups", ()), unit),
        unlisted=count_older_news(news),
        unlisted_work=unlisted_work(waiting),
        cuts=[sentence for sentence in cuts if sentence],
        now_ms=news["now_ms"],
        since_ms=period_start_ms(since, news["now_ms"]),
    )


def _list_exhibits_to_take(exhibits: Sequence[ExhibitRow], unit: str, receivers: list[str]) -> list[InboxRow]:
    """Return the exhibits that were given to one of `receivers`, and that the unit does not hold already."""
    return [
        inbox_row(row, gives=pending_gives_to(row, receivers))
        for row in exhibits
        if pending_gives_to(row, receivers) and not is_held_by(row, unit)
    ]


def _is_new_or_concerns_unit(row: NewsRow) -> bool:
    return row["ours"] or row["for_us"] or row["new"]


def _select_groups(groups: Sequence[NewsGroup], unit: str) -> list[NewsGroup]:
    """Return the groups that count new records, or changes to the unit's own."""
    return [group for group in groups if group.get("new", True) or group["author"]["unit"] == unit]


def standing_alerts(session: Session, node: Node, unit: str, limit: int | None) -> CutList[AlertRow]:
    """Return the newest alerts in force that are not among a unit's open ones.

    The unit has acknowledged them, whatever other addressees have done; or it sent them, and all have. Without a
    purpose, marked ones are listed although they may have expired.
    """
    answer = send(node, AlertsRequest(settled_max=0, standing_for=unit, open_max=limit, **session.purpose()))
    alerts = [alert for alert in answer["rows"] if is_in_force(alert) and _is_settled_for(alert, unit)]
    alerts.sort(key=lambda alert: bool(alert.get("masked")))
    return cut_list(alerts, limit, "hamkor alert list --all", unlisted=answer.get("open_unlisted", 0))


def _is_settled_for(alert: AlertRow, unit: str) -> bool:
    owing_units = units_owing(alert)
    return not owing_units if alert["author"]["unit"] == unit else unit in alert["to"] and unit not in owing_units
