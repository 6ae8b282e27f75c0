"""The catalogue of compartments, collected from entries of the kinds `readers`, `keys` and `sealed`.

    who = people(ledger.authority, ledger.acts)          # again whenever authority changes, and then all that follows
    held = hold(network_id, who)
    rows, cursor = ledger.kept(cursor, 1000)             # from 0 on, and then as entries come
    held = held.with_rows(rows)

Entries that do not count affect neither the readers nor which keys are good. Their boxes are still opened: texts sealed
under a key must stay readable after its maker's entry becomes void.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple, TypeVar

from keys.errors import FormatError
from keys.sealing import SealingPublic
from keys.signing import PublicKey
from ledger.compartments.people import People
from ledger.entries.rows import Kept
from protocol.compartment import Change, Definition, Space, parse_readers
from protocol.entry import EntryId, NetworkId
from protocol.grant import GRANT, Grant, parse_grant
from protocol.limits import SEQ_MAX
from protocol.sealed_body import epoch_of
from protocol.sealed_keys import EPOCH_BYTES, FORKED, Keys, Known, parse_keys

_K = TypeVar("_K")
_T = TypeVar("_T")


class ReadersChange(NamedTuple):
    """A change of a compartment's readers, and by whom."""

    id: EntryId
    author: PublicKey
    seq: int
    change: Change
    refs: Sequence[EntryId] = ()
    arrival: int = 0


class GrantEntry(NamedTuple):
    """Keys of a record's bodies for the readers of `space`, and who gave them."""

    id: EntryId
    author: PublicKey
    counts: bool
    space: Space
    grant: Grant
    time_ms: int
    arrival: int

    @property
    def key(self) -> tuple[Space, bytes]:
        """The compartment and the epoch under which they are sealed."""
        return self.space, epoch_of(self.grant.keys)


class KeyOffer(NamedTuple):
    """One `keys` entry. id: empty if it is not signed yet."""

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
    last: Mapping[PublicKey, int]  # of each log the seq of the last act or change of readers
    definitions: Mapping[Space, Definition]  # each is proved by its space, whoever wrote it
    stated: frozenset[Space]  # defined by an entry that counts, which therefore reaches every node
    changes: Mapping[Space, Sequence[ReadersChange]]
    circles: Mapping[Space, Sequence[KeyOffer]]  # circles' keys
    epochs: Mapping[Space, Sequence[KeyOffer]]  # compartments' keys
    used: Mapping[Space, frozenset[bytes]]  # the epochs under which something that counts is sealed
    places: frozenset[Known] = frozenset()  # held places after `last` that the maker of a key names: see `with_places`
    grants: Mapping[EntryId, Sequence[GrantEntry]] = field(default_factory=dict)  # by record
    handed: Mapping[EntryId, Sequence[GrantEntry]] = field(default_factory=dict)  # the same by each entry in them

    @property
    def sealed_to(self) -> frozenset[SealingPublic]:
        """The circles' keys to which something that counts is sealed. Cost: O(boxes)."""
        return frozenset(
            public for found in self.epochs.values() for one in found if one.counts for public in one.keys.circles
        )

    def knows(self, one: Known) -> bool:
        """Whether a place that a key's maker knew is held here, or would be void and so need not arrive."""
        standing, forked_at = self.people.authority.of(one.log), self.people.forks.get(one.log)
        if standing is None or not standing.counts(one.seq):
            return True  # its certificate is known, too, where the maker names it
        if one.seq == FORKED:
            return forked_at is not None
        is_held = self.last.get(one.log, -1) >= one.seq or one in self.places
        return is_held or (forked_at is not None and forked_at <= one.seq)

    def unknown_places(self) -> set[Known]:
        """The places that makers of keys name and that `knows` denies. Cost: O(places named)."""
        offers = (one for found in (*self.circles.values(), *self.epochs.values()) for one in found)
        return {place for one in offers for place in one.keys.made or () if not self.knows(place)}

    def with_places(self, places: Iterable[Known]) -> "Catalogue":
        """The same, knowing that these places are held.

        This program's makers name acts and changes of readers. Another program may name any entry, such as the last
        of a log. The caller must have added every act and row that stands before such a place in its log.
        """
        more = frozenset(places) - self.places
        return replace(self, places=self.places | more) if more else self

    def with_rows(self, rows: Iterable[Kept]) -> "Catalogue":
        """A catalogue with these entries added, whether they count or not.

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
                    kept = epochs if len(keys.key) == EPOCH_BYTES else circles
                    kept[space].append(KeyOffer(row.id, row.key, row.seq, counts, keys))
                elif row.kind == GRANT:
                    grant = parse_grant(row.body)
                    grants.append(GrantEntry(row.id, row.key, counts, space, grant, row.time_ms, row.arrival))
                    used[space].update([epoch_of(grant.keys)] if counts else [])
                elif row.kind == "readers":
                    body = parse_readers(row.body)
                    if isinstance(body, Definition):
                        definitions[body.space(self.network_id)] = body
                        stated.update([body.space(self.network_id)] if counts else [])
                    elif counts:
                        last[row.key] = max(row.seq, last.get(row.key, 0))
                        changes[body.space].append(ReadersChange(row.id, row.key, row.seq, body, row.refs, row.arrival))
            except FormatError:
                continue  # it stays in its log, and is shown there as malformed
        more_used = {space: self.used.get(space, frozenset()) | names for space, names in used.items()}
        return replace(
            self._with_grants(grants),
            last=last,
            definitions={**self.definitions, **definitions},
            stated=self.stated | stated,
            changes=_merge(self.changes, changes),
            circles=_merge(self.circles, circles),
            epochs=_merge(self.epochs, epochs),
            used={**self.used, **more_used},
        )

    def _with_grants(self, entries: Sequence[GrantEntry]) -> "Catalogue":
        if not entries:
            return self
        by_record: dict[EntryId, list[GrantEntry]] = defaultdict(list)
        by_entry: dict[EntryId, list[GrantEntry]] = defaultdict(list)
        for one in entries:
            by_record[one.grant.record].append(one)
            for entry in one.grant.entries:
                by_entry[entry].append(one)
        return replace(self, grants=_merge(self.grants, by_record), handed=_merge(self.handed, by_entry))

    def with_keys(self, author: PublicKey, space: Space, said: Iterable[Keys]) -> "Catalogue":
        """The same with keys that `author` is about to sign."""
        more = [KeyOffer(EntryId(b""), author, SEQ_MAX, counts=True, keys=keys) for keys in said]
        circles = {space: [one for one in more if len(one.keys.key) != EPOCH_BYTES]}
        epochs = {space: [one for one in more if len(one.keys.key) == EPOCH_BYTES]}
        return replace(self, circles=_merge(self.circles, circles), epochs=_merge(self.epochs, epochs))


def hold(network_id: NetworkId, people: People) -> Catalogue:
    """An empty catalogue for these people."""
    return Catalogue(network_id, people, people.last, {}, frozenset(), {}, {}, {}, {})


def _merge(known: Mapping[_K, Sequence[_T]], more: Mapping[_K, Sequence[_T]]) -> dict[_K, Sequence[_T]]:
    return {**known, **{space: (*known.get(space, ()), *found) for space, found in more.items() if found}}
