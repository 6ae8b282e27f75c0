"""Stops root from writing through a symbolic link that a home's owner has planted to gain root's rights."""

import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from keys.errors import HomeError
from keys.paths import exists

_DEPTH: Final = 2  # folder levels; deeper files are always created fresh or replaced by renaming


def refuse_foreign_links(home: Path) -> None:
    """As root, raise HomeError if a home has another account's link to something that the account does not own."""
    if os.geteuid() == 0:
        for link in _find_symlinks(home, _DEPTH):
            target = Path(os.path.realpath(link))
            with suppress(OSError):  # it was removed meanwhile
                owner = next(ancestor for ancestor in (target, *target.parents) if exists(ancestor)).stat().st_uid
                if link.lstat().st_uid not in (0, owner):
                    raise HomeError(
                        "the symbolic link {path} points to {target}, which has a different owner; root does not "
                        "follow it: remove the link",
                        path=link,
                        target=target,
                    )


def _find_symlinks(folder: Path, depth: int) -> Iterator[Path]:
    """Yield the symbolic links in a folder, down to `depth` levels."""
    with suppress(OSError), os.scandir(folder) as entries:  # errors are reported when the home is opened
        for entry in entries:
            if entry.is_symlink():
                yield Path(entry.path)
            if depth > 1 and entry.is_dir():
                yield from _find_symlinks(Path(entry.path), depth - 1)
