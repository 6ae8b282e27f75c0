"""Unlocks the officer's key for a reading, or notes that the answer lacks what it would decrypt.

It loads none of the code that decrypts, so a command whose key stays locked does not wait for that.
"""

from pathlib import Path

from keys.errors import PassphraseError
from keys.keyfile import load_key_file
from node.app.core.passphrase import ask_passphrase, try_passphrases
from node.app.core.session import Session
from node.text.i18n import _
from node.text.prompter import current_prompter


def may_use_own_key(session: Session, path: Path, name: str, entry_count: int, *, may_skip: bool = True) -> bool:
    """Return whether the key may decrypt its `entry_count` entries. If not, count them in the session's coverage.

    With `may_skip`, the person is asked now and may decline. Without it, `Session.signer` will ask them.
    """
    if session.open_signer(path) is not None:
        return True
    can_unlock = session.passphrase_fd is not None or current_prompter().can_ask_passphrase()
    if session.memory.asks_to_open and can_unlock and (not may_skip or unlock_if_wanted(session, path, name)):
        return True
    session.coverage.locked = entry_count
    session.coverage.takes_passphrase_fd = session.accepts_passphrase_fd and not can_unlock
    return False


def unlock_if_wanted(session: Session, path: Path, name: str) -> bool:
    """Offer to unlock the officer's key for a list, and return whether it is unlocked now.

    If the person declines or types wrong passphrases, they still get the plain records.
    """

    def prompt() -> bytes:
        passphrase = ask_passphrase(_("Passphrase of {name} (press Enter to skip sealed records): ").format(name=name))
        if not passphrase:
            raise EOFError
        return passphrase

    if session.passphrase_fd is not None:
        if passphrase := session.passphrase(name):
            session.memory.unlocked[path] = load_key_file(path, passphrase)
        return bool(passphrase)
    try:
        session.memory.unlocked[path] = try_passphrases(path, prompt, unlock_advice=session.unlock_advice)
    except EOFError, PassphraseError:
        return False
    return True
