"""The folder that runs wherever it lies: the command `hamkor`, the program in `lib/`, its documents in `share/`."""

import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from shutil import copyfile, copytree, ignore_patterns, rmtree
from tempfile import TemporaryDirectory
from typing import Final

from keys.paths import is_dir
from node.package.bundle import BUNDLE_LOCK
from node.package.share import write_share
from node.package.version import build_version

PYTHON: Final = "3.15"  # the command `hamkor` and the scripts in debian/ name it too
GLIBC_MINOR: Final = 28  # no wheel may need a newer glibc than 2.28
RUN_LOCK: Final = "requirements-run.lock"
_FLOORS: Final = ("keys", "protocol", "ledger", "node", "sim")
_PLAIN_SOURCES: Final = "python-baseconv,varint"  # have no wheels, and nothing to compile
_UNUSED: Final = (  # what wheels bring along and nothing imports
    "bin",
    "*-stubs",
    "Crypto/SelfTest",
    "*/tests",
)


class PackageError(Exception):
    """The package cannot be built."""


def make_folder(source: Path, folder: Path, machine: str) -> None:
    """Make the folder from the repository `source`, for a processor such as x86_64. Raises PackageError."""
    lib = folder / "lib"
    _install(lib, _locked(source, machine))
    with TemporaryDirectory(prefix="hamkor-package-") as scratch:
        _install(lib, [str(copy_source(source, Path(scratch, "source")))])
    for origin in lib.glob("hamkor-*.dist-info/direct_url.json"):  # names a folder of this build
        origin.unlink()
    for record in lib.glob("*.dist-info/RECORD"):  # lists files that were deleted, with a path of this build in them
        record.unlink()
    copyfile(Path(__file__).with_name("hamkor"), folder / "hamkor")
    copyfile(Path(__file__).with_name("hamkor-start"), lib / "hamkor-start")
    copyfile(source / "LICENSE", folder / "LICENSE")
    write_share(source, folder / "share", Path(sys.executable).with_name("hamkor"), lib)
    for path in (folder, *folder.rglob("*")):
        path.chmod(0o755 if is_dir(path) or path == folder / "hamkor" else 0o644)


def _locked(source: Path, machine: str) -> list[str]:
    """What makes pip take the locked packages for another processor than its own."""
    systems = [*(f"manylinux_2_{minor}" for minor in range(GLIBC_MINOR, 4, -1)), "manylinux2014"]
    return [
        f"--python-version={PYTHON}",
        *(f"--platform={system}_{machine}" for system in systems),
        "--only-binary=:all:",
        f"--no-binary={_PLAIN_SOURCES}",
        "--require-hashes",
        "-r",
        str(source / RUN_LOCK),
    ]


def copy_source(source: Path, copy: Path) -> Path:
    """Copy what a wheel is built from into the new folder `copy`, and return that folder.

    setuptools writes into the folder that it builds, and `sudo make install` must leave no files in a checkout.
    """
    for name in _FLOORS:
        copytree(source / name, copy / name, ignore=ignore_patterns("__pycache__"))
    for name in ("pyproject.toml", "setup.py", "README.md", "LICENSE", BUNDLE_LOCK):
        copyfile(source / name, copy / name)
    (copy / "PKG-INFO").write_text(f"Version: {build_version(source)}\n")  # as in an sdist: it has no .git
    return copy


def _install(target: Path, wanted: Sequence[str]) -> None:
    pip = [str(Path(sys.executable).with_name("pip")), "install", "--quiet", "--disable-pip-version-check"]
    options = ["--no-deps", "--no-build-isolation", "--no-compile", "--target", str(target)]
    if subprocess.run([*pip, *options, *wanted], check=False).returncode:
        raise PackageError("pip has failed, and says above why")
    for path in [path for pattern in _UNUSED for path in target.glob(pattern)]:
        if is_dir(path):
            rmtree(path)
        else:
            path.unlink(missing_ok=True)
