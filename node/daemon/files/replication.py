"""Finds out which attached files no other node has: those die with this disk (SPEC.md 9.4).

A linked node is asked for the last byte of each chunk; it checks the chunk before it answers. A node that had all of a
file is noted, and counts as its holder for as long as its certificate does.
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
from node.daemon.support.signal import Bell
from node.engine.events import ChunkBrought
from node.files.store import FileStore
from protocol.message import Get, encode_message

log = logging.getLogger("hamkor")
_REST_S: Final = (5.0, 3600.0)  # before a round of questions: at first, and at most
_MISSES_MAX: Final = 100  # questions in vain that end a round: some 20 KB
_ANSWER_S: Final = 60.0
_ASK_GAP_S: Final = 0.01  # a peer ends a link over which it is asked too fast
_LOOK_GAP_S: Final = 1.0  # between looks at what was attached


class FileCopies:
    """peers: the linked nodes that can send a part of a chunk. send: queues a message; False where there is no link.

    offer: called with a peer and a file before that peer is asked for it.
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
        self.only_here: set[bytes] = set()  # hashes of lists
        self._changed = Bell()  # there is a new file
        self._asked: tuple[PublicKey, bytes] | None = None
        self._has_chunk = False
        self._answered = Bell()

    async def follow(self, ledger: Ledger, projection: Projection, indexed: Bell) -> None:
        """Note the files that are attached at this node; after an act, look at all again: a holder may be revoked."""
        after, authority = -1, ledger.authority
        while True:
            more = indexed.next
            if authority is not ledger.authority:
                after, authority = -1, ledger.authority
            with suppress(StorageError):  # `status` tells of the index; its next step brings another look
                cursor = projection.cursor()
                self.add(await trio.to_thread.run_sync(self._without_holder, ledger, projection, after))
                after = cursor - 1
            await trio.sleep(_LOOK_GAP_S)
            await more.wait()

    def add(self, files: Collection[bytes]) -> None:
        """These files are whole here, and have no holder."""
        if not self.only_here.issuperset(files):
            self.only_here.update(files)
            self._changed.ring()

    def _without_holder(self, ledger: Ledger, projection: Projection, after: int) -> list[bytes]:
        holders = {file: self._store.holder(file) for file, _size in projection.attached(ledger, after)}
        unheld = [file for file, key in holders.items() if key is None or not ledger.authority.is_node(key)]
        return list(filter(self._store.is_whole, unheld))

    async def ask(self) -> None:
        """Look for holders, ever more rarely while none is found."""
        rest_s, due_s, peers, changed = _REST_S[0], 0.0, set[PublicKey](), self._changed.next
        while True:
            if not self.only_here:
                await changed.wait()
            await trio.sleep(_REST_S[0])  # nodes that keep all files fetch them meanwhile
            before, peers = peers, set(self._peers())
            if changed.is_set():
                rest_s, due_s, changed = _REST_S[0], 0.0, self._changed.next
            if peers - before or trio.current_time() >= due_s:
                count = len(self.only_here)
                await self._ask_round()
                rest_s = _REST_S[0] if len(self.only_here) < count or not before else min(2 * rest_s, _REST_S[1])
                due_s = trio.current_time() + rest_s

    async def look_again(self, ledger: Ledger) -> None:
        """Drop the files for which `hamkor stick` has noted a holder."""
        files = list(self.only_here)
        holders = await trio.to_thread.run_sync(lambda: [self._store.holder(file) for file in files])
        held = (file for file, key in zip(files, holders, strict=True) if key and ledger.authority.is_node(key))
        self.only_here.difference_update(held)

    def brought(self, event: ChunkBrought) -> None:
        """A peer has answered a question, perhaps ours."""
        if (event.peer, event.hash) == self._asked:
            self._has_chunk = event.content is not None
            self._answered.ring()

    async def _ask_round(self) -> None:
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
                    self._note(file, peer)
                    peers.sort(key=peer.__ne__)  # who has one file is asked first for the next
                    break
                misses += 1
            if misses >= _MISSES_MAX or not peers:
                return

    async def _has_all(self, peer: PublicKey, sizes: dict[bytes, int]) -> bool:
        for chunk, size in sizes.items():
            await trio.sleep(_ASK_GAP_S)
            self._asked, self._has_chunk, answered = (peer, chunk), False, self._answered.next
            if peer in self._peers() and self._send(peer, encode_message(Get(chunk, max(0, size - 1)))):
                with trio.move_on_after(_ANSWER_S):
                    await answered.wait()
            if not self._has_chunk:
                return False
        return True

    def _note(self, file: bytes, holder: PublicKey) -> None:
        self.only_here.discard(file)
        try:
            self._store.note_holder(file, holder)
        except OSError as error:  # it is asked for again after the next start
            log.warning("holder of a file not noted", extra={"error": str(error)})
