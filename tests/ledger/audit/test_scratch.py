"""An audit reads its source once, and keeps what it needs later in scratch space instead of memory."""

import errno
import os
import random
import tempfile
import tracemalloc
from io import BytesIO
from pathlib import Path

import pytest

from keys.errors import LocalError
from ledger.audit import audit_bundle, audit_storage
from ledger.audit.log_history import LogHistory
from ledger.audit.scratch import Scratch, ScratchArray, ScratchList, ScratchMap
from ledger.audit.state import Options
from protocol.acts import Certify, Revoke, encode_act
from protocol.body import encode_step
from protocol.checkpoint import Attested, draft
from protocol.entry import EntryId, Place
from protocol.erasure import Erasure, encode_erasure
from protocol.frame import Run, sign_run
from protocol.merkle import append, log_leaf, root, tree_root
from tests.support.audit_world import (
    CHARTER,
    NETWORK,
    Log,
    World,
    bundle,
    erase,
    key,
    mountain,
    record,
    rfc_root,
    store,
)

MEMORY_LIMITS = [0, 3000, 1 << 20]  # in the file from the start, moved there half way, and never


@pytest.mark.parametrize("memory_bytes_max", MEMORY_LIMITS)
def test_containers_that_share_one_space_give_back_what_they_got(memory_bytes_max):
    rng, scratch = random.Random(1), Scratch(memory_bytes_max)
    array, values, by_id = ScratchArray(scratch, 3), ScratchList(scratch, bytes, bytes), ScratchMap(scratch, 7)
    expected_array, expected_values = bytearray(3 * 400), []
    expected_by_id = {rng.randbytes(32): [] for _ in range(20)}
    for _ in range(200):
        index, items = rng.randrange(340), rng.randbytes(3 * rng.randrange(60))
        array.write(index, items)
        expected_array[3 * index : 3 * index + len(items)] = items
        values.append(items)
        expected_values.append(items)
        entry_id = rng.choice(list(expected_by_id))
        by_id.add(entry_id, items)
        expected_by_id[entry_id].append(items)
        assert array.read(0, 400) == expected_array
    assert (list(values), len(values)) == (expected_values, 200)
    assert list(values.filtered(bool)) == list(filter(None, expected_values))
    assert {entry_id: by_id.get(entry_id) for entry_id in expected_by_id} == expected_by_id
    assert by_id.get(bytes(32)) == []


@pytest.mark.parametrize("memory_bytes_max", MEMORY_LIMITS)
def test_history_has_the_root_at_every_size_however_the_log_arrived(memory_bytes_max):
    rng, history = random.Random(2), LogHistory(Scratch(memory_bytes_max))
    ids, peaks = [], []
    for count in (1, 14, 1, 16, 17, 3, 70, 6, 32):
        new_ids = [EntryId(rng.randbytes(32)) for _ in range(count)]
        peaks = history.extend(len(ids), peaks, new_ids)
        ids += new_ids
        assert peaks == mountain(ids)
    for size in 2 * list(range(1, len(ids) + 1)):
        assert history.head_at(size) == (ids[size - 1], rfc_root(ids[:size]))
        leaf = log_leaf(bytes(32), size, rfc_root(ids[:size]))
        assert history.leaf_at(bytes(32), size, ids[size - 1]) == leaf
        assert history.leaf_at(bytes(32), size, bytes(32)) is None
    assert history.head_at(0) is history.head_at(len(ids) + 1) is None


class LivedLedger:
    """An officer writes; every second record is erased, and two nodes attest each of them."""

    def __init__(self, rounds):
        self.world, self.runs, self._logs = World({}), [], {}
        for name, rank in (("admin", "admin"), ("aziza", "officer"), ("node", "node"), ("post", "node")):
            self.world.log("mia").certify(name, rank, "mia")
        self.runs += self.world.runs()
        for number in range(rounds):
            self._write("aziza", "record", record(number))
            erased_id = self._write("aziza", "record", record(number), is_erased=True)
            for name in ("mia", "admin"):
                self._write(name, "erasure", encode_erasure(Erasure((erased_id,), "expired", "old")))
            self._attest("node")
            self._attest("post")

    def _write(self, name, kind, body, *, is_erased=False):
        log = self.world.log(name)
        if name not in self._logs:
            self._logs[name] = log.place(), mountain(log.ids())
        place, peaks = self._logs[name]
        run, (entry_id,) = sign_run(key(name), NETWORK, place, [(kind, body, ())], 2000)
        log.rows.append(erase(run.rows[0]) if is_erased else run.rows[0])
        self.runs.append(Run(run.key, run.seq, run.prev, (log.rows[-1],)))
        self._logs[name] = Place(place.key, place.seq + 1, entry_id), append(peaks, place.seq, [entry_id])
        return entry_id

    def _attest(self, name):
        logs = sorted(self._logs.values(), key=lambda log: log[0].key)
        ledger_root = tree_root(log_leaf(place.key, place.seq, root(peaks)) for place, peaks in logs)
        heads = [Attested(place.key, place.seq, place.prev) for place, _ in logs]
        (body,) = draft(key(name), NETWORK, ledger_root, heads, None)
        self._write(name, "checkpoint", body)


