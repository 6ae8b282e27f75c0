"""`handshake.json`: the transport, on the loopback, beside a peer that says each word of the handshake by hand."""

from collections.abc import AsyncIterator, Container, Sequence
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from random import Random
from string import ascii_letters
from types import SimpleNamespace
from typing import Any

import pytest
import trio
from libp2p import create_identity_from_seed
from libp2p.network.connection.raw_connection import RawConnection

from keys.signing import PublicKey, SigningKey
from ledger.entries.ledger import create
from ledger.search.sqlite.projection import Projection
from node.daemon.driver import Driver
from node.daemon.signing.node_writer import submitted
from node.engine.events import PeerUp
from node.home.addresses import whole_address
from node.home.layout import create_home
from node.home.settings import Settings
from node.transport.host import DialError, Transport, TransportLimits, Up, open_transport
from node.transport.libp2p_patches.addresses import parse_target, peer_id_of
from node.transport.libp2p_patches.errors import LostError
from node.transport.libp2p_patches.noise import GatedNoise, Secured
from node.transport.libp2p_patches.raw_stream import FlowMeter, RawStream
from node.transport.libp2p_patches.yamux import BoundedYamux, Stream
from sim.machines.disk import MemoryStorage
from tests.conformance.bundles import CHARTER_FILE, Case, name_of, runs_in, valid
from tests.vectors.fixtures.ledger import signer

NODE = signer("N")
SMALLER, GREATER = (pick(map(signer, ascii_letters), key=lambda key: key.public) for pick in (min, max))
SELECT, EMPTY = "/multistream/1.0.0", bytes(4)
USUAL = [["/noise"], ["/yamux/1.0.0"], ["/hamkor/2"]]


def cases(kind: str) -> Any:
    return pytest.mark.parametrize("case", [case for case in valid("handshake") if case["is"] == kind], ids=name_of)


async def say(connection: Any, line: str) -> None:
    await connection.write(bytes([len(line) + 1]) + line.encode() + b"\n")


async def exactly(connection: Any, size: int) -> bytes:
    read = b""
    while len(read) < size:
        read += await connection.read(size - len(read))
    return read


async def hear(connection: Any) -> str:
    return (await exactly(connection, (await exactly(connection, 1))[0])).decode().removesuffix("\n")


class Connection:
    """The peer's side. heard: what N said of security, of the multiplexer and of the stream."""

    stream: Stream

    def __init__(self, key: SigningKey, tcp: trio.SocketStream, nursery: trio.Nursery) -> None:
        self.heard: list[list[str]] = []
        self.raw, self._nursery = RawStream(tcp), nursery
        self._noise = GatedNoise(create_identity_from_seed(key.seed), lambda _: True)

    async def dial(self, offers: Sequence[Sequence[str]]) -> None:
        await self._offer(self.raw, offers[0])
        node = peer_id_of(NODE.public)
        self._secured = Secured(self.raw, await self._noise.secure_outbound(RawConnection(self.raw, True), node))
        await self._offer(self._secured, offers[1])
        muxer = self._multiplex(dialled=True)
        self.stream = Stream(muxer, await muxer.open_stream())
        await self._offer(self.stream, offers[2])

    async def accept(self, takes: Container[str]) -> None:
        await self._take(self.raw, USUAL[0])
        self._secured = Secured(self.raw, await self._noise.secure_inbound(RawConnection(self.raw, False)))
        await self._take(self._secured, USUAL[1])
        muxer = self._multiplex(dialled=False)
        self.stream = Stream(muxer, await muxer.next_stream())
        await self._take(self.stream, takes)

    def fall_silent(self) -> None:
        self._muxer.secured_conn.write = lambda _: trio.lowlevel.checkpoint()

    async def rest(self) -> bytes:
        """What comes on the stream until N closes the connection."""
        read = b""
        with suppress(LostError):
            while True:
                read += await self.stream.read()
        return read

    def _multiplex(self, *, dialled: bool) -> BoundedYamux:
        node = peer_id_of(NODE.public)
        self._muxer = BoundedYamux(self._secured, node, is_initiator=dialled, unread_bytes_max=1 << 20)
        self._nursery.start_soon(self._muxer.start)
        return self._muxer

    async def _offer(self, connection: Any, protocols: Sequence[str]) -> None:
        await self._begin(connection)
        for protocol in protocols:
            await say(connection, protocol)
            self.heard[-1].append(await hear(connection))

    async def _take(self, connection: Any, protocols: Container[str]) -> None:
        await self._begin(connection)
        while True:
            self.heard[-1].append(offer := await hear(connection))
            await say(connection, offer if offer in protocols else "na")
            if offer in protocols:
                return

    async def _begin(self, connection: Any) -> None:
        self.heard.append([])
        await say(connection, SELECT)
        assert await hear(connection) == SELECT


