"""Finds and changes named lists of readers, and detects concurrent changes that conflict (SPEC.md 13.9).

A list is a compartment with an owner; `scope.py` says who is on it.
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from ledger.compartments.catalogue import Catalogue, ReadersChange
from ledger.compartments.scope import effective_changes, readers_of
from protocol.compartment import Addition, Definition, Grantee, Removal, encode_readers, list_name
from protocol.frame import Draft
from protocol.limits import REFS_MAX


class ListConflict(NamedTuple):
    """An addition that lost to a concurrent removal: neither author had seen the other's entry."""

    grantee: Grantee
    addition: ReadersChange
    removal: ReadersChange


def find_named_lists(catalogue: Catalogue) -> list[Definition]:
    """Return the lists to which their owners have added somebody, sorted by name.

    A definition alone is not enough, because anybody can state one.
    """
    changed = (catalogue.definitions[space] for space in catalogue.changes.keys() & catalogue.definitions.keys())
    lists = [definition for definition in changed if list_name(definition) and _has_addition(catalogue, definition)]
    return sorted(lists, key=lambda definition: (list_name(definition), definition.raw))


def _has_addition(catalogue: Catalogue, definition: Definition) -> bool:
    return any(isinstance(entry.change, Addition) for _, entry in effective_changes(catalogue, definition))


def members_of(catalogue: Catalogue, definition: Definition) -> list[Grantee]:
    """Return a compartment's present readers, without the placeholder that only holds a list's name."""
    name_placeholder = definition.readers[0] if list_name(definition) else None
    return [
        reader
        for reader in readers_of(catalogue, definition)[0]
        if reader != name_placeholder or catalogue.people.of(reader)
    ]


def change_list(
    catalogue: Catalogue, definition: Definition, add: Iterable[Grantee], remove: Iterable[Grantee]
) -> list[Draft]:
    """Draft the `readers` entries that make these changes to a list, one for each reader. Raises FormatError."""
    space, drafts = definition.space(catalogue.network_id), list[Draft]()
    for grantee in sorted(set(remove)):
        last_additions = {
            addition.author: addition.id for addition in _list_changes(catalogue, definition, grantee, Addition)
        }
        drafts.append(
            ("readers", encode_readers(Removal(space, (grantee,))), tuple(sorted(last_additions.values())[:REFS_MAX]))
        )
    for grantee in sorted(set(add)):
        saw = tuple(sorted(removal.id for removal in _list_changes(catalogue, definition, grantee, Removal)))
        drafts.append(("readers", encode_readers(Addition(space, (grantee,), saw)), ()))
    return drafts


def find_list_conflicts(catalogue: Catalogue, definition: Definition) -> Iterator[ListConflict]:
    """Yield each addition to the list that a concurrent removal defeated.

    Adding or removing that reader again settles the conflict.
    """
    changed_grantees = {grantee for grantee, _ in effective_changes(catalogue, definition)}
    for grantee in sorted(changed_grantees.difference(readers_of(catalogue, definition)[0])):
        removals = _list_changes(catalogue, definition, grantee, Removal)
        for addition in {
            entry.author: entry for entry in _list_changes(catalogue, definition, grantee, Addition)
        }.values():
            if isinstance(addition.change, Addition) and not any(addition.id in removal.refs for removal in removals):
                yield ListConflict(
                    grantee, addition, min(removal for removal in removals if removal.id not in addition.change.saw)
                )


def _list_changes(
    catalogue: Catalogue, definition: Definition, grantee: Grantee, change_type: type
) -> list[ReadersChange]:
    """Return the valid additions or removals of one reader, sorted by author and seq."""
    entries = [
        entry
        for reader, entry in effective_changes(catalogue, definition)
        if reader == grantee and isinstance(entry.change, change_type)
    ]
    return sorted(entries, key=lambda entry: (entry.author, entry.seq))
