"""The chart of people, vehicles and phones. Two are tied if a record names both, and the tie keeps those records.

A tie is firm if some record names both in its fields, each person with a year of birth. It is loose if a text only
mentions one of them, or if a person is known there by name alone. Such a name joins the person of that name who has a
year of birth, unless the chart has several. All the names of one person are one point.
Places are left out: a border post would tie hundreds of strangers.
"""

from collections import deque
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import combinations
from typing import Final

from keys.errors import UsageError
from ledger.search.language.selectors import phones, plates
from node.api.arguments import MATCHES_MAX
from node.api.calls.match_table import MatchTableRequest
from node.api.calls.rows import EntryView
from node.api.calls.search import FindRequest, SearchMatch
from node.api.request import send
from node.api.row_state import is_tying
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.discreet_search import DiscreetSearch, open_discreet_search
from node.app.reading.linked import load_linked
from node.app.records.find import read_search
from node.app.subjects.identity import Likeness, Mention, Subject, mentions_in
from node.app.subjects.other_names import FollowedNames, follow_group
from node.app.subjects.person_groups import OtherName, PersonGroup, load_groups
from node.client import Node
from node.text.cut_list import CutList
from node.text.field_lines import lines_of
from node.text.record_state import event_and_writing_days, is_alert_in_force, is_current_match
from protocol import list_limits

_FIELDS: Final = {"Person": "suspects", "Vehicle": "vehicles", "Phone": "phones"}
KINDS: Final = tuple(_FIELDS)


@dataclass(frozen=True, slots=True)
class ChartChoice:
    """What an analyst has put on a chart and taken off it. None of it is ever signed."""

    followed: tuple[Subject, ...] = ()  # all their records are loaded
    start_count: int = 0  # so many of them were there from the start; the others were expanded
    query: str = ""  # so are the records that match this
    records: tuple[str, ...] = ()  # and these
    hidden: frozenset[Subject] = frozenset()
    kinds: Collection[str] = KINDS  # that are shown
    since: str = ""  # ISO days of the events; "" for no limit
    until: str = ""
    selected: Subject | None = None
    path_from: Subject | None = None  # the path leads from here to the selected point
    is_brief: bool = True  # only an excerpt of each search is loaded
    is_folded: bool = True  # only as many points are drawn as can be read


@dataclass(frozen=True, slots=True)
class ChartTie:
    ends: tuple[Subject, Subject]
    records: Sequence[EntryView]  # the latest event first
    is_firm: bool


