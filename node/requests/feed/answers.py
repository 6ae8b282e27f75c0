"""Builds the answers to "changes" and "wanted", and logs or hides the marked records in them."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from typing import Final, cast

from keys.errors import IndexBehindError, UsageError
from ledger.records.causes import Status
from ledger.search.marked_records import late_marks
from node.api.arguments import Request
from node.api.calls.changes import ChangedRecord, ChangesRequest, Page, Unchanged, Wanted, WantedRequest
from node.api.calls.states import StateRow
from node.api.feed_cursor import is_same_place
from node.api.request import as_value, purpose_of
from node.api.table import spec_of
from node.requests.alerts.kept_list import ListedAlert
from node.requests.backend import Backend
from node.requests.feed.reader import FeedReader, follow_wanted_list
from protocol.codec import Value
from protocol.schema import type_names


async def answer_changes(node: Backend, raw_request: Request) -> Value:
    """Return a `Page`, or the statement that its reader must sign first."""
    request = ChangesRequest.parse(raw_request)
    if unknown_types := set(request.types) - set(type_names()):
        raise UsageError(
            "there is no type {name}; the types are: {type_names}",
            name=repr(min(unknown_types)[:24]),
            type_names=", ".join(type_names()),
        )
    reader = FeedReader(node, purpose_of(raw_request), request.types, limit=request.limit)
    page, rows = await reader.read_page(request.since)
    has_more = page.is_full or node.desk.index.cursor() < node.desk.ledger.arrival()
    is_stuck = has_more and not rows and is_same_place(page.cursor, request.since)
    if is_stuck and (trouble := node.index_trouble()):
        raise IndexBehindError(trouble)  # asking for more would not help
    node.desk.disclosure.mask(raw_request, rows)
    answer: Page = {
        "rows": [change_of(row) for row in rows],
        "cursor": page.cursor,
        "reset": page.is_reset,
        "more": has_more,
        "not_heard": node.desk.absent(),
    }
    return node.desk.disclosure.log(raw_request, as_value(answer))


async def answer_wanted(node: Backend, raw_request: Request) -> Value:
    """Return `Wanted`, or the statement that its reader must sign first; or `Unchanged`, which is no reading."""
    request = WantedRequest.parse(raw_request)
    reader = FeedReader(node, purpose_of(raw_request), ("alert",), unexpired=True)
    if request.since:
        changed = await reader.list_ids(request.since)
        if not changed.ids and not changed.is_reset:
            unchanged: Unchanged = {"unchanged": True, "cursor": changed.cursor, "not_heard": node.desk.absent()}
            return as_value(unchanged)
        await node.catch_up(spec_of(request.op))  # a rebuild may have begun, and no alert must be missing
    alerts: dict[bytes, ListedAlert] = {}
    kept: dict[bytes, ListedAlert] = {}

    async def select_unkept(ids: Sequence[bytes]) -> list[bytes]:
        """Return the alerts that must be read, because they are marked or an exercise logs who is shown them."""
        kept.clear()
        if not node.desk.ledger.charter.exercise:
            await follow_wanted_list(node)
            listed, marks = node.desk.wanted_list.alerts, late_marks(node.desk.ledger, node.desk.index, ids)
            kept.update(
                (id_, listed[id_]) for id_ in ids if id_ in listed and not (listed[id_].is_marked or id_ in marks)
            )
        return [id_ for id_ in ids if id_ not in kept]

    reader, cursor = replace(reader, select_to_read=select_unkept), ""
    while True:
        page, rows = await reader.read_page(cursor)
        if page.is_reset:
            alerts.clear()
        node.desk.disclosure.mask(raw_request, rows)
        kept |= {bytes.fromhex(row["id"]): ListedAlert.of(row) for row in rows}
        alerts |= {id_: kept[id_] for id_ in page.ids if id_ in kept}
        cursor = page.cursor
        if not page.is_full:
            break
    answer: Wanted = {
        "targets": [target for alert in alerts.values() for target in alert.targets],
        "marked_left_out": sum(alert.is_left_out for alert in alerts.values()),
        "closed": sum(alert.is_lapsed for alert in alerts.values()),
        "sealed_unread": page.sealed_unread,
        "cursor": cursor,
        "not_heard": node.desk.absent(),
    }
    # That a marked alert adds nothing to the list says something about it too, so the list is logged even then.
    marked = [alert for alert in alerts.values() if alert.is_marked]
    searched = {"searched": sum(not alert.is_sealed for alert in marked), "searched_sealed": len(marked)}
    return node.desk.disclosure.log(raw_request, as_value({**answer, **searched}))


def change_of(row: StateRow) -> ChangedRecord:
    """Return the feed's row for a record's state."""
    if row["state"] == "gone":
        return {"id": row["id"], "status": "gone", "cause": row["cause"]}
    change: ChangedRecord = {
        "id": row["id"],
        "status": cast("Status", row["state"]) if row["state"] else "masked",
        "cause": row["cause"],
        "type": row["type"],
        "author": row["author"],
        "time_ms": row["time_ms"],
        "fields": row["fields"],
        "conflicts": row["conflicts"],
        "tags": row["tags"],
        "links": row["links"],
        "retracted": row["retracted"],
        "marked": row["marked"],
        "masked": bool(row.get("masked")),
        "sealed": bool(row.get("sealed")),
    }
    if "until_ms" in row:
        change["until_ms"] = row["until_ms"]
    if "counted_as" in row:
        change["counted_as"] = row["counted_as"]
    if "results" in row:
        change["results"] = row["results"]
    return change


ANSWERS: Final[dict[str, Callable[[Backend, Request], Awaitable[Value]]]] = {
    ChangesRequest.op: answer_changes,
    WantedRequest.op: answer_wanted,
}
