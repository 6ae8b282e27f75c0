"""Gathers what is on record about one plate, phone or person: alerts, facts, events and associates."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import chain
from typing import Final, NamedTuple

from ledger.search.language import name_words
from ledger.search.language.folding import fold, words_of
from ledger.search.language.same_name import NameAgreement, compare_names
from node.api.arguments import MATCHES_MAX
from node.api.calls.rows import EntryView
from node.api.calls.search import SearchMatch
from node.app.core.session import Session
from node.app.reading.all_matches import require_all
from node.app.reading.near_alerts import find_near_alerts
from node.app.records.find import SearchResult, search
from node.app.subjects.associates import Associate, count_associates, describe_subject
from node.app.subjects.events import RecordEvent, describe_event, event_time_ms
from node.app.subjects.identity import Likeness, Mention, Subject, mentions_in, read_subject
from node.client import Node
from node.text.i18n import _
from node.text.labels import code_label
from node.text.record_state import event_and_writing_days, is_alert_in_force, sender_name

_OWN_FIELDS: Final = ("plate", "msisdn", "names", "aliases")  # a record that has the subject there describes it
_FACT_FIELDS: Final = {
    "Vehicle": ("owner", "make", "model", "colour", "vin", "country"),
    "Phone": ("owner", "operator", "imei", "imsi"),
    "Person": ("names", "aliases", "date_of_birth", "citizenship", "role", "region"),
}

_Mentions = Mapping[str, Sequence[Mention]]  # by the id of a match


class StatedValue(NamedTuple):
    """One value of a fact, with the units that have written it and the day of the latest."""

    text: str
    units: list[str]
    day: str


@dataclass(frozen=True)
class SubjectEvent:
    row: SearchMatch
    likeness: Likeness

    @cached_property
    def event(self) -> RecordEvent:
        """What happened. It is put into words only for the events that are shown."""
        return describe_event(self.row)

    @property
    def caveat(self) -> str:
        """Why the record may be about something else; "" if it surely is about the subject."""
        caveats = {
            Likeness.SIMILAR: _("similar spelling"),
            Likeness.IN_TEXT: _("only in the text"),
            Likeness.NAME_ONLY: _("name only"),
        }
        return caveats.get(self.likeness, "")


@dataclass(frozen=True, slots=True)
class Dossier:
    subject: Subject
    search: SearchResult  # says what could not be searched
    description: str  # such as "white Chevrolet Cobalt"
    alerts: Sequence[SubjectEvent]  # those in force; if nothing else is on record, also those that differ in one word
    events: Sequence[SubjectEvent]  # the latest first
    named_in: Sequence[SearchMatch]  # the standing records that have the subject in a field
    own_records: Sequence[SearchMatch]  # those of them that describe it, the latest first
    facts: Mapping[str, Sequence[StatedValue]]  # by field; the latest value first
    associates: Sequence[Associate]
    namesakes: Sequence[Subject]  # people of this name who have another year of birth, or any if it has none

    @property
    def certain(self) -> list[SearchMatch]:
        """Those of `named_in` that cannot be about a namesake."""
        ids = {event.row["id"] for event in self.events if event.likeness == Likeness.SAME}
        return [row for row in self.named_in if row["id"] in ids]


def load_dossier(session: Session, node: Node, words: str) -> Dossier | None:
    """Return the dossier that a search asks for, or None if its words are no plate, phone or recorded person.

    It is built from all matching records. Raises UsageError if there are more than a search returns.
    """
    subject = read_subject(words)
    if subject is None:
        return None
    search_result = search(session, node, subject.query, limit=MATCHES_MAX, partly=False, links=True)
    require_all(search_result.answer)
    dossier = _build_dossier(words, subject, search_result)
    if dossier is None or dossier.subject.kind != "Person":
        return dossier
    if any(event.likeness > Likeness.SIMILAR for event in dossier.events):
        return dossier
    # The screen will say that the person is not on record, although a namesake is.
    near = [*search_result.matches, *find_near_alerts(node, dossier.subject.text, session)]
    alerts = {row["id"]: SubjectEvent(row, Likeness.SIMILAR) for row in near if is_alert_in_force(row)}
    return replace(dossier, alerts=[*alerts.values()])


def names_person(words: str, records: Iterable[EntryView]) -> bool:
    """Return whether the words of a search are the name of a person in a field of one of these records."""
    subject = read_subject(words)
    mentions = {record["id"]: [*mentions_in(record["fields"], ("Person",))] for record in records}
    return subject is not None and _is_recorded_name(words, subject, mentions)


def _build_dossier(words: str, subject: Subject, search_result: SearchResult) -> Dossier | None:
    matches = search_result.matches
    mentions = {match["id"]: [*mentions_in(match["fields"])] for match in matches}  # names are slow to read
    if subject.kind == "Person" and not _is_recorded_name(words, subject, mentions):
        return None
    judged = [SubjectEvent(match, judge_match(subject, match, mentions[match["id"]])) for match in matches]
    likeness = {judgement.row["id"]: judgement.likeness for judgement in judged}
    events = [judgement for judgement in judged if judgement.likeness != Likeness.OTHER]
    events.sort(key=lambda judgement: (event_time_ms(judgement.row), judgement.row["id"]), reverse=True)
    in_force = {match["id"] for match in matches if is_alert_in_force(match)}
    standing = [match for match in matches if match["status"] == "ok" and not match.get("retracted")]
    named_in = [match for match in standing if likeness[match["id"]] >= Likeness.NAME_ONLY]
    namesakes = _list_namesakes(subject, standing, mentions)
    # Without a year, the records of several namesakes would merge into one false person.
    own_records = [] if not subject.year and len(namesakes) > 1 else _select_own_records(subject, named_in, mentions)
    return Dossier(
        subject=subject,
        search=search_result,
        description=next(_describe(subject, own_records), ""),
        alerts=[judgement for judgement in events if judgement.row["id"] in in_force],
        events=events,
        named_in=named_in,
        own_records=own_records,
        facts={name: values for name in _FACT_FIELDS[subject.kind] if (values := _list_values(name, own_records))},
        associates=[
            other for other in count_associates(named_in, mentions) if not _is_same_name(subject, other.subject)
        ],
        namesakes=namesakes,
    )


def _is_recorded_name(words: str, subject: Subject, mentions: _Mentions) -> bool:
    """Return whether a record's field names this person, and the search has no other words than such a name."""
    texts = [mention.text for mention in chain(*mentions.values()) if _is_same_name(subject, mention.subject)]
    known_words = [*{*words_of(fold(" ".join(texts)))}]
    typed = [word for word in words_of(fold(words)) if word.isalpha() and word[1:] and word not in name_words.FILLERS]
    return bool(texts) and all(compare_names([word], known_words) == NameAgreement.SAME for word in typed)


