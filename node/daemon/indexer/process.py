"""Runs the indexer process for the daemon: signals new entries to it, and reads its progress.

An indexer failure never refuses an entry. If the process exits, it is restarted after a growing pause. Meanwhile
`failure` has the reason, and answers say how many entries were not searched (`node/api/incomplete.py`).
"""

import json
import logging
import signal
import socket
import subprocess
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from pathlib import Path
from typing import Final, cast

import trio

from keys.errors import BusyError, FormatError, StorageError
from keys.signing import SigningKey
from keys.translatable import deserialize_message, translatable
from ledger.entries.ledger import Ledger
from ledger.search.index import SHORT_BACKLOG
from ledger.search.sqlite.projection import Projection
from node.daemon.indexer.channel import SILENT, IndexerChannel
from node.daemon.support.parent_death import Lifeline
from node.daemon.support.program_files import REPLACED, is_replaced
from node.daemon.support.signal import RepeatingEvent
from node.home.restart import SIGNALS, begin_again
from node.system.clock import retry_wait_s
from node.system.subprocesses import python
from node.text.i18n import noted
from protocol.codec import Value
from protocol.entry import EntryId

log = logging.getLogger("hamkor")
_GAP_S: Final = 1.0  # between the indexer's steps while entries come in
_LINE_BYTES_MAX: Final = 4096  # how much of the indexer's latest output is kept
_WAIT_S: Final = 10.0  # for the index to catch up, which takes at most a second unless the machine is busy
_HEALTHY_S: Final = 60.0  # after running this long, a failure does not count as a repeated one
_STOP_SIGNALS: Final = (signal.SIGTERM, signal.SIGHUP, signal.SIGINT)  # the indexer ignores them once it has started
_KILLED: Final = noted("the search index process was killed; is there enough memory?")
_FORBIDDEN: Final = noted(
    "a system call that the search index process needs is blocked: allow @system-service in SystemCallFilter of the "
    "systemd unit"
)
_STUCK_S: Final = 60.0  # a step normally takes less than a second
_SILENCE_S: Final = 600.0  # for how long `status` reports a question that was not answered
_STUCK: Final = noted("the search index process does not answer; restart the node")
_SILENT: Final = noted("the search index process exited without an error message")


