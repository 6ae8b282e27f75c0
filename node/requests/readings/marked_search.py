"""Keeps marked records out of searches and statistics that have no purpose.

Hidden words could be guessed letter by letter from which records match, and a total may be that of one record. So
without a purpose, marked records match only by their public facts and are not counted. The answer says how many there
are. A view of the past also hides the records that were marked since.
"""

from collections.abc import Callable, Collection, Container, Iterable, Mapping, Sequence
from copy import copy
from dataclasses import replace
from decimal import Decimal
from functools import partial
from itertools import islice
from typing import Final, cast

from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.records.view import short_id
from ledger.search.analysed_values import SeizedItem, SubjectMention
from ledger.search.case_state import with_handed_over
from ledger.search.disagreements import ReportDifferences, compare_reports, find_conflicts
from ledger.search.index import Hit, MatchKind, PlacedMatch, SeizureReport, Total
from ledger.search.likeness import OTHER_EVENT, SAME_EVENT, SeizureFacts, find_alike_pairs
from ledger.search.marked_records import record_marks
from ledger.search.matches import MIXED, PRESENT, DocumentReader, NameVerdict, judge_matches, without_mixed_names
from ledger.search.overdue import with_overdue
from ledger.search.query import Query
from node.requests.elsewhere import Elsewhere
from node.requests.readings.access import Access, MarkedCounts
from protocol.body import parse_step
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

_BATCH_RECORDS: Final = 50_000  # that makes a request of 2 MB
type Marks = Callable[[Collection[EntryId]], Mapping[EntryId, str]]
type Pair = tuple[bytes, bytes]
type Authors = frozenset[bytes] | None


