"""Joins the reports of a seizure that lie in different indexes (SPEC.md 10.2).

An index of decrypted entries asks those below it for their reports, by the request "same", and describes its own in the
same rows. Every node must count the plain reports alike, so they are grouped by plain links only, and a plain report
that is in force always counts in place of the sealed ones. Among sealed reports it does not matter who decrypts which.
"""

from collections.abc import Callable, Collection, Iterable, Mapping, Set
from functools import cached_property
from typing import Any, Final, cast

from ledger.entries.in_memory import InMemory
from ledger.records.view import short_id
from ledger.search.disagreements import compare_amounts, list_uncounted
from ledger.search.index import SeizureReport
from ledger.search.likeness import OTHER_EVENT, SAME_EVENT, day_number, find_alike_pairs, read_facts, select_alike
from ledger.search.marked_records import record_marks
from ledger.search.same_event import choose_counted, find_components, group_reports
from node.api.arguments import Request, ids_in
from node.api.calls.seizures import (
    DifferingAmounts,
    SameAnswer,
    SameRequest,
    SameSeizureRow,
    SeizureBrief,
    SeizureBriefsRequest,
    StatsAnswer,
    UncountedItems,
)
from node.api.request import purpose_of
from node.api.table import Joins, spec_of
from node.requests.core.sources import Sources
from node.requests.search import seizures
from node.requests.search.same_event import InPlain, read_same
from protocol.codec import Value

type Below = Callable[[Request], Value]  # answers a request from the indexes below this one; None if it cannot
_DAYS_TOLD: Final = 366  # an officer's program asks for whole blocks, so that the node learns no seizure's day
type _Pair = tuple[bytes, bytes]


