"""Lists what waits for a unit and what it waits for: unacknowledged alerts, unanswered questions, and exhibits.

The index knows which records are open, so the oldest of them is found behind any number of newer ones.
"""

from collections.abc import Iterable, Sequence
from functools import partial
from typing import Final, cast

from ledger.records.field_values import names
from ledger.search.language.folding import fold
from node.api.calls.rows import Author, RecordRow
from node.api.calls.teamwork import (
    AlertRow,
    CustodyMove,
    CustodyStep,
    ExhibitRow,
    ProgressAnswer,
    ProgressRequest,
    RfiRow,
    WaitingAnswer,
    WaitingRequest,
    WaitingRow,
)
from node.requests.views.boards import ROWS_MAX
from node.requests.views.sources import Sources

_OPEN_STATUS: Final = {"alert": "unacknowledged", "rfi": "unanswered"}  # in the index, by type


def waiting(sources: Sources, request: WaitingRequest) -> WaitingAnswer:
    """Return the open work that is addressed to a unit, followed by the work that it has sent or holds."""
    unit, boards, authority = request.unit, sources.boards, sources.ledger.authority
    voices, now_ms = sources.index.voices(sources.ledger), sources.clock()
    own_keys = {key for key in authority.standings if key == request.by or (unit and authority.unit_of(key) == unit)}
    incoming: list[WaitingRow] = []
    outgoing: list[WaitingRow] = []
    for type_name, status in _OPEN_STATUS.items():
        ids = boards.ids(type_name, status)
        if type_name == "alert":  # nobody has to acknowledge one that has expired
            unexpired_ids = set(sources.index.open_records(type_name, now_ms))
            ids = [record for record in ids if record in unexpired_ids]
        for document in boards.documents(ids):
            if document.author not in own_keys and unit not in names(document.fields().get("to")):
                continue
            row = (boards.alert_row if type_name == "alert" else boards.request_row)(document, voices, now_ms)
            owing = units_owing(row, marked_too=False)
            if unit in owing:
                incoming.append(row)
            elif owing and document.author in own_keys:
                outgoing.append(row)
    exhibit_row = partial(boards.exhibit_row, receivers=boards.receivers(), caller=request.by)
    if request.exhibits:
        exhibits = map(exhibit_row, boards.documents(boards.ids("evidence")))
        outgoing += [exhibit for exhibit in exhibits if exhibit["marked"] or is_held_by(exhibit, unit)]
    if request.given:
        for exhibit in map(exhibit_row, boards.documents(boards.ids("evidence", "pending"))):
            may_be_listed = request.why or not exhibit["marked"]  # to whom it was given is part of its content
            if may_be_listed and pending_gives_to(exhibit, request.given) and exhibit not in outgoing:
                incoming.append(exhibit)
    return {"rows": incoming[:ROWS_MAX] + outgoing[:ROWS_MAX], "total": len(incoming) + len(outgoing), "now_ms": now_ms}


def progress(sources: Sources, request: ProgressRequest) -> ProgressAnswer:
    voices, now_ms = sources.index.voices(sources.ledger), sources.clock()
    documents = sources.boards.documents(request.records[:ROWS_MAX])
    rows = (sources.boards.alert_row(document, voices, now_ms) for document in documents)
    return {"rows": [{"id": row["id"], "time_ms": row["time_ms"], "units": row["units"]} for row in rows]}


def units_owing(row: RecordRow, *, marked_too: bool = True) -> list[str]:
    """Return the units that still have to answer a question or acknowledge an alert, given its row on a board.

    No unit has to acknowledge an expired alert, or one whose cancellation or update was sent to it. Without
    `marked_too`, the content of marked records is not used to decide that.
    """
    if row["type"] == "rfi":
        return [unit["unit"] for unit in cast("RfiRow", row)["units"] if unit["state"] not in ("replied", "refused")]
    if row.get("ended_ms") and (marked_too or not row["marked"]):
        return []
    relieved = {
        unit
        for later in row.get("followed_by") or ()
        if later["binding"] and (marked_too or not later["marked"])
        if not later.get("masked")  # a masked alert does not say which one it ends, so that one stays in view
        for unit in later["to"]
    }
    units = cast("AlertRow", row)["units"]
    return [unit["unit"] for unit in units if unit["acknowledged_ms"] is None and unit["unit"] not in relieved]


def pending_gives(row: ExhibitRow) -> list[CustodyStep]:
    """Return the steps by which an exhibit was given and that nobody has taken yet."""
    return [move["give"] for move in row.get("moves") or () if move["take"] is None]


def pending_gives_to(row: ExhibitRow, takers: Iterable[str]) -> list[CustodyStep]:
    """Return the pending steps that gave an exhibit to one of these names, except those that the caller cannot take."""
    folded_takers = {fold(name) for name in takers if name}
    gives = (move["give"] for move in row.get("moves") or () if move["take"] is None and move.get("may_take", True))
    return [give for give in gives if fold(str(give.get("to"))) in folded_takers]


def holders(registrar: Author, moves: Sequence[CustodyMove]) -> list[Author]:
    """Return the people through whom a unit holds an exhibit now. `ledger/records/exhibits.py` has decided that.

    A node of an older release does not say it, and the last taker is assumed.
    """
    takes = [(take, move) for move in moves if (take := move["take"]) is not None]
    return [take["author"] for take, move in takes if move.get("taker_holds", move is takes[-1][1])] or [registrar]


def holding_units(row: ExhibitRow) -> list[str]:
    """Return the unit that holds an exhibit, or the agency of an officer without one; several if it was given twice."""
    return [*dict.fromkeys(author["unit"] or author["agency"] for author in holders(row["author"], row["moves"]))]


def is_held_by(row: ExhibitRow, unit: str) -> bool:
    return unit in holding_units(row)


def holder(row: ExhibitRow) -> str:
    """Return `holding_units` as text."""
    return ", ".join(holding_units(row))
