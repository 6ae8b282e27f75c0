"""An exercise as a scenario of the simulator: its records and cuts in a world as bad as the seed makes it.

Nobody answers there, so an event that waits for an answer happens when that answer was due. Each team is a machine, and
so is the instructor. Steps are left out: the test is that records arrive whatever happens to the machines.
"""

from dataclasses import replace

from sim.exercise.command import case_of
from sim.scenario import Scenario, draw, in_exercise


def scenario(name: str, seed: int) -> Scenario:
    """A case as `hamkor sim` plays it. The links that fail are those of the case."""
    case, _raw = case_of(name)
    drawn = draw(seed, len(case.teams) + 1, case.lasts_ms // 60_000)
    return replace(drawn, weather=in_exercise(drawn.weather, drawn.minutes), exercise=name)
