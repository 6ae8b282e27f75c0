"""Encodes and parses the bodies of records, steps, addresses, alarms and consultations (SPEC.md 4.5, 9.1, 12, 15.2).

A newer peer may write fields, and even top-level names, that this program does not know. The bytes are kept as they
came; names inside `fields` are shown, and others are ignored. `time_ms` is the time of writing, if the log's dates had
run ahead. `_salt` is random, so that nobody can confirm a guess at an erased body from its hash. The end of an alert
has no salt, for the opposite reason: everybody can rebuild it from its header, so it cannot be erased.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from hashlib import sha256
from typing import Final, cast

from keys.errors import FormatError
from keys.patterns import LazyPattern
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
    SAW_MAX,
    SEQ_MAX,
    TIME_MS_MAX,
)
from protocol.shape import exactly, fixed_bytes, mapping, number, public_key, text, texts, written

_WORD: Final = LazyPattern(rf"[a-z][a-z0-9_]{{0,{CODE_CHARS_MAX - 1}}}")
SALT_BYTES: Final = 16
_SALT_NAME: Final = b"\xa5_salt\xc4\x10"  # the encoded name, and the prefix of a 16-byte string
# the encoded name: a body that does not contain it need not be decoded to find its time
TIME_NAME: Final = b"\xa7time_ms"
CORRECTING_STEPS: Final = ("amend", "accept")  # they give new values for fields of their record, in `set`
END_CAUSES: Final = ("cancelled", "replaced")  # the values of `cause` in a step `end`
_END_BODY: Final = re.compile(
    rb"[\x83\x84]\xa6fields\x81\xa5cause(\xa9cancelled|\xa8replaced)\xa6record\xc4\x20.{32}\xa4step\xa3end"
    rb"(\xa7time_ms.{1,9})?",
    re.DOTALL,
)
_TIME_REF_PREFIX: Final = bytes(24)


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
    # the entry's refs that are acts and not operations; the step does not wait for them
    acts: frozenset[EntryId] = frozenset()
    time_ms: int | None = None  # as the body has it; see `written_ms`
    saw: Mapping[bytes, int] | None = None  # for each author, the seq of the last step that its writer saw


@dataclass(frozen=True, slots=True)
class Address:
    """Where a node can be reached: multiaddrs that end in its peer id."""

    addresses: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Alarm:
    """A node's statement that another's checkpoint contradicts itself: its heads give `root` here instead."""

    checkpoint: EntryId
    root: bytes


@dataclass(frozen=True, slots=True)
class Reading:
    """A reader's signature on a batch of consultations, and this one's place in the batch (SPEC.md 12)."""

    signature: Signature
    time_ms: int  # by the node's clock
    salt: bytes
    index: int = 0  # this consultation's position in the signed batch
    size: int = 1  # the number of consultations in the batch
    path: tuple[bytes, ...] = ()  # the Merkle inclusion proof from this consultation to the batch's root


_READING_FIELDS: Final = ("index", "path", "salt", "signature", "size", "time_ms")


@dataclass(frozen=True, slots=True)
class Consultation:
    """A node's statement that somebody read marked records through it. For sealed ones the officer writes it.

    If `records` is empty, it is a `search` entry: a search through marked records that found nothing.
    """

    records: tuple[EntryId, ...]  # ascending
    command: str
    officer: PublicKey | None  # the officer whose key is in that node's home
    user: str  # the account at the machine
    why: str
    # set in a sealed consultation; an unsealed one has the signature in the entry before it
    signed: Reading | None = None


def encode_record(record_type: str, fields: Mapping[str, object]) -> bytes:
    """Return the body of a `record` entry. Raises FormatError on a wrong type name or a value with no encoding."""
    value = cast("Value", {"fields": fields, "type": record_type})
    # a short body can break no bound that only decoding checks
    return written(value, lambda raw: record_of(value) if len(raw) <= ITEMS_MAX else parse_record(_fitting(raw)))


def encode_step(
    record: EntryId, step: str, fields: Mapping[str, object], saw: Mapping[bytes, int] | None = None
) -> bytes:
    """Return the body of a `step` entry. Raises FormatError."""
    stated = {} if saw is None else {"saw": [[key, saw[key]] for key in sorted(saw)]}
    return written({"fields": fields, "record": record, "step": step, **stated}, lambda raw: parse_step(_fitting(raw)))


def _fitting(body: bytes) -> bytes:
    """Return the body of a new record or step. Raises FormatError, in words for its author, if it is too large."""
    if len(body) > BODY_BYTES_MAX:
        raise FormatError(
            "the text is too long: it takes {count} bytes, and one entry holds {most} (a Cyrillic letter takes two). "
            "Shorten it, or attach it as a file",
            count=len(body),
            most=BODY_BYTES_MAX,
        )
    return body


def last_seen(author: bytes, seq: int, saw: Mapping[bytes, int] | None, key: bytes) -> int:
    """Return up to which seq a step saw a key's log, or -1. Without `saw`, it saw the earlier part of its own log."""
    if saw is None:
        return seq - 1 if key == author else -1
    return min(seq - 1, saw.get(key, -1)) if key == author else saw.get(key, -1)


