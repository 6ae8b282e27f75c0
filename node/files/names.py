"""Safe, distinct local names for a record's files, on every file system.

The sender chooses an attachment's name. Most names stay as they are. The exceptions are names that are hidden or read
as an option (`.bash_profile`, `-rf`), that Windows or a memory stick does not take, that are too long, and those that
hide what they are: control characters and marks that turn the direction of writing.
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
_BLANK: Final = frozenset("\u115f\u1160\u2800\u3164\uffa0")  # count as letters or signs, and show nothing
_DEVICES: Final = frozenset(
    ["CON", "PRN", "AUX", "NUL", "CLOCK$", "CONIN$", "CONOUT$"]
    + [port + digit for port in ("COM", "LPT") for digit in "0123456789¹²³"]
)


@dataclass(frozen=True, slots=True)
class Named:
    """A file as its sender describes it. digits: its SHA-256. own: of the agency whose record it belongs to."""

    name: str
    digits: str
    own: bool
    time_ms: int


def safe_name(name: str) -> str:
    """The name under which a file may be written anywhere; most names are that already."""
    shown = (" " if unicodedata.category(char) == "Zs" else char for char in PurePosixPath(name).name)
    text = "".join(char if _is_plain(char) else "_" for char in shown).strip(" ").rstrip(" .")
    if not text.strip("._"):
        text = "file"
    if text[0] in ".-" or text.partition(".")[0].rstrip(" ").upper() in _DEVICES:
        text = "_" + text
    return _with(text, "")


def _is_plain(char: str) -> bool:
    return char.isprintable() and char not in _FORBIDDEN and char not in _BLANK


def _with(name: str, mark: str) -> str:
    """The name with a mark before its suffix, cut where it would be too long."""
    suffix = PurePosixPath(name).suffix
    if len(suffix.encode()) > _SUFFIX_BYTES_MAX:
        suffix = ""
    stem = name.removesuffix(suffix)
    room = NAME_BYTES_MAX - len((mark + suffix).encode())
    if len(stem.encode()) > room:
        stem = stem.encode()[:room].decode("utf-8", "ignore").rstrip(" .")
    return stem + mark + suffix


def _folded(name: str) -> str:
    """Equal for names that some file system takes for one: they differ in case, or in how letters are composed."""
    return unicodedata.normalize("NFD", unicodedata.normalize("NFD", name).casefold())


def names_here(files: Sequence[Named]) -> list[str]:
    """A name for each file, in their order; the same content under one name has one. Depends on nothing else.

    Where several share a name, the first of the agency whose record it is keeps it, so that nobody else can take its
    place. The others have the beginning of their SHA-256 in it.
    """
    wanted: dict[tuple[str, str], tuple[str, bool]] = {}  # name as compared, SHA-256 -> name, whether of the agency
    for file in sorted(files, key=lambda file: (not file.own, file.time_ms, file.digits, file.name)):
        name = safe_name(file.name)
        wanted.setdefault((_folded(name), file.digits), (name, file.own))
    sharing = Counter(folded for folded, _ in wanted)
    names: dict[tuple[str, str], str] = {}
    taken: set[str] = set()
    for (folded, digits), (name, own) in wanted.items():
        if folded not in taken and (own or sharing[folded] == 1):
            names[folded, digits] = name
            taken.add(folded)
    for key, (name, _) in wanted.items():
        if key not in names:
            names[key] = next(marked for marked in _alternatives(name, key[1]) if _folded(marked) not in taken)
            taken.add(_folded(names[key]))
    return [names[_folded(safe_name(file.name)), file.digits] for file in files]


def _alternatives(name: str, digits: str) -> Iterator[str]:
    for size in (8, 16, 64):
        yield _with(name, f"-{digits[:size]}")
    for number in itertools.count(2):
        yield _with(name, f"-{digits}-{number}")
