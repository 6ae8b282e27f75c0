"""Everything from which answers are built. Each handler of a request takes this as its first argument."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cached_property, partial
from typing import TYPE_CHECKING, Final, cast

from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.entries.versions import versions
from ledger.records.document import Document
from ledger.search.current import CurrentStates
from node.api.request import Handler
from node.requests.core.reviews import Reviews
from node.requests.readings.disclosure import Disclosure, Readings
from node.requests.readings.marked_search import Searched
from node.system.clock import wall_ms
from protocol.codec import Value
from protocol.version import Version
lazy from ledger.search.sqlite.sqlite_index import SearchIndex
lazy from node.requests.core.checkpoints import CheckpointRequests

if TYPE_CHECKING:
    from node.api.calls.rows import SilentNode
    from node.requests.core.checkpoints import Held

_BATCH_SIZE: Final = 256  # documents that are in memory at once

type Absent = Callable[[], list[Value]]
type Programs = Callable[[], Mapping[PublicKey, Version]]


class Sources:
    """A ledger, its search index, and what else the node knows.

    Args:
        projection: the search index.
        me: the node's key, if it has one.
        absent: returns the nodes that cannot be reached, each as a `SilentNode`.
        whole: returns whether this node has everything that another node holds.
        journal: where readings of marked records are logged.
        clock: returns the time for queries, in ms.
        held: see `CheckpointRequests`.
        past: the ledger is an earlier state, so its records may have been marked since.
        programs: returns the version that each node runs, if more is known than its log says.
        has_wrong_clock: returns whether the ledger or the linked nodes contradict `clock`.
    """

    def __init__(
        self,
        ledger: Ledger,
        projection: SearchIndex,
        me: PublicKey | None = None,
        absent: Absent = list,
        whole: Callable[[], bool] = lambda: False,
        journal: Readings | None = None,
        clock: Callable[[], int] = wall_ms,
        held: "Held" = lambda _: None,
        *,
        past: bool = False,
        programs: Programs | None = None,
        has_wrong_clock: Callable[[], bool] = lambda: False,
    ) -> None:
        self.ledger = ledger
        self.index = projection
        self.me = me
        self.absent = cast("Callable[[], list[SilentNode]]", absent)
        self.whole = whole
        self.journal = journal
        self.clock = clock
        self.has_wrong_clock = has_wrong_clock
        self.is_past = past
        self.programs = programs or (lambda: versions(ledger))
        self.searched = Searched(ledger, projection, clock, journal.marks if past and journal is not None else None)
        self.disclosure = Disclosure(ledger, projection, me, journal)
        self.reviews = Reviews(ledger, projection, me, clock)
        self._held = held

    def current_states(self, *, marked: bool) -> CurrentStates:
        """Return the records' states for one answer. `marked` says whether its reader has a purpose."""
        elsewhere = partial(self.searched.elsewhere, marked)
        return CurrentStates(self.ledger, self.index, self.clock(), marked=marked, elsewhere=elsewhere)

    def documents(self, ids: Sequence[bytes]) -> Iterator[Document]:
        """Yield the current state of the records with these ids, loading them in batches."""
        for start in range(0, len(ids), _BATCH_SIZE):
            batch = self.index.documents(self.ledger, ids[start : start + _BATCH_SIZE])
            yield from [document for _type, _entry, document in batch]

    @cached_property
    def checkpoints(self) -> "CheckpointRequests":
        """The answers about checkpoints. Their code is loaded on first use, since most requests do not need it."""
        return CheckpointRequests(self.ledger, self.index, self.me, self._held)


type Handlers = list[tuple[str, Handler[Sources]]]  # each module that answers requests has such a list, as HANDLERS
