"""A pytest plugin that runs the collected tests in forked processes: once as they are, and then against each mutant."""

import gc
import hashlib
import json
import os
import re
import resource
import shutil
import signal
import sys
import time
from collections import defaultdict
from dataclasses import dataclass
from importlib import import_module
from itertools import groupby, zip_longest
from operator import attrgetter
from pathlib import Path

import pytest

from tests.mutants.loader import list_files
from tests.mutants.switches import ROOT

_OWN_FOLDERS = (
    "PYTEST_DEBUG_TEMPROOT",
    "XDG_RUNTIME_DIR",
    "XDG_CACHE_HOME",
)  # or two processes fail each other's tests
_HANG_S = 30  # added to five times the tests' usual processor time; a mutant that needs more counts as caught
_WAIT_S = 240  # the same for one that waits for ever; it is long, so that a busy machine does not catch mutants
_FILE_S = 1.0  # of tests from one file, before the other files have had their turn
_LOADED_LATE = ("node/cli/commands", "node/app", "node/requests")  # each forked process would import them anew


@dataclass(frozen=True)
class TracedTest:
    item: pytest.Item
    seconds: float  # of processor time, with that of its finished subprocesses
    shared_seconds: float  # for the fixtures that the earlier tests of its file have set up


class MutantRunner:
    """`verdicts` maps a mutant's number to the test that caught it, or to "" if it survived.

    `traces` is a folder that keeps, for each file of tests, which test trips which mutants.
    """

    def __init__(self, switches, numbers, folder: Path, traces: Path, *, jobs, seconds):
        self._switches, self._numbers, self._folder, self._traces = switches, numbers, folder, traces
        self._jobs, self._seconds = jobs, seconds
        self._has_failed, self._after_setup, self._setup_ended_s = False, set(), 0.0
        self.tests = defaultdict(list)  # a mutant's number -> the tests that trip it
        self.verdicts, self.failing = {}, []

    def pytest_runtest_logreport(self, report):
        self._has_failed |= report.failed

    def pytest_runtestloop(self, session):
        if session.testsfailed:
            raise session.Interrupted("some tests could not be collected")
        session.config.pluginmanager.unregister(name="terminalreporter")
        for file in list_files(f"{folder}/**/[!_]*.py" for folder in _LOADED_LATE):
            import_module(file.removesuffix(".py").replace("/", "."))
        gc.freeze()
        files = [[*items] for _path, items in groupby(session.items, attrgetter("path"))]
        untraced = [items for items in files if not self._find_trace(items).exists()]
        for items, trace in self._in_processes(self._trace, untraced, "files of tests"):
            if trace is not None:
                self._find_trace(items).write_text(json.dumps(trace))
        for items in files:
            self._read_trace(items)
        self.verdicts = {number: "" for number in self._numbers if not self.tests[number]}
        tripped = [number for number in self._numbers if self.tests[number]]
        for number, test in self._in_processes(self._try, tripped, "mutants"):
            self.verdicts[number] = "a hang or a crash" if test is None else test
            sys.__stderr__.write(f"{self._switches.mutants[number]}  ->  {self.verdicts[number] or 'survives'}\n")
        return True

    def _find_trace(self, items):
        """Return the path of a trace, which depends on the text of the tests' file and on those that are chosen."""
        digest = hashlib.sha256(items[0].path.read_bytes() + str(len(items)).encode())
        return self._traces / f"{items[0].path.stem}-{digest.hexdigest()[:16]}.json"

    def _trace(self, items):
        """Run the tests of one file. What a fixture trips counts for the later tests too, since they may share it."""
        rows, by_fixtures, bits = {}, set(), {}
        for item, next_item in zip_longest(items, items[1:]):
            self._switches.tripped.clear()
            started_s = self._setup_ended_s = _read_processor_s()
            started_wall_s, self._after_setup = time.monotonic(), set()
            has_failed = self._run(item, next_item)
            by_fixtures |= self._after_setup
            mask = sum(1 << bits.setdefault(number, len(bits)) for number in self._switches.tripped | by_fixtures)
            rows[item.nodeid] = {
                "has_failed": has_failed,
                "setup_s": self._setup_ended_s - started_s,
                "call_s": _read_processor_s() - self._setup_ended_s,
                "wall_s": time.monotonic() - started_wall_s,
                "tripped": f"{mask:x}",
            }
        return {"mutants": [self._switches.mutants[number].key for number in bits], "tests": rows}

    def pytest_runtest_call(self):
        self._after_setup, self._setup_ended_s = set(self._switches.tripped), _read_processor_s()

    def _read_trace(self, items):
        path, trace = self._find_trace(items), {"mutants": [], "tests": {}}
        if path.exists():
            trace = json.loads(path.read_text())
        chosen = {self._switches.mutants[number].key: number for number in self._numbers}
        bits = [(bit, chosen[key]) for bit, key in enumerate(trace["mutants"]) if key in chosen]
        shared_s = 0.0
        for item in items:
            row = trace["tests"].get(item.nodeid)
            if row is None or row["has_failed"]:
                self.failing.append(item.nodeid)
                continue
            test = TracedTest(item, row["setup_s"] + row["call_s"], shared_s)
            shared_s = max(shared_s, row["setup_s"])
            mask = int(row["tripped"], 16)
            for bit, number in bits:
                if mask >> bit & 1:
                    self.tests[number].append(test)

    def _try(self, number):
        """Return the first test that fails with a mutant, or ""."""
        items = choose_tests(self._switches.mutants[number].file, self.tests[number], self._seconds)
        self._switches.active = number
        limit_s = int(5 * max(self._seconds, min(test.seconds for test in self.tests[number]))) + _HANG_S
        resource.setrlimit(resource.RLIMIT_CPU, (limit_s, limit_s))
        if not os.fork():  # not an alarm, since tests set their own; this process ends with its group
            time.sleep(limit_s + _WAIT_S)
            os.killpg(0, signal.SIGKILL)
        failing = (item for item, next_item in zip_longest(items, items[1:]) if self._run(item, next_item))
        return next((item.nodeid for item in failing), "")

    def _run(self, item, next_item):
        self._has_failed = False
        item.config.hook.pytest_runtest_protocol(item=item, nextitem=next_item)
        return self._has_failed

    def _in_processes(self, function, tasks, what):
        """Yield each task with the function's result, which is None if its process died."""
        waiting, running = [*reversed(tasks)], {}
        while waiting or running:
            if waiting and len(running) < self._jobs:
                task = waiting.pop()
                running[self._fork(function, task)] = task
                continue
            pid = os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT).si_pid
            if pid in running:
                os.killpg(pid, signal.SIGKILL)  # whatever a failed test has left behind
            os.waitpid(pid, 0)
            if pid in running:
                file = self._folder / f"{pid}.json"
                task = running.pop(pid)
                sys.__stderr__.write(f"\r{what}: {len(tasks) - len(waiting) - len(running)} of {len(tasks)} ")
                yield task, json.loads(file.read_text()) if file.exists() else None
                file.unlink(missing_ok=True)
                shutil.rmtree(self._folder / str(pid), ignore_errors=True)

    def _fork(self, function, task):
        if pid := os.fork():
            return pid
        try:
            os.setpgid(0, 0)
            own_folder = self._folder / str(os.getpid())
            own_folder.mkdir(mode=0o700)
            os.environ.update(dict.fromkeys(_OWN_FOLDERS, str(own_folder)))
            result = json.dumps(function(task))
            (self._folder / f"{os.getpid()}.json").write_text(result)
        finally:
            os._exit(0)


