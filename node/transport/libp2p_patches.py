"""The parts of py-libp2p that hamkor uses, with workarounds. No other module imports libp2p or multiaddr.

hamkor uses the Noise handshake, the Yamux multiplexer, multistream-select, peer ids and multiaddrs, so on the wire a
node is an ordinary libp2p peer over TCP. It does not use libp2p's host and swarm. A node that keeps one stream per peer
does not need them, and most of the faults in 0.8.1 are there: one bad stream handler ends the host; it stops accepting
after 250 connections; it remembers failed dials for 60 s and a stale first address forever; it waits 250 ms before
every connect; SO_REUSEPORT hides a port that is in use; closing waits on a full socket; and it accepts TLS and
plaintext by default.

What remains needs these workarounds. Each has its test in tests/node/transport/test_libp2p_patches.py.

    workaround               why it is needed; when it can be removed
    check_version            the subclasses below rely on internals of 0.8.1; goes when they all go
    RawStream.read           libp2p's read_exactly gives up after 101 partial reads; when it loops until EOF
    RawStream.drop           libp2p's closes write first and wait; when there is a close that never blocks
    GatedNoise               no hook says whom to admit; when Noise takes one
    BoundedYamux (control)   the read loop stops while it writes a pong into a full socket, and two such loops
                             block each other forever; when replies are queued
    BoundedYamux (unread)    a peer that overruns its window is only warned; when that closes the connection
    Stream.read (window)     every read sends a window update and may double the window, up to 16 MiB; when updates
                             wait for half a window
    Stream.read (rest)       what came just before the connection closed is thrown away; when it can still be read
    Stream.write (stall)     a window closed for 5 s is an error that loses count of what was sent; when it waits
    Turn                     a message takes ten locks, nearly always free, each a turn of the event loop, and so does a
                             write: half of what a short message costs; when it takes none
    Secured, _Frames         a short message passes fourteen coroutines and as many lines of log that nobody reads, in
                             each direction; when it is read and written in one step
    Wire (transport_wire)    streams a peer opens are not counted, and an exception in whoever answers one ends
                             everything; when there is a limit per connection
    forward_logs             libp2p's loggers do not propagate; when they do
    propose, agree           its dialler waits for the answer to each of the two lines of multistream-select, three
                             times in a connection: six round trips. Where only one protocol is offered there is
                             nothing to wait for: what follows is sent at once, and the answer, which can only be the
                             same two lines, is read before anything else; when it negotiates lazily. For hamkor's
                             own stream the dialler does wait: an older node may answer that it knows only `/hamkor/1`
"""

import logging
import os
import sys
from collections import deque
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from fcntl import ioctl
from functools import lru_cache
from itertools import pairwise
from socket import AF_INET6, IPPROTO_TCP
from struct import Struct, pack, unpack_from
from typing import Any

import libp2p
import trio
from libp2p import create_identity_from_seed
from libp2p.crypto.x25519 import create_new_key_pair as create_noise_key_pair
from libp2p.io.abc import ReadWriteCloser
from libp2p.io.exceptions import ConnectionClosedError, IOException
from libp2p.network.connection.raw_connection import RawConnection
from libp2p.peer.id import ID
from libp2p.protocol_muxer.multiselect import MULTISELECT_PROTOCOL_ID, Multiselect
from libp2p.protocol_muxer.multiselect_communicator import MultiselectCommunicator
from libp2p.security.noise.io import MAX_PLAINTEXT_LENGTH
from libp2p.security.noise.transport import PROTOCOL_ID as NOISE
from libp2p.security.noise.transport import Transport as Noise
from libp2p.stream_muxer.exceptions import MuxedConnUnavailable, MuxedStreamError
from libp2p.stream_muxer.yamux.yamux import FLAG_SYN, TYPE_DATA, TYPE_PING, YAMUX_HEADER_FORMAT, Yamux
from libp2p.stream_muxer.yamux.yamux import PROTOCOL_ID as YAMUX
from multiaddr import Multiaddr

