"""Strangers, ended keys, forked logs and misplaced entries get no say in a compartment."""

from dataclasses import replace

import pytest

from keys.errors import LocalError
from ledger.compartments.audiences import find_audiences
from ledger.compartments.encryption import Encryptor, NoWriterError, Unread, prepare_for_any_writer, read_sealed
from ledger.compartments.holders import Holders, envelope_of
from ledger.compartments.key_repair import awaits, list_suppliable_keys, repair_keys, state, to_sign
from ledger.compartments.lists import find_list_conflicts
from ledger.compartments.proof_keys import seal_of
from ledger.compartments.scope import belongs_to_owner, circle, compartment, may_remove_reader, readers_of
from ledger.compartments.shared_node import find_other_agency_users
from ledger.compartments.usable_keys import find_good_keys
from protocol.acts import Approve, Propose, Rekey
from protocol.compartment import Addition, Grantee, Removal, definition, encode_readers
from protocol.sealed_body import contents, context_of
from protocol.sealed_keys import Keys, KnownPosition
from tests.support.compartment_staff import (
    ADMIN,
    GUEST,
    HOME,
    KARIMOV,
    MIA,
    OWNED,
    PERSONS,
    SAIDOVA,
    SCC,
    SCC_NODE,
    STRANGER,
    TEAM_NODE,
    UMAROV,
    people_with_forks,
    share,
)
from tests.support.compartment_world import person
from tests.vectors.fixtures.vector_cast import NETWORK, ROOTS


def test_stranger_is_nobody(world):
    catalogue = world.view(None)
    assert catalogue.people.is_officer(STRANGER) is False
    assert catalogue.people.leaving.why(STRANGER) == frozenset()
    assert catalogue.knows(KnownPosition(STRANGER, 5)), "nothing of that log has to arrive"


def test_only_people_of_the_owner_change_its_readers(world):
    catalogue = world.view(None)
    authors = (SCC, SAIDOVA, SCC_NODE, ADMIN, STRANGER)
    assert [key for key in authors if belongs_to_owner(catalogue, OWNED, key)] == [SCC, SAIDOVA]


def test_reader_is_removed_by_itself_or_by_its_own_certifiers(world):
    catalogue = world.view(None)
    authors = (KARIMOV, ADMIN, MIA, UMAROV, TEAM_NODE, SCC, STRANGER)
    assert [key for key in authors if may_remove_reader(catalogue, key, GUEST)] == [KARIMOV, ADMIN, MIA]


def test_who_may_remove_a_reader_may_not_add_one(world):
    world.change(KARIMOV, OWNED, GUEST, add=True)
    assert readers_of(world.view(None), OWNED)[0] == [Grantee(SCC)]


def test_addition_that_one_removal_saw_is_no_conflict(world):
    space = OWNED.space(NETWORK)
    addition = world.write(SAIDOVA, "readers", encode_readers(Addition(space, (GUEST,), ())))
    world.write(SCC, "readers", encode_readers(Removal(space, (GUEST,))))
    assert [conflict.addition.id for conflict in find_list_conflicts(world.view(None), OWNED)] == [addition.id]
    world.write(KARIMOV, "readers", encode_readers(Removal(space, (GUEST,))), refs=(addition.id,))
    assert [*find_list_conflicts(world.view(None), OWNED)] == []


def test_only_a_joint_teams_node_has_users_of_other_agencies(world):
    own_node = person("mia-hq").public
    world.certify("mia", own_node, "node", "mia-hq", "mia-hq")
    world.certify("scc", person("Tosheva").public, "officer", "Tosheva", "mia-hq")
    everybody = world.view(None).people
    users = [find_other_agency_users(everybody, key) for key in (TEAM_NODE, own_node, KARIMOV, SCC_NODE, STRANGER)]
    assert users == [{SAIDOVA}, set(), set(), set(), set()]


def test_only_present_readers_may_add_steps(world):
    record = world.seal(KARIMOV, PERSONS).row.id
    world.revoke("mia", UMAROV, 0)
    audiences = find_audiences(world.view(None), record, PERSONS)
    assert [key for key in (KARIMOV, UMAROV, ADMIN) if audiences.admits(key)] == [KARIMOV]


def test_position_at_or_after_a_fork_need_not_arrive(world):
    catalogue = replace(world.view(None), people=people_with_forks(world, {ADMIN: 3}))
    assert [catalogue.knows(KnownPosition(ADMIN, seq)) for seq in (2, 3, 4)] == [False, True, True]


