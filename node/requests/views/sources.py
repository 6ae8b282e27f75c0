"""What answers are made from. Every function that answers a request takes this first."""

from collections.abc import Callable, Mapping

from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.entries.versions import versions
from ledger.search.index import Index
from node.requests.audit_log.disclosure import Disclosure, Readings
from node.requests.audit_log.marked_search import Searched
from node.requests.views.boards import Boards
from node.requests.views.checkpoints import CheckpointRequests, Held
from node.requests.views.reviews import Reviews
from node.system.clock import wall_ms
from protocol.codec import Value
from protocol.version import Version

Absent = Callable[[], list[Value]]
Programs = Callable[[], Mapping[PublicKey, Version]]


class Sources:
    """A ledger, its search index, and what the node knows besides.

    me: the node's key, if it has one. absent: the nodes that are silent, and since when. whole: whether all that
    another node holds is here. journal: where readings of marked records are noted. clock: the time for queries, ms.
    held: see `CheckpointRequests`. past: the ledger is an earlier state, whose records may have been marked since.
    programs: what each node runs, where more is known than its log says.
    """

    def __init__(
        self,
        ledger: Ledger,
        projection: Index,
        me: PublicKey | None = None,
        absent: Absent = list,
        whole: Callable[[], bool] = lambda: False,
        journal: Readings | None = None,
        clock: Callable[[], int] = wall_ms,
        held: Held = lambda _: None,
        *,
        past: bool = False,
        programs: Programs | None = None,
    ) -> None:
        self.ledger = ledger
        self.index = projection
        self.me = me
        self.absent = absent
        self.whole = whole
        self.journal = journal
        self.clock = clock
        self.programs = programs or (lambda: versions(ledger))
        self.searched = Searched(ledger, projection, clock, journal.marks if past and journal is not None else None)
        self.disclosure = Disclosure(ledger, projection, me, journal)
        self.boards = Boards(ledger, projection, me, absent)
        self.reviews = Reviews(ledger, projection, me, clock)
        self.checkpoints = CheckpointRequests(ledger, projection, me, held)
