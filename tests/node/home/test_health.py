"""`status --check` as a monitor calls it, and `peers` as the administrator of many nodes reads it."""

import json
import os
import shutil
import signal
import socket
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

import pytest

from keys.errors import BusyError
from keys.mark import Mark
from ledger.entries.ledger import load
from ledger.search.sqlite.projection import Projection
from node.cli import main
from node.cli.commands.admin import status as status_command
from node.home import Home
from node.home.last_seen import cut_off_ms, load_heard, save_heard
from node.home.layout import socket_address
from tests.support.cluster import Cluster, Node, seizure, until
from tests.support.small_disk import small  # noqa: F401

pytestmark = pytest.mark.live
Typed = Callable[..., tuple[int, str]]
HOUR_MS = 3_600_000


@pytest.fixture
def typed(capsys: pytest.CaptureFixture[str]) -> Typed:
    def run(node: Node, *words: str) -> tuple[int, str]:
        status = main(["--home", str(node.home.path), "--lang", "en", *words])
        return status, "".join(capsys.readouterr())

    return run


@pytest.fixture
def three(tmp_path: Path) -> Iterator[Cluster]:
    cluster = Cluster.found(tmp_path, nodes=3, sync_interval_s=1, checkpoint_s=0)
    yield cluster
    cluster.stop()


def seen(by: Node, node: Node) -> Any:
    answer: Any = by.ask("peers")
    return next(row for row in answer["peers"] if row["name"] == node.name)


def ends(typed: Typed, node: Node) -> tuple[int, int]:
    """The exit status of `status`, and of `status --check`."""
    strict, out = typed(node, "status", "--check", "--json")
    assert json.loads(out)["well"] is (strict == 0)
    return typed(node, "status")[0], strict


def three_hours_ahead() -> None:
    right = time.time_ns
    time.time_ns = lambda: right() + 3 * HOUR_MS * 10**6


@pytest.mark.medium
def test_check_fails_for_a_node_that_is_stopped_cut_off_or_hangs(
    three: Cluster, typed: Typed, monkeypatch: pytest.MonkeyPatch
) -> None:
    node, other, _ = three.nodes
    assert ends(typed, node) == (0, 1)
    assert "is stopped" in typed(node, "status", "--check")[1]
    with monkeypatch.context() as patch:
        patch.delenv("HAMKOR_HOME", raising=False)
        patch.setattr("node.home.layout.machine_home", lambda: node.home.path)
        patch.setattr("node.home.layout.has_own_home", lambda: False)
        assert main(["status"]) == 1, "no release found the machine's node"
        assert "is stopped" in typed(node, "status")[1]

    now_ms = time.time_ns() // 10**6
    save_heard(node.home, {other.key.public: now_ms - 25 * HOUR_MS})
    with closing(node.home.open_store(readonly=True)) as storage:
        asked = load(storage), node.key.public, load_heard(node.home)
        assert cut_off_ms(*asked, (), now_ms) == now_ms - 25 * HOUR_MS
        assert cut_off_ms(*asked, (), now_ms - 2 * HOUR_MS) is None
        assert cut_off_ms(*asked, ("mia",), now_ms) is None, "it wants no link with any node that there is"
    three.start([node])
    assert ends(typed, node) == (0, 1)
    assert "NEEDS ATTENTION:\n  CUT OFF" in typed(node, "status")[1]
    typed(node, "offline")
    assert ends(typed, node) == (0, 0)
    typed(node, "online")
    three.start([other])
    assert ends(typed, node) == (0, 0)

    assert node.process is not None
    os.kill(node.process.pid, signal.SIGSTOP)
    monkeypatch.setattr(status_command, "_ANSWER_S", 0.6)
    status, out = typed(node, "status", "--check")
    assert (status, "does not answer" in out) == (BusyError.exit_code, True)
    with ExitStack() as stack, socket_address(node.home.socket_path) as address:  # after a monitor's many calls
        while True:
            waiting = stack.enter_context(socket.socket(socket.AF_UNIX))
            waiting.setblocking(False)
            if waiting.connect_ex(address):
                break
            waiting.close()
        assert typed(node, "status", "--check")[0] == BusyError.exit_code


