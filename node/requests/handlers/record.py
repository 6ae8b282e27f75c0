"""Requests about one entry or record: its state, its history, what a step on it must know."""

from collections.abc import Iterable, Mapping
from typing import cast

from keys.errors import IndexBehindError, UsageError
from ledger.records.document import FIELD, Document
from ledger.records.field_values import names
from ledger.records.handling import document_mark, handling_level
from ledger.records.view import author_view, document_view, entry_view, history_view, short_id
from ledger.search.index import HISTORY_MAX
from ledger.search.marked_records import record_marks
from ledger.search.operations import operation, step_operations
from node.api.arguments import Request, text_in
from node.api.masking import record_id_of
from node.requests.views.alert_chain import validity
from node.requests.views.erasures import check_there, erasure_view, gone_view
from node.requests.views.sources import Sources
from protocol.body import parse_record
from protocol.codec import Value
from protocol.entry import Entry


def show(sources: Sources, request: Request) -> Value:
    """The entry whose id begins with `prefix`: a record as it stands now, with its steps; None: there is none."""
    entry = entry_at(sources, text_in(request, "prefix"))
    if entry is None:
        return None
    found = sources.index.document(sources.ledger, entry.id) if entry.kind == "record" else None
    if found is not None:
        view = entry_view(sources.ledger, entry) | _document_view(sources, found[1])
        view |= sources.reviews.of(str(view["type"]), found[1])
        view |= validity(sources.ledger, sources.index, str(view["type"]), found[1], sources.clock())
    else:
        view = marked_views(sources, [entry])[0]
    if request.get("history") is True and found is not None and gone_view(sources.ledger, entry) is None:
        view["history"] = cast("dict[str, Value]", history(sources, request))["history"]  # both in one reading
    steps: list[Value] = []
    for step_id in sources.index.all_steps_of(entry.id, HISTORY_MAX):
        step = sources.ledger.entry(step_id)
        if step is not None:
            steps.append(entry_view(sources.ledger, step))
    record = view.get("record")
    if isinstance(record, str) and sources.ledger.entry(bytes.fromhex(record)) is None:
        view["waits_for"] = record
    went = gone_view(sources.ledger, entry)
    return view | {"steps": steps} | ({} if went is None else {"gone": went})


def _document_view(sources: Sources, document: Document) -> dict[str, Value]:
    view = document_view(sources.ledger, document)
    back: list[Value] = []
    links = sources.index.links_to(document.record)
    marks = record_marks(sources.ledger, sources.index, [source for source, _ in links])
    for source, relation in links:
        back.append(
            {
                "relation": relation,
                "from": source.hex(),
                "short": short_id(sources.ledger, source),
                "marked": marks[source],
            }
        )
    return view | {"linked_from": back}


def record(sources: Sources, request: Request) -> Value:
    """What a step needs to know of the record it is on: the one at `prefix`, or the one that step is on.

    "live" gives, for each slot, the operations with current values. None: no id has that prefix.
    """
    entry = entry_at(sources, text_in(request, "prefix"))
    if entry is None:
        return None
    check_there(sources.ledger, entry)
    if entry.kind == "sealed":
        return {"sealed": entry.id.hex()}  # the caller may be able to open it
    if entry.kind not in ("record", "step"):
        raise UsageError(
            "{request} is of kind {kind}; steps are added to records", request=request["prefix"], kind=entry.kind
        )
    record = bytes.fromhex(str(entry_view(sources.ledger, entry).get("record") or entry.id.hex()))
    found = sources.index.document(sources.ledger, record)
    if found is None and sources.index.cursor() < sources.ledger.arrival():
        raise IndexBehindError(
            "the record {record} is not in the search index yet (hamkor status)", record=record.hex()[:12]
        )
    if found is None:
        raise UsageError("the record {record} is not here, disputed, or cannot be read", record=record.hex()[:12])
    creation, document = found
    live: dict[str, Value] = {
        slot: [op.hex() for op in document.live([slot])] for slot in document.slots if document.live([slot])
    }
    type_name = parse_record(creation.body or b"").type
    return validity(sources.ledger, sources.index, type_name, document, sources.clock()) | {
        "record": record,
        "type": type_name,
        "agency": document.agency,
        "marked": document_mark(document),
        "author": author_view(sources.ledger.authority, document.author),
        "to": [*names(document.fields().get("to"))],
        "named": entry.id.hex(),
        "live": live,
        "values": document.fields(),
        "conflicting": {
            name or "retracted": [[said.op.hex(), said.value] for said in values]
            for name, values in document.conflicts().items()
        },
        "proposals": {
            op.hex(): {
                "set": {
                    str(said.value[0])[len(FIELD) :]: said.value[1]
                    for said in changes
                    if isinstance(said.value, list) and str(said.value[0]).startswith(FIELD)
                },
                "agency": changes[0].agency,
            }
            for op, changes in document.proposals.items()
        },
    }


