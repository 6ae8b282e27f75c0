"""Finds the attached files that no other node has, and that would be lost with this disk (SPEC.md 9.4).

A connected node is asked for the last byte of each chunk, and verifies the chunk before it answers. A node that has the
whole file is recorded as its holder, for as long as its certificate is valid.
"""

import logging
from collections.abc import Callable, Collection
from contextlib import suppress
from random import Random
from typing import Final

import trio

from keys.errors import StorageError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.search.sqlite.projection import Projection
from node.daemon.support.signal import RepeatingEvent
from node.engine.events import ChunkBrought
from node.files.store import FileStore
from protocol.message import Get, encode_message

log = logging.getLogger("hamkor")
_ROUND_GAP_S: Final = (5.0, 3600.0)  # the first and the longest pause before a round of questions
_MISSES_MAX: Final = 100  # unsuccessful questions that end a round; they cost about 20 KB
_ANSWER_S: Final = 60.0
_ASK_GAP_S: Final = 0.01  # a peer disconnects if it is asked too fast
_POLL_S: Final = 1.0  # between checks for new attachments


class FileCopies:
    """Tracks which local files have no copy elsewhere, and looks for nodes that hold them.

    `peers` returns the connected nodes that can send part of a chunk. `send` queues a message, and returns False if
    there is no connection. `offer` is called with a peer and a file before that peer is asked for the file.
    """

    def __init__(
        self,
        store: FileStore,
        peers: Callable[[], Collection[PublicKey]],
        send: Callable[[PublicKey, bytes], bool],
        rng: Random,
        offer: Callable[[PublicKey, bytes], object] = lambda _peer, _file: None,
    ) -> None:
        self._store = store
        self._peers = peers
        self._send = send
        self._rng = rng
        self._offer = offer
        self.only_here: set[bytes] = set()  # files, by the hash of their chunk list
        self._changed = RepeatingEvent()  # signalled when there is a new file
        self._pending_question: tuple[PublicKey, bytes] | None = None
        self._has_chunk = False
        self._answered = RepeatingEvent()

    async def follow(self, ledger: Ledger, projection: Projection, indexed: RepeatingEvent) -> None:
        """Track the files attached at this node.

        After an act, check all of them again, since a holder may be revoked.
        """
        after, authority = -1, ledger.authority
        while True:
            index_grew = indexed.next
            if authority is not ledger.authority:
                after, authority = -1, ledger.authority
            with suppress(StorageError):  # `status` reports index errors; the next indexing step triggers another check
                cursor = projection.cursor()
                self.add(await trio.to_thread.run_sync(self._without_holder, ledger, projection, after))
                after = cursor - 1
            await trio.sleep(_POLL_S)
            await index_grew.wait()

    def add(self, files: Collection[bytes]) -> None:
        """Register files that are complete here and have no known holder."""
        if not self.only_here.issuperset(files):
            self.only_here.update(files)
            self._changed.ring()

    def _without_holder(self, ledger: Ledger, projection: Projection, after: int) -> list[bytes]:
        """Return the complete local files, attached after arrival `after`, that no certified node is known to hold."""
        holders = {file: self._store.holder(file) for file, _size in projection.attached(ledger, after)}
        unheld = [file for file, key in holders.items() if key is None or not ledger.authority.is_node(key)]
        return list(filter(self._store.is_whole, unheld))

    async def ask(self) -> None:
        """Ask peers whether they hold the files that exist only here, less often while none does. Runs forever."""
        rest_s, due_s, peers, changed = _ROUND_GAP_S[0], 0.0, set[PublicKey](), self._changed.next
        while True:
            if not self.only_here:
                await changed.wait()
            await trio.sleep(_ROUND_GAP_S[0])  # nodes that keep all files fetch them meanwhile
            previous_peers, peers = peers, set(self._peers())
            if changed.is_set():
                rest_s, due_s, changed = _ROUND_GAP_S[0], 0.0, self._changed.next
            if peers - previous_peers or trio.current_time() >= due_s:
                count = len(self.only_here)
                await self._ask_round()
                rest_s = (
                    _ROUND_GAP_S[0]
                    if len(self.only_here) < count or not previous_peers
                    else min(2 * rest_s, _ROUND_GAP_S[1])
                )
                due_s = trio.current_time() + rest_s

    async def look_again(self, ledger: Ledger) -> None:
        """Stop tracking the files for which `hamkor stick` has recorded a holder."""
        files = list(self.only_here)
        holders = await trio.to_thread.run_sync(lambda: [self._store.holder(file) for file in files])
        replicated = (file for file, key in zip(files, holders, strict=True) if key and ledger.authority.is_node(key))
        self.only_here.difference_update(replicated)

    def brought(self, event: ChunkBrought) -> None:
        """Handle a peer's reply about a chunk, if it answers our pending question."""
        if (event.peer, event.hash) == self._pending_question:
            self._has_chunk = event.content is not None
            self._answered.ring()

    async def _ask_round(self) -> None:
        """Ask the connected peers about the files that exist only here, until too many answers were negative."""
        peers, misses = sorted(self._peers()), 0
        self._rng.shuffle(peers)
        for file in self._rng.sample(sorted(self.only_here), len(self.only_here)):
            sizes = self._store.chunk_sizes(file)
            if not sizes:  # erased
                self.only_here.discard(file)
                continue
            for peer in peers:
                self._offer(peer, file)
                if await self._has_all(peer, sizes):
                    self._record_holder(file, peer)
                    peers.sort(key=peer.__ne__)  # a peer that has one file is asked first for the next
                    break
                misses += 1
            if misses >= _MISSES_MAX or not peers:
                return

    async def _has_all(self, peer: PublicKey, sizes: dict[bytes, int]) -> bool:
        """Ask a peer about each chunk in `sizes`, and return whether it has all of them."""
        for chunk, size in sizes.items():
            await trio.sleep(_ASK_GAP_S)
            self._pending_question, self._has_chunk, answered = (peer, chunk), False, self._answered.next
            if peer in self._peers() and self._send(peer, encode_message(Get(chunk, max(0, size - 1)))):
                with trio.move_on_after(_ANSWER_S):
                    await answered.wait()
            if not self._has_chunk:
                return False
        return True

    def _record_holder(self, file: bytes, holder: PublicKey) -> None:
        """Record that `holder` has a complete copy of a file."""
        self.only_here.discard(file)
        try:
            self._store.note_holder(file, holder)
        except OSError as error:  # the peer is asked again after the next start
            log.warning("holder of a file not noted", extra={"error": str(error)})
