"""Fetches a node's sealed entries, and decrypts them in this process with an officer's own key (SPEC.md 13).

    sealed = fetch(home, node)       # the entries and their readers, with the signatures checked here
    mine = sealed.open(officer_key)  # in memory; the node and its disk learn nothing
    mine.desk.look_up({"op": "find", "words": "geroin"})

The node sends rows as they were signed. This process derives the readers from the home's charter and the acts, because
a node trusted with that could add its own key. The node can still withhold entries, so a writer knows only what this
node passes on.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import chain, groupby
from typing import cast

from keys.entropy import Entropy
from keys.errors import FormatError
from keys.signing import PublicKey, Signature, SigningKey, verify
from ledger.authority.careers import Careers, Posting
from ledger.authority.council import ActEntry
from ledger.authority.evaluate import Standing, evaluate_held
from ledger.compartments.catalogue import Catalogue, empty_catalogue
from ledger.compartments.key_repair import Draft, draft_missing_keys, list_suppliable_keys
from ledger.compartments.people import People, people
from ledger.compartments.ring import Ring
from ledger.compartments.scope import compartment
from ledger.compartments.teams import TeamEntry, words
from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Arrived
from ledger.entries.postings import Postings
from ledger.entries.rows import StoredEntry
from ledger.search.reviews import Term, Terms
from node.api.arguments import Request
from node.api.calls.members import TeamsRequest
from node.api.calls.sealed import MENTION, ActsRequest, LogPosition, SealedRequest
from node.api.errors import not_understood
from node.api.masking import content_rows, entry_id_of
from node.api.request import send
from node.client.connection import Node
from node.home import Home
from node.requests.elsewhere import add_elsewhere
from node.requests.router import RequestRouter
from node.requests.sealed.index import DecryptedIndex, DecryptionKeys
from node.requests.sealed.joint_seizures import Below
from node.requests.sealed.key_sharing import KeyDistributor
from node.requests.sealed.merge import merge_answer, question
from node.requests.sealed.open_records import ThreadFinder
from node.requests.sealed.reader_names import granted_entries, spaces_for
from protocol.acts import Cutoff
from protocol.card import decode_card_file
from protocol.charter import Charter
from protocol.codec import Value
from protocol.compartment import Definition, Space, is_for_hits, parse_readers
from protocol.entry import Entry, EntryId, NetworkId, open_header, signed_bytes
from protocol.limits import ITEMS_MAX, SEQ_MAX
from protocol.sealed_keys import KnownPosition

type _RawRow = tuple[int, bool, Entry]  # the arrival, whether the node disputes it, and the entry


@dataclass(frozen=True)
class _PlainFacts:
    """What the node has read from unsealed entries, which a client does not fetch."""

    # For each author who has several certificates: (first seq, certificate's id, unit).
    units: dict[PublicKey, Sequence[tuple[int, bytes, str]]] = field(default_factory=dict)
    mentions: dict[PublicKey, Mapping[EntryId, int]] = field(default_factory=dict)  # see `Postings.mentions`
    terms: dict[tuple[str, str], Term] = field(default_factory=dict)  # see `Terms.said`


@dataclass(frozen=True)
class Sealed:
    """A node's sealed entries, with their readers and keys."""

    charter_file: bytes
    charter: Charter
    held: Catalogue
    rows: Sequence[Arrived]  # of kinds readers, keys and sealed, in order of arrival
    logs: _PlainFacts = field(default_factory=_PlainFacts)
    # From `fetch_keys`: the entries that stand for all those under one key. They are never decrypted.
    samples: Sequence[Arrived] | None = None
    node_key: PublicKey | None = None  # rows are built from its unit's point of view, as the node's own are
    unsearched: Sequence[bytes] = ()  # from `fetch_threads`: the compartments that may have more of those threads

    def has_written(self, key: PublicKey, space: Space) -> bool:
        """Return whether `key` has sealed an entry for a compartment. After `fetch_keys`, ask only about its author."""
        entries = (arrived.entry for arrived in (*self.entries, *(self.samples or ())))
        return any(entry.key == key and entry.space == space for entry in entries)

    @cached_property
    def postings(self) -> Postings:
        """Under which certificate each of these entries was written."""
        careers = Careers(self.held.people.authority, self.held.people.acts)
        stated = {}
        for key, rows in self.logs.units.items():
            certificates = {certificate.act: certificate for certificate in careers.of(key)}
            if all(act in certificates for _seq, act, _unit in rows):  # otherwise acts arrived between two requests
                stated[key] = [Posting(seq, replace(certificates[EntryId(act)], unit=unit)) for seq, act, unit in rows]
        return Postings(careers, stated, self.held.people.act_dates, self.logs.mentions)

    @cached_property
    def entries(self) -> list[Arrived]:
        """The entries of kind `sealed`."""
        return [arrived for arrived in self.rows if arrived.entry.kind == "sealed"]

    def find_entry(self, entry_id: EntryId) -> Entry | None:
        """Return one of `entries`, still encrypted."""
        entry = self._by_id.get(entry_id)
        return entry if entry is not None and entry.kind == "sealed" else None

    def author_of(self, key: PublicKey, entry_id: EntryId) -> Standing | None:
        """Return the certificate under which `key` wrote one of these entries."""
        return (
            self.postings.at(key, self._by_id[entry_id].seq)
            if key in self.logs.units
            else self.held.people.authority.of(key)
        )

    @cached_property
    def _by_id(self) -> dict[EntryId, Entry]:
        return {arrived.entry.id: arrived.entry for arrived in self.rows}

    def for_key(self, key: PublicKey) -> list[Arrived]:
        """Return the entries that a key may be able to decrypt.

        Either it is a reader of their compartment now, or their key was encrypted for it or for its circle.
        """
        own_spaces = spaces_for(self.held, key, {arrived.entry.space for arrived in self.entries})
        shared_ids = granted_entries(self.held, key)
        return [
            arrived for arrived in self.entries if arrived.entry.space in own_spaces or arrived.entry.id in shared_ids
        ]

    def stated(self, definition: Definition) -> Entry | None:
        """Return the first valid entry that defines this compartment, or None."""
        for arrived in self.rows:
            if arrived.entry.kind == "readers" and not arrived.disputed and _defines(arrived.entry, definition):
                return arrived.entry
        return None

    def open(self, key: SigningKey) -> "DecryptedView":
        """Return the entries as `key` reads them. They are decrypted on first use, at 25 us each plus indexing."""
        return DecryptedView(self, Ring(key))

    def decrypt(self, ring: Ring, index: DecryptedIndex | None = None, *, is_lazy: bool = False) -> DecryptedIndex:
        """Decrypt the entries into an index for the ring's owner alone, and return it. By default it is a new one."""
        authority = self.held.people.authority
        if index is None:
            index = DecryptedIndex(InMemory(self.charter_file, self.charter, authority), self.node_key)
            index.viewers, index.is_lazy = frozenset([ring.public]), is_lazy
        index.ledger.authority, index.ledger.postings = authority, self.postings
        index.terms, index.find_sealed = Terms(self.logs.terms), self.find_entry
        index.keys = DecryptionKeys(self.held, ring, hidden_spaces=())
        index.decrypt(self.entries)
        return index


