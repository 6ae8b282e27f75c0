"""Finds what the plate, phone or person of a look-up leads to: other names, and alerts on whatever is linked to it.

A person is linked to the vehicles and phones that a record names with them, and a vehicle or a phone to such people.
"""

from collections.abc import Container, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final, NamedTuple, NotRequired, TypedDict

from ledger.search.language.targets import TargetKind
from node.api.arguments import MATCHES_MAX
from node.api.calls.rows import EntryView
from node.api.calls.search import FindRequest, SearchMatch
from node.api.calls.states import StateRow
from node.api.request import send
from node.api.row_state import is_tying
from node.app.core.session import Session
from node.app.reading.all_matches import AllMatches
from node.app.reading.discreet_search import DiscreetSearch, open_discreet_search
from node.app.reading.linked import load_linked
from node.app.reading.purpose import looking_aside
from node.app.subjects.identity import Likeness, Subject, is_only_a_name, is_unlikely_name, mentions_in
from node.app.subjects.linked_records import LinkedRecord, SubjectLead, find_linked_records, keep_best
from node.app.subjects.other_names import FollowedNames, NameSource, SubjectQuery, describe_way, follow_name
from node.app.subjects.person_groups import PersonGroup, load_group_among, load_groups
from node.app.subjects.person_ties import PersonRow, is_standing_person
from node.client import Node
from node.text.i18n import _
from protocol import list_limits
from protocol.field_meanings import fields_holding

# Any two words may be a name. If no field of so many of their latest matches has it, nor a person's record, it is none.
_SAMPLE_MATCHES: Final = 200
_SAMPLE_MATCHES_OF_ORDINARY_WORDS: Final = 20
_TARGET_KINDS: Final[dict[str, TargetKind]] = {
    "Vehicle": "plate",
    "Number": "other",
    "Phone": "phone",
    "Person": "name",
}


class WayToAlert(TypedDict):
    """What a program is told of the way to an alert that is not among the matches."""

    kind: TargetKind
    value: str  # what the alert names
    linked: bool  # False if that is the person who was looked up, written in another way
    may_be_namesake: bool
    uncertain: bool  # the way rests on a name that is merely similar
    other_name: NotRequired[NameSource]  # if `value` is another name of a linked person


@dataclass(frozen=True, slots=True)
class Connections:
    """What a plate, phone or person leads to, beyond the matches of the words that were typed."""

    followed: FollowedNames
    linked_alerts: Sequence[LinkedRecord[SearchMatch]]  # those that no other name leads to as surely

    @property
    def alerts(self) -> list[LinkedRecord[SearchMatch]]:
        """All of its alerts, each once, the certain ones first and the disputed ones last."""
        return keep_best([*self.followed.alerts, *self.linked_alerts])

    def without(self, ids: Container[str]) -> "Connections":
        """Return the same without the records that are shown anyway."""
        alerts = [alert for alert in self.linked_alerts if alert.row["id"] not in ids]
        return Connections(self.followed.without(ids), alerts)

    def describe_for_programs(self, limit: int | None) -> dict[str, object]:
        """Return the keys of --json. `limit` cuts the records under other names, but never an alert."""
        return {
            "followed": self.followed.describe_for_programs(limit) if self.followed.is_news else None,
            "linked_alerts": [{**alert.row, "via": describe_way_to_alert(alert)} for alert in self.linked_alerts],
        }


class _NamingRecord(NamedTuple):
    """A record that has the subject in a field, under any of its names."""

    row: EntryView
    likeness: Likeness
    is_secret: bool


def load_connections(
    session: Session, node: Node, query: SubjectQuery, listed: Sequence[PersonRow], known: AllMatches | None
) -> Connections | None:
    """Return what a query's subject leads to, or None if no record names it. The query's filters apply to the result.

    `listed` are the matches that are shown, and `known` all matches of some query. Both only save requests.
    """
    subject = query.subject
    with open_discreet_search(session, node) as search, looking_aside(session):
        matches, group = _load_subject(search, query, listed, known)
        followed = follow_name(search, query, group)
        naming = [*_list_own_records(search, query, matches), *_list_followed_records(search, followed)]
        if not naming and not followed.is_news:
            return None
        leads = _list_associates(subject, naming)
        leads += _list_their_names(search, leads)
        alerts = find_linked_records(search, leads, only_alerts=True, filters=query.filters)
        followed = replace(followed, gaps=search.list_gaps())
    best = keep_best([*followed.alerts, *alerts])
    return Connections(followed, [alert for alert in best if alert.lead.associate])


def add_own_alerts(connections: Connections | None, alerts: Sequence[LinkedRecord[SearchMatch]]) -> Connections | None:
    """Add the alerts that want the subject itself. The typed words may miss them, as by a year or a further name."""
    if not alerts:
        return connections
    connections = connections or Connections(FollowedNames(), ())
    best = keep_best([*alerts, *connections.alerts])
    return Connections(connections.followed, [alert for alert in best if alert.lead.associate or alert.lead.is_own])


def load_states(session: Session, node: Node, records: Sequence[LinkedRecord[EntryView]]) -> dict[str, StateRow]:
    """Return the states of records that a look-up has led to, by id. One that has just been erased is missing."""
    states: dict[str, StateRow] = {}
    with open_discreet_search(session, node) as search:
        for is_secret in (False, True):
            if ids := [record.row["id"] for record in records if record.lead.is_secret == is_secret]:
                states |= {row["id"]: row for row in load_linked(session, search.for_ids(is_secret=is_secret), ids)}
    return states


