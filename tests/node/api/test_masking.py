"""Without a purpose, a marked record's row keeps what is public about it and loses all the rest."""

from copy import deepcopy

import pytest

from ledger.records.document import FIELD, RETRACTED, REVIEWED, TAG
from node.api.masking import content_rows, drop_links, entry_id_of, hide, hide_or_collect, record_id_of

RECORD, STEP, OTHER = (digit * 64 for digit in "abc")
AUTHOR = {"name": "Karimov", "agency": "mia"}
MASKED = {"masked": True, "retracted": None}
HEADER = {"id": RECORD, "short": "aaaa", "type": "alert", "author": AUTHOR, "time_ms": 5, "marked": "AMBER"}
CANCELLATION = {"id": OTHER, "relation": "cancels", "binding": True, "order_ms": 9, "marked": "AMBER"}
# What the rows of each answer say of a marked record, besides the header. Units need these to do their work.
PUBLIC_PARTS = {
    "log": {"kind": "step", "record": OTHER, "seq": 3, "status": "ok", "header_ms": 4, "arrival": 7, "sealed": True},
    "show": {"kind": "record", "review_ms": 8, "due": True, "closed": False, "amendments": [STEP]},
    "find": {"change": "corrected", "followed_by": [CANCELLATION], "end": {"cause": "cancelled"}},
    "record": {"named": STEP, "agency": "mia", "to": ["unit-scc"], "saw": {"key": 2}},
    "states": {"retractions": [STEP]},
    "requests": {"for_us": True, "urgency": "urgent", "units": ["hq"], "open": True, "due_ms": 6, "late": ["hq"]},
    "procedures": {"acknowledged": [AUTHOR], "missing": [AUTHOR]},
    "operations": {"lead_unit": "hq", "meets": [{"id": OTHER}], "meets_total": 1},
    "news": {"new": True, "mine": False, "ours": True, "owed": True},
    "review": {"closes_ms": 9},
}


def masked(row):
    row = deepcopy(row)
    hide(row)
    return row


@pytest.mark.parametrize("op", PUBLIC_PARTS)
def test_masked_row_keeps_what_is_public_and_has_empty_values_for_the_rest(op):
    public = HEADER | PUBLIC_PARTS[op]
    content = {"summary": "secret", "tags": ["secret"], "fields": {"place": "secret"}, "proposals": 2}
    blanks = {"summary": "", "tags": [], "fields": {}, "proposals": None}
    assert masked(public | content | {"retracted": "secret"}) == public | blanks | MASKED


def test_masked_row_lacks_the_keys_that_reveal_something_by_being_there():
    revealing = {
        "follows": [{"id": OTHER}],
        "remarks": [{"id": STEP}],
        "remarks_more": 1,
        "ended_ms": 6,
        "until_ms": 7,
        "counted_as": OTHER,
        "only_in": "history",
        "changed": ["place"],
        "rivals": [OTHER],
        "unattended": True,
    }
    assert masked(HEADER | revealing) == HEADER | MASKED


def test_kind_of_an_operation_and_state_of_an_exhibit_are_content():
    row = HEADER | {"kind": "controlled_delivery", "state": "destroyed"}
    assert masked(row) == HEADER | {"kind": "", "state": ""} | MASKED


def test_masked_record_can_still_be_restored_and_reviewed_but_names_no_field_tag_or_file():
    public_slots = {RETRACTED: [STEP], REVIEWED: [OTHER]}
    step = {"type": "attach", "agency": "scc"}
    row = {
        "live": public_slots | {f"{FIELD}informer": [RECORD], f"{TAG}secret": [STEP]},
        "step": step | {"file": {"name": "secret.jpg"}, "is_withdrawn": True},
    }
    assert masked(row) == {"live": public_slots, "step": step | {"file": {}, "is_withdrawn": False}} | MASKED


