"""Real nodes, real links: what an officer, an agency and an attacker would see."""

import random
import struct
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
import trio
from trio.testing import MockClock

from keys.errors import BusyError, UsageError
from keys.signing import SigningKey
from ledger.entries.ledger import create
from protocol.acts import Certify, encode_act
from protocol.body import encode_address
from protocol.codec import Value
from protocol.entry import Place
from sim.machines.disk import MemoryStorage
from sim.machines.founding import found, key_of, sign_run
from tests.support.cluster import Cluster, Node, seizure, until

pytestmark = pytest.mark.live


@pytest.fixture(scope="module")
def four(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Four nodes, running and linked. Each test leaves them running, with equal ledgers."""
    cluster = Cluster.found(tmp_path_factory.mktemp("four"), nodes=4, officers=4)
    try:
        cluster.start()
        yield cluster
    finally:
        cluster.stop()


def hits(node: Node, words: str) -> list[Value]:
    """What `find` answers."""
    found = node.ask("find", words=words, limit=20)
    assert isinstance(found, dict)
    listed = found["hits"]
    assert isinstance(listed, list)
    return listed


@pytest.mark.medium
def test_what_is_written_on_one_of_six_nodes_is_found_on_all(tmp_path: Path) -> None:
    cluster = Cluster.found(tmp_path, nodes=6, officers=1)
    try:
        cluster.start()
        for turn in range(3):
            cluster.write(cluster.nodes[turn], cluster.officers[0], [seizure(1000 + turn)])
            word = f"word{(1000 + turn) * 104729 % 1000003}"
            for node in cluster.nodes:
                until(lambda node=node, word=word: bool(hits(node, word)), f"{node.name} finds")
    finally:
        cluster.stop()


@pytest.mark.medium
def test_both_sides_hold_everything_after_they_were_apart(four: Cluster) -> None:
    apart = four.nodes[3]
    apart.ask("links", up=False)
    until(lambda: apart.status()["peers"] == 0, "apart")
    four.write(apart, four.officers[0], [seizure(1), seizure(2)])
    four.write(four.nodes[0], four.officers[1], [seizure(3)])
    assert not four.converged()
    apart.ask("links", up=True)
    until(four.converged, "equal roots after healing")
    until(lambda: len({node.status()["entries"] for node in four.nodes}) == 1, "as many entries")
    assert apart.ask("unlink", agency="mia") == {"unlinked": ["mia"]}, "of which all these nodes are"
    until(lambda: apart.status()["peers"] == 0, "no links with that agency's nodes")
    with pytest.raises(UsageError, match="there is no agency 'mai'"):
        apart.ask("unlink", agency="mai")
    apart.ask("unlink", agency="mia", undo=True)
    until(lambda: apart.status()["peers"] == 3, "linked again")


@pytest.mark.crash
@pytest.mark.parametrize("kills", [1, pytest.param(8, marks=pytest.mark.medium)])
def test_kills_at_any_moment_lose_nothing_that_was_acknowledged(four: Cluster, kills: int) -> None:
    rng = random.Random(20)
    acknowledged: list[bytes] = []  # ids, appended only once the node has said that they are durable

    def keep_writing(victim: Node, officer: SigningKey, start: int) -> None:
        for number in range(start, start + 10_000):
            try:
                acknowledged.extend(four.write_ids(victim, officer, [seizure(number)] * rng.randint(1, 5)))
            except BusyError:
                return  # killed

    for turn in range(kills):
        victim, officer = four.nodes[turn % 4], four.officers[turn % 4]
        before = len(acknowledged)
        writer = threading.Thread(target=keep_writing, args=(victim, officer, turn * 10_000))
        writer.start()
        until(lambda before=before: len(acknowledged) > before + 5, "the writer is under way")
        time.sleep(rng.uniform(0.0, 0.25))
        victim.kill()
        writer.join()
        victim.start()
        four.ready(victim)
        for entry_id in acknowledged[before:][-20:]:  # what others acknowledged last may be on its way
            assert victim.ask("show", prefix=entry_id.hex()) is not None
        assert four.write_ids(victim, officer, [seizure(turn)])  # its next entry continues its chain
    until(four.converged, "equal roots")
    assert len(acknowledged) > 5 * kills
    for node in four.nodes:
        assert all(node.ask("show", prefix=entry_id.hex()) is not None for entry_id in acknowledged)
        assert node.status()["failure"] is None
        assert node.status()["forks"] == 0


@pytest.mark.medium
def test_sigterm_ends_a_node_cleanly(four: Cluster) -> None:
    four.write(four.nodes[0], four.officers[0], [seizure(1)])
    assert four.nodes[0].stop() == 0
    assert not four.nodes[0].home.socket_path.exists()
    four.start(four.nodes[:1])
    until(four.converged, "equal roots")


async def test_a_node_that_is_stopping_says_that_it_is_busy_so_that_the_writer_tries_again() -> None:
    from node.daemon.driver import Driver

    driver = object.__new__(Driver)
    driver.stopping = True
    with pytest.raises(BusyError, match="try again"):
        await driver.ask(lambda number: pytest.fail(f"request {number} was taken"))


@pytest.mark.medium
def test_garbage_on_the_port_leaves_the_node_serving(four: Cluster) -> None:
    import socket

    node = four.nodes[0]
    for junk in (b"\x00" * 1000, b"GET / HTTP/1.1\r\n\r\n", struct.pack(">I", 0xFFFFFFFF) + b"x" * 100):
        with socket.create_connection(("127.0.0.1", node.port), 5) as stream:
            stream.sendall(junk)
    four.write(node, four.officers[0], [seizure(5)])
    until(four.converged, "equal roots")


async def test_a_published_address_without_a_peer_id_is_dialled() -> None:
    """As another program may write it: the entry says whose it is."""
    from node.daemon.links.dialer import Dialler
    from node.transport.host import Up, open_transport

    network = "addresses"
    one, other = sorted((key_of(network, "node", number) for number in range(2)), key=lambda key: key.public)
    ledger = create(MemoryStorage(), found(network))
    root = key_of(network, "mia")
    acts = [("act", encode_act(Certify(key.public, "node", "n", "mia", "", ()))) for key in (one, other)]
    ledger.apply(ledger.commit([(sign_run(ledger.charter, root, Place(root.public, 0, None), acts, 1),)]))
    listen = ["/ip4/127.0.0.1/tcp/0"]
    async with (
        open_transport(seed=one.seed, listen=listen, allowed=lambda _: True) as a,
        open_transport(seed=other.seed, listen=listen, allowed=lambda _: True) as b,
    ):
        bare = b.addresses[0].partition("/p2p/")[0]
        body = [("address", encode_address([bare]))]
        ledger.apply(ledger.commit([(sign_run(ledger.charter, other, Place(other.public, 0, None), body, 1),)]))
        dialler = Dialler(one.public, ledger, (), {}, lambda _: True, lambda: False, random.Random(1))
        with trio.fail_after(60):
            async with trio.open_nursery() as nursery:
                nursery.start_soon(dialler.run, a)
                up = await a.events.receive()
                nursery.cancel_scope.cancel()
        assert isinstance(up, Up)
        assert up.peer == other.public


def test_the_greater_key_dials_when_the_smaller_has_not() -> None:
    """It may be the only one that reaches the other."""
    from types import SimpleNamespace

    from node.daemon.links.dialer import Dialler

    network = "turns"
    keys = sorted((key_of(network, "node", number) for number in range(2)), key=lambda key: key.public)
    ledger = create(MemoryStorage(), found(network))
    root = key_of(network, "mia")
    acts = [("act", encode_act(Certify(key.public, "node", "n", "mia", "", ()))) for key in keys]
    ledger.apply(ledger.commit([(sign_run(ledger.charter, root, Place(root.public, 0, None), acts, 1),)]))
    waits = []
    for key, port in zip(keys, (1, 2), strict=True):
        body = [("address", encode_address([f"/ip4/127.0.0.1/tcp/{port}"]))]
        ledger.apply(ledger.commit([(sign_run(ledger.charter, key, Place(key.public, 0, None), body, 1),)]))
    for key in keys:
        dialler = Dialler(key.public, ledger, (), {}, lambda _: True, lambda: False, random.Random(1))
        [wait_s] = dialler._addresses_to_dial(SimpleNamespace(addresses=("mine",))).values()  # type: ignore[arg-type]
        waits.append(wait_s)
    assert waits[0] == 0.0 < waits[1] < float("inf")


async def test_a_node_that_does_not_answer_keeps_no_other_waiting(autojump_clock: MockClock) -> None:
    from node.daemon.links.dialer import Dialler
    from node.daemon.support.signal import RepeatingEvent

    dialled: list[tuple[str, float]] = []

    class Silence:
        async def dial(self, address: str) -> None:
            dialled.append((address, trio.current_time() - start))
            await trio.sleep(15.0)

    dialler = object.__new__(Dialler)
    dialler.online, dialler._is_offline, dialler._rng = RepeatingEvent(), lambda: False, random.Random(1)
    addresses = {"silent": 0.0}
    dialler._addresses_to_dial = lambda _: addresses  # type: ignore[method-assign]
    start = trio.current_time()
    with trio.move_on_after(3.0):
        async with trio.open_nursery() as nursery:
            nursery.start_soon(dialler.run, Silence())
            await trio.sleep(0.2)
            addresses["other"] = 0.0
    assert [address for address, _ in dialled] == ["silent", "other"]
    assert dialled[1][1] < 1.0
