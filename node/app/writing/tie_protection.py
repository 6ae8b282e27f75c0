"""Protects the links between a record and a case, whichever command or field has written them.

A link in a new record's `links` is moved to the end that `case_ties.py` chooses. If a link to a case stands in a record
that is less protected than that case all the same, its writer is told.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple, Protocol

from ledger.records.case_words import CONTINUES
from ledger.records.handling import handling_level, is_weaker
from node.app.reading.case_links import INCLUDES, PART_OF
from node.app.writing.case_ties import is_tie_on_case
from node.app.writing.change import PendingTie, RecordChange
from node.app.writing.read import with_record_fields
from node.app.writing.sources import RecordFinder, RecordSource
from node.text.i18n import _
from node.text.notices import Notice
from protocol.entry import EntryId

if TYPE_CHECKING:
    from node.app.writing.record_readers import ReaderPlanner
    from protocol.compartment import Definition


class ProtectionFacts(Protocol):
    """What this module needs of a `Protector`, which calls it."""

    finder: RecordFinder

    @property
    def planner(self) -> "ReaderPlanner": ...

    def list_audiences(self, change: RecordChange) -> "list[Definition]": ...


class TieEnd(NamedTuple):
    id: EntryId | None  # None for the record that is being written
    mark: str
    audiences: "Sequence[Definition]"  # empty if it is plain


class CaseTie(NamedTuple):
    case: TieEnd
    record: TieEnd

    @property
    def belongs_on_case(self) -> bool:
        return is_tie_on_case(
            is_case_sealed=bool(self.case.audiences),
            is_case_marked=bool(self.case.mark),
            is_record_sealed=bool(self.record.audiences),
        )

    @property
    def is_plain(self) -> bool:
        """Whether neither end is protected, so that it does not matter which one has the link."""
        return not any(end.mark or end.audiences for end in self)


def move_ties(protector: ProtectionFacts, record: RecordChange) -> RecordChange:
    """Return a new record that has `ties` in place of the links which belong on their other end."""
    kept_links, ties = [], [*record.ties]
    for link in record.new_links:
        relation, other_id = str(link.get("relation")), str(link["to"])
        tie = _find_tie(protector, record, relation, other_id)
        if tie is None or tie.is_plain or tie.belongs_on_case == (relation == INCLUDES):
            kept_links.append(dict(link))
        else:
            ties.append(PendingTie(relation, other_id))
    if len(ties) == len(record.ties):
        return record
    fields = {name: value for name, value in record.fields.items() if name != "links"}
    if kept_links:
        fields["links"] = [*kept_links]
    return replace(with_record_fields(record, fields), ties=tuple(ties))


def list_ties(protector: ProtectionFacts, change: RecordChange) -> list[CaseTie]:
    """Return the ties that a change makes, by its own links or by the steps that follow it."""
    links = [(str(link.get("relation")), str(link["to"])) for link in change.new_links]
    links += [(tie.relation, tie.other_id) for tie in change.ties]
    return [tie for relation, other_id in links if (tie := _find_tie(protector, change, relation, other_id))]


def warn_of_shown_cases(protector: ProtectionFacts, change: RecordChange) -> Iterator[Notice]:
    """Yield a notice for each link that names a case in a record which is less protected than that case."""
    text = _(
        "The link stands in the record, where the case's protection does not reach. Whoever reads that record will "
        "see that it is linked to the case."
    )
    for tie in _list_links_to_cases(protector, change):
        has_further_readers = bool(tie.case.audiences) and protector.planner.list_further(
            tie.record.audiences, tie.case.audiences
        )
        if has_further_readers or is_weaker(tie.record.mark, tie.case.mark):
            case_ids = (tie.case.id.hex(),) if tie.case.id else ()
            yield Notice(text, is_alarm=True, kind="shown_tie", records=case_ids)


def note_earlier_ties(change: RecordChange) -> Iterator[Notice]:
    """Yield a notice if a plain case gets its first mark, which cannot reach the links that other records have."""
    case = change.target
    if change.type != "case" or case is None or case.is_secret or not handling_level(change.after.get("handling")):
        return
    text = _("The mark does not hide which records were put into the case until now, nor a case that continues it.")
    advice = _("To see what stays public, search without a purpose: {command}")
    yield Notice(text, advice.format(command=f"hamkor find {case.short}"))


def _list_links_to_cases(protector: ProtectionFacts, change: RecordChange) -> Iterator[CaseTie]:
    """Yield the links of any relation that will stand in a record and name a case."""
    for link in change.new_links:
        other = protector.finder.find_readable(str(link["to"]))
        # A case that continues another takes that one's protection.
        if other is not None and other.type == "case" and link.get("relation") != CONTINUES:
            yield CaseTie(_describe_other(other), _describe_own(protector, change))
    for pending in change.ties:
        tie = _find_tie(protector, change, pending.relation, pending.other_id)
        if tie is not None and not tie.belongs_on_case:
            yield tie


def _find_tie(protector: ProtectionFacts, change: RecordChange, relation: str, other_id: str) -> CaseTie | None:
    """Return the tie that a link of a change makes; None if it makes none, or if its other end cannot be read."""
    other = protector.finder.find_readable(other_id) if relation in (PART_OF, INCLUDES) else None
    if other is None:
        return None
    if relation == PART_OF and other.type == "case":
        return CaseTie(_describe_other(other), _describe_own(protector, change))
    if relation == INCLUDES and change.type == "case":
        return CaseTie(_describe_own(protector, change), _describe_other(other))
    return None


def _describe_own(protector: ProtectionFacts, change: RecordChange) -> TieEnd:
    audiences = protector.list_audiences(change) if change.is_sealed else []
    if change.target is None:
        return TieEnd(None, handling_level(change.fields.get("handling")), audiences)
    return TieEnd(change.target.record, change.target.marked, audiences)


def _describe_other(other: RecordSource) -> TieEnd:
    return TieEnd(other.id, other.mark, other.audiences)
