"""Describes the step whose id was typed in place of a record's, so that a command can act on just that step."""

from typing import TYPE_CHECKING

from ledger.entries.ledger import Ledger
from ledger.records.document import Document, fold_steps
from ledger.records.view import plain_map
from ledger.records.withdrawals import find_withdrawn
from ledger.search.operations import operation, step_operations
from protocol.body import parse_step
from protocol.entry import Entry
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

if TYPE_CHECKING:
    from node.api.calls.records import NamedStep


def describe_named_step(ledger: Ledger, index: SearchIndex, entry: Entry, document: Document | None) -> "NamedStep":
    """Describe a readable step. `document` is that of its record, or None for a sealed step on a plain record."""
    step = operation(ledger, entry)
    if document is None:
        record = parse_step(entry.body or b"").record
        document = fold_steps("", step_operations(ledger, index.steps_of(record)))
    is_detachment = step.step == "attach" and step.fields.get("detach") is True
    return {
        "type": "withdraw" if is_detachment else step.step,
        "agency": step.agency,
        "is_withdrawn": bool(find_withdrawn(document, [step])),
        "file": plain_map(dict(step.fields)) if step.step == "attach" else {},
    }
