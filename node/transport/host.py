"""Keeps one connection ("link") to each peer, over TCP, Noise and Yamux, and reports messages and changes as events.

TransportLimits bounds each peer's cost. Every handshake, in either direction, asks `allowed` whether to admit the peer.

Two nodes may dial each other at once, or one may have lost the other without noticing. Then the node with the smaller
key decides which connection remains.
    dialled by                  the smaller-keyed node                  the other
    seen by the smaller-keyed   it has none, or it would not dial       taken, unless its own dial has got through
                                                                        or its own link still answers a ping
    seen by the other           taken, instead of what it had           the smaller one's answer says so
A dial that is overtaken by the peer's own connection succeeds through that connection. Each Up is followed by
exactly one Down, and a peer's next Up comes after it.
"""

import logging
from collections.abc import AsyncIterator, Callable, Collection, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field, replace
from typing import Protocol

import trio

from keys.errors import RemoteError
from keys.signing import PublicKey
from node.home.addresses import address_of
from node.system.proxy import ProxyServer
from node.transport.event import DialError, Down, Event, Got, KeyRefusedError, Refused, TransportLimits, Up
from node.transport.libp2p_patches.addresses import DialTarget, parse_target
from node.transport.libp2p_patches.errors import GoneError, LostError, NotAllowedError, TurnedAwayError
from node.transport.libp2p_patches.handshake import Identity
from node.transport.libp2p_patches.raw_stream import FlowMeter, RawStream, read_question, send_answer
from node.transport.listen import open_listeners, published_addresses
from node.transport.proxy_dialler import ProxyDialler
from node.transport.wire import REASON_CHARS_MAX, Inbox, Link, Wire
from protocol.visit import PROTOCOL as VISIT
from protocol.visit import QUESTION_BYTES_MAX

__all__ = ["DialError", "Down", "Event", "Got", "Refused", "Transport", "TransportLimits", "Up", "open_transport"]
_log = logging.getLogger("hamkor.transport")
_FLUSH_S = 0.5  # how long a closing link may take to send its queue
_VISIT_S = 60.0  # the time to send an invitation on a slow link
_SLOW_RTT_S = 0.3  # above this round trip, two simultaneous handshakes are expensive
_QUIET_FACTOR = 3  # the longest pause within a handshake, as a multiple of its timeout
_OVERTAKE_S = 3.0  # an address that is silent this long no longer delays the peer's other addresses
_EYEBALLS_S = 0.05  # before a second address of a host name is tried beside the first


class VisitHost(Protocol):
    """Answers visitors: machines without a certificate that ask to join (SPEC.md 19.3)."""

    def expects(self) -> bool:
        """Return whether a machine may connect to enrol now."""

    def answer(self, question: bytes, come_from: str) -> bytes:
        """Return the answer to a visitor, or empty bytes if it does not know the secret."""


@dataclass(eq=False, slots=True)
class _PendingDial:
    """The state of a dial in progress."""

    scope: trio.CancelScope = field(default_factory=trio.CancelScope)
    done: trio.Event = field(default_factory=trio.Event)
    patience: trio.CancelScope = field(default_factory=trio.CancelScope)  # the deadline of the caller who waits
    stream: trio.SocketStream | None = None  # once its address has answered
    connected: bool = False  # TCP is established, so the peer may know of it
    failure: Exception | None = None


