"""Describes a compartment's readers for people, and finds the compartments that a key may open."""

from collections import Counter
from collections.abc import Iterable
from typing import NamedTuple

from keys.signing import PublicKey
from keys.workplace import workplace_of
from ledger.compartments.audiences import Audiences
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.holders import Envelope, Holders
from ledger.compartments.lists import members_of
from ledger.compartments.people import People
from ledger.compartments.scope import compartment
from ledger.entries.ledger import Ledger
from node.api.calls.rows import FormerReader, ReaderRow, SealedAccess
from node.requests.core.rows import author_row, writer_row
from protocol.compartment import Definition, Grantee, Space, list_name
from protocol.entry import EntryId


class DefiningEntry(NamedTuple):
    """The first entry that counts and defines a compartment."""

    time_ms: int
    author: PublicKey
    id: EntryId


def readers_view(
    held: Catalogue, space: bytes | None, stated: DefiningEntry | None, ledger: Ledger
) -> SealedAccess | None:
    """Return a compartment's readers, and who defined it when; None if its definition has not arrived."""
    definition = held.definitions.get(Space(space or b""))
    if definition is None:
        return None
    author = None if stated is None else writer_row(ledger, stated.author, stated.id)
    return {
        "readers": grantee_rows(held, definition),
        "since_ms": None if stated is None else stated.time_ms,
        "author": author,
    }


def grantee_rows(catalogue: Catalogue, definition: Definition) -> list[ReaderRow]:
    """Return the current readers of a compartment, with the people behind each."""
    rows: list[ReaderRow] = [
        {"reader": reader_text(catalogue.people, reader), "people": names_of(catalogue, reader)}
        for reader in members_of(catalogue, definition)
    ]
    if list_name(definition):
        for row in rows:
            row["list"] = list_text(catalogue.people, definition)
    return rows


def access_view(
    ledger: Ledger, holders: Holders, entry: Envelope, audiences: Audiences, defined_by: DefiningEntry | None
) -> SealedAccess | None:
    """Return who can read one sealed entry: its compartment, those it was shared with, and former readers.

    Returns None if the compartment's definition has not arrived.
    """
    catalogue = holders.held
    access = readers_view(catalogue, entry.space, defined_by, ledger)
    if access is None:
        return None
    for share in sorted(audiences.tells.values(), key=lambda share: share.time_ms):
        sharer = writer_row(ledger, share.author, share.id)
        for row in grantee_rows(catalogue, catalogue.definitions[share.space]):
            access["readers"].append({**row, "told_by": sharer, "told_ms": share.time_ms})
    access["former"] = former_rows(catalogue.people, holders.of_entry(entry) - audiences.people)
    return access


def former_rows(people: People, keys: Iterable[PublicKey]) -> list[FormerReader]:
    """Return a row for each of these former readers, which says whether the key is revoked or forked."""
    return [
        {**author_row(people.authority, key), "ended": not people.authority.may_write(key) or key in people.forks}
        for key in sorted(keys)
    ]


def compartment_text(catalogue: Catalogue, definition: Definition) -> str:
    """Describe a compartment: a list by its name, and any other by its readers."""
    if list_name(definition):
        return list_text(catalogue.people, definition)
    return ", ".join(sorted(reader_text(catalogue.people, reader) for reader in members_of(catalogue, definition)))


def names_of(held: Catalogue, reader: Grantee) -> list[str]:
    """Return the names of the officers, admins and nodes behind a reader. Equal names get their unit and digits."""
    owners = [held.people.authority.standings[key] for key in held.people.of(reader)]
    counts = Counter(owner.name for owner in owners)
    return sorted(
        owner.name if counts[owner.name] == 1 else f"{owner.name} [{workplace_of(owner)} {owner.key.hex()[:6]}]"
        for owner in owners
    )


def list_text(people: People, definition: Definition) -> str:
    """Return the unambiguous name of a list of readers, such as "mia:shamol"."""
    return f"{reader_text(people, Grantee(definition.readers[0].agency))}:{list_name(definition)}"


def reader_text(who: People, reader: Grantee) -> str:
    """Return a reader as people write it: "scc", "mia/imt-4" or "mia Karimov"."""
    root = who.authority.council.roots.get(reader.agency)
    if root is not None and who.member(root.name) in (None, reader.agency):  # no later agency has taken its code
        agency = root.name
    else:
        agency = reader.agency.hex()[:12]
    if reader.name:
        return f"{agency} {reader.name}"
    return f"{agency}/{reader.unit}" if reader.unit else agency


def spaces_for(held: Catalogue, key: PublicKey, spaces: Iterable[bytes | None]) -> set[bytes | None]:
    """Return the `spaces` that a key may be able to open: it is a reader now, or it or its circle has a box."""
    circle_keys = [entry.keys for entries in held.circles.values() for entry in entries]
    own_circle_keys = {keys.key for keys in circle_keys if key in keys.people}
    while True:  # a circle's key carries the earlier ones
        carried = {name for keys in circle_keys if keys.key in own_circle_keys for name in keys.carries}
        if carried <= own_circle_keys:
            break
        own_circle_keys |= carried
    openable: set[bytes | None] = set()
    for space in spaces:
        epochs, definition = held.epochs.get(Space(space or b""), ()), held.definitions.get(Space(space or b""))
        has_box = any(
            key in epoch.keys.people or not own_circle_keys.isdisjoint(epoch.keys.circles) for epoch in epochs
        )
        if has_box or (definition is not None and key in compartment(held, definition).people):
            openable.add(space)
    return openable


def granted_entries(catalogue: Catalogue, key: PublicKey) -> set[EntryId]:
    """Return the entries that a key may be able to open through a grant."""
    grants = [grant for record_grants in catalogue.grants.values() for grant in record_grants]
    spaces = spaces_for(catalogue, key, {grant.space for grant in grants}) if grants else ()
    return {entry_id for grant in grants if grant.space in spaces for entry_id in grant.grant.entries}
