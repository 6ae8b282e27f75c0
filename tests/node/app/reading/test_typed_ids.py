"""Where an id or words may be typed, every front end tells them apart in the same way."""

from collections.abc import Iterator

import pytest

from tests.support.page_world import Units, Window, buttons, entered_window, running_units

pytestmark = pytest.mark.live
SEIZURE = ("add", "seizure", "region=UZ-SU", "seized_at=21.11.2025 10:00", "items=geroin 400 g kukun")


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("ids"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with entered_window(units) as entered:
        yield entered


def linked_ids(units: Units, record: str) -> list[str]:
    return [link["to"] for link in units.run("tosheva", "show", record)["links"]]


@pytest.mark.medium
def test_a_plate_that_looks_like_an_id_finds_its_record(units: Units, window: Window) -> None:
    record, with_plate = units.write("tosheva", *SEIZURE), units.write("karimov", *SEIZURE, "vehicles=01A777BC")
    fields = {"words": "01a777bc", "relation": "mentions"}
    (option,) = buttons(window.post(f"/r/{record}/link", fields).json["dialog"])
    window.send(f"/r/{record}/link", fields, [option])
    assert linked_ids(units, record) == [with_plate]


@pytest.mark.medium
def test_an_id_may_be_typed_in_capitals(units: Units, window: Window) -> None:
    record, other = units.write("tosheva", *SEIZURE), units.write("karimov", *SEIZURE)
    assert window.send("/find", {"words": other.upper()}) == f"/r/{other}"
    window.send(f"/r/{record}/link", {"words": other.upper(), "relation": "mentions"})
    assert linked_ids(units, record) == [other]
