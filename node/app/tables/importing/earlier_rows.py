"""Finds the records that rows became in earlier imports: by the node's notes, and by the import ids in records."""

import re
from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from node.api.calls.imports import ImportedRequest, RecordStatus, RowNoteRow
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.purpose import to_write
from node.app.tables.importing.checked_rows import RowIdentity
from node.app.tables.importing.node_notes import NodeNotes
from node.app.tables.importing.record_facts import RecordReader
from node.app.tables.limits import batches
from node.client import Node

STANDING: Final = ("stands", "sealed")
BLOCKING: Final = ("erased", "closed", "retracted")  # somebody has decided against the record, so its row is withheld
_IDS_PER_REQUEST: Final = 2000


class EarlierRecord(NamedTuple):
    """A record that a row may have become."""

    record: bytes  # empty if the node is too old to say which
    status: RecordStatus
    is_noted: bool = False  # under the row's own id
    is_same: bool | None = None  # the row's content is as it was last imported; None if that is not known
    is_adopted: bool = False  # it was imported without the row's source


class RowFindings(NamedTuple):
    """What is known about one row."""

    own: Sequence[EarlierRecord] = ()  # found by its ids
    alike: Sequence[EarlierRecord] = ()  # of other rows with the same content
    is_second_id_free: bool = True  # no other source uses the id that the row has without its source


_NOTHING: Final = RowFindings()


def find_earlier(
    session: Session, node: Node, notes: NodeNotes, reader: RecordReader, rows: Sequence[tuple[RowIdentity, bytes]]
) -> list[RowFindings]:
    """Return the findings for each of these rows, which are given as (ids, digest of their content)."""
    if not notes.is_supported:
        return _ask_old_node(session, node, [ids for ids, _digest in rows])
    findings = _find_by_notes(node, notes, reader, rows)
    _add_found_by_import_ids(node, reader, [ids for ids, _digest in rows], findings)
    return findings


def _find_by_notes(
    node: Node, notes: NodeNotes, reader: RecordReader, rows: Sequence[tuple[RowIdentity, bytes]]
) -> list[RowFindings]:
    """Return what the node's notes say about each row, and what an export's row says itself."""
    lookups = ((import_id, digest) for ids, digest in rows for import_id in ids[:3] if import_id)
    notes_by_id, alike = notes.look_up(node, [] if notes.is_empty else [*lookups])
    records = {note["record"] for row_notes in notes_by_id.values() for note in row_notes}
    records.update(*alike.values(), filter(None, (_record_id(ids.record) for ids, _digest in rows if ids.record)))
    statuses = reader.statuses(node, records)
    if not records:  # as for nearly every new table
        return [_NOTHING] * len(rows)
    findings = []
    for ids, digest in rows:
        others = [EarlierRecord(record, statuses[record]) for record in alike.get(digest, ()) if record in statuses]
        is_free = all(note["is_same_source"] is not False for note in notes_by_id.get(ids.without_source, ()))
        findings.append(RowFindings(_own_records(ids, notes_by_id, statuses), others, is_free))
    return findings


def _own_records(
    ids: RowIdentity, notes_by_id: Mapping[str, Sequence[RowNoteRow]], statuses: Mapping[bytes, RecordStatus]
) -> list[EarlierRecord]:
    """Return the records that are noted under a row's ids, and the one that it was exported from."""
    own = []
    for import_id in ids[:3]:
        for note in notes_by_id.get(import_id, ()):
            record = note["record"]
            is_of_other_source = ids.without_source and note["is_same_source"] is False
            if record in statuses and not is_of_other_source:
                is_noted, is_adopted = import_id == ids.import_id, import_id == ids.without_source
                own.append(EarlierRecord(record, statuses[record], is_noted, note["is_same"], is_adopted))
    exported = _record_id(ids.record)
    if (status := statuses.get(exported)) is not None:
        own.append(EarlierRecord(exported, "stands" if status == "undone" else status, is_noted=True))
    return own


def _add_found_by_import_ids(
    node: Node, reader: RecordReader, rows: Sequence[RowIdentity], findings: list[RowFindings]
) -> None:
    """Add the records that have a row's import id, unless the notes gave it one that stands.

    Notes are local, so only this finds a row that was imported at another node.
    """
    unsettled: dict[str, int] = {}  # import id -> the index of its row
    for at, (ids, finding) in enumerate(zip(rows, findings, strict=True)):
        if finding.own and any(record.status in STANDING for record in finding.own):
            continue
        second_id = ids.without_source if finding.is_second_id_free else ""
        for import_id in (ids.import_id, ids.before, second_id):
            if import_id:
                unsettled[import_id] = at
    for match in reader.with_import_ids(node, list(unsettled)):
        at = unsettled[match["import_id"]]
        is_adopted = match["import_id"] == rows[at].without_source
        earlier = EarlierRecord(match["record"], match["status"], is_adopted=is_adopted)
        findings[at] = findings[at]._replace(own=[*findings[at].own, earlier])


def _record_id(digits: str) -> bytes:
    """Return the id in a cell of an export; empty if somebody has edited it."""
    return bytes.fromhex(digits) if digits and re.fullmatch("[0-9a-fA-F]{64}", digits) else b""


def _ask_old_node(session: Session, node: Node, rows: Sequence[RowIdentity]) -> list[RowFindings]:
    """Return the findings of a node that only knows which ids its records have."""
    ids, present = [import_id for row in rows for import_id in row if import_id], set[str]()
    for part in batches(ids, _IDS_PER_REQUEST):
        request = ImportedRequest(ids=part, agency=session.key[1].agency)
        answer = send(node, request.with_purpose(to_write(session)))
        present.update(answer)
    imported_before = RowFindings([EarlierRecord(b"", "stands", is_noted=True, is_same=True)])
    return [_NOTHING if present.isdisjoint(row) else imported_before for row in rows]
