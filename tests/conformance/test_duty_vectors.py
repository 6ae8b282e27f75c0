"""`duty.json`: the daemon's own tasks write what the scenes say, on a clock that jumps, without threads or links."""

from collections.abc import Callable
from contextlib import closing, suppress
from functools import partial
from pathlib import Path
from random import Random
from types import SimpleNamespace
from typing import Any

import pytest
import trio
from trio.testing import MockClock

from keys.errors import UsageError
from keys.mark import Mark
from ledger.entries.checkpoint_store import stated
from ledger.entries.ledger import Ledger, create
from ledger.search.sqlite.projection import Projection
from node.api.signed_reading import sign_reading
from node.daemon.control.handlers import LiveRequests
from node.daemon.driver import Driver
from node.daemon.signing.node_writer import submitted
from node.home import Home
from node.home.layout import create_home
from node.home.settings import Settings
from node.system import clock
from protocol import version
from protocol.codec import decode
from protocol.frame import Run
from sim.machines.disk import MemoryStorage
from tests.conformance.bundles import CHARTER_FILE, Case, runs_in, valid
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.vector_cast import T0

NODE = signer("N")
LONG = [pytest.mark.medium]
CASES = [pytest.param(case, id=case["name"], marks=LONG if len(case["steps"]) > 10 else ()) for case in valid("duty")]


async def in_this_thread(work: Callable[..., Any], *arguments: Any, **_: Any) -> Any:
    """For `trio.to_thread.run_sync`: the clock would jump while a thread works."""
    await trio.lowlevel.checkpoint()
    return work(*arguments)


class Node:
    """N. A task stands in for the indexer's process."""

    def __init__(self, home: Home, ledger: Ledger, index: Projection, nursery: trio.Nursery) -> None:
        self.ledger, self._index, self._nursery = ledger, index, nursery
        self._new_driver = partial(Driver, home, ledger, index, NODE, Random(0))
        self._tasks: trio.CancelScope | None = None
        self._signature: dict[str, Any] = {}
        self.stop()

    def stop(self) -> None:
        if self._tasks is not None:
            self._tasks.cancel()
        self.driver, self._tasks = self._new_driver(), None
        self._requests = LiveRequests(self.driver)

    async def start(self, addresses: list[str]) -> None:
        self.stop()
        self.driver.own.met = True
        self._tasks = await self._nursery.start(self._run, addresses)

    async def _run(self, addresses: list[str], task_status: trio.TaskStatus[trio.CancelScope]) -> None:
        driver, own = self.driver, self.driver.own
        async with trio.open_nursery() as tasks:
            tasks.start_soon(own.publish_addresses, addresses)
            for task in (driver.commits, driver.timers, own.receipts, own.checkpoints, own.alarms, own.consulting):
                tasks.start_soon(task)
            task_status.started(tasks.cancel_scope)
            while True:
                arrived = driver.arrived.next
                while self._index.catch_up(self.ledger) or self._index.compare(self.ledger, clock.wall_ms()):
                    continue
                driver.indexing.indexed.ring()
                await arrived.wait()

    async def take(self, runs: list[Run]) -> None:
        for run in runs:
            if self._tasks is None:
                self.ledger.apply(self.ledger.commit([(run,)]))
            else:
                await self.driver.ask(partial(submitted, run))

    async def _ask(self, **request: Any) -> Any:
        return await self._requests.answer({"command": "show", "user": "desk", **request}, None)  # type: ignore[arg-type]

    async def shown(self, asks: Case | None) -> list[str]:
        """The records whose content somebody gets to see. None: they hand in the last signature again."""
        answer = None
        if asks is not None:
            request = {"op": "show", "prefix": asks["record"]} if "record" in asks else {"op": "find"}
            who = asks.get("officer") or asks.get("signs")
            answer = await self._ask(
                **request, words=asks.get("word"), why=asks.get("why"), officer=who and signer(who).public,
                sign="signs" in asks,
            )  # fmt: skip
            if "to_sign" in answer:
                self._signature = sign_reading(signer(asks["signs"]), answer["to_sign"], "show", asks["why"])
        if answer is None or "to_sign" in answer:
            answer = {"hits": []}
            with suppress(UsageError):
                answer = (await self._ask(op="signed", **self._signature))["answer"]
        return sorted(row["id"] for row in answer.get("hits", [answer]) if not row.get("masked"))

    def written(self, first: int) -> list[list[Any]]:
        """The entries of its log from that seq on, as the vectors write them."""
        return [self._summary(item.entry) for item in self.ledger.log_entries(NODE.public, first, 100)]

    def _summary(self, entry: Any) -> list[Any]:
        body: Any = decode(entry.body, size_max=len(entry.body))
        officer = (standing := self.ledger.authority.of(body.get("officer"))) and standing.name
        said: dict[str, Callable[[], list[Any]]] = {
            "version": lambda: [body["program"], body["can"]], "address": lambda: [body["addresses"]],
            "checkpoint": lambda: [body["entries"] - entry.seq], "reading": list,
            "alarm": lambda: [body["checkpoint"].hex(), body["root"].hex()], "step": lambda: [body["record"].hex()],
            "consultation": lambda: [[record.hex() for record in body["records"]], body["why"], officer],
            "search": lambda: [body["why"], officer],
        }  # fmt: skip
        return [body.get("step", entry.kind), *said[entry.kind]()]

    async def check_log(self) -> None:
        with self.ledger.storage.read() as view:
            full = "".join("-F"[one.whole.full] for one in stated(view, NODE.public))
        assert len(full) == sum(said[0] == "checkpoint" for said in self.written(0))
        assert "-" * 64 not in full
        assert not self._index.judged("differs", NODE.public)
        assert all(row["signed"] for row in (await self._ask(op="consultations"))["rows"] if row["officer"])


