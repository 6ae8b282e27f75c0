"""Turns the sealed entries that one key opens into plain entries."""

from collections.abc import Container, Iterable
from dataclasses import replace

from ledger.compartments.catalogue import Catalogue
from ledger.compartments.encryption import Unread, key_of_body, read_sealed
from ledger.compartments.ring import Ring
from ledger.entries.ledger import Arrived
from protocol.compartment import Space


def open_all(held: Catalogue, ring: Ring, sealed: Iterable[Arrived], unshown: Container[Space] = ()) -> list[Arrived]:
    """Those entries that the ring opens, as if they had been written in plain.

    An entry that was handed on arrives with its grant. unshown: see `read_sealed`. Cost: 25 us each.
    """
    found = []
    for item in sealed:
        content = read_sealed(held, ring, item.entry, unshown)
        if not isinstance(content, Unread):
            entry = replace(item.entry, kind=content.kind, refs=content.refs, space=None, body=content.body)
            key = key_of_body(held, ring, item.entry, unshown) if entry.id in held.handed else None
            arrival = max(item.arrival, key.grant.arrival) if key and key.grant else item.arrival
            found.append(Arrived(arrival, entry, item.disputed, item.entry.space))
    return found
