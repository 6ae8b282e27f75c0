"""The entries that one key opens, as a small in-memory ledger with its own search index.

    opened = Opened(InMemory(charter_file, charter, authority))
    opened.decrypt(catalogue, ring, sealed_entries)
    opened.answer({"op": "find", "words": "geroin"})

A node has one for the entries sealed for it. An officer's program has one for those that only the officer's key opens.
`merge.py` merges their answers with the plain ones. Nothing of it reaches a disk.
"""

from collections.abc import Container, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import cast

from keys.signing import PublicKey
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.plain_entries import open_all
from ledger.compartments.ring import Ring
from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Arrived
from ledger.hits.companions import companions
from ledger.records.document import Document
from ledger.records.view import author_view, document_view, entry_view, short_id
from ledger.search.index import HISTORY_MAX, Hit, Index
from ledger.search.marked_records import record_marks
from ledger.search.operations import step_operations
from ledger.search.query import Query
from ledger.search.reviews import Terms
from ledger.search.sqlite.projection import MemoryIndex
from node.api.calls.news import NewsRequest
from node.api.request import as_value
from node.requests.handlers.record import marked_views
from node.requests.handlers.router import Desk
from node.requests.sealed.open_records import OpenRecords
from node.requests.views.alert_chain import followers
from node.requests.views.boards import receipts_due
from node.requests.views.news import News
from node.requests.views.same_event import Events, indexed
from protocol.codec import Value
from protocol.compartment import Space
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX


class _Index(MemoryIndex):
    """Orders hits by their arrival in the ledger, not by when they were opened. plain: the plain records' index."""

    def __init__(self, ledger: InMemory, plain: Index | None) -> None:
        self._memory = ledger
        self._plain = plain
        super().__init__()

    def find(
        self, query: Query, limit: int, *, now_ms: int, authors: frozenset[bytes] | None = None, after: int = -1
    ) -> list[Hit]:
        """See `Index.find`. Entries opened late are out of order, so that many extra hits are fetched."""
        late = self._memory.opened_late if after < 0 else 0
        hits = super().find(query, limit + late, now_ms=now_ms, authors=authors, after=after)
        found = [replace(hit, arrival=self._memory.came[hit.arrival]) for hit in hits]
        return sorted(found, key=lambda hit: -hit.arrival)[:limit] if late else found

    def came(self, after: int, most: int) -> list[tuple[int, EntryId, EntryId]]:
        """As for every index, by the arrivals of the ledger."""
        return self._as_they_came(super().came(self._opened_before(after), SEQ_MAX), after)[:most]

    def came_for(self, after: int, author: bytes, most: int) -> list[tuple[int, EntryId, EntryId]]:
        """As for every index, by the arrivals of the ledger."""
        return self._as_they_came(super().came_for(self._opened_before(after), author, SEQ_MAX), after)[:most]

    def count_came(self, after: int, but: bytes) -> int:
        """As for every index; what was opened late may be counted besides."""
        return super().count_came(self._opened_before(after), but)

    def _opened_before(self, arrival: int) -> int:
        """The place here up to which nothing came into the ledger after that arrival."""
        came = self._memory.came
        return next((place for place, one in enumerate(came) if one > arrival), len(came)) - 1

    def _as_they_came(self, rows: list[tuple[int, EntryId, EntryId]], after: int) -> list[tuple[int, EntryId, EntryId]]:
        came = self._memory.came
        return sorted(((came[at], entry, record) for at, entry, record in rows if came[at] > after), reverse=True)

    def terms(self) -> Terms:
        """The agencies' review terms, which apply to sealed records too."""
        return self._plain.terms() if self._plain is not None else super().terms()

    def changed(self, records: Iterable[bytes]) -> Iterator[tuple[bytes, Document]]:
        """See `Index.changed`. Also covers plain records, which may have sealed steps."""
        records = list(records)
        yield from super().changed(records)
        if self._plain is not None:
            yield from self._plain.changed(records)


