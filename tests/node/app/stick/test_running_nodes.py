"""`hamkor stick` beside running nodes that have no link."""

import re
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Any

import pytest

from keys.keyfile import KeyOwner, create_key_file, load_key_file
from node.app.core.store import open_reader
from node.client import bundle_upload as incoming
from node.home import open_home
from node.home.layout import write_settings
from tests.support.cluster import CHEAP, Cluster, Node, until
from tests.support.sealed_town import Town, town  # noqa: F401
from tests.support.stick_alert import ALERT
from tests.support.stick_round import Round

pytestmark = pytest.mark.live


@pytest.fixture
def ring(tmp_path: Path) -> Iterator[Round]:
    ring = Round(tmp_path)
    for node in ring.nodes:
        write_settings(replace(node.home, settings=replace(node.home.settings, peers=())))
    yield ring
    ring.cluster.stop()


def own_entries(ring: Round, at: int) -> list[str]:
    with open_reader(ring.nodes[at].home) as ledger:
        return [one.entry.kind for one in ledger.log_entries(ring.nodes[at].key.public)]


@pytest.mark.medium
def test_a_running_node_writes_its_receipts_for_the_stick_that_is_in(ring: Round, tmp_path: Path) -> None:
    [alert] = ring.sign(0, ring.cluster.officers[0], [("record", ALERT, ())])
    vehicle = ring.nodes[1]
    ring.cluster.start([vehicle], linked=False)
    owner = KeyOwner(vehicle.key.public, "node", vehicle.name, "mia", "unit-1")
    create_key_file(tmp_path / "locked", vehicle.key, b"nobody at the stick knows it", owner, cost=CHEAP)
    (tmp_path / "locked").replace(vehicle.home.key_path)
    ring.stop(1)
    assert own_entries(ring, 1) == [], "its own word is no meeting"
    ring.stop(0)
    assert ring.stop(1)["took"]["alerts"] == 1
    ring.stop(0)
    assert re.search(r'"delivered_ms": \d+', ring.run(0, "alert", "list", "--json")[1])
    ring.run(1, "show", alert.hex())
    ring.go(1, 0)
    assert re.search(r'"read_ms": \d+', ring.run(0, "alert", "list", "--json")[1])


@pytest.mark.medium
def test_a_node_that_met_a_stick_while_stopped_signs_when_it_starts(
    ring: Round, monkeypatch: pytest.MonkeyPatch
) -> None:
    ring.go(0, 1)
    ring.cluster.start([ring.nodes[1]], linked=False)
    until(lambda: "checkpoint" in own_entries(ring, 1), "it attests")
    assert not ring.nodes[1].home.met_path.exists()
    monkeypatch.setattr(incoming, "is_machine_home", lambda _: True)  # a service, whose bundles are copied under a lock
    ring.write(0)
    ring.stop(0)
    assert ring.stop(1)["took"]["entries"] == 1


@pytest.mark.medium
def test_what_a_node_has_by_link_is_known_from_its_checkpoint(tmp_path: Path) -> None:
    ring = Round(tmp_path, 2)
    ring.write(0, 50)
    try:
        ring.cluster.start()

        def left() -> Any:
            return ring.stop(0)["left"]["entries"]

        until(lambda: "checkpoint" in own_entries(ring, 1) and left() < 50, "a checkpoint", poll_s=0.5)
    finally:
        ring.cluster.stop()


@pytest.mark.slow
@pytest.mark.crash
def test_a_command_that_is_killed_at_any_moment_loses_nothing(ring: Round) -> None:
    rng, photos = Random(1), []
    for turn in range(12):
        at = turn % 3
        ring.write(at, 500)
        photos.append(ring.attach(at, 3_000_000))
        before = set(ring.stick.iterdir())
        command = [sys.executable, "-m", "node.cli", "--home", ring.nodes[at].home.path, "stick", ring.stick]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
            while process.poll() is None and not (
                ring.nodes[at].home.intake_path.exists() if turn % 2 else set(ring.stick.iterdir()) - before
            ):
                time.sleep(0.001)
            time.sleep(rng.random() / 20)
            process.kill()
        ring.stop((at + 1) % 3)
        assert ring.file()
    ring.go(0, 1, 2, 0, 1)
    assert ring.agree()
    assert all(ring.has(at, photo) for at in range(3) for photo in photos)


@pytest.mark.slow
def test_the_receipt_for_a_sealed_alert_leaves_with_the_same_stick(town: Town) -> None:  # noqa: F811
    Path("usb").mkdir()
    town.ok("alert send --to scc-hq --sealed Second truck --yes", "Karimov")
    town.ok("stick usb")
    home = open_home(Path("scc-hq").resolve())
    cluster = Cluster(Path.cwd(), [Node("scc-hq", home, load_key_file(home.key_path, b"")[0], 0)])
    try:
        cluster.start(linked=False)
        assert town.json("stick usb", at="scc-hq")["took"]["alerts"] == 1
    finally:
        cluster.stop()
    town.ok("stick usb")
    assert re.search(r'"delivered_ms": \d+', town.ok("alert list --json"))
