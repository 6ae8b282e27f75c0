"""Joins the answer about plain records with the answer about sealed ones that were opened (`sealed_index.py`).

    asked = question(request, plain)                     # what to ask of those that were opened; None: nothing
    answer = joined(request, plain, {"answer": opened.answer(asked), "unread": 3})

A node joins so what is sealed for it, and an officer's own program what only the officer's key opens. Rows that were
sealed say "sealed": true; "sealed_unread" says how many sealed entries are here that nobody here can read.
"""

from collections.abc import Callable, Mapping
from decimal import Decimal
from heapq import merge
from typing import Any, Final, cast

from ledger.records.workflow import area
from protocol.codec import Value

_Row = dict[str, Any]
_Map = Mapping[str, Any]
LISTS: Final = {  # requests whose answer is a list of records, and where it is in the answer
    "requests": "rows", "alerts": "rows", "procedures": "rows", "custody": "rows", "operations": "rows",
    "records": "rows", "review": "rows", "consultations": "rows", "conflicts": "",
}  # fmt: skip
_OF_ONE: Final = frozenset({"show", "history"})
JOINED: Final = frozenset({*LISTS, *_OF_ONE, "find", "stats", "log", "erasure"})


def question(request: Mapping[str, Value], plain: Value) -> dict[str, Value] | None:
    """What to ask of opened entries, given the answer about plain ones; None: nothing of them belongs to it."""
    op = request.get("op")
    match op, plain:
        case "show", {"kind": "sealed", "id": known}:
            return {"op": "show", "prefix": known}
        case "history", {"sealed": known}:
            return {"op": "history", "prefix": known}
        case ("show", {"kind": "record", "id": known}) | ("history", {"record": known}):
            return {"op": "about", "record": known}
        case "erasure", {"id": known, "kind": "record" | "sealed"}:
            return {"op": "steps", "record": known}
        case "log", {"entries": list() as rows}:
            ids: list[Value] = [row["id"] for row in _rows(rows) if row["kind"] == "sealed"]
            return {"op": "entries", "ids": ids} if ids else None
        case "find", _:
            return {**request, "after": request.get("sealed_after")}  # opened ones have numbers of their own
        case _ if op in JOINED - _OF_ONE - {"log", "erasure"}:
            return dict(request)
        case _:
            return None


def joined(request: Mapping[str, Value], plain: Value, read: Mapping[str, Value]) -> Value:
    """The answer to a request, of both. read: the answer to `question`, and what stands beside it (`Reader.answer`)."""
    op, opened, unread = str(request.get("op")), read.get("answer"), cast("int", read.get("unread", 0))
    if op in _OF_ONE:
        return _one(op, plain, read)
    if op == "erasure":
        steps = {row["id"]: row for row in (*_rows(_map(plain).get("sealed_steps")), *_rows(opened))}
        return {**_map(plain), "sealed_steps": [*steps.values()]}
    if op == "conflicts":
        return [*_by_time(_rows(plain), _sealed(opened))]
    answer = _map(plain)
    found = _map(opened)
    if op == "log":
        answer["entries"] = [
            {**row, "told": None, "note": "", **found[row["id"]], "short": row["short"], "arrival": row["arrival"],
             "sealed": True}
            if row["id"] in found else row
            for row in _rows(answer["entries"])
        ]  # fmt: skip
    elif op == "find":
        answer["hits"] = _hits(_rows(answer["hits"]), _sealed(found.get("hits")))[: _limit(request)]
        answer |= _added(answer, found, "unreadable", "marked_left_out", "closed") | {"sealed": unread > 0}
        answer |= {"searched_sealed": found.get("searched", 0)} if "searched" in answer else {}
        answer |= {"sealed_cursor": found["cursor"]} if "sealed_after" in request and found else {}
    elif op == "stats":
        answer |= _totals(request, answer, found)
        answer |= {"searched_sealed": found.get("searched", 0)} if "searched" in answer else {}
    elif op in LISTS:
        rows, more = _rows(answer["rows"]), _sealed(found.get("rows"))
        if op == "operations":
            _meet(rows, more)
            answer["answer"] = "conflict" if any(row["meets"] for row in (*rows, *more)) else answer["answer"]
        answer["rows"] = _by_time(rows, more)
        if op == "review":
            answer |= _added(answer, found, "count")
        if op == "review" or request.get("due") is True:
            answer["rows"].sort(key=lambda row: int(row["due_ms"]))
    else:
        return plain
    return answer | {"sealed_unread": unread}


