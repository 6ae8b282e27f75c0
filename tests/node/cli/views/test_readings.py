"""The list of who has read marked records."""

import pytest

from node.cli.views.readings import _name_read


@pytest.mark.parametrize(("keys", "text"), [({}, "abc1234"), ({"held_up_to_ms": 1}, "abc1234 and other records")])
def test_reading_says_whether_it_has_shown_more_than_it_names(keys, text):
    assert _name_read({"records": [{"short": "abc1234"}], **keys}) == text
