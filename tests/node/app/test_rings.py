"""When a phone rings, as its cards and unread sealed entries come and go."""

import json
from types import SimpleNamespace

import pytest

from node.app.station import rings
from node.app.station.devices import ring_path
from node.app.station.rings import RingState, WaitingWork, look_for_sealed, read_ring_state
from node.client.sealed_access import Arrived
from tests.support.sealed_writers import Writers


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


def test_ring_for_alerts_that_have_no_card_waits_for_a_phone_that_is_out_of_range() -> None:
    work = WaitingWork([], 2, -1)
    assert RingState("topic", -1).with_work(work, 100).with_work(work, 200).messages["alerts"].number == 100


def test_test_ring_that_has_not_arrived_in_ten_minutes_startles_nobody_later() -> None:
    state, quiet = RingState("topic", -1).with_message("test", 1000), WaitingWork([], 0, -1)
    assert [[*state.with_work(quiet, now_s).messages] for now_s in (1599, 1600)] == [["test"], []]


def test_ring_for_another_writer_does_not_let_a_flood_ring_again() -> None:
    state = RingState("topic", -1)
    for now_s, source in enumerate(["camera", "camera", "camera", "officer", "camera"], 1000):
        state = state.with_work(WaitingWork([], 0, now_s, [source]), now_s)
    assert state.messages["sealed"].number == 1003


class TestUnreadSealedEntries:
    """The phone is that of mia's officer."""

    @pytest.fixture
    def world(self):
        return Writers()

    @pytest.fixture
    def look(self, world, monkeypatch):
        """Look at a node where these entries are the unread ones, and have arrived in this order."""

        def look(ids, after=-1):
            rows = [Arrived(arrival, world.ledger.entry(id_), disputed=False) for arrival, id_ in enumerate(ids)]

            def fetch(_home, _node, arrivals):
                return SimpleNamespace(entries=[rows[arrival] for arrival in arrivals], held=world.held())

            monkeypatch.setattr(rings, "fetch", fetch)
            node = SimpleNamespace(ask=lambda _op, **_fields: {"arrivals": [row.arrival for row in rows]})
            return look_for_sealed(None, node, world.officers["mia"].public, after)

        return look

    def test_only_what_came_after_the_last_look_rings(self, world, look) -> None:
        ids = [world.add_alert("scc", "officer") for _number in range(2)]
        assert look(ids, after=None) == look(ids, after=1) == (1, [])
        last_arrival, sources = look(ids, after=0)
        assert (last_arrival, len(sources)) == (1, 1)

    def test_officers_own_entry_and_a_nodes_receipt_do_not_ring(self, world, look) -> None:
        alert = world.add_alert("mia", "node")
        assert look([alert, world.add_step(world.nodes["scc"], alert, "receipt", "node")]) == (1, [])

    def test_flood_to_some_readers_does_not_use_up_the_rings_of_the_same_writer_to_others(self, world, look) -> None:
        _last_arrival, sources = look([world.add_alert("scc", layer) for layer in ("officer", "officer", "node")])
        assert len(sources) == 2


def test_file_of_an_earlier_release_opens(tmp_path) -> None:
    stored = {"topic": "t", "sealed_arrival": 7, "cards": ["a"], "unlisted": 0, "is_revoked": False, "last_number": 5}
    ring_path(tmp_path / "a.device").write_text(json.dumps(stored | {"messages": {"alerts": [5, True]}}))
    state = read_ring_state(tmp_path / "a.device")
    assert state.with_work(WaitingWork(["a"], 0, 7), 100) == state
