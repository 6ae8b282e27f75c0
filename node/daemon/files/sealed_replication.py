"""Gives sealed files a second copy, at nodes that keep files but cannot decrypt them (SPEC.md 13.7).

No unencrypted step names a sealed file. So a node records which sealed step attaches it (`FileStore.note_step`), and
sends that in a `keep` message to the connected nodes that keep files, until one has the whole file. Those record the
step too, and then treat the file as their own. Every node deletes the file once all its recorded steps are erased.
"""

import logging
from collections import deque
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from random import Random
from typing import Any, Final

import trio

from keys.errors import LocalError, StorageError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from node.daemon.files.replication import FileCopies
from node.daemon.indexer.process import Indexing
from node.daemon.support.signal import RepeatingEvent
from node.engine.events import KeepRequested
from node.files.store import FileStore
from node.home.scrub import erased_files
from protocol.entry import EntryId
from protocol.message import Keep, encode_message
from protocol.version import KEEP, Version

log = logging.getLogger("hamkor")
_OFFERS_MAX: Final = 256  # queued offers; one that does not fit is repeated by its sender
_FILES_MAX: Final = 100_000  # a node takes no offers beyond so many sealed files
_STEPS_MAX: Final = 8  # for one file
_GAP_S: Final = 1.0  # between checks; `attach` records its step a moment after the step has arrived
_RETRY_S: Final = 5.0  # before asking again an indexer that has not decrypted everything yet


def replica_peers(peers: Mapping[PublicKey, Version | None]) -> list[PublicKey]:
    """Return the peers whose `hello` says that they keep files."""
    return [key for key, runs in peers.items() if runs is not None and KEEP in runs.can]


class SealedReplicator:
    """Offers this node's sealed files to other nodes, and accepts their offers.

    `keepers` returns the connected nodes that keep files. `send` queues a message. `want` starts fetching a file, and
    is None if this node keeps no files. `drop` deletes files by their list hashes, and runs in a thread.
    """

    def __init__(
        self,
        store: FileStore,
        ledger: Ledger,
        keepers: Callable[[], Collection[PublicKey]],
        send: Callable[[PublicKey, bytes], bool],
        want: Callable[[bytes], object] | None,
        drop: Callable[[Sequence[bytes]], object],
        rng: Random,
    ) -> None:
        self._store = store
        self._ledger = ledger
        self._send = send
        self._want = want
        self._drop = drop
        self.copies = FileCopies(store, keepers, send, rng, self._offer)
        self._steps: dict[bytes, set[EntryId]] = {}  # by the hash of a file's list
        self._complete_files: set[bytes] = set()
        self._offers: deque[KeepRequested] = deque(maxlen=_OFFERS_MAX)
        self._offered = RepeatingEvent()
        self.changed = RepeatingEvent()  # entries have arrived, or a step was noted

    async def follow(self) -> None:
        """Keep the recorded files current: fetch missing ones, find holders for complete ones, delete erased ones."""
        last_state: object = None
        while True:
            changed = self.changed.next
            await trio.sleep(_GAP_S)
            with suppress(StorageError):  # `status` reports errors of the store
                state = self._store.steps_version(), self._ledger.authority, self._ledger.emptied()
                if state != last_state:
                    await self._refresh()
                    last_state = state
            await changed.wait()

    async def delete_erased(self) -> None:
        """Delete the files whose recorded steps are all erased. Raises StorageError."""
        if erased := await trio.to_thread.run_sync(erased_files, self._store, self._ledger):
            await trio.to_thread.run_sync(self._drop, erased)

    async def _refresh(self) -> None:
        """Delete the erased files, reload the recorded steps, and request what is missing."""
        await self.delete_erased()
        self._steps = await trio.to_thread.run_sync(self._store.steps)
        self.copies.only_here.intersection_update(self._steps)
        self.copies.add(await trio.to_thread.run_sync(self._without_holder, list(self._steps)))
        if self._want is not None:
            for file in self._steps.keys() - self._complete_files:
                self._want(file)

    def _without_holder(self, files: Sequence[bytes]) -> list[bytes]:
        """Return the files that are complete here and that no certified node is known to have."""
        self._complete_files = {file for file in files if file in self._complete_files or self._store.is_whole(file)}
        holders = {file: self._store.holder(file) for file in self._complete_files}
        return [file for file, key in holders.items() if key is None or not self._ledger.authority.is_node(key)]

    def _offer(self, peer: PublicKey, file: bytes) -> None:
        """Ask a peer to keep a file, naming each step that attaches it."""
        for step in sorted(self._steps.get(file, ())):
            self._send(peer, encode_message(Keep(file, step)))

    def offered(self, event: KeepRequested) -> None:
        """Queue a peer's request that this node keep a file."""
        if self._want is not None and event.step not in self._steps.get(event.hash, ()):
            self._offers.append(event)
            self._offered.ring()

    async def take_offers(self) -> None:
        """Accept the queued offers of files from peers. Runs forever."""
        while True:
            offered = self._offered.next
            while self._offers:
                offer = self._offers.popleft()
                if await trio.to_thread.run_sync(self._accept_offer, offer):
                    self._steps.setdefault(offer.hash, set()).add(offer.step)
                    self.changed.ring()
            await offered.wait()

    def _accept_offer(self, offer: KeepRequested) -> bool:
        """Record an offered file and its step, and return whether the offer was accepted."""
        try:
            if not self._is_acceptable(offer):
                return False
            self._store.note_holder(offer.hash, offer.peer, is_coming=True)
            self._store.note_step(offer.hash, offer.step)
        except (OSError, LocalError) as error:  # the peer offers it again
            log.warning("sealed file not taken", extra={"error": str(error)})
            return False
        return True

    def _is_acceptable(self, offer: KeepRequested) -> bool:
        """Return whether there is space and the step is a sealed entry here.

        Offers of files attached here are refused.
        """
        if len(self._steps) >= _FILES_MAX or len(self._steps.get(offer.hash, ())) >= _STEPS_MAX:
            return False
        if self._store.is_pinned(offer.hash) or not self._store.has_room():
            return False
        entry = self._ledger.entry(offer.step)
        return entry is not None and entry.kind == "sealed" and entry.body is not None

    async def note_opened(self, indexing: Indexing) -> None:
        """Record the steps of the files that this node can decrypt, and that it has or wants.

        Runs at start-up, and before a file is deleted.
        """
        while True:
            with suppress(LocalError):  # `status` reports errors of the index and of the disk
                if not await indexing.caught_up():
                    files = (await indexing.ask({"op": "files"}))["files"]
                    if isinstance(files, list):
                        await trio.to_thread.run_sync(self._record_steps, files)
                        return self.changed.ring()
            await trio.sleep(_RETRY_S)

    def _record_steps(self, files: Sequence[Any]) -> None:
        """Record each (file, step) pair whose file is stored here. A node that keeps files then fetches the others."""
        for file, step in files:
            if self._want is not None or self._store.has(file):
                self._store.note_step(file, step)
