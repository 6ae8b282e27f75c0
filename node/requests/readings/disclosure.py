"""The last step of every answer: log who reads marked records, or hide their content (SPEC.md 12).

A request gives its purpose in "why", and may name "officer" (a key) and "command". "user" is the caller's account.
Requests with the same "reading" are logged together. "public_why" stands in for the purpose if a search shows no marked
record; `node/api/signed_reading.py` says how that is signed. Every agency may come to read a purpose, so none may name
a sealed entry.
"""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Final, Protocol, cast

from keys.errors import FormatError, LocalError, UsageError
from keys.signing import PublicKey, Signature
from keys.translatable import translatable
from ledger.entries.ledger import Ledger
from ledger.search.marked_records import late_marks
from node.api.arguments import Request, ids_in
from node.api.masking import content_rows, drop_links, hide_or_collect, pop_counted_records, record_id_of
from node.api.request import as_value
from node.api.signed_reading import check_purpose
from node.api.table import spec_of
from node.requests.readings.journal import ReadingJournal
from node.requests.readings.journal_lines import JournalLine
from node.system.clock import wall_ms
from protocol.body import Consultation, encode_consultation, encode_search
from protocol.charter import CONTROL
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import CONSULTED_MAX
lazy from ledger.search.language.ids_in_text import find_ids
lazy from ledger.search.sqlite.sqlite_index import SearchIndex
lazy from node.api.calls.states import StateRow, StatesRequest

_READING_CHARS_MAX: Final = 64
_MAY_HAVE_ID: Final = re.compile("[0-9a-fA-F]{7}")
_NO_PURPOSE: Final = "no purpose is recorded"
_SECRET_PURPOSE: Final = "the purpose is sealed"  # noqa: S105  # it stands in for a secret
_UNSIGNED_MAX: Final = 16  # answers awaiting a signature; older ones are taken as abandoned


class Readings(Protocol):
    """The log of who is shown marked records; see `journal.py`."""

    def add(self, notes: Sequence[JournalLine]) -> None:
        """Log the readings. They are durable when this returns."""

    def to_sign(self, notes: Sequence[JournalLine], officer: PublicKey) -> dict[str, Value]:
        """Return the statement for an officer to sign (`node/api/signed_reading.py`); {} if that is not possible."""

    def signed(self, time_ms: int, signature: Signature) -> Value:
        """Log the reading durably with its signature. Return the reading as it was signed."""

    def parts(self, records: Collection[EntryId]) -> Sequence[tuple[EntryId, ...]]:
        """Group the records into consultations."""

    def open_lines(self, reading: str) -> Sequence[JournalLine]:
        """Return what is logged so far of one command's reading. New lines may replace those that have `added_ns`."""

    def end(self, reading: str) -> None:
        """Take note that the command of a reading has ended."""

    def list_pending(self) -> Iterable[JournalLine]:
        """Yield the readings that have not become entries yet."""

    def pending(self) -> Sequence[JournalLine]:
        """Return all of `list_pending`."""
        return list(self.list_pending())

    def marks(self, records: Collection[EntryId]) -> Mapping[EntryId, str]:
        """In a view of the past, return the marks that these records have by now. Otherwise return none."""


