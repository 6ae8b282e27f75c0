"""What a node costs on a ledger that grew day by day (`daily_history.py`), and whether that grows faster than the work.

It is measured with a fifth of `--size` records, and with a tenth of those.
"""

import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from functools import partial
from itertools import islice
from typing import Final, NamedTuple

from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.api.submit import run_request
from node.client.connection import request
from node.home.scrub import scrub
from node.home.settings import format_settings
from protocol.frame import Run
from tests.bench.daily_history import DailyHistory
from tests.bench.first_sync import measure_audit_s, measure_first_sync, pid_of, wait_for_rest
from tests.bench.local import Bench
from tests.bench.pair import WAIT_S, Pair, number
from tests.bench.table import Row
from tests.bench.wire import own_memory, processor_s
from tests.support.cluster import Node, until
from tests.support.page_world import Units

_GROWTH: Final = 10
_RECORDS_PER_COMMIT: Final = 20  # so few entries are stored in the same way as single ones
_LIVE_RECORDS: Final = 32


class Figure(NamedTuple):
    work: str
    value: float
    unit: str
    growth_max: float = _GROWTH  # by how much it may grow with ten times the records, apart from noise


def daily(bench: Bench) -> None:
    """Measure both ledgers, and hold each figure of the larger against the smaller."""
    small_count = max(bench.size // 50, 100)
    small, large = (_measure(bench, count) for count in (small_count, _GROWTH * small_count))
    for before, figure in zip(small, large, strict=True):
        bench.table.add(Row(
            "daily", f"day by day, {_GROWTH * small_count:,}: {figure.work}", figure.value, figure.unit, before.value,
            f"at {small_count:,}", goal=f"within {1.5 * figure.growth_max:g} x",
            met=figure.value <= 1.5 * figure.growth_max * before.value,
        ))  # fmt: skip


def _measure(bench: Bench, count: int) -> list[Figure]:
    units = Units(bench.folder / f"daily-{count}", 2)
    pair = Pair(units.cluster)
    history = write_history(pair.first, count)
    try:
        units.cluster.start([pair.first], linked=False)
        wait_for_rest(pair.first)
        assert pair.first.ask("show", prefix=history.last_sealed.hex())["kind"] == "record", "it reads what is sealed"
        assert "not written" not in pair.first.home.log_path.read_text(), "it signs receipts and checkpoints"
        figures = [*_measure_first_sync(pair), *_measure_traffic(pair, history)]
        assert pair.second.stop() == 0
        return [*figures, *_measure_upkeep(pair.first, history)]
    finally:
        units.cluster.stop()


def write_history(node: Node, count: int) -> DailyHistory:
    """Write so many records, up to today, into the store of a node that is not running."""
    with closing(open_lmdb(node.home.store_path)) as storage:
        ledger = load(storage)
        history = DailyHistory(ledger, node.key, seed=count)
        records = history.write_records(count, int(time.time()))
        while frames := [(run,) for runs in islice(records, _RECORDS_PER_COMMIT) for run in runs]:
            result = ledger.commit(frames)
            assert all(outcome.refused is None for outcome in result.outcomes)
            ledger.apply(result)
        scrub(node.home, ledger)
        head = ledger.heads.get(node.key.public)
    node.home.open_mark(node.key.public).adopt(head.size, head.id)  # or the node would take its key for a copy
    history.release_own_node()
    return history


def _measure_first_sync(pair: Pair) -> list[Figure]:
    sync = measure_first_sync(pair)
    return [
        Figure("first sync", sync.stored.clock_s, "s"),
        Figure("  processor time of both nodes, without indexing", sync.stored.nodes_s, "s"),
        Figure("  until searchable", sync.searchable.clock_s, "s"),
        Figure("  until all checkpoints are compared", sync.compared.clock_s, "s"),
        Figure("  on the wire", sync.stored.wire_bytes / 1e6, "MB"),
        Figure("the store", sync.store_bytes / 1e6, "MB"),
        Figure("the index", sync.index_bytes / 1e6, "MB"),
        Figure("memory of a node that reads the sealed records", sum(own_memory(pid_of(pair.first))) / 1e6, "MB", 1),
    ]


def _measure_traffic(pair: Pair, history: DailyHistory) -> list[Figure]:
    """Make the second node a metered one, and measure the bytes both ways for a record with its checkpoints."""
    node = pair.second
    assert node.stop() == 0
    node.home.settings_path.write_text(format_settings(replace(node.home.settings, links=1)))
    pair.cluster.start([node], linked=False)
    pair.settle()
    wait_for_rest(node)
    before = pair.wire_bytes()
    for runs in history.write_records(_LIVE_RECORDS, int(time.time()), gap_s=0):
        for run in runs:
            _submit(pair.first, run)
            until(lambda: number(node, "entries") >= number(pair.first, "entries"), "the entry", wait_s=WAIT_S)
    record_bytes = (pair.wire_bytes() - before) / _LIVE_RECORDS
    return [Figure("a new record with its checkpoints, metered", record_bytes / 1e3, "KB", 1)]


def _measure_upkeep(node: Node, history: DailyHistory) -> list[Figure]:
    """Measure the processor time of the node for both orders to erase a record, and the time of an audit."""
    close_s, erase_s, close_sealed_s, erase_sealed_s = (
        _measure_processor_s(node, partial(_submit, node, history.order_erasure(key, [record])))
        for record in (history.erasable.pop(0), history.last_sealed)
        for key in history.coordinators
    )
    return [
        Figure("closing a record, processor time", close_s, "s"),
        Figure("erasing it, processor time", erase_s, "s"),
        Figure("closing a sealed record, processor time", close_sealed_s, "s"),
        Figure("erasing that, processor time", erase_sealed_s, "s"),
        Figure("hamkor audit", measure_audit_s(node), "s"),
    ]


def _measure_processor_s(node: Node, work: Callable[[], None]) -> float:
    wait_for_rest(node)
    before_s = processor_s(pid_of(node))
    work()
    node.ask("find", words="type:case")  # waits for the index
    wait_for_rest(node)
    return processor_s(pid_of(node)) - before_s


def _submit(node: Node, run: Run) -> None:
    answer = request(node.home.socket_path, run_request(run))
    assert isinstance(answer, dict)
    assert answer["admitted"] == len(run.rows)
