"""The folder as a .tar.gz, and with its service as a .deb. SOURCE_DATE_EPOCH makes both reproducible."""

import os
import subprocess
import tarfile
from email.utils import formatdate
from gzip import GzipFile, compress
from hashlib import md5
from pathlib import Path
from shutil import copyfile, copytree
from tempfile import TemporaryDirectory
from typing import Final

from keys.files import written_file
from keys.paths import is_dir, is_file
from node.package.folder import GLIBC_MINOR
from node.package.share import DOCS, NOTICES

DEBIAN_MACHINES: Final = {"x86_64": "amd64", "aarch64": "arm64"}
_DEBIAN: Final = Path(__file__).with_name("debian")
_SCRIPTS: Final = ("preinst", "postinst", "prerm", "postrm")


def write_tar(folder: Path, out: Path, version: str, machine: str) -> Path:
    """Write the .tar.gz into `out`. It unpacks to a folder named by its version, so never over another's files."""
    path, fixed_s = out / f"hamkor-{version}-linux-{machine}.tar.gz", os.environ.get("SOURCE_DATE_EPOCH")

    def neutral(member: tarfile.TarInfo) -> tarfile.TarInfo:
        member.uid, member.gid, member.uname, member.gname = 0, 0, "root", "root"
        member.mtime = int(fixed_s or member.mtime)
        return member

    with (
        written_file(path, mode=0o644) as file,
        GzipFile("", "wb", 6, file, mtime=0) as packed,
        tarfile.open(fileobj=packed, mode="w") as archive,
    ):
        archive.add(folder, f"hamkor-{version}", filter=neutral)
    return path


def write_deb(folder: Path, out: Path, version: str, machine: str) -> Path:
    """Write the .deb into `out`."""
    path = out / f"hamkor_{version}_{DEBIAN_MACHINES[machine]}.deb"
    with TemporaryDirectory(dir=folder.parent) as scratch:
        root = Path(scratch)
        copytree(folder, root / "opt/hamkor", copy_function=os.link)
        for unit in _DEBIAN.glob("*.service"):
            _put(unit, root / "usr/lib/systemd/system" / unit.name)
        _move_share(root, version)
        _put(_DEBIAN / "hamkor.desktop", root / "usr/share/applications/hamkor.desktop")
        files = sorted(file for file in root.rglob("*") if is_file(file))
        (root / "usr/bin").mkdir()
        (root / "usr/bin/hamkor").symlink_to("/opt/hamkor/hamkor")
        for name in (*_SCRIPTS, "triggers"):
            _put(_DEBIAN / name, root / "DEBIAN" / name, 0o755 if name in _SCRIPTS else 0o644)
        size_kib = sum(-(-file.stat().st_size // 1024) for file in files)
        (root / "DEBIAN/control").write_text(control(version, machine, size_kib))
        (root / "DEBIAN/md5sums").write_text("".join(_sum_line(file, root) for file in files))
        for directory in (root, *filter(is_dir, root.rglob("*"))):
            directory.chmod(0o755)
        for name in ("control", "md5sums"):
            (root / "DEBIAN" / name).chmod(0o644)
        subprocess.run(["dpkg-deb", "--root-owner-group", "--build", root, path], check=True, stdout=subprocess.DEVNULL)
    return path


def control(version: str, machine: str, size_kib: int) -> str:
    """The control file of the .deb."""
    return (
        (_DEBIAN / "control")
        .read_text()
        .format(
            version=version,
            maintainer=_maintainer(),
            machine=DEBIAN_MACHINES[machine],
            size_kib=size_kib,
            glibc=f"2.{GLIBC_MINOR}",
        )
    )


def _move_share(root: Path, version: str) -> None:
    """Move the folder's `share` to /usr/share, and add the two files that Debian expects there."""
    share = (root / "opt/hamkor/share").rename(root / "usr/share")
    (share / "zsh/site-functions").rename(share / "zsh/vendor-completions")  # where Debian's zsh looks
    licences = b"\n".join(path.read_bytes() for path in (root / "opt/hamkor/LICENSE", share / NOTICES))
    (share / NOTICES).unlink()
    fixed_s = os.environ.get("SOURCE_DATE_EPOCH")
    date = formatdate(int(fixed_s) if fixed_s else None).replace("-0000", "+0000")
    changelog = f"hamkor ({version}) unstable; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- {_maintainer()}  {date}\n"
    for name, content in (("copyright", licences), ("changelog.gz", compress(changelog.encode(), mtime=0))):
        (share / DOCS / name).write_bytes(content)
        (share / DOCS / name).chmod(0o644)


def _maintainer() -> str:
    """Return whoever builds the package, from the variables that Debian's own tools read."""
    return f"{os.environ.get('DEBFULLNAME', 'hamkor')} <{os.environ.get('DEBEMAIL', 'hamkor@localhost')}>"


def _put(source: Path, target: Path, mode: int = 0o644) -> None:
    """Copy a file to `target` with these permissions, creating its folders."""
    target.parent.mkdir(parents=True, exist_ok=True)
    copyfile(source, target)
    target.chmod(mode)


def _sum_line(file: Path, root: Path) -> str:
    """By these `dpkg --verify` finds a damaged file."""
    return f"{md5(file.read_bytes(), usedforsecurity=False).hexdigest()}  {file.relative_to(root)}\n"
