"""Masks marked records for a caller without a purpose: it sees that they exist, and no content.

Rows of answers say in "marked" what a record's handling names, empty where nothing does. A row that is hidden says
"masked": true. Which rows there are may not depend on what is hidden: searches and statistics leave marked records out,
and say how many there are (`node/requests/audit_log/marked_search.py`). Every request is in `table.py`.
"""

from collections.abc import Iterable, Mapping
from typing import Final

from node.api.table import row_of
from protocol.codec import Value
from protocol.ids import EntryId

_KEPT: Final = frozenset({  # what a row may say of a record whose content is hidden
    "id", "short", "kind", "type", "seq", "time_ms", "header_ms", "author", "agency", "status", "marked", "arrival",
    "record", "to", "for_us", "urgency", "units", "open", "due_ms", "late", "lead_unit", "meets", "acknowledged",
    "missing", "named", "sealed", "new", "mine", "ours", "review_ms", "due", "closed", "followed_by",
})  # fmt: skip
_KEPT_OF_FOLLOWER: Final = _KEPT | {"relation", "binding", "order_ms"}  # nobody may act on an alert that has ended
_LINKS: Final = ("linked_from", "followed_by", "follows")  # lists in a row that hold rows of other records


def content_rows(op: str, answer: Value) -> list[dict[str, Value]]:
    """The rows of an answer that say in "marked" whether they may be shown."""
    where = row_of(op).content
    if where is None:
        return []
    found = answer.get(where) if where and isinstance(answer, dict) else answer
    rows = found if isinstance(found, list) else [found]
    rows = [*rows, *(link for row in rows for name in _LINKS for link in _links(row, name))]
    return [row for row in rows if isinstance(row, dict) and "marked" in row]


def record_id_of(row: Mapping[str, Value]) -> EntryId:
    """The record that a row is of, or is a step on."""
    record = row.get("record") or row.get("id") or row["from"]
    return EntryId(record if isinstance(record, bytes) else bytes.fromhex(str(record)))


def entry_id_of(row: Mapping[str, Value]) -> bytes:
    """The entry that a row shows, or from which it is a link."""
    known = row.get("id") or row.get("record") or row["from"]
    return known if isinstance(known, bytes) else bytes.fromhex(str(known))


def take_counted(answer: Value) -> set[EntryId]:
    """Remove from an answer the list of the marked records that its figures count, and return it."""
    counted = answer.pop("counted", None) if isinstance(answer, dict) else None
    return {EntryId(one) for one in counted if isinstance(one, bytes)} if isinstance(counted, list) else set()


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
    """Blank a row's content. Its keys stay, so that programs still find them."""
    for name in ("follows", "remarks", "remarks_more", "ended_ms"):  # that they are there would tell something
        row.pop(name, None)
    row["retracted"] = None
    live = row.get("live")  # by slot; the slots' names reveal content
    if isinstance(live, dict):
        from ledger.records.document import RETRACTED, REVIEWED  # not above: every command that reads loads this file

        row["live"] = {slot: ops for slot, ops in live.items() if slot in (RETRACTED, REVIEWED)}
    kept = _KEPT_OF_FOLLOWER if "binding" in row else _KEPT
    for name, value in row.items():
        if name == "live":
            continue
        if name not in kept or (name == "kind" and value not in ("record", "step")):  # else it is a field's
            row[name] = _nothing(value)
    row["masked"] = True


def drop_links(answer: Value) -> None:
    """Remove the links from masked records to the shown one: they are content, unless they end an alert."""
    for name in ("linked_from", "follows"):
        if isinstance(answer, dict) and _links(answer, name):
            answer[name] = [link for link in _links(answer, name) if not link.get("masked")]
            if not answer[name] and name != "linked_from":  # which is always there
                del answer[name]


def _links(row: Value, name: str) -> list[dict[str, Value]]:
    links = row.get(name) if isinstance(row, dict) else None
    return [link for link in links if isinstance(link, dict)] if isinstance(links, list) else []


def _nothing(value: Value) -> Value:
    if isinstance(value, str):
        return ""
    if isinstance(value, list):
        return []
    return {} if isinstance(value, dict) else None
