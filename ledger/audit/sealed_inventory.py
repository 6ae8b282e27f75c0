"""An inventory of sealed entries that needs no key: how many, for whom, since when, granted by whom (SPEC.md 13).

Nothing is opened here; `decryption.py` does that with a reader's key. Anybody can make claims about a key, so only the
claims of present and former readers are used.

Once it is known which entries count, the logs with such entries are read again.
Memory: the content of `readers` and `keys` entries; only counts for sealed ones.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.translatable import told
from ledger.audit.facts import SEALING, Hidden
from ledger.audit.finding import Findings, Owners
from ledger.audit.log import Logs
from ledger.audit.readership import Changed, Readership, readers_ever, readers_now
from ledger.audit.source_contract import Source
from protocol.body import parse_step
from protocol.compartment import Change, Definition, Grantee, Space, circle_space, parse_readers
from protocol.entry import EntryId, NetworkId, read_row
from protocol.grant import GRANT, Grant, parse_grant
from protocol.sealed_body import epoch_of
from protocol.sealed_keys import Keys, parse_keys


class Given(NamedTuple):
    """One parsed `keys` entry."""

    row: Hidden
    keys: Keys


@dataclass(slots=True)
class Used:
    """The use of a compartment by sealed entries that count."""

    entries: int = 0
    first_ms: int = 0
    epochs: set[bytes] = field(default_factory=set)


@dataclass(frozen=True)
class SealedInventory:
    """The definitions, readers, keys and use of all compartments."""

    network_id: NetworkId
    people: Readership
    definitions: Mapping[Space, Definition]
    stated: Mapping[Space, Hidden]  # the first entry that counts and states each definition
    changes: Mapping[Space, Sequence[Changed]]
    given: Mapping[Space, Sequence[Given]]  # keys of circles and compartments, also by entries that do not count
    used: Mapping[Space, Used]
    ahead: frozenset[PublicKey]  # authors who knew acts that are missing here, so may know more readers
    grants: Sequence[tuple[Hidden, Grant]] = ()  # those that count

    @cached_property
    def circles(self) -> dict[Space, Grantee]:
        """The circles that read or once read any compartment, by their space."""
        found = {reader for space in self.definitions for reader in self.ever(space) if not reader.name}
        return {circle_space(self.network_id, one.agency, one.unit): one for one in found}

    @cached_property
    def foreign(self) -> frozenset[tuple[Space, bytes]]:
        """The compartment keys whose claimed makers include no present or former reader."""
        makers: dict[tuple[Space, bytes], set[PublicKey]] = defaultdict(set)
        for space in self.definitions:
            for row, keys in self.given.get(space, ()):
                if row.counts and keys.made is not None:
                    makers[space, keys.key].add(row.author)
        return frozenset(place for place, by in makers.items() if by.isdisjoint(self.keys_of(self.ever(place[0]))))

    def now(self, space: Space) -> list[Grantee]:
        """Who reads a compartment."""
        return readers_now(self.people, self.definitions[space], self.changes.get(space, ()))

    def ever(self, space: Space) -> set[Grantee]:
        """Who reads a compartment or a circle's keys, or once did."""
        if space in self.definitions:
            return readers_ever(self.definitions[space], self.changes.get(space, ()))
        return {self.circles[space]} if space in self.circles else set()

    def keys_of(self, readers: Iterable[Grantee]) -> frozenset[PublicKey]:
        """The keys that belong or once belonged to these readers."""
        return frozenset[PublicKey]().union(*(self.people.ever(one) | self.people.now(one) for one in readers))

    def said(self, space: Space) -> list[Keys]:
        """The `keys` bodies for a compartment and its circles, written by present or former readers."""
        ever = self.ever(space)
        places = [circle_space(self.network_id, one.agency, one.unit) for one in ever if not one.name]
        known = self.keys_of(ever)
        found = [one for place in (space, *places) for one in self.given.get(place, ())]
        return [one.keys for one in found if one.row.counts and one.row.author in known]

    def holders(self, space: Space, epochs: Collection[bytes]) -> frozenset[PublicKey]:
        """The keys that can open any of these epochs, going by the entries: by a box, or through another key."""
        said, wanted, before = self.said(space), set(epochs), -1
        while before != len(wanted):  # a key that opens a wanted key is wanted too
            before = len(wanted)
            for keys in said:
                if not wanted.isdisjoint(keys.carries):
                    wanted.add(keys.key)
                if keys.key in wanted:
                    wanted |= keys.circles.keys()
        return frozenset[PublicKey]().union(*(keys.people.keys() for keys in said if keys.key in wanted))


def hidden_rows(logs: Logs, source: Source, named: dict[PublicKey, set[EntryId]]) -> Iterator[Hidden]:
    """Yield the entries of these kinds on the branch that counts. named: filled with the acts each author names."""
    wanted = [key for key in sorted(logs.logs) if logs.logs[key].has_sealing]
    ends: dict[PublicKey, int] = {}
    for key, seq, prev, known, row in source.rows(wanted) if wanted else ():
        log = logs.logs[key]
        if seq < ends.get(key, 0) or known in log.asides or (log.branch and seq >= log.branch[0].seq):
            continue
        ends[key] = seq + 1
        try:
            fact = read_row(row, key, seq, prev)
            acts = parse_step(fact.body or b"").acts if fact.kind == "step" and fact.space is None else ()
        except FormatError:
            continue  # reported elsewhere, or a step that cannot be read
        named.setdefault(key, set()).update(acts)
        if fact.kind in SEALING:
            named[key].update(fact.refs)
            yield Hidden(key, seq, fact, counts=seq < log.size)
    for key in wanted:
        for one in logs.logs[key].branch:
            if isinstance(one.said, Hidden):
                yield Hidden(key, one.seq, one.said.fact, counts=one.seq < logs.logs[key].size)


