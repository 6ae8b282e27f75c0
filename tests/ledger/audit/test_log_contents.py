"""Nothing that an entry says is lost to the audit: not after a bad signature, and not on an endorsed branch."""

import pytest

from ledger.audit.finding import Findings
from ledger.audit.log import Logs
from ledger.audit.run import audit_storage
from ledger.audit.scratch import Scratch
from ledger.storage.layout import PLACE
from protocol.acts import Certify, encode_act
from protocol.body import TIME_NAME, encode_step
from protocol.codec import decode, encode
from tests.support.audit_runs import (
    audit,
    branch_of,
    cut_off,
    places,
    row_at,
    run_of,
    spoil_last_signature,
    write_unsigned,
)
from tests.support.audit_world import CHARTER, ENTRIES, NETWORK, erase, expected_root, key, record, sound_world, store


@pytest.fixture
def world():
    return sound_world()


def test_certificate_with_a_bad_signature_counts_once_it_is_proved_however_many_come_before_it(world, monkeypatch):
    monkeypatch.setattr("ledger.audit.log.UNPROVED_MAX", 1)
    log = world.log("admin")
    for _ in range(3):
        write_unsigned(log)
    log.certify("friend", "officer", "mia")
    spoil_last_signature(log)
    log.write(record(0))
    world.log("friend").write(record(0))
    report = audit(world)
    assert (places(report.faults), report.fault_count) == ([("signature", 2), ("signature", 5)], 4)
    assert report.root == expected_root(world)


def test_log_that_is_checked_row_by_row_still_counts_up_to_its_cutoff(world):
    log = world.log("aziza")
    log.write(record(10), time_ms=1)
    cut_off(world, log, 4)
    report = audit(world, run_of(log, 0))
    assert (places(report.faults), places(report.notes)) == ([("time", 10)], [("void", 5)])
    assert (report.entries, report.signatures) == (ENTRIES + 2, ENTRIES + 2)
    assert report.root == expected_root(world, {"aziza": 5})


def test_unreadable_stored_row_is_still_counted_as_held(world):
    log, storage = world.log("aziza"), store(world)
    with storage.write() as txn:
        txn.put("rows", PLACE.pack(4, 5), log.ids()[5] + b"\x90")
    faults = audit_storage(storage, CHARTER).faults
    assert [fault.found.partition(" is stored")[0] for fault in faults[1:]] == [
        "the log's size",
        "the log's head",
        "the log's Merkle peaks",
    ]


def test_run_that_follows_a_repeated_entry_may_go_on_with_the_log(world):
    log = world.log("aziza")
    report = audit(world, run_of(log, 0, 6), run_of(log, 0, 3), run_of(log, 3))
    assert (report.faults, report.notes, report.root) == ((), (), expected_root(world))


def test_repeats_of_a_branch_do_not_use_up_the_room_for_entries_set_aside(world, monkeypatch):
    monkeypatch.setattr("ledger.audit.log.ASIDE_MAX", 2)
    log = world.log("aziza")
    branch = run_of(branch_of(log, 6, 2), 6)
    assert places(audit(world, run_of(log, 0), branch, branch).faults) == [("fork", 6)]


def test_note_on_early_dates_points_to_the_first_such_entry(world):
    body = decode(record(0), size_max=1000) | {decode(TIME_NAME, size_max=100): 1_780_000_000_000}
    for hours in (1, 2, 3):
        world.log("aziza").write(encode(body), time_ms=1_780_000_000_000 + hours * 3_600_000)
    (note,) = audit(world).notes
    assert (note.kind, note.seq) == ("clock", 10)
    assert note.found == "the entry says that it was written 60 minutes before its date; so do 2 more in this log"


def test_absent_body_of_a_void_entry_is_noted_only_if_the_entry_is_sealed(world):
    log = world.log("aziza")
    log.rows[9] = erase(log.rows[9])
    log.rows.append(erase(row_at(log, 10, log.ids()[9], kind="sealed", space=bytes(32))))
    cut_off(world, log, 7)
    report = audit(world)
    assert (report.faults, places(report.notes)) == ((), [("erased", 10), ("void", 8)])


@pytest.mark.parametrize("kind", ["readers", "keys", "sealed", "grant"])
def test_sealing_is_audited_before_a_fork_and_on_the_endorsed_branch_alone(world, kind):
    void = world.log("aziza")
    void.write(b"malformed", kind)
    endorsed = branch_of(void, 11, 1)
    for log in (void, endorsed, endorsed):
        log.write(b"malformed", kind)
    cut_off(world, endorsed, 13)
    notes = audit(world, run_of(void, 0), run_of(endorsed, 11)).notes
    assert [note.seq for note in notes if note.kind == "malformed"] == [10, 12, 13]


def test_each_step_for_another_unit_is_noted_before_a_fork_and_on_the_endorsed_branch(world):
    def give_for_the_agency(log, number):
        log.write(encode_step(world.log("aziza").ids()[number], "give", {"to": "lab", "for_unit": "mia"}), "step")

    coordinator = Certify(key("coordinator").public, "officer", "coordinator", "mia", "mia-hq", ("coordinator",))
    world.log("mia").write(encode_act(coordinator), "act")
    void = world.log("coordinator")
    for number in (0, 1, 2):
        give_for_the_agency(void, number)
    endorsed = branch_of(void, 2, 0)
    for number in (3, 4):
        give_for_the_agency(endorsed, number)
    cut_off(world, endorsed, 3)
    notes = audit(world, run_of(void, 0), run_of(endorsed, 2)).notes
    assert [note.id for note in notes if note.kind == "stand-in"] == endorsed.ids()


@pytest.mark.parametrize("scratch", [Scratch(), None], ids=["given", "its own"])
def test_all_logs_keep_their_rows_in_one_scratch_space(world, scratch):
    logs = Logs(NETWORK, Findings(), scratch)
    for run in world.runs():
        logs.run(run)
    (shared_scratch,) = {log.scratch for log in logs.logs.values()}
    assert isinstance(shared_scratch, Scratch)
    assert scratch is None or scratch is shared_scratch
    assert [row[3] for row in logs.read_kept_rows([key("aziza").public])] == world.log("aziza").ids()
