"""A desk's work at one node, on a real store, with no daemon and a clock that the test sets."""

from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

from keys.entropy import system_entropy
from ledger.entries.ledger import Ledger, load
from ledger.search.sqlite.projection import Projection
from node.requests.sealed.hit_desk import HitDesk
from node.requests.sealed.reader import SealedReader
from node.system.clock import wall_ms
from protocol.frame import sign_run
from tests.support.cluster import Cluster, seeded, until
from tests.support.hit_network import HitNetwork

pytestmark = pytest.mark.live
DAY_MS = 86_400_000


@contextmanager
def store_of(net: HitNetwork) -> Iterator[tuple[Ledger, Projection]]:
    home = net.nodes["scc-hq"].home
    with closing(home.open_store()) as storage, closing(Projection(home.search_path)) as index:
        yield load(storage), index


def work(net: HitNetwork, now_ms: int) -> int:
    """A node that has just started does what is due, as a daemon dates it; returns how many sealed entries."""
    key, count = seeded("scc-hq"), 0
    with store_of(net) as (ledger, index):
        reader = SealedReader(key, index)
        desk = HitDesk(reader)
        for _ in range(12):
            while index.catch_up(ledger) or reader.follow(ledger):
                continue
            drafts, again_ms = desk.work(now_ms, 0, system_entropy)
            if again_ms:
                return count
            log, count = ledger.log(key.public), count + sum(one.kind == "sealed" for one in drafts)
            run, _ids = sign_run(
                key, ledger.network_id, Cluster.place(ledger, key), [(one.kind, one.body, ()) for one in drafts],
                max(now_ms, log.time_ms if log else 0), [one.space for one in drafts],
            )  # fmt: skip
            ledger.apply(ledger.commit([(run,)]))
    raise AssertionError("the desk never falls silent")


@pytest.mark.medium
def test_a_desk_goes_on_after_each_start_and_floods_nothing_when_its_clock_is_set_back(tmp_path: Path) -> None:
    net = HitNetwork(tmp_path)
    status, said = net.run("scc-hq", "scc", "desk", "--phone=+998 71 120 76 00", "--yes")
    assert (status, "node scc-hq now belongs to scc-hq" in said) == (0, True)
    status, said = net.run("scc-hq", "Karimov", "hit", "01A777BC", "--keep", "--why=case 12")
    assert (status, "your own desk has not picked it up yet" in said) == (9, True)
    now_ms = wall_ms()
    assert [work(net, now_ms), work(net, now_ms)] == [3, 0], "naming, question, heard"
    assert [work(net, now_ms + 2 * DAY_MS), work(net, now_ms), work(net, now_ms - 400 * DAY_MS)] == [1, 0, 0], "a round"
    assert net.run("scc-hq", "Nazarova", "hit", "01 A 777 BC", "--why=a stop", "--clock-is-right")[0] == 9
    assert work(net, now_ms) == 3, "question, heard, and a round: by the log, this target is two days old"
    assert "call its desk, +998 71 120 76 00" in net.run("scc-hq", "Nazarova", "news")[1]


@pytest.mark.medium
def test_a_running_desk_forgets_an_erased_target_and_learns_of_the_next(tmp_path: Path) -> None:
    net = HitNetwork(tmp_path)
    assert net.run("scc-hq", "scc", "desk", "--phone=+998 71 120 76 00", "--yes")[0] == 0
    node = net.nodes["scc-hq"]

    def list_targets() -> dict[str, str]:
        answer = node.ask("hits", settle=True)
        return {row["why"]: row["id"] for row in answer.get("rows", ())}

    net.cluster.start([node], linked=False)
    try:
        net.run("scc-hq", "Nazarova", "hit", "01A777BC", "--keep", "--why=case 12")
        until(list_targets, "the target")
        target = list_targets()["case 12"]
        status, said = net.run("scc-hq", "Nazarova", "erase", target, "--reason=a mistake", "--yes")
        assert status == 0, said
        net.run("scc-hq", "Nazarova", "hit", "30B111CD", "--keep", "--why=case 13")
        until(lambda: [*list_targets()] == ["case 13"], "only the second target")
    finally:
        net.cluster.stop()
