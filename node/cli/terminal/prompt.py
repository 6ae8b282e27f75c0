"""Prompts the user at the terminal. Lines can be edited and recalled there, as in a shell (GNU readline)."""

import ctypes
import os
import select
import stat
import sys
from typing import Final

from node.app.core.interaction import InputEndedError
from node.text.formatting import safe
from node.text.i18n import language

_PIPE_WAIT_S: Final = 0.3  # for who writes into a pipe to begin
_LINE_BYTES: Final = 64
_NONBLOCK: Final = 2  # SPLICE_F_NONBLOCK
_YES: Final = ("y", "yes", "ha", "h", "да", "д", "ҳа")
_NO: Final = ("n", "no", "yoq", "нет", "н", "йўқ", "йук")
_APOSTROPHES: Final = str.maketrans("", "", "'‘’ʻʼ`")  # every keyboard has another one for yo‘q


def line(prompt: str, typed: str = "") -> str:
    """Read a line after a prompt. typed: the initial text, to be edited. Raises InputEndedError."""
    try:
        return _line(prompt, typed)
    except EOFError:
        raise InputEndedError from None


def _line(prompt: str, typed: str) -> str:
    if not (sys.stdin.isatty() and sys.stdout.isatty()):  # the answer goes elsewhere: the question does not
        sys.stderr.write(safe(prompt))
        sys.stderr.flush()
        given = sys.stdin.readline()
        if not given:
            raise EOFError
        return given.strip()
    try:
        import readline
    except ImportError:  # a Python that was built without it: then the terminal's own editing has to do
        return input(safe(prompt)).strip()
    readline.set_startup_hook(lambda: readline.insert_text(safe(typed)))
    try:
        return input(safe(prompt)).strip()
    finally:
        readline.set_startup_hook()


def needed(question: str) -> str:
    """Ask until the answer is not empty."""
    while not (said := line(f"  {question} > ")):
        pass
    return said


def yes_or_no(answer: str) -> bool | None:
    """What a typed word means, in any of the languages; None where it is neither, or could be both."""
    word = answer.strip().casefold()
    if word == "y" and language() == "uz":  # yes, or yo‘q?
        return None
    return True if word in _YES else False if word.translate(_APOSTROPHES) in _NO else None


def is_no(said: str) -> bool:
    """Whether that is a no, in any of the languages."""
    return yes_or_no(said) is False


def waiting_line() -> str:
    """The first line that waits in a pipe on standard input, where it stays: it may be for another; "" where none is.

    Other input is not looked at.
    """
    try:
        source = sys.stdin.fileno()
        if not stat.S_ISFIFO(os.fstat(source).st_mode) or not select.select([source], [], [], _PIPE_WAIT_S)[0]:
            return ""
        ours, copy = os.pipe()
    except (OSError, ValueError):
        return ""
    try:
        count = ctypes.CDLL(None).tee(source, copy, _LINE_BYTES, _NONBLOCK)  # copies without consuming
        return os.read(ours, count).decode("utf-8", "replace").partition("\n")[0] if count > 0 else ""
    finally:
        os.close(ours)
        os.close(copy)
