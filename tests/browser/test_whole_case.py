"""One case from the tip to its conclusion, between three nodes, without a terminal and without the telephone.

The coordinator works in English, the team on a phone's screen in Russian, and the investigator in Uzbek. The laboratory
is in the investigator's unit. Each test goes on from the one before.
"""

import json
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from keys.keyfile import KeyOwner
from node.text.i18n import _, speaking
from tests.support.browser import Officer, open_window
from tests.support.cluster import seeded
from tests.support.page_world import Units, account_page

pytestmark = pytest.mark.browser
PLATE = "75K917MA"
TASK = "Set up a post at Boysun"
TAPS_MAX = 65  # a field may get the focus a moment too late


class Player:
    """An officer whose taps are counted. Typing into the field that has the focus is no tap."""

    def __init__(self, window: Officer, language: str) -> None:
        self.window, self.see = window, window.see
        self.taps = 0
        self._language = language

    def translate(self, english: str) -> str:
        with speaking(self._language):
            return _(english)

    def tap(self, selector: str, text: str = "") -> None:
        self.taps += 1
        self.window.click(selector, text)

    def follow(self, selector: str, text: str = "") -> None:
        self.taps += 1
        self.window.follow(selector, text)

    def type(self, selector: str, text: str) -> None:
        self.see(selector)
        if not self.window.do("run", f"document.activeElement.matches({json.dumps(selector)})"):
            self.tap(selector)
        self.window.do("type", text)

    def fill_step(self, step: str, **texts: str) -> None:
        """Fill in the open form of a step, and sign it."""
        for name, text in texts.items():
            self.type(f"#form-{step} [name={name}]", text)
        self.follow(f"#form-{step} .primary")

    def open_menu(self) -> None:
        self.tap("#more-actions > summary")

    def look_up(self, words: str) -> None:
        self.type("#search", words)
        self.taps += 1
        self.window.press_on("Enter")


@dataclass(frozen=True)
class Players:
    coordinator: Player
    team: Player
    investigator: Player


@contextmanager
def seat(units: Units, home: Path, officer: str, language: str) -> Iterator[Player]:
    key = units.key(officer)
    words = ("--home", str(home), "--lang", language, "page", "--no-window", f"--key={key}")
    with (
        account_page(key.parent, "node.cli", *words) as (_pid, address),
        open_window(address, "chromium", key.parent) as window,
    ):
        window.sign_in()
        yield Player(window, language)


@pytest.fixture(scope="module")
def players(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Players]:
    units = Units(tmp_path_factory.mktemp("whole"), 3)
    units.certify("aliyev", KeyOwner(seeded("aliyev").public, "officer", "B. Aliyev", "sss", "tergov"))
    with ExitStack() as stack:
        stack.callback(units.cluster.stop)
        units.cluster.start()
        team, coordinator, investigator = (
            stack.enter_context(seat(units, node.home.path, officer, language))
            for node, officer, language in zip(
                units.cluster.nodes, ("tosheva", "karimov", "aliyev"), ("ru", "en", "uz"), strict=True
            )
        )
        team.window.do("resize", 360, 680)
        yield Players(coordinator, team, investigator)


def test_tip_starts_a_case(players: Players) -> None:
    coordinator = players.coordinator
    coordinator.follow("#write [href='/new/intel']")
    coordinator.type("[name=narrative]", "A white MAN leaves Denov tonight with heroin in its fuel tank.")
    coordinator.type("[name=vehicles]", PLATE)
    coordinator.tap("[name=source_grade][value=B]")
    coordinator.tap("[name=info_grade][value='2']")
    coordinator.tap("#readers .pick", "every agency")
    coordinator.follow("#writing .primary")
    coordinator.follow("#record-actions .primary", "Add to a case")
    coordinator.type("[name=title]", "Burgut")
    coordinator.follow("#writing .primary")
    coordinator.see("#story", "A white MAN")


def test_task_waits_for_its_officer_and_is_done(players: Players) -> None:
    coordinator, team = players.coordinator, players.team
    coordinator.see("#outcome > :first-child", "Signed: case file.")
    coordinator.see("#record-actions > #new-alert")
    assert coordinator.window.do("run", "[...document.querySelectorAll('.case .panel')].map(panel => panel.id)") == [
        "story",
        "people",
    ]
    coordinator.tap("#record-actions .primary", "Give a task")
    coordinator.type("#form-task [name=question]", TASK)
    coordinator.tap("#form-task [name=to][value=imt-4]")
    coordinator.fill_step("task", officers="Tosheva")
    coordinator.see("#open-tasks", TASK)
    assert team.translate("FOR YOU") in team.see("[id^=question]", TASK)
    team.window.shoot("team-task")
    team.follow("[id^=question] .primary", team.translate("Done"))
    coordinator.see("#story", "Done")
    coordinator.window.do("gone", "#open-tasks .item")


