"""The page's form follows the rules that it shares with `hamkor new` and `hamkor fix`."""

import re
from collections.abc import Iterator
from typing import Any

import pytest

from tests.support.page_world import Units, Window, buttons, running_units, serving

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
    with serving(units) as served:
        served.window.enter()
        yield served.window


def show(units: Units, address: str) -> Any:
    return units.run("tosheva", "show", address.removeprefix("/r/"))


def test_intelligence_is_not_signed_until_its_readers_are_chosen(units: Units, window: Window) -> None:
    options = [*buttons(window.post("/new/intel", INTEL).json["dialog"])]
    assert options[0] == "every agency"
    assert units.run("tosheva", "find", "Lochin")["hits"] == []
    assert show(units, window.send("/new/intel", INTEL, press=[options[1], "Yes"]))["sealed"]
    agency = re.findall(r'name=":choice" value="(\w+)"', window.get("/new/intel"))[0]
    assert show(units, window.send("/new/intel", INTEL | {":choice": agency}, press=["Yes"]))["sealed"]
    assert not show(units, window.send("/new/intel", INTEL | {":choice": "*"})).get("sealed")


def test_intelligence_leaves_a_draft_only_once_it_is_for_every_agency(units: Units, window: Window) -> None:
    form, drafts = INTEL | {":began": 7}, units.key("tosheva").with_suffix(".key.drafts")
    window.post("/new/intel/draft", form)
    assert not drafts.exists()
    window.post("/new/intel/draft", form | {":choice": "*"})
    assert 'value="*" checked' in window.get("/new/intel?draft=7")
    window.post("/new/intel/draft", form | {":choice": "scc"})
    assert not drafts.exists()


def test_words_beside_a_plate_go_into_the_text(units: Units, window: Window) -> None:
    typed = "75 A 128 BB white Nexia"
    assert "white Nexia" in window.post("/new/seizure/line", {"name": "vehicles", "text": typed}).json["remarks"][0]
    fields = show(units, window.send("/new/seizure", SEIZURE | {"vehicles": typed, "narrative": "In a tyre"}))["fields"]
    assert (fields["vehicles"], fields["narrative"]) == (["75A128BB"], "In a tyre; white Nexia")


def test_exhibit_is_tied_to_a_seizure_from_the_menu(units: Units, window: Window) -> None:
    seizure_id = window.send("/new/seizure", SEIZURE).removeprefix("/r/")
    assert f'<option value="{seizure_id[:10]}">' in window.get("/new/evidence")
    fields = show(units, window.send("/new/evidence", {"record": seizure_id[:10], "object": "bag"}))["fields"]
    assert fields["record"] == seizure_id
    assert fields["exhibit_no"].startswith("imt-4/")


def test_exhibit_of_a_sealed_seizure_is_sealed_for_the_same_readers(units: Units, window: Window) -> None:
    seizure = show(units, window.send("/new/seizure", SEIZURE | {":readers": "oct"}, press=["Yes"]))
    exhibit = show(units, window.send("/new/evidence", {"record": seizure["id"], "object": "bag"}, press=["Yes"]))
    assert exhibit["sealed"]["readers"] == seizure["sealed"]["readers"]


def test_operation_is_checked_and_told_which_other_it_overlaps(units: Units, window: Window) -> None:
    backwards = OPERATION | {"window.from": "+5h"}
    assert "ends before it begins" in window.post("/new/operation", backwards).json["dialog"]
    options = ("--kind=surveillance", "--from=now", "--to=+8h", "--at=38.41,67.96", "--radius=500")
    other_id = units.write("karimov", "op", "add", *options)
    assert re.search(f"overlaps {other_id[:7]}\\w* of oct", window.get(window.send("/new/operation", OPERATION)))


def test_unit_that_does_not_exist_is_refused_at_its_line(window: Window) -> None:
    refusal = window.post("/new/rfi", {"to": "otc", "question": "Who?", "urgency": "normal"}).json
    assert refusal["line"] == ["to", 0]
    assert "the nearest are: oct" in refusal["html"]


def test_no_record_is_signed_if_one_of_its_files_is_lost(units: Units, window: Window) -> None:
    assert "add fewer" in window.post("/new/case", {"title": "Burgut", ":file": "0123"}).json["dialog"]
    assert units.run("tosheva", "find", "Burgut")["hits"] == []