class Indexing:
    """Keeps the index in the folder `home` up to date with the ledger. `arrived` is rung when entries arrive.

    With the node's `key`, the indexer also decrypts the node's sealed entries in memory, and answers questions about
    them.
    """

    def __init__(
        self,
        home: Path,
        ledger: Ledger,
        projection: Projection,
        arrived: RepeatingEvent,
        key: SigningKey | None = None,
        store_mib_max: int = 0,
    ) -> None:
        self._home = home
        self._store_mib_max = store_mib_max
        self._ledger = ledger
        self._projection = projection
        self._arrived = arrived
        self.indexed = RepeatingEvent()  # rung when the index has grown, or the indexer has failed
        self.rebuilding = False  # the next indexer rebuilds the index
        self.failure = ""  # why the last indexer ended, until another has taken a step
        self._unanswered_at: float | None = None
        self._shortage = ""  # why the indexer has room only for alerts
        self._failures = 0  # in a row
        self._signalled_at: float | None = None  # when new entries were signalled; None once it has replied
        self._hurry = RepeatingEvent()  # rung when a request waits for the index
        self._process: trio.Process | None = None
        self._key = key
        self._channel: IndexerChannel | None = None

    async def run(self) -> None:
        """Keep the indexer running, and tell it when entries have arrived."""
        while True:
            started = trio.current_time()
            try:
                if self.rebuilding:
                    self.rebuilding = False
                    self._projection.start_again()
                reason = await self._run_process()
            except StorageError as error:
                reason = str(error)
            except OSError as error:  # out of memory or of processes
                reason = _describe_start_failure(error)
            if self.rebuilding or not reason:
                continue
            self._failures = 1 if trio.current_time() - started > _HEALTHY_S else self._failures + 1
            self.failure = reason
            wait_s = retry_wait_s(self._failures - 1)
            log.error("indexer ended", extra={"error": reason, "again_in_s": wait_s})
            self.indexed.ring()  # wake the requests that wait for the index
            await trio.sleep(wait_s)

    async def _run_process(self) -> str:
        """Run one indexer process until it exits. Return why it did, or "" if that is not a failure."""
        if is_replaced():  # another program may write an index that this one misreads
            return REPLACED
        priority_argument = ("plain",) if self.failure == _FORBIDDEN else ()
        daemon_end, indexer_end = socket.socketpair()
        with daemon_end, closing(Lifeline()) as lifeline:
            with indexer_end:
                ask_argument = () if self._key is None else (f"ask={indexer_end.fileno()}",)
                command, environment = python(
                    "node.daemon.indexer.main",
                    str(self._home),
                    f"mib={self._store_mib_max}",
                    *priority_argument,
                    *ask_argument,
                )
                process = await trio.lowlevel.open_process(
                    command,
                    stdin=subprocess.PIPE,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.STDOUT,
                    start_new_session=True,
                    env=environment,
                    pass_fds=(indexer_end.fileno(), lifeline.descriptor),
                )
            self._process, self._signalled_at = process, None
            try:
                lifeline.tie(process.pid)
                if self._key is not None:
                    self._channel, self._unanswered_at = IndexerChannel(daemon_end, self._key), None
                    with suppress(trio.BrokenResourceError):  # it has exited; the reason is reported below
                        await self._channel.start()
                last_line = await self._read_progress(process)
                status = await process.wait()
                if -status in SIGNALS:  # the daemon reads the same store, so it restarts too
                    begin_again()
                if -status in _STOP_SIGNALS:  # the node most likely got it too, and will cancel this task
                    await trio.sleep(_GAP_S)
                    return ""
                return _describe_exit(status, last_line)
            finally:
                self._process, self._channel, self._shortage = None, None, ""
                process.kill()
                with trio.CancelScope(shield=True):
                    await process.wait()

    async def _read_progress(self, process: trio.Process) -> str:
        """Signal arrivals to the process and read its progress until it exits. Return its last line of output."""
        assert process.stdin is not None
        assert process.stdout is not None
        output = b""
        async with trio.open_nursery() as nursery:
            nursery.start_soon(self._signal_arrivals, process.stdin)
            async for chunk in process.stdout:
                output = (output + chunk)[-_LINE_BYTES_MAX:]
                self._note_step(output.decode("utf-8", "replace").split("\n")[:-1])
                self._signalled_at = None
                self.indexed.ring()
            nursery.cancel_scope.cancel()
        return output.decode("utf-8", "replace").strip().split("\n")[-1].strip()

    def _note_step(self, lines: Sequence[str]) -> None:
        """Take in the indexer's latest report of a step: ".", or "! " and why it is short of space."""
        reports = [line for line in lines if line == "." or line.startswith("! ")]
        if reports:
            shortage = deserialize_message(json.loads(reports[-1][2:] or "null")) or ""
            if shortage and not self._shortage:
                log.error("only alerts are indexed", extra={"error": shortage})
            self.failure, self._shortage = "", shortage

    async def _signal_arrivals(self, stream: trio.abc.SendStream) -> None:
        """Signal new entries: at once after a quiet time or if a request waits, otherwise every _GAP_S."""
        while True:
            arrived, hurry = self._arrived.next, self._hurry.next
            with suppress(trio.BrokenResourceError, trio.ClosedResourceError):
                self._signalled_at = self._signalled_at or trio.current_time()
                await stream.send_all(b".")
            with trio.move_on_after(_GAP_S):
                await hurry.wait()
            await arrived.wait()

    def trouble(self) -> str:
        """Return why the index is not catching up now, or ""."""
        late = self._signalled_at is not None and trio.current_time() - self._signalled_at > _STUCK_S
        return self.failure or (_STUCK if late else self._shortage)

    async def caught_up(self, wait_s: float = _WAIT_S, *, patient: bool = True) -> int:
        """Wait briefly for the index to catch up with the ledger, and return how many entries it still lacks.

        Unless `patient`, wait only for the alerts if the backlog is long; and always, if space is short. There is no
        wait if the indexer keeps failing. Raises StorageError if the index cannot be read.
        """
        target, steps = self._ledger.arrival(), 0
        with trio.move_on_after(wait_s):
            while not (self.failure and self._failures > 1):
                progress, indexed = self._projection.progress(self._ledger), self.indexed.next
                if not (progress.is_worth_waiting(target) or (patient and progress.missing(target))):
                    return progress.missing(target)
                if self._shortage and (progress.has_alerts(target) or steps > 1):  # the first may have begun earlier
                    break
                self._hurry.ring()
                await indexed.wait()
                steps += bool(self._shortage)
        return self.missing(target)

    async def wiped(self) -> None:
        """Wait until the index's files have no trace of the texts that are closed or erased now.

        Raises StorageError if the index cannot be read, or the indexer keeps failing.
        """
        emptied = self._ledger.emptied()
        while emptied:
            progress, indexed = self._projection.progress(self._ledger), self.indexed.next
            if progress.wiped >= emptied:
                return
            if self.failure and self._failures > 1:
                raise StorageError(self.failure)
            if not progress.is_settled:
                self._hurry.ring()
            await indexed.wait()

    async def index_record(self, prefix: str) -> None:
        """If the backlog is long, have a record indexed out of turn, so that it can be read and added to."""
        with suppress(BusyError, FormatError):  # the request's handler reports both
            if self.missing() > SHORT_BACKLOG and len(ids := self._ledger.ids_with(prefix)) == 1:
                await self.ask({"op": "index", "entry": ids[0]})

    async def reindex(self) -> None:
        """Return once the old index is gone. If the indexer answers, it lives on and keeps what it has decrypted."""
        try:
            await self.ask({"op": "reindex"})
        except BusyError, StorageError:
            self.rebuild()
            while self.rebuilding:
                await trio.sleep(0.01)

    async def seal(
        self, space: bytes, kind: str, body: bytes, refs: Sequence[EntryId] = ()
    ) -> list[tuple[str, bytes | None, bytes]]:
        """Return the (kind, space, body) drafts that this node must sign to seal an entry for a compartment."""
        await self.caught_up(patient=False)  # or the indexer would miss the keys that it has just made, and make more
        answer = await self.ask({"op": "seal", "space": space, "kind": kind, "body": body, "refs": [*refs]})
        return cast("list[tuple[str, bytes | None, bytes]]", answer["drafts"])

    async def receipts_due(self) -> list[EntryId]:
        """Return the sealed records for this node's unit that are new since the last call and need its receipt."""
        if not self._projection.sealed(0, 1):
            return []
        return cast("list[EntryId]", (await self.ask({"op": "receipts"}))["due"])

    async def ask(self, question: Mapping[str, Value]) -> dict[str, Value]:
        """Ask the indexer about sealed entries (`channel.py`). Raises BusyError if it does not answer."""
        with trio.move_on_after(_WAIT_S):
            while self._channel is None and self._key is not None and not self.failure:  # the indexer is starting
                await self.indexed.next.wait()
        if self._channel is None:
            raise BusyError(self.failure or SILENT)
        if question.get("op") != "read":  # only these put sealed records into answers
            return await self._channel.ask(question)
        try:
            answer = await self._channel.ask(question)
        except BusyError:
            self._unanswered_at = trio.current_time()
            raise
        self._unanswered_at = None
        return answer

    def describe_silence(self) -> str:
        """Return a sentence if a recent question about sealed entries got no answer, and none has got one since."""
        is_recent = self._unanswered_at is not None and trio.current_time() - self._unanswered_at < _SILENCE_S
        return SILENT if is_recent else ""

    def missing(self, due: int | None = None) -> int:
        """Return how many of the first `due` entries the index lacks; by default, of all that have arrived."""
        return self._projection.progress(self._ledger).missing(self._ledger.arrival() if due is None else due)

    def rebuild(self) -> None:
        """Stop the indexer, so that the next one builds the index from the beginning."""
        self.rebuilding = True
        if self._process is not None:
            self._process.kill()


def _describe_start_failure(error: OSError) -> str:
    return translatable("the search index process cannot be started: {why}", why=error.strerror)


def _describe_exit(status: int, last_line: str) -> str:
    """Return why the indexer exited, in words. A `last_line` of dots only marks progress and is not a reason."""
    if status == -signal.SIGSYS:
        return _FORBIDDEN
    if status == -signal.SIGKILL:
        return _KILLED
    if status < 0:
        return translatable("the search index process was stopped by signal {number}", number=-status)
    return last_line if last_line.strip(".") and not last_line.startswith("! ") else _SILENT
