"""The daemon's channel for questions about sealed entries, which only the indexer has decrypted."""

import socket
from collections.abc import Mapping
from functools import partial
from typing import Final

import trio

from keys.errors import BusyError
from keys.signing import SigningKey
from node.api.errors import error_from_value
from node.api.framing import MessageReader, framed
from node.text.i18n import noted
from protocol.codec import Value

_WAIT_S: Final = 10.0  # for an answer
_CHUNK_BYTES: Final = 1 << 18
SILENT: Final = noted("the process that decrypts sealed records does not answer")


class IndexerChannel:
    """The daemon's end of the channel. Questions raise BusyError if the indexer does not answer."""

    def __init__(self, stream: socket.socket, key: SigningKey) -> None:
        self._stream = trio.SocketStream(trio.socket.from_stdlib_socket(stream))
        self._lock = trio.Lock()
        self._started = trio.Event()
        self._reader = MessageReader()
        self._number = 0
        self._key = key

    async def start(self) -> None:
        """Send the node's key to the indexer. Questions wait until this is done."""
        await self._stream.send_all(framed({"key": self._key.seed}))
        self._started.set()

    async def ask(self, question: Mapping[str, Value]) -> dict[str, Value]:
        """Return the indexer's answer to one question. Raises the error that the indexer raised."""
        try:
            async with self._lock:
                with trio.fail_after(_WAIT_S):
                    await self._started.wait()
                    return await self._exchange(question)
        except EOFError, trio.TooSlowError, trio.BrokenResourceError, trio.ClosedResourceError:
            raise BusyError(SILENT) from None

    async def _exchange(self, question: Mapping[str, Value]) -> dict[str, Value]:
        """Send a numbered question, and return the answer that has the same number."""
        self._number += 1
        with trio.CancelScope(shield=True, deadline=trio.current_time() + _WAIT_S) as sending:
            await self._stream.send_all(framed({"number": self._number, "question": dict(question)}))
        if sending.cancelled_caught:
            await self._stream.aclose()  # the question was sent only in part, so the stream is unusable
            raise trio.TooSlowError
        while True:
            reply = await self._reader.receive(partial(self._stream.receive_some, _CHUNK_BYTES))
            if reply.get("number") != self._number:
                continue  # it answers an earlier question that was cancelled
            if isinstance(error := reply.get("error"), dict):
                raise error_from_value(error)
            answer = reply.get("answer")
            return answer if isinstance(answer, dict) else {}
