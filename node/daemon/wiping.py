"""Wipes erased texts from a running node's disk, while entries go on being admitted and indexed (SPEC.md 14.3).

Only two things wait for a wipe: the answer to whoever handed in the order, and the node's next checkpoint.
"""

import logging
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from typing import Final

import trio

from keys.errors import StorageError
from ledger.entries.ledger import Ledger
from node.daemon.support.signal import RepeatingEvent
from node.daemon.support.supervisor import report_failure
from node.home.scrub import describe_unwiped
from node.system.clock import retry_wait_s
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

log = logging.getLogger("hamkor")
_AGAIN_S: Final = 1.0  # before the next attempt, if a reader of the store or a new erasure has foiled the last
_ANSWER_WAIT_S: Final = 120.0  # the order is stored, so its writer must get an answer before the client gives up


class NotWipedYetError(Exception):
    """Erased texts are still on the disk, and another attempt to wipe them is due."""


class Wiper:
    """Makes one attempt at a time to wipe the store and the index.

    `scrub` wipes the store in a worker thread, and returns False if texts are left. `wait_for_index` returns when the
    indexer has wiped its files. Both raise StorageError. `note_erased` is called when texts have left the store.
    """

    def __init__(
        self,
        ledger: Ledger,
        index: SearchIndex,
        scrub: Callable[[], bool],
        wait_for_index: Callable[[], Awaitable[None]],
        note_erased: Callable[[], None],
    ) -> None:
        self._ledger = ledger
        self._index = index
        self._scrub = scrub
        self._wait_for_index = wait_for_index
        self._note_erased = note_erased
        self._asked = trio.Event()
        self._attempts = RepeatingEvent()  # `next` is set at the end of the attempt that has not begun yet
        self._failure: StorageError | None = None  # of the last attempt

    async def run(self) -> None:
        """Wipe what the last run could not, and then whenever `begin` asks for it. Runs forever."""
        failure_count = 0
        while True:
            self._asked = trio.Event()
            attempt, self._attempts = self._attempts, RepeatingEvent()
            try:
                wait_s = float("inf") if await self._attempt() else _AGAIN_S
                self._failure, failure_count = None, 0
            except StorageError as error:
                log.error("erased texts are still on the disk", extra={"error": str(error)})
                wait_s = retry_wait_s(failure_count)
                self._failure, failure_count = error, failure_count + 1
            attempt.ring()
            with trio.move_on_after(wait_s):
                await self._asked.wait()

    def describe_failure(self) -> str:
        """Say why erased texts are still on the disk, or return "" if the last attempt has not failed."""
        return "" if self._failure is None else describe_unwiped(self._failure)

    def begin(self) -> None:
        """Ask for an attempt, since texts were erased."""
        self._asked.set()

    async def wait(self) -> None:
        """If closed or erased texts are on the disk now, wait until they are gone or an attempt at that has failed."""
        try:
            self.check()
        except NotWipedYetError, StorageError:
            ended = self._attempts.next
            self.begin()
            await ended.wait()

    @asynccontextmanager
    async def awaiting_new_erasures(self) -> AsyncIterator[None]:
        """Do `wait` after the block, if texts were closed or erased during it."""
        emptied = self._ledger.emptied()
        yield
        if self._ledger.emptied() != emptied:
            with trio.move_on_after(_ANSWER_WAIT_S):
                await self.wait()

    def check(self) -> None:
        """Check that no file holds an erased text. Raises NotWipedYetError, or StorageError if a wipe has failed."""
        if not self._index.is_wiped(self._ledger):
            raise NotWipedYetError if self._failure is None else StorageError(self._failure.told)

    async def _attempt(self) -> bool:
        """Wipe the store, and wait for the index. Return False if erased texts are left in the store."""
        is_scrubbed = self._ledger.is_scrubbed()
        if not is_scrubbed:
            is_scrubbed = await trio.to_thread.run_sync(self._scrub_store)
            self._note_erased()
        await self._wait_for_index()
        return is_scrubbed

    def _scrub_store(self) -> bool:
        try:
            return self._scrub()
        except StorageError:
            raise
        except Exception as error:  # the store is as it was, so the node can go on
            raise StorageError(report_failure("wipe", error).told) from None
