"""Gathers what is on record about one plate, phone or person: alerts, facts, events and associates."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from itertools import chain
from typing import Final, NamedTuple

from ledger.search.language.folding import fold
from ledger.search.wanted_list import read_sought
from node.api.arguments import MATCHES_MAX
from node.api.calls.rows import EntryView
from node.api.calls.search import SearchMatch
from node.api.row_state import is_standing, is_tying
from node.app.analysis.connections import Connections
from node.app.analysis.lookup import MatchList, look_up
from node.app.core.session import Session
from node.app.reading.all_matches import AllMatches, require_all
from node.app.records.find import SearchResult, search
from node.app.subjects.associates import Associate, count_associates, describe_subject
from node.app.subjects.events import RecordEvent, describe_event, event_time_ms, is_sighting
from node.app.subjects.former_targets import FormerTarget
from node.app.subjects.identity import (
    Likeness,
    Mention,
    Subject,
    describe_likeness,
    is_only_a_name,
    is_same_name,
    judge_match,
    mentions_in,
    read_subject,
)
from node.app.subjects.linked_records import LinkedRecord, SubjectLead
from node.app.subjects.near_alerts import find_near_alerts
from node.app.subjects.other_names import FollowedNames
from node.app.subjects.sightings import judge_sightings, load_sightings
from node.app.subjects.wanted import grade_match, label_alert
from node.client import Node
from node.text.labels import code_label
from node.text.record_state import event_and_writing_days, is_alert_in_force, sender_name
from protocol import list_limits

_OWN_FIELDS: Final = ("plate", "msisdn", "names", "aliases")  # a record that has the subject there describes it
_FACT_FIELDS: Final = {
    "Vehicle": ("owner", "make", "model", "colour", "vin", "country"),
    "Phone": ("owner", "operator", "imei", "imsi"),
    "Person": ("names", "aliases", "date_of_birth", "citizenship", "role", "region"),
}

type _Mentions = Mapping[str, Sequence[Mention]]  # by the id of a match


class StatedValue(NamedTuple):
    """One value of a fact, with the units that have written it and the day of the latest."""

    text: str
    units: list[str]
    day: str


@dataclass(frozen=True)
class SubjectEvent:
    row: SearchMatch
    likeness: Likeness
    followed: LinkedRecord[SearchMatch] | None = None  # if the record has another name of the person

    @property
    def lead(self) -> SubjectLead | None:
        return self.followed.lead if self.followed else None

    @property
    def record_count(self) -> int:
        """For how many records it stands: an alert may stand for its earlier updates too."""
        return 1 + len(self.row.get("replaced_updates", ()))

    @cached_property
    def event(self) -> RecordEvent:
        """What happened. It is put into words only for the events that are shown."""
        return describe_event(self.row)

    @property
    def caveat(self) -> str:
        """Which other name leads to the record, and why it may be about something else; "" if neither applies."""
        return self.followed.label if self.followed else describe_likeness(self.likeness)


@dataclass(frozen=True, slots=True)
class Dossier:
    subject: Subject
    search: SearchResult  # says what could not be searched
    description: str  # such as "white Chevrolet Cobalt"
    alerts: Sequence[SubjectEvent]  # those in force; if nothing else is on record, also those that differ in one word
    events: Sequence[SubjectEvent]  # of records and sightings, the latest first
    named_in: Sequence[SearchMatch]  # the standing records that have the subject in a field
    own_records: Sequence[SearchMatch]  # those of them that describe it, the latest first
    facts: Mapping[str, Sequence[StatedValue]]  # by field; the latest value first
    associates: Sequence[Associate]
    namesakes: Sequence[Subject]  # people of this name who have another year of birth, or any if it has none
    followed: FollowedNames  # a person's other names; the undisputed records under them are among the events too
    led_alerts: Sequence[LinkedRecord[SearchMatch]]  # under other names and on associates
    former_target: FormerTarget | None = None

    @property
    def further_alerts(self) -> list[LinkedRecord[SearchMatch]]:
        """Those of `led_alerts` that its own lack."""
        own_ids = {alert.row["id"] for alert in self.alerts}
        return [alert for alert in self.led_alerts if alert.row["id"] not in own_ids]

    @property
    def boxed_ids(self) -> set[str]:
        """The alerts that stand above the events."""
        return {alert.row["id"] for alert in self.alerts} | {alert.row["id"] for alert in self.led_alerts}

    @property
    def is_wanted(self) -> bool:
        """Whether the wanted list has it, or certainly has another name of the person."""
        is_under_other_name = any(alert.is_certain and not alert.is_disputed for alert in self.followed.alerts)
        return is_under_other_name or any(alert.row.get("wanted") == "wanted" for alert in self.alerts)

    @property
    def sure_events(self) -> list[SubjectEvent]:
        """The events that have more than a similar name or number."""
        return [event for event in self.events if event.likeness > Likeness.SIMILAR]

    @property
    def similar_events(self) -> list[SubjectEvent]:
        """The other events. They are not counted as the subject's."""
        return [event for event in self.events if event.likeness <= Likeness.SIMILAR]

    @property
    def certain(self) -> list[SearchMatch]:
        """Those of `named_in` that cannot be about a namesake."""
        ids = {event.row["id"] for event in self.events if event.likeness == Likeness.SAME}
        return [row for row in self.named_in if row["id"] in ids]

    @property
    def under_own_name(self) -> list[SearchMatch]:
        """Those of `named_in` that no other name leads to."""
        ids = {event.row["id"] for event in self.events if event.lead is None}
        return [row for row in self.named_in if row["id"] in ids]

    @property
    def ids_behind_protection(self) -> set[str]:
        """The records that only a sealed or marked one leads to. Whoever files them together shows that tie."""
        leads = {event.row["id"]: event.lead for event in self.events}
        return {id_ for id_, lead in leads.items() if _is_protected(lead)}


