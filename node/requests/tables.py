"""Answers the requests about imported rows: what the home has noted about them, and what became of their records."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, suppress
from operator import attrgetter, itemgetter
from pathlib import Path
from threading import Lock
from typing import Final

from keys.entropy import system_entropy
from keys.errors import FormatError, LocalError
from keys.files import replace_file
from keys.paths import exists
from ledger.entries.ledger import Ledger
from ledger.records.document import RETRACTED, TAG, Document
from ledger.records.field_values import names
from ledger.records.handling import document_mark, handling_level, strictest
from ledger.records.imported import (
    DIGEST_BYTES,
    content_digest,
    edition_of_record,
    edition_of_step,
    given_name,
    is_absence,
    is_retracted_by_import,
    register_name,
    row_digest,
)
from ledger.search.operations import step_operations
from ledger.search.sqlite.import_notes import NOTES_FILE, ImportNotes, RowNote, open_import_notes
from ledger.search.sqlite.imports import (
    EditionPart,
    count_registers,
    has_remarks,
    list_corrections,
    list_edition_entries,
    list_edition_parts,
    records_of_register,
    records_with_digests,
)
from node.api.calls.tables import (
    EditionRow,
    EditionsRequest,
    ImportedRecordRow,
    ImportedRowsRequest,
    NoteImportsRequest,
    RecordStatus,
    RegisterRow,
    RegistersRequest,
    RowNotesAnswer,
    RowNotesRequest,
)
from node.home import Home
from node.requests.core.rows import author_row
from node.requests.core.sources import Handlers, Sources
from protocol.body import Record, parse_record, parse_step
from protocol.entry import Entry, EntryId

_RECORD_END: Final = DIGEST_BYTES + 32  # in a row of `NoteImportsRequest`
_SAMPLED_REGISTERS_MAX: Final = 200
_SAMPLE_SIZE: Final = 6
_creation_lock: Final = Lock()


def imported_rows(sources: Sources, request: ImportedRowsRequest) -> list[ImportedRecordRow]:
    with sources.index.connection() as db:
        records = dict.fromkeys([*request.records, *records_with_digests(db, request.digests)])
    rows = [row for row in _describe(sources, [*records]) if sources.access.allows(row.get("is_marked"))]
    sources.log_reading([row["record"] for row in rows if row.get("is_marked")])
    for row in rows if not request.with_fields else ():
        row.pop("fields", None)
    with sources.index.connection() as db:
        for row in rows if request.with_remarks else ():
            row["has_remarks"] = has_remarks(db, row["record"])
    return rows


def _describe(sources: Sources, records: Sequence[bytes]) -> Iterator[ImportedRecordRow]:
    ledger, changed = sources.ledger, dict(sources.index.changed(records))
    for record in records:
        if len(record) != 32 or (entry := ledger.entry(record)) is None:
            continue
        if entry.body is None and (text_state := ledger.text_state(entry)) != "kept":
            yield {"record": record, "status": "erased" if text_state == "erased" else "closed"}
        elif ledger.status(entry) == "ok" and entry.kind == "sealed":
            yield {"record": record, "status": "sealed"}
        elif ledger.status(entry) == "ok" and entry.kind == "record" and entry.body is not None:
            with suppress(FormatError):  # no import wrote such a record
                yield _describe_readable(sources, entry, parse_record(entry.body), changed.get(record))


def _describe_readable(sources: Sources, entry: Entry, first: Record, document: Document | None) -> ImportedRecordRow:
    """Describe a record. `document` is None unless steps have changed it."""
    fields = dict(first.fields) if document is None else document.fields()
    agency = author_row(sources.ledger.authority, entry.key)["agency"]
    return {
        "record": entry.id,
        "status": "stands" if document is None else _status_of(document),
        "type": first.type,
        "time_ms": entry.time_ms,
        "is_marked": bool(handling_level(fields.get("handling")) if document is None else document_mark(document)),
        "is_touched": document is not None,
        "is_edited": document is not None and _is_edited(sources, entry.id),
        "edition": edition_of_record(first.fields, entry.key, entry.time_ms),
        "register": register_name(fields),
        "has_source": "import_source" in fields,
        "is_named": bool(given_name(fields)),
        "key": str(fields.get("import_key", "")),
        "digest": row_digest(agency, first.type, fields),
        "handling": fields.get("handling"),
        "tags": [*(names(fields.get("tags")) if document is None else document.members(TAG))],
        "fields": fields,
    }


def _status_of(document: Document) -> RecordStatus:
    if document.retracted is None:
        return "stands"
    # An import and an officer may have retracted it at the same time.
    reasons = [str(value.value) for _slot, values in document.standing(RETRACTED) for value in values if value.value]
    if not all(map(is_retracted_by_import, reasons)):
        return "retracted"
    return "absent" if all(map(is_absence, reasons)) else "undone"


def _is_edited(sources: Sources, record: EntryId) -> bool:
    """Return whether a record has a correction that no import has signed. Those of imports set `import_id`."""
    with sources.index.connection() as db:
        step_ids = list_corrections(db, record)
    corrections = (step.fields.get("set") for step in step_operations(sources.ledger, step_ids))
    return not all(isinstance(values, dict) and "import_id" in values for values in corrections)


def registers(sources: Sources, request: RegistersRequest) -> list[RegisterRow]:
    with sources.index.connection() as db:
        sizes = count_registers(db, request.agency, request.type)
        if request.whole:
            records = {key: records_of_register(db, key) for key in sizes if key in request.whole}
        else:
            records = {key: records_of_register(db, key, _SAMPLE_SIZE) for key in [*sizes][:_SAMPLED_REGISTERS_MAX]}
    return [{"key": key, "size": size, "records": [*records.get(key, ())]} for key, size in sizes.items()]


def editions(sources: Sources, request: EditionsRequest) -> list[EditionRow]:
    parts_by_edition: dict[str, list[EditionPart]] = {}
    with sources.index.connection() as db:
        for part in list_edition_parts(db, request.agency):
            if request.entries_of in (None, part.edition):
                parts_by_edition.setdefault(part.edition, []).append(part)
        entries = list_edition_entries(db, request.agency, request.entries_of) if request.entries_of else []
    rows: list[EditionRow] = []
    for parts in parts_by_edition.values():
        naming = min(parts, key=attrgetter("is_marked"))  # all of its entries name the same file
        if (entry := sources.ledger.entry(naming.first)) is None or entry.body is None:
            continue
        is_masked = not sources.access.allows(naming.is_marked)
        counts = Counter[str]()
        for part in parts:
            counts[part.action] += part.size
        rows.append(
            {
                "edition": naming.edition,
                "time_ms": (sources.ledger.entry(parts[0].first) or entry).time_ms,
                "author": author_row(sources.ledger.authority, entry.key)["name"],
                "file": "" if is_masked else _file_of(entry.kind, entry.body),
                "step": parse_step(entry.body).step if "changed" in counts else "",
                "counts": dict(counts),
                "registers": [
                    *{part.register for part in parts if part.register is not None and "changed" not in counts}
                ],
                "entries": [[*pair] for pair in entries],
            }
        )
        if naming.is_marked and not is_masked:
            rows[-1]["marked_record"] = naming.record
    sources.log_reading([row["marked_record"] for row in rows if "marked_record" in row])
    return sorted(rows, key=itemgetter("time_ms"))


def _file_of(kind: str, body: bytes) -> str:
    if kind == "record":
        return str(parse_record(body).fields.get("import_file", ""))
    step = parse_step(body)
    found = edition_of_step(step.step, step.fields)
    return found.file if found else ""


def _list_record_entries(ledger: Ledger, records: Iterable[bytes]) -> Iterator[tuple[Entry, bytes]]:
    """Yield the entry and the body of each of these records whose text is here."""
    for record in records:
        entry = ledger.entry(record) if len(record) == 32 else None
        if entry is not None and entry.kind == "record" and entry.body is not None:
            yield entry, entry.body


def look_up_notes(home: Home, request: RowNotesRequest) -> RowNotesAnswer:
    """Answer from the home's notes, without creating them. Raises LocalError."""
    path = home.own_path / NOTES_FILE
    if not exists(path):
        return {"is_empty": True, "has_sealed": False, "by_id": [], "by_digest": [], "of_source": []}
    with _open(path) as notes:
        notes.sort_in()
        answer: RowNotesAnswer = {
            "is_empty": False,
            "has_sealed": notes.has_sealed,
            "by_id": [[row_id, record] for row_id in request.ids if (record := notes.find(row_id, request.source))],
            "by_digest": [[digest, record] for digest in request.digests for record in notes.records_like(digest)],
            "of_source": notes.latest_of(request.records_of) if request.records_of else [],
        }
        if request.protection_of is not None and (protection := notes.protection_of(request.protection_of)):
            answer["protection"] = {"is_sealed": protection[0], "mark": protection[1]}
    return answer


def note_imports(home: Home, ledger: Ledger, request: NoteImportsRequest) -> None:
    """Add to the home's notes. Raises LocalError."""
    rows = [
        RowNote(row[:DIGEST_BYTES], row[DIGEST_BYTES:_RECORD_END], row[_RECORD_END:], request.source)
        for row in request.rows
        if len(row) == _RECORD_END + DIGEST_BYTES
    ]
    from_records = list(_notes_from_records(ledger, request.records))
    if not (rows or from_records or request.protection_of):
        return
    path = home.own_path / NOTES_FILE
    with _creation_lock:
        try:
            if not exists(path):
                replace_file(path, b"")  # with the owner and the mode of the home's other files
        except OSError as error:
            raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None
    with _open(path) as notes:
        notes.add(rows, are_sealed=request.are_sealed)
        if request.protection_of is not None:
            notes.protect(request.protection_of, strictest(request.mark), is_sealed=request.are_sealed)
        if from_records:
            notes.sort_in()
            notes.add([note for note in from_records if notes.find(note.id) != note.record])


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


HANDLERS: Handlers = [
    ImportedRowsRequest.answered_by(imported_rows),
    RegistersRequest.answered_by(registers),
    EditionsRequest.answered_by(editions),
]
