"""Prompts the user at the terminal. Lines can be edited and recalled there, as in a shell (GNU readline)."""

import ctypes
import os
import stat
import sys
from typing import Final
lazy import readline

from node.app.core.interaction import InputEndedError
from node.system.descriptors import wait_readable
from node.text.formatting import safe
from node.text.i18n import language

_PIPE_WAIT_S: Final = 0.3  # how long to wait for the writer of a pipe to begin
_LINE_BYTES: Final = 64
_NONBLOCK: Final = 2  # SPLICE_F_NONBLOCK
_YES: Final = ("y", "yes", "ha", "h", "да", "д", "ҳа")
_NO: Final = ("n", "no", "yoq", "нет", "н", "йўқ", "йук")
_APOSTROPHES: Final = str.maketrans("", "", "'‘’ʻʼ`")  # every keyboard has another one for yo‘q


def line(prompt: str, typed: str = "") -> str:
    """Print a prompt and read a line, which starts out as `typed`. Raises InputEndedError."""
    try:
        return _read_line(prompt, typed)
    except EOFError:
        raise InputEndedError from None


def _read_line(prompt: str, typed: str) -> str:
    """Show `prompt` and read one line, with `typed` already filled in for editing. Raises EOFError."""
    # standard output is redirected, and the prompt must not go there
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        sys.stderr.write(safe(prompt))
        sys.stderr.flush()
        answer = sys.stdin.readline()
        if not answer:
            raise EOFError
        return answer.strip()
    try:
        readline.set_startup_hook(lambda: readline.insert_text(safe(typed)))
    except ImportError:  # this Python was built without it, so the terminal's own editing has to do
        return input(safe(prompt)).strip()
    try:
        return input(safe(prompt)).strip()
    finally:
        readline.set_startup_hook()


def needed(question: str) -> str:
    """Ask until the answer is not empty."""
    while not (answer := line(f"  {question} > ")):
        pass
    return answer


def yes_or_no(answer: str) -> bool | None:
    """Return True for a yes and False for a no in any of the languages; None if it is neither or could be both."""
    word = answer.strip().casefold()
    if word == "y" and language() == "uz":  # yes, or yo‘q?
        return None
    return True if word in _YES else False if word.translate(_APOSTROPHES) in _NO else None


def is_no(said: str) -> bool:
    """Return whether an answer is a no in any of the languages."""
    return yes_or_no(said) is False


def waiting_line() -> str:
    """Return the first line that waits in a pipe on standard input, or "" if there is none or it is no pipe.

    The line is not consumed, because it may be meant for another program.
    """
    try:
        source = sys.stdin.fileno()
        if not stat.S_ISFIFO(os.fstat(source).st_mode) or not wait_readable([source], _PIPE_WAIT_S):
            return ""
        reading_end, writing_end = os.pipe()
    except OSError, ValueError:
        return ""
    try:
        count = ctypes.CDLL(None).tee(source, writing_end, _LINE_BYTES, _NONBLOCK)  # copies without consuming
        return os.read(reading_end, count).decode("utf-8", "replace").partition("\n")[0] if count > 0 else ""
    finally:
        os.close(reading_end)
        os.close(writing_end)
