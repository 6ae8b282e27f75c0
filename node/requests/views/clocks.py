"""Finds wrong clocks, from the dates in the ledger and the times that linked nodes report."""

from collections.abc import Mapping, Sequence
from statistics import median_low

from keys.signing import PublicKey
from ledger.entries.clock_check import doubt
from ledger.entries.ledger import Ledger
from protocol.codec import Value
from protocol.limits import CLOCK_OFF_MS


def clock_view(
    ledger: Ledger, me: PublicKey | None, now_ms: int, linked: Mapping[PublicKey, int | None]
) -> dict[str, Value]:
    """Any doubt about this machine's clock, and the nodes whose clocks are or were wrong.

    linked: how far each linked node's clock is ahead of ours; None if it has not reported yet.
    """
    found = doubt(ledger, me, now_ms) if me is not None else None
    nodes: list[Value] = []
    for key, standing in sorted(ledger.authority.standings.items()):
        dated_ms = ledger.dates.get(key, 0) - now_ms
        off_ms = linked.get(key)
        off = off_ms is not None and abs(off_ms) > CLOCK_OFF_MS
        if standing.rank == "node" and standing.ended is None and (off or dated_ms > CLOCK_OFF_MS):
            nodes.append(
                {
                    "key": key.hex(),
                    "name": standing.name,
                    "agency": standing.agency,
                    "unit": standing.unit,
                    "own": key == me,
                    "ahead_ms": off_ms,
                    "log_ahead_ms": max(0, dated_ms),
                }
            )
    return {
        "now_ms": now_ms,
        "doubt": None if found is None else found._asdict(),
        "waits": found is not None and found.sure,
        "alone": _alone(ledger, linked),
        "outvoted": _is_outvoted([off_ms for off_ms in linked.values() if off_ms is not None]),
        "nodes": nodes,
    }


def _is_outvoted(ahead_ms: Sequence[int]) -> bool:
    """Whether most linked clocks differ from this one in the same direction. Of two nodes, both are suspect."""
    return any(2 * sum(sign * off_ms > CLOCK_OFF_MS for off_ms in ahead_ms) > len(ahead_ms) for sign in (1, -1))


def _alone(ledger: Ledger, linked: Mapping[PublicKey, int | None]) -> int | None:
    """How far this clock is ahead, if several agencies' clocks all differ from it in the same direction."""
    by_agency: dict[str, list[int]] = {}
    for key, off_ms in linked.items():
        standing = ledger.authority.of(key)
        if off_ms is not None and standing is not None:
            by_agency.setdefault(standing.agency, []).append(-off_ms)
    middle = [median_low(found) for found in by_agency.values()]
    together = len(middle) > 1 and (min(middle) > CLOCK_OFF_MS or max(middle) < -CLOCK_OFF_MS)
    return median_low(middle) if together else None
