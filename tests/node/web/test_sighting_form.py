"""From the red banner of a look-up to a stop, and from the sender's card to the cancellation."""

import re
from unittest.mock import patch

import pytest

from node.app.alerts.sightings import report_sighting
from node.web.screens.sighting import _find_looked_up
from tests.support.page_world import AGREE, serving_officer, without_socket_table
from tests.support.sealed_town import PASSPHRASE
from tests.support.writing_officers import KARIMOV, TOSHEVA, listening, town

__all__ = ["town"]


def send(officer, to, *targets, readers=None):
    return officer.add("alert", readers, kind="alert", status="actual", to=[to], instruction="Stop", targets=[*targets])


@pytest.fixture(scope="module")
def window(town):
    with without_socket_table(), serving_officer("mia-hq", "Karimov", PASSPHRASE.encode()) as served:
        yield served.window


@pytest.mark.medium
@pytest.mark.parametrize(
    ("plate", "readers", "says"), [("75K917MA", None, "Every agency"), ("75K918MA", ["mia-hq"], "Tosheva")]
)
def test_banner_leads_to_a_form_that_knows_the_target_and_the_stop_joins_its_story(window, plate, readers, says):
    alert = send(TOSHEVA, "mia-hq", "01A777BC", plate, readers=readers)
    story = window.send("/find", {"words": plate})
    form = window.get(re.search(f'id="report-{alert[:7]}[^"]*" href="([^"]*)', window.get(story))[1])
    assert re.findall('name="target" value="([^"]*)" checked', form) == [plate]
    assert says in form.partition('id="readers"')[2]
    fields = {"outcome": "stopped", "target": plate, "place": "<Boysun>", "position": "38.2, 67.2", ":back": story}
    assert window.send(f"/r/{alert}/step/sighting", fields | {":seen_at": "@1773510000000"}) == story
    events = window.get(story).partition('<ol class="events">')[2]
    assert (events.count("&lt;Boysun&gt;"), "2026-03-14" in events) == (1, True)
    assert "Boysun" in window.get(f"{story}/map")
    assert "Boysun" not in window.get(window.send("/find", {"words": "01A777BC"})).partition('<ol class="events">')[2]


@pytest.mark.medium
def test_summary_of_a_stop_shows_the_point_that_was_read_from_a_link(window):
    alert = send(TOSHEVA, "mia-hq", "01A778BC")
    fields = {"outcome": "seen", "target": "01A778BC", "position": "https://osm.org/search?lat=37.2841&lon=67.3583"}
    dialog = window.post(f"/r/{alert}/step/sighting", fields).json["dialog"]
    assert re.search("37.2841.{1,20}67.3583.* ← «https", dialog)


def test_own_stopped_alert_stands_once_on_the_first_screen(window):
    alert = KARIMOV.add(
        "alert", None, kind="alert", status="actual", to=["scc-hq", "sss-hq"], instruction="Once", targets=["60C416DA"]
    )
    TOSHEVA.step(alert, "sighting", outcome="stopped", target="60C416DA")
    screen = window.get("/")
    assert screen.count(": Once") + screen.count(">Once") == 1
    window.send("/dismiss", {"card": re.findall('name="card" value="([^"]*)"', screen)})
    assert re.findall(f'id="(answer|awaited)-{alert[:7]}', window.get("/")) == ["answer"]


@pytest.mark.medium
def test_senders_card_cancels_the_alert_only_after_naming_all_its_targets(town, window):
    alert = send(KARIMOV, "scc-hq", "60C414DA", "60C415DA")
    TOSHEVA.step(alert, "sighting", outcome="stopped", target="60C414DA")
    assert f"/r/{alert}/found" in window.get("/frame")
    dialog = window.post(f"/r/{alert}/found", {}).json["dialog"]
    assert "60C415DA" in dialog
    assert "60C415DA" in town.ok("wanted", "Karimov")
    window.send(f"/r/{alert}/found", press=[AGREE])
    assert "60C415DA" not in town.run("wanted", "Karimov")[1]
    assert f"/r/{alert}/found" not in window.get("/frame")


