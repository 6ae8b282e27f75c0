"""Makes a node with a new key from a copy of a home.

The old node's key is never used again, because it may have signed more than the copy holds. The copy's entries are
admitted as a bundle's are, so a copy that was altered on its way cannot slip anything in.

The settings are written last, since they make a folder a home. Until then a marker file says that a second attempt may
delete what the first one left.
"""

import re
import shlex
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from itertools import count
from pathlib import Path
from shlex import join

from keys.errors import HomeError, LocalError, StorageError
from keys.files import discard_durably, owned_folder
from keys.paths import exists, is_dir
from ledger.authority.evaluate import Authority, Standing
from ledger.entries.ledger import create
from ledger.search.sqlite.import_notes import NOTES_FILE
from node.app.admin.copy import UnfetchedFiles, inspect_home
from node.app.core.session import Session
from node.app.core.store import open_reader, write_bundle_file
from node.app.enrolment.existing import find_existing_home
from node.app.enrolment.new_home import NewNodeKey, NodePlan, create_node_key
from node.files.store import FileStore
from node.home import Home, open_home
from node.home.bundle_import import commit_bundle
from node.home.command_lines import command_for
from node.home.copies import newest_backup, read_origin, restore_files, settings_for_this_machine
from node.home.layout import SETTINGS, create_home, is_copy, write_settings
from node.home.settings import Settings
from node.home.sureness import mark_unsure
from node.home.unfinished import filling, list_parts
from node.requests.readings.journal_copy import read_ends
from node.system.accounts import group_of
from node.text.i18n import _
from node.text.notices import Notice


@dataclass(frozen=True, slots=True)
class RestoreResult:
    """What arrived in the new home."""

    entries: int
    warnings: tuple[str, ...]
    unfetched: UnfetchedFiles
    notices: tuple[Notice, ...] = ()  # unlike the warnings, they report no damage


def restore_node(session: Session, source: Home, path: Path, plan: NodePlan, entries: int) -> RestoreResult:
    """Make the node at `path` from the copy `source`, which has so many entries. The two may be one folder."""
    settings = _plan_settings(source.settings, plan, path)
    key = create_node_key(session, plan, settings)
    home, warnings = Home(path, settings), list[str]()
    with open_reader(source) as ledger:
        damage, unfetched = inspect_home(source, ledger)
        attached_files = ledger.attached()
        has_readings = read_ends(ledger.storage)[2] > 1  # the first line of a journal is no reading
    if exists(path) and path.samefile(source.path):
        _adopt_copy(home, key)
    else:
        entries, warnings = _fill_home(source, home, key)
    with suppress(StorageError):  # the node tries again when it starts
        FileStore(home.files_path).delete_strays(lambda: attached_files)
    notices = []
    if has_readings and not path.samefile(source.path):
        text = _("The old node had not logged its last readings yet. Keep the copy, which has them: {command}")
        words = ["hamkor", "--home", str(source.path), "--charter", str(home.charter_path), "consultations"]
        notices.append(Notice(text.format(command=shlex.join(words))))
    if damage.pieces:
        text = _("{count} pieces of attached files are damaged in the copy, and were left out")
        warnings.append(text.format(count=damage.pieces))
    if damage.has_damaged_notes:
        text = _("the list of imported rows, {path}, is damaged; put it back from an earlier copy, and keep those")
        warnings.append(text.format(path=path / NOTES_FILE))
    return RestoreResult(entries, tuple(warnings), unfetched, tuple(notices))


def find_restored_node(session: Session, copy: Path, plan: NodePlan) -> Home | None:
    """Return the node that an earlier `restore` of this copy has made, or None. Raises LocalError for another node."""
    path = session.new_home_path
    if not exists(path / SETTINGS) or is_copy(Home(path)):
        return None
    source = Home(path) if exists(copy) and copy.samefile(path) else open_copy(copy, path)
    home = find_existing_home(session, plan, source.charter().network_id)
    if read_origin(Home(path)) != read_origin(source):
        raise HomeError("{path} is a node that was not restored from this copy; nothing was changed", path=path)
    return home


