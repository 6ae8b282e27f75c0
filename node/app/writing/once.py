"""Writes something at most once under a name that its writer chooses, whatever crashes in between.

The id of the entry is noted under the name after it is signed in memory, and before the key's mark or the node has it.
So no entry exists without its note, and a note whose entry exists nowhere means nothing.

The notes lie beside the key, like its mark, so they hold at every node where the key signs.
"""

import json
from collections.abc import Callable
from functools import partial

from keys.errors import HamkorError, UsageError
from keys.once_notes import open_once_notes
from node.api.calls.writing import StoredRequest
from node.api.request import send
from node.app.core.kept_entries import was_signed
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.client.writing import resubmit
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from protocol.codec import Value
from protocol.ids import EntryId


def write_once(
    session: Session,
    name: str,
    request: Value,
    write: Callable[[], WriteResult],
    compare: Callable[[], None] | None = None,
) -> WriteResult:
    """Call `write`, unless the session's key has signed under `name`. Then the result has the id of that entry.

    That holds also if the entry was corrected, retracted or erased since. `request` is what the caller asked for,
    before words such as "now" are read. Raises UsageError if the name was used for another request.

    A repeat calls `compare`, which says what in the request is wanted. The program may never have got the first answer.
    """
    key_path = session.key[0]
    raw_name, raw_request = name.encode(), json.dumps(request, sort_keys=True).encode()
    with open_once_notes(key_path, session.signer(key_path)[0]) as notes:
        earlier = notes.find(raw_name, raw_request)
        if earlier is not None and _is_signed(session, EntryId(earlier.entry_id)):
            if not earlier.is_same_request:
                raise UsageError(
                    "nothing was written: this key has written other content under the same name, as {id}",
                    id=earlier.entry_id.hex(),
                )
            confirmed = _confirm(session, EntryId(earlier.entry_id))
            return confirmed.with_notices(*_compare_again(compare)) if compare else confirmed
        session.writing.signed.before_first = partial(notes.add, raw_name, raw_request)
        try:
            return write()
        finally:
            session.writing.signed.before_first = None


def _is_signed(session: Session, entry_id: EntryId) -> bool:
    """Return whether a noted entry is in the key's mark or its log. Raises HamkorError if that cannot be known."""
    if was_signed(session, entry_id.hex()):
        return True
    _send_pending(session)  # it refuses a node that lacks a part of the log, as after a restore
    return was_signed(session, entry_id.hex())


def _confirm(session: Session, entry_id: EntryId) -> WriteResult:
    """Return an entry that was signed earlier, once the node has it. If that fails, it still counts as signed."""
    session.writing.signed.add_earlier(entry_id)
    with session.node() as node:
        is_stored = send(node, StoredRequest(id=entry_id))
    if not is_stored:
        _send_pending(session)
    return WriteResult((entry_id,))


def _compare_again(compare: Callable[[], None]) -> list[Notice]:
    """A failure is only a notice, since the entry is signed. Its record may have been erased since, for example."""
    try:
        compare()
    except HamkorError as error:
        text = _("It was signed before, and was NOT compared with the alerts again: {why}")
        return [Notice(text.format(why=notice_of(error).text), kind="not_compared")]
    return []


def _send_pending(session: Session) -> None:
    key_path, owner = session.key
    with session.node() as node:
        resubmit(node, owner.public, key_path, "record")
