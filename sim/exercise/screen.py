"""The instructor's screen: redrawn twice a second, with an input line. Without a terminal it prints lines."""

import os
import sys
import termios
import tty
from codecs import getincrementaldecoder
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from shutil import get_terminal_size
from typing import Final

from node.system.descriptors import wait_readable
from node.text.formatting import fit
from node.text.i18n import _
from sim.exercise.lead import Lead

_TICK_S: Final = 0.5
_CLEAR: Final = "\x1b[H\x1b[J"


def conduct(lead: Lead, tell: Callable[[str], None]) -> None:
    """Run the instructor's screen until the exercise or the input ends. Without a terminal, `tell` gets the log."""
    lead.begin()
    with _single_key_input() as has_terminal:
        typed, printed_count, decoder = "", 0, getincrementaldecoder("utf-8")("replace")
        while not lead.ended:
            lead.go_on()
            if has_terminal:
                width, height = get_terminal_size()
                text = "\n".join(lead.view(width - 1, height))
                hint = fit(_("type: tell NAME (an event now), pause, go, speed 20, teams, help, end"), width - 1)
                sys.stdout.write(f"{_CLEAR}{text}\n{hint}\n> {typed}")
                sys.stdout.flush()
            else:
                for line in lead.log[printed_count:]:
                    tell(line)
                printed_count = len(lead.log)
            if not wait_readable([sys.stdin], _TICK_S):
                continue
            raw = os.read(sys.stdin.fileno(), 4096)
            if not raw:
                return
            for letter in decoder.decode(raw):
                if letter in "\r\n":
                    line, typed = typed, ""
                    lead.obey(line)
                elif letter in "\x7f\b":
                    typed = typed[:-1]
                elif letter == "\x04":
                    return
                elif letter.isprintable():
                    typed += letter


@contextmanager
def _single_key_input() -> Iterator[bool]:
    """Read keys one by one within the block. Yields False if there is no terminal."""
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        yield False
        return
    before = termios.tcgetattr(sys.stdin)
    try:
        tty.setcbreak(sys.stdin, termios.TCSADRAIN)  # keeps input typed while the nodes started
        yield True
    finally:
        termios.tcsetattr(sys.stdin, termios.TCSADRAIN, before)
        sys.stdout.write("\n")
