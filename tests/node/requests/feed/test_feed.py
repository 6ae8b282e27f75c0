"""The change feed and the wanted list, on a ledger in memory. tests/histories tries them on real homes."""

import re

import pytest

from keys.errors import IndexBehindError, UsageError
from ledger.search.reviews import DAY_MS, MONTH_MS
from ledger.search.sqlite.projection import MemoryIndex
from node.api.feed_cursor import parse_cursor
from protocol.body import encode_record
from tests.support.changing_ledger import drug
from tests.support.feed_node import AMBER, FeedNode


@pytest.fixture
def node():
    return FeedNode()


def test_only_what_has_changed_comes_again(node):
    first, second = (node.add(node.mia, "case", title=title) for title in ("lorry", "train"))
    [page] = node.follow()
    assert (page["reset"], [row["fields"]["title"] for row in page["rows"]]) == (True, ["lorry", "train"])
    assert node.news() == {}
    node.step(node.scc, second, "comment", text="no part of its state")
    node.certify(node.key("mia"), "officer", "mia", "a newcomer")
    node.step(node.mia, first, "amend", set={"title": "red lorry"})
    assert node.news() == {first: "stands"}
    assert node.mirror[first.hex()]["fields"] == {"title": "red lorry"}


def test_a_change_between_two_pages_of_the_first_reading_is_not_lost(node):
    records = [node.add(node.mia, "case", title=str(number)) for number in range(5)]
    page = node.request("changes", limit=2)
    node.cursor, node.mirror = page["cursor"], {row["id"]: row for row in page["rows"]}
    node.step(node.mia, records[0], "retract", reason="twice")
    records.append(node.add(node.mia, "case", title="late"))
    node.follow(limit=2)
    assert [node.mirror[record.hex()]["status"] for record in records] == ["retracted", *["stands"] * 5]


def test_an_alert_comes_again_when_another_ends_it_or_stops_doing_so(node):
    alert = node.alert("01A777BC")
    node.follow()
    cancellation = node.cancel(alert)
    assert node.news() == {alert: "ended", cancellation: "stands"}
    node.step(node.mia, cancellation, "link", to=alert.hex(), relation="cancels", remove=True)
    assert node.news()[alert] == "stands"


def test_a_report_comes_again_when_the_one_that_counted_for_it_is_retracted(node):
    reports = {node.add(officer, "seizure", items=[drug("heroin", 5)]): officer for officer in (node.mia, node.scc)}
    counted, second = sorted(reports)
    for officer in reports.values():
        node.say_same(officer, second, counted)
    node.follow()
    assert node.mirror[second.hex()]["counted_as"] == counted.hex()
    node.step(reports[counted], counted, "retract", reason="twice")
    node.news()
    assert "counted_as" not in node.mirror[second.hex()]


def test_time_alone_ends_alerts_and_closes_records_and_a_corrected_clock_undoes_that(node):
    alerts = [node.alert("01A777BC", days=1) for _ in range(5)]
    lasting, case = node.alert("01A777BC", days=30), node.add(node.mia, "case", title="lorry")
    node.follow()
    node.now_ms += 2 * DAY_MS
    assert node.news(limit=2) == dict.fromkeys(alerts, "ended")
    node.now_ms += 12 * MONTH_MS + 90 * DAY_MS
    assert node.news() == dict.fromkeys([*alerts, lasting], "gone")
    assert node.mirror[lasting.hex()] == {"id": lasting.hex(), "status": "gone", "cause": "unreviewed"}
    node.now_ms -= 12 * MONTH_MS + 90 * DAY_MS
    assert node.news() == dict.fromkeys(alerts, "ended") | {lasting: "stands"}
    assert node.mirror[case.hex()]["status"] == "stands"


@pytest.mark.parametrize("event", ["one order to erase", "erasure", "revocation", "review term"])
def test_a_change_of_the_past_resets_the_feed(node, event):
    kept, record = node.add(node.scc, "case", title="train"), node.add(node.mia, "case", title="lorry")
    node.now_ms += 200 * DAY_MS
    node.follow()
    {
        "one order to erase": lambda: node.order_erasure(node.key("mia"), record),
        "erasure": lambda: node.erase(record),
        "revocation": lambda: node.revoke(node.key("mia"), node.mia.public, None),
        "review term": lambda: node.add(node.mia, "retention", record_type="case", review_months=1),
    }[event]()
    assert node.follow()[0]["reset"]
    assert "lorry" not in str(node.mirror)
    assert node.mirror[kept.hex()]["status"] == "stands"


def test_a_displaced_branch_resets_the_feed(node, monkeypatch):
    node.add(node.mia, "case", title="lorry")
    node.follow()
    monkeypatch.setattr(node.ledger, "displaced", lambda: 1)
    assert [page["reset"] for page in (*node.follow(), *node.follow())] == [True, False]


def test_a_revocation_that_voids_nothing_and_a_new_index_cause_no_reset(node):
    record = node.add(node.mia, "case", title="lorry")
    node.follow()
    node.revoke(node.key("mia"), node.mia.public, record)
    node.index.start_again()
    assert node.news() == {}


def test_an_index_that_is_behind_the_reader_gives_no_older_state(node):
    record = node.add(node.mia, "case", title="lorry")
    node.step(node.mia, record, "retract", reason="twice")
    node.follow()
    node.index.start_again()
    node._index.catch_up(node.ledger, most=node.ledger.arrival() - 1)
    node.is_index_stuck = True
    with pytest.raises(IndexBehindError):
        node.follow()