@pytest.fixture
def small_memory(monkeypatch, tmp_path):
    monkeypatch.setattr("ledger.audit.checkpoint.BODIES_BYTES_MAX", 1)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))


class CountingStream(BytesIO):
    bytes_read = 0

    def read(self, size=-1):
        content = super().read(size)
        self.bytes_read += len(content)
        return content


@pytest.mark.usefixtures("small_memory")
def test_bundle_with_checkpoints_and_erasures_is_read_once():
    ledger = LivedLedger(20)
    raw = bundle(ledger.world, ledger.runs)
    stream = CountingStream(raw)
    report = audit_bundle(stream, CHARTER)
    assert (report.faults, report.checkpoints, [note.kind for note in report.notes]) == ((), 40, ["erased"] * 20)
    assert stream.bytes_read == len(raw)
    assert report == audit_storage(store(ledger.world), CHARTER)


def troubled_world():
    """Return a ledger and its runs, with everything that can be judged only once authority is known."""
    world = World({})
    for name in ("forked", "revoked", "moved"):
        world.log("iib").certify(name, "officer", "iib")
        for number in range(4):
            world.log(name).write(record(number))
    world.log("iib").write(encode_act(Certify(key("moved").public, "officer", "moved", "iib", "imt-2", ())), "act")
    world.log("iib").write(encode_act(Revoke(key("revoked").public, 1, world.log("revoked").ids()[1], "")), "act")
    coordinator = Certify(key("coordinator").public, "officer", "coordinator", "mia", "", ("coordinator",))
    world.log("mia").write(encode_act(coordinator), "act")
    ending = {"cause": "cancelled", "reason": "what was seen is gone"}
    world.log("coordinator").write(encode_step(world.log("moved").ids()[0], "end", ending), "step")
    world.log("moved").write(b"no list of readers", "readers")
    other_branch = Log("forked", world.log("forked").rows[:2])
    other_branch.write(record(9))
    branch_run = Run(other_branch.key, 2, other_branch.ids()[1], (other_branch.rows[2],))
    return world, [*world.runs(), branch_run, *world.runs()]


@pytest.mark.usefixtures("small_memory")
def test_forked_void_repeated_and_sealed_logs_are_read_once():
    raw = bundle(*troubled_world())
    stream = CountingStream(raw)
    report = audit_bundle(stream, CHARTER)
    assert [fault.kind for fault in report.faults] == ["fork"]
    assert {note.kind for note in report.notes} == {"disputed", "void", "superseded", "stand-in", "malformed"}
    assert stream.bytes_read == len(raw)


@pytest.mark.slow
@pytest.mark.usefixtures("small_memory")
@pytest.mark.parametrize("is_since", [False, True])
def test_memory_does_not_grow_with_checkpoints_or_erasures(monkeypatch, is_since):
    monkeypatch.setattr("ledger.audit.finding.LISTED_MAX", 10)
    peaks = []
    for rounds in (100, 100, 600):  # the first one fills the caches
        ledger = LivedLedger(rounds)
        stream = BytesIO(bundle(ledger.world, ledger.runs))
        options = Options(since=ledger.world.log("node").ids()[-1].hex() if is_since else None)
        tracemalloc.start()
        try:
            report = audit_bundle(stream, CHARTER, options)
            peaks.append(tracemalloc.get_traced_memory()[1])
        finally:
            tracemalloc.stop()
        assert (report.fault_count, report.checkpoints) == (0, 2 * rounds)
    assert peaks[2] - peaks[1] < 200_000, "only Python's own list of up to 2,000 freed tuples may grow"


@pytest.mark.usefixtures("small_memory")
def test_temporary_file_has_no_name_and_no_text_of_a_record(monkeypatch, tmp_path: Path):
    written, pwrite = [], os.pwrite

    def watch(descriptor, content, offset):
        assert os.fstat(descriptor).st_nlink == 0
        written.append(content)
        return pwrite(descriptor, content[:50], offset)  # a write may be short

    monkeypatch.setattr(os, "pwrite", watch)
    ledger = LivedLedger(3)
    assert audit_bundle(BytesIO(bundle(ledger.world)), CHARTER).checkpoints == 6
    audit_bundle(BytesIO(bundle(*troubled_world())), CHARTER)
    assert written
    assert b"what was seen" not in b"".join(written)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.usefixtures("small_memory")
def test_full_disk_is_an_error_of_this_machine_and_not_a_finding(monkeypatch):
    def refuse(*_arguments):
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(os, "pwrite", refuse)
    with pytest.raises(LocalError, match="temporary file cannot be used: No space left"):
        audit_bundle(BytesIO(bundle(LivedLedger(1).world)), CHARTER)


def test_small_audit_needs_no_folder_for_temporary_files(monkeypatch, tmp_path):
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "absent"))
    assert audit_bundle(BytesIO(bundle(LivedLedger(1).world)), CHARTER).sound
