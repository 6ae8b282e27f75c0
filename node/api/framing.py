"""Messages between the processes of one machine: a command, the daemon, its indexer.

A message is a u32 length (big-endian) and a canonical map. The bounds on what peers send do not fit here: an answer
may list any number of entries, and wraps records that are already nested as deeply as the protocol allows.
"""

from collections.abc import Mapping
from io import BufferedIOBase
from typing import Final

from keys.errors import UsageError
from node.api.errors import not_understood
from protocol.codec import Value, decode, encode
from protocol.limits import DEPTH_MAX

REQUEST_BYTES_MAX: Final = 4 * 1024 * 1024  # 120,000 ids; each of 64 commands may make the daemon hold so much
ANSWER_BYTES_MAX: Final = 1024 * 1024 * 1024  # a page of 1,000 records of the largest size, and room
_DEPTH_MAX: Final = 2 * DEPTH_MAX


def framed(value: Mapping[str, Value], size_max: int = ANSWER_BYTES_MAX) -> bytes:
    """A message as it is sent. Raises UsageError if the receiver would refuse its size."""
    raw = encode(dict(value), _DEPTH_MAX)
    if len(raw) > size_max:
        raise UsageError(
            "{size} bytes are too much for one request or answer (at most {size_max}); ask for less at a time",
            size=len(raw),
            size_max=size_max,
        )
    return len(raw).to_bytes(4, "big") + raw


def read_message(file: BufferedIOBase) -> dict[str, Value]:
    """The next message. Raises EOFError where the other side has gone, and FormatError."""
    prefix = file.read(4)
    size = int.from_bytes(prefix, "big")
    if size > ANSWER_BYTES_MAX:
        raise not_understood()
    raw = file.read(size)
    if len(prefix) < 4 or len(raw) < size:
        raise EOFError
    return message(raw)


def message(raw: bytes) -> dict[str, Value]:
    """The map in a message without its length. Raises FormatError."""
    value = decode(raw, size_max=ANSWER_BYTES_MAX, items_max=None, depth_max=_DEPTH_MAX)
    if not isinstance(value, dict):
        raise not_understood()
    return value
