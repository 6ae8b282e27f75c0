"""The proof of a record: one HTML file, with a page for people and a payload for programs (SPEC.md 16).

raw = write_proof(page, proof)          # page: HTML in which BEGIN END occurs once, with nothing between
proof, page = read_proof(raw)           # checks size, form and order; `ledger/proof/verdict.py` checks the rest

payload     = canonical {"acts", "attestations", "entries", "network", "page", "record", "version"}
item        = [header, signature, body, rest]       attestation = [item, [path, ...]]
path        = [entry, size, [hash, ...], leaf, [hash, ...]]

Where an entry that is shown was sealed, the payload is of version 2, and each item of `entries` ends with nil or [key,
definition]: the key of that one body, and for whom it was sealed. Programs that know only version 1 report an unknown
version.

Version 3 is about a text that was erased: the first entry has no body, and among the others are the erasures.
"""

from base64 import b64decode, b64encode
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from hashlib import sha256
from itertools import pairwise
from typing import Final

from keys.errors import FormatError
from keys.signing import Signature
from keys.translatable import translatable
from protocol.codec import Value, decode, encode
from protocol.entry import EntryId, NetworkId, entry_id
from protocol.limits import ANCHOR, PROOF_ATTESTATIONS_MAX, PROOF_BYTES_MAX, PROOF_HASHES_MAX, PROOF_ITEMS_MAX, SEQ_MAX
from protocol.shape import exactly, fixed_bytes, mapping, number

BEGIN: Final = b'<script type="application/x-hamkor-proof">\n'
END: Final = b"</script>"
_LINE_CHARS: Final = 76
_PLAIN, _SEALED, _ERASED = 1, 2, 3  # versions of the payload
_NOT_A_PROOF: Final = "this is no hamkor proof; give a file that hamkor prove wrote"


@dataclass(frozen=True, slots=True)
class Seal:
    """The key that opens one sealed body and no other, with the compartment's definition (SPEC.md 13.4)."""

    key: bytes = field(repr=False)  # 32 bytes: the body's own
    definition: bytes  # for whom it was sealed; the `space` that was signed is its hash


@dataclass(frozen=True, slots=True)
class Item:
    """An entry in a proof. Only its types and sizes are checked."""

    header: bytes
    signature: Signature
    body: bytes | None  # None: withheld, or erased
    # header and signature of the following entries, up to one whose signature is valid
    rest: tuple[tuple[bytes, Signature], ...] = ()
    seal: Seal | None = None  # of an entry of the record that was sealed

    @property
    def id(self) -> EntryId:
        """The id of the entry."""
        return entry_id(self.header, self.signature)


@dataclass(frozen=True, slots=True)
class Path:
    """The Merkle path from an entry to the ledger root that a checkpoint attests."""

    entry: int  # index in the proof's entries
    size: int  # of the entry's log, as attested
    log: tuple[bytes, ...]  # from the entry to the log root
    leaf: int  # the log's place among all logs, by key
    ledger: tuple[bytes, ...]  # from the log's leaf to the ledger root


@dataclass(frozen=True, slots=True)
class Attestation:
    """A checkpoint, with paths to the proof's entries. Paths ascend by entry."""

    item: Item
    paths: tuple[Path, ...]


@dataclass(frozen=True, slots=True)
class Proof:
    """The payload that a program checks."""

    network: NetworkId
    record: EntryId
    acts: tuple[Item, ...]
    entries: tuple[Item, ...]  # the record's creation, then steps on it ascending by id
    attestations: tuple[Attestation, ...]
    page: bytes = bytes(32)  # SHA-256 of the page; `write_proof` fills it in
    erased: bool = False  # the first entry's text was erased, and the other entries include the erasures


# -- the file -------------------------------------------------------------------------------------


