"""Starts child processes that load the same hamkor code as this one, whatever the current folder."""

import os
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Final

_OURS: Final = str(Path(__file__).parents[__name__.count(".")])


def python(module: str, *words: str) -> tuple[list[str], Mapping[str, str]]:
    """(command, environment) that runs one of our modules.

    With `-m`, Python searches the current folder first, and would take a file keys.py there for ours. -P prevents that.
    The child gets this process's search path, plus our own folder.
    """
    path = dict.fromkeys([*(folder for folder in sys.path if folder), _OURS])
    return [sys.executable, "-P", "-m", module, *words], {**os.environ, "PYTHONPATH": os.pathsep.join(path)}


def python_line(module: str, *words: str) -> list[str]:
    """The same as one command to be stored, as in a menu. It names only our own folder, which outlives a new Python."""
    return ["env", f"PYTHONPATH={_OURS}", *python(module, *words)[0]]
