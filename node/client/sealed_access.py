"""Fetches a node's sealed entries, and opens them in this process with an officer's own key (SPEC.md 13).

    sealed = fetch(home, node)                 # what is held, who reads what, by signatures checked here
    mine = sealed.open(officer_key)            # in memory; the node and its disk learn nothing
    mine.desk.look_up({"op": "find", "words": "geroin"})

The node sends rows as they were signed. This process derives the readers from the home's charter and the acts, because
a node trusted with that could add its own key. The node can still withhold entries, so a writer knows only what this
node passes on.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import cast

from keys.entropy import Entropy
from keys.errors import FormatError
from keys.signing import PublicKey, Signature, SigningKey, verify
from ledger.authority.council import ActEntry
from ledger.authority.evaluate import evaluate_held
from ledger.compartments.catalogue import Catalogue, hold
from ledger.compartments.key_repair import Draft, help_out, lacks_now
from ledger.compartments.people import People, people
from ledger.compartments.ring import Ring
from ledger.compartments.scope import compartment
from ledger.compartments.teams import TeamEntry, words
from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Arrived
from ledger.entries.rows import Kept
from node.api.arguments import Request
from node.api.calls.members import TeamsRequest
from node.api.calls.sealed import ActsRequest, LogPosition, SealedRequest
from node.api.errors import not_understood
from node.api.masking import content_rows, entry_id_of
from node.api.request import send
from node.client.connection import Node
from node.home import Home
from node.requests.handlers.router import Desk
from node.requests.sealed.index import Opened
from node.requests.sealed.key_sharing import Courier
from node.requests.sealed.merge import joined
from node.requests.views.reader_names import handed_to, spaces_for
from node.requests.views.same_event import Events
from protocol.acts import Cutoff
from protocol.charter import Charter
from protocol.codec import Value
from protocol.compartment import Definition, Space, is_for_hits, parse_readers
from protocol.entry import Entry, EntryId, NetworkId, open_header, signed_bytes
from protocol.limits import ITEMS_MAX, SEQ_MAX
from protocol.sealed_keys import Known


@dataclass(frozen=True)
class Sealed:
    """A node's sealed entries, with their readers and keys."""

    charter_file: bytes
    charter: Charter
    held: Catalogue
    rows: Sequence[Arrived]  # of kinds readers, keys and sealed, in order of arrival

    @cached_property
    def entries(self) -> list[Arrived]:
        """The entries of kind `sealed`."""
        return [item for item in self.rows if item.entry.kind == "sealed"]

    def for_key(self, key: PublicKey) -> list[Arrived]:
        """The entries that a key may be able to open: it reads there now, or a box is for it or its circle."""
        mine = spaces_for(self.held, key, {item.entry.space for item in self.entries})
        handed = handed_to(self.held, key)
        return [item for item in self.entries if item.entry.space in mine or item.entry.id in handed]

    def stated(self, definition: Definition) -> Entry | None:
        """The first entry that counts and defines this compartment."""
        for item in self.rows:
            if item.entry.kind == "readers" and not item.disputed and _says(item.entry, definition):
                return item.entry
        return None

    def open(self, key: SigningKey) -> "Mine":
        """Open the entries with a key. Cost: 25 us an entry, plus indexing as in a node."""
        return Mine(self, Ring(key))

    def decrypt(self, ring: Ring, index: Opened | None = None) -> Opened:
        """Decrypt the entries into an index for the ring's owner alone, and return it. By default it is a new one."""
        authority = self.held.people.authority
        if index is None:
            index = Opened(InMemory(self.charter_file, self.charter, authority))
            index.viewers = frozenset([ring.public])
        index.ledger.authority = authority
        index.decrypt(self.held, ring, self.entries)
        return index