@dataclass(frozen=True)
class DecryptedView:
    """The sealed entries as one key decrypts them. `ready` is their index, if that has been built already."""

    sealed: Sealed
    ring: Ring
    ready: DecryptedIndex | None = None
    finder: ThreadFinder = field(default_factory=ThreadFinder)  # see `sealed_threads.py`

    @cached_property
    def opened(self) -> DecryptedIndex:
        """The index of the decrypted entries. It logs no readings: that is left to the caller."""
        return self.sealed.decrypt(self.ring) if self.ready is None else self.ready

    def extend(self, sealed: Sealed) -> "DecryptedView":
        """Return a view of the result of `fetch_more` that reuses this index. Do not use this view afterwards.

        If an older entry can be decrypted only now, the index is built again to keep the order of arrival.
        """
        index = sealed.decrypt(self.ring, self.opened)
        decrypted = index.records.items
        ids_by_arrival = [arrived.entry.id for arrived in sealed.entries if arrived.entry.id in decrypted]
        return DecryptedView(sealed, self.ring, index if list(decrypted) == ids_by_arrival else None)

    def joined(self, request: Request, answer: Value, ask_node: Below) -> Value:
        """Return the node's answer merged with these entries. `merge.question` must have a question for them.

        Marked rows are included, and the caller must log or hide them. Neither a sum nor the fact that a word matches
        can be hidden, so marked records are searched and counted only if there is a purpose. `pop_counted_records` then
        names those that were counted. `ask_node` answers further requests, or returns None if the node is too old.
        """
        index = self.opened
        index.below = ask_node
        try:
            own = index.consult({**(question(request, answer) or {}), "may_defer": True})
            if isinstance(elsewhere := own.get("elsewhere"), dict):
                request = add_elsewhere(request, elsewhere)
                answer = ask_node(request) or answer
                own = index.consult(question(request, answer) or {})
        finally:
            index.below = None  # it refers to the caller's connections
        unread = answer.get("sealed_unread") if isinstance(answer, dict) else None
        still_unread = max(0, unread - index.count_decrypted(request)) if isinstance(unread, int) else 0
        joined_answer = merge_answer(
            request, answer, {**own, "unread": still_unread, "missing": index.count_unindexed()}
        )
        if isinstance(joined_answer, dict):
            joined_answer.pop("adopted", None)
            if isinstance(own["answer"], dict) and own["answer"].get("counted"):
                joined_answer["counted"] = own["answer"]["counted"]
        return joined_answer

    def count_elsewhere(self, ask_node: Below, purpose: Request) -> Mapping[bytes, bytes]:
        """Return the report that counts for each sealed one, if the node reads only some reports of its seizure."""
        index = self.opened
        index.below = ask_node
        try:
            return index.join_seizures(purpose).counted_as
        finally:
            index.below = None

    def decrypted_rows(self, request: Request, answer: Value) -> list[dict[str, Value]]:
        """Return the rows of a joined answer that this key decrypted. The node has disclosed the others itself."""
        return [row for row in content_rows(str(request["op"]), answer) if self.opened.ledger.opened(entry_id_of(row))]

    def draft_missing_keys(self, entropy: Entropy) -> list[Draft]:
        """Return the entries to sign so that other readers get the keys that they lack."""
        catalogue, ring = self.sealed.held, self.ring
        return [
            *draft_missing_keys(catalogue, ring, list_suppliable_keys(catalogue, ring), entropy),
            *self.courier.pay(self.courier.debts(), entropy),
        ]

    @cached_property
    def courier(self) -> KeyDistributor:
        """The helper that shares these entries' keys with other readers."""
        return KeyDistributor(self.sealed.held, self.ring, self.opened, self.sealed.find_entry)

    def reads(self, known: EntryId) -> bool:
        """Return whether this key is a reader of the entry `known` now, even if it cannot decrypt it yet."""
        spaces = {Space(arrived.entry.space or b"") for arrived in self.sealed.entries if arrived.entry.id == known}
        definitions = [self.sealed.held.definitions[space] for space in spaces & self.sealed.held.definitions.keys()]
        return any(self.ring.public in compartment(self.sealed.held, definition).people for definition in definitions)

    def awaits_key(self, known: EntryId) -> bool:
        """Return whether this key is a reader of the entry `known`, but cannot decrypt it yet."""
        return known not in self.opened.records.items and self.reads(known)

    @property
    def desk(self) -> RequestRouter:
        """The router whose `look_up` answers requests about the decrypted entries."""
        return self.opened.desk


