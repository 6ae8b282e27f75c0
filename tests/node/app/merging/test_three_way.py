"""A source's change is made in a record without undoing what officers did to it."""

import pytest

from node.app.merging.three_way import ThreeWayMerge
from protocol.codec import Value


def item(substance: str, amount: str, unit: str = "g", **parts: str) -> Value:
    return {"substance": substance, "amount": amount, "unit": unit, **parts}


HEROIN, LESS, OPIUM = item("heroin", "250"), item("heroin", "248"), item("opium", "2", "kg")


@pytest.mark.parametrize(
    ("old", "new", "current", "merged", "has_clash"),
    [
        ([HEROIN], [LESS], [OPIUM, HEROIN], [OPIUM, LESS], False),
        ([HEROIN], [LESS], [item("heroin", "250", form="powder")], [item("heroin", "248", form="powder")], False),
        ([HEROIN], [LESS], [item("heroin", "250", "kg")], [item("heroin", "250", "kg")], True),
        ([HEROIN, OPIUM], [LESS, OPIUM], [OPIUM], [OPIUM], True),
        ([HEROIN], [HEROIN, HEROIN], [HEROIN, OPIUM], [HEROIN, OPIUM, HEROIN], False),
        ([HEROIN], [LESS, OPIUM], [HEROIN, OPIUM], [LESS, OPIUM], False),
        ([HEROIN], [LESS, item("opium", "2100")], [HEROIN, OPIUM], [LESS, OPIUM], True),
        (["A"], None, ["A", "B"], ["B"], False),
        (None, ["A"], ["B"], ["B", "A"], False),
        (["A"], ["A", "C"], None, ["C"], False),
        (["A"], ["B"], ["A", "B"], ["B"], False),
        ({"tlp": "GREEN"}, None, {"tlp": "GREEN", "code": "H1"}, {"code": "H1"}, False),
        ("MAN", "Volvo", "DAF", "DAF", True),
        ("MAN", "Volvo", None, None, True),
    ],
)
def test_change_leaves_the_officers_work(
    old: Value, new: Value, current: Value, merged: Value, has_clash: bool
) -> None:
    merge = ThreeWayMerge()
    assert (merge.apply("field", old, new, current), merge.has_clash) == (merged, has_clash)
