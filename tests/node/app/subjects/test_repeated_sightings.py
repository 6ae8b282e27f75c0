"""A camera's many sightings take one row, and hide no other."""

from node.app.subjects.sightings import _join_repeated
from protocol.list_limits import REMARKS


def sighting(number, **keys):
    fields = {"outcome": "seen", "target": "01A700AA", "place": "Yallama"}
    return {
        "id": str(number),
        "seq": number,
        "time_ms": number,
        "author": {"key": "camera"},
        "kind": "step",
        "type": "sighting",
        "fields": fields,
        **keys,
    }


def count_rows(sightings):
    return [row.get("sighting_count", 1) for row in _join_repeated(sightings)]


def test_only_many_sightings_of_one_post_become_one_row():
    assert count_rows(map(sighting, range(REMARKS))) == [1] * REMARKS
    assert count_rows(map(sighting, range(REMARKS + 1))) == [REMARKS + 1]


def test_real_sighting_is_not_counted_among_those_of_an_exercise():
    drills = [sighting(number, is_of_drill=True) for number in range(1, REMARKS + 2)]
    assert count_rows([sighting(0), *drills]) == [1, REMARKS + 1]
