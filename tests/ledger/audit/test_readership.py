"""Whom the auditor takes for a reader, and whose changes of the readers it accepts."""

import pytest

from ledger.audit.authority import HeldAct, judge
from ledger.audit.readership import Changed, Readership, readers_ever, readers_now
from protocol.acts import Certify, encode_act
from protocol.compartment import Addition, Grantee, Removal, definition
from tests.support.audit_world import CHARTER, key
from tests.support.random_acts import Script, founded
from tests.support.random_acts import key as script_key

MIA, IIB = Grantee(key("mia").public), Grantee(key("iib").public)


@pytest.fixture(scope="module")
def people():
    """An officer and a node of mia, which have the same name."""
    certificates = [Certify(key(rank).public, rank, "Karimov", "mia", "", ()) for rank in ("officer", "node")]
    acts = [HeldAct(MIA.agency, seq, bytes([seq]) * 32, (), encode_act(act)) for seq, act in enumerate(certificates)]
    return Readership(CHARTER, judge(CHARTER, acts), acts, ())


def test_node_is_not_the_person_of_its_name(people):
    assert people.now(Grantee(MIA.agency, name="Karimov")) == {key("officer").public}


@pytest.mark.parametrize(("author", "readers"), [("officer", {MIA, IIB}), ("node", {MIA}), ("stranger", {MIA})])
def test_only_the_owners_people_add_readers(people, author, readers):
    addition = Changed(bytes(32), key(author).public, Addition(bytes(32), (IIB,), ()))
    assert set(readers_now(people, definition([MIA], owner=MIA.agency, nonce=bytes(16)), [addition])) == readers


def test_forked_key_is_no_present_reader(people):
    forked = Readership(CHARTER, people.judgement, [], {key("officer").public})
    assert people.now(MIA) - forked.now(MIA) == {key("officer").public}


def test_agencys_root_key_can_take_it_off_anothers_list_and_it_stays_a_former_reader(people):
    readers = definition([MIA], owner=MIA.agency, nonce=bytes(16))
    addition = Changed(b"a" * 32, key("officer").public, Addition(bytes(32), (IIB,), ()))
    changes = [addition, Changed(b"r" * 32, IIB.agency, Removal(bytes(32), (IIB,)))]
    assert set(readers_now(people, readers, changes)) == {MIA}
    assert readers_ever(readers, changes) == {MIA, IIB}


CERTIFICATES = [  # signer, subject, rank, name, agency, unit
    ("a", "admin", "admin", "Rahimova", "a", ""),
    ("a", "officer", "officer", "Karimov", "a", "joint"),
    ("a", "moved", "officer", "Umarov", "a", "joint"),
    ("a", "moved", "officer", "Umarov", "a", "a-1"),
    ("a", "revoked", "officer", "Karimov", "a", "joint"),
    ("a", "headquarters' node", "node", "gate", "a", "a"),
    ("a", "unit's node", "node", "gate", "a", "a-1"),
    ("a", "named node", "node", "a-2", "a", ""),
    ("a", "joint node", "node", "a-3", "a", "joint"),
    ("a", "similar node", "node", "Karimov", "a", "ab"),
    ("a", "certified for b", "officer", "Karimov", "b", "joint"),
    ("b", "b's admin", "admin", "Saidova", "b", ""),
    ("b", "b's officer", "officer", "Karimov", "b", "joint"),
    ("c", "c's officer", "officer", "Nazarov", "c", ""),
    ("stranger", "stranger's friend", "officer", "Karimov", "a", "joint"),
]


@pytest.fixture(scope="module")
def staff():
    script = Script(founded(3, 2))
    for signer, subject, *fields in CERTIFICATES:
        script.say(signer, Certify(script_key(subject), *fields, ()))
    script.revoke("a", "revoked", None)
    return Readership(script.charter, judge(script.charter, script.acts), script.acts, ())


@pytest.mark.parametrize(
    ("unit", "name", "present", "former"),
    [
        ("", "", ["admin", "officer", "moved", "headquarters' node", "unit's node", "named node"], ["revoked"]),
        ("joint", "", ["officer", "joint node"], ["moved", "revoked"]),
        ("", "Karimov", ["officer"], ["revoked"]),
        ("", "Rahimova", ["admin"], []),
    ],
)
def test_reader_stands_for_the_keys_that_its_own_agency_certified_for_it(staff, unit, name, present, former):
    reader = Grantee(script_key("a"), unit, name)
    assert staff.now(reader) == set(map(script_key, present))
    assert staff.ever(reader) == set(map(script_key, present + former))


@pytest.mark.parametrize(
    ("name", "own_side"),
    [("Karimov", {"a", "admin", "officer", "revoked"}), ("", {"a", "admin"})],
    ids=["person", "circle"],
)
def test_reader_is_removed_only_by_the_owners_people_their_own_admins_or_in_person(staff, name, own_side):
    owner, reader = Grantee(script_key("c")), Grantee(script_key("a"), name=name)
    compartment = definition([owner, reader], owner=owner.agency)

    def list_readers_after_removal(author):
        removal = Changed(bytes(32), script_key(author), Removal(bytes(32), (reader,)))
        return readers_now(staff, compartment, [removal])

    authors = {party for signer, subject, *_fields in CERTIFICATES for party in (signer, subject)}
    removers = own_side | {"c", "c's officer"}
    assert {author: list_readers_after_removal(author) for author in authors} == {
        author: [owner] if author in removers else sorted([owner, reader]) for author in authors
    }


@pytest.mark.parametrize(("saw", "readers"), [([], {MIA}), ([b"1"], {MIA}), ([b"1", b"2"], {MIA, IIB})])
def test_reader_returns_only_by_an_addition_that_saw_all_their_removals(people, saw, readers):
    changes = [Changed(entry_id, MIA.agency, Removal(bytes(32), (IIB,))) for entry_id in (b"1", b"2")]
    changes.append(Changed(b"3", MIA.agency, Addition(bytes(32), (IIB,), tuple(saw))))
    assert set(readers_now(people, definition([MIA, IIB], owner=MIA.agency), changes)) == readers
