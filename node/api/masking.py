"""Masks marked records for a caller without a purpose, who then sees that they exist but not their content.

In a row of an answer, "marked" is the record's handling mark, or "" if it has none. A masked row also has "masked":
true. Which rows an answer has must not depend on hidden content, so searches and statistics leave marked records out
and say how many there are (`node/requests/readings/marked_search.py`). `table.py` says where each answer has its rows.
"""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Final, cast

from node.api.table import spec_of
from protocol.codec import Value
from protocol.ids import EntryId
lazy from ledger.records.document import RETRACTED, REVIEWED
lazy from node.api.row_state import update_state

if TYPE_CHECKING:
    from node.api.calls.states import StateRow

_PUBLIC_KEYS: Final = frozenset({  # what a row may say of a record whose content is hidden
    "id", "short", "kind", "type", "seq", "time_ms", "header_ms", "author", "agency", "status", "marked", "arrival",
    "record", "to", "for_us", "urgency", "units", "open", "due_ms", "late", "lead_unit", "meets", "acknowledged",
    "missing", "named", "sealed", "new", "mine", "ours", "review_ms", "due", "closed", "followed_by",
    "amendments", "change", "owed", "end", "saw", "step", "meets_total", "closes_ms", "retractions", "uncounted",
    "first_alert", "lapsed_ms", "crossed",
    "handover", "to_name", "acknowledgers", "overdue",
})  # fmt: skip
_PUBLIC_KEYS_OF_FOLLOWER: Final = _PUBLIC_KEYS | {
    "relation",
    "binding",
    "order_ms",
    "updates_left_out",
}  # nobody may act on an alert that has ended
_REVEALING_KEYS: Final = (
    "follows",
    "remarks",
    "remarks_more",
    "ended_ms",
    "until_ms",
    "counted_as",
    "results",
    "only_in",
    "changed",
    "rivals",
    "statement",
    "stops",
    "unattended",
)  # by being there
_LINK_KEYS: Final = ("linked_from", "followed_by", "follows")  # lists in a row that hold rows of other records


def content_rows(op: str, answer: Value) -> list[dict[str, Value]]:
    """Return the rows of an answer that have a "marked" key, including the rows of linked records inside them."""
    rows_key = spec_of(op).content
    if rows_key is None:
        return []
    content = answer.get(rows_key) if rows_key and isinstance(answer, dict) else answer
    rows = content if isinstance(content, list) else [content]
    rows = [*rows, *(link for row in rows for name in _LINK_KEYS for link in _get_links(row, name))]
    return [row for row in rows if isinstance(row, dict) and "marked" in row]


def record_id_of(row: Mapping[str, Value]) -> EntryId:
    """Return the id of the record that a row shows, or that its step is on."""
    record = row.get("record") or row.get("id") or row.get("alert") or row["from"]
    return EntryId(record if isinstance(record, bytes) else bytes.fromhex(str(record)))


def entry_id_of(row: Mapping[str, Value]) -> bytes:
    """Return the id of the entry that a row shows. For a link, that is the record from which it comes."""
    entry_id = row.get("id") or row.get("record") or row["from"]
    return entry_id if isinstance(entry_id, bytes) else bytes.fromhex(str(entry_id))


def pop_counted_records(answer: Value) -> set[EntryId]:
    """Remove "counted" from an answer and return it: the ids of the marked records that its statistics include."""
    counted = answer.pop("counted", None) if isinstance(answer, dict) else None
    return {EntryId(record) for record in counted if isinstance(record, bytes)} if isinstance(counted, list) else set()


def hide_or_collect(request: Mapping[str, Value], rows: Iterable[dict[str, Value]]) -> set[EntryId]:
    """Hide the marked ones among `rows` unless the request states a purpose; return the marked records still shown.

    The caller must log the reading of the returned records, durably, before anybody sees the rows.
    """
    marked_rows = [row for row in rows if row["marked"]]
    if request.get("why"):
        return {record_id_of(row) for row in marked_rows}
    for row in marked_rows:
        hide(row)
    return set()


def hide(row: dict[str, Value]) -> None:
    """Blank a row's content in place. Its keys stay, so that programs still find them."""
    for name in _REVEALING_KEYS:
        row.pop(name, None)
    row["retracted"] = None
    live = row.get("live")  # by slot; the slots' names reveal content
    if isinstance(live, dict):
        row["live"] = {slot: ops for slot, ops in live.items() if slot in (RETRACTED, REVIEWED)}
    if isinstance(step := row.get("step"), dict):  # the type and the author of a step are no secret
        row["step"] = step | {"file": {}, "is_withdrawn": False}
    public_keys = _PUBLIC_KEYS_OF_FOLLOWER if "binding" in row else _PUBLIC_KEYS
    for name, field in row.items():
        if name == "live" or (name in ("state", "cause") and "cause" in row):  # the last two are computed below
            continue
        is_content_kind = name == "kind" and field not in ("record", "step")  # a field that is also named "kind"
        if name not in public_keys or is_content_kind:
            row[name] = _blank(field)
    row["masked"] = True
    if "cause" in row:
        update_state(cast("StateRow", row))


def drop_links(answer: Value) -> None:
    """Remove from a row the links that come from masked records, because a link is content too.

    The links in "followed_by" stay: everybody must know that an alert has ended.
    """
    for name in ("linked_from", "follows"):
        if isinstance(answer, dict) and _get_links(answer, name):
            answer[name] = [link for link in _get_links(answer, name) if not link.get("masked")]
            if not answer[name] and name != "linked_from":  # that key is always present
                del answer[name]


def _get_links(row: Value, name: str) -> list[dict[str, Value]]:
    links = row.get(name) if isinstance(row, dict) else None
    return [link for link in links if isinstance(link, dict)] if isinstance(links, list) else []


def _blank(field: Value) -> Value:
    """Return the empty value of the same type, or None for a type that has none."""
    if isinstance(field, str):
        return ""
    if isinstance(field, list):
        return []
    return {} if isinstance(field, dict) else None
