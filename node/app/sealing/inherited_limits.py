"""Applies the first agency's limits on sharing to the case in which another agency continues its case."""

from collections.abc import Sequence

from keys.errors import LocalError
from ledger.compartments.scope import compartment
from ledger.records.handling import handling_level
from ledger.records.sharing_limits import forbids_sharing
from node.api.calls.records import ShowRequest
from node.api.case_rows import continued_case_id
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.sealed import decrypt_thread
from node.client.connection import borrow_node
from node.client.sealed_access import DecryptedView
from protocol.body import parse_record
from protocol.compartment import Definition
from protocol.entry import EntryId


def check_inherited_limits(
    session: Session, view: DecryptedView, record: EntryId, audiences: Sequence[Definition]
) -> None:
    """Raise LocalError if a case continues a sealed one whose mark forbids the officer to add these audiences."""
    agency, short = session.key[1].agency, record.hex()[:7]
    own_root = view.sealed.held.people.agency(view.ring.public)
    seen_ids = {record}
    while (source := _find_source(view, record)) is not None and source not in seen_ids:
        seen_ids.add(source)
        with borrow_node(session.home) as node:
            entry = send(node, ShowRequest(prefix=source.hex(), is_unshown=True))
            if entry is None or not (entry["kind"] == "sealed" or entry.get("sealed")):
                return
            source_view = None if "gone" in entry else decrypt_thread(session, node, source)
        if source_view is not None and source in source_view.opened.records.items:
            view, record, mark = source_view, source, source_view.opened.mark(source)
        else:  # it is erased or not for this officer, but the later case began with its mark
            mark = _read_first_mark(view, record)
        owner = entry["author"]["agency"]
        for audience in audiences if owner != agency else ():
            stays_in_agency = audience.owner is None and all(reader.agency == own_root for reader in audience.readers)
            if forbids_sharing(mark, stays_in_agency=stays_in_agency) and _adds_readers(view, record, audience):
                raise LocalError(
                    "{id} continues {source}, which is marked {mark}. {agency} must share that case with them first.",
                    id=short,
                    source=source.hex()[:7],
                    mark=mark,
                    agency=owner,
                )


def _find_source(view: DecryptedView, record: EntryId) -> EntryId | None:
    request = ShowRequest(prefix=record.hex())
    row = request.answer_from(view.desk.look_up(request.as_map()))
    source_id = continued_case_id(row) if row is not None else ""
    return EntryId(bytes.fromhex(source_id)) if source_id else None


def _read_first_mark(view: DecryptedView, record: EntryId) -> str:
    fields = parse_record(view.opened.records.items[record].entry.body or b"").fields
    return handling_level(fields.get("handling"))


def _adds_readers(view: DecryptedView, record: EntryId, audience: Definition) -> bool:
    """Return whether an audience has somebody who does not read a record. Any other list may get somebody later."""
    present, catalogue = view.opened.list_compartments(record), view.sealed.held
    if audience in present:
        return False
    readers = {key for where in present for key in compartment(catalogue, where).people}
    return audience.owner is not None or not readers.issuperset(compartment(catalogue, audience).people)
