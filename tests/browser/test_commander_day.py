"""A commander: reads last month against the one before, opens one drug's seizures, and prints the report."""

from collections.abc import Iterator

import pytest

from tests.support.browser import Officer, officer_at_work
from tests.support.cluster import until
from tests.support.page_world import Units, running_units

pytestmark = pytest.mark.browser


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with running_units(tmp_path_factory.mktemp("commander"), 2) as running:
        for officer, day, item in (
            ("karimov", "2024-02-10", "geroin 2 kg kukun"),
            ("karimov", "2024-03-05", "geroin 3 kg kukun"),
            ("tosheva", "2024-03-20", "tramadol 400 tabletka"),
        ):
            running.write(officer, "add", "seizure", f"seized_at={day} 10:00", "region=UZ-SU", f"items={item}")
        until(running.cluster.converged, 60, "both nodes hold the same")
        yield running


@pytest.fixture(scope="module")
def officer(units: Units) -> Iterator[Officer]:
    with officer_at_work(units, "chromium") as signed_in:
        yield signed_in


def test_dates_and_then_a_calendar_month_are_chosen(officer: Officer) -> None:
    officer.follow("nav [href='/picture']")
    officer.see("#none")
    officer.inspect("figures-empty")
    officer.click("#dates summary")
    officer.do("run", "[first, last] = document.querySelectorAll('[type=date]'), first.value = '2024-02-01'")
    officer.do("run", "last.value = '2024-03-10'")
    officer.follow("#dates button")
    officer.see(".months .partial", "1–10 Mar")
    officer.follow("#kind-month")
    officer.see("h1", "March 2024")
    officer.see("#total-mass", "↑ 50%")
    officer.see("#by-unit tr", "400 tablets")
    officer.inspect("figures")


def test_report_follows_the_month_and_a_row_opens_its_seizures(officer: Officer) -> None:
    officer.click("#paper")
    script = "document.querySelector('#viewer iframe').contentDocument.body?.innerText ?? ''"
    until(lambda: "From 1 March 2024 to 31 March 2024" in officer.do("run", script), 60, "the report")
    officer.do("press", "Escape")
    officer.follow("[data-substance=heroin]")
    officer.see("h1", "On record: 1")
