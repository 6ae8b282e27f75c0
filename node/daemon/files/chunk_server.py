"""Chunks of attached files that peers ask for: read off this thread, and sent as each peer takes them (SPEC.md 9.4).

A peer that supports `pieces` gets smaller pieces on a slower link, and none while entries are queued for it.
"""

from collections.abc import Callable
from itertools import islice
from typing import Final, Protocol, TypeAlias

import trio

from keys.signing import PublicKey
from node.daemon.support.signal import Bell
from node.engine.events import ChunkAsked
from node.engine.flow import Room
from node.files.store import SERVE_QUEUE_BYTES_MAX, FileStore
from protocol.limits import CHUNK_BYTES_MAX
from protocol.message import Chunk, Piece, encode_message

_OWED_MAX: Final = 64  # chunks that one peer may ask for before it has taken them; it needs 4, or 16
_FAST_OWED: Final = 4  # a peer that asks for more chunks at a time has a fast link
_TOGETHER: Final = 8  # chunks that are read in one go for such a peer
_TURN_MS: Final = 5  # until a peer may have taken what waits for it
Pieces: TypeAlias = Callable[[PublicKey], Room | None]


class ChunkLinks(Protocol):
    """The links to other nodes, as far as chunks are sent over them."""

    def send(self, peer: PublicKey, message: bytes) -> bool:
        """Queue a message; False: there is no link."""

    def queued_bytes(self, peer: PublicKey) -> int:
        """The bytes queued for a peer."""


def whole_only(_peer: PublicKey) -> None:
    """How much of a chunk a peer takes now: it takes no pieces."""


class ChunkServer:
    """Sends peers the chunks that they asked for. pieces: the size that a peer takes now; None: whole chunks only."""

    def __init__(self, store: FileStore, links: ChunkLinks, pieces: Pieces) -> None:
        self._store = store
        self._links = links
        self._pieces = pieces
        self._owed: dict[PublicKey, dict[bytes, int]] = {}  # chunks in the order of the questions; from where on
        self._asked = Bell()
        self._read: tuple[bytes, bytes | None] = b"", None  # the chunk that was served last

    def asked(self, event: ChunkAsked) -> None:
        """A peer wants a chunk."""
        owed = self._owed.setdefault(event.peer, {})
        if len(owed) < _OWED_MAX:
            owed[event.hash] = event.start
            self._asked.ring()

    def lost(self, peer: PublicKey) -> None:
        """A link is gone."""
        self._owed.pop(peer, None)

    def drop(self) -> None:
        """Files are about to be deleted."""
        self._read = b"", None

    async def run(self) -> None:
        """Answer, for ever."""
        while True:
            asked, wait_ms = self._asked.next, -1
            for peer in list(self._owed):
                pieces = self._pieces(peer)
                room = pieces or self._whole(peer)
                if pieces is not None and room.size_bytes >= CHUNK_BYTES_MAX and (several := self._several(peer)):
                    await self._serve_whole(peer, several)
                    wait_ms = 0
                elif room.size_bytes:
                    await self._serve(peer, room.size_bytes)
                    wait_ms = 0
                else:
                    wait_ms = room.wait_ms if wait_ms < 0 else min(wait_ms, room.wait_ms)
            if not self._owed:
                await asked.wait()
            elif wait_ms:
                with trio.move_on_after(wait_ms / 1000):
                    await asked.wait()

    def _whole(self, peer: PublicKey) -> Room:
        return Room(CHUNK_BYTES_MAX if self._links.queued_bytes(peer) < SERVE_QUEUE_BYTES_MAX else 0, _TURN_MS)

    def _several(self, peer: PublicKey) -> list[bytes]:
        """The next chunks of a peer whose link is fast, as it shows by asking for many whole ones; else none."""
        owed = self._owed.get(peer, {})
        return [*islice(owed, _TOGETHER)] if len(owed) > _FAST_OWED and not any(owed.values()) else []

    async def _serve_whole(self, peer: PublicKey, hashes: list[bytes]) -> None:
        contents = await trio.to_thread.run_sync(lambda: [*map(self._store.read, hashes)])
        for known, content in zip(hashes, contents, strict=True):
            owed = self._owed.get(peer, {})
            if owed.get(known) != 0:
                return  # the link was lost meanwhile
            del owed[known]
            if not self._links.send(peer, encode_message(Chunk(known, content))) or not owed:
                del self._owed[peer]

    async def _serve(self, peer: PublicKey, size_bytes: int) -> None:
        """Send a peer the next piece that it asked for, or say that the chunk is not here."""
        if peer not in self._owed:
            return  # its link was lost while another was served
        chunk_hash = next(iter(self._owed[peer]))
        if self._read[0] != chunk_hash or self._read[1] is None:  # what was missing may have come
            self._read = chunk_hash, await trio.to_thread.run_sync(self._store.read, chunk_hash)
        content = self._read[1]
        owed = self._owed.get(peer)
        if owed is None or chunk_hash not in owed:
            return  # the link was lost meanwhile
        start = owed.pop(chunk_hash)
        answer: Chunk | Piece = Chunk(chunk_hash, content)
        if content is not None and self._pieces(peer) is not None and 0 <= start < len(content):
            part = content[start : start + size_bytes]
            if len(part) < len(content):
                answer = Piece(chunk_hash, start, len(content), part)
            if start + len(part) < len(content):
                self._owed[peer] = owed = {chunk_hash: start + len(part), **owed}
        if not self._links.send(peer, encode_message(answer)) or not owed:
            del self._owed[peer]
