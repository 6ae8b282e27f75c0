"""Changes the passphrase of a key file. The key and its mark stay the same."""

from pathlib import Path

from keys.keyfile import COSTS, KeyOwner, read_cost, rewrite_key_file
from node.app.core.passphrase import unprotected_key
from node.app.core.session import Session
from node.client.writing import lock_key_file


def change_passphrase(session: Session, path: Path, *ranks: str, kdf: str | None = None) -> KeyOwner:
    """Ask for the old passphrase and a new one, rewrite the key file, and return its owner.

    Without `kdf`, a guess costs what it did before. Raises KeyFileError if the key has none of these ranks.
    """
    signer, owner = session.unlock(path, *ranks)
    passphrase, cost = session.passphrase(owner.name, new=True), read_cost(path)
    if kdf is not None or unprotected_key(path):
        cost = COSTS[kdf or "moderate"]
    with lock_key_file(path):
        rewrite_key_file(path, signer, passphrase, owner, cost)
    return owner
