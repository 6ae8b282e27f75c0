"""`make bench`: what hamkor costs, each figure beside its limit and the peers of the same run.

    python -m tests.bench [--only ROW]... [--size N] [--rounds N] [--no-peers] [--only-hypercore] [--json FILE]

Machines differ and drift, so only the ratios mean anything; under 1.5 is a tie. What is compared is measured in
turns, and the median of the rounds is shown. `taskset -c 0 make bench` pins everything to one core.
"""

import argparse
import gc
import os
import platform
import tempfile
from collections.abc import Callable
from pathlib import Path

from tests.bench import peers
from tests.bench.aged import aged, updates
from tests.bench.alerts import alerts
from tests.bench.breadth import breadth
from tests.bench.changes import changes
from tests.bench.daily import daily
from tests.bench.files import files
from tests.bench.growth import growth
from tests.bench.hits import hits
from tests.bench.indexing import indexing
from tests.bench.library import library
from tests.bench.lived import lived, slow_link
from tests.bench.local import Bench, admission, append, audit, commands, memory
from tests.bench.many_records import many_records
from tests.bench.network import gossip, idle, many, sync
from tests.bench.sealed import elsewhere, sealed
from tests.bench.startup import startup
from tests.bench.station import station
from tests.bench.stick import stick
from tests.bench.table import Table, timed
from tests.bench.tables import export, tables
from tests.bench.thin import breaking, fleet, thin

ROWS: dict[str, Callable[[Bench], None]] = {
    "append": append, "admission": admission, "audit": audit, "sync": sync, "stick": stick, "idle": idle, "many": many,
    "gossip": gossip, "files": files, "commands": commands, "memory": memory, "growth": growth, "changes": changes,
    "sealed": sealed, "elsewhere": elsewhere, "tables": tables, "export": export, "hits": hits,
    "thin": thin, "breaking": breaking, "fleet": fleet, "alerts": alerts, "station": station,
    "daily": daily, "lived": lived, "slow-link": slow_link, "library": library, "aged": aged,
    "updates": updates, "breadth": breadth, "many-records": many_records, "startup": startup,
    "indexing": indexing,
}  # fmt: skip


def main() -> None:
    """Run the rows that are asked for."""
    parser = argparse.ArgumentParser(prog="make bench", description="What hamkor costs, beside limits and peers.")
    parser.add_argument("--only", action="append", choices=ROWS, metavar="ROW", help=f"one of {', '.join(ROWS)}")
    parser.add_argument(
        "--size", type=int, default=100_000, help="records; growth, changes and memory take ten times as many"
    )
    parser.add_argument("--rounds", type=int, default=3, help="of which the median is shown")
    parser.add_argument("--no-peers", action="store_true", help="without hypercore, ssb-db2 and OrbitDB")
    parser.add_argument("--only-hypercore", action="store_true", help="compare a sync with no other peer")
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write all rows to a file")
    args = parser.parse_args()
    if args.size < 1000 or args.rounds < 1:
        parser.error("at least 1,000 records and one round")
    gc.set_threshold(50_000)  # as in a node
    table = Table()
    chosen = args.only or list(ROWS)
    installed = peers.install(table) if {"append", "sync", "lived"} & set(chosen) and not args.no_peers else None
    with tempfile.TemporaryDirectory(prefix="hamkor-bench-") as name:
        bench = Bench(table, Path(name), args.size, args.rounds, installed, args.only_hypercore)
        for row in chosen:
            seconds = timed(lambda row=row: ROWS[row](bench))
            table.say(f"{row} took {seconds:.0f} s")
    if args.json is not None:
        about = {"size": args.size, "rounds": args.rounds, "cores": os.cpu_count(), "python": platform.python_version()}
        table.save(args.json, about)


if __name__ == "__main__":
    main()
