"""The people and nodes of three agencies, and the interface of a world in which they act."""

from collections.abc import Collection, Mapping
from typing import Final, NamedTuple, Protocol

from keys.signing import PublicKey, SigningKey
from ledger.compartments.people import People
from ledger.hits.desks import AgencyDesk
from ledger.hits.papers import Circles, HitMessage
from protocol.acts import Certify
from protocol.compartment import Grantee
from protocol.entry import EntryId
from protocol.hit import HitBody
from sim.machines.founding import key_of
from sim.machines.stage import Stage

CODES: Final = ("mia", "scc", "sss")


class Actor(NamedTuple):
    """An officer or a node."""

    agency: str
    name: str
    rank: str
    unit: str

    @property
    def key(self) -> SigningKey:
        """Their signing key, which is the same in every world."""
        return key_of("hits", self.name)

    @property
    def certificate(self) -> Certify:
        """The act that gives them standing."""
        return Certify(self.key.public, self.rank, self.name, self.agency, self.unit, ())

    def readers(self, root: PublicKey) -> Circles:
        """Return the readers for whom they seal a target: their desk and their unit."""
        return tuple(sorted({Grantee(root, f"{self.agency}-desk"), Grantee(root, self.unit)}))


def _make_actors(code: str, rank: str, *places: tuple[str, str]) -> tuple[Actor, ...]:
    return tuple(Actor(code, f"{code} {name}", rank, f"{code}-{unit}") for name, unit in places)


NODES: Final = {code: _make_actors(code, "node", *((f"node {n}", "desk") for n in range(4))) for code in CODES}
OFFICERS: Final = {code: _make_actors(code, "officer", ("a", "a"), ("b", "b"), ("chief", "desk")) for code in CODES}
DUTY: Final = {code: _make_actors(code, "officer", ("duty", "desk"))[0] for code in CODES}  # the second person


class HitWorld(Protocol):
    """Carries what people write to the desks, and lets the desks work."""

    stage: Stage

    def people(self) -> tuple[People, Mapping[str, AgencyDesk]]:
        """Return who is who, and the desks that have been set up."""

    def write(self, author: Actor, body: HitBody) -> None:
        """Have an officer seal a hit entry for their desk and their unit."""

    def time_ms(self, author: Actor) -> int:
        """Return the time with which an officer would sign now."""

    def erase(self, agency: str, ids: Collection[EntryId]) -> None:
        """Have two keys of an agency erase these texts."""

    def opened(self, reader: Actor) -> list[HitMessage]:
        """Return the hit entries that somebody can read now."""

    def known_at_desk(self, agency: str) -> frozenset[EntryId | str]:
        """Return the entries, and the codes of the desks, that every node of that agency's desk knows."""
