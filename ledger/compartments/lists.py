"""Named lists of readers: finding them, changing them, and noticing changes that crossed (SPEC.md 13.9).

A list is a compartment with an owner; `scope.py` says who is on it.
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from ledger.compartments.catalogue import Catalogue, ReadersChange
from ledger.compartments.scope import effective_changes, readers_of
from protocol.compartment import Addition, Definition, Grantee, Removal, encode_readers, list_name
from protocol.frame import Draft
from protocol.limits import REFS_MAX


class Crossing(NamedTuple):
    """An addition that lost to a removal; neither author had heard of the other's entry."""

    grantee: Grantee
    addition: ReadersChange
    removal: ReadersChange


def named_lists(held: Catalogue) -> list[Definition]:
    """The lists to which their owners have added somebody, by name. Anybody can state a definition, so that is none."""
    lists = [
        one
        for space in held.changes.keys() & held.definitions.keys()
        if list_name(one := held.definitions[space])
        and any(isinstance(entry.change, Addition) for _, entry in effective_changes(held, one))
    ]
    return sorted(lists, key=lambda one: (list_name(one), one.raw))


def members_of(held: Catalogue, definition: Definition) -> list[Grantee]:
    """The readers of a compartment now, without the one that only holds a list's name."""
    label = definition.readers[0] if list_name(definition) else None
    return [one for one in readers_of(held, definition)[0] if one != label or held.people.of(one)]


def change_list(
    held: Catalogue, definition: Definition, add: Iterable[Grantee], remove: Iterable[Grantee]
) -> list[Draft]:
    """The `readers` entries that make these changes, one for each reader. Raises FormatError."""
    space, drafts = definition.space(held.network_id), list[Draft]()
    for grantee in sorted(set(remove)):
        last = {one.author: one.id for one in _about(held, definition, grantee, Addition)}
        drafts.append(("readers", encode_readers(Removal(space, (grantee,))), tuple(sorted(last.values())[:REFS_MAX])))
    for grantee in sorted(set(add)):
        saw = tuple(sorted(one.id for one in _about(held, definition, grantee, Removal)))
        drafts.append(("readers", encode_readers(Addition(space, (grantee,), saw)), ()))
    return drafts


def crossings(held: Catalogue, definition: Definition) -> Iterator[Crossing]:
    """Who is off a list although somebody added them meanwhile. Adding or removing them again settles it."""
    named = {grantee for grantee, _ in effective_changes(held, definition)}
    for grantee in sorted(named.difference(readers_of(held, definition)[0])):
        removals = _about(held, definition, grantee, Removal)
        for addition in {one.author: one for one in _about(held, definition, grantee, Addition)}.values():
            if isinstance(addition.change, Addition) and not any(addition.id in one.refs for one in removals):
                yield Crossing(grantee, addition, min(one for one in removals if one.id not in addition.change.saw))


def _about(held: Catalogue, definition: Definition, grantee: Grantee, kind: type) -> list[ReadersChange]:
    """The additions or the removals of one reader, each log's in its order."""
    entries = [
        one for who, one in effective_changes(held, definition) if who == grantee and isinstance(one.change, kind)
    ]
    return sorted(entries, key=lambda one: (one.author, one.seq))
