"""A ring opens every key that its owner was given, in however many entries."""

from ledger.compartments.encryption import read_sealed
from ledger.compartments.ring import Ring
from ledger.compartments.scope import circle
from protocol.compartment import Grantee, definition
from tests.support.compartment_staff import (
    HOME,
    KARIMOV,
    MIA,
    PERSONS_SPACE,
    SAIDOVA,
    UMAROV,
    name_of,
    secret_of,
    write_key,
)
from tests.support.compartment_world import person


def test_boxes_and_carried_keys_of_several_entries_add_up(world):
    write_key(world, KARIMOV, 1, to=[KARIMOV], carries=[2, 3])
    write_key(world, KARIMOV, 1, to=[UMAROV], carries=[4], made=None)
    for newer, older in ((2, 5), (3, 6)):
        write_key(world, KARIMOV, newer, to=[], carries=[older])
    write_key(world, SAIDOVA, 7, to=[SAIDOVA], carries=[8])
    catalogue, ring = world.view(None), world.rings[UMAROV]
    assert ring.secrets(catalogue, PERSONS_SPACE) == {name_of(number): secret_of(number) for number in range(1, 7)}
    offers = ring.true(PERSONS_SPACE, catalogue.epochs[PERSONS_SPACE])
    assert ring.have(PERSONS_SPACE, offers) == {KARIMOV, UMAROV}
    assert ring.carried(PERSONS_SPACE, offers)[name_of(1)] == {name_of(2), name_of(3), name_of(4)}


def test_new_key_of_a_person_takes_over_the_keys_of_their_compartments_and_circles(world):
    team = Grantee(MIA, "imt-4")
    notes = [world.seal(KARIMOV, readers) for readers in (HOME, definition([team]))]
    catalogue, new_ring = world.view(None), Ring(person("Karimov anew"))
    new_ring.take(catalogue, Ring(person("Karimov")))
    assert [read_sealed(catalogue, new_ring, note.row) for note in notes] == [note.content for note in notes]
    assert len(new_ring.secrets(catalogue, circle(catalogue, team).space)) == 1