def _is_same_name(subject: Subject, other: Subject) -> bool:
    return (subject.kind, subject.key) == (other.kind, other.key)


def judge_match(subject: Subject, match: SearchMatch, mentions: Sequence[Mention]) -> Likeness:
    """Return how surely a match of the subject's query is about the subject."""
    others = [mention.subject for mention in mentions]
    likeness = max(map(subject.compare, others), default=Likeness.OTHER)
    if likeness != Likeness.OTHER or any(_is_same_name(subject, other) for other in others):
        return likeness
    # The index also finds values that were corrected away, and words from the names of two different people.
    if subject.is_mentioned_in(entry["fields"] for entry in (match, *match.get("remarks", ()))):
        return Likeness.IN_TEXT
    return Likeness.SIMILAR if match.get("alike") and subject.kind != "Person" else Likeness.OTHER


def _list_namesakes(subject: Subject, matches: Sequence[SearchMatch], mentions: _Mentions) -> list[Subject]:
    others = {mention.subject for match in matches for mention in mentions[match["id"]]}
    namesakes = [other for other in others if _is_same_name(subject, other) and other.year not in ("", subject.year)]
    return sorted(namesakes, key=lambda other: other.year)


def _select_own_records(subject: Subject, matches: Sequence[SearchMatch], mentions: _Mentions) -> list[SearchMatch]:
    own_records = [
        match
        for match in matches
        if any(
            mention.field in _OWN_FIELDS and subject.compare(mention.subject) >= Likeness.NAME_ONLY
            for mention in mentions[match["id"]]
        )
    ]
    return sorted(own_records, key=lambda match: match["time_ms"], reverse=True)


def _describe(subject: Subject, own_records: Sequence[SearchMatch]) -> Iterator[str]:
    for record in own_records:
        mentions = (mention for mention in mentions_in(record["fields"]) if _is_same_name(subject, mention.subject))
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
