"""What the audit concludes once authority is known, where one overlooked case would mislead an auditor."""

from dataclasses import replace
from hashlib import sha256
from io import BytesIO

import pytest

from ledger.audit import audit_bundle, audit_source, audit_storage
from ledger.audit.authority import HeldAct, ever_named, judge
from ledger.audit.compare import Compared, compare, count_missing
from ledger.audit.finding import Findings, lasting
from ledger.audit.log import Logs
from ledger.audit.resume_file import Journal, read_journal
from ledger.audit.source import BundleSource
from ledger.audit.state import Options
from ledger.audit.stretch import Checker, Stretch
from protocol.acts import Certify, Revoke, Unit, encode_act
from protocol.body import TIME_NAME, Alarm, encode_alarm, encode_step
from protocol.codec import decode, encode
from protocol.codec import pack as pack_raw
from protocol.entry import VERSION, Place, entry_id, sign_row, signed_bytes
from protocol.erasure import Erasure, encode_erasure
from protocol.frame import Run
from protocol.message import Fork
from tests.support.audit_runs import branch_of, places, row_at, run_of
from tests.support.audit_world import (
    CHARTER,
    NETWORK,
    Log,
    World,
    bundle,
    checkpoint,
    erase,
    expected_root,
    fork_at,
    key,
    record,
    sound_world,
    store,
)

HOUR_MS = 3_600_000


def audit(world, runs=None):
    return audit_bundle(BytesIO(bundle(world, runs)), CHARTER)


def list_kinds(findings):
    return [finding.kind for finding in findings]


def revoke(world, signer, name, last_seq):
    last_id = world.log(name).ids()[last_seq]
    world.log(signer).write(encode_act(Revoke(key(name).public, last_seq, last_id, "")), "act")


def branch_off(log, seq):
    """Return a run with another entry at `seq`, and that entry's id."""
    other = Log(log.name, log.rows[:seq])
    other.write(record(99))
    return Run(log.key, seq, other.ids()[seq - 1], (other.rows[seq],)), other.ids()[seq]


def judge_acts(*acts):
    signer = key("mia").public
    return judge(
        CHARTER, [HeldAct(signer, seq, bytes([seq]) * 32, (), encode_act(act)) for seq, act in enumerate(acts)]
    )


@pytest.mark.parametrize(("last_valid", "is_fault"), [(9, True), (3, True), (2, False)])
def test_withholding_entries_of_a_revoked_officer_is_a_fault_if_any_of_them_is_valid(last_valid, is_fault):
    world = sound_world()
    checkpoint(world, "node")
    revoke(world, "mia", "aziza", last_valid)
    del world.log("aziza").rows[3:]
    report = audit(world)
    assert list_kinds(report.faults) == ["held-back"] * is_fault
    assert ("held-back" in list_kinds(report.notes)) != is_fault


def test_proof_of_a_late_fork_does_not_hide_an_earlier_one():
    world = sound_world()
    world.forks.append(fork_at(world.log("aziza"), 5))
    report = audit(world, [*world.runs(), branch_off(world.log("aziza"), 2)[0]])
    assert {(fault.kind, fault.seq) for fault in report.faults} == {("fork", 2), ("fork", 5)}
    assert report.root == expected_root(world, {"aziza": 2})


@pytest.mark.parametrize("seq", [5, 7])
def test_branch_that_skips_seqs_is_reported_as_a_fork(seq):
    world = sound_world()
    run, branch_id = branch_off(world.log("aziza"), 2)
    row = sign_row(key("aziza"), NETWORK, Place(run.key, seq, branch_id), kind="record", body=record(5), time_ms=2000)
    report = audit(world, [*world.runs(), run, Run(run.key, seq, branch_id, (row,))])
    assert [(fault.kind, fault.seq) for fault in report.faults] == [("fork", 2)]


def test_cutoff_beyond_a_gap_endorses_no_branch():
    world = sound_world()
    log = world.log("aziza")
    world.forks.append(fork_at(log, 2))
    revoke(world, "mia", "aziza", 8)
    runs = [run for run in world.runs() if run.key != log.key]
    runs += [Run(log.key, 0, None, tuple(log.rows[:5])), Run(log.key, 6, log.ids()[5], tuple(log.rows[6:]))]
    assert audit(world, runs).root == expected_root(world, {"aziza": 2})


@pytest.mark.parametrize(("version", "seq"), [(VERSION, -1), (VERSION, True), (VERSION, 2**53), (True, 1)])
def test_fork_proof_with_an_impossible_version_or_seq_accuses_nobody(version, seq):
    signer, sides = key("aziza"), []
    for time_ms in (1, 2):
        header = pack_raw([version, signer.public, seq, bytes(32), [], "record", None, 0, bytes(32), time_ms])
        sides.append((header, signer.sign(signed_bytes(NETWORK, header))))
    logs = Logs(NETWORK, Findings())
    assert logs.fork(Fork(*sorted(sides, key=lambda side: entry_id(*side)))) is None
    assert logs.forks == []