def test_stop_reaches_the_sender_who_cancels_the_alert(players: Players) -> None:
    coordinator, team = players.coordinator, players.team
    coordinator.follow("#story a", "A white MAN")
    coordinator.open_menu()
    coordinator.follow("#new-alert")
    coordinator.type("[name=instruction]", "Stop it, and search the fuel tank.")
    coordinator.tap("[name=to][value=imt-4]")
    coordinator.follow("#writing .primary")
    team.see("#alarms .alarm", PLATE)
    team.tap("#alarms .danger")
    team.window.do("gone", "#alarms .alarm")
    team.look_up("75 k 917 ma")
    team.see("#verdict", team.translate("Alert in force"))
    team.follow("[id^=report-]")
    team.type("#sighting [name=place]", "Boysun")
    team.follow("#sighting [value=stopped]")
    team.window.shoot("team-stopped")
    assert PLATE in coordinator.see("#alarms .signal", "Boysun")
    coordinator.window.shoot("coordinator-card")
    coordinator.tap("#alarms .signal .danger", "Cancel the alert")
    coordinator.see("dialog", PLATE)
    coordinator.tap("dialog [name=':answer']")
    team.see("#alarms .over", "The search is over.")
    team.window.shoot("team-cancelled")
    team.tap("#alarms .acknowledge button")
    team.window.do("gone", "#alarms .alarm")
    team.see("#verdict", team.translate("No longer wanted"))


def test_seizure_goes_to_the_laboratory_as_an_exhibit(players: Players) -> None:
    team = players.team
    team.follow("#new-seizure")
    team.type("[name=items]", "героин 24,35 кг порошок")
    team.type("[name=place]", "Байсун")
    team.window.shoot("team-seizure")
    team.follow("#writing .primary")
    team.follow("#record-actions .primary", team.translate("Register an exhibit"))
    team.type("[name=seal_no]", "A 4411")
    team.follow("#writing .primary")
    team.tap("#record-actions .primary", team.translate("Hand over"))
    team.window.shoot("team-give")
    team.fill_step("give", to="tergov", seal_no="A 4411", net_mass_g="24350")
    team.see("main", "tergov")
    team.window.shoot("team-given")


def test_laboratory_takes_the_exhibit_and_reports(players: Players) -> None:
    laboratory = players.investigator
    laboratory.type("[id^=exhibit] [name=seal_no]", "A 4411")
    laboratory.type("[id^=exhibit] [name=net_mass_g]", "24350")
    laboratory.follow("[id^=exhibit] button", laboratory.translate("Take over"))
    laboratory.follow("main li a", "героин")
    laboratory.open_menu()
    laboratory.tap("[data-opens=step-result]")
    laboratory.fill_step("result", substance="geroin", net_mass_g="24345", used_g="5", report_no="X-1717")
    laboratory.see("[id^=result-]", "X-1717")
    laboratory.window.shoot("laboratory-result")
    laboratory.follow("nav [href='/']")
    players.team.see("[id^=result-]", "X-1717")


def test_case_is_handed_over_with_its_seizure(players: Players) -> None:
    coordinator = players.coordinator
    coordinator.follow("nav [href='/cases']")
    coordinator.follow("main a", "Burgut")
    coordinator.window.shoot("coordinator-case")
    coordinator.see("#story", f"stopped: {PLATE}, Boysun")
    coordinator.see("#offered", "heroin 24.35 kg")
    coordinator.follow("#offered button")
    coordinator.see("#story", "X-1717")
    coordinator.open_menu()
    coordinator.tap("[data-opens=step-transfer]")
    coordinator.window.do("run", "document.querySelector('#form-transfer select').value = 'tergov'")
    coordinator.taps += 2  # which open the list of units, and choose one
    coordinator.fill_step("transfer", reason="For investigation")
    coordinator.see("#handover", "has not been taken over by tergov yet")


def test_investigator_concludes_a_case_of_his_own(players: Players) -> None:
    coordinator, investigator = players.coordinator, players.investigator
    assert "For investigation" in investigator.see("[id^=case-]", "Burgut")
    investigator.window.shoot("investigator-now")
    investigator.follow("[id^=case-] .primary")
    story = investigator.see("#story", "X-1717")
    assert [told for told in ("A white MAN", TASK, "24,35") if told not in story] == []
    investigator.window.shoot("investigator-case")
    coordinator.see("#handover", "B. Aliyev took the case over")
    investigator.tap("#record-actions .primary", investigator.translate("Conclude the case"))
    investigator.type("#close [name=outcome]", "Sudga yuborildi")
    investigator.follow("#close .primary")
    investigator.see("#status:not(.good)")
    investigator.see("#outcome > :first-child", investigator.translate("conclusion of the case"))
    investigator.see("#story", "Sudga yuborildi")
    investigator.window.shoot("investigator-concluded")
    coordinator.window.shoot("coordinator-end")
    assert coordinator.taps + players.team.taps + investigator.taps <= TAPS_MAX
