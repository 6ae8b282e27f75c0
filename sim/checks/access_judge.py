"""A naive judge of who may, and who must, be able to read each sealed entry of a world (SPEC.md 13).

It derives the readers from the auditor's judgement of all acts. Then it tries every key against every entry that was
ever signed, even void and lost ones.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import Final

from keys.signing import PublicKey, SigningKey
from ledger.audit.authority import AuditedStanding
from ledger.authority.evaluate import Standing
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.encryption import prepare, read_sealed
from ledger.compartments.key_repair import Draft, draft_missing_keys, list_suppliable_keys, schedule_missing_keys
from ledger.compartments.lists import find_list_conflicts
from ledger.compartments.ring import Ring
from ledger.compartments.scope import compartment
from ledger.compartments.usable_keys import find_good_keys
from ledger.entries.rows import StoredEntry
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

ROUNDS: Final = 12  # rounds of key repair, after which nobody may have anything left to repair
_AFTER: Final = 2**64  # greater than the seq of any real entry of a world


type Described = Certify | Standing | AuditedStanding  # a certificate, or the standing that it gave


def is_(who: Described, reader: Grantee, agency: str) -> bool:
    """Return whether a certified person or node belongs to the grantee `reader` of `agency` (SPEC.md 13.1)."""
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
        self._model = found
        self._signed = writers.signed
        self._last_made_seq = _AFTER
        self._counted = {entry_id for ids in found.counted.values() for entry_id in ids}
        self._certified: list[tuple[Written, Certify]] = []
        self._changes: list[tuple[Written, Addition | Removal]] = []
        for entry in self._signed.values():
            if entry.kind == "act" and entry.space is None:
                act = act_in(entry.body)
                if isinstance(act, Certify) and staff.get(entry.key) == act.agency:
                    self._certified.append((entry, act))
            elif entry.kind == "readers" and isinstance(change := parse_readers(entry.body), (Addition, Removal)):
                self._changes.append((entry, change))

    def problems(self) -> list[str]:
        """Return the violations of access in a world that has converged."""
        machines = self._stage.machines
        views = [self._sealing.view(machine) for machine in machines]
        violations: list[str] = []
        for machine, catalogue in zip(machines, views, strict=True):
            violations += self._check_readers(machine, catalogue, views[0])
        return violations or self._check_decryption(views[self._stage.seed % len(views)])

    # -- who reads --------------------------------------------------------------------------------

    def _check_readers(self, machine: Machine, catalogue: Catalogue, first_catalogue: Catalogue) -> Iterable[str]:
        """Yield how a machine's view of readers and usable keys differs from the model's and the first machine's."""
        crossed = [
            {crossing.addition.id for crossing in find_list_conflicts(view, self._sealing.list)}
            for view in (catalogue, first_catalogue)
        ]
        if crossed[0] != crossed[1]:
            yield f"invariant 9: machine {machine.number} finds other changes of the list crossed"
        if catalogue is first_catalogue and crossed[0]:
            self._stage.faults["crossed changes"] = len(crossed[0])
        for number, definition in enumerate(self._sealing.definitions):
            scope = compartment(catalogue, definition)
            message = f"invariant 9: machine {machine.number} finds other"
            if scope.people != self._find_final_readers(definition):
                yield f"{message} readers of compartment {number} than were named"
            elif find_good_keys(catalogue, scope) != find_good_keys(
                first_catalogue, compartment(first_catalogue, definition)
            ):
                yield f"{message} keys of compartment {number} good"

    def _find_final_readers(self, definition: Definition) -> set[PublicKey]:
        """Return the keys that read a compartment at the end of the run."""
        judged = self._model.judgement
        writing = {
            key: standing
            for key, standing in judged.standing.items()
            if key not in judged.cutoffs and key not in self._model.forks
        }
        return {
            key
            for reader in self._list_grantees(definition)
            for key, standing in writing.items()
            if is_(standing, reader, self._staff[reader.agency])
        }

    def _list_grantees(self, definition: Definition) -> set[Grantee]:
        """Return a compartment's grantees after all additions and removals that count (SPEC.md 13.2)."""
        if definition.owner is None:  # nobody can change its readers
            return set(definition.readers)
        space, owner = definition.space(self._sealing.network_id), self._staff[definition.owner]
        changes = [
            (entry, change) for entry, change in self._changes if change.space == space and entry.id in self._counted
        ]
        named = set[Grantee]()
        for reader in {*definition.readers, *(grantee for _, change in changes for grantee in change.readers)}:
            removals = set[EntryId]()
            seen_by_additions = [set[EntryId]()] if reader in definition.readers else []
            for entry, change in changes:
                who = self._model.judgement.standing[entry.key]
                if reader not in change.readers:
                    continue
                is_by_owner = who.agency == owner and who.rank != "node"
                if isinstance(change, Addition):
                    seen_by_additions += [set(change.saw)] if is_by_owner else []
                elif is_by_owner or self._speaks_for(who, reader):
                    removals.add(entry.id)
            if any(removals <= seen for seen in seen_by_additions):
                named.add(reader)
        return named

    def _speaks_for(self, who: AuditedStanding, reader: Grantee) -> bool:
        """Return whether a key may give up a reader's access: as its agency's root key or admin, or as that officer."""
        is_of_agency = who.agency == self._staff[reader.agency] and who.rank != "node"
        return is_of_agency and (who.rank != "officer" or who.name == reader.name)

    # -- who may have become a reader ---------------------------------------------------------------

    def _find_allowed_readers(self, note: SealedNote) -> set[PublicKey]:
        """Return the keys that may read a sealed entry.

        Those are the readers that its writer knew, and those whom others brought in without the writer's knowledge,
        unless the writer knew that those others could no longer sign. For a grantee that is added later, former members
        are allowed too, since nobody asked the writer who had left.
        """
        space = note.definition.space(self._sealing.network_id)
        writing = {key: who for key, who in note.heard.authority.standings.items() if not self._is_stopped(note, key)}
        news = [(entry, act) for entry, act in self._certified if self._is_news(note, entry)]
        readers, added = note.heard.readers[space], set[Grantee]()
        for entry, change in self._changes:
            if change.space == space and isinstance(change, Addition) and self._is_news(note, entry):
                added |= set(change.readers)
        people: list[tuple[PublicKey, Described]] = [*writing.items(), *((act.subject, act) for _, act in news)]
        ever_certified: list[tuple[PublicKey, Described]] = [(act.subject, act) for _, act in self._certified]
        allowed = {key for grantee in readers for key, who in people if is_(who, grantee, self._staff[grantee.agency])}
        allowed |= {
            key
            for grantee in added
            for key, who in (*people, *ever_certified)
            if is_(who, grantee, self._staff[grantee.agency])
        }
        return allowed | self._find_final_readers(note.definition)

    def _find_returned_readers(self, note: SealedNote) -> set[PublicKey]:
        """Return former readers, as the writer knew them, whom a better informed giver of keys saw as readers again.

        For that giver their departure was void, after a cutoff unknown to the writer. They keep the keys given to them
        meanwhile, even if that cutoff became void too, or they left again.
        """
        space = note.definition.space(self._sealing.network_id)
        returned = set[PublicKey]()
        for giver in self._sealing.givers:
            if not giver.has_all_of(note.heard, self._model.forks):
                continue
            for key, who in giver.authority.standings.items():
                is_active = who.ended is None and key not in giver.forks
                if is_active and any(is_(who, reader, self._staff[reader.agency]) for reader in giver.readers[space]):
                    returned.add(key)
        return returned

    def _is_news(self, note: SealedNote, entry: Written) -> bool:
        """Return whether the writer may have missed this entry, by an author whom the writer thought still active.

        In a forked log the writer may have held another branch.
        """
        known_size = min(note.heard.held.get(entry.key, 0), self._model.forks.get(entry.key, SEQ_MAX))
        return entry.seq >= known_size and not self._is_stopped(note, entry.key)

    def _is_stopped(self, note: SealedNote, key: PublicKey) -> bool:
        """Return whether the writer knew that a key may no longer write, through an act that still counts."""
        standing = note.heard.authority.of(key)
        if standing is None or standing.ended is None:
            return key in note.heard.forks
        return standing.ended.act in self._counted and key in self._model.judgement.cutoffs

    # -- what opens -------------------------------------------------------------------------------

    def _check_decryption(self, catalogue: Catalogue) -> list[str]:
        """Check that only allowed keys open each entry, and that after key repair all of its readers can."""
        everything = catalogue.with_rows(self._to_row(entry, counts=False) for entry in self._signed.values())
        keys = [*self._sealing.keys.values(), *(machine.key for machine in self._stage.machines)]
        rings = {key.public: Ring(key) for key in keys}
        for giver, space, name, secret in self._sealing.offered:
            rings[giver].add(space, name, secret)
        rows = {entry.id: self._to_row(entry, counts=entry.id in self._counted) for entry in self._signed.values()}
        notes = [
            (row, self._sealing.notes[row.body or b""]) for row in rows.values() if row.body in self._sealing.notes
        ]
        problems: list[str] = []
        for row, note in notes:
            openers = self._find_openers(everything, rings, row, note.content, problems)
            outsiders = openers - self._find_allowed_readers(note)
            if outsiders and not outsiders <= self._find_returned_readers(note):
                problems.append(f"invariant 9: somebody reads entry {row.id.hex()[:12]} who was none of its readers")
        return problems or self._check_repair(catalogue, keys, notes)

    def _check_repair(
        self, catalogue: Catalogue, keys: list[SigningKey], notes: list[tuple[StoredEntry, SealedNote]]
    ) -> list[str]:
        """Check that, after key repair, all readers can open each entry that one of them could open before."""
        problems: list[str] = []
        readable = set[EntryId]()
        with_void_keys = self._add_void_keys(catalogue)
        rings = {key.public: Ring(key) for key in keys}
        for row, note in notes:
            openers = self._find_openers(with_void_keys, rings, row, note.content, problems)
            if openers & compartment(catalogue, note.definition).people and row.id in self._counted:
                readable.add(row.id)
        repaired = self._repair_keys(catalogue, with_void_keys, keys)
        if repaired is None:
            return ["invariant 9: people hand one another keys forever"]
        rings = {key.public: Ring(key) for key in keys}
        for row, note in notes:
            if row.id in readable:
                openers = self._find_openers(repaired, rings, row, note.content, problems)
                if not openers >= compartment(repaired, note.definition).people & rings.keys():
                    problems.append(f"invariant 9: somebody should read entry {row.id.hex()[:12]} and cannot")
        return problems

    @staticmethod
    def _find_openers(
        catalogue: Catalogue, rings: Mapping[PublicKey, Ring], row: StoredEntry, content: Content, problems: list[str]
    ) -> set[PublicKey]:
        """Return the keys that can open an entry, and add a problem unless all get the same content."""
        contents = {key: read_sealed(catalogue, ring, row) for key, ring in rings.items()}
        if any(
            isinstance(opened_content, Content) and opened_content != content for opened_content in contents.values()
        ):
            problems.append(f"invariant 9: entry {row.id.hex()[:12]} says something else to some of its readers")
        return {key for key, opened_content in contents.items() if isinstance(opened_content, Content)}

    def _add_void_keys(self, catalogue: Catalogue) -> Catalogue:
        """Return the catalogue together with the void `keys` entries that some machine still holds."""
        machines = self._stage.machines
        keys_entries = (entry for entry in self._signed.values() if entry.kind == "keys")
        return catalogue.with_rows(
            self._to_row(entry, counts=False)
            for entry in keys_entries
            if any(machine.ledger.entry(entry.id) is not None for machine in machines)
        )

    def _repair_keys(
        self, catalogue: Catalogue, with_void_keys: Catalogue, keys: Collection[SigningKey]
    ) -> Catalogue | None:
        """Return the catalogue after one write to each compartment and all key repairs; None if the repairs never end.

        `with_void_keys` is the catalogue that the repairing readers see.
        """
        rings = [Ring(key) for key in keys if with_void_keys.people.authority.may_write(key.public)]
        entropy = self._stage.rng.randbytes
        for definition in self._sealing.definitions:
            people = compartment(with_void_keys, definition).people
            for ring in [candidate for candidate in rings if candidate.public in people][:1]:
                rows = self._make_rows(ring.public, prepare(with_void_keys, ring, definition, entropy).drafts)
                catalogue, with_void_keys = catalogue.with_rows(rows), with_void_keys.with_rows(rows)
        for _ in range(ROUNDS):
            has_repaired = False
            for ring in rings:
                missing_keys = (
                    schedule_missing_keys(with_void_keys, ring)
                    if with_void_keys.people.authority.is_node(ring.public)
                    else list_suppliable_keys(with_void_keys, ring)
                )
                rows = self._make_rows(ring.public, draft_missing_keys(with_void_keys, ring, missing_keys, entropy))
                if rows:
                    catalogue, with_void_keys, has_repaired = (
                        catalogue.with_rows(rows),
                        with_void_keys.with_rows(rows),
                        True,
                    )
            if not has_repaired:
                return catalogue
        return None

    def _make_rows(self, author: PublicKey, drafts: Iterable[Draft]) -> list[StoredEntry]:
        """Turn drafts into catalogue rows by `author`, with made-up ids and seqs after all real ones."""
        rows = []
        for draft in drafts:
            self._last_made_seq += 1  # as an id, and as a seq that comes after all others
            entry_id = EntryId(self._last_made_seq.to_bytes(32, "big"))
            rows.append(
                StoredEntry(
                    0,
                    entry_id,
                    author,
                    self._last_made_seq,
                    draft.kind,
                    0,
                    (),
                    draft.space,
                    draft.body,
                    disputed=False,
                )
            )
        return rows

    @staticmethod
    def _to_row(entry: Written, *, counts: bool) -> StoredEntry:
        return StoredEntry(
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
        )
