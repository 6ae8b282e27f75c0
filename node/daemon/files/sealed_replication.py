"""Gives sealed files a second copy, at nodes that keep files and cannot open them (SPEC.md 13.7).

No plain step names a sealed file. So a node notes which sealed step attaches it (`FileStore.note_step`), and sends that
in `keep` to the linked nodes that keep files, until one has all of it. Those note the step too, and treat the file as
their own from then on. The file goes wherever all its noted steps are erased.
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
from node.daemon.support.signal import Bell
from node.engine.events import KeepAsked
from node.files.store import FileStore
from node.home.scrub import erased_files
from protocol.entry import EntryId
from protocol.message import Keep, encode_message
from protocol.version import KEEP, Version

log = logging.getLogger("hamkor")
_OFFERS_MAX: Final = 256  # that wait; one that finds no room is made again
_FILES_MAX: Final = 100_000  # a node takes no offers beyond so many sealed files
_STEPS_MAX: Final = 8  # for one file
_GAP_S: Final = 1.0  # between looks; `attach` notes its step a moment after that has arrived
_AGAIN_S: Final = 5.0  # until an indexer is asked again that has not opened everything yet


def keeping(peers: Mapping[PublicKey, Version | None]) -> list[PublicKey]:
    """The peers whose `hello` says that they keep files."""
    return [key for key, runs in peers.items() if runs is not None and KEEP in runs.can]


class SealedCopies:
    """keepers: the linked nodes that keep files. send: queues a message. want: has a file fetched, if this node keeps
    files. drop: deletes the files of some lists, in a thread.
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
        self._whole: set[bytes] = set()
        self._offers: deque[KeepAsked] = deque(maxlen=_OFFERS_MAX)
        self._offered = Bell()
        self.changed = Bell()  # entries have arrived, or a step was noted

    async def follow(self) -> None:
        """Keep up with the noted files: fetch what is missing, find holders for the whole, delete the erased."""
        seen: object = None
        while True:
            changed = self.changed.next
            await trio.sleep(_GAP_S)
            with suppress(StorageError):  # `status` tells of the store
                state = self._store.steps_version(), self._ledger.authority, self._ledger.emptied()
                if state != seen:
                    await self._look()
                    seen = state
            await changed.wait()

    async def _look(self) -> None:
        if gone := await trio.to_thread.run_sync(erased_files, self._store, self._ledger):
            await trio.to_thread.run_sync(self._drop, gone)
        self._steps = await trio.to_thread.run_sync(self._store.steps)
        self.copies.only_here.intersection_update(self._steps)
        self.copies.add(await trio.to_thread.run_sync(self._without_holder, list(self._steps)))
        if self._want is not None:
            for file in self._steps.keys() - self._whole:
                self._want(file)

    def _without_holder(self, files: Sequence[bytes]) -> list[bytes]:
        """The files that are whole here, and that no certified node is known to have."""
        self._whole = {file for file in files if file in self._whole or self._store.is_whole(file)}
        holders = {file: self._store.holder(file) for file in self._whole}
        return [file for file, key in holders.items() if key is None or not self._ledger.authority.is_node(key)]

    def _offer(self, peer: PublicKey, file: bytes) -> None:
        for step in sorted(self._steps.get(file, ())):
            self._send(peer, encode_message(Keep(file, step)))

    def offered(self, event: KeepAsked) -> None:
        """A peer asks this node to keep a file."""
        if self._want is not None and event.step not in self._steps.get(event.hash, ()):
            self._offers.append(event)
            self._offered.ring()

    async def take_offers(self) -> None:
        """Note the files that peers offer."""
        while True:
            offered = self._offered.next
            while self._offers:
                offer = self._offers.popleft()
                if await trio.to_thread.run_sync(self._take, offer):
                    self._steps.setdefault(offer.hash, set()).add(offer.step)
                    self.changed.ring()
            await offered.wait()

    def _take(self, offer: KeepAsked) -> bool:
        try:
            if not self._is_welcome(offer):
                return False
            self._store.note_holder(offer.hash, offer.peer, is_coming=True)
            self._store.note_step(offer.hash, offer.step)
        except (OSError, LocalError) as error:  # the peer offers it again
            log.warning("sealed file not taken", extra={"error": str(error)})
            return False
        return True

    def _is_welcome(self, offer: KeepAsked) -> bool:
        """Whether there is room, and the step is a sealed entry here. No peer decides on a file attached here."""
        if len(self._steps) >= _FILES_MAX or len(self._steps.get(offer.hash, ())) >= _STEPS_MAX:
            return False
        if self._store.is_pinned(offer.hash) or not self._store.has_room():
            return False
        entry = self._ledger.entry(offer.step)
        return entry is not None and entry.kind == "sealed" and entry.body is not None

    async def note_opened(self, indexing: Indexing) -> None:
        """Note the files here that this node's own key finds: after the start, and before a noted file is deleted."""
        while True:
            with suppress(LocalError):  # `status` tells of the index, and of the disk
                if not await indexing.caught_up():
                    files = (await indexing.ask({"op": "files"}))["files"]
                    if isinstance(files, list):
                        await trio.to_thread.run_sync(self._note_all, files)
                        return self.changed.ring()
            await trio.sleep(_AGAIN_S)

    def _note_all(self, files: Sequence[Any]) -> None:
        for file, step in files:
            if self._store.has(file):
                self._store.note_step(file, step)