def history(sources: Sources, request: Request) -> Value:
    """Everything that happened to the record at `prefix`: who changed which field when, and its earlier value."""
    entry = entry_at(sources, text_in(request, "prefix"))
    if entry is None:
        return None
    check_there(sources.ledger, entry)
    if entry.kind == "sealed":
        return {"sealed": entry.id.hex()}
    if entry.kind != "record":
        raise UsageError(
            "{request} is of kind {kind}; only records have a history", request=request["prefix"], kind=entry.kind
        )
    ids = sources.index.all_steps_of(entry.id, HISTORY_MAX)
    steps = step_operations(sources.ledger, ids)
    rows = history_view(sources.ledger, operation(sources.ledger, entry), steps)
    state = sources.ledger.status(entry)
    if state != "ok" and isinstance(rows[0], dict):
        rows[0]["state"] = state
    counted = {step.id for step in steps}
    rows += [
        view | {"step": view["type"], "changes": [], "state": view["status"]}
        for step_id in ids
        if step_id not in counted
        and (left_out := sources.ledger.entry(step_id)) is not None
        and (view := entry_view(sources.ledger, left_out))
    ]
    first = marked_views(sources, [entry])[0]
    state_keys = ("id", "type", "author", "ended_ms", "retracted", "followed_by") if first["type"] == "alert" else ()
    return {
        "record": entry.id.hex(),
        "short": short_id(sources.ledger, entry.id),
        "history": rows,
        "marked": first["marked"],
        **{name: first[name] for name in state_keys if name in first},
    }


def erasure(sources: Sources, request: Request) -> Value:
    """The erasure facts of the entry whose id begins with `prefix`; None if there is none."""
    entry = entry_at(sources, str(request.get("prefix") or ""))
    return None if entry is None else erasure_view(sources.ledger, sources.index, entry, sources.me, request.get("key"))


def entry_at(sources: Sources, prefix: str) -> Entry | None:
    """The entry with this id prefix. Raises UsageError if several have it."""
    ids = sources.ledger.ids_with(prefix)
    if len(ids) > 1:
        candidates = ", ".join(known.hex()[: len(prefix) + 6] for known in ids)
        raise UsageError(
            "{prefix} is the beginning of several ids: {candidates}; give more digits",
            prefix=prefix,
            candidates=candidates,
        )
    return sources.ledger.entry(ids[0]) if ids else None


def marked_views(sources: Sources, entries: Iterable[Entry]) -> list[dict[str, Value]]:
    """`entry_view` of each, with the mark that its record has now; an alert with whether it still holds."""
    views = [entry_view(sources.ledger, entry) for entry in entries]
    told = [view for view in views if view["kind"] in ("record", "step")]
    first = {bytes(record_id_of(view)): _own_mark(view) for view in told if view["kind"] == "record"}
    marks = record_marks(sources.ledger, sources.index, [bytes(record_id_of(view)) for view in told], first)
    for view in told:
        view["marked"] = marks[bytes(record_id_of(view))]
        is_alert = (view["kind"], view["type"]) == ("record", "alert")
        for alert in sources.boards.documents([record_id_of(view)] if is_alert else []):
            view.update(validity(sources.ledger, sources.index, "alert", alert, sources.clock()))
    return views


def _own_mark(view: Mapping[str, Value]) -> str:
    """The mark that a record's own entry names."""
    fields = view["fields"]
    return handling_level(fields.get("handling")) if isinstance(fields, dict) else ""
