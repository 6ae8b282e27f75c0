"""Fetches only the sealed entries that a write touches: some records, their steps, and the alerts related to them.

    sealed = fetch_threads(home, node, key.public, [record])  # needs no passphrase
    mine = complete_threads(node, sealed.open(key), [record])

A sealed entry does not show which record it is on. A running node knows that for the entries that it decrypts. The
others that the key may open are decrypted here without being verified or indexed, only to find those that matter.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace

from keys.signing import PublicKey
from ledger.compartments.encryption import peek
from ledger.entries.rows import StoredEntry
from node.api.calls.sealed import SealedRequest, UnreadForRequest
from node.api.request import send
from node.client.connection import Node
from node.client.sealed_access import DecryptedView, Sealed, fetch, fetch_keys, fetch_more
from node.home import Home
from node.requests.sealed.open_records import ThreadFinder
from protocol.compartment import is_for_hits
from protocol.entry import EntryId
from protocol.limits import ITEMS_MAX


def fetch_threads(home: Home, node: Node, key: PublicKey, ids: Collection[EntryId]) -> Sealed:
    """Fetch all readers and keys, the entries with these ids, and as much of their threads as the node knows."""
    is_known = node.running and len(ids) <= ITEMS_MAX
    answer = send(node, UnreadForRequest(key=key, brief=True, about=sorted(ids))) if is_known else None
    wanted = {*ids, *(answer.get("threads", ()) if answer else ())}
    if len(wanted) > ITEMS_MAX:
        return fetch(home, node, with_hits=True)
    sealed = fetch_keys(home, node, key, wanted)
    spaces = answer.get("spaces") if answer else None
    return replace(sealed, unsearched=[*sealed.held.epochs] if spaces is None else spaces)


def complete_threads(node: Node, view: DecryptedView, ids: Collection[EntryId]) -> DecryptedView:
    """Return a view of the result of `fetch_threads` that has the rest of the threads too.

    Cost: 15 us for each entry that the key opens and the node does not, the first time.
    """
    catalogue, finder = view.sealed.held, view.finder
    spaces = {space for space in catalogue.epochs if view.ring.secrets(catalogue, space)}
    if spaces & {grant.space for grants in catalogue.grants.values() for grant in grants}:
        spaces = {*catalogue.epochs}  # a grant opens entries of any compartment
    spaces = {
        space
        for space in spaces.intersection(view.sealed.unsearched)
        if not is_for_hits(catalogue.definitions.get(space))
    }
    for row in _fetch_bodies(node, spaces, finder):
        if (text := peek(catalogue, view.ring, row)) is not None:
            finder.add(row, text)
    missing = finder.arrivals_around(ids) - {arrived.arrival for arrived in view.sealed.entries}
    return replace(view, sealed=fetch_more(view.sealed, node, sorted(missing))) if missing else view


def refetch_threads(home: Home, node: Node, view: DecryptedView, ids: Collection[EntryId]) -> DecryptedView:
    """Return a new view with the threads of `ids` as they are now. What `view` has searched is not searched again."""
    sealed = fetch_threads(home, node, view.ring.public, ids)
    return complete_threads(node, DecryptedView(sealed, view.ring, finder=view.finder), ids)


def _fetch_bodies(node: Node, spaces: Collection[bytes], finder: ThreadFinder) -> Iterator[StoredEntry]:
    """Yield the entries of these compartments that the finder has not seen. Nothing about them is verified."""
    ordered = sorted(spaces)
    for start in range(0, len(ordered), ITEMS_MAX):
        part = ordered[start : start + ITEMS_MAX]
        cursor: int | None = min(finder.searched_to.get(space, 0) for space in part)
        while cursor is not None:
            page = send(node, SealedRequest(cursor=cursor, bodies_of=part))
            for arrival, entry_id, author, space, body in page["rows"]:
                yield StoredEntry(arrival, entry_id, author, 0, "sealed", 0, (), space, body, disputed=False)
            if page["rows"]:
                finder.searched_to |= dict.fromkeys(part, page["rows"][-1][0] + 1)
            cursor = page["cursor"]