@dataclass(frozen=True)
class Mine:
    """The sealed entries as one key can read them. ready: the same, opened already."""

    sealed: Sealed
    ring: Ring
    ready: Opened | None = None

    @cached_property
    def opened(self) -> Opened:
        """The opened entries. Nobody else is told who reads them."""
        return self.sealed.decrypt(self.ring) if self.ready is None else self.ready

    def with_more(self, sealed: Sealed) -> "Mine":
        """The same key with what `fetch_more` gave; this one is spent. Opens all anew if an old entry opens now."""
        index = sealed.decrypt(self.ring, self.opened)
        decrypted = index.records.items
        ids_by_arrival = [arrived.entry.id for arrived in sealed.entries if arrived.entry.id in decrypted]
        return Mine(sealed, self.ring, index if list(decrypted) == ids_by_arrival else None)

    def joined(self, request: Request, answer: Value, asked: Request, in_plain: Events) -> Value:
        """The node's answer with these entries. asked: by `join.question`; in_plain: see `Opened`.

        Marked rows are in it, for the caller to log or hide. A sum cannot be hidden, so marked records are counted
        only for a purpose; `take_counted` then names them.
        """
        unread = answer.get("sealed_unread") if isinstance(answer, dict) else None
        left = unread - len(self.opened.records.items) if isinstance(unread, int) else 0
        self.opened.in_plain = in_plain
        try:
            own = self.opened.answer(asked if asked.get("op") == "stats" else {**asked, "why": "own"})
        finally:
            self.opened.in_plain = None  # it holds the asker's connections
        both = joined(request, answer, {"answer": own, "unread": max(0, left)})
        if isinstance(both, dict) and isinstance(own, dict) and own.get("counted"):
            both["counted"] = own["counted"]
        return both

    def own_rows(self, request: Request, answer: Value) -> list[dict[str, Value]]:
        """Return the rows of a joined answer that this key decrypted. The node has disclosed the others itself."""
        return [row for row in content_rows(str(request["op"]), answer) if self.opened.ledger.opened(entry_id_of(row))]

    def help_others(self, entropy: Entropy) -> list[Draft]:
        """The entries to be signed so that other readers get the keys that they lack."""
        held, ring = self.sealed.held, self.ring
        return [*help_out(held, ring, lacks_now(held, ring), entropy), *self.courier.pay(self.courier.debts(), entropy)]

    @cached_property
    def courier(self) -> Courier:
        """Hands them on."""
        entries = {item.entry.id: item.entry for item in self.sealed.entries}
        return Courier(self.sealed.held, self.ring, self.opened, entries.get)

    def reads(self, known: EntryId) -> bool:
        """Whether this key is now a reader of an entry's compartment, even if it cannot open the entry yet."""
        spaces = {Space(item.entry.space or b"") for item in self.sealed.entries if item.entry.id == known}
        found = [self.sealed.held.definitions[space] for space in spaces & self.sealed.held.definitions.keys()]
        return any(self.ring.public in compartment(self.sealed.held, one).people for one in found)

    @property
    def desk(self) -> Desk:
        """Answers requests about them, by `look_up`."""
        return self.opened.desk


def fetch(home: Home, node: Node, only: Sequence[int] | None = None, *, with_hits: bool = False) -> Sealed:
    """Fetch sealed entries, readers and keys. Cost: 100 us an entry or act, mostly for signatures.

    only: the arrival numbers of the `sealed` entries to fetch; None: all.
    with_hits: also those about hits, of which desks write hundreds a day.
    """
    charter_file, charter = home.charter_file(), home.charter()
    named: list[Entry] = []
    given, but = [], list[Space]()
    for row in _rows(node, only, named, but=but):
        if row[2].kind == "readers" and only is None and not with_hits:
            but += _hit_spaces(row[2], charter.network_id)
        given += [row] if row[2].kind != "sealed" or row[2].space not in but else []
    who = fetch_people(charter, node)  # after the rows, so that every act before a named place is among them
    return _with_rows(Sealed(charter_file, charter, hold(charter.network_id, who), ()), given, named)


def fetch_more(sealed: Sealed, node: Node, only: Sequence[int]) -> Sealed:
    """The same with the `sealed` entries of these arrivals, and the readers and keys that have come since.

    The caller must know that no act has come, and that no entry has changed (`SealedReader.state`).
    """
    named: list[Entry] = []
    have = {item.arrival for item in sealed.rows}
    given = [row for row in _rows(node, only, named, min([max(have, default=-1) + 1, *only])) if row[0] not in have]
    return _with_rows(sealed, given, named)


def _with_rows(sealed: Sealed, given: Iterable[tuple[int, bool, Entry]], named: Iterable[Entry]) -> Sealed:
    charter, more = sealed.charter, []
    for arrival, disputed, entry in given:
        if not _is_signed(entry, charter.network_id):
            continue
        standing = sealed.held.people.authority.of(entry.key)
        counts = not disputed and standing is not None and standing.counts(entry.seq)
        more.append(Arrived(arrival, entry, disputed=not counts))
    held = sealed.held.with_rows(map(_as_row, more))
    rows = sorted([*sealed.rows, *more], key=lambda item: item.arrival)
    ids_given = {item.entry.id for item in rows if item.entry.body is not None and not item.disputed}
    places = [
        Known(entry.key, entry.seq)
        for entry in named
        if entry.kind not in ("act", "readers") or entry.id in ids_given  # else the node withholds what it says
        if _is_signed(entry, charter.network_id)
    ]
    return replace(sealed, held=held.with_places(places), rows=rows)


