"""An alert wants whom its writer ticks, and a corrected value is corrected in the record's text too."""

from unittest.mock import patch

import pytest

from keys.errors import UsageError
from ledger.search.named_targets import list_named_targets
from node.app.core.interaction import planning, tick
from node.app.writing.stale_texts import _replace
from node.text.checklist import Checklist, ChecklistRow
from node.text.prompter import Prompter
from tests.support.clerk import Typist
from tests.support.sealed_town import prompted
from tests.support.writing_officers import KARIMOV, town

__all__ = ["town"]
OLD, NEW, OTHER = "75B913HA", "75B931HA", "01A777BC"


def send_alert(text, *targets, **more):
    return KARIMOV.add(
        "alert", kind="alert", status="actual", to=["scc-hq"], instruction=text, targets=[*targets], **more
    )


def run(town, command, *typed):
    """Return the fields of the record that a command writes, and the rows that its checklist began with."""
    typist = Typist(typed)
    with prompted(typist):
        written = town.ok(command, "Karimov").split()[0]
    record = command.split()[1] if command.startswith("fix") else written
    rows = [(row.text, row.is_ticked) for row in typist.checklist.rows] if hasattr(typist, "checklist") else []
    return town.json(f"show {record} --why check", "Karimov")["fields"], rows


@pytest.mark.parametrize(
    ("text", "people"),
    [
        ("Водитель Юлдашев Анвар. Пассажир Назаров Бахром 1991 г.р.", ["Юлдашев Анвар", "Назаров Бахром 1991"]),
        ("Водитель Юлдашев Анвар Пассажир Назаров Бахром 1991", ["Юлдашев Анвар", "Назаров Бахром 1991"]),
        ("Задержать Юлдашева Анвара. 1991 год выпуска машины", ["Юлдашев Анвар"]),
        ("Водитель Назаров Б. Пассажир Юлдашев Анвар 1991", ["Назаров Б.", "Юлдашев Анвар 1991"]),
        ("за рулём Б.Т. Назаров, 1980 г.р.", ["Назаров Б.Т. 1980"]),
        ("за рулём В. Цой", ["Цой В."]),
        ("Haydovchi Aliyev Soli 1990 y.", ["Aliyev Soli 1990"]),
        ("Пост А. закрыт", []),
        ("salom berib karim aytdi", []),
    ],
)
def test_name_and_year_stay_within_their_sentence(text, people):
    assert list_named_targets(text, []) == people


def test_new_alert_has_what_its_text_names_ticked_except_the_number_to_call(town):
    fields, rows = run(town, "alert send --to scc-hq 'Stop 01 A 777 BC, and call 90 123 45 67'", "")
    assert (rows, fields["targets"]) == ([(OTHER, True), ("+998901234567", False)], [OTHER])


def test_rows_are_unticked_edited_and_added(town):
    typed = ["1", f"2={OTHER}", "Karimov Olim 1985", "9", "n", "90 123 45 67", ""]
    fields, _rows = run(town, f"alert send --to scc-hq 'Stop {OLD} and {NEW}'", *typed)
    assert fields["targets"] == [OTHER, "Karimov Olim 1985", "90 123 45 67"]


def test_one_row_at_least_must_be_ticked_since_the_alert_would_want_all(town):
    fields, _rows = run(town, f"alert send --to scc-hq 'Stop {OLD}, not {NEW}'", "1 2", "", "1", "")
    assert fields["targets"] == [OLD]


def test_row_that_is_too_long_is_refused(town):
    with prompted(Typist(["Karimov Olim " + "x" * 5000, ""])):
        assert "nothing was written" in town.refused(f"alert send --to scc-hq 'Stop {OLD}'", "Karimov")


def test_list_that_only_repeats_the_command_is_no_question(town):
    assert run(town, f"alert send --to scc-hq --target {OLD} 'Stop {OLD}'")[0]["targets"] == [OLD]


@pytest.mark.parametrize(("answer", "targets"), [("no", ["Karimov Olim", NEW]), ("yes", [OLD, "Karimov Olim", NEW])])
def test_update_with_a_new_plate_asks_about_each_earlier_plate_and_reads_no_negation(town, answer, targets):
    alert = send_alert("Stop", OLD, "Karimov Olim")
    fields, rows = run(town, f"alert send --update {alert} 'госномер {NEW}, а не {OLD}'", "", answer)
    assert (rows, fields["targets"]) == ([(OLD, None), ("Karimov Olim", True), (NEW, True)], targets)


@pytest.mark.parametrize(
    ("typed", "rows", "targets"),
    [
        (["", ""], [(NEW, True), (OLD, True)], [OLD, OTHER, NEW]),
        (["", "2", ""], [(NEW, True), (OLD, True)], [OTHER, NEW]),
        (["case 7", "", "no", "yes"], [(OLD, None), (OTHER, None), (NEW, True)], [OTHER, NEW]),
    ],
)
def test_update_of_a_marked_alert_asks_for_a_purpose_and_shows_no_target_without_one(town, typed, rows, targets):
    alert = send_alert("Stop", OLD, OTHER, handling={"tlp": "AMBER"})
    with patch.object(Typist, "can_ask_passphrase", return_value=True):
        fields, shown = run(town, f"alert send --update {alert} '{NEW}, and not {OLD}'", *typed)
    assert (shown, fields["targets"]) == (rows, targets)
    assert ("case 7" in town.ok(f"consultations {alert}", "Karimov")) == ("case 7" in typed)


