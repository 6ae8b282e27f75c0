"""Publish standing procedures. Officers acknowledge them with `node/app/presentation/steps.py`."""

from collections.abc import Mapping, Sequence

from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.questions.sending import stated_fields
from node.app.writing.path import write_record
from protocol.codec import Value


def publish_procedure(
    session: Session, *, title: str, version: str, from_day: str | None, to: Sequence[str], fields: Mapping[str, Value]
) -> WriteResult:
    """Publish a procedure for the units `to`, or for everybody if there are none. `fields` are its further fields."""
    procedure = stated_fields(title=title, version=version, to=[*to], in_force_from=from_day)
    return write_record(session, "sop", procedure | dict(fields))