def fetch(home: Home, node: Node, only: Sequence[int] | None = None, *, with_hits: bool = False) -> Sealed:
    """Fetch sealed entries, readers and keys. Cost: 100 us for each entry or act, mostly to verify signatures.

    `only` has the arrivals of the `sealed` entries to fetch; by default all are. Those about hits, of which desks write
    hundreds a day, are then left out unless `with_hits` is set.
    """
    charter_file, charter = home.charter_file(), home.charter()
    named_entries: list[Entry] = []
    rows, hit_spaces, logs = [], list[Space](), _PlainFacts()
    for arrival, is_disputed, entry in _fetch_rows(node, only, named_entries, logs, SealedRequest(but=hit_spaces)):
        if entry.kind == "readers" and only is None and not with_hits:
            hit_spaces += _defined_hit_spaces(entry, charter.network_id)
        if entry.kind != "sealed" or entry.space not in hit_spaces:
            rows.append((arrival, is_disputed, entry))
    members = fetch_people(charter, node)  # after the rows, so that every act before a named place is among them
    node_key = read_node_key(home)
    sealed = Sealed(charter_file, charter, empty_catalogue(charter.network_id, members), (), logs, node_key=node_key)
    return _add_verified_rows(sealed, rows, named_entries)


def read_node_key(home: Home) -> PublicKey | None:
    """Return the node's key from its card, which other accounts may read too; None if the home has none."""
    try:
        return decode_card_file(home.card_path.read_bytes()).key
    except OSError, FormatError:
        return None


