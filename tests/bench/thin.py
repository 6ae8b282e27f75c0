"""A modem between two nodes; links that keep breaking; and what checkpoints cost a large fleet.

The modem needs root: it lies between network namespaces (`tests/soak/net.py`).
"""

import json
import time
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Final

from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.daemon.links.fleet_size import checkpoint_interval_s
from node.engine.events import FleetChanged, Send
from node.engine.link_choice import LINKS, FleetSummary
from node.engine.settings import EngineSettings
from protocol.body import encode_record
from protocol.frame import encode_frame
from protocol.version import CHECKPOINT_S
from sim.machines.stage import MINUTE, SECOND, Machine, Weather
from sim.world import World
from tests.bench.local import Bench
from tests.bench.pair import growing
from tests.bench.table import Row, median
from tests.bench.work import AUTHORS, fill
from tests.soak.net import Spaces, ip, remove_stale
from tests.soak.plan import Shape
from tests.support.breaking_links import BreakingLink
from tests.support.cluster import Cluster, Node

_MODEM: Final = Shape(300, 0, 0, bit_s=9600)
_CABLE: Final = Shape(0, 0, 0)
_REPORTS: Final = 2000
_ALERT_S: Final = 30.0  # between alerts
_GIVE_UP_S: Final = 600.0
_FLEET: Final = 60
_PACKET_BYTES: Final = 114  # beside a lone message: IP, TCP and half an acknowledgement, Noise, Yamux, its length


@dataclass(frozen=True, slots=True)
class FirstSync:
    """A newcomer's first sync over the modem."""

    reports: int  # that arrived
    seconds: float
    packet_bytes: int  # both ways
    frame_bytes: int  # of the same reports in one frame
    alert_s: float  # the median; one that never came counts with the time that it waited


def thin(bench: Bench) -> None:
    """A first sync at 9.6 kbit/s, with an alert every half minute."""
    remove_stale()
    try:
        spaces = Spaces([_MODEM, _CABLE], seed=1)
    except OSError as error:
        bench.table.say(f"no thin link: {error}")
        return
    with closing(spaces):
        synced = _first_sync(bench.folder / "thin", spaces)
    whole = synced.reports == _REPORTS
    line_rate = 60 * _MODEM.bit_s / 8 / (synced.frame_bytes / _REPORTS)
    ratio = synced.packet_bytes / synced.frame_bytes * _REPORTS / max(1, synced.reports)
    for row in (
        Row("thin-sync", "first sync at 9.6 kbit/s", 60 * synced.reports / synced.seconds, "records/min", line_rate,
            "the line", goal="all arrive", met=whole),
        Row("thin-bytes", "its packets, over the same records in one frame", ratio, "x", 1.0, "one frame",
            goal="1.5 x at most", met=whole and ratio <= 1.5),
        Row("thin-alert", "an alert that is written meanwhile", synced.alert_s, "s"),
    ):  # fmt: skip
        bench.table.add(row)


def _first_sync(folder: Path, spaces: Spaces) -> FirstSync:
    cluster = Cluster.found(folder, 2, AUTHORS + 1, hosts=spaces.hosts)
    *authors, alerter = cluster.officers
    office, newcomer = cluster.nodes
    fill(office, authors, _REPORTS)
    frame_bytes = _one_frame(office, {author.public for author in authors})
    for number, node in enumerate(cluster.nodes):
        node.prefix = spaces.prefix(number)
        ip("-n", spaces.names[number], "link", "set", "eth0", "mtu", "576")  # and so without IPv6, which chatters
    written: list[float] = []
    waits: list[float] = []
    reports = 0
    try:
        cluster.start(linked=False)
        began = time.perf_counter()
        with growing(newcomer, [officer.public for officer in cluster.officers]) as more:
            while (now_s := time.perf_counter() - began) < _GIVE_UP_S and reports < _REPORTS:
                if now_s >= _ALERT_S * (len(written) + 1):
                    cluster.write(office, alerter, [encode_record("alert", {"headline": f"truck {len(written)}"})])
                    written.append(now_s)
                come = more()
                waits += [now_s - written[seq] for key, seq in come if key == alerter.public]
                reports += sum(key != alerter.public for key, _ in come)
                time.sleep(0.2)
        waits += [now_s - since_s for since_s in written[len(waits) :]]
        return FirstSync(reports, now_s, _packet_bytes(spaces.names[0]), frame_bytes, median(waits))
    finally:
        cluster.stop()


