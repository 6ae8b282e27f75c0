"""Keeps marked records out of searches and statistics that have no purpose.

Hidden words could be guessed letter by letter from which records match, and a total may be that of one record. So
without a purpose, marked records match only by their public facts and are not counted. The answer says how many there
are. A view of the past also hides the records that were marked since.
"""

from collections.abc import Callable, Collection, Container, Iterable, Iterator, Mapping, Sequence
from copy import copy
from dataclasses import replace
from decimal import Decimal
from itertools import islice
from typing import Any, Final

from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.records.document import Document
from ledger.records.handling import document_mark
from ledger.records.seized_items import sum_by_drug, without_calculated_mass
from ledger.records.view import short_id
from ledger.search.analysed_values import SeizedItem, SubjectMention
from ledger.search.case_state import with_handed_over
from ledger.search.index import Hit, MatchKind, PlacedMatch, Total
from ledger.search.likeness import OTHER_EVENT, SAME_EVENT, SeizureFacts, find_alike_pairs
from ledger.search.marked_records import record_marks
from ledger.search.matches import MIXED, PRESENT, DocumentReader, NameVerdict, judge_matches, without_mixed_names
from ledger.search.overdue import with_overdue
from ledger.search.query import Query
from node.requests.elsewhere import Elsewhere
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
    """Searches one ledger. A query's `marked` says whether a purpose was given.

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

    def with_outside(self, outside: Elsewhere) -> "Searched":
        """Return a copy for one request, which also uses what other indexes know of these records."""
        searched = copy(self)
        searched.outside, searched.elsewhere = outside, lambda marked: {**self.elsewhere(marked), **outside.counted_as}
        return searched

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
        query = with_handed_over(self._ledger, self._search, self.outside.apply(query))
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

    def left_out(self, query: Query) -> int:
        """Return how many marked records a search did not look into."""
        return self._search.marked() if query.asks_content and not query.marked else 0

    def looked_into(self, query: Query) -> int:
        """Return how many marked records' content a search covered. In a view of the past, that is at least 1."""
        if not query.asks_content or not query.marked:
            return 0
        return self._search.marked() or int(self._marks is not None)

    def stats(
        self, query: Query, by: str, authors: Authors, *, twins: bool = False, also_by: Collection[str] = ()
    ) -> dict[str, Value]:
        """Return the statistics, with a further table for each grouping in `also_by`.

        "counted" lists the marked records in them, for the reading log and not for the caller.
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
            comparison["uncounted"], differing, counted = self._compare_items(pairs, query)
            comparison["differing"] = [*differing, *self._find_conflicts(query, authors, {*hidden, *repeated})]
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
            "marked_left_out": 0 if query.marked else marked_count,
            "counted": list(sorted(counted)),  # noqa: C413  # `list` gives the type that `Value` needs
            "erased": self._ledger.erased_records(),
            "searched": marked_count if query.marked else 0,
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

    def mentions(self, kind: str, records: Container[bytes], *, marked: bool) -> list[SubjectMention]:
        """Return the plates, phones or persons in some records; in the marked ones only with `marked`."""
        mentions = [mention for mention in self._search.mentions(kind) if mention.record in records]
        if marked_since := self._marked_by_now([mention.record for mention in mentions] if self._marks else []):
            mentions = [row._replace(is_marked=row.is_marked or row.record in marked_since) for row in mentions]
        return mentions if marked else [mention for mention in mentions if not mention.is_marked]

    def counted_as(self, *, marked: bool) -> dict[bytes, bytes]:
        """Return the report that counts in place of each second report of a seizure."""
        return {
            **self._search.doubles(Query(marked=marked), now_ms=self._now_ms()).counted_as,
            **self.elsewhere(marked),
        }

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
        query = without_mixed_names(self._ledger, self._search, self.outside.apply(query), self._now_ms(), authors)
        query = with_overdue(self._ledger, self._search, query, self._now_ms())
        return replace(query, excluded=query.excluded - {step.record.id for step in query.matched_steps})

    def _find_hidden_seizures(self, query: Query) -> tuple[frozenset[EntryId], frozenset[bytes], frozenset[bytes]]:
        """Return those marked since a view of the past, those that count in another ledger, and all that are absent."""
        is_past = self._marks is not None
        all_seizures = self._search.counted(Query(), now_ms=self._now_ms(), marked_only=False) if is_past else []
        marked_since, elsewhere = self._marked_by_now(all_seizures), frozenset(self.elsewhere(query.marked))
        return marked_since, elsewhere, elsewhere if query.marked else marked_since | elsewhere

    def _compare_items(self, pairs: Sequence[Pair], query: Query) -> tuple[list[Value], list[Value], set[EntryId]]:
        """Return the drugs that only a second report names, those whose amounts differ, and the marked reports read.

        Each pair is (the second report, the report that is counted).
        """
        ids = {record for pair in pairs for record in pair}
        reports = {bytes(report.record): report for _, _, report in self._search.documents(self._ledger, ids)}
        rows: list[Value] = []
        differing: list[Value] = []
        for second, first in (pair for pair in pairs if reports.keys() >= set(pair)):
            counted_items = list_seized_items(reports[first])
            if amounts := compare_amounts(list_seized_items(reports[second], query.substances), counted_items):
                differing.append({**self._name_pair(second, first), **amounts})
            counted_substances = [seized.get("substance") for seized in counted_items]
            items: list[Value] = [
                {**seized}
                for seized in list_seized_items(reports[second], query.substances)
                if seized.get("substance") not in counted_substances
            ]
            if items:
                rows.append({**self._name_pair(second, first), "agency": reports[first].agency, "items": items})
        return rows, differing, {report.record for report in reports.values() if document_mark(report)}

    def _find_conflicts(self, query: Query, authors: Authors, left_out: Collection[bytes]) -> Iterator[Value]:
        """Yield the amounts in conflict with those that the counted seizures have in the figures."""
        search = self._search
        unsettled = {
            bytes(listed.record) for listed in search.listed("seizure", unsettled=True) if "conflict" in listed.status
        }
        in_conflict = replace(query, statuses=(*query.statuses, "conflict"))
        selected = (
            search.counted(in_conflict, now_ms=self._now_ms(), authors=authors, marked_only=False) if unsettled else ()
        )
        records = sorted(record for record in unsettled.intersection(selected) if record not in left_out)
        for _type, _entry, report in list(search.documents(self._ledger, records)):
            counted_items = list_seized_items(report, query.substances)
            for version in report.conflicts().get("items", ()):
                items = _describe_items(version.value, query.substances)
                if amounts := compare_amounts(items, counted_items, needs_both=False):
                    yield {**self._name_pair(report.record, report.record), **amounts}

    def _name_pair(self, report: bytes, counted: bytes) -> dict[str, Value]:
        return {"report": short_id(self._ledger, report), "counted": short_id(self._ledger, counted)}

    def alike(self, query: Query, authors: Authors, hidden: Collection[bytes] = ()) -> list[Pair]:
        """Return the unlinked pairs of counted seizures that look like one."""
        search, now_ms = self._search, self._now_ms()
        reports = search.possibly_alike(query, now_ms=now_ms, authors=authors, hidden=hidden)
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


def list_seized_items(seizure: Document, substances: Collection[str] = ()) -> list[dict[str, Any]]:
    """Return the substance, amount and unit of each item of a seizure, or of those with one of these substances."""
    return _describe_items(seizure.fields().get("items"), substances)


def _describe_items(items: Value, substances: Collection[str]) -> list[dict[str, Any]]:
    """Do `list_seized_items` for the value of the field. A mass that a person has stated is included."""
    if not isinstance(items, list):
        return []
    stated = (without_calculated_mass(seized) for seized in items if isinstance(seized, dict))
    selected = (seized for seized in stated if not substances or seized.get("substance") in substances)
    parts = ("substance", "amount", "unit", "mass_g")
    return [{part: str(seized[part]) for part in parts if part in seized} for seized in selected]


def compare_amounts(
    items: Sequence[dict[str, Any]], counted_items: Sequence[dict[str, Any]], *, needs_both: bool = True
) -> dict[str, Any]:
    """Return "items" and "counted_items" of the drugs whose totals differ, or {} if none do.

    With `needs_both`, a drug that only one side names is no difference.
    """
    sums, counted_sums = sum_by_drug(items), sum_by_drug(counted_items)
    drugs = sums.keys() & counted_sums.keys() if needs_both else sums.keys() | counted_sums.keys()
    differing = {drug for drug in drugs if sums.get(drug) != counted_sums.get(drug)}
    sides = {"items": items, "counted_items": counted_items} if differing else {}
    return {name: [drug for drug in side if str(drug.get("substance")) in differing] for name, side in sides.items()}
