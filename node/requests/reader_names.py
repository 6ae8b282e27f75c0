"""Who can read what is sealed, in words for people; and what may be for one key."""

from collections.abc import Iterable
from typing import NamedTuple

from keys.signing import PublicKey
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.people import People
from ledger.compartments.scope import circle, compartment, readers_of
from ledger.records.view import author_view
from protocol.codec import Value
from protocol.compartment import Grantee, Space


class DefiningEntry(NamedTuple):
    """The first entry that counts and says what a compartment is."""

    time_ms: int
    author: PublicKey


def readers_view(held: Catalogue, space: bytes | None, stated: DefiningEntry | None) -> Value:
    """Who can read a compartment, since when, and by whose word; None: nobody has said it here."""
    definition = held.definitions.get(Space(space or b""))
    if definition is None:
        return None
    readers: list[Value] = []
    for reader in readers_of(held, definition)[0]:
        names: list[Value] = list(names_of(held, reader))
        readers.append({"reader": reader_text(held.people, reader), "people": names})
    return {
        "readers": readers, "since_ms": None if stated is None else stated.time_ms,
        "author": None if stated is None else author_view(held.people.authority, stated.author),
    }  # fmt: skip


def names_of(held: Catalogue, reader: Grantee) -> list[str]:
    """The names of the officers, admins and nodes that read as a circle or a person now."""
    keys = held.people.of(reader) if reader.name else circle(held, reader).people
    return sorted({standing.name for key in keys if (standing := held.people.authority.of(key)) is not None})


def reader_text(who: People, reader: Grantee) -> str:
    """A reader as people write them: scc, mia/imt-4, mia Karimov."""
    codes = {who.member(code): code for code in who.authority.council.members}
    agency = codes.get(reader.agency, reader.agency.hex()[:12])
    return f"{agency} {reader.name}" if reader.name else f"{agency}/{reader.unit}" if reader.unit else agency


def spaces_for(held: Catalogue, key: PublicKey, spaces: Iterable[bytes | None]) -> set[bytes | None]:
    """Those of some compartments that a key may be able to open: it reads there now, or it or its circle has a box."""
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
