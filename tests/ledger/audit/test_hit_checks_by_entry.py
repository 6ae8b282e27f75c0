"""Which entry of a desk the audit blames for what, in histories that no honest desk would write (SPEC.md 20.4)."""

import pytest

from protocol.hit import KEEP, SILENT, HeardBody, OrderBody, Progress, Selector, TargetBody, TargetQuestion
from tests.support.desk_logs import DESK, UNIT, DeskLogs
from tests.support.signed_logs import DAY_MS, ids_of_kind, kinds_and_ids


@pytest.fixture
def logs():
    return DeskLogs()


def list_blamed(logs):
    """Return the sorted ids of the entries with a fault, and of those with a note."""
    report = logs.audit("mia duty")
    assert {finding.kind for finding in (*report.faults, *report.notes)} <= {"hit"}
    return ids_of_kind(report.faults, "hit"), ids_of_kind(report.notes, "hit")


def approve(logs, target):
    logs.put("mia duty", [DESK], OrderBody(agree=(target,)))


def test_honest_desk_is_sound_and_all_that_it_was_asked_and_answered_is_counted(logs):
    logs.keep("plate", "phone")
    logs.keep("passport")
    logs.reply("mia node", logs.be_asked("plate", "other", asker="Saidova"), "plate")
    logs.reply("mia node", logs.be_asked("plate", "passport", asker="Umarov", mode=KEEP), "plate", "passport")
    late_hit = logs.be_asked("phone", asker="Tosheva")
    logs.reply("mia node", late_hit, "phone", progress=Progress.NONE)
    logs.reply("mia node", late_hit)
    logs.reply("mia node", logs.be_asked("other"), progress=Progress.PARTLY)
    logs.reply("mia node", logs.be_asked("other", agency="iib"), progress=Progress.WAITS)
    report = logs.audit("mia duty")
    assert (report.faults, report.notes) == ((), ())
    assert report.sealed["replies"] == {"count": 4, "hits": 3}
    assert report.sealed["asked"] == {
        "iib": {"questions": 1, "once": 1, "kept": 0},
        "mia": {"questions": 2, "once": 0, "kept": 3},
        "scc": {"questions": 4, "once": 4, "kept": 2},
    }
    assert [row["askers"] for row in report.sealed["targets"]] == [
        ["Saidova (scc)", "Tosheva (scc)", "Umarov (scc)"],
        ["Umarov (scc)"],
    ]


def test_hit_need_be_reported_only_in_a_final_reply_while_both_stood_and_for_28_days_after(logs):
    target = logs.keep("plate")
    logs.reply("mia node", logs.be_asked("plate", asker="unfinished"), progress=Progress.PARTLY)
    in_time, too_late = (logs.be_asked("plate", asker="in time") for _ in range(2))
    logs.put("mia officer", [DESK, UNIT], OrderBody(drop=(target,)))
    logs.reply("mia node", logs.be_asked("plate", asker="after the drop"))
    logs.now_ms += 27 * DAY_MS
    hiding_reply = logs.reply("mia node", in_time)
    logs.now_ms += DAY_MS
    logs.reply("mia node", too_late)
    report = logs.audit("mia duty")
    assert (kinds_and_ids(report.faults), report.notes) == ([("hit", hiding_reply)], ())
    assert report.sealed["targets"][0]["askers"] == ["in time (scc)", "unfinished (scc)"]


def test_silent_target_must_not_be_given_away_and_need_not_be_reported(logs):
    approve(logs, logs.keep("plate", mode=SILENT))
    logs.reply("mia node", logs.be_asked("plate"))
    betrayal = logs.reply("mia node", logs.be_asked("plate"), "plate")
    assert list_blamed(logs) == ([], [betrayal])


def test_hit_that_is_hidden_from_either_of_two_desks_is_found(logs):
    question = logs.ask(logs.target("plate", mode=KEEP))
    for agency in ("iib", "scc"):
        logs.send_points(agency, question)
    replies = [logs.reply("mia node", logs.be_asked("plate", agency=agency)) for agency in ("iib", "scc")]
    assert list_blamed(logs) == (sorted(replies), [])


