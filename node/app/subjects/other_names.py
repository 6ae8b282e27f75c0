"""Follows a name to the records under the person's other names. Every look-up of a name comes through here."""

from collections.abc import Container, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple, NotRequired, TypedDict

from ledger.search.query import join_query, split_query
from node.api.calls.rows import EntryView
from node.api.calls.search import SearchMatch
from node.api.calls.states import StateRow
from node.app.core.session import Session
from node.app.reading.case_links import load_cases_with_members
from node.app.reading.discreet_search import DiscreetSearch, open_discreet_search
from node.app.subjects.identity import Likeness, Subject, is_only_a_name, read_subject
from node.app.subjects.linked_records import LinkedRecord, SubjectLead, find_linked_records, keep_best
from node.app.subjects.person_groups import OtherName, PersonGroup, list_names, load_groups
from node.app.subjects.person_ties import PersonTie, TieLoader, is_standing_person
from node.client import Node
from node.text.cut_list import CutList, JsonCut, cut_by_option
from node.text.i18n import _
from node.text.notices import Notice


class NameSource(TypedDict):
    """What a program is told of the way to another name."""

    name: str
    year: str  # of birth; "" if the record has none
    record: str  # the id of the person's record that has this name
    way: list[str]  # the ids of the joined records, from one of the name that was looked up to `record`
    according_to: list[str]  # the agencies that have joined them; empty if one record has both names
    denied_by: list[str]
    disputed: bool
    may_be_namesake: bool
    uncertain: NotRequired[bool]  # only if true: the way rests on a name that is merely similar
    denials: NotRequired[list["TieRow"]]  # an owner says that the record that was found is another person's


class TieRow(TypedDict):
    """What a program is told of two records that an agency has joined."""

    records: list[str]
    according_to: list[str]
    denied_by: list[str]
    disputed: bool


class FollowedAnswer(TypedDict):
    """What a program is told of a person's other names. Each hit has its `NameSource` under the key "via"."""

    names: list[NameSource]
    ties: list[TieRow]
    hits: list[dict[str, object]]
    is_group_cut: bool
    gaps: list[str]
    cut: NotRequired[JsonCut]
    denials: NotRequired[list[TieRow]]


@dataclass(frozen=True, slots=True)
class FollowedNames:
    """A person's other names, and what is on record under them."""

    group: PersonGroup = field(default_factory=PersonGroup)
    records: Sequence[LinkedRecord[SearchMatch]] = ()
    cases: Sequence[LinkedRecord[StateRow]] = ()  # that those records are in
    gaps: Sequence[str] = ()  # what could not be searched

    @property
    def alerts(self) -> list[LinkedRecord[SearchMatch]]:
        return [record for record in self.records if record.row["type"] == "alert"]

    @property
    def is_news(self) -> bool:
        """Whether there is anything to say beyond the matches of the name itself."""
        return bool(self.records or self.group.names or self.group.ties or self.group.list_notices())

    def without(self, ids: Container[str]) -> "FollowedNames":
        """Return the same without the records that are shown anyway."""
        records = [record for record in self.records if record.row["id"] not in ids]
        return replace(self, records=records, cases=[case for case in self.cases if case.row["id"] not in ids])

    def cut(self, limit: int | None) -> CutList[LinkedRecord[EntryView]]:
        """Return all alerts, and then up to `limit` of the other records, the cases and seizures first."""
        others: list[LinkedRecord[EntryView]] = [record for record in self.records if record.row["type"] != "alert"]
        others = keep_best([*others, *self.cases])
        others.sort(key=lambda record: (record.is_disputed, record.row["type"] not in ("case", "seizure")))
        return cut_by_option([*self.alerts, *others[:limit]], len(self.alerts) + len(others))

    def list_notices(self) -> list[Notice]:
        """Return the reasons why there may be more."""
        gaps = (_("under other names, {gap}").format(gap=gap) for gap in self.gaps)
        return [*self.group.list_notices(), *map(Notice, gaps)]

    def warn_of_alerts(self, subject_text: str) -> list[Notice]:
        """Return a notice for each alert, for a reader who does not get the list of records."""
        return [alert.warn(subject_text) for alert in self.alerts]

    def describe_for_programs(self, limit: int | None) -> FollowedAnswer:
        listed = self.cut(limit)
        answer: FollowedAnswer = {
            "names": [_describe_source(name, name.member.likeness) for name in self.group.names],
            "ties": [*map(_describe_tie, self.group.ties)],
            "hits": [describe_hit(record) for record in listed.rows],
            "is_group_cut": bool(self.group.list_notices()),
            "gaps": [*self.gaps],
        }
        if listed.is_cut:
            answer["cut"] = listed.json_keys()["cut"]
        if self.group.denials:
            answer["denials"] = [*map(_describe_tie, self.group.denials)]
        return answer


class SubjectQuery(NamedTuple):
    """A query whose words may be one plate, phone or name."""

    subject: Subject
    words: str
    filters: str


def follow_query(session: Session, node: Node, query: str, *, with_cases: bool = True) -> FollowedNames:
    """Return what is on record under the other names, if the words of a query are a person's name and nothing else."""
    if (name_query := read_name_query(query)) is None:
        return FollowedNames()
    with open_discreet_search(session, node) as search:
        group = load_groups(search, [name_query.subject]).get(name_query.subject)
        return follow_name(search, name_query, group, with_cases=with_cases)


