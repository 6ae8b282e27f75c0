"""Which steps the auditor notes as a coordinator's for others, and when it finds their post vacant (SPEC.md 11.6)."""

from io import BytesIO

import pytest

from ledger.audit.run import audit_bundle
from protocol.acts import Certify, Cutoff, Propose, Remove, Revoke, encode_act
from protocol.body import encode_step, time_ref, with_time
from protocol.entry import sign_row
from tests.support.audit_world import CHARTER, NETWORK, World, bundle, key, record
from tests.support.signed_logs import SignedLogs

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


@pytest.fixture
def logs():
    """mia has a coordinator, and each of iib and mia an admin and an officer."""
    logs = SignedLogs()
    logs.certify("mia", "coordinator", roles=("coordinator",))
    for agency in ("iib", "mia"):
        logs.certify(agency, f"{agency} admin", "admin")
        logs.certify(agency, f"{agency} officer", unit=f"{agency}-1")
    return logs


def write_step(logs, record_id, step, fields, *acts, author="coordinator"):
    return logs.write(author, "step", encode_step(record_id, step, fields), [record_id, *acts])


def end(logs, alert, *acts, author="coordinator"):
    return write_step(logs, alert, "end", {"cause": "cancelled"}, *acts, author=author)


def write_and_leave(logs, agency):
    """Return the id of a record by the agency's officer, who is then revoked."""
    record_id = logs.write(f"{agency} officer", "record", record(0))
    logs.revoke(agency, f"{agency} officer", record_id)
    return record_id


def list_verdicts(logs):
    """Return whether each noted step stands in, by its id."""
    return {note.id: "no effect" not in note.means for note in logs.audit().notes if note.kind == "stand-in"}


def test_only_a_coordinators_steps_for_another_agency_or_for_a_unit_are_noted(logs):
    own, foreign = (logs.write(f"{agency} officer", "record", record(0)) for agency in ("mia", "iib"))
    logs.certify("mia", "node", "node", roles=("coordinator",))
    noted = {
        end(logs, foreign): f"a coordinator acts for iib on record {foreign.hex()[:12]}",
        write_step(logs, foreign, "end", {"cause": "replaced", "after": own.hex()}): (
            f"a coordinator acts for iib on record {foreign.hex()[:12]}"
        ),
        write_step(
            logs, own, "give", {"for_unit": "mia-1"}
        ): f"a coordinator acts for mia-1 on record {own.hex()[:12]}",
    }
    end(logs, own)
    end(logs, b"an alert that has not arrived...")
    end(logs, foreign, author="node")
    write_step(logs, foreign, "end", {"for_unit": "iib-1"})
    write_step(logs, foreign, "give", {"cause": "cancelled"})
    write_step(logs, foreign, "comment", {"cause": "cancelled", "for_unit": "iib-1"})
    assert {note.id: note.found for note in logs.audit().notes} == noted


def test_step_is_a_coordinators_by_the_best_certificate_that_its_log_has_shown(logs):
    alert = write_and_leave(logs, "iib")
    first = logs.certify("mia", "promoted")
    promotion = logs.certify("mia", "promoted", roles=("coordinator",))
    end(logs, alert, author="promoted")
    steps = [end(logs, alert, *acts, author="promoted") for acts in ([promotion], [first], [])]
    end(logs, alert, logs.certify("mia", "promoted"), author="promoted")
    assert list_verdicts(logs) == dict.fromkeys(steps, True)


def test_agency_is_vacant_only_once_all_who_were_its_officers_before_the_end_have_departed(logs):
    alert = write_and_leave(logs, "iib")
    logs.certify("iib", "iib other admin", "admin")
    logs.certify("iib admin", "revoked")
    logs.certify("iib other admin", "made an admin")
    verdicts = {end(logs, alert): False}
    logs.revoke("iib admin", "revoked")
    verdicts[end(logs, alert)] = False
    logs.certify("iib", "made an admin", "admin")
    verdicts[end(logs, alert)] = True
    written_ms = logs.now_ms
    logs.certify("iib admin", "newcomer")
    verdicts[end(logs, alert)] = False
    backdated = with_time(encode_step(alert, "end", {"cause": "cancelled"}), written_ms)
    verdicts[logs.write("coordinator", "step", backdated, [alert])] = False
    verdicts[logs.write("coordinator", "step", backdated, [alert, time_ref(written_ms)])] = True
    assert list_verdicts(logs) == verdicts


