"""Takes an inventory of sealed entries without any key: how many, for whom, since when, and granted by whom.

See SPEC.md 13. Nothing is decrypted here; `decryption.py` does that with a reader's key. Anybody can make claims about
a key, so only the claims of present and former readers are used.

The logs with such entries are read again once it is known which entries count. Memory: the content of `readers` and
`keys` entries, but only counts for sealed ones.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.audit.facts import SEALING, SealingEntry
from ledger.audit.finding import Findings, Owners
from ledger.audit.log import Logs
from ledger.audit.readership import Changed, Readership, readers_ever, readers_now
from protocol.compartment import Change, Definition, Grantee, Space, circle_space, parse_readers
from protocol.entry import EntryId, NetworkId, read_row
from protocol.grant import GRANT, Grant, parse_grant
from protocol.sealed_body import epoch_of
from protocol.sealed_keys import Keys, parse_keys


class ParsedKeysEntry(NamedTuple):
    """One parsed `keys` entry."""

    row: SealingEntry
    keys: Keys


@dataclass(slots=True)
class Used:
    """How many sealed entries that count are in a compartment, when the first was written, and under which epochs."""

    entries: int = 0
    first_ms: int = 0
    epochs: set[bytes] = field(default_factory=set)


@dataclass(frozen=True)
class SealedInventory:
    """The definitions, readers, keys and use of all compartments."""

    network_id: NetworkId
    people: Readership
    definitions: Mapping[Space, Definition]
    stated: Mapping[Space, SealingEntry]  # the first entry that counts and states each definition
    changes: Mapping[Space, Sequence[Changed]]
    # the `keys` entries of circles and compartments, including those that do not count
    given: Mapping[Space, Sequence[ParsedKeysEntry]]
    used: Mapping[Space, Used]
    ahead: frozenset[PublicKey]  # authors who knew acts that are missing here, and so may know more readers
    grants: Sequence[tuple[SealingEntry, Grant]] = ()  # the grants that count

    @cached_property
    def circles(self) -> dict[Space, Grantee]:
        """The circles that read or once read any compartment, by their space."""
        circles = {reader for space in self.definitions for reader in self.ever(space) if not reader.name}
        return {circle_space(self.network_id, circle.agency, circle.unit): circle for circle in circles}

    @cached_property
    def foreign(self) -> frozenset[tuple[Space, bytes]]:
        """The (space, key name) of each compartment key that no present or former reader claims to have made."""
        makers: dict[tuple[Space, bytes], set[PublicKey]] = defaultdict(set)
        for space in self.definitions:
            for row, keys in self.given.get(space, ()):
                if row.counts and keys.made is not None:
                    makers[space, keys.key].add(row.author)
        return frozenset(
            place for place, maker_keys in makers.items() if maker_keys.isdisjoint(self.keys_of(self.ever(place[0])))
        )

    def now(self, space: Space) -> list[Grantee]:
        """Return the present readers of a compartment."""
        return readers_now(self.people, self.definitions[space], self.changes.get(space, ()))

    def ever(self, space: Space) -> set[Grantee]:
        """Return the present and former readers of a compartment. For a circle's space, that is the circle itself."""
        if space in self.definitions:
            return readers_ever(self.definitions[space], self.changes.get(space, ()))
        return {self.circles[space]} if space in self.circles else set()

    def keys_of(self, readers: Iterable[Grantee]) -> frozenset[PublicKey]:
        """Return the keys that belong or once belonged to `readers`."""
        return frozenset[PublicKey]().union(*(self.people.ever(reader) | self.people.now(reader) for reader in readers))

    def said(self, space: Space) -> list[Keys]:
        """Return the `keys` bodies that count for a compartment and its circles, by present or former readers."""
        readers = self.ever(space)
        circle_spaces = [
            circle_space(self.network_id, reader.agency, reader.unit) for reader in readers if not reader.name
        ]
        reader_keys = self.keys_of(readers)
        keys_entries = [
            keys_entry for key_space in (space, *circle_spaces) for keys_entry in self.given.get(key_space, ())
        ]
        return [
            keys_entry.keys
            for keys_entry in keys_entries
            if keys_entry.row.counts and keys_entry.row.author in reader_keys
        ]

    def holders(self, space: Space, epochs: Collection[bytes]) -> frozenset[PublicKey]:
        """Return the keys that can open any of `epochs` according to the entries, by a box or through another key."""
        bodies, wanted, previous_count = self.said(space), set(epochs), -1
        while previous_count != len(wanted):  # a key that opens a wanted key is wanted too
            previous_count = len(wanted)
            for keys in bodies:
                if not wanted.isdisjoint(keys.carries):
                    wanted.add(keys.key)
                if keys.key in wanted:
                    wanted |= keys.circles.keys()
        return frozenset[PublicKey]().union(*(keys.people.keys() for keys in bodies if keys.key in wanted))


def read_sealing_entries(logs: Logs, named: dict[PublicKey, set[EntryId]]) -> Iterator[SealingEntry]:
    """Yield the entries of the kinds in SEALING, from the branch of each log that counts.

    While it runs, it adds to `named` the ids of the acts that each author has named so far.
    """
    keys = [key for key in sorted(logs.logs) if logs.logs[key].has_sealing]
    for key, seq, prev, entry_id, row in logs.read_kept_rows(keys):
        fact = read_row(row, key, seq, prev)._replace(id=entry_id)
        if fact.kind in SEALING:
            named.setdefault(key, set()).update(fact.refs)
            yield SealingEntry(key, seq, fact, counts=seq < logs.logs[key].size)
        elif fact.kind == "step" and (step := logs.step_gists.find(entry_id)) is not None:
            named.setdefault(key, set()).update(step.acts)


