"""A form is signed once, comes back from the disk with its choices, and names what it asks about."""

import re
from collections.abc import Iterator
from urllib.parse import urlencode

import pytest

from tests.support.cluster import until
from tests.support.page_world import (
    AGREE,
    Units,
    Window,
    button,
    buttons,
    choose_in,
    entered_window,
    form_inputs,
    offers,
    running_units,
    ticks,
)

pytestmark = pytest.mark.live
SEIZURE = {"items": "opium 3.2 kg powder", "place": "Boysun", "seized_at": "14.03.2025 22:40"}


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("whole"), 2) as running:
        patch.setenv("HOME", str(running.folder))
        yield running


@pytest.fixture
def window(units: Units) -> Iterator[Window]:
    with entered_window(units) as entered:
        yield entered


def arrive(units: Units, record: str) -> str:
    until(units.cluster.converged, "both nodes hold the same")
    until(lambda: "summary" in (units.nodes["tosheva"].ask("show", prefix=record) or {}), "the node decrypts it")
    return f"/r/{record}"


@pytest.mark.medium
def test_one_form_in_two_windows_is_one_record_unless_the_officer_wants_a_second(window):
    form = SEIZURE | {":began": 21}
    first = window.send("/new/seizure", form | {":once": "one window"})
    window.get(first)
    assert window.send("/new/seizure", form | {":once": "the other"}) == first
    assert "signed already" in window.get(first)
    changed = form | {":once": "the other", "items": "heroin 5 g powder"}
    assert window.send("/new/seizure", changed, press=["Sign a second one"]) != first


def test_draft_comes_back_from_the_disk_with_its_case_and_is_encrypted_there(units):
    case = units.write("tosheva", "add", "case", "title=Anor")
    choices = {":case": [case], ":link": ["on"], "urgency": ["urgent"], "to": ["oct"]}
    with entered_window(units) as window:
        window.request(
            "POST",
            "/new/rfi/draft",
            urlencode({"question": "Who is Lochin?", ":began": 31} | choices, doseq=True).encode(),
        )
    assert "Lochin" not in units.key("tosheva").with_suffix(".key.drafts").read_text()
    with entered_window(units) as window:
        assert choices.items() <= form_inputs(window.get("/new/rfi?draft=31")).items()


def test_step_and_record_show_all_their_errors_at_once(units, window):
    exhibit = units.write("tosheva", "add", "evidence", "exhibit_no=1", "object=bag")
    dialog = window.post(f"/r/{exhibit}/step/give", {"net_mass_g": "much"}).json["dialog"]
    assert dialog.count('class="problem') == 3
    refusal = window.post("/new/seizure", {"phones": "12", "seized_at": "now"}).json
    assert {row["line"][0] for row in (refusal, *refusal["further"])} == {"items", "place", "phones"}


def test_unknown_reader_is_shown_with_the_other_errors(window):
    def describe(readers):
        return window.post("/new/seizure", {"seized_at": "now", ":readers": readers}).json["readers"]

    assert "nobody-at-all" in describe("nobody-at-all")
    assert describe("oct") == ""


def test_sharing_question_names_the_record_and_its_new_readers(units, window):
    case = units.write("tosheva", "add", "case", "title=Burgut", "--to=imt-4", "--yes")
    dialog = window.post(f"/r/{case}/step/tell", {"recipients": "oct"}).json["dialog"]
    assert re.search('id="asked".*Burgut.*oct', dialog)
    assert [*buttons(dialog)] == ["Share with mia/oct"]


def test_purpose_that_names_a_sealed_record_is_refused_where_it_is_typed(units, window):
    case = units.write("tosheva", "add", "case", "title=Burgut", "--to=imt-4", "--yes")
    assert "cannot name the sealed record" in window.post("/purpose", {"why": f"case {case[:7]}"}).json["dialog"]


def test_purpose_for_a_sealed_record_is_not_offered_for_a_plain_one(units, window):
    sealed = units.write("tosheva", "add", "case", "title=Burgut", "handling.tlp=AMBER", "--to=imt-4", "--yes")
    plain = units.write("tosheva", "add", "case", "title=Ochiq", "handling.tlp=AMBER", "--yes")
    assert "Burgut" in window.get(window.send("/purpose", {"why": "the deputy governor", ":back": f"/r/{sealed}"}))
    assert "governor" not in window.get(f"/r/{plain}")
    window.get(window.send("/purpose", {"why": "case 7", ":back": f"/r/{plain}"}))
    assert 'value="case 7"' in window.get(f"/r/{sealed}")