def fetch_people(charter: Charter, node: Node) -> People:
    """Who is who, by the signed acts that a node holds."""
    acts, forks = _acts(node)
    acts = [act for act in acts if _is_signed(act, charter.network_id)]
    ids = {(act.key, act.seq): act.id for act in acts}

    def holds(cutoff: Cutoff) -> bool:
        return cutoff.id is not None and ids.get((cutoff.key, cutoff.seq)) == cutoff.id

    entries = [
        ActEntry(act.id, act.key, act.seq, act.refs, act.plain, beyond=act.key in forks and act.seq >= forks[act.key])
        for act in acts
    ]
    authority = evaluate_held(charter, entries, forks, holds)
    counting = [act for act in entries if not act.beyond or act.key in authority.endorsed]
    return people(authority, counting, forks)


def team_words(sealed: Sealed, node: Node, key: PublicKey) -> dict[str, list[TeamEntry]]:
    """The definitions of joint teams by this key's agency, by unit, with their signatures verified."""
    who = sealed.held.people
    match send(node, TeamsRequest()):
        case {"signed": rows}:
            counting = counting_entries(sealed, rows)
        case _:
            raise not_understood()
    return {unit: said for (agency, unit), said in words(who, counting).items() if agency == who.agency(key)}


def counting_entries(sealed: Sealed, rows: object) -> list[Entry]:
    """Those of a node's rows of header, signature and body that their authors signed, and that count."""
    if not isinstance(rows, list):
        raise not_understood()
    return [
        entry
        for entry in _parse_entries(rows)
        if _is_signed(entry, sealed.charter.network_id)
        and (standing := sealed.held.people.authority.of(entry.key)) is not None
        and standing.counts(entry.seq)
    ]


def _acts(node: Node) -> tuple[list[Entry], dict[PublicKey, int]]:
    """The node's acts, and the logs that it says are forked. A false fork can only remove readers."""
    found: list[Entry] = []
    after: LogPosition | None = None
    while True:
        match send(node, ActsRequest(after=after)):
            case {"rows": list() as rows, "after": after, "forks": list() as forks}:
                found += _parse_entries(rows)
                if after is None:
                    pairs = cast("list[tuple[bytes, int]]", forks)
                    return [act for act in found if act.kind == "act"], {PublicKey(key): seq for key, seq in pairs}
            case _:
                raise not_understood()


def _rows(
    node: Node, only: Sequence[int] | None, named: list[Entry], start: int = 0, but: Sequence[Space] = ()
) -> Iterator[tuple[int, bool, Entry]]:
    """Yield (arrival, whether the node disputes it, entry) for every entry about compartments from `start` on.

    named: receives the entries at the places that makers of keys name. A released node sends none.
    but: compartments whose `sealed` entries need not be sent; the caller may add to it on the way.
    """
    wanted = sorted(only or ())
    cursor: int | None = start
    while cursor is not None:
        rest = wanted[bisect_left(wanted, cursor) :]
        until = rest[ITEMS_MAX - 1] if len(rest) > ITEMS_MAX else SEQ_MAX  # the others fit into no one request
        page = send(node, SealedRequest(cursor=cursor, but=but, only=None if only is None else rest[:ITEMS_MAX]))
        match page:
            case {"rows": list() as rows, "cursor": None | int() as cursor}:
                if isinstance(places := page.get("places"), list):
                    named += _parse_entries(places)
                for row in rows:
                    match row:
                        case [int() as arrival, bool() as disputed, *entry]:
                            if arrival <= until:
                                yield arrival, disputed, _entry(entry)
                        case _:
                            raise not_understood()
            case _:
                raise not_understood()
        if until < SEQ_MAX and (cursor is None or cursor > until):
            cursor = until + 1


def _parse_entries(rows: Iterable[object]) -> list[Entry]:
    return [_entry(row) for row in rows if isinstance(row, list)]


def _entry(row: Sequence[object]) -> Entry:
    match row:
        case [bytes() as header, bytes() as signature, None | bytes() as body]:
            return open_header(header, Signature(signature), body)
        case _:
            raise not_understood()


def _as_row(item: Arrived) -> Kept:
    entry = item.entry
    return Kept(
        item.arrival,
        EntryId(entry.id),
        entry.key,
        entry.seq,
        entry.kind,
        entry.time_ms,
        entry.refs,
        entry.space,
        entry.body,
        item.disputed,
        forked=False,
    )


def _is_signed(entry: Entry, network_id: NetworkId) -> bool:
    """Whether its author signed this very entry. One that only later entries of its log vouch for says nothing here."""
    return verify(entry.key, signed_bytes(network_id, entry.header), entry.signature)


def _hit_spaces(entry: Entry, network_id: NetworkId) -> list[Space]:
    """The compartment for hits that a `readers` entry defines, if it does."""
    try:
        said = parse_readers(entry.plain or b"")
    except FormatError:
        return []
    return [said.space(network_id)] if isinstance(said, Definition) and is_for_hits(said) else []


def _says(entry: Entry, definition: Definition) -> bool:
    try:
        return entry.plain is not None and parse_readers(entry.plain) == definition
    except FormatError:
        return False
