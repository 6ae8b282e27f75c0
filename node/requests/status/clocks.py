"""Finds wrong clocks, from the dates in the ledger and the times that linked nodes report."""

from collections.abc import Mapping, Sequence
from statistics import median_low

from keys.signing import PublicKey
from ledger.entries.clock_check import find_clock_problem
from ledger.entries.ledger import Ledger
from node.api.calls.status import ClockStatus, WrongClockNode
from node.requests.core.rows import doubt_row
from protocol.limits import CLOCK_OFF_MS


def clock_view(
    ledger: Ledger, me: PublicKey | None, now_ms: int, linked: Mapping[PublicKey, int | None]
) -> ClockStatus:
    """Return any doubt about this machine's clock, and the nodes whose clocks are or were wrong.

    `linked` gives how many ms each linked node's clock is ahead of ours, or None if it has not reported yet.
    """
    own_doubt = find_clock_problem(ledger, me, now_ms) if me is not None else None
    nodes: list[WrongClockNode] = []
    for key, standing in sorted(ledger.authority.standings.items()):
        log_ahead_ms = ledger.dates.get(key, 0) - now_ms
        ahead_ms = linked.get(key)
        is_off = ahead_ms is not None and abs(ahead_ms) > CLOCK_OFF_MS
        if standing.rank == "node" and standing.ended is None and (is_off or log_ahead_ms > CLOCK_OFF_MS):
            nodes.append(
                {
                    "key": key.hex(),
                    "name": standing.name,
                    "agency": standing.agency,
                    "unit": standing.unit,
                    "own": key == me,
                    "ahead_ms": ahead_ms,
                    "log_ahead_ms": max(0, log_ahead_ms),
                }
            )
    return {
        "now_ms": now_ms,
        "doubt": doubt_row(own_doubt),
        "waits": own_doubt is not None and own_doubt.sure,
        "alone": _lone_offset_ms(ledger, linked),
        "outvoted": _is_outvoted([ahead_ms for ahead_ms in linked.values() if ahead_ms is not None]),
        "nodes": nodes,
    }


def _is_outvoted(offsets_ms: Sequence[int]) -> bool:
    """Return whether most linked clocks differ from this one in the same direction. Of two nodes, both are suspect."""
    ahead = sum(offset_ms > CLOCK_OFF_MS for offset_ms in offsets_ms)
    behind = sum(offset_ms < -CLOCK_OFF_MS for offset_ms in offsets_ms)
    return 2 * max(ahead, behind) > len(offsets_ms)


def _lone_offset_ms(ledger: Ledger, linked: Mapping[PublicKey, int | None]) -> int | None:
    """Return how far this clock is ahead, if several agencies' clocks all differ from it in the same direction."""
    by_agency: dict[str, list[int]] = {}
    for key, ahead_ms in linked.items():
        standing = ledger.authority.of(key)
        if ahead_ms is not None and standing is not None:
            by_agency.setdefault(standing.agency, []).append(-ahead_ms)
    medians = [median_low(offsets_ms) for offsets_ms in by_agency.values()]
    all_agree = len(medians) > 1 and (min(medians) > CLOCK_OFF_MS or max(medians) < -CLOCK_OFF_MS)
    return median_low(medians) if all_agree else None
