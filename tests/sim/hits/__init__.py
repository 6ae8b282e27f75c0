"""Simulates hit or no hit (SPEC.md 20) under faults, and checks it against a model that sees every target.

    python -m tests.sim.hits --seeds 1000          desks and opened entries, over days and years (`desk_world.py`)
    python -m tests.sim.hits --seeds 20 --engine   sealed entries over the engines of `sim/world.py` (`engine_world.py`)

Begin with `story.py`: what officers do in either world, and `records.py` for their records. `judge.py` is the model,
and `cast.py` has the people.
"""