def fetch_keys(home: Home, node: Node, author: PublicKey | None = None, ids: Iterable[bytes] = ()) -> Sealed:
    """Fetch all that is needed to seal entries and to share keys, but of the `sealed` entries only those in `ids`.

    A new key must carry the keys that are in use, so one entry under each is fetched as a sample. Cost: 100 us for each
    key or act, and the node spends 2 us on each sealed entry.
    """
    charter_file, charter = home.charter_file(), home.charter()
    named_entries: list[Entry] = []
    samples: list[list[_RawRow]] = []
    logs, request = _PlainFacts(), SealedRequest(ids=sorted(ids), samples_for=author or b"")
    rows = [*_fetch_rows(node, (), named_entries, logs, request, samples)]
    catalogue = empty_catalogue(charter.network_id, fetch_people(charter, node))
    sampled = _add_verified_rows(Sealed(charter_file, charter, catalogue, (), logs), chain(*samples), ())
    return _add_verified_rows(replace(sampled, rows=(), samples=sampled.rows), rows, named_entries)


def fetch_more(sealed: Sealed, node: Node, only: Sequence[int]) -> Sealed:
    """Return `sealed` extended by the entries with the arrivals `only`, and by any new readers and keys.

    The caller must know that no act has arrived and that no entry has changed (`SealedReader.state`).
    """
    named_entries: list[Entry] = []
    fetched_arrivals = {arrived.arrival for arrived in sealed.rows}
    start = min([max(fetched_arrivals, default=-1) + 1, *only])
    logs = _PlainFacts(dict(sealed.logs.units), dict(sealed.logs.mentions), dict(sealed.logs.terms))
    rows = [
        row
        for row in _fetch_rows(node, only, named_entries, logs, SealedRequest(cursor=start))
        if row[0] not in fetched_arrivals
    ]
    return _add_verified_rows(replace(sealed, logs=logs), rows, named_entries)


def _add_verified_rows(sealed: Sealed, raw_rows: Iterable[_RawRow], named_entries: Iterable[Entry]) -> Sealed:
    """Return `sealed` extended by those rows whose signatures are valid. See `_fetch_rows` for both arguments."""
    charter, verified = sealed.charter, []
    for arrival, disputed, entry in raw_rows:
        if not _is_signed(entry, charter.network_id):
            continue
        standing = sealed.held.people.authority.of(entry.key)
        counts = not disputed and standing is not None and standing.counts(entry.seq)
        verified.append(Arrived(arrival, entry, disputed=not counts))
    catalogue = sealed.held.with_rows(map(_to_catalogue_row, verified))
    rows = sorted([*sealed.rows, *verified], key=lambda arrived: arrived.arrival)
    usable_ids = {arrived.entry.id for arrived in rows if arrived.entry.body is not None and not arrived.disputed}
    # An act or a list of readers that is not usable here has its body withheld.
    complete_entries = (
        entry for entry in named_entries if entry.kind not in ("act", "readers") or entry.id in usable_ids
    )
    places = [
        KnownPosition(entry.key, entry.seq) for entry in complete_entries if _is_signed(entry, charter.network_id)
    ]
    return replace(sealed, held=catalogue.with_places(places), rows=rows)


def fetch_people(charter: Charter, node: Node) -> People:
    """Work out who belongs to which agency and unit, from the node's acts after verifying their signatures."""
    acts, forks = _fetch_acts(node)
    acts = [act for act in acts if _is_signed(act, charter.network_id)]
    ids = {(act.key, act.seq): act.id for act in acts}

    def is_stored(cutoff: Cutoff) -> bool:
        return cutoff.id is not None and ids.get((cutoff.key, cutoff.seq)) == cutoff.id

    entries = [
        ActEntry(act.id, act.key, act.seq, act.refs, act.plain, beyond=act.key in forks and act.seq >= forks[act.key])
        for act in acts
    ]
    authority = evaluate_held(charter, entries, forks, is_stored)
    counting = [act for act in entries if not act.beyond or act.key in authority.endorsed]
    return replace(people(authority, counting, forks), act_dates={act.id: act.time_ms for act in acts})


def team_words(sealed: Sealed, node: Node, key: PublicKey) -> dict[str, list[TeamEntry]]:
    """Return the definitions of joint teams by this key's agency, by unit, with their signatures verified."""
    members = sealed.held.people
    match send(node, TeamsRequest()):
        case {"signed": rows}:
            counting = parse_valid_entries(sealed, rows)
        case _:
            raise not_understood()
    return {
        unit: definitions
        for (agency, unit), definitions in words(members, counting).items()
        if agency == members.agency(key)
    }


def parse_valid_entries(sealed: Sealed, rows: object) -> list[Entry]:
    """Parse rows of header, signature and body, and return the entries that are properly signed and that count."""
    if not isinstance(rows, list):
        raise not_understood()
    valid_entries = []
    for entry in _parse_entries(rows):
        if not _is_signed(entry, sealed.charter.network_id):
            continue
        standing = sealed.held.people.authority.of(entry.key)
        if standing is not None and standing.counts(entry.seq):
            valid_entries.append(entry)
    return valid_entries


