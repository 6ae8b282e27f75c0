"""Stands in for the terminal while a command runs: keeps what it prints, and answers what it asks.

At a question that has no answer yet the command stops, and the page shows buttons. The browser then sends the form
again with the answer, and the command runs from its start. So nothing waits between two requests. An answer counts only
for the very words that were shown: if the readers of a sealed record change meanwhile, the officer is asked again.
"""

import io
import re
import sys
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from hashlib import sha256
from typing import Final

from node.cli.table import COMMANDS
from node.i18n import _
from node.session.prompt import PROMPTER, Unranked

_COMMAND: Final = re.compile(rf"\bhamkor (?:{'|'.join(COMMANDS)})\b|(?<!\S)--[a-z]")
_BRACKETS: Final = re.compile(r" \([^()]*\)")
_CLAUSE: Final = re.compile(r"(?=[;.] )")


class UnansweredError(Exception):
    """Stops a command at a question. It is no HamkorError, which commands catch.

    options: the token to send back -> its words. lines: what the command printed before.
    likeliest: the index of the option that Enter may take.
    """

    def __init__(self, question: str, options: dict[str, str], lines: list[str], likeliest: int | None) -> None:
        super().__init__(question)
        self.question = question
        self.options = options
        self.lines = lines
        self.likeliest = likeliest


class Dialogue:
    """One run of a command. tokens: the answers so far."""

    def __init__(self, tokens: Iterable[str] = ()) -> None:
        self.declined = False  # the last answer was a no
        self._tokens = set(tokens)
        self._output = io.StringIO()

    @contextmanager
    def running(self) -> Iterator[None]:
        """Take the terminal's place. The streams are the whole process's, so commands run in one thread."""
        streams, before = (sys.stdin, sys.stdout, sys.stderr), PROMPTER.set(self)
        sys.stdin, sys.stdout, sys.stderr = io.StringIO(), self._output, self._output
        try:
            yield
        finally:
            sys.stdin, sys.stdout, sys.stderr = streams
            PROMPTER.reset(before)

    def take_lines(self) -> list[str]:
        """What was printed since the last call."""
        lines = self._output.getvalue().splitlines()
        self._output.seek(0)
        self._output.truncate()
        return [without_commands(line.strip()) for line in lines if line.strip()]

    def choose(self, question: str, options: Sequence[str]) -> int:
        """As `Prompter`."""
        return self._answer(question, options, None if isinstance(options, Unranked) else 0)

    def agree(self, question: str, *, default: bool) -> bool:
        """As `Prompter`."""
        self.declined = self._answer(question, (_("Yes"), _("No")), 0 if default else 1) == 1
        return not self.declined

    def _answer(self, question: str, options: Sequence[str], likeliest: int | None) -> int:
        lines = self.take_lines()
        digest = sha256(repr((lines, question, [*options])).encode()).hexdigest()[:16]
        tokens = {f"{digest}.{index}": option for index, option in enumerate(options)}
        for index, token in enumerate(tokens):
            if token in self._tokens:
                return index
        raise UnansweredError(question, tokens, lines, likeliest)


def without_commands(sentence: str) -> str:
    """A command's sentence without its advice on what to type. The first clause always stays."""
    first, *rest = _CLAUSE.split(_BRACKETS.sub(lambda part: "" if _COMMAND.search(part[0]) else part[0], sentence))
    return first + "".join(clause for clause in rest if not _COMMAND.search(clause))
