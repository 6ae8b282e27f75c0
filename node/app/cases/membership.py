"""Adds a record to a case, or takes it out.

Usually the record is linked to the case as `part_of`. That would tell everybody what a sealed or marked case is about,
so such a case is linked to the record instead, as `includes`, and the link is as protected as the case.
A second link in the same direction, `name_only`, says that the record was added because of a name alone.
"""

from typing import Final

from keys.errors import UsageError
from ledger.records.document import LINK
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.request import send
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.case_links import INCLUDES, PART_OF
from node.app.reading.reader import open_reading
from node.app.records.links import find_remaining_end, read_link
from node.app.records.same import write_any_link
from node.app.writing.path import write_changes
from node.app.writing.target import Target, target_of
from node.text.i18n import _
from node.text.notices import Notice

NAME_ONLY: Final = "name_only"


def member_ids(case: ShowAnswer) -> list[str]:
    """Return the ids of the records in a case. Marked ones that are linked to it are known only with a purpose."""
    parts = [link["from"] for link in case.get("linked_from") or () if link["relation"] == PART_OF]
    return [*dict.fromkeys([*parts, *(link["to"] for link in case.get("links") or () if link["relation"] == INCLUDES)])]


def is_in_a_case(record: ShowAnswer) -> bool:
    """Return whether a record is known to be in a case, whichever of the two has the link."""
    is_part = any(link["relation"] == PART_OF and not link.get("ended") for link in record.get("links") or ())
    return is_part or any(link["relation"] == INCLUDES for link in record.get("linked_from") or ())


def ids_added_by_name(case: ShowAnswer) -> set[str]:
    """Return the ids of the records that were added to a case although they may be about a namesake."""
    ids = {link["from"] for link in case.get("linked_from") or () if link["relation"] == NAME_ONLY}
    return ids | {link["to"] for link in case.get("links") or () if link["relation"] == NAME_ONLY}


def load_member_ids(session: Session, case_id: str) -> list[str]:
    """Return `member_ids` of a case, as far as they can be read without giving a new purpose."""
    with open_reading(session) as node:
        case = send(node, ShowRequest(prefix=case_id, **session.purpose()))
    return member_ids(case) if case else []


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
    is_on_case = case.mine is not None or (bool(case.marked) and record.mine is None)
    if remove:  # the case may have been marked since
        is_on_case = _has_link(target_of(session, case_id, content=True), INCLUDES, record_id)
    source, target, relation = (case_id, record_id, INCLUDES) if is_on_case else (record_id, case_id, PART_OF)
    relations = [NAME_ONLY, relation] if is_by_name else [relation]  # so an interruption leaves no member unlabelled
    if remove and _has_link(target_of(session, source, content=True), NAME_ONLY, target):
        relations.append(NAME_ONLY)
    written = write_changes(session, [read_link(session, source, target, name, remove=remove) for name in relations])
    if not written.ids:
        return written
    text = _("{id} was removed from the case {case}.") if remove else _("{id} is now in the case {case}.")
    return written.with_notices(Notice(text.format(id=record_id[:7], case=case_id[:7])))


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


def relation_to_case(relation: str, *, is_outgoing: bool) -> str | None:
    """Return PART_OF or INCLUDES as it holds for one end of a link, whichever end wrote it; None for other links."""
    opposite = {PART_OF: INCLUDES, INCLUDES: PART_OF}.get(relation)
    return relation if opposite and is_outgoing else opposite
