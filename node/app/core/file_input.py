"""Reads a file that people hand over, or its text form (SPEC.md 19.1): from a path or, as `-`, a paste or a pipe."""

from collections.abc import Sequence
from pathlib import Path
from typing import Final

from keys.errors import FormatError, HomeError, LocalError, UsageError
from keys.translatable import translatable
from node.home.layout import read_bounded
from node.text.i18n import _
from node.text.prompter import current_prompter
from protocol.limits import CARD_BYTES_MAX, CHARTER_BYTES_MAX, INVITATION_BYTES_MAX
from protocol.text_form import from_text

_SIZES: Final = {"card": CARD_BYTES_MAX, "charter": CHARTER_BYTES_MAX, "invitation": INVITATION_BYTES_MAX}
_WHAT: Final = {"card": "a card", "charter": "a charter", "invitation": "an invitation"}
_LINE_BYTES: Final = 64  # the first line of a file
_MAIL_BYTES: Final = 1024 * 1024  # allowed for the mail around a text form
_TEXT_COSTS: Final = 4  # bytes of text for each byte of the file: base32 with quoting, and twice that in UTF-16


def handed(path: Path, kind: str) -> bytes:
    """Return the one file of this kind that a person names or pastes. Raises LocalError and FormatError."""
    files = all_handed(path, kind)
    if len(files) > 1:
        raise UsageError(
            "{path} contains {count} texts of this kind, but only one is needed: remove the others",
            count=len(files),
            path=path,
        )
    return files[0]


def all_handed(path: Path, kind: str) -> Sequence[bytes]:
    """Return the file at `path` or, if that is a mail, every file of this kind whose text form it contains."""
    size_max = _SIZES[kind] + _LINE_BYTES
    raw = _read_file_or_paste(path, size_max * _TEXT_COSTS + _MAIL_BYTES, kind)
    if not raw.startswith(b"hamkor "):
        if texts := from_text(raw, kind):
            return texts
        other_kinds = [other for other in _SIZES if other != kind and from_text(raw, other)]
        if other_kinds:
            raise FormatError(
                "this is a hamkor {found}; a hamkor {kind} is expected here",
                found=translatable(other_kinds[0]),
                kind=translatable(kind),
            )
    if len(raw) > size_max:
        raise _make_size_error(path, size_max, kind)
    return [raw]


def begins(path: Path, start: bytes) -> bool:
    """Return whether a file starts with these bytes; False for a paste or an unreadable file."""
    try:
        with path.open("rb") as file:
            return path != Path("-") and file.read(len(start)) == start
    except OSError:  # the next read reports the error
        return False


def read_file(path: Path, size_max: int, what: str) -> bytes:
    """Return the content of a file that a person named. `what` names its kind in the error. Raises LocalError."""
    try:
        return read_bounded(path, size_max)
    except HomeError:
        raise LocalError(
            "{path} is too large to be {what} (over {size_max} bytes)",
            path=path,
            what=translatable(what),
            size_max=size_max,
        ) from None
    except OSError as error:
        raise LocalError("{path} cannot be read: {strerror}", path=path, strerror=error) from None


def _make_size_error(path: Path, size_max: int, kind: str) -> LocalError:
    return LocalError(
        "{path} is too large to be {what} (over {size_max} bytes)",
        path=path,
        what=translatable(_WHAT[kind]),
        size_max=size_max,
    )


def _read_file_or_paste(path: Path, size_max: int, kind: str) -> bytes:
    if path != Path("-"):
        return read_file(path, size_max, _WHAT[kind])
    prompt = _("Paste the whole text here, starting with BEGIN HAMKOR {name}:").format(name=kind.upper())
    raw = current_prompter().ask_paste(prompt, size_max)
    if len(raw) > size_max:
        raise _make_size_error(path, size_max, kind)
    return raw
