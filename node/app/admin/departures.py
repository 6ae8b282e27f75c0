"""Finds what stays behind when people leave their unit, by a move or by a revocation."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple, TypedDict, cast

from ledger.authority.careers import staffed_units
from ledger.authority.evaluate import Authority, Standing
from node.api.calls.exhibits import ExhibitRow
from node.api.calls.questions import RfisRequest, WaitingRequest, WaitingRow
from node.api.calls.rows import SilentNode
from node.api.request import send
from node.api.row_duties import holders, is_held_by, pending_gives
from node.client import Node
from node.text.formatting import masked_text
from protocol import list_limits


class WorkRow(TypedDict):
    id: str
    short: str
    summary: str


class OpenWork(TypedDict):
    count: int
    rows: list[WorkRow]


class LeftBehind(TypedDict):
    """The open work of a unit that somebody leaves."""

    unit: str
    dissolved: bool  # no officer will serve there any more
    exhibits: OpenWork
    marked_exhibits: int  # of the whole network; who holds one is not shown without a purpose
    handovers: OpenWork
    questions: OpenWork
    not_heard: list[SilentNode]  # its nodes, which may hold entries that have not arrived
    sealed_unread: bool  # there are sealed records that this node could not look at


def find_left_behind(node: Node, before: Authority, after: Authority, leavers: Iterable[Standing]) -> list[LeftBehind]:
    """Return what stays with each unit that one of `leavers` served under `before`. An agency counts as a unit."""
    by_unit: dict[str, list[Standing]] = {}
    for leaver in leavers:
        if leaver.rank in ("officer", "node") and leaver.ended is None:
            by_unit.setdefault(before.unit_under(leaver) or leaver.agency, []).append(leaver)
    dissolved = staffed_units(before) - staffed_units(after)
    silent = send(node, RfisRequest(due=True, limit=0))["not_heard"] if by_unit else []
    return [
        _describe_unit(node, unit, people, silent, is_dissolved=unit in dissolved)
        for unit, people in sorted(by_unit.items())
    ]


def list_silent_workplaces(node: Node, authority: Authority, career: Sequence[Standing]) -> list[str]:
    """Return the silent nodes of all units in which an officer has served. What she wrote there may still wait."""
    units = {(authority.unit_under(certificate) or certificate.agency, certificate.agency) for certificate in career}
    silent = send(node, RfisRequest(due=True, limit=0))["not_heard"]
    return [row["name"] for row in silent if any(_may_serve(row, unit, agency) for unit, agency in units)]


def _describe_unit(
    node: Node, unit: str, leavers: Sequence[Standing], silent: Sequence[SilentNode], *, is_dissolved: bool
) -> LeftBehind:
    officers = [leaver for leaver in leavers if leaver.rank == "officer"]
    keys = {officer.key.hex() for officer in officers}
    rows, unlisted_exhibits, unlisted_questions, sealed_unread = _fetch_waiting(node, unit, officers)
    exhibits = [cast("ExhibitRow", row) for row in rows if row["type"] == "evidence" and not row.get("masked")]
    marked_count = sum(row["type"] == "evidence" and bool(row.get("masked")) for row in rows)
    exhibits.sort(key=lambda row: keys.isdisjoint(holder["key"] for holder in holders(row["author"], row["moves"])))
    questions = sorted(
        (row for row in rows if row["type"] != "evidence"), key=lambda row: row["author"]["key"] not in keys
    )
    held_exhibits = [row for row in exhibits if is_held_by(row, unit)]
    return {
        "unit": unit,
        "dissolved": is_dissolved,
        "exhibits": _list_work(held_exhibits, unlisted_exhibits),
        "marked_exhibits": marked_count,
        "handovers": _list_work([row for row in exhibits if pending_gives(row)], 0),
        "questions": _list_work(questions, unlisted_questions),
        "not_heard": _select_silent_nodes(silent, unit, leavers),
        "sealed_unread": bool(sealed_unread),
    }


class _WaitingWork(NamedTuple):
    """The exhibits and questions that wait at a unit, and how many more there are than `rows` shows."""

    rows: list[WaitingRow]
    unlisted_exhibits: int = 0
    unlisted_questions: int = 0
    sealed_unread: int = 0


def _fetch_waiting(node: Node, unit: str, officers: Sequence[Standing]) -> _WaitingWork:
    """Return what waits for the unit or for these officers. If no officer leaves, no work is left behind."""
    if not officers:
        return _WaitingWork([])
    names = [officer.name for officer in officers]
    answer = send(node, WaitingRequest(unit=unit, exhibits=True, given=[unit, *names]))
    unlisted_exhibits = answer["unlisted"]["held_exhibits"] if "unlisted" in answer else 0
    unlisted_questions = max(0, answer["total"] - len(answer["rows"]) - unlisted_exhibits)
    return _WaitingWork(answer["rows"], unlisted_exhibits, unlisted_questions, answer.get("sealed_unread") or 0)


def _select_silent_nodes(silent: Sequence[SilentNode], unit: str, leavers: Sequence[Standing]) -> list[SilentNode]:
    """Return the silent nodes that leave the unit themselves, or at which an officer who leaves may have written."""
    leaver_names = {leaver.name for leaver in leavers}
    has_officers = any(leaver.rank == "officer" for leaver in leavers)

    def may_hold_their_work(row: SilentNode) -> bool:
        return has_officers and _may_serve(row, unit, leavers[0].agency)

    return [row for row in silent if row["name"] in leaver_names or may_hold_their_work(row)]


def _may_serve(node: SilentNode, unit: str, agency: str) -> bool:
    """Return whether the unit's officers write at a node. Those without a unit may do so at any of their agency's."""
    place = node["unit"] or node["name"]
    return place == unit or (unit == agency and place.startswith(f"{agency}-"))


def _list_work(rows: Sequence[WaitingRow], unlisted: int) -> OpenWork:
    listed: list[WorkRow] = [
        {"id": row["id"], "short": row["short"], "summary": masked_text(row) if row.get("masked") else row["summary"]}
        for row in rows[: list_limits.LEFT_BEHIND_ROWS]
    ]
    return {"count": len(rows) + unlisted, "rows": listed}
