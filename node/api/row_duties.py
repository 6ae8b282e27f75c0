"""Reads from the rows of the boards who must still act, and who holds an exhibit."""

from collections.abc import Collection, Iterable, Sequence
from typing import cast

from ledger.search.language.folding import fold
from node.api.calls.alerts import AlertRow
from node.api.calls.exhibits import CustodyMove, CustodyStep, ExhibitRow
from node.api.calls.questions import RfiRow
from node.api.calls.rows import Author, RecordRow
from node.api.row_state import has_answered, workplace_in


def units_owing(row: RecordRow, *, marked_too: bool = True) -> list[str]:
    """Return the units that still have to answer a question or acknowledge an alert, given its row on a board.

    No unit has to acknowledge an expired or lapsed alert, or one whose cancellation or update was sent to it.
    Without `marked_too`, the content of marked records is not used to decide that.
    """
    if row["type"] == "rfi":
        return [unit["unit"] for unit in cast("RfiRow", row)["units"] if not has_answered(unit)]
    if row.get("lapsed_ms") or (row.get("ended_ms") and (marked_too or not row["marked"])):
        return []
    if "end" in row and not any(later["binding"] for later in row.get("followed_by") or ()):
        return []  # the reason is sealed or gone
    relieved = _list_relieved_units(row, marked_too=marked_too)
    units = cast("AlertRow", row)["units"]
    return [unit["unit"] for unit in units if unit["acknowledged_ms"] is None and unit["unit"] not in relieved]


def _list_relieved_units(alert: RecordRow, *, marked_too: bool) -> set[str]:
    """Return the units to which an alert's cancellation or update was sent."""
    relieved = set[str]()
    for later in alert.get("followed_by") or ():
        # A masked alert does not say which one it ends, so that one stays in view, unless it is marked too.
        is_hidden = later.get("masked") or (later["marked"] and not marked_too)
        if later["binding"] and (alert["marked"] or not is_hidden):
            relieved.update(later["to"])
    return relieved


def is_meant_for(row: RecordRow, key: bytes | None) -> bool:
    """Return whether a row of a board is that of a request which names the officer with this key."""
    return key is not None and key.hex() in (cast("RfiRow", row).get("officer_keys") or ())


def is_pending(move: CustodyMove) -> bool:
    """Return whether a handover still waits for its receiver."""
    return move["take"] is None and move.get("doubt") != "reclaimed" and not move.get("called_off")


def has_uncounted_take(move: CustodyMove) -> bool:
    return any(step["step"] == "take" for step in move.get("uncounted", ()))


def pending_gives(row: ExhibitRow) -> list[CustodyStep]:
    """Return the steps by which an exhibit was given and that nobody has taken yet."""
    return [move["give"] for move in row.get("moves") or () if is_pending(move)]


def pending_gives_to(row: ExhibitRow, takers: Collection[str]) -> list[CustodyStep]:
    """Return the pending steps that call one of these names, except those that the caller cannot take."""
    pending = filter(is_pending, row.get("moves") or ())
    moves = (move for move in pending if move.get("may_take", True))
    return [
        move["give"] for move in moves if have_name_in_common(move.get("calls", [str(move["give"].get("to"))]), takers)
    ]


def have_name_in_common(first: Iterable[str], second: Iterable[str]) -> bool:
    return not {fold(name) for name in first if name}.isdisjoint(map(fold, second))


def holders(registrar: Author, moves: Sequence[CustodyMove]) -> list[Author]:
    """Return the people through whom a unit holds an exhibit now. `ledger/records/exhibits.py` has decided that."""
    return [take["author"] for move in moves if (take := move["take"]) and move.get("taker_holds")] or [registrar]


def holding_units(row: ExhibitRow) -> list[str]:
    """Return the unit that holds an exhibit, or the agency of an officer without one; several if it was given twice."""
    if "held_by" in row:
        return row["held_by"]
    if "maybe_held_by" in row:  # each of them must keep it on its lists
        return row["maybe_held_by"]
    return [*dict.fromkeys(workplace_in(author) for author in holders(row["author"], row["moves"]))]


def is_held_by(row: ExhibitRow, unit: str) -> bool:
    """Return whether an exhibit is on a unit's shelf. One that is gone for good is on none."""
    return unit in holding_units(row) and "gone" not in row


def holder(row: ExhibitRow) -> str:
    """Return `holding_units` as text."""
    return (" / " if "maybe_held_by" in row else ", ").join(holding_units(row))
