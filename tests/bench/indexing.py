"""What it costs to build the search index of a ledger that grew day by day, against the last release."""

import os
import subprocess
import sys
from functools import partial
from pathlib import Path

from tests.bench.lived import write_fleet_history
from tests.bench.local import Bench
from tests.bench.table import Row, rounds
from tests.support.cluster import Cluster
from tests.support.paths import ROOT
from tests.support.released import released_program

_GOAL = 0.8
# It runs under either program, and prints its processor seconds.
_BUILDER = """
import sys, tempfile, time
from pathlib import Path
from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from ledger.search.sqlite.projection import Projection
ledger = load(open_lmdb(Path(sys.argv[1])))
with tempfile.TemporaryDirectory() as folder:
    index, start = Projection(Path(folder, "index")), time.process_time()
    while index.catch_up(ledger):
        continue
    print(time.process_time() - start)
"""


def indexing(bench: Bench) -> None:
    """Eight nodes have written a tenth of `--size` records, with their steps and checkpoints."""
    [node], record_count = Cluster.found(bench.folder / "indexing", nodes=1).nodes, bench.size // 10
    write_fleet_history(node, 8, record_count)
    programs = {"today": ROOT, "release": released_program(bench.folder)}
    works = {name: partial(_time_building, program, node.home.store_path) for name, program in programs.items()}
    today, release = rounds(bench.rounds, **works).values()
    title, is_met = f"index {record_count:,} records", today <= _GOAL * release
    bench.table.add(Row("indexing", title, today, "s", release, "0.8.0", goal=f"within {_GOAL} x", met=is_met))


def _time_building(program: Path, store: Path) -> float:
    command, environment = [sys.executable, "-c", _BUILDER, str(store)], os.environ | {"PYTHONPATH": str(program)}
    return float(subprocess.run(command, cwd=program, env=environment, check=True, stdout=subprocess.PIPE).stdout)