def _one_frame(node: Node, logs: set[bytes]) -> int:
    with closing(open_lmdb(node.home.store_path, readonly=True)) as storage:
        ledger = load(storage)
        runs = [ledger.run(head.key, 0, head.size) for head in ledger.heads if head.key in logs]
    return len(encode_frame([run for run in runs if run is not None]))


def _packet_bytes(namespace: str) -> int:
    counted = json.loads(ip("-n", namespace, "-j", "-s", "link", "show", "eth0"))[0]["stats64"]
    return sum(counted[way]["bytes"] - 14 * counted[way]["packets"] for way in ("rx", "tx"))  # without Ethernet's


def breaking(bench: Bench) -> None:
    """600 records and an alert behind a simulated token bucket that breaks every connection, in virtual time."""
    for kbit_s, kilobytes in ((19, 40), (64, 80), (160, 20)):
        link = BreakingLink(600, bytes_per_s=kbit_s * 125, break_after_bytes=kilobytes * 1000)
        has_alert, line = link.write_alert(), f"{kbit_s} kbit/s, cut every {kilobytes} KB"
        ledger = link.here.ledger
        runs = [ledger.run(officer.public, 0, ledger.entries) for officer in (link.clerk, link.alerter)]
        least = len(encode_frame([run for run in runs if run is not None])) // (kilobytes * 1000) + 1
        link.connect()
        link.wait(lambda link=link: bool(link.there.engine.peers))
        alert_s, is_in_first = link.wait(has_alert), not link.breaks
        link.wait(lambda link=link: not link.missing)
        bench.table.add(Row(
            "breaking", f"{line}: the alert", alert_s, "s", goal="in the first connection", met=is_in_first,
        ))  # fmt: skip
        bench.table.add(Row(
            "breaking", f"{line}: 600 records", link.breaks + 1, "connections", least, "their bytes need",
            goal="2 x the limit at most", met=link.breaks + 1 <= 2 * least,
        ))  # fmt: skip


def fleet(bench: Bench) -> None:
    """What 60 simulated nodes send, with checkpoints over without."""
    interval_s = checkpoint_interval_s(CHECKPOINT_S, FleetSummary(running=_FLEET))
    without, ours, fixed = (fleet_cost(_FLEET, every_s) for every_s in (0, interval_s, CHECKPOINT_S))
    bench.table.add(Row(
        "fleet", f"{_FLEET} nodes, somebody writes every 30 s", ours / 1000, "KB/h, each", without / 1000,
        "no checkpoints", {"every 5 min": fixed / 1000}, "2.5 x the limit at most", ours <= 2.5 * without,
    ))  # fmt: skip


def fleet_cost(nodes: int, attest_every_s: int, minutes: int = 0) -> float:
    """The bytes that a node sends in an hour, once all have attested. minutes: measured; by default an interval."""
    weather = Weather(neighbours=LINKS, delay_ms=50, jitter_ms=0, write_every_s=10**7, attest_every_s=attest_every_s)
    world, rng, sent = World(1, nodes, weather, EngineSettings()), Random(1), 0
    carry = world.links.carry

    def counting(machine: Machine, send: Send) -> None:
        nonlocal sent
        sent += len(send.message) + _PACKET_BYTES
        carry(machine, send)

    def work(until_ns: int) -> None:
        while world.now_ns < until_ns:
            world.writers._write(rng.choice(world.machines))
            world.run(world.now_ns + 30 * SECOND)

    keys = frozenset(machine.key.public for machine in world.machines)
    for machine in world.machines:
        world.feed(machine, FleetChanged(keys))
    work(max(5 * MINUTE, 2 * attest_every_s * SECOND))
    world.links.carry, began_ns = counting, world.now_ns  # type: ignore[method-assign]
    work(began_ns + (minutes * MINUTE or max(10 * MINUTE, attest_every_s * SECOND)))
    return sent / nodes / ((world.now_ns - began_ns) / (60 * MINUTE))
