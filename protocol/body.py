"""Bodies of the other kinds: records, steps on them, and what nodes write (SPEC.md 4.5, 9.1, 12, 15.2). Shapes only.

A newer peer may write fields, and even top-level names, that this program does not know. The bytes are kept as they
came; names inside `fields` are shown, and others are ignored. Two top-level names are known. `time_ms` is the time of
writing, if the log's dates had run ahead. `_salt` is random, so that nobody can confirm a guess at an erased body from
its hash.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final, cast

from keys.errors import FormatError
from keys.signing import SIGNATURE_BYTES, PublicKey, Signature
from protocol.codec import Value, decode
from protocol.entry import Entry, EntryId, Facts
from protocol.limits import (
    ADDRESS_BYTES_MAX,
    ADDRESSES_MAX,
    BODY_BYTES_MAX,
    CODE_CHARS_MAX,
    CONSULTED_MAX,
    ITEMS_MAX,
    PROOF_HASHES_MAX,
    REASON_BYTES_MAX,
    SEQ_MAX,
    TIME_MS_MAX,
)
from protocol.shape import exactly, fixed_bytes, mapping, number, public_key, text, texts, written

_WORD: Final = re.compile(rf"[a-z][a-z0-9_]{{0,{CODE_CHARS_MAX - 1}}}")
SALT_BYTES: Final = 16
_SALT_NAME: Final = b"\xa5_salt\xc4\x10"  # and what says that 16 bytes follow
TIME_NAME: Final = b"\xa7time_ms"  # the name as it is encoded: most bodies have none, and need not be read for it


@dataclass(frozen=True, slots=True)
class Record:
    """A record as it was created. Its id is its entry's."""

    type: str
    fields: dict[str, Value]
    time_ms: int | None = None  # as the body has it; see `written_ms`


@dataclass(frozen=True, slots=True)
class Step:
    """Something that happened to a record: a reply, an acknowledgement, a comment."""

    record: EntryId
    step: str
    fields: dict[str, Value]
    acts: frozenset[EntryId] = frozenset()  # those of the entry's refs that are no operations: it waits for none
    time_ms: int | None = None  # as the body has it; see `written_ms`


@dataclass(frozen=True, slots=True)
class Address:
    """Where a node can be reached: multiaddrs that end in its peer id."""

    addresses: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Alarm:
    """A node's word that another's checkpoint contradicts itself: with its heads, the root here is another."""

    checkpoint: EntryId
    root: bytes


@dataclass(frozen=True, slots=True)
class Reading:
    """A reader's signature on a batch of consultations, and this one's place in the batch (SPEC.md 12)."""

    signature: Signature
    time_ms: int  # by the node's clock
    salt: bytes
    index: int = 0  # of the consultation, of those that the signature is for
    size: int = 1  # how many these are
    path: tuple[bytes, ...] = ()  # the hashes beside the way from it to their root


_READING: Final = ("index", "path", "salt", "signature", "size", "time_ms")


@dataclass(frozen=True, slots=True)
class Consultation:
    """A node's statement that somebody read marked records through it. For sealed ones the officer writes it.

    Without records it is a search through them that found none: a `search` entry.
    """

    records: tuple[EntryId, ...]  # ascending
    command: str
    officer: PublicKey | None  # whose key is in that home
    user: str  # the account at the machine
    why: str
    signed: Reading | None = None  # in a sealed one; a plain one has it in the entry before


def encode_record(record_type: str, fields: Mapping[str, object]) -> bytes:
    """The body of a `record` entry. Raises FormatError on a wrong type name or a value with no encoding."""
    value = cast("Value", {"fields": fields, "type": record_type})
    # a short body can break no bound that only decoding checks
    return written(value, lambda raw: record_of(value) if len(raw) <= ITEMS_MAX else parse_record(raw))


