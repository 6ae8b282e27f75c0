"""Finds a sealed comment or reply on a plain record, so that what follows from it gets the same readers."""

from dataclasses import replace

from ledger.records.document import WITHDRAWN, fold_steps
from ledger.search.operations import step_operations
from node.api.calls.records import RecordRequest
from node.api.request import send
from node.app.core.input_errors import parse_id_prefix
from node.app.core.session import Session
from node.app.writing.target import Target, target_of
from node.app.writing.twin_replies import find_twin_replies
from node.requests.records.named_step import describe_named_step
from protocol.compartment import Space
from protocol.entry import EntryId
from protocol.schema import statement_steps
lazy from node.app.reading.sealed import decrypt_thread


def find_sealed_statement(session: Session, id_: str) -> Target | None:
    """Return a plain record, if the id names a sealed statement on it. Steps on the result get its readers."""
    with session.node() as node:
        answer = send(node, RecordRequest(prefix=parse_id_prefix(id_)))
        if answer is None or "record" in answer:
            return None
        step_id = EntryId(bytes.fromhex(answer["sealed"]))
        decrypted = decrypt_thread(session, node, step_id)
    records = decrypted.opened.records if decrypted is not None else None
    if decrypted is None or records is None or records.record_of(step_id) in (step_id, *records.items):
        return None
    record, arrived = records.record_of(step_id), records.items[step_id]
    ledger, index = decrypted.desk.ledger, decrypted.desk.index
    sealed_steps = fold_steps("", step_operations(ledger, index.steps_of(record)))
    step = describe_named_step(ledger, index, arrived.entry, sealed_steps)
    if step["type"] not in statement_steps():
        return None
    readers = decrypted.sealed.held.definitions[Space(arrived.space or b"")]
    plain = target_of(session, record.hex())
    slot = WITHDRAWN + step_id.hex()
    live = {slot: [value.op.hex() for value in sealed_steps.slots.get(slot, {}).values()]}
    return replace(plain, named=step_id.hex(), step=step, live=live, mine=decrypted, readers=readers, saw=None)


def find_sealed_reply(session: Session, target: Target) -> Target | None:
    """Do `find_sealed_statement` for the plain reply that stands for a sealed one. `reply --sealed` prints its id."""
    twin_ids = find_twin_replies(session, target) if target.mine is None else []
    return find_sealed_statement(session, twin_ids[0]) if twin_ids else None
