"""What a look-up costs in each front end, against a release, in processor time of the caller and the node together.

python -m tests.bench.lookups [--records N] [--turns N] [--release COMMIT]
"""

import argparse
import os
import pty
import resource
import subprocess
import sys
import tempfile
import time
from collections import Counter
from contextlib import closing, suppress
from pathlib import Path
from statistics import median
from typing import Final

from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from protocol.body import encode_record
from tests.bench.daily_records import RecordSource
from tests.bench.first_sync import pid_of, wait_for_rest
from tests.bench.work import admit
from tests.support.cluster import Cluster, seeded, sign_run
from tests.support.page_world import Units
from tests.support.paths import ROOT
from tests.support.released import LAST_RELEASE, released_program

EMPTY_RATIO_MAX: Final = 1.0
RATIO_MAX: Final = 1.5
_NOISE: Final = 1.05
_RUN_ENTRIES: Final = 1000
_GAP_S: Final = 3600  # between two records
_EMPTY_SEARCHES: Final = {
    "unknown plate": "95Z999ZZ",
    "unknown name": "Whitfield Percival",
    "unknown name and year": "Whitfield Percival 1975",
}
# It runs under either program, and prints the processor seconds of each look-up that it is sent.
_CALLER: Final = """
import logging, sys, time
from pathlib import Path
import hamkor
from tests.support.page_world import PASSPHRASE, serving_officer, without_socket_table
home, key = sys.argv[1:]
client = hamkor.Client(home)
logging.disable()
with without_socket_table(), serving_officer(home, key.removesuffix(".key"), PASSPHRASE.encode()) as served:
    for line in sys.stdin:
        front_end, repeats, words = line.rstrip().split(" ", 2)
        address = served.window.send("/find", {"words": words})
        start = time.process_time()
        for _ in range(int(repeats)):
            client.find(words) if front_end == "library" else served.window.get(address)
        print(time.process_time() - start, flush=True)
"""
_REPEATS: Final = {"library": 10, "page": 4, "terminal": 1, "pipe": 1, "json": 1}


class Program:
    """One version, with a running node of its own and a process that calls the library and serves the page."""

    def __init__(self, source: Path, folder: Path, record_count: int, now_s: int) -> None:
        self._units = Units(folder, 1)
        self._node = self._units.nodes["tosheva"]
        self._node.program, self._folder = source, folder
        self._env = os.environ | {"PYTHONPATH": f"{source}:{source / 'node/library'}", "COLUMNS": "80", "LINES": "24"}
        self.searches = self._write_records(record_count, now_s)
        self._units.cluster.start(linked=False)
        wait_for_rest(self._node)
        command = [sys.executable, "-P", "-c", _CALLER, str(self._node.home.path), str(self._units.key("tosheva"))]
        pipe = subprocess.PIPE
        self._caller = subprocess.Popen(command, cwd=folder, env=self._env, stdin=pipe, stdout=pipe, text=True)

    def _write_records(self, count: int, now_s: int) -> dict[str, str]:
        """Fill the store, and return searches that find something."""
        source, officer = RecordSource(1), seeded("karimov")
        records = [source.make_record(now_s - left * _GAP_S, "oct", "imt-4") for left in reversed(range(count))]
        with closing(open_lmdb(self._node.home.store_path)) as storage:
            ledger = load(storage)
            for first in range(0, count, _RUN_ENTRIES):
                bodies = [("record", encode_record(*record)) for record in records[first : first + _RUN_ENTRIES]]
                run = sign_run(ledger.network_id, officer, Cluster.place(ledger, officer), bodies, now_s * 1000)
                admit(ledger, [run])
        seized = Counter(
            (fields["suspects"][0], fields["vehicles"][0]) for _type, fields in records if "items" in fields
        )
        ranked = [pair for pair, _count in seized.most_common()]
        (name, plate), (busy_name, busy_plate) = ranked[len(ranked) // 4], ranked[0]
        return {
            "plate": plate,
            "name": name,
            "commonest plate": busy_plate,
            "commonest name": busy_name,
            "half a name": f"Whitfield {name.split()[1]}",
            "ordinary words": "yuk mashina",
        }

    def measure_s(self, front_end: str, words: str) -> float:
        """Return the processor time of one look-up."""
        repeats, before_s = _REPEATS[front_end], self._read_node_s()
        if front_end in ("library", "page"):
            print(front_end, repeats, words, file=self._caller.stdin, flush=True)
            caller_s = float(self._caller.stdout.readline())
        else:
            caller_s = self._run_command(front_end, words)
        return (caller_s + self._read_node_s() - before_s) / repeats

    def _read_node_s(self) -> float:
        """Return the time of the node's process from its clock, since /proc counts only in steps of 10 ms."""
        return time.clock_gettime(~pid_of(self._node) << 3 | 2)  # what clock_getcpuclockid(3) returns on Linux

    def _run_command(self, front_end: str, words: str) -> float:
        command = [sys.executable, "-P", "-m", "node.cli", "--home", str(self._node.home.path), "find", words]
        if front_end == "json":
            command.append("--json")
        before_s = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        screen, output = pty.openpty() if front_end == "terminal" else os.pipe()
        with subprocess.Popen(
            command, env=self._env, stdin=subprocess.DEVNULL, stdout=output, stderr=output
        ) as process:
            os.close(output)
            with suppress(OSError):  # Linux ends the output of a terminal with EIO
                while os.read(screen, 1 << 16):
                    continue
        os.close(screen)
        assert process.returncode in (0, 1), command
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before_s

    def close(self) -> None:
        self._caller.communicate()
        self._units.cluster.stop()


def compare(today: Program, released: Program, turn_count: int) -> bool:
    """Print a line for each search and front end, and return whether all meet their goals."""
    are_met = True
    for title, words in (_EMPTY_SEARCHES | today.searches).items():
        goal = EMPTY_RATIO_MAX if title in _EMPTY_SEARCHES else RATIO_MAX
        for front_end in _REPEATS:
            turns = [[one.measure_s(front_end, words) for one in (today, released)] for _ in range(turn_count + 1)]
            today_s, released_s = (median(times) for times in zip(*turns[1:], strict=True))  # the first loads code
            is_met = today_s <= goal * _NOISE * released_s
            are_met &= is_met
            figures = f"{1000 * today_s:7.1f} ms against {1000 * released_s:7.1f} ms: {today_s / released_s:.2f}"
            print(f"{title:<22}{front_end:<9}{figures}{'' if is_met else f'  MISSED {goal}'}", flush=True)
    return are_met


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--records", type=int, default=20_000)
    parser.add_argument("--turns", type=int, default=5)
    parser.add_argument("--release", default=LAST_RELEASE)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        folder, now_s = Path(name), int(time.time())
        release = released_program(folder, args.release)
        with (
            closing(Program(ROOT, folder / "today", args.records, now_s)) as today,
            closing(Program(release, folder / "released", args.records, now_s)) as released,
        ):
            return 0 if compare(today, released, args.turns) else 1


if __name__ == "__main__":
    sys.exit(main())
