"""Looks for a marked word in all files of a folder, also where nothing would read it."""

from collections.abc import Iterator
from compression import zstd
from contextlib import suppress
from pathlib import Path

from ledger.search.language.folding import coarse
from protocol.zstd_frame import MAGIC

MARK = "markerword77"
PARTS = [form[at : at + 7].encode() for form in (MARK, coarse(MARK)) for at in range(len(form) - 6)]
_PART = 4096  # bytes unpacked at once: what follows may be damaged


def unpacked(raw: bytes) -> Iterator[bytes]:
    """All that was packed and begins anywhere in a file, in use or not, as far as it can still be read."""
    at = raw.find(MAGIC)
    while at >= 0:
        unpack = zstd.ZstdDecompressor()
        with suppress(zstd.ZstdError):
            for start in range(at, len(raw), _PART):
                yield unpack.decompress(raw[start : start + _PART])
                if unpack.eof:
                    break
        at = raw.find(MAGIC, at + 1)


def marked(folder: Path) -> set[str]:
    """The files that hold the marked word, in whatever place, as it is or packed; or so much of it that it is known.

    A page of the index has of a word what the one before it has not.
    """
    found = set()
    for path in folder.rglob("*"):
        with suppress(FileNotFoundError):  # a running node replaces some
            raw = path.read_bytes().lower() if path.is_file() else b""
            parts = PARTS if path.name.startswith("search.db") else [MARK.encode()]
            found |= {path.name} if any(part in raw for part in parts) else set()
            if path.name == "data.mdb" and any(MARK.encode() in text.lower() for text in unpacked(path.read_bytes())):
                found.add("packed")
    return found
