"""Serves the file chunks that peers request, reading them in a thread and sending at each peer's pace (SPEC.md 9.4).

A peer that supports `pieces` gets smaller pieces on a new or slow link, and none while entries are queued for it.
"""

from collections.abc import Callable
from itertools import islice
from typing import Final, Protocol

import trio

from keys.signing import PublicKey
from node.daemon.support.signal import RepeatingEvent
from node.engine.events import ChunkAsked
from node.engine.flow import SendAllowance
from node.files.store import FileStore
from protocol.limits import CHUNK_BYTES_MAX
from protocol.message import Chunk, Piece, encode_message

_PENDING_MAX: Final = 64  # outstanding chunk requests for one peer; it needs 4, or 16 on a fast link
_FAST_LINK_PENDING: Final = 4  # a peer that asks for more chunks at a time has a fast link
_READ_BATCH: Final = 8  # chunks that are read at once for such a peer
type Pieces = Callable[[PublicKey], SendAllowance]
type CountSent = Callable[[PublicKey, int], None]


class ChunkLinks(Protocol):
    """The connections to other nodes, as the chunk server uses them."""

    def send(self, peer: PublicKey, message: bytes) -> bool:
        """Queue a message for a peer. Return False if there is no connection."""


def uncounted(_peer: PublicKey, _size_bytes: int) -> None:
    """Do nothing, as a `CountSent` callback for links without a window."""


class ChunkServer:
    """Sends peers the chunks that they requested.

    `pieces` returns how many bytes a peer accepts now. `sent` is called with
    the peer and the size of each answer.
    """

    def __init__(self, store: FileStore, links: ChunkLinks, pieces: Pieces, sent: CountSent = uncounted) -> None:
        self._store = store
        self._links = links
        self._pieces = pieces
        self._sent = sent
        self._pending: dict[PublicKey, dict[bytes, int]] = {}  # per peer, in request order: chunk hash -> offset
        self._requested = RepeatingEvent()
        self._last_chunk: tuple[bytes, bytes | None] = b"", None  # the chunk that was served last

    def asked(self, event: ChunkAsked) -> None:
        """Queue a peer's request for a chunk, unless it has too many outstanding."""
        pending = self._pending.setdefault(event.peer, {})
        if len(pending) < _PENDING_MAX:
            pending[event.hash] = event.start
            self._requested.ring()

    def lost(self, peer: PublicKey) -> None:
        """Forget the requests of a peer that has disconnected."""
        self._pending.pop(peer, None)

    def drop(self) -> None:
        """Forget the cached chunk, because files are about to be deleted."""
        self._last_chunk = b"", None

    async def run(self) -> None:
        """Serve the queued requests, taking the peers in turn. Runs forever."""
        while True:
            requested, wait_ms = self._requested.next, -1
            for peer in list(self._pending):
                allowance = self._pieces(peer)
                if allowance.size_bytes >= CHUNK_BYTES_MAX and (batch := self._next_batch(peer)):
                    await self._serve_whole(peer, batch[: allowance.size_bytes // CHUNK_BYTES_MAX])
                    wait_ms = 0
                elif allowance.size_bytes:
                    await self._serve(peer, allowance.size_bytes)
                    wait_ms = 0
                else:
                    wait_ms = allowance.wait_ms if wait_ms < 0 else min(wait_ms, allowance.wait_ms)
            if not self._pending:
                await requested.wait()
            elif wait_ms:
                with trio.move_on_after(wait_ms / 1000):
                    await requested.wait()

    def _next_batch(self, peer: PublicKey) -> list[bytes]:
        """Return the next chunks to send together if the peer shows a fast link by requesting many; else none."""
        pending = self._pending.get(peer, {})
        return (
            [*islice(pending, _READ_BATCH)] if len(pending) > _FAST_LINK_PENDING and not any(pending.values()) else []
        )

    async def _serve_whole(self, peer: PublicKey, hashes: list[bytes]) -> None:
        """Read several chunks at once, and send each to the peer in full."""
        contents = await trio.to_thread.run_sync(lambda: [*map(self._store.read, hashes)])
        for chunk_hash, content in zip(hashes, contents, strict=True):
            pending = self._pending.get(peer, {})
            if pending.get(chunk_hash) != 0:
                return  # the link was lost meanwhile
            del pending[chunk_hash]
            if not self._send(peer, Chunk(chunk_hash, content)) or not pending:
                del self._pending[peer]

    async def _serve(self, peer: PublicKey, size_bytes: int) -> None:
        """Send a peer the next piece that it asked for, or say that the chunk is not here."""
        if peer not in self._pending:
            return  # its link was lost while another was served
        chunk_hash = next(iter(self._pending[peer]))
        if self._last_chunk[0] != chunk_hash or self._last_chunk[1] is None:  # a missing chunk may have arrived since
            self._last_chunk = chunk_hash, await trio.to_thread.run_sync(self._store.read, chunk_hash)
        content = self._last_chunk[1]
        pending = self._pending.get(peer)
        if pending is None or chunk_hash not in pending:
            return  # the link was lost meanwhile
        start = pending.pop(chunk_hash)
        answer: Chunk | Piece = Chunk(chunk_hash, content)
        if content is not None and 0 <= start < len(content):
            part = content[start : start + size_bytes]
            if len(part) < len(content):
                answer = Piece(chunk_hash, start, len(content), part)
            if start + len(part) < len(content):
                self._pending[peer] = pending = {chunk_hash: start + len(part), **pending}
        if not self._send(peer, answer) or not pending:
            del self._pending[peer]

    def _send(self, peer: PublicKey, answer: Chunk | Piece) -> bool:
        """Queue an answer and count it. Return False if there is no connection."""
        message = encode_message(answer)
        if not self._links.send(peer, message):
            return False
        self._sent(peer, len(message))
        return True
