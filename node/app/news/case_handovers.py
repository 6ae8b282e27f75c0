"""Lists the cases that wait for a unit to take them over, and tells each officer once how a handover has gone.

An outcome can change long after its step has arrived, as when the receiver retracts its case. So what was told is
remembered by its key, and not by the cursor of the news.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import Final, NamedTuple

from node.api.calls.cases import TransferredCaseRow, TransfersRequest
from node.api.calls.rows import TransferRow
from node.api.calls.status import StatusAnswer
from node.api.case_rows import list_takeovers, list_transfers, may_take
from node.api.request import send
from node.app.core.officer_files import changing_seen, officer_of, read_seen
from node.app.core.session import Session
from node.app.reading.case_links import load_cases_with_members
from node.app.reading.linked import load_linked
from node.client import Node
from node.text.case_handovers import CaseHandoverFact, list_case_handover_facts

_SEEN_KEY: Final = "case handovers"  # in the officer's "seen" file


class WaitingCase(NamedTuple):
    case: TransferredCaseRow
    transfer: TransferRow


class CaseNews(NamedTuple):
    case: TransferredCaseRow
    facts: Sequence[CaseHandoverFact]


@dataclass(frozen=True, slots=True)
class CaseHandovers:
    """The handovers of cases that concern an officer now."""

    to_take: Sequence[WaitingCase] = field(default_factory=list)
    awaited: Sequence[WaitingCase] = field(default_factory=list)  # handed over by the unit, and not answered
    outcomes: Sequence[CaseNews] = field(default_factory=list)  # that the officer has not been told
    taken_ids: frozenset[str] = frozenset()  # the cases in which the unit continues those that it has taken over

    @property
    def waiting(self) -> list[WaitingCase]:
        return [*self.to_take, *self.awaited]

    @property
    def has_news(self) -> bool:
        return bool(self.to_take or self.outcomes)

    @property
    def cases(self) -> list[TransferredCaseRow]:
        return [*{case["id"]: case for case, _detail in (*self.to_take, *self.awaited, *self.outcomes)}.values()]


class _Place(NamedTuple):
    agency: str
    unit: str  # "" for an officer without one, who is concerned by all that their agency is


def load_case_handovers(session: Session, node: Node, status: StatusAnswer) -> CaseHandovers:
    """Return them for the officer, or without one for the node's unit."""
    place = _find_place(session, status)
    cases = send(node, TransfersRequest(agency=place.agency))["rows"]
    seen_keys = _read_seen_keys(session) if cases else set()
    handovers = _select(cases, place, seen_keys)
    # A purpose is given only now, so that the log of readings names no case that is not shown.
    masked_ids = [bytes.fromhex(case["id"]) for case in handovers.cases if case.get("masked")]
    if not masked_ids or not session.purpose():
        return handovers
    read = {case["id"]: case for case in send(node, TransfersRequest(only=masked_ids, **session.purpose()))["rows"]}
    revealed = _select([read.get(case["id"], case) for case in handovers.cases], place, seen_keys)
    return replace(revealed, taken_ids=handovers.taken_ids)


def find_inherited_requests(session: Session, node: Node, handovers: CaseHandovers, ids: Iterable[str]) -> set[str]:
    """Return the ids of those of these requests that are in the cases which the unit has taken over."""
    cases = load_cases_with_members(session, node, load_linked(session, node, ids))
    still_ours = (ids for case, ids in cases if case["id"] in handovers.taken_ids and not list_transfers(case, "taken"))
    return {id_ for ids in still_ours for id_ in ids}


def mark_outcomes_seen(session: Session, handovers: CaseHandovers) -> None:
    if keys := {fact.key for outcome in handovers.outcomes for fact in outcome.facts}:
        with changing_seen(session) as seen:
            seen[_SEEN_KEY] = [*sorted(keys | _read_seen_keys(session))]


def _find_place(session: Session, status: StatusAnswer) -> _Place:
    if officer := officer_of(session):
        return _Place(officer[1].agency, session.as_certified(officer[1]).unit)
    own_node = status.get("node")
    return _Place(own_node["agency"], own_node["unit"] or own_node["name"]) if own_node else _Place("", "")


def _select(cases: Sequence[TransferredCaseRow], place: _Place, seen_keys: set[str]) -> CaseHandovers:
    waiting = [WaitingCase(case, transfer) for case in cases for transfer in list_transfers(case, "waiting")]
    outcomes = []
    for case in cases:
        unseen = (fact for fact in list_case_handover_facts(case, case["reasons"]) if fact.key not in seen_keys)
        if facts := [fact for fact in unseen if _is_news(case, fact, place)]:
            outcomes.append(CaseNews(case, facts))
    to_take = [row for row in waiting if _is_taker(row.transfer, place)]
    awaited = [row for row in waiting if _is_giver(row.case, row.transfer, place)]
    taken_transfers = (
        transfer for case in cases for transfer in list_transfers(case, "taken") if _is_taker(transfer, place)
    )
    taken_ids = frozenset(takeover["case"] for transfer in taken_transfers for takeover in list_takeovers(transfer))
    return CaseHandovers(to_take, awaited, outcomes, taken_ids)


def _is_news(case: TransferredCaseRow, fact: CaseHandoverFact, place: _Place) -> bool:
    transfers = [fact.transfer] if fact.transfer else list_transfers(case, "taken")
    if fact.news_for in ("taker", "both") and any(_is_taker(transfer, place) for transfer in transfers):
        return True
    if fact.news_for not in ("giver", "both"):
        return False
    # The whole agency hears of trouble, since the unit that gave the case away may be gone.
    if fact.is_alarm:
        return case["author"]["agency"] == place.agency
    return any(_is_giver(case, transfer, place) for transfer in transfers)


def _is_taker(transfer: TransferRow, place: _Place) -> bool:
    return may_take(transfer, unit=place.unit, agency=place.agency)


def _is_giver(case: TransferredCaseRow, transfer: TransferRow, place: _Place) -> bool:
    units = ("", case["author"]["unit"], transfer["author"]["unit"])
    return case["author"]["agency"] == place.agency and place.unit in units and place.unit != transfer["to"]


def _read_seen_keys(session: Session) -> set[str]:
    keys = read_seen(session).get(_SEEN_KEY)
    return set(map(str, keys)) if isinstance(keys, list) else set()
