"""Reads the file with an officer's unsent forms. `node/app/records/drafts.py` knows what they hold."""

from typing import Final

from node.app.core.draft_cipher import ENCRYPTED, encrypt_draft
from node.app.core.officer_files import own_file, read_own, write_own
from node.app.core.session import Session
from protocol.codec import Value

SIGNED_AS: Final = "signed_as"  # in a draft: the id of the record that was about to be signed
DRAFT_TYPE: Final = "of_type"  # releases before 0.8 call it "type", and so pass over what they cannot open


def read_drafts(session: Session) -> dict[str, Value]:
    """Return the officer's unsent forms, still encrypted, by the time in milliseconds at which each was begun.

    Those that an earlier release has saved in clear are encrypted now.
    """
    path = own_file(session, "drafts")
    saved = read_own(path)
    drafts = {began: _encrypt_old_draft(session, draft) for began, draft in saved.items()}
    if drafts != saved:
        write_own(path, drafts)
    return drafts


def _encrypt_old_draft(session: Session, draft: Value) -> Value:
    if not isinstance(draft, dict) or "type" not in draft or (encrypted := encrypt_draft(session, draft)) is None:
        return draft
    signed_as = {SIGNED_AS: draft[SIGNED_AS]} if SIGNED_AS in draft else {}
    return {DRAFT_TYPE: draft["type"], ENCRYPTED: encrypted, **signed_as}
