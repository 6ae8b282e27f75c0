"""Moves attached files between peers and the disk (SPEC.md 9.4).

    serve       chunks that peers ask for (`chunk_server.py`)
    ask         `Exchange` asks peers for what is wanted
    save        chunks that have come, written off this thread
    by settings what was attached is wanted, up to a size

Both queues are bounded. A peer that asks for more than _OWED_MAX chunks at once gets no answer for the rest, and asks
again. `Exchange` requests no more chunks while too many wait for the disk.
"""

import logging
from collections import deque
from collections.abc import Callable, Collection
from contextlib import suppress
from random import Random
from typing import Final, Protocol

import trio

from keys.errors import IndexDamagedError, LocalError, UsageError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.search.sqlite.projection import Projection
from node.api.arguments import Request
from node.daemon.files.chunk_server import ChunkServer, Pieces, whole_only
from node.daemon.files.replication import FileCopies
from node.daemon.support.signal import Bell
from node.engine.events import ChunkAsked, ChunkBrought
from node.files.pieces import Parts
from node.files.store import DISK_WAIT_S, SAVED_TOGETHER, Exchange, FileStore
from protocol.codec import Value
from protocol.limits import CHUNK_BYTES_MAX
from protocol.message import Get, encode_message

log = logging.getLogger("hamkor")
_SAVERS: Final = 2  # one hands chunks to the disk while the other waits for it
_LOOK_S: Final = 1.0  # between checks of open requests, while any file is wanted
_PERSON_S: Final = 5.0  # `fetch` asks again sooner while somebody waits for it
_POLICY_GAP_S: Final = 0.5  # between checks for new attachments


class Links(Protocol):
    """The links to other nodes, as far as files go over them."""

    def linked(self) -> Collection[PublicKey]:
        """The peers that can be asked now."""

    def send(self, peer: PublicKey, message: bytes) -> bool:
        """Queue a message; False: there is no link."""

    def queued_bytes(self, peer: PublicKey) -> int:
        """The bytes queued for a peer."""

    def received_bytes(self, peer: PublicKey) -> int:
        """The total bytes received from a peer."""


