"""A home that has lost its store and kept its key: the store is made anew from the charter, and its peers fill it.

Until the node and another hold the same, a file in the store says that this is so. Meanwhile the nodes that were heard
before, or stand in the settings, may link though nothing here certifies them yet. And the node signs nothing: how far
its log went is known to others alone.
"""

from contextlib import closing
from pathlib import Path

from keys.files import create_file
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger, create, load
from ledger.entries.recount import measure_anew
from ledger.storage import Storage
from node.home import Home
from node.requests.silent_nodes import load_heard


def is_gone(home: Home) -> bool:
    """Whether there is no store in a home that once had one, or nothing in its file."""
    file = home.store_path / "data.mdb"
    return not file.is_file() or not file.stat().st_size


def is_awaited(home: Home) -> bool:
    """Whether the store was made anew, and is not known to be whole again."""
    return _sign(home).exists()


def load_or_renew(home: Home, storage: Storage) -> Ledger:
    """The ledger in a home's store; a new one where that is empty."""
    with storage.read() as view:
        is_empty = view.get("meta", b"format") is None
    if is_empty:
        forget_index(home)
    if is_empty and not is_awaited(home):
        create_file(_sign(home), b"")
    if not is_empty:
        measure_anew(storage)
    ledger = create(storage, home.charter_file()) if is_empty else load(storage)
    ledger.awaited = is_awaited(home)
    return ledger


def renew(home: Home) -> bool:
    """Make a home's store anew where it is gone; whether it was."""
    if not is_gone(home):
        return False
    with closing(home.open_store()) as storage:
        load_or_renew(home, storage)
    return True


def forget_index(home: Home) -> None:
    """Have the search index begin anew: it counts entries in the order in which they came into the store that was.

    Peers may fill the new one within a second, beyond where the index is. Raises StorageError.
    """
    from ledger.search.projection import Projection  # not above: SQLite is loaded only where it is needed

    if home.search_path.exists():
        Projection(home.search_path).start_again()


def complete(home: Home) -> None:
    """Nothing is waited for any more. Raises OSError."""
    _sign(home).unlink(missing_ok=True)


def known_before(home: Home, given: frozenset[PublicKey]) -> frozenset[PublicKey]:
    """The nodes that may link while nothing certifies them here; given: those of the settings."""
    return given | load_heard(home).keys()


def _sign(home: Home) -> Path:
    return home.store_path / "awaited"
