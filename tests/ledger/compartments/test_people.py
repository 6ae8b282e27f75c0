"""Who is in which circle (SPEC.md 13.1), and of which departures the maker of a key must know (SPEC.md 13.5)."""

import pytest

from ledger.compartments.people import people
from protocol.acts import Approve, Certify, Propose, Rekey
from protocol.card import consent_bytes
from protocol.compartment import Grantee
from protocol.sealed_keys import FORKED, KnownPosition
from tests.support.compartment_staff import (
    ADMIN,
    GUEST,
    KARIMOV,
    MIA,
    NCDC,
    SCC,
    STRANGER,
    TEAM_NODE,
    UMAROV,
    hire,
    people_with_forks,
)
from tests.support.compartment_world import person

TEAM = Grantee(MIA, "imt-4")


@pytest.mark.parametrize(
    ("name", "unit", "circles"),
    [
        ("mia", "", [Grantee(MIA)]),
        ("mia-hq", "", [Grantee(MIA)]),
        ("server", "mia", [Grantee(MIA, "mia"), Grantee(MIA)]),
        ("server", "mia-hq", [Grantee(MIA, "mia-hq"), Grantee(MIA)]),
        ("mia-hq", "imt-4", [TEAM]),
        ("miami", "", []),
    ],
)
def test_node_reads_for_its_whole_agency_only_if_its_workplace_is_named_for_it(world, name, unit, circles):
    node = hire(world, "mia", "node", name, unit)
    assert world.view(None).people.grantees(node) == circles


def test_revoked_officer_is_in_no_circle_but_stays_among_those_who_ever_were(world):
    assert world.view(None).people.circles(KARIMOV) == [TEAM, Grantee(MIA)]
    world.revoke("mia", KARIMOV, 0)
    everybody = world.view(None).people
    assert everybody.circles(KARIMOV) == []
    assert everybody.grantees(KARIMOV) == [TEAM, Grantee(MIA), GUEST]
    assert everybody.of(TEAM) == {TEAM_NODE, UMAROV}
    assert everybody.ever[TEAM] == {TEAM_NODE, KARIMOV, UMAROV}


def test_log_is_known_up_to_its_last_act_in_whatever_order_the_acts_come(world):
    everybody = world.view(None).people
    assert people(everybody.authority, reversed(everybody.acts)).last == {MIA: 3, SCC: 1}


def test_maker_of_a_key_must_know_of_each_admin_who_was_revoked_or_became_an_officer(world):
    second_admin = hire(world, "mia", "admin", "Tosheva")
    world.revoke("mia", second_admin, 0)
    consent = person("Aliyev").sign(consent_bytes("mia"))  # without it, the certificate as an admin would win
    world.act(MIA, Certify(ADMIN, "officer", "Aliyev", "mia", "", (), consent))
    everybody = world.view(None).people
    assert everybody.left_of(TEAM) == {KnownPosition(MIA, 5), KnownPosition(MIA, 6)}
    assert everybody.left_of(Grantee(SCC)) == set()


def test_maker_of_a_key_must_know_what_became_of_each_root_key_of_the_agency(world):
    proposal = world.act(SCC, Propose(Rekey("mia", STRANGER, 3, world.last(MIA, 4))))
    world.act(NCDC, Approve(proposal))
    votes = {KnownPosition(SCC, 2), KnownPosition(NCDC, 0)}
    assert people_with_forks(world, {STRANGER: 0}).left_of(TEAM) == {*votes, KnownPosition(STRANGER, FORKED)}


def test_maker_of_a_key_must_know_of_each_member_who_was_revoked_or_moved_away(world):
    world.revoke("mia", KARIMOV, 0)
    world.certify("mia", UMAROV, "officer", "Umarov", "imt-5")
    everybody = world.view(None).people
    assert everybody.left_of(TEAM) == {KnownPosition(MIA, 4), KnownPosition(MIA, 5)}
    assert everybody.left_of(Grantee(MIA)) == {KnownPosition(MIA, 4)}
