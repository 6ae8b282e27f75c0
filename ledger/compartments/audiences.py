"""Who was told a sealed record besides its first readers, and which keys they are still owed (SPEC.md 13.8).

A record and all its steps stay in the compartment where it was written, its **home**. A **tell** gives the keys of
these bodies to another compartment, an **audience**. While the tell holds, whoever reads the record hands that audience
the key of each later step. Nobody needs a key to see which tells hold.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from keys.signing import PublicKey
from ledger.compartments.catalogue import Catalogue, GrantEntry
from ledger.compartments.encryption import Pen
from ledger.compartments.key_repair import Draft
from ledger.compartments.scope import has_lost_owner, readers_of
from protocol.compartment import Definition, Grantee, Space
from protocol.entry import EntryId
from protocol.grant import GRANT, Grant, encode_grant
from protocol.limits import NAMED_ENTRIES_MAX
from protocol.sealed_body import contents


@dataclass(frozen=True, slots=True)
class Audiences:
    """Who reads what is added to one record."""

    held: Catalogue
    record: EntryId
    home: Definition
    grantees: frozenset[Grantee]  # of the home and of all audiences
    stand_ins: frozenset[PublicKey]  # former readers of a home in which no officer is left
    tells: Mapping[Space, GrantEntry]  # for each audience one tell that holds

    @property
    def people(self) -> frozenset[PublicKey]:
        """The keys that read it now."""
        return frozenset[PublicKey]().union(*map(self.held.people.of, self.grantees))

    def trusts(self, author: PublicKey) -> bool:
        """Whether an author hands it on as a reader. An ended key does: what counts of its log is from before."""
        return author in self.stand_ins or not self.grantees.isdisjoint(self.held.people.grantees(author))

    def admits(self, key: PublicKey) -> bool:
        """Whether a key may write on the record now, and hand it on."""
        return self.trusts(key) and self.held.people.authority.may_write(key)

    def owed(self, space: Space, entries: Iterable[EntryId]) -> list[EntryId]:
        """Those of the record's entries whose keys no reader has handed to an audience."""
        given = {
            entry
            for one in self.held.grants[self.record]
            if one.space == space and one.counts and self.trusts(one.author)
            for entry in one.grant.entries
        }
        return sorted(set(entries) - given)


def audiences_of(held: Catalogue, record: EntryId, home: Definition, only_by: PublicKey | None = None) -> Audiences:
    """The audiences of a record. only_by: the one agency that may tell it, where it is marked H1 or H2.

    Cost: O(grants of the record) for each link in the longest chain of tells.
    """
    who, grantees = held.people, frozenset(readers_of(held, home)[0])
    deserted = not any(who.is_officer(key) for grantee in grantees for key in who.of(grantee))
    stand_ins = frozenset(key for grantee in grantees for key in who.ever.get(grantee, ()) if deserted)
    counting = [one for one in held.grants.get(record, ()) if one.counts]
    backers: dict[tuple[EntryId, Space], set[PublicKey]] = {}
    for one in counting:
        backers.setdefault((one.grant.tell or one.id, one.space), set()).add(one.author)
    tells = sorted(one for one in counting if _is_tell(held, one) and only_by in (None, who.agency(one.author)))
    result = Audiences(held, record, home, grantees, stand_ins, {})
    while more := {
        one.space: one
        for one in tells
        if one.space not in result.tells and any(map(result.trusts, backers[one.id, one.space]))
    }:
        grantees = grantees.union(*(readers_of(held, held.definitions[space])[0] for space in more))
        result = Audiences(held, record, home, grantees, stand_ins, {**result.tells, **more})
    return result


def _is_tell(held: Catalogue, one: GrantEntry) -> bool:
    audience = held.definitions.get(one.space)
    if one.grant.tell is not None or audience is None or has_lost_owner(held, audience):
        return False
    return held.people.is_officer(one.author)


def hand_over(pen: Pen, record: EntryId, keys: Mapping[EntryId, bytes], tell: EntryId | None = None) -> Sequence[Draft]:
    """The entries that give these keys to the pen's compartment; the pen's own drafts are signed before them."""
    ids, drafts = sorted(keys), []
    for at in range(0, len(ids), NAMED_ENTRIES_MAX):
        part = tuple(ids[at : at + NAMED_ENTRIES_MAX])
        sealed = pen.seal(contents(GRANT, (), b"".join(keys[entry] for entry in part)))
        drafts.append(Draft(GRANT, pen.space, encode_grant(Grant(record, part, sealed.body, tell))))
    return drafts
