"""Who reads a compartment that has an owner, after readers were added and removed (SPEC.md 13.2)."""

from ledger.compartments.scope import compartment, list_all_time_readers, may_remove_reader, readers_of
from protocol.compartment import Addition, Grantee, definition, encode_readers
from protocol.sealed_keys import KnownPosition
from tests.support.compartment_staff import GUEST, KARIMOV, MIA, OWNED, SAIDOVA, SCC, SCC_NODE, UMAROV, hire
from tests.vectors.fixtures.vector_cast import NETWORK


def test_addition_that_saw_the_removal_holds_beside_a_later_one_that_did_not(world):
    world.change(SCC, OWNED, GUEST, add=False)
    world.change(SCC, OWNED, GUEST, add=True)
    world.write(SAIDOVA, "readers", encode_readers(Addition(OWNED.space(NETWORK), (GUEST,), saw=())))
    assert readers_of(world.view(None), OWNED) == (sorted([GUEST, Grantee(SCC)]), {KnownPosition(SCC, 2)})


def test_reader_who_removed_themselves_is_only_a_former_reader(world):
    world.change(SAIDOVA, OWNED, GUEST, add=True)
    world.change(KARIMOV, OWNED, GUEST, add=False)
    world.change(SAIDOVA, OWNED, Grantee(MIA), add=False)  # who never was a reader
    catalogue = world.view(None)
    assert compartment(catalogue, OWNED).people == {SAIDOVA, SCC_NODE}
    assert list_all_time_readers(catalogue, OWNED) == {Grantee(SCC), GUEST}


def test_node_with_a_readers_name_may_not_remove_that_reader(world):
    node = hire(world, "mia", "node", "server")
    assert not may_remove_reader(world.view(None), node, Grantee(MIA, name="server"))


def test_maker_of_a_key_must_know_of_removals_and_of_departures_among_the_readers_and_at_the_owner(world):
    readers = definition([GUEST, Grantee(MIA, "imt-4")], owner=SCC, nonce=bytes(16))
    world.change(KARIMOV, readers, GUEST, add=False)
    world.revoke("mia", UMAROV, 0)
    world.revoke("scc", SAIDOVA, 0)
    places = {KnownPosition(KARIMOV, 0), KnownPosition(MIA, 4), KnownPosition(SCC, 2)}
    assert compartment(world.view(None), readers).left == places
