"""A fresh Debian, booted with systemd in a container that has no network. Needs root, debootstrap and systemd-nspawn.

Each release is fetched once, into build/debian (or DEBIAN_ROOTS); what a machine changes goes to an overlay.
"""

import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).parents[2]
DIST = Path(os.environ.get("DIST", ROOT / "dist"))  # seen at /pkg
ROOTS = Path(os.environ.get("DEBIAN_ROOTS", ROOT / "build" / "debian"))
HANGS_S = 900
_ENVIRONMENT = [
    "env",
    "-i",
    "HOME=/root",
    "LANG=C.UTF-8",
    "PATH=/usr/local/bin:/usr/sbin:/usr/bin",
    "DEBIAN_FRONTEND=noninteractive",
]
_START = (  # in a mount namespace of its own, so that nothing stays mounted
    'mount -t overlay overlay -o "lowerdir=$0,upperdir=$1/upper,workdir=$1/work" "$1/root"; root=$1/root; shift;'
    'exec systemd-nspawn --quiet --directory="$root" --register=no --keep-unit --console=pipe "$@"'
)


def newest_build(pattern: str, folder: Path = DIST) -> str:
    """The name of the newest file in `folder` that matches, or "". Older builds may lie beside it."""
    builds = sorted(folder.glob(pattern), key=lambda path: path.stat().st_mtime_ns)
    return builds[-1].name if builds else ""


def bootstrapped(release: str) -> Path:
    """The files of a Debian with systemd, Python and sudo, and no more."""
    root = ROOTS / release
    if not root.exists():
        ROOTS.mkdir(parents=True, exist_ok=True)
        part = root.with_suffix(".part")
        wanted = "--include=systemd,systemd-sysv,dbus,python3,sudo"
        subprocess.run(["debootstrap", "--variant=minbase", wanted, release, part], check=True, capture_output=True)
        # Debian has no Python 3.15, so the machine gets ours, as an admin would install one.
        shutil.copytree(
            sys.base_prefix, part / "opt/python", symlinks=True, ignore=shutil.ignore_patterns("site-packages")
        )
        (part / "usr/local/bin/python3.15").symlink_to("/opt/python/bin/python3.15")
        part.rename(root)
    return root


def until(holds: Callable[[], object], what: str, wait_s: float = 180) -> None:
    give_up = time.monotonic() + wait_s
    while not holds():
        assert time.monotonic() < give_up, f"never: {what}"
        time.sleep(0.5)


class Debian:
    """One machine. What it has written outlives `power_off`."""

    def __init__(self, release: str, folder: Path) -> None:
        for name in ("upper", "work", "root"):
            (folder / name).mkdir()
        self._folder = folder
        self._start = ["unshare", "--mount", "sh", "-ec", _START, str(bootstrapped(release)), str(folder)]
        self._container: subprocess.Popen[bytes] | None = None
        self._init = ""

    def fetch(self, script: str) -> None:
        """Run a script in the machine while it is off, with this machine's network."""
        command = [*self._start, "--bind-ro=/etc/hosts", *_ENVIRONMENT, "bash", "-ec", script]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr

    def boot(self) -> None:
        with (self._folder / "console").open("ab") as console:
            self._container = subprocess.Popen(
                [*self._start, "--boot", "--private-network", f"--bind-ro={DIST.resolve()}:/pkg"],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console,
            )  # fmt: skip
        until(self._is_up, "the machine is up")

    def _is_up(self) -> bool:
        assert self._container is not None
        assert self._container.poll() is None, (self._folder / "console").read_text()
        pid = self._container.pid
        for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            try:
                self._init = child if Path(f"/proc/{child}/comm").read_text() == "systemd\n" else self._init
            except FileNotFoundError, ProcessLookupError:
                continue  # a helper of systemd-nspawn, which has done its work
        return bool(self._init) and self.tries("systemctl is-system-running")[1].strip() in ("running", "degraded")

    def power_off(self) -> None:
        if self._container is not None:
            self._container.send_signal(signal.SIGTERM)  # systemd-nspawn shuts the machine down in order
            self._container.wait(HANGS_S)
        self._container, self._init = None, ""

    def tries(self, script: str, user: str = "root") -> tuple[int, str]:
        """The exit status of a bash script that an account runs in its home directory, and all that it prints."""
        assert self._init, "the machine is off"
        login = [] if user == "root" else ["runuser", "-u", user, "--"]
        done = subprocess.run(
            ["nsenter", "--all", "--target", self._init, *_ENVIRONMENT, *login, "bash", "-ec", f"cd; {script}"],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
            timeout=HANGS_S,
        )  # fmt: skip
        print(f"{user}$ {script}\n{done.stdout}[{done.returncode}]")
        return done.returncode, done.stdout

    def runs(self, script: str, user: str = "root") -> str:
        """What a script prints; it must succeed."""
        status, printed = self.tries(script, user)
        assert status == 0, f"{script}\n{printed}"
        return printed

    def fails(self, script: str, user: str = "root") -> str:
        """What a script prints, in one line; it must fail."""
        status, printed = self.tries(script, user)
        assert status != 0, f"{script}\n{printed}"
        return " ".join(printed.split())

    def service(self, fact: str) -> str:
        """A property of hamkor.service."""
        return self.runs(f"systemctl show hamkor --value --property={fact}").strip()
