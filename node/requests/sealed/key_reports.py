"""Reports for `status` and `find`: who lacks the keys of sealed entries, who alone has them, and how lists changed."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Set

from keys.signing import PublicKey
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.holders import Envelope, Holders
from ledger.compartments.lists import find_list_conflicts, find_named_lists, members_of
from ledger.compartments.people import People
from ledger.compartments.scope import effective_changes
from node.api.calls.rows import KeysAwaited
from node.api.calls.sealed import CrossedListChange, ListChange
from node.api.calls.status import ReaderLackingKeys, SoleReader
from node.requests.core.rows import author_row
from node.requests.sealed.reader_names import list_text, reader_text
from protocol import list_limits
from protocol.compartment import Addition, Definition
from protocol.entry import EntryId


def awaited_view(holders: Holders, entries: Iterable[Envelope], key: PublicKey) -> KeysAwaited | None:
    """Return how many entries are for `key` but cannot be decrypted by it yet, and who has their keys; None if none."""
    count, key_holders = 0, set[PublicKey]()
    for entry in entries:
        if key in holders.meant(entry) and key not in (current_holders := holders.of_entry(entry)):
            count += 1
            key_holders |= current_holders & holders.meant(entry)
    if not count:
        return None
    nodes, officers = _name_helpers(holders.held.people, key_holders, key)
    return {"count": count, "helpers": nodes, "people": officers}


def lacking_view(holders: Holders, agency: PublicKey | None) -> Iterator[ReaderLackingKeys]:
    """Yield the readers of an agency who cannot decrypt everything that is for them, and who can give them the keys."""
    members, key_holders = holders.held.people, defaultdict[PublicKey, set[PublicKey]](set)
    for space, epochs in holders.held.used.items():
        readers = holders.readers(space)
        for current_holders in filter(None, (readers & holders.of_epoch(space, epoch) for epoch in epochs)):
            for key in readers - current_holders:
                key_holders[key] |= current_holders
    for key in sorted(key for key in key_holders if members.agency(key) == agency):
        nodes, officers = _name_helpers(members, key_holders[key], key)
        yield {**author_row(members.authority, key), "helpers": nodes, "people": officers}


def _name_helpers(members: People, key_holders: Set[PublicKey], lacking: PublicKey) -> tuple[list[str], list[str]]:
    """Return the names of the nodes and of the officers among the holders who can give keys to `lacking`.

    Nodes do so by themselves, and officers with their next command. Other agencies are named only if its own has no
    holder.
    """
    closest_holders = {key for key in key_holders if members.agency(key) == members.agency(lacking)} or key_holders
    standings = [members.authority.standings[key] for key in closest_holders]
    nodes = {standing.name for standing in standings if standing.rank == "node"}
    officers = {standing.name for standing in standings if standing.rank == "officer"}
    return sorted(nodes), sorted(officers)


def sole_readers_view(holders: Holders, entries: Iterable[Envelope], agency: PublicKey | None) -> list[SoleReader]:
    """Return the people of an agency who alone can decrypt some entries, which would be lost with their key."""
    members, ids_by_reader = holders.held.people, defaultdict[PublicKey, list[EntryId]](list)
    sole_reader_by_route: dict[object, PublicKey | None] = {}
    for entry in entries:
        route = entry.id if entry.id in holders.held.handed else (entry.space, entry.epoch)
        if route not in sole_reader_by_route:
            sole_reader_by_route[route] = _find_sole_person(members, holders.of_entry(entry))
        if (key := sole_reader_by_route[route]) is not None and members.agency(key) == agency:
            ids_by_reader[key].append(entry.id)
    return [
        {
            **author_row(members.authority, key),
            "count": len(ids),
            "ids": [entry_id.hex() for entry_id in ids[: list_limits.UNREADABLE_IDS]],
        }
        for key, ids in sorted(ids_by_reader.items())
    ]


def _find_sole_person(members: People, keys: Set[PublicKey]) -> PublicKey | None:
    """Return one of the keys if all that are still valid belong to one person and none to a node; otherwise None."""
    standings = [members.authority.standings[key] for key in sorted(keys) if members.authority.may_write(key)]
    is_one_person = len({(standing.agency, standing.name) for standing in standings}) == 1 and all(
        standing.rank != "node" for standing in standings
    )
    return standings[0].key if is_one_person else None


def crossings_view(catalogue: Catalogue, agency: PublicKey | None) -> list[CrossedListChange]:
    """Return the conflicting changes of all lists of readers in which somebody of an agency took part."""
    if not agency:
        return []
    return [row for definition in find_named_lists(catalogue) for row in crossing_rows(catalogue, definition, agency)]


def crossing_rows(
    catalogue: Catalogue, definition: Definition, agency: PublicKey | None = None
) -> list[CrossedListChange]:
    """Return the readers whom one person added to a list while another removed them.

    With `agency`, only those where either person belongs to it.
    """
    members = catalogue.people
    return [
        {
            "list": list_text(members, definition),
            "reader": reader_text(members, crossing.grantee),
            "added_by": author_row(members.authority, crossing.addition.author),
            "removed_by": author_row(members.authority, crossing.removal.author),
        }
        for crossing in find_list_conflicts(catalogue, definition)
        if agency in (None, members.agency(crossing.addition.author), members.agency(crossing.removal.author))
    ]


def list_news_view(catalogue: Catalogue, key: PublicKey) -> list[ListChange]:
    """Return, for each list, the latest change that put a key on it or took it off, unless that key made it."""
    members, rows = catalogue.people, list[ListChange]()
    own_grantees = members.grantees(key)
    for definition in find_named_lists(catalogue):
        is_on = not set(own_grantees).isdisjoint(members_of(catalogue, definition))
        changes = [
            change
            for grantee, change in effective_changes(catalogue, definition)
            if grantee in own_grantees and isinstance(change.change, Addition) == is_on
        ]
        last = max(changes, key=lambda change: change.arrival, default=None)
        if last is not None and last.author != key:
            author = author_row(members.authority, last.author)
            rows.append(
                {"list": list_text(members, definition), "added": is_on, "author": author, "arrival": last.arrival}
            )
    return rows
