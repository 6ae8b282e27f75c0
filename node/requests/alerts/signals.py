"""Answers the requests for signals. Without a purpose, what they select does not depend on marked content."""

from collections.abc import Iterable, Sequence

from ledger.entries.in_memory import InMemory
from ledger.records.case_words import parse_id
from ledger.records.document import Document, fold_steps
from ledger.records.withdrawals import is_withdrawn
from ledger.search.alert_chain import AlertChains
from ledger.search.marked_records import record_marks
from ledger.search.operations import step_operations
from node.api.calls.alerts import (
    NewSeizureRow,
    NewSeizuresAnswer,
    NewSeizuresRequest,
    SightingsAnswer,
    SightingsRequest,
    SignalRow,
    SignalsAnswer,
    SignalsRequest,
)
from node.api.calls.rows import EntryView
from node.requests.core.sources import Handlers, Sources
from node.requests.records.record import marked_views, record_of_row
from protocol import list_limits
from protocol.body import time_of
from protocol.entry import EntryId


def list_signals(sources: Sources, request: SignalsRequest) -> SignalsAnswer:
    index = sources.index
    reader = sources.duties.card_reader(request.unit, request.by)
    step_ids = index.alert_signals(reader, list_limits.CARD_ENTRIES)
    step_ids += index.urgent_answers(reader, list_limits.CARD_REQUESTS)
    step_ids += index.urgent_retractions(list_limits.CARD_REQUESTS)
    step_ids += index.latest_withdrawals(reader, list_limits.CARD_REQUESTS)
    if isinstance(sources.ledger, InMemory):  # such as a sealed comment on a plain alert
        step_ids += index.lone_signals(list_limits.CARD_REQUESTS)
    return {
        "rows": _build_signal_rows(sources, _load_counting_steps(sources, step_ids)),
        "requests": [record.hex() for record in index.urgent_requests(reader, list_limits.CARD_REQUESTS)],
        "sent": [record.hex() for record in index.sent_alerts(reader)],
        "node": (sources.me or b"").hex(),
    }


def list_sightings(sources: Sources, request: SightingsRequest) -> SightingsAnswer:
    if request.records:
        step_ids = sources.index.sightings_on(_with_chains(sources, request.records))
    else:
        step_ids = sources.index.latest_sightings(list_limits.LATEST_SIGHTINGS)
    steps = _load_counting_steps(sources, step_ids)
    documents = _with_lone_steps(sources, steps, _load_documents(sources, steps))
    allows = sources.access.allows
    return {"rows": [step for step in steps if not (allows(step["marked"]) and _is_taken_back(step, documents))]}


def _with_chains(sources: Sources, records: Sequence[bytes]) -> set[bytes]:
    """Return these alerts, and the others of their chains that are not retracted."""
    chains, members = AlertChains(sources.ledger, sources.index), set[bytes]()
    for record in records:
        if record not in members and (alert := chains.read_alert(record)) is not None:
            members.update(
                member.record for member in chains.list_chain(chains.outline_of(alert)) if not member.is_retracted
            )
    return members.union(records)


def list_new_seizures(sources: Sources, request: NewSeizuresRequest) -> NewSeizuresAnswer:
    ledger, index = sources.ledger, sources.index
    cursor = index.cursor() - 1  # first, so that what arrives meanwhile is repeated, not missed
    # Decrypted entries have arrival numbers of their own, and a cursor beyond the index is from before a restore.
    is_cursor_valid = not isinstance(ledger, InMemory) and -1 <= request.after <= cursor
    after = request.after if is_cursor_valid else -1
    ids = index.new_seizures(after, request.since_ms, list_limits.CARD_SEIZURES)
    times_ms = {entry.id: time_of(entry) for entry in filter(None, map(ledger.entry, ids))}
    recent_ids = [record for record, time_ms in times_ms.items() if time_ms >= request.since_ms]
    marks = record_marks(ledger, index, recent_ids)
    rows: list[NewSeizureRow] = [
        {"id": record.hex(), "time_ms": times_ms[record], "marked": marks[record], "seq": len(index.steps_of(record))}
        for record in recent_ids
    ]
    return {"rows": sorted(rows, key=lambda row: -row["time_ms"]), "cursor": cursor}


def _load_counting_steps(sources: Sources, step_ids: Iterable[EntryId]) -> list[EntryView]:
    """Return the rows of those steps that count, the newest first."""
    views = marked_views(sources, filter(None, map(sources.ledger.entry, step_ids)))
    counting = [view for view in views if view["status"] == "ok" and "record" in view]
    return sorted(counting, key=lambda view: (-view["time_ms"], view["id"]))


def _build_signal_rows(sources: Sources, steps: Sequence[EntryView]) -> list[SignalRow]:
    documents, chains = _load_documents(sources, steps), AlertChains(sources.ledger, sources.index)
    first_ids = {record: chains.find_first_alert(chains.outline_of(document)) for record, document in documents.items()}
    documents = _with_lone_steps(sources, steps, documents)
    rows: list[SignalRow] = []
    for step in steps:
        record = record_of_row(step)
        row: SignalRow = {**step, "first_alert": first_ids.get(record, record).hex()}
        if not sources.access.allows(step["marked"]):  # which statement a step withdraws is its content
            rows.append(row)
        elif step["type"] == "withdraw":
            if (statement := _find_statement(sources, step, documents)) is not None:
                rows.append({**row, "statement": statement})
        elif not _is_taken_back(step, documents):
            rows.append(row)
    return rows


def _load_documents(sources: Sources, steps: Sequence[EntryView]) -> dict[bytes, Document]:
    records = [*dict.fromkeys(map(record_of_row, steps))]
    return {document.record: document for document in sources.documents(records)}


def _with_lone_steps(
    sources: Sources, steps: Sequence[EntryView], documents: dict[bytes, Document]
) -> dict[bytes, Document]:
    """Add a document for each record that is in another index, and of which only the sealed steps are here."""
    records = {*map(record_of_row, steps)} - documents.keys()
    return documents | {
        record: fold_steps("", step_operations(sources.ledger, sources.index.steps_of(record))) for record in records
    }


def _is_taken_back(step: EntryView, documents: dict[bytes, Document]) -> bool:
    return is_withdrawn(documents[record_of_row(step)], EntryId(bytes.fromhex(step["id"])), step["author"]["agency"])


def _find_statement(sources: Sources, withdrawal: EntryView, documents: dict[bytes, Document]) -> EntryView | None:
    """Return the statement that a step withdraws or restores, unless that has no effect now."""
    statement_id = parse_id(withdrawal["fields"].get("comment"))
    for statement in _load_counting_steps(sources, [statement_id] if statement_id else []):
        is_own = (
            statement["record"] == withdrawal["record"]
            and statement["author"]["agency"] == withdrawal["author"]["agency"]
        )
        if is_own and _is_taken_back(statement, documents) != (withdrawal["fields"].get("undo") is True):
            return statement
    return None


HANDLERS: Handlers = [
    SignalsRequest.answered_by(list_signals),
    SightingsRequest.answered_by(list_sightings),
    NewSeizuresRequest.answered_by(list_new_seizures),
]
