"""Counts the entries that peers have said they hold, and that a ledger lacks.

A running node learns these holdings from its links (`node/engine/backlog.py`). A stopped one has saved them.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from keys.signing import PublicKey
from ledger.entries.ledger import Ledger


class PeerHolding(NamedTuple):
    """A peer's word that it has `size` entries of a log, or in its whole ledger if `log` is None."""

    source: PublicKey
    log: PublicKey | None
    size: int


@dataclass(frozen=True, slots=True)
class Shortfall:
    """What a ledger is known to lack."""

    entries: int
    by_log: Mapping[PublicKey, int]
    is_in_node_logs: bool  # all of the entries are known to be

    @property
    def has_unknown_logs(self) -> bool:
        """Whether some of the entries may be in any log."""
        return self.entries > sum(self.by_log.values())


def measure_shortfall(ledger: Ledger, holdings: Sequence[PeerHolding]) -> Shortfall:
    """Return what the ledger lacks of these holdings, which name each log at most once."""
    counts = [(holding.log, count_missing(ledger, holding)) for holding in holdings]
    by_log = {log: count for log, count in counts if log is not None and count > 0}
    in_logs = sum(by_log.values())
    # A hello also counts the logs that were not compared yet, or whose certificates have not arrived.
    entries = max([in_logs, *(count for log, count in counts if log is None)])
    return Shortfall(entries, by_log, entries == in_logs and all(map(ledger.authority.is_or_was_node, by_log)))


def count_missing(ledger: Ledger, holding: PeerHolding) -> int:
    """Return how many entries of a holding are not here, but would be taken. A revoked node is not believed."""
    if (source := ledger.authority.of(holding.source)) is not None and source.ended is not None:
        return 0
    if holding.log is not None:
        return count_lacking(ledger, holding.log, holding.size)
    is_holding_back = ledger.room is not None and ledger.room.held
    return 0 if is_holding_back else max(0, holding.size - ledger.entries)


def count_lacking(ledger: Ledger, key: PublicKey, size: int) -> int:
    """Return how many of a log's first `size` entries are not here, but would be taken and would count."""
    local_head, cutoff = ledger.heads.get(key), ledger.authority.cutoff(key)
    if local_head.forked or is_over_quota(ledger, key) or not ledger.authority.admits(key):
        return 0
    return max(0, (size if cutoff is None else min(size, cutoff.end)) - local_head.size)


def is_over_quota(ledger: Ledger, key: PublicKey) -> bool:
    """Return whether the disk quota leaves no room for more entries of this log."""
    return ledger.room is not None and ledger.room.lacks(ledger.authority, key)