class Peer:
    """Makes connections with N, in either direction."""

    def __init__(self, key: SigningKey, node: Transport, nursery: trio.Nursery) -> None:
        self.key, self.node, self._nursery = key, node, nursery
        self.made: list[Connection] = []

    async def dials(self, offers: Sequence[Sequence[str]] = USUAL) -> Connection:
        target = parse_target(self.node.addresses[0])
        self.made.append(Connection(self.key, await trio.open_tcp_stream(target.host, target.port), self._nursery))
        await self.made[-1].dial(offers)
        return self.made[-1]

    async def is_dialled(self, takes: Container[str] = USUAL[2]) -> Connection:
        async def dial(port: int) -> None:
            with suppress(DialError):
                await self.node.dial(whole_address(f"/ip4/127.0.0.1/tcp/{port}", self.key.public))

        [listener] = await trio.open_tcp_listeners(0, host="127.0.0.1")
        async with listener:
            self._nursery.start_soon(dial, listener.socket.getsockname()[1])
            self.made.append(Connection(self.key, await listener.accept(), self._nursery))
        with suppress(LostError):
            await self.made[-1].accept(takes)
        return self.made[-1]

    async def is_up(self) -> None:
        while not isinstance(await self.node.events.receive(), Up):
            continue

    async def gets_messages(self, connection: Connection) -> bool:
        while not self.node.send(self.key.public, b"!"):
            await self.node.events.receive()
        return await exactly(connection.stream, 5) == b"\0\0\0\1!"


@asynccontextmanager
async def meeting(key: SigningKey = GREATER, probe_s: float = 20) -> AsyncIterator[Peer]:
    listen, limits = ["/ip4/127.0.0.1/tcp/0"], TransportLimits(probe_timeout_s=probe_s)
    with trio.fail_after(10):
        async with (
            open_transport(seed=NODE.seed, listen=listen, allowed=lambda _: True, limits=limits) as node,
            trio.open_nursery() as nursery,
        ):
            peer = Peer(key, node, nursery)
            try:
                yield peer
            finally:
                for connection in peer.made:
                    connection.raw.drop()
                nursery.cancel_scope.cancel()


@cases("accept")
async def test_what_a_node_accepts(case: Case) -> None:
    async with meeting() as peer:
        connection = await peer.dials(case["offers"])
        assert connection.heard == case["answers"]
        assert (await exactly(connection.stream, 4)).hex() == case["first"]
        assert await peer.gets_messages(connection)


@cases("dial")
async def test_what_a_dialler_offers(case: Case) -> None:
    async with meeting() as peer:
        connection = await peer.is_dialled(case["takes"])
        assert connection.heard == case["offers"]
        await connection.stream.write(bytes.fromhex(case["first"]))
        if case["links"]:
            assert await peer.gets_messages(connection)
        else:
            with trio.move_on_after(0.05):
                await peer.is_up()
                raise AssertionError("it is linked")


@cases("second")
async def test_which_connection_is_the_link(case: Case) -> None:
    assert SMALLER.public < NODE.public < GREATER.public
    probe_s = 0.05 if case["state"] in ("silent", "stalled") else 20
    async with meeting(GREATER if case["smaller"] == "N" else SMALLER, probe_s) as peer:
        if case["dialler"] == "peer":
            first = await peer.dials()
            assert await exactly(first.stream, 4) == EMPTY
        else:
            first = await peer.is_dialled()
        if case["state"] in ("answers", "silent"):
            await first.stream.write(EMPTY)
            await peer.is_up()
        if case["state"] == "silent":
            first.fall_silent()
        second = await peer.dials()
        if case["state"] == "late":
            await trio.sleep(0.02)
            with suppress(LostError):
                await first.stream.write(EMPTY)
        link, other = first, second
        with suppress(LostError):
            assert await exactly(second.stream, 4) == EMPTY
            link, other = second, first
        assert ("first" if link is first else "second") == case["link"]
        assert await other.rest() == b""
        assert await peer.gets_messages(link)


@cases("key")
async def test_who_is_let_in(case: Case, tmp_path: Path) -> None:
    home, key, ended = create_home(tmp_path / "home", CHARTER_FILE, Settings()), bytes.fromhex(case["key"]), []
    driver = Driver(home, create(MemoryStorage(), CHARTER_FILE), Projection(home.search_path), NODE, Random(0))
    driver.transport = SimpleNamespace(  # type: ignore[assignment]
        disconnect=lambda peer, _: ended.append(peer), send=lambda *_: False, flow=lambda _: FlowMeter()
    )
    async with trio.open_nursery() as nursery:
        nursery.start_soon(driver.commits)
        nursery.start_soon(driver.timers)
        for count, run in enumerate(runs_in(case)):
            if count == case["linked_at"]:
                driver.feed(PeerUp(PublicKey(key), True))
            await driver.ask(lambda request, run=run: submitted(run, request))  # type: ignore[misc]
        nursery.cancel_scope.cancel()
    assert driver.allowed(PublicKey(key)) == case["links"]
    assert (key in ended) == (case["linked_at"] is not None and not case["links"])


@cases("address")
def test_where_an_address_leads(case: Case) -> None:
    key, found = PublicKey(bytes.fromhex(case["key"])), None
    with suppress(ValueError):
        target = parse_target(whole_address(case["address"], key))
        found = [target.host, target.port] if target.peer == key else []
    assert found == case["dials"]
