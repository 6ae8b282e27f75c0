"""Follows a ledger that another process writes."""

from keys.signing import PublicKey
from ledger.entries.ledger import CommitResult, Ledger, load
from ledger.entries.rows import log_of, seqs_of
from ledger.entries.what_counts import Measure
from ledger.storage import Reader, Storage
from ledger.storage.layout import ARRIVAL, U32, U64, LogState


class Follower:
    """Keeps an up-to-date `Ledger` for `storage`. It is reloaded in full only when acts arrive or a log forks."""

    def __init__(self, storage: Storage) -> None:
        self._storage = storage
        self._ledger: Ledger | None = None
        self._arrival = 0  # arrivals below this are applied; later ones may be applied twice

    def ledger(self) -> Ledger:
        """Return the current ledger. Cost: O(new arrivals), or that of `load`. Raises what `load` raises."""
        with self._storage.read() as view:
            arrival: int = U64.unpack(view.get("meta", b"arrival") or bytes(8))[0]
            ledger = self._ledger
            changes = None if ledger is None or arrival < self._arrival else _read_changes(view, ledger, self._arrival)
        if ledger is None or changes is None:
            ledger = load(self._storage)
        else:
            ledger.apply(changes)
        self._ledger, self._arrival = ledger, arrival
        return ledger


def _read_changes(view: Reader, ledger: Ledger, since: int) -> CommitResult | None:
    """Return the logs that grew from arrival number `since` on, as a result for `Ledger.apply`.

    Return None if the ledger must be reloaded: an act arrived, a log is forked, or the store is damaged.
    """
    if next(view.scan("forks"), None) is not None:
        return None
    logs: dict[int, LogState] = {}
    for _, packed_group in view.scan("arrivals", U64.pack(since)):
        number, first, count = ARRIVAL.unpack(packed_group)
        log = logs.get(number) or log_of(view, PublicKey(view.get("numbers", U32.pack(number)) or b""))
        if log is None or next(seqs_of(view, log, "act", first, first + count), None) is not None:
            return None  # `load` reports the damage
        logs[number] = log
    measure = Measure(ledger.network_id, view)
    heads = {log.key: measure.head(log, ledger.authority) for log in logs.values()}
    return CommitResult((), tuple(logs.values()), heads, ledger.authority, ledger.acts)