@pytest.mark.parametrize(
    ("validity", "shown"),
    [
        ({"state": "stands", "cause": ""}, ("", "")),
        ({"state": "ended", "cause": "expired", "ended_ms": 6}, ("", "")),
        ({"state": "retracted", "cause": "retracted", "retracted": "secret"}, ("", "")),
        ({"state": "ended", "cause": "cancelled", "followed_by": [CANCELLATION]}, ("ended", "cancelled")),
        ({"state": "gone", "cause": "unreviewed"}, ("gone", "unreviewed")),
    ],
)
def test_masked_state_says_only_that_a_record_was_ended_by_another_or_is_gone(validity, shown):
    row = masked(HEADER | validity | {"reason": "secret"})
    assert (row["state"], row["cause"], row["reason"]) == (*shown, "")


def test_everybody_sees_that_a_marked_alert_cancels_another_but_not_how_else_it_relates():
    assert masked(CANCELLATION | {"text": "secret"}) == CANCELLATION | {"text": ""} | MASKED
    assert masked({"relation": "cancels", "marked": "RED"})["relation"] == ""


def test_rows_of_linked_records_are_content_too():
    link, later, earlier = ({"id": entry_id, "marked": "RED"} for entry_id in (RECORD, STEP, OTHER))
    row = {"marked": "", "linked_from": [link], "followed_by": [later], "follows": [earlier]}
    gone = {"id": OTHER, "status": "gone"}
    assert content_rows("show", row) == [row, link, later, earlier]
    assert content_rows("changes", {"rows": [gone, row]}) == [row, link, later, earlier]
    assert content_rows("seizure_briefs", [None, link]) == [link]


def test_reading_is_logged_for_the_record_of_any_kind_of_row():
    rows = [
        {"id": STEP, "record": "01" * 32, "marked": "RED"},
        {"record": b"\x02" * 32, "marked": "RED"},
        {"id": "03" * 32, "marked": "RED"},
        {"alert": "04" * 32, "marked": "RED"},
        {"from": "05" * 32, "marked": "RED"},
        {"id": OTHER, "marked": ""},
    ]
    shown = deepcopy(rows)
    assert hide_or_collect({"why": "case 7"}, shown) == {bytes([number]) * 32 for number in range(1, 6)}
    assert shown == rows
    assert hide_or_collect({}, shown) == set()
    assert [row.get("masked") for row in shown] == [*[True] * 5, None]


def test_row_of_a_step_shows_the_step_and_any_other_row_its_record():
    rows = [{"id": STEP, "record": RECORD}, {"record": bytes.fromhex(RECORD)}, {"from": OTHER}]
    assert [entry_id_of(row).hex() for row in rows] == [STEP, RECORD, OTHER]
    assert [record_id_of(row).hex() for row in rows] == [RECORD, RECORD, OTHER]


HIDDEN, SHOWN = {"marked": "RED", "masked": True}, {"marked": ""}


@pytest.mark.parametrize(
    ("links", "remaining"),
    [
        ({"linked_from": [HIDDEN, SHOWN], "follows": [SHOWN, HIDDEN]}, {"linked_from": [SHOWN], "follows": [SHOWN]}),
        ({"linked_from": [HIDDEN], "follows": [HIDDEN]}, {"linked_from": []}),
        ({"followed_by": [HIDDEN]}, {"followed_by": [HIDDEN]}),
    ],
)
def test_masked_links_leave_no_trace_unless_they_end_an_alert(links, remaining):
    answer = dict(links)
    drop_links(answer)
    assert answer == remaining


def test_hidden_row_does_not_say_that_it_has_a_result_or_a_stop_but_still_says_that_it_lapsed():
    row = {"results": [{}], "statement": {"id": "cd"}, "stops": [{}], "first_alert": "ab", "lapsed_ms": 7}
    hide(row)
    assert row == {"first_alert": "ab", "lapsed_ms": 7, "retracted": None, "masked": True}
