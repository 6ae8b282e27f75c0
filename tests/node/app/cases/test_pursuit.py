"""A case knows the alerts, sightings and seizures of its targets, however its records are protected."""

import pytest

from node.app.cases.membership import add_to_case
from tests.support.sealed_town import town as town
from tests.support.writing_officers import KARIMOV, MARKED, TOSHEVA

PLATE, OTHER_PLATE, WHY = "70D345EA", "01A111AA", "--why 'case 7'"
ITEMS = [{"substance": "heroin", "amount": "1", "unit": "kg", "form": "powder"}]
slower = [pytest.mark.slow, pytest.mark.ci]


@pytest.fixture(
    params=[
        {},
        pytest.param({"handling": MARKED}, marks=slower),
        pytest.param({"readers": ["mia-hq", "scc-hq"]}, marks=slower),
    ],
    ids=["plain", "marked", "sealed"],
)
def protection(request):
    return request.param


@pytest.fixture
def tip(town, protection):
    return KARIMOV.add(
        "intel",
        report_no="1",
        reporting_unit="mia-hq",
        source_grade="B",
        info_grade="2",
        narrative="Tonight",
        vehicles=[PLATE],
        **protection,
    )


@pytest.fixture
def case(tip, protection):
    case = KARIMOV.add("case", title="Anor", **protection)
    add_to_case(KARIMOV.start_session(), tip, case)
    return case


@pytest.fixture
def alert(town, protection):
    return KARIMOV.add(
        "alert",
        kind="alert",
        status="actual",
        to=["scc-hq"],
        instruction="Search",
        targets=[PLATE, OTHER_PLATE],
        **protection,
    )


def read(town, line):
    return " ".join(town.ok(f"{line} {WHY}").split())


def test_story_has_an_ended_alert_with_the_stops_of_its_own_targets_and_one_line_for_a_camera(town, case, alert):
    for _frame in range(5):
        TOSHEVA.step(alert, "sighting", outcome="seen", target=PLATE, place="Angren")
    TOSHEVA.step(alert, "sighting", outcome="stopped", target=PLATE, place="Qarshi")
    TOSHEVA.step(alert, "sighting", outcome="stopped", target=OTHER_PLATE, place="Nukus")
    town.ok(f"alert cancel {alert} found --yes", "Karimov")
    story = read(town, f"show {case}")
    assert [story.count(text) for text in ("CANCELLED alert", "Angren", "reports: 5", "Qarshi", "Nukus")] == [
        1,
        1,
        1,
        1,
        0,
    ]


def test_case_offers_only_the_seizures_of_its_own_targets(town, case, alert, protection):
    own, other = (
        TOSHEVA.add(
            "seizure", seized_at="2026-03-14 22:40", region="UZ-SU", items=ITEMS, vehicles=[plate], **protection
        )
        for plate in (PLATE, OTHER_PLATE)
    )
    offers = read(town, f"show {case}").partition("Seizures that name its targets")[2]
    assert (own[:7] in offers, other[:7] in offers) == (True, False)
    add_to_case(KARIMOV.start_session(), own, case)
    assert "Seizures that name" not in read(town, f"show {case}")


def test_look_up_and_list_say_that_a_target_was_stopped_until_that_is_withdrawn(town, alert, protection):
    stop = TOSHEVA.step(alert, "sighting", outcome="stopped", target=PLATE, place="Qarshi")
    town.ok(f"alert send --update {alert} Armed --yes", "Karimov")
    assert [read(town, line).count("TARGET STOPPED") for line in (f"find {PLATE}", "alert list")] == [1, 1]
    assert ("stops" in str(town.json("alert list"))) == ("handling" not in protection)
    town.ok(f"retract {stop} slip", "Tosheva")
    assert [read(town, line).count("TARGET STOPPED") for line in (f"find {PLATE}", "alert list")] == [0, 0]


def test_correcting_a_plate_names_the_alert_that_still_wants_it(town, tip, alert):
    assert "still wants" not in town.ok(f"fix {tip} vehicles={PLATE},30B222BB {WHY}", "Karimov")
    assert f"Alert {alert[:7]} from mia-hq still wants {PLATE}" in town.ok(
        f"fix {tip} vehicles=70D354EA {WHY}", "Karimov"
    )
