"""Turns the sealed entries that one key can decrypt into plain entries."""

from collections.abc import Container, Iterable
from dataclasses import replace

from ledger.compartments.catalogue import Catalogue
from ledger.compartments.encryption import Unread, find_body_key, read_sealed
from ledger.compartments.ring import Ring
from ledger.entries.ledger import Arrived
from protocol.compartment import Space


def open_all(
    held: Catalogue, ring: Ring, sealed: Iterable[Arrived], hidden_spaces: Container[Space] = ()
) -> list[Arrived]:
    """Return those of the sealed entries that the ring decrypts, as if they had been written unencrypted.

    An entry that was shared through a grant counts as arriving no earlier than the grant. The keys of the compartments
    in `hidden_spaces` are not used. Cost: 25 us each.
    """
    decrypted = []
    for arrived in sealed:
        content = read_sealed(held, ring, arrived.entry, hidden_spaces)
        if not isinstance(content, Unread):
            entry = replace(arrived.entry, kind=content.kind, refs=content.refs, space=None, body=content.body)
            key = find_body_key(held, ring, arrived.entry, hidden_spaces) if entry.id in held.handed else None
            arrival = max(arrived.arrival, key.grant.arrival) if key and key.grant else arrived.arrival
            decrypted.append(Arrived(arrival, entry, arrived.disputed, arrived.entry.space))
    return decrypted