def _fetch_acts(node: Node) -> tuple[list[Entry], dict[PublicKey, int]]:
    """Return the node's acts, and where it says that logs fork. A false fork can only remove readers."""
    entries: list[Entry] = []
    after: LogPosition | None = None
    while True:
        match send(node, ActsRequest(after=after)):
            case {"rows": list() as rows, "after": after, "forks": list() as forks}:
                entries += _parse_entries(rows)
                if after is None:
                    pairs = cast("list[tuple[bytes, int]]", forks)
                    return [act for act in entries if act.kind == "act"], {PublicKey(key): seq for key, seq in pairs}
            case _:
                raise not_understood()


def _fetch_rows(
    node: Node,
    only: Sequence[int] | None,
    named_entries: list[Entry],
    logs: _PlainFacts,
    request: SealedRequest,
    samples: list[list[_RawRow]] | None = None,
) -> Iterator[_RawRow]:
    """Yield every entry about compartments from the cursor of `request` on.

    The entries at the log positions that `keys` entries name are appended to `named_entries`.
    `logs` gets what the node says of unsealed entries, and `samples` the samples of each page. The caller may add
    to the request's `but` while iterating.
    """
    wanted = sorted(only or ())
    cursor: int | None = request.cursor
    while cursor is not None:
        remaining = wanted[bisect_left(wanted, cursor) :]
        # One request can name only ITEMS_MAX arrivals. Rows after the last of those are left to the next request.
        last_arrival = remaining[ITEMS_MAX - 1] if len(remaining) > ITEMS_MAX else SEQ_MAX
        named = None if only is None else remaining[:ITEMS_MAX]
        page = send(
            node,
            SealedRequest(cursor=cursor, only=named, but=request.but, ids=request.ids, samples_for=request.samples_for),
        )
        match page:
            case {"rows": list() as rows, "cursor": None | int() as cursor}:
                if isinstance(places := page.get("places"), list):
                    named_entries += _parse_entries(places)
                for key, postings in groupby(page.get("postings") or (), key=lambda posting: posting[0]):
                    logs.units[key] = [(seq, act, unit) for _key, seq, act, unit in postings]
                for author, packed in page.get("mentions") or ():
                    logs.mentions[PublicKey(author)] = dict(MENTION.iter_unpack(packed))
                logs.terms.update({(agency, name): Term(*term) for agency, name, *term in page.get("terms") or ()})
                if samples is not None and "samples" in page:
                    samples.append([*map(_parse_row, page["samples"])])
                yield from (row for row in map(_parse_row, rows) if row[0] <= last_arrival)
            case _:
                raise not_understood()
        if last_arrival < SEQ_MAX and (cursor is None or cursor > last_arrival):
            cursor = last_arrival + 1


def _parse_row(row: object) -> _RawRow:
    match row:
        case [int() as arrival, bool() as disputed, *entry]:
            return arrival, disputed, _parse_entry(entry)
        case _:
            raise not_understood()


def _parse_entries(rows: Iterable[object]) -> list[Entry]:
    return [_parse_entry(row) for row in rows if isinstance(row, list)]


def _parse_entry(row: Sequence[object]) -> Entry:
    match row:
        case [bytes() as header, bytes() as signature, None | bytes() as body]:
            return open_header(header, Signature(signature), body)
        case _:
            raise not_understood()


def _to_catalogue_row(arrived: Arrived) -> StoredEntry:
    entry = arrived.entry
    return StoredEntry(
        arrived.arrival,
        EntryId(entry.id),
        entry.key,
        entry.seq,
        entry.kind,
        entry.time_ms,
        entry.refs,
        entry.space,
        entry.body,
        arrived.disputed,
    )


def _is_signed(entry: Entry, network_id: NetworkId) -> bool:
    """Return whether the entry's own signature is valid. Here it is not enough that a later entry vouches for it."""
    return verify(entry.key, signed_bytes(network_id, entry.header), entry.signature)


def _defined_hit_spaces(entry: Entry, network_id: NetworkId) -> list[Space]:
    """Return the compartment for hits that a `readers` entry defines, as a list that is empty if there is none."""
    try:
        statement = parse_readers(entry.plain or b"")
    except FormatError:
        return []
    return [statement.space(network_id)] if isinstance(statement, Definition) and is_for_hits(statement) else []


def _defines(entry: Entry, definition: Definition) -> bool:
    """Return whether a `readers` entry states exactly this definition."""
    try:
        return entry.plain is not None and parse_readers(entry.plain) == definition
    except FormatError:
        return False
