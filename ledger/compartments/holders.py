"""Who was given the key of a sealed entry, whether they still read there or not. No key is needed to tell.

Void entries are heard, too, since their boxes still open. An outsider's entry is heard only about readers: otherwise
anybody could put names on these lists.
"""

from collections.abc import Mapping, Set
from dataclasses import replace
from typing import NamedTuple

from keys.signing import PublicKey
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.key_graph import openers
from ledger.compartments.scope import compartment, grantees_ever
from protocol.compartment import Grantee, Space, circle_space
from protocol.entry import Entry, EntryId
from protocol.sealed_keys import EPOCH_BYTES


class Envelope(NamedTuple):
    """What everybody sees of a sealed entry."""

    id: EntryId
    space: Space
    epoch: bytes


def envelope_of(entry: Entry) -> Envelope:
    """The envelope of a sealed entry. One without a body names no key that anybody has."""
    return Envelope(entry.id, Space(entry.space or b""), (entry.body or b"")[1 : 1 + EPOCH_BYTES])


class Holders:
    """Answers about one catalogue. Cost: O(boxes) for each compartment and circle, once."""

    def __init__(self, held: Catalogue) -> None:
        self.held = held
        self._epochs: dict[Space, Mapping[bytes, Set[PublicKey]]] = {}
        self._circles: dict[Grantee, Mapping[bytes, Set[PublicKey]]] = {}
        self._readers: dict[Space, frozenset[PublicKey]] = {}

    def of_entry(self, entry: Envelope) -> Set[PublicKey]:
        """The keys that open an entry, in its own compartment or by a grant."""
        keys = self.of_epoch(entry.space, entry.epoch)
        grants = self.held.handed.get(entry.id, ())
        if not grants:
            return keys
        # a new reader hands on their own step, for which they have no box
        records = {one.grant.record for one in grants}
        chain = [one for record in records for one in self.held.grants[record]]
        insiders = set(keys).union(*self._epochs[entry.space].values())
        while more := {k for one in chain if one.author in insiders for k in self.of_epoch(*one.key)} - insiders:
            insiders |= more
        return set(keys).union(*(self.of_epoch(*one.key) for one in grants if one.author in insiders))

    def of_epoch(self, space: Space, epoch: bytes) -> Set[PublicKey]:
        """The keys that open a compartment's key."""
        if space not in self._epochs:
            self._epochs[space] = self._compartment(space)
        return self._epochs[space].get(epoch, frozenset())

    def readers(self, space: Space) -> frozenset[PublicKey]:
        """The keys that read a compartment now."""
        if space not in self._readers:
            definition = self.held.definitions.get(space)
            self._readers[space] = frozenset() if definition is None else compartment(self.held, definition).people
        return self._readers[space]

    def meant(self, entry: Envelope) -> frozenset[PublicKey]:
        """The keys that should open an entry now."""
        handed = [self.readers(one.space) for one in self.held.handed.get(entry.id, ()) if one.counts]
        return self.readers(entry.space).union(*handed) if handed else self.readers(entry.space)

    def _compartment(self, space: Space) -> Mapping[bytes, Set[PublicKey]]:
        definition = self.held.definitions.get(space)
        grantees = () if definition is None else grantees_ever(self.held, definition)
        ever = {key for grantee in grantees for key in self.held.people.ever.get(grantee, ())}
        members = {name: keys for one in grantees if not one.name for name, keys in self._circle(one).items()}
        offers = [
            one.keys
            if one.author in ever
            else replace(one.keys, people={k: box for k, box in one.keys.people.items() if k in ever}, carries={})
            for one in self.held.epochs.get(space, ())
            if one.author in ever or one.keys.made is not None
        ]
        return openers(offers, members)

    def _circle(self, grantee: Grantee) -> Mapping[bytes, Set[PublicKey]]:
        if grantee not in self._circles:
            offers = self.held.circles.get(circle_space(self.held.network_id, grantee.agency, grantee.unit), ())
            ever = self.held.people.ever.get(grantee, frozenset())
            self._circles[grantee] = openers([one.keys for one in offers if one.author in ever], {})
        return self._circles[grantee]
