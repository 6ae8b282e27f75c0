"""A merged answer has everything that either the plain or the decrypted answer has, and says which rows were sealed."""

from copy import deepcopy

import pytest

from node.requests.sealed.merge import joined_status, merge_answer, question

FIRST, SECOND, THIRD, FOURTH = (digit * 64 for digit in "1234")
PURPOSE = {"why": "case 7", "command": "find"}


def merged(request, plain, decrypted, **more):
    return merge_answer(request, deepcopy(plain), {"answer": deepcopy(decrypted), "unread": 0, **more})


def sealed(row):
    return {**row, "sealed": True}


def match(record_id, type_name="intel", **more):
    row = {"id": record_id, "kind": "record", "type": type_name, "marked": "", "arrival": 0, "matched": []}
    return row | {"author": {"agency": "mia"}} | more


def follower(alert_id, relation, order_ms, *, binding=True):
    return {"id": alert_id, "relation": relation, "binding": binding, "order_ms": order_ms}


def step(step_id, type_name, time_ms, **fields):
    return {"id": step_id, "type": type_name, "time_ms": time_ms, "status": "ok", "fields": fields}


# -- the question ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("request_", "plain"),
    [
        ({"op": "show"}, None),
        ({"op": "show"}, {"id": FIRST, "kind": "step"}),
        ({"op": "show"}, {"id": FIRST, "kind": "record", "masked": True}),
        ({"op": "history"}, {"record": FIRST, "history": [], "sealed": True}),
        ({"op": "erasure"}, {"id": FIRST, "kind": "act"}),
        ({"op": "log"}, {"entries": [{"id": FIRST, "kind": "record"}]}),
        ({"op": "returning"}, {"rows": [], "unexamined": 0}),
        ({"op": "find", "plain": True}, {"hits": []}),
    ],
)
def test_decrypted_entries_are_not_asked_if_they_can_or_may_add_nothing(request_, plain):
    assert question(request_, plain) is None


def test_entry_that_does_not_exist_stays_unknown():
    assert merged({"op": "show"}, None, None) is None


def test_sealed_record_is_asked_for_with_its_history_and_the_purpose():
    request = {"op": "show", "prefix": "1111", "history": True, **PURPOSE}
    assert question(request, {"id": FIRST, "kind": "sealed"}) == request | {"prefix": FIRST, "linked_to": FIRST}


def test_officers_index_is_told_of_the_seizures_that_the_node_has_decrypted():
    rows = [sealed(match(FIRST, "seizure")), match(SECOND, "seizure"), sealed(match(THIRD))]
    request = {"op": "states", **PURPOSE}
    assert question(request, {"rows": rows}) == request | {"reports": [bytes.fromhex(FIRST)]}


def test_question_passes_on_what_other_indexes_have_found():
    elsewhere, adopted = {"selected": [b"report"]}, [b"record"]
    request = {"op": "seizure_briefs", "elsewhere": elsewhere}
    assert question(request, [])["elsewhere"] == elsewhere
    assert question({"op": "states"}, {"rows": [], "adopted": adopted})["adopted"] == adopted
    news = question({"op": "news", "elsewhere": elsewhere}, {"rows": [], "start": 4})
    assert (news["op"], news["after"], news["elsewhere"]) == ("news", 4, elsewhere)


def test_sealed_steps_are_asked_for_only_on_plain_records_whose_content_is_shown():
    hits = [match(FIRST), match(SECOND, masked=True), sealed(match(THIRD)), match(FOURTH, kind="step")]
    assert question({"op": "find"}, {"hits": hits})["listed"] == [FIRST]
    assert question({"op": "find", "brief_fields": ["to"]}, {"hits": hits})["listed"] == []


def test_successors_are_asked_for_along_an_alerts_own_chain_only():
    later = [follower(SECOND, "updates", 2), follower(THIRD, "updates", 3, binding=False)]
    rows = [match(FIRST, "alert", followed_by=later), match(FOURTH)]
    assert question({"op": "states"}, {"rows": rows})["alerts"] == {FIRST: "mia", SECOND: "mia"}


