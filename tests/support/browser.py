"""An officer's window in a real browser, which hamkor's own launcher starts without a screen.

With SHOTS=DIR, each screen that is inspected leaves its picture there.
"""

import json
import os
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from keys.errors import LocalError
from node.web.window import Browser
from tests.support.cluster import HANGS_S, until
from tests.support.page_world import PASSPHRASE, Units, page_process
from tests.support.paths import ROOT

_PROGRAMS = {  # the installed program, its options for a test, and the protocol that drives it
    "chromium": ("chromium", "--headless --disable-gpu --remote-debugging-port=0", "cdp"),
    "firefox": ("firefox-esr", "--headless --remote-debugging-port=0", "webDriverBiDi"),
}


class Officer:
    """Does what a person does in the window. A selector is CSS; `text` picks among the elements that it matches."""

    def __init__(self, driver: subprocess.Popen[str], name: str) -> None:
        self._driver = driver
        self._name = name

    def do(self, action: str, *arguments: object) -> Any:
        print(json.dumps([action, *arguments]), file=self._driver.stdin, flush=True)
        reply = self._driver.stdout.readline()
        assert reply, f"the driver of {self._name} has ended; the captured stderr says why"
        result, errors = json.loads(reply)
        if errors and action != "shoot":
            self.shoot("failed")
        assert not errors, "\n".join(errors)
        return result

    def see(self, selector: str, text: str = "") -> str:
        """Wait until an element is visible, and return its whole text."""
        return self.do("see", selector, text)

    def click(self, selector: str, text: str = "", *, at: tuple[float, float] | None = None) -> None:
        self.do("click", selector, text, at and {"x": at[0], "y": at[1]})

    def fill(self, selector: str, text: str) -> None:
        self.click(selector)
        self.do("type", text)

    def value(self, selector: str) -> str:
        self.see(selector)
        return self.do("run", f"document.querySelector({json.dumps(selector)}).value")

    def follow(self, selector: str, text: str = "") -> None:
        """Click on something that leads to another screen, and wait for that."""
        self.see(selector, text)
        self._leave_by("click", selector, text, None)

    def open_menu(self) -> None:
        """Open the menu with a record's other actions."""
        self.click("#more-actions > summary")

    def press_on(self, keys: str) -> None:
        """Press keys that lead to another screen, and wait for that."""
        self._leave_by("press", keys)

    def go(self, script: str) -> None:
        """Do what a button of the browser does, such as history.back(), and wait for the screen."""
        self._leave_by("run", f"void setTimeout(() => {script})")

    def reload(self) -> None:
        """Reload once the last letter was reported. That takes milliseconds, so only a test can be faster."""
        module = "new URL('typed.js', document.querySelector('script').src)"
        self.do("run", f"import({module}).then(typed => typed.reportAll()).then(() => null)")
        self.go("location.reload()")

    def search(self, words: str) -> None:
        self.do("press", "F2")
        self.do("type", words)
        self.press_on("Enter")

    def sign_in(self) -> None:
        self.fill("[type=password]", PASSPHRASE)
        self.press_on("Enter")

    def inspect(self, name: str) -> None:
        """Check that axe finds nothing on the screen, and that nothing is cut off, on a laptop and at 390 px."""
        for width in (390, 1366):
            self.do("resize", width)
            self.shoot(f"{name}-{width}")
            assert self.do("faults") == [], f"{name} at {width} px"

    def shoot(self, name: str) -> None:
        if folder := os.environ.get("SHOTS"):
            self.do("shoot", f"{folder}/{self._name}-{name}.png")

    def _leave_by(self, action: str, *arguments: object) -> None:
        self.do("run", "window.isOld = true")
        self.do(action, *arguments)
        self.do("arrive")
        self.see("main")


@contextmanager
def open_window(address: str, name: str, folder: Path) -> Iterator[Officer]:
    """Open an address in the browser "chromium" or "firefox", which keeps its files in `folder`."""
    program, options, protocol = _PROGRAMS[name]
    assert shutil.which(program), f"these tests need {program}"
    launcher, log = folder / name, folder / f"{name}-window" / "errors"
    launcher.write_text(f'#!/bin/sh\necho $$ > "$0.pid"\nHOME="{folder}" exec {program} {options} "$@"\n')
    launcher.chmod(0o700)
    browser = Browser(launcher, log.parent)
    browser.open(address)
    try:
        until(lambda: "ws://" in log.read_text(), "the browser listens")
        endpoint = re.search(r"ws://\S+", log.read_text())[0] + ("/session" if name == "firefox" else "")
        command = ["node", ROOT / "tests/browser/driver.mjs", endpoint, protocol]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as driver:
            yield Officer(driver, name)
    finally:
        with suppress(ProcessLookupError):  # the driver has closed it
            os.killpg(int(launcher.with_suffix(".pid").read_text()), signal.SIGKILL)
        with suppress(LocalError):  # it was killed
            browser.check(HANGS_S)


@contextmanager
def officer_at_work(units: Units, browser: str) -> Iterator[Officer]:
    """Tosheva, signed in at her page."""
    with page_process(units) as (_pid, address), open_window(address, browser, units.folder) as officer:
        officer.sign_in()
        yield officer
