"""A case on the page, at the terminal and on paper."""

import io
import re
from collections.abc import Iterator
from contextlib import redirect_stdout
from html import unescape

import pytest

from node.cli import main
from tests.support.page_world import AGREE, Units, Window, buttons, entered_window, form_inputs, running_units

pytestmark = pytest.mark.live
SEIZURE = ("add", "seizure", "region=UZ-SU")


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("cases"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        patch.setenv("COLUMNS", "300")
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with entered_window(units) as entered:
        yield entered


def text_of(html: str) -> str:
    return " ".join(unescape(re.sub("<[^>]*>", " ", html)).split())


def outputs(units: Units, window: Window, case: str) -> list[str]:
    """What the page shows above the case's own record, what is printed, and what `hamkor show` says."""
    with redirect_stdout(io.StringIO()) as terminal:
        main(["--home", str(units.nodes["tosheva"].home.path), "--lang", "en", "show", case[3:]])
    screen = window.get(case).partition('id="screen"')[2].partition('class="columns wide"')[0]
    return [text_of(screen), text_of(window.get(f"{case}/paper")), " ".join(terminal.getvalue().split())]


def choose(window: Window, path: str, fields: dict[str, str], words: str) -> str:
    """Send a form, and press the button of its dialog that has these words."""
    options = buttons(window.post(path, fields).json["dialog"])
    return window.send(path, fields, press=[option for option in options if words in option])


@pytest.mark.medium
def test_every_output_tells_the_same_story_and_follows_changes(units: Units, window: Window) -> None:
    case = window.send("/new/case", {"title": "Sariosiyo channel"})
    early = units.write(
        "karimov", *SEIZURE, "seized_at=21.11.2025 10:00", "items=geroin 400 g kukun", "vehicles=01A777BC"
    )
    late = units.write(
        "karimov", *SEIZURE, "seized_at=12.12.2025 10:00", "items=geroin 2 kg kukun", "suspects=Kim Oleg"
    )
    choose(window, f"/r/{late}/case", {}, "Sariosiyo channel")
    choose(window, f"{case}/add", {"words": "01 A 777 BC"}, "heroin 400 g")
    exhibit = units.write("karimov", "add", "evidence", "exhibit_no=E-17", "object=packets", f"record={late}")
    units.write("karimov", "evidence", "give", exhibit, "--to=imt-4", "--seal=A1", "--mass=2000")
    units.write("tosheva", "evidence", "take", exhibit, "--seal=A1", "--mass=1690")
    form = form_inputs(window.follow(f"{case}/new/rfi")) | {"to": "oct", "question": "Who sold the car?"}
    assert window.send("/new/rfi", form) == case
    facts = (
        "heroin 2.4 kg",
        "Kim Oleg",
        "name only",
        "E-17: packets",
        "now at imt-4",
        "No explanation that you can read for E-17",
    )
    for output in outputs(units, window, case):
        assert [fact for fact in facts if fact not in output] == []
        assert re.search("2025-11-21.*heroin 400 g.*2025-12-12.*310 g LESS.*Who sold the car", output)
        assert "The seizure of 2025-11-21 has no exhibit" in output
        assert "no answer yet from oct" in output
    assert "E-17" in window.get(f"/r/{late}")

    units.write("karimov", "reply", units.run("karimov", "rfi", "due")["rows"][0]["id"], "A dealer in Denov")
    units.write("tosheva", "comment", exhibit, "It had dried")
    units.write("karimov", "retract", early, "entered twice")
    units.write("karimov", "fix", late, "items=opiy 2 kg kukun")
    for output in outputs(units, window, case):
        assert all(fact in output for fact in ("A dealer in Denov", "It had dried", "RETRACTED", "opium 2 kg"))
        assert not re.search("no exhibit|no answer|No explanation that you can read for|heroin 2", output)
    units.write("karimov", "retract", late, "the wrong case number", "--allow=custody")
    for output in outputs(units, window, case):
        assert "now at imt-4" in output, "the exhibit of a retracted seizure is still somebody's to keep"
    units.run("karimov", "erase", late, "--ground=unfounded", "--reason=a mistake", "--yes")
    window.send(f"/r/{early}/case", {"leave": case[3:]})
    for output in outputs(units, window, case):
        assert not re.search("Kim Oleg|opium|heroin", output)


@pytest.mark.medium
def test_closing_warns_of_what_is_open_and_keeps_the_outcome(units: Units, window: Window) -> None:
    case = window.send("/new/case", {"title": "To close"})
    window.send(f"{case}/add", {"words": units.write("karimov", "alert", "send", "--to=imt-4", "Stop it")})
    assert "this field is required" in window.post(f"{case}/close").json["dialog"]
    dialog = window.post(f"{case}/close", {"outcome": "Convicted"}).json["dialog"]
    assert "An alert from oct is still in force" in dialog
    assert "Convicted" not in window.get(case)
    assert "Outcome: Convicted" in window.get(window.send(f"{case}/close", {"outcome": "Convicted"}, press=[AGREE]))
    assert units.run("tosheva", "show", case[3:])["fields"]["status"] == "closed"


@pytest.mark.parametrize("relation", ["part_of", "includes"])
@pytest.mark.medium
def test_a_link_to_a_case_reads_the_same_whichever_end_wrote_it(units: Units, window: Window, relation: str) -> None:
    case, person = (
        units.write("karimov", "add", "case", "title=Qarga"),
        units.write("karimov", "add", "person", "names=Olim"),
    )
    ends = (person, case) if relation == "part_of" else (case, person)
    units.write("karimov", "link", *ends, "--relation", relation)
    assert "<dt>part of</dt>" in window.get(f"/r/{person}")
    assert "<dt>includes</dt>" in window.get(f"/r/{case}")


@pytest.mark.medium
def test_marked_member_is_shown_only_for_a_purpose(units: Units, window: Window) -> None:
    case = window.send("/new/case", {"title": "Open to all"})
    window.send(
        f"{case}/add", {"words": units.write("karimov", "add", "person", "names=Qirgiy Ali", "handling.tlp=AMBER")}
    )
    assert not any("Qirgiy" in output for output in outputs(units, window, case))
    assert "Qirgiy" in window.get(window.send("/purpose", {"why": "case 9, duty officer", ":back": case}))
    assert re.search("TLP:AMBER.*Qirgiy", window.get(f"{case}/paper"), re.DOTALL)


# Tests that seal a record come last, because each later screen takes longer for decrypting it.


@pytest.mark.parametrize("protection", [{":readers": "imt-4"}, {":tlp": "AMBER"}])
def test_secret_case_leaves_no_trace_on_its_records(units: Units, window: Window, protection: dict[str, str]) -> None:
    case = window.send("/new/case", {"title": "Burgut"} | protection, press=[AGREE] * (":readers" in protection))
    record = units.write("karimov", "add", "person", "names=Lochin Bek")
    window.send(f"{case}/add", {"words": record})
    assert case[3:10] not in str(units.nodes["karimov"].ask("show", prefix=record, plain=True))
    assert "Lochin Bek" in window.get(window.send("/purpose", {"why": "case 8, duty officer", ":back": case}))
    assert re.search('class="handling">(SEALED|TLP:AMBER).*Lochin Bek', window.get(f"{case}/paper"), re.DOTALL)
    screen = window.get(window.send(f"/r/{record}/case", {"leave": case[3:], ":back": case}))
    assert "Lochin Bek" not in screen.partition('id="screen"')[2].partition('id="history"')[0]
