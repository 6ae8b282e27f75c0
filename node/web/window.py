"""The window in which the page opens, and the icon that starts it.

The window has a browser profile of its own, without tabs, bookmarks, extensions or saved passwords. So nothing leads an
officer back to an old port, where another account could ask for the passphrase.

Left alone, browsers call their makers about forms, updates and what is typed in the address bar. So this one is set
up to reach nothing but this machine.
"""

import json
import os
import re
import shutil
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import Final

from keys.errors import LocalError
from keys.files import replace_file
from keys.paths import exists
from node.app.core.session import Session
from node.app.enrolment.first_start import has_node
from node.system.accounts import account_folder
from node.system.subprocesses import python_line
from node.text.i18n import language
from node.web.core.gate import LOOPBACK
from node.web.core.shift import Workplace, named_key

_BROWSERS: Final = ("chromium", "chromium-browser", "google-chrome", "microsoft-edge", "firefox", "firefox-esr")
_SNAPS: Final = Path("/snap/bin")
_ERROR_CHARS_MAX: Final = 300
_FIREFOX_PREFERENCES: Final[dict[str, object]] = {
    "network.proxy.type": 1,  # use the proxy for everything but this machine
    "network.proxy.socks5_remote_dns": True,
    "network.proxy.socks_remote_dns": True,  # the name before Firefox 128
    "network.proxy.failover_direct": False,
    "network.proxy.allow_bypass": False,
    "network.trr.mode": 5,  # no DNS over HTTPS
    "network.captive-portal-service.enabled": False,
    "network.connectivity-service.enabled": False,
    "keyword.enabled": False,  # the address bar searches nothing
    "browser.search.suggest.enabled": False,
    "datareporting.policy.dataSubmissionEnabled": False,
    "browser.preonboarding.enabled": False,
    "browser.aboutwelcome.enabled": False,
    "browser.shell.checkDefaultBrowser": False,
    "signon.rememberSignons": False,
    "media.autoplay.default": 0,  # an alert rings although nobody has clicked on this screen
}


class Browser:
    """A browser that is installed on this machine. `folder` holds its profile and the ticket."""

    def __init__(self, program: Path, folder: Path) -> None:
        self.program = program
        self.folder = folder
        self._process: subprocess.Popen[bytes] | None = None

    def open(self, address: str) -> None:
        """Open a window at `address`.

        It is passed in a file, because all accounts can see the arguments of a process.
        """
        profile, ticket = self.folder / "profile", self.folder / "open.html"
        try:
            self.folder.mkdir(mode=0o700, parents=True, exist_ok=True)
            profile.mkdir(exist_ok=True)
            replace_file(ticket, f'<!doctype html><meta http-equiv="refresh" content="0;url={address}">'.encode())
            if self._is_firefox:
                replace_file(profile / "user.js", self._build_preferences().encode())
            with (self.folder / "errors").open("wb") as errors:
                self._process = subprocess.Popen(
                    [self.program, *self._build_arguments(profile, ticket.as_uri())],
                    start_new_session=True,
                    stdin=subprocess.DEVNULL,
                    stdout=subprocess.DEVNULL,
                    stderr=errors,
                )
        except OSError as error:
            raise LocalError("{program} cannot be started: {why}", program=self.program, why=error) from None

    def check(self, wait_s: float = 0.0) -> None:
        """Raise LocalError if the browser has failed, or does within `wait_s`, with the last line that it printed.

        A browser that hands the address to its running twin ends at once, but not with an error.
        """
        with suppress(subprocess.TimeoutExpired):
            if self._process is not None and (status := self._process.wait(wait_s)):
                lines = (self.folder / "errors").read_text(errors="replace").strip().splitlines() or [f"exit {status}"]
                why = lines[-1][:_ERROR_CHARS_MAX]
                raise LocalError("{program} cannot be started: {why}", program=self.program, why=why)

    @property
    def _is_firefox(self) -> bool:
        return self.program.name.startswith("firefox")

    def _build_preferences(self) -> str:
        """Return Firefox's user.js. Its proxy is a socket that does not exist, in a folder that only we can write."""
        preferences = _FIREFOX_PREFERENCES | {"network.proxy.socks": (self.folder / "no-proxy").as_uri()}
        return "".join(f"user_pref({json.dumps(name)}, {json.dumps(value)});\n" for name, value in preferences.items())

    def _build_arguments(self, profile: Path, start: str) -> list[str]:
        """Return the browser's arguments for a private window with this profile that opens the address `start`."""
        if self._is_firefox:
            return ["--profile", str(profile), "--private-window", start]
        return [
            f"--app={start}",
            f"--user-data-dir={profile}",
            "--incognito",
            "--class=hamkor",
            "--start-maximized",
            "--no-first-run",
            "--disable-extensions",
            "--no-proxy-server",
            f"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE {LOOPBACK}",  # this covers numeric addresses too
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
        raise LocalError("this terminal has no display to open a window on; use --no-window to print the address")
    for name in _BROWSERS:
        if exists(_SNAPS / name):  # a snap sees neither hidden folders nor our runtime folder
            return Browser(_SNAPS / name, account_folder() / "snap" / name / "common" / f"hamkor-{folder.name}")
        if program := shutil.which(name):
            return Browser(Path(program), folder / "window")
    raise LocalError("the page needs Chromium or Firefox; install one: sudo apt install chromium")


def report_on_desktop(text: str) -> None:
    """Show an error as a notification of the desktop, if it has a program for that. An icon has no terminal."""
    if program := shutil.which("notify-send"):
        with suppress(OSError, subprocess.TimeoutExpired):  # the error is printed in any case
            subprocess.run([program, "--urgency=critical", "--", "hamkor", text], timeout=5, check=False)


def install_icon(session: Session) -> Path:
    """Write a desktop entry that opens the page with this home, key and language; returns its path."""
    key = named_key(session)
    if key is not None:  # without one, the page finds the officers' keys or begins with the first start
        Workplace(session).officers()  # a wrong key shows now: an icon has no terminal to complain on
    home_path = (
        (session.home.source or session.home.path) if key is not None or has_node(session) else session.home_path
    )
    words = ["--home", str(home_path.resolve()), "--lang", language(), "page"]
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