@pytest.mark.medium
@pytest.mark.parametrize(("words", "is_doubtful"), [("Saidov Karim", True), ("Саидов Рустам 1984", False)])
def test_stop_of_a_father_is_not_offered_as_that_of_his_wanted_son(window, words, is_doubtful):
    alert = send(TOSHEVA, "mia-hq", "Saidov Rustam Karimovich 1984")
    form = window.get(f"{window.send('/find', {'words': words})}/sighting/{alert}")
    assert ("may be somebody or something else" in form) == is_doubtful
    assert ('type="hidden" name="target"' in form) != is_doubtful


@pytest.mark.medium
def test_form_that_copies_another_agencys_limited_record_says_so_even_if_its_link_is_unticked(town, window):
    tip = town.report("Denov vehicles=40A111BB handling.codes=H2 --to mia-hq", "Tosheva")
    window.send("/purpose", {"why": "case 7", ":back": f"/r/{tip}"})
    address = window.request("GET", f"/r/{tip}/new/alert", Accept="application/json").json["go"]
    assert "Without the consent of scc" in window.get(address)


@pytest.mark.medium
def test_form_that_a_sealed_update_has_overtaken_names_that_update(town, window):
    alert = send(KARIMOV, "scc-hq", "25L901AA")
    update = town.json(f"alert send --update {alert} --sealed More --yes --allow not-wanted", "Karimov")["ids"][0]
    answer = window.post(f"/r/{alert}/step/sighting", {"outcome": "stopped", "target": "25L901AA", "text": "informer"})
    assert update[:7] in window.get(answer.json["go"])
    assert "informer" not in town.ok(f"show {alert}", "Karimov")


@pytest.mark.medium
@pytest.mark.parametrize(("target", "words"), [
    ("74A001AA, 74A002AA", "74A002AA"), ("Aminov Akmal va Berdiyev Davron", "Berdiyev Davron"),
    ("Ergashev Olim 1980, Cobalt 74A003AA", "74A003AA"),
])  # fmt: skip
def test_stop_is_only_of_that_part_of_a_target_which_was_looked_up(town, window, target, words):
    alert = send(TOSHEVA, "mia-hq", target)
    form = window.get(f"{window.send('/find', {'words': words})}/sighting/{alert}")
    assert re.findall('name="target" value="([^"]*)" checked', form) == [words]
    assert f'value="{target}"' in form
    assert "several targets" in town.refused(f"alert sighting {alert} stopped", "Karimov")
    window.send(f"/r/{alert}/step/sighting", {"outcome": "stopped", "target": words})
    assert "ONE OF SEVERAL" in town.ok(f"find {words}", "Karimov")
    assert f'value="{words}"' in window.follow(f"/r/{alert}/new/seizure")


@pytest.mark.medium
def test_one_report_can_stop_all_targets_of_an_alert(town):
    send(TOSHEVA, "mia-hq", "74 A 011 AA / 74 A 012 AA")
    town.ok("alert sighting 74A011AA,74A012AA stopped", "Karimov")
    assert "TARGET STOPPED" in town.ok("find 74A011AA", "Karimov")


@pytest.mark.medium
def test_two_wanted_men_in_one_report_are_not_taken_for_namesakes(town):
    for name in ("Nurmatov Rustam 1984", "Qosimov Olim 1990"):
        send(TOSHEVA, "mia-hq", name)
    with listening(answer=True) as listener:
        report_sighting(KARIMOV.start_session(), "Nurmatov Rustam 1984, Qosimov Olim 1990", {"outcome": "stopped"})
    assert not any("different people" in notice.text for notice in listener.notices)
    assert "TARGET STOPPED" in town.ok("find Qosimov Olim 1990", "Karimov")


