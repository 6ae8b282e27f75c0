"""Describe the overlaps of operations."""

from collections.abc import Iterable

from node.api.calls.operations import OperationRow, OperationsAnswer
from node.app.core.session import Session
from node.text.i18n import _


def describe_overlaps(session: Session, answer: OperationsAnswer) -> str:
    """Return a sentence on whether any of the operations in an answer overlap, and why that may be unknown."""
    if answer["answer"] == "conflict":
        return _("operations overlap: talk to the other unit before you act")
    if session.coverage.is_partial or (answer["answer"] == "unknown" and not answer["not_heard"]):
        return _("UNKNOWN whether other operations overlap these: some could not be compared")
    if answer["answer"] == "unknown":
        return _("UNKNOWN whether other operations overlap these: not heard from")
    return _("no known operation overlaps another; every node is heard from")


def overlapping_first(operations: Iterable[OperationRow]) -> list[OperationRow]:
    """Return the operations that need a call to another unit, and then the others."""
    return sorted(operations, key=lambda row: not row["meets"])
