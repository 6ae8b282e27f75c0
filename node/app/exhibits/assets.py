"""Record who holds a piece of equipment, and in what condition it is."""

from collections.abc import Mapping

from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.writing.path import write_step
from node.app.writing.target import target_of
from protocol.codec import Value


def move_asset(session: Session, id_: str, fields: Mapping[str, Value]) -> WriteResult:
    """Hand an asset to another unit. `fields` has "holder_unit", and may have "reason"."""
    return write_step(session, target_of(session, id_, "asset"), "move", fields)


def record_service(session: Session, id_: str, fields: Mapping[str, Value]) -> WriteResult:
    """Record that an asset was serviced. `fields` has "condition", and may have "next_service" and "remark"."""
    return write_step(session, target_of(session, id_, "asset"), "service", fields)
