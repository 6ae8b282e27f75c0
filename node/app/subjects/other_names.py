"""Follows a name to the records under the person's other names. Every look-up of a name comes through here."""

from collections.abc import Container, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple, NotRequired, TypedDict

from ledger.search.language.folding import fold, words_of
from ledger.search.language.name_words import PATRONYMIC
from ledger.search.query import join_query, split_query
from node.api.calls.rows import EntryView
from node.api.calls.search import SearchMatch
from node.api.calls.states import StateRow
from node.app.core.session import Session
from node.app.reading.case_links import load_cases_with_members
from node.app.reading.discreet_search import DiscreetSearch, open_discreet_search
from node.app.reading.linked import load_linked
from node.app.subjects.identity import Likeness, Subject, has_name_words, read_subject
from node.app.subjects.linked_records import LinkedRecord, SubjectLead, find_linked_records, keep_best
from node.app.subjects.person_groups import OtherName, PersonGroup, list_names, load_group_among, load_groups
from node.app.subjects.person_ties import PersonRow, PersonTie
from node.client import Node
from node.text.cut_list import CutList, JsonCut, cut_by_option
from node.text.i18n import _
from node.text.notices import Notice, NoticeKind
from node.text.record_state import sender_name
from node.text.summaries import row_text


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


class AllMatches(NamedTuple):
    """Every match of a query, with its links."""

    query: str
    rows: Sequence[PersonRow]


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
        return bool(self.group.names or self.group.ties or self.group.is_cut)

    def without(self, ids: Container[str]) -> "FollowedNames":
        """Return the same without the records that are shown anyway."""
        records = [record for record in self.records if record.row["id"] not in ids]
        return replace(self, records=records, cases=[case for case in self.cases if case.row["id"] not in ids])

    def cut(self, limit: int | None) -> CutList[LinkedRecord[EntryView]]:
        """Return all alerts, and then up to `limit` of the other records, the cases and seizures first."""
        others: list[LinkedRecord[EntryView]] = [record for record in self.records if record.row["type"] != "alert"]
        others = keep_best([*others, *self.cases])
        others.sort(key=lambda record: (record.lead.is_disputed, record.row["type"] not in ("case", "seizure")))
        return cut_by_option([*self.alerts, *others[:limit]], len(self.alerts) + len(others))

    def list_notices(self) -> list[Notice]:
        """Return the reasons why there may be more."""
        gaps = (_("under other names, {gap}").format(gap=gap) for gap in self.gaps)
        return [*self.group.list_notices(), *map(Notice, gaps)]

    def warn_of_alerts(self, subject_text: str) -> list[Notice]:
        """Return a notice for each alert, for a reader who does not get the list of records."""
        notices = []
        for alert in self.alerts:
            row = alert.row
            text = f"{subject_text}: {alert.title}: {alert.label}: {row['short']} {sender_name(row)}: {row_text(row)}"
            kind: NoticeKind = "known" if alert.lead.is_disputed else "wanted"
            notices.append(Notice(text, is_alarm=True, kind=kind, records=(row["id"],)))
        return notices

    def describe_for_programs(self, limit: int | None) -> FollowedAnswer:
        listed = self.cut(limit)
        answer: FollowedAnswer = {
            "names": [_describe_source(name, name.member.likeness) for name in self.group.names],
            "ties": [*map(_describe_tie, self.group.ties)],
            "hits": [describe_hit(record) for record in listed.rows],
            "is_group_cut": self.group.is_cut,
            "gaps": [*self.gaps],
        }
        if listed.is_cut:
            answer["cut"] = listed.json_keys()["cut"]
        return answer


def follow_query(
    session: Session, node: Node, query: str, *, with_cases: bool = True, found: AllMatches | None = None
) -> FollowedNames:
    """Return what is on record under the other names, if the words of a query are a person's name and nothing else.

    The query's filters apply to those records too. `found` saves a request if it is the search for the bare name.
    """
    if (name_query := read_name_query(query)) is None:
        return FollowedNames()
    subject, words, filters = name_query
    with open_discreet_search(session, node) as search:
        if found is not None and sorted(found.query.split()) == sorted(subject.name.split()):
            group = load_group_among(search, subject, found.rows)
        else:
            group = load_groups(search, [subject]).get(subject)
        if group is None or not _is_only_a_name(words, group):
            return FollowedNames()
        followed = follow_group(search, group, filters=filters)
        cases = _find_cases(search, followed.records) if with_cases and not filters else []
        return replace(followed, cases=cases, gaps=search.list_gaps())


def read_name_query(query: str) -> tuple[Subject, str, str] | None:
    """Return the person whom a query may name, its words and its filters; None if it cannot be about one person."""
    parts, filters = split_query(query)
    if any(name in ("plate", "phone", "tag") for name, _value in filters):  # the index treats these as words
        return None
    words = " ".join(word for word, _is_phrase in parts)
    subject = read_subject(words)
    if subject is None or subject.kind != "Person":
        return None
    return subject, words, join_query((), filters)


def follow_group(
    search: DiscreetSearch, group: PersonGroup, *, only_alerts: bool = False, filters: str = ""
) -> FollowedNames:
    """Return the records under a group's names, without their cases."""
    leads = [SubjectLead.to_name(name) for name in group.names]
    return FollowedNames(group, find_linked_records(search, leads, only_alerts=only_alerts, filters=filters))


def load_followed_states(session: Session, node: Node, followed: FollowedNames) -> list[tuple[StateRow, NameSource]]:
    """Return the state of every record under the other names, the alerts first, each with the way to it."""
    records, states = followed.cut(None).rows, dict[str, StateRow]()
    with open_discreet_search(session, node) as search:
        for is_secret in (False, True):
            if ids := [record.row["id"] for record in records if record.lead.is_secret == is_secret]:
                states |= {row["id"]: row for row in load_linked(session, search.for_ids(is_secret=is_secret), ids)}
    return [(states[record.row["id"]], _describe_way(record)) for record in records if record.row["id"] in states]


def describe_hit(record: LinkedRecord[EntryView]) -> dict[str, object]:
    """Return the row of a record under another name, with the key "via"."""
    return {**record.row, "via": _describe_way(record)}


def _describe_way(record: LinkedRecord[EntryView]) -> NameSource:
    assert record.lead.name is not None, "only other names are described to programs"
    return _describe_source(record.lead.name, min(record.likeness, record.lead.likeness))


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


def _is_only_a_name(words: str, group: PersonGroup) -> bool:
    """Return whether a search has no other words than a recorded name. A passport adds a patronymic to it."""
    texts = [mention.text for member in group.members for mention in list_names(member.way[0]["fields"])]
    return has_name_words([word for word in words_of(fold(words)) if not PATRONYMIC.fullmatch(word)], texts)


def _find_cases(search: DiscreetSearch, records: Sequence[LinkedRecord[SearchMatch]]) -> list[LinkedRecord[StateRow]]:
    """Return the cases of the records that have another name in a field."""
    cases = []
    for is_secret in (False, True):
        named = {
            record.row["id"]: record
            for record in records
            if record.likeness >= Likeness.NAME_ONLY
            if (record.lead.is_secret or search.is_secret(record.row)) == is_secret
        }
        if not named:
            continue
        rows = [record.row for record in named.values()]
        for case, ids in load_cases_with_members(search.session, search.for_ids(is_secret=is_secret), rows):
            cases += [LinkedRecord(case, named[id_].lead, named[id_].likeness) for id_ in sorted(ids)]
    return keep_best(cases)
