"""Adds several records to a case at once."""

from collections.abc import Iterable

from node.app.cases.membership import add_to_case
from node.app.core.results import WriteResult
from node.app.core.session import Session


def add_all_to_case(session: Session, record_ids: Iterable[str], case_id: str) -> WriteResult:
    """Put each record into the case, except the case itself. Raises UsageError."""
    members = (record_id for record_id in record_ids if record_id != case_id)
    return WriteResult(tuple(step for record_id in members for step in add_to_case(session, record_id, case_id).ids))
