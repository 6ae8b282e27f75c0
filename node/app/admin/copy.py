"""Copies a home as it is now, without its key. Its node may be running."""

import re
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from keys.errors import LocalError
from keys.files import discard_durably, list_abandoned_temporaries, replace_file, sync_disk
from keys.paths import exists
from ledger.entries.eraser import attached, files_to_go, scan_attachments
from ledger.entries.ledger import Ledger
from ledger.entries.rows import find_entries_with_word, stored_body
from ledger.search.operations import step_operations
from ledger.search.sqlite.import_notes import NOTES_FILE, are_notes_damaged
from ledger.storage.damage import Undamaged
from ledger.storage.layout import stored_id
from node.app.admin.logged_export import logged_export
from node.app.core.session import Session
from node.app.core.settled_store import settled_view
from node.app.core.store import open_reader
from node.client.holdings import count_missing_from
from node.files.store import FileStore
from node.home import Home
from node.home.copies import damaged_chunks, origin_of, read_origin, save_files, save_settings
from node.home.layout import UNFINISHED
from node.home.unfinished import filling, remove_partial_copy
from node.system.clock import machine_ms
from protocol.body import parse_step

_BACKUP_NAME: Final = re.compile(r"hamkor-\d{4}-\d\d-\d\d-\d{6}(-\d+)?")


@dataclass(frozen=True, slots=True)
class UnfetchedFiles:
    """The attached files of which a home has nothing. Of sealed files, it knows only some (SPEC.md 13.7)."""

    count: int = 0
    records: tuple[str, ...] = ()  # the ids of the unsealed records from which `fetch` can get them


@dataclass(frozen=True, slots=True)
class CopyDamage:
    """What a restore could not get back from a copy."""

    has_damaged_entries: bool
    pieces: int  # of attached files, damaged or missing
    records: tuple[str, ...]  # the ids of the unsealed records that those files are attached to
    has_damaged_notes: bool  # on imported rows

    def __bool__(self) -> bool:
        return self.has_damaged_entries or self.pieces > 0 or self.has_damaged_notes


@dataclass(frozen=True, slots=True)
class CopyResult:
    folder: Path
    entries: int
    root: bytes
    is_complete: bool  # it has every entry that other nodes attest
    damage: CopyDamage
    unfetched: UnfetchedFiles
    missing: int = 0  # the entries that the node knew to be still to come


def make_copy(session: Session, folder: Path) -> CopyResult:
    """Copy the home into a new folder, which is removed again if that fails. A copy with damage is kept."""
    home = session.home
    with suppress(OSError):  # then it exists, which is reported next
        if exists(folder / UNFINISHED):
            remove_partial_copy(folder)
    if exists(folder):
        raise LocalError("{path} exists already; nothing was changed", path=folder)
    try:
        with logged_export(session, {}), filling(Home(folder)):
            is_complete = _copy_home(home, folder)
    except OSError as error:
        raise LocalError("{path} cannot be written: {strerror}", path=folder, strerror=error) from None
    with open_reader(Home(folder)) as ledger:
        damage, unfetched = inspect_home(Home(folder), ledger)
        missing = count_missing_from(ledger, home)
        if not damage:
            with suppress(OSError):  # a full or read-only disk is a reason to make a copy
                replace_file(home.backed_up_path, str(machine_ms()).encode())
        return CopyResult(folder, ledger.entries, ledger.root(), is_complete, damage, unfetched, missing)


def remove_partial_backups(home: Home, folder: Path) -> list[Path]:
    """Delete what interrupted backups have left in `folder`, and the home's abandoned temporary files.

    Return the folders that cannot be deleted.
    """
    discard_durably(*list_abandoned_temporaries(home.path))
    remaining = []
    for dated in folder.glob("hamkor-*"):
        if _BACKUP_NAME.fullmatch(dated.name) and read_origin(Home(dated)) in (None, origin_of(home)):
            try:
                remove_partial_copy(dated)
            except OSError:
                remaining.append(dated)
    return remaining


def inspect_home(home: Home, ledger: Ledger) -> tuple[CopyDamage, UnfetchedFiles]:
    """Read all that a copy or a stopped node holds, and return what is damaged and which files it never fetched.

    A file that the node has not fetched is no damage, but one of which it has only a part is.
    """
    store = FileStore(home.files_path, is_foreign=True)
    with ledger.storage.read() as txn:
        view = Undamaged(txn)
        files = [(list_hash, view.get("rows", place)) for list_hash, place in list(scan_attachments(view))]
    damaged = damaged_chunks(home)
    pieces, records = set(damaged), set[str]()
    unfetched = {list_hash for list_hash in store.steps() if not store.has(list_hash)}
    unfetched_steps: dict[bytes, bytes] = {}  # the file, by the id of the step that attaches it
    for list_hash, id_and_row in (*files, *((sealed, None) for sealed in store.pinned() | store.steps().keys())):
        chunks = [list_hash, *store.listed_chunks(list_hash)] if store.has(list_hash) else []
        lost = {chunk.hex() for chunk in chunks if chunk.hex() in damaged or not store.has(chunk)}
        pieces |= lost
        if lost and id_and_row is not None:
            records.add(parse_step(stored_body(id_and_row) or b"").record.hex())
        elif not chunks and id_and_row is not None:
            unfetched_steps[stored_id(id_and_row)] = list_hash
    steps = [step for step in ledger.entries_of(unfetched_steps) if step.body and ledger.status(step) == "ok"]
    withdrawn = _find_withdrawn_files(ledger) if steps else set()
    steps = [step for step in steps if unfetched_steps[step.id].hex() not in withdrawn]
    unfetched.update(unfetched_steps[step.id] for step in steps)
    lacking_records = sorted({parse_step(step.body or b"").record.hex() for step in steps})
    has_damaged_notes = are_notes_damaged(home.path / NOTES_FILE)
    return (
        CopyDamage(bool(view.lost or ledger.damage), len(pieces), tuple(sorted(records)), has_damaged_notes),
        UnfetchedFiles(len(unfetched), tuple(lacking_records)),
    )


def _find_withdrawn_files(ledger: Ledger) -> set[str]:
    """Return the hexadecimal hashes of the files that a step withdraws. `fetch` does not ask for those."""
    with ledger.storage.read() as txn:
        ids = find_entries_with_word(Undamaged(txn), "detach")
    return {str(step.fields.get("chunks")) for step in step_operations(ledger, ids) if step.fields.get("detach")}


def _copy_home(home: Home, folder: Path) -> bool:
    """Copy the store, the attached files and the settings. Return whether the copy has every attested entry."""
    storage = home.open_store(readonly=True)
    try:
        with settled_view(home, storage) as (view, settled):
            storage.copy_to(folder / "store", view)
            erased_files, _kept = files_to_go(view)  # the home has them until it is next wiped
            attached_files = attached(view)
        save_files(home, Home(folder))
        with storage.read() as view:
            # The step of a later file may be erased before a restored node gets it. Then nothing would name the file.
            later_files = attached(view) | files_to_go(view)[0]
    finally:
        storage.close()
    files = FileStore(Home(folder).files_path, is_foreign=True)
    files.drop((erased_files | later_files) - attached_files, attached_files)
    files.delete_strays(lambda: attached_files)
    sync_disk(folder)  # before the settings, which make it a home
    replace_file(folder / "charter", home.charter_file())
    save_settings(home, Home(folder))
    return settled