@pytest.mark.parametrize(("time_ms", "is_sound"), [(1, True), (True, False), (1.0, False)])
def test_signed_record_whose_time_is_no_whole_number_is_not_sound(time_ms, is_sound):
    signer, body = key("aziza"), record(0)
    header = pack_raw([VERSION, signer.public, 0, None, [], "record", None, len(body), sha256(body).digest(), time_ms])
    row = pack_raw(["record", time_ms, [], None, body, signer.sign(signed_bytes(NETWORK, header))])
    assert (Checker(NETWORK).check(Stretch(signer.public, 0, None, [row])) is not None) == is_sound


@pytest.mark.parametrize("slowest", ["node", "post"])
def test_clock_note_gives_the_largest_difference_that_any_node_attests(slowest):
    world = sound_world()
    world.log("mia").certify("post", "node", "mia")
    world.log("aziza").write(record(10), time_ms=50 * HOUR_MS)
    for name in ("node", "post"):
        checkpoint(world, name, time_ms=(10 if name == slowest else 40) * HOUR_MS)
    (note,) = (note for note in audit(world).notes if note.kind == "clock" and note.key == key("aziza").public)
    assert lasting(40 * HOUR_MS) in note.found


def test_all_entries_that_claim_an_earlier_time_are_counted():
    world = sound_world()
    body = decode(record(0), size_max=1000) | {decode(TIME_NAME, size_max=100): 1_780_000_000_000}
    for _ in range(3):
        world.log("aziza").write(encode(body), time_ms=1_780_000_000_000 + HOUR_MS)
    (note,) = audit(world).notes
    assert "2 more in this log" in note.found


def test_void_alarm_is_held_against_nobody():
    world = sound_world()
    checkpoint(world, "node")
    world.log("node").write(encode_alarm(Alarm(world.log("node").ids()[-1], bytes(32))), "alarm")
    assert list_kinds(audit(world).faults) == ["alarm"]
    revoke(world, "iib", "node", 1)
    assert audit(world).faults == ()


def test_orders_to_erase_do_not_excuse_a_body_that_cannot_be_erased():
    world = sound_world()
    world.log("aziza").write(encode({"addresses": []}), "address")
    order = encode_erasure(Erasure((world.log("aziza").ids()[-1],), "court", "by order"))
    for name in ("mia", "admin"):
        world.log(name).write(order, "erasure")
    world.log("aziza").rows[-1] = erase(world.log("aziza").rows[-1])
    assert list_kinds(audit(world).faults) == ["missing"]


@pytest.mark.parametrize("time_ms", [2000, 1])
def test_sealing_is_audited_wherever_in_a_log_it_stands(time_ms):
    """With the early time the log is checked row by row."""
    world = sound_world()
    world.log("aziza").write(b"no list of readers", "readers")
    for number in range(12):
        world.log("aziza").write(record(number), time_ms=time_ms)
    for report in (audit(replace(world, run_length=4)), audit_storage(store(world), CHARTER)):
        assert list_kinds(report.notes) == ["malformed"]


def test_comparison_counts_what_a_source_lacks_in_all_logs_even_a_whole_one():
    short = sound_world()
    del short.log("aziza").rows[7:]
    del short.logs["bobur"]
    sources = []
    for name, world in (("whole", sound_world()), ("short", short)):
        source = BundleSource(BytesIO(bundle(world)), CHARTER)
        sources.append(Compared(name, audit_source(source, CHARTER, Options()), source.ids_at))
    assert count_missing(sources) == {"short": 13}
    assert list_kinds(compare(sources).faults) == ["held-back"] * 2


def test_checkpoint_that_comes_twice_is_listed_once():
    world = sound_world()
    checkpoint(world, "node")
    source = BundleSource(BytesIO(bundle(world, world.runs() * 2)), CHARTER)
    assert [mark[2] for mark in source.marks()] == world.log("node").ids()[-1:]


def test_resumed_audit_does_not_trust_signatures_that_since_has_skipped():
    world, journal = sound_world(), Journal(NETWORK)
    checkpoint(world, "node")
    raw = bundle(world, [Run(log.key, 0, None, tuple(log.rows)) for log in world.logs.values() if log.rows])
    audit_bundle(BytesIO(raw), CHARTER, Options(journal=journal, since=world.log("node").ids()[-1].hex()))
    assert len(journal.met) == 1, "only the node's log has grown since"


def test_resumed_audit_still_finds_a_checkpoint_whose_note_is_not_signed():
    world, journal = sound_world(), Journal(NETWORK)
    checkpoint(world, "node", change=lambda body: replace(body, note=bytes(64)))
    raw = bundle(world)
    first = audit_bundle(BytesIO(raw), CHARTER, Options(journal=journal))
    resumed = audit_bundle(BytesIO(raw), CHARTER, Options(journal=read_journal(journal.encode(), NETWORK)))
    assert places(first.faults) == places(resumed.faults) == [("checkpoint-note", 1)]
    assert len(journal.met) == len(world.runs()) - 1


def test_attested_entries_may_be_missing_once_their_authors_certificate_is_void():
    world = sound_world()
    checkpoint(world, "node")
    world.log("mia").write(encode_act(Revoke(key("admin").public, 0, None, "")), "act")
    del world.logs["bobur"]
    report = audit(world)
    assert (report.faults, places(report.notes)) == ((), [("held-back", 0), ("void", 0)])


