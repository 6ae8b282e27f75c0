"""Puts a record into a case, or takes it out, for every front end. `node/app/writing/case_ties.py` has the links."""

from collections.abc import Sequence

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.document import LINK
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.request import send
from node.app.case_contents.members import NAME_ONLY, load_members
from node.app.core.interaction import QuestionKind, YesOrNo, can_ask, insist, planning
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.case_links import INCLUDES, PART_OF
from node.app.reading.reader import open_reading
from node.app.records.links import find_remaining_end
from node.app.records.same import write_any_link
from node.app.writing.case_ties import read_leaving_out, read_ties
from node.app.writing.change import RecordChange
from node.app.writing.path import WriteBatch, preview, write_changes
from node.app.writing.read import read_step
from node.app.writing.rules.common import list_other_links
from node.app.writing.takeover import read_all_for_writing
from node.app.writing.target import Target, target_of
from node.client import Node
from node.text.i18n import _
from node.text.notices import Notice
lazy from node.app.case_contents.alerts import find_sent_from
lazy from node.app.case_contents.contents import load_case_contents


def is_in_a_case(record: ShowAnswer) -> bool:
    """Return whether a record is known to be in a case, whichever of the two has the link."""
    is_part = any(link["relation"] == PART_OF and not link.get("ended") for link in record.get("links") or ())
    return is_part or any(link["relation"] == INCLUDES for link in record.get("linked_from") or ())


def load_member_ids(session: Session, case_id: str) -> list[str]:
    """Return the ids of a case's members, as far as they can be read without giving a new purpose."""
    with open_reading(session) as node:
        case = send(node, ShowRequest(prefix=case_id, **session.purpose()))
        return [*load_members(session, node, case).ids] if case else []


def link_records(
    session: Session, record_id: str, other_id: str, relation: str, *, remove: bool = False
) -> WriteResult:
    """Link a record to another, or remove that link. One between a case and its record goes where it is protected."""
    if relation not in (PART_OF, INCLUDES):
        return write_any_link(session, record_id, other_id, relation, remove=remove)
    member_id, case_id = (record_id, other_id) if relation == PART_OF else (other_id, record_id)
    if remove and (ends := find_remaining_end(session, record_id, other_id)):
        return _remove_ended_membership(session, *ends)
    if target_of(session, case_id).type != "case":
        return write_any_link(session, record_id, other_id, relation, remove=remove)
    if remove:
        return remove_from_case(session, member_id, case_id)
    return add_to_case(session, member_id, case_id, plain_relation=relation)


def add_to_case(session: Session, record_id: str, case_id: str, *, plain_relation: str = PART_OF) -> WriteResult:
    """Put a record into a case. Raises HamkorError.

    If neither is protected, `plain_relation` says which of them gets the link.
    """
    case, record = _find_case_and_record(session, case_id, record_id, content=False)
    if plain_relation == INCLUDES and not (case.is_secret or record.is_secret):
        steps = [read_step(session, case, "link", {"to": record.record.hex(), "relation": INCLUDES})]
    else:
        steps = read_ties(session, case, record)
    written = write_changes(session, steps)
    return _confirm(written, _("{id} is now in the case {case}.").format(id=record.short, case=case.short))


def remove_from_case(session: Session, record_id: str, case_id: str) -> WriteResult:
    """Take a record out of a case, whichever of the two has the link. Raises HamkorError if nothing can be removed."""
    if ends := find_remaining_end(session, record_id, case_id):
        return _remove_ended_membership(session, *ends)
    case, record = _find_case_and_record(session, case_id, record_id, content=True)
    names = {"id": record.short, "case": case.short}
    steps, comes_along = read_removal_from_case(session, case, record)
    if not steps:
        for error in (*list_other_links(record, case.record.hex()), *list_other_links(case, record.record.hex())):
            raise error
        return WriteResult().with_notices(Notice(_("{id} is not in the case {case}.").format(**names)))
    batch = WriteBatch()
    with planning(session):
        preview(session, steps, batch)  # so that a script hears of a refusal first
        confirm_removal(session, case, record)
        written = write_changes(session, steps, batch)
    if comes_along or any(
        after for step in steps if step.fields.get("remove") for _before, after in step.members.values()
    ):
        text = _("The link is removed, but {id} stays in the case {case}, because something else ties it there.")
        return written.with_notices(Notice(text.format(**names), is_alarm=True))
    return _confirm(written, _("{id} was removed from the case {case}.").format(**names))


