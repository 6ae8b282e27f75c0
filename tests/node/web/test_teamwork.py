"""The page applies the same rules to work between units as the terminal does."""

import re
from collections.abc import Iterator
from html import unescape

import pytest

from tests.support.page_world import AGREE, Units, Window, entered_window, form_inputs, running_units, with_ids

pytestmark = pytest.mark.live


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("page"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with entered_window(units) as entered:
        yield entered


def waiting_ids(html: str) -> list[str]:
    return re.search(r'data-waiting="([^"]*)"', html)[1].split()


@pytest.mark.medium
def test_exhibit_waits_on_now_until_it_is_taken(units: Units, window: Window) -> None:
    exhibit = units.write("karimov", "add", "evidence", "exhibit_no=E-17", "object=packets")
    give = units.write("karimov", "evidence", "give", exhibit, "--to=imt-4", "--seal=A1", "--mass=100")
    units.write("karimov", "add", "case", "title=some news")
    window.send("/seen", {"cursor": re.search(r'name="cursor" value="(\d+)', window.get("/"))[1]})
    now = window.get("/")
    assert f"/r/{give}/step/take" in now
    assert exhibit[:7] in waiting_ids(now)
    assert waiting_ids(window.get("/frame")) == waiting_ids(now)
    assert f"to-take-{exhibit[:7]}" in window.get("/handover")
    window.send(f"/r/{give}/step/take", {"seal_no": "A1", "net_mass_g": "100"})
    assert exhibit[:7] not in waiting_ids(window.get("/"))


@pytest.mark.medium
def test_exhibit_that_is_given_twice_warns_on_its_seizure_and_case(units: Units, window: Window) -> None:
    seizure = units.write("karimov", "add", "seizure", "seized_at=now", "region=UZ-SU", "items=opiy 5 g kukun")
    exhibit = units.write("karimov", "add", "evidence", "exhibit_no=E-21", "object=bag", f"record={seizure}")
    case = units.write("karimov", "add", "case", "title=Two receivers")
    units.write("karimov", "link", seizure, case, "--relation=part_of")
    for receiver in ("lab", "court"):
        units.write(
            "karimov",
            "evidence",
            "give",
            exhibit,
            f"--to={receiver}",
            "--outside",
            "--allow=custody",
            "--seal=A1",
            "--mass=5",
        )
    assert "GIVEN TWICE" in window.get(f"/r/{seizure}").partition('id="exhibits"')[2]
    assert "GIVEN TWICE" in window.get(f"/r/{case}").partition('id="story"')[2].partition("</section>")[0]


@pytest.mark.medium
def test_exhibit_given_to_another_unit_is_not_offered_for_taking(units: Units, window: Window) -> None:
    exhibit = units.write("tosheva", "add", "evidence", "exhibit_no=E-18", "object=bag")
    assert f"/r/{exhibit}/step/give" in window.get("/custody")
    give = units.write("tosheva", "evidence", "give", exhibit, "--to=oct", "--seal=A1", "--mass=5")
    custody = window.get("/custody")
    assert "not taken yet" in custody
    assert f"/r/{give}/step/take" not in custody


@pytest.mark.medium
def test_cancelled_alert_is_quoted_whole_without_a_question(units: Units, window: Window) -> None:
    text = "Stop the lorry. Driver is armed --do not approach alone"
    alert = units.write("tosheva", "alert", "send", "--to=oct", text)
    screen = unescape(window.get(window.send(f"/r/{alert}/step/cancel", {"reason": "found"})))
    assert set(re.findall(r"earlier text: ([^<]*)", screen)) == {text}
    assert "--sealed" not in screen


@pytest.mark.medium
def test_acknowledged_alert_stays_in_the_summary_for_the_next_shift(units: Units, window: Window) -> None:
    alert = units.write("karimov", "alert", "send", "--to=imt-4", "Stop the grey Cobalt")
    window.send(f"/r/{alert}/step/ack")
    assert f"standing-{alert[:7]}" in window.get("/handover")
    cancellation = units.write("karimov", "alert", "cancel", alert, "found")
    assert f"open-{cancellation[:7]}" in window.get("/handover").partition("cancellations not acknowledged")[2]


@pytest.mark.medium
def test_form_with_two_outcomes_is_refused_unless_it_names_one(units: Units, window: Window) -> None:
    question = units.write("karimov", "ask", "imt-4", "Who owns the lorry?")
    record = units.write("tosheva", "add", "vehicle", "plate=01A777BC", "colour=white")
    proposal = units.write("karimov", "fix", record, "colour=silver")
    forms = (
        (f"/r/{question}/step/reply", {"answer": "Our source does"}, "sealed"),
        (f"/r/{proposal}/step/accept", {}, "no"),
        (f"/r/{record}/step/same", {"other": question}, "no"),
        (f"/r/{record}/step/review", {"reason": "no ground is left"}, "erase"),
    )
    for address, fields, button in forms:
        for choice in ({}, {button: ""}, {button: "no"}, {button: ["0", "1"]}):
            assert "which button you pressed" in window.post(address, fields | choice).json["dialog"]
    assert {question[:7], record[:7]} <= set(waiting_ids(window.get("/")))


@pytest.mark.medium
def test_alert_that_changed_after_it_was_shown_is_not_acknowledged(units: Units, window: Window) -> None:
    alert = units.write("karimov", "alert", "send", "--to=imt-4", "Stop it")
    amendment = units.write("karimov", "fix", alert, "instruction=Let it pass")
    assert "has changed since you opened it" in window.post(f"/r/{alert}/step/ack", {":amendments": ""}).text
    now = window.get("/")
    assert alert[:7] in waiting_ids(now)
    assert f'name=":amendments" value="{amendment}"' in now
    window.send(f"/r/{alert}/step/ack", {":amendments": amendment})
    assert alert[:7] not in waiting_ids(window.get("/"))


@pytest.mark.medium
def test_overlap_waits_on_now_and_is_on_the_screen_of_the_operation(units: Units, window: Window) -> None:
    plan = ("op", "add", "--kind=search", "--from=now", "--to=+8h", "--at=38.4,67.9", "--radius=900")
    ours, theirs = units.write("tosheva", *plan), units.write("karimov", *plan, "--unit=imt-4")
    now = window.get("/")
    assert ours[:7] in waiting_ids(now)
    assert sorted(waiting_ids(window.get("/frame"))) == sorted(waiting_ids(now))
    assert f'{theirs[:20]}">overlaps an operation of imt-4 in place and time</a> · ' in now
    assert f"{theirs[:7]} of imt-4 (according to oct)" in with_ids(window.get(f"/r/{ours}"))


@pytest.mark.medium
def test_proposal_conflict_and_procedure_wait_until_they_are_settled(units: Units, window: Window) -> None:
    record = units.write("tosheva", "add", "vehicle", "plate=01A777BC", "colour=white")
    proposal = units.write("karimov", "fix", record, "colour=silver")
    procedure = units.write("karimov", "sop", "publish", "--title=Fuel tanks", "--version-of=2")
    now = window.get("/")
    assert "white → silver" in now
    assert {record[:7], procedure[:7]} <= set(waiting_ids(now))
    assert waiting_ids(window.get("/frame")) == waiting_ids(now)
    form = form_inputs(window.get(f"/r/{record}/correct"))
    window.send(f"/r/{proposal}/step/accept", {"no": "0"})
    window.send(f"/r/{procedure}/step/ack")
    assert {record[:7], procedure[:7]}.isdisjoint(waiting_ids(window.get("/")))
    window.send(f"/r/{record}/correct", form | {"colour": "grey"})
    assert "colour: IN CONFLICT" in window.get("/")


@pytest.mark.medium
def test_frame_has_the_text_of_an_alert_until_it_is_acknowledged(units: Units, window: Window) -> None:
    alert = units.write("karimov", "alert", "send", "--to=imt-4", "Close the road")
    assert all("Close the road" in window.get(screen) for screen in ("/frame", "/", "/frame"))
    window.send(f"/r/{alert}/step/ack")
    assert "Close the road" not in window.get("/frame", X_Renewal="1")
    units.write("karimov", "fix", alert, "instruction=Close the bridge")
    assert "Close the bridge" in window.get("/frame")


@pytest.mark.medium
def test_record_of_an_exhibit_offers_only_the_possible_side_of_a_handover(units: Units, window: Window) -> None:
    exhibit = units.write("tosheva", "add", "evidence", "exhibit_no=E-19", "object=bag")
    units.write("tosheva", "evidence", "give", exhibit, "--to=oct", "--seal=A1", "--mass=5")
    assert "step/take" not in window.get(f"/r/{exhibit}")


@pytest.mark.medium
def test_exhibit_that_is_given_lighter_than_it_was_registered_is_flagged(units: Units, window: Window) -> None:
    seizure = units.write("karimov", "add", "seizure", "seized_at=now", "region=UZ-SU", "items=opiy 70 g kukun")
    fields = ("exhibit_no=E-30", "object=bag", "net_mass_g=70", f"record={seizure}")
    exhibit = units.write("karimov", "add", "evidence", *fields)
    units.write("karimov", "evidence", "give", exhibit, "--to=lab", "--outside", "--seal=A1", "--mass=60")
    for address in ("/custody", f"/r/{exhibit}", f"/r/{seizure}"):
        assert "the mass differs: last recorded 70 g, now 60 g" in window.get(address), address


# Tests that seal a record come last, because each later screen takes longer for decrypting it.


@pytest.mark.medium
def test_sealed_reply_leaves_only_a_pointer_in_plain(units: Units, window: Window) -> None:
    question = units.write("karimov", "ask", "imt-4", "Who owns the lorry?")
    assert f"/r/{question}/step/reply-sealed" in window.get(f"/r/{question}")
    window.send(f"/r/{question}/step/reply", {"answer": "Our source does", "sealed": "1"}, press=[AGREE])
    plain_steps = units.nodes["karimov"].ask("show", prefix=question, plain=True)["steps"]
    [pointer] = [step["fields"]["answer"] for step in plain_steps if step["type"] == "reply"]
    assert pointer.startswith("The answer is sealed")
    assert units.run("karimov", "show", pointer.split()[-1])["fields"]["answer"] == "Our source does"
    assert question[:7] not in waiting_ids(window.get("/"))


@pytest.mark.medium
def test_a_handover_offers_units_and_officers_and_shares_a_sealed_exhibit(units: Units, window: Window) -> None:
    exhibit = units.write("tosheva", "add", "evidence", "exhibit_no=E-19", "object=bag", "--to=Z. Tosheva", "--yes")
    offered = re.findall(r'<option value="([^"]*)"', window.get(f"/r/{exhibit}").partition('id="receivers"')[2])
    assert {"oct", "A. Karimov"} <= set(offered)
    fields = {"to": "Karimov", "seal_no": "A1", "net_mass_g": "5"}
    assert "cannot read it" in window.post(f"/r/{exhibit}/step/give", fields).json["dialog"]
    assert "is shared with" in window.get(window.send(f"/r/{exhibit}/step/give", fields, press=[AGREE]))
