"""A newcomer behind a slow link says that it lacks entries, in place of "is well" and "nothing on record"."""

import json
import socket
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from random import Random

import pytest

from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.client.holdings import fetch_holdings
from node.home.addresses import peer_id
from node.home.layout import write_settings
from node.system.clock import wall_ms
from protocol.body import encode_record
from tests.support.cluster import Cluster, sign_run, until
from tests.support.office import Office

pytestmark = pytest.mark.live


def forward(source: socket.socket, sink: socket.socket, fast: threading.Event) -> None:
    """A kilobyte a second, until `fast` is set."""
    with suppress(OSError):  # a node has ended
        while part := source.recv(1 << 16 if fast.is_set() else 100):
            sink.sendall(part)
            fast.wait(0.1)


@contextmanager
def over_a_modem(office: Office, fast: threading.Event) -> Iterator[None]:
    """Start both nodes, and link them only through `forward`."""
    full, newcomer = office.nodes
    with socket.create_server(("127.0.0.1", 0)) as modem:
        address = f"/ip4/127.0.0.1/tcp/{modem.getsockname()[1]}/p2p/{peer_id(full.key.public)}"
        write_settings(replace(newcomer.home, settings=replace(newcomer.home.settings, listen=(), peers=(address,))))
        write_settings(replace(full.home, settings=replace(full.home.settings, peers=())))
        office.cluster.start(linked=False)
        modem.settimeout(120)
        with modem.accept()[0] as near, socket.create_connection(("127.0.0.1", full.port)) as far:
            for ends in ((near, far), (far, near)):
                threading.Thread(target=forward, args=(*ends, fast), daemon=True).start()
            yield


@pytest.mark.medium
def test_a_search_is_incomplete_while_a_nodes_log_is_coming_because_it_may_hold_a_record(tmp_path: Path) -> None:
    office, fast = Office(tmp_path), threading.Event()
    full, newcomer = office.nodes
    drafts = [("future", Random(number).randbytes(2000)) for number in range(200)]
    drafts.append(("record", encode_record("case", {"title": "Qorovul"})))
    with closing(open_lmdb(full.home.store_path)) as storage:
        ledger = load(storage)
        run = sign_run(ledger.network_id, full.key, Cluster.place(ledger, full.key), drafts, wall_ms())
        ledger.apply(ledger.commit([(run,)]))
    try:
        with over_a_modem(office, fast):
            until(lambda: (newcomer.status()["coming"] or {}).get("only_node_logs"), "it knows what it lacks")
            status, _, told = office.run(1, "find", "qorovul")
            assert (status, "on record" in told) == (9, False)
            assert "only the nodes' own logs are missing" in " ".join(told.split())
            holdings, may_arrive = fetch_holdings(newcomer.home)
            assert may_arrive
            assert [holding.size >= len(drafts) for holding in holdings if holding.log == full.key.public] == [True]
            fast.set()
            until(lambda: office.run(1, "find", "qorovul")[0] == 0, "the record is found")
    finally:
        office.cluster.stop()


@pytest.mark.medium
def test_a_newcomer_says_how_much_is_here_and_only_find_ends_otherwise(tmp_path: Path) -> None:
    office, fast = Office(tmp_path), threading.Event()
    full, newcomer = office.nodes
    office.cluster.fill(full, 2000, wall_ms())
    try:
        with over_a_modem(office, fast):
            until(lambda: bool(newcomer.status()["coming"]), "it knows what it lacks")
            said = " ".join(office.ok(1, "status", "--check").split())
            assert "is catching up: 6 of 20" in said
            assert "entries received; the rest is on its way" in said
            for words in (("find", "heroin"), ("stats",), ("alert", "list")):
                status, _, told = office.run(1, *words)
                assert (status, "incomplete search: 6 of 20" in told, "on record" in told) == (9, True, False)
            status, shown, _ = office.run(1, "find", "heroin", "--json")
            assert (status, json.loads(shown)["coming"]["entries"] >= 2000) == (9, True)
            fast.set()
            until(lambda: office.run(1, "find", "heroin")[0] == 0, "all has come")
            assert "is healthy" in office.ok(1, "status")
            used = office.json(1, "peers")["peers"][0]["month_bytes"]
            assert used["entries"] > 10 * used["comparing"] > used["files"] == 0
            assert newcomer.stop() == 0
        newcomer.start()
        office.cluster.ready(newcomer)
        kept = json.loads(office.run(1, "peers", "--json")[1])["peers"][0]["month_bytes"]
        assert kept["entries"] >= used["entries"]
        assert kept["upkeep"] > 0
        assert "Megabytes this month" in office.run(1, "peers", "-v")[1]
    finally:
        office.cluster.stop()
