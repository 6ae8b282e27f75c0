"""Marks a folder while a node or a copy is being made in it, so that the next attempt can clear up after a power cut.

The marker file names the parts that the attempt creates, and only those are ever deleted. The folder is locked
meanwhile, which tells an attempt that is under way from one that has died.
"""

import fcntl
import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final

from keys.errors import HamkorError, HomeError
from keys.files import delete_durably, discard_durably, replace_file, sync_folder
from keys.keyfile import read_owner
from keys.paths import exists, is_dir
from node.home.copies import CARRIED_FILES, ORIGIN
from node.home.layout import UNFINISHED, Home, is_cut_short, prepare_folder

_MARKER_OF_0_5: Final = "restoring"  # it is empty, and stands for all parts


def list_parts(home: Home) -> list[Path]:
    """Return what a new node or a copy may have, in the order of removal: the settings first, a key before its mark."""
    index = [Path(f"{home.search_path}{end}") for end in ("", "-wal", "-shm")]
    key = [home.key_path, home.mark_path, home.path / f".{home.mark_path.name}.new", home.card_path]
    store = [home.store_path / "data.mdb", home.store_path]  # the folder may have been prepared on another disk
    carried = [
        home.files_path,
        home.incoming_path,
        home.unsure_path,
        *(home.path / name for name in (*CARRIED_FILES, ORIGIN)),
    ]
    return [home.settings_path, *key, *index, *store, *carried, home.charter_path]


def is_unfinished(home: Home) -> bool:
    """Return whether a folder holds what an interrupted attempt has left, and no key that has signed."""
    return bool(_list_leftovers(home))


def _list_leftovers(home: Home) -> list[Path]:
    if _may_have_signed(home):
        return []
    parts, marker, old_marker = list_parts(home), home.path / UNFINISHED, home.path / _MARKER_OF_0_5
    if exists(home.settings_path):
        return [home.key_path, home.mark_path, home.settings_path] if is_cut_short(home) else []
    if exists(marker):
        names = marker.read_text(errors="replace").splitlines()
        return [*(part for part in parts if _name_in(home, part) in names), marker]
    return [*parts, old_marker] if exists(old_marker) else []


def _may_have_signed(home: Home) -> bool:
    if not exists(home.key_path):
        return False
    try:
        mark = home.open_mark(read_owner(home.key_path).public)
    except HamkorError:
        return True
    return mark.lost or mark.seq is not None


def _list_temporaries(home: Home) -> list[Path]:
    """Return the temporary files of the parts. With the folder locked, nobody is writing them."""
    names = {UNFINISHED, *(part.name for part in list_parts(home))}
    return [path for path in home.path.glob(".*.*.tmp") if path.name[1:].rsplit(".", 2)[0] in names]


def _name_in(home: Home, part: Path) -> str:
    return str(part.relative_to(home.path))


@contextmanager
def filling(home: Home) -> Iterator[list[Path]]:
    """Mark a folder as unfinished during a block that fills it, and that writes the settings last.

    What an earlier attempt has left is deleted first, and what the block has written is deleted if it fails. Yields
    the paths that do not exist yet, for `remove_new_parts`. Raises OSError, and HomeError if the folder is in use.
    """
    new_parts = [] if os.path.lexists(home.path) else [home.path]
    prepare_folder(home.path, home.settings)
    with _locked(home.path) as is_locked:
        if not is_locked:
            raise HomeError("another command is creating {path}; nothing was changed", path=home.path)
        for part in _list_leftovers(home):
            delete_durably(part)  # one by one, so that the order holds in a power cut too
        if exists(home.settings_path):
            raise HomeError("{path} is already a hamkor node folder; nothing was changed", path=home.path)
        delete_durably(*_list_temporaries(home))
        parts, marker = [part for part in list_parts(home) if not os.path.lexists(part)], home.path / UNFINISHED
        new_parts[:0] = [*parts, marker]
        try:
            replace_file(marker, "".join(f"{_name_in(home, part)}\n" for part in parts).encode())
            yield new_parts
            delete_durably(marker)
            with suppress(PermissionError):  # an account may be allowed to enter that folder, and not to list it
                sync_folder(home.path.parent)
        except BaseException:
            remove_new_parts(home, new_parts)
            raise


def remove_new_parts(home: Home, parts: Sequence[Path]) -> None:
    """Delete what `filling` has yielded, as far as that is possible. The folder stays if it has other files."""
    discard_durably(*(part for part in parts if part != home.path and os.path.lexists(part)))
    if home.path in parts:
        with suppress(OSError):  # it holds other files
            home.path.rmdir()


def remove_partial_copy(folder: Path) -> None:
    """Delete a folder if it is a copy that was interrupted, and nobody is writing it now. Raises OSError."""
    copy = Home(folder)
    if folder.is_symlink() or not is_dir(folder) or exists(copy.settings_path) or exists(copy.key_path):
        return
    with _locked(folder) as is_locked:
        own_paths = {*list_parts(copy), folder / UNFINISHED, *_list_temporaries(copy)}
        # Without a marker, only a missing charter shows that it never was complete, rather than damaged later.
        is_partial = exists(folder / UNFINISHED) or not exists(copy.charter_path)
        if is_locked and is_partial and not exists(copy.settings_path) and own_paths.issuperset(folder.iterdir()):
            delete_durably(copy.charter_path)  # first, so that the rest is still taken for partial
            delete_durably(folder)


@contextmanager
def _locked(folder: Path) -> Iterator[bool]:
    """Lock a folder, and yield False if another process has it locked. A process that dies loses its lock."""
    descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            is_locked = True
        except OSError as error:
            is_locked = not isinstance(error, BlockingIOError)  # some network folders cannot be locked at all
        yield is_locked
    finally:
        os.close(descriptor)
