"""The writers of a simulated world, officers and thieves of their keys, and the signing that all actors use.

Every entry that was ever signed is remembered here in a plain dictionary, from which `sim/checks/model.py` works. A
signer keeps a high-water mark as a real one does (`keys/mark.py`), apart from the ledger's disk.
"""

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from keys.errors import MarkError
from keys.mark import Mark
from keys.signing import PublicKey, SigningKey
from node.engine.events import Reply, Submitted
from protocol.body import encode_record
from protocol.codec import pack, unpack_row
from protocol.entry import EntryId, Place, open_row
from protocol.frame import Draft, Run, dated, sign_run
from sim.machines.founding import AGENCIES, GUESTS, Founding, key_of
from sim.machines.stage import MINUTE, SECOND, Acknowledged, Machine, Stage

NOWHERE: Final = Path("/nonexistent/mark")  # marks are kept in memory
ALL: Final = AGENCIES + GUESTS

type Spaced = tuple[str, bytes, Sequence[EntryId], bytes | None]  # a draft with its `space`
type Drafts = Sequence[Draft] | Sequence[Spaced]


class MemoryMark(Mark):
    """A high-water mark that is kept in memory, so that it survives whatever happens to its machine's disk."""

    def _save(self) -> None:
        self.lost = False


class Written(NamedTuple):
    """An entry that somebody signed, whatever became of it."""

    id: EntryId
    key: PublicKey
    seq: int
    prev: EntryId | None
    refs: tuple[EntryId, ...]
    kind: str
    body: bytes
    holds: bool  # whether its own signature is valid
    space: bytes | None = None  # a body in one may be here and not there, so nothing can depend on it


