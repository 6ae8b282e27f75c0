"""A correction reaches the text beside a value, the targets of an alert, and the other units' copies of a task."""

import pytest

from node.app.forms.words_beside import follow_corrected_values
from node.text.record_state import describe_earlier_alerts, describe_foreign_sequel
from tests.support.clerk import saying
from tests.support.writing_officers import KARIMOV, town

__all__ = ["town"]
OLD, NEW, OTHER = "75B913HA", "75B931HA", "01A777BC"


@pytest.mark.parametrize(
    ("text", "vehicles", "expected"),
    [
        (f"{OLD}: прицеп", [OTHER, NEW], {"narrative": f"{NEW}: прицеп"}),
        (f"{OLD}: прицеп", [OTHER], {"narrative": None}),
        (f"{OLD}: прицеп; {OTHER}: тягач", [OTHER], {"narrative": f"{OTHER}: тягач"}),
        (f"{OLD}: прицеп; {NEW}: тягач", [OTHER, NEW], {"narrative": f"{NEW}: тягач"}),
        (f"{OLD}: прицеп", [NEW, "30C111BB"], {"narrative": None}),
        (f"{OLD}: прицеп", [OLD], {}),
        (f"A witness saw {OLD} there", [NEW, OTHER], {}),
        (None, [NEW], {}),
    ],
)
def test_words_go_with_their_value(text, vehicles, expected):
    before = {"vehicles": [OTHER, OLD], **({"narrative": text} if text else {})}
    assert follow_corrected_values(before, {"vehicles": vehicles}) == expected


def send_alert(text, *targets):
    return KARIMOV.add("alert", kind="alert", status="actual", to=["scc-hq"], instruction=text, targets=[*targets])


def targets_of(town, alert):
    return town.json(f"show {alert}", "Karimov")["fields"].get("targets")


@pytest.mark.parametrize(
    ("answers", "expected"), [(("yes", "yes"), [NEW]), (("yes", "no"), [OLD, NEW]), (("no", "yes"), None)]
)
def test_correction_of_the_text_asks_about_each_target_that_comes_or_goes(town, answers, expected):
    alert = send_alert(f"Stop {OLD}", OLD)
    with saying(*answers) as questions:
        town.ok(f"fix {alert} instruction='Stop {NEW}'", "Karimov")
    assert (NEW in questions[0], f"no longer names «{OLD}»" in questions[1]) == (True, True)
    assert targets_of(town, alert) == expected


def test_script_keeps_the_targets_and_is_told_of_both(town):
    alert = send_alert(f"Stop {OLD}", OLD)
    said = " ".join(town.ok(f"fix {alert} instruction='Stop {NEW}' --yes", "Karimov").split())
    assert ("It stays wanted" in said, f"possibly wanted: {NEW}" in said) == (True, True)
    assert targets_of(town, alert) == [OLD]


def test_what_was_declined_is_not_offered_again(town):
    alert = send_alert(f"Stop {OLD}, seen beside {OTHER}", OLD)
    with saying():
        town.ok(f"fix {alert} instruction='Stop {OLD} at once, seen beside {OTHER}'", "Karimov")
    assert targets_of(town, alert) == [OLD]


def test_update_says_what_is_new_and_repeats_no_unchanged_text(town):
    alert = send_alert("Stop it", OLD, OTHER)
    line = f"alert send --update {alert} --target {NEW} --target {OTHER} --yes 'Stop it'"
    update = town.json(f"show {town.json(line, 'Karimov')['ids'][0]}", "Karimov")
    assert describe_earlier_alerts(update) == [f"now wanted too: {NEW}", f"no longer wanted: {OLD}"]
    assert describe_foreign_sequel(update) == []


def test_update_of_another_agency_says_that_it_changes_nothing(town):
    alert = send_alert("Stop it", OLD)
    update = town.json(f"alert send --update {alert} --yes 'Let it pass'", "Tosheva")["ids"][0]
    assert f"DOES NOT CHANGE alert {alert[:7]}: only mia" in " ".join(town.ok(f"show {update}", "Karimov").split())


def give_tasks(town, text, options=""):
    return town.json(f"rfi task --to scc-hq,sss-hq --urgency routine --yes {options} '{text}'", "Karimov")["ids"]


def list_retracted(town, ids):
    return [bool(town.json(f"show {id_}", "Karimov")["retracted"]) for id_ in ids]


@pytest.mark.parametrize("options", ["", "--sealed"])
@pytest.mark.parametrize("answer", ["yes", "no"])
def test_task_is_called_off_for_all_its_units_unless_she_says_no(town, answer, options):
    tasks = [*give_tasks(town, f"Watch {answer} {options}x", options), *give_tasks(town, "Another task")]
    with saying(answer) as questions:
        town.ok(f"retract {tasks[0]} 'not needed'", "Karimov")
    assert "The same task was given to sss-hq" in questions[0]
    assert list_retracted(town, tasks) == [True, answer == "yes", False, False]


def test_script_calls_off_what_it_names_and_hears_of_the_rest(town):
    tasks = give_tasks(town, "Watch the bridge")
    assert f"It stays open there: {tasks[1][:7]}" in " ".join(
        town.ok(f"retract {tasks[0]} no --yes", "Karimov").split()
    )
    assert list_retracted(town, tasks) == [True, False]
