"""Room on the disk: who floods the ledger leaves room for acts, other agencies, and those who write here."""

import os
from collections import Counter
from collections.abc import Callable, Mapping
from contextlib import closing
from pathlib import Path

import pytest

from keys.signing import SigningKey
from ledger.entries.disk_quota import INDEX_BYTES_PER_BYTE, RESERVE_BYTES, DiskQuota
from ledger.entries.ledger import create
from ledger.storage.lmdb_store import open_lmdb
from protocol.acts import Revoke
from protocol.body import encode_record
from protocol.entry import Place
from protocol.frame import Run, sign_run
from tests.support.ledgers import World
from tests.support.wired_engines import sealed

MIB = 1024 * 1024
SIZE = 200_000


class Disk:
    """One of a given size, on which the rows of a ledger take what they are long."""

    def __init__(self, world: World, size_bytes: int) -> None:
        self.world = world
        self.bytes = size_bytes

    def log_bytes(self) -> Mapping[int, int]:
        found: Counter[int] = Counter()
        with self.world.ledger.storage.read() as view:
            for place, row in view.scan("rows"):
                found[int.from_bytes(place[:4], "big")] += len(row)
        return found

    def size_bytes(self) -> int:
        with self.world.ledger.storage.read() as view:
            return sum(self.log_bytes().values()) + sum(len(row) for _, row in view.scan("branches"))

    def free_bytes(self) -> int:
        return max(0, self.bytes - self.size_bytes())


class Flooded:
    """A ledger on a small disk, officers of two agencies, and how much is taken in of what they write."""

    def __init__(self, index_cursor: Callable[[], int] | None = None) -> None:
        self.world = World("flooded")
        root = self.world.key
        self.flood, self.mate = (self.world.certify(root("mia"), "officer", "mia", n) for n in (1, 2))
        self.other = self.world.certify(root("scc"), "officer", "scc")
        self.disk = Disk(self.world, 8 * MIB)
        self.own = self.world.certify(root("sss"), "officer", "sss")
        self.world.ledger.room = self.room = DiskQuota(self.disk, root("sss").public, index_cursor)

    def write(self, signer: SigningKey, *, here: bool = False, size: int = SIZE) -> str:
        """ "" where it is taken in, else why not."""
        body = encode_record("document", {"text": "x" * size})
        place = self.world.place(signer.public)
        run, _ = sign_run(signer, self.world.ledger.network_id, place, [("record", body, ())], self.world.now_ms)
        return self.admit(run, here=here)

    def admit(self, run: Run, *, here: bool = False) -> str:
        result = self.world.ledger.commit([(run,)], written=(0,) if here else ())
        self.world.ledger.apply(result)
        [outcome] = result.outcomes
        assert outcome.refused is None
        return outcome.set_aside[0].reason if outcome.set_aside else ""

    def fill(self, signer: SigningKey, *, here: bool = False, size: int = SIZE) -> int:
        """How many bytes are taken in."""
        count = 0
        while not (why := self.write(signer, here=here, size=size)):
            count += size
        assert why == "room"
        return count


@pytest.fixture
def flooded() -> Flooded:
    return Flooded()


def test_an_agency_that_floods_leaves_half(flooded: Flooded) -> None:
    first = flooded.fill(flooded.flood)
    assert 3 * MIB < first < 4 * MIB
    assert flooded.room.full == {"mia"}
    assert set(flooded.room.held) == {flooded.flood.public}, "the key is held back before its agency"
    assert 0 < flooded.fill(flooded.mate) < first // 2
    third = flooded.world.certify(flooded.world.key("mia"), "officer", "mia", 3)
    assert flooded.write(third) == "room", "more keys of one agency have no more room"


def test_another_agency_goes_on_after_a_flood(flooded: Flooded) -> None:
    first = flooded.fill(flooded.flood)
    assert flooded.fill(flooded.other) > first // 3, "another agency has half of what is left"


def test_no_number_of_floods_takes_the_room_for_alerts_and_for_the_own_agency(flooded: Flooded) -> None:
    world = flooded.world
    for number in range(3, 13):
        for agency in ("mia", "scc"):
            flooder = world.certify(world.key(agency), "officer", agency, number)
            flooded.fill(flooder)
            flooded.fill(flooder, size=10_000)
    assert flooded.write(flooded.mate, size=500) == flooded.write(flooded.other, size=500) == ""
    assert flooded.fill(flooded.own) >= SIZE


def test_a_long_log_is_not_silenced_by_the_flood_of_another_key(flooded: Flooded) -> None:
    for _ in range(15):
        assert flooded.write(flooded.other) == ""
    flooded.fill(flooded.flood)
    assert flooded.write(flooded.other, size=500) == flooded.write(flooded.other, here=True) == ""


