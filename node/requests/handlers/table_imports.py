"""Answers the requests about imported rows: what the home has noted about them, and what became of their records."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, suppress
from pathlib import Path
from threading import Lock
from typing import Final

from keys.entropy import system_entropy
from keys.errors import FormatError, LocalError
from keys.files import replace_file
from ledger.entries.ledger import Ledger
from ledger.records.document import RETRACTED
from ledger.records.handling import strictest
from ledger.records.imported import DIGEST_BYTES, absence_reason, content_digest, is_retracted_by_import
from ledger.search.sqlite.import_notes import NOTES_FILE, ImportNotes, RowNote, open_import_notes
from node.api.calls.imports import (
    ImportedRecordRow,
    ImportedRecordsRequest,
    ImportNotesAnswer,
    ImportNotesRequest,
    NoteImportsRequest,
    RecordStatus,
)
from node.home import Home
from node.requests.handlers.search import agency_of
from node.requests.views.rows import author_row
from node.requests.views.sources import Sources
from protocol.body import parse_record
from protocol.entry import Entry

_RECORD_END: Final = DIGEST_BYTES + 32  # in a row of `NoteImportsRequest`
_PAGE_ROWS: Final = 20_000
_HANDLES: Final = range(1 << 62)
_creation_lock: Final = Lock()


def imported_records(sources: Sources, request: ImportedRecordsRequest) -> list[ImportedRecordRow]:
    """Return the status of these records, and of those that have these import ids."""
    rows_by_id, voided = {}, sources.index.with_void_changes() if request.voided_source else {}
    void_records = dict(_list_void_records(sources.ledger, request.copies_of))
    import_ids = [*request.ids, *_list_import_ids(sources, voided, request), *void_records]
    for import_id, rows in sources.index.imported_as(import_ids, with_retracted=True).items():
        agency_rows = [row for row in rows if not request.agency or agency_of(sources, row.record) == request.agency]
        rows_by_id[import_id] = [row for row in agency_rows if request.why or not row.marked]
    readable_rows = [row for rows in rows_by_id.values() for row in rows]
    if marked := [row.record for row in readable_rows if row.marked]:
        raw_request = request.as_map()
        sources.disclosure.note({**raw_request, "sign": False}, None, sources.disclosure.notes(raw_request, marked))
    described = _describe(sources, [*request.records, *(row.record for row in readable_rows)])
    for record in described.keys() & voided.keys():
        described[record]["has_void_retraction"] = voided[record]
    for import_id in void_records.keys() & rows_by_id.keys():
        for record in described.keys() & {row.record for row in rows_by_id[import_id]}:
            described[record]["copy_of"] = void_records[import_id]
    answer = [described[record] for record in request.records if record in described]
    for import_id, rows in rows_by_id.items():
        answer += [{**described[row.record], "import_id": import_id} for row in rows if row.record in described]
    return answer


def _list_import_ids(sources: Sources, records: Iterable[bytes], request: ImportedRecordsRequest) -> Iterator[str]:
    """Yield the import ids of those records that are of the request's `voided_source` and `voided_type`."""
    for type_name, _entry, document in sources.index.documents(sources.ledger, records):
        fields = document.fields()
        if fields.get("import_source") == request.voided_source and request.voided_type in (None, type_name):
            yield str(fields.get("import_id", ""))


def _list_void_records(ledger: Ledger, records: Iterable[bytes]) -> Iterator[tuple[str, bytes]]:
    """Yield the import id and the id of each void record among these."""
    for entry, body in _list_record_entries(ledger, records):
        if ledger.status(entry) != "ok":
            with suppress(FormatError):  # no import wrote such a record
                if import_id := parse_record(body).fields.get("import_id"):
                    yield str(import_id), entry.id


def _list_record_entries(ledger: Ledger, records: Iterable[bytes]) -> Iterator[tuple[Entry, bytes]]:
    """Yield the entry and the body of each of these records whose text is here."""
    for record in records:
        entry = ledger.entry(record) if len(record) == 32 else None
        if entry is not None and entry.kind == "record" and entry.body is not None:
            yield entry, entry.body


