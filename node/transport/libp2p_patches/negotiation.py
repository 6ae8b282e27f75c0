"""Agrees on a protocol by multistream-select.

libp2p's dialler waits for the answer to each of two lines, three times in a connection: six round trips. Where only one
protocol is offered there is nothing to wait for. So what follows is sent at once with `propose`, and `agree` reads the
answer before anything else. This can go when libp2p negotiates lazily.
"""

from typing import Any

from libp2p.protocol_muxer.multiselect import MULTISELECT_PROTOCOL_ID, Multiselect
from libp2p.protocol_muxer.multiselect_communicator import MultiselectCommunicator

from node.transport.libp2p_patches.errors import LostError


async def choose(connection: Any, protocol: str = "", *others: str) -> str:
    """Let the other side choose one of these protocols by multistream-select, and return its choice.

    If none is offered, every choice is refused. Raises one of libp2p's exceptions.
    """
    offered = dict.fromkeys(filter(None, (protocol, *others)))
    chosen, _ = await Multiselect(offered).negotiate(MultiselectCommunicator(connection))
    return str(chosen)


def propose(protocol: str) -> bytes:
    """Return the multistream-select bytes that propose a protocol. The peer agrees by echoing them."""
    return _encode_line(MULTISELECT_PROTOCOL_ID) + _encode_line(protocol)


async def agree(connection: Any, protocol: str) -> None:
    """Read the answer to proposing `protocol`. Raises LostError if it is refused, or as `connection` does."""
    for expected in (MULTISELECT_PROTOCOL_ID, protocol):
        if await _read_line(connection) != _encode_line(expected):
            raise LostError(f"it does not agree to {protocol}")


def _encode_line(text: str) -> bytes:
    """Encode one length-prefixed line of multistream-select."""
    return bytes([len(text) + 1]) + text.encode() + b"\n"


async def _read_line(connection: Any) -> bytes:
    """Read exactly one line of multistream-select, including its length prefix."""
    line, size = b"", 1
    while len(line) < size:
        if not (more := await connection.read(size - len(line))):
            raise LostError("closed by the peer")
        line += more
        size = 1 + line[0]
    return line
