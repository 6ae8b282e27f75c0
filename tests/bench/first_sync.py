"""Measures a new node from its first connection until it rests, and an audit of a node's folder."""

import sqlite3
import subprocess
import time
from contextlib import closing
from typing import Final, NamedTuple

from tests.bench.local import HAMKOR
from tests.bench.pair import WAIT_S, Pair, holding, number
from tests.bench.table import timed
from tests.bench.wire import folder_bytes, own_processor_s, processor_s
from tests.support.cluster import Node, until

_REST_S: Final = 0.5


class FirstSync(NamedTuple):
    """The times are on the clock, from the connection on, except those of the processor."""

    stored_s: float
    processor_s: float  # of both nodes until then, without their indexers
    searchable_s: float
    compared_s: float
    compared_processor_s: float  # of both nodes until then, with their indexers
    wire_bytes: int
    store_bytes: int
    index_bytes: int


def measure_first_sync(pair: Pair) -> FirstSync:
    """Start the empty second node, and measure it until it has also compared the checkpoints."""
    node, entries = pair.second, number(pair.first, "entries")
    node.start()
    until(lambda: pair.connected, 60, "a connection", poll_s=0.001)
    started = time.perf_counter()
    pids = pid_of(pair.first), pid_of(node)
    before_s = sum(map(own_processor_s, pids))
    with_indexers_before_s = sum(map(processor_s, pids))
    pair.cluster.ready(node)
    with holding(node, entries) as holds:
        until(holds, WAIT_S, "the first sync", poll_s=0.005)
    stored_s, wire_bytes = time.perf_counter() - started, pair.wire_bytes()
    spent_s = sum(map(own_processor_s, pids)) - before_s
    until(lambda: _query_index(node, "SELECT value FROM state WHERE name = 'cursor'") >= entries, WAIT_S, "the index")
    searchable_s = time.perf_counter() - started
    compared_sql = "SELECT count(verdict) FROM checkpoints"
    checkpoint_count = _query_index(pair.first, compared_sql)
    until(lambda: _query_index(node, compared_sql) >= checkpoint_count, WAIT_S, "the verdicts", poll_s=0.2)
    compared_s = time.perf_counter() - started
    all_spent_s = sum(map(processor_s, pids)) - with_indexers_before_s
    wait_for_rest(node)
    index_bytes = _query_index(node, "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size")
    store_bytes = folder_bytes(node.home.store_path)
    return FirstSync(stored_s, spent_s, searchable_s, compared_s, all_spent_s, wire_bytes, store_bytes, index_bytes)


def measure_audit_s(node: Node) -> float:
    """Return the seconds on the clock for `hamkor audit` of a node's folder, which must be sound."""
    command = [*HAMKOR, "audit", str(node.home.path), "--charter", str(node.home.charter_path)]
    return timed(lambda: subprocess.run(command, check=True, capture_output=True))


def wait_for_rest(node: Node) -> None:
    """Wait until a node has indexed everything, and uses next to no processor time."""

    def is_resting() -> bool:
        before_s = processor_s(pid_of(node))
        time.sleep(_REST_S)
        return processor_s(pid_of(node)) - before_s < 0.03

    until(lambda: is_resting() and number(node, "projected") >= number(node, "entries"), WAIT_S, "the node's rest")


def pid_of(node: Node) -> int:
    assert node.process is not None
    return node.process.pid


def _query_index(node: Node, sql: str) -> int:
    """Return one number from a node's index. Unlike `status`, that costs the node nothing."""
    with closing(sqlite3.connect(node.home.search_path)) as db:
        return int(db.execute(sql).fetchone()[0])
