"""A proof of chosen steps has whatever takes one of them back."""

import pytest

from ledger.proof.selection import _find_needed_withdrawals
from ledger.records.document import Operation


@pytest.mark.parametrize("answer", ["recall", "reject", "reclaim"])
def test_chosen_handover_brings_the_step_that_called_it_off(answer):
    give = Operation(b"g" * 32, b"giver", "mia", 1, "give", {"to": "scc-hq"})
    called_off = Operation(b"a" * 32, b"other", "scc", 2, answer, {"give": give.id.hex()})
    assert _find_needed_withdrawals([give, called_off], {give.id}) == {called_off.id}
