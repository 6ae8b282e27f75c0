"""A question that was dated by a wrong clock gets no all-clear."""

from typing import cast

import pytest

from node.api.calls.hits import HitsAnswer, HitTargetRow
from node.app.hits.summaries import agency_answers, is_answered, target_text
from node.requests.sealed.hit_records import SourceRecords
from node.requests.sealed.hit_rows import hits_view
from protocol.hit import KEEP
from tests.support.hit_world import DAY_MS, Desks, key


def ask_by_wrong_clock(desks: Desks, error_ms: int) -> None:
    desks.ask("scc-a", "75A130BB", mode=KEEP)
    desks.settle()
    desks.now_ms += error_ms
    desks.ask("mia-a", "75A130BB")
    desks.now_ms -= error_ms
    desks.settle()


def shown(desks: Desks, now_ms: int, *, at_desk: bool = False) -> HitTargetRow:
    readable = [paper for paper in desks.papers if at_desk or paper.readers == desks.readers("mia-a")]
    records = SourceRecords(lambda: pytest.fail("no target has a record"))
    clerk = desks.clerk("mia", readable)
    answer = hits_view(
        clerk, key("mia-a"), {}, now_ms, records, lambda author, _id: clerk.papers.who.authority.of(author)
    )
    (row,) = cast("HitsAnswer", answer)["rows"]
    return row


def answer_of_scc(row: HitTargetRow, now_ms: int) -> str:
    (text,) = (answer.text for answer in agency_answers([row], now_ms, briefly=True) if answer.agency == "scc")
    return text


@pytest.mark.parametrize("at_desk", [False, True])
@pytest.mark.parametrize(("days", "word"), [(-90, "behind"), (-2, "behind"), (200, "ahead")])
def test_a_wrong_clock_leaves_the_answer_incomplete(days: int, word: str, at_desk: bool) -> None:
    desks = Desks()
    ask_by_wrong_clock(desks, days * DAY_MS)
    now_ms = desks.now_ms + days * DAY_MS
    row = shown(desks, now_ms, at_desk=at_desk)
    assert not is_answered(row)
    assert answer_of_scc(row, now_ms).startswith("not all compared")
    assert word in answer_of_scc(row, now_ms)
    assert target_text(row, now_ms).all_clear == ""


def test_setting_the_clock_afterwards_gives_no_all_clear() -> None:
    desks = Desks()
    ask_by_wrong_clock(desks, -90 * DAY_MS)
    row = shown(desks, desks.now_ms)
    assert "ask again" in answer_of_scc(row, desks.now_ms)
    assert target_text(row, desks.now_ms).all_clear == ""


@pytest.mark.parametrize("hours", [-5, 0, 5])
def test_a_wrong_time_zone_changes_nothing(hours: int) -> None:
    desks = Desks()
    ask_by_wrong_clock(desks, hours * DAY_MS // 24)
    row = shown(desks, desks.now_ms + hours * DAY_MS // 24)
    assert is_answered(row)
    assert answer_of_scc(row, desks.now_ms).startswith("call its desk")
