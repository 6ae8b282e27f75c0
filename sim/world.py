"""The simulated world: real engines and ledgers over simulated disks, clocks and links, in one plain event heap.

`World(seed, size, weather)` founds a network, `run` lets time pass, and `calm_down` stops the faults and the writing.
Machines crash in the middle of a commit and restart from what their disk kept. The disks, links and keys are in
`sim/machines/`, the officers, agencies and dishonest nodes in `sim/actors/`.
"""

from functools import partial
from random import Random
from typing import Final

from keys.errors import HamkorError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger, load
from node.engine.engine import Engine
from node.engine.events import (
    CallReceived,
    ChunkAsked,
    ChunkBrought,
    Commit,
    CommitFailed,
    Committed,
    Disconnect,
    Event,
    KeepRequested,
    Notify,
    Received,
    Reply,
    Send,
    TimerFired,
)
from node.engine.settings import EngineSettings
from sim.actors.agencies import Agencies
from sim.actors.erasures import ErasurePlan
from sim.actors.hostile import Hostile
from sim.actors.liar import Liar
from sim.actors.list_editors import ListEditors
from sim.actors.sealed_writers import SealedWriters
from sim.actors.writers import Writers
from sim.checks.attesters import Attesters
from sim.checks.withheld_bodies import kept_back
from sim.machines.caches import share
from sim.machines.disk import MemoryStorage
from sim.machines.founding import ROGUES, founding, key_of
from sim.machines.links import SimulatedLinks
from sim.machines.stage import MINUTE, MS, SECOND, Backup, Machine, Stage, Weather

SIZE_EVERY: Final = 16  # steps between measurements of how many objects an engine holds
CRASH_IN_COMMIT_PERCENT: Final = 3  # of commits, where machines crash at all: the moment that matters most


