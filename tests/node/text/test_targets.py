"""What the sender of an alert is told about a target."""

import pytest

from node.text.targets import describe_target


@pytest.mark.parametrize(("target", "unused"), [("Karimov Olim и Rustam", "Rustam"), ("Karimov Olim с братом", "")])
def test_only_a_name_beside_a_person_is_said_to_be_left_out(target, unused):
    assert describe_target(target).doubt.partition(" is not compared")[0] == unused


def test_digits_beside_a_plate_are_said_to_be_left_out():
    assert describe_target("01A123BC, 4417").doubt.startswith("4417 ")
