"""What waits for a unit, and what it waits for: alerts that are not acknowledged, questions that are not answered.

The index knows which records are open, so the oldest of them is found behind any number of newer ones.
"""

from collections.abc import Iterable, Mapping
from typing import Any, Final

from ledger.records.field_values import names
from ledger.search.language.folding import fold
from node.api.arguments import Request, ids_in
from node.requests.views.boards import ROWS_MAX
from node.requests.views.sources import Sources
from protocol.codec import Value

_OPEN: Final = {"alert": "unacknowledged", "rfi": "unanswered"}  # type -> its status in the index


def waiting(sources: Sources, request: Request) -> Value:
    """Open alerts and questions to or from `unit`, or written by the key `by`.

    `exhibits`: also those that it holds. `given`: also those given to one of these names, and not taken;
    marked ones only for a purpose.
    """
    unit, boards, authority = str(request.get("unit") or ""), sources.boards, sources.ledger.authority
    voices, now_ms = sources.index.voices(sources.ledger), sources.clock()
    ours = {key for key in authority.standings if key == request.get("by") or (unit and authority.unit_of(key) == unit)}
    to_us: list[Value] = []
    from_us: list[Value] = []
    for type_name, status in _OPEN.items():
        for document in boards.documents(boards.ids(type_name, status)):
            if document.author not in ours and unit not in names(document.fields().get("to")):
                continue
            row = (boards.alert_row if type_name == "alert" else boards.request_row)(document, voices, now_ms)
            owing = units_owing(row, marked_too=False)
            if unit in owing:
                to_us.append(row)
            elif owing and document.author in ours:
                from_us.append(row)
    if request.get("exhibits") is True:
        exhibits = map(boards.exhibit_row, boards.documents(boards.ids("evidence")))
        from_us += [row for row in exhibits if row["marked"] or holder(row) == unit]
    if takers := names(request.get("given")):
        exhibits = map(boards.exhibit_row, boards.documents(boards.ids("evidence", "pending")))
        to_us += [
            row
            for row in exhibits
            if (request.get("why") or not row["marked"]) and given_to(row, takers) and row not in from_us
        ]
    return {"rows": to_us[:ROWS_MAX] + from_us[:ROWS_MAX], "total": len(to_us) + len(from_us), "now_ms": now_ms}


def progress(sources: Sources, request: Request) -> Value:
    """How far the alerts or questions `records` have come with each unit. Nothing of their content."""
    voices, now_ms = sources.index.voices(sources.ledger), sources.clock()
    rows = (
        sources.boards.alert_row(document, voices, now_ms)
        for document in sources.boards.documents(ids_in(request, "records")[:ROWS_MAX])
    )
    return {"rows": [{name: row[name] for name in ("id", "time_ms", "units")} for row in rows]}


def units_owing(row: Mapping[str, Any], *, marked_too: bool = True) -> list[str]:
    """The units that still have to answer a question or acknowledge an alert.

    Nobody owes that for an expired alert, nor for one whose cancellation or replacement was sent to them.
    marked_too: whether the content of marked records may decide it.
    """
    if row["type"] == "rfi":
        return [unit["unit"] for unit in row["units"] if unit["state"] not in ("replied", "refused")]
    if row.get("ended_ms") and (marked_too or not row["marked"]):
        return []
    relieved = {
        unit
        for later in row.get("followed_by") or ()
        if later["binding"] and (marked_too or not later["marked"])
        if not later.get("masked")  # a masked one does not say which alert it ends, so that alert stays in view
        for unit in later["to"]
    }
    return [unit["unit"] for unit in row["units"] if unit["acknowledged_ms"] is None and unit["unit"] not in relieved]


def pending_gives(row: Mapping[str, Any]) -> list[dict[str, Any]]:
    """The steps by which an exhibit was given and is not taken yet."""
    return [move["give"] for move in row.get("moves") or () if move["take"] is None]


def given_to(row: Mapping[str, Any], takers: Iterable[str]) -> list[dict[str, Any]]:
    """Those of them that name one of these units or officers."""
    wanted = {fold(name) for name in takers if name}
    return [give for give in pending_gives(row) if fold(str(give.get("to"))) in wanted]


def holder(row: Mapping[str, Any]) -> str:
    """The unit that has an exhibit, by both sides' word."""
    taken = [move for move in row["moves"] or () if move["take"] is not None]
    return str(taken[-1]["give"].get("to") if taken else row["author"]["unit"])
