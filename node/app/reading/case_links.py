"""Finds the cases that records are in. `node/app/writing/case_ties.py` writes those links, and explains them."""

from collections.abc import Sequence
from typing import Final

from node.api.calls.search import FindRequest, SearchMatch
from node.api.calls.states import StateRow
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.linked import RecordLookup, load_linked

PART_OF: Final = "part_of"
INCLUDES: Final = "includes"
LEFT_OUT: Final = "left_out"
_BATCH_RECORDS: Final = 200  # whose cases one search finds


def load_cases_of(session: Session, node: RecordLookup, records: Sequence[SearchMatch]) -> list[StateRow]:
    """Return the standing cases that these records are in, whichever end has the link. They must have their links."""
    return [case for case, _member_ids in load_cases_with_members(session, node, records)]


def load_cases_with_members(
    session: Session, node: RecordLookup, records: Sequence[SearchMatch | StateRow]
) -> list[tuple[StateRow, set[str]]]:
    """Return what `load_cases_of` does, each case with the ids of those of the records that are in it."""
    members_by_case: dict[str, set[str]] = {}
    for record in records:
        for link in record.get("links") or ():
            if link["relation"] == PART_OF:
                members_by_case.setdefault(link["to"], set()).add(record["id"])
    for start in range(0, len(records), _BATCH_RECORDS):
        ids = {record["id"] for record in records[start : start + _BATCH_RECORDS]}
        request = FindRequest(
            words="type:case", of_records=[*map(bytes.fromhex, sorted(ids))], links=True, **session.purpose()
        )
        for case in find_all(node, request)["hits"]:
            for link in case.get("links") or ():
                if link["relation"] == INCLUDES and link["to"] in ids:
                    members_by_case.setdefault(case["id"], set()).add(link["to"])
    rows = _add_continuing_cases(session, node, records, members_by_case)
    return [(row, members_by_case[row["id"]]) for row in rows if row["type"] == "case" and not row["retracted"]]


def _add_continuing_cases(
    session: Session,
    node: RecordLookup,
    records: Sequence[SearchMatch | StateRow],
    members_by_case: dict[str, set[str]],
) -> list[StateRow]:
    """Return the cases of `members_by_case`, after adding those that have a record because they continue one."""
    rows = {row["id"]: row for row in load_linked(session, node, members_by_case)}
    unvisited = [*rows.values()]
    while unvisited:
        earlier = unvisited.pop()
        later_ids = earlier["handover"]["continued_by"] if "handover" in earlier else []
        for later in load_linked(session, node, later_ids):
            known_ids = members_by_case.setdefault(later["id"], set())
            if new_ids := members_by_case[earlier["id"]] - known_ids - _list_left_out(later, records):
                known_ids |= new_ids
                rows[later["id"]] = later
                unvisited.append(later)
    return [*rows.values()]


def _list_left_out(case: StateRow, records: Sequence[SearchMatch | StateRow]) -> set[str]:
    ids = {link["to"] for link in case["links"] if link["relation"] == LEFT_OUT}
    for record in records:
        if any((link["relation"], link["to"]) == (LEFT_OUT, case["id"]) for link in record.get("links") or ()):
            ids.add(record["id"])
    return ids
