"""A limit that a writer states is obeyed or refused, and is never ignored."""

import json
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile

import pytest

import hamkor
from tests.support.clerk import saying
from tests.support.photos import write_photo
from tests.support.sealed_town import PASSPHRASE, REPORT, town  # noqa: F401
from tests.support.writing_officers import KARIMOV

# ruff: noqa: F811


def client():
    return hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)


def test_record_with_recipients_is_sealed_for_them(town):
    report = town.report("Qizil handling.recipients=Tosheva")
    town.carry("mia-hq", "scc-hq")
    assert ["Qizil" in town.run(f"show {report}", by, "scc-hq")[1] for by in ("Tosheva", "Aliyev")] == [True, False]


@pytest.mark.parametrize("words", ["handling.recipients=Nobody", "handling.recipients:=[]", "--to ''", "--to ,"])
def test_unknown_or_empty_readers_are_refused(town, words):
    town.refused(f"{REPORT} narrative=Qizil {words} --yes", "Karimov")
    assert town.json("find type:intel", "Karimov")["hits"] == []


@pytest.mark.parametrize("readers", [[], "", ()])
def test_program_with_an_empty_list_of_readers_publishes_nothing(town, readers):
    with pytest.raises(hamkor.RefusedError, match="empty"):
        client().add("case", {"title": "Burgut"}, to=readers)
    with pytest.raises(hamkor.RefusedError, match="empty"):
        client().feed("vehicle", {1: {"plate": "01A777BC"}}, source="cars", to=readers)


@pytest.mark.parametrize(("days", "has_review"), [(30, False), (1500, True)])
def test_alert_lasts_until_the_end_that_it_states(town, days, has_review):
    end = (datetime.fromtimestamp(time.time_ns() / 10**9, UTC) + timedelta(days)).date()
    alert = town.json(f"alert send --to scc-hq --target 90G111GG --until {end} Detain --yes", "Karimov")["ids"][0]
    [target] = next(client().wanted(why="test"))
    shown = client().get(alert)
    assert (shown["until_ms"], "handling" in shown["fields"]) == (target["until_ms"], has_review)


def test_correction_that_moves_the_end_moves_the_review(town):
    alert = town.json("alert send --to scc-hq --target 90G111GG Detain --yes", "Karimov")["ids"][0]
    town.ok(
        f"fix {alert} valid_until={(datetime.fromtimestamp(time.time_ns() / 10**9, UTC) + timedelta(1500)).date()}",
        "Karimov",
    )
    assert client().get(alert)["until_ms"] == next(client().wanted(why="test"))[0]["until_ms"]


def test_photo_without_a_position_is_attached_unasked_and_a_damaged_one_is_not(town):
    car = town.json("add vehicle plate=90G222GG", "Karimov")["ids"][0]
    town.ok(f"attach {car} {write_photo('p.jpg', has_position=False)}", "Karimov")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("exifread.process_file", lambda *_arguments, **_options: 1 / 0)
        assert "is damaged" in town.refused(f"attach {car} {write_photo('q.jpg', has_position=False)}", "Karimov")


@pytest.mark.parametrize(
    "line", ["alert send --to scc-hq Stop", "comment {} Seen", "retract {} Wrong", "rfi new --to scc-hq Who?"]
)
def test_mark_that_would_only_be_a_word_of_a_text_is_refused(town, line):
    line = line.format(town.report("Oq"))
    assert "protect nothing" in town.refused(f"{line} handling.tlp=AMBER --yes", "Karimov")


@pytest.mark.parametrize(
    "wrap",
    [
        lambda photo: b"RIFF\0\0\0\0WEBPEXIF" + photo[12:],
        lambda _photo: b'\xff\xd8<x:xmpmeta exif:GPSLatitude="41,18.6N"/>',
    ],
)
def test_position_is_found_in_any_wrapping(town, wrap):
    Path("file.bin").write_bytes(wrap(Path(write_photo("p.jpg")).read_bytes()))
    record = town.json("add case title=T", "Karimov")["ids"][0]
    assert "holds the position" in town.refused(f"attach {record} file.bin --yes", "Karimov")


