"""How checkpoints and alarms are judged when the source lacks what they attest, or has another version of it."""

import pytest

from protocol.body import Alarm, encode_alarm
from tests.support.audit_runs import audit, branch_of, cut_off, places, run_of
from tests.support.audit_world import checkpoint, erase, fork_at, record, sound_world


@pytest.fixture
def world():
    return sound_world()


def attest_instead(world, branch):
    """Let the node attest `branch` in the place of the log that the world has."""
    log = world.logs[branch.name]
    world.logs[branch.name] = branch
    checkpoint(world, "node")
    world.logs[branch.name] = log


def test_withheld_entries_are_counted_up_to_the_most_that_a_node_ever_attested(world):
    for count in (2, 5, 3):
        attest_instead(world, branch_of(world.log("aziza"), 10, count))
    (fault,) = audit(world).faults
    assert (fault.kind, fault.seq, fault.expected) == ("held-back", 10, "15 entries")


def test_gap_in_a_log_does_not_hide_that_its_attested_end_is_withheld(world):
    checkpoint(world, "node")
    log = world.log("aziza")
    assert places(audit(world, run_of(log, 0, 3), run_of(log, 4, 9)).faults) == [("gap", 3), ("held-back", 3)]


def test_nothing_is_called_missing_where_the_endorsed_branch_is_as_long_as_the_attested_one(world):
    log = world.log("aziza")
    attest_instead(world, branch_of(log, 10, 2))
    endorsed = branch_of(log, 6, 6)
    cut_off(world, endorsed, 11)
    report = audit(world, run_of(log, 0), run_of(endorsed, 6))
    assert (report.faults, places(report.notes)) == ((), [("fork", 6), ("void", 6)])


@pytest.mark.parametrize(("seq", "kind"), [(10, "held-back"), (5, "parts")])
def test_later_checkpoint_is_compared_although_an_earlier_one_could_not_be(world, seq, kind):
    attest_instead(world, branch_of(world.log("aziza"), seq, 1))
    checkpoint(world, "node")
    report = audit(world)
    assert (places(report.faults), report.checkpoints) == ([(kind, seq)], 1)


@pytest.mark.parametrize("explanation", ["settled fork", "earlier cutoff"])
def test_node_is_not_blamed_for_attesting_a_version_that_is_known_to_be_void(world, explanation):
    log = world.log("aziza")
    attest_instead(world, branch_of(log, 5, 2))
    if explanation == "settled fork":
        world.forks.append(fork_at(log, 5))
        cut_off(world, log, 9)
    else:
        cut_off(world, log, 4)
    report = audit(world)
    assert report.faults == ()
    assert ("parts", 6) in places(report.notes)


def test_missing_body_excuses_no_fault_after_the_next_full_checkpoint(world):
    log = world.log("node")
    checkpoint(world, "node")
    log.rows[1] = erase(log.rows[1])
    world.witnesses["node"].attested = None  # so the next one is full
    checkpoint(world, "node")
    log.write(b"no checkpoint", "checkpoint")
    assert places(audit(world).faults) == [("missing", 1), ("checkpoint", 3)]


def test_alarm_is_not_called_false_if_the_source_lacks_what_its_checkpoint_covers(world):
    attest_instead(world, branch_of(world.log("aziza"), 10, 1))
    for accused_id in (world.log("node").ids()[1], bytes(32)):
        world.log("node").write(encode_alarm(Alarm(accused_id, bytes(32))), "alarm")
    report = audit(world)
    assert (places(report.faults), places(report.notes)) == ([("held-back", 10)], [("alarm", 2), ("alarm", 3)])


def test_alarm_of_an_officer_is_not_judged(world):
    checkpoint(world, "node")
    world.log("aziza").write(encode_alarm(Alarm(world.log("node").ids()[1], bytes(32))), "alarm")
    report = audit(world)
    assert (report.faults, report.notes) == ((), ())


def test_entry_written_long_after_a_checkpoint_that_does_not_attest_it_shows_no_wrong_clock(world):
    checkpoint(world, "node")
    world.log("aziza").write(record(10), time_ms=86_400_000)
    assert audit(world).notes == ()
