"""Hostile agencies: their root keys, admins and officers sign any act there is, and hand it to whom they like.

They keep to the form of entries and to nothing else (`random_acts.py`): they certify and revoke one another in circles,
name other people's keys, vote for everything, go on after they were revoked, continue their logs in several ways, and
put acts into compartments, whose bodies they give to some machines and not to others. What they write at one moment
comes to several machines in different orders, so that what one holds as void another never takes in.

They draw from their own random stream, so that adding them changes nothing else that a seed decides.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial
from hashlib import sha256
from random import Random
from typing import Final

from keys.signing import SigningKey
from protocol.acts import Revoke, encode_act
from protocol.codec import pack, unpack_row
from protocol.entry import EntryId, Place, sign_row
from protocol.frame import Run
from protocol.limits import TIME_MS_MAX
from sim.actors.agencies import Agencies
from sim.actors.random_acts import KINDS, RandomActs
from sim.actors.writers import Writers
from sim.machines.founding import ROGUES, Founding, key_of
from sim.machines.stage import Machine, Stage

STAFF: Final = (6, 1, 3, 3, 1)  # each agency's keys, weighted by how often they write; the first is its root key
AT_ONCE: Final = 4  # the most keys that write at one moment, entries of each, and machines that get them


@dataclass(slots=True, eq=False)
class _Log:
    """A key's entries on the branch that it continues."""

    signer: SigningKey
    agency: str
    # each row with its body, and as it may travel without
    rows: list[tuple[bytes, bytes]] = field(default_factory=list)
    ids: list[EntryId] = field(default_factory=list)
    time_ms: int = 0


class Hostile:
    """The hostile agencies of one world."""

    def __init__(self, stage: Stage, writers: Writers, agencies: Agencies, founding: Founding) -> None:
        self._rng = Random(f"hostile world {stage.seed}")
        self._stage = stage
        self._writers = writers
        self._agencies = agencies
        self._network_id = founding.charter.network_id
        self._logs = [
            _Log(key_of(founding.name, agency, n) if n else key_of(founding.name, agency), agency)
            for agency in ROGUES
            for n in range(len(STAFF))
        ]
        signers = [(log.signer, log.agency) for log in self._logs]
        writers.dishonest.update(log.signer.public for log in self._logs)
        nodes = [machine.key.public for machine in stage.machines]
        self._random_acts = RandomActs(self._rng, signers, nodes, agencies.spares_machines)
        for log in self._logs[:: len(STAFF)]:
            for body in self._random_acts.first_bodies(log.agency):
                self._sign(log, body)
        stage.every(stage.weather.hostile_every_s, self._write_and_deliver)

    def _write_and_deliver(self) -> None:
        """Let some keys write at once, and give their entries to some machines, each in a different order."""
        rng = self._rng
        others = [officer for machine in self._stage.machines for officer in machine.officers]
        self._random_acts.look(self._writers.signed, [*others, *self._agencies.keys()])
        writing = rng.choices(range(len(self._logs)), STAFF * len(ROGUES), k=rng.randint(1, AT_ONCE))
        for at in sorted(set(writing)):
            self._write(self._logs[at])
        alive = [machine for machine in self._stage.machines if machine.alive]
        if rng.randrange(2):
            self._race(alive)
        for machine in rng.sample(alive, min(len(alive), rng.randint(1, AT_ONCE))):
            chosen_logs = rng.sample(self._logs, rng.randint(1, len(self._logs)))
            if rng.randrange(2):
                chosen_logs.sort(key=self._logs.index)  # certifiers before the keys that they certify
            self._deliver(machine, chosen_logs)

    def _race(self, machines: Sequence[Machine]) -> None:
        """Let a root key revoke a key that keeps writing. Machines get the two logs in different orders."""
        rng = self._rng
        first = rng.randrange(len(ROGUES)) * len(STAFF)
        root, other = self._logs[first], self._logs[first + rng.randrange(1, len(STAFF))]
        last = other.ids[-1] if other.ids else None
        self._sign(root, encode_act(Revoke(other.signer.public, max(0, len(other.ids) - 1), last, "")))
        self._write(other)
        for machine in machines:
            self._deliver(machine, rng.sample((root, other), 2))

    def _deliver(self, machine: Machine, logs: Sequence[_Log]) -> None:
        """Submit at a machine, in this order, what it lacks of these logs."""
        self._stage.count("hostile", f"gets acts of {len(logs)} hostile keys", machine)
        machine.outbox.extend(partial(self._make_missing_run, machine, log) for log in logs)
        self._writers.hand_in(machine)

    def _write(self, log: _Log) -> None:
        """Add a few random entries to a log; now and then, fork it at an earlier entry first."""
        rng, random_acts = self._rng, self._random_acts
        if log.ids and rng.randrange(24) == 0:
            start = rng.randrange(len(log.ids)) if rng.randrange(4) == 0 else len(log.ids) - 1
            del log.rows[start:], log.ids[start:]
        now_ms = self._stage.now().wall_ms
        for _ in range(rng.randint(1, AT_ONCE)):
            log.time_ms = max(log.time_ms, rng.choice((0, now_ms, now_ms, now_ms + rng.randrange(10**12))))
            kind = "act" if rng.randrange(8) else rng.choice(KINDS)
            self._sign(log, random_acts.body(log.agency), kind, random_acts.refs(), random_acts.space())

    def _sign(
        self, log: _Log, body: bytes, kind: str = "act", refs: Sequence[EntryId] = (), space: bytes | None = None
    ) -> None:
        """Sign one more entry of a hostile log, and record it for the model."""
        place = Place(log.signer.public, len(log.ids), log.ids[-1] if log.ids else None)
        row = sign_row(
            log.signer,
            self._network_id,
            place,
            kind=kind,
            body=body,
            refs=refs,
            space=space,
            time_ms=min(log.time_ms, TIME_MS_MAX),
        )
        after = self._writers.note(row, place)
        assert after.prev is not None
        log.ids.append(after.prev)
        log.rows.append((row, without_body(row)))

    def _make_missing_run(self, machine: Machine, log: _Log) -> Run | None:
        """Return the part of a log that a machine lacks, sometimes with entries that it has, or None."""
        key, start = log.signer.public, len(log.ids)
        while start and machine.ledger.ids_at(key, [start - 1]) != [(start - 1, log.ids[start - 1])]:
            start -= 1
        if start == len(log.ids):
            return None
        if start and self._rng.randrange(8) == 0:
            start = self._rng.randrange(start)
        rows = tuple(row[self._rng.randrange(2)] for row in log.rows[start:])
        return Run(key, start, log.ids[start - 1] if start else None, rows)


def without_body(row: bytes, *, plain: bool = False) -> bytes:
    """Return a row without its body if it is in a compartment or `plain` is set, and otherwise the row as it is."""
    kind, time_ms, refs, space, body, signature = unpack_row(row)
    if (space is None and not plain) or not isinstance(body, bytes):
        return row
    return bytes(pack([kind, time_ms, refs, space, [len(body), sha256(body).digest()], signature]))
