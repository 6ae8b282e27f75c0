"""A station with seven devices signed in: a plate look-up beside the local page's, and the memory."""

import json
import os
from collections.abc import Iterator
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from itertools import count
from time import perf_counter
from unittest.mock import patch

from keys.keyfile import KeyOwner, create_key_file
from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from tests.bench.local import Bench
from tests.bench.pair import WAIT_S, number
from tests.bench.table import Row, median
from tests.bench.wire import own_memory, processor_s
from tests.bench.work import certify, fill, plate
from tests.support.cluster import seeded, until
from tests.support.page_world import PASSPHRASE, Units, Window, page_process
from tests.support.ports import free_ports
from tests.support.station_world import COST, HOST, Device, pair, station_process

_DEVICES = 7
_SEALED = 1000  # records that all seven read, and the node does not
_LOOK_UPS = 14  # in one turn


def station(bench: Bench) -> None:
    """The two servers take turns. Processor time includes the node's, and is the figure to trust on a busy machine."""
    units = Units(bench.folder / "station", 1)
    node, keys = units.nodes["tosheva"], [seeded("device", index) for index in range(_DEVICES)]
    with closing(open_lmdb(node.home.store_path)) as storage:
        certify(load(storage), [*keys, seeded("filler")])
    fill(node, [seeded("filler")], bench.size)
    with ExitStack() as stack:
        stack.enter_context(patch.dict(os.environ, HOME=str(units.folder / "account")))
        (units.folder / "account").mkdir()
        stack.callback(units.cluster.stop)
        units.cluster.start()
        until(lambda: number(node, "projected") >= bench.size, "the index", wait_s=WAIT_S, poll_s=1)
        station_pid = stack.enter_context(station_process(node.home, f"{HOST}:{free_ports(1)[0]}")).pid
        devices = []
        for index, key in enumerate(keys):
            owner, path = KeyOwner(key.public, "officer", f"officer {index}", "mia", "unit-0"), units.folder / "account"
            create_key_file(path / f"{index}.key", key, PASSPHRASE.encode(), owner, cost=COST)
            devices.append(device := pair(f"device-{index}", path / f"{index}.key"))
            device.enter()
            stack.enter_context(closing(listening := device.connect())).request("GET", "/changes", None, device.headers)
            stack.enter_context(listening.getresponse())
        page_pid, ticket = stack.enter_context(page_process(units))
        (window := Window(ticket)).enter()
        plates = (plate(index * 7919 % bench.size) for index in count())
        sides = {station_pid: devices, page_pid: [window]}
        _warming_up, *turns = (
            [_turn(clients, plates, (pid, node.process.pid)) for pid, clients in sides.items()]
            for _number in range(1 + 2 * bench.rounds)
        )
        for place, what in enumerate(("time", "processor time")):
            there, here = (median(turn[side][place] for turn in turns) for side in (0, 1))
            bench.table.add(Row(
                f"station {what}", f"station: {what} of a plate look-up", there, "ms", here, "local page",
                goal="within 1.5 x", met=there <= 1.5 * here,
            ))  # fmt: skip
        for device in devices:
            for path in ("/", "/board", "/picture", "/new/seizure"):
                device.get(path)
        _add_memory(bench, "memory", station_pid)
        sealed = units.folder / "sealed.jsonl"
        seizure = {"seized_at": "14.03.2025 22:40", "region": "UZ-SU", "items": "geroin 2 kg kukun"}
        sealed.write_text("\n".join(json.dumps(seizure | {"vehicles": [plate(index)]}) for index in range(_SEALED)))
        units.run("karimov", "add", "seizure", "--file", str(sealed), "--to=unit-0,A. Karimov", "--no-hit", "--yes")
        _wall_ms, spent_ms = _turn(devices, plates, (station_pid, node.process.pid))
        bench.table.add(Row("station sealed", f"station: processor time with {_SEALED:,} sealed", spent_ms, "ms"))
        _add_memory(bench, f"memory with {_SEALED:,} sealed", station_pid)


def _add_memory(bench: Bench, what: str, pid: int) -> None:
    own_mb, keys_mb = (size / 1e6 for size in own_memory(pid))
    bench.table.add(Row(
        f"station {what}", f"station: {what}", own_mb + keys_mb, "MB", goal="350", met=own_mb + keys_mb < 350,
        note=f"{keys_mb:.0f} MB of it in the key processes",
    ))  # fmt: skip


def _turn(clients: list[Window], plates: Iterator[str], pids: tuple[int, int]) -> tuple[float, float]:
    """Return the milliseconds and processor milliseconds of one look-up. Connections are open, as a browser's are."""
    with ExitStack() as stack:
        connections = [one.connect() if isinstance(one, Device) else HTTPConnection(one.host) for one in clients]
        for connection in connections:
            stack.enter_context(closing(connection)).connect()
        before_s, start = sum(map(processor_s, pids)), perf_counter()
        for index in range(_LOOK_UPS):
            connection, headers = connections[index % len(clients)], clients[index % len(clients)].headers
            connection.request("POST", "/find", f"words={next(plates)}", headers)
            (redirect := connection.getresponse()).read()
            connection.request("GET", redirect.headers["location"], None, headers)
            assert b'href="/r/' in connection.getresponse().read()
        wall_s, spent_s = perf_counter() - start, sum(map(processor_s, pids)) - before_s
        return wall_s * 1000 / _LOOK_UPS, spent_s * 1000 / _LOOK_UPS
