"""The desk: everything that can be asked of a ledger, as plain values. The daemon answers its socket with it, and
the command line uses it directly when no daemon runs.
"""

import re
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Final, Protocol, cast

from keys.errors import (
    AdmissionError,
    BusyError,
    DamagedError,
    FormatError,
    IndexBehindError,
    LocalError,
    UsageError,
)  # fmt: skip
from keys.signing import PublicKey, Signature
from keys.translatable import either, told
from ledger.authority import Authority, Standing
from ledger.entries.causal_past import acts_to_name, read
from ledger.entries.clock_check import doubt
from ledger.entries.ledger import Ledger
from ledger.entries.versions import cannot_read, lacking, versions
from ledger.entries.what_if import not_for_all
from ledger.records.document import FIELD, Document
from ledger.records.handling import document_mark, handling_level
from ledger.records.view import (
    author_view,
    document_view,
    entry_view,
    history_view,
    short_id,
    standing_view,
    summary,
)  # fmt: skip
from ledger.search import HISTORY_MAX, Hit, Imported, Index, operation, step_operations, wanted_authors
from ledger.search.marked_records import late_marks, record_marks
from ledger.search.moments import span
from ledger.search.query import Query, parse_query
from node.clock import wall_ms
from node.i18n import noted
from node.requests.checkpoints import CheckpointRequests, Held
from node.requests.erasures import check_there, erasure_view, gone, gone_view, void_view
from node.requests.marked_search import Searched
from node.requests.masking import content_rows, drop_links, hide, record_id_of
from node.requests.named_keys import one_standing, standings_named
from node.requests.news import News
from node.requests.one_event import same_view
from node.requests.reading_journal import SEARCH, Noted
from node.requests.reviews import Reviews, ended
from node.requests.sealed_rows import acts_page, sealed_page
from node.requests.signed_reading import check_purpose
from node.requests.table import REQUESTS, UNKNOWN
from node.requests.teams import teams_view, units_view
from node.requests.workflows import Boards
from protocol.acts import Certify
from protocol.body import (
    Consultation,
    encode_consultation,
    encode_search,
    parse_consultation,
    parse_record,
    parse_search,
)
from protocol.charter import CONTROL
from protocol.codec import Value
from protocol.entry import Entry, EntryId, entry_id
from protocol.kinds import KINDS
from protocol.limits import SEQ_MAX
from protocol.reading_signature import is_signed, parse_reading

LIMIT_MAX: Final = 1000
_AWAITED: Final = noted(
    "this node lost its store and gets it back from the others: write again when hamkor status says that it is well"
)
_DIGITS_MIN: Final = 4  # of an id, where a name might be meant
_RECORD_ID: Final = re.compile("[0-9a-f]{64}")
_ONE_READING_MS: Final = 60_000
_UNSIGNED_MAX: Final = 16  # answers that wait for a signature: whoever asked for older ones has gone

Absent = Callable[[], list[Value]]


class Readings(Protocol):
    """Where it is noted who is shown marked records; see `node.consulted.Journal`."""

    def add(self, notes: Sequence[Noted]) -> None:
        """Durable when this returns."""

    def to_sign(self, notes: Sequence[Noted], officer: PublicKey) -> dict[str, Value]:
        """What an officer signs for this reading, and "time_ms"; {}: nobody can sign here. See `signed_reading.py`."""

    def signed(self, time_ms: int, signature: Signature) -> Value:
        """Note it with that signature; durable when this returns. Returns what was read, as it was signed."""

    def parts(self, records: Collection[EntryId]) -> Sequence[tuple[EntryId, ...]]:
        """The same records as they are written down: those of each part in one consultation."""

    def pending(self) -> Sequence[Noted]:
        """What is no entry yet."""

    def marks(self, records: Collection[EntryId]) -> Mapping[EntryId, str]:
        """Marks that these records have by now, where this is a moment of the past."""