class Opened:
    """Answers about opened entries. me: the key whose unit's rows are marked; plain: see `_Index`.

    in_plain: what is known of the same events in plain, where somebody can say it.
    viewers: the keys of those who are answered. A withdrawn record is shown only if all are of its agency.
    """

    def __init__(self, ledger: InMemory, me: PublicKey | None = None, plain: Index | None = None) -> None:
        self.records = OpenRecords()
        self.viewers = frozenset([] if me is None else [me])
        self.hidden = frozenset[EntryId]()
        self.in_plain: Events | None = indexed(plain) if plain is not None else None
        self._me = me
        self._plain = plain
        self.records.add(ledger.found())
        self._begin(ledger)

    def _begin(self, ledger: InMemory) -> None:
        self.ledger = ledger
        self._index = _Index(ledger, self._plain)
        self.desk = Desk(ledger, self._index, self._me)
        self.desk.searched.elsewhere = self._counted_in_plain
        self._receipted = -1  # up to where records were looked at that may need a receipt

    def decrypt(
        self, catalogue: Catalogue, ring: Ring, sealed: Iterable[Arrived], hidden_spaces: Container[Space] = ()
    ) -> None:
        """Decrypt and index those of the sealed entries that are not indexed yet and that the ring can decrypt.

        The keys of the compartments in `hidden_spaces` are not used. Cost: 25 us for each new entry, plus indexing.
        """
        new_entries = (arrived for arrived in sealed if self.ledger.opened(arrived.entry.id) is None)
        self.take(open_all(catalogue, ring, new_entries, hidden_spaces))

    def take(self, found: Iterable[Arrived]) -> None:
        """Take in opened entries, and make them searchable. Cost: as much as in the index of a node."""
        items, before = list(found), self.ledger
        self.records.add(items)
        hidden = self.records.hidden_from(before.authority, self.viewers)
        if any(map(before.opened, hidden ^ self.hidden)):  # no word of a withdrawn text may stay in the index
            self._begin(InMemory(before.charter_file, before.charter, before.authority, beside=before.beside))
            items = list(self.records.items.values())
        self.hidden = hidden
        self.ledger.add(self.records.shown(items, hidden))
        while self._index.catch_up(self.ledger):
            continue

    def mark(self, record: EntryId) -> str:
        """What an open record's handling names now."""
        return record_marks(self.ledger, self._index, [record])[record]

    def files(self) -> set[bytes]:
        """The lists of all files that opened steps attach."""
        return {known for known, _size in self._index.attached(self.ledger, -1)}

    def counts(self) -> dict[str, int]:
        """How many opened records there are of each type."""
        return {name: count for name, count in self._index.counts().items() if name}

    def _counted_in_plain(self, marked: bool) -> frozenset[bytes]:  # noqa: FBT001  # as `Searched` asks
        """The sealed reports of events that also have a plain report. Every node counts that one (SPEC.md 10.2).

        marked: whether marked ones are looked at.
        """
        if self.in_plain is None:
            return frozenset()
        links = self._index.said_same()
        plain = self.in_plain({record for pair in links for record in pair}, marked)
        for pair, agencies in plain.said.items():
            links.setdefault(pair, set()).update(agencies)
        mine, others = self._index.seizures({one for pair in links for one in pair}, marked=marked), plain.seizures
        found = {
            here
            for pair, agencies in links.items()
            for here, there in (pair, pair[::-1])
            if here in mine and there in others and {mine[here], others[there]} <= agencies
        }
        groups, _ = self._index.same_events(marked=marked)
        return frozenset(found.union(*(group for group in groups if not found.isdisjoint(group))))

    def receipts_due(self) -> list[EntryId]:
        """See `node.requests.views.boards.receipts_due`: for the entries opened since the last call."""
        if self._me is None:
            return []
        due, self._receipted = receipts_due(self.ledger, self._index, self._me, self._receipted)
        return due

    def answer(self, question: Mapping[str, Value]) -> Value:
        """The answer to a request, or to one of three questions more.

        "entries": the opened ones of `ids`, by their ids. "about": what is sealed on the plain record `record`.
        "steps": which entries are steps on `record`, and of which agencies.
        With `alerts` (id -> agency) of another answer, "followers" has the opened alerts that cancel or replace those.
        """
        answer, alerts = self._answer(question), question.get("alerts")
        if isinstance(answer, dict) and isinstance(alerts, dict):
            answer["followers"] = {
                alert: cast("Value", followers(self.ledger, self._index, bytes.fromhex(alert), str(agency)))
                for alert, agency in alerts.items()
            }
        return answer

    def _answer(self, question: Mapping[str, Value]) -> Value:
        match question:
            case {"op": "news", "after": int() as start}:
                news = News(self.ledger, self._index, self._me)
                return as_value(news.after(start, NewsRequest.parse(question), self.desk.clock()))
            case {"op": "entries", "ids": list() as ids}:
                entries = [self.ledger.opened(bytes.fromhex(str(known))) for known in ids]
                views = marked_views(self.desk, (entry for entry in entries if entry is not None))
                return {view["id"]: as_value(view) for view in views}
            case {"op": "steps", "record": str() as record}:
                return self._steps(EntryId(bytes.fromhex(record)))
            case {"op": "about", "record": str() as record}:
                return self._about(EntryId(bytes.fromhex(record)))
            case {"op": "show" | "history", "prefix": str() as known} if not self.ledger.opened(bytes.fromhex(known)):
                return None
            case {"op": "show", "prefix": str() as known} if self._is_withdrawn(EntryId(bytes.fromhex(known))):
                return cast("dict[str, Value]", self.desk.look_up(question)) | {
                    "withdrawn": True,
                    "note": "",
                    "told": None,
                }
            case _:
                return self.desk.look_up(question)

    def _steps(self, record: EntryId) -> Value:
        """What is erased with a record: its steps, and its targets with their questions. With a target, these."""
        found = filter(None, map(self.ledger.opened, self._index.steps_of(record, HISTORY_MAX)))
        hit = companions(self.ledger.authority, self.records.items.values(), record)
        return [
            {"id": known.hex(), "agency": author_view(self.ledger.authority, key)["agency"]}
            | ({"hit": True} if known in hit else {})
            for known, key in ({entry.id: entry.key for entry in found} | hit).items()
        ]

    def _is_withdrawn(self, record: EntryId) -> bool:
        return self.records.is_withdrawn(self.ledger.authority, record)

    def _about(self, record: EntryId) -> Value:
        """Steps, and the tags, links and files that they leave standing; and sealed records that link to it."""
        ids = self._index.steps_of(record, HISTORY_MAX)
        steps: list[Value] = [
            entry_view(self.ledger, entry) for entry in map(self.ledger.opened, ids) if entry is not None
        ]
        blank = Document(record, "", b"", 0)
        for step in step_operations(self.ledger, ids):
            blank.apply(step)
        links = self._index.links_to(record)
        marks = record_marks(self.ledger, self._index, [source for source, _ in links])
        back: list[Value] = [
            {"relation": relation, "from": one.hex(), "short": short_id(self.ledger, one), "marked": marks[one]}
            for one, relation in links
        ]
        view = document_view(self.ledger, blank)
        return {"steps": steps, "linked_from": back} | {name: view[name] for name in ("tags", "links", "files")}