class JointSeizures:
    """The reports that one question needs from this index and from those below it. It caches what it reads.

    `sources` is an index of decrypted entries. `may_be_named` returns False if no report below links to one of its own.
    """

    def __init__(self, sources: Sources, below: Below, question: Request, may_be_named: Callable[[], bool]) -> None:
        self._sources, self._below, self._question, self._may_be_named = sources, below, question, may_be_named
        self._purpose, self.access = purpose_of(question), sources.access
        joins = spec_of(question.get("op")).joins
        self._named_reports = ids_in(question, "records") if Joins.LINKED_REPORTS in joins else []
        selects_seizures = bool(joins & (Joins.JOINT_SEIZURES | Joins.LINKED_REPORTS))
        self._words = str(question.get("words") or "") if selects_seizures else ""

    # -- which report counts ----------------------------------------------------------------------

    @cached_property
    def counted_as(self) -> dict[bytes, bytes]:
        """The report that counts in place of each sealed one, for the seizures with reports in several indexes."""
        sealed = {
            record: SeizureReport(row["agency"], bool(row.get("is_retracted")), bool(row.get("is_counting")))
            for record, row in self._rows.items()
            if row.get("sealed")
        }
        plain = read_same(row for row in self._rows.values() if not row.get("sealed"))
        return count_across(self._links(SAME_EVENT), sealed, plain, self._own_ids)

    def list_elsewhere(self, *, selects: bool) -> dict[str, list[Any]]:
        """Return the argument "elsewhere" for all indexes. `selects` says that the question sums up seizures."""
        events = find_components(self.counted_as.items()) if selects else []
        matching = {record for record, row in self._rows.items() if row.get("speaks", True)}
        selected = [record for event in events if event & matching for record in sorted(event - matching)]
        return {"counted_as": [[*pair] for pair in self.counted_as.items()], "selected": selected}

    def answer_same(self, request: SameRequest) -> SameAnswer:
        """Return the rows that an index above needs: those connected with its own reports, or with `records`."""
        pairs = [*self._links(SAME_EVENT), *self._links(OTHER_EVENT)]
        wanted = _connected(
            {*request.records, *({record for pair in pairs for record in pair} - self._rows.keys())}, pairs
        )
        answer = seizures.list_counted_facts(self._sources, request)
        rows = {row["record"]: row for row in answer["rows"]}
        rows |= {record: row for record, row in self._rows.items() if record in wanted}
        return {**answer, "rows": [*rows.values()]}

    # -- comparing reports ------------------------------------------------------------------------

    def add_comparisons(self, own: StatsAnswer, repeated_below: Collection[str]) -> None:
        """Add to this index's statistics what only a comparison with the reports below can tell."""
        denied = self._find_denied()
        possible = group_reports(self._links(SAME_EVENT), self._reports()).possible
        across = (pair for pair in possible if self._is_across(pair))
        undecided = (pair for pair in across if pair not in denied and not self._is_one_seizure(pair))
        own["possibly"] += self._shorten(
            pair for pair in undecided if all(self._rows[record].get("matches", True) for record in pair)
        )
        if "alike" not in own:
            return
        own["alike"] += self._shorten(self._find_alike())
        repeated = {*map(bytes.fromhex, (*own.get("repeated", ()), *repeated_below))}
        for pair in sorted(self.counted_as.items()):
            is_ours = pair[0] in repeated and not self._own_ids.isdisjoint(pair)
            if is_ours and (uncounted := self._list_uncounted(*pair)) is not None:
                own["uncompared"] -= 1
                own["uncounted"] += [uncounted] if uncounted["items"] else []
                if amounts := compare_amounts(*(self._rows[record]["items"] for record in pair)):
                    names = {"report": uncounted["report"], "counted": uncounted["counted"]}
                    own.setdefault("differing", []).append(cast("DifferingAmounts", names | amounts))

    def list_questions(self, agency: str, *, with_alike: bool) -> list[list[SeizureBrief]]:
        """Return what `seizures.questions` would, for the pairs with one report in this index and one below."""
        denials = self._links(OTHER_EVENT)
        pairs = []
        for pair, linked_by in sorted(self._links(SAME_EVENT).items()):
            has_answered = agency in linked_by or agency in denials.get(pair, ())
            if self._is_across(pair) and not has_answered:
                pairs.append(pair)
        pairs += self._find_alike() if with_alike else []
        request = SeizureBriefsRequest(records=sorted({record for pair in pairs for record in pair}), **self._purpose)
        answers = seizures.briefs(self._sources, request), self._below(request.as_map()) if pairs else None
        found = [brief for answer in answers for brief in cast("list[SeizureBrief | None]", answer or ())]
        briefs = {bytes.fromhex(brief["id"]): brief for brief in found if brief}
        sides = ([briefs[record] for record in pair] for pair in pairs if briefs.keys() >= {*pair})
        ordered = (sorted(pair, key=lambda brief: brief["author"]["agency"] != agency) for pair in sides)
        return [pair for pair in ordered if pair[0]["author"]["agency"] == agency]

    def _find_alike(self) -> list[_Pair]:
        """Return the unlinked pairs of counted reports that look like one seizure, with one of them in this index."""
        own = seizures.load_counted_facts(self._sources, self._request())
        size = _DAYS_TOLD if cast("InMemory", self._sources.ledger).beside is None else 1
        blocks = {(day_number(report.at_ms) + offset) // size for report in own for offset in (-1, 0, 1)}
        days = [block * size + day for block in sorted(blocks) for day in range(size)]
        below = [*map(read_facts, self._ask(self._request(days=days)).get("facts", ()) if days else ())]
        if not below:
            return []
        counted = (report for report in (*own, *below) if report.record not in self.counted_as)
        reports = sorted(select_alike([*counted]), key=lambda report: (-report.at_ms, report.record))
        pairs = find_alike_pairs(reports, [*self._links(SAME_EVENT), *self._find_denied()])
        own_ids = {report.record for report in own}
        return [pair for pair in pairs if len(own_ids.intersection(pair)) == 1]

    def _list_uncounted(self, second: bytes, counted: bytes) -> UncountedItems | None:
        """Return the drugs that only the second report names; None if the items of either are not known."""
        rows = [self._rows[record] for record in (second, counted) if "items" in self._rows.get(record, {})]
        if len(rows) < 2:
            return None
        report, counted_report = self._shorten([(second, counted)])[0]
        items = list_uncounted(rows[0]["items"], rows[1]["items"])
        return {"report": report, "counted": counted_report, "agency": rows[1]["agency"], "items": items}

    def _find_denied(self) -> set[_Pair]:
        """Return the pairs that the agency of either report says are two different seizures."""
        denied = set()
        for pair, agencies in self._links(OTHER_EVENT).items():
            if any(self._rows[record]["agency"] in agencies for record in pair if record in self._rows):
                denied.add(pair)
        return denied

    def _is_across(self, pair: _Pair) -> bool:
        return len(self._own_ids.intersection(pair)) == 1

    def _is_one_seizure(self, pair: _Pair) -> bool:
        counted = {self.counted_as.get(record) or self._rows[record].get("counted_as") or record for record in pair}
        return len(counted) == 1

    def _shorten(self, pairs: Iterable[_Pair]) -> list[list[str]]:
        return [[short_id(self._sources.ledger, record) for record in pair] for pair in pairs]

    # -- the rows ---------------------------------------------------------------------------------

    def _reports(self) -> dict[bytes, SeizureReport]:
        return {
            record: SeizureReport(row["agency"], bool(row.get("is_retracted")), is_by_counting_agency=False)
            for record, row in self._rows.items()
        }

    def _links(self, relation: str) -> dict[_Pair, set[str]]:
        """Return the pairs of reports that are linked by `relation`, each with the agencies that linked them."""
        links: dict[_Pair, set[str]] = {}
        for record, row in self._rows.items():
            for other, agencies in row["same"] if relation == SAME_EVENT else row.get("denied", ()):
                links.setdefault((min(record, other), max(record, other)), set()).update(agencies)
        return links

    @property
    def _rows(self) -> Mapping[bytes, SameSeizureRow]:
        return self._linked_rows[0]

    @property
    def _own_ids(self) -> frozenset[bytes]:
        return self._linked_rows[1]

    @cached_property
    def _linked_rows(self) -> tuple[dict[bytes, SameSeizureRow], frozenset[bytes]]:
        """The reports that links connect across the indexes, by id, and which of them are in this one."""
        index = self._sources.index
        pairs = [*index.said_same(SAME_EVENT), *index.said_same(OTHER_EVENT)]
        linked = {record for pair in pairs for record in pair}
        foreign = {record for record in linked if not cast("InMemory", self._sources.ledger).opened(record)}
        below = self._ask(self._request(records=sorted(foreign)))["rows"] if foreign or self._may_be_named() else []
        rows = {row["record"]: row for row in below if not row.get("masked")}
        seeds = {
            *foreign,
            *self._named_reports,
            *(other for row in rows.values() for other, _ in (*row["same"], *row.get("denied", ()))),
        }
        own_rows = self._describe_own(_connected(seeds, pairs)) if seeds else {}
        return rows | own_rows, frozenset(own_rows)

    def _describe_own(self, records: Iterable[bytes]) -> dict[bytes, SameSeizureRow]:
        """Return the rows of those of the records that are seizures in this index, each with the links on it."""
        ledger, index = self._sources.ledger, self._sources.index
        reports = self._sources.searched.load_reports(records)
        marks = record_marks(ledger, index, reports)

        def links_from(record: bytes, relation: str) -> list[list[Value]]:
            links = index.said_same(relation, [record]).items()
            return [[next(iter({*pair} - {record})), [*sorted(agencies)]] for pair, agencies in links]

        rows: list[SameSeizureRow] = [
            {
                "record": record,
                "agency": report.agency,
                "marked": marks[record],
                "same": links_from(record, SAME_EVENT),
                "denied": links_from(record, OTHER_EVENT),
                "is_retracted": report.is_retracted,
                "is_counting": report.is_by_counting_agency,
                "sealed": True,
            }
            for record, report in reports.items()
        ]
        seizures.add_matches(self._sources, self._request(), rows)
        return {row["record"]: row for row in rows}

    def _request(self, *, records: Collection[bytes] = (), days: Collection[int] = ()) -> SameRequest:
        is_compared = bool(self._question.get("twins") or self._question.get("with_items"))
        return SameRequest(
            records=[*records],
            days=[*days],
            words=self._words,
            with_items=is_compared,
            with_retracted=True,
            **self._purpose,
        )

    def _ask(self, request: SameRequest) -> SameAnswer:
        raw = self._question.get("elsewhere")
        steps: dict[str, Value] = {"elsewhere": {"steps": raw.get("steps")}} if isinstance(raw, dict) else {}
        return cast("SameAnswer | None", self._below({**request.as_map(), **steps})) or {"rows": []}


def count_across(
    links: Mapping[_Pair, Collection[str]],
    sealed: Mapping[bytes, SeizureReport],
    plain: InPlain,
    own: Collection[bytes],
) -> dict[bytes, bytes]:
    """Return the report that counts in place of each sealed one, for the seizures with reports in and outside `own`.

    `links` are the plain and the sealed ones together. A retracted report of either kind still joins the others.
    """
    plain_agencies = {**plain.retracted, **plain.seizures}
    reports = dict(sealed)
    for record, agency in plain_agencies.items():
        reports[record] = SeizureReport(agency, record in plain.retracted, is_by_counting_agency=False)
    # Not every report of a plain group need be listed, so the listed ones are linked with each other directly.
    all_links, first_of_group = dict(links), dict[bytes, bytes]()
    for record, group in sorted(plain.groups.items()):
        first = first_of_group.setdefault(group, record)
        all_links[first, record] = {plain_agencies[first], plain_agencies[record]}
    counted_as: dict[bytes, bytes] = {}
    for component in group_reports(all_links, reports).components:
        standing = {record for record in component if record in sealed and not sealed[record].is_retracted}
        if not standing or not 0 < sum(record in own for record in component) < len(component):
            continue
        plain_reports = [
            plain.counted_as.get(record, record)
            for record in component
            if record in plain.counted_as or record in plain.seizures
        ]
        counted = min(plain_reports) if plain_reports else choose_counted(standing, sealed)
        counted_as |= dict.fromkeys(standing - {counted}, counted)
    return counted_as


def _connected(records: Set[bytes], pairs: Iterable[_Pair]) -> set[bytes]:
    """Return these records, and all that the pairs connect them with."""
    return {*records}.union(*(component for component in find_components(pairs) if component & records))