class Searched:
    """Searches one ledger for one reader. No query can ask for more than `access` allows.

    `now_ms` is the clock for queries. In a view of the past, `marks` looks up the marks that records have today.
    """

    def __init__(self, ledger: Ledger, search: SearchIndex, now_ms: Callable[[], int], marks: Marks | None) -> None:
        self._ledger = ledger
        self._search = search
        self._now_ms = now_ms
        self._marks = marks
        # In an index of sealed records: returns the report that counts for each one that is joined to another index.
        self.elsewhere: Callable[[bool], Mapping[bytes, bytes]] = lambda _: {}
        self.outside = Elsewhere()
        self.access = Access()

    def bind(self, access: Access, outside: Elsewhere) -> "Searched":
        """Return a copy for one request, which also uses what other indexes know of these records."""
        searched = copy(self)
        searched.access, searched.outside = access, outside
        return searched

    def counted_elsewhere(self) -> Mapping[bytes, bytes]:
        """Return the report that counts for each one that is joined to a report in another index."""
        return {**self.elsewhere(self.access.has_purpose), **self.outside.counted_as}

    def _restrict(self, query: Query) -> Query:
        return query if query.marked == self.access.has_purpose else replace(query, marked=self.access.has_purpose)

    def find(
        self, query: Query, limit: int, authors: Authors, after: int, read: DocumentReader | None = None
    ) -> list[Hit]:
        """Return the matches of `SearchIndex.find`, without those that must stay hidden or that only mix two names."""
        query, fetch_limit, verdicts = self._complete(query), limit, dict[bytes, NameVerdict]()
        while True:
            hits = self._search.find(query.widened(), fetch_limit, now_ms=self._now_ms(), authors=authors, after=after)
            new_ids = [hit.id for hit in hits if hit.id not in verdicts]
            hidden = self._find_hidden(query, new_ids)
            allowed_ids = _to_judge(query, new_ids, hidden)
            earlier_ids = {hit.id for hit in hits if hit.is_earlier}.intersection(allowed_ids)
            verdicts |= {id_: MIXED if id_ in hidden else PRESENT for id_ in new_ids}
            verdicts |= judge_matches(self._ledger, self._search, query, allowed_ids, read, earlier_ids)
            visible = [listed for hit in hits if (listed := verdicts[hit.id].apply(hit))]
            has_all_present = any(hit.is_earlier for hit in hits[-1:])  # the index lists earlier values last
            if len(hits) < fetch_limit or sum(has_all_present or not hit.is_earlier for hit in visible) >= limit:
                return sorted(visible, key=lambda hit: hit.is_earlier)[:limit]
            fetch_limit *= 2

    def match_kinds(self, query: Query, authors: Authors, after: int = -1) -> dict[int, MatchKind]:
        """Return all matches of `find` as `SearchIndex.match_kinds` does, for counting them."""
        search, query = self._search, self._complete(query)
        kinds = search.match_kinds(query.widened(), SEQ_MAX, now_ms=self._now_ms(), authors=authors, after=after)
        unchecked = iter([*kinds] if query.name_words or self._may_hide(query) else ())
        while ids := search.ids_of(islice(unchecked, _BATCH_RECORDS)):
            hidden = self._find_hidden(query, [*ids.values()])
            allowed_ids = _to_judge(query, ids.values(), hidden)
            earlier_ids = {id_ for number, id_ in ids.items() if kinds[number].is_earlier}.intersection(allowed_ids)
            verdicts = judge_matches(self._ledger, search, query, allowed_ids, earlier=earlier_ids)
            for number, id_ in ids.items():
                if id_ in hidden or verdicts.get(id_) == MIXED:
                    del kinds[number]
                elif id_ in verdicts:
                    kinds[number] = MatchKind.EARLIER_ALIKE if kinds[number].is_alike else MatchKind.EARLIER
        return kinds

    def _complete(self, query: Query) -> Query:
        """Return a query with what the index cannot know by itself."""
        query = with_handed_over(self._ledger, self._search, self.outside.apply(self._restrict(query)))
        return with_overdue(self._ledger, self._search, query, self._now_ms())

    def _may_hide(self, query: Query) -> bool:
        """Return whether `_find_hidden` can find anything for this query."""
        is_revealing = query.asks_content or query.since_ms is not None or query.until_ms is not None
        may_be_marked = self._marks is not None or isinstance(self._ledger, InMemory)
        return (is_revealing and not query.marked and may_be_marked) or bool(self.outside.adopted)

    def _find_hidden(self, query: Query, ids: Sequence[EntryId]) -> frozenset[EntryId]:
        """Return the matches that depend on the content of a record which this index does not know to be marked.

        Those are the records that were marked since a view of the past, and the sealed steps on marked plain records.
        The sealed steps for which their plain record is listed are returned too.
        """
        if not self._may_hide(query):
            return frozenset()
        entries = map(self._ledger.opened, ids) if isinstance(self._ledger, InMemory) else ()
        step_entries = (entry for entry in entries if entry and entry.kind == "step")
        steps = {entry.id: parse_step(entry.body or b"").record for entry in step_entries}
        hidden = frozenset(step for step, record in steps.items() if record in self.outside.adopted)
        if query.marked:
            return hidden
        marks = record_marks(self._ledger, self._search, steps.values())
        marked_since = self._marked_by_now([*ids, *steps.values()])
        return (
            hidden | marked_since | {step for step, record in steps.items() if marks[record] or record in marked_since}
        )

    def count_marked(self, query: Query) -> MarkedCounts:
        """Return how many marked records a search has looked into, or left out."""
        count = self._search.marked() if query.asks_content else 0
        if query.asks_content and self._marks is not None and self.access.has_purpose:
            count = max(count, 1)  # in a view of the past, any record may have been marked since
        return self.access.count_marked(count)

    def stats(
        self,
        query: Query,
        by: str,
        authors: Authors,
        *,
        twins: bool = False,
        also_by: Collection[str] = (),
        fields: Collection[str] = (),
    ) -> dict[str, Value]:
        """Return the statistics, with a further table for each grouping in `also_by`.

        The caller groups them by `fields` too. "counted" lists the marked records in them, for the log of readings.
        """
        search, now_ms = self._search, self._now_ms()
        query = self._for_seizures(query, authors)
        marked_since, elsewhere, hidden = self._find_hidden_seizures(query)
        doubles = search.doubles(query, now_ms=now_ms, authors=authors, hidden=hidden)
        repeated = set(doubles.counted_as)
        if elsewhere:
            repeated |= elsewhere.intersection(search.counted(query, now_ms=now_ms, authors=authors, marked_only=False))
        denied = self._find_denied_pairs({record for pair in doubles.possible for record in pair})
        possible = [pair for pair in doubles.possible if pair not in denied]
        comparison: dict[str, Value] = {}
        counted: set[EntryId] = set()
        if twins:
            comparison = {"alike": self._shorten_pairs(self.alike(query, authors, hidden)), "compared": 0}
            comparison["repeated"] = [record.hex() for record in sorted(repeated)]
            pairs = [(record, doubles.counted_as[record]) for record in sorted(doubles.to_compare)]
            reports = compare_reports(self._ledger, search, pairs, query.substances)
            conflicts = self._find_conflicts(query, authors, hidden, fields)
            comparison["uncounted"], comparison["conflicts"] = reports.uncounted, conflicts.moving
            comparison["differing"], counted = (
                reports.differing + conflicts.differing,
                reports.marked | conflicts.marked,
            )
            comparison["uncompared"] = len(repeated & elsewhere)
        groupings = {by, *also_by, *(["credit"] if "agency" in (by, *also_by) else [])}
        totals = search.totals_by(groupings, query, now_ms=now_ms, authors=authors, hidden=hidden)
        if query.marked:
            counted |= set(search.counted(query, now_ms=now_ms, authors=authors))
            if marked_since:
                counted |= marked_since.intersection(
                    search.counted(query, now_ms=now_ms, authors=authors, marked_only=False)
                )
        tables: dict[str, Value] = {"rows": _total_rows(totals[by])}
        if also_by:
            tables["tables"] = {grouping: _total_rows(totals[grouping]) for grouping in also_by}
        if "credit" in totals:
            tables["credited"] = _credited_rows(totals["credit"])
        marked_count = search.marked("seizure") + len(marked_since)
        return {
            "by": by,
            **tables,
            "same": len(repeated),
            "possibly": self._shorten_pairs(possible),
            **comparison,
            **cast("dict[str, Value]", self.access.count_marked(marked_count)),
            "counted": list(sorted(counted)),  # noqa: C413  # `list` gives the type that `Value` needs
            "erased": self._ledger.erased_records(),
        }

    def heaviest(self, query: Query, most: int, authors: Authors) -> list[PlacedMatch]:
        """Return the seizures with the largest mass among those that `stats` counts."""
        search, now_ms = self._search, self._now_ms()
        query = self._for_seizures(query, authors)
        return search.heaviest(query, most, now_ms=now_ms, authors=authors, hidden=self._find_hidden_seizures(query)[2])

    def seized_items(self, query: Query, authors: Authors) -> list[SeizedItem]:
        """Return the items that `stats` adds up."""
        search, now_ms, query = self._search, self._now_ms(), self._for_seizures(query, authors)
        return search.seized_items(query, now_ms=now_ms, authors=authors, hidden=self._find_hidden_seizures(query)[2])

    def mentions(self, kind: str, records: Container[bytes]) -> list[SubjectMention]:
        """Return the plates, phones or persons in those of some records that the reader may read."""
        mentions = [mention for mention in self._search.mentions(kind) if mention.record in records]
        if marked_since := self._marked_by_now([mention.record for mention in mentions] if self._marks else []):
            mentions = [row._replace(is_marked=row.is_marked or row.record in marked_since) for row in mentions]
        return [mention for mention in mentions if self.access.allows(mention.is_marked)]

    def counted_as(self) -> dict[bytes, bytes]:
        """Return the report that counts in place of each second report of a seizure."""
        doubles = self._search.doubles(self._restrict(Query()), now_ms=self._now_ms())
        return {**doubles.counted_as, **self.counted_elsewhere()}

    def list_marked_seizures(self, query: Query, authors: Authors = None) -> list[EntryId]:
        """Return the marked seizures that a query selects for this reader, whose reading must be logged."""
        return self._search.counted(query, now_ms=self._now_ms(), authors=authors) if self.access.has_purpose else []

    def load_reports(self, records: Iterable[bytes]) -> dict[bytes, SeizureReport]:
        """Return those of these records that are seizures which the reader may read."""
        return self._search.seizure_reports(records, marked=self.access.has_purpose, ledger=self._ledger)

    def select_seizures(self, query: Query, authors: Authors) -> list[EntryId]:
        """Return the ids of the seizures that a query for statistics selects, including second reports."""
        query = self._for_seizures(query, authors)
        return self._search.counted(query, now_ms=self._now_ms(), authors=authors, marked_only=False)

    def counted_facts(self, query: Query, authors: Authors, spans_ms: Iterable[tuple[int, int]]) -> list[SeizureFacts]:
        """Return the facts of the seizures that `stats` counts within these spans of time."""
        search, now_ms, query = self._search, self._now_ms(), self._for_seizures(query, authors)
        queries = (replace(query, since_ms=since_ms, until_ms=until_ms) for since_ms, until_ms in spans_ms)
        reports = [
            report for part in queries for report in search.seizure_facts(part, SEQ_MAX, now_ms=now_ms, authors=authors)
        ]
        hidden = self._find_hidden_seizures(query)[2] if reports else ()
        seconds = search.doubles(query, now_ms=now_ms, authors=authors, hidden=hidden).counted_as if reports else ()
        return [report for report in reports if report.record not in hidden and report.record not in seconds]

    def _for_seizures(self, query: Query, authors: Authors) -> Query:
        """Return a query as statistics apply it."""
        query = self.outside.apply(self._restrict(query))
        query = without_mixed_names(self._ledger, self._search, query, self._now_ms(), authors)
        query = with_overdue(self._ledger, self._search, query, self._now_ms())
        return replace(query, excluded=query.excluded - {step.record.id for step in query.matched_steps})

    def _find_hidden_seizures(self, query: Query) -> tuple[frozenset[EntryId], frozenset[bytes], frozenset[bytes]]:
        """Return those marked since a view of the past, those that count in another ledger, and all that are absent."""
        is_past = self._marks is not None
        all_seizures = self._search.counted(Query(), now_ms=self._now_ms(), marked_only=False) if is_past else []
        marked_since, elsewhere = self._marked_by_now(all_seizures), frozenset(self.counted_elsewhere())
        return marked_since, elsewhere, elsewhere if query.marked else marked_since | elsewhere

    def _find_conflicts(
        self, query: Query, authors: Authors, left_out: Collection[bytes], fields: Collection[str]
    ) -> ReportDifferences:
        """Return the conflicts of the seizures that are in the figures, or would be by another side of a conflict."""
        listed = self._search.listed("seizure", unsettled=True)
        unsettled = {bytes(row.record) for row in listed if "conflict" in row.status}
        anywhere = replace(query, statuses=(*query.statuses, "conflict"), since_ms=None, until_ms=None, regions=())
        select = partial(self._search.counted, now_ms=self._now_ms(), authors=authors, marked_only=False)
        records = sorted(unsettled.intersection(select(anywhere)).difference(left_out)) if unsettled else []
        if records:
            seconds = self._search.doubles(anywhere, now_ms=self._now_ms(), authors=authors, hidden=left_out).counted_as
            records = [record for record in records if record not in seconds]
        return find_conflicts(self._ledger, [*self._search.documents(self._ledger, records)], query, fields)

    def alike(self, query: Query, authors: Authors, hidden: Collection[bytes] = ()) -> list[Pair]:
        """Return the unlinked pairs of counted seizures that look like one."""
        search, now_ms = self._search, self._now_ms()
        reports = search.possibly_alike(self._restrict(query), now_ms=now_ms, authors=authors, hidden=hidden)
        records = [report.record for report in reports]
        answered = [*search.said_same(SAME_EVENT, records), *self._find_denied_pairs(records)]
        return find_alike_pairs(reports, answered)

    def _find_denied_pairs(self, records: Collection[bytes]) -> set[Pair]:
        """Return the pairs among these reports that the agency of either one says are two different seizures."""
        return {
            pair
            for pair, agencies in self._search.said_same(OTHER_EVENT, records).items()
            if any(document.agency in agencies for _, _, document in list(self._search.documents(self._ledger, pair)))
        }

    def _shorten_pairs(self, pairs: Sequence[Pair]) -> Value:
        return [[short_id(self._ledger, record) for record in pair] for pair in pairs]

    def _marked_by_now(self, records: Sequence[EntryId]) -> frozenset[EntryId]:
        """In a view of the past, return those of `records` that are marked now. Otherwise return none."""
        if self._marks is None:
            return frozenset()
        parts = [records[start : start + _BATCH_RECORDS] for start in range(0, len(records), _BATCH_RECORDS)]
        return frozenset(record for part in parts for record in self._marks(part))


