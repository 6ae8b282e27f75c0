"""Branches, bad signatures and cutoffs for the logs of `audit_world`, and audits of the runs that a test chooses."""

from io import BytesIO

from ledger.audit.run import audit_bundle
from protocol.acts import Revoke, encode_act
from protocol.entry import Place, sign_row
from protocol.frame import Run
from tests.support.audit_world import CHARTER, NETWORK, Log, bundle, key, record


def run_of(log, start, end=None):
    return Run(log.key, start, log.place(start).prev, tuple(log.rows[start:end]))


def bundle_with(world, *runs):
    """Return a bundle of the world, in which these runs stand for their logs."""
    replaced_keys = {run.key for run in runs}
    return BytesIO(bundle(world, [*(run for run in world.runs() if run.key not in replaced_keys), *runs]))


def audit(world, *runs):
    return audit_bundle(bundle_with(world, *runs), CHARTER)


def places(findings):
    return [(finding.kind, finding.seq) for finding in findings]


def branch_of(log, seq, count):
    """Return a log that has the first `seq` entries of `log`, and then `count` other records."""
    branch = Log(log.name, log.rows[:seq])
    for number in range(count):
        branch.write(record(100 + number))
    return branch


def spoil_last_signature(log):
    log.rows[-1] = log.rows[-1][:-64] + bytes(64)


def write_unsigned(log):
    log.write(record(200))
    spoil_last_signature(log)


def row_at(log, seq, prev, body=b"\x80", kind="record", space=None, refs=()):
    place = Place(log.key, seq, prev)
    return sign_row(key(log.name), NETWORK, place, kind=kind, body=body, time_ms=1000 + seq, space=space, refs=refs)


def cut_off(world, log, seq):
    """Let the agency's root key revoke the log's key after the entry `seq`."""
    world.log("iib" if log.name == "node" else "mia").write(encode_act(Revoke(log.key, seq, log.ids()[seq], "")), "act")
