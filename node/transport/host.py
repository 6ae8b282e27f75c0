"""Links to other nodes: one per peer, over TCP, Noise and Yamux. They carry messages and report who is up.

TransportLimits bounds each peer's cost. Every handshake, in either direction, asks `allowed` whether to admit the peer.

Which connection is the link, when two nodes dial each other at once or one of them has lost the other unnoticed:
the node with the smaller key decides.
    dialled by                  the smaller-keyed node                  the other
    seen by the smaller-keyed   it has none, or it would not dial       taken, unless its own dial has got through
                                                                        or its own link still answers a ping
    seen by the other           taken, instead of what it had           the smaller one's answer says so
A dial that is overtaken by the peer's own connection succeeds, by that one. Each Up is followed by exactly one
Down, and a peer's next Up comes after it.
"""

import logging
from collections.abc import AsyncIterator, Callable, Collection, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field, replace
from typing import Protocol

import trio

import node.transport.ecdsa  # noqa: F401  # before libp2p
from keys.errors import RemoteError
from keys.signing import PublicKey
from node.home.addresses import address_of
from node.transport.event import DialError, Down, Event, Got, Refused, TransportLimits, Up
from node.transport.libp2p_patches import (
    DialTarget,
    FlowMeter,
    GoneError,
    Identity,
    LostError,
    NotAllowedError,
    RawStream,
    hear_question,
    parse_target,
    tell_answer,
)
from node.transport.listen import open_listeners, published_addresses
from node.transport.wire import REASON_CHARS_MAX, Inbox, Link, Wire
from protocol.visit import PROTOCOL as VISIT
from protocol.visit import QUESTION_BYTES_MAX

__all__ = ["DialError", "Down", "Event", "Got", "Refused", "Transport", "TransportLimits", "Up", "open_transport"]
_log = logging.getLogger("hamkor.transport")
_FLUSH_S = 0.5  # how long a closing link may take to send its queue
_VISIT_S = 60.0  # an invitation on a slow link
_FAR_S = 0.3  # a round trip, from which on two handshakes at once are dear
_QUIET = 3  # times the time for a handshake may pass between two parts of it
_OVERTAKE_S = 3.0  # an address that is silent for so long no longer holds up the peer's other addresses
_EYEBALLS_S = 0.05  # before a second address of a host name is tried beside the first


class VisitHost(Protocol):
    """Answers visitors: machines without a certificate that ask to join (SPEC.md 19.3)."""

    def expects(self) -> bool:
        """Whether anybody may visit now."""

    def answer(self, question: bytes, come_from: str) -> bytes:
        """The answer to a visitor; empty if it does not know the secret."""


@dataclass(eq=False, slots=True)
class _Dial:
    """A dial under way."""

    scope: trio.CancelScope = field(default_factory=trio.CancelScope)
    done: trio.Event = field(default_factory=trio.Event)
    patience: trio.CancelScope = field(default_factory=trio.CancelScope)  # of who waits for it
    stream: trio.SocketStream | None = None  # once its address has answered
    connected: bool = False  # TCP is there: the peer may have heard of it
    failure: Exception | None = None


