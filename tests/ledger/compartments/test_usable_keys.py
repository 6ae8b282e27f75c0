"""Which keys are good to write under, and to whom a key is sealed (SPEC.md 13.5)."""

import pytest

from ledger.compartments.catalogue import empty_catalogue
from ledger.compartments.scope import compartment
from ledger.compartments.usable_keys import find_good_keys, known_by, recipients
from protocol.compartment import Grantee, definition
from protocol.sealed_keys import FORKED, Keys, KnownPosition
from tests.support.compartment_staff import (
    ADMIN,
    KARIMOV,
    MIA,
    PERSONS,
    PERSONS_SPACE,
    SAIDOVA,
    SCC,
    SCC_NODE,
    TEAM_NODE,
    UMAROV,
    name_of,
    write_key,
)
from tests.vectors.fixtures.vector_cast import NETWORK


def good_keys_of(catalogue):
    return find_good_keys(catalogue, compartment(catalogue, PERSONS))


@pytest.mark.parametrize("order", [1, -1], ids=["forwards", "backwards"])
def test_latest_key_of_each_reader_is_good_whatever_an_outsider_writes(world, order):
    for author, number in ((KARIMOV, 1), (KARIMOV, 2), (UMAROV, 3), (ADMIN, 4)):
        write_key(world, author, number)
    write_key(world, ADMIN, 3, to=[ADMIN], made=None)
    catalogue = empty_catalogue(NETWORK, world.view(None).people).with_rows([*world.rows(None)][::order])
    assert good_keys_of(catalogue) == {name_of(2), name_of(3)}


def test_key_that_was_sealed_to_a_foreign_circle_is_no_longer_good(world):
    write_key(world, KARIMOV, 1)
    leak = Keys(name_of(1), circles={bytes(32): bytes(80)})
    assert good_keys_of(world.view(None).with_keys(UMAROV, PERSONS_SPACE, [leak])) == set()


def test_key_goes_to_each_person_and_to_each_circles_key_or_else_to_all_its_members(world):
    readers = definition([Grantee(MIA, "imt-4"), Grantee(SCC), Grantee(MIA, name="Aliyev")])
    catalogue = world.view(None)
    everybody = {TEAM_NODE, KARIMOV, UMAROV, SCC_NODE, SAIDOVA, ADMIN}
    assert recipients(catalogue, compartment(catalogue, readers)) == (everybody, set())
    for writer in (KARIMOV, SAIDOVA):
        world.seal(writer, readers)
    catalogue = world.view(None)
    circle_keys = {offer.keys.key for offers in catalogue.circles.values() for offer in offers}
    assert len(circle_keys) == 2
    assert recipients(catalogue, compartment(catalogue, readers)) == ({ADMIN}, circle_keys)


def test_maker_names_the_last_departure_of_each_log_its_fork_and_the_certificate_of_its_key(world):
    departures = [KnownPosition(ADMIN, seq) for seq in (1, 2, FORKED)]
    assert known_by(world.view(None), departures) == tuple(sorted([*departures[1:], KnownPosition(MIA, 3)]))
