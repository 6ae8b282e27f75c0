"""Joins the answer about plain records with the answer about sealed ones that were opened (`index.py`).

    asked = question(request, plain)                     # what to ask of those that were opened; None: nothing
    answer = joined(request, plain, {"answer": opened.answer(asked), "unread": 3})

A node joins the entries sealed for it; an officer's program joins those that only the officer's key opens. Rows that
were sealed say "sealed": true; "sealed_unread" says how many sealed entries are here that nobody here can read.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from decimal import Decimal
from heapq import merge
from typing import Any, Final, cast

from ledger.records.workflow import area
from node.api.masking import content_rows
from node.requests.views.alert_chain import last_word_first
from node.requests.views.boards import note_meeting
from protocol.codec import Value
from protocol.ids import EntryId

_Row = dict[str, Any]
_Map = Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class Join:
    """How sealed records join one kind of answer. `_JOINS` at the end of this file has one for each request.

    merge: (request, plain answer, what the reader of sealed entries gave) -> the answer of both.
    ask: (request, plain answer) -> the question for that reader, or None. By default the request itself.
    """

    merge: Callable[[_Map, Value, _Map], Value]
    ask: Callable[[_Map, _Map], _Row | None] = lambda request, _: dict(request)


def question(request: Mapping[str, Value], plain: Value) -> dict[str, Value] | None:
    """The question for the opened entries, given the plain answer; None if they add nothing to this request."""
    join = _join_of(request)
    asked = join.ask(request, _map(plain)) if join else None
    alerts = {one: row["author"]["agency"] for row in _alerts(request, plain) for one in _chain(row)} if asked else {}
    return {**asked, "alerts": alerts} if asked and alerts else asked


def sealed_subject(asked: Mapping[str, Value]) -> EntryId | None:
    """The one sealed entry that a `question` is about; None if it may need any. A list may be narrowed by a prefix."""
    return EntryId(bytes.fromhex(str(asked["prefix"]))) if asked["op"] in ("show", "history") else None


def joined(request: Mapping[str, Value], plain: Value, read: Mapping[str, Value]) -> Value:
    """The answer to a request, of both. read: what `SealedReader.answer` gave for `question`."""
    join = _join_of(request)
    followers = _map(_map(read.get("answer")).get("followers"))
    for row in _alerts(request, plain) if followers else ():  # a sealed alert may cancel a plain one
        if sealed := [later for one in _chain(row) for later in _flag_sealed(followers.get(one))]:
            row["followed_by"] = last_word_first(cast("Any", [*row.get("followed_by", ()), *sealed]))
    return join.merge(request, plain, read) if join else plain


def _alerts(request: _Map, answer: Value) -> list[_Row]:
    rows = content_rows(str(request.get("op")), answer)
    return [row for row in rows if row.get("type") == "alert" and "author" in row]


def _chain(alert: _Row) -> list[str]:
    """The ids of an alert and of its updates."""
    later = [one["id"] for one in alert.get("followed_by", ()) if one["binding"]]
    return [alert["id"], *later]


def _join_of(request: _Map) -> Join | None:
    return None if request.get("plain") is True else _JOINS.get(str(request.get("op")))  # plain: no sealed records


def joined_status(status: Mapping[str, Value], read: Mapping[str, Value]) -> dict[str, Value]:
    """A node's status, joined with that of its `SealedReader`."""
    types, more = _map(status["types"]), _map(read["types"])
    types |= {name: types.get(name, 0) + count for name, count in more.items()}
    return {
        **status,
        "types": types,
        "records": sum(types.values()),
        "sealed_unread": read["unread"],
        "lacking_keys": read["lacking"],
        **{name: read.get(name, []) for name in ("sole_readers", "crossed_lists")},
    }


# -- one record ---------------------------------------------------------------------------------------


def _ask_show(request: _Map, plain: _Map) -> _Row | None:
    if plain.get("kind") == "sealed":
        return {"op": "show", "prefix": plain["id"], "history": request.get("history")}
    return {"op": "about", "record": plain["id"]} if plain.get("kind") == "record" else None


def _merge_show(request: _Map, plain: Value, read: _Map) -> Value:
    """A sealed record opened, or a plain one with the sealed steps on it."""
    answer, opened = _map(plain), _map(read.get("answer"))
    if answer.get("kind") == "sealed" or "sealed" in answer:
        return {**answer, **opened, "short": answer["short"], "sealed": read.get("readers") or answer.get("sealed")}
    if not opened:
        return plain
    answer["tags"] = sorted({*answer.get("tags", ()), *opened["tags"]})
    for name in ("steps", "links", "files", "linked_from"):
        answer[name] = [*_rows(answer.get(name)), *_flag_sealed(opened[name])]
    return _merge_history(request, answer, read) if "history" in answer else answer


