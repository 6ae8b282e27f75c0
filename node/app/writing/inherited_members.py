"""Keeps in a continuing case the records that it has only through an earlier case, before that one goes."""

from collections.abc import Sequence
from contextlib import suppress
from copy import copy

from keys.errors import HamkorError, UsageError
from keys.translatable import translatable
from node.api.calls.records import ShowRequest
from node.api.incomplete import Coverage
from node.api.request import send
from node.app.case_contents.alerts import find_sent_from
from node.app.case_contents.members import is_readable, list_tied_ids, load_members, member_ids
from node.app.core.session import Session
from node.app.reading.case_links import LEFT_OUT
from node.app.reading.linked import load_linked
from node.app.reading.purpose import to_write
from node.app.reading.reader import ReadingNode, open_reading
from node.app.writing.case_ties import read_ties
from node.app.writing.change import RecordChange
from node.app.writing.takeover import read_all_for_writing
from node.app.writing.target import target_of
from node.text.i18n import _
from node.text.notices import Notice


def plan_ties(session: Session, ids: Sequence[str], *, has_sealed: bool) -> tuple[list[RecordChange], list[Notice]]:
    """Return the ties to sign before these entries are erased, and what to say of them.

    Raises UsageError if a tie is needed that this key cannot write.
    """
    ties, notices = list[RecordChange](), list[Notice]()
    for later_id in _list_continuing_ids(session, ids, has_sealed=has_sealed):
        is_by_name = {id_: flag for id_, flag in _load_inherited(session, later_id).items() if id_ not in ids}
        if not is_by_name:
            continue
        if session.key[1].rank != "officer":
            raise UsageError(
                "case {id} would lose records, and only an officer's key can tie them to it",
                id=later_id[:7],
                hint=translatable("let a coordinator sign the first order"),
            )
        later = target_of(session, later_id)
        ties += (tie for id_, flag in is_by_name.items() for tie in read_ties(session, later, id_, is_by_name=flag))
        text = _("Records that are first tied to case {id}, so that it keeps them: {count}")
        notices.append(Notice(text.format(id=later.short, count=len(is_by_name))))
    return ties, notices


def _list_continuing_ids(session: Session, ids: Sequence[str], *, has_sealed: bool) -> list[str]:
    later_ids: list[str] = []
    # A broken index must not stop an erasure. `describe_ending_case_handovers` says that nothing was checked.
    with suppress(HamkorError), session.node() as plain_node:
        node = ReadingNode(session, plain_node, opens_key=has_sealed)
        for id_ in ids:
            entry = send(node, ShowRequest(prefix=id_, is_unshown=True))
            later_ids += entry["handover"]["continued_by"] if entry and "handover" in entry else ()
    return [id_ for id_ in dict.fromkeys(later_ids) if id_ not in ids]


def _load_inherited(session: Session, case_id: str) -> dict[str, bool]:
    """Return the members that have no tie to this very case, and for each whether only a name has put it there."""
    if session.key[1].rank == "officer":
        reading = read_all_for_writing(session)
    else:
        reading = copy(session)
        reading.why, reading.coverage = to_write(session)["why"], Coverage()
    with open_reading(reading) as node:
        case = send(node, ShowRequest(prefix=case_id, is_unshown=True, **reading.purpose()))
        if case is None or not is_readable(case):
            raise UsageError(
                "case {id} continues this one and may lose records, but it cannot be read here",
                id=case_id[:7],
                hint=translatable("let a coordinator who reads it sign the first order"),
            )
        members, tied_ids = load_members(reading, node, case), {*member_ids(case)}
        alerts = find_sent_from(reading, node, [earlier["id"] for earlier in members.earlier_cases])
        ids = [*members.ids, *({alert["id"] for alert in alerts} - list_tied_ids(case, LEFT_OUT))]
        inherited = load_linked(reading, node, (id_ for id_ in ids if id_ not in tied_ids), with_lapsed=True)
    return {row["id"]: row["id"] in members.by_name_ids for row in inherited}