def test_amount_with_two_readings_is_refused_on_every_way_in(town):
    seizure = {
        "seized_at": "2026-02-04",
        "region": "UZ-SU",
        "items": [{"substance": "opium", "unit": "g", "form": "powder"}],
    }
    seizure["items"][0]["amount"] = "1.250"
    Path("s.json").write_text(json.dumps(seizure))
    for line in ("add seizure --file s.json", "add evidence exhibit_no=1 object=bag seal_no=A1 net_mass_g=1.250"):
        assert "--allow amount" in town.refused(f"{line} --yes", "Karimov")
    with pytest.raises(hamkor.RefusedError, match=r"1\.250"):
        hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE).add("seizure", seizure)
    Path("s.json").write_text(json.dumps(seizure).replace('"1.250"', "1.250"))
    town.ok("add seizure --file s.json --yes", "Karimov")  # a number has one reading


def test_feed_with_an_empty_list_of_recipients_publishes_nothing(town):
    rows = {1: {"plate": "85B310KA", "handling": {"tlp": "AMBER", "recipients": []}}}
    with pytest.raises(hamkor.RefusedError):
        hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE).feed("vehicle", rows, source="cars")


def test_position_is_found_in_a_photo_within_a_document(town):
    record = town.json("add case title=T", "Karimov")["ids"][0]
    for has_position in (True, False):
        with ZipFile("report.docx", "w", ZIP_DEFLATED) as document:
            document.writestr("word/document.xml", "<document/>" * 50)
            document.write(write_photo("p.jpg", has_position=has_position), "word/media/image1.jpeg")
        assert (town.run(f"attach {record} report.docx --yes", "Karimov")[0] != 0) == has_position


@pytest.mark.parametrize("recipients", ["", None, [""]])
def test_library_never_publishes_a_record_whose_recipients_came_out_empty(town, recipients):
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)
    with pytest.raises(hamkor.Error, match="readers is empty"):
        client.add("case", {"title": "T", "handling": {"recipients": recipients}})
    assert client.add("case", {"title": "T", "handling": {"recipients": recipients}}, to=["mia"]).id


def test_imported_mass_of_an_exhibit_is_not_guessed(town):
    Path("t.csv").write_text("no,object,mass\n1,bag,1.250\n2,box,12\n")
    Path("m.toml").write_text('[fields]\nexhibit_no = "no"\nobject = "object"\nnet_mass_g = "mass"\n')
    _status, out, err = town.run("import t.csv --type evidence --map m.toml --yes --json", "Karimov")
    assert (json.loads(out)["written"], "--allow amount" in out + err) == (1, True)


def test_exhibit_goes_to_a_receiver_outside_the_network_only_on_purpose(town):
    exhibit = town.json("add evidence exhibit_no=1 object=bag seal_no=A1 net_mass_g=12", "Karimov")["ids"][0]
    line = f"evidence give {exhibit} --to lab --seal A1 --mass 12"
    assert "no unit or officer" in town.refused(line, "Karimov")
    town.ok(f"{line} --outside", "Karimov")


def test_revocation_asks_about_a_silent_node_of_a_former_unit(town):
    town.ok("certify Tosheva --unit scc-south --yes", "scc")
    assert "may have written at scc-hq" in town.refused("revoke Tosheva --reason left --yes", "scc")


def test_update_for_more_readers_is_not_as_protected_as_its_alert(town):
    def load(options):
        line = f"add alert kind=alert status=actual to=mia-hq instruction=Stop --yes {options}"
        return KARIMOV.load(town.json(line, "Karimov")["ids"][0])

    narrow, wide, plain = load("--to mia-hq"), load("--to mia-hq,scc-hq"), load("")
    assert [one.is_as_protected_as(narrow) for one in (narrow, wide, plain)] == [True, False, False]
    assert narrow.is_as_protected_as(wide)


def test_imported_row_with_recipients_needs_readers(town):
    rows = {1: {"plate": "01A777BC", "handling": {"recipients": ["mia-hq"]}}}
    Path("rows.jsonl").write_text(json.dumps(rows[1]) + "\n")
    line = "import rows.jsonl --type vehicle --yes --json"
    assert json.loads(town.run(line, "Karimov")[1])["written"] == 0
    assert json.loads(town.run(f"{line} --to mia-hq", "Karimov")[1])["written"] == 1


def test_risk_that_is_allowed_is_not_asked_about(town):
    car = town.json("add vehicle plate=01A777BC handling.tlp=AMBER --yes", "Karimov")["ids"][0]
    with saying() as questions:
        town.ok(f"fix {car} handling.tlp=GREEN --why review --allow weaker-mark", "Karimov")
    assert questions == []
