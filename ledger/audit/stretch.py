"""The expensive part of an audit, as tasks that any process can run. Each checks one stretch of one log.

    checker = Checker(network_id)
    checked = checker.check(Stretch(key, seq, prev, rows))      # None if anything is wrong
    for task, result in spread(checker, tasks): ...             # in order; `one_by_one`, or on all cores

For a sound stretch only a summary is returned: the ids, the first and last dates, the rows to keep, and the few entries
that the audit itself must read. For a faulty one the result is None, and `log.py` goes through it to name the faults.

Signatures that were verified before are skipped: in stretches whose digest is in `known` (recorded by an interrupted
audit), and below the sizes in `sizes` (covered by an earlier audit, with `--since`). Everything else is still checked,
so a stretch that was altered has a different digest.

Cost per entry: 56 us for the signature, and 4 us for the rest.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from typing import Final, NamedTuple

from keys.errors import FormatError
from keys.signing import SIGNATURE_BYTES, PublicKey, all_hold
from keys.translatable import translatable
from ledger.audit.facts import SEALING
from ledger.audit.kept_rows import make_gist, make_kept_row
from ledger.storage.layout import INDEXED_KINDS
from protocol.acts import is_unknown_act
from protocol.body import TIME_NAME, time_of
from protocol.checkpoint import note_holds, parse_checkpoint
from protocol.codec import pack, unpack_row
from protocol.entry import CONTEXT, VERSION, EntryId, Facts, NetworkId, read_row
from protocol.frame import Run, decode_frame
from protocol.kinds import KINDS
from protocol.limits import BODY_BYTES_MAX, SEQ_MAX, TIME_MS_MAX

STRETCH: Final = 1000  # rows of a store that are checked together: 60 ms of work
_SPECIAL_KINDS: Final = frozenset({*INDEXED_KINDS, "erasure"})
_READ_LATER: Final = frozenset({"act", "alarm", "checkpoint", "erasure"})


@dataclass(frozen=True, slots=True)
class Stretch:
    """Consecutive rows of one log."""

    key: PublicKey
    seq: int  # of the first row
    prev: EntryId | None  # the id of the entry before the first row, as the source claims it
    rows: Sequence[bytes]
    number: int | None = None  # the log's number in a store, where each row is prefixed with its id


class Special(NamedTuple):
    """An entry that the audit must look at itself: an indexed one, an erasure, a hole, or one with a time or gist."""

    seq: int
    fact: Facts  # in a stretch's summary, only the kinds in _READ_LATER keep their body
    erased: bool
    note: bool | None  # whether a checkpoint's note is validly signed; None if it was not checked
    malformed: str  # why the body is invalid for its kind, or ""; checkpoints are parsed elsewhere
    early_ms: int = 0  # how much earlier than its header's time the body says that it was written
    gist: bytes = b""  # see `make_gist`


class Checked(NamedTuple):
    """The summary of a sound stretch."""

    ids: Sequence[EntryId]
    first_ms: int
    last_ms: int
    signatures: int  # the number that were verified, now or before an interruption
    special: tuple[Special, ...]
    digest: bytes  # covers the whole stretch, signatures included
    sealing: bool = False  # whether it has an entry of a kind in SEALING
    kept_rows: Sequence[bytes] = ()  # one for each id


class CheckedRun(NamedTuple):
    """A run of a bundle: its place in the log, and its summary."""

    key: PublicKey
    seq: int
    prev: EntryId | None
    checked: Checked | None


type Task = Stretch | bytes  # a stretch of a store, or a frame of a bundle
# a frame has one result per run; None means that something is wrong
type Result = Checked | list[CheckedRun] | None


@dataclass(frozen=True, slots=True)
class Checker:
    """Checks the stretches and frames of one network. It is pickled and sent to the worker processes."""

    network_id: NetworkId
    known: frozenset[bytes] = frozenset()
    sizes: Mapping[PublicKey, int] = field(default_factory=dict)

    def __call__(self, task: Task) -> Result:
        """Check a stretch or a frame."""
        return self.check(task) if isinstance(task, Stretch) else self.check_frame(task)

    def check_frame(self, frame: bytes) -> list[CheckedRun] | None:
        """Check each run of a frame. Return None if the frame cannot be decoded."""
        try:
            runs = decode_frame(frame)
        except FormatError:
            return None
        return [CheckedRun(run.key, run.seq, run.prev, self.check(stretch_of(run))) for run in runs]

    def check(self, stretch: Stretch) -> Checked | None:
        """Return the summary of a stretch, or None if it has any fault."""
        parsed = _parse_stretch(self.network_id, stretch)
        if parsed is None:
            return None
        key, ids = stretch.key, parsed.ids
        digest = sha256(self.network_id + key + b"".join(ids)).digest()
        special_entries, signatures = parsed.special, len(ids)
        if stretch.seq + len(ids) <= self.sizes.get(key, 0):
            signatures = 0
        elif digest not in self.known:
            if not all_hold(key, parsed.signed):
                return None
            special_entries = [self._verify_note(key, special_entry) for special_entry in special_entries]
        stripped = tuple(_strip_body(special_entry) for special_entry in special_entries)
        return Checked(
            ids, parsed.first_ms, parsed.last_ms, signatures, stripped, digest, parsed.sealing, parsed.kept_rows
        )

    def _verify_note(self, key: PublicKey, special_entry: Special) -> Special:
        """Return a checkpoint entry with the result of verifying its note, and any other entry unchanged."""
        if special_entry.fact.kind != "checkpoint" or special_entry.fact.body is None:
            return special_entry
        return special_entry._replace(note=note_is_right(key, self.network_id, special_entry.fact.body))


class _ParsedStretch(NamedTuple):
    """The parsed rows of a stretch, whose signatures are not verified yet."""

    ids: list[EntryId]
    signed: list[bytes]  # for each entry, its signature followed by the bytes that it signs
    special: list[Special]
    kept_rows: list[bytes]
    first_ms: int
    last_ms: int
    sealing: bool = False


def _parse_stretch(network_id: NetworkId, stretch: Stretch) -> _ParsedStretch | None:
    """Parse and hash the rows of a stretch, without verifying signatures.

    Returns None if a row is malformed, dates decrease, or a row is stored under a wrong id. Most entries are
    unencrypted records, so those are parsed inline, by the same rules as in `read_row` but a third faster.
    """
    key, seq, prev = stretch.key, stretch.seq, stretch.prev
    if (prev is None) != (seq == 0) or seq > SEQ_MAX - len(stretch.rows):
        return None
    parsed = _ParsedStretch([], [], [], [], 0, 0)
    ids, signed, signed_prefix = parsed.ids, parsed.signed, CONTEXT + network_id
    first_ms, last_ms = -1, 0
    has_id_prefix = stretch.number is not None
    sealing = False
    try:
        for stored_row in stretch.rows:
            row = stored_row[32:] if has_id_prefix else stored_row
            kind, time_ms, refs, space, body, signature = fields = unpack_row(row)
            # The usual entry: a plain record in canonical form that names no other entry and no time of its own.
            if (
                kind == "record"
                and refs == []
                and space is None
                and type(body) is bytes
                and type(signature) is bytes
                and type(time_ms) is int
                and len(body) <= BODY_BYTES_MAX
                and len(signature) == SIGNATURE_BYTES
                and 0 <= time_ms <= TIME_MS_MAX
                and TIME_NAME not in body
                and pack(fields) == row
            ):
                withheld_body = len(body), sha256(body).digest()
                header = pack([VERSION, key, seq, prev, refs, kind, space, *withheld_body, time_ms])
                parsed.kept_rows.append(pack([kind, time_ms, refs, space, withheld_body, signature]))
                entry_id = EntryId(sha256(b"\x00" + header + signature).digest())
            else:
                fact = read_row(row, key, seq, prev)
                entry_id, time_ms, signature, header = fact.id, fact.time_ms, fact.signature, fact.header
                sealing = sealing or fact.kind in SEALING
                parsed.kept_rows.append(make_kept_row(fact))
                if fact.body is None or fact.kind in _SPECIAL_KINDS or TIME_NAME in fact.body or make_gist(fact):
                    parsed.special.append(special(seq, fact))
            if time_ms < last_ms or (has_id_prefix and stored_row[:32] != entry_id):
                return None
            if first_ms < 0:
                first_ms = time_ms
            ids.append(entry_id)
            signed.append(signature + signed_prefix + header)
            seq, prev, last_ms = seq + 1, entry_id, time_ms
    except FormatError, ValueError:  # not six fields, or not those of a row
        return None
    return parsed._replace(first_ms=first_ms, last_ms=last_ms, sealing=sealing)


def special(seq: int, fact: Facts) -> Special:
    """Return what the audit must know about an entry beyond its id. A checkpoint's note is not verified here."""
    return Special(
        seq, fact, fact.body is None, None, why_malformed(fact), fact.time_ms - time_of(fact), make_gist(fact)
    )


