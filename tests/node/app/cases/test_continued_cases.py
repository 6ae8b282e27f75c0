"""A case continues another only by a takeover that names it."""

from ledger.records.case_words import CONTINUES
from tests.support.writing_officers import KARIMOV, TOSHEVA
from tests.support.writing_officers import town as town


def test_case_that_only_claims_to_continue_another_is_an_alarm(town):
    earlier = KARIMOV.add("case", title="Burgut")
    later = TOSHEVA.add("case", title="Burgut", links=[{"to": earlier, "relation": CONTINUES}])
    assert "No takeover of that case names this one." in " ".join(town.page(later).split())