def test_alert_in_the_list_of_conflicts_needs_no_author():
    assert question({"op": "conflicts"}, [{"id": FIRST, "type": "alert", "marked": ""}]) == {"op": "conflicts"}


# -- one record -----------------------------------------------------------------------------------


def test_sealed_cancellation_of_a_plain_update_ends_the_first_alert_too():
    update, cancellation = follower(SECOND, "updates", 2), follower(THIRD, "cancels", 3)
    alert = match(FIRST, "alert", followed_by=[update], state="ended", cause="replaced")
    request = {"op": "states", "records": [bytes.fromhex(FIRST)]}
    answer = merged(request, {"rows": [alert]}, {"rows": [], "followers": {SECOND: [cancellation]}})
    assert answer["rows"] == [alert | {"followed_by": [sealed(cancellation), update], "cause": "cancelled"}]


def test_plain_record_is_shown_with_its_plain_and_its_sealed_additions():
    early, late, middle = step(SECOND, "comment", 1), step(FOURTH, "comment", 3), step(THIRD, "tag", 2)
    plain = {"id": FIRST, "kind": "record", "tags": ["b"], "steps": [early, late], "history": [early, late]}
    plain |= {"links": [{"to": "a"}], "files": [{"name": "a"}], "linked_from": [{"from": "a"}]}
    additions = {"tags": ["a", "b"], "steps": [middle], "changes": {THIRD: ["tagged"]}}
    additions |= {"links": [{"to": "b"}], "files": [{"name": "b"}]}
    assert merged({"op": "show"}, plain, additions, linked_from=[{"from": "b"}]) == plain | {
        "tags": ["a", "b"],
        "steps": [early, sealed(middle), late],
        "history": [early, sealed(middle) | {"step": "tag", "changes": ["tagged"], "state": ""}, late],
        "links": [{"to": "a"}, sealed({"to": "b"})],
        "files": [{"name": "a"}, sealed({"name": "b"})],
        "linked_from": [{"from": "a"}, sealed({"from": "b"})],
    }
    assert merged({"op": "show"}, plain, additions | {"tags": ["a"]})["tags"] == ["a", "b"]
    assert merged({"op": "show"}, plain, None) == plain


def test_steps_for_fewer_readers_add_nothing_to_a_record_that_the_node_has_decrypted():
    shown = {"id": FIRST, "kind": "record", "tags": [], "sealed": {"readers": ["mia"]}}
    additions = {"tags": ["a"], "steps": [], "changes": {}, "links": [], "files": []}
    assert merged({"op": "show"}, shown, additions) == shown


def test_record_that_the_officer_decrypts_keeps_the_short_id_and_the_readers_that_the_node_gave():
    unopened = {"id": FIRST, "short": "1111111", "kind": "sealed", "sealed": {"readers": ["Karimov"]}}
    decrypted = {"id": FIRST, "short": "1", "kind": "record", "fields": {"title": "Shamol"}}
    assert merged({"op": "show"}, unopened, decrypted) == unopened | {"kind": "record", "fields": {"title": "Shamol"}}
    assert merged({"op": "show"}, unopened, None) == unopened


@pytest.mark.parametrize("has_plain_tags", [False, True])
def test_whoever_erases_a_record_sees_the_steps_links_and_tags_of_both_indexes(has_plain_tags):
    steps = [{"id": step_id, "agency": "mia"} for step_id in (FIRST, SECOND, THIRD)]
    plain_link = {"id": FIRST, "short": "1", "relation": "about"}
    links = [
        {"from": SECOND, "short": "2", "relation": "related", "marked": ""},
        {"from": THIRD, "short": "3", "relation": "related", "marked": "AMBER"},
    ]
    tags = {"custody_tags": ["holder"], "chain_tags": ["earlier"], "pending_way": [["giver"], ["taker"]]}
    no_tags = {name: [] for name in tags}
    plain_tags, sealed_tags = (tags, no_tags) if has_plain_tags else (no_tags, tags)
    plain = {"sealed_steps": steps[:2], "links": [plain_link], **plain_tags}
    assert merged({"op": "erasure"}, plain, steps[1:], linked_from=links, **sealed_tags) == {
        "sealed_steps": steps,
        "links": [plain_link, {"id": SECOND, "short": "2", "relation": "related"}],
        **tags,
    }