@pytest.mark.parametrize(
    ("signer", "agency", "forks", "is_revoked", "counts"),
    [
        (ADMIN, "mia", {ADMIN: 1}, False, True),
        (ADMIN, "scc", {}, False, False),
        (KARIMOV, "mia", {}, False, False),
        (ADMIN, "mia", {ADMIN: 0}, False, False),
        (ADMIN, "mia", {}, True, False),
    ],
    ids=["before a fork", "for another agency", "by an officer", "at a fork", "after a cutoff"],
)
def test_void_certificate_is_no_part_of_a_readers_history(world, signer, agency, forks, is_revoked, counts):
    world.certify(agency, STRANGER, "officer", "Tosheva", "", by=signer)
    if is_revoked:
        world.revoke("mia", signer, 0)
    subjects = [act.subject for _, act in people_with_forks(world, forks).leaving.certified()]
    assert (STRANGER in subjects) == counts


def test_admin_is_a_departure_only_once_revoked(world):
    assert world.view(None).people.left_of(Grantee(MIA, "imt-4")) == set()
    world.revoke("mia", ADMIN, 0)
    assert world.view(None).people.left_of(Grantee(MIA, "imt-4")) == {KnownPosition(MIA, len(world.logs[MIA]) - 1)}


def test_vote_after_a_fork_is_a_departure_only_on_an_endorsed_branch(world):
    vote = KnownPosition(MIA, len(world.logs[MIA]))
    proposal = world.act(MIA, Propose(Rekey("scc", STRANGER, 0, None)))
    for name in sorted(ROOTS.keys() - {"mia", "scc"}):
        world.act(ROOTS[name].public, Approve(proposal))
    assert vote not in people_with_forks(world, {MIA: 0}).leaving.why(SCC)
    assert vote in people_with_forks(world, {MIA: 0}, endorsed=[MIA]).leaving.why(SCC)


@pytest.mark.parametrize("fault", [{"body": None}, {"space": None}, {"disputed": True}])
def test_withheld_misplaced_or_void_entry_puts_no_key_in_use(world, fault):
    catalogue, row = world.view(None), world.seal(KARIMOV, PERSONS).row
    assert [*catalogue.with_rows([row]).used] == [row.space]
    assert catalogue.with_rows([row._replace(**fault)]).used == {}


@pytest.mark.parametrize(
    ("fault", "reason"),
    [({"body": None}, Unread.WITHHELD), ({"kind": "record"}, Unread.BROKEN), ({"space": None}, Unread.BROKEN)],
)
def test_unreadable_entry_says_why(world, fault, reason):
    row = world.seal(KARIMOV, PERSONS).row
    assert read_sealed(world.view(None), world.rings[KARIMOV], row._replace(**fault)) is reason


def test_key_is_not_disclosed_before_the_list_of_readers_arrives(world):
    row = world.seal(KARIMOV, PERSONS).row
    with pytest.raises(LocalError, match=r"list of readers .* has not arrived"):
        seal_of(replace(world.view(None), definitions={}), world.rings[KARIMOV], row)


def list_spaces_to_repair(world, key):
    return [missing.asked for missing in list_suppliable_keys(world.view(None), world.rings[key])]


def test_only_a_reader_repairs_a_compartment(world):
    world.seal(UMAROV, PERSONS)
    world.sync_all()
    world.seal(KARIMOV, PERSONS)
    assert list_spaces_to_repair(world, KARIMOV) == []
    world.revoke("mia", UMAROV, 0)  # with the entry that stated the definition
    assert list_spaces_to_repair(world, KARIMOV) == [PERSONS.space(NETWORK)]
    assert list_spaces_to_repair(world, ADMIN) == []


def test_wrong_box_of_a_key_in_use_is_noticed(world):
    space, name = PERSONS.space(NETWORK), world.offer(KARIMOV, PERSONS, wrong=[SAIDOVA])
    catalogue = world.view(None)
    secret = world.rings[KARIMOV].secrets(catalogue, space)[name]
    encryptor = Encryptor((), space, secret, context_of(NETWORK, KARIMOV, space), world.entropy)
    world.sign(KARIMOV, [*state(catalogue, PERSONS), encryptor.seal(contents("record", (), b""))])
    assert list_spaces_to_repair(world, UMAROV) == [space]


def list_boxes_for_people(world, key, readers):
    catalogue = world.view(None)
    repair = repair_keys(catalogue, world.rings[key], compartment(catalogue, readers), world.entropy)
    return {recipient for keys in repair.entries for recipient in keys.people}


def test_outsider_who_makes_a_key_gets_no_box(world):
    assert list_boxes_for_people(world, ADMIN, PERSONS) == {KARIMOV, UMAROV, SAIDOVA}


def test_newcomer_gets_a_box_only_while_it_has_the_key_of_none_of_its_circles(world):
    for grantee in (Grantee(MIA), Grantee(MIA, "imt-4")):
        world.seal(KARIMOV, definition([grantee]))
    both = definition([Grantee(MIA), Grantee(MIA, "imt-4")])
    world.certify("mia", newcomer := world.join(person("Tosheva"), "Tosheva"), "officer", "Tosheva", "imt-4")
    assert list_boxes_for_people(world, newcomer, both) == {newcomer}
    scope = circle(catalogue := world.view(None), Grantee(MIA))
    world.sign(
        KARIMOV, to_sign(scope.space, repair_keys(catalogue, world.rings[KARIMOV], scope, world.entropy).entries)
    )
    assert list_boxes_for_people(world, newcomer, both) == set()


