"""An ordinary browser on a phone or PC, which has the station's certificate installed and no exception for it."""

import os
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from tests.support.browser import Officer
from tests.support.cluster import until
from tests.support.paths import ROOT

_TOUCH = "--blink-settings=primaryPointerType=2,availablePointerTypes=2"  # "pointer: coarse"
_CHROMIUM = "chromium --no-sandbox --disable-gpu --disable-background-networking --no-first-run --no-proxy-server"


@contextmanager
def device_browser(kind: str, address: str, authority: Path, folder: Path) -> Iterator[Officer]:
    """Open an address in "chromium", "firefox" or, with a narrow touch screen, "phone". Its home is `folder`."""
    assert shutil.which("certutil"), "these tests need libnss3-tools"
    store = folder / ("profile" if kind == "firefox" else ".pki/nssdb")
    store.mkdir(parents=True)
    (folder / "Downloads").mkdir()
    for words in (["-N", "--empty-password"], ["-A", "-n", "station", "-t", "C,,", "-i", authority]):
        subprocess.run(["certutil", "-d", f"sql:{store}", *words], check=True)
    if kind == "firefox":
        command = ["firefox-esr", "--profile", store]
    else:
        command = [*_CHROMIUM.split(), f"--user-data-dir={folder}/profile", *[_TOUCH] * (kind == "phone")]
    command += ["--headless", "--remote-debugging-port=0", address]
    environment, log = {**os.environ, "HOME": str(folder)}, folder / "errors"
    with (
        log.open("w") as errors,
        subprocess.Popen(command, env=environment, stdout=errors, stderr=errors, start_new_session=True) as browser,
    ):
        try:
            until(lambda: "ws://" in log.read_text(), "the browser listens")
            endpoint = re.search(r"ws://\S+", log.read_text())[0]
            way = [f"{endpoint}/session", "webDriverBiDi"] if kind == "firefox" else [endpoint, "cdp"]
            driving = ["node", ROOT / "tests/browser/driver.mjs", *way]
            with subprocess.Popen(driving, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as driver:
                officer = Officer(driver, f"station-{kind}")
                officer.do("resize", 390 if kind == "phone" else 1366)
                yield officer
        finally:
            with suppress(ProcessLookupError):  # the driver has closed it
                os.killpg(browser.pid, signal.SIGKILL)
