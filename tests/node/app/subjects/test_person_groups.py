import pytest

from node.app.subjects.identity import Likeness
from node.app.subjects.person_groups import GroupMember

PLAIN = {"marked": None}


@pytest.mark.parametrize("between", [{"marked": None, "sealed": True}, {"marked": "AMBER"}], ids=["sealed", "marked"])
def test_tie_between_two_plain_persons_is_protected_by_the_record_between_them(between):
    """Otherwise a chart or a case would show outsiders that the two are one person, which only that record says."""
    assert GroupMember((PLAIN, between, PLAIN), Likeness.NAME_ONLY, is_secret=False).is_protected
    assert not GroupMember((PLAIN, PLAIN, PLAIN), Likeness.NAME_ONLY, is_secret=False).is_protected