@dataclass(slots=True)
class TieChart:
    """The loaded records and what they name. Each point has its records by id, with whether they name it firmly."""

    records: dict[str, EntryView] = field(default_factory=dict)
    mentions: dict[str, list[Mention]] = field(default_factory=dict)  # in each record's fields
    days: dict[str, str] = field(default_factory=dict)  # of each record's event
    points: dict[Subject, dict[str, bool]] = field(default_factory=dict)
    complete: set[Subject] = field(default_factory=set)  # the points of which all records are loaded
    joined: dict[Subject, Subject] = field(default_factory=dict)  # a name alone or another name -> its person
    other_names: dict[Subject, list[OtherName]] = field(default_factory=dict)  # of each point that has any
    guarded: set[str] = field(default_factory=set)  # the ids of the records that only a protected tie leads to
    secret: set[str] = field(default_factory=set)  # those of them whose way the node cannot read
    alerts: set[str] = field(default_factory=set)  # the ids of those in force that the searches found
    chosen: set[str] = field(default_factory=set)  # the ids of the records that the query or the analyst has named
    is_full: bool = False  # some records were left out
    excerpt: CutList[str] | None = None  # the ids of the loaded matches, if the choice is brief and more match

    def point_of(self, subject: Subject | None) -> Subject | None:
        point = self.joined.get(subject, subject) if subject else None
        return point if point in self.points else None

    def merge(self, other: Subject, point: Subject, *, is_firm: bool) -> None:
        """Give a point the records of another name of that person. Unless `is_firm`, they may be a namesake's."""
        records = self.points[point]
        records |= {
            id_: records.get(id_, False) or (is_firm and was_firm) for id_, was_firm in self.points[other].items()
        }
        del self.points[other]
        self.joined = {name: point if joined == other else joined for name, joined in self.joined.items()}
        self.joined[other] = point
        if other in self.complete:
            self.complete = (self.complete - {other}) | {point}

    def find_certain(self, choice: ChartChoice) -> set[str]:
        """Return the ids of the records that the start leads to without passing through a name alone."""
        certain, size = set(self.chosen), -1
        starts = {self.point_of(subject) for subject in choice.followed[: choice.start_count]}
        firm_ids = {point: self._list_firm_ids(point) for point in self.points}
        while len(certain) > size:
            size = len(certain)
            for point, ids in firm_ids.items():
                if point in starts or not certain.isdisjoint(ids):
                    certain |= ids
        return certain - (self.guarded - self.chosen)

    def _list_firm_ids(self, point: Subject) -> set[str]:
        """Return the records of a point that cannot be a namesake's. A plate or a phone has no namesakes."""
        return {id_ for id_, is_firm in self.points[point].items() if is_firm or point.kind != "Person"}

    def list_ties(self, choice: ChartChoice) -> list[ChartTie]:
        """Return the ties between the points that are not hidden, with the records of the chosen period."""
        named: dict[str, list[Subject]] = {}
        for point, records in self.points.items():
            if point.kind in choice.kinds and point not in choice.hidden:
                for record in records:
                    named.setdefault(record, []).append(point)
        pairs: dict[tuple[Subject, Subject], list[str]] = {}
        for record in sorted(named, key=self.days.__getitem__, reverse=True):
            if choice.since <= self.days[record] <= (choice.until or self.days[record]):
                for ends in combinations(named[record], 2):
                    pairs.setdefault(ends, []).append(record)
        return [self._build_tie(ends, ids) for ends, ids in pairs.items()]

    def _build_tie(self, ends: tuple[Subject, Subject], ids: Sequence[str]) -> ChartTie:
        is_firm = any(all(self.points[end][id_] for end in ends) for id_ in ids)
        return ChartTie(ends, [self.records[id_] for id_ in ids], is_firm)


def subject_named(kind: str, text: str) -> Subject | None:
    """Return the "Person", "Vehicle" or "Phone" that a text would name in a record's field."""
    mentions = mentions_in({_FIELDS[kind]: [text]}) if kind in _FIELDS else ()
    return next((mention.subject for mention in mentions if mention.subject.key), None)


def load_chart(session: Session, node: Node, choice: ChartChoice) -> TieChart:
    """Load the records that the choice asks for, as far as they fit. Retracted and masked ones tie nothing."""
    with open_discreet_search(session, node) as search:
        chart = _load_records(search, choice)
        if chart.excerpt and not chart.list_ties(ChartChoice()):  # it would suggest that there are no ties
            return _load_records(search, replace(choice, is_brief=False))
    return chart


