"""The session of a command line, which alone may take its key and its purpose from the account that runs it."""

import os
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from keys.errors import HamkorError
from keys.keyfile import KeyOwner
from keys.unlocked_key import OpenedKey, find_unlocked_key
from node.app.core.interaction import can_ask
from node.app.core.key_files import officer_keys_in
from node.app.reading.session import ReadingSession
from node.system.accounts import account_folder
lazy from keys.locked_memory import close_to_others
lazy from node.app.reading.standing_purpose import settle_standing_purpose


@dataclass(slots=True, kw_only=True)
class TerminalSession(ReadingSession):
    """One command. It also looks at HAMKOR_KEY, HAMKOR_WHY, the account's unlocked key and the key files nearby."""

    json: bool = False  # the result is printed as JSON. No action may depend on that
    may_sign: bool = False  # it is a command that writes, with a key of the person

    def default_key(self) -> Path | None:
        if named_path := os.environ.get("HAMKOR_KEY"):
            return Path(named_path)
        unlocked = find_unlocked_key()
        return None if unlocked is None else unlocked.path

    def default_purpose(self) -> str:
        text, settled = os.environ.get("HAMKOR_WHY", "").strip(), self.memory.default_purposes
        if not text or self.is_source_untrusted:  # an auditor's own log of readings is not published
            return text
        if text not in settled:
            settled[text] = settle_standing_purpose(self, text)
        return settled[text]

    def shift_key(self) -> OpenedKey | None:
        return find_unlocked_key()

    def found_keys(self) -> dict[Path, KeyOwner]:
        """Return the officers' key files in the home. If it has none, a person gets those in the account's folder."""
        key_files = officer_keys_in(self.home.own_path)
        if not key_files and can_ask() and not self.home.exercise:
            with suppress(HamkorError):  # some accounts have no folder
                return officer_keys_in(account_folder())
        return key_files

    def guard_memory(self) -> None:
        close_to_others()
