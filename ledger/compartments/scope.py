"""The people who get a key: the members of a circle, or the readers of a compartment (SPEC.md 13.2).

A reader belongs to a compartment if one addition names every removal of that reader. Only entries that count are used,
and the definition is an addition that names no removal. Order and clocks play no part: a removal that an addition did
not see wins, until somebody adds the reader again.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from keys.signing import PublicKey
from ledger.compartments.catalogue import Catalogue, ReadersChange
from protocol.compartment import Addition, Definition, Grantee, Removal, Space, circle_space
from protocol.entry import EntryId
from protocol.sealed_keys import Known


@dataclass(frozen=True, slots=True)
class Scope:
    """The people who should have a space's keys now."""

    space: Space
    people: frozenset[PublicKey]
    left: frozenset[Known]  # the departures that the maker of a key must know
    persons: frozenset[PublicKey]  # those of the people to whom keys are sealed one by one
    circles: tuple["Scope", ...] | None  # to which a compartment's keys are sealed; None: this is a circle itself


def circle(held: Catalogue, reader: Grantee) -> Scope:
    """The scope of a circle's own keys."""
    found = held.people.of(reader)
    space = circle_space(held.network_id, reader.agency, reader.unit)
    return Scope(space, found, held.people.left_of(reader), found, None)


def compartment(held: Catalogue, definition: Definition) -> Scope:
    """The scope of a compartment's keys."""
    space = definition.space(held.network_id)
    readers, removals = readers_of(held, definition)
    circles = tuple(circle(held, one) for one in readers if not one.name)
    persons = frozenset(key for one in readers if one.name for key in held.people.of(one))
    left = removals.union(*(held.people.left_of(one) for one in readers))
    if definition.owner is not None:
        left |= held.people.left_of(Grantee(definition.owner))  # who could add readers
    return Scope(space, persons.union(*(one.people for one in circles)), left, persons, circles)


def readers_of(held: Catalogue, definition: Definition) -> tuple[Sequence[Grantee], frozenset[Known]]:
    """A compartment's present readers, ascending, and the places of the valid removals.

    Cost: O(readers named in its definition and changes).
    """
    if definition.owner is None:
        return definition.readers, frozenset()
    granted: dict[Grantee, list[frozenset[EntryId]]] = {reader: [frozenset()] for reader in definition.readers}
    removals: dict[Grantee, dict[EntryId, Known]] = defaultdict(dict)
    for reader, one in effective_changes(held, definition):
        if isinstance(one.change, Addition):
            granted.setdefault(reader, []).append(frozenset(one.change.saw))
        else:
            removals[reader][one.id] = Known(one.author, one.seq)
    found = [
        reader
        for reader, additions in granted.items()
        if any(removals.get(reader, {}).keys() <= saw for saw in additions)
    ]
    return sorted(found), frozenset(place for reader in granted for place in removals.get(reader, {}).values())


def effective_changes(held: Catalogue, definition: Definition) -> Iterator[tuple[Grantee, ReadersChange]]:
    """Each reader that an entry adds or removes whose author may do so, with that entry."""
    for one in held.changes.get(definition.space(held.network_id), ()) if definition.owner is not None else ():
        owners = is_of_owner(held, definition, one.author)
        for reader in one.change.readers:
            if owners or (isinstance(one.change, Removal) and may_leave(held, one.author, reader)):
                yield reader, one


def grantees_ever(held: Catalogue, definition: Definition) -> set[Grantee]:
    """Who reads a compartment, or once did."""
    added = [reader for reader, one in effective_changes(held, definition) if isinstance(one.change, Addition)]
    return {*definition.readers, *added}


def has_lost_owner(held: Catalogue, definition: Definition) -> bool:
    """Whether the council has removed the agency that owns a compartment."""
    members = held.people.authority.council.members.values()
    return definition.owner is not None and definition.owner not in {held.people.roots[one.key] for one in members}


def why_not_write(held: Catalogue, definition: Definition, scope: Scope, key: PublicKey) -> str | None:
    """Why `key` cannot write in a compartment, in one word, or None: `removed-owner`, `no-reader`."""
    if has_lost_owner(held, definition):
        return "removed-owner"
    return None if key in scope.people else "no-reader"


def is_of_owner(held: Catalogue, definition: Definition, author: PublicKey) -> bool:
    """Whether an entry's author is or was an officer, an admin or a root key of the owner.

    What somebody said whose key has ended since, and which counts, still holds.
    """
    standing = held.people.authority.of(author)
    return standing is not None and standing.rank != "node" and held.people.agency(author) == definition.owner


def may_leave(held: Catalogue, author: PublicKey, reader: Grantee) -> bool:
    """Whether a non-owner may remove a reader: only that person, or an admin of the reader's agency."""
    standing = held.people.authority.of(author)
    if standing is None or held.people.agency(author) != reader.agency:
        return False
    return standing.rank in ("agency", "admin") or (standing.rank == "officer" and standing.name == reader.name)
