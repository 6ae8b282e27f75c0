"""Measures a new node from its first connection until it rests, and an audit of a node's folder."""

import sqlite3
import subprocess
import time
from contextlib import closing
from typing import Final, NamedTuple

from keys.signing import PublicKey
from ledger.entries.follower import Follower
from ledger.storage.lmdb_store import open_lmdb
from tests.bench.local import HAMKOR
from tests.bench.pair import WAIT_S, Pair, count_arrived, following, number
from tests.bench.table import timed
from tests.bench.wire import folder_bytes, own_processor_s, processor_s
from tests.support.cluster import Node, until

_REST_S: Final = 0.5
_CURSOR: Final = "SELECT value FROM state WHERE name = 'cursor'"
_VERDICTS: Final = "SELECT count(verdict) FROM checkpoints"


class Stage(NamedTuple):
    """What a first sync has cost from the connection on, up to some point."""

    clock_s: float
    nodes_s: float  # processor time of both nodes, without their indexers
    processor_s: float  # with their indexers
    wire_bytes: int


class FirstSync(NamedTuple):
    """The stages of a first sync, and the sizes at its end."""

    records: Stage  # the officers' entries are stored
    searchable: Stage  # they are indexed
    stored: Stage  # the nodes' logs are stored too
    compared: Stage  # every checkpoint has a verdict
    store_bytes: int
    index_bytes: int


class _Meter:
    """Reads what a pair has spent since this was made."""

    def __init__(self, pair: Pair) -> None:
        self._pair = pair
        self._pids = pid_of(pair.first), pid_of(pair.second)
        self._start = self._read_times()

    def read(self) -> Stage:
        wire_bytes = self._pair.wire_bytes()
        return Stage(*(now - start for now, start in zip(self._read_times(), self._start, strict=True)), wire_bytes)

    def _read_times(self) -> tuple[float, float, float]:
        return time.perf_counter(), sum(map(own_processor_s, self._pids)), sum(map(processor_s, self._pids))


def measure_first_sync(pair: Pair) -> FirstSync:
    """Start the empty second node, and measure it until it has also compared the checkpoints."""
    node, checkpoint_count = pair.second, _query_index(pair.first, _VERDICTS)
    meter, stages = measure_until_stored(pair)
    until(lambda: _query_index(node, _VERDICTS) >= checkpoint_count, "the verdicts", wait_s=WAIT_S, poll_s=1)
    compared = meter.read()
    wait_for_rest(node)
    index_bytes = _query_index(node, "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size")
    return FirstSync(*stages, compared, folder_bytes(node.home.store_path), index_bytes)


def measure_until_stored(pair: Pair) -> tuple[_Meter, tuple[Stage, Stage, Stage]]:
    """Start the empty second node. Return the running meter, and the first three stages of `FirstSync`."""
    node, entries = pair.second, number(pair.first, "entries")
    with following(pair.first, node, list_peoples_logs(pair.first)) as has_records:
        node.start()
        until(lambda: pair.connected, "a connection", poll_s=0.001)
        meter = _Meter(pair)
        until(has_records, "the officers' entries", wait_s=WAIT_S, poll_s=0.02)
    records = meter.read()
    with closing(open_lmdb(node.home.store_path, readonly=True)) as storage:
        arrived_count = count_arrived(storage)
        pending = {
            "searchable": lambda: _query_index(node, _CURSOR) >= arrived_count,
            "stored": lambda: count_arrived(storage) >= entries,
        }
        stages: dict[str, Stage] = {}

        def note_stages() -> bool:  # either may come first
            for name in pending.keys() - stages.keys():
                if pending[name]():
                    stages[name] = meter.read()
            return len(stages) == len(pending)

        until(note_stages, "the first sync and the index", wait_s=WAIT_S, poll_s=0.05)
    return meter, (records, stages["searchable"], stages["stored"])


def list_peoples_logs(node: Node) -> list[PublicKey]:
    """Return the logs in a node's store that are not those of nodes."""
    with closing(open_lmdb(node.home.store_path, readonly=True)) as storage:
        ledger = Follower(storage).ledger()
        return [head.key for head in ledger.heads if not ledger.authority.is_or_was_node(head.key)]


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

    until(
        lambda: is_resting() and number(node, "projected") >= number(node, "entries"), "the node's rest", wait_s=WAIT_S
    )


def pid_of(node: Node) -> int:
    assert node.process is not None
    return node.process.pid


def _query_index(node: Node, sql: str) -> int:
    """Return one number from a node's index. Unlike `status`, that costs the node nothing."""
    with closing(sqlite3.connect(node.home.search_path)) as db:
        return int(db.execute(sql).fetchone()[0])
