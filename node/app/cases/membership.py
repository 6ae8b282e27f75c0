"""Adds a record to a case, or takes it out. `node/app/writing/case_ties.py` explains the links."""

from copy import copy

from keys.errors import UsageError
from ledger.records.document import LINK
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.request import send
from node.app.case_contents.members import NAME_ONLY, load_members
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.case_links import INCLUDES, PART_OF
from node.app.reading.purpose import to_write
from node.app.reading.reader import open_reading
from node.app.records.links import find_gone_id, find_remaining_end, read_link
from node.app.records.same import write_any_link
from node.app.writing.case_ties import read_leaving_out, read_ties
from node.app.writing.change import RecordChange
from node.app.writing.path import write_changes
from node.app.writing.target import Target, target_of
from node.text.i18n import _
from node.text.notices import Notice


def is_in_a_case(record: ShowAnswer) -> bool:
    """Return whether a record is known to be in a case, whichever of the two has the link."""
    is_part = any(link["relation"] == PART_OF and not link.get("ended") for link in record.get("links") or ())
    return is_part or any(link["relation"] == INCLUDES for link in record.get("linked_from") or ())


def load_member_ids(session: Session, case_id: str) -> list[str]:
    """Return the ids of a case's members, as far as they can be read without giving a new purpose."""
    with open_reading(session) as node:
        case = send(node, ShowRequest(prefix=case_id, **session.purpose()))
        return [*load_members(session, node, case).ids] if case else []


def add_to_case(
    session: Session, record_id: str, case_id: str, *, remove: bool = False, is_by_name: bool = False
) -> WriteResult:
    """Put a record into a case, or with `remove` take it out. `is_by_name` labels it. Raises UsageError."""
    if remove and (ends := find_remaining_end(session, record_id, case_id)):
        return _remove_ended_membership(session, *ends)
    case, record = target_of(session, case_id, "case"), target_of(session, record_id)
    if case.record == record.record:
        raise UsageError("a record cannot be linked to itself")
    case_id, record_id = case.record.hex(), record.record.hex()
    steps = (
        _read_removal(session, case, record_id) if remove else read_ties(session, case, record, is_by_name=is_by_name)
    )
    written = write_changes(session, steps)
    if not written.ids:
        return written
    text = _("{id} was removed from the case {case}.") if remove else _("{id} is now in the case {case}.")
    return written.with_notices(Notice(text.format(id=record_id[:7], case=case_id[:7])))


def _read_removal(session: Session, case: Target, record_id: str) -> list[RecordChange]:
    """Return the steps that take a record out of a case."""
    case_id = case.record.hex()
    # Which end has the link must be looked up, since the case may have been marked since.
    is_on_case = _has_link(target_of(session, case_id, content=True), INCLUDES, record_id)
    source_id, other_id, relation = (case_id, record_id, INCLUDES) if is_on_case else (record_id, case_id, PART_OF)
    source = target_of(session, source_id, content=True)
    leaving_out = _read_leaving_out(session, case, record_id)
    relations = [name for name in (relation, NAME_ONLY) if _has_link(source, name, other_id)]
    if not leaving_out and relation not in relations:
        relations.insert(0, relation)  # so that the write path says why there is nothing to remove
    return [*(read_link(session, source_id, other_id, name, remove=True) for name in relations), *leaving_out]


def _read_leaving_out(session: Session, case: Target, record_id: str) -> list[RecordChange]:
    """Return the step without which a record would still show in a case, because an earlier case has it."""
    if not case.continues:
        return []
    reading = copy(session)
    reading.why = to_write(session)["why"]  # either of the two may be marked
    with open_reading(reading) as node:
        earlier = send(node, ShowRequest(prefix=case.continues, is_unshown=True, **reading.purpose()))
        is_inherited = earlier is not None and record_id in load_members(reading, node, earlier).ids
    return [read_leaving_out(session, case, record_id)] if is_inherited else []


def _remove_ended_membership(session: Session, remaining: Target, gone_id: str) -> WriteResult:
    """Remove the links by which a record is in a case that is gone, or a case includes a record that is."""
    relations = [name for name in (PART_OF, INCLUDES, NAME_ONLY) if _has_link(remaining, name, gone_id)] or [PART_OF]
    steps = [read_link(session, remaining.record.hex(), gone_id, name, remove=True) for name in relations]
    return write_changes(session, steps)


def _has_link(record: Target, relation: str, other_id: str) -> bool:
    return f"{LINK}{relation}:{other_id}" in (record.members or record.live)


def link_records(session: Session, record_id: str, other_id: str, relation: str) -> WriteResult:
    """Link a record to another. If that puts it into a case, the link is as protected as the case."""
    if relation == PART_OF and target_of(session, other_id).type == "case":
        return add_to_case(session, record_id, other_id)
    return write_any_link(session, record_id, other_id, relation)


def unlink_records(session: Session, record_id: str, other_id: str, relation: str) -> WriteResult:
    """Remove a link. If it has a record in a case that continues another, that case cannot bring the record back."""
    if relation in (PART_OF, INCLUDES) and not find_gone_id(session, other_id):
        member_id, case_id = (record_id, other_id) if relation == PART_OF else (other_id, record_id)
        if target_of(session, case_id).continues:
            return add_to_case(session, member_id, case_id, remove=True)
    return write_any_link(session, record_id, other_id, relation, remove=True)


def relation_to_case(relation: str, *, is_outgoing: bool) -> str | None:
    """Return PART_OF or INCLUDES as it holds for one end of a link, whichever end wrote it; None for other links."""
    opposite = {PART_OF: INCLUDES, INCLUDES: PART_OF}.get(relation)
    return relation if opposite and is_outgoing else opposite
