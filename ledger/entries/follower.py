"""Follows a ledger that another process writes."""

from keys.signing import PublicKey
from ledger.entries.ledger import CommitResult, Ledger, load
from ledger.entries.rows import log_of, seqs_of
from ledger.entries.what_counts import Measure
from ledger.storage import Reader, Storage
from ledger.storage.layout import ARRIVAL, U32, U64, LogState


class Follower:
    """The ledger in `storage`, reloaded whole only when acts arrive or a log forks."""

    def __init__(self, storage: Storage) -> None:
        self._storage = storage
        self._ledger: Ledger | None = None
        self._arrival = 0  # arrivals below this are applied; later ones may be applied twice

    def ledger(self) -> Ledger:
        """The current ledger. Cost: O(new arrivals), or that of `load`. Raises as `load` does."""
        with self._storage.read() as view:
            arrival: int = U64.unpack(view.get("meta", b"arrival") or bytes(8))[0]
            known = self._ledger
            news = None if known is None or arrival < self._arrival else _news(view, known, self._arrival)
        if known is None or news is None:
            known = load(self._storage)
        else:
            known.apply(news)
        self._ledger, self._arrival = known, arrival
        return known


def _news(view: Reader, ledger: Ledger, since: int) -> CommitResult | None:
    """The logs that grew from arrival number `since` on; None where something else may have changed with them."""
    if next(view.scan("forks"), None) is not None:
        return None
    logs: dict[int, LogState] = {}
    for _, value in view.scan("arrivals", U64.pack(since)):
        number, first, count = ARRIVAL.unpack(value)
        log = logs.get(number) or log_of(view, PublicKey(view.get("numbers", U32.pack(number)) or b""))
        if log is None or next(seqs_of(view, log, "act", first, first + count), None) is not None:
            return None  # `load` reports the damage
        logs[number] = log
    measure = Measure(ledger.network_id, view)
    heads = {log.key: measure.head(log, ledger.authority) for log in logs.values()}
    return CommitResult((), tuple(logs.values()), heads, ledger.authority, ledger.acts)
