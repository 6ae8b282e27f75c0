"""Finding the steps that saw a step which arrives after them (SPEC.md 10.1)."""

from ledger.records.sightings import ReadPositions, Sighting, Sightings
from protocol.limits import SAW_MAX


def test_step_is_late_if_its_own_log_or_what_another_step_saw_reaches_it():
    positions = ReadPositions()
    positions.add(b"first", 5, {b"second": 7, b"third": 1})
    positions.add(b"first", 2, {b"second": 3})
    positions.add(b"second", 4, None)
    late = {key: [seq for seq in range(10) if positions.includes(key, seq)] for key in (b"first", b"second", b"third")}
    assert late == {b"first": [*range(6)], b"second": [*range(8)], b"third": [0, 1]}
    assert not positions.includes(b"stranger", 0)


def test_any_step_may_be_late_once_too_many_logs_are_awaited_to_remember_them():
    positions = ReadPositions()
    positions.add(b"first", 0, {b"key %d" % number: 3 for number in range(SAW_MAX)})
    assert not positions.includes(b"stranger", 9)
    positions.add(b"first", 1, {b"one more": 3})
    assert len(positions.awaited) == 1
    assert positions.includes(b"one more", 3)
    assert positions.includes(b"stranger", 9)


def test_every_step_that_saw_a_place_and_sets_the_slot_is_found_also_if_it_came_after_an_earlier_search():
    far, near, short = (Sighting(b"%d" % seen, b"%d" % seen, 0, "mia", {b"late": seen}) for seen in (9, 5, 4))
    sightings = Sightings()
    sightings.add(far, [("f:place", "Denov"), ("f:region", None)])
    sightings.add(short, [("f:place", "Termez")])
    assert list(sightings.find("f:place", b"late", 5)) == [(far, False)]
    sightings.add(near, [("f:place", None)])
    assert list(sightings.find("f:place", b"late", 5)) == [(far, False), (near, True)]
    assert list(sightings.find("f:region", b"late", 5)) == [(far, True)]
    assert list(sightings.find("f:place", b"stranger", 0)) == []
