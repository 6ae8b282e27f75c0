"""Gives a forked command a terminal of its own."""

import os
import sys

from keys.keyfile import COSTS


def take_terminal(terminal, folder, environment, cost):
    """Work in a folder, with a terminal for all three streams, and protect new keys at this cost."""
    os.chdir(folder)
    os.environ.clear()
    os.environ.update(environment)
    COSTS["interactive"] = cost
    for descriptor in (0, 1, 2):
        os.dup2(terminal.fileno(), descriptor)
    terminal.close()
    sys.stdin = sys.__stdin__ = os.fdopen(0, closefd=False)
    sys.stdout = sys.__stdout__ = os.fdopen(1, "w", closefd=False)
    sys.stderr = sys.__stderr__ = os.fdopen(2, "w", closefd=False)
