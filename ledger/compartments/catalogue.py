"""The catalogue of compartments, collected from entries of the kinds `readers`, `keys` and `sealed`.

    readers = people(ledger.authority, ledger.acts)  # start again from here whenever authority changes
    catalogue = empty_catalogue(network_id, readers)
    rows, cursor = ledger.kept(cursor, 1000)         # from 0 on, and then as entries arrive
    catalogue = catalogue.with_rows(rows)

Entries that do not count affect neither the readers nor which keys are good. Their boxes are still opened: texts sealed
under a key must stay readable after its maker's entry becomes void.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from keys.errors import FormatError
from keys.sealing import SealingPublic
from keys.signing import PublicKey
from ledger.compartments.people import People
from ledger.entries.rows import StoredEntry
from protocol.compartment import Change, Definition, Space, parse_readers
from protocol.entry import EntryId, NetworkId
from protocol.grant import GRANT, Grant, parse_grant
from protocol.limits import SEQ_MAX
from protocol.sealed_body import epoch_of
from protocol.sealed_keys import EPOCH_BYTES, FORKED, Keys, KnownPosition, parse_keys


class ReadersChange(NamedTuple):
    """An entry that adds readers to a compartment or removes them."""

    id: EntryId
    author: PublicKey
    seq: int
    change: Change
    refs: Sequence[EntryId] = ()
    arrival: int = 0


class GrantEntry(NamedTuple):
    """An entry that gives the keys of a record's bodies to the readers of `space`."""

    id: EntryId
    author: PublicKey
    counts: bool
    space: Space
    grant: Grant
    time_ms: int
    arrival: int

    @property
    def key(self) -> tuple[Space, bytes]:
        """The compartment and the epoch under which the granted keys are sealed."""
        return self.space, epoch_of(self.grant.keys)


class KeyOffer(NamedTuple):
    """One `keys` entry. `id` is empty if it is not signed yet."""

    id: EntryId
    author: PublicKey
    seq: int
    counts: bool
    keys: Keys


