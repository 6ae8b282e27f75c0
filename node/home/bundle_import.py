"""Imports a bundle atomically, without blocking the node's officers for long.

A bundle is one transaction, and blocks all other writes. Anybody can make a one-megabyte file that unpacks to gigabytes
and adds nothing. So once another writer has waited PATIENCE_NS, the import is undone and restarts after that writer.
The next attempt skips, by their hashes, the frames that added nothing. If useful frames were undone, it gets twice the
time, so the import always finishes.

A frame may come before what it needs, such as a certificate or the cutoff that endorses its branch. So the file is read
in rounds, each of which offers again what the last one left out, until nothing more is admitted (SPEC.md 8.2).
"""

import os
import stat
from collections import Counter
from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager
from hashlib import sha256
from typing import BinaryIO, Final, cast

from keys.errors import BusyError, LocalError, RemoteError
from keys.translatable import translatable
from ledger.entries.ingest import Offered, Outcome
from ledger.entries.ledger import CommitResult, Ledger
from node.system.clock import now
from node.text.i18n import noted
from protocol.bundle import is_bundle, is_damaged, read_bundle
from protocol.frame import decode_frame
from protocol.message import Frame

DAMAGED: Final = noted("this file was damaged in transit, which is no sign of forgery: get a new copy")
PATIENCE_NS: Final = 300_000_000
_STORE_PER_BUNDLE: Final = 3  # bytes of store that a byte of a bundle may take, indices and spare pages included
_ROUNDS_MAX: Final = 64  # without a limit, a log in reverse order would cost the square of its frames
_USELESS_FRAMES_MAX: Final = 1 << 18  # frames that are remembered


class MadeWayError(BusyError):
    """The import yielded to a waiting writer. Nothing was changed: try it again."""


