"""Reading passphrases, from the terminal or from a file descriptor."""

import os
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Final

from keys.errors import KeyFileError, PassphraseError, UsageError
from keys.files import replace_file
from keys.keyfile import COSTS, KeyOwner, load_key_file, read_cost, read_owner
from keys.signing import SigningKey
from keys.translatable import told
from node.app.core.interaction import agreed, current_prompter, notify
from node.system.clock import wall_ms
from node.text.i18n import _, spoken
from node.text.notices import Notice

_PASSPHRASE_BYTES_MAX: Final = 1024
_TRIES: Final = 3
_SHIFT_MS: Final = 8 * 3_600_000


def try_passphrases(path: Path, ask: Callable[[], bytes], *, offer_unlock: bool = True) -> tuple[SigningKey, KeyOwner]:
    """The key in a file, in up to three tries. Raises PassphraseError after the last.

    offer_unlock: tell an officer of `hamkor unlock` at the second prompt of a shift.
    """
    offer_unlock = offer_unlock and read_owner(path).rank == "officer"
    for left in reversed(range(_TRIES)):
        if offer_unlock and _count_prompt(path) == 2:
            notify(Notice("", _("To type it only once in a shift: hamkor unlock")))
        try:
            return load_key_file(path, ask())
        except PassphraseError:
            if not left:
                raise
            notify(Notice(_("Wrong passphrase. Check the keyboard's language and Caps Lock."), is_alarm=True))
    raise AssertionError("the last try returns or raises")


def goes_on() -> bool:
    """Whether the person wants three more tries."""
    with suppress(EOFError):
        return agreed(_("Wrong three times. Try again?"))
    return False


def _count_prompt(path: Path) -> int:
    """Which prompt of this shift for a key's passphrase this is; counted in a file beside the key."""
    counter, now_ms = path.with_name(f"{path.name}.asked"), wall_ms()
    try:
        began_ms, count = map(int, counter.read_text("ascii").split())
    except (OSError, ValueError):
        began_ms, count = now_ms, 0
    if not 0 <= now_ms - began_ms < _SHIFT_MS:
        began_ms, count = now_ms, 0
    with suppress(OSError):  # a key on a medium that takes no files: then nothing is offered
        replace_file(counter, f"{began_ms} {count + 1}\n".encode())
    return count + 1


def choose_passphrase(what: str, *, is_optional: bool = False) -> bytes:
    """Ask for a new passphrase until it is typed the same twice, so that a typo loses no earlier input.

    `is_optional` says that the command has --no-passphrase, which is then named if the person types nothing.
    """
    while True:
        given = ask_passphrase(_("Choose a passphrase for {what}: ").format(what=spoken(what)))
        if not given and is_optional:
            advice = _(
                "If this node must start unattended, press Ctrl-C and run the command again with --no-passphrase."
            )
            notify(Notice(_("An empty passphrase protects nothing."), advice))
        elif not given:
            notify(Notice(_("an empty passphrase protects nothing")))
        elif given == ask_passphrase(_("Once more: ")):
            return given
        else:
            notify(Notice(_("the two passphrases differ")))


def ask_passphrase(prompt: str) -> bytes:
    """A passphrase typed at the terminal, unseen."""
    return current_prompter().ask_passphrase(prompt)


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
