"""Answers who knew about a plate, phone, name or record, and since when."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Final

from ledger.search.query import parse_query
from node.api.calls.checkpoints import ReceiptsRequest
from node.api.calls.inquiries import KnowledgeAnswer, KnowledgeEvent, KnowledgeRequest
from node.api.calls.readings import LoggedReading, ReadingRow
from node.api.calls.rows import Author, EntryView
from node.requests.handlers.consultations import find_record, logged_reading, pending_readings
from node.requests.handlers.record import marked_views
from node.requests.views.periods import period_ms
from node.requests.views.rows import entry_row, writer_row
from node.requests.views.sources import Sources
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX

_Match = tuple[EntryView, bool]  # a record, and whether it only has a similar spelling
_WHAT_STEPS_SHOW: Final = {"receipt": "received", "read": "read", "ack": "acknowledged"}  # any other: "wrote"


def knowledge(sources: Sources, request: KnowledgeRequest) -> KnowledgeAnswer | None:
    """Return the records, and a page of their events. The total counts the events of all records."""
    since_ms, until_ms = period_ms(request.since, request.until, sources.clock())
    answer: KnowledgeAnswer = {
        "records": [], "events": [], "total": 0, "cursor": 0, "marked_left_out": 0, "closed": 0, "similar": 0,
    }  # fmt: skip
    matches = _find_linking(sources, request, answer) if request.record else _find_naming(sources, request, answer)
    if matches is None:
        return None
    events = [event for view, _ in matches for event in _list_events(sources, view)]
    events += _list_readings(sources, {EntryId(bytes.fromhex(view["id"])): view["short"] for view, _ in matches})
    events = [event for event in events if since_ms <= event["time_ms"] < until_ms]
    events.sort(key=lambda event: (event["time_ms"], event["how"] != "record", event["entry"] or "", event["records"]))
    answer["records"] = [
        {
            "id": view["id"],
            "short": view["short"],
            "type": view["type"],
            "status": view["status"],
            "marked": view["marked"],
            "similar": is_similar,
        }
        for view, is_similar in sorted(matches, key=lambda match: (match[0]["time_ms"], match[0]["id"]))
    ]
    answer["events"], answer["total"] = events[request.cursor : request.cursor + request.limit], len(events)
    answer["cursor"] = request.cursor + len(answer["events"])
    return answer


def _find_naming(sources: Sources, request: KnowledgeRequest, answer: KnowledgeAnswer) -> list[_Match]:
    """Return the records that match the request's words, and note in `answer` what was not searched."""
    query = replace(
        parse_query(request.words or "", sources.clock()), marked=bool(request.why), is_name=request.is_name
    )
    hits = sources.searched.find(query, sources.ledger.arrival() + 1, None, -1) if query.asks_content else []
    similar_ids = {hit.id.hex() for hit in hits if hit.alike}
    answer["similar"] = 0 if request.is_name else len(similar_ids)  # a name has many spellings, a number only one
    answer["closed"] = sources.reviews.closed()
    answer["marked_left_out"], answer["searched"] = (
        sources.searched.left_out(query),
        sources.searched.looked_into(query),
    )
    entries = sources.ledger.entries_of(hit.id for hit in hits if request.is_name or not hit.alike)
    return [(view, view["id"] in similar_ids) for view in marked_views(sources, entries)]


def _find_linking(sources: Sources, request: KnowledgeRequest, answer: KnowledgeAnswer) -> list[_Match] | None:
    """Return the request's record and those that link to it. A marked record's links are part of its content."""
    record = find_record(sources, request.record or "")
    if record is None:
        return None
    linking = dict.fromkeys(source for source, _relation in sources.index.links_to(record))
    views = marked_views(sources, sources.ledger.entries_of({record: None} | linking))
    if request.why:
        answer["searched"] = sources.index.marked()
    else:  # all but the record itself, since a smaller number would say which of them link to it
        is_marked = any(view["marked"] and view["id"] == record.hex() and view["status"] == "ok" for view in views)
        answer["marked_left_out"] = max(0, sources.index.marked() - is_marked)
    return [(view, False) for view in views if request.why or not view["marked"] or view["id"] == record.hex()]


def _list_events(sources: Sources, record: EntryView) -> Iterator[KnowledgeEvent]:
    """Yield who wrote a record and its steps, and when each other node first said that it had the record."""

    def make_event(what: str, who: Author, time_ms: int, how: str, entry: str, status: str) -> KnowledgeEvent:
        records = [record["short"]]
        return {
            "time_ms": time_ms,
            "what": what,
            "records": records,
            "who": who,
            "how": how,
            "entry": entry,
            "status": status,
        }

    steps = sources.ledger.entries_of(sources.index.all_steps_of(bytes.fromhex(record["id"]), SEQ_MAX))
    receipts: list[KnowledgeEvent] = []
    for view in (record, *(entry_row(sources.ledger, step) for step in steps)):
        how = "record" if view["kind"] == "record" else view["type"] or "step"
        what = _WHAT_STEPS_SHOW.get(how, "wrote")
        event = make_event(what, view["author"], view["time_ms"], how, view["id"], view["status"])
        if what == "received":
            receipts.append(event)
        else:
            yield event
    for row in sources.checkpoints.list_receipts(ReceiptsRequest(prefix=record["id"])) or ():
        for node in row["nodes"]:
            if (checkpoint := node["checkpoint"]) is not None:
                who = writer_row(sources.ledger, bytes.fromhex(node["key"]), bytes.fromhex(checkpoint["id"]))
                receipts.append(
                    make_event("received", who, checkpoint["time_ms"], "checkpoint", checkpoint["id"], "ok")
                )
    latest_first = sorted(receipts, key=lambda event: (event["time_ms"], event["entry"]), reverse=True)
    yield from {event["who"]["key"]: event for event in latest_first if event["who"] is not None}.values()


def _list_readings(sources: Sources, short_ids: Mapping[EntryId, str]) -> Iterator[KnowledgeEvent]:
    """Yield each logged reading of any of these records once."""
    ids = {id_ for record in short_ids for id_ in sources.index.consultations(record, None, "", 0, SEQ_MAX, SEQ_MAX)}

    def make_event(reading: LoggedReading | ReadingRow, entry: str | None, status: str) -> KnowledgeEvent:
        reading["records"] = [row for row in reading["records"] if bytes.fromhex(row["id"]) in short_ids]
        return {
            "time_ms": reading["time_ms"],
            "what": "read",
            "records": [row["short"] for row in reading["records"]],
            "who": reading["officer"],
            "how": "consultation",
            "entry": entry,
            "status": status,
            "reading": reading,
        }

    for entry in sources.ledger.entries_of(sorted(ids)):
        if (logged := logged_reading(sources, entry)) is not None:
            yield make_event(logged, logged["id"], logged["status"])
    for pending in pending_readings(sources, lambda note: not short_ids.keys().isdisjoint(note.read.records)):
        yield make_event(pending, None, "pending")
