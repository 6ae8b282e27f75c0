"""On the page, an update starts from the alert's own form, and a comment is withdrawn alone."""

import re
from collections.abc import Iterator

import pytest

from tests.support.page_world import AGREE, Units, Window, entered_window, form_inputs

pytestmark = pytest.mark.live


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Units:
    return Units(tmp_path_factory.mktemp("updates"), 1)


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with entered_window(units) as entered:
        yield entered


@pytest.mark.medium
def test_update_opens_the_filled_form_and_shows_the_difference_first(units: Units, window: Window) -> None:
    words = ("--to", "oct", "--target", "01A444AA", "--until", "+2d", "Stop and search", "--yes")
    alert = units.write("tosheva", "alert", "send", *words)
    assert f'href="/r/{alert}/update"' in window.get(f"/r/{alert}")
    form = form_inputs(window.get(f"/r/{alert}/update"))
    assert form["instruction"] == ["Stop and search"]
    form["instruction"] = ["Stop and search. The driver is armed"]
    assert "The driver is armed" in window.post(f"/r/{alert}/update", form).json["dialog"]
    assert "end" not in units.run("tosheva", "show", alert)

    address = window.send(f"/r/{alert}/update", form, press=[AGREE])
    before, after = (units.run("tosheva", "show", record)["fields"] for record in (alert, address.removeprefix("/r/")))
    assert after == before | {"kind": "update", "instruction": form["instruction"][0]}

    window.send(f"{address}/step/cancel", {"reason": "Found"})
    assert "Put it back in force" in window.get(address)
    window.send(f"{address}/step/reinstate")
    assert [target["value"] for target in units.run("tosheva", "wanted")["targets"]] == ["01A444AA"]


@pytest.mark.medium
def test_comment_is_withdrawn_and_restored_from_the_history(units: Units, window: Window) -> None:
    record = units.write("tosheva", "add", "vehicle", "plate=01A777BC", "--yes")
    comment = units.write("tosheva", "comment", record, "Meant for another record")
    (action,) = re.findall(f'action="(/r/{comment[:20]}/step/retract)"', window.get(f"/r/{record}"))
    window.send(action, {"reason": "wrong record", ":back": f"/r/{record}"})
    assert "[WITHDRAWN] comment" in window.get(f"/r/{record}")
    assert units.run("tosheva", "show", record)["retracted"] is None
    window.send(action.replace("retract", "restore"))
    assert "[WITHDRAWN]" not in window.get(f"/r/{record}")


@pytest.mark.medium
def test_open_update_form_keeps_the_target_that_a_colleague_adds_meanwhile(units: Units, window: Window) -> None:
    alert = units.write("tosheva", "alert", "send", "--to", "oct", "--target", "01A445AA", "Stop", "--yes")
    form = form_inputs(window.get(f"/r/{alert}/update")) | {"targets": ["01A446AA"]}
    units.write("tosheva", "fix", alert, "targets+=01A447AA")
    dialog = window.post(f"/r/{alert}/update", form).json["dialog"]
    undecided = re.findall(r'(?s)class="undecided">.*?name="([^"]+)" value="(\w+)"', dialog)
    form |= {f"{name}.tick": "1" if plate == "01A447AA" else "0" for name, plate in undecided}
    update = window.send(f"/r/{alert}/update", form, press=[AGREE]).removeprefix("/r/")
    assert sorted(units.run("tosheva", "show", update)["fields"]["targets"]) == ["01A446AA", "01A447AA"]

    units.write("tosheva", "fix", update, "handling.tlp=AMBER", "--allow=weaker-mark")
    assert update in window.request("GET", f"/r/{alert}/update", Accept="application/json").json["go"]
