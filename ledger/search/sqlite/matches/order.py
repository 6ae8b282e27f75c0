"""Selects the matches of a search that come first in an order. SQLite sorts them, and keeps only as many as needed."""

import json
import sqlite3
from bisect import bisect_left
from collections.abc import Mapping, Sequence
from typing import Final

from ledger.search.index import MatchKind, MatchOrder, PlacedMatch
from ledger.search.query import Query
from ledger.search.sqlite.conditions import ENDLESS_MS

# SQL on `docs d`. The parameter `hides` is true unless the search has a purpose.
IS_HIDDEN: Final = "(d.marked_ms AND :hides)"
TIME_MS: Final = f"iif({IS_HIDDEN}, d.marked_ms, d.at_ms)"
REGION: Final = f"iif({IS_HIDDEN}, '', d.region)"

_MASS_MG_MAX: Final = 2**62  # another agency may write any number
_ROUNDER: Final = float(2**52)  # adding and subtracting this rounds halves to even, which SQLite's round() does not
_MASS_MG: Final = (
    f"(SELECT min(CAST(total(i.mass_g * 1e3 + i.mass_ng / 1e6) + {_ROUNDER} - {_ROUNDER} AS INTEGER), {_MASS_MG_MAX})"  # noqa: S608
    " FROM items i WHERE i.doc = d.arrival"
    " AND (:wanted = '[]' OR i.substance IN (SELECT value FROM json_each(:wanted))))"
)
_KEYS: Final = {
    "date": TIME_MS,
    "amount": f"iif({IS_HIDDEN}, 0, {_MASS_MG})",
    "type": "d.type",
    "region": REGION,
    "unit": "(SELECT unit FROM authors WHERE number = d.author)",
}
# `PlacedMatch.rank`. The list `docs` has the exact matches, then those spelled alike, then those by an earlier value.
_RANK: Final = f"iif(d.retracted AND NOT {IS_HIDDEN}, 3, (j.key >= :alike_start) + (j.key >= :earlier_start))"
_RANKS: Final = {kind: 2 if kind.is_earlier else int(kind.is_alike) for kind in MatchKind}
_MAYBE_HEAVY: Final = (  # the records with one item of at least `floor_g` grams, or with several items
    "SELECT json_group_array(DISTINCT i.doc) FROM json_each(:docs) j CROSS JOIN items i ON i.doc = j.value"
    " WHERE i.mass_g >= :floor_g OR i.n > 0"
)
_SAMPLE_FACTOR: Final = 16  # a sample has this many matches for each one that is wanted


def select_first(
    db: sqlite3.Connection, kinds: Mapping[int, MatchKind], query: Query, order: MatchOrder
) -> dict[int, PlacedMatch]:
    """Return the first matches by their arrival numbers. Among equals the latest comes first, then the highest id."""
    docs = [*kinds]
    if order.by == "date" and order.ascending:
        docs.reverse()  # sorting is cheapest if the first matches are met early
    rank_starts = len(docs), len(docs)
    if any(kinds.values()):
        docs.sort(key=lambda doc: _RANKS[kinds[doc]])
        ranks = [_RANKS[kinds[doc]] for doc in docs]
        rank_starts = bisect_left(ranks, 1), bisect_left(ranks, 2)
    exact_docs = docs[: rank_starts[0]]
    bound = _find_bound(db, exact_docs, query, order)
    if bound is None:
        return _sort(db, docs, query, order, rank_starts=rank_starts)
    if order.by == "date":
        return _sort(db, exact_docs, query, order, since_ms=bound)
    floor_g = bound // 1000 - 1  # less one, since a mass may have been rounded up
    if floor_g > 0:  # the items alone show that most matches are too light
        (heavy_docs,) = db.execute(_MAYBE_HEAVY, {"docs": json.dumps(exact_docs), "floor_g": floor_g}).fetchone()
        exact_docs = json.loads(heavy_docs)
    return _sort(db, exact_docs, query, order)


def _find_bound(db: sqlite3.Connection, exact_docs: Sequence[int], query: Query, order: MatchOrder) -> int | None:
    """Return a time or mass that each of the latest or heaviest matches reaches, if a sample shows one.

    It is that of the last among the sample's first. If there is one, all the first matches are exact.
    """
    sample = exact_docs[: order.limit * _SAMPLE_FACTOR]
    if order.by not in ("date", "amount") or order.ascending or not 0 < 2 * len(sample) <= len(exact_docs):
        return None
    first = [*_sort(db, sample, query, order).values()]
    return int(first[-1].key) if len(first) == order.limit and first[-1].rank == 0 else None


def _sort(
    db: sqlite3.Connection,
    docs: Sequence[int],
    query: Query,
    order: MatchOrder,
    *,
    rank_starts: tuple[int, int] | None = None,
    since_ms: int = -ENDLESS_MS,
) -> dict[int, PlacedMatch]:
    """Return the first of the records. `rank_starts` says where ranks 1 and 2 begin in `docs`, unless all are exact."""
    alike_start, earlier_start = rank_starts or (len(docs), len(docs))
    sql = (
        f"SELECT d.arrival, d.record, {_RANK} AS ranked, {_KEYS[order.by]} AS sorted_by, {TIME_MS} AS shown_ms"  # noqa: S608
        " FROM json_each(:docs) j CROSS JOIN docs d ON d.arrival = j.value WHERE shown_ms >= :since_ms"
        f" ORDER BY ranked, sorted_by {'ASC' if order.ascending else 'DESC'}, shown_ms DESC, d.record DESC LIMIT :limit"
    )
    values = {
        "docs": json.dumps(docs),
        "alike_start": alike_start,
        "earlier_start": earlier_start,
        "since_ms": since_ms,
        "hides": not query.marked,
        "wanted": json.dumps(query.substances),
        "limit": order.limit,
    }
    return {doc: PlacedMatch(*place) for doc, *place in db.execute(sql, values)}
