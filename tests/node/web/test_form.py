"""The page's form follows the rules that it shares with `hamkor new` and `hamkor fix`."""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from keys.errors import BusyError
from keys.keyfile import COSTS, KeyOwner, create_key_file
from ledger.search.language.selectors import plates
from node.system.clock import wall_ms
from node.text.formatting import when
from node.text.labels import time_text
from tests.support.cluster import seeded, until
from tests.support.page_world import AGREE, Units, Window, buttons, entered_window, form_inputs, running_units, serving

pytestmark = pytest.mark.live
SEIZURE = {"seized_at": "14.03.2025 22:40", "place": "Termiz", "items": "geroin 2 kg kukun"}
INTEL = {"narrative": "Lochin says Friday", "source_grade": "A", "info_grade": "1"}
OPERATION = {
    "kind": "search", "window.from": "+1h", "window.to": "+3h", "area.point.latitude": "38.41",
    "area.point.longitude": "67.96", "area.radius_m": "2000",
}  # fmt: skip


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("form"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with entered_window(units) as entered:
        yield entered


def show(units: Units, address: str) -> Any:
    return units.run("tosheva", "show", address.removeprefix("/r/"))


@pytest.mark.medium
def test_intelligence_is_not_signed_until_its_readers_are_chosen(units: Units, window: Window) -> None:
    options = [*buttons(window.post("/new/intel", INTEL).json["dialog"])]
    assert options[0] == "every agency"
    assert units.run("tosheva", "find", "Lochin")["hits"] == []
    assert show(units, window.send("/new/intel", INTEL, press=[options[1], AGREE]))["sealed"]
    agency = re.findall(r'name=":choice" value="(\w+)"', window.get("/new/intel"))[0]
    assert show(units, window.send("/new/intel", INTEL | {":choice": agency}, press=[AGREE]))["sealed"]
    assert not show(units, window.send("/new/intel", INTEL | {":choice": "*"})).get("sealed")


@pytest.mark.medium
def test_intelligence_leaves_a_draft_only_once_it_is_for_every_agency(units: Units, window: Window) -> None:
    form, drafts = INTEL | {":began": 7}, units.key("tosheva").with_suffix(".key.drafts")
    window.post("/new/intel/draft", form)
    assert not drafts.exists()
    window.post("/new/intel/draft", form | {":choice": "*"})
    assert 'value="*" checked' in window.get("/new/intel?draft=7")
    window.post("/new/intel/draft", form | {":choice": "scc"})
    assert not drafts.exists()


@pytest.mark.medium
def test_words_beside_a_plate_go_into_the_text(units: Units, window: Window) -> None:
    typed = "75 A 128 BB white Nexia"
    assert "white Nexia" in window.post("/new/seizure/line", {"name": "vehicles", "text": typed}).json["remarks"][0]
    fields = show(units, window.send("/new/seizure", SEIZURE | {"vehicles": typed, "narrative": "In a tyre"}))["fields"]
    assert (fields["vehicles"], fields["narrative"]) == (["75A128BB"], "In a tyre; white Nexia")


@pytest.mark.medium
def test_exhibit_is_tied_to_a_seizure_from_the_menu(units: Units, window: Window) -> None:
    seizure_id = window.send("/new/seizure", SEIZURE).removeprefix("/r/")
    assert f'<option value="{seizure_id[:10]}">' in window.get("/new/evidence")
    fields = show(units, window.send("/new/evidence", {"record": seizure_id[:10], "object": "bag"}))["fields"]
    assert fields["record"] == seizure_id
    assert fields["exhibit_no"].startswith("imt-4/")


@pytest.mark.medium
def test_operation_is_checked_and_told_which_other_it_overlaps(units: Units, window: Window) -> None:
    backwards = OPERATION | {"window.from": "+5h"}
    assert "ends before it begins" in window.post("/new/operation", backwards).json["dialog"]
    options = ("--kind=surveillance", "--from=now", "--to=+8h", "--at=38.41,67.96", "--radius=500")
    other_id = units.write("karimov", "op", "add", *options)
    screen = window.get(window.send("/new/operation", OPERATION))
    assert re.search(f'overlaps <a href="/r/{other_id[:7]}"[^<]*«<bdi>operation: [^<]*</bdi>»</a> of oct', screen)


@pytest.mark.medium
def test_unit_that_does_not_exist_is_refused_at_its_line(window: Window) -> None:
    refusal = window.post("/new/rfi", {"to": "otc", "question": "Who?", "urgency": "normal"}).json
    assert refusal["line"] == ["to", 0]
    assert "the nearest are: oct" in refusal["html"]


def test_no_record_is_signed_if_one_of_its_files_is_lost(units: Units, window: Window) -> None:
    assert "add fewer" in window.post("/new/case", {"title": "Burgut", ":file": "0123"}).json["dialog"]
    assert units.run("tosheva", "find", "Burgut")["hits"] == []


def type_into(window: Window, screen: str, key: str, fields: dict[str, Any]) -> None:
    """Report a form's fields as the page's script does. `screen` is the HTML on which they were typed."""
    owner = re.search('data-owner="([^"]*)"', screen)[1]
    assert window.post("/typed", fields | {":owner": owner, ":key": key, ":back": key.split()[0]}).status == 204


@pytest.mark.medium
def test_rare_fields_of_a_seizure_are_set_and_corrected(units: Units, window: Window) -> None:
    rare = {"concealment": "fuel tank", "departure_country": "Tajikistan", "position": "Denov", "tags": "north"}
    rare |= {"items": "geroin 2 kg kukun 81,5%", "handling.review_at": "2090"}
    address = window.send("/new/seizure", SEIZURE | rare)
    before = show(units, address)
    assert (before["fields"]["departure_country"], before["tags"]) == ("TJ", ["north"])
    assert before["fields"]["items"][0]["purity_pct"] == "81.5"
    form = form_inputs(window.get(f"{address}/correct"))
    window.send(f"{address}/correct", form | {"concealment": "spare wheel", "position.accuracy_m": "50"})
    position = {"latitude": "38.27", "longitude": "67.90", "accuracy_m": 50}
    assert show(units, address)["fields"] == before["fields"] | {"concealment": "spare wheel", "position": position}


@pytest.mark.parametrize(
    ("typed", "meaning"),
    [
        ("38.2701, 67.9", "38.2701, 67.9: the centre of Denov"), ("38,41 67,96", "38.41, 67.96: 16 km from Denov"),
        ("38.41°N 67.96°E", "38.41, 67.96"), ("Денау", "38.27, 67.90"), ("termiz", "37.22, 67.28"),
        ("38,41", "write both coordinates"), ("138.41, 67.96", "-90 to 90"), ("Denov tumani", "pick the place"),
    ],
)  # fmt: skip
def test_place_of_an_operation_is_a_pair_or_a_name(window: Window, typed: str, meaning: str) -> None:
    line = {"name": "area.point", "text": typed, "finished": "1"}
    assert meaning in window.post("/new/operation/line", line).json["html"]


@pytest.mark.medium
def test_location_on_record_names_the_place_of_an_operation(units: Units, window: Window) -> None:
    window.send("/new/location", {"address": "Old mill, Uzun", "position": "38.37 68.01", "position.accuracy_m": "900"})
    form = {name: text for name, text in OPERATION.items() if "point" not in name} | {"area.point": "old mill"}
    point = show(units, window.send("/new/operation", form))["fields"]["area"]["point"]
    assert point == {"latitude": "38.37", "longitude": "68.01", "accuracy_m": 900}


@pytest.mark.medium
def test_saved_draft_keeps_every_line_and_names_its_files(units: Units, window: Window) -> None:
    token = window.request("POST", "/upload", b"a picture", X_Name="tank.png").json["token"]
    typed = {"vehicles": "a white Nexia", "phones": "90 12", "route": "via Denov", "position": "nowhere"}
    window.post("/new/seizure/draft", typed | {":began": 8, ":file": token})
    screen = window.get("/new/seizure?draft=8")
    assert {name: form_inputs(screen)[name][0] for name in typed} == typed
    assert "Add them again: tank.png" in screen
    for mark in ({":tlp": "AMBER"}, {"handling.codes": "H1"}, {":origin": "marked"}):
        window.post("/new/seizure/draft", typed | {":began": 8})
        window.post("/new/seizure/draft", typed | {":began": 8} | mark)
        assert not units.key("tosheva").with_suffix(".key.drafts").exists()


@pytest.mark.medium
def test_typed_text_and_photos_outlast_the_key_in_memory_only(units: Units, window: Window) -> None:
    record = window.send("/new/case", {"title": "Unfinished"})[:23]
    token = window.request("POST", "/upload", b"a picture", X_Name="source.png").json["token"]
    screen = window.get(f"{record}/correct")
    type_into(window, screen, "/new/intel?draft=9", {"narrative": "Qirg‘iy says", ":readers": "oct", ":file": token})
    type_into(window, screen, f"{record}/correct", form_inputs(screen) | {"title": "Half correc"})
    window.send("/lock")
    type_into(window, screen, f"{record} {record}/step/comment", {"text": "last words"})  # as the key closes
    assert "says" not in window.get("/new/intel?draft=9")
    window.enter()
    form = form_inputs(window.get("/new/intel?draft=9"))
    assert (form["narrative"], form[":readers"], form[":file"]) == (["Qirg‘iy says"], ["oct"], [token])
    assert window.request("GET", f"/upload/{token}").content == b"a picture"
    assert "last words" in window.get(record)
    assert "last words" not in window.get("/")
    window.send(f"{record}/correct", form_inputs(window.get(f"{record}/correct")))
    assert show(units, record)["fields"]["title"] == "Half correc"
    assert not any(b"says" in path.read_bytes() for path in units.key("tosheva").parent.iterdir())


@pytest.mark.medium
def test_corrected_place_keeps_its_region_unless_it_lies_elsewhere(units: Units, window: Window) -> None:
    address = window.send("/new/seizure", SEIZURE | {"place": "Termiz"})
    for place, region in (("warehouse 4", "UZ-SU"), ("G‘ijduvon", "UZ-BU")):
        form = form_inputs(window.get(f"{address}/correct"))
        line = {"name": "place", "text": place, "finished": "1", ":seen": form[":seen"]}
        assert "in which region" not in window.post("/new/seizure/line", line).json["html"]
        window.send(f"{address}/correct", form | {"place": place})
        assert show(units, address)["fields"]["region"] == region


@pytest.mark.medium
def test_exhibit_far_lighter_than_its_seizure_is_questioned(window: Window) -> None:
    seizure_id = window.send("/new/seizure", SEIZURE).removeprefix("/r/")
    form = {"record": seizure_id[:10], "object": "bag", "net_mass_g": "2"}
    assert "The exhibit weighs 2 g" in window.post("/new/evidence", form).json["dialog"]
    window.send("/new/evidence", form, press=[AGREE])


@pytest.mark.medium
def test_qualifiers_and_confirmed_words_stay_through_the_form(units: Units, window: Window) -> None:
    line = "героин 7 г брутто, порошок в носке"
    question = window.post("/new/seizure/line", {"name": "items", "text": line, "finished": "1"}).json["html"]
    token = buttons(question)["yes, and keep the text as written"]
    form = SEIZURE | {"seized_at": "11.02.2024 около 22:40", "items": line, ":items": token}
    address = window.send("/new/seizure", form)
    assert show(units, address)["fields"]["items_as_written"][0]["text"] == line
    assert "heroin 7 g powder (gross)" in window.get(address)
    assert "22:40 (approximate)" in window.get(address)
    assert form_inputs(window.follow(f"{address}/new/evidence"))["net_mass_g"] == [""]
    correction = form_inputs(window.get(f"{address}/correct")) | {"items": "heroin 7 g powder"}
    window.send(f"{address}/correct", correction)
    assert "(gross) → heroin 7 g powder" in window.get(address)  # the notice is shown once
    assert [text in window.get(address).partition("</dl>")[0] for text in ("(gross)", "(approximate)")] == [False, True]


@pytest.mark.medium
def test_next_steps_carry_a_seizure_along(units: Units, window: Window) -> None:
    seizure = window.send("/new/seizure", SEIZURE | {"vehicles": "30K923EN", "suspects": "Kim Oleg"})
    exhibit = show(units, window.send("/new/evidence", form_inputs(window.follow(f"{seizure}/new/evidence"))))["fields"]
    assert (exhibit["record"], exhibit["object"], "net_mass_g" in exhibit) == (seizure[3:], "heroin powder", False)
    form = form_inputs(window.follow(f"{seizure}/new/alert")) | {"to": "oct", "instruction": "The driver is armed"}
    alert = show(units, window.send("/new/alert", form))
    assert (alert["fields"]["targets"], alert["links"][0]["to"]) == (["Kim Oleg", "30K923EN"], seizure[3:])
    reading = window.post("/new/seizure/line", {"name": "vehicles", "text": "30 k 923 en"}).json["html"]
    assert re.search(f'href="/r/{alert["id"][:20]}".*The driver is armed', reading)


@pytest.mark.medium
def test_exhibit_form_offers_the_drugs_of_the_seizure_that_a_plate_names(window: Window) -> None:
    window.send("/new/seizure", SEIZURE | {"vehicles": "40B404BB", "items": ["opiy 5 g kukun", "geroin 3 g kukun"]})
    reading = window.post("/new/evidence/line", {"name": "record", "text": "40 B 404 BB", "finished": "1"}).json["html"]
    assert re.findall('data-object="([^"]*)"', reading) == ["opium powder", "heroin powder"]


@pytest.mark.medium
def test_short_id_that_looks_like_a_plate_names_its_record(window: Window) -> None:
    records = (window.send("/new/case", {"title": f"Trial {number}"}).removeprefix("/r/") for number in range(400))
    prefix = next(record[:digits] for record in records for digits in (7, 8) if plates(record[:digits]))
    reading = window.post("/new/evidence/line", {"name": "record", "text": prefix, "finished": "1"}).json["html"]
    assert "not known here" not in reading


@pytest.mark.medium
def test_uncertified_key_is_told_before_it_fills_in_a_form(units: Units, tmp_path: Path) -> None:
    key = tmp_path / "new.key"
    create_key_file(
        key, seeded("new"), b"", KeyOwner(seeded("new").public, "officer", "New", "scc", ""), cost=COSTS["none"]
    )
    with serving(units, key) as served:
        served.workplace.welcome()
        assert all("NOT CERTIFIED" in served.window.get(address) for address in ("/", "/new/seizure"))


def test_end_of_a_period_is_not_called_an_addressee(window: Window) -> None:
    address = window.send("/new/sitrep", {"period.from": "14.03.2025 08:00", "period.to": "15.03.2025 08:00"})
    window.send("/language", {"language": "ru"})
    try:
        screen = window.get(address)
    finally:
        window.send("/language", {"language": "en"})
    assert "2025-03-15 08:00" in screen
    assert "кому" not in screen
    assert "T08:00" not in screen


@pytest.mark.medium
def test_proposal_shows_its_own_change_and_a_retraction_cannot_be_accepted(units: Units, window: Window) -> None:
    record = units.write("tosheva", "add", "case", "title=Lochin", "members=Aliyev, Umarov")
    change = units.write("karimov", "fix", record, "members+=Saidov")
    retraction = units.write("karimov", "retract", record, "It is ours")
    units.write("tosheva", "fix", record, "members-=Aliyev")
    for screen in (window.get("/?all=1"), window.get(f"/r/{record}")):
        assert "<b>members: Saidov added</b>" in screen
        assert "Aliyev, Umarov, Saidov" not in screen
        forms = [screen.partition(f"/r/{id_}/step/accept")[2].partition("</form>")[0] for id_ in (change, retraction)]
        assert [("Accept" in form, "Decline" in form) for form in forms] == [(True, True), (False, True)]


@pytest.mark.medium
def test_long_lists_are_cut_until_all_is_asked_for(units: Units, window: Window) -> None:
    path = units.folder / "exhibits.jsonl"
    path.write_text("".join(f'{{"exhibit_no": "Z-{number}", "object": "a sack"}}\n' for number in range(23)))
    units.write("tosheva", "add", "evidence", "--file", str(path))
    for address, count in (("/custody", 20), ("/handover", 12)):
        short, whole = window.get(address), window.get(f"{address}?all=1")
        assert (short.count('id="exhibit-'), "all=1" in short) == (count, True)
        assert whole.count('id="exhibit-') >= 23


@pytest.mark.medium
def test_a_record_that_is_signed_and_kept_closes_its_form(units: Units, window: Window) -> None:
    form, drafts = {"title": "Burgut", ":began": 11}, units.key("tosheva").with_suffix(".key.drafts")
    window.post("/new/case/draft", form)
    assert "11" in json.loads(drafts.read_text())
    with patch("node.client.connection._Daemon.submit", side_effect=BusyError("the node does not answer")):
        assert window.send("/new/case", form) == "/"
    assert not drafts.exists() or "11" not in json.loads(drafts.read_text())
    screen = window.get("/")
    assert "Do NOT enter it again" in screen
    assert "are now stored" in screen
    until(lambda: len(units.run("tosheva", "find", "Burgut")["hits"]) == 1, "the record is found")


@pytest.mark.medium
def test_time_counts_from_when_it_was_typed(units: Units, window: Window) -> None:
    typed_ms = wall_ms() - 3 * 3_600_000
    assert re.fullmatch(r"[-\d]{10} \d\d:\d\d", form_inputs(window.get("/new/seizure"))["seized_at"][0])
    typed = {"seized_at": "now", ":seized_at": f" @{typed_ms}", "place": "Termiz", "items": "opium 3 kg powder"}
    line = window.post("/new/seizure/line", {"name": "seized_at", "text": "now", "chosen": f"@{typed_ms}"}).json
    assert when(typed_ms) in line["html"]
    owner, address = re.search('data-owner="(.*?)"', window.get("/"))[1], "/new/seizure?draft=12"
    window.post("/typed", {":owner": owner, ":key": address, ":back": address, **typed})
    assert form_inputs(window.get(address))["seized_at"] == [when(typed_ms)]
    record = window.send("/new/seizure", typed | {":began": 12}).removeprefix("/r/")
    assert time_text(units.run("tosheva", "show", record)["fields"]["seized_at"]) == when(typed_ms)

    question = units.write("karimov", "rfi", "new", "--to=imt-4", "Whose is the lorry?")
    window.send(f"/r/{question}/step/delay", {"reason": "archive", "until": "2 days", ":until": f"@{typed_ms}"})
    [delay] = (step for step in units.run("tosheva", "show", question)["steps"] if step["type"] == "delay")
    assert time_text(delay["fields"]["until"]) == when(typed_ms + 2 * 86_400_000)


@pytest.mark.medium
def test_yesterdays_events_have_their_hour_unless_none_was_given(units: Units, window: Window) -> None:
    for day in ("yesterday 23:47", "yesterday"):
        fields = f"seized_at={day}", "region=UZ-SU", "items=opium 1 kg powder", "vehicles=75K917MA"
        units.write("karimov", "add", "seizure", *fields)
    yesterday = when(wall_ms() - 86_400_000)[:10]
    story = window.get(window.send("/find", {"words": "75K917MA"}))
    assert re.findall("<time>(.*?)</time>", story)[:2] == ["yesterday 23:47", yesterday]
    assert "<small>yesterday 23:47</small>" in window.get("/?all=1")


# Tests that seal a record come last, because each later screen takes longer for decrypting it.


def test_exhibit_of_a_sealed_seizure_is_sealed_for_the_same_readers(units: Units, window: Window) -> None:
    seizure = show(units, window.send("/new/seizure", SEIZURE | {":readers": "oct"}, press=[AGREE]))
    exhibit = show(units, window.send("/new/evidence", {"record": seizure["id"], "object": "bag"}, press=[AGREE]))
    assert exhibit["sealed"]["readers"] == seizure["sealed"]["readers"]


def test_form_finds_a_phone_beside_a_name_in_a_sealed_record(window: Window) -> None:
    window.send("/new/intel", INTEL | {"narrative": "Call +998 93 765 43 21", ":readers": "oct"}, press=[AGREE])
    line = {"name": "suspects", "text": "Norqobilov +998 93 765 43 21", "finished": "1"}
    assert "1 intelligence report" in window.post("/new/seizure/line", line).json["html"]


def test_next_step_from_a_sealed_seizure_is_sealed_and_leaves_no_draft(units: Units, window: Window) -> None:
    seizure = window.send("/new/seizure", SEIZURE | {"vehicles": "50C505CC", ":readers": "oct"}, press=[AGREE])
    form = form_inputs(window.follow(f"{seizure}/new/rfi")) | {"to": "oct"}
    unsealed = {name: texts for name, texts in form.items() if name != ":sealed"}
    window.post("/new/rfi/draft", unsealed)
    assert not units.key("tosheva").with_suffix(".key.drafts").exists()
    agreed = buttons(window.post("/new/rfi", unsealed).json["dialog"])["Let every agency read it"]
    assert "would reveal it" in window.post("/new/rfi", unsealed | {":answer": agreed}).json["dialog"]
    question = show(units, window.send("/new/rfi", form, press=[AGREE]))
    assert question["sealed"]
    assert "50C505CC" in question["fields"]["question"]


@pytest.mark.medium
def test_line_says_that_a_coming_day_is_read_as_last_years(window: Window) -> None:
    typed = {"name": "seized_at", "text": "15 марта 00:10", "chosen": "@1773500000000"}  # on 14 March 2026
    line = window.post("/new/seizure/line", typed).json
    assert line["remarks"] == ["15 марта 00:10 has no year, and is read as 2025-03-15"]
