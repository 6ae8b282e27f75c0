"""A case continues another only by a takeover that names it."""

from unittest.mock import patch

from ledger.records.case_words import CONTINUES
from ledger.search.case_state import _find_successors, _list_next_cases
from tests.support.changing_ledger import ChangingLedger
from tests.support.writing_officers import KARIMOV, TOSHEVA
from tests.support.writing_officers import town as town


def test_case_that_only_claims_to_continue_another_is_an_alarm(town):
    earlier = KARIMOV.add("case", title="Burgut")
    later = TOSHEVA.add("case", title="Burgut", links=[{"to": earlier, "relation": CONTINUES}])
    assert "No takeover of that case names this one." in " ".join(town.page(later).split())


def test_retracted_cases_that_continue_each_other_in_a_circle_have_no_successor():
    next_cases = {b"b": [(b"c", "retracted")], b"c": [(b"b", "retracted")]}
    with patch("ledger.search.case_state._list_next_cases", lambda _ledger, _index, case: next_cases.pop(case)):
        assert _find_successors(None, None, b"a", b"b") == []


def test_erased_case_is_continued_only_by_a_case_whose_own_agency_says_so():
    world = ChangingLedger()
    erased = world.add(world.mia, "case", title="Burgut")
    link = {"to": erased.hex(), "relation": CONTINUES}
    continuing, other = (
        world.add(world.scc, "case", title="Anor", links=[link]),
        world.add(world.scc, "case", title="Ot"),
    )
    world.step(world.mia, other, "link", **link)
    world.erase(erased)
    assert _list_next_cases(world.ledger, world.index, erased) == [(continuing, "")]
