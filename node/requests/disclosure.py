"""The last step of every answer: note who reads marked records, or hide their content (SPEC.md 4.11).

A request gives its purpose in "why", and may name "officer" (a key) and "command"; "user" is the account that asks.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import Final, Protocol, cast

from keys.errors import FormatError, LocalError, UsageError
from keys.signing import PublicKey, Signature
from ledger.entries.ledger import Ledger
from ledger.search import Index
from ledger.search.marked_records import late_marks
from node.clock import wall_ms
from node.requests.arguments import Request, ids_in
from node.requests.masking import content_rows, drop_links, hide, record_id_of
from node.requests.reading_journal import Noted
from node.requests.signed_reading import check_purpose
from node.requests.table import row_of
from protocol.body import Consultation, encode_consultation, encode_search
from protocol.charter import CONTROL
from protocol.codec import Value
from protocol.entry import EntryId

_ONE_READING_MS: Final = 60_000
_UNSIGNED_MAX: Final = 16  # answers that wait for a signature: whoever asked for older ones has gone


class Readings(Protocol):
    """Where it is noted who is shown marked records; see `reading_journal.py`."""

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


class Disclosure:
    """Decides what an answer may show. Without a journal it shows no content of marked records."""

    def __init__(self, ledger: Ledger, index: Index, me: PublicKey | None, journal: Readings | None) -> None:
        self._ledger = ledger
        self._index = index
        self._me = me
        self._journal = journal
        self._shown: set[EntryId] = set()  # in an exercise, what was read here since the start
        self._counted: tuple[object, ...] = ()  # the last marked records that were counted: when, by whom, what for
        self._unsigned: dict[int, tuple[Value, tuple[object, ...]]] = {}  # answers, and what was counted in them

    def disclose(self, request: Request, answer: Value, *, follows: bool = False) -> Value:
        """The answer as it may be told: who reads marked records is written down first, or they are hidden.

        Where that is to be signed, what is to be signed: the answer waits for it. follows: this is one of many answers
        to one question, which is not written down where nothing is found.
        """
        rows = content_rows(str(request.get("op")), answer)
        if self._journal is not None and rows:
            now = self._journal.marks({record_id_of(row) for row in rows if not row["marked"]})
            for row in rows:
                row["marked"] = row["marked"] or now.get(record_id_of(row), "")
        late = late_marks(self._ledger, self._index, {record_id_of(row) for row in rows if not row["marked"]})
        for row in rows:
            row["marked"] = row["marked"] or late.get(record_id_of(row), "")
        if self._ledger.charter.exercise:
            self._note_plain(request, {record_id_of(row) for row in rows if not row["marked"]})
        every, rows = rows, [row for row in rows if row["marked"]]
        counted, plain, sealed = _looked_into(request, answer)
        if not request.get("why"):
            for row in rows:
                hide(row)
            for row in every:
                drop_links(row)
            return answer
        read = {record_id_of(row) for row in rows} | counted
        if not read and (follows or not plain + sealed):
            return answer
        by = [request.get(name) for name in ("officer", "user", "command", "why")]
        figures = (*by, frozenset(read)) if counted else ()
        if figures and self._was_just_told(figures):
            return answer
        return self.note(request, answer, self.notes(request, read, own=not plain), figures)

    def _note_plain(self, request: Request, records: set[EntryId]) -> None:
        """In an exercise write down, once for each, that these were shown: afterwards it is told who knew what when.

        Not of those who lead it: they look at everything, all the time.
        """
        me = self._ledger.authority.of(self._me) if self._me is not None else None
        fresh = records - self._shown if row_of(request.get("op")).answers else set()
        if fresh and self._journal is not None and me is not None and me.unit != CONTROL:
            who = {name: request[name] for name in ("op", "command", "user") if name in request}
            self._journal.add(self.notes({**who, "why": "exercise"}, fresh))
            self._shown |= fresh

    def _was_just_told(self, figures: tuple[object, ...]) -> bool:
        """Whether the same was counted for the same purpose right before: one command may ask for several tables."""
        return self._counted[1:] == figures and 0 <= wall_ms() - cast("int", self._counted[0]) < _ONE_READING_MS

    def consult(self, request: Request) -> Value:
        """Write down that those of `records` that are here are read now, for a command that reads the store itself.

        searched: it is written down also where there are none.
        """
        ids = ids_in(request, "records")
        here = {entry.id for known in ids if (entry := self._ledger.entry(known)) is not None}
        if not here and request.get("searched") is not True:
            return 0
        return self.note(request, len(here), self.notes(request, here))

    def signed(self, request: Request) -> Value:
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

    def note(
        self, request: Request, answer: Value, notes: Sequence[Noted], figures: tuple[object, ...] = ()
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

    def notes(self, request: Request, records: Collection[EntryId], *, own: bool = False) -> list[Noted]:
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


def _looked_into(request: Request, answer: Value) -> tuple[set[EntryId], int, int]:
    """What an answer says besides, taken out of it: which marked records were counted, and how many were looked through
    by what they say, in plain and sealed.
    """
    if not isinstance(answer, dict) or request.get("op") not in ("find", "stats"):
        return set(), 0, 0
    counted, plain, sealed = (answer.pop(name, None) for name in ("counted", "searched", "searched_sealed"))
    found = {EntryId(known) for known in counted if isinstance(known, bytes)} if isinstance(counted, list) else set()
    return found, plain if isinstance(plain, int) else 0, sealed if isinstance(sealed, int) else 0
