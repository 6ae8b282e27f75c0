"""An erasure leaves no stale row in the index, and builds it again where replacing a part of it is not safe."""

from contextlib import closing

import pytest

from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Arrived
from ledger.search.sqlite import erasure
from ledger.search.sqlite.current_words import HIDDEN_ENTRIES
from ledger.search.sqlite.projection import MemoryIndex, Projection
from ledger.search.sqlite.wipe import IndexWipe
from protocol.erasure import Erasure, encode_erasure
from tests.support.changing_ledger import ChangingLedger, drug
from tests.support.indexed_ledger import dump


@pytest.fixture
def world():
    return ChangingLedger()


@pytest.fixture
def index(tmp_path):
    with closing(Projection(tmp_path / "search.db")) as index:
        yield index


def follow(index, world):
    while index.catch_up(world.ledger):
        continue


def select(index, sql):
    with index.connection() as db:
        return db.execute(sql).fetchall()


def dump_without_counters(index):
    return {table: rows for table, rows in dump(index).items() if table != "state"}


def give_order(world, entry_ids, ground="court"):
    """Close these texts, or reopen them if there is no ground."""
    order = Erasure(tuple(sorted(entry_ids)), ground, "order 7")
    world.write(world.key("mia"), [("erasure", encode_erasure(order), ())])


def test_no_row_remains_of_the_type_of_a_closed_record_or_of_a_step_having_been_closed(world, index):
    vehicle, informer = world.add(world.mia, "vehicle", plate="01A777BC"), world.add(world.mia, "informer")
    comment = world.step(world.mia, vehicle, "comment", text="seen")
    follow(index, world)
    give_order(world, [informer, comment])
    follow(index, world)
    assert select(index, "SELECT type FROM type_counts") == [("vehicle",)]
    assert select(index, "SELECT type FROM arrival_counts WHERE type != ''") == [("vehicle",)]
    assert select(index, "SELECT id FROM bare") == [(comment,)]
    give_order(world, [comment], ground=None)
    follow(index, world)
    assert select(index, "SELECT id FROM bare") == []


def test_no_text_stays_if_more_are_closed_than_can_be_replaced_at_once(world, index, monkeypatch):
    monkeypatch.setattr(erasure, "_AFFECTED_MAX", 2)
    records = [world.add(world.mia, "vehicle", plate=f"01A77{number}BC") for number in range(5)]
    follow(index, world)
    give_order(world, records[1:])
    follow(index, world)
    assert select(index, "SELECT record FROM docs") == [(records[0],)]


def test_index_starts_again_if_a_closed_alert_was_indexed_before_its_turn(world, index):
    world.add(world.mia, "vehicle", plate="01A777BC")
    follow(index, world)
    alert = world.add(world.mia, "alert", kind="alert", to=["unit-scc"], instruction="stop the car")
    index.index_alerts(world.ledger, is_stuck=True)
    assert select(index, "SELECT type FROM docs ORDER BY arrival") == [("vehicle",), ("alert",)]
    give_order(world, [alert])
    index.follow_erasures(world.ledger)
    assert index.cursor() == 0
    follow(index, world)
    assert select(index, "SELECT type FROM docs") == [("vehicle",)]


def test_second_report_of_a_seizure_counts_once_the_first_is_closed(world, index):
    first = world.add(world.mia, "seizure", items=[drug("heroin", 5)])
    link = {"relation": "same_event", "to": first.hex()}
    world.add(world.mia, "seizure", items=[drug("heroin", 7)], links=[link])
    follow(index, world)
    give_order(world, [first])
    follow(index, world)
    assert dump_without_counters(index) == dump_without_counters(world.index)


def test_text_that_is_reopened_during_its_wipe_is_not_hidden_any_more(world, index, monkeypatch):
    monkeypatch.setattr(IndexWipe, "start", lambda _wipe, _wake: None)
    index.wipe_in_background(bool)
    record = world.add(world.mia, "intel", narrative="caravan")
    follow(index, world)
    for ground, hidden_count in (("court", 1), (None, 0)):
        give_order(world, [record], ground)
        follow(index, world)
        assert len(select(index, HIDDEN_ENTRIES)) == hidden_count


@pytest.mark.parametrize("has_run", [False, True])
def test_wipe_keeps_no_working_file_and_no_file_at_all_once_it_is_discarded(world, index, monkeypatch, has_run):
    wipes = []
    monkeypatch.setattr(IndexWipe, "start", lambda wipe, _wake: wipes.append(wipe))
    index.wipe_in_background(bool)
    record = world.add(world.mia, "intel", narrative="caravan")
    follow(index, world)
    give_order(world, [record])
    follow(index, world)
    (wipe,) = wipes
    if has_run:
        wipe.run()
    assert (wipe.path.exists(), wipe.work_path.exists()) == (True, not has_run)
    wipe.discard()
    assert [*wipe.path.parent.glob(f"{wipe.path.name}*")] == []


def test_index_in_memory_keeps_nothing_of_what_it_forgot_and_stays_complete(world):
    kept, gone = (world.add(world.mia, "intel", narrative=word) for word in ("caravan", "qzxjkvw"))
    amendment = world.step(world.mia, kept, "amend", set={"narrative": "wvkjxzq"})
    comment = world.step(world.mia, gone, "comment", text="seen")
    world.step(world.mia, gone, "tag", add=["north"], refs=[comment])
    stored = world.ledger
    rows = [row for row in stored.kept(0, 100)[0] if row.key == world.mia.public]
    entries = [Arrived(row.arrival, stored.entry(row.id), disputed=False) for row in rows]
    ledger, index = InMemory(stored.charter_file, stored.charter, stored.authority, entries), MemoryIndex()
    index.catch_up(ledger)
    for entry_id in (amendment, gone):
        index.forget(ledger, ledger.forget({entry_id}))
        assert select(index, "SELECT name FROM sqlite_temp_schema") == []
    rebuilt = MemoryIndex()
    rebuilt.catch_up(ledger)
    assert dump_without_counters(index) == dump_without_counters(rebuilt)
    with index.connection() as db:
        memory = db.serialize()
    assert [word for word in (b"aravan", b"zxjkvw", b"vkjxzq") if word in memory] == [b"aravan"]
