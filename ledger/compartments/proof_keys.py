"""Discloses one sealed entry to somebody who is not a reader, such as a court (SPEC.md 16, 13.4)."""

from keys.errors import LocalError
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.encryption import find_body_key
from ledger.compartments.ring import Ring
from protocol.compartment import Space
from protocol.entry import Entry
from protocol.proof import Seal


def seal_of(held: Catalogue, ring: Ring, entry: Entry) -> Seal:
    """Return the key that decrypts this entry and no other, with its compartment's definition.

    The ring must be able to decrypt the entry. Raises LocalError if the definition has not arrived.
    """
    definition = held.definitions.get(Space(entry.space or b""))
    if definition is None:
        raise LocalError("the list of readers of entry {id} has not arrived yet", id=entry.id.hex()[:12])
    key = find_body_key(held, ring, entry)
    assert key is not None, "the ring opens it"
    return Seal(key.key, definition.raw)
