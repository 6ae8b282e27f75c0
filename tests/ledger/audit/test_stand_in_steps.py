"""Which acts the auditor takes for the departure of the last officer who answers for an alert."""

from io import BytesIO

import pytest

from ledger.audit.run import audit_bundle
from protocol.acts import Certify, Propose, Remove, Revoke, encode_act
from protocol.body import encode_step
from protocol.entry import sign_row
from tests.support.audit_world import CHARTER, NETWORK, World, bundle, key, record

STEP_MS = 2000


@pytest.mark.parametrize(
    ("signer", "act", "stands_in"),
    [
        ("iib", "revokes the officer", True),
        ("iib", "revokes the node", False),
        ("mia", "revokes the officer", False),
        ("mia", "proposes to remove iib", False),
        ("mia", "proposes to remove a stranger", False),
    ],
)
def test_only_the_officers_own_departure_lets_a_coordinator_stand_in(signer, act, stands_in):
    """The act comes before the step. The agency also has a node, and revokes its officer after the step in any case."""
    world = World({})
    world.log("iib").certify("node", "node", "iib")
    world.log("iib").certify("officer", "officer", "iib")
    coordinator = Certify(key("coordinator").public, "officer", "coordinator", "mia", "", ("coordinator",))
    world.log("mia").write(encode_act(coordinator), "act")
    world.log("officer").write(record(0))
    (alert,) = world.log("officer").ids()
    acts = {
        "revokes the officer": Revoke(key("officer").public, 0, alert, ""),
        "revokes the node": Revoke(key("node").public, 0, None, ""),
        "proposes to remove iib": Propose(Remove("iib", ())),
        "proposes to remove a stranger": Propose(Remove("stranger", ())),
    }
    world.log(signer).write(encode_act(acts[act]), "act", STEP_MS - 1)
    world.log("coordinator").write(encode_step(alert, "end", {"cause": "cancelled"}), "step", STEP_MS)
    world.log("iib").write(encode_act(acts["revokes the officer"]), "act", STEP_MS + 1)
    (note,) = audit_bundle(BytesIO(bundle(world)), CHARTER).notes
    assert (note.kind, "no effect" not in note.means) == ("stand-in", stands_in)


@pytest.mark.parametrize("is_named", [False, True])
def test_revocation_that_a_coordinator_names_counts_beside_one_that_was_only_in_time(is_named):
    """Two officers leave. The admin who revokes the second has a clock that is ahead."""
    world = World({})
    world.log("iib").certify("admin", "admin", "iib")
    for officer in ("officer", "colleague"):
        world.log("iib").certify(officer, "officer", "iib")
    coordinator = Certify(key("coordinator").public, "officer", "coordinator", "mia", "", ("coordinator",))
    world.log("mia").write(encode_act(coordinator), "act")
    world.log("officer").write(record(0))
    (alert,) = world.log("officer").ids()
    world.log("iib").write(encode_act(Revoke(key("officer").public, 0, alert, "")), "act", STEP_MS - 1)
    world.log("admin").write(encode_act(Revoke(key("colleague").public, 0, None, "")), "act", STEP_MS + 1)
    log, end = world.log("coordinator"), encode_step(alert, "end", {"cause": "cancelled"})
    refs = world.log("admin").ids()[-1:] if is_named else []
    log.rows.append(sign_row(key(log.name), NETWORK, log.place(), kind="step", body=end, time_ms=STEP_MS, refs=refs))
    (note,) = audit_bundle(BytesIO(bundle(world)), CHARTER).notes
    assert (note.kind, "no effect" not in note.means) == ("stand-in", is_named)
