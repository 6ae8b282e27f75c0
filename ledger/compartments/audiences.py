"""Finds the further readers that a sealed record was shared with, and the keys that they lack (SPEC.md 13.8).

A record and all its steps stay in the compartment where it was written, its **home**. A **tell** is a grant that shares
the record: it gives the keys of these bodies to another compartment, an **audience**. While the tell holds, whoever
reads the record gives that audience the key of each later step. No key is needed to see which tells hold.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from ledger.compartments.catalogue import Catalogue, GrantEntry
from ledger.compartments.encryption import Encryptor
from ledger.compartments.key_repair import Draft
from ledger.compartments.scope import has_lost_owner, readers_of
from protocol.compartment import Definition, Grantee, Space
from protocol.entry import EntryId
from protocol.grant import GRANT, Grant, encode_grant
from protocol.limits import NAMED_ENTRIES_MAX
from protocol.sealed_body import contents


@dataclass(frozen=True, slots=True)
class Audiences:
    """The readers of one sealed record and of its future steps: those of its home, and those it was shared with."""

    catalogue: Catalogue
    record: EntryId
    home: Definition
    grantees: frozenset[Grantee]  # of the home and of all audiences
    stand_ins: frozenset[PublicKey]  # former readers of a home in which no officer is left
    tells: Mapping[Space, GrantEntry]  # for each audience, one tell that holds

    @property
    def people(self) -> frozenset[PublicKey]:
        """The keys that can read the record now."""
        return frozenset[PublicKey]().union(*map(self.catalogue.people.of, self.grantees))

    def is_for(self, certificate: Standing) -> bool:
        """Return True if this certificate makes its key a reader for as long as it is in force."""
        people = self.catalogue.people
        return certificate.key not in people.forks and not self.grantees.isdisjoint(people.grantees_under(certificate))

    def trusts(self, author: PublicKey) -> bool:
        """Return True if the author's grants for this record count as those of a reader.

        That includes an ended key, because what counts of its log was written before it ended.
        """
        return author in self.stand_ins or not self.grantees.isdisjoint(self.catalogue.people.grantees(author))

    def admits(self, key: PublicKey) -> bool:
        """Return True if the key may now add steps to the record and share it."""
        return self.trusts(key) and self.catalogue.people.authority.may_write(key)

    def owed(self, space: Space, entry_ids: Iterable[EntryId]) -> list[EntryId]:
        """Return those of `entry_ids` whose keys no reader has given to the audience `space` yet, sorted."""
        granted_ids = set[EntryId]()
        for grant_entry in self.catalogue.grants[self.record]:
            if grant_entry.space == space and grant_entry.counts and self.trusts(grant_entry.author):
                granted_ids.update(grant_entry.grant.entries)
        return sorted(set(entry_ids) - granted_ids)


def find_audiences(
    catalogue: Catalogue, record: EntryId, home: Definition, only_by: PublicKey | None = None
) -> Audiences:
    """Work out the audiences of a sealed record whose compartment is `home`.

    `only_by` is the one agency that may share the record, if it is marked H1 or H2. Cost: O(grants of the record) for
    each link in the longest chain of tells.
    """
    people, grantees = catalogue.people, frozenset(readers_of(catalogue, home)[0])
    has_no_officer = not any(people.is_officer(key) for grantee in grantees for key in people.of(grantee))
    stand_ins = frozenset(key for grantee in grantees for key in people.ever.get(grantee, ()) if has_no_officer)
    valid_grants = [grant_entry for grant_entry in catalogue.grants.get(record, ()) if grant_entry.counts]
    authors_by_tell: dict[tuple[EntryId, Space], set[PublicKey]] = {}
    for grant_entry in valid_grants:
        tell_id = grant_entry.grant.tell or grant_entry.id
        authors_by_tell.setdefault((tell_id, grant_entry.space), set()).add(grant_entry.author)
    tells = sorted(
        grant_entry
        for grant_entry in valid_grants
        if _is_valid_tell(catalogue, grant_entry) and only_by in (None, people.agency(grant_entry.author))
    )
    audiences = Audiences(catalogue, record, home, grantees, stand_ins, {})

    def is_new_and_trusted(tell: GrantEntry, so_far: Audiences) -> bool:
        return tell.space not in so_far.tells and any(map(so_far.trusts, authors_by_tell[tell.id, tell.space]))

    while new_tells := {tell.space: tell for tell in tells if is_new_and_trusted(tell, audiences)}:
        grantees = grantees.union(*(readers_of(catalogue, catalogue.definitions[space])[0] for space in new_tells))
        audiences = Audiences(catalogue, record, home, grantees, stand_ins, {**audiences.tells, **new_tells})
    return audiences


def _is_valid_tell(catalogue: Catalogue, grant_entry: GrantEntry) -> bool:
    """Return True if an officer wrote the grant as a tell, for a known compartment that has not lost its owner."""
    audience = catalogue.definitions.get(grant_entry.space)
    if grant_entry.grant.tell is not None or audience is None or has_lost_owner(catalogue, audience):
        return False
    return catalogue.people.is_officer(grant_entry.author)


def draft_grants(
    pen: Encryptor, record: EntryId, body_keys: Mapping[EntryId, bytes], tell: EntryId | None = None
) -> Sequence[Draft]:
    """Draft the grants that give these body keys of a record to the pen's compartment.

    The pen's own drafts must be signed first. `tell` is the tell that the grants continue, or None to start one.
    """
    ids, drafts = sorted(body_keys), []
    for start in range(0, len(ids), NAMED_ENTRIES_MAX):
        batch_ids = tuple(ids[start : start + NAMED_ENTRIES_MAX])
        sealed = pen.seal(contents(GRANT, (), b"".join(body_keys[entry_id] for entry_id in batch_ids)))
        drafts.append(Draft(GRANT, pen.space, encode_grant(Grant(record, batch_ids, sealed.body, tell))))
    return drafts
