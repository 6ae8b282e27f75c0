"""What a bundle or a store gives the audit: its ids, its checkpoints, and the signatures that are still to check."""

from io import BytesIO

import pytest

from ledger.audit.run import audit_bundle, audit_source, audit_storage
from ledger.audit.source import BundleSource, StoreSource
from ledger.audit.state import Options
from ledger.storage.layout import FORMAT_ERASED, PLACE, kind_key
from protocol.bundle import BundleWriter
from protocol.frame import encode_frame
from protocol.message import Frame
from tests.support.audit_runs import branch_of, bundle_with, places, run_of, write_unsigned
from tests.support.audit_world import CHARTER, ENTRIES, NETWORK, checkpoint, erase, sound_world, store

AZIZA = 4  # the number of her log in the store


@pytest.fixture
def world():
    return sound_world()


def list_marks(log, *seqs):
    entries = log.entries()
    return [(log.key, seq, entries[seq].id, entries[seq].body) for seq in seqs]


def test_bundle_gives_the_ids_beyond_a_gap_that_were_asked_for_and_none_of_another_branch(world):
    log = world.log("aziza")
    runs = run_of(log, 0, 2), run_of(branch_of(log, 1, 5), 1), run_of(log, 3, 6), run_of(log, 6, 8), run_of(log, 8)
    source = BundleSource(bundle_with(world, *runs), CHARTER)
    audit_source(source, CHARTER, Options())
    ids = {(log.key, seq): log.ids()[seq] for seq in (1, 4, 7, 9)}
    assert source.ids_at({*ids, (log.key, 2), (log.key, 10)}) == ids


def test_compressed_bundle_lists_every_checkpoint_that_has_its_body(world):
    log = world.log("node")
    log.write(b"a checkpoint follows " * 100)
    for _ in range(3):
        checkpoint(world, "node")
    log.rows[3] = erase(log.rows[3])
    frame = encode_frame([run_of(log, 0)])
    assert b"\xaacheckpoint" not in frame
    stream = BytesIO()
    writer = BundleWriter(stream.write, NETWORK)
    writer.add(Frame(0, frame))
    writer.close()
    stream.seek(0)
    assert list(BundleSource(stream, CHARTER).marks()) == list_marks(log, 2, 4)


def test_store_does_not_take_a_record_for_a_checkpoint_because_a_table_says_so(world):
    checkpoint(world, "node")
    storage = store(world)
    with storage.write() as txn:
        txn.put("kinds", kind_key("checkpoint", PLACE.pack(AZIZA, 5)), b"")
    with storage.read() as view:
        assert list(StoreSource(view, CHARTER).marks()) == list_marks(world.log("node"), 1)


def test_forged_branch_among_the_entries_of_an_earlier_audit_does_not_accuse_the_author(world):
    checkpoint(world, "node")
    log = world.log("aziza")
    forged = branch_of(log, 3, 0)
    write_unsigned(forged)
    stream = bundle_with(world, run_of(log, 0), run_of(forged, 3))
    report = audit_bundle(stream, CHARTER, Options(since=world.log("node").ids()[1].hex()))
    assert places(report.faults) == [("signature", 3)]


def test_progress_in_a_store_is_the_share_of_its_entries_that_were_read(world):
    progress = []
    audit_storage(store(world), CHARTER, Options(tell=lambda *told: progress.append(told)))
    assert progress == [(count, count / ENTRIES) for count in (2, 3, 5, 6, 16, 26)]


def test_every_stored_row_that_cannot_be_checked_is_named(world):
    storage, short_place = store(world), PLACE.pack(AZIZA, 10)
    with storage.write() as txn:
        txn.put("rows", short_place, b"shorter than an id")
        txn.put("rows", b"no place", bytes(100))
    assert [(fault.owner, fault.found) for fault in audit_storage(storage, CHARTER).faults] == [
        ("aziza", f"table rows contains {short_place.hex()}"),
        (None, f"table rows contains {b'no place'.hex()}"),
    ]


def test_store_in_the_format_that_an_erasure_leaves_is_sound(world):
    storage = store(world)
    with storage.write() as txn:
        txn.put("meta", b"format", FORMAT_ERASED)
    assert audit_storage(storage, CHARTER).faults == ()
