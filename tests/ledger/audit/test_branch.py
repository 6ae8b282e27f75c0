"""Which entries of a forked log's other branches are proved, and what counts once a cutoff endorses one of them."""

import pytest

from ledger.audit.branch import held_chain
from ledger.audit.source import BundleSource
from ledger.audit.state import Audit, Options
from protocol.acts import Approve, Cutoff, Propose, Rekey, Revoke, Threshold, encode_act
from protocol.body import Alarm, encode_alarm
from tests.support.audit_runs import audit, branch_of, bundle_with, cut_off, places, row_at, run_of, write_unsigned
from tests.support.audit_world import CHARTER, ENTRIES, checkpoint, expected_root, fork_at, key, record, sound_world


@pytest.fixture
def world():
    return sound_world()


def test_entries_and_signatures_of_all_branches_are_counted(world):
    aziza, bobur = world.log("aziza"), world.log("bobur")
    branches = run_of(branch_of(aziza, 6, 2), 6), run_of(branch_of(bobur, 3, 3), 3)
    report = audit(world, run_of(aziza, 0), run_of(bobur, 0), *branches)
    assert (report.entries, report.signatures) == (ENTRIES + 5, ENTRIES + 5)
    assert report.root == expected_root(world, {"aziza": 6, "bobur": 3})


@pytest.mark.parametrize(
    ("signed_count", "faults", "counting_size"),
    [(0, [("signature", 6)], 10), (2, [("signature", 8), ("fork", 6)], 6)],
)
def test_unsigned_end_of_a_branch_is_named_once_and_proves_no_fork(world, signed_count, faults, counting_size):
    log = world.log("aziza")
    branch = branch_of(log, 6, signed_count)
    for _ in range(3):
        write_unsigned(branch)
    report = audit(world, run_of(log, 0), run_of(branch, 6))
    assert places(report.faults) == faults
    assert report.root == expected_root(world, {"aziza": counting_size})


def test_unsigned_entry_after_an_authentic_one_with_a_bad_signature_is_named_too(world):
    log = world.log("aziza")
    branch = branch_of(log, 6, 0)
    write_unsigned(branch)
    forged = branch_of(branch, 7, 0)
    write_unsigned(forged)
    branch.write(record(7))
    report = audit(world, run_of(log, 0), run_of(branch, 6), run_of(forged, 7))
    assert places(report.faults) == [("signature", 7), ("signature", 6), ("fork", 6)]


def test_branch_whose_first_entries_are_missing_is_not_endorsed(world):
    log = world.log("aziza")
    branch = branch_of(log, 4, 4)
    world.forks.append(fork_at(log, 4))
    cut_off(world, branch, 7)
    report = audit(world, run_of(log, 0), run_of(branch, 6))
    assert report.root == expected_root(world, {"aziza": 4})


def test_cutoff_whose_seq_is_not_that_of_its_entry_endorses_no_branch(world):
    log = world.log("aziza")
    branch = branch_of(log, 6, 2)
    world.log("mia").write(encode_act(Revoke(log.key, 8, branch.ids()[7], "")), "act")
    report = audit(world, run_of(log, 0), run_of(branch, 6))
    assert report.root == expected_root(world, {"aziza": 6})
    assert places(report.notes) == [("fork", 6), ("disputed", 6), ("void", 9), ("void", 6)]


def test_acts_of_a_branch_are_those_of_its_own_chain_up_to_the_cutoff(world):
    first = world.log("admin")
    second = branch_of(first, 1, 0)
    for number in range(3):
        first.certify(f"first {number}", "officer", "mia")
        second.certify(f"second {number}", "officer", "mia")
    source = BundleSource(bundle_with(world, run_of(first, 0), run_of(second, 1)), CHARTER)
    state = Audit(CHARTER, Options(), None)
    source.read(state)
    state.conclude(source)
    for log in (first, second):
        acts = held_chain(state.logs, source, Cutoff(log.key, 2, log.ids()[2]))
        assert [act.id for act in acts] == log.ids()[:3]
        assert held_chain(state.logs, source, Cutoff(log.key, 3, log.ids()[2])) is None


def test_checkpoints_and_alarms_are_judged_before_the_fork_and_on_the_endorsed_branch_alone(world):
    def attest_and_raise_a_false_alarm():
        checkpoint(world, "node")
        world.log("node").write(encode_alarm(Alarm(world.log("node").ids()[-1], bytes(32))), "alarm")

    attest_and_raise_a_false_alarm()
    void = branch_of(world.log("node"), 3, 0)
    void.write(encode_alarm(Alarm(void.ids()[1], b"v" * 32)), "alarm")
    void.write(b"no checkpoint", "checkpoint")
    attest_and_raise_a_false_alarm()
    attest_and_raise_a_false_alarm()
    endorsed = world.log("node")
    endorsed.certify("friend", "officer", "iib")  # an act is no alarm
    cut_off(world, endorsed, 7)
    report = audit(world, run_of(void, 0), run_of(endorsed, 3))
    assert places(report.faults) == [("alarm", 2), ("alarm", 4), ("alarm", 6)]
    assert (report.checkpoints, report.root) == (3, expected_root(world))


@pytest.mark.parametrize("signed_count", [0, 2])
def test_endorsed_branch_counts_only_up_to_its_last_valid_signature(world, signed_count):
    log = world.log("aziza")
    branch = world.logs["aziza"] = branch_of(log, 6, signed_count)
    write_unsigned(branch)
    cut_off(world, branch, 6 + signed_count)
    branch.write(record(9))  # proves the entry before it, but is void
    report = audit(world, run_of(log, 0), run_of(branch, 6))
    assert report.root == expected_root(world, {"aziza": 6 + signed_count})


def test_endorsed_branch_of_a_root_key_counts_only_up_to_the_bound_on_its_log(world, monkeypatch):
    monkeypatch.setattr("ledger.audit.state.ROOT_ENTRIES_MAX", 6)
    mia, iib = world.log("mia"), world.log("iib")
    iib.write(encode_act(Propose(Threshold(1))), "act")
    mia.write(encode_act(Approve(iib.ids()[-1])), "act")
    branch = world.logs["mia"] = branch_of(mia, 3, 5)
    mia.write(record(0))
    iib.write(record(0))
    rekey = encode_act(Propose(Rekey("mia", key("new mia").public, 7, branch.ids()[7])))
    iib.rows.append(row_at(iib, 3, iib.ids()[2], rekey, "act", refs=[mia.ids()[2]]))
    report = audit(world, run_of(mia, 0), run_of(branch, 3))
    assert (report.faults, report.root) == ((), expected_root(world, {"mia": 6}))
