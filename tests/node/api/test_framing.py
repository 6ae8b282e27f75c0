"""The bounds on what peers send do not hold between a node and its own commands."""

from collections.abc import Iterator
from typing import Any

import pytest

from keys.errors import UsageError
from node.cli import main
from protocol.body import encode_record
from protocol.limits import BODY_BYTES_MAX, DEPTH_MAX, ITEMS_MAX
from tests.support.cluster import Cluster, until

pytestmark = pytest.mark.live


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    made = Cluster.found(tmp_path_factory.mktemp("bounds"), nodes=1, checkpoint_s=0)
    made.start()
    yield made
    made.stop()


@pytest.mark.medium
def test_request_may_name_more_records_than_a_peer_may(cluster: Cluster) -> None:
    """`as-of ... stats` asks for the marks of all seizures."""
    ids: Any = [number.to_bytes(32) for number in range(ITEMS_MAX + 1)]
    marks: Any = cluster.nodes[0].ask("marks", records=ids)
    assert len(marks) == len(ids)


def test_request_that_is_too_large_is_refused_with_its_cause(cluster: Cluster) -> None:
    with pytest.raises(UsageError, match="ask for less"):
        cluster.nodes[0].ask("marks", records=[bytes(32)] * 130_000)


@pytest.mark.medium
def test_record_nested_to_the_limit_is_shown(cluster: Cluster, capsys: pytest.CaptureFixture[str]) -> None:
    node, nested = cluster.nodes[0], "innermost"
    for _ in range(DEPTH_MAX - 2):
        nested = [nested]  # type: ignore[assignment]
    [record] = cluster.write_ids(node, cluster.officers[0], [encode_record("case", {"title": "Chuqur", "x": nested})])
    until(lambda: node.status()["records"] == 1, "it is indexed")
    for words in (["find", "chuqur"], ["show", record.hex()], ["history", record.hex()], ["log"]):
        for form in ([], ["--json"]):
            assert main(["--home", str(node.home.path), *words, *form]) == 0
        assert "innermost" in capsys.readouterr().out


@pytest.mark.slow
def test_page_of_large_records_is_answered(cluster: Cluster) -> None:
    node, body = cluster.nodes[0], encode_record("scan", {"text": " " * (BODY_BYTES_MAX - 100)})
    for _ in range(90):
        cluster.write(node, cluster.officers[0], [body] * 3)
    page: Any = node.ask("log", limit=1000)
    assert sum(len(row["fields"]["text"]) for row in page["entries"] if row.get("type") == "scan") > 64 << 20
