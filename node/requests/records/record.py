"""Answers requests about one entry or record: its state, its history, and what is needed to write a step on it."""

from __future__ import annotations

from typing import TYPE_CHECKING, cast

from keys.errors import IndexBehindError, UsageError
from keys.translatable import translatable
from ledger.records.amendments import CONTENT_FIELDS
from ledger.records.document import FIELD, LINK, TAG
from ledger.records.field_values import names
from ledger.records.handling import document_mark, handling_level
from ledger.records.view import short_id
from ledger.search.current import CurrentStates
from ledger.search.marked_records import record_marks
from ledger.search.merges import pack_proposal_merges
from ledger.search.operations import find_cause_of_absence, operation, step_operations
from ledger.search.reviews import stated_ms
from node.api.arguments import LIMIT_MAX
from node.api.calls.erasures import ErasureRequest
from node.api.calls.records import (
    AttachedRequest,
    HistoryRequest,
    MarksRequest,
    RecordRequest,
    ShowRequest,
    TargetsRequest,
)
from node.requests.core.alert_chain import chain_members, validity, validity_of
from node.requests.core.boards import amendment_ids
from node.requests.core.rows import author_row, document_state, entry_row, history_rows, writer_row
from node.requests.core.sources import Handlers
from node.requests.erasures.erasures import check_there, erasure_view, gone_view
from node.requests.records.caveats import add_caveats, add_replaced, order_steps
from node.requests.records.named_step import describe_named_step
from protocol.body import parse_record, parse_step
from protocol.ids import EntryId
from protocol.limits import SAW_MAX
lazy from ledger.records.holder_statements import list_steps_to_name

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from ledger.records.document import Document, SlotValue
    from node.api.calls import records
    from node.api.calls.erasures import ErasureAnswer
    from node.api.calls.rows import EntryView, FieldValue
    from node.requests.core.sources import Sources
    from protocol.entry import Entry


def show(sources: Sources, request: records.ShowRequest) -> records.ShowAnswer | None:
    ledger = sources.ledger
    entry = entry_at(sources, request.prefix)
    if entry is None:
        return None
    stored = sources.index.document(ledger, entry.id) if entry.kind == "record" else None
    step_entries = map(ledger.entry, sources.index.all_steps_of(entry.id))
    steps = [entry_row(ledger, step) for step in step_entries if step is not None]
    answer: records.ShowAnswer
    if stored is None:
        answer = {**marked_views(sources, [entry])[0], "steps": steps}
        if entry.kind == "record":  # other records keep their links to one that is erased or void
            answer["linked_from"] = list_back_links(sources, entry.id)
    else:
        row, document = entry_row(ledger, entry), stored[1]
        steps = order_steps(ledger, sources.index, row["type"], document, steps)
        states = sources.current_states()
        state = states.of_document(row["type"], document)
        answer = {
            **row,
            **document_state(ledger, document),
            "linked_from": list_back_links(sources, document.record),
            **sources.reviews.of(row["type"], document, state),
            **validity_of(states, state),
            "steps": steps,
        }
        if state.counted_as is not None:
            answer["counted_as"] = state.counted_as.hex()
        add_caveats(ledger, sources.index, row["type"], document, steps)
        add_replaced(ledger, sources.index, document, answer["proposals"], steps)
        if row["type"] in CONTENT_FIELDS:
            answer["amendments"] = _amendments_of(sources, row["type"], document)
    if "record" in answer and ledger.entry(bytes.fromhex(answer["record"])) is None:
        answer["waits_for"] = answer["record"]
    if (erased_state := gone_view(ledger, entry)) is not None:
        answer["gone"] = erased_state
    elif request.history and stored is not None:
        answer["history"] = _history_of(sources, entry)
    return answer


def list_back_links(sources: Sources, record: bytes) -> list[records.BackLink]:
    """Return the links from other records to this one."""
    links = sources.index.links_to(record)
    marks = record_marks(sources.ledger, sources.index, [source for source, _ in links])
    return [
        {"relation": relation, "from": source.hex(), "short": short_id(sources.ledger, source), "marked": marks[source]}
        for source, relation in links
    ]


