"""Which steps on an asset are needless."""

import pytest

from tests.support.writing_officers import KARIMOV, SAIDOV

pytestmark = pytest.mark.usefixtures("town")


@pytest.mark.medium
def test_move_to_the_present_holder_is_needless_unless_it_gives_a_reason_or_settles_a_conflict():
    asset = KARIMOV.add("asset", serial="RX-1", kind="scanner", holder_unit="mia-hq")
    earlier, rules = KARIMOV.load(asset), KARIMOV.rules("asset")

    def held_state(target, **fields):
        return rules.describe_held_state(KARIMOV.draft_step(target, "move", **fields))

    assert held_state(earlier, holder_unit="mia-hq") == f"{asset[:7]} is like that already, so it was not changed."
    assert held_state(earlier, holder_unit="mia-hq", reason="inventory") == ""
    assert held_state(earlier, holder_unit="scc-hq") == ""

    KARIMOV.fix(earlier, holder_unit="scc-hq")
    SAIDOV.fix(earlier, holder_unit="imt-4")
    disputed = KARIMOV.load(asset)
    assert held_state(disputed, holder_unit=disputed.values["holder_unit"]) == ""
