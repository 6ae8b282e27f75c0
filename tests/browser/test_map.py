"""The map in a real browser: no pin covers another, and the view follows the keys and outlasts a renewal."""

import json
from collections.abc import Iterator
from itertools import combinations

import pytest

from node.system.clock import wall_ms
from protocol.zone import written
from tests.support.browser import Officer, officer_at_work
from tests.support.page_world import Units, running_units

pytestmark = pytest.mark.browser
MIDDLES = """[...document.querySelectorAll('.pin a[transform]')]
  .map(pin => pin.transform.baseVal[0].matrix).map(({ e, f }) => [Math.round(e), Math.round(f)])"""


@pytest.fixture
def day(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Units, Officer]]:
    with running_units(tmp_path_factory.mktemp("map"), 1) as units:
        at = written(wall_ms() - 7_200_000)
        seizures = [
            {"seized_at": at, "region": "UZ-SU", "place": place, "items": f"opium {grams} g powder"}
            for grams, place in enumerate(["Termiz"] * 9 + ["Denov"], 1)
        ]
        (units.folder / "day.jsonl").write_text("\n".join(map(json.dumps, seizures)))
        units.write("karimov", "add", "seizure", "--file", str(units.folder / "day.jsonl"))
        with officer_at_work(units, "chromium") as officer:
            yield units, officer


def test_pins_keep_apart_and_the_view_stays_where_the_keys_put_it(day: tuple[Units, Officer]) -> None:
    units, officer = day
    officer.go("location.assign('/map')")
    officer.see(".pin a[transform]")
    officer.inspect("map")
    middles = officer.do("run", MIDDLES)
    assert len(middles) == 10
    assert all(max(abs(one[0] - other[0]), abs(one[1] - other[1])) > 24 for one, other in combinations(middles, 2))

    officer.do("run", "document.querySelector('.atlas').focus()")
    officer.do("press", "ArrowLeft")
    moved = officer.do("run", MIDDLES)
    assert moved == [[x + 60, y] for x, y in middles]

    for number in range(3):
        units.write("karimov", "add", "location", f"address=Ombor {number}", "position=42.4, 59.6")
    officer.see("#lines", "Ombor 2")
    assert "×9" in officer.see(".pin a[role=button]")
    assert officer.do("run", MIDDLES)[0] in moved, "the new records lie far away, and the view has not followed them"
    officer.click(".pin a[role=button]")
    assert len(officer.do("run", MIDDLES)) >= 9
    officer.follow(".pin a[role=link][transform]")
    assert officer.do("run", "location.pathname").startswith("/r/")
