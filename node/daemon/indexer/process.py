"""Runs the indexer process for the daemon: signals new entries to it, and reads its progress.

An indexer failure never refuses an entry. If the process exits, it is restarted after a growing pause. Meanwhile
`failure` has the reason, and answers say how many entries were not searched (`node/api/incomplete.py`).
"""

import logging
import signal
import socket
import subprocess
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from pathlib import Path
from typing import Final, cast

import trio

from keys.errors import BusyError, StorageError
from keys.signing import SigningKey
from keys.translatable import told
from ledger.entries.ledger import Ledger
from ledger.search.sqlite.projection import Projection
from node.daemon.indexer.channel import SILENT, Asking
from node.daemon.support.parent_death import Lifeline
from node.daemon.support.program_files import REPLACED, is_replaced
from node.daemon.support.signal import Bell
from node.home.restart import SIGNALS, begin_again
from node.system.clock import retry_wait_s
from node.system.subprocesses import python
from node.text.i18n import noted
from protocol.codec import Value
from protocol.entry import EntryId

log = logging.getLogger("hamkor")
_GAP_S: Final = 1.0  # between the indexer's steps while entries come in
_LINE_BYTES_MAX: Final = 4096  # of what it says last
_WAIT_S: Final = 10.0  # for entries that have just come: the indexer is late by a second at most, busy machines by more
_SOUND_S: Final = 60.0  # one that has worked for so long failed for a new reason
_FOR_THE_NODE: Final = (signal.SIGTERM, signal.SIGHUP, signal.SIGINT)  # the indexer ignores them once it has started
_KILLED: Final = noted("the process that keeps the search index was killed; is there enough memory?")
_FORBIDDEN: Final = noted(
    "the system forbids the process that keeps the search index a call that it needs: allow @system-service"
    " (SystemCallFilter of its unit)"
)
_STUCK_S: Final = 60.0  # a step takes less than one
_STUCK: Final = noted("the process that keeps the search index does not answer; restart the node")
_SILENT: Final = noted("the process that keeps the search index ended without a word")


