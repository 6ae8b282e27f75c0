"""A new seizure is compared with other units' reports, and carries the officer's answer about each twin."""

from unittest.mock import patch

import pytest

from node.app.writing import duplicates
from node.app.writing.duplicates import TwinCheck, report_text
from node.app.writing.read import read_record
from protocol.body import parse_record
from tests.support.write_path import add, as_person, as_script, session_of

TIMES = ("2021-05-01 10:00", "2021-05-01 20:00", "2021-08-01 10:00", "1970-01-01 05:00")


def seizure_at(time, **more):
    return {"seized_at": time, "region": "UZ-SU", "items": "heroin 5 kg powder", **more}


def read_seizure(time, **more):
    change = read_record(session_of(), "seizure", seizure_at(time, **more))
    return change.fields, change.draft


@pytest.fixture(scope="module")
def theirs(shared_town):
    """The ids of another unit's reports, one for each of the `TIMES`."""
    return [add("seizure", seizure_at(time, vehicles=["01A777BC"]), "Tosheva") for time in TIMES]


@pytest.mark.medium
def test_each_answer_is_signed_with_its_own_seizure_beside_the_links_that_it_had(theirs, monkeypatch):
    monkeypatch.setattr(duplicates, "LIMIT_MAX", 2)  # the twins are fetched in two requests
    earlier_link = {"to": theirs[3], "relation": "related"}
    ours = [
        read_seizure(TIMES[0], links=[earlier_link]),
        read_seizure("2021-06-01 10:00"),
        read_seizure(TIMES[1]),
        read_seizure(TIMES[2]),
    ]
    with as_person("ask about each", "yes", "no", "I do not know") as seen:
        answered = TwinCheck(session_of()).linked(ours)
    assert seen.notices[0].records == tuple(theirs[:3])
    assert [parse_record(draft[1]).fields.get("links") for _fields, draft in answered] == [
        [earlier_link, {"to": theirs[0], "relation": "same_event"}],
        None,
        [{"to": theirs[1], "relation": "other_event"}],
        None,
    ]


def test_twin_is_found_by_its_plate_although_the_amounts_differ(theirs):
    fields, _draft = read_seizure(TIMES[2], items="opium 1 kg powder", vehicles=["01A777BC"])
    assert TwinCheck(session_of()).find_twin(fields)["id"] == theirs[2]


@pytest.mark.parametrize(("link_count", "is_compared"), [(99, True), (100, False)])
def test_seizure_is_compared_only_if_it_has_room_for_the_answer(theirs, link_count, is_compared):
    links = [{"to": f"{number:064x}"} for number in range(link_count)]
    fields, _draft = read_seizure(TIMES[2], links=links)
    assert (TwinCheck(session_of()).find_twin(fields) is not None) == is_compared


def test_seizure_that_must_be_sealed_is_not_compared_because_the_node_would_learn_its_day(theirs):
    fields, _draft = read_seizure(TIMES[2], handling={"tlp": "RED"})
    assert TwinCheck(session_of()).find_twin(fields) is None


def test_report_without_a_time_is_no_twin_of_one_that_is_dated_1970(theirs):
    fields, _draft = read_seizure(TIMES[3])
    assert TwinCheck(session_of()).find_twin(fields)["id"] == theirs[3]
    undated = {name: value for name, value in fields.items() if name != "seized_at"}
    assert TwinCheck(session_of()).find_twin(undated) is None


@pytest.mark.medium
def test_officer_is_told_once_when_the_reports_to_compare_are_too_many_and_no_day_counts_twice(theirs, monkeypatch):
    monkeypatch.setattr(duplicates, "_POOL_SIZE_MAX", 3)
    check = TwinCheck(session_of())
    with as_script() as seen:
        for time in (TIMES[0], "2021-06-01 10:00", TIMES[1]):
            check.find_twin(read_seizure(time)[0])
        assert check.find_twin(read_seizure(TIMES[2])[0])["id"] == theirs[2]
        assert seen.texts == []
        for time in ("2021-09-01 10:00", "2021-10-01 10:00"):
            check.find_twin(read_seizure(time)[0])
    assert seen.texts == ["not compared with all seizures of other units: there are too many"]


@pytest.mark.parametrize(("unit", "reporter"), [("imt-4", "imt-4"), ("", "scc")])
def test_report_is_named_by_its_unit_or_else_by_its_agency(unit, reporter):
    brief = {"short": "abcdef0", "author": {"unit": unit, "agency": "scc"}, "fields": {"place": "Boysun"}}
    assert report_text(brief) == f"abcdef0 {reporter}: Boysun"


def test_one_answer_holds_only_for_the_pairs_that_were_shown_with_its_question():
    pairs = [(f"ours {number}", f"theirs {number}") for number in range(9)]
    shown_counts = []

    def answer_for_all(_question, _options):
        shown_counts.append(sum("ours" in text for text in seen.texts))
        return 0

    with as_person() as seen, patch.object(duplicates, "choose", answer_for_all):
        assert len(duplicates.ask_same(pairs)) == 9
    assert shown_counts == [4, 8, 9]
