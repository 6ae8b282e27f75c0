"""Lets a command that is repeated after a crash continue its edition, so that one undo takes all of it back.

The note lies beside the officer's key from before the first signature until after the last. It is encrypted, since the
hash of a command would confirm a guess at its sealed words.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from hashlib import sha256
from typing import Final

from keys.entropy import system_entropy
from keys.files import delete_durably
from keys.paths import exists
from node.app.core.draft_cipher import decrypt_draft, encrypt_draft
from node.app.core.officer_files import own_file, read_own, write_own
from node.app.core.session import Session
from protocol.codec import Value
lazy from node.app.tables.importing.edition_list import list_editions

_EDITION_DIGITS: Final = 7
_NOTES_MAX: Final = 20


def name_command(*parts: object) -> str:
    """Return a text that is the same whenever a command is repeated."""
    return sha256(repr(parts).encode(errors="replace")).hexdigest()


def choose_edition(session: Session, command: str) -> str:
    """Return the edition that this command has left unfinished, unless it was followed or undone, or a new one."""
    notes = read_own(own_file(session, "editions"))
    begun_ids = {id_ for id_, note in notes.items() if decrypt_draft(session, note) == command}
    for edition in list_editions(session) if begun_ids else ():
        if edition.id in begun_ids and not (edition.undone or edition.has_later):
            return edition.id
    return system_entropy(_EDITION_DIGITS).hex()[:_EDITION_DIGITS]


@contextmanager
def signing_edition(session: Session, command: str, edition: str) -> Iterator[None]:
    """Return the block in which an edition is signed. It stays unfinished if the block fails."""
    _change_note(session, edition, encrypt_draft(session, command))
    yield
    _change_note(session, edition, None)


def _change_note(session: Session, edition: str, note: Value) -> None:
    path = own_file(session, "editions")
    notes = [(id_, text) for id_, text in (read_own(path) | {edition: note}).items() if text is not None]
    if notes:
        write_own(path, dict(notes[-_NOTES_MAX:]))
    elif exists(path):
        delete_durably(path)
