"""Whether a node that disagrees is of version 0.1: it reads consents out of void certificates, wherever those are."""

import pytest

from keys.signing import PublicKey
from ledger.entries.old_rules import counts_as_released, reads_as_released
from protocol.acts import Certify, encode_act
from protocol.card import consent_bytes
from protocol.reconcile import HeadIndex
from tests.support.ledgers import World


def world(*, consented: bool = False, void: bool = True) -> tuple[World, PublicKey]:
    """An officer of mia, whom an admin of scc certified, too, before that admin was revoked wholly.

    consented: the officer consented to mia as well. void: whether that certificate came here.
    """
    made = World()
    officer, root = made.key("officer"), made.key("mia")
    consent = officer.sign(consent_bytes("mia")) if consented else None
    admin = made.certify(made.key("scc"), "admin", "scc")
    if void:
        theirs = Certify(officer.public, "officer", "o", "scc", "", (), officer.sign(consent_bytes("scc")))
        made.write(admin, [("act", encode_act(theirs), ())])
    made.revoke(made.key("scc"), admin.public, None)
    made.act(root, Certify(officer.public, "officer", "o", "mia", "", (), consent))
    return made, officer.public


def without(made: World, key: PublicKey) -> bytes:
    """The beginning of the digest of a node that holds the same, and nothing of that log."""
    return HeadIndex(head for head in made.ledger.heads if head.key != key).fingerprint()[:8]


def test_its_digest_follows_from_the_void_certificate_that_is_here() -> None:
    here, officer = world()
    rightly, _ = world(void=False)
    rightly.record(rightly.key("officer"))
    here.ledger.authority = rightly.ledger.authority  # as if nobody had shown us that certificate
    here.ledger.heads.put(rightly.ledger.heads.get(officer))
    assert reads_as_released(here.ledger, without(here, officer), ())
    assert not reads_as_released(here.ledger, bytes(8), ())
    assert not counts_as_released(here.ledger, {officer: 1})


@pytest.mark.parametrize("consented", [False, True])
def test_void_certificate_that_is_not_here_explains_only_the_loss_of_who_did_not_consent(consented: bool) -> None:
    here, officer = world(consented=consented, void=False)
    here.record(here.key("officer"))
    assert reads_as_released(here.ledger, without(here, officer), [officer]) is not consented
    assert not reads_as_released(here.ledger, without(here, officer), [officer, here.key("mia").public])
    assert not reads_as_released(here.ledger, bytes(8), [officer])
    assert counts_as_released(here.ledger, {officer: 1})
