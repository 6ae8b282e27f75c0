"""Gives the agency that takes a case over a case of its own (SPEC.md 11.7).

The new case is signed first, then its ties, and last the takeover that names it. So until all is done the transfer
still waits for the unit, and repeating the command finds the case that was begun and finishes it.
"""

from collections.abc import Sequence
from copy import copy
from dataclasses import dataclass

from keys.errors import IndexBehindError
from keys.translatable import translatable
from ledger.records.case_words import CONTINUES
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.case_rows import continued_case_id
from node.api.incomplete import Coverage
from node.api.request import send
from node.app.case_contents.members import list_tied_ids, load_members, member_ids
from node.app.core.interaction import QuestionKind
from node.app.core.session import Session
from node.app.reading.linked import load_linked
from node.app.reading.purpose import to_write
from node.app.reading.reader import open_reading
from node.app.writing.case_ties import read_all_ties
from node.app.writing.change import WriteChanges
from node.app.writing.read import read_record
from node.app.writing.target import Target, target_of
from node.client import Node
from protocol.codec import Value
lazy from node.app.sealing.share import share_as_agreed


@dataclass(frozen=True, slots=True)
class TakeoverPlan:
    """What a takeover will write before the step itself."""

    title: str
    member_ids: Sequence[str]  # that the receiver can read
    by_name_ids: set[str]
    unreadable_count: int
    begun_case: ShowAnswer | None  # the agency's case from a takeover that was cut short


def read_all_for_writing(session: Session) -> Session:
    """Return a session that also reads marked records, and those that only the officer's key opens.

    Otherwise a mark would change which records go with a case. The reading is logged, and no content may be shown.
    """
    session.signer(session.key[0], signs="step")
    session.memory.opened.clear()
    reading = copy(session)
    reading.why, reading.coverage = to_write(session)["why"], Coverage()
    return reading


def plan_takeover(session: Session, first: Target) -> TakeoverPlan:
    """Raises IndexBehindError if the node cannot say yet what the case has, or whether a takeover was begun."""
    reading = read_all_for_writing(session)
    with open_reading(reading) as node:
        case = send(node, ShowRequest(prefix=first.record.hex(), is_unshown=True, **reading.purpose()))
        assert case is not None, "a target is on the node"
        members = load_members(reading, node, case)
        rows = {row["id"]: row for row in load_linked(reading, node, [case["id"], *members.ids])}
        begun_case = _find_begun_case(reading, node, case)
    if reading.coverage.is_lagging:
        raise IndexBehindError(
            "the record {record} is not in the search index yet",
            record=case["id"][:12],
            hint=translatable("see hamkor status"),
        )
    title = rows.get(case["id"], case)["fields"].get("title")
    readable_ids = [id_ for id_ in members.ids if id_ in rows and not rows[id_].get("masked")]
    return TakeoverPlan(
        title=title if isinstance(title, str) and title else case["short"],
        member_ids=readable_ids,
        by_name_ids=members.by_name_ids,
        unreadable_count=len(members.ids) - len(readable_ids),
        begun_case=begun_case,
    )


def write_own_case(session: Session, first: Target, plan: TakeoverPlan, unit: str, write: WriteChanges) -> str:
    """Sign what is missing of the receiver's case and its ties, and return that case's id."""
    agreeing = copy(session)
    agreeing.yes = True  # the officer has been shown what follows, and a question must not cut it short
    agreeing.allowed |= {QuestionKind.SHOWN_LINK}  # the first case shows the same ties already
    if plan.begun_case is None:
        link: Value = {"to": first.record.hex(), "relation": CONTINUES}
        fields: dict[str, Value] = {"title": plan.title, "status": "open", "lead_unit": unit, "links": [link]}
        own_id, tied_ids = write(agreeing, [read_record(agreeing, "case", fields)]).ids[0].hex(), set[str]()
    else:
        own_id, tied_ids = plan.begun_case["id"], {*member_ids(plan.begun_case), plan.begun_case["id"]}
    _share_like(agreeing, target_of(agreeing, own_id), first)
    own_case = target_of(agreeing, own_id)
    is_by_name = {id_: id_ in plan.by_name_ids for id_ in plan.member_ids if id_ not in tied_ids}
    write(agreeing, read_all_ties(agreeing, own_case, is_by_name))
    return own_id


def _find_begun_case(session: Session, node: Node, first: ShowAnswer) -> ShowAnswer | None:
    agency = session.key[1].agency
    for row in load_linked(session, node, sorted(list_tied_ids(first, CONTINUES))):
        is_own = row["author"]["agency"] == agency and continued_case_id(row) == first["id"]
        # A plain takeover cannot name a sealed case.
        if is_own and not row["retracted"] and bool(row.get("sealed")) == bool(first.get("sealed")):
            return send(node, ShowRequest(prefix=row["id"], is_unshown=True, **session.purpose()))
    return None


def _share_like(session: Session, own_case: Target, first: Target) -> None:
    """Give a sealed case the readers of the first one that it lacks, as it does if sharing it was cut short."""
    if own_case.mine is None or first.mine is None:
        return
    present = own_case.mine.opened.list_compartments(own_case.record)
    if missing := [where for where in first.mine.opened.list_compartments(first.record) if where not in present]:
        share_as_agreed(session, [own_case.record], missing)
