"""Builds pages of signed rows, from which a client opens sealed entries by itself (SPEC.md 13).

The node only hands over rows. The client derives the readers from their signatures: see `node/client/sealed_access.py`.
"""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any, Final

from keys.errors import FormatError, StorageError
from ledger.compartments.teams import entries
from ledger.entries.rows import stretches
from ledger.search.sqlite.index_rows import SEALING
from node.api.calls.hits import DesksRequest
from node.api.calls.sealed import MENTION, ActsRequest, SealedRequest
from node.requests.core.sources import Handlers
from protocol.sealed_body import EPOCH_IN_BODY
from protocol.sealed_keys import parse_keys

if TYPE_CHECKING:
    from collections.abc import Container, Iterable, Iterator, Sequence

    from keys.signing import PublicKey
    from ledger.entries.ledger import Arrived, Ledger
    from ledger.entries.rows import StoredEntry
    from ledger.search.sqlite.sqlite_index import SearchIndex
    from node.api.calls.rows import SignedRow
    from node.api.calls.sealed import ActsAnswer, SealedAnswer
    from protocol.entry import Entry
    from protocol.sealed_keys import KnownPosition

PAGE_MAX: Final = 1000  # rows in an answer
_SCANNED_MAX: Final = 5000  # entries beyond the index that are scanned for one answer: 10 ms
_PAGE_BYTES_MAX: Final = 8 * 1024 * 1024  # of all bodies but the last


def list_acts(ledger: Ledger, request: ActsRequest) -> ActsAnswer:
    """Return a page of acts, ordered by key and seq, and the logs that are forked."""
    start = tuple(request.after) if request.after is not None else (b"", -1)
    acts = sorted((act.key, act.seq, act.id) for act in ledger.acts if (bytes(act.key), act.seq) > start)
    page = acts[:PAGE_MAX]
    page_entries = [ledger.entry(act_id) for _, _, act_id in page]
    rows = [_signed_row(entry) for entry in page_entries if entry is not None]
    return {
        "rows": rows,
        "after": [page[-1][0], page[-1][1]] if len(acts) > len(page) else None,
        "forks": [[key, seq] for key, seq in sorted(first_forks(ledger).items())],
    }


def list_desks(ledger: Ledger) -> list[SignedRow]:
    """Return the entries by which agencies name their desks."""
    return [_signed_row(entry) for entry in entries(ledger, "desk")]


def first_forks(ledger: Ledger) -> dict[PublicKey, int]:
    """Return the seq at which each forked log first forks."""
    forks: dict[PublicKey, int] = {}
    for key, seq, _ in ledger.forks():
        forks[key] = min(seq, forks.get(key, seq))
    return forks


def list_sealed(ledger: Ledger, search: SearchIndex, request: SealedRequest) -> SealedAnswer:
    """Return a page of the entries of kinds `readers`, `keys` and `sealed`.

    The index says where they are, and newer entries are scanned. Cost: 20 us an entry.
    """
    page = _list_rows(ledger, search, request)
    terms = [[*subject, *term] for subject, term in sorted(search.terms().said.items())]
    return {**page, "terms": terms} if terms else page


def _list_rows(ledger: Ledger, search: SearchIndex, request: SealedRequest) -> SealedAnswer:
    indexed = search.progress(ledger).skimmed
    arrivals = search.sealed(request.cursor, PAGE_MAX)
    if len(arrivals) < PAGE_MAX:
        unindexed, scanned_to = ledger.kept(max(request.cursor, indexed), _SCANNED_MAX)
        arrivals = sorted({*arrivals, *(row.arrival for row in unindexed if row.kind in SEALING)})
        next_cursor = scanned_to if unindexed else None
    else:
        next_cursor = arrivals[-1] + 1
    if request.only is None and not (request.but or request.bodies_of):
        return _build_page(ledger, arrivals, next_cursor)
    rows = ledger.kept_at(arrivals)
    if request.bodies_of:
        return _list_bodies(rows, frozenset(request.bodies_of), next_cursor)
    arrivals = _select_wanted(rows, arrivals, request)
    if request.samples_for is None:
        return _build_page(ledger, arrivals, next_cursor)
    samples = _find_first_uses(rows, request.samples_for) - {*arrivals}
    page = _build_page(ledger, sorted({*arrivals, *samples}), next_cursor)
    page["samples"] = [row for row in page["rows"] if row[0] in samples]
    page["rows"] = [row for row in page["rows"] if row[0] not in samples]
    return page


def _select_wanted(rows: Iterable[StoredEntry], arrivals: Sequence[int], request: SealedRequest) -> list[int]:
    """Return the arrivals of the sealed entries that the request asks for, and of all the other rows."""
    wanted, ids = frozenset(arrivals if request.only is None else request.only), frozenset(request.ids)
    unwanted_spaces = frozenset(request.but)

    def is_asked_for(row: StoredEntry) -> bool:
        return row.id in ids or (row.arrival in wanted and row.space not in unwanted_spaces)

    return [row.arrival for row in rows if row.kind != "sealed" or is_asked_for(row)]


