"""Announce an operation, and describe its overlaps with others."""

from collections.abc import Iterable, Mapping

from keys.errors import UsageError
from ledger.records.field_values import time_ms
from node.api.calls.teamwork import OperationRow, OperationsAnswer
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.forms.normalize import local_time
from node.app.records.write import write_record
from node.system.clock import wall_ms
from node.text.i18n import _
from protocol.codec import Value


def announce_operation(session: Session, from_time: str, to_time: str, fields: Mapping[str, Value]) -> WriteResult:
    """Write an operation between two times, as a person types them. `fields` has its kind, area and units."""
    check_window(from_time, to_time)
    return write_record(session, "operation", {"window": {"from": from_time, "to": to_time}, **fields})


def check_window(from_time: str, to_time: str) -> None:
    """Raise UsageError if an operation would end before it begins."""
    now_ms = wall_ms()
    begin_ms = time_ms(local_time(from_time, now_ms))
    end_ms = time_ms(local_time(to_time, now_ms, tense="future"))
    if begin_ms is not None and end_ms is not None and end_ms < begin_ms:
        raise UsageError("the operation ends before it begins: {begin} – {end}", begin=from_time, end=to_time)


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
