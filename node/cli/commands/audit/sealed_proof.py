"""Gets the keys of a sealed record's bodies for a proof, using a reader's key (SPEC.md 16)."""

from collections.abc import Mapping
from dataclasses import dataclass

from keys.errors import FormatError, UsageError
from ledger.compartments.proof_keys import seal_of
from node.app.core.session import Session
from node.app.reading.sealed import cannot_decrypt_error, decrypt_with_own_key
from node.client.sealed_access import fetch
from protocol.body import parse_step
from protocol.entry import Entry, EntryId
from protocol.proof import Seal


@dataclass(frozen=True)
class Shown:
    """A record, and the keys that open its sealed entries and nothing else."""

    record: EntryId
    seals: Mapping[EntryId, Seal]


def shown_by_key(session: Session, known: EntryId) -> Shown:
    """Return the keys of a sealed record's entries, decrypted with the officer's key. Raises LocalError.

    `known` is the id of the record or of one of its steps.
    """
    with session.node() as node:
        sealed = fetch(session.home, node)
    reader_view = decrypt_with_own_key(session, sealed, known)
    if reader_view is None or reader_view.opened.ledger.entry(known) is None:
        raise cannot_decrypt_error(known.hex())
    about = {item.entry.id: _record_of(reader_view.opened.ledger.entry(item.entry.id)) for item in sealed.entries}
    record = about[known] or known
    if record in reader_view.opened.hidden:
        raise UsageError("{id} was retracted by its agency, so it cannot be shared", id=record.hex()[:7])
    record_entries = [item.entry for item in sealed.entries if about[item.entry.id] == record]
    return Shown(record, {entry.id: seal_of(sealed.held, reader_view.ring, entry) for entry in record_entries})


def _record_of(entry: Entry | None) -> EntryId | None:
    """Return the record that an entry creates or is a step on, or None if it is missing or malformed."""
    if entry is None or entry.kind != "step":
        return None if entry is None else entry.id
    try:
        return parse_step(entry.body or b"").record
    except FormatError:
        return None