def _find_first_uses(rows: Sequence[StoredEntry], reader: bytes) -> set[int]:
    """Return the arrival of the first use of each compartment's epoch by `reader`, and of the first by anybody else.

    It takes the first, because the page may end early.
    """
    first_uses: dict[tuple[object, ...], int] = {}
    for row in rows:
        if row.kind == "sealed" and row.body and not row.disputed:
            first_uses.setdefault((row.space, row.body[EPOCH_IN_BODY], row.key == reader), row.arrival)
    return {*first_uses.values()}


def _list_bodies(rows: Iterable[StoredEntry], spaces: Container[bytes | None], next_cursor: int | None) -> SealedAnswer:
    """Return the answer to a request with `bodies_of`."""
    listed: list[list[Any]] = []
    size_bytes = 0
    for row in rows:
        if row.kind == "sealed" and row.body and row.space in spaces:
            listed.append([row.arrival, row.id, row.key, row.space, row.body])
            size_bytes += len(row.body)
            if size_bytes > _PAGE_BYTES_MAX:
                return {"rows": listed, "cursor": row.arrival + 1}
    return {"rows": listed, "cursor": next_cursor}


def _build_page(ledger: Ledger, arrivals: Sequence[int], next_cursor: int | None) -> SealedAnswer:
    """Return the answer with the entries at these arrivals, or with as many of them as fit."""
    rows: list[list[Any]] = []
    places: set[KnownPosition] = set()
    size_bytes, authors = 0, set["PublicKey"]()
    for arrived in _iter_sealing_entries(ledger, arrivals):
        rows.append([arrived.arrival, arrived.disputed, *_signed_row(arrived.entry)])
        authors.add(arrived.entry.key)
        size_bytes += len(arrived.entry.body or b"")
        if arrived.entry.kind == "keys":
            with suppress(FormatError):  # a malformed entry names nothing
                places.update(parse_keys(arrived.entry.body or b"").made or ())
        if size_bytes > _PAGE_BYTES_MAX or len(places) > PAGE_MAX:
            next_cursor = arrived.arrival + 1
            break
    answer: SealedAnswer = {"rows": rows, "cursor": next_cursor, "places": list(_headers_at(ledger, places))}
    postings = [
        [key, posting.first_seq, posting.certificate.act, posting.certificate.unit]
        for key in sorted(authors.intersection(ledger.postings.careers.recertified))
        for posting in ledger.postings.of(key)
    ]
    if mentions := _list_mentions(ledger, authors):
        answer["mentions"] = mentions
    return {**answer, "postings": postings} if postings else answer


def _iter_sealing_entries(ledger: Ledger, arrivals: Sequence[int]) -> Iterator[Arrived]:
    """Yield the entries about compartments at these arrivals. Consecutive ones are read together."""
    for first, count in stretches(arrivals):
        for arrived in ledger.arrived(first, count)[0]:
            if arrived.entry.kind in SEALING and arrived.arrival < first + count:
                yield arrived


def _list_mentions(ledger: Ledger, authors: Iterable[PublicKey]) -> list[list[bytes]]:
    """Return "mentions" of a `SealedAnswer`. Until somebody has left, no step stands in, and no log need be read."""
    postings, careers = ledger.postings, ledger.postings.careers
    if not (careers.recertified or careers.endings):
        return []
    rows: list[list[bytes]] = []
    for key in sorted(authors):
        if any("coordinator" in certificate.roles for certificate in careers.of(key)):
            named = [mention for mention in postings.mentions(key).items() if mention[0] in careers.acts]
            rows.append([key, b"".join(MENTION.pack(*mention) for mention in named)])
    return rows


def _headers_at(ledger: Ledger, places: set[KnownPosition]) -> Iterator[SignedRow]:
    """Yield the entries at these positions without their bodies, except for acts."""
    for log, seq in sorted(places):
        if seq < ledger.heads.get(log).size:
            with suppress(StorageError):  # the position stays unknown, and `status` reports the damage
                for arrived in ledger.log_entries(log, seq, 1):
                    if arrived.entry.kind != "act":
                        yield [arrived.entry.header, arrived.entry.signature, None]


def _signed_row(entry: Entry) -> SignedRow:
    return [entry.header, entry.signature, entry.body]


HANDLERS: Handlers = [
    DesksRequest.answered_by(lambda sources, _: list_desks(sources.ledger)),
    ActsRequest.answered_by(lambda sources, request: list_acts(sources.ledger, request)),
    SealedRequest.answered_by(lambda sources, request: list_sealed(sources.ledger, sources.index, request)),
]
