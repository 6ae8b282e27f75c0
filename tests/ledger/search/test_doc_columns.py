"""A record that another program has signed cannot distort the figures with an impossible amount."""

import pytest

from ledger.search.doc_columns import _measure_amount


@pytest.mark.parametrize(
    ("amount", "counted"),
    [("0", "0"), ("-1", "0"), ("1" + "0" * 30, "0"), ("0.123456789", "0.123456789"), ("0.1234567891", "0")],
)
def test_amount_is_counted_only_within_the_range_of_the_index(amount, counted):
    assert _measure_amount(amount, "tablet", None) == (counted, None, None)
