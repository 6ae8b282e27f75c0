"""What the three commonest commands cost at a terminal before they do anything, against the last release."""

import json
import os
import subprocess
import sys
from pathlib import Path
from statistics import median

from tests.bench.local import Bench
from tests.bench.table import Row
from tests.support.paths import ROOT
from tests.support.released import released_program

_GOALS = {"look-up": 7.5, "first screen": 8, "add": 14}  # as multiples of `python -c pass`


def startup(bench: Bench) -> None:
    """Times are the command's own processor time. The two programs take turns."""
    programs = {"today": ROOT, "release": released_program(bench.folder)}
    turns = [{name: measure(program, 5) for name, program in programs.items()} for _ in range(bench.rounds)]
    for command, goal in _GOALS.items():
        today, release = (median(turn[name][command]["multiple"] for turn in turns) for name in programs)
        title = f"{command}, as multiples of an empty Python"
        bench.table.add(Row("startup", title, today, "x", release, "0.8.0", goal=f"at most {goal}", met=today <= goal))


def measure(program: Path, turns: int) -> dict[str, dict[str, float]]:
    """Return, for each command of a program, its "multiple", and the "modules" and "patterns" that it needs."""
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(map(str, (program, program / "node" / "library")))}
    environment.pop("PYTHONDONTWRITEBYTECODE", None)
    command = [sys.executable, "-P", str(Path(__file__).with_name("startup_probe.py")), str(turns)]
    done = subprocess.run(command, cwd=program, env=environment, check=True, stdout=subprocess.PIPE)
    figures: dict[str, dict[str, float]] = json.loads(done.stdout)
    return figures