def record(sources: Sources, request: records.RecordRequest) -> records.RecordAnswer | records.UnopenedRecord | None:
    """Return what is needed to write a step on the record that the prefix names, or that the named step is on."""
    entry = entry_at(sources, request.prefix)
    if entry is None:
        return None
    check_there(sources.ledger, entry)
    if entry.kind == "sealed":
        return {"sealed": entry.id.hex()}
    if entry.kind not in ("record", "step"):
        raise UsageError(
            "{request} is of kind {kind}; steps can only be added to records", request=request.prefix, kind=entry.kind
        )
    record_id = record_of_row(entry_row(sources.ledger, entry))
    stored = sources.index.document(sources.ledger, record_id)
    if stored is None and sources.index.cursor() < sources.ledger.arrival():
        raise IndexBehindError(
            "the record {record} is not in the search index yet",
            record=record_id.hex()[:12],
            hint=translatable("see hamkor status"),
        )
    if stored is None:
        raise UsageError(
            "the record {record} is missing from this node, disputed or unreadable", record=record_id.hex()[:12]
        )
    creation, document = stored
    type_name = parse_record(creation.body or b"").type
    states = CurrentStates(sources.ledger, sources.index, sources.clock())
    answer = _describe_target(sources, states, type_name, document)
    answer["named"] = entry.id.hex()
    if request.merge_proposal:
        _add_proposal_merge(sources, answer, document, entry.id)
    if entry.kind == "step" and entry.body is not None:
        answer["step"] = describe_named_step(sources.ledger, sources.index, entry, document)
    return answer


def _add_proposal_merge(sources: Sources, answer: records.RecordAnswer, document: Document, named: EntryId) -> None:
    """Add what is needed to accept the proposal that is named, or else the record's only one."""
    proposal = next(iter(document.proposals)) if named == document.record and len(document.proposals) == 1 else named
    if proposal not in document.proposals or (entry := sources.ledger.entry(proposal)) is None:
        return
    row = answer["proposals"][proposal.hex()]
    merges = row["merged"] = pack_proposal_merges(sources.ledger, sources.index, document, proposal)
    changed = (name for name in row["set"] if not {*entry.refs}.issuperset(document.live([FIELD + name])))
    row["overtaken"] = [
        name for name in changed if name not in merges and answer["values"].get(name) != row["set"][name]
    ]


def targets(sources: Sources, request: records.TargetsRequest) -> records.TargetsAnswer:
    if len(request.records) > LIMIT_MAX:
        raise UsageError("the limit must be from 1 to {limit_max}", limit_max=LIMIT_MAX)
    states = CurrentStates(sources.ledger, sources.index, sources.clock())
    named = {record: [record] for record in request.records}
    for entry in sources.ledger.entries_of(request.records) if request.merge_proposal else ():
        if entry.kind == "step" and entry.body is not None and sources.ledger.status(entry) == "ok":
            named.pop(entry.id, None)
            named.setdefault(parse_step(entry.body).record, []).append(entry.id)
    rows = []
    for type_name, entry, document in sources.index.documents(sources.ledger, [*named]):
        for id_ in () if find_cause_of_absence(sources.ledger, entry) else named[entry.id]:
            if id_ == entry.id or id_ in document.proposals:
                rows.append(_describe_target(sources, states, type_name, document))
                rows[-1]["named"] = id_.hex()
                if request.with_history and any(rows[-1]["live"].values()):
                    rows[-1]["history"] = _history_of(sources, entry)
                if request.merge_proposal:
                    _add_proposal_merge(sources, rows[-1], document, EntryId(id_))
    return {"rows": rows}


def attached(sources: Sources, request: records.AttachedRequest) -> records.AttachedAnswer:
    return {"rows": [{"id": record.hex()} for record in sources.index.with_remarks_or_files(request.records)]}


