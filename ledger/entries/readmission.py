"""Admits the entries of a store that nobody vouches for into a new ledger.

Only the rows and the proofs of forks are taken, and they pass admission like a peer's. The table of arrivals decides
their order and nothing else, so editing any other table of that store has no effect on the new ledger.
"""

from collections import Counter
from collections.abc import Callable, Iterator
from hashlib import sha256
from typing import Final

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.entries.ingest import Offered, Outcome
from ledger.entries.ledger import CommitResult, Ledger
from ledger.storage import Reader
from ledger.storage.damage import Undamaged
from ledger.storage.layout import ARRIVAL, PLACE, U32
from protocol.codec import decode
from protocol.entry import EntryId
from protocol.frame import Run
from protocol.limits import ANCHOR, FRAME_BYTES_TARGET, MESSAGE_BYTES_MAX
from protocol.message import Fork, read_fork

_TABLES_READ: Final = ("numbers", "arrivals", "rows", "forks")
_ID_BYTES: Final = 32


def hash_content(view: Reader) -> bytes:
    """Return a hash of all that `readmit` reads, from which the same root and bodies always follow."""
    content_hash = sha256()
    for table in _TABLES_READ:
        for key, value in Undamaged(view).scan(table):
            content_hash.update(b"%b %d %d %b%b" % (table.encode(), len(key), len(value), key, value))
    return content_hash.digest()


def readmit(view: Reader, target: Ledger, show_progress: Callable[[int, int], object]) -> CommitResult:
    """Admit a store's entries into `target` in one transaction. The caller applies the result.

    The outcome's runs that are set aside or diverge are those that could not be admitted in the end. `show_progress`
    gets the number of entries admitted, and of all. Raises RemoteError if an entry was altered.
    """
    offer = _StoredRuns(view, show_progress)
    result = target.commit_whole(offer.in_rounds(), offer.note_outcome)
    total, left_out = result.outcomes[0], offer.left_out
    total.set_aside, total.more_aside, total.diverged = left_out.set_aside, left_out.more_aside, left_out.diverged
    return result


class _StoredRuns:
    """Offers a store's rows: first in their order of arrival, which keeps entries that became void later."""

    def __init__(self, view: Reader, show_progress: Callable[[int, int], object]) -> None:
        self._view = Undamaged(view)
        self._show_progress = show_progress
        self._keys = {number: PublicKey(key) for number, key in self._view.scan("numbers") if len(key) == _ID_BYTES}
        self._stored = Counter(place[: U32.size] for place, _row in self._view.scan("rows"))
        self._stored_count = self._stored.total()
        self._admitted = Counter[PublicKey]()  # how many entries of each log
        self._admitted_count = 0
        self._has_added = False  # in this round
        self.left_out = Outcome()  # of the latest round

    def in_rounds(self) -> Iterator[Offered]:
        """Yield the groups that arrived together, then the rest of each log and the forks until no more is admitted."""
        offered = Counter[bytes]()
        for number, stop in self._list_arrivals():
            if number in self._keys and offered[number] < stop:
                yield from self._read_runs(number, offered[number], stop)
                offered[number] = stop
        self._has_added = True
        while self._has_added:  # an act or a fork may let in what was refused before it
            self._has_added, self.left_out = False, Outcome()
            for number, key in self._keys.items():
                yield from self._read_runs(number, self._admitted[key], None)
            yield from (_decode_fork(raw) for _place, raw in self._view.scan("forks"))
        if self._view.lost or not self._stored.keys() <= self._keys.keys():
            self.left_out.more_aside["damaged"] += 1

    def note_outcome(self, _item: Offered, outcome: Outcome) -> None:
        count_before = self._admitted_count
        for span in outcome.new:
            end = max(self._admitted[span.key], span.first + span.count)
            self._admitted_count += end - self._admitted[span.key]
            self._admitted[span.key] = end
        self._has_added |= self._admitted_count > count_before or bool(outcome.forks)
        self.left_out.add_left_out(outcome)
        self._show_progress(self._admitted_count, self._stored_count)

    def _list_arrivals(self) -> Iterator[tuple[bytes, int]]:
        """Yield a log's number and new size for each stretch of arrivals of one log. Each costs a signature check."""
        last: tuple[bytes, int] | None = None
        for _arrival, group in self._view.scan("arrivals"):
            if len(group) == ARRIVAL.size:
                _number, first, count = ARRIVAL.unpack(group)
                if last is not None and last[0] != group[: U32.size]:
                    yield last
                last = group[: U32.size], min(first + count, 2**63)
        if last is not None:
            yield last

    def _read_runs(self, number: bytes, first: int, stop: int | None) -> Iterator[tuple[Run]]:
        """Yield a log's rows from `first` to below `stop`. A long run ends at an anchor, whose signature is valid."""
        start = number + max(first - 1, 0).to_bytes(8, "big")
        end = number + (b"\xff" * 9 if stop is None else stop.to_bytes(8, "big"))
        rows: list[bytes] = []
        seq, size_bytes = first, 0
        prev = last_id = None
        for place, id_and_row in self._view.scan("rows", start, end):
            row_seq = PLACE.unpack(place)[1] if len(place) == PLACE.size else -1
            if rows and (row_seq != seq + len(rows) or (row_seq % ANCHOR == 0 and size_bytes > FRAME_BYTES_TARGET)):
                yield (Run(self._keys[number], seq, prev, tuple(rows)),)
                rows, size_bytes = [], 0
            if row_seq >= first:
                if not rows:
                    seq, prev = row_seq, last_id if row_seq else None
                rows.append(id_and_row[_ID_BYTES:])
                size_bytes += len(id_and_row)
            last_id = EntryId(id_and_row[:_ID_BYTES])
        if rows:
            yield (Run(self._keys[number], seq, prev, tuple(rows)),)


def _decode_fork(raw: bytes) -> Fork:
    fields = decode(raw, size_max=MESSAGE_BYTES_MAX)
    if not isinstance(fields, list) or len(fields) != 4:
        raise FormatError("the stored fork proof cannot be read")
    return read_fork(*fields)
