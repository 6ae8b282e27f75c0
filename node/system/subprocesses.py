"""Starts child processes that load the same hamkor code as this one, whatever the current folder."""

import os
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Final

_SOURCE_ROOT: Final = str(Path(__file__).parents[__name__.count(".")])


def python(module: str, *arguments: str) -> tuple[list[str], Mapping[str, str]]:
    """Return the (command, environment) that runs one of our modules in a child process.

    With `-m`, Python searches the current folder first, and would take a file keys.py there for ours. -P prevents that.
    The child gets this process's search path, plus our own folder.
    """
    path = dict.fromkeys([*(folder for folder in sys.path if folder), _SOURCE_ROOT])
    return [sys.executable, "-P", "-m", module, *arguments], {**os.environ, "PYTHONPATH": os.pathsep.join(path)}


def python_line(module: str, *arguments: str) -> list[str]:
    """Return one command line that runs our module, for storing in a menu entry.

    It names only our own folder, so it keeps working after Python is upgraded.
    """
    return ["env", f"PYTHONPATH={_SOURCE_ROOT}", *python(module, *arguments)[0]]
