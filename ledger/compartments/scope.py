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
from protocol.sealed_keys import KnownPosition


@dataclass(frozen=True, slots=True)
class Scope:
    """The people who should have a space's keys now."""

    space: Space
    people: frozenset[PublicKey]
    left: frozenset[KnownPosition]  # the departures that the maker of a key must know
    persons: frozenset[PublicKey]  # the people who get a box of their own
    circles: tuple["Scope", ...] | None  # the circles that a compartment's keys are sealed to; None if this is a circle


def circle(held: Catalogue, reader: Grantee) -> Scope:
    """Return the scope of a circle's own keys, which is its present members."""
    members = held.people.of(reader)
    space = circle_space(held.network_id, reader.agency, reader.unit)
    return Scope(space, members, held.people.left_of(reader), members, None)


def compartment(held: Catalogue, definition: Definition) -> Scope:
    """Return the scope of a compartment's keys, which is its present readers."""
    space = definition.space(held.network_id)
    readers, removals = readers_of(held, definition)
    circles = tuple(circle(held, reader) for reader in readers if not reader.name)
    persons = frozenset(key for reader in readers if reader.name for key in held.people.of(reader))
    departures = removals.union(*(held.people.left_of(reader) for reader in readers))
    if definition.owner is not None:
        departures |= held.people.left_of(Grantee(definition.owner))  # because they could add readers
    return Scope(space, persons.union(*(circle_scope.people for circle_scope in circles)), departures, persons, circles)


def readers_of(held: Catalogue, definition: Definition) -> tuple[Sequence[Grantee], frozenset[KnownPosition]]:
    """Return a compartment's present readers, sorted, and the log positions of the valid removals.

    Cost: O(readers named in its definition and changes).
    """
    if definition.owner is None:
        return definition.readers, frozenset()
    granted: dict[Grantee, list[frozenset[EntryId]]] = {reader: [frozenset()] for reader in definition.readers}
    removals: dict[Grantee, dict[EntryId, KnownPosition]] = defaultdict(dict)
    for reader, entry in effective_changes(held, definition):
        if isinstance(entry.change, Addition):
            granted.setdefault(reader, []).append(frozenset(entry.change.saw))
        else:
            removals[reader][entry.id] = KnownPosition(entry.author, entry.seq)
    readers = [
        reader
        for reader, additions in granted.items()
        if any(removals.get(reader, {}).keys() <= saw for saw in additions)
    ]
    return sorted(readers), frozenset(place for reader in granted for place in removals.get(reader, {}).values())


def effective_changes(catalogue: Catalogue, definition: Definition) -> Iterator[tuple[Grantee, ReadersChange]]:
    """Yield (reader, entry) for each addition or removal of a reader that its author was allowed to make."""
    for entry in (
        catalogue.changes.get(definition.space(catalogue.network_id), ()) if definition.owner is not None else ()
    ):
        by_owner = belongs_to_owner(catalogue, definition, entry.author)
        for reader in entry.change.readers:
            if by_owner or (isinstance(entry.change, Removal) and may_remove_reader(catalogue, entry.author, reader)):
                yield reader, entry


def list_all_time_readers(catalogue: Catalogue, definition: Definition) -> set[Grantee]:
    """Return the present and former readers of a compartment."""
    added = [reader for reader, entry in effective_changes(catalogue, definition) if isinstance(entry.change, Addition)]
    return {*definition.readers, *added}


def has_lost_owner(catalogue: Catalogue, definition: Definition) -> bool:
    """Return True if the council has removed the agency that owns the compartment."""
    members = catalogue.people.authority.council.members.values()
    return definition.owner is not None and definition.owner not in {
        catalogue.people.roots[member.key] for member in members
    }


def why_not_write(held: Catalogue, definition: Definition, scope: Scope, key: PublicKey) -> str | None:
    """Return "removed-owner" or "no-reader" if `key` cannot write in the compartment, or None if it can."""
    if has_lost_owner(held, definition):
        return "removed-owner"
    return None if key in scope.people else "no-reader"


def belongs_to_owner(catalogue: Catalogue, definition: Definition, author: PublicKey) -> bool:
    """Return True if `author` is or was an officer, an admin or a root key of the compartment's owner.

    An entry that counts keeps its effect even if its author's key has ended since.
    """
    standing = catalogue.people.authority.of(author)
    return standing is not None and standing.rank != "node" and catalogue.people.agency(author) == definition.owner


def may_remove_reader(catalogue: Catalogue, author: PublicKey, reader: Grantee) -> bool:
    """Return True if `author` may remove `reader` without being the compartment's owner.

    Only that person may, or an admin or root key of the reader's agency.
    """
    standing = catalogue.people.authority.of(author)
    if standing is None or catalogue.people.agency(author) != reader.agency:
        return False
    return standing.rank in ("agency", "admin") or (standing.rank == "officer" and standing.name == reader.name)
