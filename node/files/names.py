"""Safe, distinct local names for a record's files, on every file system.

The sender chooses an attachment's name. Most names stay as they are. The exceptions are names that are hidden or read
as an option (`.bash_profile`, `-rf`), that Windows or a memory stick does not accept, that are too long, and those that
hide what they are: control characters and marks that reverse the direction of writing.
"""

import itertools
import unicodedata
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath
from typing import Final

NAME_BYTES_MAX: Final = 255  # of one name on nearly every file system
_SUFFIX_BYTES_MAX: Final = 32  # a longer one says nothing about the kind of file
_FORBIDDEN: Final = frozenset('<>:"/\\|?*')
_BLANK: Final = frozenset("\u115f\u1160\u2800\u3164\uffa0")  # classed as letters or symbols, but invisible
_DEVICES: Final = frozenset(
    ["CON", "PRN", "AUX", "NUL", "CLOCK$", "CONIN$", "CONOUT$"]
    + [port + digit for port in ("COM", "LPT") for digit in "0123456789¹²³"]
)


@dataclass(frozen=True, slots=True)
class Named:
    """A file as its sender describes it. `digits` is its SHA-256, and `own` says that the record's agency sent it."""

    name: str
    digits: str
    own: bool
    time_ms: int


def safe_name(name: str) -> str:
    """Return a form of `name` that can safely be written on any file system. Most names do not change."""
    chars = (" " if unicodedata.category(char) == "Zs" else char for char in PurePosixPath(name).name)
    text = "".join(char if _is_safe_char(char) else "_" for char in chars).strip(" ").rstrip(" .")
    if not text.strip("._"):
        text = "file"
    if text[0] in ".-" or text.partition(".")[0].rstrip(" ").upper() in _DEVICES:
        text = "_" + text
    return _insert_before_suffix(text, "")


def _is_safe_char(char: str) -> bool:
    return char.isprintable() and char not in _FORBIDDEN and char not in _BLANK


def _insert_before_suffix(name: str, mark: str) -> str:
    """Return `name` with `mark` inserted before its suffix, shortened if it would be too long."""
    suffix = PurePosixPath(name).suffix
    if len(suffix.encode()) > _SUFFIX_BYTES_MAX:
        suffix = ""
    stem = name.removesuffix(suffix)
    stem_bytes_max = NAME_BYTES_MAX - len((mark + suffix).encode())
    if len(stem.encode()) > stem_bytes_max:
        stem = stem.encode()[:stem_bytes_max].decode("utf-8", "ignore").rstrip(" .")
    return stem + mark + suffix


def _fold_name(name: str) -> str:
    """Return a form that is equal for names which some file system treats as one, by case or by Unicode composition."""
    return unicodedata.normalize("NFD", unicodedata.normalize("NFD", name).casefold())


def names_here(files: Sequence[Named]) -> list[str]:
    """Return a distinct local name for each file, in order. Files with the same name and content share one.

    The result depends only on `files`. If several share a name, the first file of the record's own agency keeps it, so
    that nobody else can take its place. The others get the beginning of their SHA-256 added.
    """
    wanted: dict[tuple[str, str], tuple[str, bool]] = {}  # (folded name, SHA-256) -> (name, from the record's agency)
    for file in sorted(files, key=lambda file: (not file.own, file.time_ms, file.digits, file.name)):
        name = safe_name(file.name)
        wanted.setdefault((_fold_name(name), file.digits), (name, file.own))
    sharing = Counter(folded for folded, _ in wanted)
    names: dict[tuple[str, str], str] = {}
    used_names: set[str] = set()
    for (folded, digits), (name, own) in wanted.items():
        if folded not in used_names and (own or sharing[folded] == 1):
            names[folded, digits] = name
            used_names.add(folded)
    for key, (name, _) in wanted.items():
        if key not in names:
            names[key] = next(marked for marked in _alternatives(name, key[1]) if _fold_name(marked) not in used_names)
            used_names.add(_fold_name(names[key]))
    return [names[_fold_name(safe_name(file.name)), file.digits] for file in files]


def _alternatives(name: str, digits: str) -> Iterator[str]:
    """Yield ever more specific variants of a name: with part of the hash, with all of it, then numbered."""
    for size in (8, 16, 64):
        yield _insert_before_suffix(name, f"-{digits[:size]}")
    for number in itertools.count(2):
        yield _insert_before_suffix(name, f"-{digits}-{number}")
