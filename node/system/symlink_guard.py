"""Keeps root from writing through a link that a home's owner has put there, and so from lending them its rights."""

import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from keys.errors import HomeError

_DEPTH: Final = 2  # of folders: deeper down a file is made anew or replaced by renaming


def refuse_foreign_links(home: Path) -> None:
    """As root, raise HomeError if another account's link in a home leads to what is not that account's."""
    if os.geteuid() == 0:
        for link in _links(home, _DEPTH):
            target = Path(os.path.realpath(link))
            with suppress(OSError):  # it has gone meanwhile
                owner = next(one for one in (target, *target.parents) if one.exists()).stat().st_uid
                if link.lstat().st_uid not in (0, owner):
                    raise HomeError(
                        "{path} leads to {target}, which is not its owner's; root does not follow it: remove the link",
                        path=link,
                        target=target,
                    )


def _links(folder: Path, depth: int) -> Iterator[Path]:
    with suppress(OSError), os.scandir(folder) as entries:  # who opens the home tells what is wrong with it
        for entry in entries:
            if entry.is_symlink():
                yield Path(entry.path)
            if depth > 1 and entry.is_dir():
                yield from _links(Path(entry.path), depth - 1)