@pytest.mark.parametrize("mark", [[], ["handling.tlp=AMBER"]])
def test_buttons_that_search_do_not_publish_the_purpose_of_a_sealed_record(units, window, mark):
    sealed = units.write("tosheva", "add", "case", "title=Qirgiy", *mark, "--to=imt-4", "--yes")
    units.write("tosheva", "add", "case", "title=Ochiq", "handling.tlp=AMBER", "--yes")
    purpose = f"operation Qirgiy {len(mark)}"
    window.get(window.send("/purpose", {"why": purpose, ":back": f"/r/{sealed}"}))
    for pressed in ("add", "link", "case"):
        window.post(f"/r/{sealed}/{pressed}", {"words": "Ochiq", "relation": "mentions"})
    readings = units.nodes["tosheva"].ask("consultations", limit=1000)
    rows = [*readings["rows"], *readings["pending"]]
    assert "no purpose is recorded" in [row["why"] for row in rows]
    assert all([read["id"] for read in row["records"]] == [sealed] for row in rows if row["why"] == purpose)


def test_adding_found_records_to_a_case_does_not_publish_the_purpose_of_a_sealed_one(units, window):
    sealed = units.write("tosheva", "add", "person", "names=Shunqor", "handling.tlp=AMBER", "--to=imt-4", "--yes")
    units.write("tosheva", "add", "case", "title=Ochiq", "handling.tlp=AMBER", "--yes")
    found, purpose = window.send("/find", {"words": "Shunqor"}), "operation Shunqor"
    assert sealed[:7] in window.get(window.send("/purpose", {"why": purpose, ":back": found}))
    assert "Ochiq" in window.post(f"{found}/selected", {"record": sealed}).json["dialog"]
    readings = units.nodes["tosheva"].ask("consultations", limit=1000)
    rows = [row for row in (*readings["rows"], *readings["pending"]) if row["why"] == purpose]
    assert {read["id"] for row in rows for read in row["records"]} == {sealed}


def test_blank_form_offers_to_seal_what_only_a_sealed_alert_has_named(units, window):
    arrive(
        units, units.write("karimov", "alert", "send", "--to=imt-4", "--sealed", "--target=75L609TB", "--yes", "Stop")
    )
    form = SEIZURE | {"vehicles": "75L609TB"}
    dialog = window.post("/new/seizure", form).json["dialog"]
    assert [*offers(dialog)] == ["Seal it for them", "Let every agency read it"]
    assert ("mia/oct" in dialog, "Every agency will read it." in dialog) == (True, False)
    dialog = window.post("/new/seizure", form | dict([offers(dialog)["Let every agency read it"]])).json["dialog"]
    assert ("mia/oct" in dialog, "Every agency will read it." in dialog) == (False, True)


def test_seizure_from_a_sealed_case_is_proposed_for_its_readers(units, window):
    case = units.write("karimov", "add", "case", "title=Burgut", "--to=imt-4", "--yes")
    address = window.request("GET", f"{arrive(units, case)}/new/seizure", Accept="application/json").json["go"]
    assert form_inputs(window.get(address))[":readers"] == ["mia/imt-4, mia/oct, scc/imt-4"]


def test_form_that_began_with_a_sealed_seizure_is_not_published_unasked(units, window):
    fields = [f"{name}={text}" for name, text in SEIZURE.items()]
    seizure = units.write("tosheva", "add", "seizure", "region=UZ-SU", *fields, "--to=imt-4", "--yes")
    address = window.request("GET", f"/r/{seizure}/new/evidence", Accept="application/json").json["go"]
    form = form_inputs(window.get(address)) | {"exhibit_no": "9"}
    assert "no longer sealed" not in window.post("/new/evidence", form).json.get("dialog", "")
    unsealed = form | {"record": "", ":began": 41}
    assert [*buttons(window.post("/new/evidence", unsealed).json["dialog"])] == ["Let every agency read it"]


@pytest.mark.medium
@pytest.mark.parametrize("is_cancelled", [False, True])
def test_seizure_from_a_sealed_alert_reaches_its_sender(units, window, is_cancelled):
    alert = units.write("karimov", "alert", "send", "--to=imt-4", "--sealed", "--target=75L604TB", "--yes", "Stop")
    if is_cancelled:
        units.run("karimov", "alert", "cancel", alert, "Stopped", "--yes")
    address = window.request("GET", f"{arrive(units, alert)}/new/seizure", Accept="application/json").json["go"]
    form = form_inputs(window.get(address)) | SEIZURE
    assert form[":readers"] == ["imt-4, oct"]
    window.send("/new/seizure", form | {"vehicles": "75L604TB"}, press=[AGREE])
    until(lambda: units.run("karimov", "find", "type:seizure", "75L604TB")["hits"], "the sender reads it")


