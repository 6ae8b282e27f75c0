"""Finds the exhibits of seizures, with their handovers."""

from collections.abc import Iterable, Sequence
from typing import Final

from node.api.calls.search import FindRequest
from node.api.calls.teamwork import CustodyRequest, ExhibitRow
from node.api.request import send
from node.app.core.officer_files import officer_of, public_key_of
from node.app.core.session import Session
from node.client import Node

_EXHIBITS_MAX: Final = 200  # of one seizure


def find_exhibit_ids(session: Session, node: Node, seizure_id: str) -> list[str]:
    """Return the ids of a seizure's exhibits that are not retracted, oldest first. It costs one indexed search."""
    request = FindRequest(words=f'type:evidence "{seizure_id}"', limit=_EXHIBITS_MAX, **session.purpose())
    matches = reversed(send(node, request)["hits"])
    return [row["id"] for row in matches if row["fields"].get("record") == seizure_id and not row.get("retracted")]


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