from keys.errors import LocalError, RemoteError
from keys.signing import PublicKey

LIBP2P_VERSION = "0.8.1"
CHUNK_BYTES = 65_507  # one write; with its Yamux header this fills exactly one Noise message
_NOISE_MESSAGE_BYTES = 65_537  # length prefix included: the most that is ever read from a socket in one piece
_RECEIVE_BYTES = (16 * 1024, 128 * 1024)  # the read size: normally, and after a read that filled the buffer
_LENGTH_BYTES = 2  # before each Noise message
_RTT_S_MAX = 3.0  # a longer round trip means queueing, not distance
_TCP_INFO, _SIOCOUTQ = 11, 0x5411  # of Linux
_TCP_INFO_FIELDS = (
    ("=Q", 120),
    ("=I", 148),
    ("=Q", 160),
)  # in struct tcp_info: bytes acknowledged, shortest round trip, rate
_RECEIVED_AT, _SENT_AT = 128, 200  # also in tcp_info: bytes received, packets each way, bytes sent (Linux 4.19)
_HEADER_BYTES = 52, 72  # of IPv4 or IPv6, and TCP with timestamps
_HEADER = Struct(YAMUX_HEADER_FORMAT)
_BODY_S = 60.0  # the time allowed for the rest of a frame that has begun
_CONTROL_FRAMES_MAX = 4096  # unsent pongs, resets, window updates: 48 KiB; an honest peer leaves a few
_ED25519_PREFIX = bytes.fromhex("002408011220")  # peer id = this and the 32 bytes of the key
_STREAM_ERRORS = (MuxedStreamError, IOException, trio.BrokenResourceError)
_log = logging.getLogger("hamkor.libp2p")


class LostError(RemoteError):
    """A connection ended or must end. The message says why."""


class GoneError(LostError):
    """The other side closed the connection, or it was not needed. This is not a fault."""


class TurnedAwayError(GoneError):
    """The other side proved its key, learned ours, and closed the connection. That is how a node refuses a key."""


class NotAllowedError(RemoteError):
    """The peer proved its key, but that key is not admitted."""

    def __init__(self, peer: PublicKey) -> None:
        super().__init__("not certified")
        self.peer = peer


def check_version(version: str = libp2p.__version__) -> None:
    """Raise LocalError unless libp2p is the release that these workarounds were written for."""
    if version != LIBP2P_VERSION:
        raise LocalError(
            "libp2p {version} is installed, hamkor needs exactly {libp2p_version}: install it with `pip "
            "install libp2p=={libp2p_version}`",
            version=version,
            libp2p_version=LIBP2P_VERSION,
        )


