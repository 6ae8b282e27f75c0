"""The daemon's channel for questions about sealed entries, which only the indexer has open."""

import socket
from collections.abc import Mapping
from functools import partial
from typing import Final

import trio

from keys.errors import BusyError
from keys.signing import SigningKey
from node.api.errors import raised
from node.api.framing import MessageReader, framed
from node.text.i18n import noted
from protocol.codec import Value

_WAIT_S: Final = 10.0  # for an answer
_CHUNK_BYTES: Final = 1 << 18
SILENT: Final = noted("the process that opens what is sealed does not answer")


class Asking:
    """The daemon's side. Raises BusyError where the other does not answer."""

    def __init__(self, stream: socket.socket, key: SigningKey) -> None:
        self._stream = trio.SocketStream(trio.socket.from_stdlib_socket(stream))
        self._turn = trio.Lock()
        self._started = trio.Event()
        self._reader = MessageReader()
        self._number = 0
        self._key = key

    async def start(self) -> None:
        """Hand over the key."""
        await self._stream.send_all(framed({"key": self._key.seed}))
        self._started.set()

    async def ask(self, question: Mapping[str, Value]) -> dict[str, Value]:
        """The answer to one question. Raises what answering raised."""
        try:
            async with self._turn:
                with trio.fail_after(_WAIT_S):
                    await self._started.wait()
                    return await self._ask(question)
        except (EOFError, trio.TooSlowError, trio.BrokenResourceError, trio.ClosedResourceError):
            raise BusyError(SILENT) from None

    async def _ask(self, question: Mapping[str, Value]) -> dict[str, Value]:
        self._number += 1
        with trio.CancelScope(shield=True, deadline=trio.current_time() + _WAIT_S) as sending:
            await self._stream.send_all(framed({"number": self._number, "question": dict(question)}))
        if sending.cancelled_caught:
            await self._stream.aclose()  # the rest of the question cannot follow
            raise trio.TooSlowError
        while True:
            found = await self._reader.receive(partial(self._stream.receive_some, _CHUNK_BYTES))
            if found.get("number") != self._number:
                continue  # to a question whose asker has gone
            if isinstance(error := found.get("error"), dict):
                raise raised(error)
            answer = found.get("answer")
            return answer if isinstance(answer, dict) else {}
