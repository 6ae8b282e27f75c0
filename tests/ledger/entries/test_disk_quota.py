"""Room on the disk: who floods the ledger leaves room for acts, other agencies, and those who write here."""

import os
from collections import Counter
from collections.abc import Mapping
from contextlib import closing
from pathlib import Path

import pytest

from keys.signing import SigningKey
from ledger.entries.disk_quota import RESERVE_BYTES, DiskQuota
from ledger.entries.ledger import create
from ledger.storage.lmdb_store import open_lmdb
from protocol.body import encode_record
from protocol.entry import Place
from protocol.frame import Run, sign_run
from tests.support.ledgers import World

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
        return sum(self.log_bytes().values())

    def free_bytes(self) -> int:
        return max(0, self.bytes - self.size_bytes())


class Flooded:
    """A ledger on a small disk, officers of two agencies, and how much is taken in of what they write."""

    def __init__(self) -> None:
        self.world = World("flooded")
        root = self.world.key
        self.flood, self.mate = (self.world.certify(root("mia"), "officer", "mia", n) for n in (1, 2))
        self.other = self.world.certify(root("scc"), "officer", "scc")
        self.disk = Disk(self.world, 8 * MIB)
        self.world.ledger.room = self.room = DiskQuota(self.disk)

    def write(self, signer: SigningKey, *, here: bool = False) -> str:
        """ "" where it is taken in, else why not."""
        body = encode_record("document", {"text": "x" * SIZE})
        place = self.world.place(signer.public)
        run, _ = sign_run(signer, self.world.ledger.network_id, place, [("record", body, ())], self.world.now_ms)
        return self.admit(run, here=here)

    def admit(self, run: Run, *, here: bool = False) -> str:
        result = self.world.ledger.commit([(run,)], written=(0,) if here else ())
        self.world.ledger.apply(result)
        [outcome] = result.outcomes
        assert outcome.refused is None
        return outcome.set_aside[0].reason if outcome.set_aside else ""

    def fill(self, signer: SigningKey, *, here: bool = False) -> int:
        """How many bytes are taken in."""
        count = 0
        while not (why := self.write(signer, here=here)):
            count += SIZE
        assert why == "room"
        return count


@pytest.fixture
def flooded() -> Flooded:
    return Flooded()


def test_an_agency_that_floods_leaves_half(flooded: Flooded) -> None:
    first = flooded.fill(flooded.flood)
    assert 3 * MIB < first < 4 * MIB
    assert flooded.room.full == {"mia"}
    assert flooded.write(flooded.mate) == "room", "more keys of one agency have no more room"
    assert flooded.fill(flooded.other) > first // 3, "another agency has half of what is left"


def test_there_is_room_for_a_revocation_and_for_who_writes_here(flooded: Flooded) -> None:
    for signer in (flooded.flood, flooded.other):
        flooded.fill(signer)
    assert flooded.fill(flooded.mate, here=True) > SIZE
    last = flooded.world.place(flooded.flood.public)
    flooded.world.revoke(flooded.world.key("mia"), flooded.flood.public, last.prev)
    assert not flooded.world.ledger.authority.may_write(flooded.flood.public)


def test_colleagues_go_on_once_the_key_that_floods_has_ended(flooded: Flooded) -> None:
    flooded.fill(flooded.flood)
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
