"""The lines of the reading journal, and how they are written: a checksum, a space, JSON and a line feed."""

import json
from base64 import b64decode
from collections.abc import Mapping
from dataclasses import dataclass, replace
from hashlib import sha256
from typing import Any, Final

from keys.signing import PublicKey, Signature
from protocol.body import Consultation, Reading
from protocol.entry import EntryId

_CHECKSUM_DIGITS: Final = 16  # of each line's checksum


@dataclass(frozen=True, slots=True)
class JournalLine:
    """One line of the journal: a consultation and its time.

    With `own`, only this node's people may read it, whatever records it names. If `step` is "receipt" or "read", the
    line is not a reading but that step by this node on a sealed record.
    """

    time_ms: int
    read: Consultation
    own: bool = False
    step: str = ""
    reading: str = ""  # what the requests of one command have in common
    added_ns: int = 0  # for the lines of a `reading`, by the monotonic clock; lines that were added together share it
    replaces: tuple[int, ...] = ()  # the `added_ns` of the earlier lines of the reading that it makes needless


@dataclass(frozen=True, slots=True)
class SealedLine:
    """A sealed line. It is decrypted only when it is needed, which takes 100 us."""

    box: bytes
    reading: str = ""
    added_ns: int = 0
    replaces: tuple[int, ...] = ()


def encode_line(fields: Mapping[str, Any]) -> bytes:
    text = encode_json(fields)
    return sha256(text).hexdigest()[:_CHECKSUM_DIGITS].encode() + b" " + text + b"\n"


def encode_json(fields: Mapping[str, Any]) -> bytes:
    return json.dumps(fields, ensure_ascii=False, sort_keys=True).encode()


def has_valid_checksum(line: bytes) -> bool:
    checksum, _, text = line[:-1].partition(b" ")
    return line.endswith(b"\n") and sha256(text).hexdigest()[:_CHECKSUM_DIGITS].encode() == checksum


def decode_line(line: bytes) -> dict[str, Any]:
    """Return the fields of a line. Raises ValueError if it is damaged."""
    fields = json.loads(line[_CHECKSUM_DIGITS:]) if has_valid_checksum(line) else None
    if not isinstance(fields, dict):
        raise ValueError(line)  # noqa: TRY004  # as json raises it
    return fields


def note_fields(note: JournalLine) -> dict[str, Any]:
    read = note.read
    fields: dict[str, Any] = {
        "time_ms": note.time_ms,
        "command": read.command,
        "user": read.user,
        "why": read.why,
        "officer": read.officer.hex() if read.officer is not None else None,
        "records": [record.hex() for record in read.records],
    }
    if note.own:
        fields["own"] = True
    if note.step:
        fields["step"] = note.step
    if read.signed is not None:
        fields.update(_signature_fields(read.signed))
    return fields


def _signature_fields(signed: Reading) -> dict[str, Any]:
    return {
        "signature": signed.signature.hex(),
        "salt": signed.salt.hex(),
        "index": signed.index,
        "size": signed.size,
        "path": [tree_hash.hex() for tree_hash in signed.path],
    }


def parse_line(fields: Mapping[str, Any]) -> JournalLine | SealedLine:
    line = SealedLine(b64decode(fields["sealed"])) if "sealed" in fields else parse_note(fields)
    if "reading" not in fields:
        return line
    replaces = tuple(map(int, fields.get("replaces", ())))
    return replace(line, reading=fields["reading"], added_ns=int(fields["added_ns"]), replaces=replaces)


def parse_note(fields: Mapping[str, Any]) -> JournalLine:
    records = tuple(EntryId(bytes.fromhex(record)) for record in fields["records"])
    time_ms, signed = int(fields["time_ms"]), None
    if "signature" in fields:  # 0.1 had none
        path = tuple(bytes.fromhex(tree_hash) for tree_hash in fields["path"])
        signature, salt = (bytes.fromhex(fields[name]) for name in ("signature", "salt"))
        signed = Reading(Signature(signature), time_ms, salt, fields["index"], fields["size"], path)
    read = Consultation(records, fields["command"], parse_key(fields["officer"]), fields["user"], fields["why"], signed)
    return JournalLine(time_ms, read, own=fields.get("own") is True, step=fields.get("step", ""))


def parse_key(digits: str | None) -> PublicKey | None:
    return None if digits is None else PublicKey(bytes.fromhex(digits))