def is_alert_end(body: bytes) -> bool:
    """Return whether a body ends an alert. Nothing but its time is ever added to such a body."""
    return _END_BODY.fullmatch(body) is not None


def rebuild_alert_end(entry: Entry) -> bytes | None:
    """Return the body of a plain step that ends an alert, from its header alone. Return None for any other entry."""
    records = entry.refs if entry.kind == "step" and entry.space is None else ()
    bodies = (encode_step(record, "end", {"cause": cause}) for record in records for cause in END_CAUSES)
    times = [int.from_bytes(ref, "big") for ref in records if ref.startswith(_TIME_REF_PREFIX)][:1]
    if times and times[0] <= TIME_MS_MAX:
        bodies = (with_time(body, times[0]) for body in bodies)
    return next((body for body in bodies if sha256(body).digest() == entry.body_hash), None)


def time_ref(time_ms: int) -> EntryId:
    """Return the ref by which a header carries the time of an alert's end, or of a reading. It names no entry."""
    return EntryId(time_ms.to_bytes(32, "big"))


def consulted_ms(refs: Iterable[EntryId], header_ms: int) -> int:
    """Return when the reading in a consultation or search took place: at its time ref, or else at its header's time."""
    times_ms = (int.from_bytes(ref, "big") for ref in refs if ref.startswith(bytes(24)))
    return written_ms(next(times_ms, None), header_ms)


def with_acts(body: bytes, acts: Iterable[EntryId]) -> bytes:
    """Return a step's body with an `acts` field, which says which of its refs are acts. Raises FormatError."""
    if is_alert_end(body):
        return body
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "a step")
    return written({**fields, "acts": sorted(acts)}, parse_step)


def with_time(body: bytes, time_ms: int) -> bytes:
    """Return a record's or step's body with a `time_ms` field: the real time of writing. Raises FormatError.

    It is needed when the dates in the log's headers have run ahead of the clock.
    """
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "a record or step")
    return written({**fields, "time_ms": time_ms}, lambda raw: decode(raw, size_max=BODY_BYTES_MAX))


def with_salt(body: bytes, salt: bytes) -> bytes:
    """Add 16 random bytes to a record's or step's body. Their name sorts first, so no decoding is needed."""
    return body if is_alert_end(body) else bytes([body[0] + 1]) + _SALT_NAME + salt + body[1:]


def written_ms(said_ms: int | None, header_ms: int) -> int:
    """Return when an entry was written: the body's time `said_ms`, unless that is None or after the header's."""
    return header_ms if said_ms is None or said_ms > header_ms else said_ms