def test_root_key_is_in_no_circle(world):
    assert world.view(None).people.of(Grantee(MIA)) == {KARIMOV, UMAROV, ADMIN}


def test_writing_for_persons_makes_no_key_for_their_circle(world):
    world.seal(KARIMOV, PERSONS)
    assert world.view(None).circles == {}


def test_key_is_awaited_only_if_it_exists_and_is_missing(world):
    def list_waiting():
        catalogue = world.view(None)
        return [key for key in (KARIMOV, ADMIN) if awaits(catalogue, world.rings[key], compartment(catalogue, PERSONS))]

    assert list_waiting() == []
    world.seal(KARIMOV, PERSONS)
    assert list_waiting() == [ADMIN]


def test_key_that_an_outsider_was_given_is_no_longer_good(world):
    world.seal(KARIMOV, PERSONS)
    scope = compartment(catalogue := world.view(None), PERSONS)
    (name,) = find_good_keys(catalogue, scope)
    assert find_good_keys(catalogue.with_keys(UMAROV, scope.space, [Keys(name, {ADMIN: bytes(80)})]), scope) == set()


ORPHANED = definition([GUEST], owner=STRANGER, nonce=bytes(16))


@pytest.mark.parametrize("writer", [KARIMOV, SAIDOVA], ids=["reader", "outsider"])
def test_nobody_writes_in_a_compartment_whose_owner_is_no_member(world, writer):
    with pytest.raises(NoWriterError, match="removed-owner"):
        prepare_for_any_writer(world.view(None), world.rings[writer], ORPHANED, world.entropy)


@pytest.mark.parametrize(
    ("author", "tell", "holds"),
    [(KARIMOV, None, True), (KARIMOV, bytes(32), False), (ADMIN, None, False), (SAIDOVA, None, False)],
    ids=["by a reader", "only a continuation", "by no officer", "by no reader"],
)
def test_only_a_tell_by_a_reading_officer_shares_a_record(world, author, tell, holds):
    home = definition([Grantee(MIA)])
    row = world.seal(KARIMOV, home).row
    share(world, author, row, key=bytes(32), tell=tell)
    assert find_audiences(world.view(None), row.id, home).admits(SAIDOVA) == holds


@pytest.mark.parametrize("audience", [None, ORPHANED], ids=["unknown", "without its owner"])
def test_tell_for_an_unusable_compartment_does_not_hold(world, audience):
    row = world.seal(KARIMOV, HOME).row
    space = share(world, KARIMOV, row).space
    catalogue = replace(world.view(None), definitions={space: audience} if audience else {})
    assert find_audiences(catalogue, row.id, HOME).tells == {}


def test_former_reader_stands_in_where_no_officer_is_left(world):
    record = world.seal(KARIMOV, HOME).row.id
    world.certify("mia", KARIMOV, "officer", "Karimov A.", "")
    assert find_audiences(world.view(None), record, HOME).stand_ins == {KARIMOV}
    assert find_audiences(world.view(None), record, HOME).admits(KARIMOV)


def test_certificate_makes_a_reader_only_if_it_matches_and_its_log_is_not_forked(world):
    catalogue = replace(world.view(None), people=people_with_forks(world, {UMAROV: 0}))
    audiences, certificate_of = find_audiences(catalogue, bytes(32), PERSONS), catalogue.people.authority.of
    assert [key for key in (KARIMOV, UMAROV, ADMIN) if audiences.is_for(certificate_of(key))] == [KARIMOV]


def test_grant_opens_an_entry_only_for_its_audience_and_with_the_right_key(world):
    note = world.seal(KARIMOV, HOME)
    share(world, KARIMOV, note.row, key=bytes(32))
    assert read_sealed(world.view(None), world.rings[SAIDOVA], note.row) is Unread.NO_KEY
    share(world, KARIMOV, note.row)
    assert read_sealed(world.view(None), world.rings[SAIDOVA], note.row) == note.content
    assert read_sealed(world.view(None), world.rings[UMAROV], note.row) is Unread.NO_KEY


def test_holders_of_an_entry_include_those_with_whom_it_was_shared_further(world):
    row = world.seal(KARIMOV, HOME).row
    share(world, KARIMOV, row)
    share(world, SAIDOVA, row, definition([Grantee(MIA, name="Umarov")]))
    assert Holders(world.view(None)).of_entry(envelope_of(row)) == {KARIMOV, SAIDOVA, UMAROV}
