"""Every node finds the same acts behind a departure, so that all agree on which keys are good (SPEC.md 13.5)."""

import pytest

from ledger.compartments.people import members, people
from protocol.acts import Approve, Propose, Rekey
from protocol.sealed_keys import FORKED, KnownPosition
from tests.support.compartment_staff import ADMIN, KARIMOV, MIA, NCDC, SCC, STRANGER, UMAROV, hire, people_with_forks
from tests.vectors.fixtures.vector_cast import ROOTS


def replace_root_of_mia(world):
    """Let the council end the root key of mia after its last entry. Return the proposal and the places of the votes."""
    size = len(world.logs[MIA])
    votes = {KnownPosition(voter, len(world.logs[voter])) for voter in (SCC, NCDC)}
    proposal = world.act(SCC, Propose(Rekey("mia", STRANGER, size - 1, world.last(MIA, size))))
    world.act(NCDC, Approve(proposal))
    return proposal, votes


@pytest.mark.parametrize("order", [1, -1], ids=["forwards", "backwards"])
def test_repeated_yes_and_a_proposal_that_has_not_passed_do_not_outdate_keys(world, order):
    proposal, votes = replace_root_of_mia(world)
    world.act(NCDC, Approve(proposal))
    world.act(NCDC, Propose(Rekey("scc", ROOTS["scc"].public[::-1], 0, None)))
    everybody = world.view(None).people
    assert people(everybody.authority, everybody.acts[::order]).leaving.why(MIA) == votes


def test_void_yes_is_a_departure_below_a_fork_but_not_on_an_endorsed_branch(world):
    proposal, votes = replace_root_of_mia(world)
    void_vote = KnownPosition(MIA, len(world.logs[MIA]))
    world.act(MIA, Approve(proposal))
    assert people_with_forks(world, {MIA: void_vote.seq + 1}).leaving.why(MIA) == {*votes, void_vote}
    assert people_with_forks(world, {MIA: 0}, endorsed=[MIA]).leaving.why(MIA) == votes


def test_certificate_on_an_endorsed_branch_is_part_of_a_readers_history(world):
    officer = hire(world, "mia", "officer", "Tosheva", by=ADMIN)
    certified = people_with_forks(world, {ADMIN: 0}, endorsed=[ADMIN]).leaving.certified()
    assert [act.subject for signer, act in certified if signer == ADMIN] == [officer]


def test_revoked_key_left_by_its_revocation_and_a_forked_one_by_its_fork_and_its_certificate(world):
    world.revoke("mia", UMAROV, 0)
    leaving = people_with_forks(world, {KARIMOV: 0, UMAROV: 0}).leaving
    assert leaving.why(UMAROV) == {KnownPosition(MIA, 4)}
    assert leaving.why(KARIMOV) == {KnownPosition(KARIMOV, FORKED), KnownPosition(MIA, 1)}


def test_grounds_of_a_key_are_the_certificates_of_its_chain_as_far_as_the_acts_are_given(world):
    officer = hire(world, "mia", "officer", "Tosheva", by=ADMIN)
    everybody = world.view(None).people
    assert everybody.leaving.grounds(officer) == {KnownPosition(ADMIN, 0), KnownPosition(MIA, 3)}
    assert members(everybody.authority).leaving.grounds(officer) == set()