class Transport:
    """Dials and accepts connections, sends messages, and reports through `events`. Create it with `open_transport`."""

    def __init__(
        self,
        identity: Identity,
        allowed: Callable[[PublicKey], bool],
        limits: TransportLimits,
        nursery: trio.Nursery,
        host: VisitHost | None = None,
        proxy: ProxyServer | None = None,
    ) -> None:
        self._dials_through = ProxyDialler(proxy) if proxy is not None else None
        self._identity = identity
        self._allowed = allowed
        self.is_offline: Callable[[], bool] = lambda: False
        self._limits = limits
        self._nursery = nursery
        self._host = host
        self._event_sender, self.events = trio.open_memory_channel[Event](limits.events_max)
        self._links: dict[PublicKey, Link] = {}
        self._dials: dict[PublicKey, _PendingDial] = {}
        self._arrivals: dict[PublicKey, Wire] = {}  # each peer's newest inbound connection that is not a link yet
        self._handshakes: dict[RawStream, None] = {}  # unauthenticated connections, oldest first
        self.public = identity.public
        self.addresses: tuple[str, ...] = ()  # for others to dial
        self.bound: tuple[str, ...] = ()  # where it listens, with the ports that were assigned
        self._closing = False

    def proxy_trouble(self) -> str:
        """Return why the last dial could not use the proxy at all, or "" if it could or there is no proxy."""
        return self._dials_through.trouble if self._dials_through is not None else ""

    def send(self, peer: PublicKey, message: bytes) -> bool:
        """Queue a message for a peer. Return False if it is not connected, or is too slow and has been dropped.

        Never waits. Raises ValueError for an empty message or one of more than message_bytes_max.
        """
        if not 0 < len(message) <= self._limits.message_bytes_max:
            raise ValueError(f"a message of {len(message)} bytes; from 1 to {self._limits.message_bytes_max} are sent")
        link = self._links.get(peer)
        if link is None or not link.told or link.reason:
            return False
        if link.outbox.size_bytes + len(message) > self._limits.queue_bytes_max:
            link.end(f"too slow: {link.outbox.size_bytes} bytes wait for it")
            return False
        link.outbox.put(message)
        return True

    def queued_bytes(self, peer: PublicKey) -> int:
        """Return the bytes queued for a peer, or 0 if it is not connected."""
        link = self._links.get(peer)
        return 0 if link is None or link.reason else link.outbox.size_bytes

    def flow(self, peer: PublicKey) -> FlowMeter:
        """Return the speed and backlog of the link to a peer, including our own queue."""
        link = self._links.get(peer)
        if link is None or link.reason:
            return FlowMeter()
        flow = link.wire.flow()
        return replace(flow, waiting_bytes=flow.waiting_bytes + link.outbox.size_bytes)

    def received_bytes(self, peer: PublicKey) -> int:
        """Return the total bytes received from a peer, including incomplete messages and framing."""
        link = self._links.get(peer)
        return 0 if link is None else link.wire.received_bytes

    def disconnect(self, peer: PublicKey, reason: str) -> None:
        """Close every connection to a peer, including those being set up. A Down event follows if it was up.

        Queued messages get a moment to leave, because the last one may say why the link ends.
        """
        if (link := self._links.get(peer)) is not None and not link.reason:
            if link.outbox.size_bytes:
                link.reason = (reason or "disconnected")[:REASON_CHARS_MAX]
                self._nursery.start_soon(self._hang_up, link)
            else:
                link.end(reason or "disconnected")
        if (wire := self._arrivals.get(peer)) is not None:
            wire.drop()
        if (dial := self._dials.get(peer)) is not None:
            dial.scope.cancel()

    def drop_links_at(self, hosts: Collection[str]) -> None:
        """Close the links that use local addresses which this machine has lost. TCP would not notice for minutes."""
        for link in list(self._links.values()):
            if link.wire.own_host in hosts:
                link.end("this machine has another address now")

    async def dial(self, address: str) -> None:
        """Connect to a node, and return once it is connected. Returns at once if it already is.

        `address` has the form "/ip4/192.0.2.1/tcp/4001/p2p/ID", or uses ip6, dns, dns4 or dns6. Raises DialError.
        """
        try:
            target = parse_target(address)
        except ValueError as error:
            raise DialError(str(error)) from None
        peer = target.peer
        if peer == self.public:
            raise DialError(f"{address} is this node's own address")
        dial = _PendingDial()
        try:
            await self._wait_turn(address, target, dial)
            await self._dial_if_needed(address, target, dial)
        finally:
            if dial.stream is not None and not dial.connected:
                dial.stream.socket.close()

    async def _wait_turn(self, address: str, target: DialTarget, dial: _PendingDial) -> None:
        """Wait until no other dial to the peer is running.

        A dial to a silent address is cancelled if this one answers.
        """
        while (other := self._dials.get(target.peer)) is not None:
            if dial.stream is not None and other.stream is None:
                other.scope.cancel()
            with trio.move_on_after(_OVERTAKE_S):
                await other.done.wait()
            if not other.done.is_set() and other.stream is None and dial.stream is None:
                try:
                    with trio.fail_after(self._limits.dial_timeout_s):
                        dial.stream = await self._connect(target)
                except (OSError, ValueError, trio.TooSlowError) as error:
                    raise DialError(f"cannot reach {address}: {_describe_error(error)}") from error

    async def _connect(self, target: DialTarget) -> trio.SocketStream:
        """Open a TCP connection, through the proxy if there is one. Raises OSError."""
        if self._dials_through is not None:
            return await self._dials_through.connect(target.host, target.port)
        return await trio.open_tcp_stream(target.host, target.port, happy_eyeballs_delay=_EYEBALLS_S)

    async def _dial_if_needed(self, address: str, target: DialTarget, dial: _PendingDial) -> None:
        """Dial unless the peer is already connected.

        Raises DialError if it is not allowed or too many links are open.
        """
        peer = target.peer
        if self._is_linked(peer):
            return
        if not self._allowed(peer):
            raise DialError(f"{address} is not dialled: no certificate held here reaches the key it names")
        if len(self._links) >= self._limits.peers_max:
            raise DialError(f"{address} is not dialled: {len(self._links)} links are open, the most allowed")
        await self._dial(address, target, dial)

    async def _dial(self, address: str, target: DialTarget, dial: _PendingDial) -> None:
        """Start the connection task, and wait until it has a link. Raises DialError with the cause if it fails."""
        if self._closing:  # the links have just ended, so peers redial at once
            raise DialError(f"{address} is not dialled: this node stops")
        self._dials[target.peer] = dial
        self._nursery.start_soon(self._outbound, address, target, dial)
        timeout_s = self._limits.dial_timeout_s
        try:
            with dial.patience:
                dial.patience.deadline = trio.current_time() + timeout_s
                await dial.done.wait()
        finally:
            in_time = dial.done.is_set()
            if not in_time:
                dial.scope.cancel()
        if self._is_linked(target.peer):
            return
        if dial.failure is not None:
            kind = KeyRefusedError if isinstance(dial.failure, TurnedAwayError) else DialError
            raise kind(f"cannot reach {address}: {_describe_error(dial.failure)}") from dial.failure
        if not in_time:
            raise DialError(f"cannot reach {address}: no answer within {timeout_s:g} s")
        raise DialError(f"{address}: the connection was dropped again at once")

    async def _outbound(self, address: str, target: DialTarget, dial: _PendingDial) -> None:
        """Make an outbound connection and run it until it ends. Failures are stored in `dial`, not raised."""
        try:
            with dial.scope:
                began_s = trio.current_time()
                dial.stream = dial.stream or await self._connect(target)
                raw = RawStream(dial.stream)
                raw.be_patient(dial.patience, self._limits.dial_timeout_s, self._limits.handshake_s_max)
                if trio.current_time() - began_s > _SLOW_RTT_S and target.peer < self.public:
                    await self._await_inbound_handshakes(raw)
                dial.connected = True
                try:
                    await self._run_connection(await self._upgrade(raw, target.peer, address), dial)
                finally:
                    raw.drop()
        except (OSError, RemoteError) as error:
            dial.failure = error
        except Exception as error:
            _log.exception("dialling %s failed", address)
            dial.failure = error
        finally:
            self._finish_dial(target.peer, dial)

    async def _await_inbound_handshakes(self, raw: RawStream) -> None:
        """Wait for inbound handshakes from the same host: one may be this very peer, and takes precedence."""
        host = (raw.get_remote_address() or ("", 0))[0]
        with trio.move_on_after(self._limits.dial_timeout_s):
            while any((other.get_remote_address() or ("?", 0))[0] == host for other in self._handshakes):
                await trio.sleep(_SLOW_RTT_S)

    def _finish_dial(self, peer: PublicKey, dial: _PendingDial) -> None:
        """Mark a dial as finished, so that it can no longer be cancelled."""
        if self._dials.get(peer) is dial:
            del self._dials[peer]
        dial.done.set()

    async def _inbound(self, stream: trio.SocketStream) -> None:
        """Handle an inbound connection from its handshake to its end. Errors are reported, not raised."""
        raw = RawStream(stream)
        host = (raw.get_remote_address() or ("", 0))[0]
        peer: PublicKey | None = None
        try:
            wire = await self._handshake(raw)
            if wire is not None:
                peer = wire.peer
                await self._run_connection(wire)
        except NotAllowedError as error:
            self._refuse(error.peer, str(error), host)
        except GoneError as error:
            _log.debug("a connection of %s was closed: %s", peer.hex()[:12] if peer else "?", error)
        except LostError as error:
            self._refuse(peer, str(error), host)
        except Exception:
            _log.exception("a connection from outside was closed")
        finally:
            raw.drop()

    async def _handshake(self, raw: RawStream) -> Wire | None:
        """Authenticate an inbound connection within the limits.

        Return None if it was a visitor, who has been answered, or if this node is offline.
        """
        host, port = raw.get_remote_address() or ("0.0.0.0", 0)  # noqa: S104  # it has already disconnected
        if len(self._handshakes) >= self._limits.strangers_max:
            oldest = next(iter(self._handshakes))
            del self._handshakes[oldest]
            oldest.drop()
        self._handshakes[raw] = None
        try:
            with trio.fail_after(self._limits.upgrade_timeout_s) as scope:
                raw.be_patient(scope, _QUIET_FACTOR * self._limits.upgrade_timeout_s, self._limits.handshake_s_max)
                expects = self._host is not None and self._host.expects()
                if await self._identity.greet(raw, *((VISIT,) if expects else ())) != VISIT:
                    if self.is_offline():  # after the handshake, the other side would think that its key is refused
                        return None
                    address = f"/{'ip6' if ':' in host else 'ip4'}/{host}/tcp/{port}"
                    return await self._upgrade(raw, None, address, greeted=True)
                question = await read_question(raw, QUESTION_BYTES_MAX)
            with trio.move_on_after(_VISIT_S):
                await send_answer(raw, self._host.answer(question, host) if self._host is not None else b"")
        except trio.TooSlowError:
            raise LostError("no handshake in time") from None
        finally:
            self._handshakes.pop(raw, None)
        return None

    async def _upgrade(
        self, raw: RawStream, expected: PublicKey | None, address: str, *, greeted: bool = False
    ) -> Wire:
        """Secure and multiplex a TCP connection. `expected` is the dialled peer, or None for an inbound connection."""
        peer, muxer = await self._identity.upgrade(raw, expected, self._limits.unread_bytes_max, greeted=greeted)
        return Wire(raw, muxer, peer, address, inbound=expected is None, window_bytes=self._limits.window_bytes)

    async def _run_connection(self, wire: Wire, dial: _PendingDial | None = None) -> None:
        """Make an authenticated connection the peer's link, and run it until it ends."""
        link: Link | None = None
        link_made = trio.Event()
        failure: RemoteError | None = GoneError("it closed the connection")
        try:
            async with trio.open_nursery() as nursery:
                nursery.start_soon(self._run_wire, wire, nursery.cancel_scope, link_made)
                try:
                    older, link = await (self._accept_link(wire) if wire.inbound else self._open_link(wire))
                    failure = None
                    link_made.set()
                    if dial is not None:
                        self._finish_dial(wire.peer, dial)
                    await self._run_link(link, older)
                except (LostError, NotAllowedError) as error:
                    failure = error
                nursery.cancel_scope.cancel()
        finally:
            if link is not None:
                link.end("connection lost")
                if not link.told:
                    self._forget(link)
        if failure is not None:
            raise wire.failure or failure
        if link is not None and link.told:
            await self._event_sender.send(Down(wire.peer, link.reason, wire.packet_bytes))
            self._forget(link)

    async def _run_wire(self, wire: Wire, scope: trio.CancelScope, link_made: trio.Event) -> None:
        """Run a connection's multiplexer, and cancel `scope` if it ends before a link was made."""
        await wire.run(self._limits.upgrade_timeout_s)
        if not link_made.is_set():  # otherwise the link's reader sees the end, after the remaining messages
            scope.cancel()

    async def _open_link(self, wire: Wire) -> tuple[Link | None, Link]:
        """Open the hamkor stream on an outbound connection. Return (the link that it replaces, the new link)."""
        stream = await wire.open()
        inbox = Inbox(stream, self._limits.message_bytes_max)
        if await inbox.next():
            raise LostError("its first message is not the empty one")
        return self._register(Link(wire, stream, inbox))

    async def _accept_link(self, wire: Wire) -> tuple[Link | None, Link]:
        """Accept the hamkor stream on an inbound connection. Return (the link that it replaces, the new link)."""
        if (older := self._arrivals.get(wire.peer)) is not None:
            older.drop()
        self._arrivals[wire.peer] = wire
        try:
            with trio.move_on_after(self._limits.upgrade_timeout_s) as timeout:
                wire.be_patient(timeout, _QUIET_FACTOR * self._limits.upgrade_timeout_s, self._limits.handshake_s_max)
                stream = await wire.accept()
            if timeout.cancelled_caught:
                raise LostError("it opened no hamkor stream in time")
            await self._decide(wire)
            link = Link(wire, stream, Inbox(stream, self._limits.message_bytes_max))
            link.outbox.put(b"")  # confirms that this connection is the link
            return self._register(link)
        finally:
            if self._arrivals.get(wire.peer) is wire:
                del self._arrivals[wire.peer]

    async def _decide(self, wire: Wire) -> None:
        """Return if this inbound connection should become the link, and raise LostError if not.

        See the module's table.
        """
        dial = self._dials.get(wire.peer)
        if dial is not None:
            if self.public < wire.peer and dial.connected:
                with trio.move_on_after(self._limits.probe_timeout_s):
                    await dial.done.wait()
            if not dial.done.is_set():
                dial.scope.cancel()
        link = self._links.get(wire.peer)
        if self.public < wire.peer and link is not None and not link.wire.inbound and not link.reason:
            if await link.wire.answers(self._limits.probe_timeout_s):
                raise GoneError("there is a link already")
            link.end("it no longer answers, and has connected again")

    def _register(self, link: Link) -> tuple[Link | None, Link]:
        """Make `link` the peer's link without yielding. Return (the previous link, now closed, and this one)."""
        peer = link.wire.peer
        if not self._allowed(peer):
            raise NotAllowedError(peer)
        older = self._links.get(peer)
        if older is not None:
            older.end("replaced by a newer connection")
        elif len(self._links) >= self._limits.peers_max:
            raise LostError(f"{self._limits.peers_max} links are open, the most allowed")
        self._links[peer] = link
        return older, link

    async def _hang_up(self, link: Link) -> None:
        """Give a link's queue a moment to drain, then close it."""
        with trio.move_on_after(_FLUSH_S):
            await link.outbox.empty()
        link.end(link.reason)

    def _forget(self, link: Link) -> None:
        if self._links.get(link.wire.peer) is link:
            del self._links[link.wire.peer]
        link.done.set()

    def _is_linked(self, peer: PublicKey) -> bool:
        link = self._links.get(peer)
        return link is not None and not link.reason

    async def _run_link(self, link: Link, older: Link | None) -> None:
        """Send the link's Up event after the previous link's Down, and carry messages until it ends."""
        with link.scope:
            async with trio.open_nursery() as nursery:
                nursery.start_soon(self._write, link)  # the peer gets our confirmation even if nobody reads events yet
                if older is not None:
                    await older.done.wait()
                link.told = True
                try:
                    await self._event_sender.send(Up(link.wire.peer, link.wire.inbound, link.wire.address))
                except trio.Cancelled:
                    link.told = False
                    raise
                await self._read(link)

    async def _write(self, link: Link) -> None:
        """Write the link's outgoing messages until its stream ends."""
        with suppress(LostError):  # the reader notices it too, after reading what is left
            await link.outbox.write_to(link.stream)

    async def _read(self, link: Link) -> None:
        """Report each incoming message as an event, until the link ends."""
        try:
            while True:
                message = await link.inbox.next()
                if message and not link.reason:  # a reason means that this side has closed it
                    event = Got(link.wire.peer, message)
                    try:
                        self._event_sender.send_nowait(event)
                    except trio.WouldBlock:
                        await self._event_sender.send(event)
        except LostError as error:
            link.end(str(error))

    def _refuse(self, peer: PublicKey | None, reason: str, host: str = "") -> None:
        """Report a refusal if the event queue has room: strangers must not be able to block the node by filling it."""
        with suppress(trio.WouldBlock, trio.BrokenResourceError):
            self._event_sender.send_nowait(Refused(peer, reason[:REASON_CHARS_MAX], host))

    async def _close(self) -> None:
        """Give queued messages a moment to leave, then drop everything."""
        self._closing = True
        with trio.CancelScope(shield=True), trio.move_on_after(_FLUSH_S):
            for link in list(self._links.values()):
                await link.outbox.empty()
        for link in self._links.values():
            link.end("this node stops")
        for wire in self._arrivals.values():
            wire.drop()
        self._nursery.cancel_scope.cancel()


