"""When a seizure is compared with other units' reports, and when its correction is offered to the one that counts."""

import pytest

from tests.support.writing_officers import KARIMOV, MARKED, TOSHEVA, UMAROV, imported, listening

pytestmark = pytest.mark.usefixtures("town")


def heroin(amount, unit="kg"):
    return [{"substance": "heroin", "form": "powder", "amount": amount, "unit": unit}]


def seize(officer, day, **more):
    fields = {"seized_at": f"{day} 10:00", "region": "UZ-SU", "items": heroin("5")}
    return officer.add("seizure", **fields | more)


def seize_jointly(day):
    """Return the report of scc, from which a seizure is counted, and that of mia."""
    counted = seize(TOSHEVA, day)
    second = seize(KARIMOV, day, counting_agency="scc", links=[{"to": counted, "relation": "same_event"}])
    TOSHEVA.step(counted, "link", to=second, relation="same_event")
    return counted, second


def list_added_steps(officer, *changes):
    """Return the steps that are signed after these changes if the officer agrees to everything."""
    with listening(answer=True):
        completed = officer.rules("seizure").complete([*changes])
    assert completed[: len(changes)] == [*changes]
    return [(step.target.record.hex(), step.step, step.fields) for step in completed[len(changes) :]]


def test_doubt_about_a_marked_seizure_shows_its_amount_only_to_an_officer_with_a_purpose():
    reader = KARIMOV.with_options(why="case 7")
    correction = reader.draft_fix(seize(KARIMOV, "2020-01-01", handling=MARKED), items=heroin("5", "g"))
    assert reader.check(correction) == [
        "doubt: heroin: 5 kg → 5 g. The values differ by a factor of 1000. Is that what you mean?"
    ]
    assert KARIMOV.check(correction) == []


@pytest.mark.medium
def test_owner_who_corrects_what_is_compared_is_asked_about_a_report_that_is_not_yet_linked():
    theirs, ours = seize(TOSHEVA, "2020-02-01"), seize(KARIMOV, "2020-02-01")
    target, answer = KARIMOV.load(ours), [(ours, "link", {"to": theirs, "relation": "same_event"})]
    for values in (
        {"vehicles": ["01A111BC"]},
        {"items": heroin("5.01")},
        {"seized_at": "2020-02-01 10:30"},
    ):
        assert list_added_steps(KARIMOV, KARIMOV.draft_fix(target, **values)) == answer
    correction = KARIMOV.draft_fix(target, vehicles=["01A111BC"])
    assert list_added_steps(KARIMOV, imported(correction)) == []
    assert list_added_steps(UMAROV, correction) == []
    assert list_added_steps(KARIMOV, KARIMOV.draft_fix(target, place="Boysun")) == []
    KARIMOV.step(ours, "link", to=theirs, relation="related")
    assert list_added_steps(KARIMOV, KARIMOV.draft_fix(ours, vehicles=["01A111BC"])) == []


def test_report_that_the_agency_has_answered_for_from_its_other_end_is_not_offered_again():
    theirs, ours = seize(TOSHEVA, "2020-03-01"), seize(KARIMOV, "2020-03-01")
    KARIMOV.step(theirs, "link", to=ours, relation="other_event")
    assert list_added_steps(KARIMOV, KARIMOV.draft_fix(ours, vehicles=["01A111BC"])) == []


@pytest.fixture(scope="module")
def joint_seizures(town):
    return [seize_jointly("2020-04-01"), seize_jointly("2020-05-01")]


@pytest.mark.medium
def test_only_the_owner_of_a_second_report_is_told_that_its_correction_misses_the_figures(joint_seizures):
    counted, second = joint_seizures[0]
    note = (
        f"note: The figures do not change: this joint seizure is counted from report {counted[:7]} of scc, "
        f"with heroin 5 kg. To propose the same correction there: hamkor fix {counted[:7]} 'items[0].amount=6'"
    )
    correction = KARIMOV.draft_fix(second, items=heroin("6"))
    assert KARIMOV.check(correction) == KARIMOV.check(imported(correction)) == [note]
    assert UMAROV.check(correction) == []
    assert KARIMOV.check_fix(second, place="Boysun") == []
    assert TOSHEVA.check_fix(counted, items=heroin("6")) == []


def test_each_typed_correction_of_a_second_report_is_proposed_for_the_one_that_counts(joint_seizures):
    corrections = [KARIMOV.draft_fix(second, region="UZ-BU") for _counted, second in joint_seizures]
    assert list_added_steps(KARIMOV, *corrections) == [
        (counted, "amend", {"set": {"region": "UZ-BU"}}) for counted, _second in joint_seizures
    ]
    assert list_added_steps(KARIMOV, imported(corrections[0])) == []
    assert list_added_steps(KARIMOV.with_options(yes=True), corrections[0]) == []