# -- counts and lists -----------------------------------------------------------------------------

EMPTY_ANSWERS = {
    "find": {"hits": []},
    "select": {"plain_ids": [], "sealed_ids": []},
    "match_table": {"matches": [], "counts": {}, "has_steps": False, "rows": []},
    "news": {"rows": [], "more": False},
}


@pytest.mark.parametrize(
    ("op", "numbers", "lists"),
    [
        ("find", "total unreadable marked_left_out closed", ""),
        ("select", "closed marked_left_out", "alike_ids rows"),
        ("match_table", "total closed", ""),
        ("returning", "total unexamined", "alerts ends"),
        ("stats", "same uncompared marked_left_out closed", "possibly alike repeated counted"),
        ("same", "", "facts"),
        ("seizure_questions", "", "pairs rows"),
        ("review", "count", ""),
        ("news", "total", ""),
        ("records", "total", ""),
        ("alerts", "total open_unlisted", ""),
    ],
)
def test_counts_and_warnings_of_both_answers_are_added_up(op, numbers, lists):
    def answer(number, elements):
        empty = EMPTY_ANSWERS.get(op, {"rows": []})
        return empty | dict.fromkeys(numbers.split(), number) | dict.fromkeys(lists.split(), elements)

    awaited = {"count": 2, "helpers": ["scc-hq"]}
    request = {"op": op, "words": "heroin"}
    result = merged(request, answer(1, ["plain"]), answer(10, ["decrypted"]), unread=3, awaited=awaited)
    result.pop("sealed", None)
    assert result.pop("includes_sealed", op == "stats") == (op == "stats")
    assert result == answer(11, ["plain", "decrypted"]) | {"sealed_unread": 3, "keys_awaited": awaited}


def test_count_that_only_one_answer_has_is_not_added_up():
    plain, decrypted = {"rows": [], "same": 1, "searched": 2}, {"rows": [], "closed": 4, "searched": 3}
    assert merged({"op": "stats"}, plain, decrypted) == plain | {"searched_sealed": 3, "sealed_unread": 0}


@pytest.mark.parametrize("op", ["returning", "match_table", "news", "records", "waiting"])
def test_rows_of_both_answers_are_listed(op):
    plain_row, decrypted_row = {"id": FIRST, "arrival": 2, "time_ms": 2}, {"id": SECOND, "arrival": 1, "time_ms": 1}
    request, empty = {"op": op, "words": "heroin"}, EMPTY_ANSWERS.get(op, {})
    answer = merged(request, empty | {"rows": [plain_row]}, empty | {"rows": [decrypted_row]})
    assert answer["rows"] == [plain_row, sealed(decrypted_row)]
    assert merged(request, empty | {"rows": [plain_row]}, None)["rows"] == [plain_row]


def test_states_come_in_the_order_of_the_request_and_an_erased_record_stays_gone():
    request = {"op": "states", "records": [bytes.fromhex(record) for record in (THIRD, FOURTH, SECOND, FIRST)]}
    plain = [{"id": FIRST, "state": "stands"}, {"id": SECOND, "state": "gone"}]
    decrypted = [{"id": SECOND, "state": "stands"}, {"id": THIRD, "state": "stands"}]
    assert merged(request, {"rows": plain}, {"rows": decrypted})["rows"] == [sealed(decrypted[1]), plain[1], plain[0]]


def test_selection_has_the_sealed_records_of_the_node_and_of_the_officer():
    of_node, of_officer = {"plain_ids": [b"a"], "sealed_ids": [b"b"]}, {"plain_ids": [b"c"], "sealed_ids": []}
    answer = merged({"op": "select"}, of_node, of_officer)
    assert (answer["plain_ids"], answer["sealed_ids"]) == ([b"a"], [b"b", b"c"])


