"""The auditor reads votes and certificates in the order of SPEC.md 4.4, and only those that count."""

from dataclasses import replace

import pytest

from ledger.audit.authority import HeldAct, judge
from protocol.acts import Admit, Approve, Certify, Cutoff, Propose, Rekey, Remove, Revoke, Unit, encode_act
from protocol.card import consent_bytes
from protocol.charter import Agency
from protocol.codec import encode
from protocol.limits import ROOT_ENTRIES_MAX
from tests.support.audit_world import CHARTER, key


class Acts:
    """The acts of a network of the agencies a to e. Each act names the one before it, and has a smaller id."""

    def __init__(self, threshold):
        agencies = tuple(Agency(name, name, key(name).public) for name in "abcde")
        self.charter = replace(CHARTER, agencies=agencies, threshold=threshold)
        self.held = []

    def write(self, name, act, *, seq=None):
        entry_id, signer = bytes([255 - len(self.held)]) * 32, key(name).public
        if seq is None:
            seq = sum(held.key == signer for held in self.held)
        body = act if isinstance(act, bytes) else encode_act(act)
        self.held.append(HeldAct(signer, seq, entry_id, tuple(held.id for held in self.held[-1:]), body))
        return entry_id

    def judge(self):
        return judge(self.charter, self.held)


def admit(name, key_name=None):
    return Propose(Admit(Agency(name, name, key(key_name or name).public)))


def rekey(name):
    """Propose the root key "new `name`", and that nothing counts of the old key's log."""
    return Propose(Rekey(name, key(f"new {name}").public, 0, None))


def certify(name, rank, agency, *, has_consent=False):
    consent = key(name).sign(consent_bytes(agency)) if has_consent else None
    return Certify(key(name).public, rank, name, agency, "", (), consent)


def list_keys(*names):
    return {key(name).public for name in names}


def test_only_a_root_key_is_not_read_beyond_the_bound_on_its_log():
    acts = Acts(threshold=1)
    acts.write("a", certify("admin", "admin", "a"))
    last_vote = acts.write("a", admit("last"), seq=ROOT_ENTRIES_MAX - 1)
    acts.write("a", admit("too-late"), seq=ROOT_ENTRIES_MAX)
    acts.write("b", certify("too-late", "officer", "b"), seq=ROOT_ENTRIES_MAX)
    acts.write("admin", certify("officer", "officer", "a"), seq=ROOT_ENTRIES_MAX)
    judgement = acts.judge()
    assert (judgement.passed, judgement.heard) == ((last_vote,), list_keys(*"abcde", "last"))
    assert judgement.standing.keys() == list_keys(*"abcde", "last", "admin", "officer")


@pytest.mark.parametrize("first_voter", "abc")
def test_votes_are_read_after_those_that_they_follow_whatever_their_ids(first_voter):
    acts = Acts(threshold=1)
    voters = [first_voter, *[name for name in "abc" if name != first_voter] * 5]
    proposals = tuple(acts.write(name, admit(f"new{number}")) for number, name in enumerate(voters))
    assert acts.judge().passed == proposals


def test_approval_is_read_after_its_proposal_although_its_refs_do_not_name_it():
    acts = Acts(threshold=2)
    proposal = acts.write("a", admit("new"))
    acts.write("b", Approve(proposal))
    acts.held[-1] = acts.held[-1]._replace(refs=())
    assert acts.judge().passed == (proposal,)


def test_all_cutoffs_of_a_cycle_hold_together_with_those_that_then_pass():
    """Cutting c undoes that cut and frees the key that cuts d. Only with both cut is the new key for b free."""
    acts = Acts(threshold=1)
    acts.write("c", admit("ally"))
    acts.write("c", admit("x", "new d"))
    for name in "cd":
        acts.write(name, admit("y", "new b"))
    acts.write("ally", rekey("c"))
    last_passed = acts.write("a", rekey("d")), acts.write("a", rekey("b"))
    judgement = acts.judge()
    assert (judgement.passed, judgement.cutoffs.keys()) == (last_passed, list_keys(*"bcd"))


