"""The auditor's own reading of SPEC.md 13.1 and 13.2: the present and former readers of each compartment.

Written from the specification; it shares no code with `ledger/compartments`. Slow and obvious: a rule about all
certificates is a loop over all of them.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

from keys.signing import PublicKey
from ledger.audit.authority import HeldAct, Judgement, read_act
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
    _now: dict[Grantee, frozenset[PublicKey]] = field(default_factory=dict, repr=False)  # answers that were given
    _ever: dict[Grantee, frozenset[PublicKey]] = field(default_factory=dict, repr=False)

    @cached_property
    def roots(self) -> dict[PublicKey, PublicKey]:
        """Every root key that ever was -> the first one of its agency, which is its name for readers."""
        first = {agency.key: agency.key for agency in self.charter.agencies}
        now = {agency.name: agency.key for agency in self.charter.agencies}
        bodies = {act.id: act.body for act in self.acts}
        for proposal in self.judgement.passed:
            said = parse_act(bodies[proposal])
            match said.change if isinstance(said, Propose) else None:
                case Admit(agency):
                    first[agency.key] = now[agency.name] = agency.key
                case Rekey(name=name, key=key):
                    first[key], now[name] = first[now[name]], key
                case Remove(name=name):
                    del now[name]
                case _:
                    continue
        return first

    @cached_property
    def agencies(self) -> dict[PublicKey, PublicKey | None]:
        """For each key with standing, the first root key of the agency that its certificates lead to."""
        found = {}
        for key in self.judgement.standing:
            root = key
            while (certifier := self.judgement.standing[root].certifier) is not None:
                root = certifier
            found[key] = self.roots.get(root)
        return found

    def now(self, reader: Grantee) -> frozenset[PublicKey]:
        """The keys that belong to a circle or person now. Cost: O(keys), once."""
        if reader not in self._now:
            self._now[reader] = frozenset(
                key
                for key, one in self.judgement.standing.items()
                if key not in self.judgement.cutoffs
                and key not in self.forked
                and self.agencies[key] == reader.agency
                and _is(reader, one.rank, one.agency, one.unit, one.name)
            )
        return self._now[reader]

    def ever(self, reader: Grantee) -> frozenset[PublicKey]:
        """The keys that their agency ever certified for a reader, whatever became of it. Cost: O(acts), once."""
        if reader not in self._ever:
            self._ever[reader] = frozenset(
                one.subject
                for by, one in self._certificates
                if self.agencies[by] == reader.agency
                and self.judgement.standing[by].agency == one.agency
                and _is(reader, one.rank, one.agency, one.unit, one.name)
            )
        return self._ever[reader]

    @cached_property
    def _certificates(self) -> list[tuple[PublicKey, Certify]]:
        found = [(act.key, read_act(act)) for act in self.acts]
        return [(key, act) for key, act in found if isinstance(act, Certify) and key in self.judgement.standing]

    def text(self, reader: Grantee) -> str:
        """A reader as people write them: scc, mia/imt-4, mia Karimov."""
        root = self.judgement.standing.get(reader.agency)
        agency = reader.agency.hex()[:12] if root is None else root.agency
        return f"{agency} {reader.name}" if reader.name else f"{agency}/{reader.unit}" if reader.unit else agency


def _is(reader: Grantee, rank: str, agency: str, unit: str, name: str) -> bool:
    """The table of 13.1, of a key that is certified so by the reader's agency."""
    if rank == "agency":
        return False
    if reader.name:
        return rank != "node" and name == reader.name
    if reader.unit:
        return unit == reader.unit
    where = unit or name
    return rank != "node" or where == agency or where.startswith(f"{agency}-")


def readers_now(people: Readership, definition: Definition, changes: Iterable[Changed]) -> list[Grantee]:
    """A compartment's readers now. Each needs one addition that names all their removals (13.2)."""
    if definition.owner is None:
        return list(definition.readers)
    said = list(changes)
    granted = [(reader, frozenset[EntryId]()) for reader in definition.readers]
    for one in said:
        if isinstance(one.change, Addition) and _is_owners(people, definition, one.author):
            granted += [(reader, frozenset(one.change.saw)) for reader in one.change.readers]
    removals: Mapping[Grantee, set[EntryId]] = {
        reader: {one.id for one in said if _removes(people, definition, one, reader)} for reader, _ in granted
    }
    return sorted({reader for reader, saw in granted if removals[reader] <= saw})


def readers_ever(definition: Definition, changes: Iterable[Changed]) -> set[Grantee]:
    """Every reader that the definition or any change ever named."""
    return {*definition.readers, *(reader for one in changes for reader in one.change.readers)}


def _is_owners(people: Readership, definition: Definition, author: PublicKey) -> bool:
    standing = people.judgement.standing.get(author)
    return standing is not None and standing.rank != "node" and people.agencies[author] == definition.owner


def _removes(people: Readership, definition: Definition, said: Changed, reader: Grantee) -> bool:
    standing = people.judgement.standing.get(said.author)
    if standing is None or not isinstance(said.change, Removal) or reader not in said.change.readers:
        return False
    by_admin = standing.rank in ("agency", "admin")
    itself = standing.rank == "officer" and standing.name == reader.name
    own = people.agencies[said.author] == reader.agency and (by_admin or itself)
    return own or _is_owners(people, definition, said.author)
