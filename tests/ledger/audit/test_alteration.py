"""An altered copy is named first, and no author is blamed for it. A sound copy says how far it reaches."""

from collections.abc import Callable
from dataclasses import replace
from hashlib import sha256
from io import BytesIO
from itertools import product

import pytest

from ledger.audit import audit_bundle, audit_source, audit_storage
from ledger.audit.compare import Compared, compare
from ledger.audit.finding import Report
from ledger.audit.source import StoreSource
from ledger.audit.state import Options
from ledger.storage.layout import PLACE
from protocol.acts import Revoke, encode_act
from protocol.codec import pack, unpack_row
from protocol.entry import read_row
from sim.machines.disk import MemoryStorage, Snapshot
from tests.support.audit_runs import branch_of
from tests.support.audit_world import (
    CHARTER,
    World,
    bundle,
    checkpoint,
    expected_root,
    fork_at,
    key,
    record,
    replace_row,
    sound_world,
    store,
)
from tests.support.remembered_signatures import remember_signatures


def attested_world() -> World:
    world = sound_world()
    world.log("mia").certify("post", "node", "mia")
    for name in ("node", "post", "node", "post", "node"):
        checkpoint(world, name)
        world.log("aziza").write(record(20))
    return world


def change_body(row: bytes) -> bytes:
    fields = unpack_row(row)
    return bytes(pack([*fields[:4], fields[4][:-1] + bytes([fields[4][-1] ^ 1]), fields[5]]))


def change_date(row: bytes) -> bytes:
    kind, _, *rest = unpack_row(row)
    return bytes(pack([kind, 1, *rest]))


def garble(row: bytes) -> bytes:
    return bytes(pack([*unpack_row(row), 0]))


def altered_store(
    world: World, name: str, seq: int, change: Callable[[bytes], bytes], *, rehash: bool, sound: Snapshot | None = None
) -> MemoryStorage:
    """`sound` is a snapshot of the world's store, for callers that alter it many times."""
    storage, log = MemoryStorage(), world.log(name)
    storage.restore(sound or store(world).snapshot())
    row = change(log.rows[seq])
    entry_id = read_row(row, log.key, seq, log.place(seq).prev).id if rehash else log.ids()[seq]
    with storage.write() as txn:
        txn.put("rows", PLACE.pack(list(world.logs).index(name), seq), entry_id + row)
    return storage


@pytest.mark.medium
@pytest.mark.parametrize("change", [change_body, change_date, garble])
def test_whichever_entry_is_altered_that_comes_first_and_nobody_is_blamed(
    change: Callable[[bytes], bytes], monkeypatch: pytest.MonkeyPatch
) -> None:
    remember_signatures(monkeypatch)
    world = attested_world()
    sound_runs, sound_store = world.runs(), store(world).snapshot()

    def audit_altered(name: str, seq: int) -> list[Report]:
        runs = [replace_row(run, world.log(name), seq, change) for run in sound_runs]
        reports = [audit_bundle(BytesIO(bundle(world, runs)), CHARTER)]
        for rehash in (False,) if change is garble else (False, True):
            storage = altered_store(world, name, seq, change, rehash=rehash, sound=sound_store)
            reports.append(audit_storage(storage, CHARTER))
        return reports

    for name, log in world.logs.items():
        for seq in range(len(log.rows)):
            for report in audit_altered(name, seq):
                assert (report.altered, report.reach) == (True, None), (name, seq)
                assert (report.faults[0].cause, report.faults[0].key) == ("altered", log.key), (name, seq)
                assert [found for found in (*report.faults, *report.notes) if found.cause is None] == [], (name, seq)


def test_later_signature_does_not_make_an_altered_row_authentic() -> None:
    report = audit_storage(altered_store(attested_world(), "aziza", 3, change_body, rehash=True), CHARTER)
    assert (report.faults[0].kind, report.faults[0].seq) == ("signature", 3)
    assert not any("is valid" in fault.found for fault in report.faults)


def test_fork_stays_its_authors_in_an_altered_copy_and_a_false_proof_does_not() -> None:
    world = sound_world()
    world.forks += [fork_at(world.log("aziza"), 4), fork_at(world.log("bobur"), 4, signer="aziza")]
    report = audit_bundle(BytesIO(bundle(world)), CHARTER)
    assert [(fault.owner, fault.cause) for fault in report.faults] == [("bobur", "altered"), ("aziza", None)]


def test_what_an_author_did_sign_is_no_alteration() -> None:
    world = sound_world()
    world.log("aziza").write(record(1), time_ms=1)
    world.log("bobur").write(record(1), network=bytes(32))
    world.log("bobur").write(record(2))
    for report in (audit_bundle(BytesIO(bundle(world)), CHARTER), audit_storage(store(world), CHARTER)):
        assert [(fault.kind, fault.cause) for fault in report.faults] == [("time", None), ("signature", None)]
        assert not report.altered


