"""The version of this build: what `hamkor --version` prints, and what pip and apt compare.

A build from git is called `0.3.0+1340.g1a2b3c4d`: the release, the number of commits, and the hash of the last one.
pip and apt both compare the count as a number, so a later commit is an upgrade. Other nodes see only the release.
"""

import subprocess
from pathlib import Path
from typing import Final

from keys.paths import exists
from protocol.release import RELEASE

_ROOT: Final = Path(__file__).parents[__name__.count(".")]
_HASH_CHARS: Final = 8


def build_version(root: Path = _ROOT) -> str:
    """Return the version of the program whose top-level packages are in the folder `root`.

    An sdist and an installed wheel have the version in their metadata. A checkout is asked each time, so an editable
    install follows its commits. Any other copy of the source has only the release number.
    """
    return _version_from_metadata(root) or _version_from_git(root) or RELEASE


def _version_from_git(root: Path) -> str | None:
    """Return None unless `root` itself is a checkout that git can read."""
    if not exists(root / ".git"):  # git would otherwise answer for any repository further up
        return None
    try:
        commit = _git(root, "rev-parse", "HEAD")[:_HASH_CHARS]
        is_shallow = _git(root, "rev-parse", "--is-shallow-repository") == "true"
        count = "0" if is_shallow else _git(root, "rev-list", "--count", "HEAD")  # a shallow clone cannot count
        changes = _git(root, "status", "--porcelain", "--untracked-files=no")
    except OSError, subprocess.CalledProcessError:
        return None
    return f"{RELEASE}+{count}.g{commit}{'.dirty' if changes else ''}"


def _git(root: Path, *arguments: str) -> str:
    command = ["git", "--no-optional-locks", "-C", str(root), *arguments]
    return subprocess.run(command, capture_output=True, text=True, errors="replace", check=True).stdout.strip()


def _version_from_metadata(root: Path) -> str | None:
    for path in (*root.glob("PKG-INFO"), *root.glob("hamkor-*.dist-info/METADATA")):
        for line in path.read_text().splitlines():
            if line.startswith(f"Version: {RELEASE}+"):
                return line.removeprefix("Version: ")
    return None
