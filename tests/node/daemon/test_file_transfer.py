"""Queues that somebody fills: chunks asked for without end, a disk that takes nothing, many who follow the node."""

import os
from collections import Counter, deque
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from hashlib import sha256
from pathlib import Path
from random import Random
from types import SimpleNamespace

import pytest
import trio
from trio.testing import wait_all_tasks_blocked

from keys.errors import LocalError
from keys.signing import PublicKey
from node.daemon.files.chunk_server import ChunkServer
from node.daemon.files.replication import FileCopies
from node.daemon.files.transfer import FileTraffic
from node.daemon.support.signal import RepeatingEvent
from node.engine.events import ChunkAsked, ChunkBrought
from node.engine.flow import SendAllowance
from node.files.store import UNDER_WAY_MAX, FileStore
from protocol.limits import CHUNK_BYTES_MAX
from protocol.message import Chunk, Get, Piece, decode_message, read_message

PEERS = [PublicKey(bytes([number]) * 32) for number in range(3)]
KIB = 1024


@pytest.fixture(autouse=True)
def quick_disk(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "fsync", lambda _: None)


class Mail:
    """Links that keep what is sent, until it is taken."""

    def __init__(self) -> None:
        self.sent: dict[PublicKey, deque[bytes]] = {peer: deque() for peer in PEERS}
        self.up = set(PEERS)

    def linked(self) -> list[PublicKey]:
        return sorted(self.up)

    def send(self, peer: PublicKey, message: bytes) -> bool:
        if peer in self.up:
            self.sent[peer].append(message)
        return peer in self.up

    def queued_bytes(self, peer: PublicKey) -> int:
        return sum(map(len, self.sent[peer])) if peer in self.up else 0

    def received_bytes(self, _peer: PublicKey) -> int:
        return 0


@asynccontextmanager
async def running(store: FileStore) -> AsyncIterator[tuple[FileTraffic, Mail]]:
    mail = Mail()

    def allow(peer: PublicKey) -> SendAllowance:
        return SendAllowance(CHUNK_BYTES_MAX * (mail.queued_bytes(peer) < CHUNK_BYTES_MAX), 5)

    traffic = FileTraffic(store, mail, Random(16), allow)
    async with trio.open_nursery() as nursery:
        nursery.start_soon(traffic.carry)
        nursery.start_soon(traffic.save)
        with trio.fail_after(60):
            yield traffic, mail
        nursery.cancel_scope.cancel()


def small_file(store: FileStore, count: int, size: int = 100) -> tuple[bytes, list[bytes]]:
    chunks = [b"%d " % at + bytes(size) for at in range(count)]
    return store.save(b"".join(store.save(chunk) for chunk in chunks)), [sha256(chunk).digest() for chunk in chunks]


@pytest.mark.medium
async def test_a_peer_that_asks_without_end_and_takes_nothing_costs_little(tmp_path: Path) -> None:
    store = FileStore(tmp_path)
    _, known = small_file(store, 200, 200 * KIB)
    async with running(store) as (traffic, mail):
        for _ in range(100):
            for one in known:
                traffic.asked(ChunkAsked(PEERS[0], one))
        traffic.asked(ChunkAsked(PEERS[1], known[0]))
        while not mail.sent[PEERS[1]]:
            await trio.sleep(0.001)  # the others are served meanwhile
        await trio.sleep(0.05)
        assert mail.queued_bytes(PEERS[0]) < 512 * KIB
        answers = []
        while len(answers) < 60:  # it takes them after all: they come in the order in which it asked
            if mail.sent[PEERS[0]]:
                answers.append(decode_message(mail.sent[PEERS[0]].popleft()))
            await trio.sleep(0.001)
        assert [answer.hash for answer in answers if isinstance(answer, Chunk)] == known[:60]


async def test_a_link_that_is_lost_while_another_peer_is_served_ends_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    store = FileStore(tmp_path)
    _, known = small_file(store, 1)
    read = store.read
    async with running(store) as (traffic, mail):

        def losing(one: bytes) -> bytes | None:
            trio.from_thread.run_sync(traffic.lost, PEERS[1])
            return read(one)

        monkeypatch.setattr(store, "read", losing)
        for peer in PEERS:
            traffic.asked(ChunkAsked(peer, known[0]))
        while not (mail.sent[PEERS[0]] and mail.sent[PEERS[2]]):
            await trio.sleep(0.001)
        assert not mail.sent[PEERS[1]]


