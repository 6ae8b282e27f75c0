"""Gets the keys of a sealed record's bodies for a proof, using a reader's key (SPEC.md 16)."""

from collections.abc import Mapping
from dataclasses import dataclass

from keys.errors import FormatError, UsageError
from ledger.compartments.proof_keys import seal_of
from ledger.records.sharing_limits import limits_sharing
from node.app.core.interaction import QuestionKind, insist
from node.app.core.session import Session
from node.app.reading.purpose import prompt_for_purpose, reader
from node.app.reading.sealed import cannot_decrypt_error, decrypt_thread, note_reading
from node.client.sealed_access import DecryptedView, fetch
from node.client.sealed_threads import complete_threads, fetch_threads
from node.requests.core.rows import writer_row
from node.text.i18n import _
from node.text.notices import Notice
from protocol.body import parse_step
from protocol.entry import Entry, EntryId
from protocol.proof import Seal


@dataclass(frozen=True)
class Shown:
    """A record, and the keys that open its sealed entries and nothing else."""

    record: EntryId
    seals: Mapping[EntryId, Seal]
    decrypted: DecryptedView | None = None  # None if the record is not sealed


def shown_by_key(session: Session, known: EntryId) -> Shown:
    """Return the keys of a sealed record's entries, decrypted with the officer's key. Raises LocalError.

    `known` is the id of the record or of one of its steps.
    """
    with session.node() as node:
        reader_view = decrypt_thread(session, node, known)
    if reader_view is None or reader_view.opened.ledger.entry(known) is None:
        raise cannot_decrypt_error(known.hex())
    sealed = reader_view.sealed
    about = {item.entry.id: _record_of(reader_view.opened.ledger.entry(item.entry.id)) for item in sealed.entries}
    record = about[known] or known
    if record in reader_view.opened.hidden:
        raise UsageError("{id} was retracted by its agency, so it cannot be shared", id=record.hex()[:7])
    record_entries = [item.entry for item in sealed.entries if about[item.entry.id] == record]
    return Shown(
        record, {entry.id: seal_of(sealed.held, reader_view.ring, entry) for entry in record_entries}, reader_view
    )


def find_sealed_steps(session: Session, record: EntryId) -> dict[EntryId, Seal]:
    """Return the keys of the sealed steps on a plain record that the officer can read. No passphrase is asked for."""
    if (key := reader(session)) is None:
        return {}
    with session.node() as node:
        nearby = fetch_threads(session.home, node, key.public, [record])
        if not nearby.held.epochs:
            return {}
        session.guard_memory()
        reader_view = complete_threads(node, nearby.open(key), [record])
    opened_ledger, sealed = reader_view.opened.ledger, reader_view.sealed
    steps = [item.entry for item in sealed.entries if _record_of(opened_ledger.entry(item.entry.id)) == record]
    return {step.id: seal_of(sealed.held, reader_view.ring, step) for step in steps}


def confirm_disclosure(session: Session, shown: Shown) -> None:
    """If a proof reveals a sealed record that is marked, log the reading.

    If the mark limits who may have the record, that is a risk. It can be taken, since a court may order the disclosure.
    Raises UsageError if it is not, or if no purpose is given.
    """
    if shown.decrypted is None or not (mark := shown.decrypted.opened.mark(shown.record)):
        return
    if limits_sharing(mark):
        decrypted_index = shown.decrypted.opened
        author = writer_row(decrypted_index.ledger, decrypted_index.records.items[shown.record].entry.key, shown.record)
        text = _(
            "{id} is marked {mark}, and anyone who gets the proof can read it. Share the proof only if {agency} "
            "agrees, or the law requires it."
        )
        warning = Notice(text.format(id=shown.record.hex()[:7], mark=mark, agency=author["agency"]), is_alarm=True)
        insist(session, QuestionKind.WIDER_READERS, warning, _("Write the proof?"))
    purpose = session.purpose() or session.purpose(prompt_for_purpose(mark))
    with session.node() as node:
        current = DecryptedView(
            fetch(session.home, node, ()), shown.decrypted.ring
        )  # waiting for attestations takes time
        note_reading(session, node, current, [shown.record], session.command, purpose["why"])


def _record_of(entry: Entry | None) -> EntryId | None:
    """Return the record that an entry creates or is a step on, or None if it is missing or malformed."""
    if entry is None or entry.kind != "step":
        return None if entry is None else entry.id
    try:
        return parse_step(entry.body or b"").record
    except FormatError:
        return None
