"""What the sources of `facts.py` read, at a running node and at a stopped one."""

from collections import Counter
from collections.abc import Mapping, Sequence

from keys.signing import PublicKey
from ledger.entries.capped_logs import capped_logs
from ledger.entries.what_if import not_for_all
from ledger.records.view import author_view
from node.home import Home
from node.home.health import unwell, why_silent
from node.home.write_check import why_closed
from node.requests.views.clocks import clock_view
from node.requests.views.sources import Sources
from node.requests.views.teams import teams_view
from node.system.clock import wall_ms
from protocol.codec import Value
from protocol.limits import ROOT_ENTRIES_MAX


class NodeState:
    """A node at the moment of one `status`.

    counts: `Index.counts`, if the caller has them. indexed: whether the index can be read. index_trouble: why it lags.
    """

    def __init__(
        self,
        sources: Sources,
        home: Home | None = None,
        counts: Mapping[str, int] | None = None,
        *,
        indexed: bool = True,
        index_trouble: str = "",
    ) -> None:
        self.sources, self.ledger, self.home, self.indexed = sources, sources.ledger, home, indexed
        self.types = dict(counts or (sources.index.counts() if indexed else {}))
        self.malformed = self.types.pop("", 0)
        self._me, self._index_trouble = sources.me, index_trouble

    def node(self) -> Value:
        """The node's name, agency and unit; None if it has no key."""
        return author_view(self.ledger.authority, self._me) if self._me is not None else None

    def is_certified(self) -> bool:
        """Whether the node's certificate is here."""
        return self._me is not None and self.ledger.authority.of(self._me) is not None

    def programs(self) -> dict[str, int]:
        """How many nodes run each program."""
        return dict(sorted(Counter(version.program for version in self.sources.programs().values()).items()))

    def open_forks(self) -> list[str]:
        """The names of this agency's keys that have signed twice at one place, and that it has not ended yet."""
        authority = self.ledger.authority
        me = authority.of(self._me) if self._me is not None else None
        forked = (authority.of(key) for key in {key for key, _seq, _proof in self.ledger.forks()} - {self._me})
        return sorted(one.name for one in forked if one and me and one.agency == me.agency and one.ended is None)

    def sealed_acts(self) -> list[str]:
        """The ids of acts that have no effect because not everybody can read them."""
        return [act.id.hex() for act in not_for_all(self.ledger)]

    def capped_logs(self) -> list[Value]:
        """The certified keys that were proposed as root keys. "by": the agency that did so, or else its key."""
        authority, rows = self.ledger.authority, list[Value]()
        for standing, proposal, room, lost in capped_logs(self.ledger):
            by = author_view(authority, proposal.key)["agency"] or proposal.key.hex()[:12]
            rows.append(
                author_view(authority, standing.key)
                | {
                    "by": by,
                    "proposal": proposal.id.hex(),
                    "room": room,
                    "lost": lost,
                    "ended": standing.ended is not None,
                    "ours": self._is_ours(standing.key),
                }
            )
        return rows

    def long_logs(self) -> list[str]:
        """The names of this agency's keys in use from which such a proposal would take entries, or soon would."""
        authority, long = self.ledger.authority, ROOT_ENTRIES_MAX * 9 // 10
        keys = [head.key for head in self.ledger.heads if head.size >= long and not authority.speaks(head.key)]
        return [authority.standings[key].name for key in keys if authority.may_write(key) and self._is_ours(key)]

    def _is_ours(self, key: PublicKey) -> bool:
        first_root = self.ledger.authority.first_root
        return self._me is not None and first_root(key) == first_root(self._me)

    def teams(self) -> Value:
        """The joint teams."""
        return teams_view(self.ledger)["teams"]

    def clock(self, linked: Mapping[PublicKey, int | None]) -> dict[str, Value]:
        """What speaks against clocks. linked: by how many ms each peer's is ahead."""
        return clock_view(self.ledger, self._me, wall_ms(), linked)

    def unwell(self, signing: str = "", addresses: Sequence[str] = ()) -> list[Value]:
        """The parts that do not work. signing: why the daemon's last signature failed; addresses: invalid ones."""
        assert self.home is not None
        awaited = self.ledger.awaited
        silent = "" if awaited else why_silent(self.home, self.ledger, self._me)
        return unwell(
            self._index_trouble, silent or signing, addresses, disk=why_closed(self.home.path), awaited=awaited
        )