def _ask_history(_: _Map, plain: _Map) -> _Row | None:
    if "sealed" in plain:
        return {"op": "history", "prefix": plain["sealed"]}
    return {"op": "about", "record": plain["record"]} if "record" in plain else None


def _merge_history(_: _Map, plain: Value, read: _Map) -> Value:
    answer, opened = _map(plain), _map(read.get("answer"))
    if not opened:
        return plain
    if "sealed" in answer:
        return {**opened, "sealed": True}
    rows = [
        {**step, "step": step["type"], "changes": [], "state": "" if step["status"] == "ok" else step["status"]}
        for step in _flag_sealed(opened["steps"])
    ]
    answer["history"] = list(merge(_rows(answer["history"]), rows, key=lambda row: int(row["time_ms"])))
    return answer


def _ask_erasure(_: _Map, plain: _Map) -> _Row | None:
    return {"op": "steps", "record": plain["id"]} if plain.get("kind") in ("record", "sealed") else None


def _merge_erasure(_: _Map, plain: Value, read: _Map) -> Value:
    steps = {row["id"]: row for row in (*_rows(_map(plain).get("sealed_steps")), *_rows(read.get("answer")))}
    return {**_map(plain), "sealed_steps": [*steps.values()]}


# -- many records -------------------------------------------------------------------------------------


def _both(plain: Value, read: _Map) -> tuple[_Row, _Row]:
    """The plain answer with the counts of sealed entries, and the answer about opened ones."""
    answer, opened = _map(plain), _map(read.get("answer"))
    answer["sealed_unread"] = read.get("unread", 0)
    if read.get("awaited"):
        answer["keys_awaited"] = read["awaited"]
    if "searched" in answer:
        answer["searched_sealed"] = opened.get("searched", 0)
    return answer | _sums(answer, opened, "total"), opened


def _ask_log(_: _Map, plain: _Map) -> _Row | None:
    ids = [row["id"] for row in _rows(plain.get("entries")) if row["kind"] == "sealed"]
    return {"op": "entries", "ids": ids} if ids else None


def _merge_log(_: _Map, plain: Value, read: _Map) -> _Row:
    answer, opened = _both(plain, read)
    answer["entries"] = [
        {
            **row,
            "told": None,
            "note": "",
            **opened[row["id"]],
            "short": row["short"],
            "arrival": row["arrival"],
            "sealed": True,
        }
        if row["id"] in opened
        else row
        for row in _rows(answer["entries"])
    ]
    return answer


def _ask_hits(request: _Map, _: _Map) -> _Row:
    return {**request, "after": request.get("sealed_after")}  # opened entries have numbers of their own


def _merge_hits(request: _Map, plain: Value, read: _Map) -> _Row:
    answer, opened = _both(plain, read)
    answer["hits"] = _hits(_rows(answer["hits"]), _flag_sealed(opened.get("hits")))[: _limit(request)]
    answer["sealed"] = answer["sealed_unread"] > 0
    if "sealed_after" in request and opened:
        answer["sealed_cursor"] = opened["cursor"]
    return answer | _sums(answer, opened, "unreadable", "marked_left_out", "closed")


def _merge_totals(request: _Map, plain: Value, read: _Map) -> _Row:
    answer, opened = _both(plain, read)
    return answer | _totals(request, answer, opened)


def _merge_list(_: _Map, plain: Value, read: _Map) -> Value:
    return [*_by_time(_rows(plain), _flag_sealed(read.get("answer")))]


def _merge_rows(request: _Map, plain: Value, read: _Map) -> _Row:
    answer, opened = _both(plain, read)
    answer["rows"] = _by_time(_rows(answer["rows"]), _flag_sealed(opened.get("rows")))
    if request.get("due") is True:
        answer["rows"].sort(key=lambda row: int(row["due_ms"]))
    return answer


def _ask_news(request: _Map, plain: _Map) -> _Row:
    return {"op": "news", "after": plain.get("start", -1), "by": request.get("by")}


def _merge_news(_: _Map, plain: Value, read: _Map) -> _Row:
    answer, opened = _both(plain, read)
    rows = sorted([*_rows(answer["rows"]), *_flag_sealed(opened.get("rows"))], key=lambda row: -int(row["arrival"]))
    return answer | {"rows": rows, "more": bool(answer["more"] or opened.get("more"))}


def _merge_reviews(request: _Map, plain: Value, read: _Map) -> _Row:
    answer = _merge_rows({**request, "due": True}, plain, read)
    return answer | _sums(answer, _map(read.get("answer")), "count")


def _merge_operations(_: _Map, plain: Value, read: _Map) -> _Row:
    answer, opened = _both(plain, read)
    rows, more = _rows(answer["rows"]), _flag_sealed(opened.get("rows"))
    _meet(rows, more)
    if any(row["meets"] for row in (*rows, *more)):
        answer["answer"] = "conflict"
    elif rows and more and answer.get("total", 0) > len(rows) + len(more):
        answer["answer"] = "unknown"  # not every sealed one was compared with every plain one
    return answer | {"rows": _by_time(rows, more)}


