"""Real nodes, released ones too, behind a tunnel that is throttled and breaks after every 20 KB."""

import socket
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from random import Random

import pytest

from node.files.store import FileStore
from node.home.addresses import peer_id
from node.home.layout import write_settings
from node.system.descriptors import wait_readable
from protocol.body import encode_record
from tests.support.cluster import until
from tests.support.office import Office
from tests.support.released import released_program

pytestmark = [pytest.mark.live, pytest.mark.slow]
CONNECTION_BYTES = 20_000  # both ways together, the handshake included
BYTES_PER_S = 40_000


class Tunnel:
    """Forwards one connection to a local port each time that `carry` is called."""

    def __init__(self, server: socket.socket, port: int) -> None:
        self._server, self._port = server, port

    def carry(self) -> None:
        """Return when a connection has carried its bytes or has become idle, and is cut."""
        with self._server.accept()[0] as near, socket.create_connection(("127.0.0.1", self._port)) as far:
            left = CONNECTION_BYTES
            while left and (ready := wait_readable((near, far), 5)):
                if not (part := ready[0].recv(min(left, 1000))):
                    return
                (far if ready[0] is near else near).sendall(part)
                left -= len(part)
                time.sleep(len(part) / BYTES_PER_S)


@contextmanager
def tunnel_between(office: Office) -> Iterator[Tunnel]:
    """Let the second node reach the first only through a tunnel, and stop both in the end."""
    first, second = office.nodes
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(120)
        address = f"/ip4/127.0.0.1/tcp/{server.getsockname()[1]}"
        target = f"{address}/p2p/{peer_id(first.key.public)}"
        write_settings(replace(first.home, settings=replace(first.home.settings, announce=(address,), peers=())))
        write_settings(replace(second.home, settings=replace(second.home.settings, listen=(), peers=(target,))))
        try:
            yield Tunnel(server, first.port)
        finally:
            office.cluster.stop()


def write_backlog(office: Office) -> str:
    """Write 300 cases at the first node, then an alert by another officer, and return the alert's id."""
    rng, node = Random(1), office.nodes[0]
    office.cluster.start([node], linked=False)
    cases = [encode_record("case", {"title": rng.randbytes(60).hex()}) for _ in range(300)]
    office.cluster.write(node, office.cluster.officers[2], cases)
    return office.write(0, "alert", "send", "--to", "unit-1", "Stop the truck", by=0)


def test_the_first_connection_brings_the_alert_and_each_one_part_of_a_file(tmp_path: Path) -> None:
    office = Office(tmp_path)
    first, second = office.nodes
    with tunnel_between(office) as tunnel:
        alert = write_backlog(office)
        office.cluster.start([second], linked=False)
        tunnel.carry()
        until(lambda: office.run(1, "show", alert)[0] == 0, "the alert is stored")
        for is_restarted in (False, True):
            assert "the rest is waiting for a connection" in " ".join(office.ok(1, "status").split())
            status, _, told = office.run(1, "find", "heroin")
            assert (status, "incomplete search" in told, "on record" in told) == (9, True, False)
            if not is_restarted:
                second.kill()
                office.cluster.start([second], linked=False)
        (tmp_path / "photo").write_bytes(Random(2).randbytes(50_000))
        listed = FileStore(first.home.files_path).add_file(tmp_path / "photo")[0]
        for _ in range(20):
            if not second.ask("fetch", chunks=listed)["missing"]:
                break
            tunnel.carry()
        assert FileStore(second.home.files_path).is_whole(listed)
        assert office.run(1, "find", "heroin")[0] == 1


def test_a_released_node_gets_records_in_its_first_connection(
    tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    office = Office(tmp_path)
    second = office.nodes[1]
    second.program = released_program(tmp_path_factory.getbasetemp())
    with tunnel_between(office) as tunnel:
        write_backlog(office)
        office.cluster.start([second], linked=False)
        entries = second.status()["entries"]
        tunnel.carry()
        until(lambda: second.status()["entries"] > entries + 20, "records are stored")
