"""A purpose reaches only the readers of what it has shown, and never by surprise."""

from pathlib import Path

import pytest

from node.api.signed_reading import sign_reading
from node.app.core.purpose_readers import Errand, PurposeUse, gets_purpose
from node.cli.terminal.session import TerminalSession
from tests.support.sealed_town import answering
from tests.support.sealed_town import town as town
from tests.support.writing_officers import KARIMOV

SECRET, FIXED = "operation Qoraquyun", "no purpose is recorded"


@pytest.fixture
def marked(town):
    return town.json("add case title=Oddiy handling.tlp=AMBER", "Tosheva")["ids"][0]


def list_readings(town):
    answer = town.json("consultations")
    return [*answer["rows"], *answer["pending"]]


@pytest.mark.parametrize(
    ("use", "is_opened_record", "expected"),
    [
        (PurposeUse(), False, True),
        (PurposeUse(Errand.CHECK), False, True),
        (PurposeUse(Errand.HINT), False, False),
        (PurposeUse(is_about_sealed=True), False, True),
        (PurposeUse(Errand.CHECK, is_about_sealed=True), False, False),
        (PurposeUse(is_about_sealed=True, opened_id=b"id"), False, False),
        (PurposeUse(Errand.CHECK, is_about_sealed=True, opened_id=b"id"), True, True),
    ],
)
def test_who_gets_the_purpose(use, is_opened_record, expected):
    assert gets_purpose(use, is_opened_record=is_opened_record) is expected


@pytest.mark.parametrize("line", ["find Qoraqyun", "find Qoraqyun type:case", "stats Qoraqyun"])
def test_search_that_shows_no_marked_record_is_signed_with_the_fixed_text(town, marked, line):
    town.ok("add seizure seized_at=now region=UZ-SU items='opium 1 kg' handling.tlp=AMBER", "Tosheva")
    town.run(f"{line} --why '{SECRET}'", "Karimov")
    (reading,) = list_readings(town)
    assert reading["why"] == FIXED
    assert "Karimov" in town.ok("consultations")


def test_search_that_shows_a_marked_record_is_one_reading_with_its_purpose(town, marked):
    town.ok(f"find Oddiy --why '{SECRET}'", "Karimov")
    (reading,) = list_readings(town)
    assert (reading["why"], [record["id"] for record in reading["records"]]) == (SECRET, [marked])


def test_released_program_signs_its_own_purpose_for_an_empty_search(town, marked):
    session = KARIMOV.start_session()
    signer = session.signer(session.key[0])[0]
    with TerminalSession(home_option=Path("mia-hq")).node() as node:
        held = node.ask("find", words="Qoraqyun", why="patrol 3", command="find", officer=signer.public, sign=True)
        node.ask("signed", **sign_reading(signer, held["to_sign"], "find", "patrol 3"))
    assert [row["why"] for row in list_readings(town)] == ["patrol 3"]


@pytest.mark.parametrize("words", ["Oddiy", "Qoraqyun"])
def test_person_who_declines_a_standing_purpose_reads_nothing_whatever_would_match(town, marked, monkeypatch, words):
    monkeypatch.setenv("HAMKOR_WHY", SECRET)
    with answering("no"):
        _status, out, notes = town.run(f"find {words}", "Karimov")
    assert marked[:7] not in out
    assert SECRET in notes
    assert "goes on without a purpose" in notes
    monkeypatch.delenv("HAMKOR_WHY")
    assert not list_readings(town)


def test_person_agrees_once_for_each_text_which_is_not_saved(town, marked, monkeypatch):
    monkeypatch.setenv("HAMKOR_WHY", SECRET)
    told = town.refused("find Oddiy", "Karimov")  # a script agrees to nothing
    assert ("every agency can read the purpose" in told, marked[:7] in told) == (True, False)
    assert marked[:7] in town.ok("find Oddiy --allow purpose", "Karimov")  # that holds for one command
    with answering("yes"):
        assert marked[:7] in town.ok("find Oddiy", "Karimov")
        assert "HAMKOR_WHY" not in town.ok("find Oddiy", "Karimov")
    assert "Qoraquyun" not in Path("Karimov.key.seen").read_text()
    monkeypatch.setenv("HAMKOR_WHY", "another inquiry")
    with answering("yes"):
        town.ok("find Oddiy", "Karimov")


@pytest.mark.parametrize("line", ["handover", "news", "alert list", "rfi list", "find courier"])
def test_marked_text_is_printed_with_its_mark(town, line):
    marked = "to=mia-hq handling.tlp=AMBER"
    town.ok(f"add alert kind=alert status=actual targets=80A811AA instruction='the courier' {marked}", "Tosheva")
    town.ok(f"add rfi urgency=normal question='the courier' {marked}", "Tosheva")
    lines = [text for text in town.ok(f"{line} --why 'file 3'").splitlines() if "courier" in text]
    assert lines
    assert all("[AMBER]" in text for text in lines)


def test_report_that_lists_no_marked_record_publishes_no_purpose(town, marked):
    town.ok("add seizure seized_at=now region=UZ-SU items='heroin 5 kg powder'", "Karimov")
    town.ok(f"report --why '{SECRET}'", "Karimov")
    assert SECRET not in str(list_readings(town))
