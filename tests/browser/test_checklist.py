"""The checklist of an alert's targets keeps every edit and tick, and shows the new plan before it is signed."""

import pytest

from tests.support.browser import officer_at_work
from tests.support.page_world import running_units

pytestmark = pytest.mark.browser


def test_tick_that_follows_an_edit_is_kept(tmp_path):
    with running_units(tmp_path, 1) as units, officer_at_work(units, "chromium") as officer:
        officer.go("location.assign('/new/alert')")
        officer.do("run", "window.readsSummary = true")
        officer.click("label:has([value=oct])")
        officer.fill("[name=instruction]", "Водитель Юнусов Фарход. Пассажир Саттаров Илёс 1991 г.р.")
        officer.click("#writing .primary")
        officer.fill(".checklist [placeholder]", "95A111AA")
        officer.click(".checklist [type=checkbox][aria-label='Саттаров Илёс 1991']")
        officer.click("dialog footer button", "Continue")
        officer.see("dialog .review", "Юнусов Фарход; 95A111AA")
        officer.inspect("checklist")
        officer.follow("dialog footer button", "Sign it as shown")
        [alert] = units.run("tosheva", "find", "type:alert")["hits"]
        assert alert["fields"]["targets"] == ["Юнусов Фарход", "95A111AA"]
