"""What one change costs a reader of the change feed, at a tenth and at ten times the records."""

import time
from contextlib import closing

from node.client.offline import StoppedNode, open_direct
from node.system.clock import wall_ms
from protocol.body import encode_step
from tests.bench.local import Bench
from tests.bench.table import Row
from tests.bench.work import AUTHORS, admit, fill
from tests.support.cluster import Cluster, sign_run

_CHANGES = 40  # in each round


def changes(bench: Bench) -> None:
    """Processor time of the page that brings one correction. The two sizes take turns."""
    small, large = bench.size // 10, 10 * bench.size
    with closing(_Reader(bench, small)) as first, closing(_Reader(bench, large)) as second:
        pairs = [(first.read_one_change(), second.read_one_change()) for _ in range(bench.rounds * _CHANGES)]
    small_ms, large_ms = (sorted(times)[len(times) // 2] * 1000 for times in zip(*pairs, strict=True))
    work, is_met = f"one change: at {large:,} against {small:,}", large_ms <= 1.5 * small_ms
    bench.table.add(Row("changes", work, large_ms, "ms", small_ms, f"at {small:,}", goal="within 1.5 x", met=is_met))


class _Reader:
    """A stopped node with `size` records, and a cursor at their end."""

    def __init__(self, bench: Bench, size: int) -> None:
        self._cluster = Cluster.found(bench.folder / f"changes-{size}", nodes=1, officers=AUTHORS)
        fill(self._cluster.nodes[0], self._cluster.officers, size, time_ms=wall_ms())
        self._node: StoppedNode = open_direct(self._cluster.nodes[0].home)
        self._node.answer({"op": "status"})
        self._cursor, self._records, is_full = "", [], True
        while is_full:  # only the ids of each page, since the first reading is not measured
            page = self._node.desk.look_up({"op": "changes", "since": self._cursor})
            self._cursor, is_full = page["cursor"], page["is_full"]
            self._records += page["older"][:: max(1, size // 1000)]

    def read_one_change(self) -> float:
        """Tag a record, let the index follow, and return the seconds that the next page takes."""
        ledger, officer, record = self._node.ledger, self._cluster.officers[0], self._records.pop()
        step = encode_step(record, "tag", {"add": ["checked"]})
        admit(
            ledger, [sign_run(ledger.network_id, officer, Cluster.place(ledger, officer), [("step", step)], wall_ms())]
        )
        self._node.answer({"op": "marks", "records": []})
        start = time.process_time()
        page = self._node.answer({"op": "changes", "since": self._cursor})
        seconds = time.process_time() - start
        assert [row["id"] for row in page["rows"]] == [record.hex()]
        self._cursor = page["cursor"]
        return seconds

    def close(self) -> None:
        self._node.close()
