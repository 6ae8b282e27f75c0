"""Closes a case with an outcome."""

from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.writing.path import write_changes
from node.app.writing.read import read_correction, read_step
from node.app.writing.target import target_of
from node.text.i18n import _


def close_case(session: Session, id_: str, outcome: str) -> WriteResult:
    """Write the outcome as a remark, and set the status to "closed". From another agency, that is a proposal."""
    target = target_of(session, id_, "case", content=True, steps=())
    remark = read_step(session, target, "comment", {"text": _("Outcome: {text}").format(text=outcome)})
    return write_changes(session, [remark, read_correction(session, target, {"status": "closed"})])
