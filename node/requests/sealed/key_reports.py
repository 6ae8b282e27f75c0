"""Where keys of sealed entries are missing or scarce, and where changes of lists crossed: for `status` and `find`."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Set
from typing import Final

from keys.signing import PublicKey
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.holders import Envelope, Holders
from ledger.compartments.lists import crossings, members_of, named_lists
from ledger.compartments.people import People
from ledger.compartments.scope import effective_changes
from node.api.calls.rows import KeysAwaited
from node.api.calls.sealed import CrossedListChange, ListChange
from node.api.calls.status import ReaderLackingKeys, SoleReader
from node.requests.views.reader_names import list_text, reader_text
from node.requests.views.rows import author_row
from protocol.compartment import Addition, Definition
from protocol.entry import EntryId

_IDS_MAX: Final = 1000  # named for one person


def awaited_view(holders: Holders, entries: Iterable[Envelope], key: PublicKey) -> KeysAwaited | None:
    """How many entries are for a key that cannot open them yet, and who can give it their keys; None: none."""
    count, able = 0, set[PublicKey]()
    for entry in entries:
        if key in holders.meant(entry) and key not in (have := holders.of_entry(entry)):
            count += 1
            able |= have & holders.meant(entry)
    if not count:
        return None
    nodes, officers = _helpers(holders.held.people, able, key)
    return {"count": count, "helpers": nodes, "people": officers}


def lacking_view(holders: Holders, agency: PublicKey | None) -> Iterator[ReaderLackingKeys]:
    """Who of an agency cannot open all that is for them, and who can give them the keys."""
    who, able = holders.held.people, defaultdict[PublicKey, set[PublicKey]](set)
    for space, epochs in holders.held.used.items():
        readers = holders.readers(space)
        for have in filter(None, (readers & holders.of_epoch(space, epoch) for epoch in epochs)):
            for key in readers - have:
                able[key] |= have
    for key in sorted(key for key in able if who.agency(key) == agency):
        nodes, officers = _helpers(who, able[key], key)
        yield {**author_row(who.authority, key), "helpers": nodes, "people": officers}


def _helpers(who: People, able: Set[PublicKey], lacking: PublicKey) -> tuple[list[str], list[str]]:
    """The nodes that give a key by themselves, and the people whose commands do. Its own agency's come first."""
    near = {key for key in able if who.agency(key) == who.agency(lacking)} or able
    standings = [who.authority.standings[key] for key in near]
    nodes = {standing.name for standing in standings if standing.rank == "node"}
    officers = {standing.name for standing in standings if standing.rank == "officer"}
    return sorted(nodes), sorted(officers)


def sole_readers_view(holders: Holders, entries: Iterable[Envelope], agency: PublicKey | None) -> list[SoleReader]:
    """The people of an agency who alone can still open some of these entries, and which: these go with their key."""
    who, alone = holders.held.people, defaultdict[PublicKey, list[EntryId]](list)
    known: dict[object, PublicKey | None] = {}
    for entry in entries:
        route = entry.id if entry.id in holders.held.handed else (entry.space, entry.epoch)
        if route not in known:
            known[route] = _only_person(who, holders.of_entry(entry))
        if (key := known[route]) is not None and who.agency(key) == agency:
            alone[key].append(entry.id)
    return [
        {**author_row(who.authority, key), "count": len(ids), "ids": [one.hex() for one in ids[:_IDS_MAX]]}
        for key, ids in sorted(alone.items())
    ]


def _only_person(who: People, keys: Set[PublicKey]) -> PublicKey | None:
    standings = [who.authority.standings[key] for key in sorted(keys) if who.authority.may_write(key)]
    is_one = len({(one.agency, one.name) for one in standings}) == 1 and all(one.rank != "node" for one in standings)
    return standings[0].key if is_one else None


def crossings_view(held: Catalogue, agency: PublicKey | None) -> list[CrossedListChange]:
    """The changes of lists that crossed, of which somebody of an agency wrote one."""
    if not agency:
        return []
    return [row for definition in named_lists(held) for row in crossing_rows(held, definition, agency)]


def crossing_rows(held: Catalogue, definition: Definition, agency: PublicKey | None = None) -> list[CrossedListChange]:
    """The same of one list; without an agency all of them."""
    who = held.people
    return [
        {
            "list": list_text(who, definition),
            "reader": reader_text(who, one.grantee),
            "added_by": author_row(who.authority, one.addition.author),
            "removed_by": author_row(who.authority, one.removal.author),
        }
        for one in crossings(held, definition)
        if agency in (None, who.agency(one.addition.author), who.agency(one.removal.author))
    ]


def list_news_view(held: Catalogue, key: PublicKey) -> list[ListChange]:
    """The last change by which somebody else put a key on each list, or took it off."""
    who, rows = held.people, list[ListChange]()
    own = who.grantees(key)
    for definition in named_lists(held):
        is_on = not set(own).isdisjoint(members_of(held, definition))
        changes = [
            one
            for grantee, one in effective_changes(held, definition)
            if grantee in own and isinstance(one.change, Addition) == is_on
        ]
        last = max(changes, key=lambda one: one.arrival, default=None)
        if last is not None and last.author != key:
            by = author_row(who.authority, last.author)
            rows.append({"list": list_text(who, definition), "added": is_on, "author": by, "arrival": last.arrival})
    return rows
