"""What an audit makes of logs that come with unreadable rows, bad signatures, repeats and other branches."""

from dataclasses import replace
from io import BytesIO

import pytest

from ledger.audit.compare import Compared, compare
from ledger.audit.log import Logs, Recount
from ledger.audit.run import audit_source, audit_storage
from ledger.audit.source import BundleSource
from ledger.audit.state import Options
from ledger.storage.layout import PLACE
from protocol.acts import Certify, Revoke, encode_act
from protocol.body import Alarm, encode_alarm
from protocol.codec import encode
from protocol.entry import Place, open_row, sign_row
from protocol.frame import Run
from protocol.limits import ANCHOR
from protocol.message import Fork
from tests.support.audit_runs import audit, branch_of, bundle_with, cut_off, places, row_at, run_of, write_unsigned
from tests.support.audit_world import (
    CHARTER,
    ENTRIES,
    NETWORK,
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

UNREADABLE = b"\x90"


@pytest.fixture
def world():
    return sound_world()


@pytest.fixture
def row_by_row(monkeypatch):
    """Read as an audit does where a stretch has a fault. Then it sees the bodies of all kinds."""
    monkeypatch.setattr(Logs, "stretch", lambda *_: False)


# -- unreadable rows ----------------------------------------------------------------------------------


def test_nothing_counts_after_an_unreadable_row(world):
    log = world.log("aziza")
    report = audit(world, Run(log.key, 0, None, (*log.rows[:3], UNREADABLE)), run_of(log, 4))
    assert (places(report.faults), report.notes) == ([("format", 3)], ())
    assert report.root == expected_root(world, {"aziza": 3})


def test_links_are_checked_again_after_an_unreadable_row(world):
    log = world.log("aziza")
    last_read = log.ids()[2]
    runs = [
        Run(log.key, 0, None, (*log.rows[:3], UNREADABLE)),
        Run(log.key, 4, last_read, (row_at(log, 4, last_read),)),
        run_of(log, 5),
    ]
    assert places(audit(world, *runs).faults) == [("format", 3), ("link", 5)]


def test_unreadable_row_in_a_repeated_run_is_named(world):
    log = world.log("aziza")
    repeated = Run(log.key, 8, log.ids()[7], (log.rows[8], UNREADABLE))
    assert places(audit(world, run_of(log, 0), repeated).faults) == [("format", 9)]


def test_unreadable_run_that_names_another_branch_does_not_hide_the_fork(world):
    log = world.log("aziza")
    branch = branch_of(log, 6, 1)
    report = audit(world, run_of(log, 0), Run(log.key, 12, branch.ids()[6], (UNREADABLE,)), run_of(branch, 6))
    assert sorted(places(report.faults)) == [("fork", 6), ("format", 12), ("gap", 10)]


def test_stored_row_after_a_gap_is_not_verified_against_a_made_up_id(world):
    log, storage = world.log("aziza"), store(world)
    row = row_at(log, 11, bytes(32))
    with storage.write() as txn:
        txn.put("rows", PLACE.pack(4, 11), open_row(row, Place(log.key, 11, bytes(32))).id + row)
    report = audit_storage(storage, CHARTER)
    assert ("gap", 10) in places(report.faults)
    assert (report.entries, report.signatures) == (ENTRIES + 1, ENTRIES)


# -- signatures and forks -----------------------------------------------------------------------------


@pytest.mark.parametrize("is_branch", [False, True])
def test_each_bad_signature_before_a_good_one_is_named(world, is_branch):
    log = world.log("aziza")
    spoilt = branch_of(log, 6, 0)
    write_unsigned(spoilt)
    write_unsigned(spoilt)
    spoilt.write(record(8))
    report = audit(world, *([run_of(log, 0)] if is_branch else []), run_of(spoilt, 0))
    faults = [fault for fault in report.faults if fault.kind != "fork"]
    assert places(faults) == [("signature", 6), ("signature", 7)]
    assert all(fault.means.startswith("the entry is authentic") for fault in faults)


def test_unsigned_end_of_every_log_is_named(world):
    for name in ("aziza", "bobur"):
        write_unsigned(world.log(name))
    assert places(audit(world).faults) == [("signature", 10)] * 2


def test_long_unsigned_tail_does_not_dispute_the_entries_before_it(world):
    root, log = expected_root(world), world.log("aziza")
    rows = [log.row(record(0), time_ms=2000)[:-64] + bytes(64)] * ANCHOR
    report = audit(world, Run(log.key, 0, None, (*log.rows, *rows)))
    assert (places(report.faults), places(report.notes)) == ([("signature", 10)], [("disputed", 10)])
    assert report.root == root


def test_each_link_of_a_fork_proof_is_checked(world):
    log = world.log("aziza")
    forged = branch_of(log, 3, 0)
    write_unsigned(forged)
    write_unsigned(forged)
    sides = [log.entries()[3:4], [*forged.entries()[3:], log.entries()[5]]]
    sides.sort(key=lambda side: side[0].id)
    first, second = ([(entry.header, entry.signature) for entry in side] for side in sides)
    world.forks.append(Fork(first[0], second[0], tuple(first[1:]), tuple(second[1:])))
    report = audit(world)
    assert ["its entries are not consecutive" in fault.found for fault in report.faults] == [True]
    assert report.root == expected_root(world)


def test_every_fork_is_named_and_the_signatures_of_its_proof_are_counted(world):
    world.forks += [fork_at(world.log("aziza"), 6), fork_at(world.log("bobur"), 3)]
    report = audit(world)
    assert (places(report.faults), report.signatures) == ([("fork", 6), ("fork", 3)], ENTRIES + 4)


# -- other branches -----------------------------------------------------------------------------------


def test_endorsed_branch_may_go_on_beyond_the_log_that_came_first(world):
    log = world.log("aziza")
    branch = world.logs["aziza"] = branch_of(log, 6, 6)
    cut_off(world, branch, 11)
    source = BundleSource(bundle_with(world, run_of(log, 0), run_of(branch, 6, 10), run_of(branch, 10)), CHARTER)
    report = audit_source(source, CHARTER, Options()).report
    assert (report.faults, report.root) == ((), expected_root(world))
    ids = {(log.key, seq): entry_id for seq, entry_id in enumerate(branch.ids())}
    assert source.ids_at(set(ids)) == ids


@pytest.mark.parametrize("is_endorsed_first", [True, False])
@pytest.mark.parametrize(
    ("spoilt", "faults"),
    [
        ("endorsed bodies", [("missing", 1), ("missing", 2)]),
        ("shared body", [("missing", 0), ("uncertified", 0)]),
        ("void body", [("missing", 1)]),
        ("unknown act", [("unknown-act", 3)]),
    ],
)
def test_endorsed_branch_has_the_same_faults_wherever_it_comes(world, spoilt, faults, is_endorsed_first):
    void = world.log("admin")
    endorsed = world.logs["admin"] = branch_of(void, 1, 1)
    endorsed.write(encode_act(Revoke(key("bobur").public, 3, world.log("bobur").ids()[3], "")), "act")
    if spoilt == "unknown act":
        endorsed.write(encode({"act": "of a newer version"}), "act")
    cut_off(world, endorsed, len(endorsed.rows) - 1)
    erased = {
        "endorsed bodies": [(endorsed, 1), (endorsed, 2)],
        "shared body": [(endorsed, 0), (void, 0)],
        "void body": [(void, 1)],
    }
    for log, seq in erased.get(spoilt, ()):
        log.rows[seq] = erase(log.rows[seq])
    runs = [run_of(log, 0) for log in ((endorsed, void) if is_endorsed_first else (void, endorsed))]
    report = audit(world, *runs)
    assert sorted(places(report.faults)) == faults
    assert report.altered == (spoilt in erased), "each has an act without its body"


def test_no_more_entries_are_set_aside_than_the_limit(world, monkeypatch):
    monkeypatch.setattr("ledger.audit.log.ASIDE_MAX", 2)
    log = world.log("aziza")
    report = audit(world, run_of(log, 0), run_of(branch_of(log, 6, 4), 6))
    assert places(report.faults) == [("container", 8), ("fork", 6)]
    assert report.entries == ENTRIES + 2


def test_repeat_without_its_body_does_not_hide_an_act_on_the_endorsed_branch(world):
    log = world.log("admin")
    branch = world.logs["admin"] = branch_of(log, 1, 0)
    branch.certify("friend", "officer", "mia")
    world.log("friend").write(record(0))
    cut_off(world, branch, 1)
    erased = replace(run_of(branch, 1), rows=(erase(branch.rows[1]),))
    report = audit(world, run_of(log, 0), run_of(branch, 1), erased)
    assert (report.faults, report.root) == ((), expected_root(world))


@pytest.mark.parametrize("stray", ["at another seq", "after another entry"])
def test_unsigned_entries_between_the_runs_of_a_revoked_log_do_not_count(world, stray):
    log = world.log("aziza")
    cut_off(world, log, 7)
    forged = branch_of(log, 3, 0)
    write_unsigned(forged)
    write_unsigned(forged)
    run = run_of(forged, 3) if stray == "after another entry" else replace(run_of(log, 4, 5), seq=2)
    report = audit(world, run_of(log, 0, 4), run, run_of(log, 4))
    assert places(report.faults) == [("signature", run.seq)]
    assert report.root == expected_root(world, {"aziza": 8})


# -- what an entry's kind and space let it do ---------------------------------------------------------


@pytest.mark.parametrize("is_branch", [False, True])
@pytest.mark.parametrize(
    ("kind", "space", "faults"),
    [
        ("alarm", None, [("alarm", 2)]),
        ("alarm", bytes(32), []),
        ("address", None, []),
        ("checkpoint", None, [("checkpoint", 2)]),
        ("checkpoint", bytes(32), []),
    ],
)
@pytest.mark.usefixtures("row_by_row")
def test_only_plain_alarms_and_checkpoints_are_judged(world, kind, space, faults, is_branch):
    """The body is a false alarm, and no checkpoint at all."""
    checkpoint(world, "node")
    log = world.log("node")
    other = branch_of(log, 2, 1)
    log.rows.append(row_at(log, 2, log.ids()[1], encode_alarm(Alarm(log.ids()[1], bytes(32))), kind, space))
    cut_off(world, log, 2)
    report = audit(world, *([run_of(other, 0)] if is_branch else []), run_of(log, 0))
    assert places(report.faults) == faults
    assert {note.kind for note in report.notes} <= {"malformed", "fork", "void"}


@pytest.mark.parametrize("is_branch", [False, True])
def test_checkpoint_for_a_compartment_does_not_hide_the_next_from_the_audit(world, is_branch):
    checkpoint(world, "node")
    log = world.log("node")
    other = branch_of(log, 2, 1)
    log.rows.append(row_at(log, 2, log.ids()[1], kind="checkpoint", space=bytes(32)))
    checkpoint(world, "node", root=bytes(32))
    cut_off(world, log, 3)
    report = audit(world, *([run_of(other, 0)] if is_branch else []), run_of(log, 0))
    assert places(report.faults) == [("differs", 3)]


@pytest.mark.usefixtures("row_by_row")
def test_certificate_in_an_entry_of_another_kind_certifies_nobody(world):
    world.log("mia").write(encode_act(Certify(key("friend").public, "officer", "friend", "mia", "", ())), "address")
    world.log("friend").write(record(0))
    assert [(fault.kind, fault.key) for fault in audit(world).faults] == [("uncertified", key("friend").public)]


@pytest.mark.usefixtures("row_by_row")
def test_checkpoint_without_its_body_is_named(world):
    checkpoint(world, "node")
    world.log("node").rows[1] = erase(world.log("node").rows[1])
    assert places(audit(world).faults) == [("missing", 1)]


def test_every_unknown_act_is_named(world):
    for name in ("mia", "mia", "aziza"):
        world.log(name).write(encode({"act": "of a newer version"}), "act")
    report = audit(world)
    assert (places(report.faults), places(report.notes)) == (
        [("unknown-act", 2), ("unknown-act", 3)],
        [("malformed", 10)],
    )


# -- what checkpoints and other sources show ----------------------------------------------------------


@pytest.mark.parametrize("ending", ["fork", "cutoff"])
def test_later_fork_or_cutoff_does_not_excuse_another_attested_entry(world, ending):
    log = world.log("aziza")
    world.logs["aziza"] = branch_of(log, 5, 1)
    checkpoint(world, "node")
    world.logs["aziza"] = log
    if ending == "fork":
        world.forks.append(fork_at(log, 6))
    else:
        cut_off(world, log, 5)
    assert ("parts", 5) in places(audit(world).faults)


def test_alarm_that_agrees_with_a_true_checkpoint_is_false(world):
    root = expected_root(world)
    checkpoint(world, "node")
    world.log("node").write(encode_alarm(Alarm(world.log("node").ids()[1], root)), "alarm")
    assert [(fault.kind, fault.means) for fault in audit(world).faults] == [("alarm", "the alarm is false")]


def test_every_fork_between_two_sources_is_named(world):
    other = sound_world()
    for name, seq in (("aziza", 6), ("bobur", 3)):
        other.logs[name] = branch_of(other.log(name), seq, 10 - seq)
    sources = {"first": BundleSource(BytesIO(bundle(world)), CHARTER)}
    sources["second"] = BundleSource(BytesIO(bundle(other)), CHARTER)
    audited = [
        Compared(name, audit_source(source, CHARTER, Options()), source.ids_at) for name, source in sources.items()
    ]
    assert sorted(places(compare(audited).faults)) == [("fork", 3), ("fork", 6)]


def test_certificate_that_its_signer_may_not_give_supersedes_none(world):
    world.log("admin").certify("aziza", "admin", "mia")
    for _ in range(2):
        world.log("mia").certify("mia", "officer", "mia")
    report = audit(world)
    assert (report.faults, report.notes) == ((), ())


def test_recount_verifies_only_the_last_signatures_of_a_long_log(monkeypatch):
    verified, place, recount = [], Place(key("karimov").public, 0, None), Recount(key("karimov").public, 200, NETWORK)
    monkeypatch.setattr("ledger.audit.log.verify", lambda *signed: verified.append(signed) or True)
    for seq in range(200):
        row = sign_row(key("karimov"), NETWORK, place, kind="record", body=b"text", time_ms=1000)
        entry = open_row(row, place)
        recount.take(seq, place.prev, entry.id, row)
        place = entry.after
    assert (len(verified), recount.own[:2]) == (ANCHOR, (200, place.prev))
