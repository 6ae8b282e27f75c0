"""Requests that search or list records."""

import re
from collections.abc import Iterable
from dataclasses import replace
from functools import partial
from typing import Final

from keys.errors import DamagedError, UsageError
from ledger.records.view import document_view, entry_view, short_id, summary
from ledger.search.best_fit import best_fits
from ledger.search.index import Hit, Imported
from ledger.search.marked_records import record_marks
from ledger.search.operations import step_operations
from ledger.search.query import Query, parse_query, wanted_authors
from node.api.arguments import COUNTED_MAX, LIMIT_MAX, Request, ids_in, limit_in, text_in
from node.requests.handlers.record import marked_views
from node.requests.views.alert_chain import earlier_alerts, followers, validity
from node.requests.views.news import News
from node.requests.views.same_event import same_view
from node.requests.views.sources import Sources
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX

_WORDED: Final = frozenset({"reply", "refuse", "delay", "comment", "ack"})
_REMARKS_MAX: Final = 3
_RECORD_ID: Final = re.compile("[0-9a-f]{64}")


def find(sources: Sources, request: Request) -> Value:
    """Records that fit the query `words`, newest first, at most `limit`; with `after`, only what came later.

    total: also say how many fit, up to COUNTED_MAX. partly: fill the list with records that fit some of the words;
    their rows have those words in "fits", their weight in "fit", and "weak" (`ledger/search/best_fit.py`).
    """
    text_in(request, "words")
    query, authors = _query(sources, request)
    after = request.get("after")
    cursor = sources.index.cursor()  # read first: an entry arriving meanwhile is repeated, not missed
    since = after if type(after) is int and -1 <= after <= SEQ_MAX else -1
    hits = sources.searched.find(query, limit_in(request, 50), authors, since)
    total: dict[str, Value] = {"total": len(hits)} if request.get("total") is True else {}
    if total and len(hits) == limit_in(request, 50):
        total["total"] = len(sources.searched.find(query, COUNTED_MAX, authors, since))
    if since >= 0:
        hits += _ended_alerts(sources, query, authors, since, {hit.id for hit in hits})
    partly: dict[EntryId, dict[str, Value]] = {}
    if request.get("partly") is True and (room := limit_in(request, 50) - len(hits)) > 0:
        search = partial(sources.searched.find, authors=authors, after=since)
        for fit in best_fits(text_in(request, "words"), query, hits, room, search):
            hits.append(fit.hit)
            partly[fit.hit.id] = {"fits": [*fit.words], "fit": fit.weight, "weak": fit.weak}
    rows: list[Value] = []
    unreadable = 0
    for hit in hits:
        try:
            view = _hit_view(sources, hit, links=request.get("links") is True)
        except DamagedError:
            unreadable += 1
        else:
            rows += [] if view is None else [view | partly.get(hit.id, {})]
    return {
        "format": 1,
        "hits": rows,
        "not_heard": sources.absent(),
        "cursor": cursor,
        "unreadable": unreadable,
        "sealed": cursor < sources.ledger.arrival() or bool(sources.index.sealed(0, 1)),  # there may be some
        "marked_left_out": sources.searched.left_out(query),
        "searched": sources.searched.looked_into(query),
        "closed": sources.reviews.closed(),
        **total,
    }


def _ended_alerts(
    sources: Sources, query: Query, authors: frozenset[bytes] | None, after: int, shown: set[EntryId]
) -> list[Hit]:
    """Alerts that fit and were cancelled or replaced after that arrival: a cancellation need not repeat the plate."""
    if query.types and not "alert".startswith(tuple(query.types)):
        return []
    new = [one.record for one in sources.index.listed("alert", after=after) if one.record not in shown]
    later = {alert.record for alert in sources.boards.documents(new) if earlier_alerts(alert)}
    hits = sources.searched.find(replace(query, types=("alert",)), LIMIT_MAX, authors, -1) if later else []
    ended = {
        alert.record
        for alert in sources.boards.documents([hit.id for hit in hits if hit.id not in shown])
        for row in followers(sources.ledger, sources.index, alert.record, alert.agency)
        if bytes.fromhex(row["id"]) in later
    }
    return [replace(hit, matched=()) for hit in hits if hit.id in ended]


def _query(sources: Sources, request: Request) -> tuple[Query, frozenset[bytes] | None]:
    words = request.get("words")
    query = parse_query(words if isinstance(words, str) else "", sources.clock())
    query = query if request.get("why") else replace(query, marked=False)
    return query, wanted_authors(query, sources.ledger.authority)


