"""Which handling marks limit who may have a record (SPEC.md 13)."""

import pytest

from ledger.records.sharing_limits import has_own_agency_code, limits_sharing, sealed_level


@pytest.mark.parametrize(
    ("mark", "level", "has_code", "is_limited"),
    [
        ("RED", "RED", False, True),
        ("AMBER+STRICT H0", "AMBER+STRICT", False, True),
        ("AMBER+STRICT RED H1", "RED", True, True),
        ("AMBER H1", "", True, True),
        ("H2", "", True, True),
        ("AMBER H0 H3", "", False, False),
        ("", "", False, False),
    ],
)
def test_two_levels_need_a_seal_and_two_codes_leave_sharing_to_the_own_agency(mark, level, has_code, is_limited):
    assert (sealed_level(mark), has_own_agency_code(mark), limits_sharing(mark)) == (level, has_code, is_limited)
