"""What the writer of an alert is told, and which ends are written so that no alert returns by itself."""

import pytest

from tests.support.writing_officers import FUTURE, KARIMOV, MARKED, PAST, SAIDOV, TOSHEVA, imported, in_file, listening

pytestmark = pytest.mark.usefixtures("town")

ALERT = {"kind": "alert", "status": "actual", "to": ["scc-hq"], "instruction": "Stop", "targets": ["01A111BC"]}
MORE_TARGETS = ["01A111BC", "01A222BC"]
MORE_UNITS = ["scc-hq", "imt-4"]
LATER = "2097-01-01 10:00"


def send(**fields):
    return KARIMOV.add("alert", **ALERT | fields)


def follow(kind, *alerts):
    """Cancel or update alerts as earlier releases did, without a step `end`."""
    relation = {"cancel": "cancels", "update": "updates"}[kind]
    return send(kind=kind, links=[{"to": alert, "relation": relation} for alert in alerts])


def unchanged_state(alert, state):
    return f"note: {alert.short} is {state}, and a correction does not change that"


def no_effect(alert, command):
    return (
        f"refusal: alert {alert.short} is not in force, so this correction would have no effect; "
        f"send a new alert, or put this one back in force: hamkor {command}"
    )


def tell(change, officer=KARIMOV):
    return [notice.with_advice() for notice in officer.follow_up(change)]


def test_alert_in_force_takes_any_correction_and_one_that_ends_it_says_so():
    alert = KARIMOV.load(send(valid_until=FUTURE))
    ends = f"alarm: This ends alert {alert.short}."
    assert KARIMOV.check_fix(alert, targets=MORE_TARGETS, to=MORE_UNITS, valid_until=LATER) == []
    assert KARIMOV.check_fix(alert, valid_until=PAST) == [f"refusal: valid until: {PAST} has already passed", ends]
    assert KARIMOV.check_fix(alert, kind="cancel") == [ends]


@pytest.mark.parametrize(
    ("step", "fields", "state", "command"),
    [
        ("end", {"cause": "cancelled"}, "CANCELLED", "alert cancel {} --undo"),
        ("retract", {"reason": "mistake"}, "RETRACTED", "retract {} --undo"),
    ],
)
def test_ended_alert_cannot_reach_further_but_its_past_can_be_corrected(step, fields, state, command):
    KARIMOV.step(alert_id := send(valid_until=FUTURE), step, **fields)
    alert = KARIMOV.load(alert_id)
    note, refusal = unchanged_state(alert, state), no_effect(alert, command.format(alert.short))
    for widening in ({"targets": MORE_TARGETS}, {"to": MORE_UNITS}, {"valid_until": LATER}, {"valid_until": None}):
        assert KARIMOV.check_fix(alert, **widening) == [note, refusal]
    for correction in ({"targets": ["01A222BC"]}, {"to": ["imt-4"]}, {"valid_until": "2095-01-01 10:00"}):
        assert KARIMOV.check_fix(alert, **correction) == [note]


def test_expired_alert_reaches_further_only_together_with_a_new_end():
    alert = KARIMOV.load(send(valid_until=PAST))
    is_back, note = f"alarm: With this, alert {alert.short} is in force again.", unchanged_state(alert, "EXPIRED")
    assert KARIMOV.check_fix(alert, targets=MORE_TARGETS) == [no_effect(alert, f"fix {alert.short} valid_until=+1d")]
    assert KARIMOV.check_fix(alert, targets=MORE_TARGETS, valid_until=FUTURE) == [is_back]
    assert KARIMOV.check_fix(alert, valid_until=None) == [is_back]
    assert KARIMOV.check_fix(alert, targets=["01A222BC"]) == [note]
    assert KARIMOV.check_fix(alert, instruction="Follow") == []
    assert KARIMOV.check_fix(alert, valid_until="2021-01-01 10:00") == [
        "refusal: valid until: 2021-01-01 10:00 has already passed",
        note,
    ]


