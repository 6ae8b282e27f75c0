"""A request whose cost grows with the data runs beside the event loop, and holds up no other kind of request."""

from threading import Event, get_ident
from types import SimpleNamespace
from typing import Any
from unittest.mock import MagicMock

import trio
import trio.testing

from node.daemon.control.handlers import LiveRequests
from tests.support.request_table import REQUESTS


def requests_with(look_up: object, monkeypatch: Any) -> LiveRequests:
    monkeypatch.setattr("node.daemon.control.handlers.RequestRouter", lambda *_, **__: SimpleNamespace(look_up=look_up))
    driver: Any = MagicMock()
    driver.indexing.missing.return_value = 0
    return LiveRequests(driver)


def test_only_requests_of_bounded_cost_run_on_the_loop(monkeypatch: Any) -> None:
    requests = requests_with(lambda _request: get_ident(), monkeypatch)

    async def list_on_loop() -> set[str]:
        return {op for op, row in REQUESTS.items() if await requests.look_up({"op": op}, row) == get_ident()}

    assert trio.run(list_on_loop) == {"prepare", "cannot", "consult", "end_reading", "signed", "stored"}


def test_many_slow_requests_of_one_kind_do_not_hold_up_another(monkeypatch: Any) -> None:
    finished = Event()
    requests = requests_with(lambda request: request["op"] != "show" or finished.wait(60), monkeypatch)

    async def ask_meanwhile() -> None:
        async with trio.open_nursery() as nursery:
            for _ in range(10):
                nursery.start_soon(requests.look_up, {"op": "show"}, REQUESTS["show"])
            await trio.testing.wait_all_tasks_blocked()
            await requests.look_up({"op": "wanted"}, REQUESTS["wanted"])
            assert len(nursery.child_tasks) == 10
            finished.set()

    trio.run(ask_meanwhile)