def load_dossier(session: Session, node: Node, words: str, *, with_all_updates: bool = False) -> Dossier | None:
    """Return the dossier that a search asks for, or None if its words are no plate, phone or recorded person.

    It is built from all matching records. Raises UsageError if there are more than a search returns.
    Unless `with_all_updates`, the latest of an alert's many updates stands for those before it.
    """
    subject = read_subject(words)
    if subject is None or (subject.kind == "Person" and sum(value.kind != "runs" for value in read_sought(words)) > 1):
        return None
    updates_max = None if with_all_updates else list_limits.LATER_UPDATES
    lookup = look_up(session, node, words, partial(_list_matches, subject, updates_max))
    search_result = lookup.listing
    dossier = _build_dossier(words, subject, search_result, lookup.connections or Connections(FollowedNames(), ()))
    if dossier is None:
        return None
    dossier = _add_sightings(session, node, dossier)
    found_alerts = dossier.alerts
    if dossier.subject.kind == "Person" and not dossier.sure_events:
        # The screen will say that the person is not on record, although a namesake is.
        near = [*search_result.matches, *find_near_alerts(node, dossier.subject.text, session)]
        in_force = {row["id"]: row for row in near if is_alert_in_force(row)}
        for row in in_force.values():
            label_alert(row, None)
        found_alerts = [SubjectEvent(row, Likeness.SIMILAR) for row in in_force.values()]
    wanting = {row["id"]: SubjectEvent(row, grade_match(match)) for row, match in lookup.wanting}
    passed_over = {*wanting, *(lookup.former_target.later_ids if lookup.former_target else ())}
    other_alerts = [alert for alert in found_alerts if alert.row["id"] not in passed_over]
    return replace(dossier, alerts=[*wanting.values(), *other_alerts], former_target=lookup.former_target)


def _add_sightings(session: Session, node: Node, dossier: Dossier) -> Dossier:
    """Return the dossier with an event for each sighting of its subject, and none for an alert's other targets."""
    names = [dossier.subject, *(name.subject for name in dossier.followed.group.undisputed_names)]
    events = [*map(_without_sighting_remarks, dossier.events)]
    for step, likeness in judge_sightings(names, load_sightings(session, node, (event.row for event in events))):
        events.append(SubjectEvent({**step, "summary": "", "arrival": 0, "matched": []}, likeness))
    events.sort(key=lambda event: (event_time_ms(event.row), event.row["id"]), reverse=True)
    return replace(dossier, events=events)


def _without_sighting_remarks(event: SubjectEvent) -> SubjectEvent:
    remarks = event.row.get("remarks", ())
    if not any(map(is_sighting, remarks)):
        return event
    return replace(event, row={**event.row, "remarks": [remark for remark in remarks if not is_sighting(remark)]})


def _list_matches(
    subject: Subject, updates_max: int | None, session: Session, node: Node, _words: str
) -> MatchList[SearchResult]:
    """Return all matches of the subject's own query. Which of them are shown is decided later."""
    search_result = search(
        session, node, subject.query, limit=MATCHES_MAX, partly=False, links=True, updates_max=updates_max
    )
    require_all(search_result.answer)
    return MatchList(listing=search_result, rows=(), all_matches=AllMatches(subject.query, search_result.matches))


def names_person(words: str, records: Iterable[EntryView]) -> bool:
    """Return whether the words of a search are the name of a person in a field of one of these records."""
    subject = read_subject(words)
    mentions = {record["id"]: [*mentions_in(record["fields"], ("Person",))] for record in records}
    return subject is not None and _is_recorded_name(words, subject, mentions)


