"""The terminal's `Prompter`. Notices and questions go to standard error, so that standard output stays the result."""

import os
import sys
from collections.abc import Iterable, Sequence
from contextlib import AbstractContextManager, suppress
from contextvars import ContextVar
from textwrap import wrap
from typing import Final
lazy import getpass
lazy import termios

from keys.errors import UsageError
from node.app.core.interaction import Likeliest, OtherAnswerError, Unranked, YesOrNo, notify
from node.cli.terminal.output import alarm, flowing, note, terminal_width
from node.cli.terminal.progress import ProgressBar
from node.cli.terminal.prompt import is_no, line, waiting_line, yes_or_no
from node.system.descriptors import wait_readable
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import ProgressDisplay, Prompter
lazy from node.cli.terminal.checklist import work_through
lazy from node.cli.terminal.echo import echo_off
lazy from node.text.checklist import Checklist
lazy from protocol.text_form import is_over

_PASTE_S: Final = 0.05  # lines that follow faster than this were pasted
_PASTE_END_S: Final = 0.2  # a pasted file is over when no further line comes for this long
# Collects the notices of a writing command that prints JSON.
command_notices: Final[ContextVar[list[Notice] | None]] = ContextVar("command_notices", default=None)


def print_notices(notices: Iterable[Notice]) -> None:
    for notice in notices:
        notify(notice)


class TerminalPrompter(Prompter):
    """Talks to the person at the terminal. Under a script it still prints notices, but nobody is present."""

    def is_person(self) -> bool:
        return sys.stdout is not None and sys.stdout.isatty()

    def is_present(self) -> bool:
        return sys.stdin is not None and sys.stdin.isatty() and sys.stderr.isatty()

    def notify(self, notice: Notice) -> None:
        if (collected := command_notices.get()) is not None:
            collected.append(notice)
        if notice.is_cut_off:
            return
        if notice.is_alarm:
            alarm(notice.with_advice())
        else:
            note(notice.with_advice())

    def agree(self, question: str, *, default: bool) -> bool:
        other = question.other if isinstance(question, YesOrNo) else ""
        if other:
            note(_("{action}: type +").format(action=other))
        while True:
            answer = line(f"{question} {_('[Y/n]') if default else _('[y/N]')} ").casefold()
            if not answer:
                return default
            if other and answer == "+":
                raise OtherAnswerError
            if (meaning := yes_or_no(answer)) is not None:
                return meaning

    def choose(self, question: str, options: Sequence[str]) -> int:
        """Ask until the person types an option's number or the beginning of its text."""
        if not self.is_present():
            listed = "  ".join(_number_options(options))
            raise UsageError("{question} Possible answers: {options}", question=question, options=listed)
        default = None if isinstance(options, Unranked) else options.at if isinstance(options, Likeliest) else 0
        prompt = _offer(question, options) + (" > " if default is None else f" [{default + 1}] > ")
        only_choice = _("the only choice is 1; to stop, press Ctrl-C") if len(options) == 1 else ""
        while True:
            answer = line(prompt)
            if not answer:
                if default is not None:
                    return default
                note("  " + (only_choice or _("type a number from 1 to {count}").format(count=len(options))))
                continue
            if answer.isdecimal() and 1 <= int(answer) <= len(options):
                return int(answer) - 1
            matching = [at for at, option in enumerate(options) if option.casefold().startswith(answer.casefold())]
            if len(matching) == 1:
                return matching[0]
            message = _("{text} is not one of the choices; type a number from 1 to {count}")
            note("  " + (only_choice or message.format(text=repr(answer), count=len(options))))

    def check(self, checklist: "Checklist") -> "Checklist":
        return work_through(self, checklist)

    def ask_text(self, question: str, initial: str = "") -> str:
        """Read a line, and any lines that were pasted with it: those would otherwise go to the next prompt."""
        lines = [line(f"{question} > ", initial)]
        while sys.stdin.isatty() and wait_readable([sys.stdin], _PASTE_S):
            lines.append(line("> "))
        return "\n".join(lines).strip()

    def ask_paste(self, prompt: str, size_max: int) -> bytes:
        if not sys.stdin.isatty():
            return sys.stdin.buffer.read(size_max + 1)
        note(prompt)
        return _read_paste(sys.stdin.fileno(), size_max)

    def confirm_signing(self) -> bool:
        """Ask at a terminal. A script has agreed by running the command, unless it pipes in a "no"."""
        if not (sys.stdin.isatty() or self.is_present()):
            return not is_no(waiting_line())
        with suppress(EOFError):
            return self.agree(_("Sign this?"), default=False)
        return False

    def can_ask_passphrase(self) -> bool:
        """Return whether standard input is a terminal. The prompt goes there even if standard error is redirected."""
        return sys.stdin.isatty()

    def ask_passphrase(self, prompt: str) -> bytes:
        try:
            return getpass.getpass(flowing(prompt.rstrip(), sys.stderr) + " ").encode("utf-8", "surrogateescape")
        except EOFError:
            raise UsageError("no passphrase was given") from None

    def hidden_typing(self) -> AbstractContextManager[None]:
        return echo_off()

    def progress(self, unit: str) -> AbstractContextManager[ProgressDisplay]:
        return ProgressBar(unit)


def _read_paste(terminal: int, size_max: int) -> bytes:
    """Read a paste up to the end of its text form. The rest is discarded, because the shell would run it."""
    pasted = bytearray()
    chunk = b"-"
    while chunk and len(pasted) <= size_max and not (b"END" in chunk.upper() and is_over(bytes(pasted))):
        chunk = os.read(terminal, 1 << 16)
        pasted += chunk
    while chunk and wait_readable([terminal], _PASTE_END_S):
        chunk = os.read(terminal, 1 << 16)
    termios.tcflush(terminal, termios.TCIFLUSH)
    return bytes(pasted)


def _number_options(options: Sequence[str]) -> list[str]:
    mark = ")" if any(option[:1].isdigit() for option in options) else ""  # "1 2 kg" would read as one number
    return [f"{number}{mark} {option}" for number, option in enumerate(options, 1)]


def _offer(question: str, options: Sequence[str]) -> str:
    """Return the start of the prompt: the question and options if they fit one line; otherwise print them above it."""
    listed = "  ".join(_number_options(options))
    if len(question) + len(listed) <= terminal_width() - 16:
        return "  " + "  ".join(part for part in (question, listed) if part)
    note(f"  {question}")
    unbreakable = "  ".join(option.replace(" ", "\xa0") for option in _number_options(options))
    for part in wrap(unbreakable, terminal_width() - 8):  # breaks only between the options
        note("    " + part.replace("\xa0", " "))
    return "  "
