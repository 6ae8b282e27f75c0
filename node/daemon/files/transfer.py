"""Moves attached files between peers and the disk (SPEC.md 9.4).

Four tasks do this. One serves the chunks that peers request (`chunk_server.py`), one lets `Exchange` request wanted
chunks, one saves received chunks in a thread, and one fetches new attachments up to the size in the settings.

Both queues are bounded. A peer that asks for too many chunks at once gets no answer for the rest, and asks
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
from keys.files import delete_durably
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.search.sqlite.projection import Projection
from node.api.arguments import Request
from node.daemon.files.chunk_server import ChunkServer, CountSent, Pieces, uncounted
from node.daemon.files.replication import FileCopies
from node.daemon.support.signal import RepeatingEvent
from node.engine.events import ChunkAsked, ChunkBrought
from node.files.pieces import PartialChunks
from node.files.store import DISK_WAIT_S, SAVED_TOGETHER, Exchange, FileStore
from protocol.codec import Value
from protocol.limits import CHUNK_BYTES_MAX
from protocol.message import Get, encode_message

log = logging.getLogger("hamkor")
_SAVERS: Final = 2  # one passes chunks to the disk while the other waits for it
_POLL_S: Final = 1.0  # between checks of open requests, while any file is wanted
_INTERACTIVE_S: Final = 5.0  # a `hamkor fetch` that somebody waits for repeats its request within this time
_POLICY_GAP_S: Final = 0.5  # between checks for new attachments


class Links(Protocol):
    """The connections to other nodes, as file transfers use them."""

    def linked(self) -> Collection[PublicKey]:
        """Return the peers that are connected now."""

    def send(self, peer: PublicKey, message: bytes) -> bool:
        """Queue a message for a peer. Return False if there is no connection."""

    def received_bytes(self, peer: PublicKey) -> int:
        """Return the total number of bytes received from a peer."""


class FileTraffic:
    """Transfers one node's files to and from its peers.

    `pieces` returns how much of a chunk a peer accepts now. `sent` is
    told the size of each chunk or piece that is sent.
    """

    def __init__(
        self, store: FileStore, links: Links, rng: Random, pieces: Pieces, sent: CountSent = uncounted
    ) -> None:
        self._store = store
        self._links = links
        self.exchange = Exchange(store, self._send_get, links.received_bytes, rng)
        self._changed = RepeatingEvent()  # there may be something to ask for
        self._serving = ChunkServer(store, links, pieces, sent)
        self.copies = FileCopies(store, links.linked, links.send, rng)
        self._fetched_s = float("-inf")  # when a person last asked for a file
        self._by_settings = False
        self._parts = PartialChunks()
        self._brought: deque[tuple[bytes, bytes]] = deque()  # hash and content; `Exchange` bounds it
        self._idle_savers = trio.lowlevel.ParkingLot()
        self._dropped = 0  # how many times files were deleted
        self._failure: LocalError | None = None  # the last disk error, until reported; and its time
        self._failed_at = 0.0

    async def carry(self) -> None:
        """Fetch wanted files and serve peers' requests. Runs forever."""
        async with trio.open_nursery() as nursery:
            nursery.start_soon(self._request_chunks)
            nursery.start_soon(self._serving.run)

    async def save(self) -> None:
        """Save the chunks that peers send. Runs forever."""
        async with trio.open_nursery() as nursery:
            for _ in range(_SAVERS):
                nursery.start_soon(self._save_received)
            await trio.to_thread.run_sync(self._store.sweep, abandon_on_cancel=True)

    def fetch(self, request: Request) -> Value:
        """Start fetching a file, and return how many of its chunks are missing.

        Raises LocalError if the disk is full.
        """
        list_hash = request.get("chunks")
        if not isinstance(list_hash, bytes) or len(list_hash) != 32:
            raise UsageError("a file must be identified by the 32-byte hash of its chunk list")
        missing, count = self.exchange.fetch(list_hash)
        self._fetched_s = trio.current_time()
        self._changed.ring()
        failure, self._failure = self._failure, None
        if missing and failure is not None and trio.current_time() - self._failed_at < DISK_WAIT_S:
            raise failure
        return {"missing": missing, "chunks": count}

    async def chunk(self, request: Request) -> Value:
        """Store the chunk in "content" and return its hash, or return the chunk whose hash is "chunk", if any.

        This serves accounts that cannot read the folder. A caller who knows an attachment's hash was already shown it.
        With "pin", the chunk is the list of a sealed file that is being attached (`FileStore.pin`). With "step", that
        step has attached it (`FileStore.note_step`).
        """
        content, chunk_hash = request.get("content"), request.get("chunk")
        if isinstance(content, bytes) and len(content) <= CHUNK_BYTES_MAX:
            return await trio.to_thread.run_sync(self._store.save, content)
        if not isinstance(chunk_hash, bytes) or len(chunk_hash) != 32:
            raise UsageError(
                "give a chunk's 32-byte hash, or its content of at most {most} bytes", most=CHUNK_BYTES_MAX
            )
        if request.get("pin") is True and self._store.has(chunk_hash):
            await trio.to_thread.run_sync(self._store.pin, chunk_hash)
        if isinstance(step := request.get("step"), bytes) and len(step) == 32 and self._store.is_pinned(chunk_hash):
            await trio.to_thread.run_sync(self._store.note_step, chunk_hash, step)
        return await trio.to_thread.run_sync(self._store.read, chunk_hash)

    # -- asking -----------------------------------------------------------------------------------

    async def _request_chunks(self) -> None:
        """Request missing chunks from peers while any file is wanted. Runs forever."""
        while True:
            changed = self._changed.next
            if self.exchange.busy and self._may_fetch():
                self.exchange.ask(self._links.linked(), trio.current_time())
            with trio.move_on_after(_POLL_S if self.exchange.busy else float("inf")):
                await changed.wait()

    def _may_fetch(self) -> bool:
        """Return whether fetching may go on.

        Automatic fetches stop when the disk is nearly full, to leave it to entries.
        """
        return not self._by_settings or trio.current_time() < self._fetched_s + _INTERACTIVE_S or self._store.has_room()

    def _send_get(self, peer: PublicKey, chunk_hash: bytes) -> bool:
        """Request a chunk from a peer, resuming a partial one if possible. Return False if there is no connection."""
        start = self._parts.size(peer, chunk_hash)
        return self._links.send(peer, encode_message(Get(chunk_hash, start)))

    def brought(self, event: ChunkBrought) -> None:
        """Handle a chunk, or part of one, from a peer, and queue it for saving once it is complete."""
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
        """Queue a peer's request for a chunk."""
        self._serving.asked(event)

    def lost(self, peer: PublicKey) -> None:
        """Forget a peer that has disconnected, and request its chunks from other peers."""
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

    async def _save_received(self) -> None:
        """Write received chunks to the disk in batches. Runs forever."""
        while True:
            while self._brought:
                chunks = dict(self._brought.popleft() for _ in range(min(len(self._brought), SAVED_TOGETHER)))
                dropped = self._dropped
                try:
                    await trio.to_thread.run_sync(self._store.save_all, chunks)
                except LocalError as error:
                    log.error("chunk not kept", extra={"error": str(error)})
                    self._failure, self._failed_at = error, trio.current_time()
                    for chunk_hash in chunks:
                        self.exchange.not_saved(chunk_hash, trio.current_time())
                if dropped != self._dropped:  # they may belong to a deleted file; if not, they are requested again
                    delete_durably(*map(self._store.path, chunks))
                if not self.exchange.is_saturated:
                    self._changed.ring()
            await self._idle_savers.park()

    def want(self, list_hash: bytes, size_max: int) -> None:
        """Fetch a file in the background, unless it is larger than `size_max`."""
        self.exchange.want(list_hash, size_max)
        self._changed.ring()

    # -- what the settings want -------------------------------------------------------------------

    async def by_settings(
        self, size_max: int, ledger: Ledger, projection: Projection, indexed: Callable[[], trio.Event]
    ) -> None:
        """Fetch every attachment of at most `size_max` bytes as the index learns of it.

        Returns at once if that is 0.
        """
        after, self._by_settings = -1, size_max > 0
        while size_max:
            index_grew = indexed()
            with suppress(IndexDamagedError):  # the index is then rebuilt
                indexed_up_to = projection.cursor() - 1
                for list_hash, size in projection.attached(ledger, after):
                    if size <= size_max and not await trio.to_thread.run_sync(self._store.is_whole, list_hash):
                        self.want(list_hash, size_max)
                after = indexed_up_to
            await trio.sleep(_POLICY_GAP_S)
            await index_grew.wait()
