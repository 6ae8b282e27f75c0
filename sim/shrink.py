"""Shrinks a failing scenario while it still fails in the same way: fewer minutes, nodes and kinds of faults.

    small = shrink(case, play)

Greedy, to a fixed point, at most RUNS_MAX runs. Every step is a whole run, for a change early on changes everything
after it; so the smallest case of all is not promised, only one of which no single part can be left out.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Final

from sim.machines.stage import Weather
from sim.scenario import WEATHER, Scenario, kind

RUNS_MAX: Final = 300
NODES_MIN: Final = 2

# -> the violations; by which minute the first was seen, 0: at the end
type Play = Callable[[Scenario], tuple[list[str], int]]


def shrink(case: Scenario, play: Play, tell: Callable[[Scenario], None] = lambda _: None) -> Scenario:
    """Return the smallest scenario found that violates what `case` violates first; `case` itself if it passes.

    `tell` is called with each smaller scenario that still fails.
    """
    violations, minute = play(case)
    if not violations:
        return case
    wanted, runs, tried = kind(violations[0]), 1, {case}
    has_shrunk = True
    while has_shrunk:
        has_shrunk = False
        for smaller in _list_smaller_cases(case, minute):
            if smaller in tried:
                continue
            if runs >= RUNS_MAX:
                return case
            tried.add(smaller)
            runs += 1
            violations, failed_minute = play(smaller)
            if wanted in map(kind, violations):
                case, minute, has_shrunk = smaller, failed_minute, True
                tell(case)
                break
    return case


def _list_smaller_cases(case: Scenario, minute: int) -> Iterator[Scenario]:
    """Yield smaller cases to try, the greatest reductions first."""
    for minutes in (minute, case.minutes // 8, case.minutes // 2, case.minutes * 3 // 4, case.minutes - 1):
        if 0 < minutes < case.minutes:
            yield replace(case, minutes=minutes)
    for nodes in (NODES_MIN, case.nodes // 2, case.nodes * 3 // 4, case.nodes - 1):
        if NODES_MIN <= nodes < case.nodes:
            yield replace(case, nodes=nodes)
    fair = Weather()
    for name in WEATHER:
        if getattr(case.weather, name) != getattr(fair, name):
            yield replace(case, weather=replace(case.weather, **{name: getattr(fair, name)}))
