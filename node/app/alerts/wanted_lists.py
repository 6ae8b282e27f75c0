"""Acknowledges all rows of an imported wanted list at once."""

from node.api.calls.alerts import OwedList
from node.api.calls.questions import WaitingRequest
from node.api.calls.status import StatusRequest
from node.api.request import send
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.questions.waiting import own_unit
from node.app.reading.reader import open_reading
from node.app.writing.path import write_changes
from node.app.writing.read import read_step
from node.app.writing.target import load_plain_targets, target_of
from node.text.i18n import _
from node.text.notices import Notice


def find_owed_list(session: Session, id_: str) -> OwedList | None:
    """Return the list that an alert is a row of, with its ids, if the officer's unit must acknowledge that row."""
    record = target_of(session, id_, "alert").record
    with open_reading(session) as node:
        unit = own_unit(session, send(node, StatusRequest()))
        request = WaitingRequest(unit=unit, owed_max=0, own_max=0, also=[record], is_unshown=True, **session.purpose())
        rows = send(node, request)["rows"]
    lists = (row["wanted_list"] for row in rows if "message" in row and "wanted_list" in row)
    return next((owed for owed in lists if "ids" in owed), None)


def acknowledge_list(session: Session, id_: str, *, size: int | None = None) -> WriteResult:
    """Acknowledge the rows of the list that an alert is a row of. With `size`, only so many have been announced."""
    owed = find_owed_list(session, id_)
    ids = [id_] if owed is None else owed["ids"][:size]
    plain = {} if owed is None else load_plain_targets(session, ids)
    alerts = (plain.get(row_id) or target_of(session, row_id) for row_id in ids)
    written = write_changes(session, [read_step(session, alert, "ack", {}) for alert in alerts])
    return written.with_notices(Notice(_("Rows of the list that are acknowledged: {count}").format(count=len(ids))))