def test_plain_record_of_a_truck_does_not_unseal_the_seizure_that_its_sealed_alert_leads_to(units, window):
    units.write("karimov", "add", "vehicle", "plate=75L605TB")
    arrive(
        units, units.write("karimov", "alert", "send", "--to=imt-4", "--sealed", "--target=75L605TB", "--yes", "Stop")
    )
    screen = window.get(window.send("/find", {"words": "75L605TB"}))
    link = re.search(r'href="(/[^"]+/new/seizure)"', screen)[1]
    address = window.request("GET", link, Accept="application/json").json["go"]
    assert form_inputs(window.get(address))[":readers"] == ["imt-4, oct"]


def save_draft(window, type_name, fields):
    window.request("POST", f"/new/{type_name}/draft", urlencode(fields).encode())


def test_draft_does_not_outlast_a_tick_that_only_the_memory_has_heard_of(units):
    form = {"instruction": "Informant Qodir", "to": "oct", ":began": 51}
    with entered_window(units) as window:
        owner = re.search(r'data-owner="(\w+)"', window.get("/new/alert"))[1]
        save_draft(window, "alert", form)
        ticked = form | {":sealed": "on", ":owner": owner, ":key": "/new/alert?draft=51"}
        window.request("POST", "/typed", urlencode(ticked).encode())
        save_draft(window, "alert", form)  # it was sent before the tick, and comes late
    with entered_window(units) as window:
        assert "Qodir" not in window.get("/new/alert?draft=51")


def test_draft_that_a_terminal_has_signed_is_not_signed_again_unasked(units, window):
    form = SEIZURE | {":began": 61, "seized_at": "02.02.2024 10:00"}
    save_draft(window, "seizure", form)
    units.key("tosheva").with_suffix(".key.drafts").unlink()
    save_draft(window, "seizure", form)
    assert [*buttons(window.post("/new/seizure", form).json["dialog"])] == ["Sign it here"]


@pytest.mark.medium
def test_guest_sees_their_own_step_at_once(units):
    case = units.write("karimov", "add", "case", "title=Lochin", "--to=oct", "--yes")
    units.run("karimov", "tell", case, "--to=imt-4", "--yes")
    arrive(units, case)
    units.nodes["karimov"].stop()
    units.write("tosheva", "comment", case, "Seen by us")
    assert [step["type"] for step in units.run("tosheva", "show", case)["steps"]] == ["tell", "comment"]


def test_sealed_task_for_two_units_has_one_dialog_and_is_signed_once(units, window):
    case = units.write("tosheva", "case", "open", "Lochin")
    form = {"to": ["oct", "imt-4"], "question": "Search 75L610TB", "sealed": "1", ":answer": []}
    dialog = window.post(f"/r/{case}/step/task", form).json["dialog"]
    assert dialog.count("who will be able to read it") >= 2
    assert "75L610TB" not in window.get(f"/r/{case}")
    choose_in(dialog, form)
    assert "go" in window.post(f"/r/{case}/step/task", form).json
    assert len(units.run("tosheva", "find", "type:rfi", "75L610TB")["hits"]) == 2


def test_each_risk_of_a_review_needs_its_own_tick(units, window):
    alert = units.write("tosheva", "alert", "send", "--to=oct", "--target=75L611TB", "--target=75L612TB", "Stop")
    units.write("tosheva", "add", "vehicle", "plate=75L611TB", "--to=imt-4", "--yes")
    dialog = window.post("/many/retract", form := {"all": "75L611TB"}).json["dialog"]
    form[re.search(r'name="(:text[^"]+)"', dialog)[1]] = "found"
    dialog = window.post("/many/retract", form).json["dialog"]
    assert len(ticks(dialog)) == 2
    assert "dialog" in window.post("/many/retract", form | {":answer": [ticks(dialog)[0], button(dialog)]}).json
    assert "RETRACTED" not in window.get(f"/r/{alert}")
    assert "go" in window.post("/many/retract", form | {":answer": [*ticks(dialog), button(dialog)]}).json
