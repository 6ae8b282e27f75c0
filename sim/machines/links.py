"""The network of a simulated world: links that lose, repeat, delay, reorder and choke, break and come back."""

from functools import partial
from typing import Final, NamedTuple

from keys.signing import PublicKey
from node.engine.events import PeerDown, PeerUp, Received, Send
from protocol.entry import read_row
from protocol.frame import History, decode_frame
from protocol.message import Frame, decode_message
from sim.machines.stage import MS, SECOND, Machine, Stage

FRAME_START: Final = bytes.fromhex("93a5") + b"frame"  # an array of three, the first of which is "frame"
BIG: Final = 50  # in a world with more machines than this, they look for links less often
TRIED_MAX: Final = 16  # machines that one machine tries to link with at a time


class SimulatedFlow(NamedTuple):
    """The speed and backlog of a simulated link with limited bandwidth."""

    waiting_bytes: int
    rate: int
    rtt_s: float


class SimulatedLinks:
    """Tracks which machines are linked, and carries their messages."""

    def __init__(self, stage: Stage) -> None:
        self._stage = stage
        size = len(stage.machines)
        self._links_of: list[dict[int, int]] = [{} for _ in range(size)]  # machine -> peer -> the number of their link
        self._links_made = 0
        self._given_bytes: dict[tuple[int, int, int], int] = {}  # (link, from, to) -> all that was sent on it
        self._free_at: dict[tuple[int, int, int], int] = {}  # (link, from, to) -> when it has sent what it was given
        self._last_arrival: dict[tuple[int, int, int], int] = {}  # the same -> when all of that will have arrived
        self._sent_before: dict[tuple[int, int, int], History] = {}
        self._cut: frozenset[int] = frozenset()  # machines without a link to the others outside this set
        self._by_key: dict[PublicKey, Machine] = {machine.key.public: machine for machine in stage.machines}
        self._must, self._may = _make_topology(stage.weather.shape, size)
        stage.every(stage.weather.cut_every_s, self._cut_random_machines)

    # -- up and down ------------------------------------------------------------------------------

    def connect_soon(self, machine: Machine) -> None:
        """Link a machine to the peers that the network's shape requires, and to enough others; retry periodically."""
        stage, linked = self._stage, self._links_of[machine.number]
        for number in self._must[machine.number]:
            self._try_link(machine, number)
        others = self._may[machine.number]
        wanted = min(stage.weather.neighbours or len(others), len(others))
        if len(linked) < wanted:
            for number in stage.rng.sample(others, min(len(others), TRIED_MAX)):
                if len(linked) < wanted:
                    self._try_link(machine, number)
        life = machine.life
        slow = len(stage.machines) > BIG
        retry_ns = (
            stage.rng.randrange(60 * SECOND, 180 * SECOND) if slow else stage.rng.randrange(5 * SECOND, 20 * SECOND)
        )
        stage.at(retry_ns, lambda: self.connect_soon(machine) if machine.alive and machine.life == life else None)

    def drop_all(self, machine: Machine, reason: str) -> None:
        """End every link of a machine."""
        for number in list(self._links_of[machine.number]):
            self._unlink(machine, self._stage.machines[number], reason)

    def drop(self, machine: Machine, peer: PublicKey, reason: str) -> None:
        """End the link between a machine and one peer."""
        self._unlink(machine, self._by_key[peer], reason)

    def heal(self) -> None:
        """End the partition. Links return when the machines next try to connect."""
        self._cut = frozenset()
        self._stage.cut = False

    def _get_link_number(self, machine: Machine, other: Machine) -> int | None:
        return self._links_of[machine.number].get(other.number)

    def _try_link(self, machine: Machine, number: int) -> None:
        other = self._stage.machines[number]
        if number not in self._links_of[machine.number] and self._can_reach(machine, other):
            self._link(machine, other)

    def _can_reach(self, machine: Machine, other: Machine) -> bool:
        return machine.alive and other.alive and (machine.number in self._cut) == (other.number in self._cut)

    def _link(self, machine: Machine, other: Machine) -> None:
        """Link two machines and tell both engines, unless one has banned the other."""
        now = self._stage.now()
        if machine.engine.is_banned(other.key.public, now) or other.engine.is_banned(machine.key.public, now):
            return
        self._links_made += 1
        self._links_of[machine.number][other.number] = self._links_of[other.number][machine.number] = self._links_made
        self._stage.feed(machine, PeerUp(other.key.public, inbound=False))
        self._stage.feed(other, PeerUp(machine.key.public, inbound=True))

    def _unlink(self, machine: Machine, other: Machine, reason: str) -> None:
        """End the link between two machines, if there is one. Each engine learns of it after a short delay."""
        number = self._links_of[machine.number].pop(other.number, None)
        if number is None:
            return
        del self._links_of[other.number][machine.number]
        for end, far in ((machine, other), (other, machine)):
            self._free_at.pop((number, end.number, far.number), None)
            self._last_arrival.pop((number, end.number, far.number), None)
            self._sent_before.pop((number, end.number, far.number), None)
            self._given_bytes.pop((number, end.number, far.number), None)
            if end.alive:
                report = partial(self._report_link_down, end, far, end.life, reason)
                self._stage.at(self._stage.rng.randrange(100 * MS), report)

    def _report_link_down(self, end: Machine, far: Machine, life: int, reason: str) -> None:
        if end.alive and end.life == life and self._get_link_number(end, far) is None:
            self._stage.feed(end, PeerDown(far.key.public, reason))

    def _cut_random_machines(self) -> None:
        """Cut up to half of the machines off from the rest, for a while."""
        stage = self._stage
        size = len(stage.machines)
        self.cut_off(frozenset(stage.rng.sample(range(size), stage.rng.randint(1, max(1, size // 2)))))
        stage.at(stage.interval(stage.weather.cut_for_s), self.heal)

    def cut_off(self, numbers: frozenset[int]) -> None:
        """Cut the machines with these numbers off from the rest. An empty set ends the partition."""
        stage = self._stage
        if stage.calm or not numbers:
            self.heal()
            return
        self._cut = numbers
        stage.cut = True
        stage.count("cut", f"machines {sorted(self._cut)} are cut off")
        for machine in stage.machines:
            for number in sorted(self._links_of[machine.number]):
                if not self._can_reach(machine, stage.machines[number]):
                    self._unlink(machine, stage.machines[number], "the network is cut")

    # -- messages ---------------------------------------------------------------------------------

    def flow(self, machine: Machine, peer: PublicKey) -> SimulatedFlow | None:
        """Return the speed and backlog of a machine's link to a peer, or None if it sees no limit there."""
        rate, other = self._stage.weather.bytes_per_s, self._by_key.get(peer)
        if not rate or other is None or self._stage.weather.burst_bytes:
            return None
        direction = self._get_link_number(machine, other) or 0, machine.number, other.number
        waits_ns = max(0, self._free_at.get(direction, 0) - self._stage.now_ns)
        return SimulatedFlow(waits_ns * rate // SECOND, rate, self._stage.weather.delay_ms / 500)

    def carry(self, machine: Machine, send: Send) -> None:
        """Send one message over a link, where the weather may delay, lose or repeat it."""
        stage, weather, rng = self._stage, self._stage.weather, self._stage.rng
        other = self._by_key[send.peer]
        number = self._get_link_number(machine, other)
        if number is None:
            return
        direction = (number, machine.number, other.number)
        earlier_bytes = self._given_bytes.get(direction, 0)
        is_first = not earlier_bytes  # the first message of a stream is never lost or overtaken
        self._given_bytes[direction] = earlier_bytes + len(send.message)
        left_bytes = weather.break_after_bytes - earlier_bytes
        if weather.break_after_bytes and len(send.message) > left_bytes and not stage.calm:
            if left_bytes >= 0:  # this is the message in which the link breaks
                wait_ns = self._transmit(direction, left_bytes) + (weather.delay_ms + weather.jitter_ms + 1) * MS
                stage.at(wait_ns, partial(self._break, machine, other, number))
            return
        lost = not stage.calm and rng.randrange(100) < weather.loss_percent and not is_first
        copies = 0 if lost else 2 if not stage.calm and rng.randrange(100) < weather.repeat_percent else 1
        waits_ns = self._transmit(direction, len(send.message))

        def arrive() -> None:
            if self._get_link_number(machine, other) == number:
                stage.feed(other, Received(machine.key.public, send.message))

        if send.message.startswith(FRAME_START):
            self._check_durable(machine, send.message, self._sent_before.setdefault(direction, History()))
        stage.sent_bytes += len(send.message)
        stage.faults["loss"] += lost
        stage.faults["repeat"] += copies == 2
        for _ in range(copies):
            jitter = rng.randint(0, weather.jitter_ms * MS) if weather.jitter_ms else 0
            arrives_ns = stage.now_ns + waits_ns + weather.delay_ms * MS + (0 if is_first else jitter)
            last_ns = self._last_arrival[direction] = max(arrives_ns, self._last_arrival.get(direction, 0))
            stage.at((last_ns if stage.calm else arrives_ns) - stage.now_ns, arrive)  # a sound link keeps the order

    def _transmit(self, direction: tuple[int, int, int], size_bytes: int) -> int:
        """Queue bytes on a link, and return the nanoseconds until the last of them has left."""
        weather, now_ns = self._stage.weather, self._stage.now_ns
        if not weather.bytes_per_s:
            return 0
        full_bucket_ns = now_ns - weather.burst_bytes * SECOND // weather.bytes_per_s  # unused time is saved up
        begins_ns = max(full_bucket_ns, self._free_at.get(direction, full_bucket_ns))
        self._free_at[direction] = begins_ns + size_bytes * SECOND // weather.bytes_per_s
        return max(0, self._free_at[direction] - now_ns)

    def _break(self, machine: Machine, other: Machine, number: int) -> None:
        if self._get_link_number(machine, other) == number:
            self._stage.count("break", f"its link to machine {other.number} breaks", machine)
            self._unlink(machine, other, "the link broke")

    def _check_durable(self, machine: Machine, message: bytes, before: History) -> None:
        """Check that the entries in a message are already on the sender's disk."""
        frame = decode_message(message)
        encoded = before.read(frame.frame)[0] if isinstance(frame, Frame) else None
        with machine.storage.read() as view:
            for run in decode_frame(encoded) if encoded is not None else ():
                prev = run.prev
                for seq, row in enumerate(run.rows, run.seq):
                    prev = read_row(row, run.key, seq, prev).id
                if prev is None or view.get("ids", prev) is None:
                    text = f"invariant 2: machine {machine.number} sends what is not on its disk"
                    self._stage.problems.append(text)


def _make_topology(shape: str, size: int) -> tuple[list[tuple[int, ...]], list[tuple[int, ...]]]:
    """Return, for each machine, its fixed neighbours, and the candidates for its further links."""
    numbers = range(size)
    nobody: list[tuple[int, ...]] = [()] * size
    match shape:
        case "ring":
            return _make_ring(0, size), nobody
        case "line":
            return [tuple(m for m in (n - 1, n + 1) if 0 <= m < size) for n in numbers], nobody
        case "star":
            return [tuple(range(1, size)) if n == 0 else (0,) for n in numbers], nobody
        case "islands":  # two, with one bridge
            half = size // 2
            rings = _make_ring(0, half) + _make_ring(half, size)
            rings[0], rings[-1] = (*rings[0], size - 1), (*rings[-1], 0)
            islands = [range(half)] * half + [range(half, size)] * (size - half)  # that of each machine
            return rings, [tuple(m for m in islands[n] if m != n) for n in numbers]
        case _:
            return _make_ring(0, size), [tuple(m for m in numbers if m != n) for n in numbers]


def _make_ring(first: int, stop: int) -> list[tuple[int, ...]]:
    """Return the neighbours of each machine from `first` up to `stop` when those form a ring."""
    size = stop - first
    return [tuple(sorted({first + (n - 1) % size, first + (n + 1) % size} - {first + n})) for n in range(size)]