def why_malformed(fact: Facts) -> str:
    """Return why an act, address, alarm, checkpoint or consultation is malformed, or "" if it is valid or has no body.

    Records and steps are not parsed: that would add a quarter to the cost of an entry, and their content affects only
    the search index.
    """
    if fact.space is not None:
        return (
            translatable("it is written for a compartment, so some nodes may lack its body")
            if fact.kind in INDEXED_KINDS
            else ""
        )
    kind = KINDS.get(fact.kind)
    if kind is None or kind.parse is None or not kind.listed:
        return ""
    if fact.kind == "checkpoint" or fact.body is None:
        return ""  # checkpoints are read elsewhere
    try:
        kind.parse(fact.body)
    except FormatError as error:
        return "" if fact.kind == "act" and is_unknown_act(fact.body) else error.told  # `Audit` reports unknown acts
    return ""


def note_is_right(key: PublicKey, network_id: NetworkId, body: bytes) -> bool | None:
    """Return whether a checkpoint's note is validly signed by `key`, or None if `body` is not a checkpoint."""
    try:
        return note_holds(key, network_id, parse_checkpoint(body))
    except FormatError:
        return None


def _strip_body(special_entry: Special) -> Special:
    """Drop the body and header, which are large, unless the audit itself will read the body."""
    if special_entry.fact.kind in _READ_LATER:
        return special_entry
    return special_entry._replace(fact=special_entry.fact._replace(body=None, header=b""))


def stretch_of(run: Run) -> Stretch:
    """Convert a bundle's run to a stretch."""
    return Stretch(run.key, run.seq, run.prev, run.rows)


type Spread = Callable[[Checker, Iterable[Task]], Iterator[tuple[Task, Result]]]


def one_by_one(checker: Checker, tasks: Iterable[Task]) -> Iterator[tuple[Task, Result]]:
    """Run the tasks one after another in this process, and yield (task, result) for each."""
    for task in tasks:
        yield task, checker(task)
