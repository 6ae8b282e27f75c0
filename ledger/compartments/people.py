"""The members of each circle, from certificates that count (SPEC.md 13.1), and the acts by which others left.

A circle holds one agency's own people: no other agency's certificate changes it. A unit's circle has every key that the
agency certified for that unit. The circle of the whole agency has its officers and admins wherever they serve, and its
own nodes. It excludes the nodes of joint teams, which other agencies use too.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from keys.signing import PublicKey
from ledger.authority.council import ActEntry
from ledger.authority.evaluate import Authority, Standing
from ledger.compartments.departures import Departures
from ledger.entries.causal_past import read
from protocol.compartment import Grantee
from protocol.entry import EntryId
from protocol.sealed_keys import KnownPosition


@dataclass(frozen=True, slots=True)
class People:
    """The present members of all circles. The maps omit empty ones."""

    authority: Authority
    roots: Mapping[PublicKey, PublicKey]  # every present or former root key -> the first root key of its agency
    readers: Mapping[Grantee, frozenset[PublicKey]]  # every circle and person -> its active keys
    left: Mapping[Grantee, frozenset[KnownPosition]]  # the acts by which former members left
    stopped: Mapping[PublicKey, frozenset[KnownPosition]]  # the acts that ended an agency's certifiers
    leaving: Departures
    last: Mapping[PublicKey, int]  # for each log, the seq of its last stored act
    forks: Mapping[PublicKey, int]  # the logs that are forked, and at which seq
    teams: Mapping[str, frozenset[PublicKey]] = field(default_factory=dict)  # as the caller's agency defines them
    ever: Mapping[Grantee, frozenset[PublicKey]] = field(default_factory=dict)  # all keys that were certified for it
    acts: Sequence[ActEntry] = ()  # from which all this follows
    act_dates: Mapping[EntryId, int] = field(default_factory=dict)  # only in a client; see `Postings`

    def of(self, reader: Grantee) -> frozenset[PublicKey]:
        """Return the active keys of a circle or a person."""
        return self.readers.get(reader, frozenset())

    def left_of(self, reader: Grantee) -> frozenset[KnownPosition]:
        """Return the departures, of members and of their certifiers, that the maker of a key for `reader` must know.

        A maker who missed a certifier's departure would mistake the keys that it still certifies for newcomers.
        """
        return self.left.get(reader, frozenset()) | self.stopped.get(reader.agency, frozenset())

    def agency(self, key: PublicKey) -> PublicKey | None:
        """Return the first root key of the agency that the key belongs or belonged to, or None."""
        return self.authority.first_root(key)

    def member(self, code: str) -> PublicKey | None:
        """Return the first root key of the council member with this code, or None if there is no such member."""
        member = self.authority.council.members.get(code)
        return None if member is None else self.roots[member.key]

    def circles(self, key: PublicKey) -> list[Grantee]:
        """Return the circles that the key is in now: its unit's, if it has one, and then its agency's."""
        return [grantee for grantee in self.grantees(key) if not grantee.name and key in self.of(grantee)]

    def grantees(self, key: PublicKey) -> list[Grantee]:
        """Return the circles and the person that the key's certificate matches, even if the key has ended."""
        standing = self.authority.of(key)
        return [] if standing is None else self.grantees_under(standing)

    def grantees_under(self, certificate: Standing) -> list[Grantee]:
        """Return what `grantees` does, for any of a key's certificates."""
        agency = self.agency(certificate.key)
        return [] if agency is None else _list_grantees(agency, certificate)

    def is_officer(self, key: PublicKey) -> bool:
        """Return True if the key is or was an officer's."""
        standing = self.authority.of(key)
        return standing is not None and standing.rank == "officer"


def members(authority: Authority) -> People:
    """Return a `People` that only knows which agency each key belongs to, and has no circles. Cost: O(agencies)."""
    return People(authority, authority.council.first_roots, {}, {}, {}, Departures(authority, (), {}), {}, {})


def people(authority: Authority, acts: Iterable[ActEntry], forks: Mapping[PublicKey, int] | None = None) -> People:
    """Compute the members of all circles.

    `acts` must be every stored act, including void ones. `forks` maps the key of each forked log to the fork's seq. Two
    parties may have such a key, so it stops being a reader. Cost: O(keys + acts), about 10 us each.
    """
    roots, forked, all_acts = authority.council.first_roots, forks or {}, list(acts)
    leaving = Departures(authority, ((entry, read(entry)) for entry in all_acts), forked)
    base = People(authority, roots, {}, {}, {}, leaving, {}, forked)
    readers: dict[Grantee, set[PublicKey]] = defaultdict(set)
    for key, standing in authority.standings.items():
        agency = base.agency(key)
        if agency is not None and standing.ended is None and key not in forked:
            for reader in _list_grantees(agency, standing):
                readers[reader].add(key)
    last_act_seqs: dict[PublicKey, int] = {}
    for entry in all_acts:
        last_act_seqs[entry.key] = max(entry.seq, last_act_seqs.get(entry.key, 0))
    departures: dict[Grantee, set[KnownPosition]] = defaultdict(set)
    certifier_departures: dict[PublicKey, set[KnownPosition]] = defaultdict(set)
    all_time_keys = defaultdict(set, {reader: set(keys) for reader, keys in readers.items()})
    for key in authority.council.roots:
        certifier_departures[roots[key]].update(leaving.why(key))
    for signer, act in leaving.certified():
        agency = base.agency(signer)
        if agency is None:
            continue
        certified_as = Standing(act.subject, act.rank, act.name, act.agency, act.unit, act.roles)
        for reader in _list_grantees(agency, certified_as):
            all_time_keys[reader].add(act.subject)
            if act.subject not in readers.get(reader, ()):
                departures[reader].update(leaving.why(act.subject))
        current_standing = authority.of(act.subject)
        if act.rank == "admin" and not (
            act.subject in readers.get(Grantee(agency), ()) and current_standing and current_standing.rank == "admin"
        ):
            certifier_departures[agency].update(leaving.why(act.subject))
    return replace(
        base,
        readers=_freeze_sets(readers),
        left=_freeze_sets(departures),
        stopped=_freeze_sets(certifier_departures),
        last=last_act_seqs,
        ever=_freeze_sets(all_time_keys),
        acts=all_acts,
    )


def _freeze_sets[Key, Member](sets: Mapping[Key, set[Member]]) -> dict[Key, frozenset[Member]]:
    return {key: frozenset(members) for key, members in sets.items()}


def _list_grantees(agency: PublicKey, standing: Standing) -> list[Grantee]:
    """Return the circles and the person that a key with this standing belongs to."""
    if standing.rank == "agency":
        return []  # a root key is kept away from daily work
    grantees = [Grantee(agency, standing.unit)] if standing.unit else []
    if standing.rank != "node":
        return [*grantees, Grantee(agency), Grantee(agency, name=standing.name)]
    workplace = standing.unit or standing.name
    is_agency_node = workplace == standing.agency or workplace.startswith(f"{standing.agency}-")
    return [*grantees, Grantee(agency)] if is_agency_node else grantees
