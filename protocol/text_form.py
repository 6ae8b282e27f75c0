"""The text form of a card, a charter or an invitation: it survives a mail, a chat, a paste (SPEC.md 19.1).

    BEGIN HAMKOR CARD
    base32 of the file ‖ the first 5 bytes of its SHA-256, in lines of 64
    END HAMKOR CARD

Only letters and digits matter, in either case. So quoting marks, changed line ends, spaces, another encoding and
surrounding text do no harm. The checksum detects lost or changed characters.
"""

import re
from base64 import b32decode, b32encode
from binascii import Error
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from collections.abc import Iterator
from hashlib import sha256
from typing import Final

from keys.errors import FormatError
from keys.translatable import translatable

TEXT_KINDS: Final = ("card", "charter", "invitation")
_CHECK_BYTES: Final = 5
_LINE_CHARS: Final = 64
_MARK: Final = re.compile(rf"(BEGIN|END)[\W_]{{1,40}}HAMKOR[\W_]{{1,40}}({'|'.join(TEXT_KINDS)})(?![^\W_])", re.I)
_QUOTED_PRINTABLE: Final = re.compile("=([0-9A-F]{2}|\r?\n)")  # a mail that was saved before it was decoded
_QUOTING: Final = re.compile("^.*>", re.M)  # also with initials before it: "AK> "


def to_text(file: bytes) -> str:
    """Return the text form of a card, charter or invitation. Raises FormatError for other files, such as keys."""
    kind = next((kind for kind in TEXT_KINDS if file.startswith(f"hamkor {kind} ".encode())), None)
    if kind is None:
        raise FormatError("only cards, charters and invitations have a text form")
    letters = b32encode(file + sha256(file).digest()[:_CHECK_BYTES]).decode().rstrip("=")
    lines = [letters[start : start + _LINE_CHARS] for start in range(0, len(letters), _LINE_CHARS)]
    return "\n".join([f"BEGIN HAMKOR {kind.upper()}", *lines, f"END HAMKOR {kind.upper()}", ""])


def from_text(raw: bytes, kind: str) -> list[bytes]:
    """Return the distinct files of that kind in a text, in order. The list is empty if the text has none.

    Raises FormatError if every block of that kind is cut short or damaged.
    """
    files: dict[bytes, None] = {}
    problem: FormatError | None = None
    for block in _find_blocks(_decode_text(raw), kind):
        try:
            files[_decode_block(block, kind)] = None
        except FormatError as error:
            problem = problem or error
    if problem is not None and not files:  # a damaged quotation next to an intact copy is ignored
        raise problem
    return list(files)


def is_over(raw: bytes) -> bool:
    """Return whether a text form has reached its END line. This is for reading a paste line by line."""
    marks = _MARK.findall(_decode_text(raw))
    return bool(marks) and marks[-1][0].upper() == "END"


def _decode_text(raw: bytes) -> str:
    """Decode text saved by any program. Only ASCII letters matter."""
    text = raw.decode("utf-16" if raw.startswith((BOM_UTF16_BE, BOM_UTF16_LE)) else "utf-8", "replace")
    return _QUOTED_PRINTABLE.sub(lambda escape: "" if escape[1].isspace() else " ", text.replace("\0", ""))


def _find_blocks(text: str, kind: str) -> Iterator[str | None]:
    """Yield the text between each BEGIN and END of that kind; None if one of the two is missing."""
    start = None
    for mark in _MARK.finditer(text):
        if mark[2].lower() != kind:
            continue
        if mark[1].upper() == "BEGIN":
            if start is not None:
                yield None
            start = mark.end()
        else:
            yield None if start is None else text[start : mark.start()]
            start = None
    if start is not None:
        yield None


def _decode_block(block: str | None, kind: str) -> bytes:
    """Decode the text between BEGIN and END into the file. Raises FormatError if it is None or damaged."""
    name = kind.upper()
    if block is None:
        raise FormatError(
            "this {kind} is incomplete: copy all of it, from BEGIN HAMKOR {name} to END HAMKOR {name}",
            kind=translatable(kind),
            name=name,
        )
    letters = "".join(filter(str.isalnum, _QUOTING.sub("", block))).upper()
    try:
        raw = b32decode(letters + "=" * (-len(letters) % 8))
    except Error, ValueError:
        raw = b""
    file, checksum = raw[:-_CHECK_BYTES], raw[-_CHECK_BYTES:]
    if not file.startswith(f"hamkor {kind} ".encode()) or sha256(file).digest()[:_CHECK_BYTES] != checksum:
        raise FormatError(
            "some characters of this {kind} were lost or changed in transit: copy it again", kind=translatable(kind)
        )
    return file
