"""The screen, the paper and the terminal have the same contents of a case, and its total explains itself."""

import io
import re
from contextlib import redirect_stdout
from html import unescape

import pytest

from node.cli import main
from tests.support.page_world import entered_window, form_inputs, running_units, with_ids

pytestmark = pytest.mark.live


@pytest.fixture(scope="module")
def units(tmp_path_factory):
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("contents"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        patch.setenv("COLUMNS", "300")
        yield running


@pytest.fixture(scope="module")
def window(units):
    with entered_window(units) as entered:
        yield entered


def outputs(units, window, case):
    with redirect_stdout(io.StringIO()) as terminal:
        main(["--home", str(units.nodes["tosheva"].home.path), "--lang", "en", "show", case])
    pages = (with_ids(window.get(f"/r/{case}")).partition('class="columns wide"')[0], window.get(f"/r/{case}/paper"))
    return [
        " ".join(text.split())
        for text in (*(unescape(re.sub("<[^>]*>", " ", page)) for page in pages), terminal.getvalue())
    ]


def seize(units, officer, day, items, *more):
    return units.write(officer, "add", "seizure", f"seized_at={day} 10:00", "region=UZ-SU", f"items={items}", *more)


def open_case(units, *members):
    case = units.write("tosheva", "add", "case", "title=Lochin")
    for member in members:
        units.write("tosheva", "case", "add", case, member)
    return case


def test_every_members_remarks_and_files_are_in_the_case(units, window):
    seizure = seize(units, "tosheva", "2026-01-05", "geroin 2 kg")
    exhibit = units.write("tosheva", "add", "evidence", f"record={seizure}", "exhibit_no=E-1", "object=heroin")
    person = units.write("tosheva", "add", "person", "names=Saidov Rustam")
    for record, name in ((seizure, "protocol"), (exhibit, "laboratory"), (person, "passport")):
        (units.folder / f"{name}.txt").write_text(name)
        units.write("tosheva", "attach", record, str(units.folder / f"{name}.txt"), "--yes")
        units.write("karimov", "comment", record, f"On the {name}")
    for text in outputs(units, window, open_case(units, seizure, person)):
        for name in ("protocol", "laboratory", "passport"):
            assert (f"{name}.txt" in text, f"On the {name}" in text) == (True, True), name


def test_drug_of_the_uncounted_report_is_named_at_the_joining_and_beside_the_total(units, window):
    first = seize(units, "tosheva", "2026-02-05", "geroin 500 g", "vehicles=80A111AA")
    second = seize(
        units, "karimov", "2026-02-05", "geroin 500 g; opiy 2 kg", "vehicles=80A111AA", "counting_agency=scc"
    )
    case = open_case(units, first, second)
    assert all("possibly the same seizure, counted twice" in text for text in outputs(units, window, case))
    answers = [str(units.run(officer, "same", first, second)) for officer in ("tosheva", "karimov")]
    assert ["NOT COUNTED: opium 2 kg" in answer for answer in answers] == [True, True]
    assert ["Once both units have answered" in answer for answer in answers] == [True, False]
    for text in outputs(units, window, case):
        assert f"NOT COUNTED: opium 2 kg. Report {second[:7]}" in text
        assert (f"not counted: a second report of {first[:7]}" in text, "counted twice" in text) == (True, False)
    assert all("NOT COUNTED: opium" in text for text in outputs(units, window, open_case(units, first)))
    for text in outputs(units, window, open_case(units, second)):
        assert "NOT COUNTED" not in text
        assert "of the same seizure says heroin 500 g. Figures count that one." in text


def test_reports_that_differ_are_one_seizure_only_by_a_claim_that_no_writer_denies(units, window):
    first, second = (
        seize(units, who, day, "gashish 9 g") for who, day in (("tosheva", "2026-03-05"), ("karimov", "2026-04-05"))
    )
    case = open_case(units, first, second)
    for officer, options, is_doubtful in (("tosheva", (), True), ("karimov", ("--no",), False)):
        units.write(officer, "same", first, second, *options)
        assert ("counted twice" in outputs(units, window, case)[1]) == is_doubtful


def test_sealed_report_outside_a_plain_case_is_labelled_on_screens_and_left_off_paper(units, window):
    first = seize(units, "karimov", "2026-05-05", "geroin 500 g")
    second = seize(units, "tosheva", "2026-05-05", "geroin 500 g; kokain 2 kg", "--to=imt-4,oct", "--yes")
    case = open_case(units, first)
    assert "SEALED" not in outputs(units, window, case)[1]
    for officer in ("tosheva", "karimov"):
        units.write(officer, "same", second, first)
    screen, paper, _terminal = outputs(units, window, case)
    assert ("[sealed] NOT COUNTED: cocaine" in screen, "cocaine" in paper, "SEALED" in paper) == (True, False, False)
    assert [row["sealed"] for row in units.run("tosheva", "stats", "2026-05")["uncounted"]] == [True]


def test_drug_and_plate_of_a_sealed_member_are_labelled(units, window):
    plain = seize(units, "tosheva", "2026-06-05", "geroin 5 g", "vehicles=80A555AA")
    sealed = seize(units, "tosheva", "2026-06-07", "kokain 777 g", "vehicles=80A777AA", "--to=imt-4,oct", "--yes")
    screen, paper, _terminal = outputs(units, window, open_case(units, plain, sealed))
    assert ("[sealed] cocaine 777 g" in screen, "[sealed] heroin" in screen) == (True, False)
    assert ("[sealed] 80A777AA" in paper, "[sealed] 80A555AA" in paper) == (True, False)


@pytest.mark.parametrize("type_name", ["seizure", "rfi"])
def test_record_that_is_begun_from_a_case_has_its_readers_and_mark(units, window, type_name):
    case = units.write("tosheva", "add", "case", "title=Burgut", "handling.tlp=AMBER", "--to=A. Karimov", "--yes")
    window.send("/purpose", {"why": "case 7", ":back": f"/r/{case}"})
    form = form_inputs(window.follow(f"/r/{case}/new/{type_name}"))
    assert ("A. Karimov" in form[":readers"][0], form[":tlp"]) == (True, ["AMBER"])


@pytest.mark.parametrize("type_name", ["seizure", "rfi"])
def test_record_about_a_marked_alerts_target_has_that_mark(units, window, type_name):
    plate = {"seizure": "01X999XX", "rfi": "01X888XX"}[type_name]
    units.write("tosheva", "add", "vehicle", f"plate={plate}")
    assert form_inputs(window.follow(f"{window.send('/find', {'words': plate})}/new/{type_name}"))[":tlp"] == [""]
    alert = ("kind=alert", "status=actual", "to=imt-4", "instruction=Stop", f"targets={plate}", "handling.tlp=AMBER")
    units.write("karimov", "add", "alert", *alert)
    assert form_inputs(window.follow(f"{window.send('/find', {'words': plate})}/new/{type_name}"))[":tlp"] == ["AMBER"]


def test_label_of_a_sealed_records_own_field_stays_off_paper(units, window):
    seize(units, "tosheva", "2026-07-05", "geroin 5 g", "own.zzlabel=x", "--to=imt-4,oct", "--yes")
    period = {"kind": "dates", "first": "2026-07-01", "last": "2026-07-31"}
    address = window.send("/analysis", {"rows": "own.zzlabel", **period})
    assert "zzlabel" in window.get(address)
    paper = window.get(f"{address}&paper=1")
    assert ("zzlabel" in paper, "cannot go on paper" in paper) == (False, True)


def test_connection_that_only_a_sealed_record_makes_is_labelled(units, window):
    seize(units, "karimov", "2026-08-05", "geroin 5 g", "phones=901112233")
    seize(units, "tosheva", "2026-08-07", "opiy 5 g", "phones=901112233", "--to=imt-4,oct", "--yes")
    answers = (units.run("tosheva", "stats", "2026-08", "--by=phone", *more) for more in (["--shared"], []))
    assert [answer["rows"][0].get("sealed") for answer in answers] == [True, None]


def test_figures_that_count_a_marked_seizure_bear_its_mark(units, window):
    seize(units, "tosheva", "2026-09-05", "geroin 5 g", "handling.tlp=AMBER")
    window.send("/purpose", {"why": "report", ":back": "/picture?kind=month&first=20260901"})
    window.send("/picture/export?kind=month&first=20260901", {"format": "csv"})
    path = max((units.folder / "hamkor-saved").glob("*.csv"), key=lambda path: path.stat().st_mtime_ns)
    assert "TLP:AMBER" in path.read_text("utf-8-sig").splitlines()[0]