class Desk:
    """Answers requests {"op": name, ...}; `me` is the node's own key, if it has one.

    absent: the nodes that are not heard from now, and since when. whole: whether all that another node holds is here.
    journal: without one no content of marked records is given out. clock: what time it is for queries, ms.
    held: see `Attested`.

    Whoever asks for content says in the request "why", and may say "officer" (a key) and "command"; "user" is the
    account that asks. Without "why" the content of marked records is left out, and no answer depends on it. past:
    whether the ledger is as it was once, and records may be marked by now that were not then.
    """

    def __init__(
        self, ledger: Ledger, projection: Index, me: PublicKey | None = None, absent: Absent = list,
        whole: Callable[[], bool] = lambda: False, journal: Readings | None = None,
        clock: Callable[[], int] = wall_ms, held: Held = lambda _: None, *,
        past: bool = False,
    ) -> None:  # fmt: skip
        self._ledger = ledger
        self._projection = projection
        self._me = me
        self._absent = absent
        self._whole = whole
        self._journal = journal
        self._clock = clock
        self.searched = Searched(ledger, projection, clock, journal.marks if past and journal is not None else None)
        self._shown: set[EntryId] = set()  # in an exercise, what was read here since the start
        self._counted: tuple[object, ...] = ()  # the last marked records that were counted: when, by whom, what for
        self._unsigned: dict[int, tuple[Value, tuple[object, ...]]] = {}  # answers, and what was counted in them
        boards, news = Boards(ledger, projection, me, absent), News(ledger, projection, me)
        self._reviews = Reviews(ledger, projection, me, clock)
        self._attested = CheckpointRequests(ledger, projection, me, held)
        self._ops: Mapping[str, Callable[[Mapping[str, Value]], Value]] = {
            "show": self.show,
            "find": self.find,
            "record": self.record,
            "history": self.history,
            "conflicts": self.conflicts,
            "stats": self.stats,
            "imported": self.imported,
            "log": self.log,
            "who": self.who,
            "forks": self.forks,
            "prepare": self.prepare,
            "status": lambda _: self.ledger_status(),
            "consult": self.consult,
            "signed": self.signed,
            "marks": self.marks,
            "consultations": self.consultations,
            "requests": boards.requests,
            "alerts": boards.alerts,
            "procedures": boards.procedures,
            "custody": boards.custody,
            "moves": boards.moves,
            "operations": boards.operations,
            "records": boards.records,
            "news": lambda request: news.news(request, self._clock()),
            "checkpoints": self._attested.checkpoints,
            "checkpoint": self._attested.checkpoint,
            "receipts": self._attested.receipts,
            "cannot": self.cannot,
            "acts": lambda request: acts_page(self._ledger, request),
            "erasure": self.erasure,
            "void": lambda request: void_view(self._ledger, _text(request, "name"), request.get("key")),
            "gone": lambda request: gone(self._ledger, request.get("ids")),
            "review": self._reviews.review,
            "sealed": lambda request: sealed_page(self._ledger, self._projection, request),
            "teams": lambda _: teams_view(self._ledger),
            "same": lambda request: same_view(self._ledger, projection, request),
            "units": lambda _: units_view(self._ledger),
        }

    def answer(self, request: Mapping[str, Value]) -> Value:
        """The answer to a request. Raises UsageError on an unknown one, and what the operation raises."""
        return self.disclose(request, self.look_up(request))

    def look_up(self, request: Mapping[str, Value]) -> Value:
        """The answer with the content of marked records, for `disclose` only. `find` and `stats` may be in a thread."""
        operation = self._ops.get(str(request.get("op")))
        if operation is None:
            raise UsageError(
                "unknown request {request}; command line and node differ in version",
                request=repr(str(request.get("op"))[:24]),
            )
        return operation(request)

    def disclose(self, request: Mapping[str, Value], answer: Value, *, follows: bool = False) -> Value:
        """The answer as it may be told: who reads marked records is written down first, or they are hidden.

        Where that is to be signed, what is to be signed: the answer waits for it. follows: this is one of many answers
        to one question, which is not written down where nothing is found.
        """
        rows = content_rows(str(request.get("op")), answer)
        if self._journal is not None and rows:
            now = self._journal.marks({record_id_of(row) for row in rows if not row["marked"]})
            for row in rows:
                row["marked"] = row["marked"] or now.get(record_id_of(row), "")
        late = late_marks(self._ledger, self._projection, {record_id_of(row) for row in rows if not row["marked"]})
        for row in rows:
            row["marked"] = row["marked"] or late.get(record_id_of(row), "")
        if self._ledger.charter.exercise:
            self._note_plain(request, {record_id_of(row) for row in rows if not row["marked"]})
        rows = [row for row in rows if row["marked"]]
        counted, plain, sealed = _looked_into(request, answer)
        if not request.get("why"):
            for row in rows:
                hide(row)
            drop_links(answer)
            return answer
        read = {record_id_of(row) for row in rows} | counted
        if not read and (follows or not plain + sealed):
            return answer
        by = [request.get(name) for name in ("officer", "user", "command", "why")]
        figures = (*by, frozenset(read)) if counted else ()
        if figures and self._was_just_told(figures):
            return answer
        return self._tell(request, answer, self._notes(request, read, own=not plain), figures)

    def _note_plain(self, request: Mapping[str, Value], records: set[EntryId]) -> None:
        """In an exercise write down, once for each, that these were shown: afterwards it is told who knew what when.

        Not of those who lead it: they look at everything, all the time.
        """
        me = self._ledger.authority.of(self._me) if self._me is not None else None
        fresh = records - self._shown if REQUESTS.get(str(request.get("op")), UNKNOWN).answers else set()
        if fresh and self._journal is not None and me is not None and me.unit != CONTROL:
            who = {name: request[name] for name in ("op", "command", "user") if name in request}
            self._journal.add(self._notes({**who, "why": "exercise"}, fresh))
            self._shown |= fresh

    def _was_just_told(self, figures: tuple[object, ...]) -> bool:
        """Whether the same was counted for the same purpose right before: one command may ask for several tables."""
        return self._counted[1:] == figures and 0 <= wall_ms() - cast("int", self._counted[0]) < _ONE_READING_MS

    # -- who read what ----------------------------------------------------------------------------

    def consult(self, request: Mapping[str, Value]) -> Value:
        """Write down that those of `records` that are here are read now, for a command that reads the store itself.

        searched: it is written down also where there are none.
        """
        given = request.get("records")
        ids = [known for known in (given if isinstance(given, list) else []) if isinstance(known, bytes)]
        here = {entry.id for known in ids if (entry := self._ledger.entry(known)) is not None}
        if not here and request.get("searched") is not True:
            return 0
        return self._tell(request, len(here), self._notes(request, here))

    def signed(self, request: Mapping[str, Value]) -> Value:
        """The answer that waited for the `signature` asked for at `time_ms`; and what was read, as it was signed.

        Raises UsageError where none waits, or the signature is not for it.
        """
        time_ms, signature = request.get("time_ms"), request.get("signature")
        answer, figures = self._unsigned.pop(time_ms, (None, ())) if isinstance(time_ms, int) else (None, ())
        if self._journal is None or not isinstance(time_ms, int) or not isinstance(signature, bytes):
            raise FormatError("a signed reading has the time at which it was asked for, and a signature")
        read = self._journal.signed(time_ms, Signature(signature))
        self._counted = (wall_ms(), *figures) if figures else self._counted
        return {"answer": answer, "read": read}

    def _tell(
        self, request: Mapping[str, Value], answer: Value, notes: Sequence[Noted], figures: tuple[object, ...] = ()
    ) -> Value:  # fmt: skip
        """Write readings down, and give the answer; or have them signed first, where whoever asks can do that."""
        if self._journal is None:
            raise LocalError("there is no place here to write down who reads marked records, so they are not shown")
        officer = request.get("officer")
        if request.get("sign") is True and isinstance(officer, bytes):
            given = self._journal.to_sign(notes, PublicKey(officer))
            if given:
                self._unsigned[cast("int", given["time_ms"])] = answer, figures
                if len(self._unsigned) > _UNSIGNED_MAX:
                    del self._unsigned[next(iter(self._unsigned))]
                cursor = {"cursor": answer["cursor"]} if isinstance(answer, dict) and "cursor" in answer else {}
                return {"to_sign": given, **cursor}
        self._journal.add(notes)
        self._counted = (wall_ms(), *figures) if figures else self._counted
        return answer

    def _notes(self, request: Mapping[str, Value], records: Collection[EntryId], *, own: bool = False) -> list[Noted]:
        """What is written down of a reading: nobody is named who has not signed it. None found: that it was searched.

        own: that is for the node's own people alone. Raises UsageError where the words are not such as may be written.
        """
        why = str(request.get("why") or "").strip()
        check_purpose(why)
        command, user = (str(request.get(name) or request.get("op")) for name in ("command", "user"))
        parts = self._journal.parts(records) if self._journal is not None else ()
        reads = [Consultation(part, command, None, user, why) for part in parts or [()]]
        try:
            for read in reads:
                (encode_consultation if read.records else encode_search)(read)
        except FormatError as error:
            raise UsageError("the purpose cannot be written down: {error}", error=error) from None
        now_ms = wall_ms()
        return [Noted(now_ms, read, own=own and not records) for read in reads]

    def marks(self, request: Mapping[str, Value]) -> Value:
        """The marks of `records`, in their order; empty where there is none."""
        given = request.get("records")
        ids = [known for known in (given if isinstance(given, list) else []) if isinstance(known, bytes)]
        marks = record_marks(self._ledger, self._projection, ids)
        return [marks[known] for known in ids]

    def consultations(self, request: Mapping[str, Value]) -> Value:
        """Who read marked records, newest first, and what waits in this home's journal to become an entry.

        about: the first digits of a record's id, or an officer (as `who`), or an account; nothing: all.
        since, until: as in a query.
        """
        about = str(request.get("about") or "").strip()
        now_ms = self._clock()
        since = span("since", str(request["since"]), now_ms)[0] if request.get("since") else 0
        until = span("until", str(request["until"]), now_ms)[1] if request.get("until") else SEQ_MAX
        record = self._record_named(about)
        officers = frozenset(one.key for one in standings_named(self._ledger.authority, about)) if about else None
        if record is not None:
            officers = None
        ids = self._projection.consultations(record, officers, about, since, until, _limit(request, 100))
        rows: list[Value] = []
        for entry in map(self._ledger.entry, ids):
            standing = self._ledger.authority.of(entry.key) if entry is not None else None
            read = read_of(entry) if entry is not None else None
            if (
                entry is not None
                and read is not None
                and (standing is None or standing.rank == "node" or read.officer == entry.key)
            ):  # by others it says nothing
                view = self._reading(read, entry.time_ms, signed=self._is_signed(entry, read))
                view |= {"id": entry.id.hex(), "short": short_id(self._ledger, entry.id)}
                view |= {"node": author_view(self._ledger.authority, entry.key), "status": self._ledger.status(entry)}
                rows.append(view)
        waiting: list[Value] = [
            self._reading(note.read, note.time_ms, signed=note.read.signed is not None)
            for note in (self._journal.pending() if self._journal is not None else ())
            if since <= note.time_ms < until and (
                not about or record in note.read.records
                or (record is None and (note.read.user == about or note.read.officer in (officers or ())))
            )
        ]  # fmt: skip
        return {"rows": rows, "pending": waiting}

    def _record_named(self, about: str) -> EntryId | None:
        """The record that digits are the beginning of the id of, or of a step on it."""
        digits = about.lower()
        if len(digits) < _DIGITS_MIN or not set(digits) <= set("0123456789abcdef"):
            return None
        entry = self._entry(digits)
        if entry is None or entry.kind not in ("record", "step"):
            return None
        return record_id_of(entry_view(self._ledger, entry))

    def _is_signed(self, entry: Entry, read: Consultation) -> bool:
        """Whether the officer whom a consultation names has signed it: itself, or in the entry before it."""
        if read.officer in (None, entry.key):
            return read.officer is not None
        before = self._ledger.log_entries(entry.key, entry.seq - 1, 1) if entry.seq and read.signed is None else ()
        for item in before:
            if item.entry.kind == "reading" and item.entry.space is None:
                with suppress(FormatError):
                    read = replace(read, signed=parse_reading(item.entry.body or b""))
        return is_signed(read, self._ledger.network_id, entry.key)

    def _reading(self, read: Consultation, time_ms: int, *, signed: bool) -> dict[str, Value]:
        officer = author_view(self._ledger.authority, read.officer) if read.officer is not None else None
        records: list[Value] = [{"id": one.hex(), "short": short_id(self._ledger, one)} for one in read.records]
        return {
            "time_ms": time_ms, "officer": officer, "user": read.user, "why": read.why, "command": read.command,
            "records": records, "signed": signed,
        }  # fmt: skip

    def marked_views(self, entries: Iterable[Entry]) -> list[dict[str, Value]]:
        """`entry_view` of each, with the mark that its record has now."""
        views = [entry_view(self._ledger, entry) for entry in entries]
        told = [view for view in views if view["kind"] in ("record", "step")]
        first = {bytes(record_id_of(view)): _said(view) for view in told if view["kind"] == "record"}
        marks = record_marks(self._ledger, self._projection, [bytes(record_id_of(view)) for view in told], first)
        for view in told:
            view["marked"] = marks[bytes(record_id_of(view))]
        return views

    # -- one record -------------------------------------------------------------------------------

    def _entry(self, prefix: str) -> Entry | None:
        """The entry whose id begins so. Raises UsageError where several do."""
        found = self._ledger.ids_with(prefix)
        if len(found) > 1:
            candidates = ", ".join(known.hex()[: len(prefix) + 6] for known in found)
            raise UsageError(
                "{prefix} is the beginning of several ids: {candidates}; give more digits",
                prefix=prefix,
                candidates=candidates,
            )
        return self._ledger.entry(found[0]) if found else None

    def erasure(self, request: Mapping[str, Value]) -> Value:
        """What stands around the text of the entry whose id begins with `prefix`; None: there is none."""
        entry = self._entry(str(request.get("prefix") or ""))
        return (
            None if entry is None else erasure_view(self._ledger, self._projection, entry, self._me, request.get("key"))
        )

    def show(self, request: Mapping[str, Value]) -> Value:
        """The entry whose id begins with `prefix`: a record as it stands now, with its steps; None: there is none."""
        entry = self._entry(_text(request, "prefix"))
        if entry is None:
            return None
        found = self._projection.document(self._ledger, entry.id) if entry.kind == "record" else None
        if found is not None:
            view = entry_view(self._ledger, entry) | self._document_view(found[1])
            view |= self._reviews.of(str(view["type"]), found[1])
        else:
            view = self.marked_views([entry])[0]
        steps: list[Value] = []
        for step_id in self._projection.all_steps_of(entry.id):
            step = self._ledger.entry(step_id)
            if step is not None:
                steps.append(entry_view(self._ledger, step))
        record = view.get("record")
        if isinstance(record, str) and self._ledger.entry(bytes.fromhex(record)) is None:
            view["waits_for"] = record
        went = gone_view(self._ledger, entry)
        return view | {"steps": steps} | ({} if went is None else {"gone": went})

    def _document_view(self, document: Document) -> dict[str, Value]:
        view = document_view(self._ledger, document)
        back: list[Value] = []
        links = self._projection.links_to(document.record)
        marks = record_marks(self._ledger, self._projection, [source for source, _ in links])
        for source, relation in links:
            back.append({"relation": relation, "from": source.hex(), "short": short_id(self._ledger, source),
                         "marked": marks[source]})  # fmt: skip
        return view | {"linked_from": back}

    def record(self, request: Mapping[str, Value]) -> Value:
        """What a step needs to know of the record it is on: the one at `prefix`, or the one that step is on.

        "live" gives, for each slot, the operations whose values stand there. None: nothing begins so.
        """
        entry = self._entry(_text(request, "prefix"))
        if entry is None:
            return None
        check_there(self._ledger, entry)
        if entry.kind == "sealed":
            return {"sealed": entry.id.hex()}  # whoever asks may be able to open it
        if entry.kind not in ("record", "step"):
            raise UsageError(
                "{request} is of kind {kind}; steps are added to records", request=request["prefix"], kind=entry.kind
            )
        record = bytes.fromhex(str(entry_view(self._ledger, entry).get("record") or entry.id.hex()))
        found = self._projection.document(self._ledger, record)
        if found is None and self._projection.cursor() < self._ledger.arrival():
            raise IndexBehindError(
                "the record {record} is not in the search index yet (hamkor status)", record=record.hex()[:12]
            )
        if found is None:
            raise UsageError("the record {record} is not here, disputed, or cannot be read", record=record.hex()[:12])
        creation, document = found
        live: dict[str, Value] = {
            slot: [op.hex() for op in document.live([slot])] for slot in document.slots if document.live([slot])
        }
        return {
            "record": record, "type": parse_record(creation.body or b"").type, "agency": document.agency,
            "marked": document_mark(document),
            "named": entry.id.hex(), "live": live, "values": document.fields(),
            "conflicting": {
                name or "retracted": [[said.op.hex(), said.value] for said in values]
                for name, values in document.conflicts().items()
            },
            "proposals": {
                op.hex(): {"set": {
                    str(said.value[0])[len(FIELD):]: said.value[1] for said in changes
                    if isinstance(said.value, list) and str(said.value[0]).startswith(FIELD)
                }, "agency": changes[0].agency}
                for op, changes in document.proposals.items()
            },
        }  # fmt: skip

    def history(self, request: Mapping[str, Value]) -> Value:
        """Everything that happened to the record at `prefix`: who set what when, and what that replaced."""
        entry = self._entry(_text(request, "prefix"))
        if entry is None:
            return None
        check_there(self._ledger, entry)
        if entry.kind == "sealed":
            return {"sealed": entry.id.hex()}
        if entry.kind != "record":
            raise UsageError(
                "{request} is of kind {kind}; only records have a history", request=request["prefix"], kind=entry.kind
            )
        ids = self._projection.all_steps_of(entry.id, HISTORY_MAX)
        steps = step_operations(self._ledger, ids)
        rows = history_view(self._ledger, operation(self._ledger, entry), steps)
        state = self._ledger.status(entry)
        if state != "ok" and isinstance(rows[0], dict):
            rows[0]["state"] = state
        counted = {step.id for step in steps}
        rows += [
            view | {"step": view["type"], "changes": [], "state": view["status"]}
            for step_id in ids
            if step_id not in counted and (left_out := self._ledger.entry(step_id)) is not None
            and (view := entry_view(self._ledger, left_out))
        ]  # fmt: skip
        return {
            "record": entry.id.hex(), "short": short_id(self._ledger, entry.id), "history": rows,
            "marked": self.marked_views([entry])[0]["marked"],
        }  # fmt: skip

    def conflicts(self, _: Mapping[str, Value]) -> Value:
        """Every record with fields that have several values, or with proposals that nobody has answered."""
        rows: list[Value] = []
        for listed in self._projection.listed(unsettled=True, limit=LIMIT_MAX):
            found = self._projection.document(self._ledger, listed.record)
            if found is not None:
                view = document_view(self._ledger, found[1])
                rows.append({
                    "id": listed.record.hex(), "short": short_id(self._ledger, listed.record), "type": listed.type,
                    "agency": found[1].agency, "summary": view["summary"], "conflicts": view["conflicts"],
                    "proposals": view["proposals"], "marked": view["marked"],
                })  # fmt: skip
        return rows

    # -- many records -----------------------------------------------------------------------------

    def find(self, request: Mapping[str, Value]) -> Value:
        """Records that fit the query `words`, newest first, at most `limit`; with `after`, only what came later."""
        _text(request, "words")
        query, authors = self._query(request)
        after = request.get("after")
        cursor = self._projection.cursor()  # before asking: what comes meanwhile is found again, not missed
        since = after if type(after) is int and -1 <= after <= SEQ_MAX else -1
        hits = self.searched.find(query, _limit(request, 50), authors, since)
        rows: list[Value] = []
        unreadable = 0
        for hit in hits:
            try:
                view = self._hit_view(hit)
            except DamagedError:
                unreadable += 1
            else:
                rows += [] if view is None else [view]
        return {
            "format": 1, "hits": rows, "not_heard": self._absent(), "cursor": cursor, "unreadable": unreadable,
            "sealed": cursor < self._ledger.arrival() or bool(self._projection.sealed(0, 1)),  # there may be some
            "marked_left_out": self.searched.left_out(query), "searched": self.searched.looked_into(query),
            "closed": self._reviews.closed(),
        }  # fmt: skip

    def _query(self, request: Mapping[str, Value]) -> tuple[Query, frozenset[bytes] | None]:
        words = request.get("words")
        query = parse_query(words if isinstance(words, str) else "", self._clock())
        query = query if request.get("why") else replace(query, marked=False)
        return query, wanted_authors(query, self._ledger.authority)

    def _hit_view(self, hit: Hit) -> dict[str, Value] | None:
        found = self._projection.document(self._ledger, hit.id)
        entry = self._ledger.entry(hit.id) if found is None else found[0]
        if entry is None:
            return None
        matched: list[Value] = [step.hex() for step in hit.matched]
        view = entry_view(self._ledger, entry) if found is not None else self.marked_views([entry])[0]
        view |= {"arrival": hit.arrival, "matched": matched}
        if hit.alike:
            view["alike"] = True
        if found is not None:
            document = document_view(self._ledger, found[1])
            kept = ("fields", "conflicts", "tags", "retracted", "summary", "marked")
            view |= {name: document[name] for name in kept} | {"proposals": len(found[1].proposals)}
            view |= ended(str(view["type"]), found[1].fields(), self._clock())
        else:
            fields = view["fields"]
            view["summary"] = summary(fields) if isinstance(fields, dict) else ""
        return view

    def stats(self, request: Mapping[str, Value]) -> Value:
        """Seizures that fit `words`, counted `by` substance, region, month or agency; joint ones once."""
        by = str(request.get("by"))
        if by not in ("substance", "region", "month", "agency"):
            raise UsageError("statistics are by substance, region, month or agency")
        query, authors = self._query(request)
        return {**self.searched.stats(query, by, authors), "not_heard": self._absent()}

    def imported(self, request: Mapping[str, Value]) -> Value:
        """Which of these import `ids` records here have already; with `file`, the records that came from that file.

        `agency`: only its own records. Of marked ones only for a purpose. An id of 64 digits is a record's own.
        """
        agency, file = request.get("agency"), request.get("file")
        ids = request.get("ids")
        known = [item for item in ids if isinstance(item, str)] if isinstance(ids, list) else []
        whole = [item for item in known if _RECORD_ID.fullmatch(item)]
        found: dict[str, list[Imported]] = self._projection.imported_as(set(known) - set(whole))
        if isinstance(file, str):
            found = {
                one.record.hex(): [one] for one in self._projection.naming(file) if self._is_from(one.record, file)
            }
        if agency:
            found = {
                item: [one for one in rows if self._agency_of(one.record) == agency] for item, rows in found.items()
            }
        marked = [one.record for rows in found.values() for one in rows if one.marked]
        if marked and request.get("why"):
            self._tell({**request, "sign": False}, None, self._notes(request, marked))
            marked = []
        here = [item for item, rows in found.items() if any(one.record not in marked for one in rows)]
        return [*here, *(item for item in whole if self._ledger.entry(EntryId(bytes.fromhex(item))) is not None)]

    def _agency_of(self, record: EntryId) -> str:
        entry = self._ledger.entry(record)
        standing = self._ledger.authority.of(entry.key) if entry is not None else None
        return standing.agency if standing is not None else ""

    def _is_from(self, record: EntryId, file: str) -> bool:
        found = self._projection.document(self._ledger, record)
        return found is not None and found[1].fields().get("import_file") == file

    def log(self, request: Mapping[str, Value]) -> Value:
        """Entries as they came here, from `cursor` on; with `key`, one log's in its order, from seq `cursor` on."""
        cursor, limit = _number(request, "cursor"), _limit(request, 100)
        if request.get("key"):
            standing = self._one(_text(request, "key"))
            arrived = self._ledger.log_entries(standing.key, cursor, limit)
            after = cursor + len(arrived)
        elif request.get("newest") is True:
            arrived, after = self._ledger.arrived(max(0, self._ledger.arrival() - limit), limit)
        else:
            arrived, after = self._ledger.arrived(cursor, limit)
        views = self.marked_views(item.entry for item in arrived)
        entries: list[Value] = []
        entries += [view | {"arrival": item.arrival} for view, item in zip(views, arrived, strict=True)]
        return {"entries": entries, "cursor": after}

    def who(self, request: Mapping[str, Value]) -> Value:
        """The certificate chain of a key or name, from it up to the charter, and what became of each key.

        A key whose chain does not hold any longer is "uncertified"; its chain is that key alone.
        """
        name = _text(request, "name")
        authority = self._ledger.authority
        chains: list[Value] = []
        for standing in self._matching(name)[:LIMIT_MAX]:
            chain: list[Value] = []
            chain += [standing_view(self._ledger, step) for step in authority.chain(standing.key)]
            chains.append(chain)
        fallen = {act.subject: act for entry in self._ledger.acts if isinstance(act := read(entry), Certify)}
        for key, act in sorted(fallen.items()):
            named = key.hex().startswith(name.casefold()) or name.casefold() in act.name.casefold()
            if named and authority.of(key) is None and len(chains) < LIMIT_MAX:
                gone = Standing(key, "uncertified", act.name, act.agency, act.unit, act.roles)
                known = ("name", "agency", "unit")
                chains.append([standing_view(self._ledger, gone) | {word: getattr(act, word) for word in known}])
        return chains

    def cannot(self, request: Mapping[str, Value]) -> Value:
        """The nodes whose program lacks the word "can" (SPEC.md 4.13), of those at which these "keys" read."""
        given = request.get("keys")
        keys = {PublicKey(key) for key in given if isinstance(key, bytes)} if isinstance(given, list) else set()
        found = lacking(self._ledger, _text(request, "can"), keys)
        return [  # this node runs this program, whether it has said so yet or not
            author_view(self._ledger.authority, key) | {"program": one.program}
            for key, one in found.items() if key != self._me
        ]  # fmt: skip

    def forks(self, _: Mapping[str, Value]) -> Value:
        """Every log whose key is proved to have signed two entries at one place."""
        rows: list[Value] = []
        for key, seq, proof in self._ledger.forks():
            ids: list[Value] = [entry_id(*side).hex() for side in (proof.first, proof.second)]
            rows.append({"author": author_view(self._ledger.authority, key), "seq": seq, "ids": ids})
        return rows

    def ledger_status(self, counts: dict[str, int] | None = None, *, indexed: bool = True) -> dict[str, Value]:
        """What the ledger holds. counts: as `Index.counts`, where that was asked before: it reads an index.

        indexed: whether the index can be read; without it nothing is told that only the index knows.
        """
        ledger = self._ledger
        counts = (self._projection.counts() if indexed else {"": 0}) if counts is None else counts
        malformed = counts.pop("")
        types: dict[str, Value] = dict(counts)
        me = ledger.authority.of(self._me) if self._me is not None else None
        return {
            "network": ledger.charter.network,
            "network_id": ledger.network_id.hex(),
            "node": author_view(ledger.authority, self._me) if self._me is not None else None,
            "certified": me is not None,
            "entries": ledger.entries,
            "arrived": ledger.arrival(),
            "logs": len(ledger.heads),
            "records": sum(counts.values()),
            "types": types,
            "malformed": malformed,
            "conflicts": len(self._projection.listed(unsettled=True)) if indexed else 0,
            "review_due": self._reviews.count() if indexed else 0,
            "forks": len(ledger.forks()),
            "acts_not_for_all": [act.id.hex() for act in not_for_all(ledger)],
            "acts_unknown": [known.hex() for known in ledger.authority.unknown],
            "programs": dict(sorted(Counter(version.program for version in versions(ledger).values()).items())),
            "root": ledger.root().hex(),
            "store_bytes": ledger.storage.size_bytes(),
            "checkpoints": self._attested.status() if indexed else None,
            "teams": teams_view(ledger)["teams"],
        }

    # -- writing ----------------------------------------------------------------------------------

    def prepare(self, request: Mapping[str, Value]) -> Value:
        """Where the next entry of `key`'s log goes, if the key may write entries of `kind`.

        can: the words that every node's program must have, or it would go by other acts than the rest.
        """
        key = request.get("key")
        if not isinstance(key, bytes) or len(key) != 32:
            raise FormatError('"key" is a public key of 32 bytes')
        kind = str(request.get("kind", "record"))
        public = PublicKey(key)
        standing = self._ledger.authority.of(public)
        if standing is None and self._ledger.awaited:
            raise BusyError(_AWAITED)
        if standing is None:
            raise AdmissionError(
                "uncertified",
                "key {key} has no certificate here; have its card certified by its agency (hamkor certify), and "
                "let this node hear of it",
                key=key.hex()[:12],
            )
        if standing.ended is not None:
            raise AdmissionError(
                "revoked",
                "the key of {name} was revoked; run hamkor rekey and have the new key certified",
                name=standing.name,
            )
        allowed = KINDS[kind].writers if kind in KINDS else (standing.rank,)
        if standing.rank not in allowed:
            raise AdmissionError(
                "rank",
                "{name} is of rank {rank}; entries of kind {kind} are by {allowed}",
                name=standing.name,
                rank=told(standing.rank),
                kind=kind,
                allowed=either(allowed),
            )
        self._check_all_read(request.get("can"))
        log = self._ledger.log(public)
        if log is not None and log.forked_at is not None:
            raise AdmissionError(
                "forked",
                "the log of {name} is forked at entry {forked_at}; it needs a new key",
                name=standing.name,
                forked_at=log.forked_at,
            )
        return {
            "network_id": self._ledger.network_id,
            "seq": log.size if log is not None else 0,
            "prev": log.id if log is not None else None,
            "time_ms_min": log.time_ms if log is not None else 0,
            "name": standing.name,
            "acts": list(acts_to_name(self._ledger, public)),
            "whole": self._whole() or (not self._ledger.awaited and alone(self._ledger.authority, self._me)),
            "awaited": _AWAITED if self._ledger.awaited else "",
            "clock": self._doubt(public, request),
        }

    def _check_all_read(self, words: Value) -> None:
        """Raises AdmissionError where a certified node would not know the act that is to be signed."""
        needed = [word for word in words if isinstance(word, str)] if isinstance(words, list) else []
        behind = cannot_read(self._ledger, needed, self._me) if needed else {}
        if behind:
            names = [
                self._ledger.authority.standings[node].name
                for node in behind
                if node in self._ledger.authority.standings
            ]
            raise AdmissionError(
                "behind",
                "these nodes do not know this act, and would let count what it ends: {nodes}; upgrade them first, or "
                "revoke them",
                nodes=", ".join(names),
            )

    def _doubt(self, key: PublicKey, request: Mapping[str, Value]) -> Value:
        """What speaks against the clock by which `key` is about to sign: the asker's, "now_ms", or else ours."""
        now_ms = request.get("now_ms")
        found = doubt(self._ledger, key, now_ms if type(now_ms) is int else wall_ms())
        return None if found is None else found._asdict()

    # -- keys -------------------------------------------------------------------------------------

    def _matching(self, name: str) -> list[Standing]:
        return standings_named(self._ledger.authority, name)

    def _one(self, name: str) -> Standing:
        return one_standing(self._ledger.authority, name)


