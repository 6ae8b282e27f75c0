"""`transfer.json`: a node serves, fetches and keeps files as the cases say."""

from collections.abc import Awaitable, Callable
from hashlib import sha256
from pathlib import Path
from random import Random
from typing import Any

import pytest
import trio
from trio.testing import MockClock, wait_all_tasks_blocked, wait_all_threads_completed

from keys.signing import PublicKey
from node.daemon.files.sealed_replication import SealedReplicator, replica_peers
from node.daemon.files.transfer import FileTraffic
from node.engine.events import ChunkAsked, ChunkBrought, KeepRequested
from node.engine.flow import SendAllowance
from node.files.store import FileStore
from protocol.limits import CHUNK_BYTES_MAX
from protocol.message import Keep, Piece, read_message
from protocol.version import Version
from tests.conformance.bundles import Case, imported, name_of, valid
from tests.support.vector_links import KEYS

PEER = KEYS["B"]


class Link:
    """The link to the one peer."""

    def __init__(self, piece_bytes: int | None = None) -> None:
        self.piece_bytes = piece_bytes
        self.sent: list[str] = []

    def linked(self) -> list[Any]:
        return [PEER]

    def send(self, _peer: object, message: bytes) -> bool:
        self.sent.append(message.hex())
        return True

    def queued_bytes(self, _peer: object) -> int:
        return 0

    received_bytes = queued_bytes

    def pieces(self, _peer: object) -> SendAllowance:
        return SendAllowance(self.piece_bytes or CHUNK_BYTES_MAX)


def read(digits: str) -> Any:
    return read_message(bytes.fromhex(digits))[0]


async def settle(seconds: int = 0) -> None:
    """Let so many seconds pass, and after each let the node do all that it can."""
    clock: Any = trio.lowlevel.current_clock()
    for second in range(seconds + 1):
        clock.jump(min(second, 1))
        await wait_all_tasks_blocked()
        while trio.testing.active_thread_count():
            await wait_all_threads_completed()
            await wait_all_tasks_blocked()


async def serve(case: Case, store: FileStore, nursery: trio.Nursery) -> object:
    link = Link(case["piece_bytes"])
    traffic = FileTraffic(store, link, Random(0), link.pieces)
    for content in case["holds"]:
        store.save(bytes.fromhex(content))
    for get in map(read, case["gets"]):
        traffic.asked(ChunkAsked(PEER, get.hash, get.start))
    nursery.start_soon(traffic.carry)
    await settle()
    return case | {"answers": link.sent}


async def fetch(case: Case, store: FileStore, nursery: trio.Nursery) -> object:
    link, steps, seen = Link(), [], set()
    traffic = FileTraffic(store, link, Random(0), link.pieces)
    nursery.start_soon(traffic.carry)
    nursery.start_soon(traffic.save)
    traffic.fetch({"chunks": bytes.fromhex(case["file"])})
    for step in case["steps"]:
        if "links" in step:
            traffic.lost(PEER)
        elif "message" in step:
            one = read(step["message"])
            place = (one.start, one.size) if isinstance(one, Piece) else ()
            seen.add(one.hash)
            traffic.brought(ChunkBrought(PEER, one.hash, one.content, *place))
        await settle(step.get("wait_s", 0))
        steps.append(step | {"gets": len(link.sent) if isinstance(step["gets"], int) else link.sent})
        link.sent = []
    return case | {"steps": steps, "keeps": sorted(known.hex() for known in seen if store.has(known))}


async def keep(case: Case, store: FileStore, nursery: trio.Nursery) -> object:
    offer, ledger, wanted = read(case["message"]), imported(bytes.fromhex(case["hex"])), list[bytes]()
    store.has_room = lambda: case["has_room"]  # type: ignore[method-assign]
    if case["attached_here"]:
        store.pin(offer.hash)
    copies = SealedReplicator(store, ledger, list, Link().send, wanted.append, lambda _: None, Random(0))
    nursery.start_soon(copies.take_offers)
    nursery.start_soon(copies.follow)
    copies.offered(KeepRequested(PEER, offer.hash, offer.step))
    await settle(3)
    return case | {"fetches": offer.hash in wanted}


async def offer(case: Case, store: FileStore, nursery: trio.Nursery) -> object:
    file, peer, sent = bytes.fromhex(case["file"]), PublicKey(bytes.fromhex(case["peer"])), list[str]()
    theirs = {sha256(chunk).digest(): chunk for chunk in map(bytes.fromhex, case["peer_holds"])}
    keepers = replica_peers({peer: Version("a peer", tuple(case["peer_can"]))})

    def send(_peer: object, message: bytes) -> bool:
        if isinstance(one := read(message.hex()), Keep):
            sent.append(message.hex())
        else:
            copies.copies.brought(ChunkBrought(peer, one.hash, theirs.get(one.hash)))
        return True

    ledger = imported(bytes.fromhex(case["hex"]))
    copies = SealedReplicator(store, ledger, lambda: keepers, send, lambda _: None, lambda _: None, Random(0))
    store.has_room = lambda: True  # type: ignore[method-assign]
    for chunk in case["holds"]:
        store.save(bytes.fromhex(chunk))
    if case["taken_from"]:
        copies.offered(KeepRequested(PublicKey(bytes.fromhex(case["taken_from"])), file, bytes.fromhex(case["step"])))
    elif case["step"]:
        store.note_step(file, bytes.fromhex(case["step"]))
    for task in (copies.take_offers, copies.follow, copies.copies.ask):
        nursery.start_soon(task)
    await settle(30)
    return case | {"sends": sent[:2]}


PLAYS: dict[str, Callable[[Case, FileStore, trio.Nursery], Awaitable[object]]] = {
    "serve": serve, "fetch": fetch, "keep": keep, "offer": offer,
}  # fmt: skip


@pytest.mark.parametrize("case", valid("transfer"), ids=name_of)
def test_files_travel_as_expected(case: Case, tmp_path: Path) -> None:
    async def play() -> object:
        async with trio.open_nursery() as nursery:
            found = await PLAYS[case["is"]](case, FileStore(tmp_path / "files"), nursery)
            nursery.cancel_scope.cancel()
        return found

    assert trio.run(play, clock=MockClock()) == case