def test_removed_agencies_lose_their_earlier_votes_and_the_keys_that_they_certified():
    acts = Acts(threshold=2)
    proposal = acts.write("d", admit("new"))
    for name in "de":
        acts.write(name, certify(f"officer {name}", "officer", name))
    removals = []
    for name in "de":
        root_cutoff = Cutoff(key(name).public, 9, bytes(32))
        removals.append(acts.write("a", Propose(Remove(name, (root_cutoff,)))))
        acts.write("b", Approve(removals[-1]))
    acts.write("c", Approve(proposal))
    judgement = acts.judge()
    assert judgement.passed == tuple(removals)
    assert judgement.cutoffs.keys() == list_keys("d", "e", "officer d", "officer e")


@pytest.mark.parametrize(
    ("change", "is_voted_later", "supporter", "is_disowned"),
    [
        (rekey("a"), True, "d", True),
        (rekey("a"), False, "d", False),
        (rekey("a"), True, "a", False),
        (rekey("c"), True, "d", False),
        (Propose(Rekey("a", key("new a").public, 0, bytes(32))), True, "d", False),
    ],
    ids=["stolen", "cut proposed first", "cut without support", "cut of another key", "cut after the yes"],
)
def test_yes_is_disowned_only_by_a_later_supported_vote_to_cut_it_off(change, is_voted_later, supporter, is_disowned):
    acts = Acts(threshold=2)
    if not is_voted_later:
        cut = acts.write("b", change)
    removal = acts.write("b", Propose(Remove("d", ())))
    acts.write("a", Approve(removal))
    if is_voted_later:
        cut = acts.write("b", change)
    acts.write(supporter, Approve(cut))
    assert acts.judge().passed == ((cut,) if is_disowned else (removal,))


def test_each_claim_to_a_key_wins_over_all_that_the_rounds_read_later():
    claims = [
        ("a", certify("subject", "officer", "a", has_consent=True)),
        ("consenting admin", certify("subject", "officer", "b", has_consent=True)),
        ("c", certify("subject", "admin", "c")),
        ("admin", certify("subject", "officer", "d", has_consent=True)),
        ("e", certify("subject", "officer", "e")),
        ("admin", certify("subject", "officer", "d")),
    ]
    for first, (winner, _) in enumerate(claims):
        acts = Acts(threshold=2)
        acts.write("b", certify("consenting admin", "admin", "b", has_consent=True))
        acts.write("d", certify("admin", "admin", "d"))
        for name, certificate in claims[first:]:
            acts.write(name, certificate)
        assert acts.judge().standing[key("subject").public].certifier == key(winner).public, first


def test_root_keys_and_admins_name_units_and_officers_do_not():
    acts = Acts(threshold=2)
    acts.write("a", certify("admin", "admin", "a"))
    acts.write("a", certify("officer", "officer", "a"))
    for number, name in enumerate(("a", "admin", "officer")):
        acts.write(name, Unit(f"team-{number}", f"named by {name}", ()))
    titles = {code: unit.title for code, unit in acts.judge().units.items()}
    assert titles == {"team-0": "named by a", "team-1": "named by admin"}


def test_unknown_act_matters_only_from_a_root_key_or_an_admin_before_its_cutoff():
    acts, unknown_act = Acts(threshold=2), encode({"act": "of a newer version"})
    acts.write("a", certify("admin", "admin", "a"))
    acts.write("a", certify("officer", "officer", "a"))
    by_root, by_admin, *_ = (acts.write(name, unknown_act) for name in ("a", "admin", "admin", "officer", "stranger"))
    acts.write("a", Revoke(key("admin").public, 0, by_admin, ""))
    assert {act.id for act in acts.judge().unknown} == {by_root, by_admin}
