"""Writes something at most once under a name that its writer chooses, whatever crashes in between.

The id of the entry is noted under the name after it is signed in memory, and before the key's mark or the node has it.
So no entry exists without its note, and a note whose entry exists nowhere means nothing.

The notes lie beside the key, like its mark, so they hold at every node where the key signs. They are hashes under a
secret of that key: whoever has the file cannot test a guess of a name or of a sealed text.
"""

import fcntl
import json
import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from hashlib import blake2b
from pathlib import Path
from typing import Final

from keys.entropy import system_entropy
from keys.errors import StorageError, UsageError
from keys.files import sync_folder
from keys.signing import SigningKey
from ledger.records.imported import DIGEST_BYTES
from ledger.search.sqlite.import_notes import RowNote, open_import_notes
from node.api.calls.writing import StoredRequest
from node.api.request import send
from node.app.core.kept_entries import was_signed
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.client.writing import resubmit
from protocol.codec import Value
from protocol.ids import EntryId

_SECRET_MESSAGE: Final = b"hamkor written once\0"  # no entry or statement begins like this


def once_path(key_path: Path) -> Path:
    """Return the path of the file with the names under which a key has written."""
    return key_path.with_name(f"{key_path.name}.once")


def write_once(session: Session, name: str, request: Value, write: Callable[[], WriteResult]) -> WriteResult:
    """Call `write`, unless the session's key has signed under `name`. Then the result has the id of that entry.

    That holds also if the entry was corrected, retracted or erased since. `request` is what the caller asked for,
    before words such as "now" are read. Raises UsageError if the name was used for another request.
    """
    key_path = session.key[0]
    secret = _secret_of(session.signer(key_path)[0])
    name_hash, request_hash, path = _hash(name, secret), _hash(request, secret), once_path(key_path)

    with _taking_turns(path):
        with open_import_notes(path, system_entropy(32), explain=_unusable) as notes:
            earlier = notes.find(name_hash, request_hash, None)
        if earlier is not None and _is_signed(session, EntryId(earlier.record)):
            if not earlier.is_same:
                raise UsageError(
                    "nothing was written: this key has written other content under the same name, as {id}",
                    id=earlier.record.hex(),
                )
            return _confirm(session, EntryId(earlier.record))
        session.memory.signed.before_first = partial(_note_entry, path, name_hash, request_hash)
        try:
            return write()
        finally:
            session.memory.signed.before_first = None


def _note_entry(path: Path, name_hash: bytes, request_hash: bytes, entry_id: EntryId) -> None:
    with open_import_notes(path, system_entropy(32), explain=_unusable) as notes:
        notes.add([RowNote(name_hash, entry_id, request_hash)])
        notes.sort_in()  # so that the next look-up has nothing to write


def _is_signed(session: Session, entry_id: EntryId) -> bool:
    """Return whether a noted entry is in the key's mark or its log. Raises HamkorError if that cannot be known."""
    if was_signed(session, entry_id.hex()):
        return True
    _send_pending(session)  # it refuses a node that lacks a part of the log, as after a restore
    return was_signed(session, entry_id.hex())


def _confirm(session: Session, entry_id: EntryId) -> WriteResult:
    """Return an entry that was signed earlier, once the node has it. If that fails, it still counts as signed."""
    session.memory.signed.add_earlier(entry_id)
    with session.node() as node:
        is_stored = send(node, StoredRequest(id=entry_id))
    if not is_stored:
        _send_pending(session)
    return WriteResult((entry_id,))


def _send_pending(session: Session) -> None:
    key_path, owner = session.key
    with session.node() as node:
        resubmit(node, owner.public, key_path, "record")


@contextmanager
def _taking_turns(path: Path) -> Iterator[None]:
    """Create the file if necessary, and keep other threads and processes out. One that dies loses its turn."""
    try:
        descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
    except OSError as error:
        raise _unusable(path, error) from None
    try:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX)
            if not os.fstat(descriptor).st_size:
                sync_folder(path.parent)
        except OSError as error:
            raise _unusable(path, error) from None
        yield
    finally:
        os.close(descriptor)


def _unusable(path: Path, error: Exception) -> StorageError:
    return StorageError("the list of what this key has written, {path}, cannot be used: {why}", path=path, why=error)


def _secret_of(key: SigningKey) -> bytes:
    """Return a secret that is always the same for one key, since its signatures are deterministic."""
    return blake2b(key.sign(_SECRET_MESSAGE), digest_size=32).digest()


def _hash(value: Value, secret: bytes) -> bytes:
    return blake2b(json.dumps(value, sort_keys=True).encode(), key=secret, digest_size=DIGEST_BYTES).digest()
