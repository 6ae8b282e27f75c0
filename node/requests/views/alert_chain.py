"""Which later alerts cancel or replace an alert, and whether any record still holds (SPEC.md 11.2).

Every row about a record gets `validity`, so that no screen can show an alert without its cancellation:

    "ended_ms"      it expired then
    "retracted"     why it was taken back
    "followed_by"   later alerts about it, the last word first; "binding": by the agency that raised it
    "follows"       the alerts that it cancels or replaces

The last two list rows of other records. Without a purpose, a marked row of "followed_by" loses its text, and a marked
row of "follows" is dropped (`node/api/masking.py`).
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Final

from ledger.entries.ledger import Ledger
from ledger.records.document import LINK, Document
from ledger.records.field_values import message_of, names, time_ms
from ledger.records.handling import document_mark
from ledger.records.view import author_view, short_id
from ledger.search.index import Index
from protocol.codec import Value
from protocol.schema import ends

_RELATIONS: Final = {"cancel": "cancels", "update": "updates"}  # an alert's kind -> its link to the earlier one
_CHAIN_MAX: Final = 256  # alerts that are followed from one
_LISTED_MAX: Final = 8


def validity(ledger: Ledger, index: Index, type_name: str, document: Document, now_ms: int) -> dict[str, Value]:
    """The keys above that apply to a record; none while it simply holds."""
    state = ended(type_name, document.fields(), now_ms)
    if document.retracted is not None:
        state["retracted"] = document.retracted
    if type_name != "alert":
        return state
    later = followers(ledger, index, document.record, document.agency)
    for first in _ancestors(ledger, index, document) if document.fields().get("kind") == "update" else ():
        later += [  # whoever cancels by the id of the first alert means its updates, too
            row
            for row in followers(ledger, index, first, document.agency)
            if row["relation"] == "cancels" and row["time_ms"] >= document.time_ms
        ]
    if later:
        state["followed_by"] = last_word_first(later)
    if earlier := list(_alerts(ledger, index, earlier_alerts(document))):
        state["follows"] = [_row(ledger, one) for one in earlier]
    return state


def ended(type_name: str, fields: Mapping[str, Value], now_ms: int) -> dict[str, Value]:
    """Since when an alert or a piece of intelligence holds no more, under "ended_ms"; nothing while it does."""
    end_ms = time_ms(ends(type_name, fields))
    return {"ended_ms": end_ms} if end_ms is not None and end_ms <= now_ms else {}


def followers(ledger: Ledger, index: Index, record: bytes, agency: str) -> list[dict[str, Any]]:
    """The alerts that cancel or replace one of `agency`, directly or through its updates."""
    rows: dict[bytes, dict[str, Any]] = {}
    chain = [(record, 0)]
    for current, since_ms in chain:
        sources = [source for source, relation in index.links_to(current) if relation in _RELATIONS.values()]
        for later in _alerts(ledger, index, sources):
            is_new = later.record != record and later.record not in rows
            if not is_new or later.retracted is not None or current not in earlier_alerts(later):
                continue
            order_ms = max(later.time_ms, since_ms + 1)  # it is after what it names, whatever its writer's clock said
            row = rows[later.record] = _row(ledger, later) | {"binding": later.agency == agency, "order_ms": order_ms}
            if row["binding"] and len(chain) < _CHAIN_MAX:
                chain.append((later.record, order_ms))
    return list(rows.values())


def last_word_first(rows: Iterable[Mapping[str, Any]]) -> list[Value]:
    """The latest followers, binding ones first."""
    ordered = sorted(
        {row["id"]: dict(row) for row in rows}.values(),
        key=lambda row: (not row["binding"], -row["order_ms"], row["id"]),
    )
    return [*ordered[:_LISTED_MAX]]


def earlier_alerts(alert: Document) -> list[bytes]:
    """The ids that an alert cancels or replaces. Links that other agencies added to it do not count."""
    relation = _RELATIONS.get(str(alert.fields().get("kind")))
    return [
        bytes.fromhex(name.rpartition(":")[2])
        for name, values in alert.members(LINK).items()
        if name.rpartition(":")[0] == relation and any(value.agency == alert.agency for value in values)
    ][:_LISTED_MAX]


def _ancestors(ledger: Ledger, index: Index, alert: Document) -> list[bytes]:
    """The first alerts of the chains that lead to this one."""
    chain, seen, firsts = [alert], {bytes(alert.record)}, []
    for current in chain:
        ids = [] if len(seen) > _CHAIN_MAX else earlier_alerts(current)
        earlier = [one for one in _alerts(ledger, index, ids) if one.record not in seen]
        seen.update(ids)
        chain += earlier
        if not earlier and current is not alert:
            firsts.append(bytes(current.record))
    return firsts


def _alerts(ledger: Ledger, index: Index, ids: Iterable[bytes]) -> Iterator[Document]:
    return (document for name, _entry, document in list(index.documents(ledger, ids)) if name == "alert")


def _row(ledger: Ledger, alert: Document) -> dict[str, Any]:
    fields = alert.fields()
    return {
        "id": alert.record.hex(),
        "short": short_id(ledger, alert.record),
        "time_ms": alert.time_ms,
        "author": author_view(ledger.authority, alert.author),
        "marked": document_mark(alert),
        "to": names(fields.get("to")),
        "relation": _RELATIONS.get(str(fields.get("kind")), ""),
        "text": message_of("alert", fields),
    }