def time_of(entry: Entry | Facts) -> int:
    """Return when an entry was written, as `written_ms` does, parsing the body only if it may contain a time."""
    if entry.kind in ("consultation", "search"):
        return consulted_ms(entry.refs, entry.time_ms)
    if entry.kind not in ("record", "step") or entry.space is not None or TIME_NAME not in (entry.body or b""):
        return entry.time_ms
    try:
        value = decode(entry.body or b"", size_max=BODY_BYTES_MAX)
        parsed = record_of(value) if entry.kind == "record" else step_of(value)
    except FormatError:
        return entry.time_ms
    return written_ms(parsed.time_ms, entry.time_ms)


def encode_address(addresses: Sequence[str]) -> bytes:
    """Return the body of an `address` entry. Raises FormatError."""
    return written({"addresses": list(addresses)}, parse_address)


def encode_alarm(alarm: Alarm) -> bytes:
    """Return the body of an `alarm` entry. Raises FormatError."""
    return written({"checkpoint": alarm.checkpoint, "root": alarm.root}, parse_alarm)


def encode_consultation(read: Consultation) -> bytes:
    """Return the body of a `consultation` entry. Raises FormatError."""
    return written({"records": list(read.records), **_reader_fields(read)}, parse_consultation)


def encode_search(read: Consultation) -> bytes:
    """Return the body of a `search` entry. Raises FormatError."""
    assert not read.records, "what was found is in a consultation"
    return written(_reader_fields(read), parse_search)


def _reader_fields(consultation: Consultation) -> dict[str, object]:
    """Return the fields that consultations and searches share: reader, command, purpose and any signature."""
    signature_fields = {} if consultation.signed is None else reading_fields(consultation.signed)
    return {
        "command": consultation.command,
        "officer": consultation.officer,
        "user": consultation.user,
        "why": consultation.why,
        **signature_fields,
    }


def reading_fields(signed: Reading) -> dict[str, object]:
    """Return a reader's signature as the fields of a body."""
    return {name: getattr(signed, name) for name in _READING_FIELDS if name != "path"} | {"path": list(signed.path)}


def parse_record(body: bytes) -> Record:
    """Parse the body of a `record` entry. Raises FormatError."""
    return record_of(decode(body, size_max=BODY_BYTES_MAX))


def record_of(value: Value) -> Record:
    """Build a Record from a body that is already decoded. Raises FormatError."""
    fields = mapping(value, "a record")
    return Record(_parse_word(fields, "type"), mapping(fields.get("fields"), "a record's fields"), _parse_time(fields))


def parse_step(body: bytes) -> Step:
    """Parse the body of a `step` entry. Raises FormatError."""
    return step_of(decode(body, size_max=BODY_BYTES_MAX))


def step_of(value: Value) -> Step:
    """Build a Step from a body that is already decoded. Raises FormatError."""
    fields = mapping(value, "a step")
    record = EntryId(fixed_bytes(fields, "record", 32))
    raw_acts = fields.get("acts")
    acts = frozenset(EntryId(act) for act in (raw_acts if isinstance(raw_acts, list) else ()) if isinstance(act, bytes))
    step_fields = mapping(fields.get("fields"), "a step's fields")
    return Step(record, _parse_word(fields, "step"), step_fields, acts, _parse_time(fields), _parse_saw(fields))


def parse_address(body: bytes) -> Address:
    """Parse the body of an `address` entry. Raises FormatError."""
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "an address entry")
    exactly(fields, ("addresses",), "an address entry")
    return Address(texts(fields, "addresses", most=ADDRESSES_MAX, bytes_max=ADDRESS_BYTES_MAX))


def parse_alarm(body: bytes) -> Alarm:
    """Parse the body of an `alarm` entry. Raises FormatError."""
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "an alarm")
    exactly(fields, ("checkpoint", "root"), "an alarm")
    return Alarm(EntryId(fixed_bytes(fields, "checkpoint", 32)), fixed_bytes(fields, "root", 32))


def parse_consultation(body: bytes) -> Consultation:
    """Parse the body of a `consultation` entry. Raises FormatError."""
    return consultation_of(decode(body, size_max=BODY_BYTES_MAX))


