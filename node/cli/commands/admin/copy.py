"""`hamkor copy`: copy this home as it is now, without its key; the node may run."""

from pathlib import Path
from shutil import rmtree

from keys.errors import LocalError
from keys.files import owned_folder, replace_file, sync_disk, sync_folder
from node.app.core.session import Session
from node.app.reading.bundles import log_marked_export
from node.app.reading.settled_store import settled_view
from node.app.reading.store import open_reader
from node.cli.parsing.arguments import Parser, add_why, runs
from node.cli.terminal.output import note, print_json, say
from node.home import Home
from node.home.copies import save_files, save_settings
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, copy, "hamkor copy /media/stick/hq-copy")
    parser.add_argument("folder", type=Path, help=_("a new folder for the copy, which you can audit, search or keep"))
    add_why(parser)


def copy(session: Session, *, folder: Path) -> int:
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
        entries, root = ledger.entries, ledger.root()
    if session.json:
        print_json({"folder": str(folder), "entries": entries, "root": root})
    else:
        text = _("{folder}: {entries} entries, ledger root {root}; the copy has no key, and is not a node")
        say(text.format(folder=folder, entries=entries, root=root.hex()[:16]))
    if not is_complete:
        note(_("other nodes attest entries that this node has not received; audit the copy to see which"))
    return 0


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