@pytest.mark.medium
def test_correction_of_a_replaced_alert_is_sent_to_its_update_unless_it_settles_a_conflict():
    earlier = KARIMOV.load(alert_id := send())
    KARIMOV.fix(earlier, valid_until=FUTURE)
    SAIDOV.fix(earlier, valid_until=LATER)
    update = follow("update", alert_id)
    alert = KARIMOV.load(alert_id)
    note = unchanged_state(alert, "REPLACED")
    refusal = (
        f"refusal: alert {alert.short} was replaced, so this correction would have no effect; "
        f"correct the alert that replaces it: hamkor fix {update[:7]}"
    )
    assert KARIMOV.check_fix(alert, targets=["01A222BC"]) == [note, refusal]
    assert KARIMOV.check_fix(alert, instruction="Follow")[1].startswith(refusal.replace("refusal", "doubt"))
    assert KARIMOV.check_fix(alert, valid_until="2098-01-01 10:00") == [note]


def test_cancellation_can_go_to_more_units_but_wants_no_more_targets():
    cancellation = KARIMOV.load(send(kind="cancel"))
    assert KARIMOV.check_fix(cancellation, to=MORE_UNITS) == []
    assert KARIMOV.check_fix(cancellation, targets=MORE_TARGETS) == [
        (
            f"refusal: alert {cancellation.short} is not in force, so this correction would have no effect; "
            "see: hamkor alert send --help"
        )
    ]


def test_correction_of_a_marked_alert_is_not_refused_for_values_that_the_writer_cannot_see():
    KARIMOV.step(alert_id := send(handling=MARKED), "end", cause="cancelled")
    alert = KARIMOV.load(alert_id)
    assert KARIMOV.check_fix(alert, targets=["01A222BC"]) == [unchanged_state(alert, "CANCELLED")]


def test_comment_is_not_said_to_end_an_alert_that_expires_while_it_is_written():
    comment, rules = KARIMOV.draft_step(send(valid_until=FUTURE), "comment", text="Seen"), KARIMOV.rules("alert")
    rules.now_ms += 100 * 365 * 86_400_000
    assert [*rules.check(comment)] == []


@pytest.mark.medium
def test_update_and_cancellation_keep_a_dissolved_addressee_but_cannot_be_given_a_new_one():
    unknown = ["refusal: there is no unit 'imt-5'; the nearest are: imt-4"]
    assert KARIMOV.check(KARIMOV.draft_record("alert", **ALERT | {"to": ["imt-5"]})) == unknown
    for kind in ("update", "cancel"):
        fields = {"kind": kind, "to": ["imt-5"], "links": [{"to": send(), "relation": f"{kind}s"}]}
        assert KARIMOV.check(KARIMOV.draft_record("alert", **ALERT | fields)) == []
    assert KARIMOV.check_fix(send(kind="update"), to=["scc-hq", "imt-5"]) == unknown


@pytest.mark.parametrize(
    ("kind", "relation", "cause"), [("cancel", "cancels", "cancelled"), ("update", "updates", "replaced")]
)
def test_step_that_weakens_a_later_alert_first_ends_the_earlier_ones_and_says_so(kind, relation, cause):
    alerts = sorted([send(), send()])
    later = KARIMOV.load(follow(kind, *alerts))
    advice = "alert {0} stays ended; To put it back in force: hamkor alert cancel {0} --undo"

    def list_ends(change, officer=KARIMOV):
        steps = officer.rules("alert").list_earlier_steps(change)
        return sorted((step.target.record.hex(), step.step, step.fields) for step in steps)

    retraction = KARIMOV.draft_step(later, "retract", reason="mistake")
    unlinking = KARIMOV.draft_step(later, "link", to=alerts[0], relation=relation, remove=True)
    for change in (retraction, unlinking, KARIMOV.draft_fix(later, kind="alert")):
        assert list_ends(change) == [(alert, "end", {"cause": cause}) for alert in alerts]
        assert sorted(tell(change)) == [advice.format(alert[:7]) for alert in alerts]
    for change in (
        KARIMOV.draft_step(later, "comment", text="Seen"),
        KARIMOV.draft_step(later, "retract", reason="right", undo=True),
        KARIMOV.draft_step(later, "link", to=alerts[0], relation=relation),
        KARIMOV.draft_step(later, "link", to=alerts[0], relation="related", remove=True),
        KARIMOV.draft_fix(later, instruction="Follow"),
    ):
        assert (list_ends(change), tell(change)) == ([], [])
    assert list_ends(TOSHEVA.draft_fix(later, kind="alert"), TOSHEVA) == []