class Disclosure:
    """Decides what an answer may show. Without a journal it shows no content of marked records."""

    def __init__(self, ledger: Ledger, index: SearchIndex, me: PublicKey | None, journal: Readings | None) -> None:
        self._ledger = ledger
        self._index = index
        self._me = me
        self._journal = journal
        self._read_in_exercise: set[EntryId] = set()  # the plain records shown since the node started
        self._unsigned: dict[int, Value] = {}  # the answers that are held back, by the time of their statement

    def has_room(self) -> bool:
        """Return whether the disk has room to log another reading. Only a home's own journal can lack it."""
        return not isinstance(self._journal, ReadingJournal) or self._journal.has_room()

    def without_purpose_if_full(self, request: Request) -> Request:
        """Return the request, or if its reading could not be logged, one that leaves the marked records out.

        This is decided before the look-up. Otherwise a refusal would reveal, unlogged, how much had matched.
        """
        if not request.get("why") or self.has_room():
            return request
        return {name: argument for name, argument in request.items() if name not in ("why", "sign")}

    def disclose(self, request: Request, answer: Value, *, follows: bool = False) -> Value:
        """Release an answer: first log who reads its marked records, or else hide them.

        If the reading must be signed, return the statement to sign, and hold the answer back until the signature
        arrives. `follows` says that this is one answer of a stream, which is not logged if it shows no marked record.
        """
        self._refuse_sealed_ids(request)
        rows = content_rows(str(request.get("op")), answer)
        if self._journal is not None and rows:
            current_marks = self._journal.marks({record_id_of(row) for row in rows if not row["marked"]})
            for row in rows:
                row["marked"] = row["marked"] or current_marks.get(record_id_of(row), "")
        later_marks = late_marks(self._ledger, self._index, {record_id_of(row) for row in rows if not row["marked"]})
        for row in rows:
            row["marked"] = row["marked"] or later_marks.get(record_id_of(row), "")
        if self._ledger.charter.exercise:
            self._log_exercise_reading(request, {record_id_of(row) for row in rows if not row["marked"]})
        counted, plain_searched, sealed_searched = _take_search_counts(request, answer)
        read_records = hide_or_collect(request, rows) | counted
        if not request.get("why"):
            for row in rows:
                drop_links(row)
            return answer
        if not read_records and (follows or not plain_searched + sealed_searched):
            return answer
        if any(row.get("sealed") for row in rows):
            request = {"public_why": _SECRET_PURPOSE, **request}
        if linked_records := _select_linked_to_secret(request, answer, read_records):
            aside = {**request, "why": _NO_PURPOSE, "sign": False}  # the officer would sign the secret purpose
            self.note(aside, None, self._add_to_reading(aside, linked_records))
            if not (read_records := read_records - linked_records):
                return answer
        return self._log_answer(request, answer, read_records, own=not plain_searched)

    def mask(self, request: Request, rows: Sequence[StateRow]) -> None:
        """Do the first half of `disclose` for an answer that is made from these rows: hide what its reader lacks."""
        if not request.get("why"):
            self.disclose({**request, "op": StatesRequest.op}, as_value({"rows": rows}))

    def log(self, request: Request, answer: Value) -> Value:
        """Do the second half, for the answer that was made from the rows which `mask` has left."""
        if request.get("why"):
            return self.disclose(request, answer)
        _take_search_counts(request, answer)
        return answer

    def _log_answer(self, request: Request, answer: Value, records: set[EntryId], *, own: bool) -> Value:
        """Do as `note` does for the marked records that an answer shows, or for a search that shows none."""
        logged = request if records else self._without_purpose(request, own=own)
        return self.note(logged, answer, self._add_to_reading(logged, records, own=own))

    def _without_purpose(self, request: Request, *, own: bool = False) -> Request:
        """Return a search that shows no marked record as it is to be logged.

        A released program gives "public_why" only for a sealed record, or not at all, and would sign its own purpose.
        """
        has_stand_in = request.get("public_why") or self._find_sealed_id(str(request.get("words") or ""))
        if not has_stand_in or not self._add_to_reading(request, set(), own=own):
            return request
        can_sign = request.get("sign") is True and request.get("signs_public_why") is True
        return {**request, "why": request.get("public_why") or _SECRET_PURPOSE, "sign": can_sign}

    def _refuse_sealed_ids(self, request: Request) -> None:
        """This must not depend on what was found, or the refusal would tell that without being logged."""
        if word := self._find_sealed_id(str(request.get("why") or "")):
            raise UsageError(
                "every agency can read a purpose, so it cannot name the sealed record {id}",
                id=word[:7],
                hint=translatable("give a case number instead"),
            )

    def _find_sealed_id(self, text: str) -> str:
        """Return a word of a text with which the id of a sealed entry begins, or ""."""
        if not _MAY_HAVE_ID.search(text):
            return ""
        for word in dict.fromkeys(map(str.lower, find_ids(text))):
            if any(entry.kind == "sealed" for entry in self._ledger.entries_of(self._ledger.ids_with(word))):
                return word
        return ""

    def _add_to_reading(self, request: Request, records: set[EntryId], *, own: bool = False) -> list[JournalLine]:
        """Return the lines that make a command's reading include these records, or this search; none if it does.

        The new lines replace the earlier ones, unless those are full or would lose a signature or gain a false one.
        """
        reading = str(request.get("reading") or "")[:_READING_CHARS_MAX]
        if not reading or self._journal is None:
            return self.notes(request, records, own=own)
        read = self.notes(request, ())[0].read
        officer = request.get("officer") if request.get("sign") is True else None
        is_private = request.get("is_private") is True  # such lines are never joined with those that others read
        open_lines = [line for line in self._journal.open_lines(reading) if _is_private(line) == is_private]
        earlier = _select_same_purpose(open_lines, read)
        covering = [line for line in earlier if officer is None or line.read.officer == officer]
        if _is_logged(covering, records, own=own):
            return []
        replaced, kept_records = _list_stand_ins(open_lines, read, officer), set[EntryId]()
        for added_ns, group in _group_by_time_added(earlier).items():
            group_records, signer = _records_of(group), group[0].read.officer
            is_absorbed = signer == officer or (signer is None and group_records <= records)
            if added_ns and is_absorbed and len(group_records) < CONSULTED_MAX:
                replaced.append(added_ns)
                records, own = records | group_records, own and all(line.own for line in group)
            elif group[0] in covering:
                kept_records |= group_records
        lines = self.notes(request, records - kept_records, own=own)
        return [replace(line, reading=reading, replaces=tuple(replaced)) for line in lines]

    def _log_exercise_reading(self, request: Request, records: set[EntryId]) -> None:
        """In an exercise, log when each plain record is first shown, so that the debrief knows who read it when.

        The instructor's readings are not logged, because the instructor looks at everything all the time.
        """
        own_standing = self._ledger.authority.of(self._me) if self._me is not None else None
        is_shown = spec_of(request.get("op")).answers and not request.get("is_unshown")
        new_records = records - self._read_in_exercise if is_shown else set()
        if new_records and self._journal is not None and own_standing is not None and own_standing.unit != CONTROL:
            reader_fields = {name: request[name] for name in ("op", "command", "user") if name in request}
            self._journal.add(self.notes({**reader_fields, "why": "exercise"}, new_records))
            self._read_in_exercise |= new_records

    def consult(self, request: Request) -> Value:
        """Log a reading of those of the request's "records" that are stored here, and return their number.

        This is for commands that read the store themselves. With "searched", it is logged even if there are none.
        """
        self._refuse_sealed_ids(request)
        ids = ids_in(request, "records")
        stored_ids = {entry.id for entry_id in ids if (entry := self._ledger.entry(entry_id)) is not None}
        is_probe = not (ids or request.get("searched") or request.get("why"))  # it asks whether readings can be logged
        if is_probe and (self._journal is None or not self.has_room()):
            raise no_room_error()
        if not stored_ids and request.get("searched") is not True:
            return 0
        request = request if stored_ids else self._without_purpose(request)
        return self.note(
            request,
            len(stored_ids),
            self._add_to_reading(request, stored_ids),
            uses_reserve=request.get("is_export") is True,
        )

    def signed(self, request: Request) -> Value:
        """Log a signed reading. Return the answer that was held back for it, and the reading as it was signed.

        The request has the "signature", and the "time_ms" of the statement. Raises UsageError if no reading waits for
        it, or if the signature does not match.
        """
        time_ms, signature = request.get("time_ms"), request.get("signature")
        answer = self._unsigned.pop(time_ms, None) if isinstance(time_ms, int) else None
        if self._journal is None or not isinstance(time_ms, int) or not isinstance(signature, bytes):
            raise FormatError("a signed reading needs the time of its request, and a signature")
        read = self._journal.signed(time_ms, Signature(signature))
        return {"answer": answer, "read": read}

    def note(
        self, request: Request, answer: Value, notes: Sequence[JournalLine], *, uses_reserve: bool = False
    ) -> Value:
        """Log readings and return the answer. If the caller can sign, return a request for the signature instead.

        With `uses_reserve`, they are logged even if the disk has only its reserved space left.
        """
        if self._journal is None:
            raise LocalError("readings of marked records cannot be logged on this node, so the records are not shown")
        if not notes:
            return answer
        if not uses_reserve and not self.has_room():
            raise no_room_error()
        officer = request.get("officer")
        if request.get("sign") is True and isinstance(officer, bytes):
            statement = self._journal.to_sign(notes, PublicKey(officer))
            if statement:
                if request.get("signs_public_why") is True and request.get("why") == request.get("public_why"):
                    statement["is_public_why"] = True
                self._unsigned[cast("int", statement["time_ms"])] = answer
                if len(self._unsigned) > _UNSIGNED_MAX:
                    del self._unsigned[next(iter(self._unsigned))]
                cursor = {"cursor": answer["cursor"]} if isinstance(answer, dict) and "cursor" in answer else {}
                return {"to_sign": statement, **cursor}
        self._journal.add(notes)
        return answer

    def notes(self, request: Request, records: Collection[EntryId], *, own: bool = False) -> list[JournalLine]:
        """Return the journal lines for a reading, or for a search that found nothing.

        No officer is named until one signs.
        With `own`, only the node's own people may read the line of such a search. Raises UsageError if the purpose or
        the names are invalid.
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
            raise UsageError("the purpose cannot be recorded: {error}", error=error) from None
        now_ms, is_private = wall_ms(), request.get("is_private") is True
        return [JournalLine(now_ms, read, own=is_private or (own and not records)) for read in reads]


def no_room_error() -> LocalError:
    return LocalError(
        "marked records cannot be shown, because the disk has no room to log who reads them",
        hint=translatable("see hamkor status"),
    )


def _select_linked_to_secret(request: Request, answer: Value, records: set[EntryId]) -> set[EntryId]:
    """Return the other records in an answer about one that is sealed and may be marked. They may have other readers."""
    if "prefix" not in request or not isinstance(answer, dict) or not records:
        return set()
    is_secret = answer.get("kind") == "sealed" or (answer.get("sealed") and answer.get("marked"))
    return records - {record_id_of(answer)} if is_secret else set()


def _is_private(line: JournalLine) -> bool:
    return line.own and bool(line.read.records)


def _records_of(lines: Sequence[JournalLine]) -> set[EntryId]:
    return {record for line in lines for record in line.read.records}


def _is_logged(lines: Sequence[JournalLine], records: set[EntryId], *, own: bool) -> bool:
    """Return whether these lines already log a reading of `records`, or a search that showed none."""
    if not records <= _records_of(lines):
        return False
    # A line that only this node's people may read cannot stand for a search that others may know of.
    return any(records or own or not line.own for line in lines)


def _select_same_purpose(lines: Iterable[JournalLine], read: Consultation) -> list[JournalLine]:
    """Return the lines with the same purpose, command and user as `read`."""
    return [
        line
        for line in lines
        if (line.read.why, line.read.command, line.read.user) == (read.why, read.command, read.user)
    ]


def _list_stand_ins(lines: Iterable[JournalLine], read: Consultation, officer: Value) -> list[int]:
    """Return `added_ns` of the same command's searches that were logged without the purpose which `read` has.

    One that an officer has signed gives way only to a reading that the same `officer` signs.
    """
    searches = (line for line in lines if line.added_ns and not line.read.records)
    return [
        line.added_ns
        for line in searches
        if line.read.officer in (None, officer) and line.read.command == read.command and line.read.why != read.why
    ]


def _group_by_time_added(lines: Sequence[JournalLine]) -> dict[int, list[JournalLine]]:
    """Return the lines by `added_ns`. Those that were added together can only be replaced together."""
    times_ns = {line.added_ns for line in lines}
    return {added_ns: [line for line in lines if line.added_ns == added_ns] for added_ns in times_ns}


def _take_search_counts(request: Request, answer: Value) -> tuple[set[EntryId], int, int]:
    """Remove from the answer to a search the keys that are only for the log, and return their values.

    They are the marked records that were counted, and how many plain and sealed marked records were searched.
    """
    if not isinstance(answer, dict) or not spec_of(request.get("op")).searches:
        return set(), 0, 0
    plain, sealed = (answer.pop(name, None) for name in ("searched", "searched_sealed"))
    return pop_counted_records(answer), plain if isinstance(plain, int) else 0, sealed if isinstance(sealed, int) else 0
