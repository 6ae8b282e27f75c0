"""Files between real nodes: each byte once, from whoever has it, at several at once."""

from collections.abc import Iterator
from pathlib import Path
from random import Random

import pytest

from keys.errors import UsageError
from node.files.store import FileStore
from protocol.limits import CHUNK_BYTES_MAX
from tests.bench.pair import number
from tests.support.cluster import Cluster, Node, until
from tests.support.office import Office

pytestmark = pytest.mark.live
SIZE = 12 * 1024 * 1024


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    made = Cluster.found(tmp_path / "net", nodes=4)
    yield made
    made.stop()


def missing(node: Node, listed: bytes) -> int:
    answer = node.ask("fetch", chunks=listed)
    assert isinstance(answer, dict)
    left = answer["missing"]
    assert isinstance(left, int)
    return left if answer["chunks"] != 1 else SIZE


@pytest.mark.medium
def test_a_file_comes_once_to_several_at_a_time_and_goes_on_from_another_after_a_cut(
    cluster: Cluster, tmp_path: Path
) -> None:
    (tmp_path / "video").write_bytes(Random(16).randbytes(SIZE))
    first, second, *others = cluster.nodes
    for node in (first, second):
        listed, _, whole = FileStore(node.home.files_path).add_file(tmp_path / "video")
    cluster.start()
    before = [number(node, "bytes_received") for node in others]
    until(lambda: max([missing(node, listed) for node in others]) < 36, "a quarter is here")
    first.kill()
    until(lambda: not any(missing(node, listed) for node in others), "the rest comes from the other")
    for node, was in zip(others, before, strict=True):
        assert FileStore(node.home.files_path).write_out(listed, whole, tmp_path / node.name) == SIZE
        assert SIZE < number(node, "bytes_received") - was < 1.05 * SIZE


@pytest.mark.medium
def test_an_account_that_only_uses_a_node_attaches_and_fetches_by_way_of_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Officer 0 is at a node that is no reader of the sealed record."""
    office, photo = Office(tmp_path), tmp_path / "photo.jpg"
    photo.write_bytes(Random(17).randbytes(3 * CHUNK_BYTES_MAX))
    monkeypatch.setattr("node.app.records.attachments.is_closed", lambda _home: True)
    monkeypatch.setattr("node.home.Home.files_path", tmp_path / "closed")  # of this process, not of the nodes
    office.cluster.start()
    try:
        told = office.write(1, "add", "case", "title=told", "--to", "unit-0", "--yes", by=0)
        for at, record in enumerate((told, office.write(1, "add", "case", "title=open", by=0))):
            folder = tmp_path / str(at)
            folder.mkdir()
            office.ok(1, "attach", record, photo, "--allow=position", by=0)
            assert office.ok(1, "fetch", record, "-o", folder, by=0) == "photo.jpg\n"
            assert (folder / "photo.jpg").read_bytes() == photo.read_bytes()
        status, _, error = office.run(1, "fetch", told, "-o", tmp_path, by=1)
        assert (status, "only its readers can decrypt it" in error) == (3, True)
        for wrong in ({"content": bytes(CHUNK_BYTES_MAX + 1)}, {"chunk": b"x"}, {}):
            with pytest.raises(UsageError):
                office.nodes[1].ask("chunk", **wrong)
        assert office.nodes[1].ask("chunk", chunk=bytes(32)) is None
    finally:
        office.cluster.stop()
    assert not (tmp_path / "closed").exists()