@dataclass(frozen=True, slots=True)
class Catalogue:
    """The claims of entries, grouped by compartment or circle. None of them is checked yet."""

    network_id: NetworkId
    people: People
    last: Mapping[PublicKey, int]  # for each log, the seq of its last act or change of readers
    definitions: Mapping[Space, Definition]  # each is proved by its space, whoever wrote it
    stated: frozenset[Space]  # defined by an entry that counts, which therefore reaches every node
    changes: Mapping[Space, Sequence[ReadersChange]]
    circles: Mapping[Space, Sequence[KeyOffer]]  # circles' keys
    epochs: Mapping[Space, Sequence[KeyOffer]]  # compartments' keys
    used: Mapping[Space, frozenset[bytes]]  # the epochs under which something that counts is sealed
    # stored places after `last` that a key's maker names: see `with_places`
    places: frozenset[KnownPosition] = frozenset()
    grants: Mapping[EntryId, Sequence[GrantEntry]] = field(default_factory=dict)  # by record
    # the same grants, by each entry whose key they give
    handed: Mapping[EntryId, Sequence[GrantEntry]] = field(default_factory=dict)

    @property
    def sealed_to(self) -> frozenset[SealingPublic]:
        """The circles' keys to which something that counts is sealed. Cost: O(boxes)."""
        return frozenset(
            public
            for offers in self.epochs.values()
            for offer in offers
            if offer.counts
            for public in offer.keys.circles
        )

    def knows(self, one: KnownPosition) -> bool:
        """Return True if the log position `one`, which a key's maker named, is stored here or is void.

        A void position need not arrive.
        """
        standing, forked_at = self.people.authority.of(one.log), self.people.forks.get(one.log)
        if standing is None or not standing.counts(one.seq):
            return True  # if the log has a certificate, the maker names that too, and it is checked separately
        if one.seq == FORKED:
            return forked_at is not None
        is_held = self.last.get(one.log, -1) >= one.seq or one in self.places
        return is_held or (forked_at is not None and forked_at <= one.seq)

    def unknown_places(self) -> set[KnownPosition]:
        """Return the log positions that makers of keys name and that are not known here. Cost: O(places named)."""
        offers = (offer for space_offers in (*self.circles.values(), *self.epochs.values()) for offer in space_offers)
        named_places = (place for offer in offers for place in offer.keys.made or ())
        return {place for place in named_places if not self.knows(place)}

    def with_places(self, places: Iterable[KnownPosition]) -> "Catalogue":
        """Return a catalogue that also knows that these log positions are stored.

        This program's makers name acts and changes of readers. Another program may name any entry, such as the last
        of a log. The caller must have added every act and row that stands before such a place in its log.
        """
        new_places = frozenset(places) - self.places
        return replace(self, places=self.places | new_places) if new_places else self

    def with_rows(self, rows: Iterable[StoredEntry]) -> "Catalogue":
        """Return a catalogue with these entries added, whether they count or not.

        Skips entries of other kinds, malformed or withheld ones, and those whose `space` does not fit their kind. Cost:
        2 us for a sealed entry, and O(compartments).
        """
        last = dict(self.last)
        definitions, stated = dict[Space, Definition](), set[Space]()
        changes: dict[Space, list[ReadersChange]] = defaultdict(list)
        circles: dict[Space, list[KeyOffer]] = defaultdict(list)
        epochs: dict[Space, list[KeyOffer]] = defaultdict(list)
        used: dict[Space, set[bytes]] = defaultdict(set)
        grants: list[GrantEntry] = []
        for row in rows:
            if row.body is None or (row.space is None) != (row.kind == "readers"):
                continue
            space, counts = Space(row.space or b""), not row.disputed
            try:
                if row.kind == "sealed" and counts:
                    used[space].add(epoch_of(row.body))
                elif row.kind == "keys":
                    keys = parse_keys(row.body)
                    offers_by_space = epochs if len(keys.key) == EPOCH_BYTES else circles
                    offers_by_space[space].append(KeyOffer(row.id, row.key, row.seq, counts, keys))
                elif row.kind == GRANT:
                    grant = parse_grant(row.body)
                    grants.append(GrantEntry(row.id, row.key, counts, space, grant, row.time_ms, row.arrival))
                    used[space].update([epoch_of(grant.keys)] if counts else [])
                elif row.kind == "readers":
                    body = parse_readers(row.body)
                    if isinstance(body, Definition):
                        definitions[body.space(self.network_id)] = body
                        if counts:
                            stated.add(body.space(self.network_id))
                    elif counts:
                        last[row.key] = max(row.seq, last.get(row.key, 0))
                        changes[body.space].append(ReadersChange(row.id, row.key, row.seq, body, row.refs, row.arrival))
            except FormatError:
                continue  # it stays in its log, and is shown there as malformed
        updated_used = {space: self.used.get(space, frozenset()) | names for space, names in used.items()}
        return replace(
            self._with_grants(grants),
            last=last,
            definitions={**self.definitions, **definitions},
            stated=self.stated | stated,
            changes=_merge(self.changes, changes),
            circles=_merge(self.circles, circles),
            epochs=_merge(self.epochs, epochs),
            used={**self.used, **updated_used},
        )

    def _with_grants(self, entries: Sequence[GrantEntry]) -> "Catalogue":
        """Return a catalogue with these grants added to both of its indexes of grants."""
        if not entries:
            return self
        by_record: dict[EntryId, list[GrantEntry]] = defaultdict(list)
        by_entry: dict[EntryId, list[GrantEntry]] = defaultdict(list)
        for grant_entry in entries:
            by_record[grant_entry.grant.record].append(grant_entry)
            for entry_id in grant_entry.grant.entries:
                by_entry[entry_id].append(grant_entry)
        return replace(self, grants=_merge(self.grants, by_record), handed=_merge(self.handed, by_entry))

    def with_keys(self, author: PublicKey, space: Space, said: Iterable[Keys]) -> "Catalogue":
        """Return a catalogue that also has the `keys` bodies in `said`, which `author` is about to sign."""
        offers = [KeyOffer(EntryId(b""), author, SEQ_MAX, counts=True, keys=keys) for keys in said]
        circles = {space: [offer for offer in offers if len(offer.keys.key) != EPOCH_BYTES]}
        epochs = {space: [offer for offer in offers if len(offer.keys.key) == EPOCH_BYTES]}
        return replace(self, circles=_merge(self.circles, circles), epochs=_merge(self.epochs, epochs))


def empty_catalogue(network_id: NetworkId, people: People) -> Catalogue:
    """Return an empty catalogue for these people."""
    return Catalogue(network_id, people, people.last, {}, frozenset(), {}, {}, {}, {})


def _merge[K, T](existing: Mapping[K, Sequence[T]], additions: Mapping[K, Sequence[T]]) -> dict[K, Sequence[T]]:
    """Return a copy of `existing` in which each key's sequence is extended by that in `additions`."""
    return {
        **existing,
        **{key: (*existing.get(key, ()), *new_values) for key, new_values in additions.items() if new_values},
    }
