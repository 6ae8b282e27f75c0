"""A transport's events, and its limits on peers and strangers."""

from dataclasses import dataclass, field
from typing import TypeAlias

from keys.errors import RemoteError
from keys.signing import PublicKey


@dataclass(frozen=True, slots=True)
class TransportLimits:
    """Limits on peers and strangers. Nodes with different limits still work together."""

    message_bytes_max: int = 2 * 1024 * 1024  # protocol.limits.MESSAGE_BYTES_MAX and room to grow
    queue_bytes_max: int = 8 * 1024 * 1024  # outgoing, per peer: a slower peer is dropped and syncs later
    window_bytes: int = 4 * 1024 * 1024  # received and unread, per peer: 80 MB/s at 50 ms
    unread_bytes_max: int = 8 * 1024 * 1024  # the same from a peer that ignores its window: then it is dropped
    events_max: int = 16  # unread events; each may hold a message of message_bytes_max
    peers_max: int = 512  # links; the engine makes room before that
    strangers_max: int = 256  # TCP connections that have not proved a key; the oldest goes first
    dial_timeout_s: float = 15.0  # TCP, handshake and the peer's word
    upgrade_timeout_s: float = 5.0  # a stranger's handshake, and a stream's choice of protocol
    probe_timeout_s: float = 3.0  # a link that does not answer for so long gives way to a new connection
    handshake_s_max: float = 60.0  # a dial or a handshake, as long as something comes: at 2.4 kbit/s it may take 15 s


@dataclass(frozen=True, slots=True)
class Up:
    """A link to this peer exists."""

    peer: PublicKey
    inbound: bool
    address: str
    version: int = field(default=1, compare=False)  # of the protocol that both speak


@dataclass(frozen=True, slots=True)
class Got:
    """A message came."""

    peer: PublicKey
    message: bytes


@dataclass(frozen=True, slots=True)
class Down:
    """The link to this peer has ended."""

    peer: PublicKey
    reason: str
    packet_bytes: int = field(default=0, compare=False)  # that its connection carried in all, both ways


@dataclass(frozen=True, slots=True)
class Refused:
    """A connection was refused. peer: None if it proved no key. These events may be dropped: use them to count."""

    peer: PublicKey | None
    reason: str
    host: str = field(default="", compare=False)  # from which it came; empty where we dialled


Event: TypeAlias = Up | Got | Down | Refused


class DialError(RemoteError):
    """An address could not be reached, or who answers there is not the node it names."""
