"""Finds the records that are in a case. `node/app/writing/case_ties.py` writes the links, and explains them."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.case_rows import continued_case_id, list_transfers
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.case_links import INCLUDES, LEFT_OUT, PART_OF
from node.client import Node

NAME_ONLY: Final = "name_only"


@dataclass(frozen=True, slots=True)
class CaseMembers:
    """The members of a case: its own, and those of the cases that it continues."""

    ids: Sequence[str]  # marked ones are known only with a purpose
    by_name_ids: set[str]  # those that were added although they may be about a namesake
    earlier_cases: Sequence[ShowAnswer]  # the nearest first
    unread_case_id: str = ""  # an earlier case that is marked, sealed for others or not on this node


def load_members(session: Session, node: Node, case: ShowAnswer) -> CaseMembers:
    """Return the members of a readable case. Each case that it continues costs a request."""
    earlier_cases, unread_case_id = _load_earlier_cases(session, node, case)
    is_by_name: dict[str, bool] = {}
    for later in (*reversed(earlier_cases), case):
        left_out_ids, by_name_ids = list_tied_ids(later, LEFT_OUT), list_tied_ids(later, NAME_ONLY)
        is_by_name = {id_: flag for id_, flag in is_by_name.items() if id_ not in left_out_ids}
        is_by_name |= {id_: id_ in by_name_ids for id_ in member_ids(later)}
    is_by_name.pop(case["id"], None)
    return CaseMembers([*is_by_name], {id_ for id_, flag in is_by_name.items() if flag}, earlier_cases, unread_case_id)


def member_ids(case: ShowAnswer) -> list[str]:
    """Return the ids of the records that are tied to this very case."""
    parts = [link["from"] for link in case.get("linked_from") or () if link["relation"] == PART_OF]
    return [*dict.fromkeys([*parts, *(link["to"] for link in case.get("links") or () if link["relation"] == INCLUDES)])]


def list_tied_ids(case: ShowAnswer, relation: str) -> set[str]:
    """Return the ids of the records that a link with this relation ties to a case, whichever end has it."""
    ids = {link["from"] for link in case.get("linked_from") or () if link["relation"] == relation}
    return ids | {link["to"] for link in case.get("links") or () if link["relation"] == relation}


def is_readable(record: ShowAnswer) -> bool:
    return "summary" in record and not record.get("masked")


def _load_earlier_cases(session: Session, node: Node, case: ShowAnswer) -> tuple[list[ShowAnswer], str]:
    """Return the cases that were taken over on the way to this one, and the id of one that cannot be read, if any."""
    cases = {case["id"]: case}
    while (earlier_id := continued_case_id(case)) and earlier_id not in cases:
        if case["handover"]["continues"]["cause"]:
            break  # it is gone, and so is the takeover
        earlier = send(node, ShowRequest(prefix=earlier_id, is_unshown=True, **session.purpose()))
        if earlier is None or not is_readable(earlier) or earlier.get("withdrawn"):
            return [*cases.values()][1:], earlier_id
        answers = (answer for transfer in list_transfers(earlier) for answer in transfer["answers"])
        if not any(answer["case"] == case["id"] and answer["counts"] for answer in answers):
            break  # anybody can claim to continue a case
        case = cases[earlier_id] = earlier
    return [*cases.values()][1:], ""
