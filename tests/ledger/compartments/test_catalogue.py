"""The catalogue keeps all that the entries say about compartments, however they are divided into batches."""

import pytest

from ledger.compartments.catalogue import empty_catalogue
from ledger.compartments.key_repair import state
from protocol.compartment import Grantee
from protocol.sealed_keys import Keys, KnownPosition, encode_keys
from tests.support.compartment_staff import (
    ADMIN,
    GUEST,
    HOME,
    KARIMOV,
    MIA,
    OWNED,
    PERSONS,
    PERSONS_SPACE,
    SAIDOVA,
    SCC,
    UMAROV,
    name_of,
    share,
    use_keys,
    write_key,
)
from tests.vectors.fixtures.vector_cast import NETWORK


def list_ids(entries_by_key):
    return {key: sorted(entry.id for entry in entries) for key, entries in entries_by_key.items()}


@pytest.mark.parametrize("order", [1, -1], ids=["forwards", "backwards"])
@pytest.mark.parametrize("batch_size", [1, 100])
def test_no_entry_displaces_an_earlier_one(world, batch_size, order):
    offers = [write_key(world, KARIMOV, number) for number in (1, 2)]
    record, step = use_keys(world, KARIMOV, 1, 2)
    offers.append(write_key(world, KARIMOV, 3, carries=[1, 2]))
    grants = [share(world, KARIMOV, row, PERSONS, record=record.id) for row in (record, record, step)]
    world.sign(SAIDOVA, state(world.view(None), OWNED))
    for reader in (GUEST, Grantee(MIA)):
        world.change(SAIDOVA, OWNED, reader, add=True)

    everybody, rows = world.view(None).people, [*world.rows(None)][::order]
    catalogue = empty_catalogue(NETWORK, everybody)
    for start in range(0, len(rows), batch_size):
        catalogue = catalogue.with_rows(rows[start : start + batch_size])

    assert catalogue.definitions == {PERSONS_SPACE: PERSONS, OWNED.space(NETWORK): OWNED}
    assert catalogue.stated == catalogue.definitions.keys()
    assert catalogue.used == {PERSONS_SPACE: {name_of(1), name_of(2), name_of(3)}}
    assert catalogue.last == {MIA: 3, SCC: 1, SAIDOVA: 2}
    assert list_ids(catalogue.epochs) == list_ids({PERSONS_SPACE: offers})
    assert list_ids(catalogue.changes) == list_ids({OWNED.space(NETWORK): world.logs[SAIDOVA][1:]})
    assert list_ids(catalogue.grants) == list_ids({record.id: grants})
    assert list_ids(catalogue.handed) == list_ids({record.id: grants[:2], step.id: grants[2:]})


def test_void_grant_puts_no_key_in_use_but_can_still_be_opened(world):
    record = world.seal(KARIMOV, HOME).row
    catalogue = world.view(None)
    grant = share(world, KARIMOV, record)
    catalogue = catalogue.with_rows([grant._replace(disputed=True)])
    assert not catalogue.used.get(grant.space)
    assert list_ids(catalogue.handed) == {record.id: [grant.id]}


def test_places_that_makers_of_keys_name_are_unknown_until_each_is_reported_as_stored(world):
    last_act, of_epoch, of_circle = KnownPosition(MIA, 3), KnownPosition(UMAROV, 5), KnownPosition(ADMIN, 7)
    write_key(world, KARIMOV, 1, made=tuple(sorted([last_act, of_epoch])))
    write_key(world, KARIMOV, 2, made=None)
    circle_key = Keys(bytes(32), {KARIMOV: bytes(80)}, made=(of_circle,))
    world.write(KARIMOV, "keys", encode_keys(circle_key), bytes(32))
    catalogue = world.view(None)
    assert catalogue.unknown_places() == {of_epoch, of_circle}
    catalogue = catalogue.with_places([of_epoch])
    assert catalogue.unknown_places() == {of_circle}
    assert catalogue.with_places([of_circle]).unknown_places() == set()
