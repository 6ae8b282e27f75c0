"""Reads passphrases, from the person or from a file descriptor."""

import os
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Final

from keys.errors import KeyFileError, PassphraseError, UsageError
from keys.files import replace_file
from keys.keyfile import COSTS, KeyOwner, load_key_file, read_cost, read_owner
from keys.passphrases import normalize_passphrase
from keys.signing import SigningKey
from keys.translatable import translatable
from node.app.core.interaction import agreed, notify
from node.system.clock import wall_ms
from node.text.i18n import _, translate
from node.text.notices import Notice, notice_of
from node.text.prompter import current_prompter

_PASSPHRASE_BYTES_MAX: Final = 1024
_NEW_CHARS_MIN: Final = 8
_TRIES: Final = 3
_SHIFT_MS: Final = 8 * 3_600_000


def try_passphrases(
    path: Path, ask: Callable[[], bytes], *, unlock_advice: Callable[[Path], str] | None = None
) -> tuple[SigningKey, KeyOwner]:
    """Decrypt a key file with up to three passphrases from `ask`. Raises PassphraseError after the last.

    At the second prompt of a shift, an officer is shown what `unlock_advice` returns for the key, if anything.
    """
    is_officer = read_owner(path).rank == "officer"
    with current_prompter().hidden_typing():  # people type the next try while one is being checked
        for tries_left in reversed(range(_TRIES)):
            if unlock_advice and is_officer:
                _advise_at_second_prompt(path, unlock_advice)
            try:
                return load_key_file(path, ask())
            except PassphraseError:
                if not tries_left:
                    raise
                notify(Notice(_("Wrong passphrase. Check the keyboard layout and Caps Lock."), is_alarm=True))
    raise AssertionError("the last try returns or raises")


def _advise_at_second_prompt(path: Path, unlock_advice: Callable[[Path], str]) -> None:
    """Count a prompt for this key, and show the advice if it is the second of the shift."""
    if _count_prompt(path) == 2 and (advice := unlock_advice(path)):
        notify(Notice("", advice))


def goes_on() -> bool:
    """Ask whether the person wants three more tries at the passphrase."""
    with suppress(EOFError):
        return agreed(_("Wrong passphrase three times. Try again?"))
    return False


def _count_prompt(path: Path) -> int:
    """Count one more prompt for a key's passphrase, in a file beside the key, and return the count for this shift."""
    counter, now_ms = path.with_name(f"{path.name}.asked"), wall_ms()
    try:
        began_ms, count = map(int, counter.read_text("ascii").split())
    except OSError, ValueError:
        began_ms, count = now_ms, 0
    if not 0 <= now_ms - began_ms < _SHIFT_MS:
        began_ms, count = now_ms, 0
    with suppress(OSError):  # the key is on a read-only medium; the hint is then never shown
        replace_file(counter, f"{began_ms} {count + 1}\n".encode())
    return count + 1


def choose_passphrase(what: str, *, is_optional: bool = False) -> bytes:
    """Ask for a new passphrase until it is typed the same twice, so that a typo loses no earlier input.

    `is_optional` says that the command has --no-passphrase, which is then named if the person types nothing.
    """
    while True:
        passphrase = ask_passphrase(_("Choose a passphrase for {what}: ").format(what=translate(what)))
        if not passphrase and is_optional:
            advice = _(
                "If this node must start unattended, press Ctrl-C and run the command again with --no-passphrase."
            )
            notify(Notice(_("The passphrase cannot be empty."), advice))
        elif refusal := _find_fault(passphrase):
            notify(notice_of(refusal))
        else:
            repeated = ask_passphrase(_("Repeat the passphrase: "))
            if repeated == passphrase:
                return passphrase
            if repeated:
                notify(Notice(_("the two passphrases differ")))


def check_new_passphrase(passphrase: bytes) -> None:
    """Raise KeyFileError for a passphrase that a thief of the key file would soon find by trying."""
    if refusal := _find_fault(passphrase):
        raise refusal


def _find_fault(passphrase: bytes) -> KeyFileError | None:
    if len(normalize_passphrase(passphrase).decode(errors="replace").strip()) >= _NEW_CHARS_MIN:
        return None
    return KeyFileError(
        "a passphrase needs at least {count} characters; five random words are safe", count=_NEW_CHARS_MIN
    )


def ask_passphrase(prompt: str) -> bytes:
    """Return a passphrase that the person types without its being shown."""
    return current_prompter().ask_passphrase(prompt)


def read_passphrase(descriptor: int) -> bytes:
    """Return the next line of a file descriptor, without its line break. Raises UsageError."""
    raw = bytearray()
    try:
        while len(raw) <= _PASSPHRASE_BYTES_MAX and (part := os.read(descriptor, 1)) not in (b"", b"\n"):
            raw += part
    except (OSError, OverflowError) as error:
        why = error if isinstance(error, OSError) else translatable("there is no such file descriptor")
        raise UsageError("descriptor {descriptor} cannot be read: {why}", descriptor=descriptor, why=why) from None
    if len(raw) > _PASSPHRASE_BYTES_MAX:
        raise UsageError(
            "the passphrase on descriptor {descriptor} is over {passphrase_bytes_max} bytes",
            descriptor=descriptor,
            passphrase_bytes_max=_PASSPHRASE_BYTES_MAX,
        )
    return bytes(raw)


def unprotected_key(path: Path) -> tuple[SigningKey, KeyOwner] | None:
    """Return the key in a file that has no passphrase, like those of an exercise, or None if it has one."""
    if read_cost(path) == COSTS["none"]:
        with suppress(KeyFileError):  # it has a passphrase after all, with the cheapest key derivation
            return load_key_file(path, b"")
    return None
