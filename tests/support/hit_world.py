"""Three agencies whose desks run on plain lists of opened entries: no sealing, no network, and a clock that is set."""

from collections.abc import Collection, Iterable
from random import Random

from keys.signing import PublicKey
from ledger.compartments.people import People
from ledger.hits.clerk import OFFICER_QUOTA, DeskWorker
from ledger.hits.desks import AgencyDesk, build_desk
from ledger.hits.forms import read_selector
from ledger.hits.papers import Circles, HitMessage, HitMessages
from ledger.hits.standing import TargetStatus, get_target_status
from protocol.compartment import Grantee
from protocol.desk import DeskBody
from protocol.entry import EntryId
from protocol.hit import ONCE, HitBody, OrderBody, TargetBody, encode_hit, hit_kind_of
from tests.support.compartment_world import World, person
from tests.vectors.fixtures.vector_cast import ROOTS

DAY_MS = 86_400_000
AGENCIES = tuple(sorted(ROOTS))


class Desks:
    """Each agency X has the nodes `X-1` and `X-2` and the officer `X-duty` at its desk, and `X-a`, `X-b` in units."""

    def __init__(self, seed: int = 0, agencies: Collection[str] = AGENCIES) -> None:
        self.random = Random(seed)
        self.now_ms = 20_000 * DAY_MS + 1000
        self.papers: list[HitMessage] = []
        self.measure = dict.fromkeys(AGENCIES, OFFICER_QUOTA)
        self.lacking_entries: set[str] = set()  # the desks whose node cannot open all that its agency wrote
        self.world = World(seed, [])
        for code in AGENCIES:
            for name, unit in (("1", "desk"), ("2", "desk"), ("duty", "desk"), ("a", "a"), ("b", "b")):
                rank = "node" if name.isdigit() else "officer"
                self.world.certify(code, key(f"{code}-{name}"), rank, f"{code}-{name}", f"{code}-{unit}")
        self.set_up(agencies)

    def set_up(self, agencies: Collection[str]) -> None:
        """These agencies have desks from now on; all nodes start anew."""
        self.who: People = self.world.view(None).people
        self.desks: dict[str, AgencyDesk] = {
            code: build_desk(self.who, code, DeskBody(f"{code}-desk", "+998 71 000")) for code in sorted(agencies)
        }
        self.clerks = {code: self.clerk(code, ()) for code in self.desks}

    def clerk(self, code: str, papers: Iterable[HitMessage]) -> DeskWorker:
        clerk = DeskWorker(HitMessages(code, self.desks, self.who), self.measure[code])
        clerk.papers.take(papers)
        return clerk

    def write(self, author: str, readers: Circles, body: HitBody) -> EntryId:
        known = EntryId(self.random.randbytes(32))
        self.papers.append(HitMessage(known, key(author), self.now_ms, readers, hit_kind_of(body), encode_hit(body)))
        return known

    def readers(self, officer: str) -> Circles:
        code, _, unit = officer.partition("-")
        root = ROOTS[code].public
        return tuple(sorted({Grantee(root, f"{code}-desk"), Grantee(root, f"{code}-{unit.replace('duty', 'desk')}")}))

    def ask(self, officer: str, *texts: str, mode: str = ONCE, why: str = "a stop") -> EntryId:
        target = TargetBody(tuple(map(read_selector, texts)), mode, why, "+998 90 1")
        return self.write(officer, self.readers(officer), target)

    def agree(self, officer: str, *ids: EntryId) -> None:
        self.write(officer, self.readers(officer), OrderBody(agree=tuple(sorted(ids))))

    def turn(self, code: str) -> int:
        """One desk hears all, and writes what is due; returns how many entries."""
        clerk = self.clerks[code]
        clerk.papers.take(self.papers)
        letters = clerk.due(self.now_ms, self.random.randbytes, lacks_entries=code in self.lacking_entries)
        node = f"{code}-1" if key(f"{code}-1") in self.desks[code].members else f"{code}-2"
        for readers, body in letters:
            self.write(node, readers, body)
        return len(letters)

    def settle(self, after_ms: int = 0, off: Collection[str] = ()) -> None:
        """Time passes, and the desks that are not off work until nothing is due."""
        for wait_ms in (after_ms, 2000):
            self.now_ms += wait_ms
            for _ in range(100):
                if not sum(self.turn(code) for code in self.desks if code not in off):
                    break
            else:
                raise AssertionError("the desks never fall silent")

    def standing(self, officer: str, target: EntryId) -> TargetStatus:
        """A target as its unit sees it."""
        papers = HitMessages(officer.partition("-")[0], self.desks, self.who)
        papers.take(paper for paper in self.papers if paper.readers == self.readers(officer))
        return get_target_status(papers, papers.targets[target])


def key(name: str) -> PublicKey:
    return person(name).public