@pytest.mark.parametrize(
    ("typed", "targets"),
    [([NEW, "", "no"], ["Karimov Olim", NEW]), ([f"1={NEW}", ""], [NEW, "Karimov Olim"]), (["2", ""], [OLD])],
)
def test_update_whose_text_names_nothing_has_the_checklist_and_an_added_plate_is_a_new_one(town, typed, targets):
    alert = send_alert("Stop", OLD, "Karimov Olim")
    assert run(town, f"alert send --update {alert} 'The plate is corrected'", *typed)[0]["targets"] == targets


@pytest.mark.parametrize(("answer", "targets"), [("no", [NEW]), ("yes", [OLD, NEW])])
def test_correction_of_the_text_has_the_same_checklist(town, answer, targets):
    alert = send_alert(f"Stop {OLD}", OLD)
    fields, rows = run(town, f"fix {alert} instruction='Stop {NEW}'", "", answer)
    assert (rows, fields["targets"]) == ([(OLD, None), (NEW, True)], targets)


@pytest.mark.parametrize(("answer", "text"), [("yes", f"Stop {NEW} now"), ("no", "Stop 75 B 913 HA now")])
def test_corrected_target_is_offered_to_the_text(town, answer, text):
    alert = send_alert("Stop 75 B 913 HA now", OLD)
    assert run(town, f"fix {alert} targets={NEW}", answer)[0]["instruction"] == text


def test_script_is_told_that_a_text_still_has_the_old_value(town):
    alert = send_alert(f"Stop {OLD}", OLD)
    assert f"«{OLD}» still stands" in " ".join(town.ok(f"fix {alert} targets={NEW} --yes", "Karimov").split())
    assert town.json(f"show {alert}", "Karimov")["fields"]["instruction"] == f"Stop {OLD}"


def test_same_offer_serves_other_records(town):
    facts = {"items": "opiy 1 kg", "seized_at": "2026-05-01", "region": "UZ-SU"}
    seizure = KARIMOV.add("seizure", **facts, vehicles=[OLD], narrative="Found in the Nexia 75 B 913 HA.")
    assert run(town, f"fix {seizure} vehicles={NEW}", "yes")[0]["narrative"] == f"Found in the Nexia {NEW}."


@pytest.mark.parametrize(
    ("text", "old", "new", "corrected"),
    [
        ("тел. +998 90 123 45 67, едет", "+998901234567", "+998901234568", "тел. +998901234568, едет"),
        ("тел (90) 123-45-67.", "+998901234567", "+998901234568", "тел +998901234568."),
        ("дом 5 901234567", "+998901234567", "+998901234568", "дом 5 +998901234568"),
        ("Нексия 01 A 777 BC (01A777BC)", OTHER, NEW, f"Нексия {NEW} ({NEW})"),
        ("у Каримова Олима изъят героин", "Каримов Олим", "Каримов Алишер", "у Каримов Алишер изъят героин"),
        ("Едет Каримов Олим, 1985 г.р.", "Каримов Олим 1985", "Каримов Алим 1986", "Едет Каримов Алим, 1986 г.р."),
    ],
)
def test_only_the_old_value_is_replaced_however_it_is_spelt(text, old, new, corrected):
    assert _replace(text, old, new) == corrected


def test_cameras_get_the_plates_in_the_text_of_an_alert_without_targets(town):
    assert "possibly" not in town.ok("alert send --to scc-hq 'Stop and search the truck 10B444BB' --yes", "Karimov")
    assert "10B444BB" in town.ok("wanted --why camera", "Karimov")


def test_text_that_names_a_target_which_nothing_replaces_is_only_pointed_out(town):
    alert = send_alert(f"Stop {OLD} and {OTHER}", OLD, OTHER)
    with prompted(Typist([])):
        assert f"«{OLD}» still stands" in " ".join(town.ok(f"fix {alert} targets={OTHER}", "Karimov").split())


def test_person_may_drop_all_that_a_marked_alerts_text_wants_without_seeing_it(town):
    alert = KARIMOV.add(
        "alert", kind="alert", status="actual", to=["scc-hq"], instruction=f"Stop {OLD}", handling={"tlp": "AMBER"}
    )
    assert run(town, f"alert send --update {alert} --target {NEW} Armed", "no")[0]["targets"] == [NEW]


def test_checklist_is_asked_once_in_a_plan_and_never_of_a_script(town):
    checklist = Checklist("Who?", [ChecklistRow(OLD, is_ticked=True)])
    with prompted(Typist([""])), planning(KARIMOV.start_session()):
        assert [tick(checklist), tick(checklist)] == [[OLD], [OLD]]
    assert Prompter().check(checklist._replace(needs_answer=False)).ticked == [OLD]
    with pytest.raises(UsageError, match="Who"):
        Prompter().check(checklist)


def test_new_plate_that_is_given_as_a_target_asks_for_the_marked_alerts_purpose_too(town):
    alert = send_alert("Stop", OLD, handling={"tlp": "AMBER"})
    with patch.object(Typist, "can_ask_passphrase", return_value=True):
        assert run(town, f"alert send --update {alert} --target {NEW} Armed", "case 8", "", "no")[0]["targets"] == [NEW]


def test_marked_alert_keeps_a_phone_that_its_update_only_mentions(town):
    alert = send_alert("Stop", "+998901234567", handling={"tlp": "AMBER"})
    fields, rows = run(town, f"alert send --update {alert} 'Now in {NEW}, and still uses 90 123 45 67'", "")
    assert (rows, fields["targets"]) == ([(NEW, True), ("+998901234567", False)], ["+998901234567", NEW])
