"""The files that people pass by hand (SPEC.md 2.3).

Each starts with the line `hamkor <kind> 1`, followed by one canonical value.
"""

from typing import Final

from keys.errors import FormatError
from protocol.codec import Value, decode, encode
from protocol.limits import ITEMS_MAX

_PREFIX: Final = b"hamkor "
_BOM: Final = b"\xef\xbb\xbf"  # some editors put it before a text
_LINE_BYTES_MAX: Final = 40
_KINDS: Final = ("bundle", "card", "charter", "heads", "invitation", "key", "mark")  # all that begin with such a line


def pack_file(kind: str, value: object) -> bytes:
    """Return a file of that kind that contains `value`. Raises TypeError if the value has no canonical form."""
    return _PREFIX + kind.encode() + b" 1\n" + encode(value)


def unpack_file(raw: bytes, kind: str, *, size_max: int, items_max: int = ITEMS_MAX) -> Value:
    """Return the value in a file of that kind. Raises FormatError, which says what the file is instead.

    At most `size_max` bytes may follow the first line, and an array may have at most `items_max` items.
    """
    line, newline, _ = raw[: _LINE_BYTES_MAX + 1].partition(b"\n")
    actual_kind, _, version = line[len(_PREFIX) :].decode("ascii", "replace").partition(" ")
    expected_line = _PREFIX + kind.encode() + b" 1"
    if line != expected_line and line.removeprefix(_BOM).rstrip(b"\r") == expected_line:
        raise FormatError(
            "this {kind} was converted as if it were a text file; copy it again, or send the output of hamkor text "
            "instead",
            kind=kind,
        )
    if not newline or not line.startswith(_PREFIX) or actual_kind not in _KINDS or not version.isdecimal():
        raise FormatError("this is not a hamkor {kind}: its first line is not 'hamkor {kind} 1'", kind=kind)
    if actual_kind != kind:
        raise FormatError("this is a hamkor {found}; a hamkor {kind} is expected here", found=actual_kind, kind=kind)
    if version != "1":
        raise FormatError(
            "this {kind} has format version {version}, but this hamkor reads only version 1; update hamkor",
            kind=kind,
            version=version,
        )
    try:
        return decode(raw[len(line) + 1 :], size_max=size_max, items_max=items_max)
    except FormatError as error:
        raise FormatError(
            "this {kind} is truncated or damaged; copy it again ({error})", kind=kind, error=error
        ) from None
