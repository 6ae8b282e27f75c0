"""Finds two records that may be of one person, to offer them to an officer. Nothing here joins them."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import product
from typing import Final, TypedDict

from ledger.records.field_values import names
from ledger.records.same_person import PERSON_RELATIONS
from ledger.search.language.person_comparison import PersonDescription, compare_persons, without_birth
from ledger.search.same_event import find_components
from node.api.arguments import MATCHES_MAX
from node.api.calls.rows import Author, Fields
from node.api.calls.search import FindRequest, SearchMatch
from node.api.request import send
from node.app.reading.all_matches import find_all
from node.app.reading.discreet_search import DiscreetSearch
from node.app.reading.linked import load_linked
from node.app.subjects.identity import grade_verdict
from node.app.subjects.person_groups import list_names, load_group_of
from node.app.subjects.person_ties import PersonRow, PersonTie, TieLoader, is_standing_person
from node.text.i18n import _
from node.text.record_state import sender_name

_COMPARED_FIELDS: Final = ("names", "date_of_birth", "phones")
_COMPARED_MAX: Final = 50  # other records of one name and year, or of one phone. The cost grows with its square


class PersonBrief(TypedDict):
    id: str
    short: str
    author: Author
    fields: Fields


class LikelyPairRow(TypedDict):
    """What a program is told of a pair."""

    records: list[PersonBrief]
    shares: str


@dataclass(frozen=True, slots=True)
class LikelyPair:
    own: PersonRow
    other: PersonRow
    shares: str  # "date_of_birth" with the same name, or "phones" with a similar one

    @property
    def reason(self) -> str:
        if self.shares == "phones":
            return _("a similar name and the same phone")
        return _("the same name and date of birth")

    def describe_for_programs(self) -> LikelyPairRow:
        records: list[PersonBrief] = [
            {"id": row["id"], "short": row["short"], "author": row["author"], "fields": row["fields"]}
            for row in (self.own, self.other)
        ]
        return {"records": records, "shares": self.shares}


@dataclass(frozen=True, slots=True)
class OpenPersonPairs:
    pairs: Sequence[LikelyPair]
    is_incomplete: bool  # there are too many records to compare all


def describe_person(fields: Fields) -> str:
    """Return a person's names, date of birth and phones in one line: enough to recognise them."""
    texts = [mention.text for mention in list_names(fields)]
    return ", ".join([" / ".join(texts), *names(fields.get("date_of_birth")), *names(fields.get("phones"))])


def describe_person_record(record: PersonRow) -> str:
    return f"{record['short']} {sender_name(record)}: {describe_person(record['fields'])}"


def describe_tie(tie: PersonTie) -> str:
    """Return the record at the far end of a tie, and what the agencies say of it."""
    return f"{describe_person_record(tie.far)} ({tie.text})"


def find_likely_twins(search: DiscreetSearch, record: PersonRow, agency: str, *, is_secret: bool) -> list[LikelyPair]:
    """Return the records that may be of this person, unless they are joined to it or the question is answered."""
    queries = [mention.subject.safe_query for mention in list_names(record["fields"])]
    if not queries or not any(record["fields"].get(name) for name in ("date_of_birth", "phones")):
        return []
    request = FindRequest(words="type:person", any_words=queries, links=True, **search.session.purpose())
    matches = find_all(search.for_words(is_secret=is_secret), request)["hits"]
    others = [match for match in matches if is_standing_person(match) and match["id"] != record["id"]]
    pairs = [pair for other in others if (pair := _compare(record, other))]
    if not pairs:
        return []
    joined_ids = {member.record["id"] for member in load_group_of(search, record, is_secret=is_secret).members}
    loader = TieLoader(search)
    ties = ((pair, loader.judge(record, pair.other, is_secret=is_secret)) for pair in pairs)
    return [pair for pair, tie in ties if pair.other["id"] not in joined_ids and not tie.is_denied_for(agency)]


