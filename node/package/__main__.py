"""`make package`: write the .tar.gz and the .deb of the source in the current folder, and name them."""

import argparse
import platform
import subprocess
import sys
from pathlib import Path
from shutil import which
from tempfile import TemporaryDirectory

from node.package.archives import DEBIAN_MACHINES, write_deb, write_tar
from node.package.folder import PackageError, make_folder
from node.package.version import build_version


def main() -> int:
    """Build both; 1 where that fails."""
    parser = argparse.ArgumentParser(prog="make package", description=__doc__)
    parser.add_argument("out", type=Path, help="the folder for both files")
    parser.add_argument("--machine", choices=sorted(DEBIAN_MACHINES), default=platform.machine())
    args = parser.parse_args()
    try:
        for path in build(Path.cwd(), args.out, args.machine):
            sys.stdout.write(f"{path}  {path.stat().st_size / 1e6:.0f} MB\n")
    except (PackageError, subprocess.CalledProcessError, OSError) as error:
        sys.stderr.write(f"make package: {error}\n")
        return 1
    return 0


def build(source: Path, out: Path, machine: str) -> list[Path]:
    """The two files, written into `out`. Raises PackageError, OSError, and CalledProcessError for pip and dpkg-deb."""
    if machine not in DEBIAN_MACHINES:
        raise PackageError(f"there is no package for {machine}")
    if which("dpkg-deb") is None:
        raise PackageError("dpkg-deb is missing: install dpkg")
    version = build_version(source)
    out.mkdir(parents=True, exist_ok=True)
    with TemporaryDirectory(prefix="hamkor-package-") as scratch:
        folder = Path(scratch, "hamkor")
        make_folder(source, folder, machine)
        return [write_tar(folder, out, version, machine), write_deb(folder, out, version, machine)]


if __name__ == "__main__":
    sys.exit(main())
