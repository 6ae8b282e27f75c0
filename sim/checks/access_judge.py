"""A naive judge of who may, and who must, be able to read each sealed entry of a world (SPEC.md 13).

It derives the readers from the auditor's judgement of all acts. Then it tries every key against every entry that was
ever signed, even void and lost ones.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import Final, TypeAlias

from keys.signing import PublicKey, SigningKey
from ledger.audit.authority import AuditedStanding
from ledger.authority.evaluate import Standing
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.encryption import prepare, read_sealed
from ledger.compartments.key_repair import Draft, help_out, lacks, lacks_now
from ledger.compartments.lists import crossings
from ledger.compartments.ring import Ring
from ledger.compartments.scope import compartment
from ledger.compartments.usable_keys import good
from ledger.entries.rows import Kept
from protocol.acts import Certify
from protocol.compartment import Addition, Definition, Grantee, Removal, parse_readers
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX
from protocol.sealed_body import Content
from sim.actors.random_acts import act_in
from sim.actors.sealed_writers import SealedNote, SealedWriters
from sim.actors.writers import Writers, Written
from sim.checks.model import Found
from sim.machines.stage import Machine, Stage

ROUNDS: Final = 12  # of helping one another, after which nobody may have anything left to do
_AFTER: Final = 2**64  # the seq of any entry of a world comes before it


Described: TypeAlias = Certify | Standing | AuditedStanding  # a certificate, or what came of it


def is_(who: Described, reader: Grantee, agency: str) -> bool:
    """Whether somebody is that reader, of the agency of that code (13.1)."""
    if who.agency != agency or who.rank == "agency":
        return False
    if reader.unit:
        return who.unit == reader.unit
    if reader.name:
        return who.rank != "node" and who.name == reader.name
    return who.rank != "node" or (who.unit or who.name).split("-")[0] == agency


class Judge:
    """Checks access to sealed entries at the end of a run."""

    def __init__(
        self, stage: Stage, writers: Writers, sealing: SealedWriters, staff: Mapping[PublicKey, str], found: Found
    ) -> None:
        self._stage = stage
        self._sealing = sealing
        self._staff = staff
        self._found = found
        self._signed = writers.signed
        self._made = _AFTER
        self._counted = {known for ids in found.counted.values() for known in ids}
        self._certified = [
            (entry, act)
            for entry in self._signed.values()
            if entry.kind == "act"
            and entry.space is None
            and isinstance(act := act_in(entry.body), Certify)
            and staff.get(entry.key) == act.agency
        ]
        self._changes = [
            (entry, said)
            for entry in self._signed.values()
            if entry.kind == "readers"
            if isinstance(said := parse_readers(entry.body), (Addition, Removal))
        ]

    def problems(self) -> list[str]:
        """The violations in a world that has converged."""
        machines = self._stage.machines
        views = [self._sealing.view(machine) for machine in machines]
        found: list[str] = []
        for machine, held in zip(machines, views, strict=True):
            found += self._readers(machine, held, views[0])
        return found or self._read(views[self._stage.seed % len(views)])

    # -- who reads --------------------------------------------------------------------------------

    def _readers(self, machine: Machine, held: Catalogue, first: Catalogue) -> Iterable[str]:
        crossed = [{one.addition.id for one in crossings(view, self._sealing.list)} for view in (held, first)]
        if crossed[0] != crossed[1]:
            yield f"invariant 9: machine {machine.number} finds other changes of the list crossed"
        if held is first and crossed[0]:
            self._stage.faults["crossed changes"] = len(crossed[0])
        for number, where in enumerate(self._sealing.definitions):
            scope = compartment(held, where)
            message = f"invariant 9: machine {machine.number} finds other"
            if scope.people != self._now(where):
                yield f"{message} readers of compartment {number} than were named"
            elif good(held, scope) != good(first, compartment(first, where)):
                yield f"{message} keys of compartment {number} good"

    def _now(self, where: Definition) -> set[PublicKey]:
        """Who reads a compartment in the end."""
        judged = self._found.judgement
        writing = {
            key: standing
            for key, standing in judged.standing.items()
            if key not in judged.cutoffs and key not in self._found.forks
        }
        return {
            key
            for reader in self._listed_readers(where)
            for key, standing in writing.items()
            if is_(standing, reader, self._staff[reader.agency])
        }

    def _listed_readers(self, where: Definition) -> set[Grantee]:
        """The readers, by 13.2."""
        standing, space = self._found.judgement.standing, where.space(self._sealing.network_id)
        said = [
            (entry, change)
            for entry, change in self._changes
            if where.owner is not None and change.space == space and entry.id in self._counted
        ]
        owner = self._staff[where.owner] if where.owner is not None else ""
        named = set[Grantee]()
        for reader in {*where.readers, *(one for _, change in said for one in change.readers)}:
            removed, granted = set[EntryId](), [set[EntryId]()] if reader in where.readers else []
            for entry, change in said:
                who = standing[entry.key]
                owners = who.agency == owner and who.rank != "node"
                own = who.agency == self._staff[reader.agency] and who.rank != "node"
                own = own and (who.rank != "officer" or who.name == reader.name)
                if reader in change.readers and isinstance(change, Addition):
                    granted += [set(change.saw)] if owners else []
                elif reader in change.readers and (owners or own):
                    removed.add(entry.id)
            if any(removed <= saw for saw in granted):
                named.add(reader)
        return named

    # -- who may have become a reader ---------------------------------------------------------------

    def _allowed_readers(self, note: SealedNote) -> set[PublicKey]:
        """Who may read something: whom its writer had for a reader, and whom others brought in of whom the writer had
        not heard, unless it was known to the writer that those cannot bring in anybody. Of a circle that is added later
        nobody asked the writer who had left it.
        """
        space = note.definition.space(self._sealing.network_id)
        writing = {key: who for key, who in note.heard.authority.standings.items() if not self._is_stopped(note, key)}
        news = [(entry, act) for entry, act in self._certified if self._is_news(note, entry)]
        readers, added = note.heard.readers[space], set[Grantee]()
        for entry, change in self._changes:
            if change.space == space and isinstance(change, Addition) and self._is_news(note, entry):
                added |= set(change.readers)
        people: list[tuple[PublicKey, Described]] = [*writing.items(), *((act.subject, act) for _, act in news)]
        once: list[tuple[PublicKey, Described]] = [(act.subject, act) for _, act in self._certified]
        found = {key for one in readers for key, who in people if is_(who, one, self._staff[one.agency])}
        found |= {key for one in added for key, who in (*people, *once) if is_(who, one, self._staff[one.agency])}
        return found | self._now(note.definition)

    def _came_back(self, note: SealedNote) -> set[PublicKey]:
        """Former readers, as the writer knew them, whom a better informed giver of keys saw as readers again.

        For that giver their departure was void, after a cutoff unknown to the writer. They keep the keys given to them
        meanwhile, even if that cutoff became void too, or they left again.
        """
        space = note.definition.space(self._sealing.network_id)
        return {
            key
            for giver in self._sealing.givers
            if giver.has_all_of(note.heard, self._found.forks)
            for key, who in giver.authority.standings.items()
            if who.ended is None and key not in giver.forks
            if any(is_(who, reader, self._staff[reader.agency]) for reader in giver.readers[space])
        }

    def _is_news(self, note: SealedNote, entry: Written) -> bool:
        """Whether the writer may have missed this entry, by an author whom the writer thought still active.

        In a forked log the writer may have held another branch.
        """
        held = min(note.heard.held.get(entry.key, 0), self._found.forks.get(entry.key, SEQ_MAX))
        return entry.seq >= held and not self._is_stopped(note, entry.key)

    def _is_stopped(self, note: SealedNote, key: PublicKey) -> bool:
        """Whether a writer knew that a key writes no more, by something that has not become void since."""
        standing = note.heard.authority.of(key)
        if standing is None or standing.ended is None:
            return key in note.heard.forks
        return standing.ended.act in self._counted and key in self._found.judgement.cutoffs

    # -- what opens -------------------------------------------------------------------------------

    def _read(self, held: Catalogue) -> list[str]:
        """Try everybody's key; then let people help one another, and try those who read."""
        everything = held.with_rows(self._row(entry, counts=False) for entry in self._signed.values())
        keys = [*self._sealing.keys.values(), *(machine.key for machine in self._stage.machines)]
        rings = {key.public: Ring(key) for key in keys}
        for giver, space, name, secret in self._sealing.offered:
            rings[giver].add(space, name, secret)
        rows = {entry.id: self._row(entry, counts=entry.id in self._counted) for entry in self._signed.values()}
        notes = [
            (row, self._sealing.notes[row.body or b""]) for row in rows.values() if row.body in self._sealing.notes
        ]
        problems: list[str] = []
        alive = set[EntryId]()
        for row, note in notes:
            able = self._openers(everything, rings, row, note.content, problems)
            if (others := able - self._allowed_readers(note)) and not others <= self._came_back(note):
                problems.append(f"invariant 9: somebody reads entry {row.id.hex()[:12]} who was none of its readers")
        if problems:
            return problems
        left = self._left(held)
        rings = {key.public: Ring(key) for key in keys}
        for row, note in notes:
            able = self._openers(left, rings, row, note.content, problems)
            if able & compartment(held, note.definition).people and row.id in self._counted:
                alive.add(row.id)
        helped = self._help(held, left, keys)
        if helped is None:
            return ["invariant 9: people hand one another keys for ever"]
        rings = {key.public: Ring(key) for key in keys}
        for row, note in notes:
            if row.id in alive:
                able = self._openers(helped, rings, row, note.content, problems)
                if not able >= compartment(helped, note.definition).people & rings.keys():
                    problems.append(f"invariant 9: somebody should read entry {row.id.hex()[:12]} and cannot")
        return problems

    @staticmethod
    def _openers(
        held: Catalogue, rings: Mapping[PublicKey, Ring], row: Kept, content: Content, problems: list[str]
    ) -> set[PublicKey]:
        """The keys that can open an entry. All must get the same content."""
        read = {key: read_sealed(held, ring, row) for key, ring in rings.items()}
        if any(isinstance(found, Content) and found != content for found in read.values()):
            problems.append(f"invariant 9: entry {row.id.hex()[:12]} says something else to some of its readers")
        return {key for key, found in read.items() if isinstance(found, Content)}

    def _left(self, held: Catalogue) -> Catalogue:
        """The catalogue plus the void `keys` entries that some machine still holds."""
        machines = self._stage.machines
        return held.with_rows(
            self._row(entry, counts=False)
            for entry in self._signed.values()
            if entry.kind == "keys" and any(machine.ledger.entry(entry.id) is not None for machine in machines)
        )

    def _help(self, held: Catalogue, left: Catalogue, keys: Collection[SigningKey]) -> Catalogue | None:
        """The catalogue after one write to each compartment and all key repairs; None if the repairs never end.

        left: the catalogue that the repairing readers see.
        """
        rings = [Ring(key) for key in keys if left.people.authority.may_write(key.public)]
        entropy = self._stage.rng.randbytes
        for where in self._sealing.definitions:
            people = compartment(left, where).people
            for ring in [one for one in rings if one.public in people][:1]:
                rows = self._signed_by(ring.public, prepare(left, ring, where, entropy).drafts)
                held, left = held.with_rows(rows), left.with_rows(rows)
        for _ in range(ROUNDS):
            helped = False
            for ring in rings:
                lacking = lacks(left, ring) if left.people.authority.is_node(ring.public) else lacks_now(left, ring)
                rows = self._signed_by(ring.public, help_out(left, ring, lacking, entropy))
                if rows:
                    held, left, helped = held.with_rows(rows), left.with_rows(rows), True
            if not helped:
                return held
        return None

    def _signed_by(self, author: PublicKey, drafts: Iterable[Draft]) -> list[Kept]:
        rows = []
        for draft in drafts:
            self._made += 1  # as an id, and as a seq that comes after all others
            known = EntryId(self._made.to_bytes(32, "big"))
            rows.append(
                Kept(
                    0,
                    known,
                    author,
                    self._made,
                    draft.kind,
                    0,
                    (),
                    draft.space,
                    draft.body,
                    disputed=False,
                    forked=False,
                )
            )
        return rows

    @staticmethod
    def _row(entry: Written, *, counts: bool) -> Kept:
        return Kept(
            0,
            entry.id,
            entry.key,
            entry.seq,
            entry.kind,
            0,
            entry.refs,
            entry.space,
            entry.body,
            disputed=not counts,
            forked=False,
        )
