"""The warning that an officer gets before their first unencrypted record."""

from contextlib import suppress

from keys.files import owned_file
from keys.signing import PublicKey
from node.app.core.interaction import notify
from node.home import Home
from node.text.i18n import _
from node.text.notices import Notice


def tell_plain(home: Home, officer: PublicKey, *, already_said: bool = False, remember: bool = True) -> bool:
    """Warn an officer, once per machine and before signing, that every agency can read unencrypted records.

    Returns whether it warned. Without `remember`, the warning is repeated until `remember_warning` is called.
    """
    warned_keys = ""
    with suppress(OSError):
        warned_keys = home.told_path.read_text(encoding="ascii", errors="replace")
    if already_said or officer.hex() in warned_keys.split():
        return False
    text = _("your record is unencrypted: every agency in this network can read it and keeps a copy.")
    notify(Notice(text, _("To limit the readers: hamkor seizure --to WHO, hamkor new TYPE --to WHO")))
    if remember:
        remember_warning(home, officer)
    return True


def remember_warning(home: Home, officer: PublicKey) -> None:
    """Record that the officer needs no further warning on this machine."""
    with suppress(OSError):  # then it is told again
        owned_file(home.told_path)
        with home.told_path.open("a", encoding="ascii") as file:
            file.write(f"{officer.hex()}\n")