def write_proof(page: str, proof: Proof) -> bytes:
    """Return the proof file: `page` with the payload embedded.

    Raises FormatError if the file would be too large, or the page has no place for the payload.
    """
    raw = page.encode()
    payload = encode_payload(replace(proof, page=sha256(raw).digest()))
    before, begin, after = raw.partition(BEGIN)
    text = b64encode(payload)
    lines = b"".join(text[start : start + _LINE_CHARS] + b"\n" for start in range(0, len(text), _LINE_CHARS))
    content = before + begin + lines + after
    if len(content) > PROOF_BYTES_MAX:
        raise FormatError(
            "the proof would take {count} bytes; at most {proof_bytes_max} are allowed",
            count=len(content),
            proof_bytes_max=PROOF_BYTES_MAX,
        )
    read_proof(content)
    return content


def read_proof(raw: bytes) -> tuple[Proof, bytes]:
    """Parse a proof file into the proof and the page around it. Raises FormatError.

    Only size, form and order are checked.
    """
    if len(raw) > PROOF_BYTES_MAX:
        raise FormatError("a proof must be at most {proof_bytes_max} bytes", proof_bytes_max=PROOF_BYTES_MAX)
    try:
        raw.decode()
    except UnicodeDecodeError:
        raise FormatError(_NOT_A_PROOF) from None
    before, begin, rest = raw.partition(BEGIN)
    content, end, after = rest.partition(END)
    if not begin or not end or raw.count(BEGIN) != 1:
        raise FormatError(_NOT_A_PROOF)
    return parse_payload(_decode_base64_lines(content)), before + begin + end + after


def _decode_base64_lines(content: bytes) -> bytes:
    """Decode the lines of base64."""
    *lines, last = content.split(b"\n")
    text = b"".join(lines)
    has_uneven_lines = any(len(line) != _LINE_CHARS for line in lines[:-1])
    if last or not lines or has_uneven_lines or len(lines[-1]) > _LINE_CHARS:
        raise FormatError(
            "a proof's payload must be base64 in lines of {line_chars} characters, each ending in LF",
            line_chars=_LINE_CHARS,
        )
    try:
        payload = b64decode(text, validate=True)
    except ValueError:
        raise FormatError("the proof's payload is not base64, so it is truncated or damaged; copy it again") from None
    if not lines[-1] or b64encode(payload) != text:
        raise FormatError("the proof's payload is not canonical base64, so it is damaged; copy it again")
    return payload


# -- the payload ----------------------------------------------------------------------------------


def encode_payload(proof: Proof) -> bytes:
    """Return the canonical payload of a proof. Raises FormatError if it breaks a rule."""
    sealed = any(item.seal for item in proof.entries)
    entries = [
        [*_item_to_list(item), _seal_to_list(item.seal)] if sealed else _item_to_list(item) for item in proof.entries
    ]
    version = _SEALED if sealed else _PLAIN
    if proof.erased:
        version = _ERASED
    payload = encode(
        {
            "acts": [_item_to_list(item) for item in proof.acts],
            "entries": entries,
            "network": proof.network,
            "page": proof.page,
            "attestations": [_attestation_to_list(attestation) for attestation in proof.attestations],
            "record": proof.record,
            "version": version,
        }
    )
    parse_payload(payload)
    return payload


def _item_to_list(item: Item) -> list[object]:
    return [item.header, item.signature, item.body, [list(pair) for pair in item.rest]]


def _attestation_to_list(attestation: Attestation) -> list[object]:
    paths = [[path.entry, path.size, path.log, path.leaf, path.ledger] for path in attestation.paths]
    return [_item_to_list(attestation.item), paths]


def _seal_to_list(seal: Seal | None) -> object:
    return None if seal is None else [seal.key, seal.definition]


