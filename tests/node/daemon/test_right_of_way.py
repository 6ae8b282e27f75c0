"""A request that has run for a while pauses for a younger one, and for a bounded time."""

from node.daemon.control import right_of_way
from node.daemon.control.right_of_way import RightOfWay


def count_pauses(monkeypatch, own_age_ms, other_age_ms):
    clock, pauses, way = [10**12], [], RightOfWay()

    def sleep(seconds):
        pauses.append(seconds)
        clock[0] += int(seconds * 10**9)

    def answer():
        clock[0] += own_age_ms * 10**6
        way._started_ns[0] = clock[0] - other_age_ms * 10**6
        way.give_way()

    monkeypatch.setattr(right_of_way, "mono_ns", lambda: clock[0])
    monkeypatch.setattr(right_of_way.time, "sleep", sleep)
    way.run(answer)
    return len(pauses)


def test_only_an_old_request_waits_and_only_for_a_young_one(monkeypatch):
    ages = [(1000, 0), (1000, 140), (1000, 500), (10, 0)]
    assert [count_pauses(monkeypatch, *pair) for pair in ages] == [25, 5, 0, 0]
