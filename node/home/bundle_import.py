"""Imports a bundle atomically, without blocking the node's officers for long.

A bundle is one transaction, and blocks all other writes. Anybody can make a one-megabyte file that unpacks to gigabytes
and adds nothing. So once another writer has waited PATIENCE_NS, the import is undone and restarts after that writer.
The next attempt skips, by their hashes, the frames that added nothing. If useful frames were undone, it gets twice the
time, so the import always finishes.

A frame may stand before what it needs: a certificate, or the cutoff that endorses its branch. So the file is read in
rounds, each of which offers again what the last one left out, until nothing more comes in (SPEC.md 8.2).
"""

import os
import stat
from collections import Counter
from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager
from hashlib import sha256
from typing import BinaryIO, Final, cast

from keys.errors import BusyError, LocalError, RemoteError
from keys.translatable import told
from ledger.entries.ingest import Offered, Outcome
from ledger.entries.ledger import CommitResult, Ledger
from node.system.clock import now
from node.text.i18n import noted
from protocol.bundle import is_bundle, is_damaged, read_bundle
from protocol.frame import decode_frame
from protocol.message import Frame

DAMAGED: Final = noted("this file was damaged on its way, which says nothing about anybody: get it again")
PATIENCE_NS: Final = 300_000_000
_STORE_PER_BUNDLE: Final = 3  # bytes of store that a byte of a bundle may take, indices and spare pages included
_ROUNDS_MAX: Final = 64  # else a log in reverse order would cost the square of its frames
_PASSED_MAX: Final = 1 << 18  # frames that are remembered


class MadeWayError(BusyError):
    """The import yielded to a waiting writer. Nothing was changed: try it again."""


class Import:
    """One bundle, over all attempts. waits: whether somebody else waits; stops: whether the node is to end."""

    def __init__(
        self, path: str, waits: Callable[[], bool] = lambda: False, stops: Callable[[], bool] = lambda: False
    ) -> None:
        self._path = path
        self._waits = waits
        self._stops = stops
        self._patience_ns = PATIENCE_NS
        self._waiting_ns: int | None = None  # since when somebody waits
        # (round, hash of a frame that brought nothing) -> its index in the file, and what became of it
        self._passed: dict[tuple[int, bytes], tuple[int, Outcome]] = {}
        self._last = Outcome()  # of the item that was offered last
        self._brought = False  # anything, in this attempt

    def commit(self, ledger: Ledger) -> CommitResult:
        """Take it in; the caller applies the result.

        Raises LocalError when the file cannot be read, MadeWayError, BusyError where the node ends, and RemoteError or
        StorageError; nothing was changed then.
        """
        self._waiting_ns, self._brought = None, False
        left = Outcome()
        with open_file(self._path) as file:
            ledger.storage.reserve(_STORE_PER_BUNDLE * os.fstat(file.fileno()).st_size)
            try:
                result = ledger.commit_whole(self._rounds(file, ledger.network_id, left), self._note)
            except RemoteError as error:
                if is_bundle(file) and is_damaged(file):  # the same error, where it was found, and what it means
                    error.args = (told("{damaged} ({found})", damaged=told(DAMAGED), found=error.told),)
                raise
        whole = result.outcomes[0]  # it lists the runs of all rounds, of which some came in later
        whole.duplicates, whole.diverged = left.duplicates, left.diverged
        whole.set_aside, whole.more_aside = left.set_aside, left.more_aside
        return result

    def _rounds(self, file: BinaryIO, network_id: bytes, left: Outcome) -> Iterator[Offered]:
        """The items to offer. left: receives what was held before, and what the last round left out."""
        is_open = bytearray()  # for each item: whether some of it may still come in
        for number in range(_ROUNDS_MAX):
            left.set_aside, left.more_aside, left.diverged = [], Counter(), []
            waiting = again = False
            file.seek(0)
            for index, message in enumerate(read_bundle(file, network_id)):
                if index == len(is_open):
                    is_open.append(True)
                if not is_open[index]:
                    continue
                item = message.frame if isinstance(message, Frame) else message
                outcome = yield from self._offer(item, number, index)
                left.duplicates += 0 if number else outcome.duplicates
                left.add_left_out(outcome)
                has_branch = outcome.forks and isinstance(message, Frame)  # only the proof was kept of it
                is_open[index] = bool(outcome.set_aside or outcome.more_aside or outcome.diverged or has_branch)
                waiting = waiting or bool(is_open[index])
                again = again or (waiting and _brings(outcome))
            if not again and (number or "gap" not in left.aside()):  # the first round has not split frames
                return

    def _offer(self, item: Offered, number: int, index: int) -> Generator[Offered, None, Outcome]:
        """Offer an item in a round, unless it is known to bring nothing there; returns what became of it."""
        name = number, sha256(item).digest() if isinstance(item, bytes) else b""
        if name in self._passed and self._passed[name][0] <= index:  # an earlier copy of it may bring something
            self._waiting_ns = None  # each attempt gets further than the last
            self._end_with_node()
            return self._passed[name][1]
        outcome = self._last = Outcome()
        if number and isinstance(item, bytes):  # run by run: a fork within a frame puts off all of that frame
            yield from ((run,) for run in decode_frame(item))
        else:
            yield item
        self._brought = self._brought or _brings(outcome) or bool(outcome.diverged)
        if not (_brings(outcome) or outcome.diverged) and isinstance(item, bytes) and len(self._passed) < _PASSED_MAX:
            self._passed[name] = index, Outcome(duplicates=outcome.duplicates, more_aside=outcome.aside())
        self._make_way()
        return outcome

    def _note(self, _item: Offered, outcome: Outcome) -> None:
        self._last.add(outcome)

    def _end_with_node(self) -> None:
        if self._stops():
            raise BusyError("the node is stopping; try again when it runs")

    def _make_way(self) -> None:
        self._end_with_node()
        if not self._waits():
            self._waiting_ns = None
        elif self._waiting_ns is None:
            self._waiting_ns = now().mono_ns
        elif now().mono_ns - self._waiting_ns > self._patience_ns:
            self._patience_ns *= 2 if self._brought else 1
            raise MadeWayError("somebody waited; the import begins anew")


def _brings(outcome: Outcome) -> bool:
    return bool(outcome.new or outcome.late or outcome.forks or outcome.beside)


@contextmanager
def open_file(path: str) -> Iterator[BinaryIO]:
    """Open a file that a client names, refusing pipes and devices, which might never end. Raises LocalError."""
    if "\0" in path:
        raise LocalError("{path} is no file", path=repr(path))
    try:
        with os.fdopen(os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC), "rb") as file:
            if not stat.S_ISREG(os.fstat(file.fileno()).st_mode):
                raise LocalError("{path} is no file", path=repr(path))
            yield cast("BinaryIO", file)
    except OSError as error:
        raise LocalError("the bundle {path} cannot be read: {strerror}", path=path, strerror=error) from None
