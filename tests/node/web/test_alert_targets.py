"""On the page, an alert's targets are one checklist, and only an order in force is red."""

import re
from html import unescape

import pytest

from tests.support.page_world import button, entered_window, form_inputs, running_units

pytestmark = pytest.mark.live


@pytest.fixture(scope="module")
def units(tmp_path_factory):
    with running_units(tmp_path_factory.mktemp("targets"), 1) as running:
        yield running


@pytest.fixture(scope="module")
def window(units):
    with entered_window(units) as entered:
        yield entered


def read_rows(dialog):
    """Return the name of each row's input by its text. That of the empty row is under ""."""
    inputs = re.findall(r'type="text" name="(:checklist[^"]+)"(?: value="([^"]*)")?', dialog)
    return {unescape(text): name for name, text in inputs}


def open_form(window):
    return form_inputs(window.get("/new/alert"))


def sign(window, path, form):
    return window.post(path, form | {":answer": button(window.post(path, form).json["dialog"])}).json


def search(window, words):
    screen = window.get(window.send("/find", {"words": words}))
    return screen.partition('id="screen"')[2].partition("</main>")[0]


def test_rows_are_unticked_edited_and_added_in_the_review(units, window):
    text = "Водитель Юлдашев Анвар. Пассажир Назаров Бахром 1991 г.р., Нексия 01 A 777 BC"
    form = open_form(window) | {"to": "oct", "instruction": text}
    dialog = window.post("/new/alert", form).json["dialog"]
    rows = read_rows(dialog)
    assert [*rows] == ["01A777BC", "Юлдашев Анвар", "Назаров Бахром 1991", ""]
    form |= {
        f"{rows['Назаров Бахром 1991']}.tick": "0",
        rows["Юлдашев Анвар"]: "Юлдашев Анвар 1984",
        rows[""]: "30B444BB",
    }
    assert "dialog" in window.post("/new/alert", form | {":answer": button(dialog)}).json, "that is another plan"
    alert = sign(window, "/new/alert", form)["go"].removeprefix("/r/")
    assert units.run("tosheva", "show", alert)["fields"]["targets"] == ["01A777BC", "Юлдашев Анвар 1984", "30B444BB"]


def test_nothing_is_signed_while_no_row_is_ticked(window):
    form = open_form(window) | {"to": "oct", "instruction": "Stop 40D999EE"}
    form[f"{read_rows(window.post('/new/alert', form).json['dialog'])['40D999EE']}.tick"] = "0"
    assert "Tick or add one at least" in sign(window, "/new/alert", form)["dialog"]


def test_correction_is_not_signed_until_she_says_whether_the_earlier_plate_stays(units, window):
    alert = units.write("tosheva", "alert", "send", "--to=oct", "--target=60H156KA", "Stop", "--yes")
    path = f"/r/{alert}/correct"
    form = form_inputs(window.get(path)) | {"instruction": "It is 70K482MA, and not 60H156KA"}
    rows = read_rows(sign(window, path, form)["dialog"])
    assert "go" in sign(window, path, form | {f"{rows['60H156KA']}.tick": "0"})
    assert units.run("tosheva", "show", alert)["fields"]["targets"] == ["70K482MA"]
    screen = search(window, "60H156KA")
    assert ("No longer wanted" in screen, 'class="alarm' in screen) == (True, False)


def test_former_targets_screen_has_no_red_and_each_text_stands_once(units, window):
    targets = ("--target=50T135OA", "--target=Ergashev Bobur 1977")
    alert = units.write("karimov", "alert", "send", "--to=imt-4", *targets, "Detain the Howo", "--yes")
    change = ("--target=50T153OA", "--drop-target=50T135OA", "Detain the truck")
    units.write("karimov", "alert", "send", "--update", alert, *change, "--yes")
    former = search(window, "50T135OA")
    assert re.search(r"(?s)No longer wanted.*since .*, by mia/oct A. Karimov", former)
    assert (re.findall('class="[^"]*(?:alarm|problem|wrong)', former), "Mentioned together" in former) == ([], False)
    wanted = search(window, "Ergashev Bobur 1977")
    assert (wanted.count("Detain the truck"), wanted.count("Detain the Howo")) == (1, 1)


def test_sender_sees_her_marked_alert_once_and_its_box_then_asks_for_a_purpose(units, window):
    form = open_form(window) | {"to": "oct", "instruction": "Armed", "targets": "80A911AA"}
    address = window.send("/new/alert", form | {":tlp": "AMBER"})
    assert window.get(address).partition('id="screen"')[2].count("Armed") == 1
    assert "its writer has just signed it" in str(units.run("tosheva", "consultations", address.removeprefix("/r/")))
    screen = search(window, "80A911AA")
    assert ("State a purpose" in screen, "Armed" in screen, "Armed" in window.get(address)) == (True, False, False)
    assert "just signed" not in window.get(address), "it is not offered as a purpose"


def test_stop_form_chooses_none_of_two_namesakes(units, window):
    targets = ("--target=Saidov Rustam 1984", "--target=Saidov Rustam 1961")
    units.write("karimov", "alert", "send", "--to=imt-4", *targets, "Detain", "--yes")
    form = window.get(re.search(r'id="report-\w+" href="([^"]+)"', search(window, "Saidov Rustam"))[1])
    assert (form.count('name="target"'), " checked" in form.partition('id="sighting"')[2]) == (2, False)
    assert "which may be somebody or something else" in form


def test_stop_form_of_an_unread_marked_alert_has_the_name_that_she_has_looked_up(units, window):
    alert = ("kind=alert", "status=actual", "to=imt-4", "instruction=Detain", "handling.tlp=AMBER")
    units.write("karimov", "add", "alert", *alert, "targets=Umarov Jahongir 1983")
    form = window.get(re.search(r'id="report-\w+" href="([^"]+)"', search(window, "Umarov Jahongir"))[1])
    assert ('name="target" value="Umarov Jahongir"' in form, "1983" in form) == (True, False)