def follow_name(
    search: DiscreetSearch, query: SubjectQuery, group: PersonGroup | None, *, with_cases: bool = True
) -> FollowedNames:
    """Return what a query's group leads to. The query's filters apply to those records too."""
    if group is None or not is_name_of_group(query.words, group):
        return FollowedNames()
    followed = follow_group(search, group, filters=query.filters)
    cases = _find_cases(search, followed.records) if with_cases and not query.filters else []
    return replace(followed, cases=cases, gaps=search.list_gaps())


def read_subject_query(query: str) -> SubjectQuery | None:
    """Return the plate, phone or person that a query may be about; None if it cannot be about just one."""
    parts, filters = split_query(query)
    selectors = [pair for pair in filters if pair[0] in ("plate", "phone", "tag")]  # the index treats these as words
    if len(selectors) + bool(parts) != 1:
        return None
    words = ":".join(selectors[0]) if selectors else " ".join(word for word, _is_phrase in parts)
    subject = read_subject(words)
    other_filters = join_query((), [pair for pair in filters if pair not in selectors])
    return None if subject is None else SubjectQuery(subject, words, other_filters)


def read_name_query(query: str) -> SubjectQuery | None:
    """Return what `read_subject_query` does if that is a person, and otherwise None."""
    subject_query = read_subject_query(query)
    return subject_query if subject_query and subject_query.subject.kind == "Person" else None


def follow_group(
    search: DiscreetSearch, group: PersonGroup, *, only_alerts: bool = False, filters: str = ""
) -> FollowedNames:
    """Return the records under a group's names, without their cases."""
    leads = [*map(SubjectLead.to_name, group.names)]
    records = find_linked_records(search, leads, only_alerts=only_alerts, filters=filters)
    records = _add_denials(search, group, records)
    if group.similar is not None:
        similar_leads = [*map(SubjectLead.to_name, group.similar.names)]
        records += find_linked_records(search, similar_leads, only_alerts=True, filters=filters)
    return FollowedNames(group, keep_best(records))


def _add_denials(
    search: DiscreetSearch, group: PersonGroup, records: Sequence[LinkedRecord[SearchMatch]]
) -> list[LinkedRecord[SearchMatch]]:
    """Return the records, each with its owner's word if it is a person's that was kept apart from one of the group."""
    loader, checked = TieLoader(search), []
    members = {member.record["id"]: member for member in group.members if not member.is_disputed}
    for record in records:
        row = record.row
        if record.lead.is_disputed or not is_standing_person(row):  # a disputed name's label has the denial
            checked.append(record)
            continue
        ties = (loader.judge(member.record, row, is_secret=member.is_secret) for member in members.values())
        denials = tuple(tie for tie in ties if tie.is_denied_by_owner)
        checked.append(replace(record, denials=denials, is_namesake=bool(denials) and row["id"] not in members))
    return checked


def describe_hit(record: LinkedRecord[EntryView]) -> dict[str, object]:
    """Return the row of a record under another name, with the key "via"."""
    return {**record.row, "via": describe_way(record)}


def describe_way(record: LinkedRecord[EntryView]) -> NameSource:
    """Return what a program is told of the other name that leads to a record."""
    assert record.lead.name is not None, "only other names are described in this way"
    source = _describe_source(record.lead.name, record.weakest)
    if record.is_uncertain:
        source["uncertain"] = True
    if record.denials:
        source["denials"] = [*map(_describe_tie, record.denials)]
    if record.is_namesake:
        deniers = {*source["denied_by"], *(agency for tie in record.denials for agency in tie.denied_by)}
        source["denied_by"], source["disputed"], source["may_be_namesake"] = sorted(deniers), True, True
    return source


def _describe_source(name: OtherName, likeness: Likeness) -> NameSource:
    member = name.member
    return {
        "name": name.text,
        "year": name.subject.year,
        "record": member.record["id"],
        "way": [record["id"] for record in member.way],
        "according_to": [*member.stated_by],
        "denied_by": [*member.denied_by],
        "disputed": member.is_disputed,
        "may_be_namesake": likeness < Likeness.SAME,
    }


def _describe_tie(tie: PersonTie) -> TieRow:
    return {
        "records": [tie.near["id"], tie.far["id"]],
        "according_to": [*tie.stated_by],
        "denied_by": [*tie.denied_by],
        "disputed": tie.is_disputed,
    }


def is_name_of_group(words: str, group: PersonGroup) -> bool:
    """Return whether a search has no other words than a name in the records where the group's walks have begun."""
    members = [*group.members, *(group.similar.members if group.similar else ())]
    return is_only_a_name(words, [name.text for member in members for name in list_names(member.way[0]["fields"])])


def _find_cases(search: DiscreetSearch, records: Sequence[LinkedRecord[SearchMatch]]) -> list[LinkedRecord[StateRow]]:
    """Return the cases of the records that have another name in a field."""
    cases = []
    for is_secret in (False, True):
        named = {
            record.row["id"]: record
            for record in records
            if record.leads_further
            if (record.lead.is_secret or search.is_secret(record.row)) == is_secret
        }
        if not named:
            continue
        rows = [record.row for record in named.values()]
        for case, ids in load_cases_with_members(search.session, search.for_ids(is_secret=is_secret), rows):
            cases += [LinkedRecord(case, named[id_].lead, named[id_].likeness) for id_ in sorted(ids)]
    return keep_best(cases)
