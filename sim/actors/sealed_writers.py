"""Simulated people who seal entries (SPEC.md 13), and nodes that hand newcomers their keys.

They come, move between units, lose their keys and get new ones; what they know is what their machine holds. Some offer
keys for what they do not read, and copy others' boxes. `sim/checks/access_judge.py` judges what comes of it.

Everything about them is drawn from a stream of their own: a world without them is the same as if they did not exist.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from random import Random
from typing import Final

from keys.sealing import Secret, seal_secret
from keys.signing import PublicKey, SigningKey
from ledger.authority.evaluate import Authority
from ledger.compartments.catalogue import Catalogue, hold
from ledger.compartments.encryption import prepare
from ledger.compartments.key_repair import Draft as Sealed
from ledger.compartments.key_repair import help_out, lacks, lacks_now, state
from ledger.compartments.lists import change_list
from ledger.compartments.people import People, people
from ledger.compartments.ring import Ring, seal_to
from ledger.compartments.scope import compartment, readers_of
from ledger.compartments.usable_keys import recipients
from ledger.search.sqlite.index_rows import SEALING
from protocol.compartment import (
    Addition,
    Definition,
    Grantee,
    Removal,
    Space,
    definition,
    encode_readers,
    list_definition,
)
from protocol.sealed_body import Content, contents
from protocol.sealed_keys import Keys, Known, encode_keys, epoch_name, proof_of
from sim.actors.agencies import Agencies
from sim.actors.writers import Spaced, Writers
from sim.machines.founding import AGENCIES, Founding, key_of
from sim.machines.stage import MS, Machine, Stage

HELP_S: Final = 30  # between a node's looks at who lacks a key
CARE_S: Final = 20  # between looks at who has no certificate, or needs a new key
OWNER: Final = 1  # the agency that owns the last compartment
TEAM: Final = "team"  # a unit in which people of all agencies serve
_ROWS: Final = 1 << 20


@dataclass(slots=True, eq=False)
class Person:
    """A person, whose key is replaced after a loss."""

    key: SigningKey
    which: int  # agency
    name: str
    home: Machine
    unit: str


@dataclass(frozen=True, slots=True)
class Heard:
    """A machine's knowledge at the moment when somebody sealed an entry there."""

    readers: Mapping[Space, frozenset[Grantee]]  # of each compartment
    authority: Authority
    held: Mapping[PublicKey, int]  # how much of each log
    forks: Mapping[PublicKey, int]

    def has_all_of(self, other: "Heard", forks: Mapping[PublicKey, int]) -> bool:
        """Whether this has every entry that `other` has, apart from those that are void here.

        forks: those of the whole world. If a log's fork is unknown here, this may hold another branch.
        """
        for key, size in other.held.items():
            have, standing = self.held.get(key, 0), self.authority.of(key)
            void = not self.authority.speaks(key) and (standing is None or not standing.counts(have))
            if (have < size and not void) or (key not in self.forks and forks.get(key, size) < size):
                return False
        return other.forks.keys() <= self.forks.keys()


@dataclass(frozen=True, slots=True)
class SealedNote:
    """A sealed entry: its content, its readers, and its writer's knowledge."""

    content: Content
    definition: Definition
    heard: Heard


