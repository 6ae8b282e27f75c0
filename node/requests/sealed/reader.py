"""Decrypts the entries that are sealed for one key as they arrive in a ledger (SPEC.md 13).

    reader = SealedReader(node_key, search)  # the ledger's index, which knows where the sealed entries are
    while reader.follow(ledger):
        continue
    reader.answer({"op": "find", "words": "geroin"})

The decrypted entries stay in this process's memory (`index.py`). The reader also finds the other readers to whom it can
give missing keys.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from hashlib import sha256
from itertools import chain, islice
from typing import Final, NamedTuple

from keys.entropy import Entropy, system_entropy
from keys.errors import DamagedError, FormatError, LocalError
from keys.signing import PublicKey, SigningKey
from ledger.compartments.catalogue import Catalogue, empty_catalogue
from ledger.compartments.encryption import NoWriterError, Unread, prepare, prepare_for_any_writer, read_sealed
from ledger.compartments.holders import Envelope, Holders, envelope_of
from ledger.compartments.key_repair import (
    WAIT_MS,
    Draft,
    MissingKey,
    draft_missing_keys,
    list_members_without_key,
    schedule_missing_keys,
)
from ledger.compartments.people import People, people
from ledger.compartments.plain_entries import open_all
from ledger.compartments.ring import Ring
from ledger.compartments.shared_node import find_hidden_spaces, find_other_agency_users
from ledger.entries.eraser import ErasedText, file_of
from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Arrived, Ledger
from ledger.entries.rows import StoredEntry, stretches
from ledger.search.sqlite.index_rows import SEALING
from node.api.calls.sealed import UnreadForAnswer
from node.api.request import as_value
from node.api.table import Joins, spec_of, spec_of_question
from node.requests.core.rows import author_row
from node.requests.sealed.index import DecryptedIndex, DecryptionKeys
from node.requests.sealed.key_reports import (
    awaited_view,
    crossings_view,
    lacking_view,
    list_news_view,
    sole_readers_view,
)
from node.requests.sealed.key_sharing import KeyDistributor, UnsharedKeys
from node.requests.sealed.reader_names import DefiningEntry, access_view, granted_entries, spaces_for
from node.requests.sealed.sealed_rows import first_forks
from protocol.codec import Value
from protocol.compartment import Definition, Space, is_for_hits, parse_readers
from protocol.compartment import definition as definition_of
from protocol.entry import EntryId
from protocol.sealed_body import EPOCH_IN_BODY, contents
from protocol.sealed_keys import KnownPosition
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

_PAGE_ENTRIES: Final = 1000  # read from the index at a time
_DECRYPT_BATCH: Final = 500  # entries, which take 50 ms
_WRITER_GRACE_MS: Final = 10_000  # for the writer of a step to share its key, before the first node does


class ReaderSnapshot(NamedTuple):
    """A snapshot of a `SealedReader`.

    `closed` has the arrivals of the undecrypted entries, by compartment and epoch. `is_whole` is True if no indexed
    entry is waiting to be decrypted.
    """

    catalogue: Catalogue
    ring: Ring
    decrypted: DecryptedIndex
    closed: Mapping[tuple[Space, bytes], Mapping[EntryId, int]]
    is_whole: bool


class SealedReader:
    """Follows a ledger, and decrypts every entry that `key` can read."""

    def __init__(self, key: SigningKey, search: SearchIndex) -> None:
        self._me = key.public
        self._ring = Ring(key)
        self._search = search
        self._basis: tuple[object, Mapping[PublicKey, int]] = (None, {})  # the postings and cuts behind the catalogue
        self._trust: object = None  # all that decides whose entries count, as of `_basis_token`
        self._catalogue: Catalogue | None = None
        self._keys_checked_for: Catalogue | None = None  # the catalogue at the last search for our keys
        self._index: DecryptedIndex | None = None
        self._erasure_count = 0  # `Ledger.emptied` at the last check
        self._lacks_checked_for: Catalogue | None = None  # the catalogue at the last check of who lacks keys
        self._lacks: Sequence[MissingKey] = ()
        self._lacking_since_ms: dict[tuple[Space, bytes], int] = {}  # when each missing key was first noticed
        self._unknown_places: set[KnownPosition] = set()  # log positions that `keys` entries name, not stored yet
        self._debts: Sequence[UnsharedKeys] = ()
        self._hidden_spaces = frozenset[Space]()  # at a joint team's node: those that are not for the whole team
        self._visible_spaces = frozenset[Space]()
        self._cached_holders: Holders | None = None
        self._basis_token = b""  # random; it changes on every event that concerns sealed entries, except arrivals
        self._restart_scan()

    def _restart_scan(self) -> None:
        self._cursor = 0  # the first arrival that has not been read yet
        self._sealed_count = 0
        self._by_nodes: set[EntryId] = set()  # the sealed entries that nodes have signed: readings and receipts
        self._defining_entries: dict[Space, DefiningEntry] = {}
        self._undecrypted: dict[tuple[Space, bytes], dict[EntryId, int]] = defaultdict(dict)  # arrivals, by key
        self._withheld: list[int] = []  # arrivals of the entries whose bodies are not here
        self._decryptable: list[int] = []  # arrivals of the entries that wait to be decrypted

    # -- following --------------------------------------------------------------------------------

    def follow(self, ledger: Ledger) -> bool:
        """Process some newly indexed entries, and return whether more are left.

        Cost: 100 us for each decrypted entry.
        """
        catalogue, index = self._refresh_readers(ledger)
        index.ledger.beside, index.ledger.authority = ledger, ledger.authority
        rows = self._next_rows(ledger)
        if rows:
            self._catalogue = self._register_rows(catalogue, rows)
            return True
        if self._keys_checked_for is not catalogue:
            self._hidden_spaces = find_hidden_spaces(catalogue, self._me)
            visible_before = self._visible_spaces
            self._visible_spaces = frozenset(catalogue.epochs.keys() - self._hidden_spaces)
            if not visible_before.isdisjoint(self._hidden_spaces):  # a new team member may not see what is decrypted
                self._catalogue = self._index = None
                self._refresh_readers(ledger)
                return True
            self._keys_checked_for, self._unknown_places = catalogue, catalogue.unknown_places()
            self._queue_decryptable(ledger, catalogue)
        arrived_places = [place for place in self._unknown_places if place.seq < ledger.heads.get(place.log).size]
        is_listed = arrived_places and self._search.progress(ledger).skimmed >= ledger.arrival()
        if is_listed and not self._search.sealed(self._cursor, 1):
            # The index must have caught up first, or a removal that comes before such a place could be missed.
            self._catalogue = catalogue.with_places(arrived_places)
            self._basis_token = system_entropy(16)
            return True
        index.keys = DecryptionKeys(catalogue, self._ring, self._hidden_spaces)
        if batch := self._decryptable[:_DECRYPT_BATCH]:
            index.decrypt(_load_entries(ledger, batch))
            self._lacks_checked_for = None
            del self._decryptable[: len(batch)]  # only now, so that a batch that fails is tried again
        return bool(self._decryptable) or index.index_some()

    def is_worth_waiting(self) -> bool:
        """Return whether an answer should wait for `follow`: an alert may be missing, or little is left to do."""
        index = self._index
        return index is None or self._count_unopened() > 0 or index.progress().is_worth_waiting(index.ledger.arrival())

    def _count_unopened(self) -> int:
        """Count the entries that wait to be decrypted, or to be looked at; of the latter at most a page."""
        count = len(self._decryptable) + len(self._search.sealed(self._cursor, _PAGE_ENTRIES))
        if self._keys_checked_for is not self._catalogue:  # new rows were read, and their keys not looked for yet
            return max(count, 1)
        return count

    def _is_whole(self) -> bool:
        """Return whether all entries that the ledger's index lists are decrypted and indexed, as far as they can be."""
        index = self._index
        return not (index is None or self._count_unopened() or index.progress().missing(index.ledger.arrival()))

    def _queue_decryptable(self, ledger: Ledger, catalogue: Catalogue) -> None:
        """Queue for decryption the entries whose keys have arrived by now."""
        for (space, epoch), arrivals in list(self._undecrypted.items()):
            if space not in self._hidden_spaces and epoch in self._ring.secrets(catalogue, space):
                self._decryptable += self._undecrypted.pop((space, epoch)).values()
                continue
            for entry_id in arrivals.keys() & catalogue.handed.keys():
                if self._can_decrypt_shared(ledger, catalogue, entry_id, arrivals[entry_id]):
                    self._decryptable.append(arrivals.pop(entry_id))
        self._decryptable.sort()

    def _can_decrypt_shared(self, ledger: Ledger, catalogue: Catalogue, entry_id: EntryId, arrival: int) -> bool:
        """Return whether a grant gives this reader a key for the entry, and that key really decrypts it."""
        grants = (handed for handed in catalogue.handed[entry_id] if handed.space not in self._hidden_spaces)
        if not any(self._ring.handed(catalogue, handed) for handed in grants):
            return False
        return bool(open_all(catalogue, self._ring, _load_entries(ledger, [arrival]), self._hidden_spaces))

    def _next_rows(self, ledger: Ledger) -> list[StoredEntry]:
        """Return the next page of new rows or, if there are none, rows whose missing bodies have arrived since."""
        while arrivals := self._search.sealed(self._cursor, _PAGE_ENTRIES):
            rows = _rows_at(ledger, arrivals)
            self._cursor = arrivals[-1] + 1
            if rows:  # otherwise all were replaced by another branch of a fork
                return rows
        checked, unchecked = self._withheld[:_PAGE_ENTRIES], self._withheld[_PAGE_ENTRIES:]
        completed = [row for row in _rows_at(ledger, sorted(checked)) if row.body is not None]
        self._withheld = unchecked + sorted(set(checked) - {row.arrival for row in completed})
        self._sealed_count -= sum(row.kind == "sealed" for row in completed)
        if completed:
            self._basis_token = system_entropy(16)
        return completed

    def _register_rows(self, catalogue: Catalogue, rows: Sequence[StoredEntry]) -> Catalogue:
        """Sort new rows into the lists of undecrypted and withheld entries.

        Return the catalogue with their keys added.
        """
        for row in rows:
            self._sealed_count += row.kind == "sealed"
            if row.kind == "sealed" and catalogue.people.authority.is_or_was_node(row.key):
                self._by_nodes.add(row.id)
            if row.body is None:
                self._withheld.append(row.arrival)
            elif row.kind == "sealed" and (self._index is None or row.id not in self._index.records.items):
                self._undecrypted[Space(row.space or b""), row.body[EPOCH_IN_BODY]][row.id] = row.arrival
            elif row.kind == "readers" and row.space is None and not row.disputed:
                with suppress(FormatError):  # shown as malformed in its log
                    statement = parse_readers(row.body)
                    if isinstance(statement, Definition):
                        self._defining_entries.setdefault(
                            statement.space(catalogue.network_id), DefiningEntry(row.time_ms, row.key, row.id)
                        )
        return catalogue.with_rows(rows)

    def _refresh_readers(self, ledger: Ledger) -> tuple[Catalogue, DecryptedIndex]:
        """Return the catalogue and the index, after rebuilding them if acts, forks or cutoffs have changed.

        A rebuild costs 5 us for each sealed entry, plus indexing them all if any has started or stopped counting.
        """
        if (erasure_count := ledger.emptied()) != self._erasure_count:
            self._catalogue = None  # `_update_disputed` then drops the decrypted texts that are gone
            if self._search.progress(ledger).is_settled:  # until then the index does not list a reopened entry
                self._erasure_count = erasure_count
        catalogue, index, (postings, cuts) = self._catalogue, self._index, self._basis
        if catalogue is not None and index is not None and ledger.postings is postings and ledger.cuts == cuts:
            return catalogue, index
        forks = first_forks(ledger)
        trust = (ledger.acts, ledger.postings.fingerprint, forks, ledger.cuts)
        if trust != self._trust:
            self._trust, self._basis_token = trust, system_entropy(16)
        members = people(ledger.authority, ledger.acts, forks)
        if (
            catalogue is not None
            and index is not None
            and ledger.cuts == cuts
            and _has_same_membership(members, catalogue.people)
        ):
            self._basis = ledger.postings, cuts
            index.ledger.beside, index.ledger.authority = ledger, ledger.authority
            index.take(())  # a unit may have been corrected
            return catalogue, index
        withheld_before, texts_before = set(self._withheld), self._list_texts(ledger)
        self._restart_scan()
        catalogue = empty_catalogue(ledger.network_id, members)
        disputed: dict[EntryId, bool] = {}
        while rows := self._next_rows(ledger):
            catalogue = self._register_rows(catalogue, rows)
            disputed |= {row.id: row.disputed for row in rows if row.kind == "sealed" and row.body is not None}
        has_lost_texts = not texts_before <= disputed.keys()
        if index is None or has_lost_texts or set(self._withheld) != withheld_before:
            self._basis_token = system_entropy(16)  # otherwise only plain texts were erased, and no cache has those
        self._catalogue, self._index = (
            catalogue,
            self._update_disputed(ledger, disputed, find_other_agency_users(members, self._me) | {self._me}),
        )
        self._basis = ledger.postings, ledger.cuts
        return catalogue, self._index

    def _list_texts(self, ledger: Ledger) -> set[EntryId]:
        """Return the ids of the sealed entries whose bodies this reader has found, decrypted or not."""
        entry_ids = set(chain.from_iterable(self._undecrypted.values()))
        entry_ids.update(row.id for row in _rows_at(ledger, self._decryptable))
        if self._index is not None:
            entry_ids.update(self._index.records.items)
        return entry_ids

    def _update_disputed(
        self, ledger: Ledger, disputed: Mapping[EntryId, bool], viewers: frozenset[PublicKey]
    ) -> DecryptedIndex:
        """Return the index of the decrypted entries without the erased ones, built again if any counts differently."""
        decrypted = self._index.records.items.values() if self._index is not None else ()
        kept_entries = [arrived for arrived in decrypted if arrived.entry.id in disputed]
        if self._index is not None and all(disputed[arrived.entry.id] == arrived.disputed for arrived in kept_entries):
            self._index.ledger.authority, self._index.viewers = ledger.authority, viewers
            self._index.ledger.beside = ledger
            if gone_ids := self._index.records.items.keys() - disputed.keys():
                self._index.forget(gone_ids)
            self._index.take(())  # a viewer may have changed agency, which changes what is hidden
            return self._index
        memory = InMemory(ledger.charter_file, ledger.charter, ledger.authority, beside=ledger)
        index = DecryptedIndex(memory, self._me, self._search)
        index.viewers, index.is_lazy = viewers, True
        remaining = [replace(arrived, disputed=disputed[arrived.entry.id]) for arrived in kept_entries]
        index.take(sorted(remaining, key=lambda arrived: arrived.arrival))
        return index

    # -- answering --------------------------------------------------------------------------------

    @property
    def unread(self) -> int:
        """The number of stored sealed entries that this key has not decrypted, apart from those about hits."""
        hits = sum(len(arrivals) for (space, _), arrivals in self._undecrypted.items() if self._is_for_hits(space))
        return self._sealed_count - hits - (len(self._index.records.items) if self._index is not None else 0)

    def _count_unread_for(self, question: Mapping[str, Value] | None) -> int:
        """Count the entries that cannot be decrypted here, and that could change the answer to a question."""
        count = self.unread - len(self._decryptable)
        if question is None or spec_of_question(question.get("op")).lists_node_entries:
            return count
        groups = (ids for (space, _), ids in self._undecrypted.items() if not self._is_for_hits(space))
        return count - sum(len(ids.keys() & self._by_nodes) for ids in groups)

    def _is_for_hits(self, space: Space) -> bool:
        return self._catalogue is not None and is_for_hits(self._catalogue.definitions.get(space))

    def answer(self, question: Mapping[str, Value] | None) -> dict[str, Value]:
        """Return the `merge.SealedResult` for a question. Without a question, it has only the counts."""
        assert self._index is not None, "it follows before it answers"
        progress, opened_count = self._index.progress(), self._index.ledger.arrival()
        sealed_result: dict[str, Value] = {
            "answer": None,
            "unread": self._count_unread_for(question),
            "missing": self._count_unopened() + progress.missing(opened_count),
            "skimmed": progress.missing(progress.skimmed),
        }
        if question is None:
            return sealed_result
        joins = spec_of(question.get("op")).joins
        if Joins.READERS in joins and self._catalogue is not None:
            sealed_result["readers"] = self._describe_access(EntryId(bytes.fromhex(str(question["prefix"]))))
        if Joins.AWAITED_KEYS in joins and self._catalogue is not None:
            sealed_result["awaited"] = as_value(
                awaited_view(self._holders, self._without_epoch_key(self._me), self._me)
            )
        return sealed_result | self._index.consult(question)

    def reach(self) -> ReaderSnapshot:
        """Return what is decrypted and what is not, for the desk (`hit_desk.py`)."""
        courier = self._courier
        return ReaderSnapshot(courier.catalogue, self._ring, courier.decrypted, self._undecrypted, self._is_whole())

    def _describe_access(self, entry_id: EntryId) -> Value:
        """Return the `SealedAccess` of a sealed entry: who reads it, and who still holds its key.

        None if that is unknown.
        """
        courier = self._courier
        entry = courier.sealed(entry_id)
        if entry is None:
            return None
        space = Space(entry.space or b"")
        records = {courier.decrypted.records.record_of(entry_id)}
        # The grants also name the records of steps that are not decrypted.
        records.update(handed.grant.record for handed in courier.catalogue.handed.get(entry_id, ()))
        candidates = filter(None, map(courier.audiences, records))
        audiences = max(candidates, key=lambda candidate: (len(candidate.tells), candidate.record), default=None)
        if audiences is None or audiences.home.space(courier.catalogue.network_id) != space:
            audiences = courier.audiences(entry_id)
        if not audiences:
            return None
        ledger, defined_by = courier.decrypted.ledger, self._defining_entries.get(space)
        return as_value(access_view(ledger, self._holders, envelope_of(entry), audiences, defined_by))

    @property
    def _courier(self) -> KeyDistributor:
        assert self._catalogue is not None, "it follows before it answers"
        assert self._index is not None
        return KeyDistributor(self._catalogue, self._ring, self._index, self._index.ledger.sealed)

    @property
    def _holders(self) -> Holders:
        if self._cached_holders is None or self._cached_holders.held is not self._catalogue:
            self._cached_holders = Holders(self._courier.catalogue)
        return self._cached_holders

    def _undecrypted_for(self, key: PublicKey) -> Iterator[tuple[Space, bytes, Mapping[EntryId, int]]]:
        """Yield (compartment, epoch, arrivals) for the undecrypted entries that `key` may be able to decrypt."""
        if self._catalogue is None or not self._undecrypted:
            return
        # Entries about hits are left to `hit_desk.py`.
        spaces = {space for space, _ in self._undecrypted if not self._is_for_hits(space)}
        own_spaces, shared_ids = spaces_for(self._catalogue, key, spaces), granted_entries(self._catalogue, key)
        for (space, epoch), arrivals in self._undecrypted.items():
            if space in own_spaces:
                yield space, epoch, arrivals
            else:
                yield space, epoch, {entry_id: arrivals[entry_id] for entry_id in arrivals.keys() & shared_ids}

    def _without_epoch_key(self, key: PublicKey) -> dict[Envelope, int]:
        """Return the entries of `_undecrypted_for` whose epoch key was not given to `key`, with their arrivals.

        The entries of the other epochs cost no time.
        """
        return {
            Envelope(entry_id, space, epoch): arrival
            for space, epoch, arrivals in self._undecrypted_for(key)
            if key not in self._holders.of_epoch(space, epoch)
            for entry_id, arrival in arrivals.items()
        }

    def unread_for(self, key: PublicKey) -> list[int]:
        """Return the arrivals of the entries that are not decrypted here and that `key` may decrypt, in order."""
        return sorted(self._unread_for(key))

    def may_have_records_for(self, key: PublicKey) -> bool:
        """Return whether a person has signed any of the entries in `unread_for`. Nodes sign no records."""
        return any(not unread.keys() <= self._by_nodes for _, _, unread in self._undecrypted_for(key))

    def _unread_for(self, key: PublicKey) -> Iterator[int]:
        return chain.from_iterable(arrivals.values() for _, _, arrivals in self._undecrypted_for(key))

    def state(self) -> dict[str, Value]:
        """Return the answer to "sealed_state", by which a cache of decrypted entries knows when to update or exit."""
        basis = self._basis_token + sha256(repr(sorted(self._search.terms().said.items())).encode()).digest()
        return {"basis": basis, "progress": [self._cursor, sum(map(len, self._undecrypted.values()))]}

    def for_officer(
        self, key: PublicKey, *, brief: bool = False, about: Sequence[EntryId] = ()
    ) -> Mapping[str, object]:
        """Return the answer to "unread_for" about an officer's key. With `brief`, it lists at most one arrival."""
        undecrypted, catalogue = self._without_epoch_key(key), self._courier.catalogue
        arrivals = islice(self._unread_for(key), 1) if brief else self.unread_for(key)
        answer: UnreadForAnswer = {
            "arrivals": [*arrivals],
            "count": sum(len(unread) for _, _, unread in self._undecrypted_for(key)),
            "has_records": self.may_have_records_for(key),
            "awaited": awaited_view(self._holders, undecrypted, key),
            "lists": list_news_view(catalogue, key),
            "crossed_lists": crossings_view(catalogue, catalogue.people.agency(key)),
            "keyless": sorted(self._keyless_arrivals(undecrypted, key)),
        }
        if about and not self._count_unopened():
            answer["threads"] = [*sorted(self._courier.decrypted.records.entries_around(about))]
            answer["spaces"] = [*sorted({space for space, _, unread in self._undecrypted_for(key) if unread})]
        return answer

    def _keyless_arrivals(self, undecrypted: Mapping[Envelope, int], key: PublicKey) -> set[int]:
        """Return the arrivals of entries for `key` or this node that neither can decrypt yet, and of their grants."""
        holders, local_keys, arrivals = self._holders, {key, self._me}, set[int]()
        for entry, arrival in {**undecrypted, **self._without_epoch_key(self._me)}.items():
            if local_keys & holders.meant(entry) and not any(
                local_key in holders.of_entry(entry) for local_key in local_keys
            ):
                arrivals |= {arrival, *(grant.arrival for grant in holders.held.handed.get(entry.id, ()))}
        return arrivals

    def receipts_due(self) -> list[EntryId]:
        """Return the records for this node's unit that were decrypted since the last call and need its receipt."""
        return self._index.receipts_due() if self._index is not None else []

    def files(self) -> list[Value] | None:
        """Return [chunk list hash, step id] for each step that attaches a file; None until all are decrypted."""
        if self._index is None or self._count_unopened():
            return None
        steps = (arrived.entry for arrived in self._index.records.items.values() if arrived.entry.kind == "step")
        files = ((file_of(step.body or b""), step.id) for step in steps)
        return [[list_hash, step_id] for list_hash, step_id in files if list_hash and len(list_hash) == 32]

    def files_gone(self, texts: Iterable[ErasedText]) -> list[bytes] | None:
        """Return the chunk list hashes of the files that only these erased texts attached; None if not known yet."""
        ledger = self._index.ledger.beside if self._index is not None else None
        if self._catalogue is None or self._index is None or ledger is None or self._search.cursor() < ledger.arrival():
            return None
        if not self._is_whole():
            return None
        list_hashes = set[bytes]()
        for key, space, body in texts:
            row = StoredEntry(0, EntryId(b""), key, 0, "sealed", 0, (), space, body, disputed=False)
            content = read_sealed(self._catalogue, self._ring, row)
            if not isinstance(content, Unread) and content.kind == "step":
                list_hash = file_of(content.body)
                list_hashes |= {list_hash} if list_hash is not None else set()
        return sorted(list_hashes - self._index.files())

    def seal(self, space: Space, kind: str, body: bytes, entropy: Entropy, refs: Sequence[EntryId] = ()) -> list[Draft]:
        """Return the drafts that this node must sign to seal an entry for a compartment's readers.

        A `space` of b"" means the node's own people. They are also the fallback if the node may no longer write to
        `space`: it may have changed units, and can still decrypt older entries. Raises LocalError if it has no people.
        """
        catalogue = self._catalogue
        if catalogue is None:
            raise LocalError("the list of readers of compartment {space} has not arrived", space=space.hex()[:12])
        shared_audiences = (self._courier.audiences(record) for record in catalogue.grants)
        home = catalogue.definitions.get(space)
        is_guest = any(
            audiences and audiences.home == home and self._me in audiences.people for audiences in shared_audiences
        )
        prepare_pen = prepare_for_any_writer if is_guest else prepare
        own_definitions = [definition_of([circle]) for circle in catalogue.people.circles(self._me)[:1]]
        for definition in (*filter(None, [home]), *own_definitions):
            with suppress(NoWriterError):
                pen = prepare_pen(catalogue, self._ring, definition, entropy)
                return [*pen.drafts, pen.seal(contents(kind, refs, body))]
        raise LocalError("the list of readers of compartment {space} has not arrived", space=space.hex()[:12])

    # -- helping ----------------------------------------------------------------------------------

    def help(self, now_ms: int, entropy: Entropy) -> tuple[list[Draft], int | None]:
        """Return the drafts that give other readers their missing keys, and in how many ms to call again, if ever.

        `now_ms` is from a monotonic clock. Cost: O(encrypted keys stored).
        """
        if self._catalogue is None:
            return [], None
        if self._lacks_checked_for is not self._catalogue:
            self._lacks_checked_for, self._lacks = self._catalogue, schedule_missing_keys(self._catalogue, self._ring)
            self._debts = [] if self._decryptable else list(self._courier.debts())
        lacking = {(lack.scope.space, lack.asked): lack for lack in self._lacks}
        debts = {(debt.tell.space, bytes(debt.tell.id)): debt for debt in self._debts}
        waits = {need: lack.wait_ms for need, lack in lacking.items()}
        waits |= {need: _WRITER_GRACE_MS + WAIT_MS * debt.turn(self._me) for need, debt in debts.items()}
        self._lacking_since_ms = {need: self._lacking_since_ms.get(need, now_ms) for need in waits}
        remaining_ms = {need: self._lacking_since_ms[need] + wait_ms - now_ms for need, wait_ms in waits.items()}
        due_lacks = [lack for need, lack in lacking.items() if remaining_ms[need] <= 0]
        due_debts = [debt for need, debt in debts.items() if remaining_ms[need] <= 0]
        drafts = draft_missing_keys(self._catalogue, self._ring, due_lacks, entropy) or self._courier.pay(
            due_debts, entropy
        )
        return drafts, min((wait_ms for wait_ms in remaining_ms.values() if wait_ms > 0), default=None)

    def status(self) -> dict[str, Value]:
        """Return the sealed part of a node's status: readable records by type ("types"), and who lacks keys."""
        counts: dict[str, Value] = dict(self._index.counts()) if self._index is not None else {}
        figures: dict[str, Value] = {"types": counts, "lacking": self.lacking(), "review_due": self.count_due()}
        return self.answer(None) | figures | self.key_warnings(self._me)

    def count_due(self) -> int:
        """Return how many decrypted records of the key's own agency are due for review."""
        return self._index.desk.reviews.count() if self._index is not None else 0

    def key_warnings(self, node: PublicKey) -> dict[str, Value]:
        """Return, for a node's agency, the entries that only one person can decrypt, and conflicting list changes."""
        holders = self._holders
        agency = holders.held.people.agency(node)
        undecrypted = (
            Envelope(entry_id, space, epoch)
            for (space, epoch), arrivals in self._undecrypted.items()
            if not self._is_for_hits(space)
            for entry_id in arrivals
        )
        return {
            "sole_readers": as_value(sole_readers_view(holders, undecrypted, agency)),
            "crossed_lists": as_value(crossings_view(holders.held, agency)),
        }

    def lacking(self) -> list[Value]:
        """Return the readers who lack keys, each with the nodes that could provide them."""
        if self._catalogue is None:
            return []
        authority = self._catalogue.people.authority
        rows = {row["key"]: row for row in lacking_view(self._holders, self._catalogue.people.agency(self._me))}
        for key, helpers in list_members_without_key(self._catalogue, self._ring):
            nodes = [author_row(authority, node)["name"] for node in helpers]
            row = rows.setdefault(key.hex(), {**author_row(authority, key), "helpers": []})
            row["helpers"] = nodes
        return [as_value(row) for row in rows.values()]


def _has_same_membership(members: People, before: People) -> bool:
    return _membership(members) == _membership(before)


def _membership(members: People) -> tuple[object, ...]:
    return members.roots, members.readers, members.left, members.stopped, members.last, members.forks


def _rows_at(ledger: Ledger, arrivals: Sequence[int]) -> list[StoredEntry]:
    """Return the rows about compartments among these arrivals, in ascending order."""
    return [row for row in ledger.kept_at(arrivals) if row.kind in SEALING]


def _load_entries(ledger: Ledger, arrivals: Sequence[int]) -> Iterator[Arrived]:
    """Yield the full entries with these arrivals, skipping damaged ones, which `status` reports."""
    for first, count in stretches(arrivals):
        with suppress(DamagedError):
            yield from [arrived for arrived in ledger.arrived(first, count)[0] if arrived.arrival < first + count]
