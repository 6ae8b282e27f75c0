"""Whoever has a key has every key that it carries."""

from ledger.compartments.key_graph import find_key_holders, layers
from protocol.sealed_keys import Keys

BOX = b"any bytes"


def test_holders_of_a_key_come_from_all_its_boxes_and_from_all_keys_that_carry_it():
    offers = [
        Keys(b"new", people={b"Ali": BOX}, carries={b"old": BOX}),
        Keys(b"new", circles={b"team": BOX, b"unknown circle": BOX}, carries={b"left twin": BOX}),
        Keys(b"old", people={b"Dilya": BOX}, carries={b"oldest": BOX}),
        Keys(b"left twin", people={b"Erkin": BOX}, carries={b"right twin": BOX}),
        Keys(b"right twin", people={b"Farida": BOX}, carries={b"left twin": BOX}),
    ]
    assert find_key_holders(offers, {b"team": {b"Bek"}}) == {
        b"new": {b"Ali", b"Bek"},
        b"old": {b"Ali", b"Bek", b"Dilya"},
        b"oldest": {b"Ali", b"Bek", b"Dilya"},
        b"left twin": {b"Ali", b"Bek", b"Erkin", b"Farida"},
        b"right twin": {b"Ali", b"Bek", b"Erkin", b"Farida"},
    }


def test_key_that_carries_two_of_its_carriers_is_in_one_group_with_both():
    groups = layers({b"a": [b"b"], b"b": [b"c"], b"c": [b"a", b"b", b"oldest"]})
    assert [set(group) for group in groups] == [{b"a", b"b", b"c"}, {b"oldest"}]
