"""Opens the unsent texts beside a key file, as their officer could."""

import re
from pathlib import Path

from keys.keyfile import read_owner
from node.app.core.draft_cipher import decrypt_draft
from node.app.core.session import Session, SessionMemory


def open_saved(path: Path, key_path: Path, key) -> list:
    """Return each encrypted text in a file. `key` is the unlocked key of the file `key_path`."""
    session = Session(key_option=key_path, memory=SessionMemory(unlocked={key_path: (key, read_owner(key_path))}))
    return [decrypt_draft(session, text) for text in re.findall("[A-Za-z0-9+/]{120,}=*", path.read_text())]
