"""A released node goes on working with a node that holds back one of the logs that it sends."""

from base64 import b64encode
from collections.abc import Iterator
from pathlib import Path
from random import Random

import pytest

from protocol.body import encode_record
from tests.support.cluster import Cluster, seizure, until
from tests.support.released import RELEASES, released_program, released_store
from tests.support.released_bundles import bundle, certified

pytestmark = [pytest.mark.slow, pytest.mark.live]


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    cluster = Cluster.found(tmp_path, 2, 4, agencies=("mia", "scc"))
    yield cluster
    for node in cluster.nodes:
        node.stop()


@pytest.mark.parametrize("release", [RELEASES[0], RELEASES[-1]])
def test_released_node_goes_on_with_one_that_holds_a_flood_back(
    cluster: Cluster, release: str, tmp_path_factory: pytest.TempPathFactory
) -> None:
    (short, old), (own, flooder, _, colleague) = cluster.nodes, cluster.officers
    old.program = released_program(tmp_path_factory.getbasetemp(), release)
    released_store(old.program, old.home, bundle(old.home.path / "acts", *certified(short)))
    settings = short.home.path / "hamkor.toml"
    settings.write_text(settings.read_text().replace("store_mib_max = 0", "store_mib_max = 8"))
    cluster.start()
    until(cluster.converged, 60, "the released node has all certificates")
    random = Random(1)
    for _ in range(20):
        texts = [b64encode(random.randbytes(15_000)).decode() for _ in range(10)]
        cluster.write(old, flooder, [encode_record("vehicle", {"narrative": text}) for text in texts])
    until(lambda: [log["key"] for log in short.status()["held_back"]] == [flooder.public.hex()], 60, "it is held back")
    cluster.write(old, colleague, [seizure(1)])
    cluster.write(short, own, [seizure(2)])
    until(lambda: all(node.status()["types"].get("seizure") == 2 for node in cluster.nodes), 60, "both have both")
    until(lambda: "held_back" in short.ask("wanted"), 10, "wanted says so")
    assert [node.status()["peers"] for node in cluster.nodes] == [1, 1]
    assert not short.status()["disagreements"]
    short.stop()
    settings.write_text(settings.read_text().replace("store_mib_max = 8", "store_mib_max = 0"))
    cluster.start([short])
    until(lambda: short.status()["types"].get("vehicle") == 200, 60, "the rest arrives")
    assert not short.status()["held_back"]