@pytest.mark.parametrize("has_steps", [(False, False), (False, True), (True, False)])
def test_table_of_matches_sorts_and_counts_both_answers(has_steps):
    early, late = {"id": FIRST, "rank": 0, "key": 1, "at_ms": 1}, {"id": SECOND, "rank": 0, "key": 2, "at_ms": 2}
    plain = {"matches": [early], "counts": {"type": {"intel": 1}}, "has_steps": has_steps[0], "rows": []}
    decrypted = {"matches": [late], "counts": {"type": {"intel": 1}}, "has_steps": has_steps[1], "rows": []}
    answer = merged({"op": "match_table", "words": "heroin"}, plain, decrypted)
    assert (answer["matches"], answer["counts"]) == ([late, early], {"type": {"intel": 2}})
    assert answer["has_steps"] == any(has_steps)


def test_each_report_and_brief_comes_from_the_index_that_has_it():
    plain, decrypted = {"record": b"a"}, {"record": b"b"}
    assert merged({"op": "same"}, {"rows": [plain]}, {"rows": [plain, decrypted]})["rows"] == [plain, decrypted]
    assert merged({"op": "same"}, {"rows": [plain]}, {"rows": [decrypted]})["rows"] == [plain, decrypted]
    assert merged({"op": "seizure_briefs"}, [plain, None, None], [None, decrypted, None]) == [plain, decrypted, None]
    assert merged({"op": "seizure_briefs"}, [plain, None], None) == [plain, None]


def test_unlisted_work_is_added_up_if_both_answers_count_it():
    plain = {"rows": [], "unlisted": {"owed_alerts": 1, "held_exhibits": 2}}
    decrypted = {"rows": [], "unlisted": {"owed_alerts": 10, "held_exhibits": 20}}
    assert merged({"op": "waiting"}, plain, decrypted)["unlisted"] == {"owed_alerts": 11, "held_exhibits": 22}
    assert merged({"op": "waiting"}, plain, None)["unlisted"] == plain["unlisted"]
    assert "unlisted" not in merged({"op": "waiting"}, {"rows": []}, decrypted), "an older node does not count it"


def test_reviews_and_requests_that_are_due_first_come_first():
    early, middle, late = ({"id": FIRST, "due_ms": due_ms, "time_ms": due_ms} for due_ms in (1, 2, 3))
    plain, decrypted = {"rows": [late, early]}, {"rows": [middle]}
    assert merged({"op": "review", "limit": 2}, plain, decrypted)["rows"] == [early, sealed(middle)]
    assert merged({"op": "requests", "due": True}, plain, decrypted)["rows"] == [early, sealed(middle), late]


def test_statistics_add_up_every_table_amount_and_credit():
    def total(key, count, mass_g, **other):
        return {"key": key, "count": count, "mass_g": mass_g, "other": other}

    def credit(reported_by, count, mass_g):
        return {"agency": "mia", "reported_by": reported_by, "count": count, "mass_g": mass_g}

    plain = {
        "rows": [total("mia", 1, "0.5", plant="3", ampoule="1")],
        "tables": {"month": [total("2026-02", 1, "9")]},
        "credited": [credit("sss", 1, "3"), credit("scc", 2, "1.5")],
    }
    decrypted = {
        "rows": [total("scc", 1, "7"), total("mia", 2, "1.5", plant="4", tablet="9")],
        "tables": {"month": [total("2026-01", 1, "1"), total("2026-02", 2, "1")]},
        "credited": [credit("scc", 3, "2.5")],
    }
    request = {"op": "stats", "by": "agency"}
    assert merged(request, plain, decrypted) == {
        "includes_sealed": True,
        "rows": [total("scc", 1, "7") | {"sealed": True}, total("mia", 3, "2", plant="7", ampoule="1", tablet="9")],
        "tables": {"month": [total("2026-01", 1, "1") | {"sealed": True}, total("2026-02", 3, "10")]},
        "credited": [credit("scc", 5, "4"), credit("sss", 1, "3")],
        "sealed_unread": 0,
    }
    assert merged(request, plain, None)["tables"] == plain["tables"]


