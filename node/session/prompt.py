"""Prompts the user at the terminal. Lines can be edited and recalled there, as in a shell (GNU readline)."""

import ctypes
import os
import select
import stat
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from contextvars import ContextVar
from textwrap import wrap
from typing import Final, Protocol, TypeAlias

from keys.errors import UsageError
from node.i18n import _, language
from node.render import note, room, safe

_PIPE_WAIT_S: Final = 0.3  # for who writes into a pipe to begin
_LINE_BYTES: Final = 64
_NONBLOCK: Final = 2  # SPLICE_F_NONBLOCK
_YES: Final = ("y", "yes", "ha", "h", "да", "д", "ҳа")
_NO: Final = ("n", "no", "yoq", "нет", "н", "йўқ", "йук")
_APOSTROPHES: Final = str.maketrans("", "", "'‘’ʻʼ`")  # every keyboard has another one for yo‘q


class InputEndedError(EOFError):
    """The person pressed Ctrl-D at a question, or the input ran out."""


class Prompter(Protocol):
    """Asks the person in place of a terminal, as `hamkor page` does with buttons."""

    def choose(self, question: str, options: Sequence[str]) -> int:
        """The index of the option that is meant."""

    def agree(self, question: str, *, default: bool) -> bool:
        """Yes or no."""


PROMPTER: Final[ContextVar[Prompter | None]] = ContextVar("prompter", default=None)


def can_ask() -> bool:
    """Whether somebody can answer: at a terminal, or through a `Prompter`."""
    return PROMPTER.get() is not None or (sys.stdin.isatty() and sys.stderr.isatty())


def can_type() -> bool:
    """Whether somebody can answer in words: at a terminal, and not with the buttons of a `Prompter`."""
    return PROMPTER.get() is None and can_ask()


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


def agreed(question: str, *, default: bool = True) -> bool:
    """Yes or no; Enter is the default, which is shown in capitals."""
    if (prompter := PROMPTER.get()) is not None:
        return prompter.agree(question, default=default)
    while True:
        said = line(f"{question} {_('[Y/n]') if default else _('[y/N]')} ").casefold()
        if not said:
            return default
        if (meaning := yes_or_no(said)) is not None:
            return meaning


Choose: TypeAlias = Callable[[str, Sequence[str]], int]  # a question and its answers -> which of them


class Unranked(tuple[str, ...]):
    """Options of which none is the likeliest: Enter takes none of them."""

    __slots__ = ()


class Likeliest(tuple[str, ...]):
    """Options in a fixed order, so that each keeps its number. at: the one that Enter takes."""

    at: int

    def __new__(cls, options: Sequence[str], at: int) -> "Likeliest":
        """The options, and the index of the likeliest."""
        made = super().__new__(cls, options)
        made.at = at
        return made


def _numbered(options: Sequence[str]) -> list[str]:
    mark = ")" if any(option[:1].isdigit() for option in options) else ""  # "1 2 kg" would read as one number
    return [f"{number}{mark} {option}" for number, option in enumerate(options, 1)]


def choose(question: str, options: Sequence[str]) -> int:
    """Which of the options is meant, by its number; Enter is the first. Raises UsageError where nobody can be asked."""
    if (prompter := PROMPTER.get()) is not None:
        return prompter.choose(question, options)
    listed = "  ".join(_numbered(options))
    if not can_ask():
        raise UsageError(_("{question} It may be any of: {options}").format(question=question, options=listed))
    if len(question) + len(listed) > room() - 16:
        note(f"  {question}")
        whole = "  ".join(option.replace(" ", "\xa0") for option in _numbered(options))
        for part in wrap(whole, room() - 8):  # between the options only
            note("    " + part.replace("\xa0", " "))
        question = listed = ""
    ranked = not isinstance(options, Unranked)
    usual = options.at if isinstance(options, Likeliest) else 0
    end = f" [{usual + 1}] > " if ranked else " > "
    while True:
        answer = line("  " + "  ".join(part for part in (question, listed) if part) + end)
        if not answer:
            if ranked:
                return usual
            note("  " + _("type a number from 1 to {count}").format(count=len(options)))
            continue
        if answer.isdecimal() and 1 <= int(answer) <= len(options):
            return int(answer) - 1
        found = [at for at, option in enumerate(options) if option.casefold().startswith(answer.casefold())]
        if len(found) == 1:
            return found[0]
        wrong = _("{text} is none of these; type a number from 1 to {count}")
        note("  " + wrong.format(text=repr(answer), count=len(options)))


def confirmed(*, yes: bool) -> bool:
    """Whether the user agrees to sign. Without a terminal, running the command counts as agreement.

    The exception is a "no" waiting on standard input, as from `echo n | hamkor revoke`.
    """
    if yes or not (sys.stdin.isatty() or can_ask()):
        return yes or not is_no(waiting_line())
    with suppress(EOFError):
        return agreed(_("Sign this?"), default=False)
    return False
