"""Intelligence, a correction and an exhibit, by somebody who knows only the first word of each command."""

import re
import shlex
import sys
from contextlib import chdir
from pathlib import Path

import pytest

from keys.keyfile import load_key_file
from node.cli import main
from tests.support.open_store import store_stays_open as store_stays_open
from tests.support.sealed_town import Town

SEIZURE = "add seizure seized_at=now region=Buxoro 'items=heroin 2.35 kg powder; opium 5 g powder'"


@pytest.fixture(scope="module")
def town(town_folder):
    with chdir(town_folder):
        yield Town()


@pytest.fixture
def sit(town, monkeypatch, capsys):
    """Runs a command at a terminal, where exactly these lines are typed; gives the screen."""

    def run(command, *typed, by="Karimov", status=0):
        lines = list(typed)

        def line(prompt, _there=""):
            sys.stderr.write(f"{prompt}\n")
            return lines.pop(0)

        with monkeypatch.context() as patch:
            for stream in (sys.stdin, sys.stderr):
                patch.setattr(stream, "isatty", lambda: True, raising=False)
            for module in (
                "cli.terminal.prompt",
                "cli.terminal.prompter",
                "cli.views.questionnaire",
                "cli.commands.exhibits.exhibit_questions",
            ):
                patch.setattr(f"node.{module}.line", line)
            patch.setattr("getpass.getpass", lambda _prompt: "a long pass phrase 1")
            patch.setenv("HAMKOR_KEY", f"{by}.key")
            ended = main(["--home", "mia-hq", *shlex.split(command)])
        screen = capsys.readouterr()
        assert (ended, lines) == (status, []), screen.err
        return screen

    return run


def fields(town, screen, by="Karimov"):
    return town.json(f"show {screen.out.split()[0]}", by)["fields"]


def test_intelligence_for_one_agency_takes_a_text_and_two_grades(town, sit):
    screen = sit("--lang ru new", "4", "3", "Синяя фура", "В", "2", "7", "срочно", "9", "Термез", "6", "14.03.2025", "")
    sent = fields(town, screen, "Tosheva")
    assert sent.pop("report_no").startswith("mia-hq/")
    assert sent == {
        "narrative": "Синяя фура", "source_grade": "B", "info_grade": "2", "precedence": "priority", "place": "Термез",
        "region": "UZ-SU", "reporting_unit": "mia-hq", "activity_at": "2025-03-14T00:00:00+05:00",
        "activity_at_as_written": "2025-03-14",
    }  # fmt: skip
    assert screen.err.index("Tosheva") > screen.err.index("Что известно?")  # they were just chosen from a menu
    assert re.findall(r"^  1 .*: +(.*)", screen.err, re.MULTILINE) == ["Синяя фура"] * 4  # as it was asked first
    assert "Umarov" not in screen.err
    assert town.json(f"show {screen.out.split()[0]}", "Tosheva")["sealed"]


@pytest.mark.medium
def test_add_asks_for_what_it_lacks_and_a_region_follows_its_place(town, sit):
    screen = sit("add location", "Termiz", "", "1", "Buxoro", "")
    assert fields(town, screen) == {"address": "Buxoro", "region": "UZ-BU"}
    assert fields(town, sit("add vehicle make=MAN", "01 A 777 BC", "", "")) == {"make": "MAN", "plate": "01A777BC"}


@pytest.mark.parametrize("command", ["new", "add", "add intel", "evidence", "evidence give", "evidence take 1234"])
def test_without_a_terminal_nothing_is_asked(town, command):
    assert town.run(command, "Karimov")[0] == 2


@pytest.mark.usefixtures("store_stays_open")
def test_person_is_asked_whether_a_point_marks_thousands_and_a_script_is_stopped(town, sit):
    command = "add evidence object=bag place=Termiz exhibit_no=E-9 seal_no=S-9 net_mass_g=1.020"
    assert fields(town, sit(command, "2"))["net_mass_g"] == "1020"
    assert "--allow amount" in town.refused(command.replace("-9", "-10"), "Karimov")
    exhibit = town.json(command.replace("-9", "-10") + " --allow amount", "Karimov")["ids"][0]
    assert town.json(f"show {exhibit}")["fields"]["net_mass_g"] == "1.020"