def _build_dossier(
    words: str, subject: Subject, search_result: SearchResult, connections: Connections
) -> Dossier | None:
    matches, followed = search_result.matches, connections.followed
    mentions = {match["id"]: [*mentions_in(match["fields"])] for match in matches}  # names are slow to read
    if subject.kind == "Person" and not followed.group.names and not _is_recorded_name(words, subject, mentions):
        return None
    judged = [SubjectEvent(match, judge_match(subject, match, mentions[match["id"]])) for match in matches]
    own_events = [event for event in judged if event.likeness != Likeness.OTHER]
    followed = followed.without({event.row["id"] for event in own_events if event.likeness >= Likeness.NAME_ONLY})
    events = _add_followed_events(own_events, followed)
    mentions |= {event.row["id"]: [*mentions_in(event.row["fields"])] for event in events if event.lead}
    named_in = _select_naming_records(events)
    events.sort(key=lambda event: (event_time_ms(event.row), event.row["id"]), reverse=True)
    namesakes = _list_namesakes(subject, [*filter(is_standing, matches)], mentions)
    own_names = [subject, *(name.subject for name in followed.group.undisputed_names)]
    # Without a year, the records of several namesakes would merge into one false person.
    own_records = [] if not subject.year and len(namesakes) > 1 else _select_own_records(own_names, named_in, mentions)
    alerts = [event for event in events if event.lead is None and is_alert_in_force(event.row)]
    return Dossier(
        subject=subject,
        search=search_result,
        description=next(_describe(subject, own_records), ""),
        alerts=alerts,
        events=events,
        named_in=named_in,
        own_records=own_records,
        facts=_list_facts(subject, own_records, mentions),
        associates=_list_associates(own_names, named_in, mentions),
        namesakes=[other for other in namesakes if other not in own_names],
        followed=followed,
        led_alerts=connections.alerts,
    )


def _select_naming_records(events: Sequence[SubjectEvent]) -> list[SearchMatch]:
    """Return the standing records that have the subject in a field."""
    return [event.row for event in events if event.likeness >= Likeness.NAME_ONLY and is_tying(event.row)]


def _list_associates(
    own_names: Sequence[Subject], records: Sequence[SearchMatch], mentions: _Mentions
) -> list[Associate]:
    """Return whom and what the records name besides the subject, under whichever of its names."""
    return [
        other
        for other in count_associates(records, mentions)
        if not any(is_same_name(name, other.subject) for name in own_names)
    ]


def _add_followed_events(own_events: Sequence[SubjectEvent], followed: FollowedNames) -> list[SubjectEvent]:
    """Return the events with those under undisputed other names. A record that has both keeps its surer match."""
    events = {event.row["id"]: event for event in own_events}
    for record in (record for record in followed.records if not record.lead.is_disputed):
        id_, likeness = record.row["id"], Likeness.DOUBTFUL if record.is_namesake else record.weakest
        if id_ not in events or events[id_].likeness < likeness:
            events[id_] = SubjectEvent(record.row, likeness, record)
    return [*events.values()]


def _list_facts(
    subject: Subject, own_records: Sequence[SearchMatch], mentions: _Mentions
) -> dict[str, list[StatedValue]]:
    """Return the values of each fact. A joined record's name is another name, and so contradicts nothing."""
    of_name = _select_own_records([subject], own_records, mentions)
    facts = {
        name: _list_values(name, of_name if name == "names" else own_records) for name in _FACT_FIELDS[subject.kind]
    }
    return {name: values for name, values in facts.items() if values}


def _is_protected(lead: SubjectLead | None) -> bool:
    """Return whether a sealed or marked record gives the other name that leads to a record."""
    return bool(lead and lead.name and lead.name.member.is_protected)


def _is_recorded_name(words: str, subject: Subject, mentions: _Mentions) -> bool:
    """Return whether a record's field names this person, and the search has no other words than such a name."""
    texts = [mention.text for mention in chain(*mentions.values()) if is_same_name(subject, mention.subject)]
    return is_only_a_name(words, texts)


def _list_namesakes(subject: Subject, matches: Sequence[SearchMatch], mentions: _Mentions) -> list[Subject]:
    others = {mention.subject for match in matches for mention in mentions[match["id"]]}
    namesakes = [other for other in others if is_same_name(subject, other) and other.year not in ("", subject.year)]
    return sorted(namesakes, key=lambda other: other.year)


def _select_own_records(
    own_names: Sequence[Subject], matches: Sequence[SearchMatch], mentions: _Mentions
) -> list[SearchMatch]:
    def describes_subject(match: SearchMatch) -> bool:
        return any(
            mention.field in _OWN_FIELDS and name.compare(mention.subject) >= Likeness.NAME_ONLY
            for mention in mentions[match["id"]]
            for name in own_names
        )

    own_records = filter(describes_subject, matches)
    return sorted(own_records, key=lambda match: match["time_ms"], reverse=True)


def _describe(subject: Subject, own_records: Sequence[SearchMatch]) -> Iterator[str]:
    for record in own_records:
        mentions = (mention for mention in mentions_in(record["fields"]) if is_same_name(subject, mention.subject))
        yield from filter(None, (describe_subject(record, mention) for mention in mentions))


def _list_values(name: str, records: Sequence[SearchMatch]) -> list[StatedValue]:
    """Return the different values that records have in a field. Those that differ only in script or case are one."""
    values: dict[str, StatedValue] = {}
    for record in records:
        if record["fields"].get(name):
            text = code_label(name, record["fields"][name])
            value = values.setdefault(fold(text), StatedValue(text, [], event_and_writing_days(record)[0]))
            if sender_name(record) not in value.units:
                value.units.append(sender_name(record))
    return [*values.values()]
