"""Regular expressions that are compiled when they are first used, and the shapes that many modules look for."""

import re
from collections.abc import Callable, Iterator
from functools import cached_property
from typing import Any, Final

_DEFINED: Final[list["LazyPattern"]] = []


class LazyPattern:
    """Offers the methods of a compiled pattern. After its first call, each is that of `re.Pattern` itself.

    It is for the constants of a module, since it is kept until the process ends.

    >>> LazyPattern("[0-9]+").findall("12 g, 3 kg")
    ['12', '3']
    """

    def __init__(self, pattern: str, flags: int = 0) -> None:
        self.pattern, self.flags = pattern, flags
        _DEFINED.append(self)

    @cached_property
    def compiled(self) -> re.Pattern[str]:
        return re.compile(self.pattern, self.flags)

    @cached_property
    def match(self) -> Callable[..., re.Match[str] | None]:
        return self.compiled.match

    @cached_property
    def fullmatch(self) -> Callable[..., re.Match[str] | None]:
        return self.compiled.fullmatch

    @cached_property
    def search(self) -> Callable[..., re.Match[str] | None]:
        return self.compiled.search

    @cached_property
    def finditer(self) -> Callable[..., Iterator[re.Match[str]]]:
        return self.compiled.finditer

    @cached_property
    def findall(self) -> Callable[..., list[Any]]:
        return self.compiled.findall

    @cached_property
    def split(self) -> Callable[..., list[str]]:
        return self.compiled.split

    @cached_property
    def sub(self) -> Callable[..., str]:
        return self.compiled.sub

    @cached_property
    def subn(self) -> Callable[..., tuple[str, int]]:
        return self.compiled.subn


DIGIT: Final = LazyPattern(r"\d")
LETTER: Final = LazyPattern(r"[^\W\d_]")
TWO_LETTERS: Final = LazyPattern(r"[^\W\d_]{2}")
LETTER_RUN: Final = LazyPattern(r"[^\W\d_]+")
WORD: Final = LazyPattern(r"\w+")
PLAIN_DECIMAL: Final = LazyPattern(r"-?\d+(\.\d+)?")  # as the schemas ask for it: a point, and never thousands
ISO_DAY: Final = LazyPattern(r"\d{4}-\d{2}-\d{2}")
WHOLE_ID: Final = LazyPattern("[0-9a-f]{64}")  # of an entry, or of a file's chunk
ID_PREFIX: Final = LazyPattern("[0-9a-f]{7,64}")  # no id is shown with fewer digits


def compile_patterns() -> list[re.Pattern[str]]:
    """Compile the patterns of all modules that are loaded. Raises re.error for a broken one."""
    return [pattern.compiled for pattern in _DEFINED]
