"""The last step of every answer: note who reads marked records, or hide their content (SPEC.md 12).

A request gives its purpose in "why", and may name "officer" (a key) and "command"; "user" is the account that asks.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import Final, Protocol, cast

from keys.errors import FormatError, LocalError, UsageError
from keys.signing import PublicKey, Signature
from ledger.entries.ledger import Ledger
from ledger.search.index import Index
from ledger.search.marked_records import late_marks
from node.api.arguments import Request, ids_in
from node.api.masking import content_rows, drop_links, hide_or_collect, record_id_of, take_counted
from node.api.signed_reading import check_purpose
from node.api.table import row_of
from node.requests.audit_log.journal import Noted
from node.system.clock import wall_ms
from protocol.body import Consultation, encode_consultation, encode_search
from protocol.charter import CONTROL
from protocol.codec import Value
from protocol.entry import EntryId

_ONE_READING_MS: Final = 60_000
_UNSIGNED_MAX: Final = 16  # answers awaiting a signature; older ones are taken as abandoned


class Readings(Protocol):
    """The log of who is shown marked records; see `journal.py`."""

    def add(self, notes: Sequence[Noted]) -> None:
        """Durable when this returns."""

    def to_sign(self, notes: Sequence[Noted], officer: PublicKey) -> dict[str, Value]:
        """The statement that an officer signs (`node/api/signed_reading.py`); {} if signing is not possible here."""

    def signed(self, time_ms: int, signature: Signature) -> Value:
        """Log the reading durably with its signature. Returns the reading as it was signed."""

    def parts(self, records: Collection[EntryId]) -> Sequence[tuple[EntryId, ...]]:
        """Group the records into consultations."""

    def pending(self) -> Sequence[Noted]:
        """The readings that are not entries yet."""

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
        """Release an answer: first log who reads its marked records, or else hide them.

        If the reading must be signed, returns the statement to sign, and holds the answer until the signature arrives.
        follows: this is one answer of a stream, and is not logged if it is empty.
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
        counted, plain, sealed = _looked_into(request, answer)
        read = hide_or_collect(request, rows) | counted
        if not request.get("why"):
            for row in rows:
                drop_links(row)
            return answer
        if not read and (follows or not plain + sealed):
            return answer
        by = [request.get(name) for name in ("officer", "user", "command", "why")]
        figures = (*by, frozenset(read)) if counted else ()
        if figures and self._was_just_told(figures):
            return answer
        return self.note(request, answer, self.notes(request, read, own=not plain), figures)

    def _note_plain(self, request: Request, records: set[EntryId]) -> None:
        """In an exercise, log the first showing of each plain record, so that the debrief knows who read it when.

        The instructor's readings are not logged: the instructor looks at everything all the time.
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
        """Log a reading of those `records` that are here, for a command that reads the store itself.

        searched: log it even if there are none.
        """
        ids = ids_in(request, "records")
        here = {entry.id for known in ids if (entry := self._ledger.entry(known)) is not None}
        if not here and request.get("searched") is not True:
            return 0
        return self.note(request, len(here), self.notes(request, here))

    def signed(self, request: Request) -> Value:
        """The answer that was held for the `signature` requested at `time_ms`, and the reading as it was signed.

        Raises UsageError where none waits, or the signature is not for it.
        """
        time_ms, signature = request.get("time_ms"), request.get("signature")
        answer, figures = self._unsigned.pop(time_ms, (None, ())) if isinstance(time_ms, int) else (None, ())
        if self._journal is None or not isinstance(time_ms, int) or not isinstance(signature, bytes):
            raise FormatError("a signed reading needs the time of its request, and a signature")
        read = self._journal.signed(time_ms, Signature(signature))
        self._counted = (wall_ms(), *figures) if figures else self._counted
        return {"answer": answer, "read": read}

    def note(self, request: Request, answer: Value, notes: Sequence[Noted], figures: tuple[object, ...] = ()) -> Value:
        """Log readings and return the answer; or first ask for a signature, if the caller can sign."""
        if self._journal is None:
            raise LocalError("readings of marked records cannot be logged here, so they are not shown")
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
        """The journal lines for a reading, or for a search that found nothing. Only a signer is ever named.

        own: only the node's own people may read the line. Raises UsageError if the purpose or names are invalid.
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
    """Remove and return an answer's counted marked records, and how many were searched in plain and sealed."""
    if not isinstance(answer, dict) or request.get("op") not in ("find", "stats"):
        return set(), 0, 0
    plain, sealed = (answer.pop(name, None) for name in ("searched", "searched_sealed"))
    return take_counted(answer), plain if isinstance(plain, int) else 0, sealed if isinstance(sealed, int) else 0