def consultation_of(value: Value) -> Consultation:
    """Build a Consultation from a body that is already decoded. Raises FormatError."""
    fields = mapping(value, "a consultation")
    consultation = _parse_reader_fields(fields, "a consultation", "records")
    ids = fields["records"]
    if not isinstance(ids, list) or not 1 <= len(ids) <= CONSULTED_MAX:
        raise FormatError("records must be an array of 1 to {consulted_max} ids", consulted_max=CONSULTED_MAX)
    records = tuple(EntryId(fixed_bytes({"a record": record_id}, "a record", 32)) for record_id in ids)
    if list(records) != sorted(set(records)):
        raise FormatError("records must be in ascending order without repeats")
    return replace(consultation, records=records)


def parse_search(body: bytes) -> Consultation:
    """Parse the body of a `search` entry. Raises FormatError."""
    return search_of(decode(body, size_max=BODY_BYTES_MAX))


def search_of(value: Value) -> Consultation:
    """Build a Consultation without records from a decoded `search` body. Raises FormatError."""
    return _parse_reader_fields(mapping(value, "a search"), "a search")


def _parse_reader_fields(fields: Mapping[str, Value], what: str, *extra_names: str) -> Consultation:
    """Parse the reader, command, purpose and any signature into a Consultation without records.

    `what` names the body in errors. `extra_names` are the other fields that the body must have.
    """
    signed = reading_of(fields) if "signature" in fields else None
    exactly(
        fields,
        ("command", "officer", "user", "why", *extra_names, *(_READING_FIELDS if signed is not None else ())),
        what,
    )
    officer = None if fields["officer"] is None else public_key(fields, "officer")
    why = text(fields, "why", bytes_max=REASON_BYTES_MAX)
    return Consultation((), text(fields, "command"), officer, text(fields, "user"), why, signed)


def reading_of(fields: Mapping[str, Value]) -> Reading:
    """Parse the reader's signature from the fields of a decoded body. Raises FormatError."""
    path = fields.get("path")
    if not isinstance(path, list) or len(path) > PROOF_HASHES_MAX:
        raise FormatError("path must be an array of at most {count} hashes", count=PROOF_HASHES_MAX)
    size = number(fields, "size", 1, SEQ_MAX)
    return Reading(
        Signature(fixed_bytes(fields, "signature", SIGNATURE_BYTES)),
        number(fields, "time_ms", 0, TIME_MS_MAX),
        fixed_bytes(fields, "salt", SALT_BYTES),
        number(fields, "index", 0, size - 1),
        size,
        tuple(fixed_bytes({"a hash": sibling}, "a hash", 32) for sibling in path),
    )


def _parse_time(fields: Mapping[str, Value]) -> int | None:
    """Return the value of `time_ms` if it is a valid time. Anything else is ignored, like unknown names."""
    value = fields.get("time_ms")
    return value if type(value) is int and 0 <= value <= TIME_MS_MAX else None


def _parse_saw(fields: Mapping[str, Value]) -> dict[bytes, int] | None:
    """Return the value of `saw` if it is valid as a whole. Anything else is ignored, like unknown names."""
    places = fields.get("saw")
    if not isinstance(places, list) or len(places) > SAW_MAX:
        return None
    saw, last_key = {}, b""
    for place in places:
        match place:
            case [bytes() as key, int() as seq] if len(key) == 32 and key > last_key and not isinstance(seq, bool):
                saw[last_key := key] = seq
            case _:
                return None
    return saw if all(0 <= seq <= SEQ_MAX for seq in saw.values()) else None


def _parse_word(fields: Mapping[str, Value], name: str) -> str:
    """Return the field `name`, which must be a lower-case identifier such as a type's name. Raises FormatError."""
    value = fields.get(name)
    if not isinstance(value, str) or _WORD.fullmatch(value) is None:
        raise FormatError(
            "{name} must start with a letter and have at most {code_chars_max} characters: a-z, 0-9 and '_'",
            name=name,
            code_chars_max=CODE_CHARS_MAX,
        )
    return value
