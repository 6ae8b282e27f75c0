"""Finds the records about what a subject leads to: a person's other names, vehicles and phones, or a plate's people."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from node.api.calls.rows import EntryView
from node.api.calls.search import FindRequest, SearchMatch
from node.api.request import send
from node.api.row_state import is_standing
from node.app.reading.all_matches import find_all
from node.app.reading.discreet_search import DiscreetSearch
from node.app.subjects.identity import Likeness, Mention, Subject, describe_likeness, judge_match, mentions_in
from node.app.subjects.person_groups import OtherName
from node.app.subjects.person_ties import PersonTie
from node.app.subjects.wanted import WantedReader, grade_match, to_sought
from node.text.i18n import _
from node.text.notices import Notice, NoticeKind
from node.text.record_state import is_current_match, sender_name
from node.text.summaries import alert_title, row_text

_BATCH_TARGETS: Final = 100  # whose records one search finds
_EXAMINED_MAX: Final = 2000  # matches of one search. Anybody can enter a common word as a person's name
_ANY_RECORD: Final = "since:1970"  # a search needs some word or filter


@dataclass(frozen=True, slots=True)
class SubjectLead:
    """A plate, phone or person to which the subject of a look-up leads."""

    target: Subject
    likeness: Likeness  # NAME_ONLY if it may be a namesake that leads there, and less if only a similar name does
    is_secret: bool = False  # the node must not learn it
    name: OtherName | None = None  # if the target is another name of a person
    associate: Subject | None = None  # the plate, phone or person that records name together with the subject

    @classmethod
    def to_name(cls, name: OtherName) -> "SubjectLead":
        return cls(name.subject, name.member.likeness, name.member.is_secret, name)

    @property
    def is_disputed(self) -> bool:
        return self.name is not None and self.name.member.is_disputed

    @property
    def is_own(self) -> bool:
        """Whether the target is the subject itself."""
        return self.name is None and self.associate is None

    @property
    def gives_only_alerts(self) -> bool:
        return self.is_disputed or self.likeness <= Likeness.SIMILAR

    @property
    def label(self) -> str:
        """The target, and the record that leads to it if it is another name."""
        if self.name is None:
            return self.target.text
        return self.name.label if self.associate is None else f"{self.associate.text} → {self.name.label}"


@dataclass(frozen=True)
class LinkedRecord[Row: EntryView]:
    """A record about the target of a lead."""

    row: Row
    lead: SubjectLead
    likeness: Likeness  # of the record and the target
    denials: tuple[PersonTie, ...] = ()  # an owner says that this record, their `far`, is not one of the person's
    is_namesake: bool = False  # it has such denials, and nothing but the name leads to it

    @property
    def weakest(self) -> Likeness:
        """How surely the record is about the subject of the look-up."""
        return min(self.likeness, self.lead.likeness)

    @property
    def is_certain(self) -> bool:
        return self.weakest == Likeness.SAME

    @property
    def is_uncertain(self) -> bool:
        """Whether the way to the record rests on a name that is only similar."""
        return self.weakest <= Likeness.SIMILAR

    @property
    def is_disputed(self) -> bool:
        return self.lead.is_disputed or self.is_namesake

    @property
    def leads_further(self) -> bool:
        """Whether the record's cases, vehicles and phones are taken for the person's."""
        return self.weakest >= Likeness.NAME_ONLY and not self.is_disputed

    @property
    def caveat(self) -> str:
        """Why the record may be about something else; "" if the lead and the match are both certain."""
        return "; ".join(filter(None, (*(tie.sentence for tie in self.denials), self._describe_likeness())))

    def _describe_likeness(self) -> str:
        reason = describe_likeness(self.weakest)
        if self.is_uncertain:
            return _("UNCERTAIN: {reason}").format(reason=reason)
        if self.is_certain or self.lead.name is None:
            return reason
        namesakes = _("they may be namesakes: a year of birth is missing")
        return namesakes if self.weakest == Likeness.NAME_ONLY else f"{reason}; {namesakes}"

    @property
    def label(self) -> str:
        """What leads to the record, with the caveat."""
        return f"{self.lead.label} ({self.caveat})" if self.caveat else self.lead.label

    @property
    def title(self) -> str:
        """The heading of the record. It names nobody."""
        if self.row["type"] != "alert":
            return _("Under another name")
        if self.is_disputed:
            return _("Alert in force under a disputed name")
        if self.lead.associate is None:
            return _("Alert in force under another name") if self.lead.name else alert_title(self.row)
        titles = {
            "Vehicle": _("Alert in force on a linked vehicle"),
            "Phone": _("Alert in force on a linked phone"),
            "Person": _("Alert in force on a linked person"),
        }
        return titles[self.lead.target.kind]

    def warn(self, subject_text: str) -> Notice:
        """Return the notice of an alert, for a reader who does not get the list of records."""
        row = self.row
        text = f"{subject_text}: {self.title}: {self.label}: {row['short']} {sender_name(row)}: {row_text(row)}"
        return Notice(text, is_alarm=True, kind=self._choose_kind(), records=(row["id"],))

    def _choose_kind(self) -> NoticeKind:
        if self.lead.associate is not None:
            return "linked"
        if self.is_disputed:
            return "known"
        if self.lead.is_own:
            return "possibly_wanted" if self.has_doubt else "wanted"
        return "possibly_wanted" if self.is_uncertain or self.has_doubt else "wanted"

    @property
    def has_doubt(self) -> bool:
        """Whether the record is an alert that only possibly wants the lead's target."""
        return self.row.get("wanted") == "possibly_wanted"


