"""Works out who was given the key of a sealed entry, whether they are still readers or not. This needs no key.

Void entries are used too, since their boxes can still be opened. An outsider's entry is used only for what it gives to
readers: otherwise anybody could put names on these lists.
"""

from collections.abc import Mapping, Set
from dataclasses import replace
from typing import NamedTuple

from keys.signing import PublicKey
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.key_graph import find_key_holders
from ledger.compartments.scope import compartment, list_all_time_readers
from protocol.compartment import Grantee, Space, circle_space
from protocol.entry import Entry, EntryId
from protocol.sealed_keys import EPOCH_BYTES


class Envelope(NamedTuple):
    """The parts of a sealed entry that everybody can see."""

    id: EntryId
    space: Space
    epoch: bytes


def envelope_of(entry: Entry) -> Envelope:
    """Return the envelope of a sealed entry. If its body is missing, the epoch is empty and matches no key."""
    return Envelope(entry.id, Space(entry.space or b""), (entry.body or b"")[1 : 1 + EPOCH_BYTES])


class Holders:
    """Finds who can decrypt what, in one catalogue. Cost: O(boxes) for each compartment and circle, once."""

    def __init__(self, catalogue: Catalogue) -> None:
        self.held = catalogue
        self._epochs: dict[Space, Mapping[bytes, Set[PublicKey]]] = {}
        self._circles: dict[Grantee, Mapping[bytes, Set[PublicKey]]] = {}
        self._readers: dict[Space, frozenset[PublicKey]] = {}

    def of_entry(self, envelope: Envelope) -> Set[PublicKey]:
        """Return the keys that can decrypt an entry, in its own compartment or through a grant."""
        keys = self.of_epoch(envelope.space, envelope.epoch)
        grants = self.held.handed.get(envelope.id, ())
        if not grants:
            return keys
        # A new reader shares their own step, for which they have no box. So follow all grants of the record.
        records = {grant_entry.grant.record for grant_entry in grants}
        record_grants = [grant_entry for record in records for grant_entry in self.held.grants[record]]
        insiders = set(keys).union(*self._epochs[envelope.space].values())
        while True:
            epochs = [grant_entry.key for grant_entry in record_grants if grant_entry.author in insiders]
            recipients = {key for space, epoch in epochs for key in self.of_epoch(space, epoch)}
            if recipients <= insiders:
                break
            insiders |= recipients
        return set(keys).union(
            *(self.of_epoch(*grant_entry.key) for grant_entry in grants if grant_entry.author in insiders)
        )

    def of_epoch(self, space: Space, epoch: bytes) -> Set[PublicKey]:
        """Return the keys that can decrypt one epoch's secret of a compartment."""
        if space not in self._epochs:
            self._epochs[space] = self._compute_epoch_holders(space)
        return self._epochs[space].get(epoch, frozenset())

    def readers(self, space: Space) -> frozenset[PublicKey]:
        """Return the keys of a compartment's present readers."""
        if space not in self._readers:
            definition = self.held.definitions.get(space)
            self._readers[space] = frozenset() if definition is None else compartment(self.held, definition).people
        return self._readers[space]

    def meant(self, envelope: Envelope) -> frozenset[PublicKey]:
        """Return the keys that should be able to decrypt an entry now: its compartment's and its audiences' readers."""
        audience_readers = [
            self.readers(grant_entry.space)
            for grant_entry in self.held.handed.get(envelope.id, ())
            if grant_entry.counts
        ]
        return (
            self.readers(envelope.space).union(*audience_readers) if audience_readers else self.readers(envelope.space)
        )

    def _compute_epoch_holders(self, space: Space) -> Mapping[bytes, Set[PublicKey]]:
        """Return, for each epoch of a compartment, the keys that can decrypt its secret."""
        definition = self.held.definitions.get(space)
        grantees = () if definition is None else list_all_time_readers(self.held, definition)
        all_time_readers = {key for grantee in grantees for key in self.held.people.ever.get(grantee, ())}
        members = {
            name: keys
            for grantee in grantees
            if not grantee.name
            for name, keys in self._get_circle_holders(grantee).items()
        }
        offers = []
        for offer in self.held.epochs.get(space, ()):
            if offer.author in all_time_readers:
                offers.append(offer.keys)
            elif offer.keys.made is not None:  # an outsider's own key: only its boxes for readers are believed
                boxes = {key: box for key, box in offer.keys.people.items() if key in all_time_readers}
                offers.append(replace(offer.keys, people=boxes, carries={}))
        return find_key_holders(offers, members)

    def _get_circle_holders(self, grantee: Grantee) -> Mapping[bytes, Set[PublicKey]]:
        """Return, for each key of a circle, the people and nodes that can decrypt it. The result is cached."""
        if grantee not in self._circles:
            offers = self.held.circles.get(circle_space(self.held.network_id, grantee.agency, grantee.unit), ())
            all_time_members = self.held.people.ever.get(grantee, frozenset())
            self._circles[grantee] = find_key_holders(
                [offer.keys for offer in offers if offer.author in all_time_members], {}
            )
        return self._circles[grantee]