class Import:
    """The import of one bundle, over all its attempts.

    `waits` returns whether another writer is waiting, and `stops` whether the node is stopping.
    """

    def __init__(
        self, path: str, waits: Callable[[], bool] = lambda: False, stops: Callable[[], bool] = lambda: False
    ) -> None:
        self._path = path
        self._waits = waits
        self._stops = stops
        self._patience_ns = PATIENCE_NS
        self._waiting_ns: int | None = None  # since when another writer has been waiting
        # (round, hash of a frame that added nothing) -> (its index in the file, its outcome)
        self._useless_frames: dict[tuple[int, bytes], tuple[int, Outcome]] = {}
        self._last = Outcome()  # the outcome of the item that was offered last
        self._has_added = False  # whether this attempt has added anything

    def commit(self, ledger: Ledger) -> CommitResult:
        """Make one attempt to store the bundle in one transaction. The caller applies the result.

        Raises LocalError if the file cannot be read, MadeWayError if it yielded to another writer, BusyError if the
        node is stopping, and RemoteError or StorageError. Nothing is changed in those cases.
        """
        self._waiting_ns, self._has_added = None, False
        left_out = Outcome()
        with open_file(self._path) as file:
            ledger.storage.reserve(_STORE_PER_BUNDLE * os.fstat(file.fileno()).st_size)
            try:
                result = ledger.commit_whole(self._rounds(file, ledger.network_id, left_out), self._record_outcome)
            except RemoteError as error:
                if is_bundle(file) and is_damaged(file):  # add to the error what it means for the user
                    error.args = (translatable("{damaged} ({found})", damaged=translatable(DAMAGED), found=error.told),)
                raise
        total = result.outcomes[0]  # it lists the runs of all rounds, some of which were admitted later
        total.duplicates, total.diverged = left_out.duplicates, left_out.diverged
        total.set_aside, total.more_aside = left_out.set_aside, left_out.more_aside
        return result

    def _rounds(self, file: BinaryIO, network_id: bytes, left_out: Outcome) -> Iterator[Offered]:
        """Yield the bundle's items round by round. `left_out` collects duplicates and what the last round left out."""
        is_open = bytearray()  # for each item, whether part of it may still be admitted
        for round_number in range(_ROUNDS_MAX):
            left_out.set_aside, left_out.more_aside, left_out.diverged = [], Counter(), []
            waiting = again = False
            file.seek(0)
            for index, message in enumerate(read_bundle(file, network_id)):
                if index == len(is_open):
                    is_open.append(True)
                if not is_open[index]:
                    continue
                item = message.frame if isinstance(message, Frame) else message
                outcome = yield from self._offer(item, round_number, index)
                left_out.duplicates += 0 if round_number else outcome.duplicates
                left_out.add_left_out(outcome)
                has_branch = outcome.forks and isinstance(message, Frame)  # only the fork proof was stored
                is_open[index] = bool(outcome.set_aside or outcome.more_aside or outcome.diverged or has_branch)
                waiting = waiting or bool(is_open[index])
                again = again or (waiting and _adds_something(outcome))
            if not again and (round_number or "gap" not in left_out.aside()):  # the first round has not split frames
                return

    def _offer(self, item: Offered, round_number: int, index: int) -> Generator[Offered, None, Outcome]:
        """Yield an item to the ledger, unless an earlier attempt showed that it adds nothing. Return its outcome."""
        name = round_number, sha256(item).digest() if isinstance(item, bytes) else b""
        if (
            name in self._useless_frames and self._useless_frames[name][0] <= index
        ):  # an earlier copy of it may add something
            self._waiting_ns = None  # each attempt gets further than the last
            self._check_stopping()
            return self._useless_frames[name][1]
        outcome = self._last = Outcome()
        if round_number and isinstance(item, bytes):  # run by run, since a fork within a frame defers the whole frame
            yield from ((run,) for run in decode_frame(item))
        else:
            yield item
        self._has_added = self._has_added or _adds_something(outcome) or bool(outcome.diverged)
        if (
            not (_adds_something(outcome) or outcome.diverged)
            and isinstance(item, bytes)
            and len(self._useless_frames) < _USELESS_FRAMES_MAX
        ):
            self._useless_frames[name] = index, Outcome(duplicates=outcome.duplicates, more_aside=outcome.aside())
        self._yield_if_waited_for()
        return outcome

    def _record_outcome(self, _item: Offered, outcome: Outcome) -> None:
        self._last.add(outcome)

    def _check_stopping(self) -> None:
        if self._stops():
            raise BusyError("the node is stopping; try again when it is running")

    def _yield_if_waited_for(self) -> None:
        """Raise MadeWayError if another writer has waited too long, and BusyError if the node is stopping."""
        self._check_stopping()
        if not self._waits():
            self._waiting_ns = None
        elif self._waiting_ns is None:
            self._waiting_ns = now().mono_ns
        elif now().mono_ns - self._waiting_ns > self._patience_ns:
            self._patience_ns *= 2 if self._has_added else 1
            raise MadeWayError("somebody waited; the import starts again")


def commit_bundle(ledger: Ledger, path: str) -> CommitResult:
    """Admit the bundle in a file wholly or not at all; the caller applies the result. See `Import.commit`."""
    return Import(path).commit(ledger)


def _adds_something(outcome: Outcome) -> bool:
    return bool(outcome.new or outcome.late or outcome.forks or outcome.new_on_branch)


@contextmanager
def open_file(path: str) -> Iterator[BinaryIO]:
    """Open a file that a client names, refusing pipes and devices, which might never end. Raises LocalError."""
    if "\0" in path:
        raise LocalError("{path} is not a regular file", path=repr(path))
    try:
        with os.fdopen(os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC), "rb") as file:
            if not stat.S_ISREG(os.fstat(file.fileno()).st_mode):
                raise LocalError("{path} is not a regular file", path=repr(path))
            yield cast("BinaryIO", file)
    except OSError as error:
        raise LocalError("the bundle {path} cannot be read: {strerror}", path=path, strerror=error) from None