async def play(case: Case, node: Node, patch: pytest.MonkeyPatch) -> None:
    runs, held = runs_in(case), 0
    for step in case["steps"]:
        first = node.ledger.heads.get(NODE.public).size
        await node.take(runs[held : (held := step["holds"])])
        if "stops" in step:
            node.stop()
        if starts := step.get("starts"):
            patch.setattr(version, "THIS", version.Version(starts["program"], tuple(starts["can"])))
            await node.start(starts["addresses"])
        if "called" in step:
            node.driver.own.hurry()
        if "shown" in step:
            assert await node.shown(step.get("asks")) == step["shown"], step
        await trio.sleep(step["wait_s"])
        assert [said for said in node.written(first) if said[0] in case["kinds"]] == step["writes"], step
    await node.check_log()


@pytest.mark.medium
@pytest.mark.parametrize("case", CASES)
def test_what_a_node_writes_by_itself(case: Case, tmp_path: Path) -> None:
    charter = bytes.fromhex(case["charter"]) if "charter" in case else CHARTER_FILE
    home, time = create_home(tmp_path / "home", charter, Settings()), MockClock(autojump_threshold=0)
    Mark.create(home.mark_path, NODE.public)

    def wall_ns() -> int:
        return round((T0 / 1000 + 3600 + time.current_time()) * 1e9)

    async def run() -> AssertionError | None:
        async with trio.open_nursery() as nursery:
            try:
                await play(case, Node(home, create(MemoryStorage(), charter), index, nursery), patch)
            except AssertionError as error:  # out of a nursery it would come in a group
                return error
            finally:
                nursery.cancel_scope.cancel()
        return None

    with pytest.MonkeyPatch.context() as patch, closing(Projection(home.search_path)) as index:
        patch.setattr(clock, "time", SimpleNamespace(time_ns=wall_ns, monotonic_ns=wall_ns))
        patch.setattr(clock, "machine_ms", lambda: wall_ns() // 1_000_000)  # a calling test may have moved it
        patch.setattr(trio.to_thread, "run_sync", in_this_thread)
        patch.setattr(trio.from_thread, "run_sync", lambda work, *arguments: work(*arguments))
        if error := trio.run(run, clock=time):
            raise error