async def test_a_chunk_goes_on_where_a_cut_came(tmp_path: Path) -> None:
    """Over a thin link one takes minutes."""
    source, target, mail = FileStore(tmp_path / "source"), FileStore(tmp_path / "target"), Mail()
    listed, known = small_file(source, 1, 9 * KIB)
    target.save(source.read(listed) or b"")
    serving = ChunkServer(source, mail, lambda _: SendAllowance(2 * KIB))
    traffic = FileTraffic(target, mail, Random(16), lambda _: SendAllowance(2 * KIB))
    pieces: list[Piece] = []
    async with trio.open_nursery() as nursery:
        nursery.start_soon(serving.run)
        nursery.start_soon(traffic.carry)
        nursery.start_soon(traffic.save)
        with trio.fail_after(60):
            mail.up = {PEERS[0]}
            traffic.fetch({"chunks": listed})
            while not target.has(known[0]):
                if not mail.sent[PEERS[0]]:  # after the last piece none comes: the chunk is on its way to the disk
                    await trio.sleep(0.001)
                    continue
                message = read_message(mail.sent[PEERS[0]].popleft())[0]
                if isinstance(message, Get):
                    serving.asked(ChunkAsked(PEERS[0], message.hash, message.start))
                elif isinstance(message, Piece):
                    pieces.append(message)
                    traffic.brought(ChunkBrought(PEERS[0], message.hash, message.content, message.start, message.size))
                    if len(pieces) == 2:
                        serving.lost(PEERS[0])
                        traffic.lost(PEERS[0])
                        mail.sent[PEERS[0]].clear()
                await trio.sleep(0.001)
        nursery.cancel_scope.cancel()
    assert [piece.start for piece in pieces] == [0, 2 * KIB, 4 * KIB, 6 * KIB, 8 * KIB]