class Indexing:
    """Keeps the index in the folder `home` up to date with the ledger. arrived: rung when entries arrive.

    key: the node's. The indexer opens the node's sealed entries in memory, and answers questions about them.
    """

    def __init__(
        self, home: Path, ledger: Ledger, projection: Projection, arrived: Bell, key: SigningKey | None = None
    ) -> None:
        self._home = home
        self._ledger = ledger
        self._projection = projection
        self._arrived = arrived
        self.indexed = Bell()  # it has more
        self.rebuilding = False  # the next indexer rebuilds the index
        self.failure = ""  # why the last indexer ended, until another has taken a step
        self._failures = 0  # one after another
        self._asked: float | None = None  # when the indexer was told of entries, until it answers
        self._hurry = Bell()  # somebody waits for it
        self._process: trio.Process | None = None
        self._key = key
        self._asking: Asking | None = None

    async def run(self) -> None:
        """Keep the indexer running, and tell it when entries have arrived."""
        while True:
            started = trio.current_time()
            try:
                if self.rebuilding:
                    self.rebuilding = False
                    self._projection.start_again()
                why = await self._run_one()
            except StorageError as error:
                why = str(error)
            except OSError as error:  # no memory, or no process more
                why = _why_not_started(error)
            if self.rebuilding or not why:
                continue
            self._failures = 1 if trio.current_time() - started > _SOUND_S else self._failures + 1
            self.failure = why
            wait_s = retry_wait_s(self._failures - 1)
            log.error("indexer ended", extra={"error": why, "again_in_s": wait_s})
            self.indexed.ring()  # whoever waits for it is told
            await trio.sleep(wait_s)

    async def _run_one(self) -> str:
        """One process, until it ends; returns why it did, or "" where that is no failure."""
        if is_replaced():  # another program may write an index that this one misreads
            return REPLACED
        plain = ("plain",) if self.failure == _FORBIDDEN else ()
        ours, theirs = socket.socketpair()
        with ours, closing(Lifeline()) as lifeline:
            with theirs:
                asked = () if self._key is None else (f"ask={theirs.fileno()}",)
                command, environment = python("node.daemon.indexer.main", str(self._home), *plain, *asked)
                process = await trio.lowlevel.open_process(
                    command,
                    stdin=subprocess.PIPE,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.STDOUT,
                    start_new_session=True,
                    env=environment,
                    pass_fds=(theirs.fileno(), lifeline.descriptor),
                )
            self._process, self._asked = process, None
            try:
                lifeline.tie(process.pid)
                if self._key is not None:
                    self._asking = Asking(ours, self._key)
                    with suppress(trio.BrokenResourceError):  # it has exited; the reason is reported below
                        await self._asking.start()
                last = await self._follow(process)
                status = await process.wait()
                if -status in SIGNALS:  # it reads the same store
                    begin_again()
                if -status in _FOR_THE_NODE:  # the node has most likely got it, too, and ends this task
                    await trio.sleep(_GAP_S)
                    return ""
                return _why_ended(status, last)
            finally:
                self._process = self._asking = None
                process.kill()
                with trio.CancelScope(shield=True):
                    await process.wait()

    async def _follow(self, process: trio.Process) -> str:
        """Follow the process until it exits; returns its last line of output."""
        assert process.stdin is not None
        assert process.stdout is not None
        said = b""
        async with trio.open_nursery() as nursery:
            nursery.start_soon(self._tell, process.stdin)
            async for part in process.stdout:
                said = (said + part)[-_LINE_BYTES_MAX:]
                if b".\n" in part:
                    self.failure = ""
                self._asked = None
                self.indexed.ring()
            nursery.cancel_scope.cancel()
        return said.decode("utf-8", "replace").strip().split("\n")[-1].strip()

    async def _tell(self, stream: trio.abc.SendStream) -> None:
        """Signal new entries: at once after a quiet time or if a request waits, otherwise every _GAP_S."""
        while True:
            arrived, hurry = self._arrived.next, self._hurry.next
            with suppress(trio.BrokenResourceError, trio.ClosedResourceError):
                self._asked = self._asked or trio.current_time()
                await stream.send_all(b".")
            with trio.move_on_after(_GAP_S):
                await hurry.wait()
            await arrived.wait()

    def trouble(self) -> str:
        """Why the index does not follow now, or ""."""
        late = self._asked is not None and trio.current_time() - self._asked > _STUCK_S
        return self.failure or (_STUCK if late else "")

    async def caught_up(self, wait_s: float = _WAIT_S) -> int:
        """Wait briefly for the index to catch up with the ledger; returns how many entries it still lacks.

        Nobody waits for an indexer that has ended again and again. Raises StorageError where the index cannot be read.
        """
        due = self._ledger.arrival()
        with trio.move_on_after(wait_s):
            while self._projection.cursor() < due and not (self.failure and self._failures > 1):
                indexed = self.indexed.next
                self._hurry.ring()
                await indexed.wait()
        return self.missing(due)

    async def seal(
        self, space: bytes, kind: str, body: bytes, refs: Sequence[EntryId] = ()
    ) -> list[tuple[str, bytes | None, bytes]]:
        """The (kind, space, body) drafts that this node must sign to seal an entry for a compartment."""
        answer = await self.ask({"op": "seal", "space": space, "kind": kind, "body": body, "refs": [*refs]})
        return cast("list[tuple[str, bytes | None, bytes]]", answer["drafts"])

    async def receipts_due(self) -> list[EntryId]:
        """The sealed records for this node's unit that came since this was asked last, and have no receipt by it."""
        if not self._projection.sealed(0, 1):
            return []
        return cast("list[EntryId]", (await self.ask({"op": "receipts"}))["due"])

    async def ask(self, question: Mapping[str, Value]) -> dict[str, Value]:
        """Ask the indexer about sealed entries (`channel.py`). Raises BusyError if it does not answer."""
        if self._asking is None:
            raise BusyError(self.failure or SILENT)
        return await self._asking.ask(question)

    def missing(self, due: int | None = None) -> int:
        """How many of the first `due` entries (all that have arrived) the index lacks."""
        return max(0, (self._ledger.arrival() if due is None else due) - self._projection.cursor())

    def rebuild(self) -> None:
        """Have the index built from the beginning, by the next indexer."""
        self.rebuilding = True
        if self._process is not None:
            self._process.kill()


def _why_not_started(error: OSError) -> str:
    return told("the process that keeps the search index cannot be started: {why}", why=error.strerror)


def _why_ended(status: int, last: str) -> str:
    """Why the indexer exited, in words. last: its last line of output, in which dots only mark progress."""
    if status == -signal.SIGSYS:
        return _FORBIDDEN
    if status == -signal.SIGKILL:
        return _KILLED
    if status < 0:
        return told("signal {number} ended the process that keeps the search index", number=-status)
    return last if last.strip(".") else _SILENT
