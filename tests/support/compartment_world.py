"""A small world in which people write to compartments, come and go, and hear of one another late or in part.

Everybody has a machine with a ledger of their own: how much of each log is there. Entries are not signed here, and
time is left out; who counts, who reads and what opens is decided by the real code. `truth` is what all entries say.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from hashlib import sha256
from random import Random

from keys.sealing import Secret, seal_secret
from keys.signing import PublicKey, SigningKey
from ledger.authority.council import ActEntry
from ledger.authority.evaluate import Authority, evaluate
from ledger.compartments.catalogue import Catalogue, empty_catalogue
from ledger.compartments.encryption import NoWriterError, prepare, read_sealed
from ledger.compartments.key_repair import Draft, draft_missing_keys, schedule_missing_keys
from ledger.compartments.people import people
from ledger.compartments.ring import Ring, seal_to
from ledger.compartments.scope import compartment
from ledger.compartments.usable_keys import recipients
from ledger.entries.rows import StoredEntry
from protocol.acts import Act, Certify, Revoke, encode_act, parse_act
from protocol.compartment import Addition, Definition, Grantee, Removal, Space, encode_readers
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX
from protocol.sealed_body import Content, contents
from protocol.sealed_keys import Keys, KnownPosition, encode_keys, epoch_name, proof_of
from tests.vectors.fixtures.vector_cast import NETWORK, ROOTS, founded, seeded

CHARTER = founded().charter


@dataclass
class Note:
    """Something that was sealed: what it says, and who had left, as its writer knew."""

    row: StoredEntry
    content: Content
    definition: Definition
    gone: frozenset[PublicKey]


class World:
    def __init__(self, seed: int, definitions: Sequence[Definition]) -> None:
        self.definitions = definitions
        self.random = Random(seed)
        self.logs: dict[PublicKey, list[StoredEntry]] = {}
        self.names: dict[PublicKey, str] = {}  # of all but root keys
        self.rings: dict[PublicKey, Ring] = {}
        self.has: dict[PublicKey, dict[PublicKey, int]] = {}  # by machine
        self.notes: list[Note] = []
        self.ever: dict[Space, set[PublicKey]] = {}  # who was a reader on any machine that did anything
        self.forks: dict[PublicKey, set[PublicKey]] = {}  # by machine: the logs that it knows to be forked
        for root in ROOTS.values():
            self.join(root)

    # -- entries --------------------------------------------------------------------------------

    def join(self, key: SigningKey, name: str = "") -> PublicKey:
        if name:
            self.names[key.public] = name
        self.rings[key.public], self.logs[key.public] = Ring(key), []
        self.has[key.public] = {}
        return key.public

    def write(
        self, who: PublicKey, kind: str, body: bytes, space: bytes | None = None, refs: tuple[EntryId, ...] = ()
    ) -> StoredEntry:  # fmt: skip
        log = self.logs[who]
        known = EntryId(sha256(who + (log[-1].id if log else b"") + body).digest())
        row = StoredEntry(0, known, who, len(log), kind, 0, refs, space, body, disputed=False)
        log.append(row)
        self.has[who][who] = len(log)
        return row

    def sign(self, who: PublicKey, drafts: Iterable[Draft]) -> list[StoredEntry]:
        return [self.write(who, draft.kind, draft.body, draft.space) for draft in drafts]

    def certify(
        self, root: str, who: PublicKey, rank: str, name: str, unit: str, by: PublicKey | None = None
    ) -> None:  # fmt: skip
        """by: an admin; None: the agency's root key."""
        self.act(by or ROOTS[root].public, Certify(who, rank, name, root, unit, ()))
        self.come_back()

    def revoke(self, root: str, who: PublicKey, count: int, by: PublicKey | None = None) -> None:
        """Only the first `count` entries of somebody's log count from now on."""
        self.act(by or ROOTS[root].public, Revoke(who, max(0, count - 1), self.last(who, count), "lost"))

    def last(self, who: PublicKey, count: int) -> EntryId | None:
        """The id of a log's last entry, where it has so many."""
        return self.logs[who][count - 1].id if count else None

    def act(self, who: PublicKey, act: Act, refs: tuple[EntryId, ...] = ()) -> EntryId:
        return self.write(who, "act", encode_act(act), refs=refs).id

    # -- what a machine knows ---------------------------------------------------------------------

    def rows(self, machine: PublicKey | None) -> Iterator[StoredEntry]:
        for key, log in self.logs.items():
            yield from log if machine is None else log[: self.has[machine].get(key, 0)]

    def view(self, machine: PublicKey | None) -> Catalogue:
        """What a machine knows; None: all that there is."""
        rows = list(self.rows(machine))
        acts = [ActEntry(row.id, row.key, row.seq, row.refs, row.body) for row in rows if row.kind == "act"]
        authority = evaluate(CHARTER, acts)
        rows = [row._replace(disputed=not counts(authority, row)) for row in rows]
        known = set[PublicKey]().union(*self.forks.values()) if machine is None else self.forks.get(machine, ())
        return empty_catalogue(NETWORK, people(authority, acts, dict.fromkeys(known, SEQ_MAX))).with_rows(rows)

    def sync(self, one: PublicKey, other: PublicKey, share: float = 1.0) -> None:
        """Both have what either has, or only some logs of it, in no order at all.

        As between nodes, nobody hands on what is void there, but of root keys.
        """
        mine, theirs = self.has[one], self.has[other]
        told = [self.told(machine, self.has[machine]) for machine in (one, other)]
        for key in sorted(mine.keys() | theirs.keys()):
            if self.random.random() < share:
                mine[key] = max(mine.get(key, 0), told[1].get(key, 0))
                theirs[key] = max(theirs.get(key, 0), told[0].get(key, 0))
        if share == 1.0:
            for machine in (one, other):
                self.forks[machine] = self.forks.get(one, set()) | self.forks.get(other, set())

    def sync_all(self) -> None:
        """Everybody hears of everything that counts."""
        told = self.told(None, {key: len(log) for key, log in self.logs.items()})
        forks = set[PublicKey]().union(*self.forks.values())
        for machine, has in self.has.items():
            self.has[machine] = {key: max(has.get(key, 0), told[key]) for key in told}
            self.forks[machine] = set(forks)

    def told(self, machine: PublicKey | None, has: Mapping[PublicKey, int]) -> dict[PublicKey, int]:
        """How much of each log a machine hands on."""
        authority = self.view(machine).people.authority
        found = {}
        for key, count in has.items():
            cutoff = authority.cutoff(key)
            void = authority.of(key) is None or (cutoff is not None and cutoff.id is None)
            end = 0 if void else count if cutoff is None else cutoff.seq + 1
            found[key] = count if authority.speaks(key) else min(count, end)
        return found

    # -- what people and nodes do -----------------------------------------------------------------

    def entropy(self, size: int) -> bytes:
        return self.random.randbytes(size)

    def seal(self, who: PublicKey, definition: Definition, text: str = "") -> Note | None:
        """Write something; None: it is not allowed there."""
        held = self.view(who)
        content = contents("record", (), f"{text} {len(self.notes)}".encode())
        self.saw(held)
        try:
            pen = prepare(held, self.rings[who], definition, self.entropy)
        except NoWriterError:
            return None
        row = self.sign(who, [*pen.drafts, pen.seal(content)])[-1]
        gone = self.once(who, definition) - compartment(held, definition).people
        self.notes.append(Note(row, content, definition, gone))
        return self.notes[-1]

    def change(self, who: PublicKey, definition: Definition, reader: Grantee, *, add: bool) -> None:
        """Add or take out a reader, by what one machine knows."""
        held = self.view(who)
        space = definition.space(NETWORK)
        saw = sorted(said.id for said in held.changes.get(space, ()) if isinstance(said.change, Removal))
        said = Addition(space, (reader,), tuple(saw)) if add else Removal(space, (reader,))
        self.write(who, "readers", encode_readers(said))
        self.come_back()

    def come_back(self) -> None:
        """Whoever is a reader again may read what was written meanwhile."""
        held = self.view(None)
        for note in self.notes:
            note.gone -= compartment(held, note.definition).people

    def once(self, machine: PublicKey, definition: Definition) -> frozenset[PublicKey]:
        """Who was ever certified for one of those who are or were readers, as far as a machine knows."""
        found = set[PublicKey]()
        changes = self.view(machine).changes.get(definition.space(NETWORK), ())
        readers = {*definition.readers, *(reader for said in changes for reader in said.change.readers)}
        for row in self.rows(machine):
            if row.kind == "act" and isinstance(parse_act(row.body or b""), Certify):
                then = people(evaluate(CHARTER, [ActEntry(row.id, row.key, row.seq, (), row.body)]), ())
                found.update(key for reader in readers for key in then.of(reader))
        return frozenset(found)

    def help(self, who: PublicKey) -> bool:
        """What a node does unasked; whether there was anything to do."""
        held = self.view(who)
        self.saw(held)
        found = draft_missing_keys(held, self.rings[who], schedule_missing_keys(held, self.rings[who]), self.entropy)
        self.sign(who, found)
        return bool(found)

    # -- what enemies do ----------------------------------------------------------------------------

    def offer(self, who: PublicKey, definition: Definition, wrong: Collection[PublicKey] = ()) -> bytes | None:
        """Offer a key of one's own for a compartment, well made but for its maker, and for the boxes of some."""
        held = self.view(who)
        scope = compartment(held, definition)
        secret = Secret(self.entropy(32))
        people, circles = recipients(held, scope)
        boxes = {one: bytes(80) if one in wrong else seal_to(secret, who, one) or b"" for one in people}
        groups = {one: seal_secret(secret, who, one) or b"" for one in circles}
        made = tuple(sorted(KnownPosition(log, seq) for log, seq in held.last.items()))
        if not boxes and not groups:
            return None
        offered = Keys(epoch_name(secret, scope.space), boxes, groups, made=made, proof=proof_of(secret, who))
        self.write(who, "keys", encode_keys(offered), scope.space)
        self.rings[who].secrets(held, scope.space)
        self.rings[who].add(scope.space, offered.key, secret)
        return offered.key

    def copy(self, who: PublicKey, definition: Definition) -> None:
        """Say of others' keys that they are for this compartment, and one's own; boxes as they were, or damaged."""
        held = self.view(who)
        made = tuple(sorted(KnownPosition(log, seq) for log, seq in held.last.items()))
        found = [one.keys for said in held.epochs.values() for one in said]
        for keys in self.random.sample(found, min(3, len(found))):
            people = {key: self.entropy(80) if self.random.random() < 0.3 else box for key, box in keys.people.items()}
            claimed = replace(keys, people=people, made=made)
            self.write(who, "keys", encode_keys(claimed), definition.space(NETWORK))

    def saw(self, held: Catalogue) -> None:
        for definition in self.definitions:
            scope = compartment(held, definition)
            self.ever.setdefault(scope.space, set()).update(scope.people)

    def reads(self, who: PublicKey, note: Note, held: Catalogue) -> bool:
        """Whether somebody who has everything, and all that they ever opened, reads it; it says what was written."""
        found = read_sealed(held, self.rings[who], note.row)
        assert not isinstance(found, Content) or found == note.content
        return isinstance(found, Content)


def counts(authority: Authority, row: StoredEntry) -> bool:
    standing = authority.of(row.key)
    return standing is not None and standing.counts(row.seq)


def person(name: str) -> SigningKey:
    return seeded(f"world {name}")
