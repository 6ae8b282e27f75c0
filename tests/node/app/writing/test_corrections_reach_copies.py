"""A correction reaches the text beside a value, the targets of an alert, and the other units' copies of a task."""

import pytest

from node.app.forms.words_beside import follow_corrected_values
from node.app.submission.next_steps import start_from_record
from node.app.writing.path import write_changes
from node.text.record_state import describe_earlier_alerts, describe_foreign_sequel
from tests.support.clerk import Typist, saying
from tests.support.sealed_town import prompted
from tests.support.writing_officers import KARIMOV, town

__all__ = ["town"]
OLD, NEW, OTHER = "75B913HA", "75B931HA", "01A777BC"


@pytest.mark.parametrize(
    ("text", "vehicles", "expected"),
    [
        (f"{OLD}: прицеп", [OTHER, NEW], {"narrative": f"{NEW}: прицеп"}),
        (f"{OLD}: прицеп", [OTHER, r"75\B931"], {"narrative": r"75\B931: прицеп"}),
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
    line = f"alert send --update {alert} --target {NEW} --drop-target {OLD} --yes 'Stop it'"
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
    assert f"It stays as it is there: {tasks[1][:7]}" in " ".join(
        town.ok(f"retract {tasks[0]} no --yes", "Karimov").split()
    )
    assert list_retracted(town, tasks) == [True, False]


@pytest.mark.parametrize("options", ["", "--sealed"])
def test_correction_calling_off_and_restoration_reach_all_units_of_a_task(town, options):
    tasks = give_tasks(town, f"Post at Boysun {options}x", options)
    with saying("yes"):
        town.ok(f"fix {tasks[0]} question='Post at Denov'", "Karimov")
    assert town.json(f"show {tasks[1]}", "Karimov")["fields"]["question"] == "Post at Denov"
    with saying("no"):
        town.ok(f"fix {tasks[0]} question='Post at Termez'", "Karimov")
    for words, is_retracted in ((f"'over {options}x' --keep-text", True), ("--undo", False)):
        with saying("yes") as questions:
            town.ok(f"retract {tasks[0]} {words}", "Karimov")
        assert ("given to sss-hq" in questions[0], list_retracted(town, tasks)) == (True, [is_retracted] * 2)


def test_update_asks_about_its_targets_before_it_is_confirmed_and_says_what_it_adds(town):
    alert = send_alert("Stop it.", OLD)
    with prompted(Typist(["", "yes"])) as questions:
        printed = town.ok(f"alert send --update {alert} 'Stop it. And {NEW} too'", "Karimov")
    assert (OLD in questions[1], printed.partition("This replaces")[2].count(NEW) > 1) == (True, True), printed
    [update] = town.json(f"show {alert}", "Karimov")["followed_by"]
    lines = describe_earlier_alerts(town.json(f"show {update['id']}", "Karimov"))
    assert lines == [f"added: And {NEW} too", f"now wanted too: {NEW}"], printed
    assert "--allow not-wanted" in town.refused(f"fix {alert} instruction=Other --yes", "Karimov")


def test_correction_of_the_drug_names_the_exhibits(town):
    seizure = town.json("add seizure seized_at=now region=UZ-SU items='heroin 5 g powder' --yes", "Karimov")["ids"][0]
    exhibit = town.json(f"add evidence exhibit_no=D-1 object=heroin record={seizure} --yes", "Karimov")["ids"][0]
    assert exhibit[:7] not in town.ok(f"fix {seizure} items='heroin 6 g powder' --yes", "Karimov")
    assert f"hamkor fix {exhibit[:7]}" in town.ok(f"fix {seizure} items='opium 6 g powder' --yes", "Karimov")


def test_update_with_another_text_quotes_the_earlier_one(town):
    update = town.json(f"alert send --update {send_alert('Stop it', OLD)} --yes '- Let it pass'", "Karimov")["ids"][0]
    assert describe_earlier_alerts(town.json(f"show {update}", "Karimov")) == [f"earlier text: Stop it ({OLD})"]


def test_correction_that_names_nothing_new_says_nothing_of_targets(town):
    said = town.ok(f"fix {send_alert('Stop it', OLD)} instruction='Stop it now' --yes", "Karimov")
    assert "Only in the text" not in said


def test_only_calling_off_is_called_so(town):
    tasks = give_tasks(town, "Post at Qarshi")
    with saying("no", "no") as questions:
        town.ok(f"fix {tasks[0]} question='Post at Guzar'", "Karimov")
        town.ok(f"retract {tasks[0]} over", "Karimov")
    assert ["Call it off" in question for question in questions] == [False, True]


def test_seizure_from_a_marked_stop_keeps_the_alerts_protection_too(town):
    alert = town.json(f"show {send_alert('Stop it', OLD)}", "Karimov")
    alert |= {"sealed": True, "marked": "H2", "fields": {**alert["fields"], "handling": {"codes": ["H2"]}}}
    fields = {"outcome": "stopped", "target": OLD, "handling": {"tlp": "AMBER"}}
    stop = {**alert, "type": "sighting", "sealed": False, "marked": "AMBER", "fields": fields}
    start = start_from_record(alert, "seizure", "mia-hq", [stop])
    assert (start.is_sealed, start.texts["handling.tlp"], start.texts["handling.codes"]) == (True, ["AMBER"], ["H2"])


def test_marked_task_is_called_off_with_those_that_were_signed_with_it(town):
    def give(text):
        fields = {"kind": "task", "urgency": "routine", "question": text, "handling": {"tlp": "AMBER"}}
        changes = [KARIMOV.draft_record("rfi", to=[unit], **fields) for unit in ("scc-hq", "sss-hq")]
        return [id_.hex() for id_ in write_changes(KARIMOV.start_session(), changes).ids]

    tasks = [*give("Quiet post"), *give("Other post")]
    with saying("yes"):
        town.ok(f"retract {tasks[0]} over", "Karimov")
    assert [bool(town.json(f"show {id_} --why check", "Karimov")["retracted"]) for id_ in tasks] == [
        True,
        True,
        False,
        False,
    ]
