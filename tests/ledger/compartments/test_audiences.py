"""With whom a sealed record is shared, and which of its keys they still lack (SPEC.md 13.8)."""

import pytest

from ledger.compartments.audiences import find_audiences
from protocol.compartment import Grantee, definition
from tests.support.compartment_staff import AUDIENCE, HOME, KARIMOV, MIA, SAIDOVA, SCC, UMAROV, hire, share
from tests.vectors.fixtures.vector_cast import NETWORK

FURTHER = definition([Grantee(MIA, name="Umarov")])
ANY_KEY = bytes(32)


def test_audience_is_owed_every_key_that_no_reader_has_given_it_in_a_grant_that_counts(world):
    record, given, given_to_others, given_by_outsider, given_in_vain = (world.seal(KARIMOV, HOME).row for _ in range(5))
    tell = share(world, KARIMOV, record)
    share(world, KARIMOV, given, record=record.id, tell=tell.id)
    share(world, KARIMOV, given_to_others, HOME, record=record.id)
    share(world, UMAROV, given_by_outsider, record=record.id, key=ANY_KEY)
    valid_count = len(world.logs[KARIMOV])
    share(world, KARIMOV, given_in_vain, record=record.id, tell=tell.id)
    world.revoke("mia", KARIMOV, valid_count)
    owed_ids = [given_to_others.id, given_by_outsider.id, given_in_vain.id]
    audiences = find_audiences(world.view(None), record.id, HOME)
    assert audiences.owed(tell.space, [record.id, given.id, *owed_ids]) == sorted(owed_ids)


def test_outsiders_tell_holds_once_a_reader_has_continued_it_for_the_same_audience(world):
    record = world.seal(KARIMOV, HOME).row
    tell = share(world, SAIDOVA, record, key=ANY_KEY)
    share(world, KARIMOV, record, FURTHER, tell=tell.id)
    assert find_audiences(world.view(None), record.id, HOME).tells == {}
    share(world, KARIMOV, record, tell=tell.id)
    audiences = find_audiences(world.view(None), record.id, HOME)
    assert {space: grant.id for space, grant in audiences.tells.items()} == {AUDIENCE.space(NETWORK): tell.id}
    assert audiences.people == {KARIMOV, SAIDOVA}


@pytest.mark.parametrize(
    ("only_by", "audiences", "people"),
    [
        (None, [AUDIENCE, FURTHER], {KARIMOV, SAIDOVA, UMAROV}),
        (MIA, [AUDIENCE], {KARIMOV, SAIDOVA}),
        (SCC, [], {KARIMOV}),
    ],
    ids=["anybody", "the first agency", "the second agency"],
)
def test_audience_shares_a_record_further_unless_only_another_agency_may(world, only_by, audiences, people):
    record = world.seal(KARIMOV, HOME).row
    share(world, KARIMOV, record)
    share(world, SAIDOVA, record, FURTHER)
    found = find_audiences(world.view(None), record.id, HOME, only_by)
    assert found.tells.keys() == {audience.space(NETWORK) for audience in audiences}
    assert found.people == people


def test_void_tell_shares_nothing(world):
    record = world.seal(KARIMOV, HOME).row
    valid_count = len(world.logs[KARIMOV])
    share(world, KARIMOV, record)
    world.revoke("mia", KARIMOV, valid_count)
    assert find_audiences(world.view(None), record.id, HOME).tells == {}


def test_officer_who_moved_away_cannot_share_a_record_while_another_officer_reads_it(world):
    home = definition([Grantee(MIA, "imt-4")])
    record = world.seal(KARIMOV, home).row
    hire(world, "mia", "officer", "Umarov", "imt-5")
    share(world, UMAROV, record, key=ANY_KEY)
    audiences = find_audiences(world.view(None), record.id, home)
    assert (audiences.tells, audiences.stand_ins, audiences.admits(UMAROV)) == ({}, set(), False)
