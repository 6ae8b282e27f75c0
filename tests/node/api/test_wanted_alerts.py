"""Which alerts are on the wanted list."""

import pytest

from node.api.wanted_alerts import is_on_wanted_list
from tests.support.alert_chains import add_alert
from tests.support.writing_officers import town as town


@pytest.mark.parametrize(
    ("row", "is_wanted"),
    [({}, True), ({"masked": True}, False), ({"status": "void"}, False), ({"fields": {"status": "test"}}, False)],
)
def test_only_a_readable_alert_that_is_no_test_wants_anything(town, row, is_wanted):
    alert = town.json(f"show {add_alert(targets=['01A700AA'])}")
    assert is_on_wanted_list(alert | row) == is_wanted
