"""Recovers a home that lost its store and kept its key: a new store starts from the charter, and peers refill it.

A marker file stays in the store until the node has caught up with a peer. Meanwhile nodes that were heard before, or
are in the settings, may link although nothing here certifies them yet. The node signs nothing, because only its peers
know how far its log went.
"""

from contextlib import closing
from pathlib import Path

from keys.files import create_file, delete_durably
from keys.paths import exists, is_file
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger, create, load
from ledger.entries.recount import remeasure_logs
from ledger.storage import Storage
from ledger.storage.lmdb_store import Displacement, LmdbStorage, displaced_error
from node.home.last_seen import load_heard
from node.home.layout import Home
lazy from ledger.search.sqlite.projection import Projection


def is_gone(home: Home) -> bool:
    """Return whether the home's store file is missing or empty."""
    file = home.store_path / "data.mdb"
    return not is_file(file) or not file.stat().st_size


def find_displacement(ledger: Ledger) -> Displacement:
    """Return whether the file of a ledger's store was "removed" or "overwritten" since it was opened, or else ""."""
    return ledger.storage.displacement() if isinstance(ledger.storage, LmdbStorage) else ""


def check_store_in_place(ledger: Ledger) -> None:
    """Raise StorageError if the store would refuse every write, because its file was removed or overwritten."""
    if isinstance(ledger.storage, LmdbStorage) and ledger.storage.displacement():
        raise displaced_error(ledger.storage.path)


def is_awaited(home: Home) -> bool:
    """Return whether the store was recreated and is not yet known to be complete."""
    return exists(_marker_path(home))


def load_or_renew(home: Home, storage: Storage) -> Ledger:
    """Load the ledger from a home's store. If the store is empty, start a new ledger that peers will refill."""
    with storage.read() as view:
        is_empty = view.get("meta", b"format") is None
    if is_empty:
        forget_index(home)
    if is_empty and not is_awaited(home):
        create_file(_marker_path(home), b"")
    if not is_empty:
        remeasure_logs(storage)
    ledger = create(storage, home.charter_file()) if is_empty else load(storage)
    ledger.awaited = is_awaited(home)
    return ledger


def renew(home: Home) -> bool:
    """Recreate a home's store if it is missing, and return whether it was."""
    if not is_gone(home):
        return False
    with closing(home.open_store()) as storage:
        load_or_renew(home, storage)
    return True


def forget_index(home: Home) -> None:
    """Reset the search index: its arrival numbers belong to the lost store.

    Peers may refill the new store past the index's cursor within a second. Raises StorageError.
    """
    if exists(home.search_path):
        Projection(home.search_path).start_again()


def complete(home: Home) -> None:
    """Mark the refilled store as complete. Raises OSError."""
    delete_durably(_marker_path(home))


def known_before(home: Home, given: frozenset[PublicKey]) -> frozenset[PublicKey]:
    """Return the nodes that may connect while the store is refilled: those in `given`, and those heard before."""
    return given | load_heard(home).keys()


def _marker_path(home: Home) -> Path:
    return home.store_path / "awaited"
