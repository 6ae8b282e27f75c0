"""Whose order to erase a text the auditor accepts."""

import pytest

from ledger.audit.authority import judge
from ledger.audit.readership import Readership
from ledger.audit.text_owners import TextOwners
from protocol.acts import Admit, Certify, Remove
from protocol.charter import Agency
from tests.support.random_acts import Script, consent, founded, key


def test_later_agency_with_the_same_code_gains_no_texts_when_its_removal_names_their_author():
    script = Script(founded(3, 2))
    certificate = script.certify("a", "officer", "officer", "a")
    script.approve("c", script.propose("b", Remove("a", (script.cut("a", certificate),))))
    script.approve("b", script.propose("c", Admit(Agency("a", "Namesake", key("namesake")))))
    script.approve("c", script.propose("b", Remove("a", (script.cut("officer", None),))))
    judgement = judge(script.charter, script.acts)
    assert len(judgement.passed) == 3
    owners = TextOwners(Readership(script.charter, judgement, script.acts, ()))
    assert [root for root in ("a", "namesake") if owners.is_owner(key(root), key("officer"))] == ["a"]


def list_owners(script, author, roots=("a", "b", "c")):
    owners = TextOwners(Readership(script.charter, judge(script.charter, script.acts), script.acts, ()))
    return [root for root in roots if owners.is_owner(key(root), key(author))]


def certify_with_consent(script, signer, agency, rank="officer", subject="author"):
    """Write a certificate with the consent of the key "author", whoever its subject is."""
    script.say(signer, Certify(key(subject), rank, subject, agency, "", (), consent("author", agency)))


@pytest.fixture
def script():
    """b has certified the author without consent. Whatever a's first root key and the keys below sign is void."""
    script = Script(founded(3, 2))
    script.certify("b", "author", "officer", "b")
    script.approve("c", script.propose("b", script.rekey("a", "a's new root", None)))
    script.certify("a", "a's admin", "admin", "a")
    script.certify("a", "a's officer", "officer", "a")
    script.certify("a", "a's admin for c", "admin", "c")
    script.certify("a's admin", "admin's admin", "admin", "a")
    script.certify("c", "c's admin", "admin", "c")
    script.revoke("c", "c's admin", None)
    return script


@pytest.mark.parametrize(
    ("certificates", "owners"),
    [
        ([], ["b"]),
        ([("a", "a")], ["a"]),
        ([("a", "a", "admin")], ["a"]),
        ([("a's admin", "a")], ["a"]),
        ([("a", "a"), ("c's admin", "c")], ["a", "c"]),
        ([("a", "a"), ("b", "b")], ["b"]),
        ([("a", "c")], ["b"]),
        ([("a", "a", "officer", "somebody else")], ["b"]),
        ([("a's admin", "a", "admin")], ["b"]),
        ([("a's officer", "a")], ["b"]),
        ([("a's admin for c", "a")], ["b"]),
        ([("admin's admin", "a")], ["b"]),
    ],
    ids=str,
)
def test_void_certificate_with_consent_makes_an_owner_only_if_its_signer_could_give_it(script, certificates, owners):
    for certificate in certificates:
        certify_with_consent(script, *certificate)
    assert list_owners(script, "author") == owners


def test_agency_gains_no_texts_by_certifying_a_key_without_its_consent_or_a_root_key(script):
    script.certify("a", "author", "officer", "a")
    script.say("a", Certify(key("b"), "officer", "b", "a", "", (), consent("b", "a")))
    assert list_owners(script, "author") == list_owners(script, "b") == ["b"]


def test_later_agency_with_the_same_code_owns_only_the_keys_that_the_earlier_ones_removal_does_not_name():
    script = Script(founded(3, 2))
    script.approve("c", script.propose("b", Remove("a", (script.cut("veteran", None),))))
    script.approve("b", script.propose("c", Admit(Agency("a", "Namesake", key("namesake")))))
    for name in ("veteran", "recruit"):
        script.certify("namesake", name, "officer", "a")
    assert list_owners(script, "veteran", ("a", "namesake")) == ["a"]
    assert list_owners(script, "recruit", ("a", "namesake")) == ["namesake"]
