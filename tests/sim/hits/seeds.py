"""Plays one seed of either world."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import lru_cache
from random import Random
from traceback import format_exc
from typing import Final, NamedTuple
from unittest.mock import patch

from ledger.hits import answers, papers
from protocol import question
from tests.sim.hits import judge, story
from tests.sim.hits.desk_world import DeskWorld
from tests.sim.hits.engine_world import EngineWorld
from tests.sim.hits.judge import Measures

_SMALL: Final = Measures(officer=4, asked=5, kept=5)  # so that a few targets reach them
_PURE: Final = (
    (question, "code_name"),
    (question, "unblind"),
    (question, "evaluate"),
    (question, "blind"),
    (question, "derive_scalar"),
    (papers, "parse_hit"),
    (judge, "parse_hit"),
    (story, "parse_hit"),
)


class HitRun(NamedTuple):
    """A seed's result: its violations, how often each kind of event happened, and the trace of events."""

    violations: list[str]
    counts: dict[str, int]
    trace: list[str]


def play_hits(seed: int, *, engine: bool = False) -> HitRun:
    """Run one seed and return its result. Any exception from a desk counts as a violation."""
    measures = Random(f"measures {seed}").choice((Measures(), _SMALL))
    with _patch_for_simulation(measures):
        world = EngineWorld(seed, measures) if engine else DeskWorld(seed, measures)
        try:
            violations = world.play()
        except Exception:
            violations = [format_exc(-2)]
    return HitRun(violations, dict(+world.stage.faults), [*world.stage.trace])


@contextmanager
def _patch_for_simulation(measures: Measures) -> Iterator[None]:
    """Set the desks' daily limits, and cache the pure functions that all nodes call, while the block runs."""
    real = [(module, name, getattr(module, name)) for module, name in _PURE]
    cached = {function: lru_cache(None)(function) for _, _, function in real}
    try:
        for module, name, function in real:
            setattr(module, name, cached[function])
        with patch.multiple(answers, ASKED_QUOTA=measures.asked, KEPT_QUOTA=measures.kept):
            yield
    finally:
        for module, name, function in real:
            setattr(module, name, function)
