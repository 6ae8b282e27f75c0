"""Stands in for the terminal while a command runs: keeps what it prints, and answers what it asks.

At a question that has no answer yet the command stops, and the page shows buttons. The browser then sends the form
again with the answer, and the command runs from its start. So nothing waits between two requests. An answer counts only
for the very words that were shown: if the readers of a sealed record change meanwhile, the officer is asked again.
"""

import io
import re
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from hashlib import sha256
from typing import Final

from node.app.core.interaction import Prompter, Unranked, prompting
from node.cli.parsing.table import COMMANDS
from node.text.i18n import _
from node.text.notices import Notice

_COMMAND: Final = re.compile(rf"\bhamkor (?:{'|'.join(COMMANDS)})\b|(?<!\S)--[a-z]")
_BRACKETS: Final = re.compile(r" \([^()]*\)")
_CLAUSE: Final = re.compile(r"(?=[;.] )")


class UnansweredError(Exception):
    """Stops a command at a question. It is no HamkorError, which commands catch.

    options: the token to send back -> its words. lines: what the command printed before.
    likeliest: the index of the option that Enter may take.
    field: if the answer is a text, the name of its input, which starts out holding `initial`.
    """

    def __init__(
        self,
        question: str,
        options: dict[str, str],
        lines: list[str],
        likeliest: int | None,
        *,
        field: str = "",
        initial: str = "",
    ) -> None:
        super().__init__(question)
        self.question = question
        self.options = options
        self.lines = lines
        self.likeliest = likeliest
        self.field = field
        self.initial = initial


class Dialogue(Prompter):
    """The page's `Prompter`, for one run of an action.

    `tokens` are the buttons that were pressed so far. `texts` are the form's fields, among them the typed answers.
    """

    def __init__(self, tokens: Iterable[str] = (), texts: Mapping[str, str] | None = None) -> None:
        self.declined = False  # the last answer was a no
        self._tokens = set(tokens)
        self._texts = dict(texts or {})
        self._text_questions = 0
        self._lines: list[str] = []
        self._output = io.StringIO()

    @contextmanager
    def running(self) -> Iterator[None]:
        """Take the terminal's place. The streams are the whole process's, so commands run in one thread."""
        streams = sys.stdin, sys.stdout, sys.stderr
        sys.stdin, sys.stdout, sys.stderr = io.StringIO(), self._output, self._output
        try:
            with prompting(self):
                yield
        finally:
            sys.stdin, sys.stdout, sys.stderr = streams

    def take_lines(self) -> list[str]:
        """Return the notices that were given since the last call."""
        self._collect_output()
        lines, self._lines = self._lines, []
        return lines

    def _collect_output(self) -> None:
        lines = self._output.getvalue().splitlines()
        self._output.seek(0)
        self._output.truncate()
        self._lines += [without_commands(line.strip()) for line in lines if line.strip()]

    def is_present(self) -> bool:
        return True

    def notify(self, notice: Notice) -> None:
        self._collect_output()
        self._lines += filter(None, map(str.strip, notice.text.splitlines()))

    def ask_text(self, question: str, initial: str = "") -> str:
        """Return the text that the form carries for this question; without one, stop and ask for it."""
        lines = self.take_lines()
        self._text_questions += 1  # a question that is asked again must not get the rejected answer again
        field = f":text.{_digest(lines, question, [str(self._text_questions)])}"
        if field not in self._texts:
            raise UnansweredError(question, {}, lines, None, field=field, initial=initial)
        return self._texts[field]

    def choose(self, question: str, options: Sequence[str]) -> int:
        return self._answer(question, options, None if isinstance(options, Unranked) else 0)

    def agree(self, question: str, *, default: bool) -> bool:
        self.declined = self._answer(question, (_("Yes"), _("No")), 0 if default else 1) == 1
        return not self.declined

    def _answer(self, question: str, options: Sequence[str], likeliest: int | None) -> int:
        lines = self.take_lines()
        digest = _digest(lines, question, options)
        tokens = {f"{digest}.{index}": option for index, option in enumerate(options)}
        for index, token in enumerate(tokens):
            if token in self._tokens:
                return index
        raise UnansweredError(question, tokens, lines, likeliest)


def _digest(lines: Sequence[str], question: str, options: Sequence[str]) -> str:
    """Return a short hash of everything that the person sees with a question."""
    return sha256(repr((lines, question, [*options])).encode()).hexdigest()[:16]


def without_commands(sentence: str) -> str:
    """A command's sentence without its advice on what to type. The first clause always stays."""
    first, *rest = _CLAUSE.split(_BRACKETS.sub(lambda part: "" if _COMMAND.search(part[0]) else part[0], sentence))
    return first + "".join(clause for clause in rest if not _COMMAND.search(clause))