def _load_records(search: DiscreetSearch, choice: ChartChoice) -> TieChart:
    session, node = search.session, search.node
    loader = _ChartLoader(choice.followed[:1])
    loader.add(load_linked(session, node, choice.records))
    chosen = {*choice.records}
    searches = _list_searches(session, node, choice)
    complete: list[Subject] = []
    used_ids: set[str] = set()
    cut_searches: list[FindRequest] = []
    limit, total = list_limits.CHART_FIRST_MATCHES if choice.is_brief else list_limits.CHART_MATCHES, 0
    for subject, words in searches:
        is_name = bool(subject and subject.kind == "Person")
        request = FindRequest(words=words, limit=limit, total=True, is_name=is_name, **session.purpose())
        matches, total = _find_matches(node, request) if words.strip() else ([], 0)
        loader.add([match for match in matches if is_current_match(match)], subject)
        chosen |= {match["id"] for match in matches if subject is None}
        loader.alerts |= {match["id"] for match in matches if is_alert_in_force(match)}
        used_ids |= {match["id"] for match in matches}
        if total > len(matches):
            cut_searches.append(request)
            loader.is_full |= not choice.is_brief
        elif subject and not loader.is_full:
            complete.append(subject)
        if loader.is_full:
            break
    loader.is_full |= len(choice.followed) > list_limits.CHART_FOLLOWED
    groups = load_groups(search, choice.followed[: list_limits.CHART_FOLLOWED], with_similar=False)
    _add_records_of_other_names(search, loader, groups, complete)
    loader.is_full |= bool(search.list_gaps())
    chart = loader.build(complete)
    _join_other_names(search, chart, groups)
    chart.chosen = chosen
    if choice.is_brief and cut_searches:
        total = total if len(searches) == 1 else _count_matches(session, node, used_ids, cut_searches)
        chart.excerpt = CutList(sorted(used_ids), total) if total > len(used_ids) else None
    return chart


def _list_searches(session: Session, node: Node, choice: ChartChoice) -> list[tuple[Subject | None, str]]:
    """Return the subject and the words of each search that fills the chart. The analyst's query has no subject."""
    searches: list[tuple[Subject | None, str]] = []
    if choice.query:
        searches.append((None, read_search(session, node, choice.query)))
    searches += [(subject, subject.safe_query) for subject in choice.followed[: list_limits.CHART_FOLLOWED]]
    return searches


def _add_records_of_other_names(
    search: DiscreetSearch, loader: "_ChartLoader", groups: Mapping[Subject, PersonGroup], complete: list[Subject]
) -> None:
    """Load the records under each person's other names. Whoever has more than fit is removed from `complete`."""
    followed_names = {
        subject: follow_group(search, group) for subject, group in groups.items() if _is_one_person(subject, group)
    }
    for subject, followed in followed_names.items():
        has_all = loader.add_other_names(followed, list_limits.CHART_MATCHES)
        if not has_all and subject in complete:
            complete.remove(subject)


def _is_one_person(subject: Subject, group: PersonGroup) -> bool:
    """Return False for a name alone whose records have different years of birth."""
    starts = [member.record for member in group.members if len(member.way) == 1]
    years = {str(record["fields"].get("date_of_birth") or "")[:4] for record in starts} - {""}
    return bool(subject.year) or len(years) < 2


def _join_other_names(search: DiscreetSearch, chart: TieChart, groups: Mapping[Subject, PersonGroup]) -> None:
    """Make one point of all the names of each person. `groups` are those that are loaded already."""
    secret_ids = chart.secret | {id_ for id_, record in chart.records.items() if search.is_secret(record)}
    secret = {point for point, records in chart.points.items() if secret_ids >= records.keys()}
    others = (point for point in chart.points if point not in groups)
    all_groups = {**groups, **load_groups(search, others, secret, with_similar=False)}
    for subject, group in all_groups.items():
        point = chart.point_of(subject)
        if point is None or not _is_one_person(subject, group):
            continue
        for name in group.undisputed_names:
            other = _find_point(chart, name.subject)
            if other is not None and other != point:
                is_dated = bool(point.year and name.member.way[0]["fields"].get("date_of_birth"))
                chart.merge(other, point, is_firm=is_dated)
        if subject == point or point not in chart.other_names:
            chart.other_names[point] = [name for name in group.names if name.subject != point]


def _find_point(chart: TieChart, person: Subject) -> Subject | None:
    """Return the point of a person, or else the only point of that name that may be theirs."""
    candidates = [point for point in chart.points if point.key == person.key and person.compare(point)]
    return chart.point_of(person) or (candidates[0] if len(candidates) == 1 else None)


