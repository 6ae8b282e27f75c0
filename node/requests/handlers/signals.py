"""Answers the requests for signals. Without a purpose, what they select does not depend on marked content."""

from collections.abc import Iterable, Sequence

from ledger.entries.in_memory import InMemory
from ledger.records.document import Document, fold_steps
from ledger.records.withdrawals import is_withdrawn
from ledger.search.alert_chain import AlertChains
from ledger.search.marked_records import record_marks
from ledger.search.open_work import CardReader
from ledger.search.operations import step_operations
from node.api.calls.rows import EntryView
from node.api.calls.signals import (
    NewSeizureRow,
    NewSeizuresAnswer,
    NewSeizuresRequest,
    SightingsAnswer,
    SightingsRequest,
    SignalRow,
    SignalsAnswer,
    SignalsRequest,
)
from node.requests.handlers.record import marked_views, record_of_row
from node.requests.views.sources import Sources
from protocol import list_limits
from protocol.body import time_of
from protocol.entry import EntryId


def list_signals(sources: Sources, request: SignalsRequest) -> SignalsAnswer:
    index = sources.index
    reader = CardReader(request.unit, request.by, sources.clock(), has_purpose=bool(request.why))
    step_ids = index.alert_signals(reader, list_limits.CARD_ENTRIES)
    step_ids += index.urgent_answers(reader, list_limits.CARD_REQUESTS)
    if isinstance(sources.ledger, InMemory):  # such as a sealed comment on a plain alert
        step_ids += index.lone_signals(list_limits.CARD_REQUESTS)
    return {
        "rows": _build_signal_rows(sources, _load_counting_steps(sources, step_ids), has_purpose=reader.has_purpose),
        "requests": [record.hex() for record in index.urgent_requests(reader, list_limits.CARD_REQUESTS)],
        "sent": [record.hex() for record in index.sent_alerts(reader)],
        "node": (sources.me or b"").hex(),
    }


def list_sightings(sources: Sources, request: SightingsRequest) -> SightingsAnswer:
    if request.records:
        step_ids = sources.index.sightings_on(set(request.records))
    else:
        step_ids = sources.index.latest_sightings(list_limits.LATEST_SIGHTINGS)
    return {"rows": _load_counting_steps(sources, step_ids)}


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


def _build_signal_rows(sources: Sources, steps: Sequence[EntryView], *, has_purpose: bool) -> list[SignalRow]:
    records = [*dict.fromkeys(map(record_of_row, steps))]
    documents: dict[bytes, Document] = {document.record: document for document in sources.boards.documents(records)}
    chains = AlertChains(sources.ledger, sources.index)
    first_ids = {record: chains.find_first_alert(chains.outline_of(document)) for record, document in documents.items()}
    for record in set(records) - documents.keys():  # it is in another index, and only its sealed steps are here
        documents[record] = fold_steps("", step_operations(sources.ledger, sources.index.steps_of(record)))
    rows: list[SignalRow] = []
    for step in steps:
        record = record_of_row(step)
        is_taken_back = is_withdrawn(documents[record], EntryId(bytes.fromhex(step["id"])), step["author"]["agency"])
        is_masked = step["marked"] and not has_purpose  # which comment a step withdraws is its content
        if is_masked or not is_taken_back:
            rows.append({**step, "first_alert": first_ids.get(record, record).hex()})
    return rows
