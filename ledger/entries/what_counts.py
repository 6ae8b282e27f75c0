"""How much of a log counts, and how much is announced to peers (SPEC.md 4.4.4, 6.2). Only reads the store.

| if a log is        | this counts                                                                         |
|--------------------|-------------------------------------------------------------------------------------|
| without standing   | nothing                                                                             |
| cut at (seq, id)   | up to seq                                                                           |
| forked at f        | below f                                                                             |
| both, and seq >= f | up to seq where the entry held there is `id`: that branch is endorsed; else below f |

The part that counts always ends at an entry with a valid signature of its own, so that it can be forwarded. That part
is announced to peers. For a key that votes in the council, or might, void entries are announced too: the council's acts
are read together, and nodes that held different ones might disagree on which are void.
"""

from collections.abc import Iterable
from dataclasses import replace

from keys.signing import PublicKey, Signature, verify
from ledger.authority.evaluate import Authority
from ledger.entries.rows import held_id
from ledger.storage import Reader
from ledger.storage.layout import PLACE, LogState
from protocol.acts import Cutoff
from protocol.entry import EntryId, Facts, NetworkId, read_row, signed_bytes
from protocol.limits import ROOT_ENTRIES_MAX, SEQ_MAX
from protocol.merkle import append
from protocol.reconcile import Head


def end_of(cutoff: Cutoff | None) -> int:
    """Return how many entries of a log a cutoff leaves. Without a cutoff, that is more than any log can have."""
    return SEQ_MAX + 1 if cutoff is None else cutoff.end


def endorsed(log: LogState, authority: Authority) -> bool:
    """Return True if the log's cutoff is on a branch of its fork. That branch counts once it is held to the cutoff."""
    return _is_past_fork(log, authority.cutoff(log.key))


def _is_past_fork(log: LogState, cutoff: Cutoff | None) -> bool:
    """Return True if the log is forked, and has a cutoff at or after the fork."""
    return log.forked_at is not None and log.forked_at < end_of(cutoff) <= SEQ_MAX


def ceiling(log: LogState, authority: Authority) -> tuple[int, str]:
    """Return how many entries of a log may count, and the reason why later ones do not: "forked" or "void"."""
    end = _get_size_limit(log, authority)
    if log.forked_at is None or end <= log.forked_at:
        return end, "void"
    return max(log.size, log.forked_at) if endorsed(log, authority) else log.forked_at, "forked"


def may_count(key: PublicKey, log: LogState | None, authority: Authority) -> int:
    """Return how many entries of the key's log may count here. `log` is None if the log is not stored."""
    if not authority.admits(key):
        return 0
    return end_of(authority.cutoff(key)) if log is None else ceiling(log, authority)[0]


def _get_size_limit(log: LogState, authority: Authority) -> int:
    """Return how many entries the log's cutoff and the limit for council keys allow, ignoring forks."""
    end = end_of(authority.cutoff(log.key))
    return min(end, ROOT_ENTRIES_MAX) if authority.speaks(log.key) else end


class Measure:
    """Computes how much of each log counts and is announced, in one view of the store."""

    def __init__(self, network_id: NetworkId, reader: Reader) -> None:
        self._network_id = network_id
        self._reader = reader

    # -- rows -------------------------------------------------------------------------------------

    def held_id(self, log: LogState, seq: int) -> EntryId | None:
        """Return the id of the entry stored at `seq`, or None if there is none."""
        return held_id(self._reader, log, seq)

    def fact_at(self, log: LogState, seq: int) -> Facts:
        """Decode and check the log's row at `seq`. Its signature is not verified."""
        raw = self._reader.get("rows", PLACE.pack(log.number, seq)) or b""
        return read_row(raw[32:], log.key, seq, self.held_id(log, seq - 1))

    def rows(self, log: LogState, first: int, stop: int) -> Iterable[tuple[bytes, bytes]]:
        """Return (place, id followed by row) for the stored entries from `first` to below `stop`."""
        return self._reader.scan("rows", PLACE.pack(log.number, first), PLACE.pack(log.number, stop))

    def is_signed(self, key: PublicKey, header: bytes, signature: bytes) -> bool:
        """Return True if `signature` is the key's valid signature of an entry's header. Cost: 55 us."""
        return verify(key, signed_bytes(self._network_id, header), Signature(signature))

    def is_own(self, key: PublicKey, fact: Facts) -> bool:
        """Return True if the entry has a valid signature of its own by `key`."""
        return self.is_signed(key, fact.header, fact.signature)

    # -- what counts ------------------------------------------------------------------------------

    def lacks_branch(self, log: LogState, authority: Authority) -> bool:
        """Return True if a cutoff endorses, or may yet endorse, a branch that is not completely stored."""
        cutoff = authority.branch(log.key)
        return cutoff is not None and _is_past_fork(log, cutoff) and not self.holds(log, cutoff)

    def holds(self, log: LogState, cutoff: Cutoff) -> bool:
        """Return True if the log has the entry that the cutoff names, at the cutoff's seq."""
        return cutoff.id is not None and self.held_id(log, cutoff.seq) == cutoff.id

    def counting(self, log: LogState, authority: Authority) -> LogState:
        """Return the log's state with the size that `authority` and its fork allow.

        Cost: O(size) hashes if the size changes.
        """
        size = 0 if authority.of(log.key) is None else min(log.held, _get_size_limit(log, authority))
        if log.forked_at is not None and size > log.forked_at:
            size = size if log.key in authority.endorsed else log.forked_at
        size = self._trim_to_signed(log, size, 0)
        last_id = self.held_id(log, size - 1)
        if (size, last_id) == (log.size, log.id):
            return log
        ids = [raw[:32] for _, raw in self.rows(log, 0, size)]
        return replace(log, size=size, id=last_id, peaks=tuple(append((), 0, ids)))

    def head(self, log: LogState, authority: Authority) -> Head:
        """Return the log's head as it is announced to peers."""
        if not authority.speaks(log.key) or log.size == log.held:
            return log.head
        size = min(log.held, ROOT_ENTRIES_MAX)
        size = size if log.forked_at is None else min(size, log.forked_at)
        size = self._trim_to_signed(log, max(size, log.size), log.size)
        return Head(log.key, size, self.held_id(log, size - 1), log.forked_at is not None)

    def _trim_to_signed(self, log: LogState, size: int, size_min: int) -> int:
        """Reduce `size`, but not below `size_min`, until the last entry has a valid signature of its own.

        Only then can the entries be forwarded. This takes at most ANCHOR steps.
        """
        while size_min < size and not self.is_own(log.key, self.fact_at(log, size - 1)):
            size -= 1
        return size