def test_a_cursor_of_another_ledger_selection_or_release_resets_the_feed(node, monkeypatch):
    other = FeedNode()
    node.add(node.mia, "case", title="lorry")
    other.add(other.mia, "case", title="train")
    cursor = node.follow()[0]["cursor"]
    assert not node.request("changes", since=cursor)["reset"]
    assert other.request("changes", since=cursor)["reset"]
    assert FeedNode().request("changes", since=cursor)["reset"], "a store that was restored from an older copy"
    assert node.request("changes", since=cursor, types=["alert"])["reset"]
    assert node.request("changes", since=cursor, why="case 7")["reset"]
    monkeypatch.setattr("ledger.search.changes.RELEASE", "9.9.9")
    assert node.request("changes", since=cursor)["reset"]


def test_a_damaged_cursor_is_refused_or_resets_the_feed(node):
    node.alert("01A777BC", days=1)
    cursor = node.follow()[0]["cursor"]
    for text in ("17", "c2-1", cursor + "-", cursor.replace(".", "", 1), "c1-" + "f" * 10**6, "c1-9.1.0.0.0.0.0"):
        with pytest.raises(UsageError, match="is not a cursor"):
            node.request("changes", since=text)
    assert parse_cursor(f" {cursor}\r\n") == parse_cursor(cursor)
    assert node.request("changes", since=cursor[:-1])["reset"]
    for number in re.finditer("[0-9a-f]+", cursor[3:]):  # the largest numbers must not overflow in SQLite
        huge = cursor[: 3 + number.start()] + "f" * 15 + cursor[3 + number.end() :]
        assert number.start() == 0 or "rows" in node.request("changes", since=huge)
    with pytest.raises(UsageError, match="no type"):
        node.request("changes", types=["alerts"])


def test_without_a_purpose_the_feed_does_not_depend_on_what_marked_records_say(node):
    alert = node.alert("01A777BC", days=1, handling=AMBER)
    plain = node.add(node.mia, "seizure", items=[drug("heroin", 5)])
    marked = node.add(node.mia, "seizure", items=[drug("heroin", 5)], handling=AMBER)
    node.follow()
    assert (node.mirror[alert.hex()]["status"], node.mirror[alert.hex()]["fields"]) == ("masked", {})
    node.now_ms += 2 * DAY_MS
    node.say_same(node.mia, marked, plain)
    node.step(node.mia, marked, "retract", reason="twice")
    assert node.news() == {marked: "masked"}
    assert not node.journal.readings


def test_with_a_purpose_only_pages_with_marked_records_are_logged(node):
    alert = node.alert("01A777BC", handling=AMBER)
    node.follow(why="the pager")
    node.add(node.mia, "case", title="lorry")
    node.news(why="the pager")
    assert node.mirror[alert.hex()]["fields"]["targets"] == ["01A777BC"]
    assert node.journal.readings == [(alert,)]


@pytest.mark.medium
def test_a_change_costs_the_same_in_a_ledger_of_twenty_times_the_size():
    def count_sqlite_steps(size):
        node, steps = FeedNode(), []
        records = node.write(node.mia, [("record", encode_record("alert", {"kind": "alert"}), ())] * size)
        node.follow()
        node.step(node.mia, records[5], "amend", set={"instruction": "Stop"})
        assert isinstance(node.index, MemoryIndex)
        with node.index.connection() as db:
            db.set_progress_handler(lambda: steps.append(1), 10)
        assert len(node.news()) == 1
        return len(steps)

    assert count_sqlite_steps(1000) <= count_sqlite_steps(50) + 2


# -- wanted -------------------------------------------------------------------------------------------


def test_the_list_has_the_targets_of_the_alerts_in_force_only(node):
    node.alert("01A111AA")
    node.cancel(node.alert("01A222AA"), targets=["01A222AA"])
    node.step(node.mia, node.alert("01A333AA"), "retract", reason="a mistake")
    node.alert("01A444AA", status="exercise")
    node.alert("01A555AA", days=-1)
    node.step(node.mia, node.alert("01A666AA"), "amend", set={"targets": ["01A777AA"]})
    node.alert("01A999AA", kind="update", links=[{"relation": "updates", "to": node.alert("01A888AA").hex()}])
    assert node.plates() == ["01A111AA", "01A777AA", "01A999AA"]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("01 а 777 вс", [("plate", "01A777BC")]),
        ("tel: 8 (90) 123-45-67", [("phone", "+998901234567")]),
        ("Олим Каримов 1985", [("name", "karimov olim")]),
        ("white Cobalt 01A777BC", [("plate", "01A777BC")]),
        ("IMEI 352099001761481", [("other", "352099001761481")]),
    ],
)
def test_a_target_is_listed_as_search_compares_it(node, text, expected):
    node.alert(text)
    targets = node.request("wanted")["targets"]
    assert [(target["kind"], target["value"]) for target in targets][: len(expected)] == expected
    assert {target["written"] for target in targets} == {text}


def test_a_marked_alert_costs_one_reading_for_each_list_and_none_for_asking_again(node):
    marked = node.alert("01C600AA", days=1, handling=AMBER)
    without_purpose = node.request("wanted")
    assert (without_purpose["targets"], without_purpose["marked_left_out"]) == ([], 1)
    answer = node.request("wanted", why="camera 3")
    assert [target["value"] for target in answer["targets"]] == ["01C600AA"]
    for _ in range(5):
        node.add(node.mia, "case", title="lorry")
        node.step(node.scc, marked, "ack")
        answer = node.request("wanted", since=answer["cursor"], why="camera 3")
        assert answer["unchanged"]
    assert node.journal.readings == [(marked,)]
    node.now_ms += 2 * DAY_MS
    assert node.plates(since=answer["cursor"], why="camera 3") == []
    assert node.request("wanted")["marked_left_out"] == 1, "that it has expired is its content too"