def _describe_target(
    sources: Sources, states: CurrentStates, type_name: str, document: Document
) -> records.RecordAnswer:
    record_id = document.record
    answer: records.RecordAnswer = {
        **validity(states, type_name, document),
        "record": record_id,
        "type": type_name,
        "agency": document.agency,
        "marked": document_mark(document),
        "author": writer_row(sources.ledger, document.author, document.record),
        "to": names(document.fields().get("to")),
        "named": record_id.hex(),
        "live": _list_live_steps(document),
        "members": _list_members(document),
        "values": document.fields(),
        "conflicting": _list_conflicts(document),
        "merged": {name: merged.pack() for name, merged in document.merged.items()},
        "proposals": {op.hex(): _open_proposal(changes) for op, changes in document.proposals.items()},
    }
    if type_name in CONTENT_FIELDS:
        steps = step_operations(sources.ledger, sources.index.workflow_steps_of(record_id))
        answer["amendments"] = amendment_ids(type_name, document, steps)
        answer["acknowledgers"] = sorted({step.author.hex() for step in steps if step.step == "ack"})
    if type_name == "evidence":
        answer["to_name"] = _list_steps_to_name(sources, document)
    answer["saw"] = _list_last_steps(sources, document)
    if type_name == "alert":
        state = document_state(sources.ledger, document)
        answer["tags"], answer["links"] = state["tags"], state["links"]
        answer["chain"] = chain_members(states.chains, document)
        answer["review_ms"] = stated_ms(document)
    return answer


def _list_live_steps(document: Document) -> dict[str, list[str]]:
    """Return, by slot, the operations that a new value would replace."""
    live = {slot: document.live([slot]) for slot in document.slots}
    return {slot: [op.hex() for op in ops] for slot, ops in live.items() if ops}


def _list_members(document: Document) -> dict[str, dict[str, str]]:
    """Return, for each tag and link, the operations that have added it, with their agencies."""
    slots = (slot for slot in document.slots if slot.startswith((TAG, LINK)))
    return {slot: {op.hex(): value.agency for op, value in document.slots[slot].items()} for slot in slots}


def _list_conflicts(document: Document) -> dict[str, list[list[FieldValue]]]:
    return {
        name or "retracted": [[version.op.hex(), version.value] for version in versions]
        for name, versions in document.conflicts().items()
    }


def _list_last_steps(sources: Sources, document: Document) -> dict[str, int]:
    """Return the `saw` for a new step. If too many have written on the record, its own agency's officers come first."""
    positions = document.positions.written
    if len(positions) > SAW_MAX:
        authority = sources.ledger.authority
        keys = sorted(positions, key=lambda key: author_row(authority, key)["agency"] != document.agency)
        positions = {key: positions[key] for key in keys[:SAW_MAX]}
    return {key.hex(): seq for key, seq in positions.items()}


def _amendments_of(sources: Sources, type_name: str, document: Document) -> list[str]:
    steps = step_operations(sources.ledger, sources.index.workflow_steps_of(document.record))
    return amendment_ids(type_name, document, steps)


def _list_steps_to_name(sources: Sources, exhibit: Document) -> dict[str, list[str]]:
    steps = step_operations(sources.ledger, sources.index.workflow_steps_of(exhibit.record))
    ids = list_steps_to_name(steps)
    return {step: [*map(bytes.hex, ids)] for step in ("give", "result", "account")}


def _open_proposal(changes: Sequence[SlotValue]) -> records.OpenProposal:
    """Return the fields that a proposal would set, and its agency. The value of each change is [slot, new value]."""
    pairs = [change.value for change in changes if isinstance(change.value, list)]
    fields = {str(pair[0]).removeprefix(FIELD): pair[1] for pair in pairs if str(pair[0]).startswith(FIELD)}
    return {"set": fields, "agency": changes[0].agency}


