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
from ledger.compartments.catalogue import Catalogue, hold
from ledger.compartments.encryption import prepare
from ledger.compartments.key_repair import Draft, help_out, lacks_now
from ledger.compartments.people import People, people
from ledger.compartments.plain_entries import open_all
from ledger.compartments.ring import Ring
from ledger.entries.ledger import Arrived
from ledger.hits.clerk import Clerk
from ledger.hits.desks import DESK, AgencyDesk, desks_of
from ledger.hits.letters import Letter
from ledger.hits.papers import Paper, Papers, papers_of
from ledger.hits.turns import DeskTurn
from ledger.search.sqlite.index_rows import SEALING
from protocol.acts import Revoke, encode_act
from protocol.compartment import hit_definition
from protocol.desk import DeskBody, encode_desk
from protocol.entry import Entry, EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.hit import HitBody, encode_hit, kind_of
from protocol.sealed_body import contents
from sim.actors.writers import ALL, Spaced
from sim.hits.cast import CODES, DUTY, NODES, OFFICERS, Actor
from sim.hits.judge import Measures
from sim.hits.story import HitStory
from sim.invariants import check
from sim.machines.founding import key_of
from sim.machines.stage import MINUTE, MS, SECOND, Machine, Stage
from sim.scenario import SETTLE_NS, draw_weather
from sim.world import World

_MACHINES: Final = 2 * len(CODES)
_ROUND_MS: Final = 180_000
_SKEW_MS: Final = 120_000
_STORM_NS: Final = 6 * MINUTE
_ROWS: Final = 1 << 20


class _Reader:
    """What one key opens at its machine. It is made anew after a start, an erasure, and a change of people."""

    def __init__(self, actor: Actor, machine: Machine) -> None:
        self.actor, self.machine = actor, machine
        self.ring, self.turn = Ring(actor.key), DeskTurn(actor.key.public)
        self.papers: list[Paper] = []
        self.desks: dict[str, AgencyDesk] = {}
        self.clerk: Clerk | None = None
        self.quiet: tuple[object, int] = (None, 0)  # with this much of the ledger, nothing is due before then
        self._basis: object = None
        self._cursor = 0
        self._closed: list[Arrived] = []
        self._said: list[Entry] = []  # of kind `desk`
        self._held: Catalogue | None = None

    def follow(self) -> Catalogue:
        """Take in what has arrived; returns the catalogue."""
        ledger = self.machine.ledger
        basis = self.machine.life, len(ledger.acts), ledger.emptied(), len(ledger.late(0, _ROWS)[0])
        if self._held is None or basis != self._basis:
            self._basis, self._held = basis, hold(ledger.network_id, people(ledger.authority, ledger.acts))
            self._cursor, self._closed, self._said, self.papers, self.clerk = 0, [], [], [], None
        rows = [row for row in ledger.kept(self._cursor, _ROWS)[0] if row.kind in SEALING]
        fresh, self._cursor = ledger.arrived(self._cursor, _ROWS)
        held = self._held = self._held.with_rows(rows)
        if said := [one.entry for one in fresh if one.entry.kind == DESK]:
            self._said, self.clerk = [*self._said, *said], None
            self.desks = desks_of(held.people, self._said)
        sealed = [one for one in fresh if one.entry.kind == "sealed"]
        if any(row.kind != "sealed" for row in rows):
            sealed, self._closed = [*self._closed, *sealed], []
        found = {paper.id: paper for paper in papers_of(held, open_all(held, self.ring, sealed))}
        self._closed += [one for one in sealed if one.entry.id not in found]
        self.papers += found.values()
        if self.clerk is not None:
            self.clerk.papers.take(found.values())
        return held