class FileTraffic:
    """The files of one node, and their way to and from others.

    pieces: how much of a chunk a peer takes now; None: it takes whole chunks only.
    """

    def __init__(self, store: FileStore, links: Links, rng: Random, pieces: Pieces = whole_only) -> None:
        self._store = store
        self._links = links
        self.exchange = Exchange(store, self._send_get, links.received_bytes, rng, self._has_pieces)
        self._changed = Bell()  # there may be something to ask for
        self._takes_pieces = pieces
        self._serving = ChunkServer(store, links, pieces)
        self.copies = FileCopies(store, lambda: [*filter(self._has_pieces, links.linked())], links.send, rng)
        self._fetched_s = float("-inf")  # when a person last asked for a file
        self._by_settings = False
        self._parts = Parts()
        self._brought: deque[tuple[bytes, bytes]] = deque()  # hash and content; `Exchange` bounds it
        self._idle_savers = trio.lowlevel.ParkingLot()
        self._dropped = 0  # how often files were
        self._failure: LocalError | None = None  # the last disk error, until reported; and its time
        self._failed_at = 0.0

    async def carry(self) -> None:
        """Fetch wanted files and serve peers, for ever."""
        async with trio.open_nursery() as nursery:
            nursery.start_soon(self._ask)
            nursery.start_soon(self._serving.run)

    async def save(self) -> None:
        """Keep saving the chunks that peers send."""
        async with trio.open_nursery() as nursery:
            for _ in range(_SAVERS):
                nursery.start_soon(self._save)
            await trio.to_thread.run_sync(self._store.sweep, abandon_on_cancel=True)

    def fetch(self, request: Request) -> Value:
        """Want a file; how many of its chunks are missing. Raises LocalError when the disk does not take it."""
        list_hash = request.get("chunks")
        if not isinstance(list_hash, bytes) or len(list_hash) != 32:
            raise UsageError("a file is named by the hash of its list of chunks, 32 bytes")
        missing, count = self.exchange.fetch(list_hash)
        self._fetched_s = trio.current_time()
        self._changed.ring()
        failure, self._failure = self._failure, None
        if missing and failure is not None and trio.current_time() - self._failed_at < DISK_WAIT_S:
            raise failure
        return {"missing": missing, "chunks": count}

    async def chunk(self, request: Request) -> Value:
        """Store the chunk in "content" and return its hash, or return the chunk whose hash is "chunk", if any.

        For accounts that cannot read the folder. A caller who knows an attachment's hash was already shown it.
        "pin": that chunk is the list of a sealed file that is being attached (`FileStore.pin`).
        "step": it has been attached by that step (`FileStore.note_step`).
        """
        content, known = request.get("content"), request.get("chunk")
        if isinstance(content, bytes) and len(content) <= CHUNK_BYTES_MAX:
            return await trio.to_thread.run_sync(self._store.save, content)
        if not isinstance(known, bytes) or len(known) != 32:
            raise UsageError("a chunk is named by its hash, 32 bytes, or has at most {most}", most=CHUNK_BYTES_MAX)
        if request.get("pin") is True and self._store.has(known):
            await trio.to_thread.run_sync(self._store.pin, known)
        if isinstance(step := request.get("step"), bytes) and len(step) == 32 and self._store.is_pinned(known):
            await trio.to_thread.run_sync(self._store.note_step, known, step)
        return await trio.to_thread.run_sync(self._store.read, known)

    # -- asking -----------------------------------------------------------------------------------

    async def _ask(self) -> None:
        while True:
            changed = self._changed.next
            if self.exchange.busy and self._may_fetch():
                self.exchange.ask(self._links.linked(), trio.current_time())
            with trio.move_on_after(_LOOK_S if self.exchange.busy else float("inf")):
                await changed.wait()

    def _may_fetch(self) -> bool:
        """Files that only the settings want leave the last of the disk to entries."""
        return not self._by_settings or trio.current_time() < self._fetched_s + _PERSON_S or self._store.has_room()

    def _send_get(self, peer: PublicKey, known: bytes) -> bool:
        start = self._parts.size(peer, known)
        return self._links.send(peer, encode_message(Get(known, start if start and self._has_pieces(peer) else 0)))

    def _has_pieces(self, peer: PublicKey) -> bool:
        return self._takes_pieces(peer) is not None

    def brought(self, event: ChunkBrought) -> None:
        """A peer has answered."""
        self.copies.brought(event)
        content = event.content
        if event.size is not None and content is not None:
            if not self.exchange.waits_for(event.peer, event.hash):
                return
            content = self._parts.add(event.peer, event.hash, event.start, event.size, content)
            if content is None:
                return  # there is more to come
        if self.exchange.brought(event.peer, event.hash, content, trio.current_time()):
            assert content is not None
            self._brought.append((event.hash, content))
            self._idle_savers.unpark()
        if self.exchange.busy and not self.exchange.is_saturated:
            self._changed.ring()

    def asked(self, event: ChunkAsked) -> None:
        """A peer wants a chunk."""
        self._serving.asked(event)

    def lost(self, peer: PublicKey) -> None:
        """A link is gone: ask other peers for its chunks."""
        self._serving.lost(peer)
        self.exchange.forget(peer)
        self._changed.ring()

    def drop(self, files: Collection[bytes]) -> None:
        """Stop fetching and serving the files of these lists, which are about to be deleted."""
        if files:
            self.exchange.drop(files)
            self.copies.only_here.difference_update(files)
            self._serving.drop()
            self._parts.clear()
            self._brought.clear()
            self._dropped += 1
            self._changed.ring()

    async def _save(self) -> None:
        while True:
            while self._brought:
                chunks = dict(self._brought.popleft() for _ in range(min(len(self._brought), SAVED_TOGETHER)))
                dropped = self._dropped
                try:
                    await trio.to_thread.run_sync(self._store.save_all, chunks)
                except LocalError as error:
                    log.error("chunk not kept", extra={"error": str(error)})
                    self._failure, self._failed_at = error, trio.current_time()
                    for known in chunks:
                        self.exchange.not_saved(known, trio.current_time())
                if dropped != self._dropped:  # they may be of one of them; if not, they are asked for again
                    for known in chunks:
                        self._store.path(known).unlink(missing_ok=True)
                if not self.exchange.is_saturated:
                    self._changed.ring()
            await self._idle_savers.park()

    def want(self, list_hash: bytes, size_max: int) -> None:
        """Have a file fetched that nobody waits for, unless it is larger."""
        self.exchange.want(list_hash, size_max)
        self._changed.ring()

    # -- what the settings want -------------------------------------------------------------------

    async def by_settings(
        self, size_max: int, ledger: Ledger, projection: Projection, indexed: Callable[[], trio.Event]
    ) -> None:
        """Want the files that are attached, up to that size, as the index learns of them."""
        after, self._by_settings = -1, size_max > 0
        while size_max:
            more = indexed()
            with suppress(IndexDamagedError):  # then it is built anew
                at = projection.cursor() - 1
                for list_hash, size in projection.attached(ledger, after):
                    if size <= size_max and not await trio.to_thread.run_sync(self._store.is_whole, list_hash):
                        self.want(list_hash, size_max)
                after = at
            await trio.sleep(_POLICY_GAP_S)
            await more.wait()
