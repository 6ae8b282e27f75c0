"""The released steps of an audit still work together, although the audit itself no longer takes them."""

from io import BytesIO

from ledger.audit.erased import judge_holes
from ledger.audit_authority import judge

from ledger.audit.checkpoint import Bodies
from ledger.audit.finding import Findings
from ledger.audit.source import BundleSource
from ledger.audit.state import Audit, Options
from protocol.erasure import Erasure, encode_erasure
from tests.support.audit_world import CHARTER, bundle, checkpoint, erase, rfc_root, sound_world


def test_first_look_gives_the_roots_that_are_wanted_and_rows_explain_a_hole():
    world = sound_world()
    aziza = world.log("aziza")
    checkpoint(world, "node")
    for name in ("mia", "admin"):
        world.log(name).write(encode_erasure(Erasure((aziza.ids()[3],), "expired", "old")), kind="erasure")
    aziza.rows[3] = erase(aziza.rows[3])
    source, bodies = BundleSource(BytesIO(bundle(world)), CHARTER), Bodies()
    source.first_look(bodies)
    assert bodies.wanted()[aziza.key] == {10}
    audit = Audit(CHARTER, Options(), None)
    audit.want(bodies)
    source.read(audit)
    assert audit.logs.log(aziza.key).roots == {10: (aziza.ids()[9], rfc_root(aziza.ids()))}
    findings, standing = Findings(), judge(CHARTER, audit.logs.all_acts()).standing
    judge_holes(list(audit.logs.holes_to_judge()), source.rows(audit.logs.logs), standing, findings)
    assert ([note.kind for note in findings.notes], findings.faults) == (["erased"], [])