def _describe(sources: Sources, records: Sequence[bytes]) -> dict[bytes, ImportedRecordRow]:
    ledger = sources.ledger
    statuses: dict[bytes, RecordStatus] = {}
    for record in records:
        if len(record) != 32 or (entry := ledger.entry(record)) is None:
            continue
        if entry.body is None and (text_state := ledger.text_state(entry)) != "kept":
            statuses[record] = "erased" if text_state == "erased" else "closed"
        elif ledger.status(entry) == "ok":
            statuses[record] = "sealed" if entry.kind == "sealed" else "stands"
    rows: dict[bytes, ImportedRecordRow] = {
        record: {"record": record, "status": status, "is_untouched": status == "stands"}
        for record, status in statuses.items()
    }
    for record, document in sources.index.changed([record for record in rows if rows[record]["is_untouched"]]):
        rows[record]["is_untouched"] = False
        if document.retracted is not None:  # an import and an officer may have retracted it at the same time
            reasons = [
                str(value.value) for _slot, values in document.standing(RETRACTED) for value in values if value.value
            ]
            rows[record]["status"] = "undone" if all(map(is_retracted_by_import, reasons)) else "retracted"
            rows[record]["is_absent"] = all(reason.startswith(absence_reason("")) for reason in reasons)
    return rows


def look_up_notes(home: Home, request: ImportNotesRequest) -> ImportNotesAnswer:
    """Answer from the home's notes, without creating them. Raises LocalError."""
    path = home.own_path / NOTES_FILE
    answer: ImportNotesAnswer = {"is_empty": True, "has_sealed": False, "notes": [], "alike": [], "origin": []}
    if not path.exists():
        return answer
    with _open(path) as notes:
        notes.sort_in()
        answer |= {"is_empty": False, "has_sealed": notes.has_sealed}
        unnoted_digests: dict[bytes, bool] = {}
        for at, (row_id, digest) in enumerate(zip(request.ids, request.digests, strict=False)):
            if (note := notes.find(row_id, digest, request.source)) is not None:
                record, is_same, is_same_source = note
                answer["notes"].append(
                    {"at": at, "record": record, "is_same": is_same, "is_same_source": is_same_source}
                )
            unnoted_digests[digest] = unnoted_digests.get(digest, False) or note is None or not note.is_same
        for digest in [digest for digest, is_unnoted in unnoted_digests.items() if is_unnoted]:
            if records := notes.records_like(digest):
                answer["alike"].append({"digest": digest, "records": records})
        if request.origin is not None and request.after in _HANDLES:
            page = notes.of_origin(request.origin, request.after, _PAGE_ROWS)
            answer["origin"] = [{"handle": handle, "record": record} for handle, record in page]
        if request.protection_of is not None and (protection := notes.protection_of(request.protection_of)):
            answer["protection"] = {"is_sealed": protection[0], "mark": protection[1]}
    return answer


def note_imports(home: Home, ledger: Ledger, request: NoteImportsRequest) -> None:
    """Add to the home's notes. Raises LocalError."""
    rows = [
        RowNote(
            row[:DIGEST_BYTES], row[DIGEST_BYTES:_RECORD_END], row[_RECORD_END:] or None, request.origin, request.source
        )
        for row in request.rows
        if len(row) in (_RECORD_END, _RECORD_END + DIGEST_BYTES)
    ]
    from_records = list(_notes_from_records(ledger, request.records))
    if not any((rows, from_records, request.detach, request.supersede, request.protection_of)):
        return
    path = home.own_path / NOTES_FILE
    with _creation_lock:
        try:
            if not path.exists():
                replace_file(path, b"")  # with the owner and the mode of the home's other files
        except OSError as error:
            raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None
    with _open(path) as notes:
        notes.detach([handle for handle in request.detach if handle in _HANDLES])
        notes.detach([handle for handle in request.supersede if handle in _HANDLES], forget_content=True)
        notes.add(rows, are_sealed=request.are_sealed)
        if request.protection_of is not None:
            notes.protect(request.protection_of, strictest(request.mark), is_sealed=request.are_sealed)
        if from_records:
            notes.sort_in()
            existing_notes = [notes.find(note.id, b"", None) for note in from_records]
            notes.add(
                note
                for note, old in zip(from_records, existing_notes, strict=True)
                if not old or old.record != note.record
            )


def _notes_from_records(ledger: Ledger, records: Sequence[bytes]) -> Iterator[RowNote]:
    """Yield a note for each imported record among these. An earlier program or another node may have imported it."""
    for entry, body in _list_record_entries(ledger, records):
        with suppress(FormatError, ValueError):  # no import wrote such a record
            content = parse_record(body)
            if row_id := bytes.fromhex(str(content.fields.get("import_id", ""))):
                agency = author_row(ledger.authority, entry.key)["agency"]
                yield RowNote(row_id, entry.id, content_digest(agency, content.type, content.fields))


def _open(path: Path) -> AbstractContextManager[ImportNotes]:
    return open_import_notes(path, system_entropy(32))
