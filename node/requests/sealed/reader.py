"""Opens the entries sealed for one key as they arrive in a ledger (SPEC.md 13).

    reader = SealedReader(node_key, search)          # search: the index of the ledger; it says where sealed entries are
    while reader.follow(ledger):
        continue
    reader.answer({"op": "find", "words": "geroin"})

The opened entries stay in this process's memory (`index.py`). It also finds the readers that it can give missing
keys to.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import chain, islice
from typing import Final, NamedTuple

from keys.entropy import Entropy, system_entropy
from keys.errors import DamagedError, FormatError, LocalError
from keys.signing import PublicKey, SigningKey
from ledger.compartments.catalogue import Catalogue, hold
from ledger.compartments.encryption import NoWriterError, Unread, prepare, prepare_any, read_sealed
from ledger.compartments.holders import Envelope, Holders, envelope_of
from ledger.compartments.key_repair import WAIT_MS, Draft, Lack, help_out, lacks, wanting
from ledger.compartments.people import People, people
from ledger.compartments.plain_entries import open_all
from ledger.compartments.ring import Ring
from ledger.compartments.shared_node import other_users, unshown_spaces
from ledger.entries.eraser import ErasedText, file_of
from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Arrived, Ledger
from ledger.entries.rows import Kept
from ledger.search.index import Index
from ledger.search.sqlite.index_rows import SEALING
from node.api.calls.sealed import UnreadForAnswer
from node.api.request import as_value
from node.requests.sealed.index import Opened
from node.requests.sealed.key_reports import (
    awaited_view,
    crossings_view,
    lacking_view,
    list_news_view,
    sole_readers_view,
)
from node.requests.sealed.key_sharing import Courier, Debt
from node.requests.views.reader_names import DefiningEntry, access_view, handed_to, spaces_for
from node.requests.views.rows import author_row
from node.requests.views.sealed_rows import first_forks, stretches
from protocol.codec import Value
from protocol.compartment import Definition, Space, is_for_hits, parse_readers
from protocol.compartment import definition as definition_of
from protocol.entry import EntryId
from protocol.sealed_body import contents
from protocol.sealed_keys import Known

_PAGE: Final = 1000  # entries looked at in one go
_OPENED_AT_ONCE: Final = 500  # 50 ms
_WRITER_MS: Final = 10_000  # for the writer of a step to hand it on, before the first node does
_EPOCH: Final = slice(1, 17)  # of a sealed body: the name of its key


class Reach(NamedTuple):
    """What a reader has. closed: arrivals by compartment and epoch. is_whole: nothing indexed is left to open."""

    held: Catalogue
    ring: Ring
    opened: Opened
    closed: Mapping[tuple[Space, bytes], Mapping[EntryId, int]]
    is_whole: bool


class SealedReader:
    """Follows a ledger, and opens every entry that `key` can read."""

    def __init__(self, key: SigningKey, search: Index) -> None:
        self._me = key.public
        self._ring = Ring(key)
        self._search = search
        self._basis: tuple[object, Mapping[PublicKey, int]] = (None, {})  # by which it was found out who reads what
        self._held: Catalogue | None = None
        self._tried: Catalogue | None = None  # the catalogue at the last search for our keys
        self._opened: Opened | None = None
        self._emptied = 0  # how often texts had been closed or erased
        self._looked: Catalogue | None = None  # the catalogue at the last check of who lacks keys
        self._lacks: Sequence[Lack] = ()
        self._asked: dict[tuple[Space, bytes], int] = {}  # since when somebody lacks a key, ms
        self._unknown: set[Known] = set()  # places that makers of keys name and that are not held yet
        self._debts: Sequence[Debt] = ()
        self._unshown = frozenset[Space]()  # at a joint team's node: the compartments that are not for the whole team
        self._shown = frozenset[Space]()
        self._known_holders: Holders | None = None
        self._basis_name = b""  # drawn anew whenever anything happens but the arrival of more entries
        self._begin()

    def _begin(self) -> None:
        self._cursor = 0  # the arrival up to which entries were looked at
        self._sealed = 0  # entries
        self._stated: dict[Space, DefiningEntry] = {}
        self._closed: dict[tuple[Space, bytes], dict[EntryId, int]] = defaultdict(dict)  # arrivals, by key
        self._withheld: list[int] = []  # arrivals of those whose bodies are not here
        self._due: list[int] = []  # arrivals of those that can be opened and are not yet

    # -- following --------------------------------------------------------------------------------

    def follow(self, ledger: Ledger) -> bool:
        """Process some newly indexed entries; True if more are left. Cost: 100 us an entry opened."""
        held, opened = self._who_reads(ledger)
        opened.ledger.beside, opened.ledger.authority = ledger, ledger.authority
        rows = self._next(ledger)
        if rows:
            self._held = self._take(held, rows)
            return True
        if self._tried is not held:
            self._unshown = unshown_spaces(held, self._me)
            shown, self._shown = self._shown, frozenset(held.epochs.keys() - self._unshown)
            if not shown.isdisjoint(self._unshown):  # somebody has joined the team who may not see what is open
                self._held = self._opened = None
                self._who_reads(ledger)
                return True
            self._tried, self._unknown = held, held.unknown_places()
            self._find_due(ledger, held)
        arrived = [place for place in self._unknown if place.seq < ledger.heads.get(place.log).size]
        if arrived and self._search.cursor() >= ledger.arrival() and not self._search.sealed(self._cursor, 1):
            self._held = held.with_places(arrived)  # only now: a removal before such a place may not have been indexed
            self._basis_name = system_entropy(16)
            return True
        if batch := self._due[:_OPENED_AT_ONCE]:
            opened.decrypt(held, self._ring, _entries(ledger, batch), self._unshown)
            self._looked = None
            del self._due[: len(batch)]  # only now: what fails is tried again
        return bool(self._due)

    def _find_due(self, ledger: Ledger, held: Catalogue) -> None:
        """Move on the closed entries whose keys are here by now."""
        for (space, epoch), arrivals in list(self._closed.items()):
            if space not in self._unshown and epoch in self._ring.secrets(held, space):
                self._due += self._closed.pop((space, epoch)).values()
                continue
            for known in arrivals.keys() & held.handed.keys():
                if any(one.space not in self._unshown and self._ring.handed(held, one) for one in held.handed[known]):
                    opens = open_all(held, self._ring, _entries(ledger, [arrivals[known]]), self._unshown)
                    self._due += [arrivals.pop(known)] if opens else []
        self._due.sort()

    def _next(self, ledger: Ledger) -> list[Kept]:
        """The next rows that were not looked at, and then those whose bodies have come since."""
        while arrivals := self._search.sealed(self._cursor, _PAGE):
            rows = _rows_at(ledger, arrivals)
            self._cursor = arrivals[-1] + 1
            if rows:  # else all of them made way for another branch
                return rows
        some, rest = self._withheld[:_PAGE], self._withheld[_PAGE:]
        again = [row for row in _rows_at(ledger, sorted(some)) if row.body is not None]
        self._withheld = rest + sorted(set(some) - {row.arrival for row in again})
        self._sealed -= sum(row.kind == "sealed" for row in again)
        if again:
            self._basis_name = system_entropy(16)
        return again

    def _take(self, held: Catalogue, rows: Sequence[Kept]) -> Catalogue:
        """Queue the sealed rows for opening; returns the catalogue with their keys and readers added."""
        for row in rows:
            self._sealed += row.kind == "sealed"
            if row.body is None:
                self._withheld.append(row.arrival)
            elif row.kind == "sealed" and (self._opened is None or row.id not in self._opened.records.items):
                self._closed[Space(row.space or b""), row.body[_EPOCH]][row.id] = row.arrival
            elif row.kind == "readers" and row.space is None and not row.disputed:
                with suppress(FormatError):  # shown as malformed in its log
                    said = parse_readers(row.body)
                    if isinstance(said, Definition):
                        self._stated.setdefault(said.space(held.network_id), DefiningEntry(row.time_ms, row.key))
        return held.with_rows(rows)

    def _who_reads(self, ledger: Ledger) -> tuple[Catalogue, Opened]:
        """The catalogue and the opened entries, rebuilt if acts, forks or cutoffs have changed.

        A rebuild costs 5 us a sealed entry, plus indexing them all if any has started or stopped counting.
        """
        if ledger.emptied() != self._emptied:  # of erased texts nothing may stay here
            self._emptied, self._held, self._opened = ledger.emptied(), None, None
        held, opened, (authority, cuts) = self._held, self._opened, self._basis
        if held is not None and opened is not None and ledger.authority is authority and ledger.cuts == cuts:
            return held, opened
        self._basis_name = system_entropy(16)
        who = people(ledger.authority, ledger.acts, first_forks(ledger))
        if held is not None and opened is not None and ledger.cuts == cuts and _are_same(who, held.people):
            self._basis = ledger.authority, cuts
            return held, opened
        self._begin()
        held = hold(ledger.network_id, who)
        disputed: dict[EntryId, bool] = {}
        while rows := self._next(ledger):
            held = self._take(held, rows)
            disputed |= {row.id: row.disputed for row in rows if row.kind == "sealed"}
        self._held, self._opened = held, self._recount(ledger, disputed, other_users(who, self._me) | {self._me})
        self._basis = ledger.authority, ledger.cuts
        return held, self._opened

    def _recount(self, ledger: Ledger, disputed: Mapping[EntryId, bool], viewers: frozenset[PublicKey]) -> Opened:
        """The opened entries, updated for which of them count now."""
        found = self._opened.records.items.values() if self._opened is not None else ()
        if self._opened is not None and all(disputed.get(item.entry.id) == item.disputed for item in found):
            self._opened.ledger.authority, self._opened.viewers = ledger.authority, viewers
            self._opened.take(())  # where somebody serves elsewhere now
            return self._opened
        memory = InMemory(ledger.charter_file, ledger.charter, ledger.authority, beside=ledger)
        opened = Opened(memory, self._me, self._search)
        opened.viewers = viewers
        still = [replace(one, disputed=disputed[one.entry.id]) for one in found if one.entry.id in disputed]
        opened.take(sorted(still, key=lambda item: item.arrival))
        return opened

    # -- answering --------------------------------------------------------------------------------

    @property
    def unread(self) -> int:
        """How many sealed entries are here that this key does not open, but for those about hits."""
        hits = sum(len(arrivals) for (space, _), arrivals in self._closed.items() if self._is_for_hits(space))
        return self._sealed - hits - (len(self._opened.records.items) if self._opened is not None else 0)

    def _is_for_hits(self, space: Space) -> bool:
        return self._held is not None and is_for_hits(self._held.definitions.get(space))

    def answer(self, question: Mapping[str, Value] | None) -> dict[str, Value]:
        """The input for `joined`: the answer to a question, if any, and the number of unreadable entries.

        "readers": who reads it, where one sealed entry is asked for. "missing": how many are still to be looked at.
        """
        assert self._opened is not None, "it follows before it answers"
        missing = len(self._due) + len(self._search.sealed(self._cursor, _PAGE))
        result: dict[str, Value] = {"answer": None, "unread": self.unread - len(self._due), "missing": missing}
        if question is None:
            return result
        if question.get("op") == "show" and self._held is not None:
            result["readers"] = self._access(EntryId(bytes.fromhex(str(question["prefix"]))))
        if question.get("op") == "find" and self._held is not None:
            result["awaited"] = as_value(awaited_view(self._holders, self._shut_to(self._me), self._me))
        return result | {"answer": self._opened.answer(question)}

    def reach(self) -> Reach:
        """What is open and what is not, for the desk (`hit_desk.py`)."""
        courier = self._courier
        is_whole = self._tried is self._held and not self._due and not self._search.sealed(self._cursor, 1)
        return Reach(courier.held, self._ring, courier.opened, self._closed, is_whole)

    def _access(self, known: EntryId) -> Value:
        """Who reads a sealed entry, and who keeps it."""
        courier = self._courier
        entry = courier.sealed(known)
        if entry is None:
            return None
        space = Space(entry.space or b"")
        named = [one.grant.record for one in courier.held.handed.get(known, ())]  # where a step is not open here
        options = [one for one in map(courier.audiences, {courier.opened.records.record_of(known), *named}) if one]
        audiences = max(options, key=lambda one: (len(one.tells), one.record), default=None)
        if audiences is None or audiences.home.space(courier.held.network_id) != space:
            audiences = courier.audiences(known)
        if not audiences:
            return None
        return as_value(access_view(self._holders, envelope_of(entry), audiences, self._stated.get(space)))

    @property
    def _courier(self) -> Courier:
        assert self._held is not None, "it follows before it answers"
        assert self._opened is not None
        return Courier(self._held, self._ring, self._opened, self._opened.ledger.sealed)

    @property
    def _holders(self) -> Holders:
        if self._known_holders is None or self._known_holders.held is not self._held:
            self._known_holders = Holders(self._courier.held)
        return self._known_holders

    def _closed_for(self, key: PublicKey) -> Iterator[tuple[Space, bytes, Mapping[EntryId, int]]]:
        """The arrivals of entries that are not open here and that a key may open, by compartment and epoch."""
        if self._held is None or not self._closed:
            return
        spaces = {space for space, _ in self._closed if not self._is_for_hits(space)}  # `hit_desk.py` names the others
        mine, handed = spaces_for(self._held, key, spaces), handed_to(self._held, key)
        for (space, epoch), arrivals in self._closed.items():
            yield space, epoch, arrivals if space in mine else {one: arrivals[one] for one in arrivals.keys() & handed}

    def _shut_to(self, key: PublicKey) -> dict[Envelope, int]:
        """Those of them whose epoch was not given to that key. Cost: nothing for each of the others."""
        return {
            Envelope(known, space, epoch): arrival
            for space, epoch, arrivals in self._closed_for(key)
            if key not in self._holders.of_epoch(space, epoch)
            for known, arrival in arrivals.items()
        }

    def unread_for(self, key: PublicKey) -> list[int]:
        """The arrivals of entries that are not open here, and that another key may open."""
        return sorted(self._unread_for(key))

    def _unread_for(self, key: PublicKey) -> Iterator[int]:
        return chain.from_iterable(arrivals.values() for _, _, arrivals in self._closed_for(key))

    def state(self) -> dict[str, Value]:
        """For a program that keeps opened entries: "basis" changes when they have to go, "progress" when more came."""
        return {"basis": self._basis_name, "progress": [self._cursor, sum(map(len, self._closed.values()))]}

    def for_officer(self, key: PublicKey, *, brief: bool = False) -> Mapping[str, object]:
        """The answer to the request `unread_for`: those arrivals, whose keys have not come, and how lists changed.

        brief: one of the arrivals is enough.
        """
        closed, held = self._shut_to(key), self._courier.held
        arrivals = islice(self._unread_for(key), 1) if brief else self.unread_for(key)
        answer: UnreadForAnswer = {
            "arrivals": [*arrivals],
            "awaited": awaited_view(self._holders, closed, key),
            "lists": list_news_view(held, key),
            "crossed_lists": crossings_view(held, held.people.agency(key)),
            "keyless": sorted(self._keyless(closed, key)),
        }
        return answer

    def _keyless(self, closed: Mapping[Envelope, int], key: PublicKey) -> set[int]:
        """The arrivals of the entries for an officer or this node that neither can open yet, and of their grants."""
        holders, ours, arrivals = self._holders, {key, self._me}, set[int]()
        for entry, arrival in {**closed, **self._shut_to(self._me)}.items():
            if ours & holders.meant(entry) and not any(one in holders.of_entry(entry) for one in ours):
                arrivals |= {arrival, *(grant.arrival for grant in holders.held.handed.get(entry.id, ()))}
        return arrivals

    def receipts_due(self) -> list[EntryId]:
        """The records for this node's unit that were opened since this was asked last, and have no receipt by it."""
        return self._opened.receipts_due() if self._opened is not None else []

    def files(self) -> list[Value] | None:
        """[list, step] for each opened step that attaches a file; None: not all is open yet."""
        if self._opened is None or self._due or self._search.sealed(self._cursor, 1):
            return None
        steps = (item.entry for item in self._opened.records.items.values() if item.entry.kind == "step")
        return [[file, step.id] for step in steps if len(file := file_of(step.body or b"") or b"") == 32]

    def files_gone(self, texts: Iterable[ErasedText]) -> list[bytes] | None:
        """The lists of files that only these sealed texts attached, which are erased; None: it is not known yet."""
        ledger = self._opened.ledger.beside if self._opened is not None else None
        if self._held is None or self._opened is None or ledger is None or self._search.cursor() < ledger.arrival():
            return None
        if self._due or self._search.sealed(self._cursor, 1):
            return None
        gone = set[bytes]()
        for key, space, body in texts:
            row = Kept(0, EntryId(b""), key, 0, "sealed", 0, (), space, body, disputed=False, forked=False)
            content = read_sealed(self._held, self._ring, row)
            if not isinstance(content, Unread) and content.kind == "step":
                known = file_of(content.body)
                gone |= {known} if known is not None else set()
        return sorted(gone - self._opened.files())

    def seal(self, space: Space, kind: str, body: bytes, entropy: Entropy, refs: Sequence[EntryId] = ()) -> list[Draft]:
        """The drafts that this node must sign to seal an entry for a compartment's readers.

        space: b"" seals for the node's own people. They are also the fallback if the node may no longer write to
        `space`: it may have changed units, and can still open older entries. Raises LocalError if it has no people.
        """
        held = self._held
        if held is None:
            raise LocalError("the list of readers of compartment {space} has not arrived", space=space.hex()[:12])
        told = (self._courier.audiences(record) for record in held.grants)
        home = held.definitions.get(space)
        write = prepare_any if any(one and one.home == home and self._me in one.people for one in told) else prepare
        own = [definition_of([one]) for one in held.people.circles(self._me)[:1]]
        for definition in (*filter(None, [home]), *own):
            with suppress(NoWriterError):
                pen = write(held, self._ring, definition, entropy)
                return [*pen.drafts, pen.seal(contents(kind, refs, body))]
        raise LocalError("the list of readers of compartment {space} has not arrived", space=space.hex()[:12])

    # -- helping ----------------------------------------------------------------------------------

    def help(self, now_ms: int, entropy: Entropy) -> tuple[list[Draft], int | None]:
        """The drafts that give other readers their missing keys, and in how many ms to call again, if ever.

        now_ms: by a clock that does not go back. Cost: O(boxes held).
        """
        if self._held is None:
            return [], None
        if self._looked is not self._held:
            self._looked, self._lacks = self._held, lacks(self._held, self._ring)
            self._debts = [] if self._due else list(self._courier.debts())
        lacking = {(lack.scope.space, lack.asked): lack for lack in self._lacks}
        debts = {(debt.tell.space, bytes(debt.tell.id)): debt for debt in self._debts}
        waits = {what: lack.wait_ms for what, lack in lacking.items()}
        waits |= {what: _WRITER_MS + WAIT_MS * debt.turn(self._me) for what, debt in debts.items()}
        self._asked = {what: self._asked.get(what, now_ms) for what in waits}
        left = {what: self._asked[what] + wait_ms - now_ms for what, wait_ms in waits.items()}
        drafts = help_out(self._held, self._ring, [lacking[what] for what in lacking if left[what] <= 0], entropy)
        drafts = drafts or self._courier.pay([debts[what] for what in debts if left[what] <= 0], entropy)
        return drafts, min((wait_ms for wait_ms in left.values() if wait_ms > 0), default=None)

    def status(self) -> dict[str, Value]:
        """The sealed part of a node's status: readable records by type ("types"), and who lacks keys."""
        counts: dict[str, Value] = dict(self._opened.counts()) if self._opened is not None else {}
        return self.answer(None) | {"types": counts, "lacking": self.lacking()} | self.key_facts(self._me)

    def key_facts(self, node: PublicKey) -> dict[str, Value]:
        """For the agency of a node: what only one of its people can open, and which of its changes of lists crossed."""
        holders = self._holders
        agency = holders.held.people.agency(node)
        records = (item for item in self._closed.items() if not self._is_for_hits(item[0][0]))
        closed = (Envelope(known, *key) for key, arrivals in records for known in arrivals)
        return {
            "sole_readers": as_value(sole_readers_view(holders, closed, agency)),
            "crossed_lists": as_value(crossings_view(holders.held, agency)),
        }

    def lacking(self) -> list[Value]:
        """The readers who lack keys, and the nodes that could give them."""
        if self._held is None:
            return []
        authority = self._held.people.authority
        rows = {row["key"]: row for row in lacking_view(self._holders, self._held.people.agency(self._me))}
        for key, helpers in wanting(self._held, self._ring):
            nodes = [author_row(authority, node)["name"] for node in helpers]
            row = rows.setdefault(key.hex(), {**author_row(authority, key), "helpers": []})
            row["helpers"] = nodes
        return [as_value(row) for row in rows.values()]


def _are_same(who: People, before: People) -> bool:
    return _membership(who) == _membership(before)


def _membership(who: People) -> tuple[object, ...]:
    return who.roots, who.readers, who.left, who.stopped, who.last, who.forks


def _rows_at(ledger: Ledger, arrivals: Sequence[int]) -> list[Kept]:
    """The entries about compartments among these arrivals, ascending."""
    return [
        row
        for first, count in stretches(arrivals)
        for row in ledger.kept(first, count)[0]
        if row.kind in SEALING and row.arrival < first + count
    ]


def _entries(ledger: Ledger, arrivals: Sequence[int]) -> Iterator[Arrived]:
    """The full entries with these arrivals, skipping damaged ones, which `status` reports."""
    for first, count in stretches(arrivals):
        with suppress(DamagedError):
            yield from [item for item in ledger.arrived(first, count)[0] if item.arrival < first + count]
