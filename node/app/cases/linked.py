"""Loads the records that links point to."""

import re
from collections.abc import Iterable

from node.api.arguments import LIMIT_MAX
from node.api.calls.states import StateRow, StatesRequest
from node.api.request import send
from node.app.core.session import Session
from node.client import Node


def load_linked(session: Session, node: Node, ids: Iterable[str]) -> list[StateRow]:
    """Return the readable records with these ids, in one request. An id that is malformed is skipped."""
    records = [bytes.fromhex(id_) for id_ in ids if re.fullmatch("[0-9a-f]{64}", id_)][:LIMIT_MAX]
    rows = send(node, StatesRequest(records=records, **session.purpose()))["rows"] if records else []
    return [row for row in rows if row["state"] != "gone"]
