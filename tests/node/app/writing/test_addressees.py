"""Which units a typed addressee stands for, and what the writer is told of one that does not exist."""

import pytest

from node.app.writing.addressees import expand_every_unit, unknown_unit_errors
from tests.support.write_path import session_of


@pytest.mark.parametrize(
    ("existing", "typed", "suggested"),
    [(["imt-4", "scc-hq"], "scc-qh", "scc-hq"), (["imt-4", "scc-hq"], "zzz", "imt-4, scc-hq"), ([], "zzz", "-")],
)
def test_mistyped_unit_is_answered_with_the_nearest_units_or_else_with_all(existing, typed, suggested):
    errors = unknown_unit_errors(existing, [*existing, typed])
    assert [*map(str, errors)] == [f"there is no unit '{typed}'; the nearest are: {suggested}"]


@pytest.mark.parametrize("type_name", ["alert", "rfi", "sop"])
def test_all_stands_for_each_other_unit_once_and_other_words_stay_as_typed(shared_town, type_name):
    fields = expand_every_unit(session_of(), type_name, {"to": ["sss-hq, all", "scc"], "title": "Seals"})
    assert fields == {"to": ["sss-hq", "imt-4", "scc-hq", "scc"], "title": "Seals"}


@pytest.mark.parametrize(("type_name", "to"), [("evidence", "all"), ("alert", "scc-hq, imt-4")])
def test_field_is_left_alone_unless_it_addresses_every_unit(shared_town, type_name, to):
    assert expand_every_unit(session_of(), type_name, {"to": to}) == {"to": to}


def test_all_does_not_become_nobody_at_a_node_that_knows_no_unit(shared_town):
    assert expand_every_unit(session_of(at="scc-hq"), "alert", {"to": "all"}) == {"to": ["all"]}