def read_of(entry: Entry) -> Consultation:
    """What an entry says of who read. Raises FormatError."""
    return (parse_search if entry.kind == SEARCH else parse_consultation)(entry.body or b"")


def alone(authority: Authority, me: PublicKey | None) -> bool:
    """Whether no other node is certified: then none holds anything that is not here."""
    return not any(authority.is_node(key) for key in authority.standings if key != me)


def _looked_into(request: Mapping[str, Value], answer: Value) -> tuple[set[EntryId], int, int]:
    """What an answer says besides, taken out of it: which marked records were counted, and how many were looked through
    by what they say, in plain and sealed.
    """
    if not isinstance(answer, dict) or request.get("op") not in ("find", "stats"):
        return set(), 0, 0
    counted, plain, sealed = (answer.pop(name, None) for name in ("counted", "searched", "searched_sealed"))
    found = {EntryId(known) for known in counted if isinstance(known, bytes)} if isinstance(counted, list) else set()
    return found, plain if isinstance(plain, int) else 0, sealed if isinstance(sealed, int) else 0


def _said(view: Mapping[str, Value]) -> str:
    """The mark that a record's own entry names."""
    fields = view["fields"]
    return handling_level(fields.get("handling")) if isinstance(fields, dict) else ""


def _text(request: Mapping[str, Value], name: str) -> str:
    value = request.get(name)
    if not isinstance(value, str) or not value.strip():
        raise UsageError("{name} is missing", name=name)
    return value.strip()


def _number(request: Mapping[str, Value], name: str) -> int:
    value = request.get(name, 0)
    if type(value) is not int or not 0 <= value <= SEQ_MAX:  # more than SQLite can compare with, at 2^63
        raise UsageError("{name} must be a whole number", name=name)
    return value


def _limit(request: Mapping[str, Value], default: int) -> int:
    value = request.get("limit", default)
    if type(value) is not int or not 0 < value <= LIMIT_MAX:
        raise UsageError("the limit must be from 1 to {limit_max}", limit_max=LIMIT_MAX)
    return value
