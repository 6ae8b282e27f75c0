"""Builds every retraction, whether an officer, a change to many records, an edition or an undo asks for it."""

from node.app.writing.target import Target
from protocol.codec import Value


def retraction_fields(target: Target, agency: str, reason: str, *, keep_text: bool = False) -> dict[str, Value]:
    """An agency's own sealed record is also hidden from other agencies, unless `keep_text` is set."""
    return {"reason": reason, "hide": True} if can_hide(target, agency) and not keep_text else {"reason": reason}


def can_hide(target: Target, agency: str) -> bool:
    return target.mine is not None and target.agency == agency and not target.names_step
