"""Attached files: how fast one comes beside the bare stream, and what that takes of memory, small and large."""

import time
from functools import partial
from pathlib import Path
from random import Random

from node.files.store import FileStore
from protocol.limits import CHUNK_BYTES_MAX, FILE_BYTES_MAX
from tests.bench.local import Bench
from tests.bench.pair import WAIT_S, number
from tests.bench.pump import stream_cost
from tests.bench.table import Row, median
from tests.bench.wire import processor_s
from tests.support.cluster import Cluster, Node, until

_SMALL_BYTES = FILE_BYTES_MAX // 8
_MANY = 10  # nodes that fetch at once


def files(bench: Bench) -> None:
    """A file of 8 MiB and one of 64 MiB to one node, in turns with the stream; then 64 MiB to ten nodes at once."""
    cluster = Cluster.found(bench.folder / "files", nodes=1 + _MANY)
    source, target, *_ = cluster.nodes
    rates, streams, wires, peaks = [], [], [], {_SMALL_BYTES: 0.0, FILE_BYTES_MAX: 0.0}
    costs, bare_costs, limits = [], [], []
    try:
        cluster.start([source, target])
        idle = _start_peak(target)
        for at in range(bench.rounds):
            for size in peaks:
                listed = _attach(source, bench.folder / "file", size, at)
                before = number(target, "bytes_received")
                _start_peak(target)
                spent_s = _spent_s(source, target)
                seconds = _fetch([target], listed)
                peaks[size] = max(peaks[size], _peak(target) - idle)
            costs.append(_spent_s(source, target) - spent_s)
            rates.append(FILE_BYTES_MAX / seconds)
            wires.append((number(target, "bytes_received") - before) / FILE_BYTES_MAX)
            stream, bare_s = stream_cost(FILE_BYTES_MAX, CHUNK_BYTES_MAX)
            streams.append(stream)
            bare_costs.append(bare_s)
            limits.append(stream_cost(FILE_BYTES_MAX, CHUNK_BYTES_MAX, bench.folder / f"kept-{at}")[0])
        cluster.start(cluster.nodes[2:])
        listed = _attach(source, bench.folder / "file", FILE_BYTES_MAX, bench.rounds)
        held = _start_peak(source)
        seconds = _fetch(cluster.nodes[1:], listed)
        grown = _peak(source) - held
    finally:
        cluster.stop()
    rate, stream, limit, mib = median(rates), median(streams), median(limits), 2**20
    bench.table.add(Row(
        "files", f"fetch a file of {FILE_BYTES_MAX // mib} MiB, durable", rate / 1e6, "MB/s", limit / 1e6,
        "the most allowed", goal="half of the next row", met=rate >= limit / 2,
        note=f"{median(wires):.3f} bytes received for each of the file",
    ))  # fmt: skip
    bench.table.add(Row(
        "files", "  the most that this machine allows", limit / 1e6, "MB/s", stream / 1e6, "bare stream",
        note="the stream, hashed once and written to one file; nothing is read, asked for or decoded",
    ))  # fmt: skip
    bench.table.add(Row(
        "files", "  processor time of both nodes", 1000 * median(costs), "ms", 1000 * median(bare_costs), "bare stream",
        note="each node also hashes the file, and one writes it",
    ))  # fmt: skip
    small, large = (peaks[size] / mib for size in peaks)
    bench.table.add(Row(
        "files", f"  memory above idle, at the most; {FILE_BYTES_MAX // mib} MiB", large, "MiB", small,
        f"{_SMALL_BYTES // mib} MiB", goal="no more than half the file", met=large < FILE_BYTES_MAX / mib / 2,
    ))  # fmt: skip
    bench.table.add(Row(
        "files", f"  to {_MANY} nodes at once, in all", _MANY * FILE_BYTES_MAX / seconds / 1e6, "MB/s", stream / 1e6,
        "bare stream", note=f"the node that had it took {grown / mib:.0f} MiB more",
    ))  # fmt: skip


def _attach(node: Node, path: Path, size: int, seed: int) -> bytes:
    """Give a node a file that nobody has; returns the hash of its list."""
    path.write_bytes(Random(f"{seed} {size}").randbytes(size))
    return FileStore(node.home.files_path).add_file(path)[0]


def _fetch(nodes: list[Node], listed: bytes) -> float:
    """Seconds until all of these nodes have a file."""
    start = time.perf_counter()
    for node in nodes:
        node.ask("fetch", chunks=listed)
    for node in nodes:
        store = FileStore(node.home.files_path)
        while missing := store.missing(listed):  # not all of them at each look: that would take from the nodes
            for known in missing:
                until(partial(store.has, known), "the file", wait_s=WAIT_S, poll_s=0.004)
    return time.perf_counter() - start


def _spent_s(*nodes: Node) -> float:
    return sum(processor_s(node.process.pid) for node in nodes if node.process is not None)


def _start_peak(node: Node) -> int:
    """Have the kernel begin anew with a process's peak; returns what it takes now, bytes."""
    assert node.process is not None
    Path(f"/proc/{node.process.pid}/clear_refs").write_text("5")
    return _peak(node)


def _peak(node: Node) -> int:
    assert node.process is not None
    status = Path(f"/proc/{node.process.pid}/status").read_text()
    return int(status.partition("VmHWM:")[2].split()[0]) * 1024
