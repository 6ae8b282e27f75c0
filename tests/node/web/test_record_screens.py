"""A record's screen has one main action, calls other records by their names, and says one thing after an action."""

import re
from collections.abc import Iterator
from html import unescape

import pytest

from tests.support.page_world import AGREE, Units, Window, entered_window, form_inputs, running_units

pytestmark = pytest.mark.live
SEIZURE = ("add", "seizure", "region=UZ-SU", "seized_at=now", "items=geroin 2 kg kukun")


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with running_units(tmp_path_factory.mktemp("record-screens"), 1) as running:
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with entered_window(units) as entered:
        yield entered


def text_of(html: str) -> str:
    return " ".join(unescape(re.sub("<[^>]*>", "", html)).split())


def part(html: str, start: str, end: str) -> str:
    assert start in html
    return html.partition(start)[2].partition(end)[0]


def main_action(window: Window, record: str) -> str:
    """Return the words of the one main action."""
    bar = part(window.get(f"/r/{record}"), 'id="record-actions"', 'id="more-actions"')
    (words,) = re.findall(r"<(?:a|button) [^>]*primary[^>]*>([^<]*)", bar)
    return words


# The first test needs a ledger without a case.


@pytest.mark.medium
def test_add_to_a_case_can_start_one(units: Units, window: Window) -> None:
    first, second = (units.write("karimov", "add", "person", f"names={name}") for name in ("Olim Bek", "Anvar Xon"))
    form = window.get(window.send(f"/r/{first[:20]}/case"))
    assert "«person: Olim Bek»" in text_of(form)
    assert "Olim Bek" in window.get(window.send("/new/case", form_inputs(form) | {"title": "Lochin"}))
    form = window.get(window.send(f"/r/{second}/case", press=["Open a new case"]))
    case = window.send("/new/case", form_inputs(form) | {"title": "Qirgiy"})
    assert [link["to"] for link in units.run("karimov", "show", second)["links"]] == [case.removeprefix("/r/")]


@pytest.mark.medium
def test_main_action_of_a_message_follows_its_state_and_the_officers_part(units: Units, window: Window) -> None:
    question = units.write("karimov", "ask", "imt-4", "Whose car is it?")
    assert main_action(window, question) == "Answer"
    units.write("tosheva", "reply", question, "Nobody knows")
    assert main_action(window, question) == "Add a remark"
    assert main_action(window, units.write("tosheva", "ask", "oct", "And the truck?")) == "Add a remark"
    alert = units.write("karimov", "alert", "send", "--to=imt-4", "Stop it")
    assert main_action(window, alert) == "Acknowledge"
    units.write("karimov", "alert", "cancel", alert, "Found")
    assert main_action(window, alert) == "Add a remark"
    assert main_action(window, units.write("tosheva", "alert", "send", "--to=oct", "Look out")) == "Update"


@pytest.mark.medium
def test_main_action_leads_from_a_seizure_to_the_end_of_its_case(units: Units, window: Window) -> None:
    seizure = units.write("tosheva", *SEIZURE)
    assert main_action(window, seizure) == "Register an exhibit"
    exhibit = units.write("tosheva", "add", "evidence", "exhibit_no=1", "object=a bag", f"record={seizure}")
    assert [main_action(window, id_) for id_ in (seizure, exhibit)] == ["Add to a case", "Hand over"]
    units.write("tosheva", "evidence", "give", exhibit, "--to=oct", "--seal=A1", "--mass=2000")
    assert main_action(window, exhibit) == "Add a remark"
    units.write("karimov", "evidence", "take", exhibit, "--seal=A1", "--mass=2000")
    units.write("karimov", "evidence", "give", exhibit, "--to=imt-4", "--seal=A1", "--mass=2000")
    assert main_action(window, exhibit) == "Take over"
    case = units.write("tosheva", "add", "case", "title=Bag")
    assert main_action(window, case) == "Give a task"
    units.write("tosheva", "link", seizure, case, "--relation=part_of")
    assert main_action(window, case) == "Hand the case over", "imt-4 is a joint team"
    units.write("karimov", "fix", case, "title=Sack")
    assert main_action(window, case) == "Decide"
    assert main_action(window, units.write("karimov", "add", "case", "title=Theirs")) == "Give a task"
    units.write("tosheva", "retract", seizure, "entered twice", "--allow=custody")
    assert main_action(window, seizure) == "Restore the record"


