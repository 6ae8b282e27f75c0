"""Copies a folder of homes and keys, so that many tests can start from what was founded once."""

import shutil
from pathlib import Path

from keys.keyfile import read_owner
from keys.mark import Mark


def copy_with_keys(original: Path, folder: Path) -> None:
    """Copy a folder, and renew the marks, without which a copied key signs nothing."""
    shutil.copytree(original, folder, dirs_exist_ok=True)
    for path in original.rglob("*.mark"):
        mark = Mark.open(folder / path.relative_to(original), read_owner(path.with_suffix("")).public)
        signed_count = 0 if mark.seq is None else mark.seq + 1
        mark.adopt(signed_count, mark.id)