class Transport:
    """Made by open_transport."""

    def __init__(
        self,
        identity: Identity,
        allowed: Callable[[PublicKey], bool],
        limits: TransportLimits,
        nursery: trio.Nursery,
        host: VisitHost | None = None,
    ) -> None:
        self._identity = identity
        self._allowed = allowed
        self._limits = limits
        self._nursery = nursery
        self._host = host
        self._tell, self.events = trio.open_memory_channel[Event](limits.events_max)
        self._links: dict[PublicKey, Link] = {}
        self._dials: dict[PublicKey, _Dial] = {}
        self._arrivals: dict[PublicKey, Wire] = {}  # inbound, not yet a link: the newest of each peer
        self._strangers: dict[RawStream, None] = {}  # in order of arrival
        self.public = identity.public
        self.addresses: tuple[str, ...] = ()  # for others to dial
        self.bound: tuple[str, ...] = ()  # where it listens, with the ports that it got
        self._closing = False

    def send(self, peer: PublicKey, message: bytes) -> bool:
        """Queue a message for a peer; False when it is not up, or when it is too slow and therefore dropped.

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
        """The bytes queued for a peer; 0 if it is not linked."""
        link = self._links.get(peer)
        return 0 if link is None or link.reason else link.outbox.size_bytes

    def flow(self, peer: PublicKey) -> FlowMeter:
        """The speed and backlog of the link to a peer, including our own queue."""
        link = self._links.get(peer)
        if link is None or link.reason:
            return FlowMeter()
        flow = link.wire.flow()
        return replace(flow, waiting_bytes=flow.waiting_bytes + link.outbox.size_bytes)

    def received_bytes(self, peer: PublicKey) -> int:
        """The total bytes received on a peer's link, including partial messages and the link's own frames."""
        link = self._links.get(peer)
        return 0 if link is None else link.wire.received_bytes

    def disconnect(self, peer: PublicKey, reason: str) -> None:
        """Drop every connection of a peer, made or in the making. Its Down follows, if it was up.

        Queued messages get a moment to leave: the last one may say why the link ends.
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
        """End the links that use addresses which this machine has lost: TCP would not notice for minutes."""
        for link in list(self._links.values()):
            if link.wire.own_host in hosts:
                link.end("this machine has another address now")

    async def dial(self, address: str) -> None:
        """Connect to a node and return when its link is made; at once when it is up already.

        address: "/ip4/192.0.2.1/tcp/4001/p2p/ID", or with ip6, dns, dns4, dns6. Raises DialError.
        """
        try:
            target = parse_target(address)
        except ValueError as error:
            raise DialError(str(error)) from None
        peer = target.peer
        if peer == self.public:
            raise DialError(f"{address} is this node's own address")
        dial = _Dial()
        try:
            await self._wait_turn(address, target, dial)
            await self._dial_if_needed(address, target, dial)
        finally:
            if dial.stream is not None and not dial.connected:
                dial.stream.socket.close()

    async def _wait_turn(self, address: str, target: DialTarget, dial: _Dial) -> None:
        """Wait until no other dial to the peer is under way. One to a silent address ends when this address answers."""
        while (other := self._dials.get(target.peer)) is not None:
            if dial.stream is not None and other.stream is None:
                other.scope.cancel()
            with trio.move_on_after(_OVERTAKE_S):
                await other.done.wait()
            if not other.done.is_set() and other.stream is None and dial.stream is None:
                try:
                    with trio.fail_after(self._limits.dial_timeout_s):
                        dial.stream = await _connect(target)
                except (OSError, ValueError, trio.TooSlowError) as error:
                    raise DialError(f"cannot reach {address}: {_text(error)}") from error

    async def _dial_if_needed(self, address: str, target: DialTarget, dial: _Dial) -> None:
        peer = target.peer
        if self._is_linked(peer):
            return
        if not self._allowed(peer):
            self._refuse(peer, "not certified")
            raise DialError(f"{address} is not dialled: no certificate held here reaches the key it names")
        if len(self._links) >= self._limits.peers_max:
            raise DialError(f"{address} is not dialled: {len(self._links)} links are open, the most allowed")
        await self._dial(address, target, dial)

    async def _dial(self, address: str, target: DialTarget, dial: _Dial) -> None:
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
            raise DialError(f"cannot reach {address}: {_text(dial.failure)}") from dial.failure
        if not in_time:
            raise DialError(f"cannot reach {address}: no answer within {timeout_s:g} s")
        raise DialError(f"{address}: the connection was dropped again at once")

    async def _outbound(self, address: str, target: DialTarget, dial: _Dial) -> None:
        """Make a connection and live on it. Settles `dial`, raises nothing."""
        try:
            with dial.scope:
                began_s = trio.current_time()
                dial.stream = dial.stream or await _connect(target)
                raw = RawStream(dial.stream)
                raw.be_patient(dial.patience, self._limits.dial_timeout_s, self._limits.handshake_s_max)
                if trio.current_time() - began_s > _FAR_S and target.peer < self.public:
                    await self._let_come(raw)
                dial.connected = True
                try:
                    await self._live(await self._upgrade(raw, target.peer, address), dial)
                finally:
                    raw.drop()
        except (OSError, RemoteError) as error:
            dial.failure = error
        except Exception as error:
            _log.exception("dialling %s failed", address)
            dial.failure = error
        finally:
            self._settle(target.peer, dial)

    async def _let_come(self, raw: RawStream) -> None:
        """Wait for inbound handshakes from the same host: one may be this very peer, and takes precedence."""
        host = (raw.get_remote_address() or ("", 0))[0]
        with trio.move_on_after(self._limits.dial_timeout_s):
            while any((other.get_remote_address() or ("?", 0))[0] == host for other in self._strangers):
                await trio.sleep(_FAR_S)

    def _settle(self, peer: PublicKey, dial: _Dial) -> None:
        """Mark a dial as finished, so that it can no longer be cancelled."""
        if self._dials.get(peer) is dial:
            del self._dials[peer]
        dial.done.set()

    async def _inbound(self, stream: trio.SocketStream) -> None:
        """Whatever becomes of a connection from outside. Raises nothing."""
        raw = RawStream(stream)
        host = (raw.get_remote_address() or ("", 0))[0]
        peer: PublicKey | None = None
        try:
            wire = await self._meet(raw)
            if wire is not None:
                peer = wire.peer
                await self._live(wire)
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

    async def _meet(self, raw: RawStream) -> Wire | None:
        """A stranger's handshake, within its time and its number; None: it was a visitor, and is answered."""
        host, port = raw.get_remote_address() or ("0.0.0.0", 0)  # noqa: S104  # it is gone already
        if len(self._strangers) >= self._limits.strangers_max:
            oldest = next(iter(self._strangers))
            del self._strangers[oldest]
            oldest.drop()
        self._strangers[raw] = None
        try:
            with trio.fail_after(self._limits.upgrade_timeout_s) as scope:
                raw.be_patient(scope, _QUIET * self._limits.upgrade_timeout_s, self._limits.handshake_s_max)
                expects = self._host is not None and self._host.expects()
                if await self._identity.greet(raw, *((VISIT,) if expects else ())) != VISIT:
                    address = f"/{'ip6' if ':' in host else 'ip4'}/{host}/tcp/{port}"
                    return await self._upgrade(raw, None, address, greeted=True)
                question = await hear_question(raw, QUESTION_BYTES_MAX)
            with trio.move_on_after(_VISIT_S):
                await tell_answer(raw, self._host.answer(question, host) if self._host is not None else b"")
        except trio.TooSlowError:
            raise LostError("no handshake in time") from None
        finally:
            self._strangers.pop(raw, None)
        return None

    async def _upgrade(
        self, raw: RawStream, expected: PublicKey | None, address: str, *, greeted: bool = False
    ) -> Wire:
        peer, muxer = await self._identity.upgrade(raw, expected, self._limits.unread_bytes_max, greeted=greeted)
        return Wire(raw, muxer, peer, address, inbound=expected is None, window_bytes=self._limits.window_bytes)

    async def _live(self, wire: Wire, dial: _Dial | None = None) -> None:
        """The life of a connection, its link's Up and Down included. Raises if it never became the link."""
        link: Link | None = None
        link_made = trio.Event()
        failure: RemoteError | None = GoneError("it closed the connection")
        try:
            async with trio.open_nursery() as nursery:
                nursery.start_soon(self._run_wire, wire, nursery.cancel_scope, link_made)
                try:
                    older, link = await (self._take(wire) if wire.inbound else self._open(wire))
                    failure = None
                    link_made.set()
                    if dial is not None:
                        self._settle(wire.peer, dial)
                    await self._carry(link, older)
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
            await self._tell.send(Down(wire.peer, link.reason, wire.packet_bytes))
            self._forget(link)

    async def _run_wire(self, wire: Wire, scope: trio.CancelScope, link_made: trio.Event) -> None:
        await wire.run(self._limits.upgrade_timeout_s)
        if not link_made.is_set():  # else the link's reader finds the end, after what came before it
            scope.cancel()

    async def _open(self, wire: Wire) -> tuple[Link | None, Link]:
        stream = await wire.open()
        inbox = Inbox(stream, self._limits.message_bytes_max)
        if await inbox.next():
            raise LostError("its first message is not the empty one")
        return self._register(Link(wire, stream, inbox))

    async def _take(self, wire: Wire) -> tuple[Link | None, Link]:
        if (older := self._arrivals.get(wire.peer)) is not None:
            older.drop()
        self._arrivals[wire.peer] = wire
        try:
            with trio.move_on_after(self._limits.upgrade_timeout_s) as timeout:
                wire.be_patient(timeout, _QUIET * self._limits.upgrade_timeout_s, self._limits.handshake_s_max)
                stream = await wire.accept()
            if timeout.cancelled_caught:
                raise LostError("it opened no hamkor stream in time")
            await self._decide(wire)
            link = Link(wire, stream, Inbox(stream, self._limits.message_bytes_max))
            link.outbox.put(b"")  # the word that this is the link
            return self._register(link)
        finally:
            if self._arrivals.get(wire.peer) is wire:
                del self._arrivals[wire.peer]

    async def _decide(self, wire: Wire) -> None:
        """Return when this inbound connection is to be the link; raise LostError when not. See the table above."""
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
            link.end("it no longer answers, and has connected anew")

    def _register(self, link: Link) -> tuple[Link | None, Link]:
        """Make it the peer's link, from here on without a pause. Also returns the one before it, ended."""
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

    async def _carry(self, link: Link, older: Link | None) -> None:
        """Tell its Up, after the Down of the link before, and carry messages until it ends."""
        with link.scope:
            async with trio.open_nursery() as nursery:
                nursery.start_soon(self._write, link)  # the peer has our word even if nobody here listens yet
                if older is not None:
                    await older.done.wait()
                link.told = True
                try:
                    await self._tell.send(Up(link.wire.peer, link.wire.inbound, link.wire.address, link.wire.version))
                except trio.Cancelled:
                    link.told = False
                    raise
                await self._read(link)

    async def _write(self, link: Link) -> None:
        with suppress(LostError):  # the reader finds the same, and has things to read first
            await link.outbox.write_to(link.stream)

    async def _read(self, link: Link) -> None:
        try:
            while True:
                message = await link.inbox.next()
                if message and not link.reason:  # else this side has ended it
                    got = Got(link.wire.peer, message)
                    try:
                        self._tell.send_nowait(got)
                    except trio.WouldBlock:
                        await self._tell.send(got)
        except LostError as error:
            link.end(str(error))

    def _refuse(self, peer: PublicKey | None, reason: str, host: str = "") -> None:
        """Report a refusal if the event queue has room: strangers must not be able to block the node by filling it."""
        with suppress(trio.WouldBlock, trio.BrokenResourceError):
            self._tell.send_nowait(Refused(peer, reason[:REASON_CHARS_MAX], host))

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
) -> AsyncIterator[Transport]:
    """A transport that listens until the block is left, which takes less than 2 s.

    seed: the node key's, 32 bytes. listen: "/ip4/127.0.0.1/tcp/0" and the like; port 0 takes any that is free.
    announce: the addresses to publish instead, for nodes behind 0.0.0.0 or a router; port 0 stands for the one
    listened on. host: who answers visitors. Raises UsageError (an address is wrong) or BusyError (it is taken).
    """
    async with trio.open_nursery() as nursery:
        transport = Transport(Identity(seed, allowed), allowed, limits or TransportLimits(), nursery, host)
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


async def _connect(target: DialTarget) -> trio.SocketStream:
    return await trio.open_tcp_stream(target.host, target.port, happy_eyeballs_delay=_EYEBALLS_S)


def _text(error: BaseException) -> str:
    """A readable message for an exception that may be empty or a group."""
    if isinstance(error, BaseExceptionGroup):
        return _text(error.exceptions[0])
    if isinstance(error, OSError):
        return error.strerror or (_text(error.__cause__) if error.__cause__ else str(error))
    return str(error) or type(error).__name__