def encode_step(record: EntryId, step: str, fields: Mapping[str, object]) -> bytes:
    """The body of a `step` entry. Raises FormatError."""
    return written({"fields": fields, "record": record, "step": step}, parse_step)


def with_acts(body: bytes, acts: Iterable[EntryId]) -> bytes:
    """The body of a step whose entry names `acts` in its refs beside operations. Raises FormatError."""
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "a step")
    return written({**fields, "acts": sorted(acts)}, parse_step)


def with_time(body: bytes, time_ms: int) -> bytes:
    """The body of a record or step that says itself when it was written: its log is dated later. Raises FormatError."""
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "a record or step")
    return written({**fields, "time_ms": time_ms}, lambda raw: decode(raw, size_max=BODY_BYTES_MAX))


def with_salt(body: bytes, salt: bytes) -> bytes:
    """Add 16 random bytes to a record's or step's body. Their name sorts first, so no decoding is needed."""
    return bytes([body[0] + 1]) + _SALT_NAME + salt + body[1:]


def written_ms(said_ms: int | None, header_ms: int) -> int:
    """When an entry was written, by its writer's word: as its body says, where that is before the header's time."""
    return header_ms if said_ms is None or said_ms > header_ms else said_ms


def time_of(entry: Entry | Facts) -> int:
    """Like `written_ms`, for an entry whose body is not parsed yet."""
    if entry.kind not in ("record", "step") or entry.space is not None or TIME_NAME not in (entry.body or b""):
        return entry.time_ms
    try:
        value = decode(entry.body or b"", size_max=BODY_BYTES_MAX)
        said = record_of(value) if entry.kind == "record" else step_of(value)
    except FormatError:
        return entry.time_ms
    return written_ms(said.time_ms, entry.time_ms)


def encode_address(addresses: Sequence[str]) -> bytes:
    """The body of an `address` entry. Raises FormatError."""
    return written({"addresses": list(addresses)}, parse_address)


def encode_alarm(alarm: Alarm) -> bytes:
    """The body of an `alarm` entry. Raises FormatError."""
    return written({"checkpoint": alarm.checkpoint, "root": alarm.root}, parse_alarm)


def encode_consultation(read: Consultation) -> bytes:
    """The body of a `consultation` entry. Raises FormatError."""
    return written({"records": list(read.records), **_by_whom(read)}, parse_consultation)


def encode_search(read: Consultation) -> bytes:
    """The body of a `search` entry. Raises FormatError."""
    assert not read.records, "what was found is in a consultation"
    return written(_by_whom(read), parse_search)


def _by_whom(read: Consultation) -> dict[str, object]:
    signed = {} if read.signed is None else reading_fields(read.signed)
    return {"command": read.command, "officer": read.officer, "user": read.user, "why": read.why, **signed}


def reading_fields(signed: Reading) -> dict[str, object]:
    """A signature as a body has it."""
    return {name: getattr(signed, name) for name in _READING if name != "path"} | {"path": list(signed.path)}


def parse_record(body: bytes) -> Record:
    """The record in a body. Raises FormatError."""
    return record_of(decode(body, size_max=BODY_BYTES_MAX))


def record_of(value: Value) -> Record:
    """The record that a decoded body is. Raises FormatError."""
    fields = mapping(value, "a record")
    return Record(_word(fields, "type"), mapping(fields.get("fields"), "a record's fields"), _time(fields))


def parse_step(body: bytes) -> Step:
    """The step in a body. Raises FormatError."""
    return step_of(decode(body, size_max=BODY_BYTES_MAX))


def step_of(value: Value) -> Step:
    """The step that a decoded body is. Raises FormatError."""
    fields = mapping(value, "a step")
    record = EntryId(fixed_bytes(fields, "record", 32))
    named = fields.get("acts")
    acts = frozenset(EntryId(act) for act in (named if isinstance(named, list) else ()) if isinstance(act, bytes))
    told = mapping(fields.get("fields"), "a step's fields")
    return Step(record, _word(fields, "step"), told, acts, _time(fields))


