"""Asks the keeper of an unlocked key, which has the officer's own records open (`node/client/sealed_cache.py`).

So a command loads nothing of what opens and searches them.
"""

import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final, cast

from keys.unlocked_key import OpenedKey
from node.api.framing import framed, read_message
from node.api.masking import content_rows, entry_id_of, hide_or_collect
from node.api.request import as_value
from node.app.core.session import Session
from node.app.reading.purpose import same_in_plain
from node.client import Node
from protocol.codec import Value

_TRIES: Final = 2  # the first may find out that what is kept has to go
_WAIT_S: Final = 300.0  # a million entries are opened in that time


def kept_answer(
    session: Session, node: Node, key_path: Path, request: Mapping[str, Value], answer: Value
) -> tuple[Value, frozenset[bytes] | None] | None:
    """Return what `sealed.join_own_records` would, or None if this process must decrypt the records itself."""
    key, _owner = session.open_signer(key_path) or (None, None)
    if not (isinstance(key, OpenedKey) and key.keeps and node.running and session.past is None):
        return None
    kept = _ask_keeper(session, node, key, request, answer)
    if "own" in kept:
        return _disclosed(session, node, key, request, kept)
    return (kept["answer"], None) if "answer" in kept else None


def _ask_keeper(
    session: Session, node: Node, key: OpenedKey, request: Mapping[str, Value], answer: Value
) -> dict[str, Value]:
    """The last message of the keeper's reader; {} if it gives no answer."""
    from keys.locked_memory import close_to_others  # not above: it loads libsodium

    close_to_others()  # from here on this process has plain text of sealed records
    asked = framed({"home": os.fsencode(session.home_path.resolve()), "request": dict(request), "answer": answer})
    for _ in range(_TRIES):
        with suppress(EOFError, OSError), key.reader() as stream, stream.makefile("rb") as told:
            stream.settimeout(_WAIT_S)
            stream.sendall(asked)
            while "same" in (said := read_message(told.read)):
                rows = same_in_plain(session, node, request, cast("list[bytes]", said["same"]))
                stream.sendall(framed({"rows": as_value(rows)}))
            return said
    return {}


def _disclosed(
    session: Session, node: Node, key: OpenedKey, request: Mapping[str, Value], kept: Mapping[str, Value]
) -> tuple[Value, frozenset[bytes]]:
    """The kept answer, once the reading of its marked rows is logged, or they are hidden."""
    own = frozenset(cast("list[bytes]", kept["own"]))
    rows = content_rows(str(request["op"]), kept["answer"])
    own_rows = [row for row in rows if not row.get("masked") and entry_id_of(row) in own]
    if records := hide_or_collect(request, own_rows):
        from node.app.reading.sealed import note_reading  # imported late: they are needed only to sign
        from node.client.sealed_access import fetch

        mine = fetch(session.home, node, cast("list[int]", kept["marked"])).open(key)
        note_reading(session, node, mine, records, str(request["command"]), str(request["why"]))
    return kept["answer"], own
