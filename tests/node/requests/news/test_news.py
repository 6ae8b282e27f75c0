"""What came since somebody looked: by arrival, without what they wrote themselves or what nodes write of themselves."""

import pytest

from protocol.body import encode_step
from tests.support.news_world import MINE, NODE, OTHER, World, comment, record


@pytest.fixture
def world(tmp_path):
    return World(tmp_path)


def test_news_is_what_others_wrote_since_and_each_record_comes_once(world):
    (mine,) = world.write(MINE, record("seizure", place="Denov"))
    assert world.news()["rows"] == []
    (theirs,) = world.write(OTHER, record("rfi", question="Whose truck?", to=["imt-4"]))
    world.write(OTHER, comment(mine, "Two more packages"), comment(theirs, "urgent"))
    rows = {row["id"]: row for row in world.news()["rows"]}
    assert set(rows) == {mine.hex(), theirs.hex()}
    assert (rows[mine.hex()]["mine"], rows[mine.hex()]["new"], rows[mine.hex()]["ours"]) == (True, False, True)
    assert [step["fields"]["text"] for step in rows[mine.hex()]["steps"]] == ["Two more packages"]
    assert (rows[theirs.hex()]["for_us"], rows[theirs.hex()]["new"]) == (True, True)


def test_news_goes_on_after_the_cursor_and_takes_what_is_dated_long_before(world):
    world.write(OTHER, record("intel", narrative="first"))
    seen = world.news()["cursor"]
    assert world.news(after=seen)["rows"] == []
    (late,) = world.write(OTHER, record("intel", narrative="written days ago", activity_at="1970-01-01T00:00:00Z"))
    assert [row["id"] for row in world.news(after=seen)["rows"]] == [late.hex()]
    assert world.news(after=10**6)["rows"], "a cursor of a home that was made anew starts again"


def test_what_a_node_writes_is_no_news(world):
    (mine,) = world.write(MINE, record("alert", instruction="stop", to=["hq"]))
    world.write(NODE, ("step", encode_step(mine, "receipt", {})))
    assert world.news()["rows"] == []


def test_news_since_a_time_is_what_came_after_the_nodes_last_word_before_it(world):
    (mine,) = world.write(MINE, record("alert", instruction="stop", to=["hq"]))
    world.write(OTHER, record("intel", narrative="old"), hour=1)
    world.write(NODE, ("step", encode_step(mine, "receipt", {})), hour=10)
    (new,) = world.write(OTHER, record("intel", narrative="new"), hour=1)
    assert [row["id"] for row in world.news(since="80h")["rows"]] == [new.hex()]
    assert len(world.news(since="99h")["rows"]) == 2


def test_content_of_marked_records_is_no_news_without_a_purpose(world):
    world.write(OTHER, record("case", title="Termiz", handling={"tlp": "AMBER"}))
    (row,) = world.news()["rows"]
    assert (row["masked"], row["summary"], row["new"]) == (True, "", True)