def _hits(plain: list[_Row], opened: list[_Row]) -> list[_Row]:
    """Merge both lists of hits, newest first. A sealed step joins its plain record's hit, if there is one."""
    known = {row["id"]: row for row in plain}
    rest = []
    for row in opened:
        on = known.get(row.get("record"))
        if on is None or "fits" in on:
            rest.append(row)
        else:
            on["matched"] = [*on["matched"], row["id"]]
    return list(merge(plain, rest, key=_best_first))


def _best_first(hit: _Row) -> tuple[object, ...]:
    return "fits" in hit, bool(hit.get("weak")), -(hit.get("fit") or 0), -int(hit["arrival"])


def _by_time(plain: list[_Row], opened: list[_Row]) -> list[_Row]:
    """Both in the order that each has, the newest first."""
    return list(merge(plain, opened, key=lambda row: -int(row.get("time_ms", 0))))


def _meet(plain: list[_Row], opened: list[_Row]) -> None:
    """Note the overlaps between plain and sealed operations. Those within each list are already noted."""
    places = [(row, area(row)) for row in opened]
    for row in plain:
        place = area(row)
        for other, where in places:
            if place and where and other["lead_unit"] != row["lead_unit"] and place.meets(where):
                note_meeting(cast("Any", row), cast("Any", other))


def _totals(request: Mapping[str, Value], plain: _Map, opened: _Map) -> _Row:
    """Statistics of both. Of a sealed and a plain report of one event the plain one counts, where a node knows it."""
    rows = {row["key"]: row for row in _rows(plain["rows"])}
    for more in _rows(opened.get("rows")):
        one = rows.get(more["key"], {"count": 0, "mass_g": "0", "other": {}})
        units = sorted({**one["other"], **more["other"]})
        rows[more["key"]] = {
            "key": more["key"],
            "count": one["count"] + more["count"],
            "mass_g": _sum(one["mass_g"], more["mass_g"]),
            "other": {unit: _sum(one["other"].get(unit, 0), more["other"].get(unit, 0)) for unit in units},
        }
    order: Callable[[_Row], Any] = lambda row: (-Decimal(row["mass_g"]), -row["count"], row["key"])  # noqa: E731
    if request.get("by") == "month":
        order = lambda row: row["key"]  # noqa: E731
    counted = _sums(plain, opened, "same", "possibly", "alike", "repeated", "compared", "counted", "marked_left_out")
    return counted | _sums(plain, opened, "uncounted", "uncompared") | {"rows": sorted(rows.values(), key=order)}


def _sums(plain: _Map, opened: _Map, *names: str) -> _Row:
    """Numbers and lists that both answers may have."""
    return {name: plain[name] + opened[name] for name in names if name in plain and name in opened}


def _sum(*amounts: str | int) -> str:
    return f"{sum(map(Decimal, amounts), Decimal(0)).normalize():f}"


def _limit(request: Mapping[str, Value]) -> int:
    limit = request.get("limit")
    return limit if isinstance(limit, int) else 50


def _map(value: Value) -> _Row:
    return {**value} if isinstance(value, dict) else {}


def _rows(value: Value) -> list[_Row]:
    return [row for row in value if isinstance(row, dict)] if isinstance(value, list) else []


def _flag_sealed(value: Value) -> list[_Row]:
    return [{**row, "sealed": True} for row in _rows(value)]


_ROWS: Final = Join(_merge_rows)  # the answer has a list of records in "rows", the newest first
_JOINS: Final = {  # how sealed records are merged into the answer to each request
    "show": Join(_merge_show, _ask_show),
    "history": Join(_merge_history, _ask_history),
    "erasure": Join(_merge_erasure, _ask_erasure),
    "log": Join(_merge_log, _ask_log),
    "find": Join(_merge_hits, _ask_hits),
    "news": Join(_merge_news, _ask_news),
    "stats": Join(_merge_totals),
    "conflicts": Join(_merge_list),
    "review": Join(_merge_reviews),
    "operations": Join(_merge_operations),
    "requests": _ROWS,
    "alerts": _ROWS,
    "procedures": _ROWS,
    "custody": _ROWS,
    "records": _ROWS,
    "waiting": _ROWS,
    "progress": _ROWS,
    "consultations": _ROWS,
}
JOINED: Final = frozenset(_JOINS)
LISTS: Final = {  # the requests whose answer is a list of records, and the key of that list
    op: "" if join.merge is _merge_list else "rows"
    for op, join in _JOINS.items()
    if join.merge in (_merge_list, _merge_rows, _merge_operations, _merge_reviews)
}
