"""What a record costs each node in networks of 8 and 40 nodes, on a ledger that grew day by day (`fleet_history.py`).

Two real nodes stand for the network: one holds the ledger, and a new one fetches it. Hypercore fetches the officers'
records and steps, from as many logs. It has neither checkpoints nor an index, so it is held against the first stage.
"""

import os
import time
from contextlib import closing
from itertools import islice
from typing import Final, NamedTuple

from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.home.derived import build_index
from tests.bench import peers
from tests.bench.first_sync import (
    FirstSync,
    list_peoples_logs,
    measure_audit_s,
    measure_first_sync,
    pid_of,
    wait_for_rest,
)
from tests.bench.fleet_history import OFFICERS_PER_NODE, RECORDS_A_YEAR_PER_NODE, FleetHistory
from tests.bench.local import Bench
from tests.bench.pair import Pair
from tests.bench.table import Row
from tests.bench.throttle import throttled
from tests.bench.wire import folder_bytes, own_memory, own_processor_s
from tests.support.cluster import Cluster, Node

# Nodes -> the part of `--size` that they write. With fewer than 10,000 records, much of Hypercore's time is its start,
# so the goal is only for the first. A large network's ledger takes too long to write at that size.
SHARES: Final = {8: 10, 40: 200}
_HYPERCORE_FACTOR_MIN: Final = 4
_SLOW_LINK_SHARE: Final = 100
_SLOW_LINK_BITS_PER_S: Final = 256_000
_RUNS_PER_COMMIT: Final = 200  # so few entries are stored in the same way as single ones
_YEARS: Final = 5
_STAGES: Final = {
    "records": "officers' entries stored",
    "searchable": "searchable",
    "stored": "everything stored",
    "compared": "everything compared",
}


class Costs(NamedTuple):
    """Of one whole ledger."""

    node_count: int
    record_count: int
    sync: FirstSync
    store_bytes: int  # at the node where it grew. A first sync leaves more free pages, which later entries fill
    audit_processor_s: float
    memory_bytes: int  # of the new node and its indexer, at rest
    hypercore: peers.Figures | None


