"""Finds the exhibits of seizures, with their handovers."""

from collections.abc import Iterable, Sequence
from operator import itemgetter
from typing import Final

from node.api.calls.search import FindRequest
from node.api.calls.teamwork import CustodyRequest, ExhibitRow
from node.api.request import send
from node.app.core.officer_files import officer_of, public_key_of
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.client import Node

_BATCH_SEIZURES: Final = 200  # whose exhibits one search finds


def find_exhibit_ids(session: Session, node: Node, seizure_id: str) -> list[str]:
    """Return the ids of a seizure's exhibits that are not retracted, oldest first. It costs one indexed search."""
    return find_exhibits_of(session, node, [seizure_id])[seizure_id]


def find_exhibits_of(session: Session, node: Node, seizure_ids: Sequence[str]) -> dict[str, list[str]]:
    """Return `find_exhibit_ids` for each of these seizures."""
    exhibit_ids: dict[str, list[str]] = {seizure_id: [] for seizure_id in seizure_ids}
    for start in range(0, len(seizure_ids), _BATCH_SEIZURES):
        batch = seizure_ids[start : start + _BATCH_SEIZURES]
        request = FindRequest(words="type:evidence", of_records=[*map(bytes.fromhex, batch)], **session.purpose())
        for row in sorted(find_all(node, request)["hits"], key=itemgetter("time_ms", "seq", "id")):
            if (seizure_id := row["fields"].get("record")) in batch and not row.get("retracted"):
                exhibit_ids[str(seizure_id)].append(row["id"])
    return exhibit_ids


def load_exhibits(session: Session, node: Node, exhibit_ids: Iterable[str]) -> Sequence[ExhibitRow]:
    """Return these exhibits in the same order, each with its handovers."""
    ids = [*dict.fromkeys(exhibit_ids)]
    if not ids:
        return []
    request = CustodyRequest(
        only=[*map(bytes.fromhex, ids)], by=public_key_of(officer_of(session)), **session.purpose()
    )
    rows = {row["id"]: row for row in send(node, request)["rows"]}
    return [rows[exhibit_id] for exhibit_id in ids if exhibit_id in rows]
