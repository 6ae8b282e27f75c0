"""Says whom a question, an alert or a handover waits for, and why nothing will come back from them."""

from collections.abc import Sequence, Set
from typing import TYPE_CHECKING

from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from ledger.entries.ledger import Ledger
from ledger.records.called import is_called_by_place, list_called
from ledger.search.language.folding import fold
from protocol.entry import EntryId

if TYPE_CHECKING:
    from node.api.calls.alerts import AlertUnit
    from node.api.calls.exhibits import CustodyMove
    from node.api.calls.questions import RfiUnit


def add_obstacles(ledger: Ledger, record: EntryId, silent_units: "Sequence[AlertUnit | RfiUnit]") -> None:
    """Note in each of the units that have not responded to a record if it is unable to."""
    reading_keys = ledger.reading_keys(record) if silent_units else None
    for unit in silent_units:
        if obstacle := find_obstacle(ledger, unit["unit"], reading_keys):
            unit["obstacle"] = obstacle


def find_obstacle(ledger: Ledger, unit: str, reading_keys: Set[PublicKey] | None) -> str:
    """Return why a unit is unable to respond to a record that these keys read, or "". None stands for everybody."""
    careers = ledger.postings.careers
    staff = careers.list_staff(unit)
    if unit in careers.dissolved_units and not any(key.rank == "officer" for key in staff):
        return "no_officers"
    if staff and reading_keys is not None and reading_keys.isdisjoint(key.key for key in staff):
        return "cannot_read"
    return ""


def add_receivers(ledger: Ledger, exhibit: EntryId, pending: "CustodyMove") -> None:
    """Note in a pending handover the names of those whom it calls, and if none of them is able to take the exhibit."""
    to = str(pending["give"].get("to"))
    called = list_called(ledger.authority, to, fold)
    pending["calls"] = _list_names(ledger, to, called)
    takers = [key.key for key in called if key.rank == "officer" and key.ended is None]
    is_unit_dissolved = fold(to).strip() in ledger.postings.careers.dissolved_units
    if not takers and (is_unit_dissolved or any(key.rank == "officer" for key in called)):
        pending["obstacle"] = "no_officers"
    elif takers and (reading_keys := ledger.reading_keys(exhibit)) is not None and reading_keys.isdisjoint(takers):
        pending["obstacle"] = "cannot_read"


def list_called_names(ledger: Ledger, to: str) -> list[str]:
    """Return the names under which a handover to `to` is on somebody's list: that one, and its officers' full names."""
    return _list_names(ledger, to, list_called(ledger.authority, to, fold))


def _list_names(ledger: Ledger, to: str, called: Sequence[Standing]) -> list[str]:
    place = fold(to).strip()
    officers = (key.name for key in called if not is_called_by_place(ledger.authority, key, place))
    return [*dict.fromkeys([to.strip(), *sorted(officers)])]
