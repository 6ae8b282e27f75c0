"""Whose order to erase a text the auditor accepts."""

from ledger.audit.authority import judge
from ledger.audit.readership import Readership
from ledger.audit.text_owners import TextOwners
from protocol.acts import Admit, Remove
from protocol.charter import Agency
from tests.support.random_acts import Script, founded, key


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
