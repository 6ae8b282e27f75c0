"""An investigator: opens a case, fills it, follows a suspect, prints the file, and closes it with an outcome."""

from collections.abc import Iterator

import pytest

from tests.support.browser import Officer, officer_at_work
from tests.support.cluster import until
from tests.support.page_world import Units, running_units

pytestmark = pytest.mark.browser


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with running_units(tmp_path_factory.mktemp("case"), 2) as running:
        for day, place, item, suspect, plate in (
            ("21.11.2025", "Urgut", "gashish 3.4 kg kukun", "Ergashev Akmal", "01A777BC"),
            ("12.12.2025", "Sariosiyo", "geroin 24.35 kg kukun", "Nazarov Komil 1991", "01B204CA"),
        ):
            fields = (f"seized_at={day} 10:00", f"place={place}", f"items={item}", f"suspects={suspect}")
            seizure = running.write("karimov", "add", "seizure", "region=UZ-SU", *fields, f"vehicles={plate}")
        exhibit = running.write(
            "karimov", "add", "evidence", "exhibit_no=E-17", "object=24 packets", f"record={seizure}"
        )
        running.write("karimov", "evidence", "give", exhibit, "--to=imt-4", "--seal=A 004411", "--mass=24350")
        for born in ("1991", "1964"):
            running.write("karimov", "add", "person", "names=Назаров Комил", f"date_of_birth={born}", "role=courier")
        until(running.cluster.converged, "both nodes hold the same")
        yield running


@pytest.fixture(scope="module")
def officer(units: Units) -> Iterator[Officer]:
    with officer_at_work(units, "chromium") as signed_in:
        yield signed_in


def test_case_is_opened_and_filled(officer: Officer) -> None:
    officer.follow("nav [href='/cases']")
    officer.inspect("cases-empty")
    officer.follow("#new-case")
    officer.fill("[name=title]", "Sariosiyo channel")
    officer.follow("#writing .primary")
    officer.see("#story", "no record that you can read")
    officer.inspect("case-empty")
    officer.fill("#add-record input", "01 A 777 BC")
    officer.click("#add-record button")
    officer.follow("dialog button", "hashish")
    officer.search("Nazarov Komil 1991")
    officer.see("#namesakes", "1964")
    officer.inspect("person")
    officer.click("#to-case")
    officer.follow("dialog button", "Sariosiyo channel")
    officer.see("#story", "hashish 3.4 kg; heroin 24.35 kg")
    officer.see("#exhibits", "E-17")
    officer.see("#people li:has(.unsure)", "Ergashev Akmal")


def test_question_from_the_case_is_open_until_its_answer_comes(units: Units, officer: Officer) -> None:
    officer.open_menu()
    officer.follow("#new-rfi")
    officer.click("[name=to][value=oct]")
    officer.fill("[name=question]", "Who sold 01B204CA?")
    officer.follow("#writing .primary")
    officer.see("#questions", "Who sold")
    officer.inspect("case")
    officer.fill(".remark input", "Half a rem")
    until(units.cluster.converged, "both nodes hold the same")
    units.write("karimov", "reply", units.run("karimov", "rfi", "due")["rows"][0]["id"], "Saidov Rustam, in September")
    officer.see("#story", "Saidov Rustam, in September")
    officer.do("type", "ark")
    officer.press_on("Enter")
    officer.see("#story", "Half a remark")


def test_case_is_closed_after_a_warning_and_printed(officer: Officer) -> None:
    officer.see("#record-actions .primary", "Hand the case over")
    officer.open_menu()
    officer.click("[data-opens=close]")
    officer.fill("#close input", "Passed to the prosecutor")
    officer.click("#close button")
    officer.see("dialog", "E-17 has not been accepted by imt-4")
    officer.follow("dialog [name=':answer']")
    officer.see("#status", "concluded")
    officer.click("#paper")
    script = "document.querySelector('#viewer iframe').contentDocument.body?.innerText ?? ''"
    until(lambda: "Outcome: Passed to the prosecutor" in officer.do("run", script), "the case file")
    officer.shoot("case-file")
