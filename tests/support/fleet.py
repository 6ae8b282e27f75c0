"""Engines that choose their own links, in virtual time: what the dialler and the transport do, without sockets."""

from collections import Counter, deque
from collections.abc import Callable, Mapping
from dataclasses import replace
from random import Random

from keys.signing import PublicKey
from ledger.entries.ledger import create
from node.engine.engine import Engine
from node.engine.events import Disconnect, Event, FleetChanged, Now, PeerDown, PeerUp, Received, Send, TimerFired
from node.engine.link_choice import FleetSummary, LinkChoice, is_metered
from node.engine.settings import EngineSettings
from sim.machines.disk import MemoryStorage
from sim.machines.founding import found, key_of


class Fleet:
    """So many nodes, by number. links: the setting of those that have one; they publish no address."""

    def __init__(self, size: int, links: Mapping[int, int] | None = None, **settings: int) -> None:
        links = links or {}
        ledger = create(MemoryStorage(), found("fleet"))  # nobody writes, so all can share it
        self.keys = [key_of("fleet", "node", number).public for number in range(size)]
        self.numbers = {key: number for number, key in enumerate(self.keys)}
        nodes = frozenset(self.keys)
        metered = frozenset(self.keys[number] for number, most in links.items() if is_metered(most))
        self.census = FleetSummary(nodes, size, nodes - {self.keys[number] for number in links}, metered)
        self.engines = [Engine(key, ledger, Random(key), EngineSettings(**settings)) for key in self.keys]
        self.choices = [LinkChoice(engine, links.get(at, 0), (), ()) for at, engine in enumerate(self.engines)]
        self.reaches: Callable[[int, int], bool] = lambda _one, _other: True
        self.now = Now(0, 0)
        self.made = 0  # links
        self.received: Counter[int] = Counter()  # messages
        self._failures: list[Counter[PublicKey]] = [Counter() for _ in self.keys]
        self._queue: deque[tuple[int, Send | Disconnect]] = deque()
        for number, choice in enumerate(self.choices):
            choice.census = self.census
            self.feed(number, FleetChanged(nodes, metered))

    def feed(self, number: int, event: Event) -> None:
        """One event; what follows from it waits for `run`."""
        outputs = self.engines[number].handle(event, self.now)
        self._queue += [(number, output) for output in outputs if isinstance(output, Send | Disconnect)]

    def peers(self, number: int) -> set[int]:
        """With whom a node is linked."""
        return {self.numbers[key] for key in self.engines[number].peers}

    def reached(self, number: int) -> set[int]:
        """Whom a node takes to be there."""
        return self.peers(number) | {self.numbers[key] for key in self.engines[number].routes.far()}

    def link(self, one: int, other: int) -> None:
        """The first dials the second."""
        self.made += 1
        self.feed(one, PeerUp(self.keys[other], inbound=False))
        self.feed(other, PeerUp(self.keys[one], inbound=True))

    def unlink(self, one: int, other: int) -> None:
        """Both notice that their link is gone."""
        self.feed(one, PeerDown(self.keys[other], "cut"))
        self.feed(other, PeerDown(self.keys[one], "cut"))

    def cut(self, reaches: Callable[[int, int], bool]) -> None:
        """From now on only these pairs reach each other."""
        self.reaches = reaches
        for one in range(len(self.keys)):
            for other in self.peers(one):
                if not reaches(one, other):
                    self.unlink(one, other)

    def run(self, seconds: int, step_s: int = 1) -> None:
        """Let time pass."""
        for _ in range(seconds // step_s):
            self.now = replace(
                self.now, mono_ns=self.now.mono_ns + step_s * 10**9, wall_ms=self.now.wall_ms + step_s * 1000
            )
            for number, engine in enumerate(self.engines):
                self._dial(number)
                if (due_ns := engine.deadline()) is not None and due_ns <= self.now.mono_ns:
                    self.feed(number, TimerFired())
                self._deliver()

    def _dial(self, number: int) -> None:
        engine, choice, failures = self.engines[number], self.choices[number], self._failures[number]
        due = {key: failures[key] for key in self.census.dialable - engine.peers.keys() - {engine.key}}
        for key in choice.choose_to_dial(due, (), self.now):
            if self.reaches(number, self.numbers[key]):
                self.link(number, self.numbers[key])
                del failures[key]
            else:
                failures[key] += 1
        if (spare := choice.choose_to_close(self.now)) is not None:
            self.unlink(number, self.numbers[spare])

    def _deliver(self) -> None:
        while self._queue:
            number, output = self._queue.popleft()
            other = self.numbers[output.peer]
            if isinstance(output, Disconnect):
                self.unlink(number, other)
            else:
                self.received[other] += 1
                self.feed(other, Received(self.keys[number], output.message))
