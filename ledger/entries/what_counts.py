"""How much of a log counts, and how much is announced to peers (SPEC.md 4.4.4, 6.2). Only reads the store.

| of a log                | there counts                                                                       |
|-------------------------|------------------------------------------------------------------------------------|
| without standing        | nothing                                                                            |
| cut at (seq, id)        | up to seq                                                                          |
| forked at f             | below f                                                                            |
| both, and seq >= f      | up to seq where the entry held there is `id`: that branch is endorsed; else below f |

The part that counts always ends at an entry with a valid signature of its own, so that it can be sent on. That part is
announced to peers. For a key that votes in the council, or might, void entries are announced too: the council's acts
are read together, and nodes that held different ones might disagree on which are void.
"""

from collections.abc import Iterable
from dataclasses import replace

from keys.signing import PublicKey, Signature, verify
from ledger.authority import Authority
from ledger.entries.rows import held_id
from ledger.storage import Reader
from ledger.storage.layout import PLACE, LogState
from protocol.acts import Cutoff
from protocol.entry import EntryId, Facts, NetworkId, read_row, signed_bytes
from protocol.limits import ROOT_ENTRIES_MAX, SEQ_MAX
from protocol.merkle import append
from protocol.reconcile import Head


def end_of(cutoff: Cutoff | None) -> int:
    """How many entries a cutoff leaves."""
    return SEQ_MAX + 1 if cutoff is None else cutoff.end


def endorsed(log: LogState, authority: Authority) -> bool:
    """Whether the log's cutoff is on a branch of its fork. That branch counts once it is held up to the cutoff."""
    return _is_branch(log, authority.cutoff(log.key))


def _is_branch(log: LogState, cutoff: Cutoff | None) -> bool:
    return log.forked_at is not None and log.forked_at < end_of(cutoff) <= SEQ_MAX


def ceiling(log: LogState, authority: Authority) -> tuple[int, str]:
    """How many entries of a log may count, and what becomes of the rest: "forked" or "void"."""
    end = _size_limit(log, authority)
    if log.forked_at is None or end <= log.forked_at:
        return end, "void"
    return max(log.size, log.forked_at) if endorsed(log, authority) else log.forked_at, "forked"


def may_count(key: PublicKey, log: LogState | None, authority: Authority) -> int:
    """How many entries of a key's log may count here, whether it is held (`log`) or not."""
    if not authority.admits(key):
        return 0
    return end_of(authority.cutoff(key)) if log is None else ceiling(log, authority)[0]


def _size_limit(log: LogState, authority: Authority) -> int:
    """How many entries may count, whatever is held and forked."""
    end = end_of(authority.cutoff(log.key))
    return min(end, ROOT_ENTRIES_MAX) if authority.speaks(log.key) else end


class Measure:
    """Measures logs in one view of the store."""

    def __init__(self, network_id: NetworkId, reader: Reader) -> None:
        self._network_id = network_id
        self._reader = reader

    # -- rows -------------------------------------------------------------------------------------

    def held_id(self, log: LogState, seq: int) -> EntryId | None:
        """The id of the entry held at `seq`; None: there is none."""
        return held_id(self._reader, log, seq)

    def fact_at(self, log: LogState, seq: int) -> Facts:
        """The checked content of the row at `seq`."""
        raw = self._reader.get("rows", PLACE.pack(log.number, seq)) or b""
        return read_row(raw[32:], log.key, seq, self.held_id(log, seq - 1))

    def rows(self, log: LogState, first: int, stop: int) -> Iterable[tuple[bytes, bytes]]:
        """(place, id and row) of the entries held from `first` to below `stop`."""
        return self._reader.scan("rows", PLACE.pack(log.number, first), PLACE.pack(log.number, stop))

    def is_signed(self, key: PublicKey, header: bytes, signature: bytes) -> bool:
        """Whether an entry's own signature holds. Cost: 55 us."""
        return verify(key, signed_bytes(self._network_id, header), Signature(signature))

    def is_own(self, key: PublicKey, fact: Facts) -> bool:
        """Whether a row's own signature is valid."""
        return self.is_signed(key, fact.header, fact.signature)

    # -- what counts ------------------------------------------------------------------------------

    def lacks_branch(self, log: LogState, authority: Authority) -> bool:
        """Whether a cutoff endorses, or may yet, a branch that is not held whole."""
        cutoff = authority.branch(log.key)
        return cutoff is not None and _is_branch(log, cutoff) and not self.holds(log, cutoff)

    def holds(self, log: LogState, cutoff: Cutoff) -> bool:
        """Whether the entry held at the cutoff's place is the cutoff's."""
        return cutoff.id is not None and self.held_id(log, cutoff.seq) == cutoff.id

    def counting(self, log: LogState, authority: Authority) -> LogState:
        """The log with its size as `authority` and its fork allow. Cost: O(size) hashes where that changes it."""
        size = 0 if authority.of(log.key) is None else min(log.held, _size_limit(log, authority))
        if log.forked_at is not None and size > log.forked_at:
            size = size if log.key in authority.endorsed else log.forked_at
        size = self._sendable(log, size, 0)
        last = self.held_id(log, size - 1)
        if (size, last) == (log.size, log.id):
            return log
        ids = [raw[:32] for _, raw in self.rows(log, 0, size)]
        return replace(log, size=size, id=last, peaks=tuple(append((), 0, ids)))

    def head(self, log: LogState, authority: Authority) -> Head:
        """The head as announced to peers."""
        if not authority.speaks(log.key) or log.size == log.held:
            return log.head
        size = min(log.held, ROOT_ENTRIES_MAX)
        size = size if log.forked_at is None else min(size, log.forked_at)
        size = self._sendable(log, max(size, log.size), log.size)
        return Head(log.key, size, self.held_id(log, size - 1), log.forked_at is not None)

    def _sendable(self, log: LogState, size: int, least: int) -> int:
        """Back from `size` to an entry that can be sent on: at most ANCHOR steps."""
        while least < size and not self.is_own(log.key, self.fact_at(log, size - 1)):
            size -= 1
        return size
