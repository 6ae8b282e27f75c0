"""Prints the demo: numbered phases, their details, and commands to copy."""

import shlex
import shutil
import sys
from collections.abc import Callable
from pathlib import Path
from textwrap import wrap
from typing import Final

from node.cli.terminal.output import bold, say_lines, terminal_width

_COLUMNS_MAX: Final = 79
_INDENT: Final = "   "
_NO_BREAK_SPACE: Final = "\xa0"


class Narrator:
    """Wraps everything to 80 columns or to a narrower terminal, also in a pipe.

    With `to_stderr`, standard output stays free for JSON.
    """

    def __init__(self, *, to_stderr: bool) -> None:
        self._to_stderr = to_stderr
        self._phase_count = 0

    def phase(self, text: str) -> None:
        """Begin the next numbered phase."""
        self._phase_count += 1
        self.heading(text, label=f"{self._phase_count}. ")

    def heading(self, text: str, label: str = "") -> None:
        """Print a blank line and a line in bold."""
        self._print("")
        self._wrap(text, label, str if self._to_stderr else bold)

    def paragraph(self, text: str) -> None:
        """Print text from the left margin."""
        self._wrap(text, "")

    def detail(self, text: str, label: str = "") -> None:
        """Print an indented line. If it is wrapped, the text stays to the right of `label`."""
        self._wrap(text, _INDENT + label)

    def commands(self, *rows: tuple[str, str]) -> None:
        """Print commands, each with its purpose as a shell comment. A command is never wrapped."""
        column = max(len(command) for command, _purpose in rows) + 2
        lines = [f"{_INDENT}{command:<{column}}# {purpose}" for command, purpose in rows]
        if max(map(len, lines)) > _width():
            lines = []
            for command, purpose in rows:
                lines += wrap(purpose, _width(), initial_indent=f"{_INDENT}# ", subsequent_indent=f"{_INDENT}# ")
                lines.append(_INDENT + command)
        for line in lines:
            self._print(line)

    def _wrap(self, text: str, start: str, style: Callable[[str], str] = str) -> None:
        lines = wrap(
            text,
            _width(),
            initial_indent=start,
            subsequent_indent=" " * len(start),
            break_long_words=False,
            break_on_hyphens=False,
        )
        for line in lines:
            self._print(style(line.replace(_NO_BREAK_SPACE, " ")))

    def _print(self, line: str) -> None:
        if self._to_stderr:
            sys.stderr.write(line + "\n")
        else:
            say_lines([line])


def unbroken(command: str) -> str:
    """Return a command that stays on one line when the sentence around it is wrapped."""
    return command.replace(" ", _NO_BREAK_SPACE)


def program_name() -> str:
    """Return what the user must type to start this program: after `make demo`, it is not on the PATH."""
    launcher = Path(sys.argv[0])
    if launcher.name != "hamkor":  # Python was started with a module.
        return shlex.join(sys.orig_argv[: len(sys.orig_argv) - len(sys.argv) + 1])
    on_path = shutil.which("hamkor")
    if on_path is not None and Path(on_path).resolve() == launcher.resolve():
        return "hamkor"
    return shlex.quote(sys.argv[0])


def _width() -> int:
    return min(terminal_width() - 1, _COLUMNS_MAX)
