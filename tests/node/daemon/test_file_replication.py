"""The disk of the node where files were attached is taken away: `fetch` gets them elsewhere, sealed ones too."""

import shutil
from collections.abc import Iterator
from pathlib import Path
from random import Random

import pytest

from node.files.store import FileStore
from protocol.limits import CHUNK_BYTES_MAX
from tests.support.cluster import Node, until
from tests.support.erasures import certify_chiefs, chunks
from tests.support.file_replicas import keep_files
from tests.support.office import Office
from tests.support.sealed_nodes import files_with

pytestmark = pytest.mark.live
WORD = "Zarafshonlik"
CONTENT = WORD.encode() + Random(34).randbytes(CHUNK_BYTES_MAX)  # two chunks and a list


@pytest.fixture
def office(tmp_path: Path) -> Iterator[Office]:
    """Node 2 keeps files, and is no reader of anything."""
    made = Office(tmp_path, nodes=3)
    keep_files(made.nodes[2])
    (tmp_path / "photo.jpg").write_bytes(CONTENT)
    yield made
    made.cluster.stop()


def attach(office: Office, *more: str) -> tuple[str, str]:
    """The ids of a new record, and of the step that attaches the photo."""
    record = office.write(0, "add", "case", "title=photos", *more, by=0)
    return record, office.write(0, "attach", record, office.folder / "photo.jpg", "--allow=position", by=0)


def only_here(node: Node) -> object:
    return node.status()["files_only_here"]


@pytest.mark.medium
def test_sealed_file_outlives_its_disk_and_goes_with_its_erasure(office: Office) -> None:
    """No node can open the record, so only `attach` can tell which step the file belongs to."""
    first, second, keeper = office.nodes
    office.cluster.start([first, second])
    record, step = attach(office, "handling.tlp=RED", "handling.recipients=officer 2")
    until(lambda: only_here(first) == 1, "it counts the file")
    assert first.status()["sealed_unread"] == 2
    office.cluster.start([keeper])
    chiefs = certify_chiefs(office)
    until(lambda: only_here(first) == 0, "the keeper has it")
    assert (len(chunks(keeper)), chunks(second), files_with(keeper.home.path, WORD)) == (3, [], [])
    plain, _ = attach(office)
    until(lambda: office.cluster.converged() and len(chunks(keeper)) == 6, "and the plain one")

    first.kill()
    shutil.rmtree(first.home.path)
    for known in (record, plain):
        (folder := office.folder / known).mkdir()
        office.ok(1, "fetch", known, "-o", folder, "--why", "the disk died", by=2)
        assert (folder / "photo.jpg").read_bytes() == CONTENT

    for by in chiefs:
        office.ok(1, "erase", record, step, "--reason", "asked for", "--yes", by=by)
    until(lambda: len(chunks(keeper)) == 3, "the keeper deletes what it never could open")
    until(lambda: not FileStore(keeper.home.files_path).steps(), "and its note")


@pytest.mark.slow
def test_reader_that_begins_to_keep_files_fetches_sealed_ones_that_nobody_offers(office: Office) -> None:
    first, second, keeper = office.nodes
    office.cluster.start([first, second, keeper])
    attach(office, "--to", "unit-1", "--yes")
    until(lambda: len(chunks(keeper)) == 3 and only_here(first) == 0, "the file has its second copy")
    until(lambda: office.cluster.converged() and second.status()["sealed_unread"] == 0, "the reader opens it")
    assert (second.stop(), chunks(second)) == (0, [])
    keep_files(second)
    office.cluster.start([second], linked=False)
    until(lambda: len(chunks(second)) == 3, "the reader has it too")
