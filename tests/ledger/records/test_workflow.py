"""How far a request, an alert or a procedure has come, and whether two operations overlap (SPEC.md 11.1 and 11.2)."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from ledger.authority.units import Voices
from ledger.records.field_values import HOUR_MS, position
from ledger.records.workflow import (
    AlertProgress,
    Area,
    OfficerProgress,
    Plan,
    RequestProgress,
    _is_contradicted,
    area,
    compute_alert_progress,
    compute_procedure_progress,
    compute_request_progress,
    in_name_of,
    outline,
)
from tests.support.changing_ledger import ChangingLedger
from tests.support.record_steps import Record, Writer

SENDER, ADDRESSEE = Writer(b"sender", "mia", "mia-hq"), Writer(b"addressee", "scc", "scc-hq")
VOICES = Voices(frozenset({"mia", "scc", "sss"}), {("mia", "imt-4"): frozenset({"mia", "scc"})})
DAY_MS = 24 * HOUR_MS
WEEK_MS = 7 * DAY_MS


def day(number):
    """Return the time `number * DAY_MS` as a field has it."""
    return f"1970-01-{number + 1:02}T00:00:00Z"


def sent(*step_names, **fields):
    """Return a record for scc-hq, on which that unit has written these steps. The sender writes "amend"."""
    record = Record(SENDER, **{"to": ["scc-hq"], **fields})
    amendments = []
    for name in step_names:
        if name == "amend":
            amendments.append(record.step(SENDER, name, set={"question": "new", "headline": "new"}))
        else:
            record.step(ADDRESSEE, name, names=amendments)
    return record


def request_progress(request):
    return compute_request_progress(request.creation.fields, request.steps, VOICES, "mia")


@pytest.mark.parametrize(
    ("step_names", "state"),
    [
        (["receipt"], "open"),
        (["read"], "open"),
        (["delay"], "open"),  # it names no time
        (["ack"], "acknowledged"),
        (["reply"], "replied"),
        (["refuse"], "refused"),
        (["ack", "read", "refuse"], "refused"),
        (["refuse", "reply"], "replied"),
    ],
)
def test_first_sign_of_the_addressee_starts_the_clock_and_only_an_answer_stops_it(step_names, state):
    request = sent(*step_names)
    is_answered = state in ("replied", "refused")
    answer = request.steps[-1].id if is_answered else None
    [progress] = request_progress(request)
    assert progress == RequestProgress("scc-hq", state, 1, 1 + WEEK_MS, answer)
    assert (progress.overdue(1 + WEEK_MS), progress.overdue(2 + WEEK_MS)) == (False, not is_answered)


@pytest.mark.parametrize(("fields", "due_ms"), [({}, None), ({"due_at": day(2)}, 2 * DAY_MS)])
def test_undelivered_request_is_due_only_at_a_stated_time(fields, due_ms):
    [progress] = request_progress(sent("comment", **fields))
    assert progress == RequestProgress("scc-hq", "undelivered", None, due_ms)
    assert progress.overdue(WEEK_MS) == (due_ms is not None)


@pytest.mark.parametrize(
    ("fields", "due_ms"),
    [
        ({"urgency": "urgent"}, 1 + 8 * HOUR_MS),
        ({"urgency": "normal"}, 1 + 3 * DAY_MS),
        ({"urgency": "routine"}, 1 + WEEK_MS),
        ({"urgency": "urgent", "due_at": day(2)}, 2 * DAY_MS),
    ],
)
def test_deadline_follows_the_urgency_unless_a_time_is_stated(fields, due_ms):
    assert request_progress(sent("receipt", "read", **fields)) == [RequestProgress("scc-hq", "open", 1, due_ms)]


@pytest.mark.parametrize(("until_days", "due_day"), [([2], 5), ([6, 9, 7], 9)])
def test_latest_delay_extends_a_deadline_but_never_shortens_it_and_no_other_step_does(until_days, due_day):
    request = sent(due_at=day(5))
    request.step(ADDRESSEE, "ack", until=day(20))
    for until_day in until_days:
        request.step(ADDRESSEE, "delay", until=day(until_day))
    assert request_progress(request) == [RequestProgress("scc-hq", "delayed", 1, due_day * DAY_MS)]


@pytest.mark.parametrize(
    ("step_names", "state", "start_ms", "changed_since"),
    [
        (["read", "amend"], "open", 1, False),
        (["ack", "amend"], "open", 1, True),
        (["ack", "amend", "ack"], "acknowledged", 1, False),
        (["reply", "amend"], "open", 2, True),
        (["refuse", "amend", "amend"], "open", 3, True),
        (["reply", "amend", "ack"], "acknowledged", 2, True),
    ],
)
def test_changed_question_waits_again_and_has_a_new_deadline_only_if_it_was_answered(
    step_names, state, start_ms, changed_since
):
    expected = RequestProgress("scc-hq", state, 1, start_ms + WEEK_MS, changed_since=changed_since)
    assert request_progress(sent(*step_names)) == [expected]


@pytest.mark.parametrize(
    ("agency", "unit", "answered"),
    [
        ("scc", "scc-hq", ["scc-hq"]),
        ("scc", "imt-4", ["imt-4"]),
        ("scc", "scc-lab", []),  # it was not asked
        ("sss", "scc-hq", []),  # the unit is another agency's
        ("sss", "imt-4", []),  # the asker does not count sss among the team
        ("scc", "", ["scc-hq"]),
        ("sss", "", []),  # two of its units were asked
    ],
)
def test_reply_counts_only_for_the_unit_that_its_writer_speaks_for(agency, unit, answered):
    request = sent(to=["scc-hq", "imt-4", "sss-north", "sss-south"])
    request.step(Writer(b"writer", agency, unit), "reply")
    assert [progress.unit for progress in request_progress(request) if progress.state != "undelivered"] == answered


def test_every_answer_that_an_outsider_writes_in_a_units_name_is_shown_as_their_own():
    request, outsider = sent("reply"), Writer(b"outsider", "sss", "scc-hq")
    answers = [request.step(outsider, name) for name in ("ack", "delay", "reply", "refuse")]
    request.step(outsider, "comment")
    request.step(Writer(b"bystander", "sss", "sss-north"), "reply")
    assert in_name_of("scc-hq", ["scc-hq"], request.steps, VOICES, "mia") == answers


@pytest.mark.parametrize(
    ("step_names", "times_ms", "changed_since"),
    [
        (["comment"], (None, None, None), False),
        (["receipt"], (1, None, None), False),
        (["read"], (1, 1, None), False),
        (["ack"], (1, 1, 1), False),
        (["receipt", "read", "ack", "read", "ack"], (1, 2, 3), False),
        (["receipt", "read", "ack", "amend"], (1, None, None), True),
        (["ack", "amend", "ack"], (1, 1, 3), False),
    ],
)
def test_alert_is_delivered_read_and_acknowledged_at_the_earliest_step_that_shows_it(
    step_names, times_ms, changed_since
):
    alert = sent(*step_names, to=["scc-hq", "imt-4"])
    assert compute_alert_progress(alert.creation.fields, alert.steps, VOICES, "mia") == [
        AlertProgress("scc-hq", *times_ms, changed_since),
        AlertProgress("imt-4"),
    ]


def test_each_officer_has_acknowledged_a_procedure_since_their_first_word_on_its_present_text():
    early, prompt, reader = (Writer(key, "scc", "scc-hq") for key in (b"early", b"prompt", b"reader"))
    procedure = Record(SENDER)
    procedure.step(prompt, "ack")
    procedure.step(early, "ack")
    amendment = procedure.step(SENDER, "amend", set={"narrative": "new"})
    procedure.step(prompt, "ack", names=[amendment], at_ms=10)
    procedure.step(prompt, "ack", names=[amendment], at_ms=20)
    procedure.step(reader, "read")
    progress = compute_procedure_progress(procedure.steps, "mia")
    assert progress == [OfficerProgress(b"early", None), OfficerProgress(b"prompt", 10)]


def test_request_is_found_by_each_units_state_and_is_due_when_the_first_open_unit_is():
    request = sent("reply", to=["scc-hq", "imt-4", "sss-north", "sss-south"])
    request.step(Writer(b"team", "scc", "imt-4"), "read", at_ms=30)
    request.step(Writer(b"north", "sss", "sss-north"), "ack", at_ms=20)
    words = ["acknowledged", "open", "replied", "undelivered", "unanswered"]
    assert outline("rfi", request.creation.fields, request.steps, VOICES, "mia") == (words, 20 + WEEK_MS)
    assert outline("rfi", {"to": ["scc-hq"]}, request.steps, VOICES, "mia") == (["replied", "answered"], None)


def test_alert_is_unacknowledged_until_its_last_addressee_has_acknowledged_it():
    steps = sent("ack").steps
    assert outline("alert", {"to": ["scc-hq", "imt-4"]}, steps, VOICES, "mia") == (["unacknowledged"], None)
    assert outline("alert", {"to": ["scc-hq"]}, steps, VOICES, "mia") == ([], None)


def test_search_by_status_follows_the_steps_on_requests_and_exhibits():
    world = ChangingLedger()
    request = world.add(world.mia, "rfi", to=["unit-scc"])
    exhibit = world.add(world.mia, "evidence")

    def count_hits():
        words = ("unanswered", "replied", "pending")
        return [len(world.ask("find", words=f"status:{word}")["hits"]) for word in words]

    assert count_hits() == [1, 0, 0]
    world.step(world.scc, request, "reply")
    world.step(world.mia, exhibit, "give", to="scc")
    assert count_hits() == [0, 1, 1]


RAID = Area(from_ms=10, to_ms=20, latitude=60.0, longitude=70.0, radius_m=600.0)


@pytest.mark.parametrize(
    ("difference", "meets"),
    [
        ({"from_ms": 20, "to_ms": 30}, True),
        ({"from_ms": 21, "to_ms": 30}, False),
        ({"latitude": 60.01, "radius_m": 520.0}, True),  # 1,112 m to the north
        ({"latitude": 60.01, "radius_m": 500.0}, False),
        ({"longitude": 70.02, "radius_m": 520.0}, True),  # as far to the east, at this latitude
        ({"longitude": 70.02, "radius_m": 500.0}, False),
    ],
)
def test_operations_of_two_units_overlap_only_if_both_their_times_and_their_circles_touch(difference, meets):
    first, second = Plan(RAID, "imt-4", "imt-4"), Plan(replace(RAID, **difference), "scc-hq", "scc-hq")
    assert (first.overlaps(second), second.overlaps(first)) == (meets, meets)


@pytest.mark.parametrize(
    ("lead_unit", "announcer", "overlaps"),
    [("imt-4", "imt-4", False), ("imt-4", "scc-hq", True), ("scc-hq", "imt-4", True)],
)
def test_overlap_is_harmless_only_if_the_author_and_the_lead_unit_are_both_the_same(lead_unit, announcer, overlaps):
    assert Plan(RAID, "imt-4", "imt-4").overlaps(Plan(RAID, lead_unit, announcer)) == overlaps


@pytest.mark.parametrize(
    ("latitude", "longitude", "expected"),
    [("-90", "180", (-90.0, 180.0)), ("-90.1", "0", None), ("0", "-180.1", None), ("north", "0", None), (0, [], None)],
)
def test_point_that_is_not_on_earth_gives_no_position_and_no_area(latitude, longitude, expected):
    point = {"latitude": latitude, "longitude": longitude}
    fields = {"window": {"from": day(1), "to": day(2)}, "area": {"point": point, "radius_m": 50}}
    assert position(point) == expected
    assert area(fields) == (Area(DAY_MS, 2 * DAY_MS, *expected, 50.0) if expected else None)


@pytest.mark.parametrize(
    ("refuser", "refusal_seq", "is_contradicted"),
    [(b"b", 0, True), (b"a", 2, True), (b"a", 0, False)],
    ids=["a colleague", "after the own reply", "before the own reply"],
)
def test_refusal_contradicts_a_reply_unless_its_writer_has_replied_since(refuser, refusal_seq, is_contradicted):
    reply = SimpleNamespace(step="reply", author=b"a", seq=1)
    assert _is_contradicted([reply, SimpleNamespace(step="refuse", author=refuser, seq=refusal_seq)]) == is_contradicted
