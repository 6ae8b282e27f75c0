"""The page shows conflicts about single elements in words, and settles them."""

import re
from collections.abc import Iterator
from html import unescape
from typing import Any

import pytest

from tests.support.page_world import Units, Window, entered_window

pytestmark = pytest.mark.live
ITEMS = ["geroin 2 kg kukun", "opiy 250 g kukun", "gashish 1 kg kukun"]


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch:
        stopped = Units(tmp_path_factory.mktemp("page"), 1)
        patch.setenv("HOME", str(stopped.folder))
        yield stopped


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with entered_window(units) as entered:
        yield entered


def hidden_input(page: str, name: str) -> str:
    return unescape(re.findall(f'name="{name}" value="([^"]*)"', page)[0])


def correct_on_page(window: Window, record: str, items: list[str]) -> dict[str, Any]:
    """Open the correction form now, and return what it will send."""
    seen = hidden_input(window.get(f"/r/{record}/correct"), ":seen")
    return {":seen": seen, "seized_at": "2026-03-14 22:40", "place": "Buxoro", "counting_agency": "scc", "items": items}


def crossed(units: Units, window: Window, on_page: list[str], *at_terminal: str) -> str:
    """Return a seizure that was corrected at the terminal while its form was open on the page."""
    words = ("seized_at=2026-03-14 22:40", "region=Buxoro", f"items={'; '.join(ITEMS)}", "--yes")
    record = units.write("tosheva", "add", "seizure", *words)
    form = correct_on_page(window, record, on_page)
    units.write("tosheva", "fix", record, *at_terminal)
    window.send(f"/r/{record}/correct", form)
    return record


def amounts(units: Units, record: str) -> list[str]:
    return [item["amount"] for item in units.run("tosheva", "show", record)["fields"]["items"]]


@pytest.mark.medium
def test_one_element_is_settled_with_a_button(units: Units, window: Window) -> None:
    record = crossed(units, window, ["geroin 3 kg kukun", *ITEMS[1:]], "items[0].amount=2.5", "items[1].amount=300")
    page = window.get(f"/r/{record}")
    assert "seized, No. 1: IN CONFLICT" in page
    assert '<p class="text">opium 300 g powder</p>' in page
    form = correct_on_page(window, record, ["geroin 3 kg kukun", "opiy 7 g kukun", ITEMS[2]])
    assert "Resolve the conflict first" in window.post(f"/r/{record}/correct", form).json["dialog"]

    number = re.findall(r'(?s)<b>heroin 3 kg powder</b>.*?name="element 1" value="(\d)"', page)[0]
    answer = {"field": "items", "sides": hidden_input(page, "sides"), "element 1": number}
    assert (
        "changed since you opened it"
        in window.post(f"/r/{record}/step/settle", answer | {"sides": "00"}).json["dialog"]
    )
    window.send(f"/r/{record}/step/settle", answer)
    assert amounts(units, record) == ["3", "300", "1"]
    assert "changed since you opened it" in window.post(f"/r/{record}/step/settle", answer).json["dialog"]


@pytest.mark.medium
def test_several_elements_are_settled_in_one_form(units: Units, window: Window) -> None:
    record = crossed(units, window, ["geroin 3 kg kukun", ITEMS[1]], "items[0].amount=2.5", "items[2].amount=7")
    page = window.get(f"/r/{record}")
    radios = {text: {name: value} for name, value, text in re.findall(r'"(element \d)" value="(\d)".*?<b>(.*?)<', page)}
    answer = {"field": "items", "sides": hidden_input(page, "sides"), **radios["heroin 2.5 kg powder"]}
    assert "dialog" in window.post(f"/r/{record}/step/settle", answer).json
    window.send(f"/r/{record}/step/settle", answer | radios["removed"])
    assert amounts(units, record) == ["2.5", "250"]
