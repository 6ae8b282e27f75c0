"""Desks and opened entries, with no sealing and no engine: cheap enough for days, years and a thousand seeds.

An entry leaves its writer's machine when that is linked, and reaches each reader's after a delay of its own, so in any
order. Machines are cut off, crash between two entries, start with their entries shuffled, have clocks that are wrong by
days, and are lost forever. The node that replaces a lost one opens its own agency's entries only when their keys come.
One desk may be set up late. A season is a phase of faults, a quiet phase and the verdict.
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from functools import cache, partial
from random import Random
from typing import Final, NamedTuple

from ledger.authority.council import ActEntry
from ledger.authority.evaluate import evaluate
from ledger.compartments.people import People, people
from ledger.hits.clerk import DeskWorker
from ledger.hits.desks import AgencyDesk, build_desk
from ledger.hits.papers import Circles, HitMessage, HitMessages
from ledger.hits.turns import DeskTurn
from protocol.acts import Act, Revoke, encode_act
from protocol.compartment import Grantee
from protocol.desk import DeskBody
from protocol.entry import EntryId
from protocol.hit import HitBody, encode_hit, hit_kind_of
from sim.machines.founding import START_WALL_MS, founding, key_of
from sim.machines.stage import MINUTE, MS, SECOND, Stage, Weather
from tests.sim.hits.cast import CODES, DUTY, NODES, OFFICERS, Actor
from tests.sim.hits.judge import DAY_MS, Measures
from tests.sim.hits.story import HitStory

_HOUR: Final = 60 * MINUTE
_DAY: Final = DAY_MS * MS
_STEPS_MAX: Final = 100_000  # thirty times what a world needs
_ROOTS: Final = {code: key_of("hits", code).public for code in CODES}


class _Notice(NamedTuple):
    """An unencrypted entry that says that an agency has set up its desk, lost a node, or erased texts."""

    desk: str = ""
    lost: Actor | None = None
    erased: frozenset[EntryId] = frozenset()


@dataclass(eq=False)
class _Host:
    """A desk's node, or the machine of an agency's officers, which only sends."""

    actor: Actor
    skew_ms: int = 0
    is_on: bool = True
    is_linked: bool = True
    is_lost: bool = False
    outbox: list[HitMessage | _Notice] = field(default_factory=list)
    inbox: list[HitMessage | _Notice] = field(default_factory=list)  # what waits for it to be on and linked
    messages: dict[EntryId, HitMessage] = field(default_factory=dict)
    unopened: set[EntryId] = field(default_factory=set)  # it knows of these entries, but has yet to read them
    notices: set[_Notice] = field(default_factory=set)
    clerk: DeskWorker | None = None
    turn: DeskTurn | None = None
    wakes_ns: int | None = None


@cache
def _make_people(lost: frozenset[Actor]) -> People:
    """Return the people of all agencies, with the nodes in `lost` revoked. All that those have sent still counts."""
    acts: list[ActEntry] = []
    for code in CODES:
        agency_acts: list[Act] = [actor.certificate for actor in _list_actors(code)]
        agency_acts += [
            Revoke(actor.key.public, 10**6, EntryId(bytes(32)), "lost") for actor in lost if actor.agency == code
        ]
        for seq, act in enumerate(agency_acts):
            acts.append(ActEntry(EntryId(key_of(code, act).public), _ROOTS[code], seq, (), encode_act(act)))
    return people(evaluate(founding("hits", ()).charter, acts), acts)


class DeskWorld:
    """A `HitWorld` without sealing or engines, drawn from one seed."""

    def __init__(self, seed: int, measures: Measures) -> None:
        self.stage, self._measures = Stage(seed, Weather()), measures
        rng = self._rng = Random(f"desk world {seed}")
        self._skew_ms = rng.choice((0, 0, 3_600_000, 3 * DAY_MS))
        self._delay_ns = rng.choice((20 * MS, SECOND, MINUTE, 6 * _HOUR))
        self._round_ms = {code: rng.choice((DAY_MS, DAY_MS, DAY_MS // 2)) for code in CODES}
        self._nodes = [_Host(node) for code in CODES for node in NODES[code][: rng.choice((1, 2, 2, 3))]]
        self._posts = {code: _Host(DUTY[code]) for code in CODES}
        self._sent: list[HitMessage | _Notice] = []
        self._notices: set[_Notice] = set()
        self._last_ms: dict[Actor, int] = {}  # dates never go back along a log
        self._losing: set[str] = set()  # the desks that lose a node in this storm
        late = rng.choice((*CODES, *[""] * 9))
        for code in CODES:
            if code == late:
                self.stage.faults["late desk"] += 1
                self.stage.at(rng.randrange(_DAY), partial(self._announce, code, _Notice(desk=code)))
            else:
                self._announce(code, _Notice(desk=code))

    def play(self) -> list[str]:
        """Run one season or, in a tenth of the worlds, three that are half a year apart.

        Return the first violations.
        """
        story, seasons = HitStory(self, self._measures), 3 if self._rng.randrange(10) == 0 else 1
        for season in range(seasons):
            if season:
                self._switch_all_off(self._rng.randint(168, 180) * _DAY)
            self._run_fault_phase(story, self._rng.randint(10, 26) // (2 if seasons > 1 else 1))
            if violations := self._settle_and_judge(story):
                return violations
        return []

    # -- what the story sees --------------------------------------------------------------------------

    def people(self) -> tuple[People, Mapping[str, AgencyDesk]]:
        """Return who is who, and the desks that have been set up."""
        return self._derive_people(self._notices)

    def write(self, author: Actor, body: HitBody) -> None:
        """Have an officer seal a hit entry for their desk and their unit."""
        self._sign(self._posts[author.agency], author, author.readers(_ROOTS[author.agency]), body)

    def time_ms(self, author: Actor) -> int:
        """Return the time with which an officer would sign now."""
        return self._get_signing_time_ms(self._posts[author.agency], author)

    def erase(self, agency: str, ids: Collection[EntryId]) -> None:
        """Have two keys of an agency erase these texts."""
        self._announce(agency, _Notice(erased=frozenset(ids)))

    def opened(self, reader: Actor) -> list[HitMessage]:
        """Return the entries for this reader that have left their writer's machine and are not erased."""
        circle, erased = Grantee(_ROOTS[reader.agency], reader.unit), _collect_erased(self._notices)
        return [
            entry
            for entry in self._sent
            if isinstance(entry, HitMessage) and circle in entry.readers and entry.id not in erased
        ]

    def known_at_desk(self, agency: str) -> frozenset[EntryId | str]:
        """Return the entries, and the codes of the desks, that every node of that agency's desk knows."""
        hosts = [host for host in self._nodes if host.actor.agency == agency]
        known_by_host = [
            frozenset[EntryId | str]((*host.messages, *host.unopened)) | {notice.desk for notice in host.notices}
            for host in hosts
        ]
        known_everywhere = known_by_host[0].intersection(*known_by_host)
        if agency in self._losing:  # a new node may take a lost one's place, and knows only of what was sent
            return known_everywhere & {entry.id for entry in self._sent if isinstance(entry, HitMessage)}
        return known_everywhere

    # -- the weather ----------------------------------------------------------------------------------

    def _run_fault_phase(self, story: HitStory, deeds: int) -> None:
        """Run one to three days in which officers act `deeds` times while machines are cut off, crash and are lost."""
        stage, rng = self.stage, self._rng
        stage.calm, length_ns = False, rng.choice((1, 2, 3)) * _DAY
        moments = [rng.randrange(length_ns) for _ in range(deeds)]
        for host in (*self._nodes, *self._posts.values()):
            host.skew_ms = rng.choice((0, rng.randint(-self._skew_ms, self._skew_ms)))
            stage.faults["skew"] += host.skew_ms != 0
        for _ in range(deeds):  # some at nearly one moment
            stage.at(rng.choice(moments) + rng.randrange(3 * SECOND) + MINUTE, story.act)
        for fault in rng.choices((self._cut, self._cut, self._crash), k=rng.choice((0, 4, 10))):
            stage.at(rng.randrange(length_ns), partial(fault, rng.choice((MINUTE, 3 * _HOUR, 2 * _DAY))))
        spare = {code for code in CODES if all(node_host.actor != NODES[code][-1] for node_host in self._nodes)}
        self._losing = {code for code in sorted(spare) if rng.randrange(3) == 0}
        for code in sorted(self._losing):
            lost_ns = rng.randrange(length_ns // 2, length_ns)
            stage.at(lost_ns, partial(self._lose, code))
            for _ in range(4):  # while the new node may still lack its keys
                stage.at(min(lost_ns + 20 * MINUTE, length_ns), story.act)
        self._run(length_ns + 2 * MINUTE)

    def _settle_and_judge(self, story: HitStory) -> list[str]:
        """End all faults, wait until logs that ran ahead have had their rounds, and return the violations."""
        self.stage.calm = True
        self.stage.note("everything is repaired")
        for host in (*self._nodes, *self._posts.values()):
            host.skew_ms = 0
            self._recover(host)
        self._run(self._delay_ns + _HOUR + (2 * _DAY if any(host.unopened for host in self._nodes) else 0))
        self._approve_waiting(story)
        ahead_ms = max(self._last_ms.values()) - self._wall_ms()
        self._run(max(0, ahead_ms) * MS + 3 * _DAY)
        if violations := story.verdict():
            return violations
        wishes = story.probe()
        self._approve_waiting(story)
        violations = story.verdict(wishes)
        self._run(_DAY)
        return violations

    def _approve_waiting(self, story: HitStory) -> None:
        """Let the duty officers approve what waits: first a target at its own desk, then its question at the others."""
        for _ in range(3):
            self._run(10 * MINUTE)
            if not sum(map(story.agree, CODES)):
                return

    def _switch_all_off(self, length_ns: int) -> None:
        """Keep all desk nodes off for that long, then start them again."""
        self.stage.count("half year", "nobody does anything for half a year")
        for host in self._nodes:
            host.is_on, host.clerk = False, None
        self._run(length_ns)
        for host in self._nodes:
            self._recover(host)

    def _run(self, length_ns: int) -> None:
        stage = self.stage
        if stage.run(stage.now_ns + length_ns, lambda: stage.steps > _STEPS_MAX):
            raise AssertionError("the desks never fall silent")

    def _cut(self, length_ns: int) -> None:
        """Cut one or three random machines off for that long."""
        for host in self._rng.sample([*self._nodes, *self._posts.values()], self._rng.choice((1, 1, 3))):
            self.stage.count("cut", f"{host.actor.name} is cut off")
            host.is_linked = False
            self.stage.at(length_ns, partial(self._recover, host))

    def _crash(self, length_ns: int, host: _Host | None = None) -> None:
        """Stop a desk's node, by default a random one, for that long."""
        host = host or self._rng.choice(self._nodes)
        self.stage.count("crash", f"{host.actor.name} crashes")
        host.is_on, host.clerk, host.turn, host.skew_ms = False, None, None, 0
        self.stage.at(length_ns, partial(self._recover, host))

    def _lose(self, agency: str) -> None:
        """Lose a desk's node with what it has not sent.

        The desk's spare node starts and is sent everything. The keys of its own agency's entries may take two days.
        """
        host, spare = (
            self._rng.choice([candidate for candidate in self._nodes if candidate.actor.agency == agency]),
            NODES[agency][-1],
        )
        self.stage.count("lost node", f"{host.actor.name} is lost")
        host.is_lost, host.is_on = True, False
        circle, own_keys = Grantee(_ROOTS[agency], spare.unit), {actor.key.public for actor in _list_actors(agency)}
        messages = (entry for entry in self._sent if isinstance(entry, HitMessage))
        sealed = {entry.id: entry for entry in messages if entry.author in own_keys and circle in entry.readers}
        inbox = [entry for entry in self._sent if isinstance(entry, _Notice) or entry.id not in sealed]
        self._nodes[self._nodes.index(host)] = fresh = _Host(spare, inbox=inbox, unopened={*sealed})
        wait_ns = self._rng.choice((SECOND, _HOUR, 2 * _DAY))
        for entry in sealed.values():
            self.stage.at(wait_ns, partial(self._carry, fresh, entry))
        self._announce(agency, _Notice(lost=host.actor))
        self._recover(fresh)

    def _recover(self, host: _Host) -> None:
        """Switch a host on and link it, unless it is lost, and let its waiting entries flow."""
        if not host.is_lost:
            host.is_on = host.is_linked = True
            waiting, host.inbox = host.inbox, []
            for entry in waiting:
                self._carry(host, entry)
            self._send(host)
            self._schedule_work(host, 0)

    # -- entries --------------------------------------------------------------------------------------

    def _wall_ms(self) -> int:
        return START_WALL_MS + self.stage.now_ns // MS

    def _get_signing_time_ms(self, host: _Host, author: Actor) -> int:
        """Return the time with which an author signs at a host: its clock, but never before their last entry."""
        return max(self._wall_ms() + host.skew_ms, self._last_ms.get(author, 0))

    def _sign(self, host: _Host, author: Actor, readers: Circles, body: HitBody) -> None:
        """Create a hit entry at a host, and send it if the host is linked."""
        entry_id, time_ms = EntryId(self._rng.randbytes(32)), self._get_signing_time_ms(host, author)
        self._last_ms[author] = time_ms
        paper = HitMessage(entry_id, author.key.public, time_ms, readers, hit_kind_of(body), encode_hit(body))
        self.stage.faults[paper.kind] += 1
        host.outbox.append(paper)
        if host.clerk is not None:
            self._take(host, paper)
        self._send(host)

    def _announce(self, agency: str, notice: _Notice) -> None:
        self._notices.add(notice)
        self._posts[agency].outbox.append(notice)
        self._send(self._posts[agency])

    def _send(self, host: _Host) -> None:
        if host.is_linked:
            leaving, host.outbox = host.outbox, []
            self._sent += leaving
            for entry in leaving:
                for other in self._nodes:
                    if other is not host:
                        self._carry(other, entry)

    def _carry(self, host: _Host, entry: HitMessage | _Notice) -> None:
        """Deliver an entry to a host after a random delay, if it is a notice or the host may read it."""
        if isinstance(entry, _Notice) or Grantee(_ROOTS[host.actor.agency], host.actor.unit) in entry.readers:
            delay_ns = self._rng.randrange(self._delay_ns) if not self.stage.calm else self._rng.randrange(3) * SECOND
            self.stage.at(delay_ns, partial(self._arrive, host, entry))

    def _arrive(self, host: _Host, entry: HitMessage | _Notice) -> None:
        if host.is_on and host.is_linked:
            self._take(host, entry)
            self._schedule_work(host, 50 * MS)
        else:
            host.inbox.append(entry)

    def _take(self, host: _Host, entry: HitMessage | _Notice) -> None:
        """Store an entry at a host. A notice may erase entries, and makes the host rebuild its clerk."""
        host.unopened -= entry.erased if isinstance(entry, _Notice) else {entry.id}
        if isinstance(entry, _Notice):
            host.notices.add(entry)
            host.messages, host.clerk = (
                {entry_id: paper for entry_id, paper in host.messages.items() if entry_id not in entry.erased},
                None,
            )
        elif entry.id not in _collect_erased(host.notices):
            host.messages[entry.id] = entry
            if host.clerk is not None:
                host.clerk.papers.take([entry])

    # -- a desk's node --------------------------------------------------------------------------------

    def _derive_people(self, notices: Collection[_Notice]) -> tuple[People, Mapping[str, AgencyDesk]]:
        """Return who is who, and the desks, as somebody sees them who has these notices."""
        who = _make_people(frozenset(notice.lost for notice in notices if notice.lost))
        codes = sorted(notice.desk for notice in notices if notice.desk)
        return who, {
            code: build_desk(who, code, DeskBody(f"{code}-desk", "102", self._round_ms[code])) for code in codes
        }

    def _schedule_work(self, host: _Host, after_ns: int) -> None:
        at_ns = self.stage.now_ns + after_ns
        if host.actor.rank == "node" and (host.wakes_ns is None or at_ns < host.wakes_ns):
            host.wakes_ns = at_ns
            self.stage.at(after_ns, partial(self._work, host, at_ns))

    def _work(self, host: _Host, at_ns: int) -> None:
        """Let a desk's node sign what is due, if it is its turn. During the faults it may crash halfway."""
        if host.wakes_ns != at_ns:
            return
        host.wakes_ns, clerk = None, self._get_clerk(host) if host.is_on else None
        if clerk is None:
            return
        now_ms = self._get_signing_time_ms(host, host.actor)
        letters = clerk.due(now_ms, self._rng.randbytes, lacks_entries=bool(host.unopened))
        host.turn = host.turn or DeskTurn(host.actor.key.public)
        wait_ms = host.turn.wait_ms(clerk.papers, at_ns // MS, is_due=bool(letters))
        if wait_ms or not letters:
            self._schedule_work(host, (wait_ms or clerk.next_ms(now_ms) - self._wall_ms() - host.skew_ms) * MS)
            return
        crashes = not self.stage.calm and self._rng.randrange(40) == 0
        for readers, body in letters[: self._rng.randrange(len(letters))] if crashes else letters:
            self._sign(host, host.actor, readers, body)
        if crashes:
            self._crash(self._rng.choice((SECOND, _HOUR)), host)
        self._schedule_work(host, 10 * MS)

    def _get_clerk(self, host: _Host) -> DeskWorker | None:
        """Return the node's clerk, building it from shuffled entries if needed; None if it knows of no own desk."""
        if host.clerk is None and _Notice(desk=host.actor.agency) in host.notices:
            who, desks = self._derive_people(host.notices)
            host.clerk = DeskWorker(HitMessages(host.actor.agency, desks, who), self._measures.officer)
            host.clerk.papers.take(self._rng.sample([*host.messages.values()], len(host.messages)))
        return host.clerk


def _list_actors(agency: str) -> tuple[Actor, ...]:
    return (*NODES[agency], *OFFICERS[agency], DUTY[agency])


def _collect_erased(notices: Collection[_Notice]) -> frozenset[EntryId]:
    return frozenset[EntryId]().union(*(notice.erased for notice in notices))
