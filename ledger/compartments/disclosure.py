"""Showing one sealed entry to somebody who is no reader, such as a court (SPEC.md 8.6, 13.4)."""

from keys.errors import LocalError
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.encryption import key_of_body
from ledger.compartments.ring import Ring
from protocol.compartment import Space
from protocol.entry import Entry
from protocol.proof import Seal


def seal_of(held: Catalogue, ring: Ring, entry: Entry) -> Seal:
    """What opens this entry for whoever is given it, and nothing else; the ring must open it.

    Raises LocalError where it is not known here for whom it was sealed.
    """
    found = held.definitions.get(Space(entry.space or b""))
    if found is None:
        raise LocalError("it is not known here yet for whom entry {id} was sealed", id=entry.id.hex()[:12])
    key = key_of_body(held, ring, entry)
    assert key is not None, "the ring opens it"
    return Seal(key.key, found.raw)
