"""Throttled links that keep breaking: every connection makes progress, and the node knows what it lacks."""

import pytest

from sim.machines.stage import MINUTE
from sim.scenario import draw, run_case
from tests.support.breaking_links import BreakingLink

RATES = (300, 2400, 8000, 20_000, 10_000_000)  # bytes a second; the last one is cut without being slow


@pytest.mark.medium
@pytest.mark.parametrize("bytes_per_s", RATES)
def test_every_connection_brings_records_and_the_first_one_the_alert(bytes_per_s: int) -> None:
    link = BreakingLink(600, bytes_per_s=bytes_per_s, break_after_bytes=18_000)
    has_alert = link.write_alert()
    link.connect()
    while missing := link.missing:
        breaks = link.breaks
        link.wait(lambda breaks=breaks: link.breaks > breaks or not link.missing)
        link.world.run(link.world.now_ns + MINUTE // 120)
        assert has_alert()
        assert link.missing <= max(0, missing - 50)  # a record has about 135 bytes that do not compress


@pytest.mark.medium
@pytest.mark.sim
def test_connections_make_progress_though_the_heads_of_all_logs_do_not_fit_into_one() -> None:
    link = BreakingLink(1, bytes_per_s=8000, break_after_bytes=18_000)
    link.add_officers(400)
    link.connect()
    link.wait(lambda: link.missing <= 400)  # the certificates come first
    link.wait(lambda breaks=link.breaks: link.breaks > breaks)
    has_alert, breaks = link.write_alert(), link.breaks
    link.wait(has_alert)
    assert link.breaks == breaks
    link.wait(lambda: not link.missing)
    assert link.breaks < 40


@pytest.mark.medium
@pytest.mark.parametrize("bytes_per_s", [1200, 8000])
def test_an_alert_overtakes_a_long_sync_behind_a_token_bucket(bytes_per_s: int) -> None:
    link = BreakingLink(3000, bytes_per_s=bytes_per_s, break_after_bytes=0)
    link.connect()
    link.wait(lambda: link.missing < 2000)
    assert link.wait(link.write_alert()) < 8
    assert link.missing > 1000


@pytest.mark.medium
def test_a_token_bucket_is_used_nearly_in_full() -> None:
    link = BreakingLink(3000, bytes_per_s=8000, break_after_bytes=0)
    link.connect()
    link.wait(lambda: bool(link.there.engine.peers))
    sent_bytes = link.world.sent_bytes
    seconds = link.wait(lambda: not link.missing)
    assert (link.world.sent_bytes - sent_bytes) / seconds > 0.9 * 8000


@pytest.mark.parametrize(("records", "break_after_bytes"), [(600, 18_000), (60, 1500), (600, 220)])
def test_missing_entries_are_known_at_every_moment(records: int, break_after_bytes: int) -> None:
    """In the second case no frame ever arrives, and in the third nothing but the hello."""
    link = BreakingLink(records, bytes_per_s=2400, break_after_bytes=break_after_bytes)
    world, backlog = link.world, link.there.engine.backlog
    link.connect()
    link.wait(lambda: backlog.rest(world.now_ns) is not None)
    assert link.breaks <= 1
    end_ns = world.now_ns + 5 * MINUTE

    def is_over() -> bool:
        rest = backlog.rest(world.now_ns)
        assert (0 if rest is None else rest.entries) == link.missing
        return world.now_ns > end_ns

    link.wait(is_over)
    assert link.breaks > 3


@pytest.mark.medium
@pytest.mark.sim
def test_a_link_recovers_if_a_lost_frame_is_acknowledged_together_with_a_later_one() -> None:
    """In this run, the frames that built on a lost one were passed over for ever."""
    assert run_case(draw(107, 12, 20)).violations == []