def parse_address(body: bytes) -> Address:
    """The addresses in a body. Raises FormatError."""
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "an address entry")
    exactly(fields, ("addresses",), "an address entry")
    return Address(texts(fields, "addresses", most=ADDRESSES_MAX, bytes_max=ADDRESS_BYTES_MAX))


def parse_alarm(body: bytes) -> Alarm:
    """The alarm in a body. Raises FormatError."""
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "an alarm")
    exactly(fields, ("checkpoint", "root"), "an alarm")
    return Alarm(EntryId(fixed_bytes(fields, "checkpoint", 32)), fixed_bytes(fields, "root", 32))


def parse_consultation(body: bytes) -> Consultation:
    """The consultation in a body. Raises FormatError."""
    return consultation_of(decode(body, size_max=BODY_BYTES_MAX))


def consultation_of(value: Value) -> Consultation:
    """The consultation that a decoded body is. Raises FormatError."""
    fields = mapping(value, "a consultation")
    read = _read_by(fields, "a consultation", "records")
    ids = fields["records"]
    if not isinstance(ids, list) or not 1 <= len(ids) <= CONSULTED_MAX:
        raise FormatError("records is an array of 1 to {consulted_max} ids", consulted_max=CONSULTED_MAX)
    records = tuple(EntryId(fixed_bytes({"a record": known}, "a record", 32)) for known in ids)
    if list(records) != sorted(set(records)):
        raise FormatError("records is in ascending order without repeats")
    return replace(read, records=records)


def parse_search(body: bytes) -> Consultation:
    """The search in a body. Raises FormatError."""
    return search_of(decode(body, size_max=BODY_BYTES_MAX))


def search_of(value: Value) -> Consultation:
    """The search that a decoded body is. Raises FormatError."""
    return _read_by(mapping(value, "a search"), "a search")


def _read_by(fields: Mapping[str, Value], what: str, *more: str) -> Consultation:
    """Parse a reading's reader, command and purpose. more: the other fields that the body must have."""
    signed = reading_of(fields) if "signature" in fields else None
    exactly(fields, ("command", "officer", "user", "why", *more, *(_READING if signed is not None else ())), what)
    officer = None if fields["officer"] is None else public_key(fields, "officer")
    why = text(fields, "why", bytes_max=REASON_BYTES_MAX)
    return Consultation((), text(fields, "command"), officer, text(fields, "user"), why, signed)


def reading_of(fields: Mapping[str, Value]) -> Reading:
    """The signature in a decoded body. Raises FormatError."""
    path = fields.get("path")
    if not isinstance(path, list) or len(path) > PROOF_HASHES_MAX:
        raise FormatError("path is an array of at most {count} hashes", count=PROOF_HASHES_MAX)
    size = number(fields, "size", 1, SEQ_MAX)
    return Reading(
        Signature(fixed_bytes(fields, "signature", SIGNATURE_BYTES)),
        number(fields, "time_ms", 0, TIME_MS_MAX),
        fixed_bytes(fields, "salt", SALT_BYTES),
        number(fields, "index", 0, size - 1),
        size,
        tuple(fixed_bytes({"a hash": known}, "a hash", 32) for known in path),
    )


def _time(fields: Mapping[str, Value]) -> int | None:
    """The value of `time_ms` if it is a valid time. Anything else is ignored, like unknown names."""
    value = fields.get("time_ms")
    return value if type(value) is int and 0 <= value <= TIME_MS_MAX else None


def _word(fields: Mapping[str, Value], name: str) -> str:
    value = fields.get(name)
    if not isinstance(value, str) or _WORD.fullmatch(value) is None:
        raise FormatError(
            "{name} is a word of at most {code_chars_max} of a-z, 0-9 and '_', a letter first",
            name=name,
            code_chars_max=CODE_CHARS_MAX,
        )
    return value