def find_open_person_pairs(search: DiscreetSearch, agency: str) -> OpenPersonPairs:
    """Return the pairs that `find_likely_twins` would for each of an agency's persons. Cost: reads all persons."""
    session = search.session
    request = FindRequest(words="type:person", limit=MATCHES_MAX, brief_fields=_COMPARED_FIELDS, **session.purpose())
    matches = send(search.node, request)["hits"]
    coverage = search.node.coverage
    coverage.marked = max(coverage.marked, sum(bool(match.get("masked")) for match in matches))
    persons = sorted(filter(is_standing_person, matches), key=lambda person: (person["time_ms"], person["id"]))
    pairs: dict[frozenset[str], LikelyPair] = {}
    is_incomplete = len(matches) == MATCHES_MAX
    for similar in _group_by_shared_values(persons):
        own_persons = [person for person in similar if person["author"]["agency"] == agency]
        is_incomplete |= bool(own_persons) and len(similar) > _COMPARED_MAX
        for own, other in ((own, other) for own in own_persons for other in similar[:_COMPARED_MAX]):
            ids = frozenset((own["id"], other["id"]))
            if len(ids) == 2 and ids not in pairs and (pair := _compare(own, other)):
                pairs[ids] = pair
    if not pairs:
        return OpenPersonPairs([], is_incomplete)
    open_pairs = _drop_answered(search, pairs.values(), agency)
    return OpenPersonPairs(_with_whole_rows(search, open_pairs), is_incomplete)


def _group_by_shared_values(persons: Iterable[SearchMatch]) -> list[list[SearchMatch]]:
    """Return the sets of persons that have a name and a year of birth in common, or a phone."""
    by_value: dict[object, list[SearchMatch]] = {}
    for person in persons:
        fields = person["fields"]
        dated_names = [mention.subject for mention in list_names(fields)] if fields.get("date_of_birth") else []
        for value in dict.fromkeys([*dated_names, *names(fields.get("phones"))]):
            by_value.setdefault(value, []).append(person)
    return [similar for similar in by_value.values() if len(similar) > 1]


def _compare(own: PersonRow, other: PersonRow) -> LikelyPair | None:
    own_names, other_names = ([*_list_persons(record["fields"])] for record in (own, other))
    pairs = [*product(own_names, other_names)]
    are_dated = all(record["fields"].get("date_of_birth") for record in (own, other))
    verdicts = (compare_persons(*pair) for pair in pairs if are_dated)
    if any(verdict.sameness and verdict.is_spelt_alike and verdict.doubt != "date_of_birth" for verdict in verdicts):
        return LikelyPair(own, other, "date_of_birth")
    if set(names(own["fields"].get("phones"))).isdisjoint(names(other["fields"].get("phones"))):
        return None
    # Whoever keeps his phone may still give another date of birth.
    is_similar = any(grade_verdict(compare_persons(*map(without_birth, pair))) for pair in pairs)
    return LikelyPair(own, other, "phones") if is_similar else None


def _list_persons(fields: Fields) -> Iterator[PersonDescription]:
    return filter(None, (mention.subject.person for mention in list_names(fields)))


def _drop_answered(search: DiscreetSearch, pairs: Iterable[LikelyPair], agency: str) -> Iterator[LikelyPair]:
    """Yield the pairs that no ties connect, and that neither an owner nor the agency has denied."""
    request = FindRequest(words="type:person", any_words=PERSON_RELATIONS, links=True, **search.session.purpose())
    sources = [*filter(is_standing_person, find_all(search.node, request)["hits"])]
    loader, ties = TieLoader(search), []
    for is_secret in (False, True):
        part = [source for source in sources if search.is_secret(source) == is_secret]
        loader.load(part, is_secret=is_secret)
        ties += [tie for source in part for tie in loader.list_ties(source, is_secret=is_secret)]
    denied = {frozenset((tie.near["id"], tie.far["id"])) for tie in ties if tie.is_denied_for(agency)}
    joins = [(tie.near["id"], tie.far["id"]) for tie in ties if tie.stated_by and not tie.is_disputed]
    groups = find_components((near.encode(), far.encode()) for near, far in joins)
    group_of = {id_.decode(): group for group in groups for id_ in group}
    for pair in pairs:
        own_id, other_id = pair.own["id"], pair.other["id"]
        if frozenset((own_id, other_id)) not in denied and other_id.encode() not in group_of.get(own_id, ()):
            yield pair


def _with_whole_rows(search: DiscreetSearch, brief_pairs: Iterable[LikelyPair]) -> list[LikelyPair]:
    """Return the pairs with the short ids and the fields that brief rows lack, the latest first."""
    pairs = sorted(brief_pairs, key=lambda pair: -max(pair.own["time_ms"], pair.other["time_ms"]))
    rows: dict[str, PersonRow] = {}
    for is_secret in (False, True):
        ends = [(pair.own, pair.other) for pair in pairs]
        ids = [row["id"] for both in ends if any(map(search.is_secret, both)) == is_secret for row in both]
        if ids:
            rows |= {row["id"]: row for row in load_linked(search.session, search.for_ids(is_secret=is_secret), ids)}
    return [
        replace(pair, own=rows[pair.own["id"]], other=rows[pair.other["id"]])
        for pair in pairs
        if pair.own["id"] in rows and pair.other["id"] in rows
    ]
