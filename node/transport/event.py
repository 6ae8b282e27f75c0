"""The events that a transport reports, and its limits on peers and on unauthenticated connections."""

from dataclasses import dataclass, field

from keys.errors import RemoteError
from keys.signing import PublicKey


@dataclass(frozen=True, slots=True)
class TransportLimits:
    """Limits on peers and on unauthenticated connections. Nodes with different limits still work together."""

    message_bytes_max: int = 2 * 1024 * 1024  # protocol.limits.MESSAGE_BYTES_MAX and room to grow
    queue_bytes_max: int = 8 * 1024 * 1024  # outgoing, per peer: a slower peer is dropped and syncs later
    window_bytes: int = 4 * 1024 * 1024  # received and unread, per peer: 80 MB/s at 50 ms
    unread_bytes_max: int = 8 * 1024 * 1024  # a peer that ignores its window is dropped at this size
    events_max: int = 16  # unread events; each may hold a message of message_bytes_max
    peers_max: int = 512  # connections; the engine closes some before this is reached
    strangers_max: int = 256  # TCP connections that have not proved a key; the oldest goes first
    dial_timeout_s: float = 15.0  # for TCP, the handshake and the peer's confirmation
    upgrade_timeout_s: float = 5.0  # for an inbound handshake, and for a stream's choice of protocol
    probe_timeout_s: float = 3.0  # a link that is silent this long is replaced by a new connection
    handshake_s_max: float = 60.0  # for a dial or handshake while data arrives; at 2.4 kbit/s it may take 15 s


@dataclass(frozen=True, slots=True)
class Up:
    """The event that a peer has connected."""

    peer: PublicKey
    inbound: bool
    address: str


@dataclass(frozen=True, slots=True)
class Got:
    """The event that a message has arrived from a peer."""

    peer: PublicKey
    message: bytes


@dataclass(frozen=True, slots=True)
class Down:
    """The event that the connection to a peer has ended."""

    peer: PublicKey
    reason: str
    packet_bytes: int = field(default=0, compare=False)  # the connection's total, in both directions


@dataclass(frozen=True, slots=True)
class Refused:
    """The event that a connection was refused. `peer` is None if it proved no key. These events may be dropped."""

    peer: PublicKey | None
    reason: str
    host: str = field(default="", compare=False)  # where it came from; empty if we dialled


type Event = Up | Got | Down | Refused


class DialError(RemoteError):
    """An address could not be reached, or the machine that answers is not the node that the address names."""


class KeyRefusedError(DialError):
    """The node at an address answers, but does not accept this node's key."""