def find_linked_records(
    search: DiscreetSearch, leads: Sequence[SubjectLead], *, only_alerts: bool = False, filters: str = ""
) -> list[LinkedRecord[SearchMatch]]:
    """Return the standing records about these targets, each once: the undisputed, certain and latest ones first.

    An alert stands while it is in force. `filters` are those of a query.
    """
    records: list[LinkedRecord[SearchMatch]] = []
    wanted = WantedReader()
    for is_secret in (False, True):
        part = [lead for lead in leads if lead.is_secret == is_secret and lead.target.safe_query.strip()]
        for start in range(0, len(part), _BATCH_TARGETS):
            batch = part[start : start + _BATCH_TARGETS]
            records += _find_alerts(search, wanted, batch, filters, is_secret=is_secret)
            for row in () if only_alerts else filter(_is_linkable, _find_candidates(search, batch, filters)):
                records += _match_leads(row, batch)
    return keep_best(records)


def keep_best[Row: EntryView](records: Iterable[LinkedRecord[Row]]) -> list[LinkedRecord[Row]]:
    """Return each record once, with its best lead, in the order of `find_linked_records`."""

    def rank(record: LinkedRecord[Row]) -> tuple[bool, bool, bool, bool, int, str, int]:
        is_wanted_itself = record.lead.is_own and not record.has_doubt
        doubts = not is_wanted_itself, record.is_disputed, record.is_uncertain, not record.is_certain
        return *doubts, -record.row["time_ms"], record.row["id"], -record.likeness

    by_id: dict[str, LinkedRecord[Row]] = {}
    for record in sorted(records, key=rank):
        by_id.setdefault(record.row["id"], record)
    return [*by_id.values()]


def _find_alerts(
    search: DiscreetSearch, wanted: WantedReader, leads: Sequence[SubjectLead], filters: str, *, is_secret: bool
) -> list[LinkedRecord[SearchMatch]]:
    """Return the alerts that want the target of a lead. A similar number, or a part of a name, leads too far."""
    alerts = wanted.load(search, [to_sought(lead.target) for lead in leads], is_secret=is_secret)
    linked = [
        LinkedRecord(row, lead, grade_match(match))
        for lead in leads
        for row, match in alerts.compare([to_sought(lead.target)])
        if match.doubt not in ("similar", "part_of_name")
    ]
    if not (filters and linked):
        return linked
    request = FindRequest(words=filters, unexpired_alerts=True, any_words=[lead.target.safe_query for lead in leads])
    passing = find_all(search.for_words(is_secret=is_secret), request.with_purpose(search.session.purpose()))["hits"]
    passing_ids = {row["id"] for row in passing}
    return [record for record in linked if record.row["id"] in passing_ids]


def _find_candidates(search: DiscreetSearch, leads: Sequence[SubjectLead], filters: str) -> list[SearchMatch]:
    """Return the latest records that have the words of some target. The leads are either all secret, or none is."""
    queries = [lead.target.safe_query for lead in leads]
    request = FindRequest(words=filters or _ANY_RECORD, any_words=queries, links=True, limit=_EXAMINED_MAX, total=True)
    answer = send(search.for_words(is_secret=leads[0].is_secret), request.with_purpose(search.session.purpose()))
    if (total := answer.get("total", 0)) > _EXAMINED_MAX:
        text = _("too many records match, so only the alerts and the latest were examined: {part}")
        search.add_gap(text.format(part=f"{_EXAMINED_MAX}/{total}"))
    return answer["hits"]


def _is_linkable(row: SearchMatch) -> bool:
    """Return whether a match stands, and is no alert: only the wanted list answers for those."""
    return row["type"] != "alert" and is_current_match(row) and is_standing(row)


def _match_leads(row: SearchMatch, leads: Sequence[SubjectLead]) -> Iterator[LinkedRecord[SearchMatch]]:
    """Yield a record with each of the leads whose target it is about."""
    mentions = [*mentions_in(row["fields"])]
    for lead in leads:
        if likeness := _judge(row, mentions, lead):
            yield LinkedRecord(row, lead, likeness)


def _judge(row: SearchMatch, mentions: Sequence[Mention], lead: SubjectLead) -> Likeness:
    """Return how surely a record is about a lead's target; OTHER if the lead does not give it."""
    target = lead.target
    is_source = lead.name is not None and row["id"] == lead.name.member.record["id"]
    if is_source and lead.likeness > Likeness.SIMILAR:
        return Likeness.SAME
    if lead.gives_only_alerts:
        return Likeness.OTHER
    likeness = judge_match(target, row, mentions)
    if likeness == Likeness.SIMILAR and target.kind != "Person":  # a similar number is another vehicle or phone
        return Likeness.OTHER
    if likeness == Likeness.IN_TEXT and lead.name is not None and " " not in target.key:
        return Likeness.OTHER  # a text with one such word says nothing
    return likeness