def read_removal_from_case(session: Session, case: Target, record: Target) -> tuple[list[RecordChange], bool]:
    """Return the steps that take a record out of a case, and whether it stays there because of another record."""
    steps = [
        *_read_unlinking(session, case, record.record.hex(), (INCLUDES, NAME_ONLY)),
        *_read_unlinking(session, record, case.record.hex(), (PART_OF, NAME_ONLY)),
    ]
    is_inherited, comes_along = _find_other_ways_in(session, case, record)
    if is_inherited:
        steps.append(read_leaving_out(session, case, record.record.hex()))
    if not steps and comes_along:
        raise UsageError(
            "{id} is in the case because it belongs to the case or to one of its records; nothing was written",
            id=record.short,
            hint=translatable("to see which: hamkor show {id}", id=record.short),
        )
    return steps, comes_along


def _find_case_and_record(session: Session, case_id: str, record_id: str, *, content: bool) -> tuple[Target, Target]:
    case, record = target_of(session, case_id, "case"), target_of(session, record_id)
    if case.record == record.record:
        raise UsageError("a record cannot be linked to itself")
    if content:  # only now is it known whether either is sealed, and so who may read the purpose
        return target_of(session, case_id, content=True), target_of(session, record_id, content=True)
    return case, record


def _confirm(written: WriteResult, sentence: str) -> WriteResult:
    """Tell a person what was done. A script gets the ids, as from any other link."""
    return written.with_notices(Notice(sentence)) if written.ids and can_ask() else written


def confirm_removal(session: Session, case: Target, record: Target) -> None:
    """Raise UsageError if a record would leave another agency's case, and nobody has accepted that."""
    if case.agency == session.key[1].agency:
        return
    text = _("The case {case} belongs to {agency}. {id} leaves it for all its readers, with any exhibits.")
    notice = Notice(
        text.format(case=case.short, agency=case.agency, id=record.short), is_alarm=True, kind="other_agency"
    )
    question = YesOrNo(_("Remove it from their case?"), _("Remove from the case"))
    insist(session, QuestionKind.ENDED_TIE, notice, question)


def _find_other_ways_in(session: Session, case: Target, record: Target) -> tuple[bool, bool]:
    """Return whether a case has a record from an earlier case, and whether that comes along with another record."""
    may_come_along = record.type in ("evidence", "alert")
    if not (case.continues or may_come_along):
        return False, False
    reading, record_id = read_all_for_writing(session), record.record.hex()
    with open_reading(reading) as node:
        earlier = None
        if case.continues:
            earlier = send(node, ShowRequest(prefix=case.continues, is_unshown=True, **reading.purpose()))
        is_inherited = earlier is not None and record_id in load_members(reading, node, earlier).ids
        comes_along = may_come_along and _comes_along(reading, node, case, record_id)
    return is_inherited, comes_along


def _comes_along(session: Session, node: Node, case: Target, record_id: str) -> bool:
    """Return whether a record is an exhibit of a seizure in a case, or an alert that was sent from the case."""
    row = send(node, ShowRequest(prefix=case.record.hex(), is_unshown=True, **session.purpose()))
    assert row is not None, "a target is on the node"
    contents = load_case_contents(session, node, row)
    if any(record_id in ids for ids in contents.exhibit_ids.values()):
        return True
    source_ids = {row["id"], *(other["id"] for other in (*contents.members.earlier_cases, *contents.standing))}
    alerts = (alert for alert in find_sent_from(session, node, sorted(source_ids)) if alert["id"] == record_id)
    links = (link for alert in alerts for link in alert.get("links") or ())
    return any(link["to"] in source_ids and link["relation"] not in (PART_OF, NAME_ONLY) for link in links)


def _remove_ended_membership(session: Session, remaining: Target, gone_id: str) -> WriteResult:
    """Remove the links by which a record is in a case that is gone, or a case includes a record that is."""
    steps = _read_unlinking(session, remaining, gone_id, (PART_OF, INCLUDES, NAME_ONLY))
    return write_changes(session, steps or [_read_removal(session, remaining, gone_id, PART_OF)])


def _read_unlinking(session: Session, source: Target, other_id: str, relations: Sequence[str]) -> list[RecordChange]:
    """Return the steps that remove those of these links that a record has."""
    slots = source.members or source.live
    present = [relation for relation in relations if f"{LINK}{relation}:{other_id}" in slots]
    return [_read_removal(session, source, other_id, relation) for relation in present]


def _read_removal(session: Session, source: Target, other_id: str, relation: str) -> RecordChange:
    return read_step(session, source, "link", {"to": other_id, "relation": relation, "remove": True})


def relation_to_case(relation: str, *, is_outgoing: bool) -> str | None:
    """Return PART_OF or INCLUDES as it holds for one end of a link, whichever end wrote it; None for other links."""
    opposite = {PART_OF: INCLUDES, INCLUDES: PART_OF}.get(relation)
    return relation if opposite and is_outgoing else opposite