class SealedWriters:
    """The people of one world who seal, and what they wrote."""

    def __init__(self, stage: Stage, writers: Writers, agencies: Agencies, founding: Founding) -> None:
        self._rng = Random(f"sealed world {stage.seed}")
        self._stage = stage
        self._writers = writers
        self._agencies = agencies
        self.network_id = founding.charter.network_id
        self._made = 0
        self._since: dict[tuple[int, bytes, bytes], int] = {}  # when a node first saw that somebody lacks a key
        self._views: dict[int, tuple[object, People]] = {}  # who is who, as long as it stays so
        self.keys: dict[PublicKey, SigningKey] = {}  # of all people, also those that were lost
        self.notes: dict[bytes, SealedNote] = {}  # by the body of the entry
        self.givers: list[Heard] = []  # what those knew who sealed keys for others
        self.offered: list[tuple[PublicKey, Space, bytes, Secret]] = []  # by whom, for what, its name
        roots = [key_of(founding.name, agency).public for agency in AGENCIES]
        self.people = [
            self._join(which, n, stage.machines[(which + n) % len(stage.machines)])
            for which in range(len(AGENCIES))
            for n in range(2)
        ]
        self.definitions = _definitions(roots)
        self.list = list_definition(roots[OWNER], "shamol")
        if stage.weather.lists_every_s:
            self.definitions.insert(0, self.list)
            stage.every(stage.weather.lists_every_s, self._race)
        every_s = stage.weather.sealed_every_s
        stage.every(min(CARE_S, every_s), self._care)
        stage.every(every_s, self._write)
        stage.every(3 * every_s, self._move)
        stage.every(3 * every_s, self._change)
        stage.every(5 * every_s, self._meddle)
        for machine in stage.machines if every_s else ():
            stage.every(HELP_S, partial(self._help, machine))

    # -- who there is -----------------------------------------------------------------------------

    def _join(self, which: int, n: int, home: Machine) -> Person:
        """The first of an agency's people serve where its node is."""
        return Person(self._new_key(which), which, f"{AGENCIES[which]} {n}", home, TEAM if n else f"unit-{which}")

    def _new_key(self, which: int) -> SigningKey:
        self._made += 1
        key = key_of(self._stage.seed, "sealed", self._made)
        self.keys[key.public] = key
        self._writers.agency[key.public] = AGENCIES[which]  # it may be revoked like any officer's
        return key

    def _care(self) -> None:
        """Replace lost and revoked keys, and certify the keys that have no certificate."""
        which = self._rng.randrange(len(AGENCIES))
        authority, lacking = self._agencies.authority(which), []
        for person in [one for one in self.people if one.which == which]:
            standing = authority.of(person.key.public)
            ended = standing is not None and standing.ended is not None
            if ended or person.key.public in self._writers.silent or self._rng.randrange(20) == 0:
                person.key = self._new_key(which)
            if authority.of(person.key.public) is None:
                lacking.append((person.key, person.name, person.unit))
        self._agencies.certify(which, lacking)

    def _move(self) -> None:
        """Move a random person to another unit."""
        person = self._rng.choice(self.people)
        person.unit = self._rng.choice((TEAM, f"unit-{person.which}", ""))
        self._agencies.certify(person.which, [(person.key, person.name, person.unit)])

    # -- what they write --------------------------------------------------------------------------

    def view(self, machine: Machine) -> Catalogue:
        """A machine's catalogue of compartments."""
        ledger = machine.ledger
        known = ledger.authority, ledger.acts, _forks(machine)
        if machine.number not in self._views or self._views[machine.number][0] != known:
            self._views[machine.number] = known, people(*known)
        rows = [row for row in ledger.kept(0, _ROWS)[0] if row.kind in SEALING]
        return hold(self.network_id, self._views[machine.number][1]).with_rows(rows)

    def _ask(self, person: Person, make: "partial[Sequence[Spaced]]") -> None:
        """Have somebody write at home, if they can."""
        machine, key = person.home, person.key.public
        if machine.alive and not machine.outbox and machine.ledger.authority.may_write(key):
            self._writers.ask(machine, person.key, make)

    def _write(self) -> None:
        person = self._rng.choice(self.people)
        self._ask(person, partial(self._seal, person))

    def _seal(self, person: Person) -> Sequence[Spaced]:
        """Act as `hamkor` does: a reader gives missing keys, and a writer repairs all keys before sealing."""
        machine, ring = person.home, Ring(person.key)
        held = self.view(machine)
        if self._rng.randrange(3) == 0:
            return self._note_giver(machine, held, help_out(held, ring, lacks_now(held, ring), self._rng.randbytes))
        mine = self._readable(person, held)
        if not mine:
            return []
        where = self._rng.choice(mine)
        pen = prepare(held, ring, where, self._rng.randbytes)
        text = f"{person.name} at {self._stage.now_ns}, {len(self.notes)}"
        content = contents("record", (), text.encode())
        sealed = pen.seal(content)
        self.notes[sealed.body] = SealedNote(content, where, self._knowledge(machine, held))
        self._stage.faults["sealed"] += 1
        return [*self._note_giver(machine, held, pen.drafts), *_spaced([sealed])]

    def _note_giver(self, machine: Machine, held: Catalogue, drafts: Sequence[Sealed]) -> list[Spaced]:
        """Return the drafts for signing. If they give keys, record the machine's knowledge for the judge."""
        if any(draft.kind == "keys" for draft in drafts):
            self.givers.append(self._knowledge(machine, held))
        return _spaced(drafts)

    def _knowledge(self, machine: Machine, held: Catalogue) -> Heard:
        readers = {one.space(self.network_id): frozenset(readers_of(held, one)[0]) for one in self.definitions}
        sizes = {key: log.held for key in held.people.last if (log := machine.ledger.log(key)) is not None}
        return Heard(readers, held.people.authority, sizes, held.people.forks)

    def _readable(self, person: Person, held: Catalogue) -> list[Definition]:
        """The compartments that a person reads."""
        return [one for one in self.definitions if person.key.public in compartment(held, one).people]

    def _change(self) -> None:
        """Somebody adds or takes out readers of a compartment that has an owner; mostly the owner's people."""
        owned = self.definitions[-1]
        owners = [person for person in self.people if person.which == OWNER]
        person = self._rng.choice(self._rng.choice((self.people, owners, owners)))
        self._ask(person, partial(self._change_readers, person, owned))

    def _change_readers(self, person: Person, owned: Definition) -> Sequence[Spaced]:
        space = owned.space(self.network_id)
        others = [one for found in self.definitions for one in found.readers]
        readers = (self._rng.choice(self._rng.choice((others, owned.readers))),)
        if self._rng.randrange(2):
            said = encode_readers(Removal(space, readers))
        else:
            changes = self.view(person.home).changes.get(space, ())
            saw = sorted(one.id for one in changes if isinstance(one.change, Removal))
            said = encode_readers(Addition(space, readers, tuple(saw)))
        return [("readers", said, (), None)]

    def _race(self) -> None:
        """The owner's officers add or remove one reader of the named list at once, and that person may leave."""
        subject = self._rng.choice(self.people)
        agency = subject.home.ledger.charter.agency(AGENCIES[subject.which]) if subject.home.alive else None
        if agency is None:
            return
        reader = self._rng.choice((Grantee(agency.key, name=subject.name), Grantee(agency.key, TEAM)))
        for person in self.people:
            if person.which == OWNER or (person is subject and self._rng.randrange(4) == 0):
                self._ask(person, partial(self._change_list, person, reader))

    def _change_list(self, person: Person, reader: Grantee) -> Sequence[Spaced]:
        """As `hamkor readers` does it."""
        held = self.view(person.home)
        add, remove = ([reader], []) if person.which == OWNER and self._rng.randrange(4) else ([], [reader])
        self._stage.faults["changed list"] += 1
        return [*_spaced(state(held, self.list)), *((*one, None) for one in change_list(held, self.list, add, remove))]

    def _help(self, machine: Machine) -> None:
        """A node seals keys for those who lack them, when its turn has come."""
        key = machine.key.public
        if not machine.alive or machine.outbox or not machine.ledger.authority.may_write(key):
            return
        held, ring = self.view(machine), Ring(machine.key)
        due, lacking = [], lacks(held, ring)
        known = {(machine.number, one.scope.space, one.asked) for one in lacking}
        self._since = {one: when for one, when in self._since.items() if one[0] != machine.number or one in known}
        for one in lacking:
            since = self._since.setdefault((machine.number, one.scope.space, one.asked), self._stage.now_ns)
            due += [one] if self._stage.now_ns - since >= one.wait_ms * MS else []
        if due:
            drafts = self._note_giver(machine, held, help_out(held, ring, due, self._rng.randbytes))
            self._stage.faults["helped"] += 1
            self._writers.ask(machine, machine.key, lambda: drafts)

    # -- who means ill ----------------------------------------------------------------------------

    def _meddle(self) -> None:
        """Let somebody offer a key of their own, or pass off another's key as one for a different space."""
        person = self._rng.choice(self.people)
        meddle = self._rng.choice((self._offer, self._offer, self._copy))
        self._ask(person, partial(meddle, person, self._rng.choice(self.definitions)))

    def _offer(self, person: Person, where: Definition) -> Sequence[Spaced]:
        """A key that is well made, but for who made it and for one box; of a reader it is a good one."""
        held, giver = self.view(person.home), person.key.public
        if mine := self._readable(person, held):
            where = self._rng.choice((where, self._rng.choice(mine)))
        scope = compartment(held, where)
        secret = Secret(self._rng.randbytes(32))
        found = recipients(held, scope)
        boxes = {one: seal_to(secret, giver, one) or b"" for one in sorted(found.people)}
        circles = {one: seal_secret(secret, giver, one) or b"" for one in sorted(found.circles)}
        if boxes and self._rng.randrange(2):
            boxes[self._rng.choice(list(boxes))] = bytes(80)
        elif circles:
            circles[self._rng.choice(list(circles))] = bytes(80)
        made = tuple(sorted(Known(log, seq) for log, seq in held.last.items()))
        said = Keys(epoch_name(secret, scope.space), boxes, circles, made=made, proof=proof_of(secret, giver))
        self.offered.append((giver, scope.space, said.key, secret))
        self._stage.faults["offered key"] += 1
        return [("keys", encode_keys(said), (), scope.space)] if boxes or circles else []

    def _copy(self, person: Person, where: Definition) -> Sequence[Spaced]:
        held = self.view(person.home)
        entries = [one.keys for found in held.epochs.values() for one in found]
        if not entries:
            return []
        self._stage.faults["copied key"] += 1
        made = tuple(sorted(Known(log, seq) for log, seq in held.last.items()))
        return [("keys", encode_keys(replace(self._rng.choice(entries), made=made)), (), where.space(self.network_id))]


def _definitions(roots: Sequence[PublicKey]) -> list[Definition]:
    first, second, third, fourth = roots
    return [
        definition([Grantee(first)]),
        definition([Grantee(first, "unit-0"), Grantee(second, TEAM)]),
        definition([Grantee(one, TEAM) for one in roots]),
        definition([Grantee(third, name=f"{AGENCIES[2]} 0"), Grantee(fourth, "unit-3")]),
        definition([Grantee(second, "unit-1"), Grantee(third)], owner=roots[OWNER], nonce=bytes(16)),
    ]


def _spaced(drafts: Sequence[Sealed]) -> list[Spaced]:
    return [(one.kind, one.body, (), one.space) for one in drafts]


def _forks(machine: Machine) -> dict[PublicKey, int]:
    found: dict[PublicKey, int] = {}
    for key, seq, _ in machine.ledger.forks():
        found[key] = min(seq, found.get(key, seq))
    return found
