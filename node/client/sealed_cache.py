"""Keeps what an unlocked key has opened for the shift, in memory and in no file, and answers from it (SPEC.md A.6).

The keeper runs it (`keys/reader_process.py`). A command sends a request with the node's answer, and gets that answer
joined with the officer's own records (`node/app/reading/cache_client.py`). Messages are those of `node/api/framing.py`.

| command                        | this process                                                                       |
|--------------------------------|------------------------------------------------------------------------------------|
| `home`, `request`, `answer`    | `answer`; `own`: the ids of rows that the key opened; `marked`: their arrivals     |
|                                | or nothing in the map: the command opens the entries itself                        |
| the node's answer, in `rows`   | before that, any number of `same`: records whose plain reports are needed          |

It asks each node for its `sealed_state` before every answer and once a second. It ends when that says that anything
happened but the arrival of more entries, when a node does not answer, and when the keeper has gone.
"""

import gc
import os
import socket
from collections.abc import Collection, Mapping
from functools import partial
from io import BufferedRWPair
from pathlib import Path
from select import select
from typing import Final, cast

from keys.entropy import system_entropy
from keys.errors import HamkorError, LocalError
from keys.locked_memory import close_to_others
from keys.signing import SigningKey
from keys.unlocked_key import opened
from node.api.calls.sealed import SealedStateRequest, UnreadForRequest
from node.api.errors import not_understood
from node.api.framing import framed, read_message
from node.api.masking import entry_id_of, record_id_of, take_counted
from node.api.request import send
from node.client.connection import Node, running_node
from node.client.sealed_access import Mine, fetch, fetch_more
from node.home import Home, open_home
from node.requests.handlers.table import load_all_handlers
from node.requests.sealed.merge import question, sealed_subject
from node.requests.views.same_event import InPlain, read_same
from node.system.clock import mono_ns
from protocol.codec import Value
from protocol.entry import EntryId

_LOOK_NS: Final = 10**9  # between two looks at the nodes: so long an erased text may stay here
_CALLER_WAIT_S: Final = 5.0  # for a command that was stopped, while others wait
_HOMES_MAX: Final = 4
_GC_OBJECTS: Final = 200_000  # as in the indexer


class OutdatedError(LocalError):
    """What is kept may hold a text that has to go."""


class KeptEntries:
    """What one key has opened at one node. Raises HamkorError where the node does not answer, or OutdatedError."""

    def __init__(self, home: Home, node: Node, key: SigningKey) -> None:
        self._home, self._node, self._key = home, node, key
        self._basis = send(node, SealedStateRequest())["basis"]
        self._progress: list[int] | None = None
        self._arrivals = frozenset[int]()
        self._mine: Mine | None = None
        self._for_key = frozenset[EntryId]()
        self._owes_keys = False

    def check(self) -> list[int]:
        """How far the node has come with its sealed entries. Raises OutdatedError if it has begun anew."""
        state = send(self._node, SealedStateRequest())
        if state["basis"] != self._basis:
            raise OutdatedError("what is kept is out of date")
        return state["progress"]

    def follow(self) -> None:
        """Open what has come since. Cost: one request where nothing has; else that, and 1 us for each that is kept."""
        progress = self.check()
        if progress == self._progress:
            return
        arrivals = frozenset(send(self._node, UnreadForRequest(key=self._key.public))["arrivals"])
        if self._mine is None or not arrivals >= self._arrivals:  # the node has got keys, and answers for some itself
            mine = fetch(self._home, self._node, sorted(arrivals)).open(self._key)
        else:
            mine = self._mine.with_more(fetch_more(self._mine.sealed, self._node, sorted(arrivals - self._arrivals)))
        self._for_key = frozenset(item.entry.id for item in mine.sealed.for_key(self._key.public))
        self._owes_keys = bool(mine.help_others(system_entropy))
        self._mine, self._arrivals, self._progress = mine, arrivals, progress
        self.check()

    def answer(self, request: Mapping[str, Value], plain: Value, caller: BufferedRWPair) -> dict[str, Value]:
        """The last message for a command. What needs a signature or a word to the person is left to the command."""
        mine, asked = self._mine, question(request, plain)
        assert mine is not None, "it follows before it answers"
        one = sealed_subject(asked) if asked else None
        if asked is None or not self._for_key or (one is not None and one not in self._for_key):
            return {"answer": plain}
        if self._owes_keys or (one is not None and one not in mine.opened.records.items):
            return {}
        both = mine.joined(request, plain, asked, partial(_in_plain, caller))
        if take_counted(both):
            return {}
        own = mine.own_rows(request, both)
        marked = {record_id_of(row) for row in own if row["marked"]}
        arrivals = [item.arrival for item in mine.sealed.entries if item.entry.id in marked] if marked else []
        return {"answer": both, "own": [entry_id_of(row) for row in own], "marked": [*arrivals]}


def _in_plain(caller: BufferedRWPair, records: Collection[bytes], _marked: object) -> InPlain:
    """The command asks the node, since it has the purpose and signs the reading."""
    _send(caller, {"same": [*sorted(records)]})
    return read_same(cast("list[dict[str, Value]]", read_message(caller.read)["rows"]))


def _send(caller: BufferedRWPair, value: Mapping[str, Value]) -> None:
    caller.write(framed(value))
    caller.flush()


def _serve(caller: BufferedRWPair, key: SigningKey, kept: dict[Path, KeptEntries]) -> None:
    """Answer one command. Raises HamkorError where this process has to end; EOFError, OSError: the command has."""
    match read_message(caller.read):
        case {"home": bytes() as folder, "request": dict() as request, "answer": plain}:
            home = open_home(Path(os.fsdecode(folder)))  # each time: it also sets the clock of an exercise
        case _:
            raise not_understood()
    if home.path not in kept:
        if len(kept) == _HOMES_MAX:
            raise OutdatedError("what is kept is out of date")
        kept[home.path] = KeptEntries(home, running_node(home), key)
    kept[home.path].follow()
    _send(caller, kept[home.path].answer(request, plain, caller))


def _serve_all(keeper: socket.socket, key: SigningKey) -> None:
    kept: dict[Path, KeptEntries] = {}
    look_ns = mono_ns() + _LOOK_NS
    while True:
        if select([keeper], [], [], max(0, look_ns - mono_ns()) / 1e9)[0]:
            _, descriptors, _, _ = socket.recv_fds(keeper, 1, 1)
            if not descriptors:
                return
            stream = socket.socket(fileno=descriptors[0])
            stream.settimeout(_CALLER_WAIT_S)
            try:
                with stream.makefile("rwb") as caller:
                    _serve(caller, key, kept)
            except (EOFError, OSError):
                pass  # the command was interrupted; others are served
            except HamkorError:
                keeper.close()  # first, so that the command's next try starts a new process
                return
            finally:
                stream.close()
        if mono_ns() >= look_ns:
            for one in kept.values():
                one.check()
            look_ns = mono_ns() + _LOOK_NS


def main() -> None:
    """Serve until what is kept has to go."""
    close_to_others()
    gc.set_threshold(_GC_OBJECTS)
    load_all_handlers()
    try:
        if (key := opened()) is not None:
            _serve_all(socket.socket(fileno=0), key)
    finally:
        os._exit(0)  # at once: nothing is to be saved, and a command that is left alone reads by itself


if __name__ == "__main__":
    main()