class Writers:
    """Everyone who writes records, and all that was written."""

    def __init__(self, stage: Stage, founding: Founding) -> None:
        self.signed: dict[EntryId, Written] = {}
        self.dishonest: set[PublicKey] = set()  # keys that may have signed twice for one place
        self.agency: dict[PublicKey, str] = {}  # officer -> their agency
        self.silent: set[PublicKey] = set()  # keys whose mark is barred
        self.when: dict[EntryId, int] = {}  # records and steps signed by a right clock -> when that was
        self._stage = stage
        self._network_id = founding.charter.network_id
        self._hired = 0
        self._founded: dict[PublicKey, tuple[int, EntryId | None]] = {}
        for run in founding.runs:
            place = run.place
            for row in run.rows:
                place = self.note(row, place)
            self._founded[run.key] = (place.seq, place.prev)
        weather = stage.weather
        for machine in stage.machines:
            if not weather.writers or machine.number < weather.writers:
                for n in range(weather.officers):
                    machine.officers.append(self._hire(ALL[(machine.number + n) % len(ALL)]))
                stage.every(weather.write_every_s, partial(self._write, machine))
        if weather.twice:
            stage.at(stage.rng.randrange(MINUTE, 4 * MINUTE), self._use_copied_key)
        if weather.branches:
            stage.at(stage.rng.randrange(MINUTE, 4 * MINUTE), self._branch)

    def _hire(self, agency: str) -> SigningKey:
        """Return the key of a new officer of an agency, who is not certified yet."""
        self._hired += 1
        officer = key_of(self._stage.seed, "officer", self._hired)
        self.agency[officer.public] = agency
        return officer

    def note(self, row: bytes, place: Place, *, holds: bool = True) -> Place:
        """Record a signed row for the model, and return the place after it.

        `holds` says that its signature is valid.
        """
        entry = open_row(row, place)
        self.signed[entry.id] = Written(
            entry.id, entry.key, entry.seq, entry.prev, entry.refs, entry.kind, entry.body or b"", holds, entry.space
        )
        return entry.after

    # -- records ----------------------------------------------------------------------------------

    def _write(self, machine: Machine) -> None:
        """Let a random officer of this machine write one to four records, once they are certified here."""
        rng = self._stage.rng
        officer_index = rng.randrange(len(machine.officers))
        officer = machine.officers[officer_index]
        authority = machine.ledger.authority
        if not machine.alive or machine.outbox or authority.of(officer.public) is None:
            return
        if not authority.may_write(officer.public) or officer.public in self.silent:  # somebody takes over
            machine.officers[officer_index] = self._hire(AGENCIES[machine.number % len(AGENCIES)])
            return
        text = f"{machine.number} at {self._stage.now_ns}"
        drafts = [(text, n) for n in range(rng.randint(1, 4))]
        self.ask(machine, officer, lambda: [_draft_record(*draft) for draft in drafts])

    def ask(self, machine: Machine, signer: SigningKey, make: Callable[[], Drafts]) -> None:
        """Queue a write at a machine: when its turn comes, `signer` signs what `make` then returns, if anything."""
        machine.outbox.append(lambda: self._sign(machine, signer, make()))
        self.hand_in(machine)

    def _sign(self, machine: Machine, signer: SigningKey, drafts: Drafts) -> Run | None:
        """Sign drafts as `hamkor` does. Return None without authority, on a forked log, or if the mark forbids it."""
        head = machine.ledger.heads.get(signer.public)
        if not drafts or head.forked or not machine.ledger.authority.may_write(signer.public):
            return None
        mark = machine.marks.get(signer.public) or self._begin_mark(machine, signer.public)
        if self._check_mark(machine, mark) != "ok":
            return self._get_pending_run(machine, mark)
        run = self.sign(machine, signer, Place(signer.public, head.size, head.id), drafts)
        mark.seq, mark.id = run.end - 1, next(reversed(self.signed))
        mark.first_seq, mark.pending, mark.lost = run.seq, run.rows, False
        return run

    def _begin_mark(self, machine: Machine, key: PublicKey) -> Mark:
        """Create a key's mark at a machine: at its founding acts, or in the lost state if its mark was lost."""
        mark = machine.marks[key] = MemoryMark(NOWHERE, key)
        if key not in machine.unmarked:
            mark.adopt(*self._founded.get(key, (0, None)))
        return mark

    def _check_mark(self, machine: Machine, mark: Mark) -> str:
        """Return the mark's verdict on signing. A lost mark is recreated once the machine has caught up with a peer."""
        head = machine.ledger.heads.get(mark.public)
        try:
            state = mark.check(head.size, head.id)
        except MarkError:
            self._stage.count("refused", f"may not sign with {_shorten_key(mark.public)}: its mark forbids it", machine)
            if mark.seq is None or head.size > mark.seq + 1:
                self.silent.add(mark.public)  # another copy has signed: never again
            return "refused"
        if state == "lost" and any(peer.same_ms is not None for peer in machine.engine.peers.values()):
            mark.adopt(head.size, head.id)
            return "ok"
        return state

    def _get_pending_run(self, machine: Machine, mark: Mark) -> Run | None:
        """Return the run that was signed here and never stored, or None if there is none or the log lacks more."""
        if self._check_mark(machine, mark) != "resubmit" or not machine.ledger.authority.may_write(mark.public):
            return None
        return Run(mark.public, mark.first_seq, machine.ledger.heads.get(mark.public).id, mark.pending)

    def sign(self, machine: Machine, signer: SigningKey, place: Place, drafts: Drafts, *, bad: int = 0) -> Run:
        """Sign entries at `place`, even if that forks the log. The first `bad` of them get invalid signatures."""
        log = machine.ledger.log(signer.public)
        wall_ms = self._stage.now(machine).wall_ms
        now_ms = max(wall_ms, 0 if log is None else log.time_ms)
        rows: list[bytes] = []
        first = place
        spaces = [draft[3] if len(draft) == 4 else None for draft in drafts]
        for index, draft in enumerate(dated([draft[:3] for draft in drafts], wall_ms, now_ms)):
            run, _ = sign_run(signer, self._network_id, place, [draft], now_ms, spaces[index : index + 1])
            row = run.rows[0]
            if index < bad:
                fields = unpack_row(row)
                row = bytes(pack([*fields[:5], bytes(64)]))
            rows.append(row)
            place = self.note(row, place, holds=index >= bad)
            if not machine.skew_ms and place.prev is not None and draft[0] in ("record", "step"):
                self.when[place.prev] = wall_ms
        return Run(first.key, first.seq, first.prev, tuple(rows))

    # -- copied keys ------------------------------------------------------------------------------

    def _use_copied_key(self) -> None:
        """Let a distant thief write with the first officer's key, at or just before the end of the log there."""
        stage = self._stage
        officer, thief = stage.machines[0].officers[0], stage.machines[len(stage.machines) // 2]
        head = thief.ledger.heads.get(officer.public)
        if stage.calm or head.forked:
            return
        if not thief.alive or thief.outbox or thief.pending is not None or head.size < 3:
            stage.at(MINUTE // 2, self._use_copied_key)
            return
        stage.count("twice", "writes with an officer's copied key", thief)
        self._continue_log(thief, officer, head.size - stage.rng.randrange(3), "written by another", 2, 0)
        stage.at(2 * MINUTE, self._use_copied_key)  # until it is found out

    def _branch(self) -> None:
        """Let an officer continue a log in several ways at once, each at another machine, some with bad signatures."""
        stage, rng = self._stage, self._stage.rng
        if stage.calm:
            return
        author = stage.machines[-1].officers or stage.machines[0].officers
        officer = author[0]
        ready = [m for m in stage.machines if m.alive and m.ledger.heads.get(officer.public).size >= 2]
        if len(ready) < 2 or any(m.ledger.heads.get(officer.public).forked for m in ready):
            stage.at(MINUTE // 2, self._branch)
            return
        base = min(m.ledger.heads.get(officer.public).size for m in ready) - rng.randrange(2)
        for n, machine in enumerate(rng.sample(ready, min(len(ready), stage.weather.branches))):
            if machine.pending is None and not machine.outbox:
                stage.count(
                    "branches", f"continues {_shorten_key(officer.public)} at {base} in a way of its own", machine
                )
                self._continue_log(machine, officer, base, f"branch {n}", rng.randint(2, 4), rng.randrange(2))

    def _continue_log(self, machine: Machine, signer: SigningKey, seq: int, text: str, count: int, bad: int) -> None:
        """Sign `count` records from `seq` on, whatever the log has there already, and submit them at a machine."""
        before = machine.ledger.ids_at(signer.public, [seq - 1])
        if not before:
            return
        self.dishonest.add(signer.public)
        place = Place(signer.public, seq, before[0][1])
        run = self.sign(machine, signer, place, [_draft_record(text, n) for n in range(count)], bad=bad)
        self.hand_in_signed(machine, run)

    # -- handing in -------------------------------------------------------------------------------

    @staticmethod
    def is_waiting(machine: Machine) -> bool:
        """Return whether a machine has submitted a run and got no answer yet."""
        return machine.pending is not None

    def hand_in_signed(self, machine: Machine, run: Run) -> None:
        """Submit a run that was signed elsewhere."""
        machine.outbox.append(lambda: run)
        self.hand_in(machine)

    def hand_in(self, machine: Machine) -> None:
        """Submit a machine's next queued run, unless one is still waiting for its answer."""
        if not machine.alive:
            return
        while machine.pending is None and machine.outbox:
            machine.pending = machine.outbox.popleft()()
            if machine.pending is not None:
                self._submit(machine)

    def start_again(self, machine: Machine) -> None:
        """After a restart, resubmit the rows that were signed and never stored, without signing again."""
        machine.pending = None
        for mark in machine.marks.values():
            machine.outbox.append(partial(self._get_pending_run, machine, mark))
        self.hand_in(machine)

    def _submit(self, machine: Machine) -> None:
        if machine.pending is not None:
            machine.requests += 1
            self._stage.feed(machine, Submitted(machine.requests, (machine.pending,)))

    def replied(self, machine: Machine, reply: Reply) -> None:
        """Handle the engine's answer to a submitted run: retry after an error, or record it and submit the next."""
        run, outcome = machine.pending, reply.outcome
        if run is None or reply.request != machine.requests:
            return
        if reply.error is not None or outcome is None:
            self._stage.at(SECOND, self._unless_restarted(machine, lambda: self._submit(machine)))
            return
        early = [aside for aside in outcome.set_aside if aside.reason == "gap"]
        if run.key not in self.dishonest and (outcome.refused is not None or early or outcome.diverged):
            self._stage.problems.append(f"machine {machine.number}: its own entries were not admitted: {outcome}")
        self._check_rival(machine, run)
        machine.pending = None
        if not (outcome.refused or outcome.set_aside or outcome.diverged or outcome.forks):
            place = run.place
            for row in run.rows:
                place = open_row(row, place).after
                machine.acknowledged.append(Acknowledged(run.key, place.seq - 1, place.prev or EntryId(b"")))
        self._stage.at(0, self._unless_restarted(machine, lambda: self.hand_in(machine)))

    def _check_rival(self, machine: Machine, run: Run) -> None:
        """Check that a machine which saw a rival of an entry that it counts has recorded a fork."""
        log = machine.ledger.log(run.key)
        if log is None:
            return
        place = run.place
        for row in run.rows:
            place = open_row(row, place).after
            seq = place.seq - 1
            stored = machine.ledger.ids_at(run.key, [seq])
            is_fork_known = log.forked_at is not None and log.forked_at <= seq
            if seq >= log.size or is_fork_known or not stored:
                return
            if stored[0][1] != place.prev:
                message = (
                    f"invariant 4: machine {machine.number} saw log {_shorten_key(run.key)} written twice and hides it"
                )
                self._stage.problems.append(message)
                return

    @staticmethod
    def _unless_restarted(machine: Machine, action: Callable[[], None]) -> Callable[[], None]:
        """Wrap `action` so that it does nothing if the machine is down or has restarted by then."""
        life = machine.life
        return lambda: action() if machine.alive and machine.life == life else None


def _draft_record(text: str, n: int) -> Draft:
    return ("record", encode_record("sitrep", {"text": text, "n": n}), ())


def _shorten_key(key: bytes) -> str:
    return key.hex()[:12]