@pytest.mark.usefixtures("store_stays_open")
def test_a_correction_keeps_the_form_and_a_thousandfold_one_is_asked_about(town, sit):
    record = town.json(SEIZURE, "Karimov")["ids"][0]
    assert "a factor of 975" in sit(f"fix {record} items[0].amount=2.410 items[0].unit=g", "1", "", status=2).err
    screen = sit(f"--lang uz fix {record}", "3", "geroin 2,410 g", "1", "", "", "3", "geroin 2,410 g", "2", "")
    assert "2 g 410 mg. Farq 975 baravar" in screen.err
    items = town.json(f"show {record}")["fields"]["items"]
    assert [(item["mass_g"], item["form"]) for item in items] == [("2410", "powder"), ("5", "powder")]


@pytest.mark.medium
@pytest.mark.usefixtures("store_stays_open")
def test_an_exhibit_is_registered_given_and_taken_by_questions(town, sit):
    seizure = town.json(SEIZURE.replace("2.35", "7").replace("Buxoro", "Navoiy"), "Karimov")["ids"][0]
    exhibit = fields(town, sit("evidence", "1", "1", "2", "E-1", "A 004411", "2410,5", "", "", "y"))
    assert (exhibit["record"], exhibit["object"], exhibit["net_mass_g"]) == (seizure, "opium powder", "2410.5")
    sit(f"evidence give {seizure}", "", "scc", "", "", "")
    assert "no exhibit is waiting" in sit("evidence take", by="Aliyev", status=2).err
    assert "2.5 g LESS" in sit("evidence take --seal А 004411", "", "some", "2.408", "2", "y", "", by="Tosheva").err
    (row,) = town.json("evidence list")["rows"]
    sit(f"evidence give --to lab --mass 2408 --seal B7 {row['short']}", "y", "y", by="Tosheva")
    first, second = town.json("evidence list")["rows"][0]["moves"]
    assert (first["give"]["to"], first["difference_g"], first["seal_differs"]) == ("scc-hq", "-2.5", False)
    assert second["give"]["seal_no"] == "B7"


@pytest.mark.usefixtures("store_stays_open")
@pytest.mark.medium
def test_a_seizure_without_an_exhibit_leads_to_registering_one(town, sit):
    seizure = town.json(SEIZURE.replace("2.35", "90").replace("Buxoro", "Xorazm"), "Karimov")["ids"][0]
    sit(f"evidence give {seizure} --to lab", "", "1", "", "C 1", "90 kg", "", "", "", "", "y", "y")
    (move,) = next(row for row in town.json("evidence list")["rows"] if row["seal_no"] == "C 1")["moves"]
    assert (move["give"]["to"], move["give"]["net_mass_g"]) == ("lab", "90000")


@pytest.mark.usefixtures("store_stays_open")
def test_lines_with_several_answers_are_taken_apart(town, sit):
    screen = sit(
        "seizure", "14.03.2025 at 2 pm", "Termiz", "75 A 128 BB white Nexia", "", "Ergashev Botir 1988, Qodirov Aziz",
        "2", "", "heroin 2 kg 350 g powder, 40 tablets of tramadol", "", "in the tank", "", "",
    )  # fmt: skip
    sent = fields(town, screen)
    assert (sent["seized_at"], sent["vehicles"]) == ("2025-03-14T14:00:00+05:00", ["75A128BB"])
    assert sent["suspects"] == ["Ergashev Botir 1988", "Qodirov Aziz"]
    assert [(item["substance"], item["amount"]) for item in sent["items"]] == [("heroin", "2.350"), ("tramadol", "40")]
    assert sent["narrative"] == "in the tank; white Nexia"
    record = screen.out.split()[0]
    told = sit(f"fix {record}", "3", "75A128BB with a trailer", "").err
    assert told.index("Every agency will read it") < told.index("Sign and send?")
    assert "Attached files" not in told
    assert town.json(f"show {record}")["fields"]["narrative"] == "in the tank; white Nexia; with a trailer"
    Path("tank.txt").write_text("a photo")
    town.ok(f"attach {record} tank.txt", "Karimov")
    assert "Attached files stay" in sit(f"fix {record}", "", status=2).err