def test_status_has_the_counts_and_warnings_of_the_sealed_entries():
    warnings = {"sole_readers": ["Karimov"], "crossed_lists": ["shamol"], "desk_unopened": {"count": 1}}
    status = {"types": {"case": 1, "rfi": 2}, "review_due": 1, "entries": 40}
    read = {"types": {"case": 10, "intel": 20}, "review_due": 2, "unread": 5, "lacking": ["Saidov"], **warnings}
    assert joined_status(status, read) == warnings | {
        "entries": 40,
        "types": {"case": 11, "rfi": 2, "intel": 20},
        "records": 33,
        "review_due": 3,
        "sealed_unread": 5,
        "lacking_keys": ["Saidov"],
    }


# -- searches and news ----------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("type_name", "expected_ids"),
    [
        ("rfi", ["other", "plain", "matching"]),
        ("alert", ["other", "plain", "matching"]),
        ("case", ["plain", "matching"]),
    ],
)
def test_match_lists_the_sealed_remarks_that_it_would_list_if_they_were_plain(type_name, expected_ids):
    remarks = [step("plain", "comment", 2, text="a")]
    hit = match(FIRST, type_name, matched=["matching", "tag"], remarks=remarks, remarks_more=4)
    steps = [step("other", "comment", 1, text="b"), step("matching", "comment", 3, text="c")]
    steps += [step("tag", "tag", 4, add=["d"]), step("empty", "ack", 5)]
    (row,) = merged({"op": "find"}, {"hits": [hit]}, {"hits": [], "lone_steps": {FIRST: steps}})["hits"]
    assert ([remark["id"] for remark in row["remarks"]], row["remarks_more"]) == (expected_ids, 4)


def test_remarks_that_sealed_ones_push_out_are_counted():
    hit = match(FIRST, "rfi", remarks=[step("plain", "reply", 0, text="a")], remarks_more=4)
    steps = [step(str(number), "reply", number, text="b") for number in (1, 2, 3, 4)]
    (row,) = merged({"op": "find"}, {"hits": [hit]}, {"hits": [], "lone_steps": {FIRST: steps}})["hits"]
    assert (row["remarks"], row["remarks_more"]) == ([*map(sealed, steps[1:])], 6)


def test_better_match_comes_first_whichever_index_has_it():
    qualities = [
        {"step_arrival": 99},
        {"arrival": 50},
        {},
        {"alike": True},
        {"only_in": "earlier"},
        {"fits": ["a"], "fit": 1, "near_alert": True},
        {"fits": ["a"], "fit": 3},
        {"fits": ["a"], "fit": 2},
        {"fits": ["a"], "fit": 9, "weak": True},
    ]
    hits = [match(str(rank), **{"arrival": rank} | quality) for rank, quality in enumerate(qualities)]
    answer = merged({"op": "find"}, {"hits": hits[1::2]}, {"hits": hits[::2]})
    assert [hit["id"] for hit in answer["hits"]] == [hit["id"] for hit in hits]


def test_search_says_that_more_partial_matches_exist_only_if_some_were_cut_off():
    request, plain = {"op": "find", "limit": 1}, {"hits": [match(FIRST)]}
    assert merged(request, plain, {"hits": [], "more_partial": True})["more_partial"] is True
    assert merged(request, plain, {"hits": [match(SECOND, fits=["a"])]})["more_partial"] is True
    assert "more_partial" not in merged(request, plain, {"hits": [match(SECOND)]})


def test_only_a_watch_gets_the_cursors_of_the_decrypted_entries():
    decrypted, expected = (
        {"hits": [], "cursor": 5, "alerts_cursor": 8},
        {"hits": [], "sealed": False, "sealed_unread": 0},
    )
    assert merged({"op": "find"}, {"hits": []}, decrypted) == expected
    watched = merged({"op": "find", "sealed_after": 2}, {"hits": []}, decrypted)
    assert watched == expected | {"sealed_cursor": 5, "sealed_alerts_cursor": 8}