class World(Stage):
    """A network of machines, with the links between them and the people who write at them."""

    def __init__(self, seed: int, size: int, weather: Weather, settings: EngineSettings | None = None) -> None:
        super().__init__(seed, weather)
        self.size = size
        self.settings = settings or EngineSettings()
        self.size_max = 0  # the most objects that an engine ever held in memory, besides its heads
        network = f"world {seed}"
        share()
        liar = key_of(seed, "liar")
        rogues = ROGUES if weather.hostile_every_s else ()
        self.founding = founding(network, (*(key_of(seed, "node", n) for n in range(size)), liar), rogues)
        self.charter_file = self.founding.charter_file
        for number in range(size):
            self.machines.append(self._make_machine(number))
        self.links = SimulatedLinks(self)
        self.writers = Writers(self, self.founding)
        self.agencies = Agencies(self, self.writers, self.founding)
        if rogues:
            self.hostile = Hostile(self, self.writers, self.agencies, self.founding)
        self.sealing = (
            SealedWriters(self, self.writers, self.agencies, self.founding) if weather.sealed_every_s else None
        )
        self.erasing = ErasurePlan(self, self.writers, self.agencies)
        self.editors = ListEditors(self, self.writers) if weather.edit_every_s else None
        self.attesters = Attesters(self, self.writers, self.founding.charter)
        self.liar = Liar(self, liar)
        for machine in self.machines:
            self.at(self.rng.randrange(10 * SECOND), partial(self.links.connect_soon, machine))
            self.every(weather.crash_every_s, partial(self._crash, machine))
            self.every(weather.full_every_s, partial(self._fill_disk, machine))
            if weather.skew_hours:
                machine.skew_ms = self.rng.randint(-weather.skew_hours, weather.skew_hours) * 3_600_000
                self.faults["skew"] += machine.skew_ms != 0
        self.every(weather.away_every_s, self._switch_off)
        self.every(weather.restore_every_s, self._back_up)
        self.every(weather.replace_every_s, self._replace)

    def _make_machine(self, number: int) -> Machine:
        storage = MemoryStorage()
        storage.restore(self.founding.snapshot)
        ledger = load(storage)
        key = key_of(self.seed, "node", number)
        return Machine(number, key, [], storage, ledger, self._make_engine(number, key.public, ledger))

    def _make_engine(self, number: int, key: PublicKey, ledger: Ledger) -> Engine:
        rng = Random(self.rng.getrandbits(64))
        return Engine(key, ledger, rng, self.settings, lambda peer: self.links.flow(self.machines[number], peer))

    # -- one machine ------------------------------------------------------------------------------

    def feed(self, machine: Machine, event: Event) -> None:
        """Hand an event to a machine's engine and carry out its outputs."""
        self.digest.update(f"{self.now_ns} {machine.number} {type(event).__name__}".encode())
        if isinstance(event, Received):
            self.digest.update(event.message)
        for output in machine.engine.handle(event, self.now(machine)):
            match output:
                case Send():
                    if output.peer != self.liar.key.public:
                        self.links.carry(machine, output)
                case Commit():
                    self._commit(machine, output)
                case Reply():
                    self.writers.replied(machine, output)
                case Disconnect():
                    if output.peer == self.liar.key.public:
                        self.liar.hung_up(machine, output.reason)
                    else:
                        self.links.drop(machine, output.peer, output.reason)
                case Notify() | ChunkAsked() | ChunkBrought() | KeepRequested() | CallReceived():
                    continue
        if self.steps % SIZE_EVERY == 0:
            self.size_max = max(self.size_max, machine.engine.size())
        self._schedule_timer(machine)

    def _schedule_timer(self, machine: Machine) -> None:
        """Schedule a timer event for the engine's next deadline, unless an earlier one is scheduled already."""
        deadline = machine.engine.deadline()
        if deadline is None or (machine.wakes_at is not None and machine.wakes_at <= max(deadline, self.now_ns)):
            return
        at, life = max(deadline, self.now_ns), machine.life
        machine.wakes_at = at

        def fire() -> None:
            if machine.life == life and machine.wakes_at == at:
                machine.wakes_at = None
                if machine.alive:
                    self.feed(machine, TimerFired())

        self.at(at - self.now_ns, fire)

    def _commit(self, machine: Machine, commit: Commit) -> None:
        """Commit after a random delay, then tell the engine. A crash before the delay is over loses the transaction."""
        life = machine.life

        def finish() -> None:
            if not machine.alive or machine.life != life:
                self.faults["lost write"] += bool(commit.items)
                return
            event: CommitFailed | Committed
            try:
                event = Committed(commit.batch, machine.ledger.commit(commit.items))
            except HamkorError as error:
                event = CommitFailed(commit.batch, error)

            def report_to_engine() -> None:
                if machine.alive and machine.life == life:
                    self.feed(machine, event)

            self.at(self.rng.randrange(MS), report_to_engine)  # a crash here: durable, and nobody was told

        takes_ns = self.rng.randint(1, 2 * self.weather.commit_ms) * MS
        self.at(takes_ns, finish)
        if self.weather.crash_every_s and commit.items and self.rng.randrange(100) < CRASH_IN_COMMIT_PERCENT:
            self.at(self.rng.randrange(takes_ns + MS), partial(self._crash, machine))

    # -- faults ----------------------------------------------------------------------------------

    def _crash(self, machine: Machine) -> None:
        """Stop a machine without warning, perhaps losing its keys' marks, and schedule its restart."""
        if self.calm or not machine.alive:
            return
        self.count("crash", "crashes", machine)
        machine.crashes += 1
        if self.rng.randrange(100) < self.weather.lose_percent:
            self.count("lost files", "loses its marks", machine)
            machine.unmarked |= machine.marks.keys()
            machine.marks.clear()
        self._stop(machine, "it crashed")
        self.at(self.rng.randrange(SECOND, 2 * MINUTE), partial(self._restart, machine))

    def _switch_off(self) -> None:
        """Switch a random machine off for a long time, like a laptop that travels."""
        machine = self.rng.choice(self.machines)
        if not self.calm and machine.alive:
            self.count("away", "is switched off", machine)
            self._stop(machine, "it was switched off")
            self.at(self.interval(self.weather.away_for_s), partial(self._restart, machine))

    def _stop(self, machine: Machine, why: str) -> None:
        machine.alive = False
        machine.life += 1
        machine.wakes_at = None
        self.links.drop_all(machine, why)
        machine.storage.crash()

    def _restart(self, machine: Machine) -> None:
        """Start a machine from its disk, and note any acknowledged entry that it has lost."""
        self.note("starts again", machine)
        machine.storage = machine.storage.reopen()
        machine.ledger = load(machine.storage)
        for entry in machine.acknowledged:
            if machine.ledger.entry(entry.id) is None:
                self.problems.append(
                    f"invariant 2: machine {machine.number} lost acknowledged entry {entry.id.hex()[:12]} in a crash"
                )
        machine.engine = self._make_engine(machine.number, machine.key.public, machine.ledger)
        machine.alive = True
        machine.skew_ms = 0  # the clock is set at a restart
        self.writers.start_again(machine)
        self.links.connect_soon(machine)

    def _back_up(self) -> None:
        """Copy a random machine's disk, and schedule its restoration from that copy."""
        machine = self.rng.choice(self.machines)
        marks = {key: (mark.first_seq, mark.seq, mark.id, mark.pending) for key, mark in machine.marks.items()}
        backup = Backup(machine.storage.snapshot(), marks)
        self.at(self.interval(self.weather.restore_every_s), partial(self._restore, machine, backup))

    def _replace(self) -> None:
        """Give a random machine a new disk that holds only the founding entries."""
        machine = self.rng.choice(self.machines)
        self.count("replace", "gets a new disk", machine)
        self._restore(machine, Backup(self.founding.snapshot, {}))

    def _restore(self, machine: Machine, backup: Backup) -> None:
        """Restore a machine from a backup. Signers who lose their marks do not know what they signed since."""
        if self.calm or not machine.alive:
            return
        self._stop(machine, "it is restored")
        machine.storage.restore(backup.disk)
        self.count("restore", "is put back to an older copy of its disk", machine)
        self.writers.dishonest |= machine.unmarked
        if self.weather.rollback:
            for key, mark in machine.marks.items():
                mark.first_seq, was, mark.id, mark.pending = backup.marks.get(key, (0, None, None, ()))
                if mark.seq != was:
                    self.count("rollback", f"and the mark of {key.hex()[:12]} with it", machine)
                    self.writers.dishonest.add(key)
                mark.seq = was
        ledger = load(machine.storage)
        machine.acknowledged = [entry for entry in machine.acknowledged if ledger.entry(entry.id) is not None]
        self.at(self.rng.randrange(SECOND, MINUTE), partial(self._restart, machine))

    def _fill_disk(self, machine: Machine) -> None:
        """Leave a machine's disk nearly full for up to a minute."""
        self.count("full", "its disk is nearly full", machine)
        machine.storage.full_after(self.rng.randrange(4000))
        self.at(self.rng.randrange(SECOND, MINUTE), lambda: machine.storage.full_after(None))

    # -- the end ----------------------------------------------------------------------------------

    def calm_down(self) -> None:
        """Stop faults and writing, and restore all links. Work in progress continues."""
        self.calm = True
        self.links.heal()
        self.note("everything is repaired")

    def settled(self) -> bool:
        """Return whether all machines are up, have nothing to submit, hold the same entries and have attested them."""
        if not all(machine.alive and machine.pending is None and not machine.outbox for machine in self.machines):
            return False
        same = len({machine.ledger.heads.fingerprint() for machine in self.machines}) == 1
        return same and self.attesters.quiet() and not kept_back(self.machines)
