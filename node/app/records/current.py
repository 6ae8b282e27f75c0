"""Loads the current state of one record, in the form that selections and the change feed give."""

from keys.errors import UsageError
from node.api.calls.states import StateRow
from node.app.core.session import Session
from node.app.records.selection import fetch_states
from node.app.records.show import load_entry
from node.client import Node
lazy from node.app.reading.sealed import cannot_decrypt_error


def load_current(session: Session, node: Node, id_prefix: str) -> StateRow | None:
    """Return the state of the record whose id begins so, or None if no entry's does.

    Raises HamkorError if the entry is here, but is no record or is sealed for others: None would say that it is not.
    """
    entry = load_entry(session, node, id_prefix, asks_purpose=False).entry
    if entry is None:
        return None
    state = next(fetch_states(node, [bytes.fromhex(entry["id"])], session.purpose()), None)
    if state is not None:
        return state
    if entry["kind"] == "sealed":
        raise cannot_decrypt_error(entry["id"])
    raise UsageError("{id} is not a record", id=id_prefix)
