"""Two simulated nodes with a throttled link that keeps breaking, and records that wait behind it."""

from collections.abc import Callable
from dataclasses import replace
from random import Random

from keys.signing import SigningKey
from node.engine.events import Submitted
from protocol.acts import Certify, encode_act
from protocol.body import encode_record
from protocol.entry import Place
from sim.machines.founding import key_of, sign_run
from sim.machines.stage import MINUTE, SECOND, Weather
from sim.world import World


class BreakingLink:
    """`here` has records that `there` lacks. They are apart until `connect` is called."""

    def __init__(self, records: int, *, bytes_per_s: int, break_after_bytes: int) -> None:
        weather = Weather(delay_ms=100, jitter_ms=0, write_every_s=10**7)
        self.world = World(5, 2, weather)
        self.here, self.there = self.world.machines
        self.world.run(MINUTE)
        self.world.links.cut_off(frozenset({0}))
        self.world.weather = replace(
            weather, bytes_per_s=bytes_per_s, burst_bytes=2000, break_after_bytes=break_after_bytes
        )
        self.clerk, self.alerter = self.here.officers[0], self.there.officers[0]
        self.here.engine._urgent = lambda: {self.alerter.public}  # the daemon asks its search index for these
        rng = Random(1)
        self._write(self.clerk, [encode_record("case", {"title": rng.randbytes(60).hex()}) for _ in range(records)])

    @property
    def breaks(self) -> int:
        """How often the link has broken."""
        return self.world.faults["break"]

    @property
    def missing(self) -> int:
        """How many entries have yet to cross the link."""
        return self.here.ledger.entries - self.there.ledger.entries

    def connect(self) -> None:
        self.world.links.heal()

    def add_officers(self, count: int) -> None:
        """Certify more officers, and let each of them write one record."""
        root = key_of(self.world.founding.name, "mia")
        officers = [key_of("more officers", number) for number in range(count)]
        acts = [Certify(officer.public, "officer", "o", "mia", "", ("officer",)) for officer in officers]
        self._write(root, [*map(encode_act, acts)], "act")
        for officer in officers:
            self._write(officer, [encode_record("case", {"title": "one"})])

    def write_alert(self) -> Callable[[], bool]:
        """Write an alert, and return a function that says whether it has arrived."""
        self._write(self.alerter, [encode_record("alert", {"headline": "Stop the truck"})])
        head = self.here.ledger.heads.get(self.alerter.public)
        return lambda: self.there.ledger.heads.get(head.key).size >= head.size

    def wait(self, until: Callable[[], bool]) -> float:
        """Let time pass until something is true, and return the virtual seconds. Raises TimeoutError."""
        began_ns = self.world.now_ns
        while not until():
            self.world.run(self.world.now_ns + SECOND // 10)
            if self.world.now_ns > began_ns + 20 * MINUTE:
                raise TimeoutError(f"{self.missing} entries are missing after {self.breaks} connections")
        return (self.world.now_ns - began_ns) / SECOND

    def _write(self, officer: SigningKey, bodies: list[bytes], kind: str = "record") -> None:
        ledger = self.here.ledger
        drafts, entries = [(kind, body) for body in bodies], ledger.entries + len(bodies)
        head = ledger.heads.get(officer.public)
        run = sign_run(ledger.charter, officer, Place(head.key, head.size, head.id), drafts, self.world.now().wall_ms)
        self.world.feed(self.here, Submitted(0, (run,)))
        self.wait(lambda: ledger.entries == entries)