class _Forward(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        if _log.isEnabledFor(record.levelno):
            _log.handle(record)


def forward_logs() -> None:
    """Route libp2p's warnings and errors to the logger `hamkor.libp2p`, and nowhere else."""
    source = logging.getLogger("libp2p")
    source.handlers[:] = [_Forward()]
    source.propagate = False
    source.setLevel(logging.WARNING)
    if _log.level == logging.NOTSET:
        _log.setLevel(logging.WARNING)


check_version()
forward_logs()


@dataclass(frozen=True, slots=True)
class DialTarget:
    """The parts of an address that can be dialled."""

    peer: PublicKey
    host: str
    port: int


def parse_listen(address: str) -> tuple[str, int]:
    """Return the host and port of "/ip4/.../tcp/..." or "/ip6/.../tcp/...". Raises ValueError."""
    parts = _split_multiaddr(address)
    if [name for name, _ in parts] not in (["ip4", "tcp"], ["ip6", "tcp"]):
        raise ValueError(f"{address!r} is not of the form /ip4/0.0.0.0/tcp/4001")
    return parts[0][1], int(parts[1][1])


@lru_cache(4096)  # parsing takes 0.3 ms, and all addresses are checked twice a second
def parse_target(address: str) -> DialTarget:
    """Parse "/ip4|ip6|dns|dns4|dns6/HOST/tcp/PORT/p2p/ID" for dialling. Raises ValueError."""
    parts = _split_multiaddr(address)
    names = [name for name, _ in parts]
    if names[1:] != ["tcp", "p2p"] or names[0] not in ("ip4", "ip6", "dns", "dns4", "dns6"):
        raise ValueError(f"{address!r} is not of the form /ip4/192.0.2.1/tcp/4001/p2p/ID")
    return DialTarget(key_of(ID.from_base58(parts[2][1])), parts[0][1], int(parts[1][1]))


def _split_multiaddr(address: str) -> list[tuple[str, str]]:
    """Return the (protocol, value) pairs of a multiaddr. Raises ValueError."""
    try:
        return [(str(protocol.name), str(value)) for protocol, value in Multiaddr(address).items()]
    except Exception as error:  # the library raises its own and a few others
        raise ValueError(f"{address!r} is not a multiaddr: {error}") from None


def peer_name(key: PublicKey) -> str:
    """Return the libp2p peer id of `key` as text, which is the part after /p2p/ in an address."""
    return str(ID(_ED25519_PREFIX + key).to_base58())


def key_of(peer_id: ID) -> PublicKey:
    """Return the Ed25519 key that a peer id contains. Raises ValueError for other kinds of id."""
    raw = peer_id.to_bytes()
    if len(raw) != len(_ED25519_PREFIX) + 32 or not raw.startswith(_ED25519_PREFIX):
        raise ValueError("the peer id is not that of an Ed25519 key")
    return PublicKey(raw[len(_ED25519_PREFIX) :])


@dataclass(frozen=True, slots=True)
class FlowMeter:
    """A link's measured speed and backlog."""

    waiting_bytes: int = 0  # sent, but not yet acknowledged by the other machine
    rate: int = 0  # the recent delivery rate in bytes a second; 0 if unknown
    rtt_s: float = 0.0  # the shortest round trip
    taken_bytes: int = 0  # the total that has reached the other machine
    packet_bytes: int = 0  # the total of all IP packets, in both directions


class RawStream(ReadWriteCloser):  # type: ignore[misc]  # libp2p is not type-checked
    """A TCP connection with libp2p's interface, whose reads are complete and whose close never waits."""

    def __init__(self, stream: trio.SocketStream) -> None:
        self._stream = stream
        self._buffer = bytearray()
        self.received = 0  # total bytes
        self.ended = False  # the other side has closed it
        self._arrived = trio.Event()
        self._full = False  # the last read filled its buffer, so more may be waiting
        self._pending_proposal = b""  # sent in front of the next write
        self._proposed_protocol = ""  # its confirmation is read before anything else
        self._rtt_s = _RTT_S_MAX
        self._sliding_deadline: tuple[trio.CancelScope, float, float] | None = None

    def be_patient(self, scope: trio.CancelScope, quiet_s: float, most_s: float) -> None:
        """Extend the scope's deadline to `quiet_s` after each arrival of data, but not beyond `most_s` from now."""
        self._sliding_deadline = scope, quiet_s, trio.current_time() + most_s

    def propose(self, protocol: str) -> None:
        """Propose a protocol without waiting. It is sent with the next write, and confirmed at the next read."""
        self._pending_proposal, self._proposed_protocol = propose(protocol), protocol

    async def read(self, n: int | None = None) -> bytes:
        """Read exactly n bytes. Raises ConnectionClosedError at the end, or if n is more than Noise ever needs."""
        if self._proposed_protocol:
            protocol, self._proposed_protocol = self._proposed_protocol, ""
            await agree(self, protocol)
        size = 1 if n is None else n
        if size > _NOISE_MESSAGE_BYTES:
            raise ConnectionClosedError(f"{size} bytes announced before the handshake")
        while len(self._buffer) < size:
            await self._receive()
        if n is None:
            size = len(self._buffer)
        chunk = bytes(memoryview(self._buffer)[:size])
        del self._buffer[:size]
        return chunk

    async def messages(self) -> list[bytes]:
        """Return all complete Noise messages received, still encrypted; at least one. Raises ConnectionClosedError."""
        messages: list[bytes] = []
        buffer = self._buffer
        while not messages:
            start = 0
            with memoryview(buffer) as view:
                while (first := start + _LENGTH_BYTES) <= len(view):
                    end = first + int.from_bytes(view[start:first], "big")
                    if end > len(view):
                        break
                    messages.append(bytes(view[first:end]))
                    start = end
            del buffer[:start]
            if not messages:
                await self._receive()
        return messages

    async def _receive(self) -> None:
        """Wait for more data, and add it to the buffer."""
        try:
            if self._full:
                await trio.lowlevel.checkpoint()
            elif self._stream.socket.fileno() >= 0:  # trio would wait forever on a closed socket
                await trio.lowlevel.wait_readable(self._stream.socket)
            size = _RECEIVE_BYTES[self._full]
            try:
                part = os.read(self._stream.socket.fileno(), size)
            except BlockingIOError:  # the last read got everything
                self._full = False
                return
        except (trio.BrokenResourceError, trio.ClosedResourceError, OSError) as error:
            self.ended = True
            raise ConnectionClosedError("connection lost") from error
        if not part:
            self.ended = True
            raise ConnectionClosedError("closed by the peer")
        self._full = len(part) == size
        self.received += len(part)
        if self._sliding_deadline is not None:
            scope, quiet_s, end_s = self._sliding_deadline
            scope.deadline = max(scope.deadline, min(trio.current_time() + quiet_s, end_s))
        self._arrived.set()
        self._arrived = trio.Event()
        self._buffer += part

    async def more_than(self, received: int) -> None:
        """Wait until more than `received` bytes have arrived in total. Another task must be reading."""
        while self.received <= received:
            await self._arrived.wait()

    async def write(self, data: bytes) -> None:
        """Send all of `data`. This waits only while the socket's buffer is full."""
        if self._pending_proposal:
            data, self._pending_proposal = self._pending_proposal + data, b""
        try:
            try:
                sent = os.write(self._stream.socket.fileno(), data)
            except BlockingIOError:
                sent = 0
            if sent < len(data):
                await self._stream.send_all(memoryview(data)[sent:])
        except (trio.BrokenResourceError, trio.ClosedResourceError, OSError) as error:
            self.ended = True
            raise ConnectionClosedError("connection lost") from error

    def flow(self) -> FlowMeter:
        """Return the connection's speed and backlog. All values are zero on systems other than Linux."""
        try:
            tcp_info = self._stream.socket.getsockopt(IPPROTO_TCP, _TCP_INFO, 208)
            waiting = int.from_bytes(ioctl(self._stream.socket.fileno(), _SIOCOUTQ, bytes(4)), sys.byteorder)
        except OSError:
            return FlowMeter()
        if len(tcp_info) < 168:
            return FlowMeter(waiting)
        (acknowledged,), (min_rtt_us,), (rate,) = (
            unpack_from(form, tcp_info, offset) for form, offset in _TCP_INFO_FIELDS
        )
        # the kernel forgets its minimum, and then measures our own queue
        self._rtt_s = min(self._rtt_s, min_rtt_us / 1e6)
        received, packets_out, packets_in = unpack_from("=QII", tcp_info, _RECEIVED_AT)
        # includes retransmissions
        sent = unpack_from("=Q", tcp_info, _SENT_AT)[0] if len(tcp_info) >= _SENT_AT + 8 else acknowledged
        headers = (packets_out + packets_in) * _HEADER_BYTES[self._stream.socket.family == AF_INET6]
        return FlowMeter(waiting, rate, self._rtt_s, acknowledged, sent + received + headers)

    def drop(self) -> None:
        """Close at once, waking any task that reads or writes."""
        self._stream.socket.close()

    async def close(self) -> None:
        """Close at once. This is `drop` under the name that libp2p calls."""
        self.drop()
        await trio.lowlevel.checkpoint()

    def own_host(self) -> str:
        """Return the local IP address of the connection, or an empty string if it is closed."""
        try:
            return str(self._stream.socket.getsockname()[0])
        except OSError:
            return ""

    def get_remote_address(self) -> tuple[str, int] | None:
        """Return the host and port of the other side, or None if it has disconnected."""
        try:
            name = self._stream.socket.getpeername()
        except OSError:
            return None
        return str(name[0]), int(name[1])


class GatedNoise(Noise):  # type: ignore[misc]
    """A Noise handshake that raises NotAllowedError for a key that `allowed` does not admit."""

    def __init__(self, key_pair: Any, allowed: Callable[[PublicKey], bool]) -> None:
        super().__init__(key_pair, create_noise_key_pair().private_key)
        self._admits = allowed

    async def secure_inbound(self, conn: Any) -> Any:
        """Answer a handshake. The peer's key becomes known, and is checked, with its third and last message."""
        return self._gate(await super().secure_inbound(conn))

    async def secure_outbound(self, conn: Any, peer_id: ID) -> Any:
        """Start a handshake with `peer_id`. Our key is shown only to a peer that has proved its own."""
        return self._gate(await super().secure_outbound(conn, peer_id))

    def _gate(self, session: Any) -> Any:
        """Return the session if its peer is admitted, and raise NotAllowedError otherwise."""
        peer = key_of(session.get_remote_peer())
        if not self._admits(peer):
            raise NotAllowedError(peer)
        return session


class FastLock:
    """A lock like trio's that does not yield to the event loop when it is free."""

    def __init__(self) -> None:
        self._lock = trio.Lock()

    async def __aenter__(self) -> None:
        try:
            self._lock.acquire_nowait()
        except trio.WouldBlock:
            await self._lock.acquire()

    async def __aexit__(self, *_error: object) -> None:
        self._lock.release()


class Secured:
    """A connection after its Noise handshake: it encrypts writes, and decrypts received messages in batches."""

    def __init__(self, raw: RawStream, session: Any) -> None:
        protocol = session.conn.noise_state.noise_protocol
        self._raw = raw
        self._encrypt: Callable[[None, bytes], bytes] = protocol.cipher_state_encrypt.encrypt_with_ad
        self._decrypt: Callable[[None, bytes], bytes] = protocol.cipher_state_decrypt.decrypt_with_ad
        self._buffered = b""

    async def read_some(self) -> bytes:
        """Return all unread decrypted bytes, at least one. Raises ConnectionClosedError or the cipher's errors."""
        while not self._buffered:
            self._buffered = b"".join([self._decrypt(None, message) for message in await self._raw.messages()])
        plaintext, self._buffered = self._buffered, b""
        return plaintext

    async def read(self, n: int) -> bytes:
        """Read between 1 and n decrypted bytes."""
        plaintext = await self.read_some()
        self._buffered = plaintext[n:]
        return plaintext[:n]

    async def write(self, data: bytes) -> None:
        """Encrypt and send all of `data`, waiting while the socket's buffer is full."""
        for start in range(0, len(data), MAX_PLAINTEXT_LENGTH):
            message = self._encrypt(None, data[start : start + MAX_PLAINTEXT_LENGTH])
            await self._raw.write(len(message).to_bytes(_LENGTH_BYTES, "big") + message)

    async def close(self) -> None:
        await self._raw.close()


class _Frames:
    """The source of frames for Yamux's read loop. Plain data frames go straight to their stream.

    The loop asks for headers here, and for bodies through `BoundedYamux._read_data_body`.
    """

    def __init__(self, muxer: "BoundedYamux", secured: Any) -> None:
        self._muxer = muxer
        self._secured = secured
        self._buffered = bytearray()
        self.write = secured.write
        self.close = secured.close

    async def read(self, n: int) -> bytes:
        """Return the next frame header that Yamux's read loop must handle itself."""
        assert n == _HEADER.size
        while self._deliver():
            self._buffered += await self._secured.read_some()
        return self._take(n)

    async def body(self, n: int) -> bytes:
        """Return the n bytes that follow the last header."""
        while len(self._buffered) < n:
            self._buffered += await self._secured.read_some()
        return self._take(n)

    def _take(self, n: int) -> bytes:
        """Remove the first n bytes from the buffer, and return them."""
        chunk = bytes(memoryview(self._buffered)[:n])
        del self._buffered[:n]
        return chunk

    def _deliver(self) -> bool:
        """Pass complete data frames to their streams. Return True if no other header is left in the buffer."""
        buffered, muxer, start = self._buffered, self._muxer, 0
        with memoryview(buffered) as view:
            while (first := start + _HEADER.size) <= len(view):
                _, kind, flags, stream_id, length = _HEADER.unpack_from(view, start)
                end = first + length
                if kind != TYPE_DATA or flags or end > len(view) or not muxer.bring(stream_id, view[first:end]):
                    break
                start = end
        del buffered[:start]
        return len(buffered) < _HEADER.size


class BoundedYamux(Yamux):  # type: ignore[misc]
    """A Yamux multiplexer whose read loop never waits for a write, and which buffers at most `unread_bytes_max`."""

    def __init__(
        self,
        secured: Any,
        peer_id: ID,
        *,
        is_initiator: bool,
        unread_bytes_max: int,
        before: Callable[[], Awaitable[None]] | None = None,
    ) -> None:
        self._frames = _Frames(self, secured)
        super().__init__(self._frames, peer_id, is_initiator=is_initiator)
        self._before = before  # reads what precedes the first frame
        self._unread_bytes_max = unread_bytes_max
        self._control: deque[bytes] = deque()
        self._control_waits = trio.Event()
        self.streams_lock = FastLock()
        self._write_lock = FastLock()

    def bring(self, stream_id: int, part: memoryview) -> bool:
        """Deliver bytes to a stream. Return False if there is no such stream, or the buffers are full."""
        buffer = self.stream_buffers.get(stream_id)
        if buffer is None or not self._has_room(len(part)):
            return False
        stream = self.streams[stream_id]
        buffer += part
        stream.recv_window = max(0, stream.recv_window - len(part))
        self.stream_events[stream_id].set()
        return True

    def _has_room(self, length: int) -> bool:
        return sum(map(len, self.stream_buffers.values())) + length <= self._unread_bytes_max

    async def send(self, stream: Any, part: bytes) -> None:
        """Send one data frame on a stream. `part` must fit both CHUNK_BYTES and the stream's window."""
        stream.send_window -= len(part)
        await self._write_frame(pack(YAMUX_HEADER_FORMAT, 0, TYPE_DATA, 0, stream.stream_id, len(part)) + part)

    async def start(self) -> None:
        """Process frames until the connection ends. Raises LostError if the peer does not agree to use Yamux."""
        if self._before is not None:
            await self._before()
        await super().start()

    async def _write_frame(self, data: bytes) -> None:
        """Write a data frame, or queue a control frame so that the read loop never waits for the socket."""
        if data[1] != TYPE_DATA:
            if len(self._control) >= _CONTROL_FRAMES_MAX:
                raise trio.BrokenResourceError("the peer asks for more answers than it takes")
            self._control.append(data)
            self._control_waits.set()
            await trio.lowlevel.checkpoint()
            return
        async with self._write_lock:
            if self._control:  # a stream's first frame must not come after its data
                data = b"".join((*self._control, data))
                self._control.clear()
            await self.secured_conn.write(data)

    async def _flush(self) -> None:
        """Write the queued control frames."""
        frames = b"".join(self._control)
        self._control.clear()
        await self.secured_conn.write(frames)

    async def _measure_rtt_loop(self) -> None:
        """Write control frames as they come. Yamux starts this beside its read loop; its pings are not needed."""
        try:
            while True:
                await self._control_waits.wait()
                self._control_waits = trio.Event()
                async with self._write_lock:
                    if self._control:
                        await self._flush()
        except ConnectionClosedError:
            return  # the read loop will notice it too

    async def _read_data_body(self, length: int) -> bytes:
        if not self._has_room(length):
            _log.warning("a peer sends beyond its window: %d bytes more", length)
            raise trio.TooSlowError  # the read loop closes the connection on this, and only on this
        with trio.fail_after(_BODY_S):
            return await self._frames.body(length)

    async def next_stream(self) -> Any | None:
        """Return the next stream that the peer opens, or None when the connection has ended."""
        try:
            return await self.accept_stream()
        except MuxedConnUnavailable:
            return None

    async def refuse(self, stream: Any) -> None:
        """Reset a stream and forget what the peer sent on it (libp2p would keep that for a minute)."""
        await stream.reset()
        unread = self.stream_buffers.get(stream.stream_id)
        if unread is not None:
            unread.clear()
            await self._finalize_stream(stream, fully_closed=True)

    async def ping(self) -> None:
        """Send a ping, so that the other side sends something if it is alive."""
        self._ping_id += 1
        await self._write_frame(pack(YAMUX_HEADER_FORMAT, 0, TYPE_PING, FLAG_SYN, 0, self._ping_id))


class Stream:
    """One Yamux stream, read and written by one task each. Both raise LostError when it ends."""

    def __init__(self, muxer: BoundedYamux, stream: Any) -> None:
        self.inner = stream
        self.inner.window_lock = FastLock()
        self._muxer = muxer
        self._unread: bytearray = muxer.stream_buffers.get(stream.stream_id, bytearray())
        self._window_bytes = 0

    def widen(self, window_bytes: int) -> None:
        """Let the peer send this much unread data from now on. Until this is called, Yamux's 256 KiB apply in total."""
        self._window_bytes = window_bytes

    async def read(self, n: int = 4 * CHUNK_BYTES) -> bytes:
        """Read 1 to n bytes. Bytes received before the connection closed can still be read."""
        inner, muxer = self.inner, self._muxer
        try:
            await self._grant()
        except _STREAM_ERRORS as error:
            if not self._unread:
                raise LostError("closed by the peer") from error
        while not self._unread:
            arrived = muxer.stream_events.get(inner.stream_id)
            if arrived is None or inner.recv_closed or inner.closed or inner.reset_received:
                raise LostError("closed by the peer")
            await arrived.wait()
            if muxer.stream_events.get(inner.stream_id) is arrived:
                muxer.stream_events[inner.stream_id] = trio.Event()
        chunk = bytes(memoryview(self._unread)[:n])
        del self._unread[:n]
        return chunk

    async def _grant(self) -> None:
        """Reopen the window once half of it is used. Granted plus unread bytes never exceed it."""
        missing = self._window_bytes - (self.inner.recv_window + len(self._unread))
        if self._window_bytes and missing >= self._window_bytes // 2:
            self.inner.recv_window += missing
            await self.inner.send_window_update(missing)

    async def write(self, chunk: bytes) -> None:
        """Send all of `chunk`, waiting without a time limit while the peer's window is closed."""
        wait_s = 0.001
        while chunk:
            if self.inner.closed or self.inner.send_closed:
                raise LostError("closed by the peer")
            if self.inner.send_window <= 0:
                await trio.sleep(wait_s)
                wait_s = min(2 * wait_s, 0.05)
                continue
            part = chunk[: min(self.inner.send_window, CHUNK_BYTES)]
            try:
                await self._muxer.send(self.inner, part)
            except _STREAM_ERRORS as error:
                raise LostError("closed by the peer") from error
            chunk = chunk[len(part) :]


class Identity:
    """A node's key in libp2p's form, and the handshakes that are made with it."""

    def __init__(self, seed: bytes, allowed: Callable[[PublicKey], bool]) -> None:
        key_pair = create_identity_from_seed(seed)
        self.public = PublicKey(key_pair.public_key.to_bytes())
        self._noise = GatedNoise(key_pair, allowed)

    @staticmethod
    async def greet(raw: RawStream, *others: str) -> str:
        """Let a new inbound connection choose NOISE or one of `others`, and return its choice. Raises LostError."""
        try:
            return await choose(RawConnection(raw, initiator=False), NOISE, *others)
        except Exception as error:  # as in `upgrade`
            if raw.ended:
                raise GoneError("it closed the connection during the handshake") from error
            raise LostError(f"the handshake failed: {type(error).__name__}") from error

    async def upgrade(
        self, raw: RawStream, expected: PublicKey | None, unread_bytes_max: int, *, greeted: bool = False
    ) -> tuple[PublicKey, BoundedYamux]:
        """Secure and multiplex a TCP connection, as the dialler of `expected` or, if that is None, as the acceptor.

        Raises NotAllowedError, and LostError for anything else that an unknown machine may do. A dialler learns that
        the peer agrees to Yamux only when the multiplexer starts. The caller sets the time limit and closes `raw`.
        `greeted` means that the other side has already chosen Noise.
        """
        dialled = expected is not None
        connection = RawConnection(raw, dialled)
        try:
            if expected is not None:
                raw.propose(NOISE)
                session = await self._noise.secure_outbound(connection, ID(_ED25519_PREFIX + expected))
                secured = Secured(raw, session)
                await secured.write(propose(YAMUX))
            else:
                if not greeted:
                    await choose(connection, NOISE)
                session = await self._noise.secure_inbound(connection)
                secured = Secured(raw, session)
        except NotAllowedError:
            raise
        except Exception as error:  # libp2p, and what it builds on, raise anything on bad bytes
            if raw.ended:
                raise GoneError("it closed the connection during the handshake") from error
            raise LostError(f"the handshake failed: {type(error).__name__}") from error

        async def multiplex() -> None:
            try:
                await (agree(secured, YAMUX) if dialled else choose(secured, YAMUX))
            except Exception as error:
                if raw.ended:
                    reason = "it closed the connection after the handshake: perhaps it has not seen our certificate yet"
                    raise TurnedAwayError(reason) from error
                raise LostError("it knows no Yamux") from error

        if not dialled:
            await multiplex()
        peer_id = session.get_remote_peer()
        muxer = BoundedYamux(
            secured,
            peer_id,
            is_initiator=dialled,
            unread_bytes_max=unread_bytes_max,
            before=multiplex if dialled else None,
        )
        return key_of(peer_id), muxer


async def read_question(raw: RawStream, size_max: int) -> bytes:
    """Read the length-prefixed question of a machine that wants to enrol. Raises LostError."""
    try:
        size = int.from_bytes(await raw.read(4), "big")
        if size > size_max:
            raise LostError(f"it asks a question of {size} bytes")
        question = b""
        while len(question) < size:
            question += await raw.read(min(CHUNK_BYTES, size - len(question)))
    except IOException as error:
        raise GoneError("it closed the connection in its question") from error
    return question


async def send_answer(raw: RawStream, answer: bytes) -> None:
    """Send a length-prefixed answer to a machine that wants to enrol. Raises LostError."""
    try:
        await raw.write(len(answer).to_bytes(4, "big") + answer)
    except IOException as error:
        raise GoneError("it did not wait for the answer") from error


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


async def agree(connection: Any, protocol: str, *others: str) -> str:
    """Read the answer to the proposal of `protocol`. If it is refused, propose the others in turn.

    Returns the protocol that the other side accepts. Raises LostError if there is none, and what `connection` raises.
    """
    answer = await _read_line(connection)
    if answer == _encode_line(MULTISELECT_PROTOCOL_ID):
        for candidate, next_candidate in pairwise((protocol, *others, "")):
            answer = await _read_line(connection)
            if answer == _encode_line(candidate):
                return candidate
            if answer != _encode_line("na") or not next_candidate:
                break
            await connection.write(_encode_line(next_candidate))
    raise LostError(f"it does not agree to {(protocol, *others)[-1]}")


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
