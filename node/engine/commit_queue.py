"""The queue for the disk: the next commit takes all waiting items, up to a size. No I/O, no clock."""

from collections import deque
from dataclasses import dataclass
from typing import Final

from ledger.entries.ingest import Offered
from node.engine.pace import RateLimit
from node.engine.peer import Peer
from node.engine.settings import MS, EngineSettings

_KEPT_BYTES_MAX: Final = 256 * 1024  # a closed link's items are kept only within this many bytes at the queue's front
_KEPT_ITEMS_MAX: Final = 64


@dataclass(frozen=True, slots=True)
class Origin:
    """Where a queued item came from: a peer's frame (or fork proof), or a request on this machine."""

    peer: Peer | None = None  # the link itself, so that a new link is not credited with an old one's frames
    frame: int | None = None
    request: int | None = None
    size_bytes: int = 0
    written: bool = False  # just written on this machine, so no other node has it


@dataclass(frozen=True, slots=True)
class CommitBatch:
    """The input of one commit: the items or a bundle, and their origins."""

    origins: tuple[Origin, ...] = ()
    items: tuple[Offered, ...] = ()
    bundle: str | None = None  # its path


class CommitQueue:
    """A queue of items that are committed together."""

    def __init__(self, settings: EngineSettings) -> None:
        self._settings = settings
        self._queue: deque[tuple[Origin, Offered | str]] = deque()  # a str is a bundle's path
        self._pace = RateLimit(settings.commit_wait_ms * MS, settings.burst)
        self._size_bytes = 0  # added since the queue was last empty
        self._awaited = False  # a local writer waits for one of the items

    def __len__(self) -> int:
        return len(self._queue)

    @property
    def awaited(self) -> bool:
        """Whether a local writer is waiting for one of the queued items."""
        return self._awaited

    def add(self, origin: Origin, item: "Offered | str") -> None:
        """Queue an item, or the path of a bundle."""
        self._queue.append((origin, item))
        self._size_bytes += origin.size_bytes
        self._awaited = self._awaited or origin.request is not None

    def drop(self, peer: Peer, *, is_banned: bool = False) -> None:
        """Drop the items from a closed link, which sync will fetch again, except for the first few of an honest peer.

        Those may be all that a short connection has brought.
        """
        remaining: deque[tuple[Origin, Offered | str]] = deque()
        size_bytes = 0
        for origin, item in self._queue:
            size_bytes += origin.size_bytes
            is_in_front = size_bytes <= _KEPT_BYTES_MAX and len(remaining) < _KEPT_ITEMS_MAX
            if origin.peer is not peer or (is_in_front and not is_banned):
                remaining.append((origin, item))
        self._queue = remaining

    def clear(self) -> tuple[Origin, ...]:
        """Empty the queue, and return the items' origins."""
        origins = tuple(origin for origin, _ in self._queue)
        self._queue.clear()
        return origins

    def due_ns(self) -> int | None:
        """Return the monotonic time at which the next commit is due; None if the queue is empty."""
        if not self._queue:
            return None
        return 0 if self._awaited or self._size_bytes >= self._settings.gather_bytes else self._pace.due_ns()

    def take(self, mono_ns: int) -> CommitBatch:
        """Take the batch for the commit that starts now."""
        origins: list[Origin] = []
        items: list[Offered] = []
        size_bytes = 0
        bundle = None
        while self._queue and size_bytes < self._settings.commit_bytes and bundle is None:
            origin, item = self._queue[0]
            if isinstance(item, str):
                if items:
                    break  # a bundle has a transaction of its own
                bundle = item
            else:
                items.append(item)
            origins.append(origin)
            size_bytes += origin.size_bytes
            self._queue.popleft()
        if not self._queue:
            self._size_bytes, self._awaited = 0, False
        self._pace.take(mono_ns)
        return CommitBatch(tuple(origins), tuple(items), bundle)
