"""Text as people and their programs save it: with a byte order mark, as UTF-16 from Notepad, in Windows' Cyrillic."""

import codecs
import re
from collections.abc import Iterable
from typing import Final

_MARKS: Final = (  # the longer first: UTF-32 begins as UTF-16 does
    (codecs.BOM_UTF8, "utf-8-sig"),
    (codecs.BOM_UTF32_LE, "utf-32"),
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
)
_LOOKED_AT: Final = 4096  # bytes
_CYRILLIC: Final = "cp1251"
_READ: Final = re.compile(r"[А-Яа-яЁёЎўЄєІіЇїҐґ№«»“”„‘’–—…°§±·\u00a0]")  # what Windows-1251 is used for here
_READ_MIN: Final = 0.9  # of the letters beyond ASCII


def encoding_of(parts: Iterable[bytes]) -> str | None:
    """Detect the encoding of a text given in parts; None if it is unknown. Reads the text at most once.

    Valid UTF-8 is taken as UTF-8, since hardly any other text is. Otherwise a text that reads as Cyrillic is
    Windows-1251.
    """
    decoder = codecs.getincrementaldecoder("utf-8")()
    first, other = True, 0
    read = 0
    valid = True
    for part in parts:
        if first:
            first = False
            marked = next((name for mark, name in _MARKS if part.startswith(mark)), None) or _zeros(part[:_LOOKED_AT])
            if marked:
                return marked
        if b"\x00" in part:
            return None
        if valid:
            try:
                decoder.decode(part)
                continue
            except UnicodeDecodeError:
                valid = False
        beyond = re.sub(rb"[\x00-\x7f]+", b"", part).decode(_CYRILLIC, "replace")
        other += len(beyond)
        read += len(_READ.findall(beyond))
    if valid:
        try:
            decoder.decode(b"", final=True)
        except UnicodeDecodeError:
            return None
        return "utf-8"
    return _CYRILLIC if read >= _READ_MIN * other else None


def _zeros(start: bytes) -> str | None:
    """UTF-16 without a mark: every other byte of ASCII letters is zero."""
    pairs = len(start) // 2
    if pairs and start[1::2].count(0) > pairs // 3 and not start[::2].count(0):
        return "utf-16-le"
    if pairs and start[::2].count(0) > pairs // 3 and not start[1::2].count(0):
        return "utf-16-be"
    return None


def decoded(raw: bytes) -> str | None:
    """The text in some bytes, or None where they are none."""
    encoding = encoding_of([raw])
    return None if encoding is None else raw.decode(encoding, "replace" if encoding == _CYRILLIC else "strict")
