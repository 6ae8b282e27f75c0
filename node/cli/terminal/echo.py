"""Turns off the terminal's echo for longer than one prompt."""

import sys
import termios
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Final

_LOCAL_MODES: Final = 3  # their position in what `tcgetattr` returns


@contextmanager
def echo_off() -> Iterator[None]:
    """Hide what is typed while the block runs, and discard it afterwards so that it does not reach the shell."""
    try:
        original = termios.tcgetattr(sys.stdin.fileno())
    except OSError, ValueError, termios.error:  # standard input is not a terminal, so nothing is echoed
        original = []
    if not original:
        yield
        return
    terminal, hidden = sys.stdin.fileno(), list(original)
    hidden[_LOCAL_MODES] &= ~termios.ECHO
    try:
        termios.tcsetattr(terminal, termios.TCSADRAIN, hidden)
        yield
    finally:
        with suppress(termios.error):  # the terminal was closed meanwhile
            termios.tcsetattr(terminal, termios.TCSAFLUSH, original)