@pytest.mark.medium
async def test_more_chunks_than_the_disk_takes_wait_at_the_peers(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It once ended the node: 4,096 waited for the disk, mostly the same ones again."""
    source = FileStore(tmp_path / "source")
    listed, _ = small_file(source, 250)
    saved: Counter[bytes] = Counter()
    blocked, save = [True], FileStore.save_all

    def slowly(store: FileStore, chunks: dict[bytes, bytes]) -> None:
        while blocked[0]:
            trio.from_thread.run(trio.sleep, 0.001)
        saved.update(list(chunks))
        save(store, chunks)

    async with running(FileStore(tmp_path / "target")) as (traffic, mail):
        brought: Counter[bytes] = Counter()

        async def answer() -> None:
            while True:
                for peer, messages in mail.sent.items():
                    while messages:
                        get = decode_message(messages.popleft())
                        assert isinstance(get, Get)
                        brought[get.hash] += 1
                        traffic.brought(ChunkBrought(peer, get.hash, source.read(get.hash)))
                await trio.sleep(0.001)

        async with trio.open_nursery() as nursery:
            nursery.start_soon(answer)
            traffic.fetch({"chunks": listed})
            while not brought:
                await trio.sleep(0.001)
            while traffic.exchange.fetch(listed)[1] == 1:
                await trio.sleep(0.001)
            monkeypatch.setattr(FileStore, "save_all", slowly)
            await trio.sleep(0.3)
            assert sum(brought.values()) <= 1 + 2 * UNDER_WAY_MAX
            blocked[0] = False
            while traffic.exchange.busy:
                await trio.sleep(0.001)
            nursery.cancel_scope.cancel()
        assert set(brought.values()) == {1}
        assert set(saved.values()) == {1}


async def test_a_disk_that_takes_nothing_is_told_of_and_ends_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    source = FileStore(tmp_path / "source")
    listed, _ = small_file(source, 3)

    def full(_store: FileStore, _chunks: dict[bytes, bytes]) -> None:
        raise LocalError("the disk is full")

    monkeypatch.setattr(FileStore, "save_all", full)
    async with running(FileStore(tmp_path / "target")) as (traffic, mail):
        traffic.fetch({"chunks": listed})
        while not any(mail.sent.values()):
            await trio.sleep(0.001)
        peer = next(peer for peer, messages in mail.sent.items() if messages)
        traffic.brought(ChunkBrought(peer, listed, source.read(listed)))
        await trio.sleep(0.05)
        with pytest.raises(LocalError, match="the disk is full"):
            traffic.fetch({"chunks": listed})
        assert traffic.fetch({"chunks": listed}) == {"missing": 1, "chunks": 1}  # it was told
        assert sum(map(len, mail.sent.values())) == 1  # and is not asked for again at once


async def test_what_a_lost_link_owed_is_asked_of_another(tmp_path: Path) -> None:
    source = FileStore(tmp_path / "source")
    listed, known = small_file(source, 1)
    async with running(FileStore(tmp_path / "target")) as (traffic, mail):
        traffic.asked(ChunkAsked(PEERS[2], known[0]))
        traffic.fetch({"chunks": listed})
        asked: list[PublicKey] = []
        for _ in range(2):
            while not (found := [peer for peer in mail.up if any(
                isinstance(decode_message(message), Get) for message in mail.sent[peer])]):  # fmt: skip
                await trio.sleep(0.001)
            asked += found
            mail.up.discard(found[0])
            mail.sent[found[0]].clear()
            traffic.lost(found[0])
        assert len(set(asked)) == 2


@pytest.mark.medium
async def test_a_file_is_only_here_until_a_peer_has_all_of_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("node.daemon.files.replication._ROUND_GAP_S", (0.01, 0.01))
    ours, theirs = FileStore(tmp_path / "a/files"), FileStore(tmp_path / "b/files")
    (file, chunks), _ = small_file(ours, 3), small_file(theirs, 3)
    theirs.path(chunks[2]).write_bytes(b"damaged")
    misses, nodes, indexed = [], set(PEERS), RepeatingEvent()

    def answer(peer: PublicKey, raw: bytes) -> bool:
        asked = read_message(raw)[0]
        content = theirs.read(asked.hash)
        assert content is None or len(content[asked.start :]) == 1
        misses.extend([asked.hash] if content is None else [])
        copies.brought(ChunkBrought(peer, asked.hash, content))
        return True

    async def until(true: Callable[[], object]) -> None:
        while not true():
            await trio.sleep(0.01)

    copies = FileCopies(ours, lambda: nodes & {PEERS[0]}, answer, Random(1))
    ledger = SimpleNamespace(authority=SimpleNamespace(is_node=nodes.__contains__))
    index = SimpleNamespace(cursor=lambda: 9, attached=lambda _, after: [(file, 1), (bytes(32), 1)][: 2 * (after < 0)])
    with trio.fail_after(60):
        async with trio.open_nursery() as nursery:
            nursery.start_soon(copies.follow, ledger, index, indexed)
            nursery.start_soon(copies.ask)
            await until(lambda: len(misses) > 1)
            assert copies.only_here == {file}
            small_file(theirs, 3)
            await until(lambda: not copies.only_here)
            assert ours.holder(file) == PEERS[0]
            nodes.clear()  # the holder is revoked
            ledger.authority = SimpleNamespace(is_node=nodes.__contains__)
            indexed.ring()
            await until(lambda: copies.only_here)
            nursery.cancel_scope.cancel()
    ours.drop([file], [])
    assert not [path for path in (tmp_path / "a").rglob("*") if path.is_file()]


async def test_a_chunk_that_was_missing_is_served_once_it_has_come(tmp_path: Path) -> None:
    store, known = FileStore(tmp_path), sha256(b"late").digest()
    async with running(store) as (traffic, mail):
        for content in (None, b"late"):
            traffic.asked(ChunkAsked(PEERS[0], known))
            while not mail.sent[PEERS[0]]:
                await trio.sleep(0.001)
            assert decode_message(mail.sent[PEERS[0]].popleft()) == Chunk(known, content)
            store.save(b"late")


async def test_on_a_nearly_full_disk_only_a_person_fetches(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("node.files.store.disk_usage", lambda _: SimpleNamespace(total=100 << 30, free=1 << 30))
    index = SimpleNamespace(cursor=lambda: 1, attached=lambda *_: [(bytes(32), 1)])
    async with running(FileStore(tmp_path)) as (traffic, mail), trio.open_nursery() as nursery:
        nursery.start_soon(traffic.by_settings, KIB, None, index, trio.Event)
        while not traffic.exchange.busy:
            await trio.sleep(0.001)
        await wait_all_tasks_blocked()
        assert not any(mail.sent.values())
        traffic.fetch({"chunks": bytes(32)})
        await wait_all_tasks_blocked()
        assert any(mail.sent.values())
        nursery.cancel_scope.cancel()


@pytest.mark.parametrize("room_bytes", [CHUNK_BYTES_MAX, 2 * KIB])
async def test_many_requests_are_answered_in_order_and_as_the_link_takes_them(tmp_path: Path, room_bytes: int) -> None:
    store, mail = FileStore(tmp_path), Mail()
    _, known = small_file(store, 11, 3 * KIB)
    store.path(known[2]).unlink()
    serving, got = ChunkServer(store, mail, lambda _: SendAllowance(room_bytes)), dict[bytes, bytes]()
    for one in known:
        serving.asked(ChunkAsked(PEERS[0], one))
    async with trio.open_nursery() as nursery:
        nursery.start_soon(serving.run)
        with trio.fail_after(60):
            while got.get(known[-1]) != store.read(known[-1]):
                while mail.sent[PEERS[0]]:
                    answer = read_message(mail.sent[PEERS[0]].popleft())[0]
                    assert len(answer.content or b"") <= room_bytes
                    got[answer.hash] = got.get(answer.hash, b"") + (answer.content or b"")
                await trio.sleep(0.001)
        nursery.cancel_scope.cancel()
    assert list(got.items()) == [(one, store.read(one) or b"") for one in known]


async def test_chunks_that_a_killed_process_was_writing_go_at_the_start_and_with_an_erasure(tmp_path: Path) -> None:
    store = FileStore(tmp_path)
    listed, (known,) = small_file(store, 1)
    dead, alive = (store.path(known).with_name(f".abc.{pid}.tmp") for pid in (2**22 + 1, os.getppid()))
    for path in (dead, alive):
        path.write_bytes(b"part of a photo")
    async with running(store):
        while dead.exists():
            await trio.sleep(0.001)
    assert store.is_whole(listed)
    dead.write_bytes(b"part of a photo")
    store.drop([listed], [])
    assert [path for path in tmp_path.rglob("*") if path.is_file()] == [alive]
