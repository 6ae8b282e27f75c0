"""Keeps marked records out of searches and statistics that have no purpose.

Hidden words could be guessed letter by letter from which records match, and a total may be that of one record. So
without a purpose, marked records match only by their public facts and are not counted. The answer says how many there
are. A view of the past also hides the records that were marked since.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Final

from ledger.entries.ledger import Ledger
from ledger.records.document import Document
from ledger.records.handling import document_mark
from ledger.records.view import short_id
from ledger.search.index import Hit, Index
from ledger.search.likeness import CHECKED_MAX, OTHER_EVENT, alike_pairs
from ledger.search.query import Query
from protocol.codec import Value
from protocol.entry import EntryId

_ASKED_AT_ONCE: Final = 50_000  # records, in a request of 2 MB
Marks = Callable[[Collection[EntryId]], Mapping[EntryId, str]]
Pair = tuple[bytes, bytes]
Authors = frozenset[bytes] | None


class Searched:
    """Searches one ledger. now_ms: for queries; marks: in a view of the past, looks up today's marks.

    Queries say in `marked` whether a purpose was given.
    """

    def __init__(self, ledger: Ledger, search: Index, now_ms: Callable[[], int], marks: Marks | None) -> None:
        self._ledger = ledger
        self._search = search
        self._now_ms = now_ms
        self._marks = marks
        self.elsewhere: Callable[[bool], frozenset[bytes]] = lambda _: frozenset()  # what is counted in plain

    def find(self, query: Query, limit: int, authors: Authors, after: int) -> list[Hit]:
        """The matching records, as `Index.find` gives them."""
        asks = query.asks_content or query.since_ms is not None or query.until_ms is not None
        most = limit
        while True:
            hits = self._search.find(query, most, now_ms=self._now_ms(), authors=authors, after=after)
            if self._marks is None or query.marked or not asks:
                return hits
            hidden = self._marked_by_now([hit.id for hit in hits])
            left = [hit for hit in hits if hit.id not in hidden]
            if len(left) >= limit or len(hits) < most:
                return left[:limit]
            most *= 2

    def left_out(self, query: Query) -> int:
        """How many marked records a search did not look into."""
        return self._search.marked() if query.asks_content and not query.marked else 0

    def looked_into(self, query: Query) -> int:
        """How many marked records' content a search covered. In a view of the past, at least 1."""
        if not query.asks_content or not query.marked:
            return 0
        return self._search.marked() or int(self._marks is not None)

    def stats(self, query: Query, by: str, authors: Authors, *, twins: bool = False) -> dict[str, Value]:
        """The figures. "counted" lists the marked records in them, for the reading log and not for the caller."""
        search, now_ms = self._search, self._now_ms()
        every = search.counted(Query(), now_ms=now_ms, marked_only=False) if self._marks is not None else []
        since = self._marked_by_now(every)
        elsewhere = self.elsewhere(query.marked)
        hidden = elsewhere if query.marked else since | elsewhere
        groups, possible = search.same_events(hidden, marked=query.marked)
        repeated = (search.repeated(hidden, marked=query.marked) if groups else set()) | elsewhere
        counted_as = {other: first for group in groups for first in group - repeated for other in group - {first}}
        if repeated or possible:  # only those that the query is about
            fitting = set[bytes](search.counted(query, now_ms=now_ms, authors=authors, marked_only=False))
            denied = self._denied()
            possible = [pair for pair in possible if fitting.issuperset(pair) and pair not in denied]
            repeated &= fitting
        more: dict[str, Value] = {}
        counted: set[EntryId] = set()
        if twins:
            alike, cut = self.alike(query, authors, repeated | hidden)
            more = {"alike": self._short(alike), "compared": CHECKED_MAX if cut else 0}
            more["repeated"] = [record.hex() for record in sorted(repeated)]
            pairs = [(record, counted_as[record]) for record in sorted(repeated - elsewhere)]
            more["uncounted"], counted = self._uncounted(pairs, query)
            more["uncompared"] = len(repeated & elsewhere)
        totals = search.totals(by, query, now_ms=now_ms, authors=authors, hidden=hidden)
        if query.marked:
            counted |= set(search.counted(query, now_ms=now_ms, authors=authors))
            if since:
                counted |= since.intersection(search.counted(query, now_ms=now_ms, authors=authors, marked_only=False))
        rows: list[Value] = [
            {
                "key": total.key,
                "count": total.count,
                "mass_g": f"{total.mass_g.normalize():f}",
                "other": {unit: f"{amount.normalize():f}" for unit, amount in sorted(total.other.items())},
            }
            for total in totals
        ]
        return {
            "by": by,
            "rows": rows,
            "same": len(repeated),
            "possibly": self._short(possible),
            **more,
            "marked_left_out": 0 if query.marked else search.marked("seizure") + len(since),
            "counted": list(sorted(counted)),  # noqa: C413  # of plain values
            "erased": self._ledger.erased_records(),
            "searched": search.marked("seizure") + len(since) if query.marked else 0,
        }

    def _uncounted(self, pairs: Sequence[Pair], query: Query) -> tuple[list[Value], set[EntryId]]:
        """(the drugs that only a second report names, the marked records compared). pairs: (second, counted) report."""
        ids = {record for pair in pairs for record in pair}
        reports = {bytes(one.record): one for _, _, one in self._search.documents(self._ledger, ids)}
        rows: list[Value] = []
        for second, first in (pair for pair in pairs if reports.keys() >= set(pair)):
            named = [item.get("substance") for item in _items(reports[first])]
            items: list[Value] = [
                {part: str(item[part]) for part in ("substance", "amount", "unit") if part in item}
                for item in _items(reports[second])
                if item.get("substance") not in named
                if not query.substances or item.get("substance") in query.substances
            ]
            if items:
                rows.append(
                    {
                        "report": short_id(self._ledger, second),
                        "counted": short_id(self._ledger, first),
                        "agency": reports[first].agency,
                        "items": items,
                    }
                )
        return rows, {one.record for one in reports.values() if document_mark(one)}

    def alike(self, query: Query, authors: Authors, left_out: Collection[bytes]) -> tuple[list[Pair], bool]:
        """(pairs of seizures that look like one and that nobody has linked, whether older ones were not compared)."""
        reports = self._search.seizure_facts(query, CHECKED_MAX + 1, now_ms=self._now_ms(), authors=authors)
        counted = [report for report in reports[:CHECKED_MAX] if report.record not in left_out]
        return alike_pairs(counted, [*self._search.said_same(), *self._denied()]), len(reports) > CHECKED_MAX

    def _denied(self) -> set[Pair]:
        """The pairs of which the agency of one of the two reports says that they are two seizures."""
        return {
            pair
            for pair, agencies in self._search.said_same(OTHER_EVENT).items()
            if any(document.agency in agencies for _, _, document in list(self._search.documents(self._ledger, pair)))
        }

    def _short(self, pairs: Sequence[Pair]) -> Value:
        return [[short_id(self._ledger, record) for record in pair] for pair in pairs]

    def _marked_by_now(self, records: Sequence[EntryId]) -> frozenset[EntryId]:
        """In a view of the past, those of `records` that are marked now."""
        if self._marks is None:
            return frozenset()
        parts = [records[at : at + _ASKED_AT_ONCE] for at in range(0, len(records), _ASKED_AT_ONCE)]
        return frozenset(known for part in parts for known in self._marks(part))


def _items(seizure: Document) -> list[dict[str, Value]]:
    items = seizure.fields().get("items")
    return [item for item in items if isinstance(item, dict)] if isinstance(items, list) else []
