"""The session that the page gives to actions. It signs through other processes, and opens no officer's key file."""

from collections.abc import Callable, Sequence
from pathlib import Path

from keys.errors import KeyFileError
from keys.keyfile import KeyOwner, load_key_file
from keys.signing import SigningKey
from keys.unlocked_key import OpenedKey
from node.app.reading.session import ReadingSession
from node.client import Node
from node.home import Home
from node.text.i18n import translate
from node.web.core.shift import Shift, Workplace, has_passphrase
from protocol.entry import EntryId
from protocol.frame import Draft


class NoPassphraseError(Exception):
    """Stops an action until the passphrase is typed. Its text says what was wrong with the last one."""


class PageSession(ReadingSession):
    """The session of one request, with the passphrase that came with it, if any."""

    def __init__(self, workplace: Workplace, shift: Shift, key: OpenedKey, passphrase: bytes | None) -> None:
        home = workplace.home
        super().__init__(command="page", home_option=home.path, used_home=home.path, key_option=shift.path)
        self.memory.unlocked[shift.path] = key, shift.owner
        self.memory.exercise_named = True  # the banner does that
        self.memory.derived = None if home.source is None else home
        self.is_writing = False  # otherwise it signs only the records of its own reading
        self.node_passphrase = b""  # of the node's own key, if the form has it
        self._home = home
        self._open_key = workplace.open_key
        self._shift = shift
        self._key = key
        self._passphrase = passphrase
        self._proven: OpenedKey | None = None

    @property
    def home(self) -> Home:
        """The page's home, whose files were read when it started."""
        return self._home

    def unlock(self, path: Path, *_ranks: str, **_checks: object) -> tuple[SigningKey, KeyOwner]:
        """Return the key after checking its passphrase, even though it is already open. Raises NoPassphraseError."""
        if path == self._home.key_path:
            return load_key_file(path, self.node_passphrase)
        if self._passphrase is None and (self._shift.shared or has_passphrase(path)):
            raise NoPassphraseError
        try:
            self._proven = self._proven or self._open_key(path, self._passphrase or b"")
        except KeyFileError as error:
            raise NoPassphraseError(translate(error.told)) from None
        return self._proven, self._shift.owner

    def sign(
        self,
        node: Node,
        signer: SigningKey,
        key_path: Path,
        kind: str,
        drafts: Sequence[Draft],
        progress: Callable[[int], None] | None = None,
        *,
        spaces: Sequence[bytes | None] = (),
    ) -> list[EntryId]:
        """Sign as any session does. On a shared account, writing needs the passphrase every time."""
        if self._shift.shared and self.is_writing:
            signer = self.unlock(key_path)[0]
        return super().sign(node, signer, key_path, kind, drafts, progress, spaces=spaces)

    def close(self) -> None:
        """Close this request's connections to the key, since its keeper accepts only a few."""
        for key in (self._proven, self._key):
            if key is not None and key is not self._shift.private_key:
                key.close()