@pytest.mark.medium
def test_cancelling_asks_about_a_target_that_only_a_later_update_wants(town, window):
    alert = send(KARIMOV, "scc-hq", "95T111TT")
    town.ok(f"alert send --update {alert} --target 95T111TT --target 95T222TT --yes", "Saidov")
    assert "95T222TT" in window.post(f"/r/{alert}/step/cancel", {"reason": "Found"}).json["dialog"]
    assert "95T222TT" in town.ok("wanted", "Karimov")
    window.send(f"/r/{alert}/found", press=[AGREE, AGREE])
    assert "95T222TT" not in town.run("wanted", "Karimov")[1]


@pytest.mark.medium
def test_open_form_does_not_cancel_a_target_that_was_added_meanwhile(town, window):
    alert = send(KARIMOV, "scc-hq", "75B101AA")
    town.ok(f"fix {alert} targets+=75B201BB", "Saidov")
    assert "has changed" in str(window.post(f"/r/{alert}/step/cancel", {"reason": "Found", ":amendments": ""}).json)
    assert "75B201BB" in town.ok("wanted", "Karimov")
    seen = re.search('step/cancel".*?name=":amendments" value="([^"]*)"', window.get(f"/r/{alert}"), re.DOTALL)[1]
    window.send(f"/r/{alert}/step/cancel", {"reason": "Found", ":amendments": seen})
    assert "75B201BB" not in town.run("wanted", "Karimov")[1]


@pytest.mark.medium
@pytest.mark.parametrize(("words", "choices"), [("15E151EE", []), ("Aliyev V.", ["Aliyev V."])])
def test_what_is_only_possibly_wanted_can_be_reported_as_it_is(town, window, words, choices):
    alert = town.json("alert send --to mia-hq --target 'Aliyev Vali' 'He drives 15E151EE' --yes", "Tosheva")["ids"][0]
    form = window.get(f"{window.send('/find', {'words': words})}/sighting/{alert}")
    assert re.findall('name="target" value="([^"]*)">', form) == ["Aliyev Vali", "15E151EE", *choices]


@pytest.mark.parametrize(("words", "chosen"), [("", "01A779BC"), ("01 A 779 BC", "01A779BC"), ("01A123XY", "")])
def test_only_target_is_chosen_for_a_stop_unless_another_was_looked_up(words, chosen):
    with patch("node.web.screens.sighting._list_other_names", return_value=[]):
        assert _find_looked_up(None, words, ["01A779BC"]) == chosen


def test_first_of_several_targets_is_not_chosen_for_a_stop_by_itself():
    assert _find_looked_up(None, "", ["01A779BC", "01A780BC"]) == ""


@pytest.mark.medium
def test_seizure_from_a_stop_has_all_that_was_just_stopped_also_after_an_update(town, window):
    alert = send(TOSHEVA, "mia-hq", "40K111AA", "40K222AA", "40K333AA")
    KARIMOV.step(alert, "sighting", outcome="stopped", target="40K111AA", place="Boysun")
    update = town.json(f"alert send --update {alert} More --yes", "Tosheva")["ids"][0]
    KARIMOV.step(update, "sighting", outcome="stopped", target="40K222AA", place="Boysun")
    form = window.get(window.request("GET", f"/r/{update}/new/seizure", Accept="application/json").json["go"])
    values = " ".join(re.findall('value="([^"]*)"', form))
    assert [text in values for text in ("40K111AA", "40K222AA", "Boysun", "40K333AA")] == [True, True, True, False]


@pytest.mark.medium
def test_stop_form_ticks_what_the_last_look_up_found(window):
    alert = send(TOSHEVA, "mia-hq", "40K444AA", "40K555AA")
    window.get(window.send("/find", {"words": "40K555AA"}))
    form = window.get(re.search('href="([^"]*/sighting[^"]*)"', window.get(f"/r/{alert}"))[1])
    assert re.findall('name="target" value="([^"]*)" checked', form) == ["40K555AA"]