def choose_tests(source_file, tests, seconds_max):
    """Return the items to run against a mutant, those that are most likely to catch it soon first.

    Files that lie near the source or share words with it come first. Each gives its quickest tests, and what time is
    left goes to the slower ones. The tests of one file stay together and in order, since they may share fixtures.
    """
    source_words = _split_path(source_file)
    by_file = defaultdict(list)
    for test in tests:
        by_file[test.item.path].append(test)

    def rank(path):
        shared_words = source_words & _split_path(str(path.relative_to(ROOT)))
        return -len(shared_words), min(test.seconds + test.shared_seconds for test in by_file[path])

    chosen, spent_s = defaultdict(set), 0.0
    paths = sorted(by_file, key=rank)
    for file_s_max in (_FILE_S, seconds_max):
        for path in paths:
            file_s = 0.0
            for test in sorted(by_file[path], key=attrgetter("seconds")):
                cost_s = test.seconds if chosen[path] else test.seconds + test.shared_seconds
                if test in chosen[path] or (spent_s and spent_s + cost_s > seconds_max):
                    continue
                chosen[path].add(test)
                spent_s, file_s = spent_s + cost_s, file_s + test.seconds
                if file_s > file_s_max:
                    break
    return [test.item for path in paths for test in by_file[path] if test in chosen[path]]


def _split_path(path):
    return set(re.findall(r"[a-z]+", path.removesuffix(".py")))


def _read_processor_s():
    children = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.process_time() + children.ru_utime + children.ru_stime
