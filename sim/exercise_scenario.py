"""Turns an exercise into a scenario of the simulator: its records and cuts, together with the faults of a seed.

Nobody answers in the simulator, so an event that waits for an answer happens when that answer was due. Each team is a
machine, and so is the instructor. Steps are left out: the test is that records arrive whatever happens to the machines.
"""

from dataclasses import replace

from sim.exercise.command import case_of
from sim.scenario import Scenario, draw, in_exercise


def scenario(name: str, seed: int) -> Scenario:
    """Return the scenario that `hamkor sim` runs for an exercise and a seed. Only the exercise cuts connections."""
    case, _raw = case_of(name)
    drawn = draw(seed, len(case.teams) + 1, case.lasts_ms // 60_000)
    return replace(drawn, weather=in_exercise(drawn.weather, drawn.minutes), exercise=name)
