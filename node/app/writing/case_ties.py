"""Decides which end gets the link that ties a record to a case, and reads that link.

Usually the record is linked to the case as `part_of`. That would tell everybody what a sealed or marked case is about,
so such a case is linked to the record instead, as `includes`, and the link is as protected as the case.
A second link in the same direction, `name_only`, says that the record was added because of a name alone.
A link `left_out` keeps a record out of a case, although it is in an earlier case that this one continues.
"""

from collections.abc import Iterator, Mapping

from node.app.case_contents.members import NAME_ONLY
from node.app.core.interaction import count_on, progress
from node.app.core.session import Session
from node.app.reading.case_links import INCLUDES, LEFT_OUT, PART_OF
from node.app.writing.change import PendingTie, RecordChange
from node.app.writing.read import read_step
from node.app.writing.target import Target, load_plain_targets, target_of
from node.text.i18n import _


def is_tie_on_case(*, is_case_sealed: bool, is_case_marked: bool, is_record_sealed: bool) -> bool:
    """Return whether the case gets the link. A plain case never does for a sealed record, which it cannot name."""
    return is_case_sealed or (is_case_marked and not is_record_sealed)


def read_ties(session: Session, case: Target, record: Target | str, *, is_by_name: bool = False) -> list[RecordChange]:
    """Return the steps that put a record, or the one with this whole id, into a case. Raises HamkorError."""
    source, other_id = _find_ends(session, case, record)
    relation = INCLUDES if source is case else PART_OF
    relations = [NAME_ONLY, relation] if is_by_name else [relation]  # so an interruption leaves no member unlabelled
    return [read_step(session, source, "link", {"to": other_id, "relation": name}) for name in relations]


def read_all_ties(session: Session, case: Target, is_by_name: Mapping[str, bool]) -> list[RecordChange]:
    """Do `read_ties` for many whole ids. `is_by_name` says of each whether it may be about a namesake."""
    plain = load_plain_targets(session, [*is_by_name])
    with progress(_("records")) as bar:
        ids = count_on(bar, is_by_name, len(is_by_name))
        return [tie for id_ in ids for tie in read_ties(session, case, plain.get(id_, id_), is_by_name=is_by_name[id_])]


def read_pending_ties(session: Session, record_id: str, ties: tuple[PendingTie, ...]) -> Iterator[RecordChange]:
    """Yield the steps for the ties of a new record, which has been signed by now. Raises HamkorError."""
    record = target_of(session, record_id)
    for tie in ties:
        if tie.relation == INCLUDES:
            yield from read_ties(session, record, tie.other_id, is_by_name=tie.is_by_name)
        else:
            yield from read_ties(session, target_of(session, tie.other_id, "case"), record, is_by_name=tie.is_by_name)


def read_leaving_out(session: Session, case: Target, record_id: str) -> RecordChange:
    source, other_id = _find_ends(session, case, record_id)
    return read_step(session, source, "link", {"to": other_id, "relation": LEFT_OUT})


def _find_ends(session: Session, case: Target, record: Target | str) -> tuple[Target, str]:
    """Return the one of the two that gets the link, and the id of the other. The record is looked up only if needed."""
    record_id = record if isinstance(record, str) else record.record.hex()
    if case.mine is not None:
        return case, record_id
    member = target_of(session, record) if isinstance(record, str) else record
    if is_tie_on_case(is_case_sealed=False, is_case_marked=bool(case.marked), is_record_sealed=member.mine is not None):
        return case, record_id
    return member, case.record.hex()
