"""The auditor's own implementation of SPEC.md 13.1 and 13.2: the present and former readers of each compartment.

It is written from the specification and shares no code with `ledger/compartments`. It is meant to be obvious, not fast:
a rule about all certificates is a loop over all of them.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

from keys.signing import PublicKey
from ledger.audit.authority import HeldAct, Judgement, parse_held_act
from protocol.acts import Admit, Certify, Propose, Rekey, Remove, parse_act
from protocol.charter import Charter
from protocol.compartment import Addition, Change, Definition, Grantee, Removal
from protocol.entry import EntryId


class Changed(NamedTuple):
    """An entry that counts and changes a compartment's readers."""

    id: EntryId
    author: PublicKey
    change: Change


@dataclass(frozen=True)
class Readership:
    """The keys of each circle and person, according to the acts that the audit counts."""

    charter: Charter
    judgement: Judgement
    acts: Collection[HeldAct]
    forked: Collection[PublicKey]
    # the caches of `now` and `ever`
    _now: dict[Grantee, frozenset[PublicKey]] = field(default_factory=dict, repr=False)
    _ever: dict[Grantee, frozenset[PublicKey]] = field(default_factory=dict, repr=False)

    @cached_property
    def roots(self) -> dict[PublicKey, PublicKey]:
        """Maps each past or present root key to its agency's first root key, by which readers name the agency."""
        first_roots = {agency.key: agency.key for agency in self.charter.agencies}
        current_roots = {agency.name: agency.key for agency in self.charter.agencies}
        bodies = {act.id: act.body for act in self.acts}
        for proposal in self.judgement.passed:
            act_body = parse_act(bodies[proposal])
            match act_body.change if isinstance(act_body, Propose) else None:
                case Admit(agency):
                    first_roots[agency.key] = current_roots[agency.name] = agency.key
                case Rekey(name=name, key=key):
                    first_roots[key], current_roots[name] = first_roots[current_roots[name]], key
                case Remove(name=name):
                    del current_roots[name]
                case _:
                    continue
        return first_roots

    @cached_property
    def agencies(self) -> dict[PublicKey, PublicKey | None]:
        """For each key with standing, the first root key of the agency that its certificates lead to."""
        first_roots = {}
        for key in self.judgement.standing:
            root = key
            while (certifier := self.judgement.standing[root].certifier) is not None:
                root = certifier
            first_roots[key] = self.roots.get(root)
        return first_roots

    def now(self, reader: Grantee) -> frozenset[PublicKey]:
        """Return the keys that belong to a circle or person now, without ended or forked ones.

        Cost: O(keys), cached.
        """
        if reader not in self._now:
            standings = self.judgement.standing.items()
            active = (
                (key, standing)
                for key, standing in standings
                if key not in self.judgement.cutoffs and key not in self.forked
            )
            self._now[reader] = frozenset(
                key
                for key, standing in active
                if self.agencies[key] == reader.agency
                and _matches_reader(reader, standing.rank, standing.agency, standing.unit, standing.name)
            )
        return self._now[reader]

    def ever(self, reader: Grantee) -> frozenset[PublicKey]:
        """Return the keys that the reader's agency ever certified for it, even ended ones. Cost: O(acts), cached."""
        if reader not in self._ever:
            agency_certificates = (
                certificate
                for signer, certificate in self._certificates
                if self.agencies[signer] == reader.agency
                and self.judgement.standing[signer].agency == certificate.agency
            )
            self._ever[reader] = frozenset(
                certificate.subject
                for certificate in agency_certificates
                if _matches_reader(reader, certificate.rank, certificate.agency, certificate.unit, certificate.name)
            )
        return self._ever[reader]

    @cached_property
    def _certificates(self) -> list[tuple[PublicKey, Certify]]:
        """(signer, certificate) for every certificate whose signer has standing, including void certificates."""
        parsed_acts = [(act.key, parse_held_act(act)) for act in self.acts]
        return [(key, act) for key, act in parsed_acts if isinstance(act, Certify) and key in self.judgement.standing]

    def text(self, reader: Grantee) -> str:
        """Format a reader as users write it: "scc", "mia/imt-4" or "mia Karimov"."""
        root = self.judgement.standing.get(reader.agency)
        agency = reader.agency.hex()[:12] if root is None else root.agency
        if reader.name:
            return f"{agency} {reader.name}"
        return f"{agency}/{reader.unit}" if reader.unit else agency


def _matches_reader(reader: Grantee, rank: str, agency: str, unit: str, name: str) -> bool:
    """Return True if a key that the reader's agency certified with these values belongs to `reader` (SPEC.md 13.1)."""
    if rank == "agency":
        return False
    if reader.name:
        return rank != "node" and name == reader.name
    if reader.unit:
        return unit == reader.unit
    serving_unit = unit or name
    return rank != "node" or serving_unit == agency or serving_unit.startswith(f"{agency}-")


def readers_now(people: Readership, definition: Definition, changes: Iterable[Changed]) -> list[Grantee]:
    """Return a compartment's present readers. Each needs an addition that saw all their removals (SPEC.md 13.2)."""
    if definition.owner is None:
        return list(definition.readers)
    all_changes = list(changes)
    granted = [(reader, frozenset[EntryId]()) for reader in definition.readers]
    for change_entry in all_changes:
        if isinstance(change_entry.change, Addition) and _acts_for_owner(people, definition, change_entry.author):
            granted += [(reader, frozenset(change_entry.change.saw)) for reader in change_entry.change.readers]
    removals: Mapping[Grantee, set[EntryId]] = {
        reader: {change_entry.id for change_entry in all_changes if _removes(people, definition, change_entry, reader)}
        for reader, _ in granted
    }
    return sorted({reader for reader, saw in granted if removals[reader] <= saw})


def readers_ever(definition: Definition, changes: Iterable[Changed]) -> set[Grantee]:
    """Return every reader that the definition or any change ever named."""
    return {*definition.readers, *(reader for change_entry in changes for reader in change_entry.change.readers)}


def _acts_for_owner(people: Readership, definition: Definition, author: PublicKey) -> bool:
    """Return True if `author` is a root key, admin or officer of the agency that owns the compartment."""
    standing = people.judgement.standing.get(author)
    return standing is not None and standing.rank != "node" and people.agencies[author] == definition.owner


def _removes(people: Readership, definition: Definition, change_entry: Changed, reader: Grantee) -> bool:
    """Return True if the entry removes `reader`, and is by the owner, the reader's admins or the reader in person."""
    standing = people.judgement.standing.get(change_entry.author)
    if standing is None or not isinstance(change_entry.change, Removal) or reader not in change_entry.change.readers:
        return False
    by_admin = standing.rank in ("agency", "admin")
    by_reader = standing.rank == "officer" and standing.name == reader.name
    by_own_side = people.agencies[change_entry.author] == reader.agency and (by_admin or by_reader)
    return by_own_side or _acts_for_owner(people, definition, change_entry.author)
