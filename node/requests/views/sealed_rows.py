"""Pages of signed rows, from which a program opens sealed entries by itself (SPEC.md 13).

The node only hands over rows. The caller derives the readers from their signatures: see `node/client/sealed_access.py`.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import groupby
from typing import Final

from keys.errors import FormatError, StorageError, UsageError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.search.index import Index
from ledger.search.sqlite.index_rows import SEALING
from node.api.arguments import ids_in
from protocol.codec import Value
from protocol.entry import Entry
from protocol.sealed_keys import Known, parse_keys

PAGE_MAX: Final = 1000  # rows in an answer
_LOOKED_AT_MAX: Final = 5000  # entries for one answer: 10 ms
_PAGE_BYTES_MAX: Final = 8 * 1024 * 1024  # of bodies, beside the last


def acts_page(ledger: Ledger, request: Mapping[str, Value]) -> Value:
    """Acts, from place `after` (key and seq) on in order of logs, and the logs that are forked, at which seq."""
    after = request.get("after")
    start = (bytes(after[0]), int(after[1])) if _is_place(after) else (b"", -1)  # type: ignore[index,arg-type]
    acts = sorted((act.key, act.seq, act.id) for act in ledger.acts if (bytes(act.key), act.seq) > start)
    page = acts[:PAGE_MAX]
    rows: list[Value] = [_row(entry) for _, _, known in page if (entry := ledger.entry(known)) is not None]
    forked: list[Value] = [[key, seq] for key, seq in sorted(first_forks(ledger).items())]
    more: Value = [page[-1][0], page[-1][1]] if len(acts) > len(page) else None
    return {"rows": rows, "after": more, "forks": forked}


def first_forks(ledger: Ledger) -> dict[PublicKey, int]:
    """The logs that are forked, and where first."""
    forks: dict[PublicKey, int] = {}
    for key, seq, _ in ledger.forks():
        forks[key] = min(seq, forks.get(key, seq))
    return forks


def sealed_page(ledger: Ledger, search: Index, request: Mapping[str, Value]) -> Value:
    """Entries of kinds readers, keys and sealed, from arrival `cursor` on.

    Each is [arrival, disputed, header, signature, body]. "cursor": from where to ask on; None: these were the last.
    "only": the arrivals of the `sealed` entries to send; all by default. "but": the spaces of which to send none.
    "places": [header, signature, None] of the entries other than acts that makers of these keys name (SPEC.md 13.5).
    The index says where they are, and newer entries are scanned. Cost: 20 us an entry.
    """
    cursor = request.get("cursor", 0)
    if type(cursor) is not int or cursor < 0:
        raise UsageError("{name} must be a whole number", name="cursor")
    indexed, more = search.cursor(), None
    arrivals = search.sealed(cursor, PAGE_MAX)
    if len(arrivals) < PAGE_MAX:
        kept, after = ledger.kept(max(cursor, indexed), _LOOKED_AT_MAX)
        arrivals = sorted({*arrivals, *(row.arrival for row in kept if row.kind in SEALING)})
        more = after if kept else None
    else:
        more = arrivals[-1] + 1
    only, but = request.get("only"), frozenset(ids_in(request, "but"))
    if isinstance(only, list) or but:
        wanted = frozenset(one for one in (only if isinstance(only, list) else arrivals) if isinstance(one, int))
        found = [row for first, count in stretches(arrivals) for row in ledger.kept(first, count)[0]]
        arrivals = [
            row.arrival for row in found if row.kind != "sealed" or (row.arrival in wanted and row.space not in but)
        ]
    return _page(ledger, arrivals, more)


def _page(ledger: Ledger, arrivals: Sequence[int], cursor: int | None) -> Value:
    """The answer with the entries of these arrivals, or with as many as fit."""
    rows: list[Value] = []
    places: set[Known] = set()
    size_bytes = 0
    items = (
        item
        for first, count in stretches(arrivals)
        for item in ledger.arrived(first, count)[0]
        if item.entry.kind in SEALING and item.arrival < first + count
    )
    for item in items:
        rows.append([item.arrival, item.disputed, *_row(item.entry)])
        size_bytes += len(item.entry.body or b"")
        if item.entry.kind == "keys":
            with suppress(FormatError):  # a malformed entry names nothing
                places.update(parse_keys(item.entry.body or b"").made or ())
        if size_bytes > _PAGE_BYTES_MAX or len(places) > PAGE_MAX:
            cursor = item.arrival + 1
            break
    return {"rows": rows, "cursor": cursor, "places": list(_headers_at(ledger, places))}


def _headers_at(ledger: Ledger, places: set[Known]) -> Iterator[Value]:
    for log, seq in sorted(places):
        if seq < ledger.heads.get(log).size:
            with suppress(StorageError):  # the place stays unknown, and `status` reports the damage
                for item in ledger.log_entries(log, seq, 1):
                    if item.entry.kind != "act":
                        yield [item.entry.header, item.entry.signature, None]


def stretches(arrivals: Sequence[int]) -> Iterator[tuple[int, int]]:
    """(first, how many) of those that follow one another; at most 32 at once, since bodies may be large."""
    for _, group in groupby(enumerate(arrivals), lambda item: (item[1] - item[0], item[0] // 32)):
        found = [arrival for _, arrival in group]
        yield found[0], len(found)


def _row(entry: Entry) -> list[Value]:
    return [entry.header, entry.signature, entry.body]


def _is_place(value: Value) -> bool:
    return isinstance(value, list) and len(value) == 2 and isinstance(value[0], bytes) and type(value[1]) is int
