"""What one key opens of all that is sealed, each entry as it would be if it had been written in plain."""

from collections.abc import Iterable
from dataclasses import replace

from ledger.compartments.catalogue import Catalogue
from ledger.compartments.encryption import Unread, read_sealed
from ledger.compartments.ring import Ring
from ledger.entries.ledger import Arrived


def open_all(held: Catalogue, ring: Ring, sealed: Iterable[Arrived]) -> list[Arrived]:
    """Those entries that the ring opens, as if they had been written in plain. Cost: 25 us each."""
    found = []
    for item in sealed:
        content = read_sealed(held, ring, item.entry)
        if not isinstance(content, Unread):
            entry = replace(item.entry, kind=content.kind, refs=content.refs, space=None, body=content.body)
            found.append(Arrived(item.arrival, entry, item.disputed, item.entry.space))
    return found
