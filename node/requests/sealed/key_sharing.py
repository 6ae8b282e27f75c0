"""What a reader signs so that all who were told a record have every step on it (SPEC.md 13.8).

The writer of a step does it at once. Nodes and officers who read the record make up for a writer who had not heard of
the tell, ran an older program, or was interrupted.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from hashlib import sha256
from typing import Final, NamedTuple

from keys.entropy import Entropy
from keys.signing import PublicKey
from ledger.compartments.audiences import Audiences, audiences_of, hand_over
from ledger.compartments.catalogue import Catalogue, GrantEntry
from ledger.compartments.encryption import Pen, key_of_body, prepare_any
from ledger.compartments.key_repair import Draft
from ledger.compartments.ring import Ring
from node.requests.sealed.index import Opened
from protocol.compartment import Space
from protocol.entry import Entry, EntryId

_RESTRICTED: Final = frozenset({"H1", "H2"})


class Debt(NamedTuple):
    """Entries of a record whose keys an audience lacks."""

    audiences: Audiences
    tell: GrantEntry
    entries: Sequence[EntryId]

    def turn(self, node: PublicKey) -> int:
        """How many nodes among the record's readers make up for it before this one does."""
        nodes = filter(self.audiences.held.people.authority.is_node, self.audiences.people)
        return sum(sha256(self.tell.id + one).digest() < sha256(self.tell.id + node).digest() for one in nodes)


@dataclass(frozen=True)
class Courier:
    """Hands on what one ring opens. sealed: gives an entry as it was signed."""

    held: Catalogue
    ring: Ring
    opened: Opened
    sealed: Callable[[EntryId], Entry | None]

    def restricted_to(self, record: EntryId) -> PublicKey | None:
        """The one agency that may tell an open record which is marked H1 or H2; None: any reader may."""
        item = self.opened.records.items.get(record)
        if item is None or _RESTRICTED.isdisjoint(self.opened.mark(record).split()):
            return None
        return self.held.people.agency(item.entry.key)

    def audiences(self, record: EntryId) -> Audiences | None:
        """Who reads a sealed record; None: it is not here, or nobody has said who reads its compartment."""
        entry = self.sealed(record)
        home = self.held.definitions.get(Space(entry.space or b"")) if entry is not None else None
        return None if home is None else audiences_of(self.held, record, home, self.restricted_to(record))

    def debts(self) -> Iterator[Debt]:
        """What this ring's owner can make up for. Cost: O(steps and grants of told records)."""
        for record in sorted(self.held.grants.keys() & self.opened.records.items.keys()):
            audiences = self.audiences(record)
            if audiences is not None and audiences.admits(self.ring.public):
                for space, tell in audiences.tells.items():
                    if owed := audiences.owed(space, self.entries(record, tell.author)):
                        yield Debt(audiences, tell, owed)

    def entries(self, record: EntryId, teller: PublicKey) -> list[EntryId]:
        """All that goes with a told record. Whoever has an alert must also get its cancellation."""
        records, who = self.opened.records, self.held.people
        chain = [record] if records.is_withdrawn(who.authority, record) else records.with_sequels(record)
        chain = [one for one in chain if self.restricted_to(one) in (None, who.agency(teller))]
        return [entry for one in chain for entry in records.to_hand_on(who.authority, one)]

    def admits(self, record: EntryId) -> bool:
        """Whether this ring's owner reads an open record now, or the alert that it updates."""
        told = {one.grant.record for one in self.held.handed.get(record, ())} & self.opened.records.items.keys()
        records = {record, *(one for one in told if record in self.opened.records.with_sequels(one))}
        return any(one is not None and one.admits(self.ring.public) for one in map(self.audiences, records))

    def pay(self, debts: Iterable[Debt], entropy: Entropy) -> list[Draft]:
        """The entries to be signed for these debts, in order."""
        pens, drafts = dict[Space, Pen](), list[Draft]()
        for audiences, tell, entries in debts:
            if keys := self.keys(entries):
                if tell.space not in pens:
                    pens[tell.space] = prepare_any(self.held, self.ring, self.held.definitions[tell.space], entropy)
                    drafts += pens[tell.space].drafts
                drafts += hand_over(pens[tell.space], audiences.record, keys, tell.id)
        return drafts

    def keys(self, entries: Iterable[EntryId]) -> dict[EntryId, bytes]:
        """The keys of these open entries."""
        rows = [entry for entry in map(self.sealed, entries) if entry is not None and entry.body is not None]
        return {row.id: key.key for row in rows if (key := key_of_body(self.held, self.ring, row)) is not None}
