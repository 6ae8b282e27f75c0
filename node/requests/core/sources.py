"""Everything from which answers are built. Each handler of a request takes this as its first argument.

A handler's sources are bound to its reader: its searches, states and lists depend only on what that reader may have.
The router takes the purpose out of the request, so a handler cannot decide that for itself. Sealed records are in
indexes of their own, which are asked only if the reader may have them (`sealed/merge.py`).
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from copy import copy
from dataclasses import replace
from typing import TYPE_CHECKING, Final, Self, cast

from keys.signing import PublicKey
from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.entries.versions import versions
from ledger.records.document import Document
from ledger.search.current import CurrentStates
from ledger.search.query import Query, parse_query, wanted_authors
from node.api.arguments import Request
from node.api.request import Handler
from node.requests.core.duties import Duties
from node.requests.core.reviews import Reviews
from node.requests.elsewhere import Elsewhere, read_elsewhere
from node.requests.readings.access import Access
from node.requests.readings.disclosure import Disclosure, Readings
from node.requests.readings.marked_search import Authors, Searched
from node.system.clock import wall_ms
from protocol.codec import Value
from protocol.entry import EntryId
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
        self._request: Request = {}
        self._built_once: list[CheckpointRequests] = []  # the bound copies share this list

    def bind(self, request: Request) -> Self:
        """Return the sources for one request: what its reader may have, and what it says of other indexes."""
        sources = copy(self)
        outside = read_elsewhere(self.ledger, request) if "elsewhere" in request else Elsewhere()
        sources.searched = self.searched.bind(Access.of(request), outside)
        sources._request = request  # noqa: SLF001  # the same class
        return sources

    @property
    def access(self) -> Access:
        return self.searched.access

    @property
    def duties(self) -> Duties:
        return Duties(self.ledger, self.index, self.access, self.clock())

    def parse(self, words: str) -> tuple[Query, Authors]:
        """Return the query that these words are for this reader, and the keys to which it is limited, if any."""
        query = replace(parse_query(words, self.clock()), marked=self.access.has_purpose)
        return query, wanted_authors(query, self.ledger.authority)

    def current_states(self) -> CurrentStates:
        """Return the records' states for one answer."""
        marked, elsewhere = self.access.has_purpose, self.searched.counted_elsewhere
        return CurrentStates(self.ledger, self.index, self.clock(), marked=marked, elsewhere=elsewhere)

    def log_reading(self, records: Sequence[bytes]) -> None:
        """Log marked records of an answer that has no rows by which the last step could do that."""
        if records and not isinstance(self.ledger, InMemory):  # whoever has decrypted a record signs its reading
            notes = self.disclosure.notes(self._request, [*map(EntryId, records)])
            self.disclosure.note({**self._request, "sign": False}, None, notes)

    def consult(self) -> Value:
        """Answer the request "consult", which only logs a reading."""
        return self.disclosure.consult(self._request)

    def documents(self, ids: Sequence[bytes]) -> Iterator[Document]:
        """Yield the current state of the records with these ids, loading them in batches."""
        for start in range(0, len(ids), _BATCH_SIZE):
            batch = self.index.documents(self.ledger, ids[start : start + _BATCH_SIZE])
            yield from [document for _type, _entry, document in batch]

    @property
    def checkpoints(self) -> "CheckpointRequests":
        """The answers about checkpoints. Their code is loaded on first use, since most requests do not need it."""
        if not self._built_once:
            self._built_once.append(CheckpointRequests(self.ledger, self.index, self.me, self._held))
        return self._built_once[0]


type Handlers = list[tuple[str, Handler[Sources]]]  # each module that answers requests has such a list, as HANDLERS
