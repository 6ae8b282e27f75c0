"""Simulated people who seal entries (SPEC.md 13), and nodes that give newcomers their keys.

They come, move between units, lose their keys and get new ones; what they know is what their machine holds. Some offer
keys for what they do not read, and copy others' boxes. `sim/checks/access_judge.py` judges what comes of it.

They draw from their own random stream, so that adding them changes nothing else that a seed decides.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from random import Random
from typing import Final

from keys.sealing import Secret, seal_secret
from keys.signing import PublicKey, SigningKey
from ledger.authority.evaluate import Authority
from ledger.compartments.catalogue import Catalogue, empty_catalogue
from ledger.compartments.encryption import prepare
from ledger.compartments.key_repair import Draft as Sealed
from ledger.compartments.key_repair import draft_missing_keys, list_suppliable_keys, schedule_missing_keys, state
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
from protocol.sealed_keys import Keys, KnownPosition, encode_keys, epoch_name, proof_of
from sim.actors.agencies import Agencies
from sim.actors.writers import Spaced, Writers
from sim.machines.founding import AGENCIES, Founding, key_of
from sim.machines.stage import MS, Machine, Stage

HELP_S: Final = 30  # between a node's checks of who lacks a key
CARE_S: Final = 20  # between checks of who has no certificate, or needs a new key
OWNER: Final = 1  # the agency that owns the last compartment
TEAM: Final = "team"  # a unit in which people of all agencies serve
_ROWS: Final = 1 << 20


@dataclass(slots=True, eq=False)
class Person:
    """A person, whose key is replaced after a loss."""

    key: SigningKey
    which: int  # the index of their agency
    name: str
    home: Machine
    unit: str


@dataclass(frozen=True, slots=True)
class Heard:
    """A machine's knowledge at the moment when somebody sealed an entry there."""

    readers: Mapping[Space, frozenset[Grantee]]  # of each compartment
    authority: Authority
    held: Mapping[PublicKey, int]  # how many entries of each log
    forks: Mapping[PublicKey, int]

    def has_all_of(self, other: "Heard", forks: Mapping[PublicKey, int]) -> bool:
        """Return whether this has every entry that `other` has, apart from those that are void here.

        `forks` are those of the whole world. If a log's fork is unknown here, this may hold another branch.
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
        self._keys_made = 0
        self._since: dict[tuple[int, bytes, bytes], int] = {}  # when a node first saw that somebody lacks a key
        self._views: dict[int, tuple[object, People]] = {}  # who is who, as long as it stays so
        self.keys: dict[PublicKey, SigningKey] = {}  # of all people, also those that were lost
        self.notes: dict[bytes, SealedNote] = {}  # by the body of the entry
        self.givers: list[Heard] = []  # what those knew who sealed keys for others
        self.offered: list[tuple[PublicKey, Space, bytes, Secret]] = []  # by whom, for what, its name
        roots = [key_of(founding.name, agency).public for agency in AGENCIES]
        self.people = [
            self._make_person(which, n, stage.machines[(which + n) % len(stage.machines)])
            for which in range(len(AGENCIES))
            for n in range(2)
        ]
        self.definitions = _define_compartments(roots)
        self.list = list_definition(roots[OWNER], "shamol")
        if stage.weather.lists_every_s:
            self.definitions.insert(0, self.list)
            stage.every(stage.weather.lists_every_s, self._race)
        every_s = stage.weather.sealed_every_s
        stage.every(min(CARE_S, every_s), self._renew_keys)
        stage.every(every_s, self._write_sealed)
        stage.every(3 * every_s, self._move)
        stage.every(3 * every_s, self._start_readers_change)
        stage.every(5 * every_s, self._meddle)
        for machine in stage.machines if every_s else ():
            stage.every(HELP_S, partial(self._give_missing_keys, machine))

    # -- who there is -----------------------------------------------------------------------------

    def _make_person(self, agency_index: int, n: int, home: Machine) -> Person:
        """Return person number `n` of an agency.

        The first serves in the unit of its node, the others in the joint team.
        """
        return Person(
            self._make_key(agency_index),
            agency_index,
            f"{AGENCIES[agency_index]} {n}",
            home,
            TEAM if n else f"unit-{agency_index}",
        )

    def _make_key(self, agency_index: int) -> SigningKey:
        self._keys_made += 1
        key = key_of(self._stage.seed, "sealed", self._keys_made)
        self.keys[key.public] = key
        self._writers.agency[key.public] = AGENCIES[agency_index]  # it may be revoked like any officer's
        return key

    def _renew_keys(self) -> None:
        """Replace lost and revoked keys, and certify the keys that have no certificate."""
        agency_index = self._rng.randrange(len(AGENCIES))
        authority, uncertified = self._agencies.authority(agency_index), []
        for person in [candidate for candidate in self.people if candidate.which == agency_index]:
            standing = authority.of(person.key.public)
            ended = standing is not None and standing.ended is not None
            if ended or person.key.public in self._writers.silent or self._rng.randrange(20) == 0:
                person.key = self._make_key(agency_index)
            if authority.of(person.key.public) is None:
                uncertified.append((person.key, person.name, person.unit))
        self._agencies.certify(agency_index, uncertified)

    def _move(self) -> None:
        """Move a random person to another unit."""
        person = self._rng.choice(self.people)
        person.unit = self._rng.choice((TEAM, f"unit-{person.which}", ""))
        self._agencies.certify(person.which, [(person.key, person.name, person.unit)])

    # -- what they write --------------------------------------------------------------------------

    def view(self, machine: Machine) -> Catalogue:
        """Return a machine's catalogue of compartments."""
        ledger = machine.ledger
        state = ledger.authority, ledger.acts, _find_forks(machine)
        if machine.number not in self._views or self._views[machine.number][0] != state:
            self._views[machine.number] = state, people(*state)
        rows = [row for row in ledger.kept(0, _ROWS)[0] if row.kind in SEALING]
        return empty_catalogue(self.network_id, self._views[machine.number][1]).with_rows(rows)

    def _queue_write(self, person: Person, make: "partial[Sequence[Spaced]]") -> None:
        """Have a person sign what `make` returns at their home machine, if it is idle and their key may write."""
        machine, key = person.home, person.key.public
        if machine.alive and not machine.outbox and machine.ledger.authority.may_write(key):
            self._writers.ask(machine, person.key, make)

    def _write_sealed(self) -> None:
        person = self._rng.choice(self.people)
        self._queue_write(person, partial(self._seal, person))

    def _seal(self, person: Person) -> Sequence[Spaced]:
        """Return a person's next drafts, as `hamkor` makes them: missing keys for others, or a sealed record."""
        machine, ring = person.home, Ring(person.key)
        catalogue = self.view(machine)
        if self._rng.randrange(3) == 0:
            return self._note_giver(
                machine,
                catalogue,
                draft_missing_keys(catalogue, ring, list_suppliable_keys(catalogue, ring), self._rng.randbytes),
            )
        readable = self._list_readable(person, catalogue)
        if not readable:
            return []
        compartment_definition = self._rng.choice(readable)
        encryptor = prepare(catalogue, ring, compartment_definition, self._rng.randbytes)
        text = f"{person.name} at {self._stage.now_ns}, {len(self.notes)}"
        content = contents("record", (), text.encode())
        sealed = encryptor.seal(content)
        self.notes[sealed.body] = SealedNote(
            content, compartment_definition, self._record_knowledge(machine, catalogue)
        )
        self._stage.faults["sealed"] += 1
        return [*self._note_giver(machine, catalogue, encryptor.drafts), *_to_spaced_drafts([sealed])]

    def _note_giver(self, machine: Machine, catalogue: Catalogue, drafts: Sequence[Sealed]) -> list[Spaced]:
        """Return the drafts for signing. If they give keys, record the machine's knowledge for the judge."""
        if any(draft.kind == "keys" for draft in drafts):
            self.givers.append(self._record_knowledge(machine, catalogue))
        return _to_spaced_drafts(drafts)

    def _record_knowledge(self, machine: Machine, catalogue: Catalogue) -> Heard:
        """Return what a machine knows at this moment, for the judge."""
        readers = {
            known_definition.space(self.network_id): frozenset(readers_of(catalogue, known_definition)[0])
            for known_definition in self.definitions
        }
        sizes = {key: log.held for key in catalogue.people.last if (log := machine.ledger.log(key)) is not None}
        return Heard(readers, catalogue.people.authority, sizes, catalogue.people.forks)

    def _list_readable(self, person: Person, catalogue: Catalogue) -> list[Definition]:
        """Return the compartments that a person reads."""
        return [
            candidate for candidate in self.definitions if person.key.public in compartment(catalogue, candidate).people
        ]

    def _start_readers_change(self) -> None:
        """Let a random person, mostly of the owner's agency, change the readers of the owned compartment."""
        owned = self.definitions[-1]
        owners = [person for person in self.people if person.which == OWNER]
        person = self._rng.choice(self._rng.choice((self.people, owners, owners)))
        self._queue_write(person, partial(self._change_readers, person, owned))

    def _change_readers(self, person: Person, owned: Definition) -> Sequence[Spaced]:
        """Return a draft that adds or removes one random reader of the compartment `owned`."""
        space = owned.space(self.network_id)
        others = [grantee for compartment_definition in self.definitions for grantee in compartment_definition.readers]
        readers = (self._rng.choice(self._rng.choice((others, owned.readers))),)
        if self._rng.randrange(2):
            body = encode_readers(Removal(space, readers))
        else:
            changes = self.view(person.home).changes.get(space, ())
            saw = sorted(change.id for change in changes if isinstance(change.change, Removal))
            body = encode_readers(Addition(space, readers, tuple(saw)))
        return [("readers", body, (), None)]

    def _race(self) -> None:
        """Let the owner's officers add or remove one reader of the named list at once; that reader may leave."""
        subject = self._rng.choice(self.people)
        agency = subject.home.ledger.charter.agency(AGENCIES[subject.which]) if subject.home.alive else None
        if agency is None:
            return
        reader = self._rng.choice((Grantee(agency.key, name=subject.name), Grantee(agency.key, TEAM)))
        for person in self.people:
            if person.which == OWNER or (person is subject and self._rng.randrange(4) == 0):
                self._queue_write(person, partial(self._change_list, person, reader))

    def _change_list(self, person: Person, reader: Grantee) -> Sequence[Spaced]:
        """Return the drafts that add or remove a reader of the named list, as `hamkor readers` makes them."""
        catalogue = self.view(person.home)
        add, remove = ([reader], []) if person.which == OWNER and self._rng.randrange(4) else ([], [reader])
        self._stage.faults["changed list"] += 1
        return [
            *_to_spaced_drafts(state(catalogue, self.list)),
            *((*draft, None) for draft in change_list(catalogue, self.list, add, remove)),
        ]

    def _give_missing_keys(self, machine: Machine) -> None:
        """Let a node seal keys for those who lack them, once it has waited for its turn."""
        key = machine.key.public
        if not machine.alive or machine.outbox or not machine.ledger.authority.may_write(key):
            return
        catalogue, ring = self.view(machine), Ring(machine.key)
        due, lacking = [], schedule_missing_keys(catalogue, ring)
        still_lacking = {(machine.number, lack.scope.space, lack.asked) for lack in lacking}
        self._since = {
            lack_id: when
            for lack_id, when in self._since.items()
            if lack_id[0] != machine.number or lack_id in still_lacking
        }
        for missing_key in lacking:
            since = self._since.setdefault(
                (machine.number, missing_key.scope.space, missing_key.asked), self._stage.now_ns
            )
            due += [missing_key] if self._stage.now_ns - since >= missing_key.wait_ms * MS else []
        if due:
            drafts = self._note_giver(machine, catalogue, draft_missing_keys(catalogue, ring, due, self._rng.randbytes))
            self._stage.faults["helped"] += 1
            self._writers.ask(machine, machine.key, lambda: drafts)

    # -- dishonest people --------------------------------------------------------------------------

    def _meddle(self) -> None:
        """Let somebody offer a key of their own, or pass off another's key as one for a different space."""
        person = self._rng.choice(self.people)
        meddle = self._rng.choice((self._offer_own_key, self._offer_own_key, self._copy_key))
        self._queue_write(person, partial(meddle, person, self._rng.choice(self.definitions)))

    def _offer_own_key(self, person: Person, where: Definition) -> Sequence[Spaced]:
        """Return a draft that offers the person's own new key for a compartment, with one of its boxes spoiled.

        If the person reads that compartment, the key is a valid one.
        """
        catalogue, giver = self.view(person.home), person.key.public
        if readable := self._list_readable(person, catalogue):
            where = self._rng.choice((where, self._rng.choice(readable)))
        scope = compartment(catalogue, where)
        secret = Secret(self._rng.randbytes(32))
        addressees = recipients(catalogue, scope)
        boxes = {addressee: seal_to(secret, giver, addressee) or b"" for addressee in sorted(addressees.people)}
        circles = {addressee: seal_secret(secret, giver, addressee) or b"" for addressee in sorted(addressees.circles)}
        if boxes and self._rng.randrange(2):
            boxes[self._rng.choice(list(boxes))] = bytes(80)
        elif circles:
            circles[self._rng.choice(list(circles))] = bytes(80)
        log_positions = tuple(sorted(KnownPosition(log, seq) for log, seq in catalogue.last.items()))
        offer = Keys(epoch_name(secret, scope.space), boxes, circles, made=log_positions, proof=proof_of(secret, giver))
        self.offered.append((giver, scope.space, offer.key, secret))
        self._stage.faults["offered key"] += 1
        return [("keys", encode_keys(offer), (), scope.space)] if boxes or circles else []

    def _copy_key(self, person: Person, where: Definition) -> Sequence[Spaced]:
        """Return a draft that passes off somebody's earlier `keys` entry as one for the compartment `where`."""
        catalogue = self.view(person.home)
        entries = [epoch.keys for epochs in catalogue.epochs.values() for epoch in epochs]
        if not entries:
            return []
        self._stage.faults["copied key"] += 1
        log_positions = tuple(sorted(KnownPosition(log, seq) for log, seq in catalogue.last.items()))
        return [
            (
                "keys",
                encode_keys(replace(self._rng.choice(entries), made=log_positions)),
                (),
                where.space(self.network_id),
            )
        ]


def _define_compartments(roots: Sequence[PublicKey]) -> list[Definition]:
    first, second, third, fourth = roots
    return [
        definition([Grantee(first)]),
        definition([Grantee(first, "unit-0"), Grantee(second, TEAM)]),
        definition([Grantee(root, TEAM) for root in roots]),
        definition([Grantee(third, name=f"{AGENCIES[2]} 0"), Grantee(fourth, "unit-3")]),
        definition([Grantee(second, "unit-1"), Grantee(third)], owner=roots[OWNER], nonce=bytes(16)),
    ]


def _to_spaced_drafts(drafts: Sequence[Sealed]) -> list[Spaced]:
    return [(draft.kind, draft.body, (), draft.space) for draft in drafts]


def _find_forks(machine: Machine) -> dict[PublicKey, int]:
    """Return the lowest forked seq of each log that the machine knows to be forked."""
    lowest_seqs: dict[PublicKey, int] = {}
    for key, seq, _ in machine.ledger.forks():
        lowest_seqs[key] = min(seq, lowest_seqs.get(key, seq))
    return lowest_seqs
