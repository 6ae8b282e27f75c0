"""Desks on the machines of `sim/world.py`: real sealing, ledgers and engines, over minutes, with short rounds.

The seed's weather cuts, crashes and fills disks, and loses and repeats messages; some links speak the first version.
What makes entries void is left out, since the model would have to follow who counts.
"""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import groupby
from random import Random
from typing import Final

from ledger.audit import audit_storage
from ledger.audit.state import Options
from ledger.compartments.catalogue import Catalogue, empty_catalogue
from ledger.compartments.encryption import prepare
from ledger.compartments.key_repair import Draft, draft_missing_keys, list_suppliable_keys
from ledger.compartments.people import People, people
from ledger.compartments.plain_entries import open_all
from ledger.compartments.ring import Ring
from ledger.entries.ledger import Arrived
from ledger.hits.clerk import DeskWorker
from ledger.hits.desks import DESK, AgencyDesk, find_desks
from ledger.hits.letters import OutgoingHitMessage
from ledger.hits.papers import HitMessage, HitMessages, select_hit_messages
from ledger.hits.turns import DeskTurn
from ledger.search.sqlite.index_rows import SEALING
from protocol.acts import Revoke, encode_act
from protocol.compartment import hit_definition
from protocol.desk import DeskBody, encode_desk
from protocol.entry import Entry, EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.hit import HitBody, encode_hit, hit_kind_of
from protocol.sealed_body import contents
from sim.actors.writers import ALL, Spaced
from sim.invariants import check
from sim.machines.founding import key_of
from sim.machines.stage import MINUTE, MS, SECOND, Machine, Stage
from sim.scenario import SETTLE_NS, draw_weather
from sim.world import World
from tests.sim.hits.cast import CODES, DUTY, NODES, OFFICERS, Actor
from tests.sim.hits.judge import Measures
from tests.sim.hits.story import HitStory

_MACHINES: Final = 2 * len(CODES)
_ROUND_MS: Final = 180_000
_SKEW_MS: Final = 120_000
_STORM_NS: Final = 6 * MINUTE
_ROWS: Final = 1 << 20


class _Reader:
    """The hit entries that one key decrypts at its machine. They are read again after a start, an erasure or an act."""

    def __init__(self, actor: Actor, machine: Machine) -> None:
        self.actor, self.machine = actor, machine
        self.ring, self.turn = Ring(actor.key), DeskTurn(actor.key.public)
        self.papers: list[HitMessage] = []
        self.desks: dict[str, AgencyDesk] = {}
        self.clerk: DeskWorker | None = None
        self.quiet: tuple[object, int] = (None, 0)  # with this much of the ledger, nothing is due before then
        self._basis: object = None
        self._cursor = 0
        self._unopened: list[Arrived] = []
        self._desk_entries: list[Entry] = []  # of kind `desk`
        self._catalogue: Catalogue | None = None

    def follow(self) -> Catalogue:
        """Decrypt the entries that have arrived, and return the catalogue of compartments."""
        ledger = self.machine.ledger
        basis = self.machine.life, len(ledger.acts), ledger.emptied(), len(ledger.late(0, _ROWS)[0])
        if self._catalogue is None or basis != self._basis:
            self._basis, self._catalogue = (
                basis,
                empty_catalogue(ledger.network_id, people(ledger.authority, ledger.acts)),
            )
            self._cursor, self._unopened, self._desk_entries, self.papers, self.clerk = 0, [], [], [], None
        rows = [row for row in ledger.kept(self._cursor, _ROWS)[0] if row.kind in SEALING]
        fresh, self._cursor = ledger.arrived(self._cursor, _ROWS)
        catalogue = self._catalogue = self._catalogue.with_rows(rows)
        if desk_entries := [arrival.entry for arrival in fresh if arrival.entry.kind == DESK]:
            self._desk_entries, self.clerk = [*self._desk_entries, *desk_entries], None
            self.desks = find_desks(catalogue.people, self._desk_entries)
        sealed = [arrival for arrival in fresh if arrival.entry.kind == "sealed"]
        if any(row.kind != "sealed" for row in rows):
            sealed, self._unopened = [*self._unopened, *sealed], []
        papers = {paper.id: paper for paper in select_hit_messages(catalogue, open_all(catalogue, self.ring, sealed))}
        self._unopened += [arrival for arrival in sealed if arrival.entry.id not in papers]
        self.papers += papers.values()
        if self.clerk is not None:
            self.clerk.papers.take(papers.values())
        return catalogue


