"""How a name leads to the other names of a person (SPEC.md 10.2.1)."""

from itertools import pairwise

import pytest

from node.app.subjects import person_groups
from node.app.subjects.identity import Likeness, Subject, read_subject
from node.app.subjects.person_groups import GroupMember, list_names, load_groups
from tests.support.tied_persons import TiedPersons, deny, join

PLAIN = {"marked": None}
NAME, SECOND_NAME, THIRD_NAME = "Rahmonov Shuhrat", "Karimova Aziza", "Xolmatov Jamshed"


@pytest.fixture
def persons():
    return TiedPersons()


def look_up(persons, name=NAME, *, is_secret=False):
    subject = read_subject(name)
    return load_groups(persons, [subject], [subject] if is_secret else [])[subject]


def list_records(group):
    return [member.record for member in group.members]


def list_ends(ties):
    return [(tie.near, tie.far) for tie in ties]


@pytest.mark.parametrize("between", [{"marked": None, "sealed": True}, {"marked": "AMBER"}], ids=["sealed", "marked"])
def test_tie_between_two_plain_persons_is_protected_by_the_record_between_them(between):
    """Otherwise a chart or a case would show outsiders that the two are one person, which only that record says."""
    assert GroupMember((PLAIN, between, PLAIN), Likeness.NAME_ONLY, is_secret=False).is_protected
    assert not GroupMember((PLAIN, PLAIN, PLAIN), Likeness.NAME_ONLY, is_secret=False).is_protected


def test_each_person_of_one_look_up_gets_all_records_with_that_name_and_year(persons):
    elder, twin = persons.add(NAME, born="1961"), persons.add(NAME, born="1961")
    younger, other = persons.add(NAME, born="1979"), persons.add(SECOND_NAME)
    subjects = [read_subject(words) for words in (f"{NAME} 1961", f"{NAME} 1979", SECOND_NAME)]
    groups = load_groups(persons, subjects, secret=subjects[2:])
    assert [list_records(groups[subject]) for subject in subjects] == [[elder, twin], [younger], [other]]


def test_plate_or_a_name_without_words_starts_no_search_through_all_persons(persons):
    assert load_groups(persons, [read_subject("01A777BC"), Subject("Person", "", name='"@"')]) == {}
    assert persons.node.heard == []


def test_similar_spelling_leads_to_the_other_names_but_not_for_certain(persons):
    join(persons.add(NAME), persons.add(SECOND_NAME))
    group = look_up(persons, "RAKHMONOV SHUKHRAT")
    assert group.names == []
    assert [name.text for name in group.similar.names] == [NAME, SECOND_NAME]


def test_name_that_has_no_word_of_letters_alone_leads_to_the_other_names(persons):
    record = persons.add("Rahm0nov Shuhr4t", SECOND_NAME)
    subject = list_names(record["fields"])[0].subject
    assert [name.text for name in load_groups(persons, [subject])[subject].names] == [SECOND_NAME]


def test_other_name_tells_its_way_and_everybody_who_stated_or_denied_a_tie_on_it(persons):
    way = first, second, third = tuple(persons.add(name) for name in (NAME, SECOND_NAME, THIRD_NAME))
    join(first, second, "mia")
    join(second, third, "scc")
    deny(first, second, "a")
    deny(second, third, "b")
    deny(first, third, "c")
    group = look_up(persons)
    assert [name.text for name in group.names] == [SECOND_NAME, THIRD_NAME]
    member = group.names[1].member
    assert (member.way, member.stated_by, member.denied_by) == (way, ("mia", "scc"), ("a", "b", "c"))
    assert (member.is_disputed, group.denials) == (False, [])


@pytest.mark.parametrize("denied_place", [0, 1], ids=["around which a detour leads", "of the tie itself"])
def test_owners_denial_disputes_a_record_and_ends_the_walk(persons, denied_place):
    records = [persons.add(NAME), persons.add(), persons.add(), persons.add()]
    for near, far in pairwise(records):
        join(near, far, "scc")
    deny(records[2], records[denied_place], "mia")
    group = look_up(persons)
    assert [member.is_disputed for member in group.members] == [False, False, True]
    assert list_ends(group.denials) == ([] if denied_place else [(records[0], records[2])])


def test_denial_alone_joins_nobody(persons):
    ours = persons.add(NAME)
    deny(ours, persons.add(SECOND_NAME), "sss")
    assert list_records(look_up(persons)) == [ours]


def test_tie_is_listed_by_itself_only_if_no_other_name_tells_of_it(persons):
    ours, twin, other = persons.add(NAME), persons.add(NAME), persons.add(SECOND_NAME)
    join(ours, twin)
    join(ours, other)
    group = look_up(persons)
    assert list_ends(group.ties) == [(ours, twin), (ours, other)]
    assert list_ends(group.further_ties) == [(ours, twin)]


@pytest.mark.parametrize("secret_part", ["name", "first record", "record between"])
def test_node_hears_of_nothing_that_only_a_secret_leads_to(persons, secret_part):
    first = persons.add(NAME, is_secret=secret_part == "first record")
    between, last = persons.add(is_secret=secret_part == "record between"), persons.add(SECOND_NAME)
    join(between, first)
    join(between, last)
    group = look_up(persons, is_secret=secret_part == "name")
    assert [member.is_secret for member in group.members] == [secret_part != "record between", True, True]
    assert repr(bytes.fromhex(last["id"])) not in repr(persons.node.heard)


def test_large_group_keeps_the_owners_ties_and_says_that_it_was_cut(persons, monkeypatch):
    monkeypatch.setattr(person_groups, "JOINED_RECORDS_MAX", 3)
    ours, others = persons.add(NAME), []
    for agencies in (["sss"], ["scc"], ["mia"], ["mia", "scc"]):
        assert not look_up(persons).is_cut
        others.append(persons.add(owner="scc"))
        for agency in agencies:
            join(others[-1], ours, agency)
    group = look_up(persons)
    assert (list_records(group), group.is_cut) == ([ours, others[3], others[2], others[1]], True)


def test_group_is_cut_if_any_skipped_record_is_reached_from_no_other_start(persons, monkeypatch):
    monkeypatch.setattr(person_groups, "JOINED_RECORDS_MAX", 1)
    ours, twin = persons.add(NAME), persons.add(NAME)
    followed, skipped, shared = persons.add(), persons.add(), persons.add()
    for record in (followed, skipped, shared):
        join(ours, record)
    join(twin, shared)
    group = look_up(persons)
    assert (list_records(group), group.is_cut) == ([ours, twin, followed, shared], True)


@pytest.mark.parametrize("is_secret", [False, True])
def test_namesakes_and_their_joined_records_cost_no_request_each(persons, is_secret):
    for _ in range(5):
        join(persons.add(), persons.add(NAME))
    assert len(look_up(persons, is_secret=is_secret).members) == 10
    assert len(persons.for_words(is_secret=is_secret).heard) == 3  # the name, its records' ties, and the next ties
