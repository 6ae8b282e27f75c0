"""What `audit --answers` costs, beside `audit` and `reindex` together.

python -m tests.bench.answers [--records N] [--turns N]
"""

import argparse
import os
import resource
import subprocess
import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path
from statistics import median

from ledger.entries.ledger import load
from ledger.search.sqlite.projection import Projection
from node.home import Home
from tests.support.cluster import Cluster

RATIO_MAX = 1.5


def measure(home: Home, *words: str) -> tuple[float, float]:
    """Run a command that must succeed, and return its seconds on the clock and on the processors."""
    command = [sys.executable, "-m", "node.cli", "--home", str(home.path), *words]
    environment = {**os.environ, "XDG_CACHE_HOME": str(home.path.parent)}
    start, used = time.perf_counter(), sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    subprocess.run(command, check=True, capture_output=True, env=environment)
    return time.perf_counter() - start, sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - used


def index_gradually(home: Home) -> None:
    """Build the index in small batches, as a node does over time, so that its file differs from a new one."""
    with closing(home.open_store(readonly=True)) as storage, closing(Projection(home.search_path)) as index:
        ledger = load(storage)
        index.start_again()
        while index.catch_up(ledger, 173):
            continue


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--records", type=int, default=100_000)
    parser.add_argument("--turns", type=int, default=3)
    args = parser.parse_args()
    ratios = []
    with tempfile.TemporaryDirectory() as folder:
        cluster = Cluster.found(Path(folder), nodes=1, officers=50)
        cluster.fill(cluster.nodes[0], args.records)
        home = cluster.nodes[0].home
        audit = ("audit", str(home.path), "--charter", str(home.charter_path))
        for _ in range(args.turns):
            plain, reindex = measure(home, *audit), measure(home, "reindex")
            index_gradually(home)
            answers = measure(home, *audit, "--answers")
            ratios.append([answers[kind] / (plain[kind] + reindex[kind]) for kind in (0, 1)])
            for name, (clock_s, processor_s) in (("audit", plain), ("reindex", reindex), ("audit --answers", answers)):
                print(f"{name}: {clock_s:.1f} s, {processor_s:.1f} s of processor time")
    clock_ratio, processor_ratio = map(median, zip(*ratios, strict=True))
    print(f"ratio: {clock_ratio:.2f} by the clock, {processor_ratio:.2f} by processor time; goal: {RATIO_MAX}")
    return int(clock_ratio > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
