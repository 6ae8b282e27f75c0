"""Makes the commands that messages suggest name the node folder of the command line that is running."""

import argparse
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from pathlib import Path

from keys.errors import LocalError
from node.system.suggested_commands import suggesting_with
lazy from node.home.command_lines import command_for, start_command
lazy from node.home.layout import find_home


def suggesting_for(args: argparse.Namespace) -> AbstractContextManager[None]:
    """Return a block in which suggested commands reach the node that `args` name.

    JSON, the page and the guides in `help` are the same for every node.
    """
    if getattr(args, "json", False) or getattr(args, "typed", "") in ("help", "page"):
        return nullcontext()
    return suggesting_with(partial(_build_command, getattr(args, "home", None)))


def _build_command(home_option: Path | None, name: str) -> str:
    try:
        home = find_home(home_option).path
    except LocalError:  # no folder was named, and the account has no default
        return f"hamkor {name}"
    return start_command(home) if name == "run" else command_for(home, name)
