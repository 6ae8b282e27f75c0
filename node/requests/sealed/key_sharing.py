"""Gives everybody with whom a record was shared the keys of all steps on it (SPEC.md 13.8).

The writer of a step does this at once. Nodes and officers who read the record do it instead if the writer had not heard
of the sharing, ran an older program, or was interrupted.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from hashlib import sha256
from typing import NamedTuple

from keys.entropy import Entropy
from keys.signing import PublicKey
from ledger.compartments.audiences import Audiences, draft_grants, find_audiences
from ledger.compartments.catalogue import Catalogue, GrantEntry
from ledger.compartments.encryption import Encryptor, find_body_key, prepare_for_any_writer
from ledger.compartments.key_repair import Draft
from ledger.compartments.ring import Ring
from node.requests.sealed.index import DecryptedIndex
from protocol.compartment import Space
from protocol.entry import Entry, EntryId


class UnsharedKeys(NamedTuple):
    """The entries of a shared record whose keys one audience lacks. `tell` is the grant that shared it."""

    audiences: Audiences
    tell: GrantEntry
    entries: Sequence[EntryId]

    def turn(self, node: PublicKey) -> int:
        """Return how many nodes among the record's readers are to supply these keys before `node` does."""
        nodes = filter(self.audiences.catalogue.people.authority.is_node, self.audiences.people)
        return sum(sha256(self.tell.id + other).digest() < sha256(self.tell.id + node).digest() for other in nodes)


@dataclass(frozen=True)
class KeyDistributor:
    """Shares the keys of the entries that one ring decrypts. `sealed` looks up an entry as it was signed."""

    catalogue: Catalogue
    ring: Ring
    decrypted: DecryptedIndex
    sealed: Callable[[EntryId], Entry | None]

    def restricted_to(self, record: EntryId) -> PublicKey | None:
        """Return the only agency that may share a decrypted record marked H1 or H2, or None if any reader may."""
        return self.decrypted.restricted_to(record)

    def audiences(self, record: EntryId) -> Audiences | None:
        """Return who reads a sealed record; None if the record or its compartment's definition has not arrived."""
        entry = self.sealed(record)
        home = self.catalogue.definitions.get(Space(entry.space or b"")) if entry is not None else None
        return None if home is None else find_audiences(self.catalogue, record, home, self.restricted_to(record))

    def debts(self) -> Iterator[UnsharedKeys]:
        """Yield the missing keys that this ring's owner can supply. Cost: O(steps and grants of shared records)."""
        for record in sorted(self.catalogue.grants.keys() & self.decrypted.records.items.keys()):
            audiences = self.audiences(record)
            if audiences is not None and audiences.admits(self.ring.public):
                for space, tell in audiences.tells.items():
                    if unshared_ids := audiences.owed(space, self.entries(record, tell.author)):
                        yield UnsharedKeys(audiences, tell, unshared_ids)

    def entries(self, record: EntryId, teller: PublicKey) -> list[EntryId]:
        """Return the entries that are shared along with a record.

        Whoever gets an alert must also get its cancellation.
        """
        records, members = self.decrypted.records, self.catalogue.people
        chain = [record] if records.is_withdrawn(members.authority, record) else records.with_sequels(record)
        chain = [chained for chained in chain if self.restricted_to(chained) in (None, members.agency(teller))]
        return [entry for chained in chain for entry in records.entries_to_share(members.authority, chained)]

    def admits(self, record: EntryId) -> bool:
        """Return whether this ring's owner is a reader of a decrypted record now, or of the alert that it updates."""
        records = self.decrypted.list_shared_with(record, self.catalogue)
        return any(
            audiences is not None and audiences.admits(self.ring.public) for audiences in map(self.audiences, records)
        )

    def pay(self, debts: Iterable[UnsharedKeys], entropy: Entropy) -> list[Draft]:
        """Return the entries to sign, in order, that supply the keys of these debts."""
        pens, drafts = dict[Space, Encryptor](), list[Draft]()
        for audiences, tell, entries in debts:
            if keys := self.keys(entries):
                if tell.space not in pens:
                    pens[tell.space] = prepare_for_any_writer(
                        self.catalogue, self.ring, self.catalogue.definitions[tell.space], entropy
                    )
                    drafts += pens[tell.space].drafts
                drafts += draft_grants(pens[tell.space], audiences.record, keys, tell.id)
        return drafts

    def keys(self, entries: Iterable[EntryId]) -> dict[EntryId, bytes]:
        """Return the key of each of these entries that this ring can decrypt."""
        rows = [entry for entry in map(self.sealed, entries) if entry is not None and entry.body is not None]
        return {row.id: key.key for row in rows if (key := find_body_key(self.catalogue, self.ring, row)) is not None}