def parse_payload(payload: bytes) -> Proof:
    """Parse a proof's payload, checking only form and order. Raises FormatError. Cost: O(size)."""
    fields = mapping(decode(payload, size_max=PROOF_BYTES_MAX), "a proof")
    exactly(fields, ("acts", "attestations", "entries", "network", "page", "record", "version"), "a proof")
    version = number(fields, "version", _PLAIN, _ERASED)
    parse_entry = _parse_item_with_seal if version == _SEALED else _parse_item
    acts = [_parse_item(value) for value in _array(fields["acts"], 0, PROOF_ITEMS_MAX, "acts")]
    entries = [parse_entry(value) for value in _array(fields["entries"], 1, PROOF_ITEMS_MAX, "entries")]
    if parse_entry is _parse_item_with_seal and not any(item.seal for item in entries):
        raise FormatError("a proof with nothing sealed must have version 1")
    if version == _ERASED and entries[0].body is not None:
        raise FormatError("a version 3 proof must be about an erased text")
    if any(step.id >= next_step.id for step, next_step in pairwise(entries[1:])):
        raise FormatError("a proof's steps must be in ascending order of id, without repeats")
    raw_attestations = _array(fields["attestations"], 0, PROOF_ATTESTATIONS_MAX, "attestations")
    attestations = tuple(_parse_attestation(value, len(entries)) for value in raw_attestations)
    return Proof(
        NetworkId(fixed_bytes(fields, "network", 32)),
        EntryId(fixed_bytes(fields, "record", 32)),
        tuple(acts),
        tuple(entries),
        attestations,
        fixed_bytes(fields, "page", 32),
        version == _ERASED,
    )


def _array(value: Value, least: int, most: int, what: str) -> list[Value]:
    if not isinstance(value, list) or not least <= len(value) <= most:
        raise FormatError(
            "{what} must be an array of {least} to {most} items", what=translatable(what), least=least, most=most
        )
    return value


def _parse_item(value: Value) -> Item:
    header, signature, body, rest = _array(value, 4, 4, "an item of a proof")
    pairs = [_array(pair, 2, 2, "a signed header") for pair in _array(rest, 0, ANCHOR - 1, "what follows an entry")]
    if not isinstance(body, bytes | None):
        raise FormatError("a body must be bytes or nil")
    return Item(*_parse_signed(header, signature), body, tuple(_parse_signed(*pair) for pair in pairs))


def _parse_item_with_seal(value: Value) -> Item:
    """Parse an entry of a version 2 proof: an item, followed by its key and definition if it was sealed."""
    *parts, seal = _array(value, 5, 5, "an entry of a proof")
    item = _parse_item(parts)
    if seal is None:
        return item
    key, definition = _array(seal, 2, 2, "what opens a body")
    if not isinstance(definition, bytes):
        raise FormatError("a definition must be bytes here")
    return replace(item, seal=Seal(fixed_bytes({"a key": key}, "a key", 32), definition))


def _parse_signed(header: Value, signature: Value) -> tuple[bytes, Signature]:
    if not isinstance(header, bytes) or not isinstance(signature, bytes) or len(signature) != 64:
        raise FormatError("a header must be bytes, and a signature must be 64 bytes")
    return header, Signature(signature)


def _parse_attestation(value: Value, entry_count: int) -> Attestation:
    item, raw_paths = _array(value, 2, 2, "an attestation")
    paths = tuple(_parse_path(path, entry_count) for path in _array(raw_paths, 1, PROOF_ITEMS_MAX, "paths"))
    if any(path.entry >= next_path.entry for path, next_path in pairwise(paths)):
        raise FormatError("the paths of an attestation must be in ascending order of entry, without repeats")
    return Attestation(_parse_item(item), paths)


def _parse_path(value: Value, entry_count: int) -> Path:
    entry, size, log, leaf, ledger = _array(value, 5, 5, "a path")
    numbers = {"entry": entry, "size": size, "leaf": leaf}
    return Path(
        number(numbers, "entry", 0, entry_count - 1),
        number(numbers, "size", 0, SEQ_MAX),
        _parse_hashes(log),
        number(numbers, "leaf", 0, SEQ_MAX),
        _parse_hashes(ledger),
    )


def _parse_hashes(value: Value) -> tuple[bytes, ...]:
    hashes: Sequence[Value] = _array(value, 0, PROOF_HASHES_MAX, "the hashes of a path")
    return tuple(fixed_bytes({"a hash": raw_hash}, "a hash", 32) for raw_hash in hashes)