def take_inventory(network_id: NetworkId, people: Readership, logs: Logs, findings: Findings) -> SealedInventory:
    """Read the source's entries about sealing and return the inventory of compartments. Malformed ones are noted."""
    named: dict[PublicKey, set[EntryId]] = {}
    definitions, stated = dict[Space, Definition](), dict[Space, SealingEntry]()
    changes, keys_entries = defaultdict[Space, list[Changed]](list), defaultdict[Space, list[ParsedKeysEntry]](list)
    used, grants = defaultdict[Space, Used](Used), list[tuple[SealingEntry, Grant]]()
    for row in read_sealing_entries(logs, named):
        fact, space = row.fact, Space(row.fact.space or b"")
        if fact.body is None:
            continue  # noted as erased
        try:
            content = _parse_sealing_entry(row)
        except FormatError as error:
            findings.note("malformed", row.author, row.seq, fact.id, error.told, translatable("the entry is ignored"))
            continue
        if isinstance(content, Definition):
            defined_space = content.space(network_id)
            definitions[defined_space] = content
            if row.counts and (defined_space not in stated or fact.time_ms < stated[defined_space].fact.time_ms):
                stated[defined_space] = row
        elif isinstance(content, Keys):
            keys_entries[space].append(ParsedKeysEntry(row, content))
        elif not row.counts:
            continue
        elif isinstance(content, Grant):
            grants.append((row, content))
        elif isinstance(content, bytes):
            usage = used[space]
            usage.first_ms = min(usage.first_ms, fact.time_ms) if usage.entries else fact.time_ms
            usage.entries += 1
            usage.epochs.add(content)
        else:
            changes[content.space].append(Changed(fact.id, row.author, content))
    present_ids = {act.id for act in people.acts} | {
        change.id for space_changes in changes.values() for change in space_changes
    }
    ahead = frozenset(key for key, acts in named.items() if not acts <= present_ids)
    return SealedInventory(network_id, people, definitions, stated, changes, keys_entries, used, ahead, grants)


def _parse_sealing_entry(row: SealingEntry) -> Definition | Change | Keys | Grant | bytes:
    """Parse the body of a `readers`, `keys` or `grant` entry, or the epoch name of a sealed one. Raises FormatError."""
    fact = row.fact
    if (fact.space is None) != (fact.kind == "readers"):
        raise FormatError(
            "an entry of kind {kind} has an unexpected space field, or lacks a required one", kind=fact.kind
        )
    body = fact.body or b""
    if fact.kind == GRANT:
        return parse_grant(body)
    if fact.kind == "readers":
        return parse_readers(body)
    if fact.kind == "keys":
        return parse_keys(body)
    return epoch_of(body)


# -- what the report says ---------------------------------------------------------------------------------------------


def note_strangers(sealing: SealedInventory, findings: Findings) -> None:
    """Note readers' `keys` entries that list boxes for outsiders. Only a reader's key can confirm that these open."""
    for space in sorted(sealing.given):
        reader_keys = sealing.keys_of(sealing.ever(space))
        for row, keys in sealing.given[space] if reader_keys else ():
            outsiders = keys.people.keys() - reader_keys
            if outsiders and row.counts and row.author in reader_keys:
                observed = translatable(
                    "this entry says that it gives a key to {count} whom no reader list in this copy includes",
                    count=len(outsiders),
                )
                means = translatable("to check this, audit with a reader's key (--key)")
                findings.note("given", row.author, row.seq, row.fact.id, observed, means)


def sealing_view(sealing: SealedInventory, owners: Owners, opened: Mapping[Space, int] | None) -> dict[str, object]:
    """Return the report's section on sealed entries: their number, and each compartment with its readers.

    `opened` has the number of entries that a reader's key decrypted in each compartment, or is None without a key.
    """
    rows: list[dict[str, object]] = []
    for space, used in sorted(sealing.used.items(), key=lambda pair: (pair[1].first_ms, pair[0])):
        row: dict[str, object] = {"space": space.hex(), "entries": used.entries, "first_ms": used.first_ms}
        if space in sealing.definitions:
            readers, holders = sealing.now(space), sealing.holders(space, used.epochs)
            current_keys = frozenset[PublicKey]().union(*map(sealing.people.now, readers))
            stated = sealing.stated.get(space)
            row |= {
                "readers": [sealing.people.text(reader) for reader in readers],
                "since_ms": None if stated is None else stated.fact.time_ms,
                "by": None if stated is None else _format_owner(owners, stated.author),
                "people": _format_owners(owners, current_keys),
                "once": _format_owners(owners, holders - current_keys),
                "without_key": _format_owners(owners, current_keys - holders),
            }
        rows.append(row if opened is None else row | {"opened": opened.get(space, 0)})
    tells: list[dict[str, object]] = []
    for entry, grant in sealing.grants:
        if grant.tell is None and entry.fact.space in sealing.definitions:
            told_readers = sealing.now(Space(entry.fact.space or b""))
            tells.append(
                {
                    "record": grant.record.hex(),
                    "by": _format_owner(owners, entry.author),
                    "time_ms": entry.fact.time_ms,
                    "readers": [sealing.people.text(reader) for reader in told_readers],
                }
            )
    view: dict[str, object] = {"entries": sum(used.entries for used in sealing.used.values()), "compartments": rows}
    return view | ({"tells": tells} if tells else {})


def _format_owners(owners: Owners, keys: Iterable[PublicKey]) -> list[str]:
    return sorted(_format_owner(owners, key) for key in keys)


def _format_owner(owners: Owners, key: PublicKey) -> str:
    """Return "name (agency)" for a key, or its first digits if the owner is unknown."""
    name, agency = owners(key)
    return f"{name} ({agency})" if name else key.hex()[:12]