def test_attested_entries_beyond_an_unsettled_fork_may_be_missing():
    world = sound_world()
    checkpoint(world, "node")
    world.forks.append(fork_at(world.log("aziza"), 6))
    del world.log("aziza").rows[6:]
    report = audit(world)
    assert (places(report.faults), places(report.notes)) == ([("fork", 6)], [("held-back", 6)])


def test_all_entries_of_an_uncertified_log_are_counted():
    world = sound_world()
    del world.logs["admin"]
    (fault,) = audit(world).faults
    assert fault.kind == "uncertified"
    assert "has 10 entries of this log" in fault.found


def test_step_that_was_erased_with_its_record_is_not_missing_once_the_record_is_void():
    world = sound_world()
    aziza, bobur = world.log("aziza"), world.log("bobur")
    record_id = aziza.ids()[9]
    aziza.rows[9] = erase(aziza.rows[9])
    bobur.rows.append(erase(row_at(bobur, 10, bobur.ids()[9], kind="step", refs=[record_id])))
    for name in ("mia", "admin"):
        world.log(name).write(encode_erasure(Erasure((record_id,), "court", "by order")), "erasure")
    revoke(world, "mia", "aziza", 8)
    report = audit(world)
    assert (report.faults, places(report.notes)) == ((), [("erased", 10), ("void", 9)])


@pytest.mark.parametrize("is_endorsed_first", [True, False])
def test_all_entries_off_the_endorsed_branch_are_counted_as_void(is_endorsed_first):
    world = sound_world()
    void = world.log("aziza")
    endorsed = world.logs["aziza"] = branch_of(void, 6, 3)
    revoke(world, "mia", "aziza", 8)
    first, second = (endorsed, void) if is_endorsed_first else (void, endorsed)
    runs = [run for run in world.runs() if run.key != void.key]
    notes = audit(world, [*runs, run_of(first, 0), run_of(second, 6)]).notes
    assert places(notes) == [("fork", 6), ("void", 6)]
    assert notes[1].found == "4 entries are not on the valid branch, or come after the cutoff"


def test_later_fork_does_not_bring_back_what_a_cutoff_made_void():
    world = sound_world()
    world.forks.append(fork_at(world.log("aziza"), 7))
    revoke(world, "mia", "aziza", 3)
    assert audit(world).root == expected_root(world, {"aziza": 4})


def test_root_keys_log_counts_only_up_to_its_fork():
    world = sound_world()
    world.log("mia").write(record(0))
    world.forks.append(fork_at(world.log("mia"), 2))
    assert audit(world).root == expected_root(world, {"mia": 2})


def test_every_entry_that_ignores_a_newer_certificate_is_counted():
    world = sound_world()
    moved = Certify(key("aziza").public, "officer", "aziza", "mia", "imt-1", ())
    world.log("mia").write(encode_act(moved), "act", time_ms=1006)
    (note,) = audit(world).notes
    assert "3 of them are dated after a newer one" in note.found


def test_officer_without_a_unit_still_answers_for_the_agencys_exhibits():
    world = World({})
    for name in ("colleague", "officer"):
        world.log("iib").certify(name, "officer", "iib")
    coordinator = Certify(key("coordinator").public, "officer", "coordinator", "iib", "iib-hq", ("coordinator",))
    world.log("iib").write(encode_act(coordinator), "act")
    world.log("officer").write(record(0))
    revoke(world, "iib", "officer", 0)
    give = encode_step(world.log("officer").ids()[0], "give", {"to": "lab", "for_unit": "iib"})
    world.log("coordinator").write(give, "step", 2000)
    (note,) = audit(world).notes
    assert "no effect" in note.means


def test_root_key_can_name_a_unit():
    assert judge_acts(Unit("imt-9", "Ninth team", ())).units["imt-9"].title == "Ninth team"


@pytest.mark.parametrize("last_ids", [(b"a" * 32, b"b" * 32), (b"b" * 32, b"a" * 32)])
def test_of_two_cutoffs_at_one_seq_the_smaller_id_counts_as_at_the_nodes(last_ids):
    officer = key("aziza").public
    revocations = (Revoke(officer, 3, last_id, "") for last_id in last_ids)
    judgement = judge_acts(Certify(officer, "officer", "aziza", "mia", "", ()), *revocations)
    assert judgement.cutoffs[officer].id == b"a" * 32


def test_keys_certified_by_an_admin_who_has_other_ranks_too_are_no_strangers():
    world, numbers = World({}), range(12)
    for number in numbers:
        for agency, rank in (("mia", "admin"), ("mia", "officer"), ("iib", "officer")):
            world.log(agency).certify(f"admin {number}", rank, agency)
        world.log(f"admin {number}").certify(f"officer {number}", "officer", "mia")
    entries = [entry for log in world.logs.values() for entry in log.entries()]
    named = ever_named(CHARTER, [HeldAct(entry.key, entry.seq, entry.id, (), entry.body) for entry in entries])
    assert named >= {key(f"officer {number}").public for number in numbers}
