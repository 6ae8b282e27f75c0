"""Names a compartment's readers for people, and finds the compartments that a key may open."""

from collections import Counter
from collections.abc import Iterable
from typing import NamedTuple

from keys.signing import PublicKey
from ledger.compartments.audiences import Audiences
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.holders import Envelope, Holders
from ledger.compartments.lists import members_of
from ledger.compartments.people import People
from ledger.compartments.scope import compartment
from ledger.records.view import author_view
from protocol.codec import Value
from protocol.compartment import Definition, Grantee, Space, list_name
from protocol.entry import EntryId


class DefiningEntry(NamedTuple):
    """The first entry that counts and defines a compartment."""

    time_ms: int
    author: PublicKey


def readers_view(held: Catalogue, space: bytes | None, stated: DefiningEntry | None) -> Value:
    """A compartment's readers, and who defined it when; None if its definition has not arrived."""
    definition = held.definitions.get(Space(space or b""))
    if definition is None:
        return None
    return {
        "readers": [*grantee_rows(held, definition)],
        "since_ms": None if stated is None else stated.time_ms,
        "author": None if stated is None else author_view(held.people.authority, stated.author),
    }


def grantee_rows(held: Catalogue, definition: Definition) -> list[dict[str, Value]]:
    """The readers of a compartment now, with the people behind each."""
    on_list: dict[str, Value] = {"list": list_text(held.people, definition)} if list_name(definition) else {}
    return [
        {"reader": reader_text(held.people, reader), "people": [*names_of(held, reader)], **on_list}
        for reader in members_of(held, definition)
    ]


def access_view(holders: Holders, entry: Envelope, audiences: Audiences, stated: DefiningEntry | None) -> Value:
    """`readers_view` of one entry, with those who were told its record; "former": who reads no more and keeps it."""
    held, authority = holders.held, holders.held.people.authority
    view = readers_view(held, entry.space, stated)
    if not isinstance(view, dict):
        return view
    rows: list[Value] = [*grantee_rows(held, held.definitions[entry.space])]
    for tell in sorted(audiences.tells.values(), key=lambda one: one.time_ms):
        by: dict[str, Value] = {"told_by": author_view(authority, tell.author), "told_ms": tell.time_ms}
        rows += [row | by for row in grantee_rows(held, held.definitions[tell.space])]
    return view | {"readers": rows, "former": former_rows(held.people, holders.of_entry(entry) - audiences.people)}


def former_rows(who: People, keys: Iterable[PublicKey]) -> list[Value]:
    """Keys that read no longer, and whether each has ended."""
    return [
        author_view(who.authority, key) | {"ended": not who.authority.may_write(key) or key in who.forks}
        for key in sorted(keys)
    ]


def compartment_text(held: Catalogue, definition: Definition) -> str:
    """A list by its name, any other compartment by its readers."""
    if list_name(definition):
        return list_text(held.people, definition)
    return ", ".join(sorted(reader_text(held.people, one) for one in members_of(held, definition)))


def names_of(held: Catalogue, reader: Grantee) -> list[str]:
    """The officers, admins and nodes that read as a circle or a person now; keys of one name with unit and digits."""
    standings = [held.people.authority.standings[key] for key in held.people.of(reader)]
    counts = Counter(one.name for one in standings)
    return sorted(
        one.name if counts[one.name] == 1 else f"{one.name} [{one.unit or one.agency} {one.key.hex()[:6]}]"
        for one in standings
    )


def list_text(who: People, definition: Definition) -> str:
    """A list as people write it so that it can mean nothing else: mia:shamol."""
    return f"{reader_text(who, Grantee(definition.readers[0].agency))}:{list_name(definition)}"


def reader_text(who: People, reader: Grantee) -> str:
    """A reader as people write them: scc, mia/imt-4, mia Karimov."""
    root = who.authority.council.roots.get(reader.agency)
    is_clear = root is not None and who.member(root.name) in (None, reader.agency)  # no later agency has its code
    agency = root.name if root is not None and is_clear else reader.agency.hex()[:12]
    return f"{agency} {reader.name}" if reader.name else f"{agency}/{reader.unit}" if reader.unit else agency


def spaces_for(held: Catalogue, key: PublicKey, spaces: Iterable[bytes | None]) -> set[bytes | None]:
    """The `spaces` that a key may be able to open: it is a reader now, or it or its circle has a box."""
    circles = [said.keys for found in held.circles.values() for said in found]
    own = {keys.key for keys in circles if key in keys.people}
    while more := {name for keys in circles if keys.key in own for name in keys.carries} - own:
        own |= more
    found: set[bytes | None] = set()
    for space in spaces:
        said, definition = held.epochs.get(Space(space or b""), ()), held.definitions.get(Space(space or b""))
        if any(key in one.keys.people or not own.isdisjoint(one.keys.circles) for one in said) or (
            definition is not None and key in compartment(held, definition).people
        ):
            found.add(space)
    return found


def handed_to(held: Catalogue, key: PublicKey) -> set[EntryId]:
    """The entries that a key may be able to open by a grant."""
    grants = [one for entries in held.grants.values() for one in entries]
    spaces = spaces_for(held, key, {one.space for one in grants}) if grants else ()
    return {entry for one in grants if one.space in spaces for entry in one.grant.entries}
