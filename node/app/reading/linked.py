"""Loads the records that links point to."""

import re
from collections.abc import Iterable
from typing import Protocol

from node.api.arguments import LIMIT_MAX
from node.api.calls.states import StateRow, StatesRequest
from node.api.incomplete import Coverage
from node.api.request import Purpose, RequestTarget, send
from node.api.row_state import is_lapsed
from node.app.core.session import Session


class RecordLookup(RequestTarget, Protocol):
    """What answers requests about records: a node, or a search that bypasses it."""

    coverage: Coverage


def load_linked(
    session: Session, node: RecordLookup, ids: Iterable[str], *, with_lapsed: bool = False
) -> list[StateRow]:
    """Return the readable records with these ids, and `with_lapsed` the lapsed alerts. A malformed id is skipped."""
    well_formed_ids = [id_ for id_ in ids if re.fullmatch("[0-9a-f]{64}", id_)]
    rows = [*load_states_by_id(node, well_formed_ids, session.purpose()).values()]
    hidden_ids = {row["id"] for row in rows if row["state"] == "gone" and not (with_lapsed and is_lapsed(row))}
    unreviewed_count = sum(row["cause"] == "unreviewed" and row["id"] in hidden_ids for row in rows)
    node.coverage.unreviewed = max(node.coverage.unreviewed, unreviewed_count)
    return [row for row in rows if row["id"] not in hidden_ids]


def load_states_by_id(
    node: RequestTarget, ids: Iterable[str], purpose: Purpose, *, is_shown: bool = True
) -> dict[str, StateRow]:
    """Return the states of records, also of those that are gone. One that cannot be read here has none.

    Without `is_shown`, an exercise does not count them as read.
    """
    records, states = [*map(bytes.fromhex, dict.fromkeys(ids))], dict[str, StateRow]()
    for start in range(0, len(records), LIMIT_MAX):
        request = StatesRequest(records=records[start : start + LIMIT_MAX], is_unshown=not is_shown, **purpose)
        states |= {row["id"]: row for row in send(node, request)["rows"]}
    return states