def read_sealing(
    network_id: NetworkId, people: Readership, logs: Logs, source: Source, findings: Findings
) -> SealedInventory:
    """Take the inventory of compartments, and note malformed entries."""
    named: dict[PublicKey, set[EntryId]] = {}
    definitions, stated = dict[Space, Definition](), dict[Space, Hidden]()
    changes, given = defaultdict[Space, list[Changed]](list), defaultdict[Space, list[Given]](list)
    used, grants = defaultdict[Space, Used](Used), list[tuple[Hidden, Grant]]()
    for row in hidden_rows(logs, source, named):
        fact, space = row.fact, Space(row.fact.space or b"")
        if fact.body is None:
            continue  # noted as erased
        try:
            content = _parse(row)
        except FormatError as error:
            findings.note("malformed", row.author, row.seq, fact.id, error.told, told("it says nothing"))
            continue
        if isinstance(content, Definition):
            place = content.space(network_id)
            definitions[place] = content
            if row.counts and (place not in stated or fact.time_ms < stated[place].fact.time_ms):
                stated[place] = row
        elif isinstance(content, Keys):
            given[space].append(Given(row, content))
        elif not row.counts:
            continue
        elif isinstance(content, Grant):
            grants.append((row, content))
        elif isinstance(content, bytes):
            one = used[space]
            one.first_ms = min(one.first_ms, fact.time_ms) if one.entries else fact.time_ms
            one.entries += 1
            one.epochs.add(content)
        else:
            changes[content.space].append(Changed(fact.id, row.author, content))
    here = {act.id for act in people.acts} | {one.id for listed in changes.values() for one in listed}
    ahead = frozenset(key for key, acts in named.items() if not acts <= here)
    return SealedInventory(network_id, people, definitions, stated, changes, given, used, ahead, grants)


def _parse(row: Hidden) -> Definition | Change | Keys | Grant | bytes:
    """Parse the body, or the key name of a sealed one. Raises FormatError if it is malformed."""
    fact = row.fact
    if (fact.space is None) != (fact.kind == "readers"):
        raise FormatError("an entry of kind {kind} has a space, or lacks one", kind=fact.kind)
    body = fact.body or b""
    if fact.kind == GRANT:
        return parse_grant(body)
    return (
        parse_readers(body) if fact.kind == "readers" else parse_keys(body) if fact.kind == "keys" else epoch_of(body)
    )


# -- what the report says ---------------------------------------------------------------------------------------------


def note_strangers(sealing: SealedInventory, findings: Findings) -> None:
    """Note readers' entries that list boxes for outsiders. Only a reader's key can confirm that these open."""
    for space in sorted(sealing.given):
        known = sealing.keys_of(sealing.ever(space))
        for row, keys in sealing.given[space] if known else ():
            others = keys.people.keys() - known
            if others and row.counts and row.author in known:
                found = told(
                    "it says that it gives a key to {count} who were never among its readers", count=len(others)
                )
                means = told("audit with a reader's key (--key), which shows whether it does")
                findings.note("given", row.author, row.seq, row.fact.id, found, means)


def sealing_view(sealing: SealedInventory, owners: Owners, opened: Mapping[Space, int] | None) -> dict[str, object]:
    """How much is sealed, in which compartments, for whom. opened: how much a reader's key opens."""
    rows: list[dict[str, object]] = []
    for space, used in sorted(sealing.used.items(), key=lambda item: (item[1].first_ms, item[0])):
        row: dict[str, object] = {"space": space.hex(), "entries": used.entries, "first_ms": used.first_ms}
        if space in sealing.definitions:
            readers, holders = sealing.now(space), sealing.holders(space, used.epochs)
            now = frozenset[PublicKey]().union(*map(sealing.people.now, readers))
            stated = sealing.stated.get(space)
            row |= {
                "readers": [sealing.people.text(one) for one in readers],
                "since_ms": None if stated is None else stated.fact.time_ms,
                "by": None if stated is None else _name(owners, stated.author),
                "people": _names(owners, now),
                "once": _names(owners, holders - now),
                "without_key": _names(owners, now - holders),
            }
        rows.append(row if opened is None else row | {"opened": opened.get(space, 0)})
    tells = [
        {
            "record": grant.record.hex(),
            "by": _name(owners, entry.author),
            "time_ms": entry.fact.time_ms,
            "readers": [sealing.people.text(one) for one in sealing.now(Space(entry.fact.space or b""))],
        }
        for entry, grant in sealing.grants
        if grant.tell is None and entry.fact.space in sealing.definitions
    ]
    view: dict[str, object] = {"entries": sum(used.entries for used in sealing.used.values()), "compartments": rows}
    return view | ({"tells": tells} if tells else {})


def _names(owners: Owners, keys: Iterable[PublicKey]) -> list[str]:
    return sorted(_name(owners, key) for key in keys)


def _name(owners: Owners, key: PublicKey) -> str:
    name, agency = owners(key)
    return f"{name} ({agency})" if name else key.hex()[:12]
