"""The window in which the page opens, and the icon that starts it.

The window has a browser profile of its own, without tabs, bookmarks, extensions or saved passwords. So nothing leads an
officer back to an old port, where another account could ask for the passphrase.
"""

import os
import re
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from keys.errors import LocalError
from keys.files import replace_file
from node.app.core.session import Session
from node.system.accounts import account_folder
from node.system.subprocesses import python_line
from node.text.i18n import language
from node.web.core.shift import Workplace, named_key

_BROWSERS: Final = ("chromium", "chromium-browser", "google-chrome", "microsoft-edge", "firefox", "firefox-esr")
_SNAPS: Final = Path("/snap/bin")


@dataclass(frozen=True, slots=True)
class Browser:
    """A browser that is installed on this machine. `folder` holds its profile and the ticket."""

    program: Path
    folder: Path

    def open(self, address: str) -> None:
        """Open a window at `address`.

        It is passed in a file, because all accounts can see the arguments of a process.
        """
        profile, ticket = self.folder / "profile", self.folder / "open.html"
        try:
            self.folder.mkdir(mode=0o700, parents=True, exist_ok=True)
            profile.mkdir(exist_ok=True)
            replace_file(ticket, f'<!doctype html><meta http-equiv="refresh" content="0;url={address}">'.encode())
            subprocess.Popen(
                [self.program, *self._build_arguments(profile, ticket.as_uri())],
                start_new_session=True,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
        except OSError as error:
            raise LocalError("{program} cannot be started: {why}", program=self.program, why=error) from None

    def _build_arguments(self, profile: Path, start: str) -> list[str]:
        """Return the browser's arguments for a private window with this profile that opens the address `start`."""
        if self.program.name.startswith("firefox"):
            return ["--profile", str(profile), "--private-window", start]
        return [
            f"--app={start}",
            f"--user-data-dir={profile}",
            "--incognito",
            "--class=hamkor",
            "--start-maximized",
            "--no-first-run",
            "--disable-extensions",
            "--disable-sync",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-features=Translate",
            "--autoplay-policy=no-user-gesture-required",
            *(["--no-sandbox"] if os.geteuid() == 0 else []),  # Chromium does not start as root otherwise
        ]


def find_browser(folder: Path) -> Browser:
    """Return the first installed browser, set up for the page that keeps its files in `folder`. Raises LocalError."""
    if not (os.environ.get("DISPLAY") or os.environ.get("WAYLAND_DISPLAY")):
        raise LocalError("this terminal has no screen to open a window on; --no-window prints the address")
    for name in _BROWSERS:
        if (_SNAPS / name).exists():  # a snap sees neither hidden folders nor our runtime folder
            return Browser(_SNAPS / name, account_folder() / "snap" / name / "common" / f"hamkor-{folder.name}")
        if program := shutil.which(name):
            return Browser(Path(program), folder / "window")
    raise LocalError("the page needs Chromium or Firefox; install one: sudo apt install chromium")


def install_icon(session: Session) -> Path:
    """Write a desktop entry that opens the page with this home, key and language; returns its path."""
    Workplace(session).officers()  # a missing key shows now: an icon has no terminal to complain on
    key = named_key(session)
    words = ["--home", str(session.home.path.resolve()), "--lang", language(), "page"]
    command = python_line("node.cli", *words, *(["--key", str(key)] if key else []))
    entry = {
        "Type": "Application",
        "Name": "hamkor",
        "Exec": " ".join(map(_quote, command)),
        "Terminal": "false",
        "Icon": Path(__file__).parent / "static" / "icon.svg",
        "StartupWMClass": "hamkor",
        "Categories": "Office;",
    }
    text = "[Desktop Entry]\n" + "".join(f"{name}={value}\n" for name, value in entry.items())
    path = Path(os.environ.get("XDG_DATA_HOME") or account_folder() / ".local/share") / "applications/hamkor.desktop"
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        replace_file(path, os.fsencode(text))
    except OSError as error:
        raise LocalError("{file} cannot be written: {why}", file=path, why=error) from None
    return path


def _quote(word: str) -> str:
    """Quote one argument for the Exec line of a desktop entry, and escape it like every string in such a file."""
    inner = re.sub(r'(["`$\\])', r"\\\1", word)
    return '"' + inner.replace("\\", "\\\\").replace("\n", "\\n").replace("%", "%%") + '"'