@pytest.mark.usefixtures("store_stays_open")
@pytest.mark.medium
def test_the_seizure_that_happened_last_comes_first_and_a_taker_hears_that_all_agrees(town, sit):
    last = town.json(SEIZURE.replace("2.35", "11").replace("Buxoro", "Jizzax"), "Karimov")["ids"][0]
    for day in ("2024-01-05", "2024-02-05"):
        town.json(SEIZURE.replace("now", day), "Karimov")
    screen = sit("evidence", "1", "1", "1", "E-9", "D 9", "35,5", "", "", "y")
    assert fields(town, screen)["record"] == last
    exhibit = screen.out.split()[0]
    sit(f"evidence give {exhibit} --to scc-hq --seal D9 --mass 35.5")
    told = sit(f"--lang ru evidence take {exhibit}", "D9", "35,5", "", by="Tosheva").err
    assert "совпадают с переданными: D9, 35,5 г" in told
    assert told.index("ведомств") < told.index("пломбы")


@pytest.mark.usefixtures("store_stays_open")
def test_kilograms_typed_as_grams_are_questioned_and_a_giver_hears_of_changes(town, sit):
    seizure = town.json(SEIZURE.replace("2.35", "2.45").replace("Buxoro", "Andijon"), "Karimov")["ids"][0]
    screen = sit("new evidence", seizure, "1", "E-20", "F 1", "2.45", "", "", "", "5", "2.45 kg", "")
    assert f"= {seizure[:7]} mia " in screen.err
    assert "The exhibit weighs 2.45 g, but the seizure has heroin 2.45 kg" in screen.err
    assert fields(town, screen)["net_mass_g"] == "2450"
    give = f"evidence give {screen.out.split()[0]} --to scc-hq --seal F2 --mass 2400"
    told = sit(give, "", status=1).err
    assert "the seal differs: last recorded F 1, now F2" in told
    assert "the mass differs: last recorded 2450 g, now 2400 g" in told
    assert "the mass differs" in town.ok(give, "Karimov"), "a script is warned, but not asked"
    assert "seal F2, 2400 g" in " ".join(town.ok("handover", "Tosheva").split())


def test_form_finds_a_phone_beside_a_name_in_sealed_records_or_says_that_it_did_not_look(town, sit, monkeypatch):
    town.report("'The courier uses +998 90 123 45 67' --to Karimov", "Tosheva")
    typed = ("now", "Termiz", "no", "Norqobilov +998 90 123 45 67", "no", "heroin 1 kg powder", "", "", "no", "")
    assert "sealed records were NOT searched" in " ".join(sit("seizure", *typed).err.split())
    unlocked = load_key_file(Path("Karimov.key"), b"a long pass phrase 1")
    monkeypatch.setattr("node.app.core.session.unprotected_key", lambda _path: unlocked)
    told = " ".join(sit("seizure", *typed).err.split())
    assert re.search("45 67: KNOWN: [^?]*1 intelligence report", told)
    assert "NOT searched" not in told


def test_declining_to_seal_says_only_that_nothing_was_written(sit):
    told = sit("add case title=Oq --to sss", "n", status=2).err
    assert "nothing was written" in told
    assert "--yes" not in told


def test_readers_are_listed_once_and_so_is_each_of_them(sit):
    screen = sit("new intel", "2", "A grey van", "B", "2", "").err
    assert (screen.count("who will be able to read it"), screen.count("Saidov")) == (1, 1)


@pytest.mark.medium
def test_a_terminal_says_that_a_correction_is_a_step_on_the_record(town, sit, monkeypatch):
    record = town.json("add case title=Termiz", "Karimov")["ids"][0]
    assert re.fullmatch(r"[0-9a-f]{10}\n", town.run(f"fix {record} title=Denov", "Karimov")[1])
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    for command in (f"fix {record} title=Boysun", f"comment {record} seen", f"tag {record} urgent"):
        assert re.fullmatch(rf"Written on record {record[:7]}, as step [0-9a-f]{{10}}\n", sit(command).out)


@pytest.mark.parametrize(
    ("command", "advice"),
    [("fix", "which record?"), ("add intel --sealed", "--to WHO"), ("comment 1234 seen --sealed", "--to WHO")],
)
def test_a_wrong_command_line_is_told_what_it_needs(town, command, advice):
    assert advice in town.refused(command)


@pytest.mark.medium
def test_a_list_does_not_speak_of_searching(town):
    town.report("Qizil --to sss", "Umarov")
    for command in ("alert list", "wanted"):
        assert "not searched" not in town.refused(command)
    assert "sealed entries of all types" in town.refused("wanted")
