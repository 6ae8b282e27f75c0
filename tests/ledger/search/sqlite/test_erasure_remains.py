"""An erasure leaves no stale row in the index, and builds it again where replacing a part of it is not safe."""

from contextlib import closing

import pytest

from ledger.search.sqlite import erasure
from ledger.search.sqlite.projection import Projection
from protocol.erasure import Erasure, encode_erasure
from tests.support.changing_ledger import ChangingLedger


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


def test_index_in_memory_keeps_no_working_table_with_the_words_of_what_it_forgot(world):
    records = [world.add(world.mia, "vehicle", plate=f"01A77{number}BC") for number in range(3)]
    index, rows = world.index, world.ledger.kept(0, 100)[0]
    for record in records[1:]:
        index.forget(world.ledger, [row for row in rows if row.id == record])
        assert select(index, "SELECT name FROM sqlite_temp_schema") == []
    assert select(index, "SELECT record FROM docs") == [(records[0],)]
