"""A pytest plugin that makes ids and ties repeat: keys come from a seed, and the clock starts at a fixed time.

HAMKOR_TEST_SEED chooses the seed; `make long` picks a new one each time. Nodes in other processes draw their own keys
and read the machine's clock, so a file with a test that is marked `live` keeps that clock too. The file decides, and
not the test, because its tests share fixtures.
"""

import os
import re
import subprocess
import time
from contextlib import contextmanager, nullcontext
from itertools import count
from random import Random
from types import SimpleNamespace

import pytest

from keys import entropy

SEED = os.environ.get("HAMKOR_TEST_SEED", "0")
_FOUNDED_NS = 1_799_384_400 * 10**9  # 2027-01-08 10:00 in Tashkent
_START_NS = _FOUNDED_NS + 60 * 10**9
_TICK_NS = 10**6  # at each look at the clock


@contextmanager
def seeded_keys(name):
    """Draw all randomness from the seed and `name`, so that it does not matter what has run before."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(entropy, "os", SimpleNamespace(urandom=Random(f"{SEED} {name}").randbytes))
        yield


@contextmanager
def ticking_clock(start_ns):
    """Replace `time.time_ns`, which `node.system.clock` reads, and which tests wrap to move the time."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(time, "time_ns", count(start_ns, _TICK_NS).__next__)
        yield


@contextmanager
def _without_other_clocks(file_name):
    """Fail if a command or a node is started. Its clock would part from the fixed one a little more each day."""

    def refuse(*_arguments):
        pytest.fail(f"{file_name} starts hamkor in another process, so it needs the mark `live`")

    def start_process(process, *arguments, **options):
        if re.search(r"node\.cli|sim\.exercise", str(arguments or options)):
            refuse()
        start_really(process, *arguments, **options)

    start_really = subprocess.Popen.__init__
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(subprocess.Popen, "__init__", start_process)
        patch.setattr("tests.support.forked.Forked.__init__", refuse)
        yield


@pytest.fixture(scope="module", autouse=True)
def has_fixed_clock(request):
    with seeded_keys(request.node.nodeid):
        if re.search(r"mark\.(live|crash|browser)\b", request.path.read_text()):
            yield False
        else:
            with ticking_clock(_START_NS), _without_other_clocks(request.path.name):
                yield True


@pytest.fixture(autouse=True)
def _own_keys(request):
    with seeded_keys(request.node.nodeid):
        yield


@pytest.fixture(scope="session")
def founded_folders():
    return {}


@pytest.fixture(scope="module")
def found_once(has_fixed_clock, founded_folders, tmp_path_factory):
    """Return a function that fills a folder once for all files with this file's kind of clock, and returns it."""

    def find_folder(name, fill):
        if (name, has_fixed_clock) not in founded_folders:
            folder = tmp_path_factory.mktemp(name)
            with seeded_keys(name), ticking_clock(_FOUNDED_NS) if has_fixed_clock else nullcontext():
                fill(folder)
            founded_folders[name, has_fixed_clock] = folder
        return founded_folders[name, has_fixed_clock]

    return find_folder


@pytest.fixture(scope="session", autouse=True)
def _own_hashes():
    """`make` fixes the order of sets for the tests. Nodes must agree without that, so they do not inherit it."""
    os.environ.pop("PYTHONHASHSEED", None)