def test_copy_of_another_network_is_not_called_altered() -> None:
    world, charter = attested_world(), replace(CHARTER, nonce=sha256().digest()[:16])
    for report in (audit_bundle(BytesIO(bundle(world)), charter), audit_storage(store(world), charter)):
        assert (report.faults[0].kind, report.altered, report.reach) == ("network", False, None)
        assert {fault.cause for fault in report.faults} == {None}


def test_alteration_is_listed_however_many_faults_came_before(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("ledger.audit.finding.LISTED_MAX", 1)
    world = sound_world()
    world.log("aziza").write(record(1), time_ms=1)
    world.log("bobur").write(record(1), network=bytes(32))
    report = audit_bundle(BytesIO(bundle(world)), CHARTER)
    assert ([fault.kind for fault in report.faults], report.fault_count) == (["signature"], 2)


def test_altered_id_accuses_nobody_of_a_fork_when_copies_are_compared() -> None:
    world = sound_world()
    altered, log = store(world), world.log("aziza")
    with altered.write() as txn:
        txn.put("rows", PLACE.pack(list(world.logs).index("aziza"), 9), bytes(32) + log.rows[9])
    with altered.read() as altered_view, store(world).read() as intact_view:
        sources = [StoreSource(view, CHARTER) for view in (altered_view, intact_view)]
        found = compare([Compared("", audit_source(source, CHARTER, Options()), source.ids_at) for source in sources])
    assert found.faults == ()


@pytest.mark.medium
@pytest.mark.parametrize("rehash", [False, True])
def test_altered_row_hides_only_a_fork_that_comes_after_it_in_its_own_log(rehash: bool) -> None:
    world, other = sound_world(), sound_world()
    other.logs["aziza"] = branch_of(world.log("aziza"), 6, 4)
    for name, seq in product(("aziza", "bobur"), range(10)):
        altered = altered_store(world, name, seq, change_body, rehash=rehash)
        with altered.read() as altered_view, store(other).read() as intact_view:
            sources = [StoreSource(view, CHARTER) for view in (altered_view, intact_view, intact_view)]
            found = compare([Compared("", audit_source(one, CHARTER, Options()), one.ids_at) for one in sources])
        forks = [] if name == "aziza" and seq <= 6 else [("fork", "aziza", 6)]
        assert [(fault.kind, fault.owner, fault.seq) for fault in found.faults] == forks, (name, seq)


def test_wherever_certificates_are_cut_off_no_author_is_blamed() -> None:
    for name, size in (("mia", 0), ("mia", 1), ("mia", 2), ("admin", 0), ("iib", 0)):
        world = attested_world()
        del world.log(name).rows[size:]
        report = audit_bundle(BytesIO(bundle(world)), CHARTER)
        assert (report.sound, report.altered, report.lacks_certificates) == (False, False, True)
        assert (report.faults[0].cause, report.faults[0].key) == ("incomplete", key(name).public)
        assert [found for found in (*report.faults, *report.notes) if found.cause is None] == [], (name, size)


def reach_of(world: World) -> dict[str, list[tuple[str, int | None]]]:
    report = audit_bundle(BytesIO(bundle(world)), CHARTER)
    assert report.reach is not None
    assert report.reach == audit_storage(store(world), CHARTER).reach
    return {agency.agency: [(node.name, node.until_ms) for node in agency.nodes] for agency in report.reach}


def test_copy_that_was_cut_back_with_its_checkpoints_reaches_less_far() -> None:
    world = sound_world()
    assert reach_of(world) == {"iib": [("node", None)], "mia": []}
    checkpoint(world, "node")
    assert reach_of(world) == {"iib": [("node", 1001)], "mia": []}
    assert reach_of(attested_world()) == {"iib": [("node", 1003)], "mia": [("post", 1001)]}


def test_checkpoint_that_is_void_or_attests_what_is_missing_reaches_nowhere() -> None:
    world = attested_world()
    del world.log("aziza").rows[12:]
    assert reach_of(world) == {"iib": [("node", 1002)], "mia": [("post", 1000)]}
    world = attested_world()
    world.log("mia").write(encode_act(Revoke(key("post").public, 0, world.log("post").ids()[0], "lost")), kind="act")
    report = audit_bundle(BytesIO(bundle(world)), CHARTER)
    assert report.root == expected_root(world, {"post": 1})
    assert report.reach is not None
    assert [(node.until_ms, node.is_revoked) for node in report.reach[1].nodes] == [(1000, True)]