def lived(bench: Bench) -> None:
    """Measure each size of network, and hold the cost of a record against that in the smallest."""
    smallest = None
    for node_count, share in SHARES.items():
        costs = _measure(bench, node_count, max(bench.size // share, 100))
        smallest = smallest or costs
        _show_beside_hypercore(bench, costs, has_goal=costs is smallest)
        _show_stages(bench, "lived", f"{node_count} nodes", costs.sync)
        _show_costs(bench, costs, smallest)


def slow_link(bench: Bench) -> None:
    """Measure the first sync of a network of 8 nodes on a link of 256 kbit/s."""
    record_count = max(bench.size // _SLOW_LINK_SHARE, 100)
    pair = Pair(Cluster.found(bench.folder / "slow-link", nodes=2))
    write_fleet_history(pair.first, 8, record_count)
    try:
        with throttled(pair, _SLOW_LINK_BITS_PER_S):
            pair.cluster.start([pair.first], linked=False)
            wait_for_rest(pair.first)
            sync = measure_first_sync(pair)
    finally:
        pair.cluster.stop()
    _show_stages(bench, "slow-link", f"256 kbit/s, {record_count:,} records", sync)


def write_fleet_history(node: Node, node_count: int, record_count: int) -> None:
    """Write a network's history, up to yesterday, into the store and the index of a node that is not running."""
    with closing(open_lmdb(node.home.store_path)) as storage:
        ledger = load(storage)
        runs = FleetHistory(ledger, node_count, record_count, int(time.time())).write()
        while frames := [(run,) for run in islice(runs, _RUNS_PER_COMMIT)]:
            result = ledger.commit(frames)
            assert all(outcome.refused is None for outcome in result.outcomes)
            ledger.apply(result)
        build_index(node.home.search_path, ledger, lambda _done, _total: None).close()


def _read_officers_bodies(node: Node) -> list[bytes]:
    """Return the records and steps in the store of a node that is not running, except the nodes' receipts."""
    logs = set(list_peoples_logs(node))
    with closing(open_lmdb(node.home.store_path)) as storage:
        ledger = load(storage)
        rows, _ = ledger.kept(0, ledger.arrival(), skips_checkpoints=True)
    return [row.body for row in rows if row.key in logs and row.kind != "act"]


def _measure(bench: Bench, node_count: int, record_count: int) -> Costs:
    folder = bench.folder / f"lived-{node_count}"
    pair = Pair(Cluster.found(folder, nodes=2))
    write_fleet_history(pair.first, node_count, record_count)
    work = peers.Work(_read_officers_bodies(pair.first), OFFICERS_PER_NODE * node_count)
    with peers.writer(bench.table, bench.installed, peers.HYPERCORE, folder / "hypercore", work) as writer:
        hypercore = None if writer is None else writer.fetch()
    try:
        pair.cluster.start([pair.first], linked=False)
        wait_for_rest(pair.first)
        sync = measure_first_sync(pair)
        memory_bytes = sum(own_memory(pid_of(pair.second)))
        assert (pair.first.stop(), pair.second.stop()) == (0, 0)
    finally:
        pair.cluster.stop()
    before_s = own_processor_s(os.getpid())  # it includes the children that have ended
    measure_audit_s(pair.second)
    audit_processor_s = own_processor_s(os.getpid()) - before_s
    store_bytes = folder_bytes(pair.first.home.store_path)
    return Costs(node_count, record_count, sync, store_bytes, audit_processor_s, memory_bytes, hypercore)


def _show_beside_hypercore(bench: Bench, costs: Costs, *, has_goal: bool) -> None:
    """Show what it takes until the officers' entries are stored, which is all that Hypercore does."""
    stage, hypercore = costs.sync.records, costs.hypercore
    clock = Row("lived", f"{costs.node_count} nodes, {costs.record_count:,} records: stored", stage.clock_s, "s")
    processor = Row("lived", "  processor time of both ends, without indexers", stage.nodes_s, "s")
    wire = Row("lived", "  on the wire", stage.wire_bytes / 1e6, "MB")
    if has_goal:
        processor.goal = f"{_HYPERCORE_FACTOR_MIN} x hypercore's speed"
    if hypercore is not None:
        hypercore_s = hypercore.processor_us * hypercore.count / 1e6
        clock.peers["hypercore"] = hypercore.count / hypercore.rate
        processor.peers["hypercore"] = hypercore_s
        wire.peers["hypercore"] = hypercore.wire * hypercore.count / 1e6
        if has_goal:
            processor.met = _HYPERCORE_FACTOR_MIN * stage.nodes_s <= hypercore_s
    for row in (clock, processor, wire):
        bench.table.add(row)


def _show_stages(bench: Bench, row_name: str, subject: str, sync: FirstSync) -> None:
    for name, words in _STAGES.items():
        stage = getattr(sync, name)
        bench.table.add(Row(row_name, f"{subject}: {words}", stage.clock_s, "s"))
        bench.table.add(Row(row_name, "  processor time, with indexers", stage.processor_s, "s"))
        bench.table.add(Row(row_name, "  on the wire", stage.wire_bytes / 1e6, "MB"))


def _show_costs(bench: Bench, costs: Costs, smallest: Costs) -> None:
    """Show what a record costs with its steps and checkpoints, and what that adds up to over the years."""
    later_count = _YEARS * RECORDS_A_YEAR_PER_NODE * costs.node_count
    bench.table.add(Row("lived", f"{costs.node_count} nodes: memory of the new node", costs.memory_bytes / 1e6, "MB"))
    for work, measure, unit, later_unit, per_later_unit, growth_max in (
        ("data of a first sync", lambda of: of.sync.stored.wire_bytes / 1e3, "KB", "GB", 1e6, 1.5),
        ("store and index", lambda of: (of.store_bytes + of.sync.index_bytes) / 1e3, "KB", "GB", 1e6, 1.9),
        ("processor time until compared", lambda of: of.sync.compared.processor_s * 1e3, "ms", "minutes", 60e3, 2),
        ("processor time of hamkor audit", lambda of: of.audit_processor_s * 1e3, "ms", "minutes", 60e3, 1.7),
    ):
        value, least = measure(costs) / costs.record_count, measure(smallest) / smallest.record_count
        row = Row("lived", f"{costs.node_count} nodes: {work}", value, f"{unit}/record")
        row.note = f"extrapolated to {_YEARS} years: {value * later_count / per_later_unit:.2f} {later_unit}"
        if costs is not smallest:
            row.limit, row.limit_name = least, f"at {smallest.node_count} nodes"
            row.goal, row.met = f"within {growth_max:g} x", value <= growth_max * least
        bench.table.add(row)
