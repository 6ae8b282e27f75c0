"""Offers to share the sealed records of a case with the unit to which the case is handed over."""

from collections.abc import Sequence
from shlex import quote

from node.api.calls.records import ShowRequest
from node.api.request import send
from node.app.case_contents.contents import load_case_contents
from node.app.case_contents.pursuit import load_pursuit
from node.app.core.interaction import agreed, notify
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.reading.sealed import decrypt_threads
from node.app.sealing.addressee_access import define_audience, find_shut_out_units
from node.app.sealing.share import (
    leave_out_red,
    may_share,
    name_sealed_record,
    notify_of_sharing,
    word_sharing_question,
)
from node.app.writing.takeover import read_all_for_writing
from node.app.writing.target import Target
from node.client.sealed_access import DecryptedView
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import id_and_name
from protocol.compartment import Definition
from protocol.entry import EntryId


def offer_sealed_records(session: Session, case: Target, unit: str) -> tuple[list[EntryId], list[Definition]]:
    """Return the records of a case that the person agrees to share with a unit, and that audience. Nothing is signed.

    A script is only told what the unit cannot read.
    """
    marks = _list_sealed_records(session, case)
    sealed_ids = [*marks]
    if not sealed_ids:
        return [], []
    with session.node() as node:
        view = decrypt_threads(session, node, sealed_ids)
        records = [record for record in sealed_ids if _is_shut_out(view, record, unit)]
        names = {record: name_sealed_record(session, node, view, record) for record in records}
    if not records:
        return [], []
    notify(_describe_unreadable(names, unit, is_asked=session.is_answering))
    if not session.is_answering:
        return [], []
    audience = define_audience(session, view, [unit])
    records = leave_out_red({record: marks[record] for record in records if may_share(session, view, record, audience)})
    if not records:
        return [], []
    with session.node() as node:
        notify_of_sharing(session, node, view, records, [audience])
        question = word_sharing_question(session, node, view, records, [audience], _("Go on without sharing"))
    return (records, [audience]) if agreed(question, default=False) else ([], [])


def _list_sealed_records(session: Session, case: Target) -> dict[EntryId, str]:
    """Return the marks of the sealed records that the officer reads in a case, exhibits and alerts too."""
    reading = read_all_for_writing(session)
    with open_reading(reading) as node:
        case_view = send(node, ShowRequest(prefix=case.record.hex(), is_unshown=True, **reading.purpose()))
        assert case_view is not None, "a target is on the node"
        contents = load_case_contents(reading, node, case_view)
        alerts = load_pursuit(reading, node, contents).alerts
    rows = (*contents.members.earlier_cases, *contents.standing, *contents.exhibits, *alerts)
    return {EntryId(bytes.fromhex(row["id"])): row["marked"] for row in rows if row.get("sealed")}


def _is_shut_out(view: DecryptedView, record: EntryId, unit: str) -> bool:
    return bool(find_shut_out_units(view.sealed, view.opened.list_compartments(record), [unit]))


def _describe_unreadable(names: dict[EntryId, str], unit: str, *, is_asked: bool) -> Notice:
    """The list is never cut, since it is what the person agrees to."""
    ids: Sequence[str] = [record.hex() for record in names]
    lines = [_("{unit} cannot read these sealed records of the case:").format(unit=unit)]
    lines += [f"  {id_and_name(record.hex()[:7], name)}" for record, name in names.items()]
    command = f"hamkor tell {' '.join(id_[:10] for id_ in ids)} --to {quote(unit)}"
    advice = "" if is_asked else "\n" + _("To share it: {command}").format(command=command)
    return Notice("\n".join(lines), advice, is_alarm=True, kind="cannot_read", records=tuple(ids))
