"""A case knows the alerts, sightings and seizures of its targets, however its records are protected."""

import pytest

from node.app.cases.membership import add_to_case
from tests.support.sealed_town import answering
from tests.support.sealed_town import town as town
from tests.support.writing_officers import KARIMOV, MARKED, TOSHEVA

PLATE, OTHER_PLATE, WHY = "70D345EA", "01A111AA", "--why 'case 7'"
ITEMS = [{"substance": "heroin", "amount": "1", "unit": "kg", "form": "powder"}]
slower = [pytest.mark.medium]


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
    assert [read(town, line).count("SEVERAL TARGETS STOPPED") for line in (f"find {PLATE}", "alert list")] == [1, 1]
    assert ("stops" in str(town.json("alert list"))) == ("handling" not in protection)
    town.ok(f"retract {stop} slip", "Tosheva")
    assert [read(town, line).count("SEVERAL TARGETS STOPPED") for line in (f"find {PLATE}", "alert list")] == [0, 0]


def test_correcting_a_plate_names_the_alert_that_still_wants_it(town, tip, alert):
    assert "still wants" not in town.ok(f"fix {tip} vehicles={PLATE},30B222BB {WHY}", "Karimov")
    assert f"Alert {alert[:7]} from mia-hq still wants {PLATE}" in town.ok(
        f"fix {tip} vehicles=70D354EA {WHY}", "Karimov"
    )


def send_another(**fields):
    return KARIMOV.add(
        "alert",
        **{"kind": "alert", "status": "actual", "to": ["scc-hq"], "instruction": "Stop", "targets": [PLATE]} | fields,
    )


@pytest.mark.medium
def test_stop_of_a_mistyped_plate_is_no_stop_of_the_corrected_one(town):
    alert = send_another()
    TOSHEVA.step(alert, "sighting", outcome="stopped", target=PLATE)
    town.ok(f"alert send --update {alert} --target 70D346EA --drop-target {PLATE} Stop --yes", "Karimov")
    assert "STOPPED" not in read(town, "find 70D346EA")
    news = town.ok("news", "Karimov")
    assert ("NOT AMONG THE PRESENT TARGETS" in news, "alert cancel" in news) == (True, False)


def test_stop_in_an_exercise_is_labelled(town, case):
    TOSHEVA.step(send_another(status="exercise"), "sighting", outcome="stopped", target=PLATE)
    assert "EXERCISE: target stopped" in read(town, f"show {case}")


def test_one_report_to_two_alerts_is_one_stop_and_withdrawing_it_names_only_its_copy(town, case):
    send_another()
    send_another()
    other = TOSHEVA.step(send_another(targets=[OTHER_PLATE]), "sighting", outcome="stopped", target=OTHER_PLATE)
    first, copy = town.json(f"alert sighting {PLATE} stopped", "Tosheva")["ids"]
    assert read(town, f"show {case}").count("target stopped") == 1
    said = town.ok(f"retract {first} slip", "Tosheva")
    assert (copy[:7] in said, other[:7] in said) == (True, False)


def test_stop_on_one_alert_names_the_other_that_wants_the_target(town):
    first, second = send_another(), send_another()
    assert f"Alert {second[:7]} from mia-hq wants it too" in town.ok(f"alert sighting {first} stopped", "Tosheva")


def test_stop_stays_in_the_story_when_the_cases_alert_is_retracted(town, case, alert):
    add_to_case(KARIMOV.start_session(), alert, case)
    TOSHEVA.step(alert, "sighting", outcome="stopped", target=PLATE, place="Qarshi")
    KARIMOV.step(alert, "retract", reason="twice")
    assert "Qarshi" in read(town, f"show {case}")


def test_handover_names_a_sealed_alert_of_the_story_that_the_receiver_cannot_read(town, case):
    alert = send_another(to=["mia-hq"], readers=["mia-hq"])
    assert f"{alert[:7]} alert: Stop" in town.ok(f"step {case} transfer to=scc-hq reason=inquiry", "Karimov")


def test_alert_is_not_taken_for_an_exhibits_seizure_without_a_word(town):
    assert "is no seizure" in town.ok(
        f"add evidence exhibit_no=1 object=bag record={send_another()} --allow value", "Karimov"
    )


@pytest.mark.medium
def test_one_answer_at_a_handover_shares_no_red_record(town):
    case = KARIMOV.add("case", title="Anor")
    person = town.json("add person names=Lochin handling.tlp=RED --to Karimov --yes", "Karimov")["ids"][0]
    add_to_case(KARIMOV.start_session(), person, case)
    with answering():
        assert "RED are left out" in town.ok(f"step {case} transfer to=scc-hq reason=inquiry", "Karimov")


@pytest.mark.medium
def test_story_shows_the_update_that_gives_its_unlinked_alert_another_target(town, case, alert, protection):
    own, instead = send_another(**protection), f"--drop-target {PLATE} --yes {WHY}"
    town.ok(f"alert send --update {alert} 'Other truck' --target {OTHER_PLATE} {instead}", "Karimov")
    update = town.json(f"alert send --update {own} 'New plate' --target 30X555AA {instead}", "Karimov")["ids"][0]
    TOSHEVA.step(update, "sighting", outcome="stopped", target="30X555AA", place="Qarshi")
    story = read(town, f"show {case}")
    assert [story.count(text) for text in ("New plate", "Other truck", "Qarshi")] == [1, 0, 0]
    add_to_case(KARIMOV.start_session(), update, case)
    assert "Qarshi" in read(town, f"show {case}")
