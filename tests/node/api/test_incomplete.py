"""No reason to doubt an answer is lost, whatever other answers a command gets before or after it."""

from dataclasses import fields

import pytest

from node.api.incomplete import REASONS, Claim, Coverage, Partial, depends_on_coming, with_lacking, with_missing

NOTES = {
    "coming": {"entries": 3},
    "held_back": [{"key": "ab"}],
    "damaged": {"blocks": 1},
    "withheld": {"authors": ["Karimov"]},
    "clock": {"off_ms": 1},
    "behind": {"missing": 2, "why": "rebuilding"},
}
ANSWERS = {  # for each reason, an answer that gives it
    "marked": {"marked_left_out": 3},
    "unreviewed": {"marked_left_out": 0, "closed": 2},
    "not_heard": {"not_heard": [{"name": "imt-4"}]},
    "keys_awaited": {"sealed_unread": 1, "keys_awaited": {"count": 1}},
    "must_run": {"sealed_unread": 2, "must_run": True},
    "sealed": {"sealed_unread": 2},
}
SET_BY_COMMANDS = {
    "locked": 2,
    "uncompared_alerts": 1,
    "missing_marked": 3,
    "masked": 2,
    "stale": "no connection since 12:00",
}
NO_FAULTS = {"marked", "unreviewed", "not_heard", "sealed", "masked", "stale"}  # the node shows all that it should


def doubting(reason):
    coverage = Coverage()
    coverage.claims(Claim.ALL)
    if reason in NOTES:
        coverage.add_notes({reason: NOTES[reason]})
    elif reason == "unlogged":
        coverage.add_notes({"no_room_to_log": {"count": 2}})
    elif reason in ANSWERS:
        coverage.add_answer("find", dict(ANSWERS[reason]))
    else:
        setattr(coverage, reason, SET_BY_COMMANDS[reason])
    return coverage


@pytest.mark.parametrize("reason", REASONS)
def test_reason_outlasts_later_answers_and_a_smaller_claim(reason):
    coverage = doubting(reason)
    reasons = coverage.reasons()
    assert list(reasons) == [reason]
    coverage.add_notes({})
    coverage.add_answer("find", {"marked_left_out": 0, "closed": 0, "not_heard": []})
    coverage.add_answer("show", {})
    coverage.claims(Claim.NOTHING)
    assert coverage.reasons() == reasons


@pytest.mark.parametrize("reason", REASONS)
def test_no_overlap_is_unknown_while_the_node_cannot_show_all_that_it_should(reason):
    coverage, answer = doubting(reason), {"answer": "none"}
    coverage.add_answer("operations", answer)
    assert answer["answer"] == ("none" if reason in NO_FAULTS else "unknown")
    assert coverage.has_gaps == (reason not in NO_FAULTS - {"marked", "unreviewed"})
    assert coverage.is_partial == (reason in ("behind", "coming", "held_back"))


def test_known_overlap_stays_known_whatever_is_missing():
    answer = {"answer": "overlap"}
    doubting("behind").add_answer("operations", answer)
    assert answer == {"answer": "overlap"}


def test_every_note_of_the_node_reaches_the_reader():
    lacking = {name: NOTES[name] for name in {field.name for field in fields(Partial)} & REASONS.keys()}
    partial = with_lacking("find", with_missing("find", {"hits": []}, 2, "rebuilding"), **lacking)
    coverage = Coverage()
    coverage.add_notes(partial.notes())
    assert coverage.reasons() == NOTES
    assert partial.value == {"hits": [], "not_searched": 2, **lacking}


def test_answer_without_a_count_of_its_own_keeps_its_shape():
    partial = with_lacking("show", with_missing("show", {"id": "ab"}, 2, ""), coming=NOTES["coming"])
    assert (partial.value, partial.notes().keys()) == ({"id": "ab"}, {"behind", "coming"})
    assert with_lacking("show", {}, coming=None) == with_missing("show", {}, 0, "") == {}


@pytest.mark.parametrize(("op", "is_doubted"), [("find", True), ("record", False), ("status", False), ("watch", False)])
def test_only_what_a_person_reads_from_the_ledger_is_doubted(op, is_doubted):
    assert isinstance(with_lacking(op, {}, coming=NOTES["coming"]), Partial) == is_doubted
    assert depends_on_coming(op) == is_doubted


