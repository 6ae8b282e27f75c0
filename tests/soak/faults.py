"""The faults of a plan, as they are done to the nodes."""

import signal
import socket
import sqlite3
import threading
import time
from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from random import Random

from keys.errors import HamkorError
from tests.soak import clients, clocks, index, stores
from tests.soak.audits import Auditor
from tests.soak.disks import Disk
from tests.soak.net import Loopback, Spaces
from tests.soak.plan import ENDING, Fault
from tests.soak.sticks import FatStick
from tests.support.cluster import Node

START_S = 60.0
NAMED_S = START_S + 30.0  # the node starts, a link comes, and says what time it is there


class Faults:
    """Takes nodes one by one, does to them what is planned, and makes them well again.

    Nobody else does anything to a node that is taken. problems, counts: of the run. disk: of node TIGHT, if it has one.
    """

    def __init__(
        self, planned: Sequence[Fault], net: Spaces | Loopback, nodes: Sequence[Node], problems: list[str],
        counts: Counter[str], seed: int, disk: Disk | None, auditor: Auditor, folder: Path, stick: FatStick | None,
    ) -> None:  # fmt: skip
        self._net, self._nodes, self._problems, self._counts = net, nodes, problems, counts
        self._faketime = clocks.library()
        self._disk, self._auditor, self._folder = disk, auditor, folder
        left_out = {"clock"} if self._faketime is None else set()
        left_out |= {"full"} if disk is None else set()
        left_out |= {"move"} if isinstance(net, Loopback) else set()
        left_out |= {"stick"} if stick is None else set()
        self._stick = stick
        self._stalled: dict[int, list[socket.socket]] = {}  # node -> its clients that read nothing
        self._planned = [fault for fault in planned if fault.kind not in left_out]
        self.cut_short: set[int] = set()  # nodes that have lost a part of their store, and got back what counts
        self._threads: list[threading.Thread] = []
        self.received: Counter[int] = Counter()  # by nodes' processes that were ended
        self.peak_bytes = 0
        self._rng = Random(f"{seed} damage")
        self._taken: set[int] = set()
        self._lock = threading.Lock()
        self._starting: dict[int, float] = {}  # node -> must answer by
        self._restarts: Counter[int] = Counter()
        self._locked: dict[int, sqlite3.Connection] = {}  # node -> what holds its index
        self._named: set[int] = set()  # nodes of whose clock another one has told

    def play(self, seconds: float, busy: Callable[[], bool]) -> None:
        """What is planned, in its order, until the time is over and all kinds have come; then all nodes are well."""
        end = time.monotonic() + seconds
        queue = list(self._planned)
        begun: list[tuple[float, Fault]] = []
        ready_at = time.monotonic() + queue[0].gap_s
        sampled = 0.0
        every_kind = {fault.kind for fault in queue}
        while True:
            now = time.monotonic()
            over = now >= end and not busy() and every_kind <= set(self._counts)
            if over and not begun:
                break
            for due, fault in [item for item in begun if item[0] <= now]:
                if fault.kind != "clock" or self._is_named(fault) or now > due + NAMED_S:
                    self._end(fault)
                    begun.remove((due, fault))
            self._watch_starts()
            if queue and not over and now >= ready_at and self.take(queue[0].nodes):
                fault = queue.pop(0)
                self._begin(fault)
                begun.append((now + fault.lasts_s, fault))
                ready_at = now + (queue[0].gap_s if queue else 0.0)
            if now - sampled > 1.0:
                sampled = now
                self._sample()
            time.sleep(0.05)
        while self._starting:
            self._watch_starts()
            time.sleep(0.05)
        for thread in self._threads:
            thread.join()
        if self._stick is not None:  # what the last pull left shows at the next use
            self._problems += self._stick.sign_and_pull(self._nodes[0])

    def is_well(self, number: int) -> bool:
        """Whether nothing is done to a node now."""
        return number not in self._taken

    def take(self, numbers: tuple[int, ...]) -> bool:
        """Have these nodes for oneself; False where somebody has one of them."""
        with self._lock:
            if self._taken & set(numbers):
                return False
            self._taken |= set(numbers)
            return True

    def give_back(self, numbers: tuple[int, ...]) -> None:
        """They are well again."""
        with self._lock:
            self._taken -= set(numbers)

    def count_received(self, number: int) -> None:
        """Add what a node has received since its start, before that is forgotten."""
        with suppress(HamkorError):
            self.received[number] += int(str(self._nodes[number].status()["bytes_received"]))

    def _begin(self, fault: Fault) -> None:
        self._counts[fault.kind] += 1
        number = fault.nodes[0]
        node = self._nodes[number]
        assert node.process is not None
        if fault.kind in ENDING:
            self.count_received(number)
        match fault.kind:
            case "kill":
                node.kill()
            case "term":
                self._stop(node)
            case "stop":
                node.process.send_signal(signal.SIGSTOP)
            case "cut":
                self._net.cut(self._nodes, fault.nodes)
            case "part":
                self._net.part(self._nodes, fault.nodes)
            case "move":
                assert isinstance(self._net, Spaces)
                self._net.move(fault.nodes)
            case "stall":
                self._stalled[number] = clients.stall(node)
            case "indexer":
                index.kill_indexer(node)
            case "damage":
                index.damage(node, self._rng)
            case "lock":
                if (db := index.lock(node)) is not None:
                    self._locked[number] = db
            case "clock":
                assert self._faketime is not None
                self._stop(node)
                self._named.discard(number)
                right, node.prefix = node.prefix, (*node.prefix, *clocks.by_clock(self._faketime, fault.days))
                node.start()
                node.prefix = right
            case _:
                self._begin_on_disk(fault, node)

    def _begin_on_disk(self, fault: Fault, node: Node) -> None:
        match fault.kind:
            case "full":
                assert self._disk is not None
                self._disk.fill()
            case "copy" | "stick":
                self._threads.append(threading.Thread(target=self._play_beside, args=(fault,), daemon=True))
                self._threads[-1].start()
            case "sector":
                self._stop(node)
                try:
                    stores.hand_over(node, self._nodes[fault.nodes[1]], self._folder)
                except HamkorError as error:
                    self._problems.append(f"what {node.name} has cannot be handed over: {error}")
                else:
                    stores.cut_short(node)
                    self.cut_short.add(fault.nodes[0])

    def _end(self, fault: Fault) -> None:
        number = fault.nodes[0]
        node = self._nodes[number]
        assert node.process is not None
        match fault.kind:
            case "kill" | "term":
                self._start(number)
                return  # its node is given back when it answers
            case "sector":
                self._start(number)
                self.give_back(fault.nodes[1:])
                return
            case "copy" | "stick":
                return  # its thread gives it back
            case "stall":
                for client in self._stalled.pop(number):
                    client.close()
                node.status()  # a node that has ended with them breaks the run off
            case "full":
                self._end_full(node)
            case "clock":
                if number not in self._named:
                    self._problems.append(f"nobody says that the clock of {node.name} is {fault.days} days ahead")
                self.count_received(number)
                self._stop(node)
                self._start(number)
                return
            case "stop":
                node.process.send_signal(signal.SIGCONT)
            case "cut" | "part":
                self._net.heal(self._nodes, fault.nodes)
            case "lock":
                if number in self._locked:
                    self._locked.pop(number).close()
        self.give_back(fault.nodes)

    def _end_full(self, node: Node) -> None:
        """Make room again, once the node has said that there is none."""
        assert self._disk is not None
        try:
            said = str(node.status()["unwell"])
            if self._disk.is_full() and "'part': 'disk'" not in said:
                self._problems.append(f"{node.name} does not say that its disk is full: {said}")
        except HamkorError as error:
            self._problems.append(f"{node.name} does not answer while its disk is full: {error}")
        self._disk.free()

    def _play_beside(self, fault: Fault) -> None:
        node = self._nodes[fault.nodes[0]]
        try:
            if fault.kind == "stick":
                assert self._stick is not None
                self._problems += self._stick.sign_and_pull(node)
            else:
                self._problems += self._auditor.try_copies(node, self._folder / f"copies {fault.nodes[0]}")
        except Exception as error:  # the run is judged by what it says
            self._problems.append(f"the {fault.kind} did not come about: {type(error).__name__}: {error}")
        finally:
            self.give_back(fault.nodes)

    def _is_named(self, fault: Fault) -> bool:
        """Whether the node says that it signs nothing by its clock, and another one names it."""
        number = fault.nodes[0]
        with suppress(HamkorError):
            clock = self._nodes[number].status()["clock"]
            if number in self._named or not isinstance(clock, dict) or not clock["waits"]:
                return number in self._named
            for other, node in enumerate(self._nodes):
                if self.is_well(other) and _names(node, self._nodes[number]):
                    self._named.add(number)
        return number in self._named

    def _stop(self, node: Node) -> None:
        if (status := node.stop(30.0)) != 0:
            self._problems.append(f"{node.name} ended with {status} on SIGTERM")

    def _start(self, number: int) -> None:
        self._nodes[number].start()
        self._starting[number] = time.monotonic() + START_S

    def _watch_starts(self) -> None:
        for number, deadline in list(self._starting.items()):
            node = self._nodes[number]
            assert node.process is not None
            if node.process.poll() is not None and self._restarts[number] < 20:
                self._restarts[number] += 1  # an officer's command had the store: the daemon says so; once more
                self._start(number)
                continue
            with suppress(HamkorError):
                if stores.is_whole(node):
                    del self._starting[number]
                    self.give_back((number,))
                    continue
            if time.monotonic() > deadline:
                del self._starting[number]
                self._problems.append(f"{node.name} does not answer, or lacks entries, {START_S:.0f} s after its start")

    def _sample(self) -> None:
        for node in self._nodes:
            with suppress(OSError, ValueError, IndexError):
                self.peak_bytes = max(self.peak_bytes, node.memory_bytes())


def _names(node: Node, other: Node) -> bool:
    """Whether a node's status tells of another one's clock."""
    clock = node.status()["clock"]
    rows = clock["nodes"] if isinstance(clock, dict) else []
    return other.key.public.hex() in str(rows)