class EngineWorld:
    """One seed's world: see `HitWorld`."""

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
        for which, code in enumerate(CODES):
            homes = self._world.machines[which :: len(CODES)]
            self._readers |= {node: _Reader(node, home) for node, home in zip(NODES[code], homes, strict=False)}
            self._readers |= {one: _Reader(one, self._rng.choice(homes)) for one in (*OFFICERS[code], DUTY[code])}
            acts = [("act", encode_act(one.certificate)) for one in (*NODES[code], *OFFICERS[code], DUTY[code])]
            self._as_root(code, [*acts, (DESK, encode_desk(DeskBody(f"{code}-desk", "102", _ROUND_MS)))])

    def play(self) -> list[str]:
        """A storm, a calm, and the verdict; then the invariants of every world, and an audit with a desk's key."""
        world, rng, story = self._world, self._rng, HitStory(self, self._measures)
        while not all(len(self._desks_at(reader)) == len(CODES) for reader in self._readers.values()):
            world.run(world.now_ns + 20 * SECOND)
        for reader in self._readers.values():
            if reader.actor.rank == "node":
                reader.machine.skew_ms = rng.choice((0, rng.randint(-_SKEW_MS, _SKEW_MS)))
                world.faults["skew"] += reader.machine.skew_ms != 0
                self._tick(reader)
        for _ in range(rng.randint(10, 20)):
            world.at(rng.randrange(_STORM_NS), story.act)
        world.at(rng.randrange(_STORM_NS), partial(self._leave, rng.choice(CODES)))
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
        """Who is who, and the desks, as the first machine knows them."""
        reader = self._readers[NODES[CODES[0]][0]]
        return reader.follow().people, reader.desks

    def write(self, author: Actor, body: HitBody) -> None:
        """An officer seals something for their desk and their unit, once their machine runs."""
        reader, root = self._readers[author], key_of(self._world.founding.name, author.agency).public
        self._ask(reader, lambda: self._sealed(reader, [Letter(author.readers(root), body)]))

    def erase(self, agency: str, ids: Collection[EntryId]) -> None:
        """Two keys of an agency erase these texts."""
        body = encode_erasure(Erasure(tuple(sorted(ids)), "expired", "its time is over"))
        for machine, signer in self._world.agencies.elders(ALL.index(agency)):
            self._world.writers.ask(machine, signer, lambda: [("erasure", body, ())])

    def opened(self, reader: Actor) -> list[Paper]:
        """What somebody's own key opens at their machine."""
        self._readers[reader].follow()
        return self._readers[reader].papers

    def known_at_desk(self, agency: str) -> frozenset[EntryId | str]:
        """All desks, and the entries that both nodes of that desk have opened."""
        first, second = ({paper.id for paper in self.opened(node)} for node in NODES[agency][:2])
        return frozenset((*CODES, *(first & second)))

    def _audit(self, agency: str) -> list[str]:
        """An honest desk has no fault, and no note but of what was erased."""
        reader, charter = self._readers[DUTY[agency]], self._world.founding.charter
        report = audit_storage(reader.machine.storage, charter, Options(key=reader.actor.key))
        found = (*report.faults, *(() if self._world.faults["erase"] else report.notes))
        return [f"audit: {one.detail}" for one in found if one.kind == "hit"]

    def _desks_at(self, reader: _Reader) -> Mapping[str, AgencyDesk]:
        reader.follow()
        return reader.desks

    def _settle(self, length_ns: int) -> bool:
        world = self._world
        world.run(world.now_ns + SETTLE_NS, world.settled)
        world.run(world.now_ns + length_ns)
        return world.run(world.now_ns + SETTLE_NS, world.settled)

    def _as_root(self, agency: str, drafts: Sequence[tuple[str, bytes]]) -> None:
        machine, root = self._world.agencies.elders(ALL.index(agency))[0]
        self._world.writers.ask(machine, root, lambda: [(kind, body, ()) for kind, body in drafts])

    def _leave(self, agency: str) -> None:
        """A node that never ran is revoked: its desk needs a new secret, and its compartments new keys."""
        self._world.count("lost node", f"{NODES[agency][-1].name} is lost")
        self._as_root(agency, [("act", encode_act(Revoke(NODES[agency][-1].key.public, 0, None, "lost")))])

    def _ask(self, reader: _Reader, make: Callable[[], Iterable[Draft]]) -> None:
        def spaced() -> list[Spaced]:
            return [(one.kind, one.body, (), one.space) for one in make()]

        self._world.writers.ask(reader.machine, reader.actor.key, spaced)

    def _tick(self, reader: _Reader) -> None:
        machine, (seen, until_ns) = reader.machine, reader.quiet
        is_free = machine.alive and not machine.outbox and machine.pending is None
        if is_free and (seen != (machine.life, machine.ledger.arrival()) or self._world.now_ns >= until_ns):
            self._ask(reader, partial(self._work, reader))
        self._world.at(self._rng.randint(SECOND, 3 * SECOND), partial(self._tick, reader))

    def _work(self, reader: _Reader) -> list[Draft]:
        """What a desk's node signs now: its letters if it is its turn, else keys that others lack."""
        world, machine, held = self._world, reader.machine, reader.follow()
        if reader.clerk is None:
            reader.clerk = Clerk(Papers(reader.actor.agency, reader.desks, held.people), self._measures.officer)
            reader.clerk.papers.take(reader.papers)
        log, wall_ms = machine.ledger.log(reader.ring.public), world.now(machine).wall_ms
        now_ms = max(wall_ms, 0 if log is None else log.time_ms)
        letters = reader.clerk.due(now_ms, self._rng.randbytes)
        wait_ms = reader.turn.wait_ms(reader.clerk.papers, world.now_ns // MS, is_due=bool(letters))
        if letters and not wait_ms:
            return self._sealed(reader, letters)
        wait_ms = wait_ms or reader.clerk.next_ms(now_ms) - wall_ms
        reader.quiet = (machine.life, machine.ledger.arrival()), world.now_ns + wait_ms * MS
        return help_out(held, reader.ring, lacks_now(held, reader.ring), self._rng.randbytes)

    def _sealed(self, reader: _Reader, letters: Iterable[Letter]) -> list[Draft]:
        """The letters, up to the first compartment that needs a key: the next must know of it."""
        held, drafts = reader.follow(), list[Draft]()
        for readers, same in groupby(letters, lambda letter: letter.readers):
            pen = prepare(held, reader.ring, hit_definition(readers), self._rng.randbytes)
            texts = [contents(kind_of(body), (), encode_hit(body)) for _, body in same]
            self._world.faults.update(text.kind for text in texts)
            drafts += [*pen.drafts, *map(pen.seal, texts)]
            if pen.drafts:
                break
        return drafts
