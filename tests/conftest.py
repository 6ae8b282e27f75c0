"""Hypothesis without deadlines: machines here are slow at times, and time is never what a test is about.

It tries the same examples in every run; `--hypothesis-profile random` tries others each time.

The tests' files are kept in memory if there is room, since waiting for the disk took a third of their time. Set TMPDIR
to use a disk instead.

With HAMKOR_CI=1, which .ci/run sets, a test that skips because git or the repository's history is missing fails.
"""

import gc
import os
import re
import shutil
import signal
import tempfile
import time
from collections.abc import Generator
from contextlib import chdir
from pathlib import Path

import pytest
from hypothesis import HealthCheck, Phase, settings

import node.transport.libp2p_patches  # noqa: F401  # before any test imports libp2p
from keys import unlocked_key
from node.cli.terminal.startup import use_terminal
from node.system import clock
from node.text.i18n import use

pytest.register_assert_rewrite("tests.support")
pytest_plugins = ["tests.support.repeatable", "tests.support.shared_collection"]
os.environ["TZ"] = (
    "UZT-5"  # where people are; elsewhere commands name the zone (tests/ledger/search/language/test_moments.py)
)
time.tzset()
signal.signal(signal.SIGINT, signal.default_int_handler)  # after `&` it is ignored, and commands would inherit that
gc.set_threshold(50_000)  # each full collection walks over thousands of collected tests
_JUNE_2026_MS = 1_780_272_000_000
_MEMORY = Path("/dev/shm")  # only private folders are made there
_MEMORY_FREE_BYTES_MIN = 4 * 1024**3


def _has_room_in_memory() -> bool:
    if not os.access(_MEMORY, os.W_OK):
        return False
    status = os.statvfs(_MEMORY)
    return not status.f_flag & os.ST_NOEXEC and status.f_bavail * status.f_frsize >= _MEMORY_FREE_BYTES_MIN


if "TMPDIR" not in os.environ and _has_room_in_memory():
    os.environ["TMPDIR"] = tempfile.tempdir = str(_MEMORY)
# Whoever runs the tests may have a key open: that is for them alone.
_ACCOUNT = tempfile.TemporaryDirectory(prefix="hk-")
os.environ["XDG_RUNTIME_DIR"] = _ACCOUNT.name
os.environ["XDG_CACHE_HOME"] = _ACCOUNT.name
unlocked_key.gettempdir = lambda: _ACCOUNT.name
use_terminal()  # for tests that call an action without a command line
os.environ.pop("HAMKOR_KEY", None)
os.environ.pop("COLUMNS", None)  # xdist says 80 in its workers, though nothing here writes to a terminal
settings.register_profile("random", deadline=None, suppress_health_check=[HealthCheck.too_slow], print_blob=True)
settings.register_profile("seeded", settings.get_profile("random"), derandomize=True)
settings.register_profile("unshrunk", settings.get_profile("seeded"), phases=[Phase.explicit, Phase.generate])
settings.load_profile("seeded")


def pytest_collection_finish() -> None:
    from tests.support.repeated_work import remember_repeated_work  # not above: pytest must rewrite tests.support

    remember_repeated_work()
    gc.freeze()  # the collected tests live until the end, so no collection of garbage needs to look at them


@pytest.fixture(scope="module")
def original_town(found_once) -> Path:
    """The folder of a `Town` that has just been founded. Tests work in copies of it."""
    from tests.support.sealed_town import Town

    def found(folder: Path) -> None:
        with chdir(folder):
            Town().found()

    return found_once("original-town", found)


@pytest.fixture(scope="module")
def town_folder(original_town: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A copy of that town for all tests of one file."""
    from tests.support.copied_keys import copy_with_keys

    folder = tmp_path_factory.mktemp("town")
    copy_with_keys(original_town, folder)
    return folder


@pytest.fixture(scope="module")
def original_network(found_once) -> Path:
    """The same for a `Network`."""
    from tests.support.typed_network import Network

    return found_once("original-network", lambda folder: Network(folder).found())


@pytest.fixture(scope="session", autouse=True)
def _free_memory(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Generator[None]:
    """Delete the files of a run that passed. pytest would keep those of three runs."""
    yield
    if not request.session.testsfailed and tmp_path_factory.getbasetemp().is_relative_to(_MEMORY):
        shutil.rmtree(tmp_path_factory.getbasetemp(), ignore_errors=True)


@pytest.fixture(autouse=True)
def _english() -> None:
    """A command that a test ran with --lang leaves its language to whatever runs next in this process."""
    use("en")


@pytest.fixture
def _in_2026(monkeypatch: pytest.MonkeyPatch) -> None:
    """Set this process's clock to June 2026, for tests whose entries have fixed dates. They would expire otherwise."""
    offset_ms = _JUNE_2026_MS - clock.machine_ms()
    monkeypatch.setattr(clock, "machine_ms", lambda: time.time_ns() // 1_000_000 + offset_ms)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if report.skipped and os.environ.get("HAMKOR_CI") and isinstance(report.longrepr, tuple):
        reason = report.longrepr[2]
        if re.search(r"\b(git|history)\b", reason):
            report.outcome = "failed"
            report.longrepr = f"HAMKOR_CI is set, and this must run there. {reason}"
    return report
