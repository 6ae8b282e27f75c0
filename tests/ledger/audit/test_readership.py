"""Whom the auditor takes for a reader, and whose changes of the readers it accepts."""

import pytest

from ledger.audit.authority import HeldAct, judge
from ledger.audit.readership import Changed, Readership, readers_ever, readers_now
from protocol.acts import Certify, encode_act
from protocol.compartment import Addition, Grantee, Removal, definition
from tests.support.audit_world import CHARTER, key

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
