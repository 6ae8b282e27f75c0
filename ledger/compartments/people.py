"""The members of each circle, from certificates that count (SPEC.md 13.1), and the acts by which others left.

A circle holds one agency's own people: no other agency's certificate changes it. A unit's circle has every key that the
agency certified for that unit. The circle of the whole agency has its officers and admins wherever they serve, and its
own nodes. It excludes the nodes of joint teams, which other agencies use too.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace

from keys.signing import PublicKey
from ledger.authority import Authority, Standing
from ledger.authority.council import ActEntry
from ledger.compartments.departures import Leaving
from ledger.entries.causal_past import read
from protocol.compartment import Grantee
from protocol.sealed_keys import Known


@dataclass(frozen=True, slots=True)
class People:
    """The present members of all circles. The maps omit empty ones."""

    authority: Authority
    roots: Mapping[PublicKey, PublicKey]  # every root key that ever was -> the first one of its agency
    readers: Mapping[Grantee, frozenset[PublicKey]]  # every circle and person -> the keys that write today
    left: Mapping[Grantee, frozenset[Known]]  # the acts by which former members left
    stopped: Mapping[PublicKey, frozenset[Known]]  # the acts that ended an agency's certifiers
    leaving: Leaving
    last: Mapping[PublicKey, int]  # the seq of the last act that is held of each log
    forks: Mapping[PublicKey, int]  # the logs that are forked, and at which seq
    teams: Mapping[str, frozenset[PublicKey]] = field(default_factory=dict)  # as the caller's agency defines them
    ever: Mapping[Grantee, frozenset[PublicKey]] = field(default_factory=dict)  # all keys that were certified for it

    def of(self, reader: Grantee) -> frozenset[PublicKey]:
        """The keys by which a circle or a person reads now."""
        return self.readers.get(reader, frozenset())

    def left_of(self, reader: Grantee) -> frozenset[Known]:
        """The departures that the maker of a key for `reader` must know: of members, and of their certifiers.

        A maker who missed a certifier's departure would take the keys that it still certifies for newcomers.
        """
        return self.left.get(reader, frozenset()) | self.stopped.get(reader.agency, frozenset())

    def agency(self, key: PublicKey) -> PublicKey | None:
        """The first root key of the agency that a key is or was of."""
        return self.authority.first_root(key)

    def member(self, code: str) -> PublicKey | None:
        """The first root key of a member of the council, as readers name it; None: there is no such member."""
        member = self.authority.council.members.get(code)
        return None if member is None else self.roots[member.key]

    def circles(self, key: PublicKey) -> list[Grantee]:
        """The circles that a key is in: its unit's, where it has one, and then its agency's."""
        return [one for one in self.grantees(key) if not one.name and key in self.of(one)]

    def grantees(self, key: PublicKey) -> list[Grantee]:
        """The circles and the person that a key's certificate fits, even if the key has ended."""
        standing, agency = self.authority.of(key), self.agency(key)
        return [] if standing is None or agency is None else _readers(agency, standing)

    def is_officer(self, key: PublicKey) -> bool:
        """Whether a key is or was an officer's."""
        standing = self.authority.of(key)
        return standing is not None and standing.rank == "officer"


def members(authority: Authority) -> People:
    """Only which agency a key is of. Cost: O(agencies)."""
    return People(authority, authority.council.first_roots, {}, {}, {}, Leaving(authority, (), {}), {}, {})


def people(authority: Authority, acts: Iterable[ActEntry], forks: Mapping[PublicKey, int] | None = None) -> People:
    """Compute the members of all circles.

    acts: every act held, void ones too.
    forks: key -> seq, for forked logs. Such a key is in two hands, so it stops being a reader.
    Cost: O(keys + acts), about 10 us each.
    """
    roots, forked, held = authority.council.first_roots, forks or {}, list(acts)
    leaving = Leaving(authority, ((entry, read(entry)) for entry in held), forked)
    members = People(authority, roots, {}, {}, {}, leaving, {}, forked)
    readers: dict[Grantee, set[PublicKey]] = defaultdict(set)
    for key, standing in authority.standings.items():
        agency = members.agency(key)
        if agency is not None and standing.ended is None and key not in forked:
            for reader in _readers(agency, standing):
                readers[reader].add(key)
    last: dict[PublicKey, int] = {}
    for entry in held:
        last[entry.key] = max(entry.seq, last.get(entry.key, 0))
    left: dict[Grantee, set[Known]] = defaultdict(set)
    stopped: dict[PublicKey, set[Known]] = defaultdict(set)
    ever = defaultdict(set, {reader: set(keys) for reader, keys in readers.items()})
    for key in authority.council.roots:
        stopped[roots[key]].update(leaving.why(key))
    for signer, act in leaving.certified():
        agency = members.agency(signer)
        if agency is None:
            continue
        said = Standing(act.subject, act.rank, act.name, act.agency, act.unit, act.roles)
        for reader in _readers(agency, said):
            ever[reader].add(act.subject)
            if act.subject not in readers.get(reader, ()):
                left[reader].update(leaving.why(act.subject))
        now = authority.of(act.subject)
        if act.rank == "admin" and not (
            act.subject in readers.get(Grantee(agency), ()) and now and now.rank == "admin"
        ):
            stopped[agency].update(leaving.why(act.subject))
    return replace(
        members,
        readers={reader: frozenset(keys) for reader, keys in readers.items()},
        left={reader: frozenset(places) for reader, places in left.items()},
        stopped={agency: frozenset(places) for agency, places in stopped.items()},
        last=last,
        ever={reader: frozenset(keys) for reader, keys in ever.items()},
    )


def _readers(agency: PublicKey, standing: Standing) -> list[Grantee]:
    """The circles and the person that a key with this standing is."""
    if standing.rank == "agency":
        return []  # a root key is kept away from daily work
    grantees = [Grantee(agency, standing.unit)] if standing.unit else []
    if standing.rank != "node":
        return [*grantees, Grantee(agency), Grantee(agency, name=standing.name)]
    where = standing.unit or standing.name
    own = where == standing.agency or where.startswith(f"{standing.agency}-")
    return [*grantees, Grantee(agency)] if own else grantees
