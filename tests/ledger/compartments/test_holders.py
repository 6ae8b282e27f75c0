"""The list of those who can decrypt an entry lacks nobody, and no outsider can put a name on it."""

from ledger.compartments.holders import Holders, envelope_of
from protocol.compartment import Grantee, definition
from tests.support.compartment_staff import (
    ADMIN,
    GUEST,
    HOME,
    KARIMOV,
    MIA,
    OWNED,
    PERSONS_SPACE,
    SAIDOVA,
    SCC_NODE,
    TEAM_NODE,
    UMAROV,
    name_of,
    share,
    use_keys,
    write_key,
)


def test_holders_come_from_all_entries_of_readers_and_from_an_outsiders_boxes_for_readers(world):
    write_key(world, KARIMOV, 1, to=[KARIMOV])
    write_key(world, KARIMOV, 1, to=[TEAM_NODE], made=None)
    write_key(world, UMAROV, 2, to=[UMAROV], carries=[1])
    write_key(world, ADMIN, 3, to=[SAIDOVA, SCC_NODE], carries=[1])
    write_key(world, ADMIN, 2, to=[SAIDOVA], made=None)
    use_keys(world, KARIMOV, 1)
    holders = Holders(world.view(None))
    assert [holders.of_epoch(PERSONS_SPACE, name_of(number)) for number in (1, 2, 3)] == [
        {KARIMOV, TEAM_NODE, UMAROV},
        {UMAROV},
        {SAIDOVA},
    ]


def test_former_reader_still_holds_an_entry_that_is_no_longer_meant_for_them(world):
    world.change(SAIDOVA, OWNED, GUEST, add=True)
    world.sync(SAIDOVA, KARIMOV)
    envelope = envelope_of(world.seal(KARIMOV, OWNED).row)
    world.change(SAIDOVA, OWNED, GUEST, add=False)
    holders = Holders(world.view(None))
    assert holders.of_entry(envelope) == {SAIDOVA, SCC_NODE, KARIMOV}
    assert holders.meant(envelope) == {SAIDOVA, SCC_NODE}


def test_step_that_a_new_reader_shared_is_held_by_its_audience_but_an_outsiders_grant_adds_nobody(world):
    record, step = (world.seal(KARIMOV, HOME).row for _ in range(2))
    share(world, KARIMOV, record)
    share(world, SAIDOVA, step, definition([Grantee(MIA, name="Umarov")]), record=record.id, key=bytes(32))
    share(world, ADMIN, step, definition([Grantee(MIA, name="Aliyev")]), record=record.id, key=bytes(32))
    holders = Holders(world.view(None))
    assert holders.of_entry(envelope_of(record)) == holders.meant(envelope_of(record)) == {KARIMOV, SAIDOVA}
    assert holders.of_entry(envelope_of(step)) == {KARIMOV, UMAROV}
