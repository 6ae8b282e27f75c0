"""Taking in a bundle keeps nobody waiting, and comes to an end all the same."""

import os
from pathlib import Path

import pytest

from keys.errors import BusyError, FormatError, LocalError, RemoteError
from ledger.entries.ledger import create
from node.api.submit import import_answer
from node.engine.events import Now
from node.home import bundle_import
from node.home.bundle_import import Import, MadeWayError, open_file
from protocol.body import encode_record
from protocol.bundle import BundleWriter
from protocol.codec import pack
from protocol.frame import Run, encode_frame
from protocol.message import Frame
from sim.machines.disk import MemoryStorage
from tests.support.ledgers import World


def bundle(path: Path, world: World, garbage: int) -> int:
    """The ledger of a world, after frames that bring nothing; how many entries there are."""
    writer = BundleWriter((parts := []).append, world.ledger.network_id)
    for number in range(garbage):
        run = [os.urandom(32), 0, None, [b"\0" * 252] * 100]
        writer.add(Frame(number, b"\x00" + pack([run])))
    count = 0
    for head in sorted(world.ledger.heads, key=lambda head: head.key != world.key("mia").public):
        run = world.ledger.run(head.key, 0, head.size)
        assert run is not None
        writer.add(Frame(garbage, encode_frame([run])))
        count += head.size
    writer.close()
    path.write_bytes(b"".join(parts))
    return count


@pytest.fixture
def world() -> World:
    found = World("importing")
    for number in range(8):
        officer = found.certify(found.key("mia"), "officer", "mia", number)
        found.write(officer, [("record", encode_record("sitrep", {"text": "calm"}), ())])
    return found


@pytest.mark.medium
def test_an_import_makes_way_and_comes_to_an_end(
    world: World, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:  # fmt: skip
    path, mono_ns = tmp_path / "bundle", [0]
    count = bundle(path, world, 50)

    def later() -> Now:  # each frame takes a tenth of a second
        mono_ns[0] += 100_000_000
        return Now(mono_ns[0], 0)

    monkeypatch.setattr(bundle_import, "now", later)
    fresh = create(MemoryStorage(), world.ledger.charter_file)
    taken = Import(str(path), waits=lambda: True)
    tries = 0
    while True:
        try:
            result = taken.commit(fresh)
            break
        except MadeWayError:
            assert fresh.arrival() == 0
            tries += 1
            assert tries < 60
    fresh.apply(result)
    assert tries > 10
    assert fresh.root() == world.ledger.root()
    assert sum(stretch.count for stretch in result.outcomes[0].new) == count
    assert result.outcomes[0].aside() == {"uncertified": 50}


def test_an_import_ends_with_the_node(world: World, tmp_path: Path) -> None:
    path = tmp_path / "bundle"
    bundle(path, world, 1)
    fresh = create(MemoryStorage(), world.ledger.charter_file)
    with pytest.raises(BusyError, match="stopping"):
        Import(str(path), stops=lambda: True).commit(fresh)
    assert fresh.arrival() == 0


def test_a_flipped_bit_is_damage_on_the_way_and_accuses_nobody(world: World, tmp_path: Path) -> None:
    path = tmp_path / "bundle"
    bundle(path, world, 0)
    whole = path.read_bytes()
    for at in range(16, len(whole), 101):
        path.write_bytes(whole[:at] + bytes([whole[at] ^ 1]) + whole[at + 1 :])
        with pytest.raises(RemoteError, match="damaged in transit"):
            Import(str(path)).commit(create(MemoryStorage(), world.ledger.charter_file))
    path.write_bytes(b"a photo" + whole)
    with pytest.raises(FormatError, match="not a hamkor bundle"):
        Import(str(path)).commit(create(MemoryStorage(), world.ledger.charter_file))


@pytest.mark.parametrize("name", ["pipe", "a\0b", ".", "missing", "/dev/zero"])
def test_what_is_no_file_is_refused_at_once(tmp_path: Path, name: str) -> None:
    os.mkfifo(tmp_path / "pipe")
    with pytest.raises(LocalError), open_file(str(tmp_path) + "/" + name if name[0] != "/" else name):
        pytest.fail("it was opened")


def write_bundle(path: Path, world: World, runs: list[Run]) -> str:
    with path.open("wb") as file:
        writer = BundleWriter(file.write, world.ledger.network_id)
        for run in runs:
            writer.add(Frame(0, encode_frame([run])))
        writer.close()
    return str(path)


def test_one_import_is_enough_in_any_order_and_counts_each_entry_once(world: World, tmp_path: Path) -> None:
    runs = [world.ledger.run(one.entry.key, one.entry.seq, one.entry.seq + 1) for one in world.ledger.arrived(0)[0]]
    fresh = create(MemoryStorage(), world.ledger.charter_file)
    result = Import(write_bundle(tmp_path / "bundle", world, runs[::-1])).commit(fresh)
    fresh.apply(result)
    assert fresh.root() == world.ledger.root()
    answer = import_answer(result.outcomes[0])
    assert (answer["admitted"], answer["duplicates"], answer["set_aside"]) == (16, 0, {})


@pytest.mark.medium
def test_rounds_are_bounded_and_what_is_left_is_reported(world: World, tmp_path: Path) -> None:
    root = world.key("scc")
    world.write(root, [("note", b"\x80", ())] * 70)
    runs = [world.ledger.run(root.public, seq, seq + 1) for seq in reversed(range(70))]
    fresh = create(MemoryStorage(), world.ledger.charter_file)
    answer = import_answer(Import(write_bundle(tmp_path / "bundle", world, runs)).commit(fresh).outcomes[0])
    assert (answer["admitted"], answer["set_aside"]) == (64, {"gap": 6})


def test_frame_that_stands_twice_is_not_lost_when_the_import_begins_anew(world: World, tmp_path: Path) -> None:
    run, stops = world.ledger.run(world.key("mia").public, 0, 8), [False, False, True, False]
    fresh = create(MemoryStorage(), world.ledger.charter_file)
    taken = Import(write_bundle(tmp_path / "bundle", world, [run, run]), stops=stops.pop)
    with pytest.raises(BusyError, match="the node is stopping"):
        taken.commit(fresh)
    assert import_answer(taken.commit(fresh).outcomes[0])["admitted"] == 8
