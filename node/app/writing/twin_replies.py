"""Finds the other half of a sealed reply to a plain request."""

from node.api.calls.records import ShowRequest
from node.api.request import send
from node.api.row_state import points_to_sealed_reply
from node.app.core.input_errors import sealed_step_error
from node.app.core.session import Session
from node.app.reading.purpose import to_write
from node.app.writing.target import Target
lazy from node.app.reading.reader import open_reading


def find_twin_replies(session: Session, target: Target) -> list[str]:
    """A sealed reply to a plain request has a plain one that points to it. Given either, return the other's id."""
    if target.step is None or target.step["type"] != "reply":
        return []
    purpose = to_write(session) if target.marked else {}
    with open_reading(session) as node:
        request = send(node, ShowRequest(prefix=target.record.hex(), is_unshown=True, **purpose))
    replies = [step for step in request["steps"] if step["type"] == "reply"] if request else []
    pairs = [
        {plain["id"], sealed["id"]} for plain in replies for sealed in replies if points_to_sealed_reply(plain, sealed)
    ]
    return [id_ for pair in pairs if target.named in pair for id_ in pair - {target.named}]


def refuse_sealed_reply(session: Session, target: Target) -> None:
    """Raise UsageError if a plain step is asked for by the id that `reply --sealed` has printed."""
    if find_twin_replies(session, target):
        raise sealed_step_error(target.named, target.record)