def open_copy(path: Path, new_home: Path) -> Home:
    """Open a copy to restore into `new_home`. Raises HomeError, with what to do instead, for any other folder."""
    if not exists(path / SETTINGS):
        if newest := newest_backup(path):
            command = command_for(new_home, join(["restore", str(newest)]))
            raise HomeError(
                "{path} contains dated copies; to restore the newest: {command}", path=path, command=command
            )
        raise HomeError("{path} is not a complete copy made by hamkor copy or hamkor backup", path=path)
    source = open_home(path)
    if not is_copy(source):
        raise HomeError(
            "{path} is a node folder, not a copy. To give the node a new key: hamkor --home {path} rekey", path=path
        )
    return source


def read_copy(source: Home) -> tuple[Authority, int]:
    """Return a copy's certificates and its number of entries. Raises StorageError if even those are damaged."""
    try:
        with open_reader(source) as ledger:
            return ledger.authority, ledger.entries
    except StorageError:  # its advice is for a node, whose peers can refill the store
        raise StorageError(
            "the copy {path} is damaged; restore another one, or get the ledger from another node: hamkor setup",
            path=source.path,
        ) from None


def next_name(authority: Authority, old_node: Standing) -> str:
    """Return a name that was never used: "imt-4" leads to "imt-4-2", and that to "imt-4-3"."""
    used_names = {standing.name.casefold() for standing in authority.standings.values()}
    stem = re.sub(r"-\d+$", "", old_node.name)
    stem = stem if stem.casefold() in used_names else old_node.name
    return next(name for number in count(2) if (name := f"{stem}-{number}").casefold() not in used_names)


def _plan_settings(copied: Settings, plan: NodePlan, path: Path) -> Settings:
    """Return the copy's settings as this machine can use them, overridden by the options."""
    settings = settings_for_this_machine(copied)
    proxy = settings.proxy if plan.proxy is None else plan.proxy
    folder_group = group_of(path) if is_dir(path) else ""
    return replace(
        settings,
        listen=tuple(plan.listen or settings.listen),
        announce=tuple(plan.announce or settings.announce),
        proxy=proxy,
        group=folder_group or settings.group,
    )


def _adopt_copy(home: Home, key: NewNodeKey) -> None:
    """Turn a copy into a node where it is."""
    try:
        mark_unsure(home, key.signer.public)
        write_settings(home)
    except OSError as error:
        raise LocalError("{path} cannot be written: {strerror}", path=home.path, strerror=error) from None
    key.save(home)


def _fill_home(source: Home, home: Home, key: NewNodeKey) -> tuple[int, list[str]]:
    """Create a home with the copy's entries and files, and with the new key. Return what `_import_entries` does."""
    try:
        with filling(home) as new_parts:
            if existing_part := next((part for part in list_parts(home) if part not in new_parts), None):
                raise HomeError("{path} exists already; nothing was changed", path=existing_part)
            if not group_of(home.path):
                home.path.chmod(0o700)
            entries, warnings = _import_entries(source, home)
            restore_files(source, home)
            mark_unsure(home, key.signer.public)
            key.save(home)
            create_home(home.path, source.charter_file(), home.settings)
    except OSError as error:
        raise LocalError("{path} cannot be written: {strerror}", path=home.path, strerror=error) from None
    return entries, warnings


def _import_entries(source: Home, home: Home) -> tuple[int, list[str]]:
    """Verify the copy's entries into a new store. Return how many it holds, and a warning if any are missing."""
    owned_folder(home.incoming_path)
    bundle = home.incoming_path / "copy.bundle"
    with open_reader(source) as copied:
        write_bundle_file(copied, bundle, {head.key: 0 for head in copied.heads})
        expected, root, damage = copied.entries, copied.root(), copied.damage
    with closing(home.open_store()) as storage:
        ledger = create(storage, source.charter_file())
        ledger.apply(commit_bundle(ledger, str(bundle)))
        entries, is_complete = ledger.entries, ledger.root() == root and not damage
    discard_durably(home.incoming_path)
    if is_complete:
        return entries, []
    text = _("only {entries} of the copy's {expected} entries are intact; the rest can come from other nodes or copies")
    return entries, [text.format(entries=entries, expected=expected)]
