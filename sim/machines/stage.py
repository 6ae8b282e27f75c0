"""Virtual time, the event heap, the weather and the machines.

    Stage.at(delay_ns, action)     schedule
    Stage.run(until_ns)            let time pass

Everything random comes from one `random.Random(seed)`, everything happens in the order of (time, number), so the
same seed gives the same world. Time is virtual, whole nanoseconds.
"""

import heapq
from collections import Counter, deque
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from hashlib import sha256
from random import Random
from typing import Final

from keys.mark import Mark
from keys.signing import PublicKey, SigningKey
from ledger.entries.ledger import Ledger
from node.engine.engine import Engine
from node.engine.events import Event, Now
from protocol.entry import EntryId
from protocol.frame import Run
from sim.machines.disk import MemoryStorage, Snapshot
from sim.machines.founding import START_WALL_MS

MS: Final = 1_000_000
SECOND: Final = 1_000 * MS
MINUTE: Final = 60 * SECOND
SHAPES: Final = ("all", "ring", "line", "star", "islands")
FAULTS: Final = (  # what can go wrong, by name
    "away", "branches", "break", "claim", "corrupt", "council", "crash", "cut", "endorse", "flood", "forge", "full",
    "garble", "hostile", "loss", "lost files", "lost write", "refused", "reorder", "repeat", "replay", "restore",
    "revoke", "rollback", "skew", "stolen", "twice", "withhold",
)  # fmt: skip
TRACE_LINES: Final = 2000  # of what happened last


@dataclass(frozen=True, slots=True)
class Weather:
    """The kinds and rates of faults in a world. Percentages are per message; intervals are means, and 0 is never."""

    shape: str = "all"  # who links with whom: one of SHAPES
    neighbours: int = 0  # links a node keeps at least, in shapes "all" and "islands"; 0: to every other
    delay_ms: int = 20
    jitter_ms: int = 10  # more than the spacing of messages reorders them
    bytes_per_s: int = 0  # of one link, in each direction; 0: no limit
    loss_percent: int = 0
    repeat_percent: int = 0
    commit_ms: int = 3
    officers: int = 1  # per machine
    writers: int = 0  # machines that have officers, the first so many; 0: all
    write_every_s: int = 30
    crash_every_s: int = 0
    cut_every_s: int = 0
    cut_for_s: int = 30
    full_every_s: int = 0  # a disk has no room for up to a minute
    lie_every_s: int = 0  # a certified node that keeps to no rule links with somebody
    twice: bool = False  # one officer's key is copied, and used on two machines
    branches: int = 0  # an officer hands so many different continuations of one log to as many machines
    revoke_every_s: int = 0  # an agency revokes a key
    council_every_s: int = 0  # an agency proposes something
    stolen: bool = False  # a root key is copied, and used as if nothing had ever been decided
    skew_hours: int = 0  # machines' wall clocks are off by up to so much
    restore_every_s: int = 0  # a machine is put back to a copy of its disk, older by minutes
    rollback: bool = False  # and its marks with it
    lose_percent: int = 0  # of crashes, that lose the marks too
    away_every_s: int = 0  # a machine is off
    away_for_s: int = 120
    attest_every_s: int = 0  # a machine attests what counts there, where that has changed
    hostile_every_s: int = 0  # three more agencies, which are hostile, write any act; see `sim/actors/hostile.py`
    sealed_every_s: int = 0  # somebody writes for some and not for others; see `sim/actors/sealed_writers.py`
    erase_every_s: int = 0  # an agency erases a text (`sim/actors/erasures.py`)
    replace_every_s: int = 0  # a machine gets a new disk that holds only the founding entries
    lists_every_s: int = 0  # with `sealed_every_s`: two officers change a named list at the same moment
    edit_every_s: int = 0  # an officer corrects the items of a shared seizure; see `sim/actors/list_editors.py`
    burst_bytes: int = 0  # with `bytes_per_s`: a token bucket passes so many at once, and no machine can see its rate
    break_after_bytes: int = 0  # a link breaks when it has carried so many in one direction


@dataclass(frozen=True, slots=True)
class Acknowledged:
    """An entry that a writer was told is durable."""

    key: PublicKey
    seq: int
    id: EntryId


@dataclass(frozen=True, slots=True)
class Backup:
    """A copy of a machine's disk, and of its marks."""

    disk: Snapshot
    marks: dict[PublicKey, tuple[int, int | None, bytes | None, tuple[bytes, ...]]]


