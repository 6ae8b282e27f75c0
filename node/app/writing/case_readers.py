"""Sees to it that whoever reads a case can read a sealed record that is put into it, or that its writer is told.

The readers of a case include those of every case that continues it. Everybody reads a plain case, so there the offer is
made only for the units that work on it.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from keys.errors import UsageError
from ledger.records.field_values import names
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.case_rows import list_transfers
from node.api.request import as_value, send
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.writing.change import RecordChange
from node.app.writing.protection import Protector
from node.app.writing.shown import notify_once
from node.app.writing.tie_protection import CaseTie, TieEnd, list_ties
from node.text.i18n import _
from node.text.notices import Notice
from protocol.entry import EntryId
lazy from node.app.writing.acting_units import offer_further_readers
lazy from node.app.writing.case_sharing import describe_shown_ids, offer_records
lazy from node.app.writing.exhibit_protection import find_exhibits_for_writing

if TYPE_CHECKING:
    from protocol.compartment import Definition


def reach_case_readers(session: Session, protector: Protector, changes: Sequence[RecordChange]) -> list[RecordChange]:
    """Return the changes with what the person agrees to share. The records for one case are offered together."""
    ties_by_case: dict[EntryId | int, list[tuple[int, CaseTie]]] = {}  # a new case has its change's index for an id
    for index, change in enumerate(changes):
        for tie in list_ties(protector, change):
            if tie.record.audiences or tie.record.id is not None:  # a plain seizure may bring sealed exhibits
                ties_by_case.setdefault(tie.case.id or index, []).append((index, tie))
    completed = [*changes]
    for ties in ties_by_case.values():
        last_index, case = ties[-1][0], ties[-1][1].case
        written = {tie.record.id: tie.record for _index, tie in ties if tie.record.id is not None}
        marks = {record_id: record.mark for record_id, record in written.items() if record.audiences}
        marks |= _list_sealed_exhibits(session, protector, [*written])
        if not marks and len(written) == len(ties):
            continue
        audiences = _list_readers(session, protector, case, changes[last_index])
        if not case.audiences:
            text = _("The case is not sealed. Whoever cannot read a sealed record will see the case without it.")
            notify_once(session, [Notice(text, kind="cannot_read")])
        for index, tie in ties:
            if tie.record.id is None:
                completed[index] = _offer_new_record(session, protector, completed[index], tie, audiences)
        if marks:
            sharings = offer_records(session, marks, audiences, shows_ids=bool(case.audiences))
            completed[last_index] = replace(
                completed[last_index], sharings=(*completed[last_index].sharings, *sharings)
            )
    return completed


def _offer_new_record(
    session: Session, protector: Protector, record: RecordChange, tie: CaseTie, audiences: "Sequence[Definition]"
) -> RecordChange:
    for audience in protector.planner.list_shut_out_readers(audiences, protector.list_audiences(record)):
        readers = protector.planner.name(audience)
        sentences = [_("{readers} can read the case, but cannot read this record.").format(readers=readers)]
        if tie.case.audiences:
            sentences.append(describe_shown_ids())
        warning = Notice(" ".join(sentences), is_alarm=True, kind="cannot_read")
        record = offer_further_readers(session, protector, record, audience, warning)
    return record


def _list_sealed_exhibits(session: Session, protector: Protector, records: Sequence[EntryId]) -> dict[EntryId, str]:
    """Return the marks of the sealed exhibits that come into a case with their seizures."""
    sources = protector.finder.list_sources(record.hex() for record in records)
    seizure_ids = [source.id for source in sources if source.type == "seizure"]
    exhibits = find_exhibits_for_writing(session, seizure_ids) if seizure_ids else []
    return {EntryId(bytes.fromhex(row["id"])): row["marked"] for row in exhibits if row.get("sealed")}


def _list_readers(session: Session, protector: Protector, case: TieEnd, change: RecordChange) -> "list[Definition]":
    """Return who must be able to read the records of a case. Without an id, the case is what `change` writes."""
    audiences, units = [*case.audiences], list[str]()
    if case.id is None and not case.audiences:
        units += [session.officer.unit, *names(change.fields.get("lead_unit"))]
    for row in _load_with_later_cases(session, case.id) if case.id else ():
        if not row.get("sealed"):
            units += [row["author"]["unit"], *names(as_value(row["fields"].get("lead_unit")))]
            units += [transfer["to"] for transfer in list_transfers(row, "waiting", "taken")]
        elif source := protector.finder.find_readable(row["id"]):
            audiences += source.audiences
    for unit in filter(None, dict.fromkeys(units)):
        with suppress(UsageError):  # the unit has been dissolved, or never existed
            audiences.append(protector.planner.define([unit]))
    return audiences


def _load_with_later_cases(session: Session, case_id: EntryId) -> list[ShowAnswer]:
    """Return a case and all that continue it. Who handed a case to whom needs no purpose, so no reading is logged."""
    cases: dict[str, ShowAnswer] = {}
    unvisited = [case_id.hex()]
    session.memory.opened.clear()
    with open_reading(session) as node:
        while unvisited:
            id_ = unvisited.pop()
            row = None if id_ in cases else send(node, ShowRequest(prefix=id_, is_unshown=True))
            if row is not None:
                cases[id_] = row
                unvisited += row["handover"]["continued_by"] if "handover" in row else ()
    session.memory.opened.clear()  # what is decrypted now will be outdated by the write
    return [*cases.values()]