def _total_rows(totals: Sequence[Total]) -> Value:
    return [*map(_total_row, totals)]


def _total_row(total: Total) -> Value:
    row: dict[str, Value] = {"key": total.key, "count": total.count, "mass_g": f"{total.mass_g.normalize():f}"}
    row["other"] = _amount_texts(total.other)
    if total.qualified:
        row["qualified"] = {qualifier: _amount_texts(amounts) for qualifier, amounts in total.qualified.items()}
    return row


def _amount_texts(amounts: Mapping[str, Decimal]) -> Value:
    return {unit: f"{amount.normalize():f}" for unit, amount in sorted(amounts.items())}


def _credited_rows(totals_by_credit: Sequence[Total]) -> Value:
    """Return the part of each agency's figures that another agency has reported, naming it `counting_agency`."""
    rows: list[Value] = []
    for total in totals_by_credit:
        agency, _, reported_by = total.key.rpartition(" ")
        if agency != reported_by:
            mass_g = f"{total.mass_g.normalize():f}"
            rows.append({"agency": agency, "reported_by": reported_by, "count": total.count, "mass_g": mass_g})
    return rows


def _to_judge(query: Query, ids: Iterable[EntryId], hidden: Collection[EntryId]) -> list[EntryId]:
    """Return the matches that may only mix two names. One whose sealed step has all the words does not."""
    stepped = {step.record.id for step in query.matched_steps}
    return [id_ for id_ in ids if id_ not in hidden and id_ not in stepped]