@asynccontextmanager
async def open_transport(
    *,
    seed: bytes,
    listen: Sequence[str],
    announce: Sequence[str] = (),
    allowed: Callable[[PublicKey], bool],
    limits: TransportLimits | None = None,
    host: VisitHost | None = None,
    proxy: ProxyServer | None = None,
) -> AsyncIterator[Transport]:
    """Open a transport that listens until the block is left. Closing takes less than 2 s.

    `seed` is the 32-byte seed of the node's key. `listen` holds addresses such as "/ip4/127.0.0.1/tcp/0", where port 0
    takes any free port. `announce` holds the addresses to publish instead, for nodes behind 0.0.0.0 or a router; port 0
    there stands for the port listened on. `host` answers machines that want to enrol. With `proxy`, every dial goes
    through it. Raises UsageError for an invalid address, and BusyError for one in use.
    """
    async with trio.open_nursery() as nursery:
        transport = Transport(Identity(seed, allowed), allowed, limits or TransportLimits(), nursery, host, proxy)
        listeners = await open_listeners(listen)
        ports = [int(listener.socket.getsockname()[1]) for listener in listeners]
        transport.bound = tuple(address_of(*listener.socket.getsockname()[:2]) for listener in listeners)
        transport.addresses = published_addresses(transport.public, listen, announce, ports)
        if listeners:
            nursery.start_soon(trio.serve_listeners, transport._inbound, listeners)  # noqa: SLF001
        try:
            yield transport
        finally:
            await transport._close()  # noqa: SLF001


def _describe_error(error: BaseException) -> str:
    """Return a readable message for an exception, even if it is empty or a group."""
    if isinstance(error, BaseExceptionGroup):
        return _describe_error(error.exceptions[0])
    if isinstance(error, OSError):
        return error.strerror or (_describe_error(error.__cause__) if error.__cause__ else str(error))
    return str(error) or type(error).__name__