def _hit_view(sources: Sources, hit: Hit, *, links: bool = False) -> dict[str, Value] | None:
    found = sources.index.document(sources.ledger, hit.id)
    entry = sources.ledger.entry(hit.id) if found is None else found[0]
    if entry is None:
        return None
    matched: list[Value] = [step.hex() for step in hit.matched]
    view = entry_view(sources.ledger, entry) if found is not None else marked_views(sources, [entry])[0]
    view |= {"arrival": hit.arrival, "matched": matched}
    if hit.alike:
        view["alike"] = True
    if found is not None:
        document = document_view(sources.ledger, found[1])
        kept = ("fields", "conflicts", "tags", "retracted", "summary", "marked", *(["links"] if links else []))
        view |= {name: document[name] for name in kept} | {"proposals": len(found[1].proposals)}
        view |= validity(sources.ledger, sources.index, str(view["type"]), found[1], sources.clock())
        view |= _remarks(sources, sources.index.steps_of(hit.id) if view["type"] in ("rfi", "alert") else hit.matched)
    else:
        fields = view["fields"]
        view["summary"] = summary(fields) if isinstance(fields, dict) else ""
    return view


def _remarks(sources: Sources, steps: Iterable[EntryId]) -> dict[str, Value]:
    """The latest answers and comments among some steps, and how many more there are."""
    worded = [op for op in step_operations(sources.ledger, steps) if op.step in _WORDED and op.fields]
    latest = [sources.ledger.entry(op.id) for op in sorted(worded, key=lambda op: op.time_ms)[-_REMARKS_MAX:]]
    views: list[Value] = [entry_view(sources.ledger, entry) for entry in latest if entry is not None]
    return {"remarks": views, "remarks_more": len(worded) - len(views)} if views else {}


def stats(sources: Sources, request: Request) -> Value:
    """Seizures that fit `words`, counted `by` substance, region, month or agency; joint ones once."""
    by = str(request.get("by"))
    if by not in ("substance", "region", "month", "agency"):
        raise UsageError("statistics are by substance, region, month or agency")
    query, authors = _query(sources, request)
    twins = request.get("twins") is True  # also name the pairs that only look alike
    return {**sources.searched.stats(query, by, authors, twins=twins), "not_heard": sources.absent()}


def conflicts(sources: Sources, _: Request) -> Value:
    """Every record with fields that have several values, or with proposals that nobody has answered."""
    rows: list[Value] = []
    unsettled, prefix = sources.index.listed(unsettled=True, limit=SEQ_MAX), str(_.get("prefix") or "")
    for listed in [one for one in unsettled if one.record.hex().startswith(prefix)][:LIMIT_MAX]:
        found = sources.index.document(sources.ledger, listed.record)
        if found is not None:
            view = document_view(sources.ledger, found[1])
            rows.append(
                {
                    "id": listed.record.hex(),
                    "short": short_id(sources.ledger, listed.record),
                    "type": listed.type,
                    "agency": found[1].agency,
                    "summary": view["summary"],
                    "conflicts": view["conflicts"],
                    "proposals": view["proposals"],
                    "marked": view["marked"],
                }
            )
    return rows


def imported(sources: Sources, request: Request) -> Value:
    """Which of these import `ids` records here have already; with `file`, the records that came from that file.

    `agency`: only its own records. Of marked ones only for a purpose. An id of 64 digits is a record's own.
    """
    agency, file = request.get("agency"), request.get("file")
    ids = request.get("ids")
    known = [item for item in ids if isinstance(item, str)] if isinstance(ids, list) else []
    whole = [item for item in known if _RECORD_ID.fullmatch(item)]
    found: dict[str, list[Imported]] = sources.index.imported_as(set(known) - set(whole))
    if isinstance(file, str):
        found = {one.record.hex(): [one] for one in sources.index.naming(file) if _is_from(sources, one.record, file)}
    if agency:
        found = {
            item: [one for one in rows if _agency_of(sources, one.record) == agency] for item, rows in found.items()
        }
    marked = [one.record for rows in found.values() for one in rows if one.marked]
    if marked and request.get("why"):
        sources.disclosure.note({**request, "sign": False}, None, sources.disclosure.notes(request, marked))
        marked = []
    here = [item for item, rows in found.items() if any(one.record not in marked for one in rows)]
    return [*here, *(item for item in whole if sources.ledger.entry(EntryId(bytes.fromhex(item))) is not None)]


def imported_by_0_1(sources: Sources, _request: Request) -> Value:
    """Whether version 0.1 may have imported any record here."""
    return sources.index.has_imports_of_0_1()


def _agency_of(sources: Sources, record: EntryId) -> str:
    entry = sources.ledger.entry(record)
    standing = sources.ledger.authority.of(entry.key) if entry is not None else None
    return standing.agency if standing is not None else ""


def _is_from(sources: Sources, record: EntryId, file: str) -> bool:
    found = sources.index.document(sources.ledger, record)
    return found is not None and found[1].fields().get("import_file") == file


def marks(sources: Sources, request: Request) -> Value:
    """The marks of `records`, in their order; empty where there is none."""
    ids = ids_in(request, "records")
    marks = record_marks(sources.ledger, sources.index, ids)
    return [marks[known] for known in ids]


def news(sources: Sources, request: Request) -> Value:
    """Records that arrived or changed lately."""
    return News(sources.ledger, sources.index, sources.me).news(request, sources.clock())


def same(sources: Sources, request: Request) -> Value:
    """Which seizures are reports of one event."""
    return same_view(sources.ledger, sources.index, request)
