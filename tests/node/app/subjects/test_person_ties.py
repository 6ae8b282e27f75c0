"""What the agencies have said about two records of persons (SPEC.md 10.2.1)."""

import pytest

from ledger.records.same_person import SAME_PERSON
from node.app.subjects import person_ties
from node.app.subjects.person_ties import TieLoader, is_standing_person
from tests.support.tied_persons import TiedPersons, deny, join, make_link_step


@pytest.fixture
def persons():
    return TiedPersons()


def judge(persons, near, far, *, is_secret=False):
    return TieLoader(persons).judge(near, far, is_secret=is_secret)


@pytest.mark.parametrize(
    "change",
    [{"type": "vehicle"}, {"status": "void"}, {"state": "gone"}, {"masked": True}, {"retracted": ""}],
    ids=["vehicle", "void", "erased", "masked", "retracted without a reason"],
)
def test_only_a_readable_person_that_stands_can_be_tied(persons, change):
    record = persons.add()
    assert is_standing_person(record)
    assert not is_standing_person(record | change)


def test_tie_names_every_agency_whichever_record_has_its_link(persons):
    ours, theirs = persons.add(), persons.add(owner="scc")
    join(ours, theirs, "mia")
    join(theirs, ours, "scc")
    deny(theirs, ours, "sss")
    tie = judge(persons, ours, theirs)
    assert (tie.stated_by, tie.denied_by) == (("mia", "scc"), ("sss",))


@pytest.mark.parametrize(("denier", "is_owner"), [("mia", True), ("scc", True), ("sss", False)])
def test_only_an_owners_denial_disputes_a_tie_or_spares_others_the_question(persons, denier, is_owner):
    ours, theirs = persons.add(), persons.add(owner="scc")
    deny(ours, theirs, denier)
    tie = judge(persons, ours, theirs)
    assert (tie.is_disputed, tie.is_denied_for(denier), tie.is_denied_for("customs")) == (False, True, is_owner)
    join(ours, theirs, "customs")
    assert judge(persons, ours, theirs).is_disputed == is_owner


@pytest.mark.parametrize(("yes_ms", "words"), [(9, ((), ("mia",))), (10, ((), ("mia",))), (11, (("mia",), ()))])
def test_later_of_two_unaware_officers_speaks_for_the_agency_from_either_end(persons, yes_ms, words):
    first, second = persons.add(), persons.add()
    join(first, second, time_ms=yes_ms)
    deny(second, first, time_ms=10)
    join(second, first, time_ms=1)
    for tie in (judge(persons, first, second), judge(persons, second, first)):
        assert (tie.stated_by, tie.denied_by) == words


def test_later_steps_that_say_something_else_do_not_overturn_a_denial(persons):
    first, second, third = persons.add(), persons.add(), persons.add()
    join(first, second, time_ms=1)
    deny(second, first, time_ms=2)
    first["steps"] += [
        make_link_step(second, SAME_PERSON, "scc", 3),
        make_link_step(second, SAME_PERSON, "mia", 3) | {"status": "void"},
        make_link_step(second, SAME_PERSON, "mia", 3, remove=True),
        make_link_step(second, "related", "mia", 3),
        make_link_step(third, SAME_PERSON, "mia", 3),
    ]
    assert judge(persons, first, second).denied_by == ("mia",)


@pytest.mark.parametrize("is_far_secret", [False, True], ids=["the way is secret", "the far record is secret"])
def test_node_is_not_asked_who_spoke_last_about_a_secret_tie(persons, is_far_secret):
    near, far = persons.add(), persons.add(is_secret=is_far_secret)
    join(far, near, time_ms=2)
    deny(far, near, time_ms=1)
    assert judge(persons, near, far, is_secret=not is_far_secret).stated_by == ("mia",)
    assert persons.node.heard == []


def test_ties_of_many_records_are_all_kept_and_loaded_only_once(persons, monkeypatch):
    monkeypatch.setattr(person_ties, "_BATCH_RECORDS", 1)
    records, neighbours = [persons.add() for _ in range(3)], []
    for record in records:
        target, *sources = (persons.add() for _ in range(3))
        join(record, target)
        for source in sources:
            join(source, record)
        neighbours.append([target, *sources])
    loader = TieLoader(persons)
    loader.load(records[:2], is_secret=False)
    loader.load(records[2:], is_secret=False)
    persons.node.heard.clear()
    assert [[tie.far for tie in loader.list_ties(record, is_secret=False)] for record in records] == neighbours
    assert persons.node.heard == []