def test_sealed_entries_are_counted_once_and_no_more_after_the_officers_key_has_opened_them():
    coverage = doubting("must_run")
    for unread_count, left_count in ((1, 1), (2, 1), (0, 0)):
        coverage.add_answer("find", {"sealed_unread": unread_count})
        assert (coverage.must_run, coverage.sealed) == (left_count, 0)
    coverage = doubting("sealed")
    coverage.locked = 1
    assert coverage.sealed == 1


def test_only_a_search_counts_closed_records_and_is_called_a_search():
    coverage = Coverage()
    for answer, unreviewed_count, has_searched in (
        ({"closed": 9}, 0, False),
        ({"matches": [], "closed": 1}, 1, False),
        ({"marked_left_out": 0, "targets": []}, 1, False),
        ({"marked_left_out": 0}, 1, True),
        ({}, 1, True),
    ):
        coverage.add_answer("find", answer)
        assert (coverage.unreviewed, coverage.has_searched) == (unreviewed_count, has_searched)


def test_node_that_is_cut_off_does_not_name_each_silent_node_but_keeps_its_other_doubts():
    coverage = doubting("not_heard")
    coverage.is_cut_off, coverage.marked = True, 1
    assert coverage.reasons() == {"marked": 1}


def test_status_describes_gaps_without_being_doubted_for_them():
    coverage = doubting("masked")
    coverage.add_answer("status", dict(ANSWERS["not_heard"]))
    assert list(coverage.reasons()) == ["masked"]


def test_list_of_members_needs_no_index_and_an_empty_answer_stays_empty():
    assert not depends_on_coming("who")
    assert with_lacking("wanted", None, coming=NOTES["coming"]).value is None


def test_lagging_index_is_noted_beside_an_empty_answer_but_not_beside_one_that_only_helps_to_write():
    assert with_missing("wanted", None, 2, "rebuilding") == Partial(None, 2, "rebuilding")
    assert with_missing("record", {}, 2, "rebuilding") == {}
    assert Partial({}, 0, coming=NOTES["coming"]).notes() == {"coming": NOTES["coming"]}


def test_answer_that_was_held_back_for_a_signature_brings_its_own_gaps():
    coverage = Coverage()
    coverage.claims(Claim.MATCHES)
    coverage.add_answer("signed", None)
    coverage.add_answer("signed", {"answer": ANSWERS["marked"]})
    assert coverage.reasons() == {"marked": 3}


def test_full_disk_keeps_its_highest_count_and_does_not_spoil_other_notes():
    coverage = Coverage()
    for count in (2, 5, 3):
        coverage.add_notes(Partial({}, 0, coming=NOTES["coming"], no_room_to_log={"count": count}).notes())
    assert coverage.reasons() == {"unlogged": 5, "coming": NOTES["coming"]}


@pytest.mark.parametrize(("marked", "masked"), [(7, 1), (1, 7)])
def test_gap_that_a_full_disk_or_dead_links_explain_is_not_reported_twice(marked, masked):
    coverage = doubting("unlogged")
    coverage.add_answer("find", {"marked_left_out": marked, **ANSWERS["not_heard"]})
    coverage.masked, coverage.is_cut_off = masked, True
    assert coverage.reasons() == {"unlogged": 7}


@pytest.mark.parametrize(
    ("claim", "reasons"),
    [
        (Claim.NOTHING, []),
        (Claim.MATCHES, ["unreviewed", "marked"]),
        (Claim.LIST, ["unreviewed", "marked", "not_heard"]),
        (Claim.ALL, ["unreviewed", "marked", "not_heard", "sealed"]),
    ],
)
def test_answer_that_claims_more_has_more_reasons_for_doubt(claim, reasons):
    coverage = Coverage()
    coverage.claims(claim)
    for reason in ("sealed", "not_heard", "marked", "unreviewed"):
        coverage.add_answer("find", ANSWERS[reason])
    assert [*coverage.reasons()] == reasons


def test_answer_is_incomplete_only_if_it_lacks_what_the_node_holds_for_its_reader():
    assert {reason for reason in REASONS if not doubting(reason).is_incomplete} == NO_FAULTS


@pytest.mark.parametrize("reason", REASONS)
def test_answer_that_claims_nothing_is_incomplete_only_while_the_index_lags(reason):
    coverage = doubting(reason)
    coverage.claim = Claim.NOTHING
    assert coverage.is_incomplete == (reason == "behind")