def test_retraction_of_an_ordinary_alert_does_not_say_that_one_which_it_names_stays_ended():
    later = send(links=[{"to": send(), "relation": "cancels"}])
    assert tell(KARIMOV.draft_step(later, "retract", reason="mistake")) == []


def test_alert_that_was_cancelled_too_stays_ended_when_its_retraction_is_undone():
    KARIMOV.step(alert_id := send(), "end", cause="cancelled")
    alert = KARIMOV.load(alert_id)
    assert tell(KARIMOV.draft_step(alert, "retract", reason="right", undo=True)) == [
        f"alert {alert.short} stays ended; To put it back in force: hamkor alert cancel {alert.short} --undo"
    ]
    assert tell(KARIMOV.draft_step(alert, "retract", reason="mistake")) == []
    assert tell(KARIMOV.draft_step(alert, "end", undo=True)) == []
    assert tell(KARIMOV.draft_step(send(), "retract", reason="right", undo=True)) == []


def test_plates_that_are_only_in_the_text_are_pointed_out():
    fields = {"kind": "alert", "status": "actual", "to": ["scc-hq"], "instruction": "Stop 01A111BC and 01A222BC"}
    assert tell(KARIMOV.draft_record("alert", **fields)) == [], "an alert without targets wants them"
    fields["targets"] = ["01A333BC"]
    warning = (
        "01A111BC, 01A222BC: only in the text, so not on the wanted list for cameras. "
        "To add it: hamkor fix abababa targets+=01A111BC,01A222BC"
    )
    alert = KARIMOV.draft_record("alert", **fields)
    assert tell(alert) == [warning]
    assert tell(imported(alert)) == []
    assert tell(KARIMOV.draft_record("alert", **fields | {"kind": "cancel"})) == []
    assert tell(KARIMOV.draft_record("alert", **fields | {"targets": MORE_TARGETS})) == []
    assert tell(KARIMOV.draft_fix(KARIMOV.sign(alert), to=MORE_UNITS)) == []


@pytest.mark.parametrize(("name", "other_name"), [("Balakov Rustam", "Dorimov Firuz"), ("Li Bo", "Temurov Olim")])
def test_other_names_are_offered_only_for_a_typed_alert_that_wants_the_person(name, other_name):
    KARIMOV.add("person", names=[{"name": name}, {"name": other_name}], date_of_birth="1979")
    alert = KARIMOV.draft_record("alert", **ALERT | {"targets": ["01A111BC", name]})
    cancellation = KARIMOV.draft_record("alert", **ALERT | {"targets": [name], "kind": "cancel"})
    others = [imported(alert), in_file(alert), cancellation]
    with listening(answer=True) as person:
        completed, *completed_others = KARIMOV.rules("alert").complete([alert, *others])
    assert completed.fields["targets"] == ["01A111BC", name, f"{other_name} 1979"]
    assert (completed_others, person.questions) == (others, ["Who and what is wanted"])


def test_update_may_drop_a_target_or_words_of_the_text_without_a_question():
    alert = send(targets=MORE_TARGETS, instruction="Stop, and call +998901234567")
    update = ALERT | {"kind": "update", "links": [{"to": alert, "relation": "updates"}]}
    assert KARIMOV.check(KARIMOV.draft_record("alert", **update)) == []


def test_denied_target_refuses_no_alert():
    denied = ALERT | {"targets": ["не 01A111BC"]}
    first = KARIMOV.draft_record("alert", **denied)
    update = KARIMOV.draft_record(
        "alert", **denied | {"kind": "update", "links": [{"to": send(), "relation": "updates"}]}
    )
    effects = [
        KARIMOV.check(change)[0].partition(":")[0] for change in (first, imported(first), in_file(first), update)
    ]
    assert effects == ["doubt"] * 4


def test_past_stop_on_an_alert_without_targets_raises_no_doubt():
    alert = KARIMOV.add("alert", kind="alert", status="actual", to=["scc-hq"], instruction="Stop 01A111BC")
    assert TOSHEVA.check_step(alert, "sighting", outcome="stopped", target="01A111BC", seen_at=PAST) == []
