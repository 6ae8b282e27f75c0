"""Copies a home as it is now, without its key. Its node may be running."""

from dataclasses import dataclass
from pathlib import Path
from shutil import rmtree

from keys.errors import LocalError
from keys.files import owned_folder, replace_file, sync_disk, sync_folder
from node.app.core.session import Session
from node.app.reading.bundles import log_marked_export
from node.app.reading.settled_store import settled_view
from node.app.reading.store import open_reader
from node.home import Home
from node.home.copies import save_files, save_settings


@dataclass(frozen=True, slots=True)
class CopyResult:
    folder: Path
    entries: int
    root: bytes
    is_complete: bool  # it has every entry that other nodes attest


def make_copy(session: Session, folder: Path) -> CopyResult:
    """Copy the home into a new folder, which is removed again if that fails."""
    home = session.home
    if folder.exists():
        raise LocalError("{path} exists already; nothing was changed", path=folder)
    with open_reader(home) as ledger:
        logs = {head.key: 0 for head in ledger.heads}
    log_marked_export(session, logs)
    try:
        is_complete = _copy_home(home, folder)
    except OSError as error:
        rmtree(folder, ignore_errors=True)
        raise LocalError("{path} cannot be written: {strerror}", path=folder, strerror=error) from None
    except BaseException:
        rmtree(folder, ignore_errors=True)
        raise
    with open_reader(Home(folder)) as ledger:
        return CopyResult(folder, ledger.entries, ledger.root(), is_complete)


def _copy_home(home: Home, folder: Path) -> bool:
    """Copy the store, the attached files and the settings. Return whether the copy has every attested entry."""
    owned_folder(folder)
    storage = home.open_store(readonly=True)
    try:
        with settled_view(home, storage) as (view, settled):
            storage.copy_to(folder / "store", view)
    finally:
        storage.close()
    save_files(home, Home(folder))
    sync_disk(folder)  # before the settings, which make it a home
    replace_file(folder / "charter", home.charter_file())
    save_settings(home, Home(folder))
    sync_folder(folder.parent)
    return settled