@pytest.mark.medium
def test_records_are_named_unless_that_needs_a_logged_reading(units: Units, window: Window) -> None:
    person = units.write("karimov", "add", "person", "names=Botir Ali")
    plain = units.write("karimov", "add", "case", "title=<b>Burgut</b>")
    marked = units.write("karimov", "add", "case", "title=Hidden title")
    for case in (plain, marked):
        units.write("tosheva", "link", person, case, "--relation=part_of")
    units.write("karimov", "fix", marked, "handling.tlp=AMBER")
    window.send(f"/r/{person}/case", {"leave": plain}, press=[AGREE])
    screen = window.get(f"/r/{person}")
    for html in (part(screen, 'id="outcome"', "</div>"), part(screen, 'id="history"', "</section>")):
        assert "«<b>Burgut</b>»" in text_of(html)
    assert "<b>Burgut" not in screen
    assert "Hidden title" not in screen
    assert marked[:7] in text_of(part(screen, 'id="history"', "</section>"))


@pytest.mark.medium
def test_warning_is_never_folded(units: Units, window: Window) -> None:
    units.write("karimov", "alert", "send", "--to=imt-4", "--target=30K555AA", "Armed driver")
    screen = window.get(window.send("/new/vehicle", {"plate": "30K555AA"}))
    assert "30K555AA is WANTED: 1 alert" in part(screen, 'id="outcome"', "</div>").partition("<details")[0]


@pytest.mark.medium
def test_count_of_a_person_is_that_of_the_list_under_it(units: Units, window: Window) -> None:
    for name in ("Rahmonov Zafar", "Rahmonov Zafar", "Rahmanov Zafar"):
        units.write("karimov", "add", "person", f"names={name}", "date_of_birth=1985")
    screen = window.get(window.send("/find", {"words": "Rahmonov Zafar 1985"}))
    counted, _heading, similar = part(screen, 'id="hits"', "</section>").partition('id="similar"')
    assert "On record: 2" in screen
    assert (counted.count('id="hit-'), similar.count('id="hit-')) == (2, 1)


@pytest.mark.parametrize(("type_name", "first"), [("seizure", "items"), ("intel", "narrative"), ("rfi", "question")])
def test_form_begins_with_what_and_ends_with_its_readers(window: Window, type_name: str, first: str) -> None:
    form = part(window.get(f"/new/{type_name}"), 'id="writing"', "Sign and send")
    names = re.findall(r'<(?:input type="text"|textarea|select)[^>]* name="([^"]*)"', form)
    assert (names[0], names[-2:]) == (first, [":readers", ":tlp"])
    if type_name == "intel":
        assert {"place", "activity_at"} <= set(re.findall(r'name="(\w+)"', form.partition("More fields")[0]))


@pytest.mark.medium
def test_question_from_a_sealed_case_gives_one_banner(window: Window) -> None:
    case = window.send("/new/case", {"title": "Omega", ":readers": "imt-4, oct"}, press=[AGREE])
    form = form_inputs(window.follow(f"{case}/new/rfi")) | {"to": "oct", "question": "Is it known?"}
    screen = window.get(window.send("/new/rfi", form, press=[AGREE]))
    assert part(screen, "<main", 'id="screen"').count('class="notice') == 1
    shown, _summary, folded = part(screen, 'id="outcome"', "</div>").partition("<summary>")
    assert "is now in the case «Omega»" in text_of(shown).replace(f"{case[3:10]} ", "")
    assert shown.count("<p ") == 3
    assert "sealed for" in folded
    assert 'class="tag sealed"' in part(screen, 'id="record"', 'id="record-actions"')


@pytest.mark.medium
def test_case_that_is_started_from_a_protected_record_is_as_protected(units: Units, window: Window) -> None:
    record = window.send("/new/person", {"names": "Sirli Odam", ":readers": "imt-4", ":tlp": "AMBER"}, press=[AGREE])
    form = form_inputs(window.get(window.send(f"{record}/case", press=["Open a new case"])))
    assert (form[":readers"], form[":tlp"]) == (["imt-4"], ["AMBER"])
    case = window.send("/new/case", form | {"title": "Sir"}, press=[AGREE])
    assert "Sirli Odam" in window.get(window.send("/purpose", {"why": "case 8, duty officer", ":back": case}))
    assert "Sir" not in str(units.nodes["karimov"].ask("show", prefix=case[3:], plain=True))
