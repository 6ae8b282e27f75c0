"""Turns the operations of the document vectors into those of the ledger."""

from ledger.entries.ledger import Ledger
from ledger.records.document import Operation
from protocol.body import parse_record, parse_step
from protocol.entry import Entry


def operation(ledger: Ledger, entry: Entry) -> Operation:
    standing = ledger.authority.of(entry.key)
    assert standing is not None
    body = entry.body or b""
    step, fields, saw = "", parse_record(body).fields if entry.kind == "record" else {}, None
    if entry.kind == "step":
        step, fields, saw = parse_step(body).step, parse_step(body).fields, parse_step(body).saw
    return Operation(
        entry.id, entry.key, standing.agency, entry.time_ms, step, fields, entry.refs, seq=entry.seq, saw=saw
    )