@pytest.mark.parametrize("is_cut", [(False, False), (False, True), (True, False)])
def test_news_are_cut_if_either_answer_is(is_cut):
    plain, decrypted = ({"rows": [], "more": more} for more in is_cut)
    assert merged({"op": "news"}, plain, decrypted) == {"rows": [], "more": any(is_cut), "sealed_unread": 0}


def test_unlisted_news_are_counted_by_kind():
    def group(type_name, count, *, new=True):
        return {"type": type_name, "new": new, "count": count}

    plain = {"rows": [], "more": True, "groups": [group("case", 9, new=False), group("case", 1), group("rfi", 2)]}
    decrypted = {"rows": [], "more": True, "groups": [group("intel", 3), group("case", 4)]}
    expected = [group("case", 5), group("intel", 3), group("rfi", 2), group("case", 9, new=False)]
    assert merged({"op": "news"}, plain, decrypted)["groups"] == expected


def test_news_are_not_marked_as_read_while_sealed_entries_wait_to_be_indexed():
    plain = {"rows": [], "more": False, "start": 3, "cursor": 9}
    assert [merged({"op": "news"}, plain, None, missing=missing)["cursor"] for missing in (0, 1)] == [9, 3]


# -- operations -----------------------------------------------------------------------------------


def operation(unit, day=None):
    row = {"id": unit, "short": unit, "lead_unit": unit, "author": {"unit": unit}, "meets": []}
    if day is not None:
        row["area"] = {"point": {"latitude": "38.4", "longitude": "67.9"}, "radius_m": 2000}
        row["window"] = {"from": f"2026-03-{day}T01:00:00Z", "to": f"2026-03-{day}T06:00:00Z"}
    return row


@pytest.mark.parametrize(
    ("plain_rows", "sealed_rows", "unlisted_count", "expected"),
    [
        ([operation("scc-1", 14)], [operation("mia-1", 14)], 1, "conflict"),
        ([operation("scc-1", 14)], [operation("mia-1", 15)], 0, "none"),
        ([operation("scc-1", 14)], [operation("mia-1", 15)], 1, "unknown"),
        ([operation("scc-1")], [operation("mia-1", 14)], 0, "none"),
        ([operation("scc-1", 14)], [operation("mia-1")], 0, "none"),
        ([operation("scc-1", 14)], [], 1, "none"),
        ([], [operation("mia-1", 14)], 1, "none"),
    ],
)
def test_operations_are_called_free_of_conflict_only_if_all_were_compared(
    plain_rows, sealed_rows, unlisted_count, expected
):
    plain = {"rows": plain_rows, "total": len(plain_rows) + unlisted_count, "answer": "none"}
    decrypted = {"rows": sealed_rows, "total": len(sealed_rows), "answer": "none"}
    assert merged({"op": "operations"}, plain, decrypted)["answer"] == expected


@pytest.mark.parametrize("is_better_sealed", [False, True])
@pytest.mark.parametrize(
    ("quality", "expected"),
    [({}, [FIRST]), ({"fits": ["a", "b"]}, [FIRST]), ({"fits": ["a"], "weak": True, "fit": 1}, [FIRST, SECOND])],
)
def test_match_of_one_word_is_left_out_if_the_other_index_has_a_better_one(is_better_sealed, quality, expected):
    better = {"hits": [match(FIRST, **quality)]}
    weak = {"hits": [match(SECOND, fits=["a"], weak=True, fallback=True)], "more_partial": True}
    answer = merged({"op": "find"}, *((weak, better) if is_better_sealed else (better, weak)))
    assert [hit["id"] for hit in answer["hits"]] == expected
    assert ("more_partial" in answer) == (SECOND in expected)


@pytest.mark.parametrize("key", ["uncounted", "differing", "conflicts"])
def test_note_that_quotes_a_sealed_seizure_is_labelled(key):
    plain, decrypted = ({"rows": [], key: [{"counted": name}]} for name in ("plain", "decrypted"))
    notes = merged({"op": "stats", "words": "heroin"}, plain, decrypted)[key]
    assert notes == [{"counted": "plain"}, {"counted": "decrypted", "sealed": True}]
