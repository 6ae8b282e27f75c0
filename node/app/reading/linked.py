"""Loads the records that links point to."""

import re
from collections.abc import Iterable
from typing import Protocol

from node.api.arguments import LIMIT_MAX
from node.api.calls.states import StateRow, StatesRequest
from node.api.incomplete import Coverage
from node.api.request import RequestTarget, send
from node.app.core.session import Session


class RecordLookup(RequestTarget, Protocol):
    """What answers requests about records: a node, or a search that bypasses it."""

    coverage: Coverage


def load_linked(session: Session, node: RecordLookup, ids: Iterable[str]) -> list[StateRow]:
    """Return the readable records with these ids. An id that is malformed is skipped."""
    records = [bytes.fromhex(id_) for id_ in dict.fromkeys(ids) if re.fullmatch("[0-9a-f]{64}", id_)]
    batches = (records[start : start + LIMIT_MAX] for start in range(0, len(records), LIMIT_MAX))
    answers = (send(node, StatesRequest(records=batch, **session.purpose())) for batch in batches)
    rows = [row for answer in answers for row in answer["rows"]]
    node.coverage.unreviewed = max(node.coverage.unreviewed, sum(row["cause"] == "unreviewed" for row in rows))
    return [row for row in rows if row["state"] != "gone"]