def test_removal_of_an_agency_is_the_departure_of_its_officers(logs):
    alert = logs.write("iib officer", "record", record(0))
    before = end(logs, alert)
    last_act = logs.certify("iib", "iib colleague")
    cutoffs = [Cutoff(logs.entries[last].key, logs.entries[last].seq, last) for last in (alert, last_act)]
    logs.decide(Remove("iib", tuple(sorted(cutoffs, key=lambda cutoff: cutoff.key))), "mia", "scc")
    after = end(logs, alert)
    assert list_verdicts(logs) == {before: False, after: True}


def test_void_revocation_is_no_departure(logs):
    alert = logs.write("iib officer", "record", record(0))
    logs.certify("iib", "iib former admin", "admin")
    logs.revoke("iib former admin", "iib officer", alert)
    logs.revoke("iib", "iib former admin")
    step = end(logs, alert)
    assert list_verdicts(logs) == {step: False}


def test_revocation_by_an_admin_who_may_not_give_it_is_no_departure(logs):
    logs.certify("iib", "custodian", "admin")
    exhibit = logs.write("custodian", "record", record(0))
    logs.revoke("iib admin", "custodian", exhibit)
    step = write_step(logs, exhibit, "give", {"for_unit": "iib-2"})
    assert list_verdicts(logs) == {step: False}


def test_coordinator_is_taken_to_know_what_the_first_departure_of_each_holder_shows(logs):
    """Only the admin's revocation shows the newcomer. The root key repeats it before it revokes the custodian."""
    logs.certify("iib", "custodian", unit="iib-1")
    exhibit = logs.write("custodian", "record", record(0))
    logs.certify("iib admin", "newcomer", unit="iib-1")
    for author in ("iib admin", "iib"):
        logs.revoke(author, "iib officer")
    logs.revoke("iib", "custodian", exhibit)
    step = write_step(logs, exhibit, "give", {"for_unit": "iib-1"})
    assert list_verdicts(logs) == {step: False}


@pytest.mark.parametrize(
    ("agency", "rank", "unit", "for_unit", "is_vacant"),
    [
        ("iib", "officer", "iib-1", "iib-1", False),
        ("iib", "officer", "iib-2", "iib-1", True),
        ("iib", "node", "iib-1", "iib-1", True),
        ("mia", "officer", "iib-1", "iib-1", True),
        ("mia", "officer", "iib-1", "mia", False),
        ("mia", "officer", "joint", "joint", False),
        ("iib", "officer", "", "iib", False),
    ],
)
def test_unit_is_held_by_an_officer_who_may_serve_in_it_once_the_coordinator_has_heard_of_them(
    logs, agency, rank, unit, for_unit, is_vacant
):
    exhibit = write_and_leave(logs, "iib")
    logs.certify(f"{agency} admin", "newcomer", rank, unit=unit)
    later_act = logs.certify(f"{agency} admin", "admin's node", "node")
    unknowing = write_step(logs, exhibit, "give", {"for_unit": for_unit})
    # This act shows the certificate only through the later act of the same log.
    naming_act = logs.certify("scc", "scc officer", refs=[later_act])
    knowing = [write_step(logs, exhibit, "give", {"for_unit": for_unit}, *acts) for acts in ([naming_act], [])]
    assert list_verdicts(logs) == {unknowing: True} | dict.fromkeys(knowing, is_vacant)


def test_exhibit_stays_with_whoever_last_took_it_until_they_move_whatever_unit_the_step_names(logs):
    exhibit = write_and_leave(logs, "iib")
    logs.certify("mia admin", "custodian", unit="mia-2")
    take = write_step(logs, exhibit, "take", {}, author="custodian")
    claim = {"for_unit": "iib-1", "after": take.hex()}
    before = write_step(logs, exhibit, "give", claim)
    logs.certify("mia admin", "custodian", unit="mia-3")
    after = write_step(logs, exhibit, "give", claim)
    assert list_verdicts(logs) == {before: False, after: True}
