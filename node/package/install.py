"""`make install` and `make uninstall`: hamkor with its locked dependencies below a prefix such as ~/.local.

The program gets a virtual environment of its own in `lib/hamkor`, and `bin/hamkor` is a link into it. No compiler is
needed, and the checkout may be deleted afterwards. This module runs before any dependency is installed.
"""

import argparse
import os
import subprocess
import sys
from pathlib import Path
from shutil import copyfile, rmtree, which
from tempfile import TemporaryDirectory
from typing import Final

from keys.paths import exists, is_dir, is_file
from node.package.folder import RUN_LOCK, PackageError, copy_source
from node.package.share import COMPLETIONS, DOCS, MAN_PAGE, write_share
from node.package.version import build_version
from node.system.subprocesses import python

_ENVIRONMENT: Final = "lib/hamkor"
_PREVIOUS: Final = "lib/hamkor.previous"
_COMMAND: Final = "bin/hamkor"


def main() -> int:
    """Install the source in the current folder, or remove it. Returns 1 if that fails."""
    parser = argparse.ArgumentParser(prog="make", description=__doc__)
    parser.add_argument("action", choices=("install", "uninstall"))
    parser.add_argument("prefix", type=Path)
    args = parser.parse_args()
    prefix = args.prefix.expanduser().absolute()
    try:
        if args.action == "install":
            install(Path.cwd(), prefix)
            sys.stdout.write(f"Installed hamkor {build_version()} as {prefix / _COMMAND}\n{path_advice(prefix)}")
        else:
            uninstall(prefix)
            sys.stdout.write(f"Removed hamkor from {prefix}. Homes and keys were not touched.\n")
    except (PackageError, subprocess.CalledProcessError, OSError) as error:
        sys.stderr.write(f"make {args.action}: {error}\n")
        return 1
    return 0


def install(source: Path, prefix: Path) -> None:
    """Install or upgrade. If the new program cannot be installed, the previous one is put back.

    Raises PackageError, OSError, and CalledProcessError if the new program does not start.
    """
    _check_ownership(prefix)
    environment, previous = prefix / _ENVIRONMENT, prefix / _PREVIOUS
    if exists(environment) and not exists(previous):
        environment.rename(previous)  # a virtual environment works only where it was made, so the old one has to move
    with TemporaryDirectory(prefix="hamkor-install-") as scratch:
        share = Path(scratch, "share")
        try:
            _make_environment(source, environment, Path(scratch, "source"))
            write_share(source, share, environment / _COMMAND, next(environment.glob("lib/*/site-packages")))
        except BaseException:
            _remove(environment)
            if exists(previous):
                previous.rename(environment)
            raise
        _remove(previous)
        _remove(prefix / "share" / DOCS)
        _copy_files(share, prefix / "share")
    (prefix / _COMMAND).parent.mkdir(exist_ok=True)
    _remove(prefix / _COMMAND)
    (prefix / _COMMAND).symlink_to(environment / _COMMAND)


def uninstall(prefix: Path) -> None:
    """Remove everything that `install` wrote. Raises PackageError and OSError."""
    _check_ownership(prefix)
    if not any(exists(prefix / name) for name in (_ENVIRONMENT, _PREVIOUS)):
        raise PackageError(f"hamkor is not installed in {prefix}; give the PREFIX with which it was installed")
    for name in (DOCS, MAN_PAGE, *COMPLETIONS.values()):
        _remove(prefix / "share" / name)
    for name in (_COMMAND, _ENVIRONMENT, _PREVIOUS):
        _remove(prefix / name)


def path_advice(prefix: Path) -> str:
    """Return what the user must do so that typing `hamkor` runs this installation, or "" if it does already."""
    on_path, command = which("hamkor"), prefix / _COMMAND
    if on_path is not None and Path(on_path).resolve() == command.resolve():
        return ""
    problem = f"{command.parent} is not on your PATH" if on_path is None else f"{on_path} comes first on your PATH"
    return f'{problem}. Run this, and add it to ~/.profile:\n  export PATH="{command.parent}:$PATH"\n'


def _check_ownership(prefix: Path) -> None:
    """Refuse to replace or remove what pipx, apt or a person has put there."""
    command, environment = prefix / _COMMAND, prefix / _ENVIRONMENT
    if os.path.lexists(command) and command.resolve() != (environment / _COMMAND).resolve():
        raise PackageError(f"{command} was not put there by `make install`; remove it, or give another PREFIX")
    if exists(environment) and not exists(environment / "pyvenv.cfg"):
        raise PackageError(f"{environment} was not put there by `make install`; remove it, or give another PREFIX")


def _make_environment(source: Path, environment: Path, source_copy: Path) -> None:
    command, variables = python("venv", "--clear", str(environment))
    if subprocess.run(command, env=variables, check=False).returncode:
        raise PackageError(f"cannot create a virtual environment in {environment}; this Python needs its module venv")
    pip = [str(environment / "bin/pip"), "install", "--quiet", "--disable-pip-version-check"]
    for wanted in (
        ["--require-hashes", "-r", str(source / "requirements-build.lock")],
        ["--require-hashes", "-r", str(source / RUN_LOCK)],
        [str(copy_source(source, source_copy))],
    ):
        if subprocess.run([*pip, "--no-deps", "--no-build-isolation", *wanted], check=False).returncode:
            raise PackageError("pip failed, and says why above; nothing was changed")


def _copy_files(folder: Path, target: Path) -> None:
    """Copy a tree into folders that other programs share. Unlike `copytree`, this leaves their modes as they are."""
    for path in filter(is_file, folder.rglob("*")):
        copy = target / path.relative_to(folder)
        copy.parent.mkdir(parents=True, exist_ok=True)
        copyfile(path, copy)


def _remove(path: Path) -> None:
    if is_dir(path) and not path.is_symlink():
        rmtree(path)
    else:
        path.unlink(missing_ok=True)


if __name__ == "__main__":
    sys.exit(main())
