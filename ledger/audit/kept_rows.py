"""What the audit keeps of each entry in scratch space, so that it reads its source only once.

Some checks must wait until authority is known, which is after the last row. They read these rows instead of the source.
A kept row is the entry's row with its body withheld, so it has the same id and signature, and no text of a record or
step. Space: about 160 bytes per entry, and the bodies of `_WHOLE_KINDS`.
"""

from collections.abc import Iterator, Sequence
from typing import Final, cast

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.audit.facts import SEALING
from ledger.audit.scratch import Scratch, ScratchList, ScratchMap
from protocol.body import Step, parse_step
from protocol.codec import Value, decode, encode, pack, unpack_row
from protocol.entry import EntryId, Facts

type PlacedRow = tuple[PublicKey, int, EntryId | None, EntryId, bytes]  # key, seq, prev, id, row
type _KeptRun = tuple[int, EntryId | None, list[EntryId], list[bytes]]  # seq, prev, ids, rows
type _Gist = tuple[EntryId, str, dict[str, Value], list[EntryId], int | None]  # record, step, claim, acts, time
_WHOLE_KINDS: Final = frozenset({"act", "desk", *SEALING})  # their bodies are about keys and units, or are encrypted
_CLAIM_FIELDS: Final = ("cause", "for_unit", "after")  # by which a coordinator claims to act for others (SPEC.md 11.6)
_GIST_MARKS: Final = (pack("acts"), pack("cause"), pack("for_unit"))
_ID_BYTES: Final = 32


def make_kept_row(fact: Facts) -> bytes:
    """Return the row to keep of an entry."""
    body: object = [fact.body_size, fact.body_hash]
    if fact.kind in _WHOLE_KINDS and fact.body is not None:
        body = fact.body
    row: bytes = pack([fact.kind, fact.time_ms, fact.refs, fact.space, body, fact.signature])
    return row


class KeptRows:
    """The kept rows of one log, in the order in which they were added."""

    __slots__ = ("_runs",)

    def __init__(self, scratch: Scratch) -> None:
        self._runs = ScratchList(scratch, bytes, bytes)

    def add(self, seq: int, prev: EntryId | None, ids: Sequence[EntryId], rows: Sequence[bytes]) -> None:
        """Keep consecutive rows, the first of which is at `seq` and follows `prev`."""
        self._runs.append(pack([seq, prev, ids, rows]))

    def read(self, key: PublicKey) -> Iterator[PlacedRow]:
        for run in self._runs:
            first_seq, prev, ids, rows = cast("_KeptRun", unpack_row(run))
            for seq, (entry_id, row) in enumerate(zip(ids, rows, strict=True), first_seq):
                yield key, seq, prev, entry_id, row
                prev = entry_id


def make_gist(fact: Facts) -> bytes:
    """Return what later checks need of a plain step that names acts or makes a claim, and b"" for any other entry."""
    body = fact.plain
    if fact.kind != "step" or body is None or not any(mark in body for mark in _GIST_MARKS):
        return b""
    try:
        step = parse_step(body)
    except FormatError:
        return b""  # a malformed step has no effect
    claim = {}
    if step.step in ("end", "give"):
        claim = {name: step.fields[name] for name in _CLAIM_FIELDS if name in step.fields}
    return encode([step.record, step.step, claim, sorted(step.acts), step.time_ms])


class StepGists:
    """The gists of a source's steps, by the id of the step. All must be added before the first is looked up."""

    def __init__(self, scratch: Scratch) -> None:
        self._scratch = scratch
        self._added = ScratchList(scratch, bytes, bytes)
        self._by_id: ScratchMap | None = None

    def add(self, entry_id: EntryId, gist: bytes) -> None:
        self._added.append(entry_id + gist)

    def find(self, entry_id: EntryId) -> Step | None:
        """Return a step without its texts, or None if the entry has no gist."""
        if self._by_id is None:
            self._by_id = ScratchMap(self._scratch, len(self._added))
            for item in self._added:
                self._by_id.add(item[:_ID_BYTES], item[_ID_BYTES:])
        for gist in self._by_id.get(entry_id):
            record, name, claim, acts, time_ms = cast("_Gist", decode(gist, size_max=len(gist)))
            return Step(record, name, claim, frozenset(acts), time_ms)
        return None