def _find_matches(node: Node, request: FindRequest) -> tuple[list[SearchMatch], int]:
    """Return the latest matches of a search with all its alerts in force, and how many match in all.

    If they are many, the alerts come first, so that they still fit on the chart.
    """
    answer = send(node, FindRequest.parse({**request.fields(), "updates_max": list_limits.LATER_UPDATES}))
    matches = candidates = answer["hits"]
    replaced_count = sum(len(match.get("replaced_updates", ())) for match in matches)  # they add no point and no tie
    if (total := answer.get("total", len(matches)) - replaced_count) > len(matches):
        candidates = find_all(node, FindRequest.parse({**request.fields(), "unexpired_alerts": True}))["hits"]
    alerts = filter(is_alert_in_force, candidates) if total > list_limits.CHART_FIRST_MATCHES else ()
    return [*{match["id"]: match for match in (*alerts, *matches)}.values()], total


def _count_matches(session: Session, node: Node, loaded_ids: set[str], cut_searches: Sequence[FindRequest]) -> int:
    """Count the records that are loaded or match one of these searches. A record that several find counts once."""
    ids = set(loaded_ids)
    for request in cut_searches:
        if not request.is_name:  # only a record itself says whether the words are one person's name
            with suppress(UsageError):  # the node still runs a version without this request
                table = send(node, MatchTableRequest(words=request.words, limit=MATCHES_MAX, **session.purpose()))
                if table["total"] == len(table["matches"]):
                    ids.update(match["id"] for match in table["matches"])
                    continue
        brief_request = FindRequest.parse({**request.fields(), "brief_fields": ["title"]})
        ids.update(match["id"] for match in find_all(node, brief_request)["hits"])
    return len(ids)


def shortest_path(ties: Iterable[ChartTie], start: Subject, end: Subject) -> list[Subject]:
    """Return the points on a shortest way between two, or [] if there is none. Firm ties are tried first."""
    neighbours: dict[Subject, list[Subject]] = {}
    for tie in sorted(ties, key=lambda tie: (not tie.is_firm, -len(tie.records))):
        for point, other in (tie.ends, tie.ends[::-1]):
            neighbours.setdefault(point, []).append(other)
    paths, queue = {start: [start]}, deque([start])
    while queue:
        point = queue.popleft()
        for other in neighbours.get(point, ()):
            if other not in paths:
                paths[other] = [*paths[point], other]
                queue.append(other)
    return paths.get(end, [])


def select_drawn(
    chart: TieChart, ties: Sequence[ChartTie], points: Sequence[Subject], kept: Iterable[Subject]
) -> list[Subject]:
    """Return as many of the points as a chart can show and stay readable, in their order.

    The `kept` ones and those with an alert are always among them, each with its way to the first. The others grow from
    there: first its own neighbours, then those that join the rest because several records name them, nearest first.
    """
    if len(points) <= list_limits.CHART_DRAWN:
        return [*points]
    neighbours: dict[Subject, set[Subject]] = {point: set() for point in points}
    for first, second in (tie.ends for tie in ties):
        neighbours[first].add(second)
        neighbours[second].add(first)
    wanted = [point for point in kept if point in neighbours]
    wanted += [point for point in points if chart.alerts & chart.points[point].keys()]
    steps = {
        way: count for point in wanted for count, way in enumerate(shortest_path(ties, wanted[0], point) or [point])
    }

    def rank(point: Subject) -> tuple[bool, bool, int, int]:
        distances = [steps[other] + 1 for other in neighbours[point] if other in steps]
        distance = min(distances, default=0)
        return not distances, distance > 1 and len(chart.points[point]) < 2, distance, -len(neighbours[point])

    while len(steps) < list_limits.CHART_DRAWN:
        best = min((point for point in points if point not in steps), key=rank)
        steps[best] = rank(best)[2]
    return [point for point in points if point in steps]


