"""What the benchmark stands on: the kernel's counters, turns, and the same work for all."""

import socket
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from statistics import mean

import pytest

import hamkor
from ledger.entries.checkpoint_store import draft_next, is_due
from ledger.entries.ledger import create, load
from ledger.search.sqlite.projection import Projection
from protocol.entry import open_row
from protocol.schema import record_problems
from sim.machines.disk import MemoryStorage
from tests.bench.breadth import CALLS
from tests.bench.daily import write_history
from tests.bench.daily_history import NODES
from tests.bench.daily_records import RecordSource
from tests.bench.fleet_history import FleetHistory
from tests.bench.table import Row, rounds
from tests.bench.wire import connections, own_memory, processor_s, tcp_bytes
from tests.bench.work import admit, as_json, plate, report
from tests.support.cluster import Cluster, charter_file

pytestmark = pytest.mark.live


def test_the_kernel_counts_what_a_connection_carried_both_ways() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        assert connections(port) == 0
        with socket.create_connection(("127.0.0.1", port)) as one, listener.accept()[0] as other:
            one.sendall(bytes(5000))
            taken = 0
            while taken < 5000:
                taken += len(other.recv(5000))
            other.sendall(bytes(70))
            assert len(one.recv(70, socket.MSG_WAITALL)) == 70
            one.sendall(b"x")  # carries the last acknowledgement
            assert other.recv(1) == b"x"
            assert connections(port) == 1
            assert tcp_bytes(port) == 5071


GROWS_WHEN_TOLD = """
import os, time
while time.process_time() < 0.05:  # The kernel may count processor time in ticks of 10 ms.
    pass
input("ready\\n")
block = os.urandom(32 << 20)
input("grown\\n")
"""


def test_memory_and_processor_time_of_a_process_are_read() -> None:
    """The process is new, because an old one may take the block from memory that it freed and still holds."""
    command = [sys.executable, "-c", GROWS_WHEN_TOLD]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout.readline() == "ready\n"
        before, _ = own_memory(process.pid)
        print(file=process.stdin, flush=True)
        assert process.stdout.readline() == "grown\n"
        after, _ = own_memory(process.pid)
        assert after - before > 16 << 20
        assert processor_s(process.pid) > 0
        process.communicate("\n")


def test_works_are_taken_in_turns() -> None:
    taken: list[str] = []

    def work(name: str) -> float:
        taken.append(name)
        return float(len(taken))

    assert rounds(3, ours=lambda: work("ours"), limit=lambda: work("limit")) == {"ours": 3.0, "limit": 4.0}
    assert taken == ["ours", "limit"] * 3


def test_reports_are_of_fifteen_fields_and_fit_their_type() -> None:
    bodies = [report(number) for number in range(300)]
    assert len(set(bodies)) == 300
    assert 290 < mean(map(len, bodies)) < 330
    for number, body in enumerate(bodies):
        fields = as_json(body)["fields"]
        assert isinstance(fields, dict)
        assert len(fields) == 15
        assert fields["vehicles"] == [plate(number)]
        assert not record_problems("seizure", fields)


def test_daily_history_has_valid_records_and_checkpoints_that_agree(tmp_path: Path) -> None:
    source = RecordSource(1)
    for at_s in range(100):
        assert not record_problems(*source.make_record(1_780_000_000 + at_s, "imt-4", "oct"))
    node = Cluster.found(tmp_path, nodes=1, units=["imt-4"]).nodes[0]
    write_history(node, 12)
    with closing(node.home.open_store()) as storage, closing(Projection(node.home.search_path)) as index:
        ledger = load(storage)
        while index.catch_up(ledger) or index.compare(ledger, 0):
            continue
        assert len(index.judged("agrees")) == 12 * NODES


def test_fleet_history_has_the_checkpoints_that_nodes_would_draft() -> None:
    ledger = create(MemoryStorage(), charter_file())
    history = FleetHistory(ledger, 9, 8, 1_780_000_000)
    nodes, checkpoint_count = {node.public: node for node in history.nodes}, 0
    for run in history.write():
        entry = open_row(run.rows[0], run.place)
        if entry.kind == "checkpoint":
            with ledger.storage.read() as view:
                assert draft_next(view, nodes[run.key], ledger.network_id) == [entry.body]
            checkpoint_count += 1
        admit(ledger, [run])
    assert checkpoint_count > 5 * len(nodes)
    with ledger.storage.read() as view:
        assert not any(is_due(view, node) for node in nodes)


def test_a_row_says_how_it_stands_to_its_limit_and_to_every_peer() -> None:
    row = Row("sync", "full sync", 50.0, "records/s", 100.0, "verify", {"one": 10.0, "two": 200.0}, "10 x one", False)
    first, second = row.lines()
    told = "full sync 50.0 records/s verify 100 0.50 one 10.0 5.00 10 x one NO"
    assert " ".join(first.split()) == told
    assert second.split() == ["two", "200", "0.25"]


def test_every_file_of_the_peers_is_locked_by_hash_and_names_no_host() -> None:
    lock = Path("tests/bench/peers/package-lock.json").read_text()
    assert "resolved" not in lock
    assert lock.count('"integrity"') > 400
    assert "://" not in "".join(line for line in lock.splitlines() if "url" not in line)


def test_every_call_of_the_library_is_timed() -> None:
    assert {*CALLS} == {name for name, member in vars(hamkor.Client).items() if callable(member) and name[0] != "_"}
