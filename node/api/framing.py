"""The format of messages between the processes of one machine: a command, the daemon and its indexer.

A message is a u32 length (big-endian) and a canonical map. The limits on what peers send would be too tight here: an
answer may list any number of entries, and it wraps records that are already nested as deeply as the protocol allows.
"""

from collections.abc import Awaitable, Callable, Mapping
from typing import Final

from keys.errors import FormatError, UsageError
from node.api.errors import not_understood
from protocol.codec import Value, decode, encode, overwrite_encoder
from protocol.limits import BODY_BYTES_MAX, DEPTH_MAX

REQUEST_BYTES_MAX: Final = 4 * 1024 * 1024  # 120,000 ids; each of 64 clients may make the daemon buffer this much
ANSWER_BYTES_MAX: Final = 1024 * 1024 * 1024  # a page of 1,000 records of the largest size, with some to spare
_DEPTH_MAX: Final = 2 * DEPTH_MAX
_PREFIX_BYTES: Final = 4


def framed(value: Mapping[str, Value], size_max: int = ANSWER_BYTES_MAX) -> bytes:
    """Encode a map as a message, with its length. Raises UsageError if the receiver would refuse its size."""
    raw = encode(dict(value), _DEPTH_MAX)
    if len(raw) > BODY_BYTES_MAX:  # see `node/system/freed_memory.py`
        overwrite_encoder(len(raw))
    if len(raw) > size_max:
        raise UsageError(
            "{size} bytes is too large for one request or answer (at most {size_max}); ask for less at a time",
            size=len(raw),
            size_max=size_max,
        )
    return len(raw).to_bytes(_PREFIX_BYTES, "big") + raw


class MessageReader:
    """Splits the bytes of one connection into messages of at most `size_max` bytes.

    Both ways of reading raise EOFError if the other side has closed the connection, and FormatError if a message is
    malformed. A message that is too large is refused as soon as its length has arrived.
    """

    def __init__(self, size_max: int = ANSWER_BYTES_MAX) -> None:
        self._size_max = size_max
        self._buffer = bytearray()

    def read(self, read_bytes: Callable[[int], bytes]) -> dict[str, Value]:
        """Return the next message from a blocking source, such as `socket.recv`.

        It takes no byte beyond that message, so `select` still shows whether another is waiting.
        """
        while missing := self._count_missing_bytes():
            self._append(read_bytes(missing))
        return self._pop_message()

    async def receive(self, receive_some: Callable[[], Awaitable[bytes]]) -> dict[str, Value]:
        """Return the next message from an asynchronous source. No byte is lost if the caller is cancelled."""
        while self._count_missing_bytes():
            self._append(await receive_some())
        return self._pop_message()

    @property
    def has_partial_message(self) -> bool:
        """After an EOFError, whether the connection ended in the middle of a message."""
        return bool(self._buffer)

    def _count_missing_bytes(self) -> int:
        return max(0, self._message_end() - len(self._buffer))

    def _message_end(self) -> int:
        """Return the offset at which the first message ends, or the end of its prefix while that is incomplete."""
        if len(self._buffer) < _PREFIX_BYTES:
            return _PREFIX_BYTES
        size = int.from_bytes(self._buffer[:_PREFIX_BYTES], "big")
        if size > self._size_max:  # only a command shows this error: the daemon just closes the connection
            raise FormatError(
                "the node's answer is too large ({size} bytes); this command and the running node have different "
                "versions",
                size=size,
            )
        return _PREFIX_BYTES + size

    def _append(self, chunk: bytes) -> None:
        if not chunk:
            raise EOFError
        self._buffer += chunk

    def _pop_message(self) -> dict[str, Value]:
        end = self._message_end()
        with memoryview(self._buffer) as view:
            raw = bytes(view[_PREFIX_BYTES:end])
        del self._buffer[:end]
        return message(raw)


def read_message(read_bytes: Callable[[int], bytes]) -> dict[str, Value]:
    """Return the next message from a blocking source. Raises EOFError and FormatError, as `MessageReader` does."""
    return MessageReader().read(read_bytes)


def message(raw: bytes) -> dict[str, Value]:
    """Decode the body of a message, without its length. Raises FormatError unless it is a map."""
    decoded = decode(raw, size_max=ANSWER_BYTES_MAX, items_max=None, depth_max=_DEPTH_MAX)
    if not isinstance(decoded, dict):
        raise not_understood()
    return decoded
