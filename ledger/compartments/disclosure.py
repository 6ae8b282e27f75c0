"""Showing one sealed entry to somebody who is no reader, such as a court (SPEC.md 8.6, 13.4)."""

from keys.errors import LocalError
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.ring import Ring
from protocol.compartment import Space
from protocol.entry import Entry
from protocol.proof import Seal
from protocol.sealed_body import body_key, context_of, epoch_of


def seal_of(held: Catalogue, ring: Ring, entry: Entry) -> Seal:
    """What opens this entry for whoever is given it, and nothing else; the ring must open it.

    Raises LocalError where it is not known here for whom it was sealed.
    """
    space, body = Space(entry.space or b""), entry.body or b""
    found = held.definitions.get(space)
    if found is None:
        raise LocalError("it is not known here yet for whom entry {id} was sealed", id=entry.id.hex()[:12])
    secret = ring.secrets(held, space)[epoch_of(body)]
    return Seal(body_key(body, secret, context_of(held.network_id, entry.key, space)), found.raw)
