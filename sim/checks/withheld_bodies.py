"""Finds withheld bodies: those of valid entries that one machine lacks and another has."""

from collections.abc import Sequence

from ledger.entries.missing_bodies import SEEN, WANTED
from sim.machines.stage import Machine


def kept_back(machines: Sequence[Machine]) -> list[str]:
    """Return a sentence on the first withheld body of each machine. Call it once the machines have converged.

    Skips texts that some machine erased under orders that no longer count: it may be the only relay between the two.
    """
    problems = []
    for machine in machines:
        for entry_id in _list_missing_bodies(machine):
            entries = [(other, entry) for other in machines if (entry := other.ledger.entry(entry_id)) is not None]
            others = [other for other, entry in entries if entry.body is not None]
            if others and not any(other.ledger.text_state(entry) == "erased" for other, entry in entries):
                where = f"machine {others[0].number} has"
                problems.append(f"machine {machine.number} lacks the body of {entry_id.hex()[:12]}, which {where}")
                break
    return problems


def _list_missing_bodies(machine: Machine) -> list[bytes]:
    """Return the ids of the entries that count at a machine but whose bodies it lacks."""
    if not machine.ledger.wanted:
        return []
    with machine.storage.read() as view:
        places = [value for _, value in view.scan("meta", WANTED, WANTED + b"\xff")]
        keys = [view.get("numbers", value[:4]) for value in places]
        rows = [view.get("rows", value[:12]) for value in places]
    sizes = {head.key: head.size for head in machine.ledger.heads}
    missing_ids = []
    for place, key, row in zip(places, keys, rows, strict=True):
        if row is not None and key is not None and SEEN.unpack(place)[1] < sizes.get(key, 0):  # type: ignore[call-overload]
            missing_ids.append(row[:32])
    return missing_ids
