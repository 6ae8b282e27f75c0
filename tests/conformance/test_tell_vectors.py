"""The scenes of SPEC.md 13.8 and 13.10, played with real certificates and keys."""

from dataclasses import replace

import pytest

from ledger.compartments.audiences import draft_grants, find_audiences
from ledger.compartments.encryption import prepare_for_any_writer
from ledger.entries.ledger import Arrived
from node.requests.sealed.open_records import DecryptedRecords
from protocol.body import encode_record, encode_step
from protocol.compartment import Definition, Grantee, definition
from protocol.entry import EntryId
from tests.support import ledgers
from tests.support.compartment_world import World, person
from tests.support.vector_compartments import Case, cases
from tests.vectors.fixtures.vector_cast import NETWORK, ROOTS

RECORD = EntryId(bytes(32))


def circle(name: str) -> Definition:
    agency, unit = name.split("/")
    return definition([Grantee(ROOTS[agency].public, unit)])


@pytest.mark.parametrize("case", cases("valid", "tells"))
def test_the_tells_hold_that_the_scene_names(case: Case) -> None:
    scene, world = case["scene"], World(1, [])
    keys = {name: world.join(person(name), name) for name in scene["people"]}
    for name, one in scene["people"].items():
        for agency, unit in (place.split("/") for place in (one.get("was"), one["circle"]) if place):
            world.certify(agency, keys[name], "node" if one.get("node") else "officer", name, unit)
    ids, counting = [], dict.fromkeys(keys, 0)
    for one in scene["grants"]:
        key = keys[one["by"]]
        pen = prepare_for_any_writer(world.view(None), world.rings[key], circle(one["to"]), world.entropy)
        tell = None if one["continues"] is None else ids[one["continues"]]
        ids.append(world.sign(key, [*pen.drafts, *draft_grants(pen, RECORD, {RECORD: bytes(32)}, tell)])[-1].id)
        counting[one["by"]] = len(world.logs[key]) if one["counts"] else 0
    for name in (name for name, one in scene["people"].items() if one.get("ended")):
        world.revoke("mia", keys[name], counting[name])
    only_by = ROOTS[scene["only_by"]].public if scene["only_by"] else None
    audiences = find_audiences(world.view(None), RECORD, circle("mia/home"), only_by)
    assert audiences.tells.keys() == {circle(name).space(NETWORK) for name in scene["holding"]}


@pytest.mark.parametrize("case", cases("valid", "withdrawal"))
def test_a_record_is_withdrawn_as_the_scene_says_in_any_order(case: Case) -> None:
    world = ledgers.World()
    [record] = world.write(world.key("mia"), [("record", encode_record("case", {}), ())])
    first = world.ledger.entry(record)
    items = [Arrived(0, first, disputed=False, space=b"home")]
    for number, step in enumerate(case["scene"]["steps"]):
        entry = replace(
            first, id=bytes([number]), key=world.key(step["agency"]).public, kind="step",
            refs=tuple(bytes([saw]) for saw in step["saw"]), body=encode_step(record, "retract", step["fields"]),
        )  # fmt: skip
        items.append(Arrived(0, entry, not step["counts"], b"home" if step["at_home"] else b"away"))
    for order in (items, items[::-1]):
        records = DecryptedRecords()
        records.add(order)
        assert records.is_withdrawn(world.ledger.authority, record) == case["scene"]["withdrawn"]
