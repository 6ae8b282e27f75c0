"""Signs the entries of compartments with the officer's key. Readers do that too, to log a reading or pass keys on."""

from collections.abc import Callable, Sequence

from keys.entropy import system_entropy
from keys.errors import HamkorError, LocalError
from ledger.compartments.encryption import NoWriterError, prepare, prepare_for_any_writer
from ledger.compartments.key_repair import Draft as SpacedDraft
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.client import Node
from node.client.sealed_access import DecryptedView
from node.client.writing import date_for_sealing
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from protocol.compartment import Definition
from protocol.entry import EntryId
from protocol.frame import Draft
from protocol.sealed_body import contents


def help_newcomers(session: Session, node: Node, mine: DecryptedView | None) -> None:
    """Give missing keys to other readers, such as a newly certified colleague. A failure does not stop the reading."""
    if mine is not None and session.own_key() is not None and not session.home.is_view:
        share_keys(session, node, lambda: mine.draft_missing_keys(system_entropy))


def share_keys(session: Session, node: Node, draft: Callable[[], Sequence[SpacedDraft]]) -> None:
    """Sign the entries that give other readers their keys. If that fails, only say so."""
    try:
        with session.writing.signed.leaving_out():
            sign_drafts(session, node, draft())
    except HamkorError as error:
        reason = notice_of(error)
        text = _("other readers lack the keys to read this, and sharing the keys failed: {why}")
        notify(Notice(text.format(why=reason.text), reason.advice))


def sign_drafts(session: Session, node: Node, drafts: Sequence[SpacedDraft]) -> list[EntryId]:
    """Sign entries of compartments with the officer's key, in this order. Return their ids once they are durable."""
    path = session.own_key()
    assert path is not None, "whoever writes has named a key"
    kind = "sealed" if any(draft.kind == "sealed" for draft in drafts) else "keys"
    entries = [(draft.kind, draft.body, ()) for draft in drafts]
    return session.sign(node, session.signer(path)[0], path, kind, entries, spaces=[draft.space for draft in drafts])


def encrypt_and_sign(
    session: Session,
    node: Node,
    decrypted: DecryptedView,
    definition: Definition,
    drafts: Sequence[Draft],
    *,
    is_guest: bool,
) -> list[EntryId]:
    """Encrypt and sign the drafts, after any entries that a new key needs, and return the ids of the drafts alone.

    With `is_guest`, the writer need not be a reader of the compartment. Without it, that raises LocalError.
    """
    try:
        if is_guest:
            pen = prepare_for_any_writer(decrypted.sealed.held, decrypted.ring, definition, system_entropy)
        else:
            pen = prepare(decrypted.sealed.held, decrypted.ring, definition, system_entropy)
    except NoWriterError:
        raise LocalError("you are not among its readers, so you cannot write to it") from None
    drafts = date_for_sealing(node, decrypted.ring.public, drafts)
    sealed = [pen.seal(contents(kind, refs, body)) for kind, body, refs in drafts]
    return sign_drafts(session, node, [*pen.drafts, *sealed])[len(pen.drafts) :]
