"""The top-level parser, the handling of an unknown first word, and the reporting of errors."""

import argparse
import sys
from collections.abc import Iterable, Sequence
from typing import Any, Final

from node.cli.parsing.arguments import Parser
from node.cli.toplevel.short_help import first_page

_NEAR_MIN: Final = 3  # letters of a word that may be a mistyped command


class Unused:
    """Stands for the parser of a command that was not asked for: to build all costs more than most commands."""

    def __getattr__(self, _name: str) -> Any:
        return self

    def __call__(self, *_words: Any, **_settings: Any) -> "Unused":
        """Whatever is declared, nothing comes of it."""
        return self

    def __getitem__(self, _at: int) -> "Unused":
        return self


class Chosen(argparse._SubParsersAction):  # type: ignore[type-arg]  # noqa: SLF001  # it has no other name
    """Commands of which only `only` is built; None: all."""

    only: str | None = None

    def add_parser(self, name: str, **settings: Any) -> Any:
        """The command's parser, or a stand-in if another command was chosen."""
        if self.only is None or name == self.only:
            return super().add_parser(name, **settings)
        self.choices[name] = Unused()
        return self.choices[name]


class Front(Parser):
    """The parser of the whole command line, whose help is the first page."""

    def format_help(self) -> str:
        """The first page."""
        return first_page()


def near(word: str, names: Iterable[str]) -> list[str]:
    """The names that are one letter off: one more, one less, another one, or two that changed places."""
    if len(word) < _NEAR_MIN:
        return []
    return [name for name in names if _one_off(word.casefold(), name)]


def _one_off(word: str, name: str) -> bool:
    at = next((at for at, (a, b) in enumerate(zip(word, name, strict=False)) if a != b), min(len(word), len(name)))
    one, other = word[at:], name[at:]
    swapped = one[:2] == other[:2][::-1] and one[2:] == other[2:]
    return word != name and (one[1:] == other[1:] or one[1:] == other or one == other[1:] or swapped)


def alone(words: Sequence[str], word: str) -> bool:
    """Whether `word` is the whole command line, apart from --home and --lang."""
    rest = list(words)
    for option in ("--home", "--lang"):
        while option in rest:
            at = rest.index(option)
            del rest[at : at + 2]
    return rest == [word]


def fail(message: str, status: int) -> int:
    """One line on standard error; what a peer or a file name smuggled into it cannot steer the terminal."""
    line = "".join(letter if letter.isprintable() else "\ufffd" for letter in " ".join(message.split()))
    from node.cli.terminal.output import flowing  # not above: most commands do not fail

    sys.stderr.write(flowing(f"hamkor: {line}", sys.stderr) + "\n")
    return status
