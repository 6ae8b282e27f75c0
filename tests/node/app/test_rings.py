"""When a phone rings, as its cards and unread sealed entries come and go."""

import json

from node.app.station.devices import ring_path
from node.app.station.rings import RingState, WaitingWork, read_ring_state


def test_new_alert_rings_although_another_was_acknowledged_since_the_last_look() -> None:
    """The count of alerts is the same, and a phone in a pocket would otherwise miss the new one."""
    state = RingState("topic", -1).with_work(WaitingWork(["acknowledged"], 0, -1), 100).with_sent(["alerts"])
    message = state.with_work(WaitingWork(["new"], 0, -1), 200).messages["alerts"]
    assert (message.number, message.is_sent) == (200, False)


def test_flood_of_sealed_entries_is_held_back_and_delays_no_other_writer() -> None:
    state, numbers = RingState("topic", -1), set()
    for now_s in range(1000, 1020):
        state = state.with_work(WaitingWork([], 0, now_s, ["camera"]), now_s)
        numbers.add(state.messages["sealed"].number)
    assert numbers == {1000, 1001, 1002}
    assert state.with_work(WaitingWork([], 0, 1020, ["officer"]), 1020).messages["sealed"].number == 1020
    quiet = WaitingWork([], 0, 1019)
    assert state.with_work(quiet, 1599).messages["sealed"].number == 1002
    assert state.with_work(quiet, 1600).with_work(quiet, 2600).messages["sealed"].number == 1600


def test_file_of_an_earlier_release_opens(tmp_path) -> None:
    stored = {"topic": "t", "sealed_arrival": 7, "cards": ["a"], "unlisted": 0, "is_revoked": False, "last_number": 5}
    ring_path(tmp_path / "a.device").write_text(json.dumps(stored | {"messages": {"alerts": [5, True]}}))
    state = read_ring_state(tmp_path / "a.device")
    assert state.with_work(WaitingWork(["a"], 0, 7), 100) == state
