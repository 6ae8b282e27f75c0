"""Wipes erased texts from a home: its store, the attached files, and copies of the store."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from shutil import rmtree

from keys.errors import StorageError
from ledger.entries.eraser import is_erased
from ledger.entries.ledger import Ledger
from node.files.store import FileStore
from node.home.layout import Home
from node.home.store_repair import PUT_ASIDE


def scrub(home: Home, ledger: Ledger, files_go: Callable[[set[bytes]], object] = lambda _: None) -> bool:
    """Wipe erased texts; True if none are left. The search index follows by itself. Raises StorageError.

    files_go: called with the lists of the files that are about to be deleted.
    """

    def drop(gone: set[bytes], kept: set[bytes]) -> None:
        files_go(gone)
        store = FileStore(home.files_path)
        store.drop(gone, kept)
        store.forget_steps([file for file in gone if not store.is_pinned(file)])  # no offer outlasts a plain erasure
        drop_copies(home)

    return ledger.scrub(drop)


def drop_sealed_files(home: Home, ledger: Ledger, files: Sequence[bytes]) -> None:
    """Delete the files of these lists, which steps attached that were sealed and are erased. Cost: 1 us an entry."""
    if files:
        store = FileStore(home.files_path)
        kept = store.steps().keys() - set(erased_files(store, ledger))
        gone = set(files) - kept
        for list_hash in gone:
            store.unpin(list_hash)
        store.drop(gone, ledger.attached() | kept)
        store.forget_steps(gone)


def erased_files(store: FileStore, ledger: Ledger) -> list[bytes]:
    """The sealed files whose noted steps are all erased. Raises StorageError."""
    with ledger.storage.read() as view:
        return [file for file, steps in store.steps().items() if all(is_erased(view, step) for step in steps)]


def drop_copies(home: Home) -> None:
    """Delete the cached views of the past, and any store that was set aside as unrepairable. Raises StorageError.

    A command that is making a copy now finds it gone. Any later copy has no erased text.
    """
    try:
        (home.store_path / PUT_ASIDE).unlink(missing_ok=True)
        home.intake_path.unlink(missing_ok=True)  # where `hamkor stick` was killed
        for copy in [path for path in home.pasts_path.glob("*") if path.is_dir()]:  # those that are not whole yet, too
            with suppress(FileNotFoundError):  # somebody else deletes it, too
                rmtree(copy)
    except OSError as error:
        raise StorageError(
            "copies in {path} hold erased texts and cannot be deleted: {strerror}",
            path=home.pasts_path,
            strerror=error.strerror,
        ) from None
