"""What somebody who is new meets at a terminal: a key, a paper, a lost laptop, help."""

import io
import re
import shutil
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from unittest.mock import Mock

import pytest

from node.cli import main
from node.cli.commands.enrol.setup import _ask_agency
from node.cli.terminal.prompter import TerminalPrompter
from node.system.accounts import account_folder
from node.text.i18n import LANGUAGES
from sim.exercise.command import case_of, tell_scores
from sim.exercise.debrief import Debrief, FactSpread, TeamKnowledge
from sim.exercise.score import ExpectationResult
from tests.support.open_store import store_stays_open as store_stays_open
from tests.support.sealed_town import Town, town

__all__ = ["town"]
SEIZURE = "add seizure region=UZ-SU place=Termiz --yes 'items:=[{}]' seized_at=now".format(
    '{"substance": "heroin", "form": "powder", "amount": "2410", "unit": "g"}'
)
Typing = Callable[..., str]


class Screen(io.StringIO):
    def isatty(self) -> bool:
        return True


@pytest.fixture
def typing(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Typing:
    """Type a command and answers at a terminal of 80x24, on an account of one's own; gives the screen."""
    (tmp_path / "account").mkdir()
    for name, value in {"HOME": tmp_path / "account", "COLUMNS": 80, "LINES": 24, "NO_COLOR": 1}.items():
        monkeypatch.setenv(name, str(value))

    def run(words: str, *answers: str, status: int = 0) -> str:
        screen, left = Screen(), list(answers)

        def answer(prompt: str = "") -> str:
            screen.write(f"{prompt}\n")
            return left.pop(0)

        with monkeypatch.context() as patch:
            for stream in ("stdin", "stdout", "stderr"):
                patch.setattr(sys, stream, screen)
            patch.setattr("builtins.input", answer)
            patch.setattr("getpass.getpass", answer)
            patch.setattr("node.cli.terminal.prompter.wait_readable", lambda *_: [])
            assert (main(words.split()), left) == (status, []), screen.getvalue()
        return screen.getvalue()

    return run


@pytest.mark.usefixtures("store_stays_open")
def test_a_paper_is_of_the_period_that_was_said_and_replaces_none(town: Town, typing: Typing) -> None:
    town.ok(SEIZURE, "Karimov")
    town.ok("ask scc-hq 'what came this month'", "Karimov")
    answer = town.json("report this year")
    page = Path(answer["file"]).read_text()
    assert (answer["records"], "2.41" in page, "what came" in page) == (2, True, False)
    assert "what came" in Path(town.json("report type:rfi,seizure")["file"]).read_text()
    screen = typing("--home mia-hq report", "whenever", "4")
    assert all(
        text in screen for text in ("not recognised as a period", "1 January", "seizures: 1", "2.41 kg", "xdg-open")
    )
    assert "NO SEIZURE MATCHES «for the chief»" in typing("--home mia-hq report for the chief")
    pages = [path.read_text() for path in Path().glob("report-*.html")]
    assert (len(pages), page in pages) == (4, True)
    assert not any("No seizure is on record" in one for one in pages)

    town.report(f"'{'The truck crossed at Yallama again. ' * 4}Its owner is in Toshkent.'")
    assert all("Toshkent." in typing(f"--home mia-hq {words}") for words in ("find truck", "news"))

    screen = typing("--home mia-hq stolen imt-4")
    assert screen.endswith("  hamkor --home mia-hq stolen imt-4 --key scc.key\n")
    assert (" revoke imt-4" in screen, "be revoked" in screen) == (False, False)
    assert "NOTHING IS REVOKED YET" in "".join(screen.splitlines()[-5:])
    assert typing("--home mia-hq stolen", "", "imt-4").endswith(screen)
    town.ok("stolen imt-4 --yes", "scc")
    town.carry("mia-hq", "imt-4")
    status = "".join(town.run("status", at="imt-4")[1:])
    assert ("reported stolen" in status, "rekey" in status) == (True, False)


def test_an_officers_key_is_made_by_questions_and_found_again(town: Town, typing: Typing) -> None:
    assert "Agency: scc; unit: imt-4" in typing("--home imt-4 help writing")
    screen = typing(
        "--home imt-4 officer new --kdf interactive", "Турсунов Азиз", "my own words", "my own words", "wrong words", ""
    )
    assert screen.endswith("  hamkor certify --key scc.key\n")
    assert "BEGIN HAMKOR CARD" in typing("--home imt-4 officer new", "y", "")
    secret = "a long pass phrase 1"
    screen = typing("--home mia-hq certify account/tursunov-aziz.card --key scc.key", secret)
    assert screen.index("officer Турсунов Азиз of scc, unit imt-4") < screen.index("Passphrase")
    assert "Passphrase for Турсунов Азиз" in typing("--home mia-hq add case title=x", "my own words")
    assert "no key was given" in town.refused("add case title=x")  # a program names its key, as ever


def test_enter_takes_the_inviters_agency_or_none(monkeypatch: pytest.MonkeyPatch) -> None:
    answers = ["", "", "sss", "1", "", "2", "3", "y"]
    monkeypatch.setattr(TerminalPrompter, "is_present", lambda _self: True)
    monkeypatch.setattr("node.cli.terminal.prompter.line", lambda _: answers.pop(0))
    names, authority = ["mia", "scc", "sss"], Mock(**{"council.members": {}})
    assert [_ask_agency(names, authority, inviting) for inviting in ("scc", "")] == ["scc", "sss"]
    assert [_ask_agency(names, authority, "scc") for _ in range(2)] == ["scc", "sss"], "another is asked about"
    assert not answers


@pytest.mark.usefixtures("store_stays_open")
def test_news_of_a_period_has_ones_own_and_handover_counts_alerts_that_hold(
    town: Town, typing: Typing, monkeypatch: pytest.MonkeyPatch
) -> None:
    town.ok(SEIZURE, "Karimov")
    monkeypatch.setenv("HAMKOR_KEY", "Karimov.key")
    for words in ("since yesterday", "вчера", "со вчера", "kecha", "kechadan beri", "--since yesterday"):
        assert "Termiz" in typing(f"--home mia-hq news {words}").partition("your unit wrote")[2], words
    assert "Termiz" not in typing("--home mia-hq news", status=1)
    assert "give the time only once" in typing("--home mia-hq news kecha --since 3d", status=2)

    town.ok("alert send --to imt-4 'Stop the Cobalt'", "Karimov")
    alert = town.json("alert list")["rows"][0]["id"]
    town.ok(f"alert ack {alert}", "Yusupov")
    monkeypatch.setenv("LINES", "8")
    screen = typing("--home mia-hq handover")
    assert ("still in force: 1" in screen, "open alerts: 1" in screen, "Nothing was" in screen) == (True, False, False)
    town.ok(f"alert cancel {alert} found", "Karimov")
    screen = typing("--home mia-hq handover")
    assert ("cancellations not acknowledged" in screen, "open alerts: 1" in screen) == (True, False)


@pytest.mark.parametrize("language", LANGUAGES)
def test_the_first_screen_names_the_rare_commands_too(town: Town, typing: Typing, language: str) -> None:
    screen = typing(f"--lang {language} --home imt-4")
    assert all(f"\nhamkor {name} " in screen for name in ("import", "stolen", "watch"))
    assert (screen.count("\n") < 24, max(map(len, screen.splitlines())) <= 80) == (True, True)
    assert "hamkor setup " in typing(f"--lang {language} --home nowhere")


@pytest.mark.parametrize("language", LANGUAGES)
def test_help_fits_the_screen_or_ends_with_what_matters(typing: Typing, language: str) -> None:
    for words in ("help", "help write", "help look", "help units", "help writing"):
        assert typing(f"--lang {language} {words}").count("\n") < 24, words
    first_screen = set(re.findall(r"\w+", typing(f"--lang {language} help")))
    assert {"report", "alert", "sighting", "case", "due", "evidence", "stolen", "exercise"} <= first_screen
    assert "xlsx, ods" in " ".join(" ".join(typing(f"--lang {language} help import").splitlines()[-10:]).split())
    screen = typing(f"--lang {language} officer", status=2)
    assert ("\n  hamkor officer new  " in screen, "\n  hamkor officer card  " in screen) == (True, True)


@pytest.mark.parametrize(("told_ms", "is_blamed"), [(None, False), (1, True)])
def test_the_debrief_blames_nobody_for_what_was_never_sent(
    told_ms: int | None, is_blamed: bool, capsys: pytest.CaptureFixture[str]
) -> None:
    case = case_of("joint-seizure")[0]
    came = tuple(ExpectationResult(one, told_ms, None) for one in case.expected)
    words = (FactSpread(case.facts[0], None, (TeamKnowledge("oct", None, None, None),)),)
    tell_scores(Debrief(case, "net", 1, (), came, words, {"verdict": "sound"}), "en")
    assert ("nobody recorded it" in capsys.readouterr().out) == is_blamed


def test_a_guessed_command_is_answered_with_the_right_one(capsys: pytest.CaptureFixture[str]) -> None:
    for words, advice in (
        (["search", "Karimov"], "the closest is: hamkor find"),
        (["seal", "3fa9c1d"], "sealed only when it is written"),
        (["alert", "Stop white Nexia"], "hamkor alert send --to UNIT"),
        (["delete", "3fa9c1d"], "hamkor retract ID"),
        (["edit", "3fa9c1d"], "hamkor fix ID"),
        (["officer", "list"], "hamkor authority"),
        (["--lang", "en", "evidence", "add", "--key", "mine.key"], "hamkor new evidence"),
    ):
        with suppress(SystemExit):
            main(words)
        assert advice in capsys.readouterr().err


def test_a_guessed_word_is_a_search_only_for_a_script(
    town: Town, typing: Typing, capsys: pytest.CaptureFixture[str]
) -> None:
    for word, command in {"list": "news", "start": "run", "sync": "stick", "whoami": "who NAME"}.items():
        assert f"  hamkor {command}  " in typing(f"--home mia-hq {word}", status=2)
        assert main(["--home", "mia-hq", word]) == 1
        assert re.search(f"if you meant a command: .*hamkor (--home mia-hq )?{command}", capsys.readouterr().err)


def test_mistakes_are_named_before_anything_is_asked(
    town: Town, typing: Typing, monkeypatch: pytest.MonkeyPatch
) -> None:
    record = town.json(SEIZURE, "Karimov")["ids"][0]
    monkeypatch.setenv("HAMKOR_KEY", "Karimov.key")
    assert 'in quotes: "place=Boysun posti"' in town.refused(f"fix {record} place=Boysun posti", "Karimov")
    screen = typing(f"--home mia-hq fix {record} amount=2.45", status=2)
    assert ("items[0].amount" in screen, "Every agency" in screen) == (True, False)
    assert "mia has no desk yet" in typing("--home mia-hq hit 75K482MA", status=3)


@pytest.mark.usefixtures("store_stays_open")
def test_an_alert_comes_first_and_outlives_a_foreign_cancellation(town: Town, typing: Typing) -> None:
    town.ok("alert send --to imt-4 --target 75D555DD 'Stop the Cobalt'", "Karimov")
    alert = town.json("alert list")["rows"][0]["short"]
    town.ok("ask scc-hq 'Who owns 75D555DD?'", "Karimov")
    assert typing("--home mia-hq 75D555DD").splitlines()[1] == f"{alert}  ALERT IN FORCE"
    town.ok(f"alert cancel {alert} found --yes", "Tosheva")
    for command in ("alert list", "find type:alert", "handover"):
        assert f"DOES NOT END alert {alert}: only mia" in typing(f"--home mia-hq {command}"), command


@pytest.mark.medium
def test_a_plate_that_is_only_in_an_alerts_text_is_pointed_out(town: Town, typing: Typing) -> None:
    sending, secret = "--home mia-hq alert send --to imt-4 --key Karimov.key", "a long pass phrase 1"
    screen = typing(f"{sending} Stop 40D999EE and 75D555DD", "2", "", secret)
    assert ("2 [ ] 75D555DD" in screen, "only in the text" in screen) == (True, False)
    screen = typing(f"{sending} --target 40D999EE Stop it and 75D555DD --yes", secret)
    town.ok(re.search(r"hamkor (fix \w+ targets\+=\S+)", screen)[1], "Karimov")
    assert {target["value"] for target in town.json("wanted")["targets"]} == {"40D999EE", "75D555DD"}
    assert "only in the text" not in typing(f"{sending} --target 01A777BC Stop 01A777BC", secret)


@pytest.mark.medium
def test_the_first_screen_says_when_a_key_is_revoked_or_not_the_only_one(
    town: Town, typing: Typing, monkeypatch
) -> None:
    for name in ("Karimov", "Tosheva"):
        shutil.copy(f"{name}.key", account_folder())
    assert "several keys: set HAMKOR_KEY" in typing("--home mia-hq")
    monkeypatch.setenv("HAMKOR_KEY", "Karimov.key")
    assert "REVOKED" not in typing("--home mia-hq")
    town.ok("revoke Karimov --reason lost --yes", "mia")
    assert "YOUR KEY WAS REVOKED" in typing("--home mia-hq")


def test_the_form_of_an_alert_takes_two_units_in_one_answer(town: Town, typing: Typing) -> None:
    answers = ["imt-4 va scc-hq", "", "Stop", "75D555DD", "", "1", "1", "", "a long pass phrase 1"]
    typing("--home mia-hq new alert --key Karimov.key", *answers)
    assert town.json("find 75D555DD")["hits"][0]["fields"]["to"] == ["imt-4", "scc-hq"]
