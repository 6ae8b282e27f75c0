"""Which other names of a wanted person are offered as further targets of a new alert."""

import pytest

from node.app.writing.read import read_record
from node.app.writing.target_checklist import settle_targets
from protocol.body import parse_record
from tests.support.write_path import ALERT, add, as_person, as_script, session_of

NAMES = ("Karimova Aziza", "Tursunova Aziza", "Olimova Aziza", "Nazarova Aziza")
KARIMOVA, TURSUNOVA, OLIMOVA, NAZAROVA = (f"{name} 1985" for name in NAMES)


def add_person(*names, readers=None, **more):
    return add(
        "person", {"names": [{"name": name} for name in names], "date_of_birth": "1985", **more}, readers=readers
    )


@pytest.fixture(scope="module")
def person(shared_town):
    return add_person(*NAMES)


def offer(targets, readers=None, **more):
    """Return the targets that would be signed."""
    session = session_of(why="case 7")
    alert = read_record(session, "alert", {**ALERT, "targets": targets, **more}, readers=readers)
    return parse_record(settle_targets(session, alert).draft[1]).fields["targets"]


def list_offered(seen):
    offers = [notice.text for notice in seen.notices if notice.kind == "other_name"]
    return [text.partition(" is also known as ")[2].partition(":")[0] for text in offers]


@pytest.mark.medium
def test_alert_wants_the_typed_targets_and_each_name_that_the_officer_accepts(person):
    with as_person("3 5", "") as seen:
        assert offer(["01A777BC", KARIMOVA]) == ["01A777BC", KARIMOVA, TURSUNOVA, NAZAROVA]
    assert [row.text for row in seen.checklist.rows if not row.is_ticked] == [TURSUNOVA, OLIMOVA, NAZAROVA]


@pytest.mark.medium
def test_script_is_told_each_name_with_its_source_and_its_doubt_and_none_is_added(person):
    with as_script() as seen:
        assert offer([NAMES[0]]) == [NAMES[0]]
    assert list_offered(seen) == [TURSUNOVA, OLIMOVA, NAZAROVA]
    assert seen.notices[0].with_advice() == (
        f"Karimova Aziza is also known as {TURSUNOVA}: another name in record {person[:7]} "
        "(they may be namesakes: a year of birth is missing)"
    )
    assert f"To make it one: --target '{TURSUNOVA}'" in seen.notices[1].with_advice()


def test_no_more_names_are_asked_about_once_the_alert_has_200_targets(person):
    targets = [KARIMOVA, *(f"01A{number:03}BC" for number in range(198))]
    with as_person("200", "") as seen:
        assert offer(targets) == [*targets, TURSUNOVA]
    assert len(seen.checklist.rows) == 200


@pytest.mark.parametrize(
    ("second_target", "offered"),
    [
        (TURSUNOVA, [OLIMOVA, NAZAROVA]),
        ("Tursunova Aziza", [OLIMOVA, NAZAROVA]),
        ("Tursunova Aziza 1961", [TURSUNOVA, OLIMOVA, NAZAROVA]),
    ],
)
def test_name_is_offered_once_and_only_if_no_target_covers_it(person, second_target, offered):
    with as_script() as seen:
        offer([KARIMOVA, second_target])
    assert list_offered(seen) == offered


def assert_two_names_are_withheld(seen):
    assert seen.texts == ["Other names that are not offered, since they are better protected than this alert: 2"]


def test_names_in_a_marked_record_are_offered_only_to_an_alert_with_that_mark(shared_town):
    add_person("Balakov Rustam", "Dorimov Rustam", "Luturov Rustam", handling={"tlp": "AMBER"})
    with as_script() as seen:
        offer(["Balakov Rustam 1985"])
    assert_two_names_are_withheld(seen)
    with as_script() as seen:
        offer(["Balakov Rustam 1985"], handling={"tlp": "AMBER"})
    assert list_offered(seen) == ["Dorimov Rustam 1985", "Luturov Rustam 1985"]


def test_names_in_a_sealed_record_are_offered_only_to_an_alert_that_has_no_further_readers(shared_town):
    add_person("Mirakov Firuz", "Temimov Firuz", "Balurov Firuz", readers=["scc-hq"])
    for readers in (None, ["scc-hq", "sss-hq"]):
        with as_script() as seen:
            offer(["Mirakov Firuz 1985"], readers)
        assert_two_names_are_withheld(seen)
    with as_script() as seen:
        offer(["Mirakov Firuz 1985"], ["scc-hq"])
    assert list_offered(seen) == ["Temimov Firuz 1985", "Balurov Firuz 1985"]
