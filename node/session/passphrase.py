"""Reading passphrases, from the terminal or from a file descriptor."""

import getpass
import os
import sys
from contextlib import suppress
from pathlib import Path
from typing import Final

from keys.errors import KeyFileError, UsageError
from keys.keyfile import COSTS, KeyOwner, load_key_file, read_cost
from keys.signing import SigningKey
from keys.translatable import told
from node.i18n import _, spoken
from node.render import flowing, note

_PASSPHRASE_BYTES_MAX: Final = 1024


def choose_passphrase(what: str) -> bytes:
    """Ask for a new passphrase until it is typed the same twice, so that a typo loses no earlier input."""
    while True:
        given = ask_passphrase(_("Choose a passphrase for {what}: ").format(what=spoken(what)))
        if not given:
            note(_("an empty passphrase protects nothing"))
        elif given == ask_passphrase(_("Once more: ")):
            return given
        else:
            note(_("the two passphrases differ"))


def ask_passphrase(prompt: str) -> bytes:
    """A passphrase typed at the terminal, unseen."""
    try:
        return getpass.getpass(flowing(prompt.rstrip(), sys.stderr) + " ").encode("utf-8", "surrogateescape")
    except EOFError:
        raise UsageError("no passphrase was given") from None


def read_passphrase(descriptor: int) -> bytes:
    """The next line of a file descriptor."""
    raw = bytearray()
    try:
        while len(raw) <= _PASSPHRASE_BYTES_MAX and (part := os.read(descriptor, 1)) not in (b"", b"\n"):
            raw += part
    except (OSError, OverflowError) as error:
        why = error if isinstance(error, OSError) else told("there is no such descriptor")
        raise UsageError("descriptor {descriptor} cannot be read: {why}", descriptor=descriptor, why=why) from None
    if len(raw) > _PASSPHRASE_BYTES_MAX:
        raise UsageError(
            "the passphrase on descriptor {descriptor} is over {passphrase_bytes_max} bytes",
            descriptor=descriptor,
            passphrase_bytes_max=_PASSPHRASE_BYTES_MAX,
        )
    return bytes(raw)


def unprotected_key(path: Path) -> tuple[SigningKey, KeyOwner] | None:
    """The key in a file that was made without a passphrase, as those of an exercise are; None: it has one."""
    if read_cost(path) == COSTS["none"]:
        with suppress(KeyFileError):  # no: with one that is cheap to guess
            return load_key_file(path, b"")
    return None