class EngineWorld:
    """A `HitWorld` with real sealing, ledgers and engines, drawn from one seed."""

    def __init__(self, seed: int, measures: Measures) -> None:
        weather = replace(
            draw_weather(seed, _MACHINES),
            twice=False,
            branches=0,
            revoke_every_s=0,
            council_every_s=0,
            stolen=False,
            hostile_every_s=0,
            restore_every_s=0,
            lose_percent=0,
            skew_hours=0,
            attest_every_s=0,
            write_every_s=600,
        )
        self._world = World(seed, _MACHINES, weather)
        self.stage: Stage = self._world
        self._rng, self._measures = Random(f"engine world {seed}"), measures
        self._readers: dict[Actor, _Reader] = {}
        for agency_index, code in enumerate(CODES):
            homes = self._world.machines[agency_index :: len(CODES)]
            self._readers |= {node: _Reader(node, home) for node, home in zip(NODES[code], homes, strict=False)}
            self._readers |= {actor: _Reader(actor, self._rng.choice(homes)) for actor in (*OFFICERS[code], DUTY[code])}
            acts = [("act", encode_act(actor.certificate)) for actor in (*NODES[code], *OFFICERS[code], DUTY[code])]
            self._sign_as_root(code, [*acts, (DESK, encode_desk(DeskBody(f"{code}-desk", "102", _ROUND_MS)))])

    def play(self) -> list[str]:
        """Run the faults, converge, and return the violations of the model, the invariants and an audit."""
        world, rng, story = self._world, self._rng, HitStory(self, self._measures)
        while not all(len(self._get_desks_at(reader)) == len(CODES) for reader in self._readers.values()):
            world.run(world.now_ns + 20 * SECOND)
        for reader in self._readers.values():
            if reader.actor.rank == "node":
                reader.machine.skew_ms = rng.choice((0, rng.randint(-_SKEW_MS, _SKEW_MS)))
                world.faults["skew"] += reader.machine.skew_ms != 0
                self._tick(reader)
        for _ in range(rng.randint(10, 20)):
            world.at(rng.randrange(_STORM_NS), story.act)
        world.at(rng.randrange(_STORM_NS), partial(self._revoke_spare_node, rng.choice(CODES)))
        world.run(world.now_ns + _STORM_NS)
        world.calm_down()
        for machine in world.machines:
            machine.skew_ms = 0
        for _ in range(3):
            self._settle(3 * MINUTE)
            if not sum(map(story.agree, CODES)):
                break
        converged = self._settle((3 * _ROUND_MS + _SKEW_MS) * MS)
        return story.verdict() + check(world, converged=converged) + self._audit(rng.choice(CODES))

    def people(self) -> tuple[People, Mapping[str, AgencyDesk]]:
        """Return who is who, and the desks, as the first machine knows them."""
        reader = self._readers[NODES[CODES[0]][0]]
        return reader.follow().people, reader.desks

    def write(self, author: Actor, body: HitBody) -> None:
        """Have an officer seal a hit entry for their desk and their unit, once their machine runs."""
        reader, root = self._readers[author], key_of(self._world.founding.name, author.agency).public
        self._queue_write(reader, lambda: self._seal_letters(reader, [OutgoingHitMessage(author.readers(root), body)]))

    def time_ms(self, author: Actor) -> int:
        """Return the time with which an officer would sign now."""
        machine = self._readers[author].machine
        log = machine.ledger.log(author.key.public)
        return max(self._world.now(machine).wall_ms, 0 if log is None else log.time_ms)

    def erase(self, agency: str, ids: Collection[EntryId]) -> None:
        """Have two keys of an agency erase these texts."""
        body = encode_erasure(Erasure(tuple(sorted(ids)), "expired", "its time is over"))
        for machine, signer in self._world.agencies.elders(ALL.index(agency)):
            self._world.writers.ask(machine, signer, lambda: [("erasure", body, ())])

    def opened(self, reader: Actor) -> list[HitMessage]:
        """Return the hit entries that somebody's own key decrypts at their machine."""
        self._readers[reader].follow()
        return self._readers[reader].papers

    def known_at_desk(self, agency: str) -> frozenset[EntryId | str]:
        """Return the codes of all desks, and the entries that both nodes of that agency's desk have decrypted."""
        first, second = ({paper.id for paper in self.opened(node)} for node in NODES[agency][:2])
        return frozenset((*CODES, *(first & second)))

    def _audit(self, agency: str) -> list[str]:
        """Audit with a desk's key, and return its findings on hits. An honest desk has none but notes on erasures."""
        reader, charter = self._readers[DUTY[agency]], self._world.founding.charter
        report = audit_storage(reader.machine.storage, charter, Options(key=reader.actor.key))
        findings = (*report.faults, *(() if self._world.faults["erase"] else report.notes))
        return [f"audit: {finding.detail}" for finding in findings if finding.kind == "hit"]

    def _get_desks_at(self, reader: _Reader) -> Mapping[str, AgencyDesk]:
        reader.follow()
        return reader.desks

    def _settle(self, length_ns: int) -> bool:
        """Let the world converge, run it for that long, and return whether it then converges again."""
        world = self._world
        world.run(world.now_ns + SETTLE_NS, world.settled)
        world.run(world.now_ns + length_ns)
        return world.run(world.now_ns + SETTLE_NS, world.settled)

    def _sign_as_root(self, agency: str, drafts: Sequence[tuple[str, bytes]]) -> None:
        machine, root = self._world.agencies.elders(ALL.index(agency))[0]
        self._world.writers.ask(machine, root, lambda: [(kind, body, ()) for kind, body in drafts])

    def _revoke_spare_node(self, agency: str) -> None:
        """Revoke a desk's node that never ran, so that its desk needs a new secret and its compartments new keys."""
        self._world.count("lost node", f"{NODES[agency][-1].name} is lost")
        self._sign_as_root(agency, [("act", encode_act(Revoke(NODES[agency][-1].key.public, 0, None, "lost")))])

    def _queue_write(self, reader: _Reader, make: Callable[[], Iterable[Draft]]) -> None:
        """Have a reader sign at their machine the drafts that `make` returns when their turn comes."""

        def spaced() -> list[Spaced]:
            return [(draft.kind, draft.body, (), draft.space) for draft in make()]

        self._world.writers.ask(reader.machine, reader.actor.key, spaced)

    def _tick(self, reader: _Reader) -> None:
        """Let a desk's node work if it is idle and something has changed or become due, and schedule the next check."""
        machine, (seen, until_ns) = reader.machine, reader.quiet
        is_free = machine.alive and not machine.outbox and machine.pending is None
        if is_free and (seen != (machine.life, machine.ledger.arrival()) or self._world.now_ns >= until_ns):
            self._queue_write(reader, partial(self._work, reader))
        self._world.at(self._rng.randint(SECOND, 3 * SECOND), partial(self._tick, reader))

    def _work(self, reader: _Reader) -> list[Draft]:
        """Return what a desk's node signs now: its letters if it is its turn, and otherwise keys that others lack."""
        world, machine, catalogue = self._world, reader.machine, reader.follow()
        if reader.clerk is None:
            reader.clerk = DeskWorker(
                HitMessages(reader.actor.agency, reader.desks, catalogue.people), self._measures.officer
            )
            reader.clerk.papers.take(reader.papers)
        log, wall_ms = machine.ledger.log(reader.ring.public), world.now(machine).wall_ms
        now_ms = max(wall_ms, 0 if log is None else log.time_ms)
        letters = reader.clerk.due(now_ms, self._rng.randbytes)
        wait_ms = reader.turn.wait_ms(reader.clerk.papers, world.now_ns // MS, is_due=bool(letters))
        if letters and not wait_ms:
            return self._seal_letters(reader, letters)
        wait_ms = wait_ms or reader.clerk.next_ms(now_ms) - wall_ms
        reader.quiet = (machine.life, machine.ledger.arrival()), world.now_ns + wait_ms * MS
        return draft_missing_keys(
            catalogue, reader.ring, list_suppliable_keys(catalogue, reader.ring), self._rng.randbytes
        )

    def _seal_letters(self, reader: _Reader, letters: Iterable[OutgoingHitMessage]) -> list[Draft]:
        """Seal letters into drafts. Stop after a compartment that needed a new key, since the next must know of it."""
        catalogue, drafts = reader.follow(), list[Draft]()
        for readers, group in groupby(letters, lambda letter: letter.readers):
            encryptor = prepare(catalogue, reader.ring, hit_definition(readers), self._rng.randbytes)
            texts = [contents(hit_kind_of(body), (), encode_hit(body)) for _, body in group]
            self._world.faults.update(text.kind for text in texts)
            drafts += [*encryptor.drafts, *map(encryptor.seal, texts)]
            if encryptor.drafts:
                break
        return drafts
