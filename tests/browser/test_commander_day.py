"""A commander: reads last month against the one before, opens one drug's seizures, and prints the report."""

import json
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
        rows = running.folder / "rows.jsonl"
        seizures = (
            {"seized_at": f"2022-05-{day:02} 12:00", "region": "UZ-SU", "items": "opiy 5 g kukun"}
            for day in range(1, 24)
        )
        rows.write_text("\n".join(map(json.dumps, seizures)))
        running.write("karimov", "add", "seizure", "--file", str(rows))
        until(running.cluster.converged, "both nodes hold the same")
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
    until(lambda: "From 1 March 2024 to 31 March 2024" in officer.do("run", script), "the report")
    officer.do("press", "Escape")
    officer.follow("[data-substance=heroin]")
    officer.see("h1", "On record: 1")


def test_print_in_a_preview_prints_the_whole_report(officer: Officer) -> None:
    officer.go("location.assign('/picture?kind=month&first=20220501')")
    officer.click("#paper")
    frame = "document.querySelector('#viewer iframe')"
    text = f"{frame}.contentDocument.body?.innerText ?? ''"
    until(lambda: "This preview lists 20 of 23 seizures." in officer.do("run", text), "the preview")
    officer.shoot("report-preview")
    note_rows = f"() => (window.printedRows = {frame}.contentDocument.querySelectorAll('.rows tbody tr').length)"
    officer.do("run", f"{frame}.addEventListener('load', () => ({frame}.contentWindow.print = {note_rows}))")
    officer.click("#viewer [type=button]")
    until(lambda: officer.do("run", "window.printedRows ?? 0"), "the printing")
    assert officer.do("run", "window.printedRows") == 23
