"""Tells a copy that is merely older than the others from one that lacks entries of its own time.

Times are those that the authors signed. They cannot tell an old backup from a node that was rolled back.
"""

from collections.abc import Mapping, Sequence
from typing import Final

from ledger.audit.compare import Compared
from ledger.audit.source_contract import Source

IN_TRANSIT_MS: Final = 5 * 60_000  # an entry this much older than a copy's newest may still have been on its way


def measure_delays(compared: Sequence[Compared], sources: Mapping[str, Source]) -> dict[str, int]:
    """Return by how many milliseconds each copy is behind that lacks only what was written after it.

    That is the time from the first entry that it lacks to the newest of any copy. `sources` has each copy by its name.
    Cost: two passes over each bundle.
    """
    sizes = {copy.name: {key: log.size for key, log in copy.audited.held.items() if log.size} for copy in compared}
    newest = {
        name: max(sources[name].times_at({(key, size - 1) for key, size in logs.items()}).values(), default=0)
        for name, logs in sizes.items()
    }
    first_lacking: dict[str, list[int]] = {name: [] for name in sizes}
    for holder, logs in sizes.items():
        places = {
            name: {(key, own.get(key, 0)) for key, size in logs.items() if own.get(key, 0) < size}
            for name, own in sizes.items()
        }
        times = sources[holder].times_at(set().union(*places.values()))
        for name, lacking in places.items():
            first_lacking[name] += [times.get(place, 0) for place in lacking]
    return {
        name: max(newest.values()) - min(times)
        for name, times in first_lacking.items()
        if times and min(times) >= newest[name] - IN_TRANSIT_MS
    }