def test_room_is_kept_for_what_the_index_has_yet_to_take() -> None:
    cursor = [0]
    flooded = Flooded(lambda: cursor[0])
    before = flooded.fill(flooded.flood)
    assert before * (1 + INDEX_BYTES_PER_BYTE) < 5 * MIB
    cursor[0] = flooded.world.ledger.arrival()  # and the index has needed none of it
    assert flooded.fill(flooded.flood) > 0


def test_a_log_whose_rest_is_void_is_no_longer_held_back(flooded: Flooded) -> None:
    flooded.fill(flooded.flood)
    flooded.world.revoke(flooded.world.key("mia"), flooded.flood.public, None)
    flooded.write(flooded.other)
    assert not flooded.room.held


def test_there_is_room_for_a_revocation_and_for_who_writes_here(flooded: Flooded) -> None:
    for signer in (flooded.flood, flooded.other):
        flooded.fill(signer)
    assert flooded.fill(flooded.mate, here=True) > SIZE
    last = flooded.world.place(flooded.flood.public)
    flooded.world.revoke(flooded.world.key("mia"), flooded.flood.public, last.prev)
    assert not flooded.world.ledger.authority.may_write(flooded.flood.public)


def test_colleagues_go_on_once_the_key_that_floods_has_ended(flooded: Flooded) -> None:
    flooded.fill(flooded.flood)
    flooded.fill(flooded.mate)
    assert flooded.write(flooded.mate) == "room"
    flooded.world.revoke(flooded.world.key("mia"), flooded.flood.public, None)
    assert flooded.write(flooded.mate) == ""


def test_what_follows_a_refused_entry_is_no_gap(flooded: Flooded) -> None:
    flooded.fill(flooded.flood)
    place = flooded.world.place(flooded.flood.public)
    later = Place(place.key, place.seq + 3, place.prev)
    body = encode_record("sitrep", {"text": "calm"})
    run, _ = sign_run(flooded.flood, flooded.world.ledger.network_id, later, [("record", body, ())], 1 << 41)
    assert flooded.admit(run) == "room", "its sender is not held to account for it"


def test_texts_that_are_sent_after_their_entries_count_too(flooded: Flooded) -> None:
    runs = []
    for _ in range(40):
        whole, bare = sealed(flooded.world.ledger, flooded.flood, 1, SIZE)
        assert flooded.admit(bare) == ""
        runs.append(whole)
    assert {flooded.admit(run) for run in runs} == {"", "room"}
    assert flooded.disk.size_bytes() < 4 * MIB
    flooded.disk.bytes *= 4
    assert {flooded.admit(run) for run in runs} == {""}
    assert flooded.disk.size_bytes() > 40 * SIZE


def test_a_branch_that_a_revocation_endorses_counts_too(flooded: Flooded) -> None:
    world, key = flooded.world, flooded.flood
    start = world.place(key.public)
    assert flooded.write(key, size=1) == ""
    drafts = [("record", encode_record("document", {"text": "x" * SIZE}), ())]
    branch, place = [], start
    for _ in range(40):
        run, (entry_id,) = sign_run(key, world.ledger.network_id, place, drafts, world.now_ms)
        branch.append(run)
        place = Place(key.public, run.end, entry_id)
    flooded.admit(branch[0])
    world.act(world.key("mia"), Revoke(key.public, place.seq - 1, place.prev, "copied"))
    assert "room" in {flooded.admit(run) for run in branch}
    assert flooded.disk.size_bytes() < 4 * MIB
    flooded.disk.bytes *= 4
    assert {flooded.admit(run) for run in branch} == {""}
    assert world.ledger.log(key.public).size == 40


def test_a_larger_disk_takes_what_waited(flooded: Flooded) -> None:
    flooded.fill(flooded.flood)
    flooded.disk.bytes *= 2
    assert flooded.write(flooded.flood) == ""
    assert not flooded.room.full


def test_a_store_tells_what_each_log_takes_and_counts_the_index(tmp_path: Path) -> None:
    index = tmp_path / "search.db"
    world = World("measured")
    with closing(open_lmdb(tmp_path / "store", size_bytes_max=96 * MIB, beside=index)) as storage:
        world.ledger = create(storage, world.ledger.charter_file)
        officer = world.certify(world.key("mia"), "officer", "mia")
        world.write(officer, [("record", encode_record("document", {"text": os.urandom(SIZE // 2).hex()}), ())])
        log, acts = (world.ledger.log(key) for key in (officer.public, world.key("mia").public))
        assert log is not None
        assert acts is not None
        sizes = storage.log_bytes()
        assert SIZE // 2 < sizes[log.number] < SIZE + 1000
        assert 0 < sizes[acts.number] < 2000
        before = storage.free_bytes()
        index.write_bytes(bytes(RESERVE_BYTES))
        assert before - storage.free_bytes() == RESERVE_BYTES