def joined_status(status: Mapping[str, Value], read: Mapping[str, Value]) -> dict[str, Value]:
    """A node's status with what `Reader.status` says."""
    types, more = _map(status["types"]), _map(read["types"])
    types |= {name: types.get(name, 0) + count for name, count in more.items()}
    return {
        **status, "types": types, "records": sum(types.values()), "sealed_unread": read["unread"],
        "lacking_keys": read["lacking"],
    }  # fmt: skip


# -- one record ---------------------------------------------------------------------------------------


def _one(op: str, plain: Value, read: Mapping[str, Value]) -> Value:
    """One record, opened, or in plain with what is sealed on it."""
    answer, opened = _map(plain), _map(read.get("answer"))
    if answer.get("kind") == "sealed" or "sealed" in answer:
        if op == "history":
            return {**opened, "sealed": True} if opened else plain
        readers = read.get("readers") or answer.get("sealed")
        return {**answer, **opened, "short": answer["short"], "sealed": readers}
    if not opened:
        return plain
    steps = _sealed(opened["steps"])
    if op == "history":
        rows = [
            {**step, "step": step["type"], "changes": [], "state": "" if step["status"] == "ok" else step["status"]}
            for step in steps
        ]  # fmt: skip
        answer["history"] = list(merge(_rows(answer["history"]), rows, key=lambda row: int(row["time_ms"])))
        return answer
    answer["steps"] = [*_rows(answer["steps"]), *steps]
    answer["tags"] = sorted({*answer.get("tags", ()), *opened["tags"]})
    for name in ("links", "files", "linked_from"):
        answer[name] = [*answer.get(name, ()), *_sealed(opened[name])]
    return answer


# -- many records -------------------------------------------------------------------------------------


def _hits(plain: list[_Row], opened: list[_Row]) -> list[_Row]:
    """Hits of both, the newest first. A sealed step on a plain record that was found too is told with that."""
    known = {row["id"]: row for row in plain}
    rest = []
    for row in opened:
        on = known.get(row.get("record"))
        if on is None:
            rest.append(row)
        else:
            on["matched"] = [*on["matched"], row["id"]]
    return list(merge(plain, rest, key=lambda row: -int(row["arrival"])))


def _by_time(plain: list[_Row], opened: list[_Row]) -> list[_Row]:
    """Both in the order that each has, the newest first."""
    return list(merge(plain, opened, key=lambda row: -int(row.get("time_ms", 0))))


def _meet(plain: list[_Row], opened: list[_Row]) -> None:
    """Say in each operation which of the others it meets: those of one list know of one another already."""
    places = [(row, area(row)) for row in opened]
    for row in plain:
        place = area(row)
        for other, where in places:
            if place and where and other["lead_unit"] != row["lead_unit"] and place.meets(where):
                for one, met in ((row, other), (other, row)):
                    one["meets"] = [*one["meets"], {name: met[name] for name in ("id", "short", "lead_unit")}]


def _totals(request: Mapping[str, Value], plain: _Map, opened: _Map) -> _Row:
    """Statistics of both. Of a sealed and a plain report of one event the plain one counts, where a node knows it."""
    rows = {row["key"]: row for row in _rows(plain["rows"])}
    for more in _rows(opened.get("rows")):
        one = rows.get(more["key"], {"count": 0, "mass_g": "0", "other": {}})
        units = sorted({**one["other"], **more["other"]})
        rows[more["key"]] = {
            "key": more["key"], "count": one["count"] + more["count"], "mass_g": _sum(one["mass_g"], more["mass_g"]),
            "other": {unit: _sum(one["other"].get(unit, 0), more["other"].get(unit, 0)) for unit in units},
        }  # fmt: skip
    order: Callable[[_Row], Any] = lambda row: (-Decimal(row["mass_g"]), -row["count"], row["key"])  # noqa: E731
    if request.get("by") == "month":
        order = lambda row: row["key"]  # noqa: E731
    counted = _added(plain, opened, "same", "possibly", "counted", "marked_left_out")
    return counted | {"rows": sorted(rows.values(), key=order)}


def _added(plain: _Map, opened: _Map, *names: str) -> _Row:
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


def _sealed(value: Value) -> list[_Row]:
    return [{**row, "sealed": True} for row in _rows(value)]
