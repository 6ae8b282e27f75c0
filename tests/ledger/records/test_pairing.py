"""Which element of the old list each element of a corrected list is (SPEC.md 10.1.1, "Pairing")."""

import pytest

from ledger.records.pairing import identify, substance_and_amount
from protocol.codec import encode
from tests.support.merge_histories import item

NEW = None


def find_old_positions(old, written):
    """Return the position in `old` of each written element, or NEW. A tuple is an element in conflict."""
    versions = [element if isinstance(element, tuple) else (element,) for element in old]
    found = {(b"old", index): {*map(encode, values)} for index, values in enumerate(versions)}
    decoded = {encode(value): value for values in (*versions, written) for value in values}
    ids = identify(found, [*map(encode, written)], decoded)
    assert len(set(ids)) == len(ids)
    return [element_id[1] if element_id in found else NEW for element_id in ids]


@pytest.mark.parametrize(
    ("old", "written", "positions"),
    [
        pytest.param("aba", "ab", [0, 1], id="equal at the start"),
        pytest.param("aba", "ba", [1, 2], id="equal at the end"),
        pytest.param("baac", "acba", [1, 3, 0, 2], id="equal ones in their order"),
        pytest.param("abcd", "axcy", [0, 1, 2, 3], id="changed after the same neighbour"),
        pytest.param("abc", "axyz", [0, 1, 2, NEW], id="several changed after one neighbour"),
        pytest.param("abc", "xac", [NEW, 0, 2], id="added before another neighbour"),
        pytest.param("abc", "acx", [0, 2, NEW], id="added after another neighbour"),
        pytest.param("a", "aaa", [0, NEW, NEW], id="copies"),
        pytest.param([("a", "b"), "c", "d"], "dacb", [2, 0, 1, NEW], id="both values of a conflict"),
        pytest.param(
            [item("heroin", 1), item("opium", 2), item("heroin", 3)],
            [item("opium", 4), item("heroin", 5), item("heroin", 1)],
            [1, 2, 0],
            id="equal before the same substance",
        ),
    ],
)
def test_correction_is_applied_to_the_element_that_its_writer_meant(old, written, positions):
    assert find_old_positions(old, written) == positions


def test_added_element_gets_the_lowest_number_that_is_free():
    value = encode("a")
    assert identify({(value, 1): {value}}, [value] * 3, {value: "a"}) == [(value, 1), (value, 0), (value, 2)]


def measure(text):
    return substance_and_amount(dict(zip(("substance", "amount", "unit"), text.split(), strict=True)))


def test_items_are_alike_exactly_if_they_are_the_same_amount_of_one_substance():
    groups = [
        ["opium 0.5 kg", "opium 500 g", "opium 500000.0 mg"],
        ["opium 0.5 l", "opium 500 ml"],
        ["opium 500 mg"],
        ["opium 500 tablets"],
        ["heroin 500 g"],
    ]
    measures = [{*map(measure, group)} for group in groups]
    assert [len(group) for group in measures] == [1] * len(groups)
    assert len(set().union(*measures) - {None}) == len(groups)


@pytest.mark.parametrize("amount", ["1e3", "1/2", "-1", "1.", "1" * 31])
def test_item_without_a_plain_amount_is_not_measured(amount):
    assert measure(f"opium {amount} kg") is None
