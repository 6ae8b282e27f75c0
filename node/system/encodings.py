"""Finds the encoding of a text that people have saved, with charset-normalizer."""

import codecs
import re
from collections.abc import Iterable
from typing import Final

lazy from charset_normalizer import from_bytes

# The list must stay this short: with a Western code page in it, the library misreads Uzbek texts in Windows-1251.
_ENCODINGS: Final = ["utf_16", "utf_16_le", "utf_16_be", "cp1251", "cp866", "koi8_r", "kz1048"]
_CHAOS_MAX: Final = 0.9  # the usual 0.2 refuses short lists of plates, whose words mix digits and letters
_SAMPLE_BYTES: Final = 1 << 16
_ASCII_LINE: Final = re.compile(rb"[\t\r\n -~]*")


def encoding_of(blocks: Iterable[bytes]) -> str | None:
    """Return the encoding of a text that is given in blocks; None if it is no text in an encoding of this region."""
    sample = bytearray()
    for line in (line for block in blocks for line in block.splitlines(keepends=True)):
        sample += b"" if _ASCII_LINE.fullmatch(line) else line  # such lines would only dilute the evidence
        if len(sample) > _SAMPLE_BYTES and len(sample) % 2 == 0 and line.endswith(b"\n"):  # no character is cut here
            break
    # The library takes some lists of Cyrillic plates in UTF-8 for a code page, so it is not asked about UTF-8.
    text = sample.decode("utf-8", "replace")
    if "\0" not in text and 3 * text.count("\ufffd") <= sum(not letter.isascii() for letter in text):
        return "utf-8-sig"  # reading it reports a damaged place
    match = from_bytes(sample, threshold=_CHAOS_MAX, cp_isolation=_ENCODINGS, preemptive_behaviour=False).best()
    return None if match is None or "\0" in str(match) else codecs.lookup(match.encoding).name


def decoded(raw: bytes) -> str | None:
    """Return a text that people have saved, or None if the bytes are none."""
    encoding = encoding_of([raw])
    try:
        return None if encoding is None else raw.decode(encoding)
    except UnicodeDecodeError:
        return None
