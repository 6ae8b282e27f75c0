"""A vehicle with one link beside two offices: nobody is missed, its files are fetched, and proofs do not wait."""

import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Any

import pytest

from node.home.layout import write_settings
from tests.support.cluster import until
from tests.support.office import Office

pytestmark = pytest.mark.live
VEHICLE, NEAR, FAR = range(3)


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Office]:
    made = Office(tmp_path_factory.mktemp("metered"), 3)
    for number, node in enumerate(made.nodes):
        settings = replace(node.home.settings, peers=node.home.settings.peers[1:])  # nobody knows where the vehicle is
        if number == VEHICLE:
            settings = replace(node.home.settings, links=1, listen=())
        write_settings(replace(node.home, settings=settings))
    try:
        for nodes in (made.nodes[NEAR:], made.nodes[:NEAR]):  # the vehicle last: it takes the first that answers
            made.cluster.start(nodes, linked=False)
        until(lambda: not any(node.status()["not_heard"] for node in made.nodes), "all know of all")
        yield made
    finally:
        made.cluster.stop()


def linked(office: Office, at: int) -> list[str]:
    rows: Any = office.nodes[at].ask("peers")
    return [row["name"] for row in rows["peers"] if row["up"]]


@pytest.mark.medium
def test_one_link_is_enough_and_nobody_is_said_to_be_missing(office: Office) -> None:
    assert linked(office, VEHICLE) == ["node-1"]
    shown = office.ok(VEHICLE, "peers")
    assert ("via node-1" in shown, "Megabytes this month" in office.ok(FAR, "peers")) == (True, False)
    assert office.json(VEHICLE, "peers")["metered"]
    record = office.write(VEHICLE, "add", "case", "title=convoy", by=0)
    until(lambda: office.run(FAR, "show", record)[0] == 0, "it is passed on")
    status, _, told = office.run(FAR, "find", "nothing")
    assert (status, "node-0" in told) == (1, False)


@pytest.mark.medium
def test_a_node_without_a_link_attests_when_it_is_called(office: Office) -> None:
    def attests(record: str) -> set[str]:
        return {node["name"] for node in office.json(FAR, "receipts", record)[0]["nodes"] if node["checkpoint"]}

    def all_attest() -> bool:  # the command ends with 1 until one does
        return all(row["checkpoint"] for row in json.loads(office.run(FAR, "checkpoint", "show", "--json")[1]))

    until(all_attest, "the first ones")
    record = office.write(FAR, "add", "case", "title=for the court", by=1)
    assert not attests(record)
    assert office.nodes[FAR].ask("attest", but=["mia"]) == {"agencies": []}
    assert office.nodes[FAR].ask("attest", but=[]) == {"agencies": ["mia"]}
    until(lambda: attests(record) == {"node-2"}, "its own checkpoint, minutes before it is due")


@pytest.mark.medium
def test_a_file_is_fetched_from_a_node_that_had_no_link_with_the_asker(office: Office, tmp_path: Path) -> None:
    photo, folder = tmp_path / "photo.jpg", tmp_path / "fetched"
    photo.write_bytes(Random(35).randbytes(300_000))
    folder.mkdir()
    record = office.write(VEHICLE, "add", "case", "title=with a photo", by=0)
    step = office.write(VEHICLE, "attach", record, photo, "--allow=position", by=0)
    until(lambda: office.run(FAR, "show", step)[0] == 0, "the step is there")
    assert linked(office, FAR) == ["node-1"]
    assert office.ok(FAR, "fetch", record, "-o", folder) == "photo.jpg\n"
    assert (folder / "photo.jpg").read_bytes() == photo.read_bytes()
