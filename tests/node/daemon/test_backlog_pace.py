"""Readings are signed no faster than a peer acknowledges them."""

import trio

from node.daemon.signing.backlog_pace import WINDOW_BYTES_MIN, BacklogPace


async def sign_windows(pace: BacklogPace, count: int, acknowledged_after_s: float) -> list[int]:
    sizes = []
    for _ in range(count):
        due_s = trio.current_time() + acknowledged_after_s
        sizes.append(await pace.wait_for_room(lambda due_s=due_s: trio.current_time() >= due_s))
        pace.note_signed(sizes[-1])
    return [size // WINDOW_BYTES_MIN for size in sizes]


async def test_window_grows_on_a_quick_link_and_shrinks_on_a_slow_one(autojump_clock):
    pace = BacklogPace()
    assert await sign_windows(pace, 5, 0.1) == [1, 2, 4, 8, 8]
    assert await sign_windows(pace, 4, 10) == [4, 2, 1, 1]


async def test_without_a_peer_one_window_is_signed_until_a_stick_comes(autojump_clock):
    pace = BacklogPace()
    await sign_windows(pace, 1, float("inf"))
    with trio.move_on_after(3600) as waiting:
        await sign_windows(pace, 1, float("inf"))
    assert waiting.cancelled_caught
    pace.is_unlimited = True
    assert len(await sign_windows(pace, 3, float("inf"))) == 3
