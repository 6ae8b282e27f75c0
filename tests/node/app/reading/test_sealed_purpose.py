"""The purpose for which an officer opens a sealed and marked case stays with its readers."""

from contextlib import nullcontext

import pytest

from tests.histories.shifts import running, unlocked
from tests.support.sealed_town import town

__all__ = ["town"]
SLOW = [pytest.mark.live, pytest.mark.slow, pytest.mark.ci]


def list_public_purposes(town):
    answer = town.json("consultations")
    return [row["why"] for row in (*answer["rows"], *answer["pending"])]


@pytest.mark.parametrize("is_running", [False, pytest.param(True, marks=SLOW)])
def test_search_for_the_alerts_of_a_sealed_case_is_logged_without_its_purpose(town, is_running):
    town.ok("add vehicle plate=20D222DD handling.tlp=AMBER", "Karimov")
    case = town.json("add case title=Termiz handling.tlp=AMBER --to Karimov --yes", "Tosheva")["ids"][0]
    with running("mia-hq") if is_running else nullcontext(), unlocked("Karimov"):
        assert "Termiz" in town.ok(f"show {case} --why 'Termiz channel'", "Karimov")
    assert list_public_purposes(town) == ["the purpose is sealed"]
    assert "Termiz channel" in town.ok(f"consultations {case}", "Karimov")


def test_marked_plain_alert_of_a_sealed_case_is_logged_with_the_true_purpose(town):
    case = town.json("add case title=Termiz handling.tlp=AMBER --to Karimov --yes", "Tosheva")["ids"][0]
    alert = "add alert kind=alert status=actual to=mia-hq instruction=Stop targets=20D222DD handling.tlp=AMBER"
    town.ok(alert, "Tosheva")
    vehicle = town.json("add vehicle plate=20D222DD --yes", "Tosheva")["ids"][0]
    town.ok(f"link {case} {vehicle} --relation includes", "Tosheva")
    assert "Stop" in town.ok(f"show {case} --why 'Termiz channel'", "Karimov")
    assert "Termiz channel" in list_public_purposes(town)