def describe_way_to_alert(alert: LinkedRecord[EntryView]) -> WayToAlert:
    """Return what a program is told of one of the `linked_alerts`."""
    lead = alert.lead
    source: WayToAlert = {
        "kind": _TARGET_KINDS[lead.target.kind],
        "value": lead.target.text,
        "linked": lead.associate is not None,
        "may_be_namesake": not alert.is_certain,
        "uncertain": alert.is_uncertain,
    }
    if lead.name is not None:
        source["other_name"] = describe_way(alert)
    return source


# -- the records of the subject itself ----------------------------------------------------------------


def _load_subject(
    search: DiscreetSearch, query: SubjectQuery, listed: Sequence[PersonRow], known: AllMatches | None
) -> tuple[Sequence[PersonRow], PersonGroup | None]:
    """Return the matches of the bare subject, without a year or a filter, and a person's group."""
    subject = query.subject
    if known is not None and _has_all_matches(known, query):
        return known.rows, _load_group(search, subject, known.rows)
    if subject.kind != "Person":
        return _find_every_match(search, subject), None
    sample_size = _SAMPLE_MATCHES_OF_ORDINARY_WORDS if is_unlikely_name(query.words) else _SAMPLE_MATCHES
    sample = listed
    if len(sample) < sample_size:
        sample = _find_latest(search, subject, sample_size)
        if len(sample) < sample_size:
            return sample, _load_group(search, subject, sample)
    group = load_groups(search, [subject]).get(subject)
    is_name = group is not None or bool(_list_own_records(search, query, sample))
    return _find_every_match(search, subject) if is_name else [], group


def _has_all_matches(known: AllMatches, query: SubjectQuery) -> bool:
    """Return whether the search that `known` has answered finds all that the subject's own query would."""
    subject = query.subject
    if subject.kind == "Person":
        return sorted(known.query.split()) == sorted(subject.name.split())
    return known.query in (subject.query, query.words)


def _load_group(search: DiscreetSearch, subject: Subject, matches: Sequence[PersonRow]) -> PersonGroup | None:
    if subject.kind != "Person":
        return None
    if all("links" in match for match in filter(is_standing_person, matches)):
        return load_group_among(search, subject, matches)
    return load_groups(search, [subject]).get(subject)


def _find_latest(search: DiscreetSearch, subject: Subject, limit: int) -> list[SearchMatch]:
    # A plate or phone leads only to the people that its records name.
    naming = [*fields_holding("own_name", "person", "target", "plate", "phone"), "date_of_birth", "country"]
    request = FindRequest(
        words=subject.safe_query,
        limit=limit,
        links=True,
        updates_max=list_limits.LATER_UPDATES,
        brief_fields=() if subject.kind == "Person" else naming,
    )
    return send(search.node, request.with_purpose(search.session.purpose()))["hits"]


def _find_every_match(search: DiscreetSearch, subject: Subject) -> list[SearchMatch]:
    matches = _find_latest(search, subject, MATCHES_MAX)
    if len(matches) == MATCHES_MAX:
        text = _("too many records match, so only the alerts and the latest were examined: {part}")
        search.add_gap(text.format(part=MATCHES_MAX))
    return matches


def _list_own_records(search: DiscreetSearch, query: SubjectQuery, matches: Sequence[PersonRow]) -> list[_NamingRecord]:
    """Return the standing matches that have the subject in a field; none if the query has other words than a name."""
    subject, records, texts = query.subject, [], set[str]()
    for match in matches:
        if not is_tying(match):
            continue
        likenesses = {
            named.text: subject.compare(named.subject) for named in mentions_in(match["fields"], [subject.kind])
        }
        texts.update(text for text, likeness in likenesses.items() if likeness)
        if likeness := max(likenesses.values(), default=Likeness.OTHER):
            records.append(_NamingRecord(match, likeness, search.is_secret(match)))
    return records if subject.kind != "Person" or is_only_a_name(query.words, [*texts]) else []


def _list_followed_records(search: DiscreetSearch, followed: FollowedNames) -> Iterator[_NamingRecord]:
    """Yield the joined records, which a filter may have kept from the list, and those under their names."""
    similar = followed.group.similar or PersonGroup()
    for member in (*followed.group.members, *similar.members):
        if not member.is_disputed:
            yield _NamingRecord(member.record, member.likeness, member.is_secret)
    for record in followed.records:
        if record.leads_further:
            yield _NamingRecord(record.row, record.weakest, record.lead.is_secret or search.is_secret(record.row))


# -- what those records name with it ------------------------------------------------------------------


def _list_associates(subject: Subject, records: Sequence[_NamingRecord]) -> list[SubjectLead]:
    """Return a person's vehicles and phones, or the people of a vehicle or a phone."""
    kinds = ("Vehicle", "Phone") if subject.kind == "Person" else ("Person",)
    likenesses: dict[Subject, Likeness] = {}
    known_to_node: set[Subject] = set()
    for record in records:
        for target in (mention.subject for mention in mentions_in(record.row["fields"], kinds)):
            likenesses[target] = max(record.likeness, likenesses.get(target, Likeness.OTHER))
            if not record.is_secret:
                known_to_node.add(target)
    return [
        SubjectLead(target, likeness, is_secret=target not in known_to_node, associate=target)
        for target, likeness in likenesses.items()
    ]


def _list_their_names(search: DiscreetSearch, leads: Sequence[SubjectLead]) -> list[SubjectLead]:
    """Return the other names of the people among the associates."""
    secret = {lead.target for lead in leads if lead.is_secret}
    groups = load_groups(search, (lead.target for lead in leads), secret)
    further = []
    for lead in (lead for lead in leads if lead.target in groups):
        group = groups[lead.target]
        for name in (*group.names, *(group.similar.names if group.similar else ())):
            likeness = min(lead.likeness, name.member.likeness)
            further.append(replace(SubjectLead.to_name(name), likeness=likeness, associate=lead.target))
    return further