class _ChartLoader:
    """Collects records with the subjects that they name, up to the chart's limits."""

    def __init__(self, start: Iterable[Subject]) -> None:
        self.is_full = False
        self.alerts: set[str] = set()
        self._records: dict[str, EntryView] = {}
        self._mentions: dict[str, list[Mention]] = {}
        self._points: dict[Subject, dict[str, bool]] = {subject: {} for subject in start}
        self._pairs: set[frozenset[Subject]] = set()
        self._guarded: set[str] = set()
        self._secret: set[str] = set()

    def add(self, records: Iterable[EntryView], sought: Subject | None = None) -> None:
        for record in records:
            if not is_tying(record):
                continue
            mentions = [*mentions_in(record["fields"])]
            if not (named := _named_in(record, mentions, sought)):
                continue
            pairs = {*map(frozenset, combinations(named, 2))} if len(named) <= list_limits.CHART_POINTS else set()
            if (
                len(self._points) + sum(subject not in self._points for subject in named) > list_limits.CHART_POINTS
                or len(self._pairs) + len(pairs - self._pairs) > list_limits.CHART_TIES
                or len(self._records) >= list_limits.CHART_RECORDS
            ):
                self.is_full = True
                continue
            self._records[record["id"]], self._mentions[record["id"]] = record, mentions
            self._pairs |= pairs
            for subject, is_firm in named.items():
                self._points.setdefault(subject, {})[record["id"]] = is_firm

    def add_other_names(self, followed: FollowedNames, limit: int) -> bool:
        """Add all alerts and up to `limit` other records under a person's names. Return whether that is all."""
        listed = followed.cut(limit)
        for record in listed.rows:
            row, name = record.row, record.lead.name
            if name is None or record.is_disputed:
                continue
            if row["id"] not in self._records:
                self._guarded |= {row["id"]} if name.member.is_protected else set()
                self._secret |= {row["id"]} if name.member.is_secret else set()
            self.add([row], name.subject)
            if row["type"] == "alert":
                self.alerts.add(row["id"])
        self.is_full |= followed.group.is_cut or listed.is_cut
        return not listed.is_cut

    def build(self, complete: Iterable[Subject]) -> TieChart:
        days = {id_: event_and_writing_days(record)[0] for id_, record in self._records.items()}
        chart = TieChart(self._records, self._mentions, days, alerts=self.alerts, is_full=self.is_full)
        chart.guarded, chart.secret = self._guarded, self._secret
        dated_by_name: dict[tuple[str, str], list[Subject]] = {}
        for subject in self._points:
            if subject.year:
                dated_by_name.setdefault((subject.kind, subject.key), []).append(subject)
        for subject, records in self._points.items():
            dated = dated_by_name.get((subject.kind, subject.key), [])
            if not subject.year and len(dated) == 1:
                chart.joined[subject] = dated[0]
            is_firm_by_record = chart.points.setdefault(chart.joined.get(subject, subject), {})
            is_firm_by_record |= {id_: is_firm or is_firm_by_record.get(id_, False) for id_, is_firm in records.items()}
        chart.complete = {chart.joined.get(subject, subject) for subject in complete}
        return chart


def _named_in(record: EntryView, mentions: Iterable[Mention], sought: Subject | None) -> Mapping[Subject, bool]:
    """Return what a record names, each with whether firmly; nothing if it is not about the subject that was sought."""
    text = "\n".join(line for _name, line in lines_of(record["fields"], ""))
    named = {Subject("Vehicle", plate, name=plate): False for plate in plates(text)}
    named |= {Subject("Phone", phone, name=phone): False for phone in phones(text)}
    subjects = [mention.subject for mention in mentions if mention.subject.key]
    named |= {subject: subject.kind != "Person" or bool(subject.year) for subject in subjects}
    if sought is None or any(sought.compare(other) >= Likeness.NAME_ONLY for other in named):
        return named
    is_namesakes = any(other.key == sought.key for other in subjects)
    return named | {sought: False} if sought.is_mentioned_in([record["fields"]]) and not is_namesakes else {}