def history(sources: Sources, request: records.HistoryRequest) -> records.HistoryAnswer | records.UnopenedRecord | None:
    entry = entry_at(sources, request.prefix)
    if entry is None:
        return None
    check_there(sources.ledger, entry)
    if entry.kind == "sealed":
        return {"sealed": entry.id.hex()}
    if entry.kind != "record":
        raise UsageError(
            "{request} is of kind {kind}; only records have a history", request=request.prefix, kind=entry.kind
        )
    rows = _history_of(sources, entry)
    view = marked_views(sources, [entry])[0]
    answer: records.HistoryAnswer = {
        "record": view["id"],
        "short": view["short"],
        "history": rows,
        "marked": view["marked"],
    }
    if view["type"] == "alert":
        answer.update({"id": view["id"], "type": view["type"], "author": view["author"]})
        if "ended_ms" in view:
            answer["ended_ms"] = view["ended_ms"]
        if "lapsed_ms" in view:
            answer["lapsed_ms"] = view["lapsed_ms"]
        if "retracted" in view:
            answer["retracted"] = view["retracted"]
        if "followed_by" in view:
            answer["followed_by"] = view["followed_by"]
        if "end" in view:
            answer["end"] = view["end"]
    return answer


def _history_of(sources: Sources, entry: Entry) -> list[records.HistoryRow]:
    """Return the operations on a record in order, followed by the steps on it that do not count."""
    ledger = sources.ledger
    step_ids = sources.index.all_steps_of(entry.id)
    steps = step_operations(ledger, step_ids)
    rows = history_rows(ledger, operation(ledger, entry), steps)
    if (status := ledger.status(entry)) != "ok":
        rows[0]["state"] = status
    for type_name, _entry, document in list(sources.index.documents(ledger, [entry.id])):
        add_caveats(ledger, sources.index, type_name, document, rows)
        rows = order_steps(ledger, sources.index, type_name, document, rows)
    counted_ids = {step.id for step in steps}
    for step_id in step_ids:
        if step_id not in counted_ids and (uncounted := ledger.entry(step_id)) is not None:
            view = entry_row(ledger, uncounted)
            row = {**view, "step": view["type"], "changes": [], "state": view["status"]}
            rows.append(cast("records.HistoryRow", row))  # a step has none of the keys that only records have
    return rows


def marks(sources: Sources, request: records.MarksRequest) -> list[str]:
    current_marks = record_marks(sources.ledger, sources.index, request.records)
    return [current_marks[record_id] for record_id in request.records]


def erasure(sources: Sources, request: ErasureRequest) -> ErasureAnswer | None:
    entry = entry_at(sources, request.prefix)
    return None if entry is None else erasure_view(sources.ledger, sources.index, entry, sources.me, request.key)


def entry_at(sources: Sources, prefix: str) -> Entry | None:
    """Return the entry whose id begins with `prefix`, or None. Raises UsageError if there are several."""
    ids = sources.ledger.ids_with(prefix)
    if len(ids) > 1:
        raise UsageError(
            "{prefix} matches several ids: {candidates}; give more digits",
            prefix=prefix,
            candidates=", ".join(entry_id.hex()[: len(prefix) + 6] for entry_id in ids),
        )
    return sources.ledger.entry(ids[0]) if ids else None


def marked_views(sources: Sources, entries: Iterable[Entry]) -> list[EntryView]:
    """Return the row of each entry with its record's current mark. An alert also says whether it is in force."""
    views = [entry_row(sources.ledger, entry) for entry in entries]
    with_content = [view for view in views if view["kind"] in ("record", "step")]
    first_marks = {
        record_of_row(view): handling_level(view["fields"].get("handling"))
        for view in with_content
        if view["kind"] == "record"
    }
    record_ids = [record_of_row(view) for view in with_content]
    current_marks = record_marks(sources.ledger, sources.index, record_ids, first_marks)
    states = CurrentStates(sources.ledger, sources.index, sources.clock())
    for view, record_id in zip(with_content, record_ids, strict=True):
        view["marked"] = current_marks[record_id]
        if view["kind"] == "record" and view["type"] == "alert":
            for alert in sources.documents([record_id]):
                view.update({**validity(states, "alert", alert)})
    return views


def record_of_row(view: EntryView) -> bytes:
    """Return the id of the record that a step is on; for any other entry, its own id."""
    return bytes.fromhex(view.get("record") or view["id"])


HANDLERS: Handlers = [
    ShowRequest.answered_by(show),
    HistoryRequest.answered_by(history),
    RecordRequest.answered_by(record),
    TargetsRequest.answered_by(targets),
    AttachedRequest.answered_by(attached),
    MarksRequest.answered_by(marks),
    ErasureRequest.answered_by(erasure),
]
