"""The top-level parser, the handling of an unknown first word, and the reporting of errors."""

import argparse
import sys
from collections.abc import Iterable, Sequence
from typing import Any, Final

from node.cli.parsing.arguments import Parser
from node.cli.toplevel.short_help import first_page
lazy from node.cli.terminal.output import flowing

_NEAR_MIN: Final = 3  # a shorter word is never taken for a mistyped command


class Unused:
    """A stand-in for the parser of a command that was not chosen.

    Building all parsers takes longer than most commands.
    """

    def __getattr__(self, _name: str) -> Any:
        return self

    def __call__(self, *_words: Any, **_settings: Any) -> "Unused":
        """Ignore whatever is declared."""
        return self

    def __getitem__(self, _at: int) -> "Unused":
        return self


class Chosen(argparse._SubParsersAction):  # type: ignore[type-arg]  # noqa: SLF001  # it has no other name
    """A set of subcommands of which only the one named `only` gets a real parser. If that is None, all do."""

    only: str | None = None

    def add_parser(self, name: str, **settings: Any) -> Any:
        """Return the command's parser, or a stand-in if another command was chosen."""
        if self.only is None or name == self.only:
            return super().add_parser(name, **settings)
        self.choices[name] = Unused()
        return self.choices[name]


class Front(Parser):
    """The parser of the whole command line. Its help is the short first page."""

    def format_help(self, formatter: argparse.HelpFormatter | None = None) -> str:
        return first_page()


def near(word: str, names: Iterable[str]) -> list[str]:
    """Return the names that differ from `word` by one letter added, dropped or replaced, or by two swapped letters."""
    if len(word) < _NEAR_MIN:
        return []
    return [name for name in names if _is_one_edit_away(word.casefold(), name)]


def _is_one_edit_away(word: str, name: str) -> bool:
    at = next((at for at, (a, b) in enumerate(zip(word, name, strict=False)) if a != b), min(len(word), len(name)))
    word_rest, name_rest = word[at:], name[at:]
    is_swapped = word_rest[:2] == name_rest[:2][::-1] and word_rest[2:] == name_rest[2:]
    is_replaced = word_rest[1:] == name_rest[1:]
    is_added_or_dropped = word_rest[1:] == name_rest or word_rest == name_rest[1:]
    return word != name and (is_replaced or is_added_or_dropped or is_swapped)


def alone(words: Sequence[str], word: str) -> bool:
    """Return whether `word` is the whole command line, apart from --home and --lang."""
    rest = list(words)
    for option in ("--home", "--lang"):
        while option in rest:
            at = rest.index(option)
            del rest[at : at + 2]
    return rest == [word]


def fail(message: str, status: int) -> int:
    """Print an error as one line on standard error, and return `status`.

    Control characters are replaced, so that text from a peer or a file name cannot steer the terminal.
    """
    line = "".join(letter if letter.isprintable() else "\ufffd" for letter in " ".join(message.split()))
    sys.stderr.write(flowing(f"hamkor: {line}", sys.stderr) + "\n")
    return status
