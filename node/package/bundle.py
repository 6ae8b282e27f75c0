"""Puts libp2p into hamkor's own wheel, so that no installer meets its requirements.

`node/transport/libp2p_patches/bundled.py` finds it there. docs/decisions/0024-libp2p-inside.md says why.
"""

import subprocess
import sys
from pathlib import Path
from shutil import rmtree
from tempfile import TemporaryDirectory
from typing import Final
from zipfile import ZipFile

BUNDLE_FOLDER: Final = "hamkor.libs"  # beside the top-level packages; the dot keeps it from being imported
BUNDLE_LOCK: Final = "requirements-bundled.lock"


def bundle_libp2p(source: Path, top_folder: Path) -> None:
    """Fetch the wheel that the lock in `source` names, and unpack it below `top_folder`.

    pip checks its hash, and uses the machine's own index and proxy. Raises CalledProcessError.
    """
    with TemporaryDirectory(prefix="hamkor-libp2p-") as scratch:
        pip = [sys.executable, "-m", "pip", "download", "--quiet", "--disable-pip-version-check", "--dest", scratch]
        wanted = ["--no-deps", "--only-binary=:all:", "--require-hashes", "-r", str(source / BUNDLE_LOCK)]
        subprocess.run([*pip, *wanted], check=True)
        (wheel,) = Path(scratch).glob("*.whl")
        _unpack(wheel, top_folder / BUNDLE_FOLDER)


def _unpack(wheel: Path, folder: Path) -> None:
    """Unpack the package, and its metadata with its version and licences. The wheel also has docs and examples."""
    rmtree(folder, ignore_errors=True)  # an editable install may have left another version
    with ZipFile(wheel) as archive:
        archive.extractall(folder, [name for name in archive.namelist() if name.startswith(("libp2p/", "libp2p-"))])