def test_desk_that_was_sent_conflicting_points_is_not_blamed_for_missing_a_hit(logs):
    """Each order of the right and the wrong points occurs."""
    for form, keys_of in (("plate", ("scc", "iib")), ("phone", ("iib", "scc"))):
        question = logs.ask(logs.target(form, mode=KEEP))
        for key_of in keys_of:
            logs.send_points("scc", question, key_of)
    logs.reply("mia node", logs.be_asked("plate", "phone"))
    assert list_blamed(logs) == ([], [])


def test_node_is_at_fault_for_a_hidden_hit_only_after_it_has_named_the_targets_question(logs):
    logs.certify("mia", "mia second node", "node", unit=DESK.unit)
    target = logs.target("plate", mode=KEEP)
    question = logs.ask(target)
    logs.send_points("scc", question)
    heard = HeardBody(questions=(TargetQuestion(target, question),))
    unknowing_reply = logs.reply("mia second node", logs.be_asked("plate"))
    logs.put("mia second node", [DESK, UNIT], heard)
    knowing_reply = logs.reply("mia second node", logs.be_asked("plate"))
    logs.put("mia second node", [DESK, UNIT], heard)
    assert list_blamed(logs) == ([knowing_reply], [unknowing_reply])


@pytest.mark.parametrize(
    ("proved_forms", "progress", "mask", "is_hidden", "is_unfounded"),
    [
        (["plate", "phone"], Progress.DONE, 0b011, False, False),
        (["plate", "phone"], Progress.DONE, 0b010, True, False),
        (["plate", "phone"], Progress.DONE, 0b001, True, False),
        (["plate", "phone"], Progress.DONE, 0b111, False, True),
        (["plate"], Progress.DONE, 0b100, True, True),
        (["plate"], Progress.PARTLY, 0b000, False, False),
        (["plate"], Progress.PARTLY, 0b001, False, False),
        ([], Progress.DONE, 0b000, False, False),
    ],
)
def test_unit_must_be_told_exactly_the_selectors_that_a_final_reply_proves(
    logs, proved_forms, progress, mask, is_hidden, is_unfounded
):
    target = logs.target("plate", "phone", "passport")
    logs.reply("scc node", logs.ask(target), *proved_forms, progress=progress)
    response = logs.respond(target, "scc", mask)
    logs.respond(target, "iib", 0)
    logs.respond(target, "mia", 0b100)  # a hit within the agency needs no proof
    assert list_blamed(logs) == ([response] * is_hidden, [response] * is_unfounded)


def test_each_agency_that_a_unit_was_told_to_call_is_listed_and_needs_a_proof_of_its_own(logs):
    target = logs.target("plate", "phone")
    question = logs.ask(target)
    for form in ("plate", "phone"):
        logs.reply("scc node", question, form, progress=Progress.NONE)
    unfounded = logs.respond(target, "iib", 0b01)
    logs.respond(target, "scc", 0b11)
    logs.respond(target, "mia", 0)
    report = logs.audit("mia duty")
    assert (report.faults, kinds_and_ids(report.notes)) == ((), [("hit", unfounded)])
    assert report.sealed["targets"][0]["calls"] == ["iib", "scc"]


def test_silent_target_has_no_hits_whatever_another_desk_proves(logs):
    target = logs.target("plate", mode=SILENT)
    approve(logs, target)
    logs.reply("scc node", logs.ask(target), "plate")
    logs.respond(target, "scc", 0)
    call = logs.respond(target, "scc", 1)
    assert list_blamed(logs) == ([], [call])


def test_quota_of_200_selectors_is_for_each_officer_and_day_and_leaves_out_what_was_approved(logs):
    def ask(author, selector_count):
        selectors = (Selector("plate", ("plate",)),) * selector_count
        target = logs.put(author, [DESK, UNIT], TargetBody(selectors, KEEP, "a list"))
        return target, logs.ask(target)

    ask("mia officer", 200)
    ask("mia duty", 1)
    approved_target, _question = ask("mia officer", 1)
    approve(logs, approved_target)
    logs.now_ms += DAY_MS
    questions = [question for _target, question in (ask("mia officer", 100), ask("mia officer", 101))]
    faults, (noted_question,) = list_blamed(logs)
    assert (faults, noted_question in questions) == ([], True)


def test_proofs_count_from_the_replies_to_each_question_about_a_target(logs):
    target = logs.target("plate", "phone")
    for form in ("plate", "phone"):
        logs.reply("scc node", logs.ask(target), form)
    logs.respond(target, "scc", 0b11)
    assert list_blamed(logs) == ([], [])