@dataclass(slots=True)
class Machine:
    """One node and its officers."""

    number: int
    key: SigningKey
    officers: list[SigningKey]
    storage: MemoryStorage
    ledger: Ledger
    engine: Engine
    alive: bool = True
    life: int = 0  # counts starts; work begun before a restart is lost
    wakes_at: int | None = None
    outbox: deque[Callable[[], Run | None]] = field(default_factory=deque)  # what to sign next, one at a time
    pending: Run | None = None  # signed and not answered
    marks: dict[PublicKey, Mark] = field(default_factory=dict)  # of the keys that sign here: not on the ledger's disk
    unmarked: set[PublicKey] = field(default_factory=set)  # of those whose marks were lost
    skew_ms: int = 0  # of its wall clock
    requests: int = 0
    crashes: int = 0
    acknowledged: list[Acknowledged] = field(default_factory=list)


class Stage:
    """Time, randomness, and the state that the parts of a world share."""

    def __init__(self, seed: int, weather: Weather) -> None:
        self.seed = seed
        self.weather = weather
        self.rng = Random(seed)
        self.now_ns = 0
        self.steps = 0
        self.digest = sha256()
        self.calm = False  # no more faults, and nobody writes
        self.problems: list[str] = []
        self.machines: list[Machine] = []
        self.faults: Counter[str] = Counter(dict.fromkeys(FAULTS, 0))  # how often each has happened
        self.trace: deque[str] = deque(maxlen=TRACE_LINES)
        self.sent_bytes = 0  # over all links
        self.cut = False  # some machines cannot reach the others
        self._heap: list[tuple[int, int, Callable[[], None]]] = []
        self._number = 0

    def feed(self, machine: Machine, event: Event) -> None:
        """Hand an event to a machine's engine and carry out its outputs."""
        raise NotImplementedError

    def note(self, text: str, machine: Machine | None = None) -> None:
        """Add a line to the trace: when, where, what."""
        where = "" if machine is None else f"machine {machine.number}"
        self.trace.append(f"{clock(self.now_ns)}  {where:<12}  {text}")

    def at(self, delay_ns: int, action: Callable[[], None]) -> None:
        """Schedule `action` to run after `delay_ns` of virtual time."""
        self._number += 1
        heapq.heappush(self._heap, (self.now_ns + delay_ns, self._number, action))

    def every(self, mean_s: int, action: Callable[[], None]) -> None:
        """Run `action` repeatedly, at random intervals around `mean_s`, until the faults stop.

        If `mean_s` is 0, never.
        """
        if mean_s:
            self.at(self.interval(mean_s), partial(self._repeat, mean_s, action))

    def _repeat(self, mean_s: int, action: Callable[[], None]) -> None:
        if not self.calm:
            action()
            self.every(mean_s, action)

    def interval(self, mean_s: int) -> int:
        """Return a random interval in nanoseconds, from half to one and a half times `mean_s`."""
        return self.rng.randint(mean_s * SECOND // 2, mean_s * SECOND * 3 // 2)

    def run(self, until_ns: int, stop: Callable[[], bool] | None = None) -> bool:
        """Run the scheduled actions up to `until_ns`, or until `stop()` is true. Return whether it became true."""
        while self._heap and self._heap[0][0] <= until_ns:
            self.now_ns, _, action = heapq.heappop(self._heap)
            action()
            self.steps += 1
            if stop is not None and self.steps % 64 == 0 and stop():
                return True
        self.now_ns = max(self.now_ns, until_ns)
        return stop is not None and stop()

    def now(self, machine: Machine | None = None) -> Now:
        """Return the monotonic and the wall clock, with that machine's skew if one is given."""
        return Now(self.now_ns, START_WALL_MS + self.now_ns // MS + (0 if machine is None else machine.skew_ms))

    def count(self, fault: str, text: str, machine: Machine | None = None) -> None:
        """Count a fault, and note it in the trace."""
        self.faults[fault] += 1
        self.note(text, machine)


def clock(now_ns: int) -> str:
    """Format virtual time as hours:minutes:seconds.milliseconds."""
    seconds, ms = divmod(now_ns // MS, 1000)
    return f"{seconds // 3600:02}:{seconds // 60 % 60:02}:{seconds % 60:02}.{ms:03}"
