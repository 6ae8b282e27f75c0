"""What a record costs each node in networks of 8, 40 and 80 nodes, on a ledger that grew day by day.

Each ledger has a fiftieth of `--size` records (`fleet_history.py`). Two real nodes stand for the network: one holds the
ledger, and a new one fetches it. Hypercore fetches the same records and steps, from as many logs as there are officers.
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
from tests.bench.first_sync import FirstSync, measure_audit_s, measure_first_sync, pid_of, wait_for_rest
from tests.bench.fleet_history import RECORDS_A_YEAR_PER_NODE, FleetHistory
from tests.bench.local import Bench
from tests.bench.pair import Pair
from tests.bench.table import Row
from tests.bench.wire import folder_bytes, own_memory, own_processor_s
from tests.support.cluster import Cluster, Node

NODE_COUNTS: Final = (8, 40, 80)
_RUNS_PER_COMMIT: Final = 200  # so few entries are stored in the same way as single ones
_YEARS: Final = 5


class Costs(NamedTuple):
    """Of one whole ledger."""

    sync: FirstSync
    store_bytes: int  # at the node where it grew. A first sync leaves more free pages, which later entries fill
    audit_s: float
    audit_processor_s: float
    memory_bytes: int  # of the new node and its indexer, at rest
    hypercore: peers.Figures | None


def lived(bench: Bench) -> None:
    """Measure each size of network, and hold the cost of a record against that in the smallest."""
    record_count = max(bench.size // 50, 100)
    costs: dict[int, Costs] = {}
    for node_count in NODE_COUNTS:
        costs[node_count] = _measure(bench, node_count, record_count)
        _show_rates(bench, node_count, record_count, costs[node_count])
        _show_costs(bench, node_count, record_count, costs[node_count], costs[NODE_COUNTS[0]])


def write_fleet_history(node: Node, node_count: int, record_count: int) -> FleetHistory:
    """Write a network's history, up to yesterday, into the store and the index of a node that is not running."""
    with closing(open_lmdb(node.home.store_path)) as storage:
        ledger = load(storage)
        history = FleetHistory(ledger, node_count, record_count, int(time.time()))
        runs = history.write()
        while frames := [(run,) for run in islice(runs, _RUNS_PER_COMMIT)]:
            result = ledger.commit(frames)
            assert all(outcome.refused is None for outcome in result.outcomes)
            ledger.apply(result)
        build_index(node.home.search_path, ledger, lambda _done, _total: None).close()
    return history


def _measure(bench: Bench, node_count: int, record_count: int) -> Costs:
    folder = bench.folder / f"lived-{node_count}"
    pair = Pair(Cluster.found(folder, nodes=2))
    history = write_fleet_history(pair.first, node_count, record_count)
    try:
        pair.cluster.start([pair.first], linked=False)
        wait_for_rest(pair.first)
        sync = measure_first_sync(pair)
        memory_bytes = sum(own_memory(pid_of(pair.second)))
        assert (pair.first.stop(), pair.second.stop()) == (0, 0)
    finally:
        pair.cluster.stop()
    work = peers.Work(history.bodies, len(history.officers))
    with peers.writer(bench.table, bench.installed, peers.HYPERCORE, folder / "hypercore", work) as writer:
        hypercore = None if writer is None else writer.fetch()
    before_s = own_processor_s(os.getpid())  # it includes the children that have ended
    audit_s = measure_audit_s(pair.second)
    audit_processor_s = own_processor_s(os.getpid()) - before_s
    return Costs(sync, folder_bytes(pair.first.home.store_path), audit_s, audit_processor_s, memory_bytes, hypercore)


def _show_rates(bench: Bench, node_count: int, record_count: int, costs: Costs) -> None:
    """Show the first sync beside Hypercore's. A record is counted together with its steps and checkpoints."""
    sync, hypercore = costs.sync, costs.hypercore
    rate, wire, disk, processor = {}, {}, {}, {}
    if hypercore is not None:
        blocks_per_record = hypercore.count / record_count
        rate["hypercore"] = hypercore.rate / blocks_per_record
        processor["hypercore"] = hypercore.processor_us * blocks_per_record
        wire["hypercore"] = hypercore.wire * blocks_per_record
        disk["hypercore"] = hypercore.disk * blocks_per_record
    for work, value, unit, of_peers in (
        (f"first sync of {record_count:,}", record_count / sync.stored_s, "records/s", rate),
        ("  processor time of both ends", 1e6 * sync.processor_s / record_count, "us/record", processor),
        ("  until searchable", record_count / sync.searchable_s, "records/s", rate),
        ("  on the wire", sync.wire_bytes / record_count, "B/record", wire),
        ("the store", costs.store_bytes / record_count, "B/record", disk),
        ("memory of the new node", costs.memory_bytes / 1e6, "MB", {}),
    ):
        bench.table.add(Row("lived", f"{node_count} nodes: {work}", value, unit, peers=of_peers))


def _show_costs(bench: Bench, node_count: int, record_count: int, costs: Costs, smallest: Costs) -> None:
    """Show what a record costs, and what that adds up to over the years."""
    later_count = _YEARS * RECORDS_A_YEAR_PER_NODE * node_count
    for work, measure, unit, later_unit, per_later_unit, growth_max in (
        ("data of a first sync", lambda of: of.sync.wire_bytes / 1e3, "KB", "GB", 1e6, 1.5),
        ("store and index", lambda of: (of.store_bytes + of.sync.index_bytes) / 1e3, "KB", "GB", 1e6, 1.9),
        ("until checkpoints are compared", lambda of: of.sync.compared_s * 1e3, "ms", "minutes", 60e3, 2),
        ("  processor time", lambda of: of.sync.compared_processor_s * 1e3, "ms", "minutes", 60e3, 2),
        ("hamkor audit", lambda of: of.audit_s * 1e3, "ms", "minutes", 60e3, 1.7),
        ("  processor time", lambda of: of.audit_processor_s * 1e3, "ms", "minutes", 60e3, 1.7),
    ):
        value, least = measure(costs) / record_count, measure(smallest) / record_count
        row = Row("lived", f"{node_count} nodes: {work}", value, f"{unit}/record")
        row.note = f"extrapolated to {_YEARS} years: {value * later_count / per_later_unit:.2f} {later_unit}"
        if costs is not smallest:
            row.limit, row.limit_name = least, f"at {NODE_COUNTS[0]} nodes"
            row.goal, row.met = f"within {growth_max:g} x", value <= growth_max * least
        bench.table.add(row)
