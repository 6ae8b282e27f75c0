"""Taking in a bundle: wholly or not at all, and without keeping a node from its officers.

A bundle is one transaction, and nothing else is written while that is open. Anybody can make a file of a megabyte that
unpacks to gigabytes, and brings nothing. So the transaction makes way once somebody has waited PATIENCE_NS: it is
undone, and begun anew after them. Frames that brought nothing are passed over then, by their hashes; where others were
undone, the next attempt has twice the time, and so comes to an end.
"""

import os
import stat
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from hashlib import sha256
from typing import BinaryIO, Final, cast

from keys.errors import BusyError, LocalError, RemoteError
from keys.translatable import told
from ledger.entries.ingest import Offered, Outcome
from ledger.entries.ledger import CommitResult, Ledger
from node.clock import now
from node.i18n import noted
from protocol.bundle import is_bundle, is_damaged, read_bundle
from protocol.message import Frame

DAMAGED: Final = noted("this file was damaged on its way, which says nothing about anybody: get it again")
PATIENCE_NS: Final = 300_000_000
_STORE_PER_BUNDLE: Final = 3  # bytes of store that a byte of a bundle may take, indices and spare pages included
_PASSED_MAX: Final = 1 << 18  # frames that are remembered


class MadeWayError(BusyError):
    """Somebody waited: nothing was changed, and the same import is to be tried again."""


class Import:
    """One bundle, over all attempts. waits: whether somebody else waits; stops: whether the node is to end."""

    def __init__(
        self, path: str, waits: Callable[[], bool] = lambda: False, stops: Callable[[], bool] = lambda: False
    ) -> None:  # fmt: skip
        self._path = path
        self._waits = waits
        self._stops = stops
        self._patience_ns = PATIENCE_NS
        self._waiting_ns: int | None = None  # since when somebody waits
        self._passed: dict[bytes, Outcome] = {}  # hash of a frame that brought nothing -> what became of it
        self._brought = False  # anything, in this attempt

    def commit(self, ledger: Ledger) -> CommitResult:
        """Take it in; the caller applies the result.

        Raises LocalError when the file cannot be read, MadeWayError, BusyError where the node ends, and RemoteError or
        StorageError; nothing was changed then.
        """
        self._waiting_ns, self._brought = None, False
        over: list[Outcome] = []
        with open_file(self._path) as file:
            ledger.storage.reserve(_STORE_PER_BUNDLE * os.fstat(file.fileno()).st_size)
            messages = read_bundle(file, ledger.network_id)
            items = (item.frame if isinstance(item, Frame) else item for item in messages)
            try:
                result = ledger.commit_whole(self._left(items, over), self._note)
            except RemoteError as error:
                if is_bundle(file) and is_damaged(file):  # the same error, where it was found, and what it means
                    error.args = (told("{damaged} ({found})", damaged=told(DAMAGED), found=error.told),)
                raise
        for outcome in over:
            result.outcomes[0].duplicates += outcome.duplicates
            result.outcomes[0].more_aside.update(outcome.aside())
        return result

    def _left(self, items: Iterator[Offered], over: list[Outcome]) -> Iterator[Offered]:
        """The items without those that are known to bring nothing."""
        for item in items:
            known = self._passed.get(sha256(item).digest()) if self._passed and isinstance(item, bytes) else None
            if known is None:
                yield item
            else:
                over.append(known)
                self._waiting_ns = None  # each attempt gets further than the last
                self._end_with_node()

    def _note(self, item: Offered, outcome: Outcome) -> None:
        useful = outcome.new or outcome.late or outcome.forks or outcome.diverged or outcome.branches
        self._brought = self._brought or bool(useful)
        if not useful and isinstance(item, bytes) and len(self._passed) < _PASSED_MAX:
            brief = Outcome(duplicates=outcome.duplicates)
            brief.more_aside.update(outcome.aside())
            self._passed[sha256(item).digest()] = brief
        self._make_way()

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


@contextmanager
def open_file(path: str) -> Iterator[BinaryIO]:
    """A file that somebody else names: no pipe or device, which might never end. Raises LocalError."""
    if "\0" in path:
        raise LocalError("{path} is no file", path=repr(path))
    try:
        with os.fdopen(os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC), "rb") as file:
            if not stat.S_ISREG(os.fstat(file.fileno()).st_mode):
                raise LocalError("{path} is no file", path=repr(path))
            yield cast("BinaryIO", file)
    except OSError as error:
        raise LocalError("the bundle {path} cannot be read: {strerror}", path=path, strerror=error) from None
