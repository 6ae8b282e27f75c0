"""Reads a home's ledger, even while its node runs, and writes parts of it as bundles."""

from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from pathlib import Path
from threading import RLock
from typing import Final

from keys.errors import LocalError, StorageError
from keys.files import written_file
from keys.paths import exists
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger, load
from node.app.core.files import check_own, check_target
from node.app.core.settled_store import settled_view
from node.client.offline import check_network
from node.home import Home
from node.home.bundle_export import write_bundle
from node.text.i18n import _, translate
from node.text.notices import Notice

# LMDB opens a store only once in a process, so the officers of a station take turns.
_TURNS: Final[dict[Path, RLock]] = {}


@contextmanager
def open_reader(home: Home, *, settled: bool = False) -> Iterator[Ledger]:
    """Open a home's ledger read-only; its node may be running. For `settled`, see `settled_view`."""
    check_own(home)
    with _TURNS.setdefault(home.store_path, RLock()), closing(home.open_store(readonly=True)) as storage:
        if settled:
            with settled_view(home, storage) as (view, _settled):
                ledger = load(storage, view)
        else:
            ledger = load(storage)
        check_network(ledger, home)
        yield ledger


def damage_notices(damage: str, file: Path | None) -> list[Notice]:
    """Warn that a file is incomplete if it was written from a damaged store. `damage` is `Ledger.damage`."""
    text = _("{file} contains only what could be read: {why}")
    return [Notice(text.format(file=file, why=translate(damage)))] if damage else []


def write_bundle_file(ledger: Ledger, path: Path, logs: Mapping[PublicKey, int]) -> int:
    """Write a bundle to a file with mode 0600, atomically and durably. Return the number of its entries.

    The arguments are those of `write_bundle`. Only an older bundle may be replaced.

    Raises:
        LocalError: the disk failed, or `path` is a file of another kind.
        StorageError: the store is damaged, and the incomplete bundle would replace an older one.
    """
    check_target(path, "bundle")
    try:
        with written_file(path) as file:
            count = write_bundle(ledger, file.write, logs)
            if ledger.damage and exists(path):
                raise StorageError(
                    "{path} was not overwritten, because part of the store cannot be read; choose another name. "
                    "{damage}",
                    path=path,
                    damage=ledger.damage,
                )
    except OSError as error:
        raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None
    return count