def test_check_of_a_stopped_node_builds_no_index(three: Cluster, typed: Typed, monkeypatch: pytest.MonkeyPatch) -> None:
    node = three.nodes[0]
    three.fill(node, 20)
    monkeypatch.setattr("node.client.offline._BRIEF_LAG_MAX", 10)
    assert typed(node, "status", "--check", "-v")[0] == 1
    assert Projection(node.home.search_path).cursor() == 0
    assert json.loads(typed(node, "status", "--json")[1])["records"] == 20


@pytest.mark.slow
def test_peers_shows_what_each_node_lacks_and_what_is_wrong_with_it(three: Cluster, typed: Typed) -> None:
    node, ahead, away = three.nodes
    ahead.before = three_hours_ahead
    three.start()
    until(lambda: "outvoted': True" in str(ahead.status()["clock"]), "it hears the others' clocks")
    assert ends(typed, ahead) == (0, 1)
    until(lambda: seen(node, ahead)["troubles"] == ["clock"] and seen(node, away)["troubles"] == [], "they tell")
    until(lambda: not node.status()["clock"]["outvoted"], "both clocks are heard")  # type: ignore[call-overload,index]
    assert ends(typed, node) == (0, 0), "another's clock is not this node's fault"

    three.write(node, three.officers[0], [seizure(1)])
    written_ms = time.time_ns() // 10**6
    until(lambda: three.converged() and seen(node, away)["lacks"]["entries"] == 0, "it has all, and attests none")
    mark = away.home.mark_path
    mark.rename(mark.with_suffix(".away"))
    until(lambda: seen(node, away)["troubles"] == ["signing"], "it tells of its trouble")
    assert "node-2: its key cannot sign" in typed(node, "peers")[1]
    mark.with_suffix(".away").rename(mark)
    until(lambda: seen(node, away)["troubles"] == [], "it tells that this is over")
    mark.unlink()
    until(lambda: seen(node, away)["troubles"] == ["signing"], "it tells again")
    until(lambda: (seen(node, away)["same_ms"] or 0) > written_ms, "they have compared")

    away.stop()
    until(lambda: not seen(node, away)["up"], "the link ends")
    written_ms = time.time_ns() // 10**6
    three.write(node, three.officers[0], [seizure(2), seizure(3)])
    lacks = seen(node, away)["lacks"]
    assert (lacks["entries"], written_ms <= lacks["since_ms"] <= time.time_ns() // 10**6) == (2, True)
    assert "node-2, when last heard from: its key cannot sign" in typed(node, "peers")[1]
    assert not seen(node, away)["refused"]


@pytest.mark.slow
def test_full_disk_is_told_until_there_is_room_though_nobody_writes(three: Cluster, small: Path) -> None:  # noqa: F811
    node, full, _ = three.nodes
    full.home = Home(shutil.copytree(full.home.path, small / "home", ignore=lambda *_: ["store"]), full.home.settings)
    full.home.mark_path.unlink()
    Mark.open(full.home.mark_path, full.key.public).adopt(0, None)
    three.start([node, full])
    until(lambda: seen(node, full)["troubles"] == [] and seen(node, full)["lacks"]["entries"] == 0, "it is well")
    with pytest.raises(OSError, match="No space"):
        (small / "fill").write_bytes(bytes(shutil.disk_usage(small).total))
    three.write(node, three.officers[0], [seizure(1)])
    until(lambda: bool(full.status()["crowded"]) and "disk" in seen(node, full)["troubles"], "it tells")
    assert full.status()["records"] == 0
    assert seen(node, full)["lacks"]["entries"] >= 1  # the node may have announced its address or program since
    (small / "fill").unlink()
    until(lambda: full.status()["records"] == 1 and seen(node, full)["troubles"] == [], "it has room again")
